"""The price of surviving the loss of a site, for a design whose recommended steps do not."""

from __future__ import annotations

from typing import NamedTuple

from sengu.experiments.annual.estimate import YearlyTotal
from sengu.experiments.fmea.evaluator import Settings
from sengu.models.base.system import ProposedChange


class Alternative(NamedTuple):
    """Changes to make instead of the recommended steps.

    Attributes:
        sites: the sites whose loss is fatal with the recommended steps, and not with these.
        steps: the changes to the unchanged design, in order.
        settings: their overrides.
        year: the annual estimate with all of them.
        added_hosts, added_sites: what they need beyond the unchanged design.
    """

    sites: tuple[str, ...]
    steps: tuple[ProposedChange, ...]
    settings: Settings
    year: YearlyTotal
    added_hosts: int
    added_sites: int
