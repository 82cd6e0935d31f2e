"""Evaluate each candidate setting on the same incidents.

Most faults do much the same whatever the values are. Which ones do not is found out once, by the
values at both ends; the others are simulated with today's values only.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from functools import partial
from statistics import median, quantiles
from typing import Any, Final, NamedTuple

from sengu.experiments.commands.tune.time_outs import Values
from sengu.experiments.fmea.single_incidents import (
    REPLICATIONS,
    IncidentSource,
    YearlyHarm,
    YearSample,
    sample_year,
    sources_of,
)
from sengu.experiments.fmea.yearly import HARMS, YearlyFault, YearlyTotal
from sengu.experiments.spec.profile import ProfileSpec
from sengu.models.assembly.design.design import DesignSpec

_NOTABLE: Final = 0.02
"""Chosen: a source matters if it has this share of what the values change."""


class Work(NamedTuple):
    """A look at a choice of values, and the design with them."""

    values: Values
    look: int
    design: DesignSpec
    sources: tuple[IncidentSource, ...]


@dataclass(frozen=True)
class Measured(YearlyTotal):
    """The simulated outcome of one candidate setting.

    Attributes:
        values: of the time-outs.
        waits_s: how long users wait when the host of a master dies, trial by trial.
    """

    values: Values
    waits_s: tuple[float, ...]

    @property
    def wait_s(self) -> float:
        """The median of the waits."""
        return median(self.waits_s)

    @property
    def long_wait_s(self) -> float:
        """The wait that 9 of 10 do not exceed."""
        return quantiles(self.waits_s, n=10, method="inclusive")[-1]

    @property
    def silent_years(self) -> tuple[YearlyHarm, ...]:
        """The part of the years that comes from silences, after which all goes on as before."""
        return YearlyTotal(tuple(one for one in self.faults if one.source.is_silence)).years

    def trouble_s(self, silences: float = 1.0) -> float:
        """The mean trouble of a year with so many times as many silences."""
        of_silences = sum(one.trouble_s for one in self.faults if one.source.is_silence)
        return self.in_trouble_s + (silences - 1) * of_silences

    def yearly(self, of: str) -> float:
        """The mean of an attribute of `YearlyHarm`, as `mean_of` has it."""
        return self.mean_of(of)

    def bounds(self, of: str) -> tuple[float, float]:
        """The range of that mean, in seconds or as a count; where it is not known, the mean."""
        found, size = self.range_of(of), HARMS[of].size
        low, high = (found.estimate if end is None else end for end in (found.low, found.high))
        return low * size, high * size


MapOver = Callable[[Callable[[Any], Any], Iterable[Any]], Iterable[Any]]


class Bench:
    """Measures choices, each incident once; the result depends on the seed alone.

    ``chosen`` is the design with today's values. ``built`` makes one of others, or None if the
    programs would refuse or change them.
    ``make_counter`` hears how many pieces of work there will be, more or less; what it returns
    hears of each that is done.
    """

    def __init__(
        self,
        chosen: DesignSpec,
        built: Callable[[Values], DesignSpec | None],
        profile: ProfileSpec,
        today: Values,
        seed: int,
        map_over: MapOver,
        make_counter: Callable[[int], Callable[[int], object]] = lambda total: lambda pieces: None,
    ) -> None:
        self.today, self.seed, self.map_over = today, seed, map_over
        self.profile = profile
        self._chosen, self._built = chosen, built
        self._taken: dict[Values, DesignSpec | None] = {}
        self.sources = sources_of(chosen, profile)
        self.touched = frozenset(one.number for one in self.sources)
        self._found: dict[tuple[Values, int], YearSample] = {}
        self._finished_of = make_counter
        self._finished = make_counter(0)

    def takes(self, values: Values) -> bool:
        """Whether the programs take these values as they are, which today's may not be."""
        if values not in self._taken:
            self._taken[values] = self._built(values)
        return self._taken[values] is not None

    def _design(self, values: Values) -> DesignSpec:
        design = self._chosen if values == self.today else self._taken[values]
        assert design is not None
        return design

    def expect(self, looks: int) -> None:
        """Take note of how many further looks there will be, more or less."""
        self._finished = self._finished_of(len(self._found) + looks)

    def find_touched(self, ends: Sequence[Values]) -> None:
        """Find out which sources matter: what they bring is another with other values.

        Today's values meet all of them in every look, so that the others have a range, too.
        """
        every = (self.today, *ends)
        self.expect(len(every) + REPLICATIONS)
        self._look(every, 1)
        self._look([self.today], REPLICATIONS)
        a_year = [self._found[values, 0].a_year for values in every]
        spreads = {
            one.number: _spread([year[one.number] for year in a_year]) for one in self.sources
        }
        totals = [sum(of) for of in zip(*spreads.values(), strict=True)]
        self.touched = frozenset(
            number
            for number, spread in spreads.items()
            if any(one > _NOTABLE * total for one, total in zip(spread, totals, strict=True))
        )

    def measured(self, choices: Sequence[Values], *, roughly: bool = False) -> list[Measured]:
        """Measure these choices; ``roughly``: with one replication, to screen out the bad ones."""
        looks = 1 if roughly else REPLICATIONS
        self._look(choices, looks)
        return [self._measured(one, looks) for one in choices]

    def _measured(self, values: Values, looks: int) -> Measured:
        seen = [self._found[values, look] for look in range(looks)]
        usual = [self._found[self.today, look] for look in range(looks)]
        faults = (
            YearlyFault(
                one,
                tuple(
                    (look if one.number in self.touched else today).a_year[one.number]
                    for look, today in zip(seen, usual, strict=True)
                ),
            )
            for one in self.sources
        )
        waits_s = tuple(wait for look in seen for wait in look.waits_s)
        return Measured(tuple(faults), values, waits_s)

    def _look(self, choices: Iterable[Values], looks: int) -> None:
        places = dict.fromkeys((values, look) for look in range(looks) for values in choices)
        sources = tuple(one for one in self.sources if one.number in self.touched)
        work = [
            Work(values, look, self._design(values), sources)
            for values, look in places
            if (values, look) not in self._found
        ]
        for place, found in self.map_over(partial(_done, self.profile, self.seed), work):
            self._found[place] = found
            self._finished(1)


def _done(profile: ProfileSpec, seed: int, work: Work) -> tuple[tuple[Values, int], YearSample]:
    order = work.design, profile, work.sources, seed, work.look
    return (work.values, work.look), sample_year(*order, by_time_outs=True)


def _spread(several: Sequence[YearlyHarm]) -> list[float]:
    """How much each harm differs between these."""
    harms = ([getattr(one, harm) for one in several] for harm in HARMS)
    return [max(of) - min(of) for of in harms]
