"""consul-template on one host: blocking queries, rendering, and a command that blocks its loop.

Model card: ``docs/models/consul_template.md``. Source: hashicorp/consul-template, v0.10.0 and
v0.39.1. Each dependency of the template (nodes, services, and the instances of each service) is a
separate query. So the failure of a host renders the file twice: the first answer starts the
command, and the other answers, which arrive at the same time, wait until it has ended.
"""

from collections.abc import Callable, Mapping
from functools import lru_cache, partial
from typing import Any, Final, Literal, NamedTuple

from sengu.models.base.hosts.process import Process
from sengu.models.consul_template.order import Ranking, rank_nodes, reorder
from sengu.models.consul_template.spec import ConsulTemplateSpec
from sengu.models.consul_template.template import (
    CatalogueView,
    Command,
    Entries,
    Line,
    Services,
    Write,
    render,
)
from sengu.models.consul_template.timing import ATTEMPTS, RETRY_NS, Quiescence, backoff_ns
from sengu.sim.clock import NS_PER_MS, NS_PER_S
from sengu.sim.grid import Regular
from sengu.sim.state import Entity, computed, hidden, state
from sengu.sim.ticker import Ticker
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

COMMAND_TIMEOUT_NS: Final = 30 * NS_PER_S
# The minimum time between two fetches of a query in v0.39.1.
_REFETCH_NS: Final = 100 * NS_PER_MS
_REFETCH_SPREAD_NS: Final = 20 * NS_PER_MS
# The exit code after a runner error: the command fails or times out or, in v0.39.1, the last retry
# fails (``ExitCodeRunnerError`` in ``cli.go``).
_RUNNER_ERROR: Final = {"0.10": 15, "0.39": 14}

Phase = Literal["asking", "retrying"]


class Queries(NamedTuple):
    """The blocking queries of a running process, and the current result of each."""

    query_state: Literal["off", "answered", "error", "silent", "stale"]
    incarnation: int = 0
    current: Mapping[str, Entries] = frozendict()


NODES: Final = "nodes"
SERVICES: Final = "services"
_NOTHING_FETCHED: Final[Mapping[str, int]] = frozendict()


# All hosts of a world make the same queries at nearly the same time.
@lru_cache(maxsize=256)
def _query_results(nodes: Entries, services: Services) -> Mapping[str, Entries]:
    """Return the result of each query, by its name."""
    results: dict[str, Entries] = {
        NODES: nodes,
        SERVICES: tuple((name, "") for name, _ in services),
    }
    for name, instances in services:
        results[f"service/{name}"] = instances
    return frozendict(results)


@lru_cache(maxsize=256)
def _list_queries(services: Entries) -> tuple[tuple[str, str], ...]:
    """Return (service name, query name) for each listed service."""
    return tuple((name, f"service/{name}") for name, _ in services)


