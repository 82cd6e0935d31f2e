"""A pool of persistent connections from one instance to the master of a data store.

The pool is modelled as one connection with a write rate. It resolves the master's name only when it
has no connection. An error reply (READONLY, LOADING, NOREPLICAS, or MySQL's read_only) leaves the
connection open. The pool therefore stays on a demoted master until CLIENT KILL, a crash or an
operator closes the connection, unless ``max-lifetime`` or ``leaves-on-read-only`` is set.
Some libraries also leave a server that is loading, or that Sentinel has announced as replaced.
"""

from collections.abc import Callable, Iterable
from typing import Final

from sengu.models.application.buffer import Buffer, Demand
from sengu.models.application.retry_sleep import RetrySleep
from sengu.models.application.silence import Silence, WaitingRequests
from sengu.models.application.spec import StoreUseSpec
from sengu.models.base.hosts.process import Process
from sengu.models.base.network.connection import Address, Attempt, Connection, End
from sengu.models.base.network.resolution import NextAttempt, Resolution
from sengu.models.base.network.server import Relay, Server
from sengu.sim.alarm import Alarm
from sengu.sim.clock import NS_PER_S, to_seconds
from sengu.sim.engine import Kernel
from sengu.sim.grid import Regular
from sengu.sim.network import Network, Route
from sengu.sim.state import Entity, computed, hidden, state
from sengu.sim.ticker import Ticker
from sengu.sim.watch import Watch

MIN_LATE_SHARE: Final = 0.001
"""Late replies are ignored if their share is below this (an assumption)."""

MAX_FUTILE_TIMEOUTS: Final = 100
"""After this many timeouts in a row, a pool stops reconnecting to its only, blocked server.

This skips hours of identical retries. The timeout applies again as soon as a retry could end
differently, so the error is at most one retry cycle: 1 % of the outage.
"""


def on_time_share(route: Route, timeout_ns: int) -> float:
    """Return the share of replies that arrive within a timeout, despite packet loss."""
    p_late = route.p_late(to_seconds(timeout_ns))
    return 1.0 - p_late if p_late >= MIN_LATE_SHARE else 1.0


