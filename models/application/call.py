"""Calls from one instance to the instances of another application.

Requests are not simulated individually. The resolver's answer determines the share of requests that
try each instance first. From there, a request may move to the next address (``dialing.py``), or not
need a new connection at all (``keep_alive.py``). Each instance serves as many requests as it can.
Packet loss makes some replies late, and a short partition only delays requests (``waiting.py``).
"""

from collections.abc import Callable, Mapping, Sequence
from functools import partial
from itertools import pairwise
from typing import TYPE_CHECKING, Final

from sengu.models.application.dialing import BackendShare, Dial, Outcome, attempt_ns, dial, scale
from sengu.models.application.keep_alive import KeepAlive
from sengu.models.application.passive_check import PassiveCheck
from sengu.models.application.pool import on_time_share
from sengu.models.application.spec import CallSpec
from sengu.models.application.waiting import WaitingCalls
from sengu.models.base.hosts.process import Process
from sengu.models.base.network.arp import NeighbourEntry
from sengu.models.base.network.connection import End
from sengu.sim.clock import FOREVER_NS, NS_PER_S, from_seconds
from sengu.sim.engine import Kernel
from sengu.sim.network import Network, Route
from sengu.sim.state import Entity, computed, state

if TYPE_CHECKING:
    from sengu.models.application.application import Application

SLOW_NS: Final = NS_PER_S
"""Heuristic: the delay from which a request counts as degraded."""


