"""dnsmasq on one host: its answers, and the outage during a restart.

Model card: ``docs/models/dnsmasq.md``. Source: the code of dnsmasq 2.66, and experiments with 2.90.
The hosts file is read only at the start and on SIGHUP. All lines of a name are returned together,
rotated by one for each query. Names under ``.consul`` are forwarded to the local agent, and cached
for their TTL until the next start or SIGHUP (but see ``DnsmasqSpec.version``). Other names go to
the cloud's name servers, which know none of a design's names.
"""

from collections.abc import Callable, Mapping
from typing import Final, Literal, NamedTuple, Protocol

from sengu.models.base.hosts.hosts_file import HostsFile
from sengu.models.base.hosts.process import Process
from sengu.models.dnsmasq.spec import GAPS, STOP_TIMEOUT_NS, DnsmasqSpec
from sengu.sim.engine import do_nothing
from sengu.sim.state import Entity, hidden, state
from sengu.sim.timer import Timer

Status = Literal["noerror", "empty", "nxdomain", "servfail", "refused", "timeout"]


class UpstreamAnswer(Protocol):
    """The local agent's DNS answer; ``addresses`` are complete and unordered."""

    @property
    def status(self) -> Status:
        """The DNS status; ``refused`` is an immediate failure, and ``timeout`` is no answer."""

    @property
    def addresses(self) -> tuple[str, ...]:
        """The addresses, as host names."""

    @property
    def ttl_ns(self) -> int:
        """The TTL of the answer."""


class Reply(NamedTuple):
    """A DNS reply from dnsmasq.

    ``addresses`` is the complete set. In each answer, the addresses are either ``rotated`` by
    dnsmasq, or ``shuffled`` by the agent and truncated to ``limit``.
    """

    status: Status
    addresses: tuple[str, ...] = ()
    order: Literal["rotated", "shuffled"] = "rotated"
    limit: int = 0
    ttl_ns: int = 0


class Dnsmasq(Entity):
    """The dnsmasq program. ``loaded`` is its copy of the hosts file.

    ``upstream(name)`` returns the agent's answer, and ``limit`` is the maximum number of addresses
    in it (0 for no limit). ``flush`` empties the cache behind ``upstream``. ``restarts`` counts the
    requested restarts.
    """

    process: Final[Process]
    spec: Final[DnsmasqSpec]
    hosts: Final[HostsFile]
    upstream: Final[Callable[[str], UpstreamAnswer]]
    limit: Final[int]
    flush: Final[Callable[[], object]]
    next_step: Final[Timer]
    loaded: Mapping[str, tuple[str, ...]] | None = state(None)
    restarts: int = hidden(0)
    on_exit: Callable[[int], None] | None = hidden(None)
    stopping: bool = hidden(False)

    def __init__(
        self,
        process: Process,
        spec: DnsmasqSpec,
        hosts: HostsFile,
        upstream: Callable[[str], UpstreamAnswer],
        limit: int,
        flush: Callable[[], object] = do_nothing,
    ) -> None:
        kernel = process.kernel
        super().__init__(kernel, f"{process.path}/server")
        self.process = process
        self.spec = spec
        self.hosts = hosts
        self.upstream = upstream
        self.limit = limit
        self.flush = flush

        self.next_step = Timer(kernel, self.path)
        process.program = self
        process.host.power_listeners = (*process.host.power_listeners, self._on_power)

    # Queries ---------------------------------------------------------------------------------

    def answer(self, name: str) -> Reply:
        """Return the reply to a local query. Guards may call this."""
        if not self.process.running:
            return Reply("refused" if self.process.refuses_connections else "timeout")

        normalised = name.lower().rstrip(".")
        local_names = self.loaded or {}
        addresses = local_names.get(normalised)
        if addresses:
            return Reply("noerror", addresses)
        if not normalised.endswith(".consul"):
            return Reply("nxdomain")

        answer = self.upstream(normalised)
        # dnsmasq's socket is not connected, so it does not notice a closed port, and its client
        # times out.
        status: Status = "timeout" if answer.status == "refused" else answer.status
        return Reply(
            status, answer.addresses, order="shuffled", limit=self.limit, ttl_ns=answer.ttl_ns
        )

    # Restarts --------------------------------------------------------------------------------

    def reload(self) -> None:
        """Handle SIGHUP: reread the file without losing a query."""
        if self.process.running:
            self.on_start()

    def restart(self, on_exit: Callable[[int], None]) -> None:
        """Run ``service dnsmasq restart``, and call ``on_exit`` with its exit code.

        ``on_exit`` is not called if the host dies. A new restart replaces one that is in progress.
        """
        self._cancel_restart()
        self.restarts += 1
        self.on_exit = on_exit

        # A paused process does not react to SIGTERM, so the init system kills it later.
        is_paused = self.process.alive and not self.process.running
        if is_paused:
            self.stopping = True
            self._call_after(STOP_TIMEOUT_NS[self.spec.init], self._stop)
        else:
            self._stop()

    def _stop(self) -> None:
        """End the old process, which closes the port."""
        self.stopping = False
        if self.process.alive:
            self.process.stop()
            # Stopped manually, but still enabled for the next boot.
            self.process.enabled = True

        if self.spec.init == "systemd" and not self.process.may_start:
            self.process.give_up()
            self._finish_restart(code=1)
            return

        gap = GAPS[self.spec.init]
        drawn_ns = gap.sample_ns(self.kernel.stream(self.path, "restart"))
        gap_ns = round(drawn_ns * self.process.host.slow_factor)
        self._call_after(gap_ns, self._start)

    def _start(self) -> None:
        self.process.start()
        self._finish_restart(code=0)

    def _finish_restart(self, code: int) -> None:
        on_exit = self.on_exit
        self.on_exit = None
        if on_exit is not None:
            on_exit(code)

    def _call_after(self, wait_ns: int, call: Callable[[], object]) -> None:
        self.next_step.set(self.kernel.now + wait_ns, call)

    def _cancel_restart(self) -> None:
        self.on_exit = None
        self.stopping = False
        self.next_step.clear()

    def _on_power(self, on: bool) -> None:
        """Cancel a restart in progress when the host goes down."""
        if not on:
            self._cancel_restart()

    # Process lifecycle -----------------------------------------------------------------------

    def on_start(self) -> None:
        """Read the hosts file, and empty the cache."""
        self.loaded = self.hosts.address_table
        self.flush()

    def on_stop(self) -> None:
        """Drop the loaded file, and continue a restart that waited for the process to end."""
        self.loaded = None
        if self.stopping and not self.process.host.down:
            self.next_step.clear()
            self._stop()

    def on_resume(self, paused_ns: int) -> None:
        """Handle a SIGTERM that arrived during the pause."""
        if self.stopping:
            self.next_step.clear()
            self._stop()
