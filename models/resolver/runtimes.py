"""DNS caches of language runtimes, which use a stale answer until it expires.

- ``libc`` looks the name up for each connection. So does ``pool``, which opens fewer of them.
- ``go`` caches the hosts file for 5 s, uses all its lines, and does not apply rule 9 to IPv4
  (``net/hosts.go`` and ``net/addrselect.go`` in Go's source).
- ``jvm`` caches an answer for 30 s and a failure for 10 s (the documented defaults of
  ``networkaddress.cache.ttl`` and ``networkaddress.cache.negative.ttl``).
- ``nginx`` resolves only at start and reload. Every address joins its round robin with an equal
  share (nginx's documentation of ``upstream``).

Programs are assumed to look names up more often than their answers expire.
"""

from collections.abc import Callable
from typing import Final, Literal

from sengu.models.base.hosts.process import Process
from sengu.models.resolver.nscd import enable_nscd
from sengu.models.resolver.system_resolver import NOT_FOUND, NameAnswer, SystemResolver
from sengu.sim.clock import NS_PER_S
from sengu.sim.grid import Regular
from sengu.sim.state import Entity, computed, state
from sengu.sim.ticker import Ticker
from sengu.sim.watch import Watch

Runtime = Literal["libc", "go", "jvm", "nginx", "pool"]

GO_HOSTS_NS: Final = 5 * NS_PER_S
JVM_POSITIVE_NS: Final = 30 * NS_PER_S
JVM_NEGATIVE_NS: Final = 10 * NS_PER_S


class CachedName(Entity):
    """One process's view of a name. This base class does not cache (``libc``, ``pool``)."""

    process: Final[Process]
    resolver: Final[SystemResolver]
    name: Final[str]

    def __init__(self, process: Process, resolver: SystemResolver, name: str, runtime: str) -> None:
        super().__init__(process.kernel, f"{process.path}/{runtime}/{name}")
        self.process = process
        self.resolver = resolver
        self.name = name
        enable_nscd(resolver, name, process)

    @computed
    def answer(self) -> NameAnswer:
        """The answer that a new connection uses now. It has no side effects."""
        return self.resolver.answer(self.name)


class GoName(CachedName):
    """A name cached by Go's resolver. ``file`` has the hosts lines from the last read."""

    ticker: Final[Ticker]
    file: tuple[str, ...] = state(())

    def __init__(self, process: Process, resolver: SystemResolver, name: str) -> None:
        super().__init__(process, resolver, name, "go")
        self.file = self._current_lines()
        self.ticker = _create_expiry_ticker(self, GO_HOSTS_NS, self._is_stale, self._reread)
        _call_on_restart(self, self._on_start)

    @property
    def answer(self) -> NameAnswer:
        """All cached lines of the hosts file, or else the name server's answer, unsorted."""
        return self.resolver.merge_answers(self.name, self.file, apply_rule_9=False)

    def _current_lines(self) -> tuple[str, ...]:
        return self.resolver.addresses_on_all_lines(self.name)

    def _is_stale(self) -> bool:
        return self.process.running and self._current_lines() != self.file

    def _reread(self) -> None:
        self.file = self._current_lines()

    def _on_start(self, _: int) -> None:
        self.file = self._current_lines()
        self.ticker.reschedule_ticks(Regular(self.kernel.now + GO_HOSTS_NS, GO_HOSTS_NS))


class JvmName(CachedName):
    """A name cached by the JVM.

    ``cached`` is the answer in InetAddress's cache. Its shares are averages over many refreshes.
    """

    ticker: Final[Ticker]
    cached: NameAnswer = state(NOT_FOUND)

    def __init__(self, process: Process, resolver: SystemResolver, name: str) -> None:
        super().__init__(process, resolver, name, "jvm")
        self.cached = self._look_up()
        self.ticker = _create_expiry_ticker(self, self._lifetime_ns, self._is_stale, self._refresh)
        _call_on_restart(self, self._refresh)

    @property
    def answer(self) -> NameAnswer:
        """The cached answer; a cached failure takes no time."""
        return self.cached

    @property
    def _lifetime_ns(self) -> int:
        return JVM_POSITIVE_NS if self.cached.status == "found" else JVM_NEGATIVE_NS

    def _look_up(self) -> NameAnswer:
        return self.resolver.answer(self.name)._replace(wait_ns=0)

    def _is_stale(self) -> bool:
        return self.process.running and self._look_up() != self.cached

    def _refresh(self, _: int = 0) -> None:
        self.cached = self._look_up()
        lifetime_ns = self._lifetime_ns
        self.ticker.reschedule_ticks(Regular(self.kernel.now + lifetime_ns, lifetime_ns))


class NginxName(CachedName):
    """A name cached by nginx. ``cached`` is the answer at the last start or reload."""

    cached: NameAnswer = state(NOT_FOUND)

    def __init__(self, process: Process, resolver: SystemResolver, name: str) -> None:
        super().__init__(process, resolver, name, "nginx")
        self.reload()
        _call_on_restart(self, lambda _: self.reload())

    @property
    def answer(self) -> NameAnswer:
        """The answer in the loaded configuration."""
        return self.cached

    def reload(self) -> None:
        """Look the name up again, as a start or ``nginx -s reload`` does."""
        answer = self.resolver.answer(self.name)
        shares = tuple(1.0 / len(answer.addresses) for _ in answer.addresses)
        self.cached = answer._replace(shares=shares, wait_ns=0, is_ordered=False)


def cached_name(
    process: Process, resolver: SystemResolver, name: str, runtime: Runtime
) -> CachedName:
    """Return the cache of ``name`` for a process on the resolver's host.

    Call it once for each process, name and runtime, while the world is built.
    """
    match runtime:
        case "go":
            return GoName(process, resolver, name)
        case "jvm":
            return JvmName(process, resolver, name)
        case "nginx":
            return NginxName(process, resolver, name)
    return CachedName(process, resolver, name, runtime)


def _create_expiry_ticker(
    entity: CachedName, period_ns: int, guard: Callable[[], bool], action: Callable[[], None]
) -> Ticker:
    """Return a ticker with a random phase, because the program started before the simulation."""
    kernel = entity.kernel
    phase_ns = kernel.now + kernel.stream(entity.path, "phase").between(0, period_ns)
    return Ticker(kernel, f"{entity.path}/expiry", Regular(phase_ns, period_ns), guard, action)


def _call_on_restart(entity: CachedName, callback: Callable[[int], object]) -> None:
    """Call ``callback`` whenever the process restarts with empty memory."""
    process = entity.process
    Watch(
        entity.kernel,
        f"{entity.path}/start",
        lambda: process.incarnation,
        callback,
        initial=process.incarnation,
    )
