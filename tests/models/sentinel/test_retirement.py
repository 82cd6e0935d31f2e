"""Retired objects are freed by reference counting, without garbage collection."""

import gc
from collections.abc import Iterator

import pytest

from sengu.models.sentinel.link import Link
from sengu.models.sentinel.sentinel import Sentinel
from sengu.sim.engine import Kernel
from sengu.sim.state import Entity, computed, state
from sengu.sim.watch import Watch
from tests.support.sentinel_worlds import trial


@pytest.fixture
def _no_collection() -> Iterator[None]:
    """Disable the garbage collector."""
    gc.disable()
    yield
    gc.enable()


def _links(sentinel: Sentinel) -> set[str]:
    """Return the peers of the Sentinel's links that are still in memory."""
    links = (obj for obj in gc.get_objects() if type(obj) is Link)
    return {obj.peer.path for obj in links if obj.own_process is sentinel.process}


@pytest.mark.usefixtures("_no_collection")
def test_a_reset_frees_links_without_garbage_collection() -> None:
    """If this fails, a year of resets leaves hundreds of closed links that keep being woken."""
    world = trial("hang redis@a at 1s for 10ms", until_s=20).world
    sentinel = world.managers["foo"].group.members[0]
    assert _links(sentinel) == {"redis@a", "redis@b", "redis@c", "s2@b", "s3@c"}
    sentinel.reset()
    world.kernel.settle()
    assert _links(sentinel) == {"redis@a"}


class Lamp(Entity):
    lit: bool = state(False)

    @computed
    def dark(self) -> bool:
        """Whether the lamp is off."""
        return not self.lit


def test_readers_of_a_retired_entity_are_still_notified() -> None:
    """If this fails, a reader of a closed connection would keep a stale value."""
    kernel = Kernel()
    lamp, seen = Lamp(kernel, "lamp"), []
    Watch(kernel, "reader", lambda: lamp.dark, seen.append, initial=True)
    kernel.settle()
    lamp.retire()
    kernel.settle()
    lamp.lit = True
    kernel.settle()
    assert seen == [False]


def test_a_retired_watch_does_not_react() -> None:
    """If this fails, a connection that was closed at this instant would still react."""
    kernel = Kernel()
    lamp, seen = Lamp(kernel, "lamp"), []
    second = Watch(kernel, "second", lambda: lamp.lit, seen.append, initial=False)
    first = Watch(kernel, "first", lambda: lamp.lit, lambda _: second.retire(), initial=False)
    first.rank, second.rank = 1, 2
    lamp.lit = True
    kernel.settle()
    assert not seen
