"""The one rule for "is this fault worse?", which compares two `FaultResult`s.

Both designs are simulated with the same seeds, so their timers have the same phases. A fault that a
change does not affect has exactly the same consequences.
"""

import math
from collections.abc import Iterable, Iterator, Sequence
from enum import Enum, auto
from typing import Final, Literal, NamedTuple

from sengu.experiments.outcomes.consequences import LONG_S
from sengu.experiments.outcomes.durations import OutageDuration
from sengu.experiments.outcomes.fault_result import NEW_SHARE, FaultResult, Harm
from sengu.experiments.results.margins import (
    LARGE_S,
    LARGE_WRITES,
    NOTABLE_S,
    NOTABLE_WRITES,
    SERIOUS_WRITES,
    Margin,
    judge_trials,
)
from sengu.experiments.results.statistics.rates import proportion
from sengu.experiments.simulation.trials.unserved import ALL_USERS

Verdict = Literal["better", "worse", "trade-off", "alike"]
"""How a fault compares with the reference. In a trade-off, a loss and a gain both count."""

Mark = Literal["better", "worse", ""]
"""The colour of a cell, and its ``mark`` in JSON. A trade-off is marked as worse."""

_WIDER_SHARE: Final = 0.1
"""Heuristic: a share of the users, or of the trials, has grown if it gains more than this."""


class Quantity(Enum):
    """The quantities in which a fault can be worse, the gravest first."""

    # The frequency of each harm, and the share of the users who are down.
    DATA_LOST = auto()
    DOWN = auto()
    USERS = auto()
    TWO_MASTERS = auto()
    SLOW = auto()

    # The usual trial.
    LOST_WRITES = auto()
    WAIT = auto()

    # The worst trial.
    WORST_OUTAGE = auto()
    WORST_SPLIT_BRAIN = auto()
    WORST_LOST_WRITES = auto()
    RECOVERY = auto()
    OPERATOR = auto()


HARMS: Final = {
    Quantity.DATA_LOST: Harm.DATA_LOST,
    Quantity.DOWN: Harm.DOWN,
    Quantity.USERS: Harm.DOWN,
    Quantity.TWO_MASTERS: Harm.TWO_MASTERS,
    Quantity.SLOW: Harm.SLOW,
}
"""The quantities that concern a harm, each with that harm. They outweigh all others."""


class Margins(NamedTuple):
    """The least differences that count.

    Attributes:
        worst_writes: that of the worst trial's lost writes; None if no worst trial is judged.
        chance_s: a smaller difference in time counts only if the paired trials agree on it.
        counts_lesser: whether a lesser quantity still counts beside a graver one.
    """

    seconds: Margin = NOTABLE_S
    writes: Margin = LARGE_WRITES
    worst_writes: Margin | None = None
    chance_s: float = math.inf
    counts_lesser: bool = False


MARKS: Final = Margins()
"""The margins of a mark in a table or on a scorecard."""

GATE: Final = Margins(worst_writes=NOTABLE_WRITES, chance_s=LONG_S, counts_lesser=True)
"""Those of ``faults --against``, which also judges and shows the worst trial."""

WIDE: Final = Margins(LARGE_S, SERIOUS_WRITES, chance_s=0.0)
"""Those of a difference that earns a row or a sentence of its own."""

COSTS: Final = WIDE._replace(worst_writes=LARGE_WRITES)
"""Those of a cost that counts against a recommended change."""


class ResultDifference(NamedTuple):
    """The quantities in which a fault has become worse, and better; the gravest first.

    ``deciding`` is the gravest one that counts, and in a trade-off the gravest loss. A harm
    outweighs all else, and fewer lost writes outweigh a brief wait.
    """

    worse: tuple[Quantity, ...] = ()
    better: tuple[Quantity, ...] = ()
    deciding: Quantity | None = None
    verdict: Verdict = "alike"

    @property
    def is_worse(self) -> bool:
        """Whether a loss counts, with or without a gain."""
        return self.verdict in ("worse", "trade-off")

    @property
    def mark(self) -> Mark:
        """The verdict as a mark."""
        if self.is_worse:
            return "worse"
        return "better" if self.verdict == "better" else ""

    @property
    def quantities(self) -> tuple[Quantity, ...]:
        """All that differ."""
        return *self.worse, *self.better


