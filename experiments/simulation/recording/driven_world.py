"""A world and its recorder, which can be run to a given time or one fault at a time.

Every simulation uses a `DrivenWorld`, whether it is a year of a study, a replayed incident or a
trial.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final, NamedTuple

from sengu.experiments.simulation.recording.recorder import Recorder
from sengu.experiments.simulation.world.building import build_world
from sengu.experiments.simulation.world.world import World
from sengu.experiments.spec.profile import ProfileSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import YEAR_NS
from sengu.sim.engine import Engine, Kernel
from sengu.sim.recorded_faults import RecordedFault

SERVICE_LIFE_YEARS: Final = 10
"""The length of a service life, which starts from the state in the design file.

The value is a design choice. Annual figures are means over this many years. Steady-state figures
would be misleading: some damage only accumulates, and some designs take a century to reach their
steady state.
"""


@dataclass(frozen=True)
class RunConfig:
    """The parameters of a simulation run.

    Every ``life_runs`` consecutive replications form one *service life*: each run continues in the
    world that the previous one left, including any moved masters and latent faults. If
    ``life_runs`` is 1, every run starts from the state in the design file.
    """

    design_name: str
    design: DesignSpec
    profile_name: str
    profile: ProfileSpec
    seed: int = 0
    replication: int = 0
    horizon_ns: int = YEAR_NS
    engine: Engine = "fast"
    life_runs: int = 1

    @property
    def earlier_runs(self) -> int:
        """The number of runs before this one in its service life."""
        return self.replication % self.life_runs

    @property
    def start_ns(self) -> int:
        """The kernel's time at the start of the run."""
        return self.earlier_runs * self.horizon_ns

    @property
    def end_ns(self) -> int:
        """The kernel's time at the end of the run."""
        return self.start_ns + self.horizon_ns


class DrivenWorld(NamedTuple):
    """A world and its recorder."""

    world: World
    recorder: Recorder

    @property
    def kernel(self) -> Kernel:
        """The kernel of the world."""
        return self.world.kernel

    def trigger(self, number: int, quantile: float | None = None) -> None:
        """Start a fault of source ``number`` now, unless its previous fault is still active.

        ``quantile`` selects the duration; with None it is drawn at random.
        """
        source = self.world.sources[number]
        if quantile is not None and (duration_source := source.random_duration_source):
            _, stream = duration_source
            stream.put(quantile)

        source.trigger()
        self.kernel.settle()


def build_run(
    config: RunConfig,
    *,
    traced: bool = False,
    driven: bool = False,
    faults: Sequence[RecordedFault] | None = None,
) -> DrivenWorld:
    """Build the world for a run, and simulate any earlier runs of the same service life.

    ``driven`` and ``faults`` are passed to `build_world`.
    """
    replication = config.replication - config.earlier_runs
    kernel = Kernel(engine=config.engine, seed=config.seed, replication=replication)
    world = build_world(
        config.design, config.profile, kernel, faults=faults, traced=traced, driven=driven
    )
    recorder = Recorder(world)

    for _ in range(config.earlier_runs):
        kernel.run_until(kernel.now + config.horizon_ns)
        recorder.close()
        recorder.start_next_run()
    return DrivenWorld(world, recorder)