class Pool(Entity):
    """The connection pool of one application instance to one data store.

    Attributes:
        connection: Represents all open connections; None if there are none.
        bypass: The server that an operator has configured in place of the usual lookup, if any.
        abandoned: The connections on which requests still wait for an unresponsive server, while
            later requests use new ones.
        rivals: The other writable servers that the latest connection could have drawn.
        reads: The pool through which the same instance reads from replicas, if any.
        has_free_slots: Whether new connections no longer wait, since their proxy refuses them.
        awaits_slots: Whether requests are blocked until a cluster client has its slot map.
        blocked_timeouts: The consecutive timeouts on a server that blocks writes or, with
            ``may_sleep``, on one that hangs.
        may_sleep: Whether identical retries are skipped by a `RetrySleep`, which is ``sleep``.
        held_ns: Returns how long the store blocks a request that arrives just before a planned
            swap.
        co_writers: Returns the servers that replicate the same writes as a given server.
        load_factor: Returns the multiple of ``write-rate`` that the instance now sends.
        waited_for_silent: Whether the current attempt has already waited for unresponsive hosts.
    """

    store: Final[str]
    process: Final[Process]
    spec: Final[StoreUseSpec]
    network: Final[Network]
    resolve: Final[Callable[[], Resolution]]
    stalled: Final[Alarm]
    retry: Final[Ticker]
    buffer: Final[Buffer | None]
    waiters: Final[WaitingRequests | None]
    end: Final[End]
    place: Final[tuple[int, int]]
    connection: Connection | None = state(None)
    bypass: Server | None = state(None)
    rivals: tuple[Server, ...] = state(())
    reads: Pool | None = state(None)
    abandoned: Connection | None = state(None)
    has_free_slots: bool = state(False)
    awaits_slots: bool = state(False)
    blocked_timeouts: int = state(0)
    may_sleep: bool = hidden(False)
    sleep: RetrySleep | None = hidden(None)
    attempts: int = hidden(0)
    trying_since_ns: int = hidden(0)
    expiry_ticker: Ticker | None = hidden(None)
    held_ns: Callable[[int], int] = hidden(lambda every_ns: 0)
    co_writers: Callable[[Server], tuple[Server, ...]] = state(lambda server: (server,))
    load_factor: Callable[[], float] = state(lambda: 1.0)
    expected: NextAttempt = hidden(NextAttempt())
    waited_for_silent: bool = hidden(False)

    def __init__(
        self,
        kernel: Kernel,
        process: Process,
        store: str,
        spec: StoreUseSpec,
        network: Network,
        resolve: Callable[[], Resolution],
        place: tuple[int, int] = (0, 1),
    ) -> None:
        """Create a pool. ``place`` is ``(index, count)`` among the instance's pools for a store."""
        self.place = place
        number, _ = place
        suffix = f".{number + 1}" if number else ""
        super().__init__(kernel, f"{process.path}/{store}{suffix}")
        self.store = store
        self.process = process
        self.spec = spec
        self.network = network
        self.resolve = resolve
        self.end = End(process, network)

        self.stalled = Alarm(kernel, f"{self.path}/read-timeout")
        phase_ns = kernel.stream(self.path, "retry").between(0, spec.retry_interval)
        grid = Regular(phase_ns, spec.retry_interval)
        self.retry = Ticker(
            kernel, f"{self.path}/retry", grid, self._should_connect, self._try_connect
        )

        buffer = None
        if spec.buffer is not None:
            buffer = Buffer(kernel, self.path, spec.buffer, spec.write_rate, self._buffer_demand)
        self.buffer = buffer

        if spec.max_lifetime is not None:
            age_ns = kernel.stream(self.path, "age").between(0, spec.max_lifetime)
            expiries = Regular(age_ns, spec.max_lifetime)
            self.expiry_ticker = Ticker(
                kernel, f"{self.path}/lifetime", expiries, self._should_replace, self._replace
            )

        waiters = None
        if spec.pool_size > 1:
            waiters = WaitingRequests(
                kernel, self.path, self._has_other_outcome, self._try_new_connection
            )
        self.waiters = waiters

        self._create_watches()

    def _create_watches(self) -> None:
        kernel = self.kernel
        path = self.path

        if self.waiters is not None:
            Watch(kernel, f"{path}/return", self._recovered_connection, self._switch_back, None)
        Watch(kernel, f"{path}/outlook", lambda: self.next_attempt, self._reschedule, NextAttempt())

        if self.spec.subscribes_to != "none":
            Watch(kernel, f"{path}/switched", self._is_switched, self._on_switched, initial=False)
        Watch(kernel, f"{path}/unblocked", self._is_unblocked, self._on_unblocked, initial=False)
        Watch(kernel, f"{path}/broken", lambda: self.is_broken, self._on_broken, initial=False)
        Watch(kernel, f"{path}/silence", lambda: self.reply_timeout_ns, self._on_silence, initial=0)

    # State seen by requests and meters ---------------------------------------------------------

    @property
    def server(self) -> Server | None:
        """The server that the pool is connected to, or None."""
        return self.connection.server if self.connection is not None else None

    @property
    def blocking_server(self) -> Server | None:
        """The server that leaves the pool's writes unanswered, even between two connections."""
        servers = self.resolution.servers if self.server is None else (self.server,)
        for server in servers:
            if self.end.receives_from(server.process) and server.blocks_writes:
                return server
        return None

    @computed
    def write_target(self) -> Server | None:
        """The server that currently acknowledges the pool's writes, or None."""
        server = self.reached_server
        return server if server is not None and server.accepts_writes else None

    @computed
    def reached_server(self) -> Server | None:
        """The server that the pool's writes currently reach, acknowledged or not, or None."""
        connection = self.connection
        if connection is None or not self.process.running or self.awaits_slots:
            return None
        return connection.server if connection.is_responsive(self.end) else None

    @computed
    def write_shares(self) -> tuple[tuple[Server, float], ...]:
        """The servers that the pool's writes currently reach, each with its share.

        With ``spreads_requests``, these are all servers behind the name or the proxy. An instance
        with several pools for a store already spreads its writes over those pools.
        """
        server = self.reached_server
        if server is None:
            return ()

        _, pool_count = self.place
        spreads = self.spec.spreads_requests and pool_count == 1
        servers = self.resolution.servers if spreads else ()
        if len(servers) < 2 or server not in servers:
            return ((server, 1.0),)

        equal_shares = (1 / len(servers),) * len(servers)
        shares = self.resolution.shares or equal_shares
        return tuple(
            (servers[index], share)
            for index, share in enumerate(shares)
            if self._predict_attempt(self.resolution, index).succeeds
        )

    def offered_per_s(self, server: Server) -> float:
        """Return the rate at which the pool's writes reach a server, acknowledged or not."""
        total = 0.0
        for reached, share in self.write_shares:
            if reached is server:
                total += share
        return self.spec.write_rate * total * self.load_factor()

    def _is_served_by(self, server: Server) -> bool:
        return server.accepts_writes

    @property
    def is_failing(self) -> bool:
        """Whether the instance runs, but no server acknowledges its writes."""
        return self.process.running and self.write_target is None

    @property
    def is_serving(self) -> bool:
        """Whether requests are currently acknowledged, or buffered without failing."""
        return self.write_target is not None or self.is_buffering

    @computed
    def success_share(self) -> float:
        """The share of the pool's requests that succeed; reads and writes are weighted by rate."""
        reads = self.reads
        if reads is None:
            return self._on_time_share()

        writes_per_s = self.spec.write_rate
        reads_per_s = reads.spec.write_rate
        served_per_s = writes_per_s * self._on_time_share() + reads_per_s * reads.success_share
        return served_per_s / (writes_per_s + reads_per_s)

    def _on_time_share(self) -> float:
        """Return the share of requests answered in time. Packet loss delays some replies."""
        if not self.is_serving:
            return 0.0
        server = self.reached_server
        if server is None:
            return 1.0

        in_time = on_time_share(self.end.route(server.process), self.spec.read_timeout)
        if self.buffer is not None or not self.spec.spreads_requests:
            return in_time

        served = sum(share for target, share in self.write_shares if self._is_served_by(target))
        return in_time * served

    @property
    def is_buffering(self) -> bool:
        """Whether requests are waiting in the buffer and none has failed yet."""
        return self.buffer is not None and self.buffer.is_buffering

    def _buffer_demand(self) -> Demand:
        if not self.process.running:
            return "halted"
        return "served" if self.write_target is not None else "unserved"

    @property
    def is_awaiting_reply(self) -> bool:
        """Whether the pool is waiting for a reply from an unresponsive server."""
        connection = self.connection
        if connection is None or not self.process.running:
            return False
        return connection.is_silent(self.end) or self._is_blocked_by(connection)

    def _is_blocked_by(self, connection: Connection) -> bool:
        """Return whether the server is running but blocks the pool's requests."""
        return connection.server.blocks_writes

    @property
    def reply_timeout_ns(self) -> int:
        """The timeout of the outstanding reply in ns, or 0 if none is running."""
        connection = self.connection
        if connection is None or not self.is_awaiting_reply or self._is_retry_futile():
            return 0

        spec = self.spec
        return connection.reply_timeout_ns(self.end, spec.answer_timeout_ns, spec.tcp_user_timeout)

    def _is_retry_futile(self) -> bool:
        """Return whether yet another timeout would only reconnect to the same blocked server."""
        if self.blocked_timeouts < MAX_FUTILE_TIMEOUTS:
            return False

        server = self.reached_server or self._find_hung_server()
        is_only_server = self.resolution.servers == (server,)
        return is_only_server and self._predict_best_attempt(self.resolution).succeeds

    def _find_hung_server(self) -> Server | None:
        """Return the connected server if its process hangs."""
        if self.connection is None:
            return None

        process = self.connection.server.process
        is_hung = process.alive and process.host.running and not process.running
        return self.connection.server if is_hung else None

    @property
    def repeats_retries(self) -> bool:
        """Whether each timeout leads, without any wait, to an equal connection that is blocked."""
        server = self.reached_server
        resolution = self.resolution
        if server is None or resolution.servers != (server,) or not server.blocks_writes:
            return False

        relay = resolution.relays[0] if resolution.relays else None
        is_equal = self.connection == Connection.open(server, relay, resolution.address)
        return is_equal and self._predict_attempt(resolution, 0) == Attempt(True, 0)

    @property
    def is_broken(self) -> bool:
        """Whether the pool has noticed that its connection is closed or has timed out."""
        connection = self.connection
        if connection is None or not self.process.running:
            return False
        return (
            self.stalled.due
            or connection.is_closed(self.end)
            or self._is_rejected
            or self._leaves_loading_server
        )

    # Leaving a server whose role has changed ---------------------------------------------------

    def _resolves_elsewhere(self) -> bool:
        """Return whether a new connection would go to another server."""
        return (
            self.process.running
            and self.server is not None
            and (self.server not in self.resolution.servers)
        )

    def _should_replace(self) -> bool:
        """Return whether replacing an expired connection would change anything.

        A connection that is in use is not replaced. If requests are pipelined, though, later
        requests get a new connection anyway.
        """
        is_pipelined = self.spec.pipeline > 1 and self.spec.workers != 1
        if not is_pipelined and self.is_awaiting_reply:
            return False
        return self._resolves_elsewhere() or self._would_reconnect_differ()

    def _would_reconnect_differ(self) -> bool:
        """Return whether a new connection could fail, or behave differently from this one."""
        server = self.reached_server
        if server is None:
            return False
        if not self._predict_best_attempt(self.resolution).succeeds:
            return True
        if not self._is_served_by(server):
            return any(map(self._is_served_by, self.resolution.servers))

        _, pool_count = self.place
        if self.spec.spreads_requests or pool_count > 1:
            return False  # its requests are already spread over all servers
        return not all(self._is_equivalent(server, other) for other in self.resolution.servers)

    def _is_equivalent(self, server: Server, other: Server) -> bool:
        """Return whether ``other`` accepts writes and shares its data set with ``server``."""
        return other is server or (other.accepts_writes and other in self.co_writers(server))

    @property
    def _is_rejected(self) -> bool:
        """Whether the pool drops its connection because of a read-only error.

        The connection is kept if every new connection would reach a read-only server too.
        """
        if not self.spec.leaves_on_read_only:
            return False

        server = self.reached_server
        if server is None or not server.read_only:
            return False
        if self._resolves_elsewhere():
            return True
        return any(not other.read_only for other in self.resolution.servers)

    @property
    def _leaves_loading_server(self) -> bool:
        """Whether the pool drops its connection to a server that is loading, for a better one."""
        if not self.spec.leaves_on_loading:
            return False

        server = self.reached_server
        if server is None or not server.is_loading:
            return False
        return self._resolves_elsewhere() or any(map(self._is_served_by, self.resolution.servers))

    def _is_switched(self) -> bool:
        """Return whether another master was announced. A request in progress still waits."""
        is_idle = self.reached_server is not None
        return is_idle and self.resolution.is_announced and self._resolves_elsewhere()

    def _on_switched(self, is_switched: bool) -> None:
        if is_switched:
            self.disconnect("switch-master")
            if self._should_connect():
                self._try_connect()

    def _replace(self) -> None:
        """Replace a connection that has reached its maximum lifetime."""
        self.disconnect("lifetime")
        self.retry.reschedule_ticks(Regular(self.kernel.now + 1, self.spec.retry_interval))

    # Bypassing an unresponsive server ----------------------------------------------------------

    def _has_other_outcome(self) -> bool:
        """Return whether a new connection is served, or now refused by the proxy without a wait."""
        if not self.is_awaiting_reply or not self._resolves_elsewhere():
            return False

        attempt = self._predict_best_attempt(self.resolution)
        is_proxied = self.connection is not None and self.connection.relay is not None
        if attempt.succeeds:
            return True

        is_refused_by_proxy = is_proxied and not attempt.takes_ns
        return is_refused_by_proxy and not self.has_free_slots

    def _try_new_connection(self) -> None:
        if self._predict_best_attempt(self.resolution).succeeds:
            self._open_new_connection()
        elif self.waiters is not None:
            self.has_free_slots = True
            retry_ns = self.spec.longest_retry_interval or self.spec.retry_interval
            every_ns = max(self.spec.request_interval_ns, retry_ns)
            self.waiters.opening.reschedule_ticks(Regular(self.kernel.now + every_ns, every_ns))

    def _open_new_connection(self) -> None:
        abandoned = self.connection
        self.disconnect("silent")
        self.abandoned = abandoned
        self.retry.reschedule_ticks(Regular(self.kernel.now + 1, self.spec.retry_interval))

    def _recovered_connection(self) -> Connection | None:
        """Return the abandoned connection if its server replies before the requests time out."""
        abandoned = self.abandoned
        if abandoned is None or self.waiters is None or self.waiters.timed_out.due:
            return None

        has_recovered = abandoned.is_responsive(self.end) and not self._is_blocked_by(abandoned)
        return abandoned if has_recovered else None

    def _switch_back(self, abandoned: Connection | None) -> None:
        """Switch back to the abandoned connections: most pools reuse connections in LIFO order."""
        if abandoned is not None:
            self.disconnect("given back")
            self.connection = abandoned
            self._record("connected", server=abandoned.server.address)

    # Connecting ------------------------------------------------------------------------------

    def _predict_attempt(self, resolution: Resolution, index: int) -> Attempt:
        """Return the outcome of connecting to one of the servers now."""
        server = resolution.servers[index]
        timeout_ns = self.spec.connect_timeout

        if not resolution.relays:
            attempt = self.end.attempt(server, resolution.checks_role, timeout_ns)
            silent_hosts_ns = resolution.silent_first * timeout_ns
            attempt = attempt._replace(takes_ns=attempt.takes_ns + silent_hosts_ns)
            if self.spec.client:
                attempt = attempt.include_login(server, timeout_ns)
            return attempt

        # A proxy connects with its own timeouts, but the client waits no longer than usual.
        relay = resolution.relays[index]
        proxy_end = End(relay.process, self.network)
        attempt = proxy_end.attempt(server, resolution.checks_role, relay.unreachable_ns)

        fails_at_once = not attempt.succeeds and not attempt.takes_ns
        if fails_at_once and not server.listening:
            attempt = Attempt(succeeds=False, takes_ns=relay.refusal_ns)
        if self.spec.client:
            attempt = attempt.include_login(server, relay.silence_ns)
        return Attempt(attempt.succeeds, min(attempt.takes_ns, timeout_ns))

    @computed
    def resolution(self) -> Resolution:
        """The resolver's current answer, unless an operator has configured a server."""
        return self.resolve() if self.bypass is None else Resolution((self.bypass,))

    @property
    def has_working_lookup(self) -> bool:
        """Whether a connection to the resolver's answer would serve the pool's requests."""
        resolution = self.resolve()
        attempts = (
            (server, self._predict_attempt(resolution, index))
            for index, server in enumerate(resolution.servers)
        )
        reached = [server for server, attempt in attempts if attempt.succeeds]
        return bool(reached) and all(map(self._is_served_by, reached))

    @computed
    def next_attempt(self) -> NextAttempt:
        """The outcome of a connection attempt that starts now; empty if no attempt is needed."""
        if self.connection is not None or not self.process.running:
            return NextAttempt()

        resolution = self.resolution
        close_counts = tuple(relay.close_count for relay in resolution.relays)
        return NextAttempt(self._predict_best_attempt(resolution), resolution, close_counts)

    def _predict_best_attempt(self, resolution: Resolution) -> Attempt:
        attempts = [
            self._predict_attempt(resolution, index) for index in range(len(resolution.servers))
        ]
        return max(attempts, default=Attempt(False, resolution.wait_ns))

    def _should_connect(self) -> bool:
        return self.next_attempt.attempt.succeeds

    def _try_connect(self) -> None:
        """Resolve the name, and connect to the first address."""
        resolution = self.resolution
        resolution.on_lookup()
        index = self._draw_server(resolution)
        attempt = self._predict_attempt(resolution, index)

        must_pass_silent_hosts = attempt.succeeds and attempt.takes_ns > 0
        if must_pass_silent_hosts and not self.waited_for_silent:
            self.waited_for_silent = True
            next_ns = self.kernel.now + attempt.takes_ns
            self.retry.reschedule_ticks(Regular(next_ns, self.spec.retry_interval))
        elif attempt.succeeds:
            self.waited_for_silent = False
            self.rivals = self._find_rivals(resolution, index)
            relay = resolution.relays[index] if resolution.relays else None
            self._connect(resolution.servers[index], relay, resolution.address)
        elif attempt.takes_ns:
            next_ns = self.kernel.now + attempt.takes_ns + self.spec.retry_interval
            self.retry.reschedule_ticks(Regular(next_ns, self.spec.retry_interval))

    def _draw_server(self, resolution: Resolution) -> int:
        """Draw the index of the server to try.

        Pools of one instance that connect at the same time are spread out, as by round robin.
        """
        number, pool_count = self.place
        stream_path = f"{self.process.path}/{self.store}"
        draw = self.kernel.stream(stream_path, "choice").uniform_at(self.attempts)
        if number:
            draw = (draw + number / pool_count) % 1.0
        self.attempts += 1

        if not resolution.shares:
            return int(draw * len(resolution.servers))

        for index, share in enumerate(resolution.shares):
            draw -= share
            if draw < 0:
                return index
        return len(resolution.servers) - 1

    def _find_rivals(self, resolution: Resolution, drawn: int) -> tuple[Server, ...]:
        rivals = []
        for index, server in enumerate(resolution.servers):
            if index == drawn:
                continue
            if resolution.shares and not resolution.shares[index]:
                continue
            if server.accepts_writes and self._predict_attempt(resolution, index).succeeds:
                rivals.append(server)
        return tuple(rivals)

    def _connect(self, server: Server, relay: Relay | None, address: Address | None) -> None:
        self.connection = Connection.open(server, relay, address)
        if self.attempts:
            self.start_lifetime(self.kernel.now)
        through = {} if relay is None else {"through": relay.process.path}
        self._record("connected", server=server.address, **through)

    def start_lifetime(self, connected_ns: int) -> None:
        """Schedule the expiry of a connection that was opened at ``connected_ns``."""
        if self.expiry_ticker is not None and self.spec.max_lifetime is not None:
            first_ns = connected_ns + self.spec.max_lifetime
            self.expiry_ticker.reschedule_ticks(Regular(first_ns, self.spec.max_lifetime))

    def _reschedule(self, prediction: NextAttempt) -> None:
        """Reschedule the retries. An attempt that gets no reply lasts until its timeout."""
        previous = self.expected
        self.expected = prediction
        attempt = prediction.attempt
        if not attempt.succeeds:
            self.waited_for_silent = False

        now = self.kernel.now
        grid = self.retry.grid
        started_ns = grid.last_tick_at_or_before(now)
        next_ns = grid.first_tick_after(now)

        # An attempt that is still in progress delays the next, unless they can run concurrently.
        if started_ns is not None and now < started_ns + previous.attempt.takes_ns:
            following_ns = self._next_attempt_at(previous, prediction, started_ns)
            if self.spec.concurrent_attempts == 1:
                next_ns = following_ns
            else:
                next_ns = min(next_ns, following_ns)

        if previous == NextAttempt():
            # The first request that finds no connection triggers an attempt.
            self.trying_since_ns = min(next_ns, now + self.spec.request_interval_ns)

        if attempt.succeeds or not attempt.takes_ns:
            trying_ns = next_ns - self.trying_since_ns
            self.retry.reschedule_ticks(self.spec.attempt_times(next_ns, trying_ns))
        else:
            cycle_ns = self.spec.next_attempt_ns(attempt.takes_ns)
            period_ns = max(self.spec.retry_interval, cycle_ns // self.spec.concurrent_attempts)
            self.retry.reschedule_ticks(Regular(next_ns, period_ns))

    def _next_attempt_at(
        self, previous: NextAttempt, prediction: NextAttempt, started_ns: int
    ) -> int:
        """Return when the current attempt succeeds, or else when the next one starts, in ns."""
        now = self.kernel.now
        if previous.was_closed_by_proxy:
            return now + self.spec.retry_interval

        takes_ns = previous.attempt.takes_ns
        resolution = prediction.resolution
        relays = previous.resolution.relays
        has_same_proxy = bool(relays) and relays == resolution.relays
        if has_same_proxy and prediction.attempt.takes_ns > takes_ns:
            # The server refused, then went silent: the proxy uses up its remaining retries.
            proxy_wait_ns = relays[0].silent_connect_ns(now - started_ns)
            takes_ns = min(proxy_wait_ns, self.spec.connect_timeout)

        times_out_ns = started_ns + takes_ns
        next_attempt_ns = started_ns + self.spec.next_attempt_ns(takes_ns)
        if prediction.attempt.takes_ns or not previous.resolution.has_same_destination(resolution):
            return next_attempt_ns

        # The destination answers again, so the attempt ends with its next retransmitted SYN.
        syn_times_ns: Iterable[int] = (started_ns + after_ns for after_ns in self.network.syns_ns)
        if resolution.relays and relays:
            # A proxy retries after its own, shorter timeout: about one SYN a second.
            syn_times_ns = range(started_ns, times_out_ns, NS_PER_S)

        reachable_ns = self._reachable_since_ns(resolution)
        arrivals_ns = (at_ns for at_ns in syn_times_ns if at_ns >= reachable_ns)
        arrives_ns = next(arrivals_ns, times_out_ns)
        if arrives_ns >= times_out_ns:
            return next_attempt_ns

        answered_ns = max(arrives_ns, now + 1)
        if prediction.attempt.succeeds:
            return answered_ns
        return answered_ns + self.spec.retry_interval

    def _reachable_since_ns(self, resolution: Resolution) -> int:
        """Return the time since which the destination has been reachable, in ns.

        A route reports a healed link slightly late, so this can be earlier than now.
        """
        if resolution.relays:
            next_hops = [relay.process for relay in resolution.relays]
        else:
            next_hops = [server.process for server in resolution.servers]

        now = self.kernel.now
        opened_ns = max((self.end.route(hop).opened_ns for hop in next_hops), default=now)
        return opened_ns if now - opened_ns <= NS_PER_S else now

    # Disconnecting -----------------------------------------------------------------------------

    def _on_broken(self, broken: bool) -> None:
        if broken and self.sleep is not None:
            self.sleep.wake()
            broken = self.is_broken  # The pool may be between two connections.
        if not broken:
            return

        is_rejected = self._is_rejected
        if self.stalled.due:
            if self._may_time_out_again():
                self.blocked_timeouts += 1
            self.disconnect("timeout")
        else:
            self.disconnect("read-only" if is_rejected else "closed")

        # While a pool was trying its idle connections, it has already opened new ones.
        workers = self.spec.workers
        self.waited_for_silent = workers is not None and workers < self.spec.min_idle

        if is_rejected and self.spec.pool_size == 1:
            self._await_blocked_request()

    def _may_time_out_again(self) -> bool:
        """Return whether the server would accept a new connection, and leave it waiting too."""
        if self.connection is None:
            return False
        if self._is_blocked_by(self.connection):
            return True
        return self.may_sleep and self._find_hung_server() is not None

    def _await_blocked_request(self) -> None:
        """Delay reconnecting until the old master of a swap has answered the blocked request."""
        held_ns = min(self.held_ns(self.spec.request_interval_ns), self.spec.answer_timeout_ns)
        if held_ns:
            next_ns = self.kernel.now + held_ns
            self.retry.reschedule_ticks(Regular(next_ns, self.spec.retry_interval))

    def _on_silence(self, reply_timeout_ns: int) -> None:
        if not reply_timeout_ns:
            self.stalled.disarm()
            return

        self.has_free_slots = False
        silence = Silence.of(self.spec, reply_timeout_ns, self._predict_proxy_wait_ns())
        if self._can_sleep():
            self.stalled.disarm()
            self.sleep = RetrySleep(self, silence, MAX_FUTILE_TIMEOUTS - self.blocked_timeouts)
        else:
            self.start_timeout(silence, self.kernel.now)

    def _can_sleep(self) -> bool:
        """Return whether retries can be skipped. A buffer would be flushed before `wake`."""
        is_allowed = self.may_sleep and self.sleep is None and self.buffer is None
        is_retrying = 0 < self.blocked_timeouts < MAX_FUTILE_TIMEOUTS and self.abandoned is None
        return is_allowed and is_retrying and self.repeats_retries

    def start_timeout(self, silence: Silence, since_ns: int) -> None:
        """Start the timeout of the requests that have had no reply since ``since_ns``."""
        self.stalled.arm(since_ns + silence.ends_ns)
        if self.waiters is not None:
            self.waiters.start(silence, since_ns)

    def _predict_proxy_wait_ns(self) -> int:
        """Return when the proxy closes a new connection to the silent server; 0 if it does not."""
        connection = self.connection
        if connection is None or connection.relay is None:
            return 0

        same_route = Resolution(servers=(connection.server,), relays=(connection.relay,))
        attempt = self._predict_attempt(same_route, 0)
        return 0 if attempt.succeeds else attempt.takes_ns

    def _is_unblocked(self) -> bool:
        return bool(self.blocked_timeouts) and self.write_target is not None

    def _on_unblocked(self, is_unblocked: bool) -> None:
        if is_unblocked:
            self.blocked_timeouts = 0

    def disconnect(self, reason: str) -> None:
        """Drop the connection, and look up the master again after the retry interval."""
        self.stalled.disarm()
        self.abandoned = None
        if self.connection is not None:
            self._record("disconnected", server=self.connection.server.address, reason=reason)
        self.connection = None

        next_ns = self.kernel.now + self.spec.first_retry_ns(reason)
        self.retry.reschedule_ticks(Regular(next_ns, self.spec.retry_interval))

    def settle(
        self, server: Server, relay: Relay | None = None, address: Address | None = None
    ) -> None:
        """Initialise the pool as already connected, for the steady state."""
        self._connect(server, relay, address)

    def _record(self, event: str, **fields: object) -> None:
        self.process.record(event, **fields)


class ReadPool(Pool):
    """A pool of connections to a replica.

    Any reply counts as a success. ``spec.write_rate`` holds the read rate.
    """

    @property
    def is_serving(self) -> bool:
        """Whether reads are answered."""
        server = self.reached_server
        return server is not None and self._is_served_by(server)

    def _is_served_by(self, server: Server) -> bool:
        return server.answers_reads

    def _is_equivalent(self, server: Server, other: Server) -> bool:
        return other.answers_reads

    def _is_blocked_by(self, connection: Connection) -> bool:
        return False

    def _record(self, event: str, **fields: object) -> None:
        super()._record(event, **fields, purpose="reads")
