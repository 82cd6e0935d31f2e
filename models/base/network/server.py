"""Endpoints that clients connect to: data store servers, and proxies in front of them."""

from collections.abc import Callable
from typing import ClassVar, Final, NamedTuple

from sengu.models.base.hosts.process import Process
from sengu.sim.clock import FOREVER_NS
from sengu.sim.distributions import Distribution
from sengu.sim.network import Network
from sengu.sim.state import Entity, hidden, state


class Refusal(NamedTuple):
    """Why a running master acknowledges no writes.

    Attributes:
        reason: a predicate, such as "is read-only".
        key: identifies the reason, whatever its wording.
        option: the responsible option, if any.
    """

    reason: str
    key: str
    option: str = ""


class Server(Entity):
    """Base class of data store servers, with the behaviour that most programs share.

    ``address`` is the name by which other models refer to it. ``disconnections`` counts how often
    it has dropped its clients without restarting. ``role_listeners`` are called at each role
    change. ``quorum_limit`` is the number of replicas to which an operator has lowered its
    `write_quorum`, or None.
    """

    sends_greeting: ClassVar[bool] = False
    address: Final[str]
    process: Final[Process]
    network: Final[Network]
    disconnections: int = state(0)
    quorum_limit: int | None = state(None)
    role_listeners: tuple[Callable[[], object], ...] = hidden(())

    def __init__(self, process: Process, network: Network) -> None:
        super().__init__(process.kernel, f"{process.path}/server")
        self.address = process.path
        self.process = process
        self.network = network

    # Observable state --------------------------------------------------------------------------

    @property
    def listening(self) -> bool:
        """Whether clients can connect to the server."""
        raise NotImplementedError

    @property
    def answers_reads(self) -> bool:
        """Whether the server serves reads. By default, this is the same as ``listening``."""
        return self.listening

    @property
    def refuses_logins(self) -> bool:
        """Whether the server rejects new logins, as with too many connections or a bad password."""
        return self.process.logins_refused > 0

    @property
    def is_master(self) -> bool:
        """Whether the server reports itself as the master."""
        raise NotImplementedError

    @property
    def read_only(self) -> bool:
        """Whether the server rejects writes with a read-only error."""
        raise NotImplementedError

    @property
    def is_loading(self) -> bool:
        """Whether the server accepts connections, but rejects requests until its data is loaded."""
        return False

    @property
    def accepts_writes(self) -> bool:
        """Whether the server acknowledges the writes that reach it."""
        raise NotImplementedError

    @property
    def blocks_writes(self) -> bool:
        """Whether writes block without a reply. Most servers reject them instead."""
        return False

    @property
    def write_quorum(self) -> int:
        """The number of replicas without which, as a master, it acknowledges no write."""
        return 0

    @property
    def acknowledging_replicas(self) -> int:
        """The number of replicas that count towards its `write_quorum` now."""
        return 0

    @property
    def lacks_replicas(self) -> bool:
        """Whether too few replicas acknowledge its writes."""
        needed = self.write_quorum
        return needed > 0 and not self.meets_quorum(self.acknowledging_replicas, needed)

    def is_linked_to(self, process: Process) -> bool:
        """Return whether no partition separates the server from a process."""
        return self.network.links(self.process.host.name, process.host.name)

    def meets_quorum(self, replicas: int, needed: int) -> bool:
        """Return whether there are as many replicas as needed, or as an operator has allowed."""
        if replicas >= needed:
            return True
        return self.quorum_limit is not None and replicas >= self.quorum_limit

    @property
    def has_stalled_disk(self) -> bool:
        """Whether the disk of its own host is stalled, and a commit would wait for that disk."""
        return self.process.host.disk_stalls > 0

    @property
    def blocking_disk(self) -> str:
        """The host whose stalled disk blocks its commits, its own or a peer's; empty if none."""
        return self.process.host.name if self.has_stalled_disk else ""

    @property
    def is_healthy_master(self) -> bool:
        """Whether it is a responsive master with no fault of its own. It may refuse writes."""
        process = self.process
        is_responsive = self.is_master and process.running and self.listening
        return is_responsive and not (process.disk_full or process.latent_noticed)

    @property
    def refusal(self) -> Refusal:
        """The reason why a running master acknowledges no writes, and the responsible option."""
        if host := self.blocking_disk:
            return Refusal(f"waits for the stalled disk of {host}", key=f"stalled-disk/{host}")
        return Refusal("refuses writes", key="unknown")

    @property
    def refuses_for_other_shards(self) -> bool:
        """Whether `refusal` has nothing to do with the other servers of its own store."""
        return False

    @property
    def can_become_master(self) -> bool:
        """Whether the server is eligible to become the master, provided that it is healthy."""
        raise NotImplementedError

    @property
    def display_state(self) -> str:
        """The timeline label of the running server: its role, or the reason why it has none."""
        raise NotImplementedError

    def answer(self, question: str) -> bool | None:
        """Return whether a health check passes, or None on a timeout.

        The check passes if the server has the role named in ``question``, such as `role:master` or
        `/slave`.
        """
        if question.endswith(("master", "primary")):
            return self.is_master
        return not question.endswith(("slave", "replica")) or not self.is_master

    # For subclasses ----------------------------------------------------------------------------

    def notify_role_listeners(self) -> None:
        """Notify the role listeners."""
        for listener in self.role_listeners:
            listener()

    def draw_duration_ns(self, duration: Distribution) -> int:
        """Draw the duration of some disk work in ns. A slowdown scales it; a stall delays it."""
        host = self.process.host
        drawn_ns = duration.sample_ns(self.kernel.stream(self.path, "work"))
        return host.stall_left_ns + round(drawn_ns * host.slow_factor)

    def on_resume(self, paused_ns: int) -> None:
        """Handle the end of a pause. By default nothing needs to be done."""

    def record(self, event: str, **fields: object) -> None:
        """Add an event of this server to the trace."""
        self.process.record(event, **fields)


class Relay(Entity):
    """The connections that one proxy carries to one server.

    Attributes:
        state_command: the command that shows the proxy's routing to an operator.
        removed_label: that command's status for a server that gets no more traffic.
        refusal_ns: how long a new client waits for an error if the server refuses connections.
        unreachable_ns: the same, if the server does not answer.
        silence_ns: how long the server may be silent before the client is disconnected.
        closed: how often the proxy has closed all these connections.
    """

    removed_label: ClassVar[str] = "is DOWN"
    process: Final[Process]
    state_command: Final[str]
    refusal_ns: Final[int]
    unreachable_ns: Final[int]
    silence_ns: Final[int]
    closed: int = state(0)

    def __init__(
        self,
        process: Process,
        name: str,
        state_command: str,
        *,
        refusal_ns: int,
        unreachable_ns: int,
        silence_ns: int = FOREVER_NS,
    ) -> None:
        super().__init__(process.kernel, f"{process.path}/{name}")
        self.process, self.state_command = process, state_command
        self.refusal_ns, self.unreachable_ns = refusal_ns, unreachable_ns
        self.silence_ns = silence_ns

    @property
    def close_count(self) -> int:
        """The number of times that the proxy has closed all its connections to the server."""
        return self.closed

    def silent_connect_ns(self, refused_ns: int) -> int:
        """Return how long a new client waits, in ns, if the server stops responding.

        The server refuses connections for the first ``refused_ns``, and is silent afterwards.
        """
        return self.unreachable_ns
