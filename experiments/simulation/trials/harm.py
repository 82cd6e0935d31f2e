"""Harm to each data store at the end of a trial: split brain and lost writes.

Some acknowledged writes still exist at that time, but only on a server that has been replaced. They
count as lost, because that server can rejoin the new master only without them.
"""

from collections.abc import Mapping, Sequence
from typing import Final, NamedTuple

from sengu.experiments.phrases import join_words
from sengu.experiments.simulation.trials.trial import Trial
from sengu.models.base.network.server import Server
from sengu.models.base.stores.failover import Manager
from sengu.models.base.stores.store import Store
from sengu.sim.clock import to_seconds
from sengu.sim.metering import StateMeter

_MIN_REPORTED: Final = 1.5
"""The smallest number of writes that is reported; this excludes a single write in flight."""

_ROUNDING_ERROR: Final = 0.001
"""A smaller count is a rounding error, not a probability of losing a write."""


class StoreDamage(NamedTuple):
    """The split brain and lost writes of a data store at the end of a trial.

    Attributes:
        store: the name of the store.
        two_masters_s: how long two of its servers would have acknowledged a write.
        lost: acknowledged writes that are lost, or will be unless someone recovers them.
        lost_at_worst: the loss if the master with more writes is discarded. While both accept
            writes the survivor is unknown, and ``lost`` assumes the smaller loss.
        only_on: acknowledged writes that exist on a single server, by address. That server is
            down, has been replaced, or is one of two masters.
        where: a description of ``only_on``; empty if there are no such writes.
        is_total: the store reports that it has lost all its data.
    """

    store: str
    two_masters_s: float
    lost: float
    lost_at_worst: float
    only_on: Mapping[str, float]
    where: str
    is_total: bool = False

    @property
    def row(self) -> dict[str, object]:
        """The numeric fields, as plain values."""
        return {
            "split_brain_s": self.two_masters_s,
            "lost_in_the_end": self.lost,
            "lost_at_worst": self.lost_at_worst,
            "only_on": self.only_on,
        }


class Losses(NamedTuple):
    """The acknowledged writes that a data store has lost so far, and its total losses."""

    writes: float = 0.0
    total: int = 0


_NO_LOSSES: Final = Losses()


def harm_of(trial: Trial) -> list[StoreDamage]:
    """Return the harm to each data store or shard in a finished trial."""
    managers = trial.world.managers
    return [measure_store(trial, managers[name]) for name in trial.config.design.stores]


def measure_store(trial: Trial, manager: Manager, earlier: Losses = _NO_LOSSES) -> StoreDamage:
    """Return the harm to one data store or shard in a finished trial, less ``earlier`` losses."""
    store = manager.store
    masters = _find_current_masters(manager)
    is_contested = bool(store.writable_masters) and len(masters) != 1
    divergent = _divergent_writes(store) if is_contested else {}

    survivors = masters or store.spares
    stranded: Mapping[str, float] = divergent
    if survivors and not divergent:
        stranded = store.stranded_writes(survivors)

    min_lost = max_lost = store.lost_writes - earlier.writes
    already_counted = store.master_is_authoritative or not (store.writable_masters or masters)
    if not already_counted:
        # Of divergent masters, one keeps its writes; which one is not known yet.
        total_stranded = sum(stranded.values())
        min_lost += total_stranded - max(divergent.values(), default=0.0)
        max_lost += total_stranded - min(divergent.values(), default=0.0)

    acked = sum(
        trial.servers[address].count_acked(trial.start_ns, trial.end_ns)
        for address in store.servers
    )
    only_on = {address: count for address, count in stranded.items() if count >= _MIN_REPORTED}
    where = _describe_stranded(store, only_on, is_divergent=bool(divergent), replaced=bool(masters))
    split_ns = trial.recorder.two_masters[store.name].totals_ns.get(True, 0)

    return StoreDamage(
        store=store.name,
        two_masters_s=to_seconds(split_ns),
        lost=min(float(min_lost), acked),
        lost_at_worst=min(float(max_lost), acked),
        only_on=only_on,
        where=where,
        is_total=store.total_losses > earlier.total,
    )


