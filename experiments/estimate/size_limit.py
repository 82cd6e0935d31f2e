"""Refuse a design whose annual estimate would need many hours, or several GB of memory."""

from typing import Final

from sengu.experiments.errors import StudyRefused
from sengu.models.assembly.design.design import DesignSpec

MAX_HOSTS: Final = 500
"""Heuristic: the memory for pairs of faults grows with the square of the number of hosts."""

MAX_CONNECTIONS: Final = 10_000
"""Heuristic: the time grows at least in proportion to them, and 800 take twenty minutes."""


def refuse_large_design(name: str, design: DesignSpec, *, has_years: bool = False) -> None:
    """Raise StudyRefused if a design is too large for an annual estimate.

    ``has_years`` is whether the command can use whole years instead.
    """
    alternative = ", or set --years to simulate whole years" if has_years else ""
    for what, count, limit in (
        ("hosts", len(design.hosts), MAX_HOSTS),
        ("client connections", _count_connections(design), MAX_CONNECTIONS),
    ):
        if count > limit:
            raise StudyRefused(
                f"{name} has {count:,} {what}, and an annual estimate allows "
                f"{limit:,}. Simulate a part of it{alternative}"
            )


def _count_connections(design: DesignSpec) -> int:
    """Count each application instance once for every store, shard and application that it uses."""
    return sum(
        len(application.instances)
        * (len(application.calls) + sum(len(design.parts_of(name)) for name in application.stores))
        for application in design.applications.values()
    )
