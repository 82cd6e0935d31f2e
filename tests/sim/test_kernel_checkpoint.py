"""A world that is restored from a checkpoint behaves like a new one."""

import random
from collections import defaultdict, deque
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import cache, cached_property, partial
from hashlib import blake2b
from itertools import count
from types import MappingProxyType
from typing import Any

import pytest

from sengu.experiments.simulation.trials.runner import TrialRunner
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script, run_trial
from sengu.experiments.spec.shipped import shipped
from sengu.sim.checkpoint import Checkpoint, SnapshotError
from sengu.sim.clock import NS_PER_S
from sengu.sim.engine import Kernel
from sengu.sim.state import Entity, hidden, state
from tests.support.shipped_specs import design_of


class Server(Entity):
    alive: bool = state(True)
    starts: int = hidden(0)


@dataclass
class Holder:
    """An object with each kind of mutable state."""

    server: Server
    names: dict[str, int] = field(default_factory=lambda: {"b": 1, "a": 2})
    queue: deque[int] = field(default_factory=lambda: deque([1, 2]))
    seen: set[int] = field(default_factory=lambda: {1})
    count: Callable[[], int] = int


def counter() -> Callable[[], int]:
    counted = 0

    def increment() -> int:
        nonlocal counted
        counted += 1
        return counted

    return increment


def test_all_kinds_of_state_are_restored() -> None:
    """If this fails, a trial would start with state left over from the previous one."""
    server = Server(Kernel(), "server")
    holder = Holder(server, count=partial(counter()))
    holder.count()
    start = Checkpoint([holder])
    server.alive, server.starts = False, 7
    holder.names.update(c=3)
    del holder.names["b"]
    holder.queue.append(3)
    holder.seen.add(2)
    holder.count()
    holder.later = 1  # type: ignore[attr-defined]
    start.restore()
    assert (server.alive, server.starts, holder.count()) == (True, 0, 2)
    assert (list(holder.names), list(holder.queue), holder.seen) == (["b", "a"], [1, 2], {1})
    assert not hasattr(holder, "later")


def closure_with_empty_cell() -> Callable[[], int]:
    def later() -> int:
        return number

    if later.__name__ == "now":
        number = 1
    return later


@pytest.mark.parametrize(
    "obj",
    [
        (number for number in range(3)),
        random.Random(1),
        iter([1]),
        closure_with_empty_cell(),
        cache(lambda: []),
        count(),
        blake2b(),
    ],
)
def test_unrestorable_state_is_rejected(obj: Any) -> None:
    """If this fails, a trial would silently resume in the middle of the previous one."""
    with pytest.raises(SnapshotError):
        Checkpoint({"here": obj})


@pytest.mark.parametrize("name", shipped("design"))
def test_each_idle_design_can_be_checkpointed(name: str) -> None:
    """If this fails, `sengu faults` would rebuild the world for each trial, at five times
    the cost.
    """
    runner = TrialRunner(TrialConfig(design_of(name), (), 0))
    assert runner._initial_trial._checkpoint is not None, (
        "something in its world cannot be put back"
    )


@pytest.mark.parametrize(
    ("name", "faults"),
    [
        ("deck-redis", ("cut east-west at 60s for 10min", "kill redis@a01 at 60s")),
        ("deck-mysql", ("down db01 at 60s for 5min", "hang mysql@db01 at 60s for 5min")),
        ("patroni-haproxy", ("down a at 60s for 5min", "restart patroni@a at 60s after 5s")),
        ("keepalived-pair", ("isolate lb1 at 60s for 5min", "kill haproxy@lb1 at 60s")),
    ],
)
def test_a_trial_does_not_depend_on_those_before_it(name: str, faults: tuple[str, str]) -> None:
    """If this fails, the table of `sengu faults` would disagree with the command shown in
    each row.
    """
    design, until_ns = design_of(name), 900 * NS_PER_S
    runner = TrialRunner(TrialConfig(design, (), 0, 3))
    for text in (*faults, *faults):
        script = parse_script(design, (text,))
        fresh = run_trial(TrialConfig(design, script, until_ns, 3))
        reused = runner.run(script, until_ns)
        assert reused.world.trace.records == fresh.world.trace.records
        assert reused.class_seconds() == fresh.class_seconds()
        assert reused.writes_lost == fresh.writes_lost


def test_an_object_with_an_unset_slot_is_restored() -> None:
    """If this fails, a model that sets an attribute late could not be used in trials."""

    class Late:
        __slots__ = ("early", "late")

    instance = Late()
    instance.early = 1
    checkpoint = Checkpoint(instance)
    instance.early = instance.late = 2
    checkpoint.restore()
    assert instance.early == 1
    assert not hasattr(instance, "late")


def test_state_in_unusual_places_is_restored() -> None:
    """If this fails, a cached property, a container's attribute or a script's global would carry
    over from one trial to the next.
    """

    @dataclass(frozen=True)
    class Frozen:
        items: list[int]

        @cached_property
        def total(self) -> int:
            return sum(self.items)

    class Table(dict[str, int]):
        owner = "a"

    script: dict[str, Any] = {"calls": 0}
    exec("def call():\n    global calls\n    calls += 1\n    return calls", script)
    frozen, table = Frozen([1]), Table()
    checkpoint = Checkpoint((frozen, table, script["call"]))
    frozen.items.append(2)
    table.owner = "b"
    assert (frozen.total, script["call"]()) == (3, 1)
    checkpoint.restore()
    assert (frozen.total, table.owner, script["call"]()) == (1, "a", 1)


class Plain:
    def __init__(self, items: list[int]) -> None:
        self.items = items

    def read(self) -> list[int]:
        return self.items


@dataclass(frozen=True)
class Frozen:
    items: list[int]


@dataclass(frozen=True, slots=True)
class FrozenSlots:
    items: list[int]


HOLDERS: dict[str, Callable[[list[int]], object]] = {
    "attribute": Plain,
    "frozen": Frozen,
    "frozen slots": FrozenSlots,
    "method": lambda items: Plain(items).read,
    "built-in method": lambda items: items.append,
    "argument": lambda items: partial(sorted, items),
    "keyword": lambda items: partial(dict, items=items),
    "key": lambda items: {Plain(items): 1},
    "set": lambda items: frozenset({Plain(items)}),
    "frozen dict": lambda items: frozendict(items=items),
    "view": lambda items: MappingProxyType({"items": items}),
    "factory": lambda items: defaultdict(items.copy),
}


@pytest.mark.parametrize("holder", HOLDERS)
def test_each_kind_of_reference_is_followed(holder: str) -> None:
    """If this fails, what only such a reference leads to would keep its state between trials."""
    items = [1]
    start = Checkpoint(HOLDERS[holder](items))

    items.append(2)
    start.restore()

    assert items == [1]
