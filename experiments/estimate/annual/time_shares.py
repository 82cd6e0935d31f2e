"""The share of the time that a design spends with its masters in some placements."""

from collections.abc import Collection

from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.outcomes.placements import Placement, locate_masters
from sengu.models.assembly.design.design import DesignSpec


def measure_time_share(
    design: DesignSpec, year: YearlyTotal, placements: Collection[Placement]
) -> float:
    """Return the share of the service life with the moves of any placement; 0 if it is unknown.

    Other masters may have moved too. The model does not time a temporary placement.
    """
    moves = [each.moves.items() for each in placements if not each.is_temporary]

    total = 0.0
    for masters, share in year.placements.items():
        actual, _ = locate_masters(design, masters)
        if any(each <= actual.moves.items() for each in moves):
            total += share
    return total