class ConsulTemplate(Entity):
    """The consul-template program.

    Attributes:
        results: The last result of each query, by its name.
        in_flight: The queries whose reply is in flight.
        token: The token of its open queries (``CatalogueView.start_query``).
        command_running: Whether the command is running.
        render_pending: Whether new data arrived while the command was running.
        rewrites: The number of file writes since the start of the run.
    """

    process: Final[Process]
    spec: Final[ConsulTemplateSpec]
    datacenter: Final[str]
    view: Final[CatalogueView]
    write: Final[Write]
    command: Final[Command]
    retry: Final[Ticker]
    quiescence: Final[Quiescence | None]
    rendering: Final[Timer]
    timeout: Final[Timer]
    phase: Phase = state("asking")
    results: dict[str, Entries] = hidden({})
    ranking: Ranking = state(frozendict())
    token: int = state(0)
    in_flight: frozenset[str] = hidden(frozenset())
    rewrites: int = hidden(0)
    command_running: bool = hidden(False)
    render_pending: bool = hidden(False)
    attempts: int = hidden(0)
    query_round: int = hidden(0)
    fetched_ns: Mapping[str, int] = hidden(_NOTHING_FETCHED)
    deferred: tuple[Callable[[], object], ...] = hidden(())

    def __init__(
        self,
        process: Process,
        spec: ConsulTemplateSpec,
        datacenter: str,
        view: CatalogueView,
        write: Write,
        command: Command,
        ranking: Ranking | None = None,
    ) -> None:
        kernel = process.kernel
        super().__init__(kernel, f"{process.path}/runner")
        self.process = process
        self.spec = spec
        self.datacenter = datacenter
        self.view = view
        self.results = {}
        self.write = write
        self.command = command
        self.ranking = ranking or frozendict()

        self.quiescence = Quiescence(spec.wait, spec.version) if spec.wait is not None else None
        self.rendering = Timer(kernel, self.path)
        self.timeout = Timer(kernel, self.path)

        process.program = self
        self.token = view.start_query()

        self.retry = Ticker(
            kernel,
            f"{self.path}/retry",
            Regular(0, RETRY_NS),
            self._should_retry,
            self._restart_queries,
        )
        Watch(
            kernel,
            f"{self.path}/queries",
            self._queries,
            self._on_queries_change,
            initial=Queries("off"),
        )

    # Queries ---------------------------------------------------------------------------------

    @computed
    def _current_results(self) -> Mapping[str, Entries]:
        """The current result of each query, by its name."""
        return _query_results(self.view.nodes(), self.view.services())

    def _queries(self) -> Queries:
        if not self.process.running or self.phase != "asking":
            return Queries("off")

        query_state = self.view.query_state(self.token)
        if query_state != "answered":
            return Queries(query_state)
        return Queries(query_state, self.process.incarnation, self._current_results)

    def _on_queries_change(self, queries: Queries) -> None:
        if queries.query_state == "answered":
            self.attempts = 0
            self.token = self.view.start_query()

            results = self.results
            in_flight = self.in_flight
            changed = [
                name
                for name, value in queries.current.items()
                if name not in in_flight and results.get(name) != value
            ]
            if changed:
                self._fetch(changed)
        elif queries.query_state == "stale":
            # Any response resets the retry counter, even one that is too old to use (``successCh``
            # in ``watch/view.go``). So the backoff does not grow while Consul has no leader.
            self.attempts = 0
        elif queries.query_state == "error":
            # In reality, a query that is open when Consul loses its leader may take up to a minute
            # to fail.
            self.process.record("query-failed")
            self.in_flight = frozenset()
            self.query_round += 1
            self._retry_later()

    def _fetch(self, names: list[str]) -> None:
        """Schedule the answers of some queries, which arrive in sequence after a common delay."""
        self.in_flight = self.in_flight.union(names)
        query_round = self.query_round

        stream = self.kernel.stream(self.path, "fetch")
        drawn_ns = self.spec.fetch_delay.sample_ns(stream)
        arrival_ns = self.kernel.now + round(drawn_ns * self.process.host.slow_factor)

        # v0.39.1 leaves a minimum time between two fetches of the same query.
        last_ns = self.fetched_ns
        by_arrival: dict[int, list[str]] = {}
        for name in names:
            at_ns = arrival_ns
            if self.spec.version != "0.10" and name in last_ns:
                gap_ns = _REFETCH_NS + stream.between(0, _REFETCH_SPREAD_NS)
                at_ns = max(at_ns, last_ns[name] + gap_ns)
            by_arrival.setdefault(at_ns, []).append(name)

        for at_ns, group in by_arrival.items():
            receive = partial(self._receive_all, tuple(group), query_round)
            self._schedule(Timer(self.kernel, self.path), at_ns, receive)

    def _receive_all(self, names: tuple[str, ...], query_round: int) -> None:
        for name in names:
            # An answer may start a command that makes the program exit.
            if self.process.alive:
                self._receive(name, query_round)

    def _receive(self, name: str, query_round: int) -> None:
        if query_round != self.query_round:
            return
        self.in_flight = self.in_flight.difference((name,))
        if self.view.query_state(self.token) != "answered":
            return

        # The next query starts as soon as the answer arrives.
        self.token = self.view.start_query()
        current = self._current_results
        if self.spec.version != "0.10":
            self.fetched_ns = {**self.fetched_ns, name: self.kernel.now}

        results = self.results
        if name in current and results.get(name) != current[name]:
            for removed in results.keys() - current.keys():
                del results[removed]
            results[name] = current[name]
            self._on_data()

    # Errors ----------------------------------------------------------------------------------

    def _retry_later(self) -> None:
        self.phase = "retrying"
        now = self.kernel.now
        if self.spec.version == "0.10":
            self.retry.reschedule_ticks(Regular(now + RETRY_NS, RETRY_NS))
        elif self.attempts == ATTEMPTS:
            self._exit("consul")
        else:
            retry = Timer(self.kernel, self.path)
            self._schedule(retry, now + backoff_ns(self.attempts), self._back_off)
            self.attempts += 1

    def _should_retry(self) -> bool:
        return (
            self.spec.version == "0.10"
            and self.phase == "retrying"
            and self.process.running
            and self._new_query_state() != "error"
        )

    def _new_query_state(self) -> str:
        return self.view.query_state(self.view.start_query())

    def _restart_queries(self) -> None:
        self.phase = "asking"
        self.token = self.view.start_query()

    def _back_off(self) -> None:
        if self.phase != "retrying":
            return
        if self._new_query_state() == "error":
            self._retry_later()
        else:
            self._restart_queries()

    # Rendering -------------------------------------------------------------------------------

    def _on_data(self) -> None:
        if self.quiescence is None:
            self._render()
        else:
            due_ns = self.quiescence.due_ns(self.kernel.now)
            self._schedule(self.rendering, due_ns, self._render)

    def _render(self) -> None:
        """Write the file if it has changed, and run the command. Defer while a command runs."""
        self.rendering.clear()
        if self.command_running:
            self.render_pending = True
            return

        lines = self._render_lines()
        if lines is None:
            return

        if self.quiescence is not None:
            self.quiescence.mark_rendered(self.kernel.now)
        has_changed = self.write(lines)
        if has_changed:
            self.rewrites += 1
            self.process.record("rendered")
            self._run_command()

    def _render_lines(self) -> tuple[Line, ...] | None:
        """Render the last results; return None until every query has one."""
        results = self.results
        nodes = results.get(NODES)
        listed = results.get(SERVICES)
        if nodes is None or listed is None:
            return None

        services = []
        for name, query in _list_queries(listed):
            instances = results.get(query)
            if instances is None:
                return None
            services.append((name, instances))

        ranked = reorder(tuple(services), self.ranking)
        return render(nodes, ranked, self.datacenter)

    def current_lines(self) -> tuple[Line, ...]:
        """Render the current catalogue."""
        services = reorder(self.view.services(), self.ranking)
        return render(self.view.nodes(), services, self.datacenter)

    def _run_command(self) -> None:
        self.command_running = True
        incarnation = self.process.incarnation
        number = self.rewrites

        def on_exit(code: int) -> None:
            if self._is_awaiting_command(incarnation, number):
                self._run_or_defer(lambda: self._on_command_exit(code))

        def on_timeout() -> None:
            if self._is_awaiting_command(incarnation, number):
                self._exit("command-timeout")

        self._schedule(self.timeout, self.kernel.now + COMMAND_TIMEOUT_NS, on_timeout)
        self.command(on_exit)

    def _is_awaiting_command(self, incarnation: int, number: int) -> bool:
        """Return whether the program is still waiting for this run of the command."""
        alive = self.process.alive and self.process.incarnation == incarnation
        return alive and self.command_running and self.rewrites == number

    def _on_command_exit(self, code: int) -> None:
        self.command_running = False
        self.timeout.clear()
        if code:
            self._exit("command-failed")
        elif self.render_pending:
            self.render_pending = False
            self._render()

    def _exit(self, reason: str) -> None:
        """Exit after a fatal error. A supervisor, if any, restarts the program."""
        self.process.record("exit", reason=reason, code=_RUNNER_ERROR[self.spec.version])
        self.process.kill()

    # Process lifecycle -----------------------------------------------------------------------

    def settle(self) -> None:
        """Enter the steady state: store all results and write the file, but skip the command."""
        self._reset()
        self.results = dict(self._current_results)
        self.write(self.current_lines())

    def reshuffle(self) -> bool:
        """Draw a shuffled order again, and skip the command; return whether the file changed."""
        if self.spec.order != "shuffled":
            return False

        self.ranking = rank_nodes("shuffled", self.ranking, self.kernel, self.process.host.name)
        lines = self._render_lines()
        if lines is None:
            return False
        return self.write(lines)

    def on_start(self) -> None:
        """Start all queries. Nothing is rendered until each has been answered."""
        self._reset()
        if self.quiescence is not None:
            self.quiescence.mark_rendered(self.kernel.now)

    def on_stop(self) -> None:
        """Drop all state. The file remains."""
        self._reset()

    def on_resume(self, paused_ns: int) -> None:
        """Run the calls that were deferred during a pause."""
        deferred = self.deferred
        self.deferred = ()
        for call in deferred:
            call()

    def _reset(self) -> None:
        self.rendering.clear()
        self.timeout.clear()
        self._restart_queries()

        self.results = {}
        self.in_flight = frozenset()
        self.command_running = False
        self.render_pending = False
        self.attempts = 0
        self.fetched_ns = _NOTHING_FETCHED
        self.deferred = ()

    def _schedule(self, timer: Timer, at_ns: int, call: Callable[[], Any]) -> None:
        """Schedule a call, which is deferred by a pause and cancelled by the end of the process."""
        incarnation = self.process.incarnation

        def on_due() -> None:
            if self.process.alive and self.process.incarnation == incarnation:
                self._run_or_defer(call)

        timer.set(at_ns, on_due)

    def _run_or_defer(self, call: Callable[[], Any]) -> None:
        if self.process.running:
            call()
        else:
            self.deferred = (*self.deferred, call)
