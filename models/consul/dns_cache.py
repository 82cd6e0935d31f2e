"""The caching resolver of a host, which reuses Consul's answers for their TTL.

An answer without addresses is cached for the minimum of the SOA record (RFC 2308); a failure is not
cached. Lookups are assumed to be frequent, so an expired entry is fetched again at once.
"""

from collections.abc import Callable
from typing import TYPE_CHECKING, Final

from sengu.models.base.hosts.host import Host
from sengu.sim.clock import NS_PER_S
from sengu.sim.grid import Regular
from sengu.sim.state import Entity, state
from sengu.sim.ticker import Ticker
from sengu.sim.watch import Watch

if TYPE_CHECKING:
    from sengu.models.consul.dns import DnsAnswer


class CacheEntry(Entity):
    """The cached answer for one name on one host. ``query`` returns the agent's current answer."""

    host: Final[Host]
    query: Final[Callable[[], DnsAnswer]]
    expiry: Final[Ticker]
    cached: DnsAnswer | None = state(None)

    def __init__(self, host: Host, path: str, query: Callable[[], DnsAnswer]) -> None:
        kernel = host.kernel
        super().__init__(kernel, path)
        self.host = host
        self.query = query

        self.expiry = Ticker(kernel, f"{path}/expiry", Regular(0, 1), self._is_stale, self._fetch)
        Watch(kernel, f"{path}/miss", self._can_fill, self._on_miss, initial=False)
        host.power_listeners = (*host.power_listeners, lambda _: self.flush())

    @property
    def answer(self) -> DnsAnswer:
        """The answer that a program gets now."""
        return self.cached or self.query()

    def flush(self) -> None:
        """Drop the entry, as a restart of the resolver does."""
        self.cached = None

    def _is_stale(self) -> bool:
        return self.cached is not None and self.cached != _as_cached(self.query())

    def _can_fill(self) -> bool:
        return self.cached is None and self.query().ttl_ns > 0

    def _on_miss(self, can_fill: bool) -> None:
        if can_fill:
            self._fetch()

    def _fetch(self) -> None:
        answer = self.query()
        if not answer.ttl_ns:
            self.cached = None
            return
        self.cached = _as_cached(answer)

        remaining_ns = answer.ttl_ns
        if self.kernel.now == 0:
            # A run begins at a random point of the TTL.
            remaining_ns = self.kernel.stream(self.path).between(1, answer.ttl_ns)
        self.expiry.reschedule_ticks(Regular(self.kernel.now + remaining_ns, answer.ttl_ns))


def _as_cached(answer: DnsAnswer) -> DnsAnswer:
    """Give an answer the shortest TTL, so that a second cache cannot outlast this one."""
    return answer._replace(ttl_ns=min(answer.ttl_ns, NS_PER_S))