def compare_results(
    before: FaultResult, after: FaultResult, margins: Margins = MARKS
) -> ResultDifference:
    """Return how the outcome of a fault differs between two designs."""
    worse = tuple(_list_grown(before, after, margins))
    better = tuple(_list_grown(after, before, margins))

    # A brief wait in place of many lost writes is what a safeguard is for.
    is_brief = max(before.wait_s, after.wait_s) < LONG_S

    def rank(quantity: Quantity) -> tuple[bool, ...]:
        if margins.counts_lesser:
            return ()
        return quantity in HARMS, quantity is Quantity.LOST_WRITES and is_brief

    gravest = max(map(rank, (*worse, *better)), default=())
    losses = [quantity for quantity in worse if rank(quantity) == gravest]
    gains = [quantity for quantity in better if rank(quantity) == gravest]
    return ResultDifference(
        worse=worse,
        better=better,
        deciding=next(iter(losses or gains), None),
        verdict=_judge(has_loss=bool(losses), has_gain=bool(gains)),
    )


def combine_differences(differences: Iterable[ResultDifference]) -> ResultDifference:
    """Return the difference in several placements. A harm in any outweighs the lesser ones."""
    clear = [each for each in differences if each.verdict != "alike"]
    counted = [each for each in clear if each.deciding in HARMS] or clear
    losses = [each.deciding for each in counted if each.is_worse]
    gains = [each.deciding for each in counted if each.verdict != "worse"]

    return ResultDifference(
        worse=tuple(q for q in Quantity if any(q in each.worse for each in clear)),
        better=tuple(q for q in Quantity if any(q in each.better for each in clear)),
        deciding=next(iter(losses or gains), None),
        verdict=_judge(has_loss=bool(losses), has_gain=bool(gains)),
    )


def is_worse(before: FaultResult, after: FaultResult, margins: Margins = MARKS) -> bool:
    """Return whether `compare_results` finds a fault worse, or a trade-off."""
    return compare_results(before, after, margins).is_worse


def are_alike(one: FaultResult, other: FaultResult) -> bool:
    """Return whether two faults have about the same outcome, although their trials are unpaired."""
    return compare_results(one, other, MARKS._replace(chance_s=0.0)).verdict == "alike"


def _judge(*, has_loss: bool, has_gain: bool) -> Verdict:
    if has_loss:
        return "trade-off" if has_gain else "worse"
    return "better" if has_gain else "alike"


def _list_grown(before: FaultResult, after: FaultResult, margins: Margins) -> Iterator[Quantity]:
    """Yield the quantities that are clearly greater after a change."""
    for quantity, harm in HARMS.items():
        has_grown = _has_spread if quantity is Quantity.USERS else _is_more_frequent
        if has_grown(before, after, harm):
            yield quantity

    # In a lasting harm, the number of lost writes depends on the length of the trial.
    are_comparable = not (before.is_usually_fatal or after.is_usually_fatal) and after.loses_writes
    if are_comparable and _exceeds(before.writes_lost, after.writes_lost, margins.writes):
        yield Quantity.LOST_WRITES

    both_recover = before.often_recovers and after.often_recovers
    is_longer = both_recover and _exceeds(before.wait_s, after.wait_s, margins.seconds)
    if is_longer and (after.wait_s - before.wait_s >= margins.chance_s or _agree(before, after)):
        yield Quantity.WAIT

    if margins.worst_writes:
        yield from _list_grown_extremes(before, after, margins, margins.worst_writes)


