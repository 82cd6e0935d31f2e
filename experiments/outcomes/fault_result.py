"""`FaultResult`: the part of a `PlacedResults` for one placement, as numbers and enums.

Tables, vetoes and gates all read it, and ``comparison.py`` compares two of them.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field, fields
from enum import Enum
from typing import Any, Final

from sengu.experiments.outcomes.consequences import LASTING_RETURNS, RETURNS, Return
from sengu.experiments.outcomes.durations import NO_DURATION, SLOW, OutageDuration
from sengu.experiments.results.margins import NOTEWORTHY
from sengu.experiments.results.metrics import WRITES_LOST
from sengu.experiments.results.statistics.rates import proportion
from sengu.experiments.simulation.trials.causes import HarmKind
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


_UNSTORED: Final = frozendict(is_stored=False)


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
        yields_to_operator: as in `FaultOutcome`.

    A study does not store the other attributes. Their durations are rounded as they are printed.

    Attributes:
        median_outage, worst_outage, worst_split_brain: of all trials, however they end.
        splits_s: the split brain of each trial.
        worst_share: the largest share of the users who are down.
        most_writes_lost: the acknowledged writes that the worst trial loses.
        recovery: the worst way in which the service recovers.
        is_unprotected: whether only the redundancy stays lost until an operator acts.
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
    yields_to_operator: bool | None = None

    median_outage: OutageDuration = field(default=NO_DURATION, metadata=_UNSTORED)
    worst_outage: OutageDuration = field(default=NO_DURATION, metadata=_UNSTORED)
    worst_split_brain: OutageDuration = field(default=NO_DURATION, metadata=_UNSTORED)
    splits_s: tuple[float, ...] = field(default=(), metadata=_UNSTORED)
    worst_share: float = field(default=1.0, metadata=_UNSTORED)
    most_writes_lost: int = field(default=0, metadata=_UNSTORED)
    recovery: Return = field(default="never gone", metadata=_UNSTORED)
    is_unprotected: bool = field(default=False, metadata=_UNSTORED)

    @property
    def stored_values(self) -> dict[str, Any]:
        """The attributes that a study stores, by name."""
        names = [each.name for each in fields(FaultResult) if each.metadata.get("is_stored", True)]
        return {name: getattr(self, name) for name in names}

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

    # The worst trials

    def duration_of(self, harm: HarmKind) -> OutageDuration:
        """Return the longest outage, or for the other harms the longest split brain."""
        return self.worst_outage if harm == "outage" else self.worst_split_brain

    @property
    def longest_harm(self) -> OutageDuration:
        """The longer of the outage and the split brain."""
        return max(self.worst_outage, self.worst_split_brain)

    @property
    def is_lasting(self) -> bool:
        """Whether an outage or a split brain lasts until the repair, or until an operator acts."""
        return self.recovery in LASTING_RETURNS

    @property
    def recovery_rank(self) -> int:
        """A sort key that is greater for a worse recovery; 0 if that is automatic."""
        return max(0, RETURNS.index(self.recovery) - 1)

    @property
    def is_slow(self) -> bool:
        """Whether the median outage ends by itself, but only after more than `SLOW`."""
        return self.median_outage.is_brief and self.median_outage > SLOW

    @property
    def requires_operator(self) -> bool:
        """Whether an operator must act to restore service or redundancy."""
        return self.is_unprotected or self.recovery == "by a person"

    @property
    def can_affect_all_users(self) -> bool:
        """False if every outage leaves a notable share of the users served."""
        return self.worst_share >= ALL_USERS
