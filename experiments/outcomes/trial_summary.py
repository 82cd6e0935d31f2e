"""Summarise the trials of one fault as a `FaultResult`."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from statistics import median, median_low
from typing import Final

from sengu.experiments.outcomes.consequences import LASTING_RETURNS, LONG_S, Consequences
from sengu.experiments.outcomes.durations import find_median, measure_outage, measure_split_brain
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.fault_result import NEW_SHARE, FaultResult, Harm
from sengu.experiments.outcomes.placed_results import PlacedResults, place_results
from sengu.experiments.outcomes.placements import Placement
from sengu.experiments.results.margins import Margin
from sengu.experiments.simulation.trials.slow_failovers import SLOW_S
from sengu.experiments.simulation.trials.unserved import ALL_USERS

_GAP_S: Final = Margin(share=2 / 3, amount=20.0)
"""Heuristic: a gap this wide between the sorted outages of a fault separates two outcomes."""


class TrialSummary(FaultResult):
    """A `FaultResult` that still has its trials, for their causes and their data stores."""

    _fields = ("outcome",)
    """What the cache stores; the rest follows from it."""

    outcome: FaultOutcome

    def __init__(self, outcome: FaultOutcome) -> None:
        self.outcome = outcome
        trials = outcome.trials
        waits_s = tuple(self._measure_wait_s(trial) for trial in trials)

        self._trials_by_harm: dict[Harm, list[Consequences]] = {}
        for trial, wait_s in zip(trials, waits_s, strict=True):
            for harm in _list_harms(trial, wait_s):
                self._trials_by_harm.setdefault(harm, []).append(trial)

        usual_s, *others_s = split_at_gaps([each for each in waits_s if each is not None] or [0.0])
        other_s = max((s for s in others_s if len(s) >= NEW_SHARE * len(trials)), default=[])
        is_long = median(usual_s) >= LONG_S
        long = [t for t, s in zip(trials, waits_s, strict=True) if is_long and (s or 0) >= LONG_S]

        outages = sorted(map(measure_outage, trials))
        shares = {harm: len(each) / len(trials) for harm, each in self._trials_by_harm.items()}
        super().__init__(
            trials=len(trials),
            shares=frozendict(shares),
            waits_s=waits_s,
            wait_s=median(usual_s),
            other_wait_s=median(other_s or [0.0]),
            other_wait_share=len(other_s) / len(trials),
            down_share=_find_usual_share(self.select(Harm.DOWN)),
            waiting_share=_find_usual_share(long),
            split_brain_s=median(trial.split_brain_s for trial in trials),
            writes_lost=median(trial.writes_lost for trial in trials),
            ended_by_operator=tuple(self._list_ended_by_operator()),
            is_loss=outcome.mode.is_loss,
            promotes_replica=any(trial.failover_s is not None for trial in trials),
            is_down_after_repair=self._is_down_after_repair(),
            is_split_after_repair=self._is_split_after_repair(),
            yields_to_operator=outcome.yields_to_operator,
            median_outage=find_median(outages).rounded,
            worst_outage=outages[-1].rounded,
            worst_split_brain=max(map(measure_split_brain, trials)).rounded,
            splits_s=tuple(trial.split_brain_s for trial in trials),
            worst_share=outcome.unserved.share,
            most_writes_lost=round(outcome.writes_lost) if outcome.writes_lost >= 1 else 0,
            recovery=outcome.service,
            # An operator who must act anyway restores the protection, too.
            is_unprotected=outcome.unprotected and outcome.service != "by a person",
        )

    def select(self, harm: Harm) -> list[Consequences]:
        """Return the trials that have a harm."""
        return self._trials_by_harm.get(harm, [])

    def detach(self) -> FaultResult:
        """Return the record that a study stores."""
        return FaultResult(**self.stored_values)

    def _measure_wait_s(self, trial: Consequences) -> float | None:
        """Return the outage of a trial, without a brief second one when a lost host returns."""
        if trial.serving in LASTING_RETURNS:
            return None
        is_failover = self.outcome.mode.is_loss and trial.late_outage_s <= SLOW_S
        return trial.before_repair_s if is_failover else trial.total_downtime_s

    def _list_ended_by_operator(self) -> Iterator[Harm]:
        endings = {
            Harm.DOWN: [trial.serving for trial in self.select(Harm.DOWN)],
            Harm.TWO_MASTERS: [trial.one_master for trial in self.select(Harm.TWO_MASTERS)],
        }
        return (harm for harm, ends in endings.items() if 2 * ends.count("by a person") > len(ends))

    def _is_down_after_repair(self) -> bool:
        trials = self.select(Harm.DOWN)
        is_late = all(trial.first_outage_s or not trial.before_repair_s for trial in trials)
        return bool(trials) and is_late and not self.outcome.mode.passes

    def _is_split_after_repair(self) -> bool:
        trials = self.select(Harm.TWO_MASTERS)
        is_late = all(trial.splits_after_repair for trial in trials)
        return bool(trials) and is_late and not self.outcome.mode.passes


def summarise(outcome: FaultOutcome | None) -> FaultResult:
    """Return the result of some trials. A fault that a design cannot have is harmless."""
    return TrialSummary(outcome) if outcome else FaultResult()


def summarise_placements(
    outcomes: Mapping[Placement, FaultOutcome],
) -> PlacedResults[TrialSummary]:
    """Return the results of a fault's trials in the initial placement, and in any others."""
    return place_results({key: TrialSummary(outcome) for key, outcome in outcomes.items()})


def _list_harms(trial: Consequences, wait_s: float | None) -> Iterator[Harm]:
    if trial.erased:
        yield Harm.DATA_LOST
    if trial.one_master in LASTING_RETURNS:
        yield Harm.TWO_MASTERS
    if wait_s is None:
        yield Harm.DOWN
    elif wait_s > SLOW_S:
        yield Harm.SLOW


def _find_usual_share(trials: Sequence[Consequences]) -> float:
    """Return the median share of the users whom some trials leave unserved; 1 without trials."""
    shares = [trial.unserved.share for trial in trials]
    return 1.0 if not shares or median(shares) >= ALL_USERS else median_low(shares)


def split_at_gaps(waits_s: Iterable[float]) -> list[list[float]]:
    """Return sorted groups of outages that wide gaps separate; the largest group comes first."""
    shortest_s, *longer_s = sorted(waits_s)
    groups = [[shortest_s]]
    for wait_s in longer_s:
        if _GAP_S.is_exceeded(wait_s - groups[-1][-1], wait_s):
            groups.append([])
        groups[-1].append(wait_s)
    return sorted(groups, key=lambda group: (-len(group), -group[0]))
