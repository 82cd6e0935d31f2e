"""consul-template on one host: blocking queries, rendering, and a command that blocks the loop.

Model card: ``docs/models/consul_template.md``. Source: hashicorp/consul-template, v0.10.0 and
v0.39.1. Each dependency of the template (the nodes, the services, the instances of each service) is
a query of its own. That is why the failure of a host makes it write the file twice: the first
answer starts the command, and the other answers, which come at the same time, wait until it has
ended.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from functools import lru_cache, partial
from types import MappingProxyType
from typing import Any, Final, Literal, NamedTuple

from sengu.models.base.hosts.process import Process
from sengu.models.consul_template.order import Ranking, reorder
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
# v0.39.1 waits so long from one answer to a query to the next.
_REFETCH_NS: Final = 100 * NS_PER_MS
_REFETCH_SPREAD_NS: Final = 20 * NS_PER_MS
# With what it ends after any error of its runner: a command that fails or takes too long, or in
# v0.39.1 the last retry (``ExitCodeRunnerError`` in ``cli.go``).
_RUNNER_ERROR: Final = {"0.10": 15, "0.39": 14}

Phase = Literal["asking", "retrying"]


class Queries(NamedTuple):
    """The blocking queries of a running process, and the current result of each."""

    standing: Literal["off", "answered", "error", "silent", "stale"]
    incarnation: int = 0
    current: Mapping[str, Entries] = MappingProxyType({})


NODES: Final = "nodes"
SERVICES: Final = "services"
_NOTHING_FETCHED: Final[Mapping[str, int]] = MappingProxyType({})


# All hosts of a world ask the same, at nearly the same time.
@lru_cache(maxsize=256)
def _answers(nodes: Entries, services: Services) -> Mapping[str, Entries]:
    """Return what each query brings, by its name."""
    found: dict[str, Entries] = {NODES: nodes, SERVICES: tuple((name, "") for name, _ in services)}
    found |= {f"service/{name}": instances for name, instances in services}
    return MappingProxyType(found)


@lru_cache(maxsize=256)
def _queries_of(services: Entries) -> tuple[tuple[str, str], ...]:
    """Return the name of each listed service, and of the query for its instances."""
    return tuple((name, f"service/{name}") for name, _ in services)


class ConsulTemplate(Entity):
    """The program of one process.

    ``seen``: the last answer of each query, by the query's name. ``coming``: the queries whose
    answer is under way. ``asked``: when its queries were asked. ``busy``: the command runs.
    ``rewrites`` counts the files written since the run began.
    """

    process: Final[Process]
    spec: Final[ConsulTemplateSpec]
    datacenter: Final[str]
    view: Final[CatalogueView]
    write: Final[Write]
    command: Final[Command]
    ranking: Final[Ranking]
    retry: Final[Ticker]
    quiescence: Final[Quiescence | None]
    rendering: Final[Timer]
    timeout: Final[Timer]
    phase: Phase = state("asking")
    seen: dict[str, Entries] = hidden({})
    asked: int = state(0)
    coming: frozenset[str] = hidden(frozenset())
    rewrites: int = hidden(0)
    busy: bool = hidden(False)
    stale: bool = hidden(False)
    attempts: int = hidden(0)
    round_of_queries: int = hidden(0)
    fetched_ns: Mapping[str, int] = hidden(_NOTHING_FETCHED)
    missed: tuple[Callable[[], object], ...] = hidden(())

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
        self.seen = {}
        self.write = write
        self.command = command
        self.ranking = ranking or {}
        self.quiescence = Quiescence(spec.wait, spec.version) if spec.wait is not None else None
        self.rendering = Timer(kernel, self.path)
        self.timeout = Timer(kernel, self.path)
        process.program = self
        self.asked = view.ask()
        self.retry = Ticker(
            kernel, f"{self.path}/retry", Regular(0, RETRY_NS), self._retry_matters, self._ask_again
        )
        Watch(
            kernel,
            f"{self.path}/queries",
            self._queries,
            self._queries_changed,
            initial=Queries("off"),
        )

    # The queries -----------------------------------------------------------------------------

    @computed
    def _current(self) -> Mapping[str, Entries]:
        """The current result of each query, by its name."""
        return _answers(self.view.nodes(), self.view.services())

    def _queries(self) -> Queries:
        if not self.process.running or self.phase != "asking":
            return Queries("off")
        standing = self.view.standing(self.asked)
        if standing != "answered":
            return Queries(standing)
        return Queries(standing, self.process.incarnation, self._current)

    def _queries_changed(self, queries: Queries) -> None:
        if queries.standing == "answered":
            self.attempts, self.asked = 0, self.view.ask()
            seen, coming = self.seen, self.coming
            news = [
                name
                for name, value in queries.current.items()
                if name not in coming and seen.get(name) != value
            ]
            if news:
                self._fetch(news)
        elif queries.standing == "stale":
            # Any response resets the retry counter, even one that is too old to use (``successCh``
            # in ``watch/view.go``). So the backoff does not grow while Consul has no leader.
            self.attempts = 0
        elif queries.standing == "error":
            # At once. Really a query that is open when Consul loses its leader may last a minute
            # more.
            self.process.record("query-failed")
            self.coming = frozenset()
            self.round_of_queries += 1
            self._retry_later()

    def _fetch(self, names: list[str]) -> None:
        """Have the answers of some queries come in, one after the other, after one delay."""
        self.coming = self.coming.union(names)
        asked_in = self.round_of_queries
        stream = self.kernel.stream(self.path, "fetch")
        drawn_ns = self.spec.fetch_delay.sample_ns(stream)
        come_ns = self.kernel.now + round(drawn_ns * self.process.host.slow_factor)
        last_ns = self.fetched_ns
        together: dict[int, list[str]] = {}
        for name in names:
            at_ns = come_ns
            if self.spec.version != "0.10" and name in last_ns:
                gap_ns = _REFETCH_NS + stream.between(0, _REFETCH_SPREAD_NS)
                at_ns = max(at_ns, last_ns[name] + gap_ns)
            together.setdefault(at_ns, []).append(name)
        for at_ns, group in together.items():
            receive = partial(self._receive_all, tuple(group), asked_in)
            self._set(Timer(self.kernel, self.path), at_ns, receive)

    def _receive_all(self, names: tuple[str, ...], asked_in: int) -> None:
        for name in names:
            # An answer may start a command that ends the program.
            if self.process.alive:
                self._receive(name, asked_in)

    def _receive(self, name: str, asked_in: int) -> None:
        if asked_in != self.round_of_queries:
            return
        self.coming = self.coming.difference((name,))
        if self.view.standing(self.asked) != "answered":
            return
        # It asks again as soon as it has the answer.
        self.asked = self.view.ask()
        current = self._current
        if self.spec.version != "0.10":
            self.fetched_ns = {**self.fetched_ns, name: self.kernel.now}
        seen = self.seen
        if name in current and seen.get(name) != current[name]:
            for gone in seen.keys() - current.keys():
                del seen[gone]
            seen[name] = current[name]
            self._data_came()

    # Errors ----------------------------------------------------------------------------------

    def _retry_later(self) -> None:
        self.phase = "retrying"
        now = self.kernel.now
        if self.spec.version == "0.10":
            self.retry.regrid(Regular(now + RETRY_NS, RETRY_NS))
        elif self.attempts == ATTEMPTS:
            self._exit("consul")
        else:
            retry = Timer(self.kernel, self.path)
            self._set(retry, now + backoff_ns(self.attempts), self._back_off)
            self.attempts += 1

    def _retry_matters(self) -> bool:
        return (
            self.spec.version == "0.10"
            and self.phase == "retrying"
            and self.process.running
            and self._asking_now_brings() != "error"
        )

    def _asking_now_brings(self) -> str:
        return self.view.standing(self.view.ask())

    def _ask_again(self) -> None:
        self.phase, self.asked = "asking", self.view.ask()

    def _back_off(self) -> None:
        if self.phase != "retrying":
            return
        if self._asking_now_brings() == "error":
            self._retry_later()
        else:
            self._ask_again()

    # Rendering -------------------------------------------------------------------------------

    def _data_came(self) -> None:
        if self.quiescence is None:
            self._render()
            return
        self._set(self.rendering, self.quiescence.due_ns(self.kernel.now), self._render)

    def _render(self) -> None:
        """Write the file if it differs, and run the command; wait while the command runs."""
        self.rendering.clear()
        if self.busy:
            self.stale = True
            return
        lines = self._lines()
        if lines is None:
            return
        if self.quiescence is not None:
            self.quiescence.rendered(self.kernel.now)
        if self.write(lines):
            self.rewrites += 1
            self.process.record("rendered")
            self._run_command()

    def _lines(self) -> tuple[Line, ...] | None:
        """Return the file as the last answers make it; None until every query has had one."""
        seen = self.seen
        nodes, listed = seen.get(NODES), seen.get(SERVICES)
        if nodes is None or listed is None:
            return None
        services = []
        for name, query in _queries_of(listed):
            instances = seen.get(query)
            if instances is None:
                return None
            services.append((name, instances))
        return render(nodes, reorder(tuple(services), self.ranking), self.datacenter)

    def current_lines(self) -> tuple[Line, ...]:
        """Return the file as the catalogue would make it now."""
        services = reorder(self.view.services(), self.ranking)
        return render(self.view.nodes(), services, self.datacenter)

    def _run_command(self) -> None:
        self.busy = True
        life, number = self.process.incarnation, self.rewrites

        def ended(code: int) -> None:
            if self._is_same_run(life, number):
                self._do(lambda: self._command_ended(code))

        def timed_out() -> None:
            if self._is_same_run(life, number):
                self._exit("command-timeout")

        self._set(self.timeout, self.kernel.now + COMMAND_TIMEOUT_NS, timed_out)
        self.command(ended)

    def _is_same_run(self, life: int, number: int) -> bool:
        """Whether the command that was started then is still the one that is waited for."""
        alive = self.process.alive and self.process.incarnation == life
        return alive and self.busy and self.rewrites == number

    def _command_ended(self, code: int) -> None:
        self.busy = False
        self.timeout.clear()
        if code:
            self._exit("command-failed")
        elif self.stale:
            self.stale = False
            self._render()

    def _exit(self, reason: str) -> None:
        """End, as after a fatal error; a supervisor, if there is one, starts it again."""
        self.process.record("exit", reason=reason, code=_RUNNER_ERROR[self.spec.version])
        self.process.kill()

    # The life of the process -----------------------------------------------------------------

    def settle(self) -> None:
        """Start in the steady state: all answers seen, the file written, no command run."""
        self._forget()
        self.seen = dict(self._current)
        self.write(self.current_lines())

    def started(self) -> None:
        """Ask everything; nothing is rendered before every query has been answered once."""
        self._forget()
        if self.quiescence is not None:
            self.quiescence.rendered(self.kernel.now)

    def stopped(self) -> None:
        """Forget all but the file, which stays."""
        self._forget()

    def resumed(self, paused_ns: int) -> None:
        """After a pause, do what fell due meanwhile."""
        missed, self.missed = self.missed, ()
        for call in missed:
            call()

    def _forget(self) -> None:
        self.rendering.clear()
        self.timeout.clear()
        self._ask_again()
        self.seen, self.coming = {}, frozenset()
        self.busy, self.stale, self.attempts = False, False, 0
        self.fetched_ns, self.missed = _NOTHING_FETCHED, ()

    def _set(self, timer: Timer, at_ns: int, call: Callable[[], Any]) -> None:
        """Do something at a moment, or after the pause; not if the process has died since."""
        life = self.process.incarnation

        def due() -> None:
            if self.process.alive and self.process.incarnation == life:
                self._do(call)

        timer.set(at_ns, due)

    def _do(self, call: Callable[[], Any]) -> None:
        if self.process.running:
            call()
        else:
            self.missed = (*self.missed, call)
