"""The order of harms, and the choice of the few that a line names.

Lost data comes first, then a split brain, then an outage. The likeliest harm is always named.
"""

from collections.abc import Callable, Iterator, Mapping
from typing import Final, NamedTuple

from sengu.experiments.outcomes.fault_result import FaultResult, Harm
from sengu.experiments.outcomes.placed_results import PlacedResults
from sengu.experiments.outcomes.placements import INITIAL, Placement

GRAVEST_FIRST: Final = (Harm.DATA_LOST, Harm.TWO_MASTERS, Harm.DOWN)
"""The lasting harms."""

_MOVED_SHARE: Final = 0.5
"""Heuristic: the share of the time with a moved master. A ranking has no annual estimate."""


class RankedHarm(NamedTuple):
    """A harm of one fault in some placements, with the rate of that fault.

    ``harm`` is None for a longer wait, or for more lost writes. ``result`` is that of the first
    of the ``placements``.
    """

    harm: Harm | None
    result: FaultResult
    placements: tuple[Placement, ...]
    per_year: float
    loses_writes: bool = False

    @property
    def gravity(self) -> tuple[bool, ...]:
        """A sort key that is greater for a graver harm."""
        return (
            self.harm is Harm.DATA_LOST,
            self.harm is Harm.TWO_MASTERS,
            self.loses_writes,
            self.harm is Harm.DOWN and self.result.affects_all_users,
            self.harm is Harm.DOWN,
            self.harm is Harm.SLOW,
        )

    @property
    def likelihood(self) -> tuple[float, float]:
        """A sort key that is greater for a more frequent harm, even without a rate."""
        share = self.result.share_of(self.harm) if self.harm else 1.0
        if INITIAL not in self.placements:
            share *= _MOVED_SHARE
        return share * self.per_year, share


def find_lasting_harms[R: FaultResult](
    results: PlacedResults[R], per_year: float
) -> Iterator[RankedHarm]:
    """Yield each notable lasting harm of a fault, with the placements in which it is worst."""
    for harm in GRAVEST_FIRST:
        ranks = {
            placement: (result.is_usual(harm), harm is Harm.DOWN and result.affects_all_users)
            for placement, result in results.trials.items()
            if result.is_notable(harm)
        }
        if ranks:
            worst = tuple(key for key, rank in ranks.items() if rank == max(ranks.values()))
            yield RankedHarm(harm, results.trials[worst[0]], worst, per_year)


def select_gravest[K](
    harms: Mapping[K, RankedHarm], limit: int, subject: Callable[[K], object] = lambda key: key
) -> list[K]:
    """Return the keys of the gravest harms and of the likeliest, one for each ``subject``."""
    ranked = sorted(
        harms, key=lambda key: (harms[key].gravity, harms[key].likelihood), reverse=True
    )
    by_subject: dict[object, K] = {}
    for key in ranked:
        by_subject.setdefault(subject(key), key)

    selected = list(by_subject.values())[:limit]
    if ranked:
        likeliest = by_subject[subject(max(ranked, key=lambda key: harms[key].likelihood))]
        if likeliest not in selected:
            selected[-1] = likeliest
    return selected
