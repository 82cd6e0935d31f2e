"""The cluster state that a Patroni has read from the DCS.

Source: ``Cluster`` and its parts in ``dcs/__init__.py`` of Patroni.
"""

from collections.abc import Mapping
from functools import lru_cache
from typing import Final, NamedTuple

from sengu.models.base.stores.dcs import Items, find


class Sync(NamedTuple):
    """The ``sync`` key: the members that can be promoted without data loss.

    An empty ``leader`` means that synchronous mode is inactive. ``quorum`` is the number of other
    listed members that must confirm that a candidate is up to date.
    """

    leader: str = ""
    standbys: tuple[str, ...] = ()
    quorum: int = 0

    def includes(self, member: str) -> bool:
        """Return whether the member is the leader or one of the synchronous standbys."""
        return member == self.leader or member in self.standbys


class Status(NamedTuple):
    """The ``status`` key: the leader's WAL position, written in each cycle."""

    position: float = 0.0
    timeline: int = 0


class Switchover(NamedTuple):
    """The ``failover`` key: a request to change the leader. Either name may be empty."""

    leader: str = ""
    candidate: str = ""


class Member(NamedTuple):
    """A member's key, which expires with its session."""

    phase: str
    role: str
    checkpoint_after_promote: bool = False
    nosync: bool = False


class Cluster(NamedTuple):
    """A snapshot of all keys. ``leader`` is empty if nobody holds the leader key."""

    leader: str = ""
    members: Mapping[str, Member] = {}
    sync: Sync = Sync()
    sync_revision: int = 0
    status: Status = Status()
    switchover: Switchover | None = None


_MEMBERS: Final = "members/"


class _ByIdentity:
    """A cache key that compares items by identity instead of by value."""

    __slots__ = ("items",)

    def __init__(self, items: Items) -> None:
        self.items = items

    def __eq__(self, other: object) -> bool:
        return isinstance(other, _ByIdentity) and other.items is self.items

    def __hash__(self) -> int:
        return id(self.items)


def read_cluster(items: Items) -> Cluster:
    """Parse the DCS keys. The result is cached, because all members see the same keys."""
    return _parse_cluster(_ByIdentity(items))


@lru_cache(maxsize=16)
def _parse_cluster(snapshot: _ByIdentity) -> Cluster:
    items = snapshot.items
    values = {item.key: item.value for item in items}
    leader, sync = values.get("leader", ""), values.get("sync", Sync())
    status, switchover = values.get("status", Status()), values.get("failover")
    assert isinstance(leader, str) and isinstance(sync, Sync) and isinstance(status, Status)
    assert switchover is None or isinstance(switchover, Switchover)
    members = {
        key.removeprefix(_MEMBERS): value
        for key, value in values.items()
        if key.startswith(_MEMBERS) and isinstance(value, Member)
    }
    sync_item = find(items, "sync")
    revision = 0 if sync_item is None else sync_item.revision
    return Cluster(leader, members, sync, revision, status, switchover)
