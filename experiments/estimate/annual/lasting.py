"""Lasting outages: overlapping faults that leave users down, or two masters, after their repair.

Such an outage lasts until a later fault happens to end it, as a reboot can, or else for the rest of
the service life. Its row of the table has the harm of that whole time.
"""

from collections.abc import Sequence
from math import expm1, log1p
from typing import Final, NamedTuple

import numpy as np

from sengu.experiments.estimate.annual.harm import DOWN, LASTING, SPLIT, Floats, Ints, list_times
from sengu.experiments.estimate.annual.sampling import Injection, PointSequence, select_injection
from sengu.experiments.estimate.annual.sources import IncidentSource
from sengu.experiments.simulation.recording.driven_world import SERVICE_LIFE_YEARS
from sengu.experiments.spec.profile import ProfileSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import YEAR_S

LIFE_S: Final = SERVICE_LIFE_YEARS * YEAR_S


class Sequel(NamedTuple):
    """The next fault of one source, and the time from the start of a lasting outage until then."""

    delay_s: float
    injection: Injection


def is_unattended(design: DesignSpec, profile: ProfileSpec) -> bool:
    """Return whether no operator would end an outage."""
    return profile.people is None or not (design.operator is None or design.operator.on_call)


def draw_sequels(sources: Sequence[IncidentSource], nonce: int) -> tuple[Sequel, ...]:
    """Draw the next fault of each source within a service life, the earliest first.

    The first one that ends an outage does so at the summed rate of all sources that can.
    """
    sequels = []
    for source in sources:
        sequence = PointSequence(nonce, "sequels", source.name)
        delay_s = -log1p(-sequence.position(0)) * YEAR_S / source.effective_per_year
        if delay_s < LIFE_S and not source.follows:
            injection, _ = select_injection(
                source,
                position=sequence.coordinate(0, 0),
                hosts_position=sequence.coordinate(0, 1),
                nonce=nonce,
            )
            sequels.append(Sequel(delay_s, injection.without_boot_faults()))
    return tuple(sorted(sequels, key=lambda sequel: sequel.delay_s))


def find_mean_within_life_s(lasts_s: float) -> float:
    """Return the mean part of an outage that lies within the service life in which it begins."""
    return lasts_s - lasts_s**2 / (2 * LIFE_S)


def limit_lasting_outages(harms: Floats, frequencies: Floats) -> None:
    """Shorten the lasting outages by the time in which an earlier one already lasts."""
    share = float(frequencies @ harms[:, LASTING]) / YEAR_S
    if share <= 0:
        return

    # Endless outages take half a life each. With n of them in a life, the first one is expected at
    # (1 - exp(-n)) / n of it.
    count = 2 * share
    limited_share = 1 + expm1(-count) / count
    harms[np.ix_(harms[:, LASTING] != 0, list_times(harms))] *= limited_share / share


def count_periods(harms: Floats, per_year: int) -> Ints:
    """Return the consecutive periods that each incident's harm fills; 1 unless it is lasting."""
    lasts_s = np.abs(harms[:, [DOWN, SPLIT]]).max(axis=1) * (harms[:, LASTING] != 0)
    periods: Ints = np.ceil(lasts_s * per_year / YEAR_S).clip(min=1).astype(np.int64)
    return periods
