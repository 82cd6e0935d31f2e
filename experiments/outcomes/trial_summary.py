"""The trials of one fault, summarised by a few fixed harms: their usual outcome, and worse ones."""

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass
from enum import Enum
from statistics import median, median_low
from typing import Final

from sengu.experiments.outcomes.consequences import LASTING_RETURNS, LONG_S, Consequences
from sengu.experiments.outcomes.survey import FaultOutcome
from sengu.experiments.results.margins import (
    LARGE_S,
    LARGE_WRITES,
    NOTABLE_S,
    NOTEWORTHY,
    SERIOUS_WRITES,
    Margin,
    judge_trials,
)
from sengu.experiments.results.metrics import WRITES_LOST
from sengu.experiments.results.statistics.rates import proportion
from sengu.experiments.simulation.trials.slow_failovers import SLOW_S
from sengu.experiments.simulation.trials.unserved import ALL_USERS

NEW_SHARE: Final = 0.05
"""Heuristic: a harm that was never seen before is new if this share of the trials has it."""

_NEARLY_ALL: Final = 0.9
"""Heuristic: from this share of the trials on, a harm is named without its share."""


_GAP_S: Final = Margin(share=2 / 3, amount=20.0)
"""Heuristic: a gap this wide between the sorted outages of a fault separates two outcomes."""


class Harm(Enum):
    """The ways in which a trial is not survived, the most severe first."""

    DATA_LOST = "all data lost"
    DOWN = "down"
    TWO_MASTERS = "two masters"
    SLOW = "slow"


FATAL: Final = (Harm.DATA_LOST, Harm.DOWN, Harm.TWO_MASTERS)
"""The harms that do not end by themselves."""


