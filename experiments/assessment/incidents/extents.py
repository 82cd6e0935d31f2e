"""Split the outages of part of a site by whether they spare an instance of each application.

If none is spared, users are down whatever the data stores do. The other incidents have other
causes, so one example cannot explain both.
"""

from collections.abc import Sequence

from sengu.experiments.assessment.incidents.harm_groups import METRIC_OF_HARM, Extent, HarmGroup
from sengu.models.assembly.design.design import DesignSpec


def split_by_extent(groups: Sequence[HarmGroup], design: DesignSpec) -> list[HarmGroup]:
    """Return the groups after the split; within each harm, the costliest comes first."""
    instance_hosts = _list_instance_hosts(design)
    extents = [Extent(instance_hosts, spares_instances) for spares_instances in (True, False)]

    parts = []
    for group in groups:
        parts += _split_group(group, extents)

    harms = list(METRIC_OF_HARM)
    return sorted(parts, key=lambda part: (harms.index(part.harm), -part.amount))


def find_lost_application(group: HarmGroup, design: DesignSpec) -> frozenset[str]:
    """Return the hosts of an application that every outage of a partial fault affects, if any."""
    is_partial = group.has_known_hosts and any(row.spared for row in group.rows)
    if group.harm != "outage" or not is_partial:
        return frozenset()

    for hosts in _list_instance_hosts(design):
        whole_application = Extent((hosts,), spares_instances=False)
        if all(whole_application.includes(row) for row in group.rows):
            return hosts
    return frozenset()


def _list_instance_hosts(design: DesignSpec) -> tuple[frozenset[str], ...]:
    applications = design.applications.values()
    return tuple(frozenset(application.instances.values()) for application in applications)


def _split_group(group: HarmGroup, extents: Sequence[Extent]) -> list[HarmGroup]:
    if group.harm != "outage" or not group.has_known_hosts:
        return [group]

    parts = [group.restrict(extent) for extent in extents]
    return parts if all(part.rows for part in parts) else [group]
