"""Split the outages of part of a site by whether they spare an instance of each application.

If none is spared, users are down whatever the data stores do. The other incidents have other
causes, so one example cannot explain both.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from sengu.experiments.fmea.harm_groups import ANNUAL_HARMS, Extent, HarmGroup

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


def split_by_extent(groups: Sequence[HarmGroup], design: DesignSpec) -> list[HarmGroup]:
    """Return the groups after the split; within each harm, the costliest comes first."""
    instance_hosts = tuple(
        frozenset(application.instances.values())
        for application in design.applications.values()
        if application.traffic == "public"
    )
    extents = [Extent(instance_hosts, spares_instances) for spares_instances in (True, False)]

    parts = []
    for group in groups:
        parts += _split_group(group, extents)

    harms = list(ANNUAL_HARMS)
    return sorted(parts, key=lambda part: (harms.index(part.harm), -part.amount))


def _split_group(group: HarmGroup, extents: Sequence[Extent]) -> list[HarmGroup]:
    if group.harm != "outage" or not group.has_known_hosts:
        return [group]

    parts = [group.restrict(extent) for extent in extents]
    return parts if all(part.rows for part in parts) else [group]