def _list_grown_extremes(
    before: FaultResult, after: FaultResult, margins: Margins, writes: Margin
) -> Iterator[Quantity]:
    old, new = before.worst_outage, after.worst_outage
    if old.is_brief and new.is_brief:
        is_sure = new.seconds - old.seconds >= margins.chance_s
        is_graver = _outlasts(old, new, margins) and (is_sure or _agree(before, after))
    else:
        is_wider = old.ends == new.ends and _is_wider(before.worst_share, after.worst_share)
        is_narrower = old.ends == new.ends and _is_wider(after.worst_share, before.worst_share)
        is_graver = is_wider or (_outlasts(old, new, margins) and not is_narrower)
    if is_graver:
        yield Quantity.WORST_OUTAGE

    old, new = before.worst_split_brain, after.worst_split_brain
    if _outlasts(old, new, margins):
        is_sure = new.seconds - old.seconds >= margins.chance_s
        are_brief = old.is_brief and new.is_brief
        if is_sure or not are_brief or _are_mostly_longer(before.splits_s, after.splits_s):
            yield Quantity.WORST_SPLIT_BRAIN

    if _exceeds(before.most_writes_lost, after.most_writes_lost, writes):
        yield Quantity.WORST_LOST_WRITES
    if after.recovery_rank > before.recovery_rank:
        yield Quantity.RECOVERY
    if after.requires_operator and not before.requires_operator:
        yield Quantity.OPERATOR


def _is_more_frequent(before: FaultResult, after: FaultResult, harm: Harm) -> bool:
    """Return whether a harm is new, or its confidence interval lies above the earlier one."""
    if harm not in after.shares:
        return False

    # Waits that only straddle the limit of a slow one differ no more than they do.
    is_slow = harm is Harm.SLOW
    if is_slow and after.is_usual(harm) and not _exceeds(before.wait_s, after.wait_s, NOTABLE_S):
        return False

    # A slow recovery in place of a lasting outage is a gain.
    counted = (Harm.SLOW, Harm.DOWN) if is_slow else (harm,)
    old, new = (sum(map(each.share_of, counted)) for each in (before, after))
    if not old:
        return new >= NEW_SHARE
    if new - old <= _WIDER_SHARE:
        return False

    lowest = proportion(round(new * after.trials), after.trials).low or 0.0
    return lowest > (proportion(round(old * before.trials), before.trials).high or 1.0)


def _has_spread(before: FaultResult, after: FaultResult, harm: Harm) -> bool:
    """Return whether the usual lasting outage stops a larger share of the users."""
    had_harm = harm in before.shares
    return had_harm and after.is_usual(harm) and _is_wider(before.down_share, after.down_share)


def _is_wider(old: float, new: float) -> bool:
    return new > old + _WIDER_SHARE or old < ALL_USERS <= new


def _exceeds(old: float, new: float, margin: Margin) -> bool:
    return judge_trials(old, new, margin) == "worse"


def _outlasts(old: OutageDuration, new: OutageDuration, margins: Margins) -> bool:
    """Compare two durations: by how they end if either lasts, and then by their length."""
    if old.ends != new.ends and not (old.is_brief and new.is_brief):
        return new.ends > old.ends
    return _exceeds(old.seconds, new.seconds, margins.seconds)


def _agree(before: FaultResult, after: FaultResult) -> bool:
    """Return whether the paired trials agree that users wait longer."""
    # A fault without any outage gets no further trials.
    has_outage = before.longest_wait_s or before.is_fatal
    old_s = before.waits_s if has_outage else (0.0,) * after.trials
    return _are_mostly_longer(old_s, after.waits_s)


def _are_mostly_longer(old_s: Sequence[float | None], new_s: Sequence[float | None]) -> bool:
    """Return whether no trial is shorter than that with its seed, or else apply the sign test."""
    pairs = zip(old_s, new_s, strict=False)
    gaps_s = [new - old for old, new in pairs if old is not None and new is not None]
    longer = sum(gap_s > 0 for gap_s in gaps_s)
    shorter = sum(gap_s < 0 for gap_s in gaps_s)
    return not shorter or (proportion(longer, longer + shorter).low or 0.0) > 0.5
