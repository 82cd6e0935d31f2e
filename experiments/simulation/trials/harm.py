"""Harm to each data store at the end of a trial: split brain and lost writes.

Some acknowledged writes still exist then, but where nobody will read them: on a server that another
one has replaced. They are lost as soon as it copies the new master.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Final, NamedTuple

from sengu.experiments.simulation.trials.trial import Trial
from sengu.experiments.spec.phrases import join_words
from sengu.models.base.stores.failover import Manager
from sengu.models.base.stores.store import Store
from sengu.sim.clock import to_seconds
from sengu.sim.metering import StateMeter

_MANY: Final = 1.5
"""A single write that was on its way when a master died is not worth a sentence."""

_NONE: Final = 0.001
"""Less than that is no chance to lose a write, but rounding."""


class Harm(NamedTuple):
    """The split brain and lost writes of a data store at the end of a trial.

    Attributes:
        store: its name.
        two_masters_s: how long two of its servers would have acknowledged a write.
        lost: acknowledged writes that are lost, or will be as things stand.
        lost_at_worst: the same if the wrong one of two masters stays. While both take writes,
            nobody knows which one that is, and ``lost`` is the smaller side.
        only_on: acknowledged writes that a single server has, by its address: one that is down,
            that has been replaced, or that is one of two masters.
        where: the same in words; empty if there are none.
    """

    store: str
    two_masters_s: float
    lost: float
    lost_at_worst: float
    only_on: Mapping[str, float]
    where: str

    @property
    def row(self) -> dict[str, object]:
        """The same as plain values, without the words."""
        return {
            "two_masters_s": self.two_masters_s,
            "lost_in_the_end": self.lost,
            "lost_at_worst": self.lost_at_worst,
            "only_on": self.only_on,
        }


def harm_of(trial: Trial) -> list[Harm]:
    """What each data store has suffered in a trial that is over; a cluster is one store."""
    managers, design = trial.world.managers, trial.config.design
    parts = {name: design.parts_of(name) for name in design.stores}
    return [
        _joined(name, [_of_store(trial, managers[one]) for one in several])
        for name, several in parts.items()
    ]


def _joined(name: str, parts: Sequence[Harm]) -> Harm:
    only_on = {address: count for one in parts for address, count in one.only_on.items()}
    return Harm(
        name,
        max(one.two_masters_s for one in parts),
        sum(one.lost for one in parts),
        sum(one.lost_at_worst for one in parts),
        only_on,
        "; ".join(one.where for one in parts if one.where),
    )


def _of_store(trial: Trial, manager: Manager) -> Harm:
    store = manager.store
    masters = [one for one in store.accepting if not manager.superseded(one)]
    rivals = _rivals(store) if store.accepting and len(masters) != 1 else {}
    if not store.accepting:
        # A new master that refuses writes for now has replaced the old one all the same.
        running = (server for server in store.servers.values() if server.process.running)
        masters = [one for one in running if one.is_master and not manager.superseded(one)]
    survivors = masters or store.spares
    found = rivals or (store.left_on(survivors) if survivors else {})
    stays = (max(rivals.values()), min(rivals.values())) if rivals else (0.0, 0.0)
    counted = store.lost_once_left or not (store.accepting or masters)
    least, most = (store.lost + (0.0 if counted else sum(found.values()) - one) for one in stays)
    acked = sum(
        trial.servers[address].acked(trial.start_ns, trial.end_ns) for address in store.servers
    )
    only_on = {address: count for address, count in found.items() if count >= _MANY}
    counts = {
        address: f"{round(count):,} are only on {address}" for address, count in only_on.items()
    }
    if rivals:
        where = f"{join_words([*counts.values()])}, and only one master can stay" if counts else ""
    else:
        where = "; ".join(
            f"{said}, {_fate(store, address, replaced=bool(masters))}"
            for address, said in counts.items()
        )
    return Harm(
        store.name,
        to_seconds(trial.recorder.two_masters[store.name].totals_ns.get(True, 0)),
        min(least, acked),
        min(most, acked),
        only_on,
        where,
    )


def _rivals(store: Store) -> dict[str, float]:
    """What each of several masters has alone: those that accept writes, and those that did."""
    found = {
        one.address: store.has_alone(
            one, [other for other in store.servers.values() if other is not one]
        )
        for one in store.servers.values()
        if one.is_master or one in store.accepting
    }
    accepting = {one.address for one in store.accepting}
    return {
        address: count for address, count in found.items() if address in accepting or count >= _MANY
    }


def _fate(store: Store, address: str, *, replaced: bool) -> str:
    halt = store.servers[address].process.halt
    if not replaced:
        return f"which is {halt}"
    if halt:
        return f"which is {halt}, and are lost when it returns"
    return "which has been replaced, and are lost when it follows the new master"


class AffectedApplications:
    """Notes in a trial which applications were not served.

    Attributes:
        names: theirs; none if all of the design were struck alike.
    """

    def __init__(self) -> None:
        self._found: set[str] = set()
        self._all: frozenset[str] = frozenset()

    def attach(self, trial: Trial) -> None:
        """Take note from now on."""
        service = trial.world.service
        self._all = frozenset(service.applications)
        nobody: tuple[str, ...] = ()
        meter = StateMeter(
            trial.world.kernel, "harm/struck", lambda: tuple(service.failing), initial=nobody
        )
        meter.listen(lambda names, start_ns, end_ns: self._found.update(names))
        self._meter = meter

    @property
    def names(self) -> list[str]:
        """Those that were not served, if others were."""
        self._meter.close()
        return sorted(self._found) if self._found < self._all else []


def describe_classes(trial: Trial, harm: Sequence[Harm], struck: Sequence[str] = ()) -> str:
    """How long the trial had each class; of several stores which one had two masters, and of
    several applications which ones, ``struck``, were down.
    """
    double = {one.store: one.two_masters_s for one in harm if one.two_masters_s}
    whose = {"split-brain": [*double] if len(harm) > 1 else [], "down": [*struck]}
    named = {name: f" ({join_words(some)})" for name, some in whose.items() if some}
    return ", ".join(
        f"{name} {held_s:.1f} s{named.get(name, '')}"
        for name, held_s in trial.class_seconds().items()
    )


def _counted(lost: float, sign: str = "") -> str:
    """A number of lost writes; a part of one is the chance that one was on its way."""
    return "0 or 1" if _NONE < lost < 1 else f"{lost:{sign}.0f}"


def describe_lost_writes(harm: Sequence[Harm]) -> str:
    """What the result of a trial says of lost writes: how many, of which store, and where."""
    least, most = sum(one.lost for one in harm), sum(one.lost_at_worst for one in harm)
    said = _counted(least) if most - least < _MANY else f"{least:.0f} to {most:.0f}"
    said += " acknowledged writes lost"
    if len(harm) > 1 and most > _NONE:
        each = [f"{_counted(one.lost, ',')} of {one.store}" for one in harm]
        said += f" ({', '.join(each)})"
    where = "; ".join(one.where for one in harm if one.where)
    return f"{said}{':' if most >= 1 else ', but'} {where}" if where else said
