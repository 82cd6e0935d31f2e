"""HAProxy: its ``listen`` sections, and the choice of server for a new connection.

Model card: ``docs/models/haproxy.md``.
"""

from collections.abc import Mapping
from typing import Final

from sengu.models.base.hosts.process import Process
from sengu.models.base.network.connection import Port
from sengu.models.base.network.server import Relay
from sengu.models.haproxy.health_check import HealthCheck
from sengu.models.haproxy.spec import HaproxySpec, ListenSpec
from sengu.sim.clock import NS_PER_S
from sengu.sim.network import Network
from sengu.sim.state import Entity, computed

# src/backend.c, back_handle_st_cer: the delay before a retry, unless timeout connect is shorter.
_TURN_AROUND_NS: Final = NS_PER_S


class CheckedServer(Relay):
    """A ``server`` line of a section, and the connections that it carries to that server."""

    address: Final[str]
    spec: Final[ListenSpec]
    options: Final[HaproxySpec]
    backup: Final[bool]
    check: Final[HealthCheck]

    def __init__(
        self,
        process: Process,
        network: Network,
        options: HaproxySpec,
        section: str,
        address: str,
        port: Port,
    ) -> None:
        """Create the entry for the server at ``address``. ``port`` answers its health checks."""
        name, retry_ns = f"{section}/{address}", min(_TURN_AROUND_NS, options.timeout_connect)
        # ``show stat`` on the socket in Debian's haproxy.cfg: section, server and state.
        show_stat = "echo show stat | socat - /run/haproxy/admin.sock | cut -d, -f1,2,18"
        super().__init__(
            process,
            name,
            f"ssh {process.host.name} '{show_stat}'",
            refusal_ns=options.retries * retry_ns,
            unreachable_ns=(options.retries + 1) * options.timeout_connect,
            silence_ns=options.timeout_server,
        )
        self.address = address
        self.options = options
        self.spec = spec = options.listen[section]
        self.backup = address.partition("@")[2] in spec.backup
        self.check = HealthCheck(process, network, options, spec, name, port)

    @property
    def close_count(self) -> int:
        """The number of times that ``shutdown-sessions`` has closed the server's connections."""
        return self.check.down_count if self.spec.on_marked_down else 0

    def silent_connect_ns(self, refused_ns: int) -> int:
        """Return how long a connect takes if the server first refuses and then stops responding.

        ``refused_ns`` is the time for which the server refuses connections.
        """
        retry_ns = min(_TURN_AROUND_NS, self.options.timeout_connect)
        refused = min(refused_ns // retry_ns, self.options.retries) + 1
        remaining = self.options.retries + 1 - refused
        return (
            min(refused, self.options.retries) * retry_ns + remaining * self.options.timeout_connect
        )


class Listen(Entity):
    """A ``listen`` section of one HAProxy."""

    process: Final[Process]
    lines: Final[tuple[CheckedServer, ...]]

    def __init__(self, process: Process, name: str, lines: tuple[CheckedServer, ...]) -> None:
        super().__init__(process.kernel, f"{process.path}/{name}")
        self.process = process
        self.lines = lines

    @computed
    def active_servers(self) -> tuple[CheckedServer, ...]:
        """The servers that get new connections. Without any, connections are closed at once."""
        up = [line for line in self.lines if line.check.is_up]
        return tuple(line for line in up if not line.backup) or tuple(up[:1])

    @computed
    def shares(self) -> tuple[float, ...]:
        """The share of new connections that each active server gets."""
        weights = [line.check.weight for line in self.active_servers]
        return tuple(weight / sum(weights) for weight in weights)


class Haproxy:
    """One HAProxy process, with its sections by name."""

    def __init__(self, process: Process, sections: Mapping[str, Listen]) -> None:
        self.process = process
        self.sections = dict(sections)
        process.program = self

    @property
    def _checks(self) -> list[HealthCheck]:
        return [line.check for section in self.sections.values() for line in section.lines]

    def on_start(self) -> None:
        """Stagger the first checks over their ``inter`` (``start_check_task`` in check.c)."""
        checks = self._checks
        for index, check in enumerate(checks):
            check.on_start(check.spec.inter * index // len(checks) + 1)

    def reload(self) -> None:
        """Handle SIGUSR2: a new process takes new connections before it has checked any server.

        The old process serves its connections until they end (management.txt, "Stopping and
        restarting HAProxy").
        """
        for check in self._checks:
            check.on_stop()
        self.on_start()

    def on_stop(self) -> None:
        """Abandon the checks in progress. All connections end with the process."""
        for check in self._checks:
            check.on_stop()

    def on_resume(self, paused_ns: int) -> None:
        """Continue the checks. Connections survive the pause."""
        for check in self._checks:
            check.on_resume(paused_ns)