def _find_current_masters(manager: Manager) -> list[Server]:
    """Return the masters that have not been replaced."""
    store = manager.store
    masters: list[Server] = list(store.writable_masters)
    if not masters:
        # A new master has replaced the old one even if it refuses writes for now.
        servers = store.servers.values()
        masters = [server for server in servers if server.process.running and server.is_master]
    return [master for master in masters if not manager.is_superseded(master)]


def _divergent_writes(store: Store) -> dict[str, float]:
    """Return the writes that only one master has, for each current or former master."""
    counts = {}
    for server in store.servers.values():
        is_writable = server in store.writable_masters
        if not (server.is_master or is_writable):
            continue

        others = [other for other in store.servers.values() if other is not server]
        count = store.count_exclusive_writes(server, others)
        if is_writable or count >= _MIN_REPORTED:
            counts[server.address] = count
    return counts


def _describe_stranded(
    store: Store, only_on: Mapping[str, float], *, is_divergent: bool, replaced: bool
) -> str:
    """Describe the writes that exist on a single server; empty if there are none."""
    clauses = []
    for address, count in only_on.items():
        clause = f"{round(count):,} are only on {address}"
        if not is_divergent:
            clause += f", {_describe_fate(store, address, replaced=replaced)}"
        clauses.append(clause)

    if is_divergent and clauses:
        return f"{join_words(clauses)}, and only one of the masters can keep its writes"
    return "; ".join(clauses)


def _describe_fate(store: Store, address: str, *, replaced: bool) -> str:
    halt = store.servers[address].process.halt_label
    if not replaced:
        return f"which is {halt}"
    if halt:
        return f"which is {halt} and has been replaced; they are lost unless someone recovers them"
    return "which has been replaced; they are lost unless someone recovers them"


class AffectedApplications:
    """Records which applications were down during a trial."""

    def __init__(self) -> None:
        self._affected: set[str] = set()
        self._all: frozenset[str] = frozenset()

    def attach(self, trial: Trial) -> None:
        """Start recording."""
        service = trial.world.service
        self._all = frozenset(service.applications)

        initial: tuple[str, ...] = ()
        meter = StateMeter(
            trial.world.kernel,
            "harm/struck",
            lambda: tuple(service.failing_applications),
            initial=initial,
        )
        meter.listen(lambda names, start_ns, end_ns: self._affected.update(names))
        self._meter = meter

    @property
    def names(self) -> list[str]:
        """The applications that were down; empty if all of them were."""
        self._meter.close()
        return sorted(self._affected) if self._affected < self._all else []


def _format_count(lost: float, sign: str = "") -> str:
    """Format a number of lost writes; an expected value between 0 and 1 becomes "0 or 1"."""
    return "0 or 1" if _ROUNDING_ERROR < lost < 1 else f"{lost:{sign}.0f}"


def describe_lost_writes(harm: Sequence[StoreDamage]) -> str:
    """Describe the lost writes of a trial: how many, in which store, and on which server."""
    min_lost = sum(store.lost for store in harm)
    max_lost = sum(store.lost_at_worst for store in harm)
    if max_lost - min_lost < _MIN_REPORTED:
        text = _format_count(min_lost)
    else:
        text = f"{min_lost:.0f} to {max_lost:.0f}"
    text += " acknowledged writes lost"

    if len(harm) > 1 and max_lost > _ROUNDING_ERROR:
        per_store = [f"{_format_count(store.lost, ',')} of {store.store}" for store in harm]
        text += f" ({', '.join(per_store)})"

    where = "; ".join(store.where for store in harm if store.where)
    if not where:
        return text
    if max_lost >= 1:
        return f"{text}: {where}"
    return f"{text}, but {where}"
