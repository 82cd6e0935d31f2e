"""A pool of persistent connections from one instance to the master of a data store.

Modelled as one connection with a write rate. A pool looks the name up only when it has no
connection. An error reply (READONLY, LOADING, NOREPLICAS; MySQL's read_only) leaves the connection
open. So the pool stays with a demoted master until CLIENT KILL, a crash or an operator breaks the
connection, or one of its own ways out does: ``max-lifetime`` and ``leaves-on-read-only``.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Final

from sengu.models.application.buffer import Buffer, Need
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
from sengu.sim.network import Network
from sengu.sim.state import Entity, computed, hidden, state
from sengu.sim.ticker import Ticker
from sengu.sim.watch import Watch

NOTICED_SHARE: Final = 0.001
"""Fewer late answers than one in a thousand are left out (an assumption)."""


class Pool(Entity):
    """The connection pool of one application instance to one data store.

    ``connection`` stands for all that it has; None while it has none.

    ``left``: those on which requests still wait for a silent server, while others have new ones.
    ``reads``: the pool by which the same instance reads from replicas, if it does.
    ``awaits_slots``: in a cluster, no request goes on before the client has the map of slots.
    ``held_ns``: how long its store holds back a request that came just before a planned swap.
    """

    store: Final[str]
    process: Final[Process]
    spec: Final[StoreUseSpec]
    network: Final[Network]
    resolve: Final[Callable[[], Resolution]]
    stalled: Final[Alarm]
    retry: Final[Ticker]
    buffer: Final[Buffer | None]
    crowd: Final[WaitingRequests | None]
    end: Final[End]
    place: Final[tuple[int, int]]
    connection: Connection | None = state(None)
    reads: Pool | None = state(None)
    left: Connection | None = state(None)
    awaits_slots: bool = state(False)
    attempts: int = hidden(0)
    trying_since_ns: int = hidden(0)
    ageing: Ticker | None = hidden(None)
    held_ns: Callable[[int], int] = hidden(lambda every_ns: 0)
    alike: Callable[[Server], tuple[Server, ...]] = state(lambda server: (server,))
    expected: NextAttempt = hidden(NextAttempt())
    passed_silent: bool = hidden(False)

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
        """``place``: which of how many pools it is that its instance has for that store."""
        number, _ = self.place = place
        part = f".{number + 1}" if number else ""
        super().__init__(kernel, f"{process.path}/{store}{part}")
        self.store = store
        self.process = process
        self.spec = spec
        self.network = network
        self.resolve = resolve
        self.end = End(process, network)
        self.stalled = Alarm(kernel, f"{self.path}/read-timeout")
        phase_ns = kernel.stream(self.path, "retry").between(0, spec.retry_interval)
        grid = Regular(phase_ns, spec.retry_interval)
        self.retry = Ticker(kernel, f"{self.path}/retry", grid, self._worth_trying, self._try)
        self.buffer = (
            Buffer(kernel, self.path, spec.buffer, spec.write_rate, self._need)
            if spec.buffer is not None
            else None
        )
        if spec.max_lifetime is not None:
            age_ns = kernel.stream(self.path, "age").between(0, spec.max_lifetime)
            name, ages = f"{self.path}/lifetime", Regular(age_ns, spec.max_lifetime)
            self.ageing = Ticker(kernel, name, ages, self._outlived, self._replace)
        self.crowd = (
            WaitingRequests(kernel, self.path, self._served_elsewhere, self._open_another)
            if spec.pool_size > 1
            else None
        )
        if self.crowd is not None:
            Watch(kernel, f"{self.path}/return", self._return_to, self._return, None)
        Watch(kernel, f"{self.path}/outlook", lambda: self.outlook, self._pace, NextAttempt())
        Watch(kernel, f"{self.path}/broken", lambda: self.broken, self._break, initial=False)
        Watch(kernel, f"{self.path}/silence", lambda: self.patience_ns, self._silence, initial=0)

    # What its users and the meters see ---------------------------------------------------------

    @property
    def server(self) -> Server | None:
        """The server to which its connections lead, None while it has none."""
        return self.connection.server if self.connection is not None else None

    @computed
    def writes_to(self) -> Server | None:
        """The server that acknowledges its writes now, or None."""
        server = self.attempts_at
        return server if server is not None and server.accepts_writes else None

    @computed
    def attempts_at(self) -> Server | None:
        """The server that its writes reach now, acknowledged or not, or None."""
        connection = self.connection
        if connection is None or not self.process.running or self.awaits_slots:
            return None
        return connection.server if connection.answered(self.end) else None

    @computed
    def write_shares(self) -> tuple[tuple[Server, float], ...]:
        """The servers that its writes reach now, each with its share of them.

        With ``spreads_requests`` they go to all servers that the name or the proxy leads to.
        An instance with several pools for a store is spread by them already.
        """
        server, spreads = self.attempts_at, self.spec.spreads_requests and self.place[1] == 1
        if server is None:
            return ()
        servers = self.resolution.servers if spreads else ()
        if len(servers) < 2 or server not in servers:
            return ((server, 1.0),)
        shares = self.resolution.shares or (1 / len(servers),) * len(servers)
        return tuple(
            (servers[place], share)
            for place, share in enumerate(shares)
            if self._attempt(self.resolution, place).succeeds
        )

    def offered_per_s(self, server: Server) -> float:
        """Return the rate at which its writes reach a server, acknowledged or not."""
        shares = (share for reached, share in self.write_shares if reached is server)
        return self.spec.write_rate * sum(shares)

    def _served_by(self, server: Server) -> bool:
        return server.accepts_writes

    @property
    def serves(self) -> bool:
        """Whether a request does not fail now: it is acknowledged, or still waits in the buffer."""
        return self.writes_to is not None or self.holds_back

    @computed
    def success_share(self) -> float:
        """The share of its requests that succeed, reads and writes by their rates."""
        reads = self.reads
        if reads is None:
            return self._in_time()
        writes_per_s, reads_per_s = self.spec.write_rate, reads.spec.write_rate
        served_per_s = writes_per_s * self._in_time() + reads_per_s * reads.success_share
        return served_per_s / (writes_per_s + reads_per_s)

    def _in_time(self) -> float:
        """Return the share that is answered in time: lost packets make some answers late."""
        if not self.serves:
            return 0.0
        server = self.attempts_at
        if server is None:
            return 1.0
        p_late = self.end.route(server.process).p_late(to_seconds(self.spec.read_timeout))
        in_time = 1.0 - p_late if p_late >= NOTICED_SHARE else 1.0
        if self.buffer is not None or not self.spec.spreads_requests:
            return in_time
        return in_time * sum(share for at, share in self.write_shares if self._served_by(at))

    @property
    def holds_back(self) -> bool:
        """Whether requests wait in the buffer, and none of them fails yet."""
        return self.buffer is not None and self.buffer.holds

    def _need(self) -> Need:
        if not self.process.running:
            return "still"
        return "served" if self.writes_to is not None else "unserved"

    @property
    def silent(self) -> bool:
        """Whether it waits for an answer that does not come."""
        connection = self.connection
        if connection is None or not self.process.running:
            return False
        return connection.silent(self.end) or self._held_by(connection)

    def _held_by(self, connection: Connection) -> bool:
        """Whether the server lets its requests wait though it runs."""
        return connection.server.holds_writes

    @property
    def patience_ns(self) -> int:
        """How long it waits for the answer that does not come, ns; 0 if it does."""
        connection, spec = self.connection, self.spec
        if connection is None or not self.silent:
            return 0
        return connection.patience_ns(self.end, spec.answer_timeout_ns, spec.tcp_user_timeout)

    @property
    def broken(self) -> bool:
        """Whether it has noticed that its connection is gone: closed, or no answer in time."""
        connection = self.connection
        if connection is None or not self.process.running:
            return False
        return self.stalled.due or connection.closed(self.end) or self._turned_away

    # Ways out of a server that has changed its role ----------------------------------------------

    def _leads_elsewhere(self) -> bool:
        """Whether a new connection would not lead to the same server."""
        return (
            self.process.running
            and self.server is not None
            and (self.server not in self.resolution.servers)
        )

    def _outlived(self) -> bool:
        """Whether replacing a connection would change anything; one that is in use stays.

        Where requests share connections, the next ones get a new one all the same.
        """
        shared = self.spec.pipeline > 1 and self.spec.workers != 1
        return (shared or not self.silent) and (self._leads_elsewhere() or self._differs_anew())

    def _differs_anew(self) -> bool:
        """Whether a new connection would be refused, or be served where this one is not."""
        server = self.attempts_at
        if server is None:
            return False
        if not self._best_attempt(self.resolution).succeeds:
            return True
        if not self._served_by(server):
            return any(map(self._served_by, self.resolution.servers))
        if self.spec.spreads_requests or self.place[1] > 1:
            return False  # its requests are already spread over all servers
        return not all(self._is_equivalent(server, other) for other in self.resolution.servers)

    def _is_equivalent(self, server: Server, other: Server) -> bool:
        """Return whether ``other`` would accept the writes into the same data as ``server``."""
        return other is server or (other.accepts_writes and other in self.alike(server))

    @property
    def _turned_away(self) -> bool:
        """Whether it leaves a server that says it is read-only.

        If all new connections lead to such servers, too, it would be back with nothing changed.
        """
        server = self.attempts_at if self.spec.leaves_on_read_only else None
        if server is None or not server.read_only:
            return False
        return self._leads_elsewhere() or any(not one.read_only for one in self.resolution.servers)

    def _replace(self) -> None:
        """Open a new connection in place of one that is too old."""
        self.disconnect("lifetime")
        self.retry.regrid(Regular(self.kernel.now + 1, self.spec.retry_interval))

    # Ways around a server that is silent ---------------------------------------------------------

    def _served_elsewhere(self) -> bool:
        """Whether a request that gets a new connection is served, while others wait in vain."""
        if not self.silent or not self._leads_elsewhere():
            return False
        return self._best_attempt(self.resolution).succeeds

    def _open_another(self) -> None:
        left = self.connection
        self.disconnect("silent")
        self.left = left
        self.retry.regrid(Regular(self.kernel.now + 1, self.spec.retry_interval))

    def _return_to(self) -> Connection | None:
        """Those that were left, if the server answers before the requests on them give up."""
        left, crowd = self.left, self.crowd
        if left is None or crowd is None or crowd.gone.due or not left.answered(self.end):
            return None
        if self._held_by(left):
            return None
        return left

    def _return(self, left: Connection | None) -> None:
        """Use them again: most pools take the connection first that was given back last."""
        if left is not None:
            self.disconnect("given back")
            self.connection = left
            self._record("connected", server=left.server.address)

    # Connecting ------------------------------------------------------------------------------

    def _attempt(self, resolution: Resolution, place: int) -> Attempt:
        """Return the outcome of connecting to one of the servers now."""
        server, timeout_ns = resolution.servers[place], self.spec.connect_timeout
        if not resolution.relays:
            found = self.end.attempt(server, resolution.checks_role, timeout_ns)
            found = found._replace(takes_ns=found.takes_ns + resolution.silent_first * timeout_ns)
            return found.logged_in(server, timeout_ns) if self.spec.client else found
        relay = resolution.relays[place]
        behind = End(relay.process, self.network)
        found = behind.attempt(server, resolution.checks_role, relay.unreachable_ns)
        if not found.succeeds and not found.takes_ns and not server.listening:
            found = Attempt(False, relay.refusal_ns)
        found = found.logged_in(server, relay.silence_ns) if self.spec.client else found
        return Attempt(found.succeeds, min(found.takes_ns, timeout_ns))

    @computed
    def resolution(self) -> Resolution:
        """The resolver's current answer."""
        return self.resolve()

    @computed
    def outlook(self) -> NextAttempt:
        """The outcome of a connection attempt that begins now; empty if none is needed."""
        if self.connection is not None or not self.process.running:
            return NextAttempt()
        resolution = self.resolution
        closings = tuple(relay.closings for relay in resolution.relays)
        return NextAttempt(self._best_attempt(resolution), resolution, closings)

    def _best_attempt(self, resolution: Resolution) -> Attempt:
        found = [self._attempt(resolution, place) for place in range(len(resolution.servers))]
        return max(found, default=Attempt(False, resolution.wait_ns))

    def _worth_trying(self) -> bool:
        return self.outlook.attempt.succeeds

    def _try(self) -> None:
        """Resolve, take the first address, connect."""
        resolution = self.resolution
        place = self._first_of(resolution)
        attempt = self._attempt(resolution, place)
        if attempt.succeeds and attempt.takes_ns and not self.passed_silent:
            self.passed_silent = True
            next_ns = self.kernel.now + attempt.takes_ns
            self.retry.regrid(Regular(next_ns, self.spec.retry_interval))
        elif attempt.succeeds:
            self.passed_silent = False
            relay = resolution.relays[place] if resolution.relays else None
            self._connect(resolution.servers[place], relay, resolution.address)
        elif attempt.takes_ns:
            next_ns = self.kernel.now + attempt.takes_ns + self.spec.retry_interval
            self.retry.regrid(Regular(next_ns, self.spec.retry_interval))

    def _first_of(self, resolution: Resolution) -> int:
        """Draw the place of the server that is tried.

        Pools of one instance that connect together are spread, as a proxy takes turns.
        """
        number, pools = self.place
        lots = f"{self.process.path}/{self.store}"
        draw = self.kernel.stream(lots, "choice").uniform_at(self.attempts)
        draw = (draw + number / pools) % 1.0 if number else draw
        self.attempts += 1
        count = len(resolution.servers)
        for place, share in enumerate(resolution.shares):
            draw -= share
            if draw < 0:
                return place
        return count - 1 if resolution.shares else int(draw * count)

    def _connect(self, server: Server, relay: Relay | None, address: Address | None) -> None:
        self.connection = Connection.opened(server, relay, address)
        if self.ageing is not None and self.spec.max_lifetime is not None and self.attempts:
            first_ns = self.kernel.now + self.spec.max_lifetime
            self.ageing.regrid(Regular(first_ns, self.spec.max_lifetime))
        through = {} if relay is None else {"through": relay.process.path}
        self._record("connected", server=server.address, **through)

    def _pace(self, outlook: NextAttempt) -> None:
        """Try as often as attempts allow: one that ends in silence lasts until it times out."""
        before, self.expected = self.expected, outlook
        self.passed_silent = self.passed_silent and outlook.attempt.succeeds
        now, grid = self.kernel.now, self.retry.grid
        begun_ns, next_ns = grid.until(now), grid.after(now)
        if begun_ns is not None and now < begun_ns + before.attempt.takes_ns:
            again_ns = self._next_after(before, outlook, begun_ns)
            next_ns = again_ns if self.spec.attempts_at_once == 1 else min(next_ns, again_ns)
        if before == NextAttempt():
            # The first request that finds no connection makes it try.
            self.trying_since_ns = min(next_ns, now + self.spec.request_interval_ns)
        if outlook.attempt.succeeds or not outlook.attempt.takes_ns:
            self.retry.regrid(self.spec.attempts(next_ns, next_ns - self.trying_since_ns))
        else:
            turn_ns = self.spec.next_attempt_ns(outlook.attempt.takes_ns)
            period_ns = max(self.spec.retry_interval, turn_ns // self.spec.attempts_at_once)
            self.retry.regrid(Regular(next_ns, period_ns))

    def _next_after(self, before: NextAttempt, outlook: NextAttempt, begun_ns: int) -> int:
        """Return when the next attempt begins, or the one that is under way gets through, ns."""
        now, retry_ns = self.kernel.now, self.spec.retry_interval
        if before.closed_since:
            return now + retry_ns
        takes_ns, way = before.attempt.takes_ns, outlook.resolution
        relays = before.resolution.relays
        if relays and relays == way.relays and outlook.attempt.takes_ns > takes_ns:
            # The server refused, and is silent now: the proxy goes on with the tries that are left.
            takes_ns = min(relays[0].silenced_ns(now - begun_ns), self.spec.connect_timeout)
        times_out_ns = begun_ns + takes_ns
        given_up_ns = begun_ns + self.spec.next_attempt_ns(takes_ns)
        if outlook.attempt.takes_ns or not before.resolution.same_destination(way):
            return given_up_ns
        tries: Iterable[int] = (begun_ns + after_ns for after_ns in self.network.syns_ns)
        if way.relays and relays:
            # A proxy begins anew after its own, shorter time-out: a SYN about every second.
            tries = range(begun_ns, times_out_ns, NS_PER_S)
        heard_ns = next((at_ns for at_ns in tries if at_ns >= self._open_since(way)), times_out_ns)
        if heard_ns >= times_out_ns:
            return given_up_ns
        return max(heard_ns, now + 1) + (0 if outlook.attempt.succeeds else retry_ns)

    def _open_since(self, way: Resolution) -> int:
        """Return since when packets get through, ns; routes report a healed link a bit late."""
        now = self.kernel.now
        near = [one.process for one in way.relays] or [one.process for one in way.servers]
        opened_ns = max((self.end.route(one).opened_ns for one in near), default=now)
        return opened_ns if now - opened_ns <= NS_PER_S else now

    # Losing it -------------------------------------------------------------------------------

    def _break(self, broken: bool) -> None:
        if broken:
            reason = "read-only" if self._turned_away else "closed"
            self.disconnect("timeout" if self.stalled.due else reason)
            # A pool that had connections left to try has opened new ones in the meantime.
            self.passed_silent = (self.spec.workers or self.spec.min_idle) < self.spec.min_idle
            if reason == "read-only" and self.spec.pool_size == 1:
                self._wait_for_the_last()

    def _wait_for_the_last(self) -> None:
        """Stay with a master that was swapped until it answers the request that it holds back."""
        held_ns = min(self.held_ns(self.spec.request_interval_ns), self.spec.answer_timeout_ns)
        if held_ns:
            self.retry.regrid(Regular(self.kernel.now + held_ns, self.spec.retry_interval))

    def _silence(self, patience_ns: int) -> None:
        if patience_ns:
            silence = Silence.of(self.spec, patience_ns)
            self.stalled.arm(self.kernel.now + silence.ends_ns)
            if self.crowd is not None:
                self.crowd.gather(silence)
        else:
            self.stalled.disarm()

    def disconnect(self, reason: str) -> None:
        """Drop the connection and look for the master again after the retry interval."""
        self.stalled.disarm()
        self.left = None
        if self.connection is not None:
            self._record("disconnected", server=self.connection.server.address, reason=reason)
        self.connection = None
        next_ns = self.kernel.now + self.spec.first_retry_ns(reason)
        self.retry.regrid(Regular(next_ns, self.spec.retry_interval))

    def settle(
        self, server: Server, relay: Relay | None = None, address: Address | None = None
    ) -> None:
        """Start connected, as in the steady state."""
        self._connect(server, relay, address)

    def _record(self, event: str, **fields: object) -> None:
        self.process.record(event, **fields)


class ReadPool(Pool):
    """Connections to a replica: an answer is enough, and its rate is that of the reads."""

    @property
    def serves(self) -> bool:
        """Whether a read is answered."""
        server = self.attempts_at
        return server is not None and self._served_by(server)

    def _served_by(self, server: Server) -> bool:
        return server.answers_reads

    def _is_equivalent(self, server: Server, other: Server) -> bool:
        return other.answers_reads

    def _held_by(self, connection: Connection) -> bool:
        return False

    def _record(self, event: str, **fields: object) -> None:
        super()._record(event, **fields, purpose="reads")
