"""The durability guarantees of each design, and their cost in write latency.

Simulated years count lost writes, but do not show that synchronous commits slow every write down.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING

from sengu.experiments.fmea.contrast import QUOTED
from sengu.experiments.results.formatting import short_number
from sengu.models.assembly.systems import SYSTEMS
from sengu.sim.clock import NS_PER_S

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


def describe_commit_latency(designs: Mapping[str, DesignSpec]) -> Iterator[str]:
    """Yield sentences on the write latency that synchronous commits add.

    A design is mentioned only if it commits synchronously and another design does not. Also yield
    a caveat for each design that uses Patroni's non-strict synchronous mode.
    """
    optional_waits = [*map(_find_optional_waits_ns, designs.values())]
    for name, design in designs.items():
        latencies_ns = [
            latency_ns
            for paths in optional_waits
            for path, latency_ns in paths.items()
            if _commits_synchronously(design, path.split(".")[1])
        ]
        if latencies_ns:
            latency = f"{short_number(max(latencies_ns) / NS_PER_S * 1000)} ms"
            yield f"Each write takes {latency} longer with {QUOTED.format(name)}."
    for name, design in designs.items():
        for patroni in design.patroni.values():
            if patroni.synchronous_mode and not patroni.synchronous_mode_strict:
                yield (
                    f"While no replica is available, {QUOTED.format(name)} acknowledges writes "
                    "that only one server has; synchronous-mode-strict prevents that."
                )
                break


def _commits_synchronously(design: DesignSpec, store: str) -> bool:
    """Return whether a commit in a data store waits for another server."""
    patroni, mysql = design.patroni.get(store), design.mysql.get(store)
    cluster = design.cloudnative_pg.get(store)
    return bool(
        (patroni and patroni.synchronous_mode)
        or (mysql and mysql.semi_sync != "off")
        or (cluster and cluster.synchronous)
        or store in {*design.galera, *design.group_replication}
    )


def _find_optional_waits_ns(design: DesignSpec) -> dict[str, int]:
    """Return the latency that each synchronous-commit setting would add, by the setting's path."""
    return {
        change.settings[0].partition("=")[0]: change.slower_ns
        for system in SYSTEMS
        for proposed in system.changes
        for change in proposed(design, system)
        if change.slower_ns
    }
