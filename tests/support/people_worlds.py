"""Complete worlds with on-call operators, under faults that a test injects."""

from dataclasses import replace

from sengu.experiments.simulation.recording.recorder import Recorder
from sengu.experiments.simulation.trials.trial import parse_script
from sengu.experiments.simulation.world.building import build_world
from sengu.experiments.simulation.world.world import World
from sengu.experiments.spec.profile import PeopleSpec
from sengu.sim.clock import from_seconds, to_seconds
from sengu.sim.distributions import Fixed
from sengu.sim.engine import Engine, Kernel
from tests.support.shipped_specs import design_of, profile_of

ACKNOWLEDGE_S, RESTART_S, FAILOVER_S, FIX_S = 60.0, 120.0, 300.0, 600.0
ESCALATION_S = 3600.0
PEOPLE = PeopleSpec(
    crew=2,
    acknowledge=Fixed(ACKNOWLEDGE_S),
    fix=Fixed(FIX_S),
    restart=Fixed(RESTART_S),
    manual_failover=Fixed(FAILOVER_S),
    escalation=Fixed(ESCALATION_S),
    source="round figures, so that a test can add them up",
)


class OperatorWorld:
    """A shipped design with overrides, in which only ``faults`` occur."""

    def __init__(
        self,
        design: str,
        *sets: str,
        faults: tuple[str, ...] = (),
        on_call: bool = True,
        replication: int = 0,
        engine: Engine = "fast",
    ) -> None:
        spec, fault_free = design_of(design, sets), profile_of("no-faults")
        kernel = Kernel(engine=engine, replication=replication)
        profile = fault_free.model_copy(update={"people": PEOPLE if on_call else None})
        self.world: World = build_world(spec, profile, kernel, traced=True)
        self.recorder = Recorder(self.world)
        for fault in parse_script(spec, faults):
            replace(fault).schedule(self.world.board, self.world.targets)

    def run_until(self, at_s: float) -> None:
        self.world.kernel.run_until(from_seconds(at_s))

    def close(self) -> Recorder:
        self.recorder.close()
        return self.recorder

    def log(self, event: str, entity: str = "") -> list[tuple[float, dict[str, object]]]:
        """Return (time in seconds, fields) of the matching events; ``entity`` is a prefix."""
        return [
            (to_seconds(record.time_ns), dict(record.fields))
            for record in self.world.trace.records
            if record.event == event and record.entity.startswith(entity)
        ]

    def story(self) -> list[str]:
        return [str(record) for record in self.world.trace.records]
