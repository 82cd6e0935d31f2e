"""`FaultResult`: the outcome of one fault in one design, as numbers and enums.

``comparison.py`` compares two of them, and `PlacedResults` has one for each placement.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import Enum
from typing import Final, NamedTuple

from sengu.experiments.outcomes.fault_row import NO_DURATION, OutageDuration
from sengu.experiments.results.margins import NOTEWORTHY
from sengu.experiments.results.metrics import WRITES_LOST
from sengu.experiments.results.statistics.rates import proportion
from sengu.experiments.simulation.trials.slow_failovers import SLOW_S
from sengu.experiments.simulation.trials.unserved import ALL_USERS

NEW_SHARE: Final = 0.05
"""Heuristic: a harm that was never seen before is new if this share of the trials has it."""

MANY_TRIALS: Final = 100
"""Heuristic: these show an outcome of 4 % in 98 % of the samples."""

_NEARLY_ALL: Final = 0.9
"""Heuristic: from this share of the trials on, a harm is named without its share."""


class Harm(Enum):
    """The ways in which a trial is not survived, the most severe first."""

    DATA_LOST = "all data lost"
    DOWN = "down"
    TWO_MASTERS = "two masters"
    SLOW = "slow"


FATAL: Final = (Harm.DATA_LOST, Harm.DOWN, Harm.TWO_MASTERS)
"""The harms that do not end by themselves."""


class WorstTrials(NamedTuple):
    """The worst of each harm in any trial of a fault, rounded as a table prints it.

    Attributes:
        share: the largest share of the users who are down.
        recovery: the `recovery_rank` of the service.
        requires_operator: whether an operator must restore the service or the redundancy.
        splits_s: the split brain of each trial.
    """

    outage: OutageDuration = NO_DURATION
    split_brain: OutageDuration = NO_DURATION
    share: float = 1.0
    writes_lost: int = 0
    recovery: int = 0
    requires_operator: bool = False
    splits_s: tuple[float, ...] = ()


@dataclass(frozen=True, kw_only=True, eq=False)
class FaultResult:
    """The trials of one fault in one placement of the masters. The default is a harmless fault.

    Attributes:
        trials: their number; the seeds are consecutive.
        shares: the share of the trials that have each harm, unless none has it.
        waits_s: the outage of each trial; None where it does not end by itself.
        wait_s: the median of the largest group of those outages. That of all could lie in a gap.
        other_wait_s, other_wait_share: the longest further group, and its share of the trials.
        down_share: the usual share of the users in a lasting outage; 1 without such an outage.
        waiting_share: the usual share of the users in a long outage that ends by itself; else 1.
        split_brain_s, writes_lost: the medians.
        ended_by_operator: the lasting harms that the repair usually does not end.
        is_loss: whether the fault is the loss of a host or a site.
        promotes_replica: whether a master is replaced in any trial.
        is_down_after_repair: whether every lasting outage begins only with the repair.
        is_split_after_repair: the same for every lasting split brain.
        yields_to_operator: whether an operator on call ends the lasting outage before the repair.
        worst: the worst trials, which only a gate judges; a study does not store them.
    """

    trials: int = 1
    shares: Mapping[Harm, float] = frozendict()
    waits_s: tuple[float | None, ...] = ()
    wait_s: float = 0.0
    other_wait_s: float = 0.0
    other_wait_share: float = 0.0
    down_share: float = 1.0
    waiting_share: float = 1.0
    split_brain_s: float = 0.0
    writes_lost: float = 0.0
    ended_by_operator: tuple[Harm, ...] = ()
    is_loss: bool = False
    promotes_replica: bool = False
    is_down_after_repair: bool = False
    is_split_after_repair: bool = False
    yields_to_operator: bool = False
    worst: WorstTrials = field(default_factory=WorstTrials)

    @property
    def harms(self) -> list[Harm]:
        """The harms of any trial, the most severe first. None means that the fault is survived."""
        return [harm for harm in Harm if harm in self.shares]

    def share_of(self, harm: Harm) -> float:
        """Return the share of the trials that have a harm."""
        return self.shares.get(harm, 0.0)

    def is_usual(self, harm: Harm) -> bool:
        """Return whether at least half of the trials have a harm."""
        return self.share_of(harm) >= 0.5

    def is_nearly_certain(self, harm: Harm) -> bool:
        """Return whether so many trials have a harm that their share need not be stated."""
        return self.share_of(harm) >= _NEARLY_ALL

    def is_notable(self, harm: Harm) -> bool:
        """Return whether at least `NEW_SHARE` of the trials have a harm."""
        return self.share_of(harm) >= NEW_SHARE

    def is_established(self, harm: Harm) -> bool:
        """Return whether a harm is notable in many trials, or else in its confidence interval."""
        if not self.is_notable(harm) or self.trials >= MANY_TRIALS:
            return self.is_notable(harm)
        count = round(self.share_of(harm) * self.trials)
        return (proportion(count, self.trials).low or 0.0) >= NEW_SHARE

    @property
    def is_fatal(self) -> bool:
        """Whether any trial has a harm that does not end by itself."""
        return any(harm in FATAL for harm in self.shares)

    @property
    def is_usually_fatal(self) -> bool:
        """Whether at least half of the trials have the same such harm."""
        return any(map(self.is_usual, FATAL))

    @property
    def often_recovers(self) -> bool:
        """Whether service returns by itself in at least half of the trials."""
        return self.share_of(Harm.DOWN) <= 0.5

    @property
    def has_wait(self) -> bool:
        """Whether the usual outcome begins with the length of an outage."""
        if self.is_usual(Harm.DOWN):
            return False
        return self.is_loss or self.wait_s > SLOW_S or not self.is_usually_fatal

    @property
    def longest_wait_s(self) -> float:
        """The longest outage that ends by itself."""
        return max(filter(None, self.waits_s), default=0.0)

    @property
    def varies(self) -> bool:
        """Whether a harm occurs in only some trials, so that few trials say little."""
        return any(share < 1 for share in self.shares.values())

    @property
    def loses_writes(self) -> bool:
        """Whether the usual number of lost writes is worth a mention."""
        return self.writes_lost >= NOTEWORTHY[WRITES_LOST]

    @property
    def affects_all_users(self) -> bool:
        """Whether most of its lasting outages stop all users."""
        return Harm.DOWN in self.shares and self.down_share >= ALL_USERS

    @property
    def stops_all_users(self) -> bool:
        """Whether all users are usually down."""
        return self.is_usual(Harm.DOWN) and self.affects_all_users

    @property
    def severity(self) -> tuple[float, ...]:
        """A sort key that is greater for worse trials."""
        return *map(self.share_of, Harm), self.loses_writes, self.wait_s
