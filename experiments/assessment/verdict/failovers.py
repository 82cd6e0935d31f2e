"""Failover times: how long users wait after the loss of a host or site, before its repair."""

from collections.abc import Iterable
from typing import Final, NamedTuple

from sengu.experiments.outcomes.clauses import explain_slow_failover, hosts_of_masters
from sengu.experiments.outcomes.durations import LONG, SLOW, SOME_TIME, OutageDuration
from sengu.experiments.outcomes.fault import Fault, lose_host
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.fault_result import FaultResult, Harm
from sengu.experiments.outcomes.placements import INITIAL, Placement
from sengu.experiments.outcomes.trial_summary import TrialSummary
from sengu.experiments.results.wording import MAX_STORES
from sengu.experiments.simulation.trials.slow_failovers import (
    FAILOVER_TRIALS,
    SlowCase,
    find_slow_case,
)
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.stores.cause import NO_CAUSE
lazy from sengu.experiments.assessment.differences.evaluator import FixEvaluator

_MAX_GROWTH: Final = 4
"""Heuristic: a failover gets at most this many times the table's trials, so few trials stay few."""


class Failover(NamedTuple):
    """The trials of the loss of a host or site, with the masters in some placement."""

    outcome: FaultOutcome
    placement: Placement = INITIAL

    @property
    def fault(self) -> Fault:
        """The loss."""
        return self.outcome.mode.fault

    @property
    def result(self) -> FaultResult:
        """Its harms, with only the outage before the repair."""
        return TrialSummary(self.outcome.before_repair)

    @property
    def typical(self) -> OutageDuration:
        """The median outage. Unless it is slow, it keeps its seconds: 91 s reads as 1.5 min."""
        result = self.result
        if result.worst_outage.is_brief and LONG < result.median_outage < SLOW:
            return OutageDuration(SOME_TIME, round(self.outcome.before_repair.down_median_s))
        return result.median_outage

    @property
    def promotes_replica(self) -> bool:
        """Whether a master is replaced; otherwise users wait for something else."""
        return TrialSummary(self.outcome).promotes_replica

    @property
    def slow_case(self) -> SlowCase | None:
        """The slow trials, if there are enough of them and the median hides them."""
        if self.typical > SLOW:
            return None
        return find_slow_case([trial.before_repair_s for trial in self.outcome.trials])

    @property
    def slow_trials(self) -> int:
        """The number of trials that recover, but slowly."""
        return len(TrialSummary(self.outcome).select(Harm.SLOW))

    @property
    def is_slow(self) -> bool:
        """Whether the median is slow, or there is a `slow_case`."""
        return self.result.is_slow or self.slow_case is not None

    @property
    def cause(self) -> str:
        """The cause of the median outage if that is slow, or else of the median slow trial."""
        if self.result.is_slow or not self.slow_trials:
            return explain_slow_failover(self.outcome.before_repair)

        slow = TrialSummary(self.outcome).select(Harm.SLOW)
        typical = sorted(slow, key=lambda trial: trial.before_repair_s)[len(slow) // 2]
        return typical.reasons.get("outage", NO_CAUSE).summary

    @property
    def remark(self) -> str:
        """The `slow_case` and the `cause`, as far as there are any."""
        if not self.is_slow:
            return ""
        count = self.slow_case.text if self.slow_case else ""
        return ": ".join(filter(None, [count, self.cause]))


def list_failovers(design: DesignSpec, outcomes: Iterable[FaultOutcome]) -> list[Failover]:
    """Return the slowest losses of masters' hosts whose outage usually ends by itself."""
    by_faults = {outcome.mode.faults: outcome for outcome in outcomes}
    deaths = [by_faults.get((lose_host(host),)) for host in hosts_of_masters(design)]
    failovers = [Failover(death) for death in deaths if death is not None]

    recovering = [failover for failover in failovers if failover.typical.ends == SOME_TIME]
    recovering.sort(key=lambda failover: (failover.is_slow, failover.typical), reverse=True)
    return recovering[:MAX_STORES]


def choose_failover_seeds(evaluator: FixEvaluator) -> range:
    """Return enough seeds to show the slow case of a failover."""
    trials = min(FAILOVER_TRIALS, _MAX_GROWTH * len(evaluator.seeds))
    return range(evaluator.seeds.start, evaluator.seeds.start + trials)
