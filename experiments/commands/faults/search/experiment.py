"""Simulate chains of faults in a design, and measure their harm.

A trial is one simulation of one chain. Each starts from a checkpoint of the steady state, so the
simulated system (the world) is built only once for each seed.
"""

from collections.abc import Callable, Iterable, Sequence
from functools import partial
from typing import Final, NamedTuple

from sengu.experiments.cache.keys import hash_design, name_function
from sengu.experiments.cache.memoize import cached
from sengu.experiments.commands.faults.search.chain import Chain
from sengu.experiments.commands.faults.search.goals import Goal
from sengu.experiments.commands.faults.search.states import Phase, StateRecorder
from sengu.experiments.simulation.maps import MapInOrder
from sengu.experiments.simulation.recording.garbage import collect_after_run
from sengu.experiments.simulation.trials.runner import TrialRunner
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script
from sengu.experiments.spec.errors import SpecError
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.script.code import CodeError

WORLDS: Final = 4
"""Heuristic: the number of seeds in a search. Seeds vary timer phases and elected leaders."""


class Run(NamedTuple):
    """A chain and its result.

    Attributes:
        harm: the amount of harm, as measured by the goal.
        phases: the states that the world passed through.
        error: the exception, if a model crashed. The harm is then unknown.
    """

    chain: Chain
    harm: float
    phases: tuple[Phase, ...] = ()
    error: str = ""


class Experiment(NamedTuple):
    """The parameters of a search that are sent to workers: design, goal and first seed.

    ``on_crash`` is called with each run in which a model raises an exception, whether while
    searching, shrinking or estimating a rate.
    """

    design: DesignSpec
    goal: Goal
    seed: int = 0
    on_crash: Callable[[Run], object] | None = None

    @property
    def seeds(self) -> range:
        """The seeds with which chains are simulated."""
        return range(self.seed, self.seed + WORLDS)

    def until_ns(self, chain: Chain) -> int:
        """Return the end time of a chain's trial."""
        return chain.end_ns + self.goal.after_ns

    def build_trial_config(self, chain: Chain) -> TrialConfig:
        """Return the parameters of a chain's trial, as `sengu inject` would run it."""
        faults = parse_script(self.design, chain.texts)
        return TrialConfig(self.design, faults, self.until_ns(chain), chain.seed)

    def run(self, chain: Chain) -> Run:
        """Simulate a chain; raises ValueError if the design lacks one of its targets."""
        config = self.build_trial_config(chain)
        try:
            harm, phases = _run_trial(config, self.goal)
        except SpecError, CodeError:
            raise  # the user's own script is wrong
        except Exception as error:
            _RUNNERS.clear()

            error_type = type(error).__name__
            message = f"{error_type}: {error}" if str(error) else error_type
            crash = Run(chain, harm=0.0, error=message)
            if self.on_crash is not None:
                self.on_crash(crash)
            return crash
        return Run(chain, harm=harm, phases=phases)

    def is_harmful(self, run: Run) -> bool:
        """Return whether a run's harm exceeds the threshold."""
        return run.harm > self.goal.threshold

    def causes_harm(self, chain: Chain) -> bool:
        """Simulate a chain, and return whether it is harmful."""
        return self.is_harmful(self.run(chain))

    def count_harmful_seeds(self, chain: Chain) -> int:
        """Return the number of seeds with which a chain is harmful."""
        return sum(self.causes_harm(chain._replace(seed=seed)) for seed in self.seeds)

    def map[R, T](
        self,
        map_over: MapInOrder,
        work: Callable[[Experiment, T], R],
        items: Sequence[T],
        batch_size: int = 1,
    ) -> list[R]:
        """Apply a function to each item on the workers; results and crashes arrive in order."""
        starts = range(0, len(items), batch_size)
        batches = [items[start : start + batch_size] for start in starts]

        # Workers return their crashes, so that `on_crash` is called in this process.
        run_batch = partial(_run_batch, self._replace(on_crash=None), work)

        results = []
        for batch_results, crashes in map_over(run_batch, batches):
            results += batch_results
            if self.on_crash is not None:
                for crash in crashes:
                    self.on_crash(crash)
        return results


def _make_key(config: TrialConfig, goal: Goal) -> object:
    """Return the cache key of a trial."""
    design_hash = hash_design(config.design)
    return design_hash, config.seed, config.faults, config.until_ns, name_function(goal.measure)


@cached(_make_key)
def _run_trial(config: TrialConfig, goal: Goal) -> tuple[float, tuple[Phase, ...]]:
    """Return the harm and the phases of a chain's trial."""
    runner, recorder = _RUNNERS.get(config.design, config.seed)
    trial = runner.run(config.faults, config.until_ns)
    return goal.measure(trial), tuple(recorder.phases)


def release_worlds() -> None:
    """Free the worlds that this process has cached for further trials."""
    _RUNNERS.clear()


def _run_batch[T, R](
    experiment: Experiment, work: Callable[[Experiment, T], R], items: Iterable[T]
) -> tuple[list[R], list[Run]]:
    """Apply ``work`` to each item; return the results, and the runs in which a model crashed."""
    crashes: list[Run] = []
    experiment = experiment._replace(on_crash=crashes.append)
    results = [work(experiment, item) for item in items]
    return results, crashes


class _RunnerCache:
    """A cache of the worlds of the most recently simulated design, by seed."""

    def __init__(self) -> None:
        self._design: DesignSpec | None = None
        self._runners: dict[int, tuple[TrialRunner, StateRecorder]] = {}

    def get(self, design: DesignSpec, seed: int) -> tuple[TrialRunner, StateRecorder]:
        """Return the runner and the state recorder for a seed, building them on first use."""
        if design is not self._design and design != self._design:
            self.clear()
        self._design = design

        if seed not in self._runners:
            recorder = StateRecorder()
            without_faults = TrialConfig(design, faults=(), until_ns=0, seed=seed)
            runner = TrialRunner(without_faults, recorder.attach)
            self._runners[seed] = (runner, recorder)
        return self._runners[seed]

    def clear(self) -> None:
        """Drop all worlds."""
        self._design = None
        self._runners = {}
        collect_after_run()


_RUNNERS: Final = _RunnerCache()
