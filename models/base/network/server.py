"""Endpoints that clients connect to: data store servers, and proxies in front of them."""

from __future__ import annotations

from collections.abc import Callable
from typing import ClassVar, Final

from sengu.models.base.hosts.process import Process
from sengu.sim.clock import FOREVER_NS
from sengu.sim.distributions import Distribution
from sengu.sim.network import Network
from sengu.sim.state import Entity, hidden, state


class Server(Entity):
    """A server of a data store. ``address`` is the name by which others know it.

    ``disconnections`` counts the moments at which it dropped its clients while it lived.
    ``role_listeners`` hear of each change of its role.

    What is written here holds for most programs; a program has a class of its own.
    """

    greets: ClassVar[bool] = False
    address: Final[str]
    process: Final[Process]
    network: Final[Network]
    disconnections: int = state(0)
    role_listeners: tuple[Callable[[], object], ...] = hidden(())

    def __init__(self, process: Process, network: Network) -> None:
        super().__init__(process.kernel, f"{process.path}/server")
        self.address = process.path
        self.process = process
        self.network = network

    # What others see ---------------------------------------------------------------------------

    @property
    def listening(self) -> bool:
        """Whether clients can connect."""
        raise NotImplementedError

    @property
    def answers_reads(self) -> bool:
        """Whether it answers a read: whenever clients can connect."""
        return self.listening

    @property
    def refuses_logins(self) -> bool:
        """Whether it accepts connections and turns new clients down: too many, a wrong password."""
        return self.process.logins_refused > 0

    @property
    def is_master(self) -> bool:
        """Whether it says that it is the master."""
        raise NotImplementedError

    @property
    def read_only(self) -> bool:
        """Whether it answers a write with the error that it is read-only."""
        raise NotImplementedError

    @property
    def accepts_writes(self) -> bool:
        """Whether a write that reaches it is acknowledged."""
        raise NotImplementedError

    @property
    def holds_writes(self) -> bool:
        """Whether a write that reaches it gets no answer for now; most servers refuse it."""
        return False

    @property
    def refusal(self) -> tuple[str, str]:
        """Why a master that runs acknowledges no write, and the option that has it so, if any."""
        return "refuses writes", ""

    @property
    def may_lead(self) -> bool:
        """Whether it could become the master if it runs and works."""
        raise NotImplementedError

    @property
    def shown_as(self) -> str:
        """Its state in a timeline while it runs: its role, or why it has none."""
        raise NotImplementedError

    def answer(self, question: str) -> bool | None:
        """Whether it answers a health check as expected; None: not in time.

        It has the role that the question names, such as `role:master` or `/slave`.
        """
        if question.endswith(("master", "primary")):
            return self.is_master
        return not question.endswith(("slave", "replica")) or not self.is_master

    # For its own program -----------------------------------------------------------------------

    def announce_role(self) -> None:
        """Notify the listeners of its role."""
        for listener in self.role_listeners:
            listener()

    def takes_ns(self, law: Distribution) -> int:
        """Draw how long some work takes on its host as that is now."""
        drawn_ns = law.sample_ns(self.kernel.stream(self.path, "work"))
        return round(drawn_ns * self.process.host.slow_factor)

    def resumed(self, paused_ns: int) -> None:
        """Go on. Standing still loses nothing."""

    def record(self, event: str, **fields: object) -> None:
        """Trace one event of this server."""
        self.process.record(event, **fields)


class Relay(Entity):
    """A program before one server, and the connections that it carries there.

    ``state_command``: what an operator types to see to which servers it leads. ``when_left``: what
    that tells of a server to which it leads no more.

    ``refusal_ns`` and ``unreachable_ns``: how long a new client waits for an error while the server
    refuses connections, or does not answer. ``silence_ns``: how long the server may be silent until
    the client's connection is closed. ``closed`` counts how often it has closed all of them.
    """

    when_left: ClassVar[str] = "is DOWN"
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
    def closings(self) -> int:
        """How often it has closed the connections that it carries to that server."""
        return self.closed

    def silenced_ns(self, refused_ns: int) -> int:
        """Return how long a new client waits if the server refuses for ``refused_ns``, and then
        does not answer.
        """
        return self.unreachable_ns
