"""The harms that a search can look for, with their measures and thresholds."""

from collections.abc import Callable
from typing import Final, NamedTuple

from sengu.experiments.outcomes.survey import AFTER_NS
from sengu.experiments.results.formatting import format_elapsed
from sengu.experiments.simulation.trials.causes import HarmKind
from sengu.experiments.simulation.trials.harm import harm_of
from sengu.experiments.simulation.trials.trial import Trial
from sengu.models.base.system import Harm
from sengu.sim.clock import from_seconds, to_seconds


class Goal(NamedTuple):
    """A harm to search for.

    Attributes:
        name: the argument of ``--find``.
        measure: returns the harm in a finished trial, in seconds or writes.
        threshold: a chain is harmful if its harm exceeds this.
        kind: the name of this harm in findings and causes.
        remedied_as: the name of this harm in proposed changes.
        after_ns: how long a trial continues after the last repair.
    """

    name: str
    measure: Callable[[Trial], float]
    threshold: float
    kind: HarmKind = "outage"
    remedied_as: Harm = "outage"
    after_ns: int = AFTER_NS

    def with_threshold(self, threshold: float) -> Goal:
        """Return the same goal with another threshold, in seconds or writes.

        For an outage, users set how long after the last repair it must continue.
        """
        if self.name == "outage":
            return self._replace(after_ns=from_seconds(threshold))
        return self._replace(threshold=threshold)

    @property
    def limit(self) -> float:
        """The threshold as users set it, in seconds or writes."""
        return to_seconds(self.after_ns) if self.name == "outage" else self.threshold

    @property
    def text(self) -> str:
        """The harm with its threshold, as a noun phrase."""
        if self.name == "outage":
            return f"an outage that continues {_format_duration(self.limit)} after the last repair"
        if self.name == "lost-writes":
            return f"the loss of more than {self.limit:,.0f} acknowledged writes"
        return f"split brain for more than {_format_duration(self.limit)}"

    def amount_text(self, amount: float) -> str:
        """Describe an amount of this harm in a few words."""
        if self.name == "outage":
            return f"still down {_format_duration(self.limit)} after the repair"
        if self.name == "lost-writes":
            return f"{amount:,.0f} writes lost"
        return f"two masters for {format_elapsed(amount)}"


def _format_duration(seconds: float) -> str:
    return f"{seconds:g} s" if seconds < 60 else format_elapsed(seconds)


def split_brain_s(trial: Trial) -> float:
    """Return how long two servers of one data store accepted writes."""
    return max((store.two_masters_s for store in harm_of(trial)), default=0.0)


def writes_lost(trial: Trial) -> float:
    """Return the number of acknowledged writes that are lost or will be lost."""
    return sum(store.lost for store in harm_of(trial))


def unrepaired_outage_s(trial: Trial) -> float:
    """Return the downtime after the last repair, if the outage has not ended.

    The result is 0 unless applications are still failing at the end of the trial, and the downtime
    covers more than half of the time since the last repair.
    """
    if not trial.world.service.failing_applications:
        return 0.0

    fault_ends_ns = [fault.at_ns + (fault.lasts_ns or 0) for fault in trial.config.faults]
    repaired_ns = trial.start_ns + max(fault_ends_ns, default=0)

    down_ns = 0
    for availability_class, start_ns, end_ns in trial.classes:
        if availability_class in ("down", "split-brain") and end_ns > repaired_ns:
            down_ns += end_ns - max(start_ns, repaired_ns)

    is_mostly_down = 2 * down_ns > trial.end_ns - repaired_ns
    return to_seconds(down_ns) if is_mostly_down else 0.0


GOALS: Final = {
    goal.name: goal
    for goal in (
        Goal(
            name="split-brain",
            measure=split_brain_s,
            threshold=10.0,
            kind="split brain",
            remedied_as="split brain",
        ),
        Goal(
            name="lost-writes",
            measure=writes_lost,
            threshold=50.0,
            kind="lost writes",
            remedied_as="lost writes",
        ),
        Goal(name="outage", measure=unrepaired_outage_s, threshold=0.0),
    )
}
"""Heuristic: the thresholds ignore a brief overlap during a failover, and writes in flight."""


def severity(trial: Trial) -> float:
    """Return a trial's greatest harm as a multiple of its threshold (1 s for an outage)."""
    return max(goal.measure(trial) / max(goal.threshold, 1.0) for goal in GOALS.values())


ANY_HARM: Final = Goal(name="any", measure=severity, threshold=1.0)
"""The goal of a search for all of `GOALS` at once."""