class Call(Entity):
    """The calls that one instance makes to another application, whose instances are ``backends``.

    ``neighbours`` has the ARP entry of each backend, and ``checks`` its passive health check,
    if the client uses them. ``waiting`` is None if the client gives up before its second SYN.
    ``bypass`` has the backends that an operator has configured in place of the usual lookup.
    """

    caller: Final[Application]
    process: Final[Process]
    callee: Final[str]
    spec: Final[CallSpec]
    network: Final[Network]
    resolve: Final[Callable[[], tuple[BackendShare, ...]]]
    neighbours: Final[Mapping[Application, NeighbourEntry]]
    checks: Final[Mapping[Application, PassiveCheck]]
    connections: Final[KeepAlive | None]
    waiting: Final[WaitingCalls | None]
    bypass: tuple[Application, ...] = state(())

    def __init__(
        self,
        kernel: Kernel,
        caller: Application,
        callee: str,
        spec: CallSpec,
        network: Network,
        resolve: Callable[[], tuple[BackendShare, ...]],
        backends: Sequence[Application] = (),
    ) -> None:
        process = caller.process
        super().__init__(kernel, f"{process.path}/{callee}")
        self.caller = caller
        self.process = process
        self.callee = callee
        self.spec = spec
        self.network = network
        self.resolve = resolve

        has_fallback = spec.tries_next_address and spec.is_by_name
        tried = backends if has_fallback else ()
        self.neighbours = {
            backend: NeighbourEntry(f"{self.path}/arp/{backend.process.path}", backend.process.host)
            for backend in tried
        }
        self.checks = self._check_passively(tried) if spec.library.fail_timeout_ns else {}

        connections = None
        if spec.keep_alive:
            path = f"{self.path}/keep-alive"
            connections = KeepAlive(path, process, spec, lambda: self.dial, self._reaches)
        self.connections = connections

        limit_ns = min(spec.connect_timeout, spec.deadline_ns)
        last_syn_ns = max(after_ns for after_ns in network.syns_ns if after_ns < limit_ns)
        waiting = None
        if last_syn_ns:
            path = f"{self.path}/waiting"
            waiting = WaitingCalls(kernel, path, last_syn_ns, self._find_silent_routes)
        self.waiting = waiting

    def _check_passively(self, backends: Sequence[Application]) -> dict[Application, PassiveCheck]:
        checks = {}
        for backend in backends:
            target = BackendShare(backend, share=0.0)
            checks[backend] = PassiveCheck(
                self.kernel,
                f"{self.path}/check/{backend.process.path}",
                failure_ns=partial(self._failure_ns, target),
                answers=partial(self._reaches, target),
                fail_timeout_ns=self.spec.library.fail_timeout_ns,
                turn_ns=from_seconds(len(backends) / self.spec.request_rate),
            )
        return checks

    # Routing -----------------------------------------------------------------------------------

    @computed
    def shares(self) -> tuple[BackendShare, ...]:
        """The backends at which the requests end, whether or not they are answered there."""
        configured = (BackendShare(backend, share=1.0) for backend in self.bypass)
        if direct := [*filter(self._reaches, configured)]:
            return tuple(BackendShare(target.backend, 1 / len(direct)) for target in direct)

        connections = self.connections
        if connections is None:
            if not self.spec.tries_next_address:
                return self.resolve()
            return self.dial.shares_within(self.spec.deadline_ns)

        unconnected_share = connections.unconnected_share
        reused = connections.working
        if not unconnected_share:
            return reused

        dialed = self.dial.shares_within(self._deadline_ns)
        return reused + scale(dialed, unconnected_share)

    @computed
    def dial(self) -> Dial:
        """The result of opening a connection now."""
        targets = self.resolve()
        if not self.spec.tries_next_address:
            return Dial(targets)

        if self.checks and len(targets) > 1:
            available = [target for target in targets if not self._is_skipped(target)]
            targets = scale(available, 1.0)

        outcomes = [(target, self._outcome(target)) for target in targets]
        return dial(self.spec, outcomes)

    @property
    def has_working_lookup(self) -> bool:
        """Whether each backend that the resolver names now is reached, and serves."""
        targets = [target for target in self.resolve() if target.share]
        return bool(targets) and all(map(self._is_working, targets))

    def could_use(self, backend: Application) -> bool:
        """Return whether a backend would serve requests that are sent straight to it."""
        return self._is_working(BackendShare(backend, share=1.0))

    def _is_working(self, target: BackendShare) -> bool:
        return self._reaches(target) and target.backend.success_share >= 1.0

    @property
    def is_slow(self) -> bool:
        """Whether any requests wait noticeably for an address that does not answer."""
        if self._find_waiting():
            return True
        if not (self.spec.tries_next_address and self.process.running):
            return False
        if self.connections is not None and not self.connections.unconnected_share:
            return False
        if any(check.is_probing for check in self.checks.values()):
            return True

        longest_delay_ns, _ = self.dial.delays[-1]
        return longest_delay_ns >= SLOW_NS

    @property
    def _deadline_ns(self) -> int:
        is_in_time = self.connections is not None and self.connections.in_time.due
        return FOREVER_NS if is_in_time else self.spec.deadline_ns

    def _is_skipped(self, target: BackendShare) -> bool:
        return self.checks[target.backend].is_skipped

    def _failure_ns(self, target: BackendShare) -> int | None:
        """Return the time until a request to ``target`` fails; None if no failure is recorded."""
        outcome = self._outcome(target)
        if outcome == "answered" or not self.process.running:
            return None

        is_listed = any(peer.backend is target.backend for peer in self.resolve())
        if not is_listed:
            return None

        # A client that leaves before nginx's own timeout does not mark the backend as failed.
        failure_ns = attempt_ns(self.spec, outcome)
        timeout_ns = self.spec.timeout or FOREVER_NS
        return failure_ns if failure_ns < timeout_ns else None

    def _outcome(self, target: BackendShare) -> Outcome:
        """Return the outcome of connecting to a backend, through its proxy if it has one."""
        end = End(self.process, self.network)
        if target.proxy is not None:
            proxy_outcome = end.call(target.proxy)
            if proxy_outcome != "answered":
                return proxy_outcome
            end = End(target.proxy, self.network)

        process = target.backend.process
        outcome = end.call(process)
        if outcome != "silent":
            return outcome

        entry = self.neighbours.get(target.backend)
        arp_failed = entry is not None and entry.has_failed
        if arp_failed and self.network.reports_unreachable(
            self.process.host.name, process.host.name
        ):
            return "unreachable"
        return "silent"

    def _reaches(self, target: BackendShare) -> bool:
        proxy = target.proxy
        process = target.backend.process
        client = End(self.process, self.network)
        if proxy is None:
            return client.receives_from(process)
        return client.receives_from(proxy) and End(proxy, self.network).receives_from(process)

    def _find_silent(self) -> dict[BackendShare, Route]:
        """Return the running backends whose requests a partition drops, with their routes."""
        end = End(self.process, self.network)
        targets = self.shares if self.process.running else ()
        direct = (target for target in targets if target.share and target.proxy is None)
        running = (target for target in direct if target.backend.process.running)
        silent = (target for target in running if self._outcome(target) == "silent")
        return {target: end.route(target.backend.process) for target in silent}

    def _find_silent_routes(self) -> tuple[Route, ...]:
        return tuple(self._find_silent().values())

    def _find_waiting(self) -> list[BackendShare]:
        """Return the silent backends that will answer a new request before it gives up."""
        healing = self.waiting.healing if self.waiting is not None else ()
        if not healing:
            return []
        return [target for target, route in self._find_silent().items() if route in healing]

    def on_time_share(self, target: BackendShare) -> float:
        """Return the share of a backend's replies that packet loss does not delay for too long."""
        timeout_ns = self.spec.deadline_ns
        if self.spec.library.fail_timeout_ns:
            timeout_ns = min(timeout_ns, self.spec.read_timeout)

        hops = (self.process, target.proxy, target.backend.process)
        hosts = [hop.host.name for hop in hops if hop is not None]
        share = 1.0
        for sender, receiver in pairwise(hosts):
            share *= on_time_share(self.network.route(sender, receiver), timeout_ns)
        return share

    # Load and success --------------------------------------------------------------------------

    @property
    def rate_per_s(self) -> float:
        """The requests per second that the caller sends while it runs."""
        return self.spec.request_rate * self.caller.drain_factor

    @computed
    def has_live_backend(self) -> bool:
        """Whether the caller is sending requests to any instance that is alive."""
        targets = self.shares if self.process.running and self.rate_per_s else ()
        return any(target.share > 0.0 and target.backend.process.alive for target in targets)

    def rate_to(self, backend: Application) -> float:
        """Return the requests per second that are sent to ``backend``, even if they are lost."""
        targets = self.shares if self.process.running else ()
        share = sum(target.share for target in targets if target.backend is backend)
        return share * self.rate_per_s

    def load_on(self, backend: Application) -> float:
        """Return the requests per second that arrive at ``backend`` from this caller."""
        if not self.process.running:
            return 0.0
        targets = [
            target for target in self.shares if target.backend is backend and self._reaches(target)
        ]
        return sum(target.share for target in targets) * self.rate_per_s

    def success_share_for(self, call_stack: tuple[str, ...]) -> float:
        """Return the share of requests that are answered in time and without an error."""
        answered = (*filter(self._reaches, self.shares), *self._find_waiting())
        return sum(
            target.share * self.on_time_share(target) * target.backend.success_share_for(call_stack)
            for target in answered
        )