@dataclass(eq=False)
class TrialSummary:
    """The trials of one fault in one placement of the masters, by their harms.

    Attributes:
        waits_s: the outages of the trials that recover, in groups that a wide gap separates; the
            largest group comes first.
        wait_s: the median of that group; 0 if no trial recovers. That of all could lie in a gap.
        longest_wait_s: the longest of all those outages.
    """

    outcome: FaultOutcome

    def __post_init__(self) -> None:
        outcome = self.outcome
        self._is_loss = outcome.mode.is_loss

        self._trials_by_harm = defaultdict[Harm, list["Consequences"]](list)
        for trial in outcome.trials:
            for harm in self._list_harms(trial):
                self._trials_by_harm[harm].append(trial)

        recovering = [trial for trial in outcome.trials if trial.serving not in LASTING_RETURNS]
        waits_s = [self.measure_wait_s(trial) for trial in recovering] or [0.0]
        self.waits_s = split_at_gaps(waits_s)
        self.wait_s = median(self.waits_s[0])
        self.longest_wait_s = max(waits_s)

    def measure_wait_s(self, trial: Consequences) -> float:
        """Return the outage of a trial, without a brief second one when a lost host returns."""
        is_failover = self._is_loss and trial.late_outage_s <= SLOW_S
        return trial.before_repair_s if is_failover else trial.total_downtime_s

    def _list_harms(self, trial: Consequences) -> list[Harm]:
        harms = []
        if trial.erased:
            harms.append(Harm.DATA_LOST)
        if trial.one_master in LASTING_RETURNS:
            harms.append(Harm.TWO_MASTERS)
        if trial.serving in LASTING_RETURNS:
            harms.append(Harm.DOWN)
        elif self.measure_wait_s(trial) > SLOW_S:
            harms.append(Harm.SLOW)
        return harms

    @property
    def harms(self) -> list[Harm]:
        """The harms of any trial, the most severe first. None means that the fault is survived."""
        return [harm for harm in Harm if harm in self._trials_by_harm]

    def select(self, harm: Harm) -> list[Consequences]:
        """Return the trials that have a harm."""
        return self._trials_by_harm.get(harm, [])

    def share_of(self, harm: Harm) -> float:
        """Return the share of the trials that have a harm."""
        return len(self.select(harm)) / len(self.outcome.trials)

    def is_usual(self, harm: Harm) -> bool:
        """Return whether at least half of the trials have a harm."""
        return self.share_of(harm) >= 0.5

    def is_nearly_certain(self, harm: Harm) -> bool:
        """Return whether so many trials have a harm that their share need not be stated."""
        return self.share_of(harm) >= _NEARLY_ALL

    def is_notable(self, harm: Harm) -> bool:
        """Return whether at least `NEW_SHARE` of the trials have a harm."""
        return self.share_of(harm) >= NEW_SHARE

    @property
    def is_fatal(self) -> bool:
        """Whether any trial has a harm that does not end by itself."""
        return any(harm in FATAL for harm in self.harms)

    @property
    def is_usually_fatal(self) -> bool:
        """Whether at least half of the trials have the same such harm."""
        return any(map(self.is_usual, FATAL))

    @property
    def varies(self) -> bool:
        """Whether a harm occurs in only some trials, so that few trials say little."""
        return any(self.share_of(harm) < 1 for harm in self.harms)

    @property
    def promotes_replica(self) -> bool:
        """Whether a master is replaced in any trial; otherwise users wait for something else."""
        return any(trial.failover_s is not None for trial in self.outcome.trials)

    @property
    def writes_lost(self) -> float:
        """The median number of lost writes."""
        return median(trial.writes_lost for trial in self.outcome.trials)

    @property
    def loses_writes(self) -> bool:
        """Whether that number is worth a mention."""
        return self.writes_lost >= NOTEWORTHY[WRITES_LOST]

    @property
    def split_brain_s(self) -> float:
        """The median duration of a split brain."""
        return median(trial.split_brain_s for trial in self.outcome.trials)

    @property
    def severity(self) -> tuple[float, ...]:
        """A sort key that is greater for worse trials."""
        return *map(self.share_of, Harm), self.loses_writes, self.wait_s

    def list_grown_harms(self, other: TrialSummary) -> list[Harm]:
        """Return the harms that are clearly more frequent than in other trials, or have spread."""
        grown = []
        for harm in self.harms:
            # A slow recovery in place of a lasting outage is a gain.
            counted = (Harm.SLOW, Harm.DOWN) if harm is Harm.SLOW else (harm,)
            has_spread = harm is Harm.DOWN and self.stops_all_users and not other.affects_all_users
            if has_spread or self._is_more_frequent(counted, other):
                grown.append(harm)
        return grown

    def has_more_harm(self, other: TrialSummary) -> bool:
        """Return whether any harm has grown, compared with other trials."""
        return bool(self.list_grown_harms(other))

    def is_worse(self, other: TrialSummary) -> bool:
        """Return whether it `has_more_harm`, or else a much longer wait or a much larger loss."""
        if self.has_more_harm(other):
            return True
        if other.is_usually_fatal:
            return False

        wait = judge_trials(other.wait_s, self.wait_s, LARGE_S)
        loss = judge_trials(other.writes_lost, self.writes_lost, SERIOUS_WRITES)

        # A brief wait in place of many lost writes is what a safeguard is for.
        is_traded = loss == "better" and self.wait_s < LONG_S
        return loss == "worse" or (wait == "worse" and not is_traded)

    def is_like(self, other: TrialSummary) -> bool:
        """Return whether other trials differ from these by no more than chance."""
        if self.has_more_harm(other) or other.has_more_harm(self):
            return False

        wait = judge_trials(other.wait_s, self.wait_s, NOTABLE_S)
        loss = judge_trials(other.writes_lost, self.writes_lost, LARGE_WRITES)
        return wait == loss == "small"

    @property
    def affects_all_users(self) -> bool:
        """Whether most of its lasting outages stop all users."""
        shares = [trial.unserved.share for trial in self.select(Harm.DOWN)]
        return bool(shares) and median(shares) >= ALL_USERS

    @property
    def down_share(self) -> float:
        """The usual share of the users in a lasting outage; 1 if there is no such outage."""
        shares = [trial.unserved.share for trial in self.select(Harm.DOWN)]
        return 1.0 if self.affects_all_users or not shares else median_low(shares)

    @property
    def waiting_share(self) -> float:
        """The usual share of the users in a long outage that ends by itself; otherwise 1."""
        recovering = [each for each in self.outcome.trials if each.serving not in LASTING_RETURNS]
        long = [each for each in recovering if self.measure_wait_s(each) >= LONG_S]
        return median_low(each.unserved.share for each in long) if self.wait_s >= LONG_S else 1.0

    @property
    def stops_all_users(self) -> bool:
        """Whether all users are usually down."""
        return self.is_usual(Harm.DOWN) and self.affects_all_users

    @property
    def is_down_after_repair(self) -> bool:
        """Whether every lasting outage begins only when the fault is repaired."""
        trials = self.select(Harm.DOWN)
        is_late = all(trial.first_outage_s or not trial.before_repair_s for trial in trials)
        return bool(trials) and is_late and not self.outcome.mode.passes

    def _is_more_frequent(self, harms: tuple[Harm, ...], other: TrialSummary) -> bool:
        count = sum(len(self.select(harm)) for harm in harms)
        other_count = sum(len(other.select(harm)) for harm in harms)
        trials = len(self.outcome.trials)
        if not other_count:
            return count / trials >= NEW_SHARE

        lowest = proportion(count, trials).low or 0.0
        other_highest = proportion(other_count, len(other.outcome.trials)).high or 1.0
        return lowest > other_highest


def split_at_gaps(waits_s: Iterable[float]) -> list[list[float]]:
    """Return sorted groups of outages that wide gaps separate; the largest group comes first."""
    shortest_s, *longer_s = sorted(waits_s)
    groups = [[shortest_s]]
    for wait_s in longer_s:
        if _GAP_S.is_exceeded(wait_s - groups[-1][-1], wait_s):
            groups.append([])
        groups[-1].append(wait_s)
    return sorted(groups, key=lambda group: (-len(group), -group[0]))
