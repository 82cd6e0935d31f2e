"""The wording of the FMEA table: each consequence, and the headline.

Tables, pictures and the review page have their words from here. The sentences count what the cells
say, and ``changes.py`` compares that: none can say anything else than the table below it.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Final, NamedTuple

from sengu.experiments.fmea.consequences import LONG_S, RETURNS, Consequences, Return
from sengu.experiments.fmea.survey import FaultOutcome
from sengu.experiments.results.formatting import format_seconds
from sengu.experiments.spec.phrases import pluralise

NO_TIME, SOME_TIME, REPAIR, PERSON = range(4)
"""The ends of an outage, from the best to the worst."""


class OutageDuration(NamedTuple):
    """The duration of an outage or a split brain; the greater of two is worse.

    ``seconds``: of a wait for the repair it is what follows after it. How long the repair or an
    operator takes depends on the trial, and not on the design.
    """

    ends: int
    seconds: float

    @property
    def is_brief(self) -> bool:
        """Whether it ends by itself, without a repair or an operator."""
        return self.ends <= SOME_TIME

    @property
    def printed(self) -> OutageDuration:
        """The same to the digit that readers see: only that is compared."""
        if self.ends == PERSON or self.seconds < _LEAST_S[self.ends]:
            return OutageDuration(self.ends if self.ends > SOME_TIME else NO_TIME, 0.0)
        unit_s, digits = next(
            (unit_s, digits) for to, unit_s, digits in _UNITS if self.seconds < to
        )
        return OutageDuration(self.ends, max(1.0, round(self.seconds / unit_s, digits) * unit_s))

    @property
    def text(self) -> str:
        """The words of a cell; empty if nothing is gone."""
        if self.ends == REPAIR:
            after = f" (+ {format_seconds(self.seconds)})" if self.seconds else ""
            return f"until repaired{after}"
        if self.ends == PERSON:
            return "until an operator acts"
        return format_seconds(self.seconds) if self.ends else ""


LONG: Final = OutageDuration(SOME_TIME, LONG_S)

_LEAST_S: Final = {NO_TIME: math.inf, SOME_TIME: 0.5, REPAIR: 60.0}
"""Chosen: a shorter time is not reported."""

_UNITS: Final = ((90.0, 1, 0), (5400.0, 60, 0), (math.inf, 3600, 1))
"""Below how many s `format_seconds` has which unit, and how many digits behind the point."""


class FaultRow(NamedTuple):
    """A row of the FMEA table, column by column.

    Attributes:
        down: how long users are usually not served.
        worst: the same in the worst trial, as what follows.
        two_masters: how long two masters accept writes.
        writes_lost: acknowledged writes that are lost.
        returns: how service returns.
        unprotected: the next failure may not be survived until an operator acts.
        share: the part of the users who are not served, in words; empty if it is all of them.
        two_masters_of: the data stores that have two masters, where there are several.
        lost_of: what each of these has lost.
    """

    down: OutageDuration
    worst: OutageDuration
    two_masters: OutageDuration
    writes_lost: int
    returns: Return
    unprotected: bool
    share: str = ""
    two_masters_of: tuple[str, ...] = ()
    lost_of: tuple[tuple[str, float], ...] = ()

    @property
    def unserved(self) -> str:
        """How long users are not served in a cell, usually and in the worst trial."""
        usual, worst = self.down, self.worst
        if usual.text == worst.text:
            return worst.text
        if worst.ends == SOME_TIME:
            return f"{usual.text}, up to {worst.text}".removeprefix(", ")
        return f"{worst.text} (usually {usual.text or 'not'})"

    @property
    def gone(self) -> OutageDuration:
        """The longest wait for service: for being served, or for a single master."""
        return max(self.worst, self.two_masters)

    @property
    def is_lasting(self) -> bool:
        """Whether the harm goes on until the fault is repaired, or an operator acts."""
        return self.returns in ("after repair", "by a person")

    @property
    def for_people(self) -> bool:
        """Whether an operator must act, for service itself or for its protection."""
        return self.unprotected or self.returns == "by a person"

    @property
    def lost(self) -> str:
        """The lost writes in a cell, of several stores each with its name; empty for none."""
        if not self.writes_lost:
            return ""
        return ", ".join(f"{lost:,.0f} {name}" for name, lost in self.lost_of) or (
            f"{self.writes_lost:,}"
        )

    @property
    def who(self) -> str:
        """Who is not served: all users, or which part of them."""
        return f"{self.share} of the users" if self.share else "users"

    @property
    def partly(self) -> str:
        """What stands behind the time in a cell if not all users are concerned."""
        return f" ({self.share})" if self.share and self.worst.ends else ""

    @property
    def rivals(self) -> str:
        """What stands behind the time with two masters: of which stores, where there are more."""
        return f" ({', '.join(self.two_masters_of)})" if self.two_masters_of else ""

    @property
    def afterwards(self) -> str:
        """How service returns, and whether it is protected then."""
        words = _RECOVERY.get(self.returns, self.returns)
        return f"{words} (unprotected)".strip() if self.unprotected else words


_RECOVERY: Final = {"never gone": "", "by a person": "by an operator"}
"""The words for those kinds of recovery that are not printed as the JSON has them."""

_ALL: Final = 0.95
"""Chosen: from here on nobody would speak of a part."""

_PARTS: Final = {1 / 4: "a quarter", 1 / 3: "a third", 1 / 2: "half", 2 / 3: "two thirds"}

_NOT_GONE: Final = OutageDuration(NO_TIME, 0.0)

NO_HARM: Final = FaultRow(_NOT_GONE, _NOT_GONE, _NOT_GONE, 0, "never gone", False)
"""The row of a harmless fault."""


def fault_row(outcome: FaultOutcome | None) -> FaultRow:
    """Return the row of a fault; ``outcome`` is None for one that a design does not have."""
    if outcome is None:
        return NO_HARM
    down = sorted(
        _wait(one, one.unserved_s, one.serving, one.after_repair_s) for one in outcome.trials
    )
    usual, worst = _usual(down), down[-1]
    by_hand = outcome.service == "by a person"
    return FaultRow(
        (worst if usual.ends == worst.ends == REPAIR else usual).printed,
        worst.printed,
        max(_wait(one, one.split_brain_s, one.one_master) for one in outcome.trials).printed,
        round(outcome.writes_lost) if outcome.writes_lost >= 1 else 0,
        outcome.service,
        # An operator who must act anyway restores the protection, too.
        outcome.unprotected and not by_hand,
        _share_in_words(outcome.unserved.share),
        outcome.two_masters_of,
        tuple(outcome.writes_lost_of.items()),
    )


def _share_in_words(share: float) -> str:
    """A part of the users in words; empty if it is nearly all of them."""
    if share >= _ALL:
        return ""
    return next((words for of, words in _PARTS.items() if abs(share - of) < 0.01), f"{share:.0%}")


def _wait(
    trial: Consequences, seconds: float, ends: Return, after_s: float = 0.0
) -> OutageDuration:
    if ends == "after repair":
        return OutageDuration(REPAIR, after_s)
    if ends == "by a person" and not trial.mended:
        return OutageDuration(PERSON, 0.0)
    return OutageDuration(SOME_TIME, seconds)


def _usual(waits: Sequence[OutageDuration]) -> OutageDuration:
    """The median; where the two in the middle are not to be added, the shorter one."""
    shorter, longer = waits[(len(waits) - 1) // 2], waits[len(waits) // 2]
    if shorter.ends != longer.ends:
        return shorter
    return OutageDuration(shorter.ends, (shorter.seconds + longer.seconds) / 2)


def headline(outcomes: Sequence[FaultOutcome], design: str) -> str:
    """Summarise the harmful faults in one sentence, without its full stop."""
    if not outcomes:
        return f"{design}: no single fault does harm"
    every = [fault_row(one) for one in outcomes]
    lasting = [
        (number, words)
        for how, words in (
            ("by a person", "until an operator acts"),
            ("after repair", "until repaired"),
        )
        if (number := sum(one.returns == how for one in every))
    ]
    if len(outcomes[0].parts) > 1:
        do = "does" if len(every) == 1 else "do"
        ends = "; ".join(f"{number} {words}" for number, words in lasting)
        said = f"{design}: {pluralise(len(every), 'pair')} of faults {do} more harm than each alone"
        return f"{said}: {ends}" if ends else said
    if not lasting:
        return f"{design} {_recovers(every)}"
    (number, words), *others = lasting
    last = "lasts" if number == 1 else "last"
    more = "".join(f", {number} {words}" for number, words in others)
    return f"{design}: {pluralise(number, 'single fault')} {last} {words}{more}"


def _recovers(every: Sequence[FaultRow]) -> str:
    """The headline for a design that always recovers by itself."""
    longest = max(one.gone for one in every)
    said = (
        f"recovers from every single fault by itself, within {longest.text}"
        if longest.ends
        else "goes on serving users after every single fault"
    )
    unprotected = sum(one.unprotected for one in every)
    return f"{said}; {unprotected} leave it unprotected" if unprotected else said


def describe_stale_connections(outcomes: Sequence[FaultOutcome], *, assumed: bool = False) -> str:
    """The note on outages that only stale connections prolong; empty if there are none.

    ``assumed``: the design is drafted from files, so its application is a guess.
    """
    long = [one for one in outcomes if one.reconnect_s >= LONG_S]
    if not long:
        return ""
    first = max(long, key=lambda one: (one.service == "by a person", one.reconnect_s))
    others = f" (and {len(long) - 1} more)" if len(long) > 1 else ""
    by_hand = first.service == "by a person"
    lasts = "until an operator acts" if by_hand else f"for {format_seconds(first.reconnect_s)}"
    return (
        f"After {first.fault}{others} a master accepts writes, but the "
        f"{'assumed ' * assumed}application's connections do not lead there {lasts}: "
        "see max-lifetime, read-timeout and connect-timeout."
    )


def returns_rank(how: Return) -> int:
    """Rank a kind of recovery; 0 if it is automatic."""
    return max(0, RETURNS.index(how) - 1)
