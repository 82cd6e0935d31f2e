"""nscd, glibc's lookup cache.

Source: ``addhstaiX`` in ``nscd/aicache.c``, ``cache_addhst`` in ``nscd/hstcache.c``,
``prune_cache`` in ``nscd/cache.c``, and the pruning thread in ``nscd/connections.c``.

A lookup ignores the age of an entry, which therefore lasts until the first pruning after its TTL.
For ``getaddrinfo``, a temporary failure is cached like "not found". For ``gethostbyname`` it is
not, and it leaves a cached address in place. A change of the hosts file flushes the cache, so its
addresses are never stale. Lookups are assumed to be frequent.
"""

from typing import Final

from sengu.models.base.hosts.process import Process
from sengu.models.resolver.system_resolver import NOT_FOUND, NameAnswer, SystemResolver
from sengu.sim.clock import NS_PER_S
from sengu.sim.grid import Regular
from sengu.sim.state import Entity, state
from sengu.sim.ticker import Ticker
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

PRUNE_INTERVAL_NS: Final = 15 * NS_PER_S
"""``CACHE_PRUNE_INTERVAL`` in ``nscd/nscd.h``: the minimum time between two prunings. Other names
are assumed to expire often enough to keep the prunings this far apart.
"""


class Nscd(Entity):
    """The cache entry of one name on one host. ``clients`` are the processes that look it up."""

    resolver: Final[SystemResolver]
    name: Final[str]
    prune_phase_ns: Final[int]
    expiry: Final[Ticker]
    slow_lookup: Final[Timer]
    clients: tuple[Process, ...] = state(())
    cached: NameAnswer | None = state(None)

    def __init__(self, resolver: SystemResolver, name: str) -> None:
        kernel = resolver.kernel
        daemon = f"nscd/{resolver.host.name}"
        super().__init__(kernel, f"{daemon}/{name}")
        self.resolver = resolver
        self.name = name

        self.prune_phase_ns = round(kernel.stream(daemon).uniform_at(0) * PRUNE_INTERVAL_NS)
        grid = Regular(self.prune_phase_ns, PRUNE_INTERVAL_NS)
        self.expiry = Ticker(kernel, f"{self.path}/expiry", grid, self._is_stale, self._drop)
        self.slow_lookup = Timer(kernel, f"{self.path}/lookup")

        Watch(kernel, f"{self.path}/missing", self._miss_duration_ns, self._on_miss, initial=None)
        Watch(kernel, f"{self.path}/flush", self._read_file, self._drop, initial=self._read_file())

    def _read_file(self) -> object:
        return self.resolver.hosts.lines, self.resolver.pins

    def _entry(self) -> tuple[NameAnswer, int]:
        """Return the entry that a lookup would add now, and its TTL; 0 if it is not cached."""
        spec = self.resolver.spec
        answer = self.resolver.resolve_uncached(self.name)
        if answer.status == "found":
            return answer, self.resolver.dns_ttl_ns(self.name)
        if answer.status == "try-again" and spec.call == "gethostbyname":
            return answer, 0
        return NOT_FOUND, spec.negative_time_to_live

    def _miss_duration_ns(self) -> int | None:
        """Return how long a lookup takes that fills the entry, or None if there is none."""
        is_asked = self.cached is None and any(client.running for client in self.clients)
        if not is_asked:
            return None

        _, ttl_ns = self._entry()
        if not ttl_ns:
            return None
        return self.resolver.resolve_uncached(self.name).wait_ns

    def _on_miss(self, duration_ns: int | None) -> None:
        self.slow_lookup.clear()
        if duration_ns:
            self.slow_lookup.set(self.kernel.now + duration_ns, self._fill)
        elif duration_ns == 0:
            self._fill()

    def _fill(self) -> None:
        answer, ttl_ns = self._entry()
        if not ttl_ns:
            return
        self.cached = answer

        # A run begins at a random point of the TTL.
        is_initial = self.kernel.now == 0 and answer.status == "found"
        age_ns = self.kernel.stream(self.path).between(0, ttl_ns) if is_initial else 0
        expired_ns = self.kernel.now - age_ns + ttl_ns

        # An expired entry stays until the next pruning.
        since_pruning_ns = (expired_ns - self.prune_phase_ns) % PRUNE_INTERVAL_NS
        first_ns = expired_ns - since_pruning_ns + PRUNE_INTERVAL_NS
        period_ns = (ttl_ns // PRUNE_INTERVAL_NS + 1) * PRUNE_INTERVAL_NS
        self.expiry.reschedule_ticks(Regular(first_ns, period_ns))

    def _is_stale(self) -> bool:
        if self.cached is None:
            return False

        answer, _ = self._entry()
        if answer == self.cached:
            return False

        # A temporary failure leaves a cached address in place.
        return answer.status != "try-again" or self.cached == NOT_FOUND

    def _drop(self, _: object = None) -> None:
        self.cached = None


def enable_nscd(resolver: SystemResolver, name: str, client: Process) -> None:
    """Cache the client's lookups of ``name`` in nscd, if nscd is enabled."""
    if not resolver.spec.nscd:
        return

    if name not in resolver.nscd:
        resolver.nscd[name] = Nscd(resolver, name)
    resolver.nscd[name].clients += (client,)
