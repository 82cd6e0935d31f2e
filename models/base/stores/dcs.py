"""Client interface of a distributed configuration store (DCS), such as etcd or Consul.

A DCS and its clients do not import each other. Clients use these protocols, stores implement them,
and ``experiments/simulation/world`` connects the two.
"""

from collections.abc import Callable
from typing import Literal, NamedTuple, Protocol

from sengu.models.base.hosts.process import Process
from sengu.models.base.hosts.thread import Work


class Item(NamedTuple):
    """A key with its value.

    ``session`` is the attached lease, or 0 for none. ``revision`` is the revision at which the key
    last changed.
    """

    key: str
    value: object
    session: int
    revision: int


Items = tuple[Item, ...]
"""Items sorted by key, such as ``leader`` and ``members/a`` below Patroni's scope."""


def find(items: Items, key: str) -> Item | None:
    """Return the item with this key, or None if there is none."""
    return next((item for item in items if item.key == key), None)


Kind = Literal["read", "write", "renew"]
Outcome = Literal["answered", "refused", "silent", "unavailable"]


class Limits(NamedTuple):
    """The connect and request timeouts of a DCS client.

    ``held_ns`` is the delay that the client itself adds to a request on a reused connection.
    """

    connect_ns: int
    total_ns: int
    held_ns: int = 0


class EtcdConnection(Protocol):
    """A persistent connection from one process to one etcd member."""

    @property
    def process(self) -> Process:
        """The member's process."""

    @property
    def items(self) -> Items:
        """The member's copy of the keys. Observable."""

    @property
    def is_reachable(self) -> bool:
        """Whether packets reach the member's host and come back. Observable."""

    @property
    def is_refused(self) -> bool:
        """Whether the member's host refuses connections. Observable."""

    @property
    def knows_leader(self) -> bool:
        """Whether the member believes that the cluster has a leader. Observable."""

    def can_serve(self, kind: Kind) -> bool:
        """Return whether the member would serve such a request now. Observable."""

    @property
    def is_open(self) -> bool:
        """Whether the connection is open."""

    def open(self) -> None:
        """Mark the connection as open, to initialise the steady state."""

    def close(self) -> None:
        """Close the connection."""

    def ask(self, kind: Kind, limits: Limits, apply: Callable[[], object]) -> Work[Outcome]:
        """Send a request; ``apply`` is called when the cluster has committed it."""


class ConsulApi(Protocol):
    """The HTTP API of the Consul agent on a host."""

    @property
    def can_commit(self) -> bool:
        """Whether a call would be committed now. Observable."""

    @property
    def is_leaving(self) -> bool:
        """Whether the agent has begun to leave the cluster. It still responds for a while."""

    def write(self, apply: Callable[[], object], done: Callable[[int | None], object]) -> None:
        """Send a write; call ``apply`` when it is committed, and ``done`` with the status."""
