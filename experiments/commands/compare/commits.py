"""The durability guarantees of each design, and their cost in write latency.

Simulated years count lost writes, but do not show that synchronous commits slow every write down.
"""

from collections.abc import Iterator, Mapping

from sengu.experiments.phrases import QUOTED
from sengu.experiments.results.formatting import short_number
from sengu.models.assembly.systems import SYSTEMS
from sengu.sim.clock import NS_PER_S
lazy from sengu.models.assembly.design.design import DesignSpec


def describe_commit_latency(designs: Mapping[str, DesignSpec]) -> Iterator[str]:
    """Yield sentences on the write latency that synchronous commits add.

    A design is mentioned only if it commits synchronously and another design does not. Also yield
    a caveat for each design that uses Patroni's non-strict synchronous mode.
    """
    # A design reveals the latency of a synchronous commit by proposing to turn it on.
    proposed_waits = [_find_proposed_waits_ns(design) for design in designs.values()]

    for name, design in designs.items():
        latencies_ns = []
        for waits_ns in proposed_waits:
            for path, latency_ns in waits_ns.items():
                store = path.split(".")[1]  # A path is SYSTEM.STORE.OPTION.
                if _commits_synchronously(design, store):
                    latencies_ns.append(latency_ns)
        if latencies_ns:
            latency_ms = short_number(max(latencies_ns) / NS_PER_S * 1000)
            yield f"Each write takes {latency_ms} ms longer with {QUOTED.format(name)}."

    for name, design in designs.items():
        is_non_strict = any(
            patroni.synchronous_mode and not patroni.synchronous_mode_strict
            for patroni in design.patroni.values()
        )
        if is_non_strict:
            yield (
                f"While no replica is available, {QUOTED.format(name)} acknowledges writes "
                "that only one server has; synchronous-mode-strict prevents that."
            )


def _commits_synchronously(design: DesignSpec, store: str) -> bool:
    """Return whether a commit in a data store waits for another server."""
    patroni = design.patroni.get(store)
    mysql = design.mysql.get(store)
    cloudnative_pg = design.cloudnative_pg.get(store)
    return bool(
        (patroni and patroni.synchronous_mode)
        or (mysql and mysql.semi_sync != "off")
        or (cloudnative_pg and cloudnative_pg.synchronous)
        or store in design.galera
        or store in design.group_replication
    )


def _find_proposed_waits_ns(design: DesignSpec) -> dict[str, int]:
    """Return the latency that each synchronous-commit setting would add, by the setting's path."""
    waits_ns = {}
    for system in SYSTEMS:
        for propose_changes in system.changes:
            for change in propose_changes(design, system):
                if change.slower_ns:
                    path, _, _ = change.settings[0].partition("=")
                    waits_ns[path] = change.slower_ns
    return waits_ns
