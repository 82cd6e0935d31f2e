"""Refuse a design whose annual estimate would take many hours."""

from __future__ import annotations

from typing import Final

from sengu.experiments.study.errors import StudyRefused
from sengu.experiments.study.plan import StudyPoint
from sengu.models.assembly.design.design import DesignSpec

MAX_SIZE: Final = 10_000
"""Heuristic: the most hosts and client connections. The time grows at least in proportion to them,
and 100 hosts with ten stores, which have about 900, take twenty minutes.
"""


def refuse_large_design(point: StudyPoint) -> None:
    """Raise StudyRefused if a design is too large for an annual estimate."""
    hosts, connections = len(point.design.hosts), _count_connections(point.design)
    if hosts + connections > MAX_SIZE:
        raise StudyRefused(
            f"{point.design_name} has {hosts:,} hosts and {connections:,} client connections, and "
            f"an annual estimate allows {MAX_SIZE:,} together. Leave out some application "
            "instances, or set --years to simulate whole years"
        )


def _count_connections(design: DesignSpec) -> int:
    """Count each application instance once for every store, shard and application that it uses."""
    return sum(
        len(application.instances)
        * (len(application.calls) + sum(len(design.parts_of(name)) for name in application.stores))
        for application in design.applications.values()
    )
