"""nscd, glibc's lookup cache. Only its negative caching has an effect here.

Source: nscd.conf(5). Positive answers add no staleness: those from the hosts file are flushed when
the file changes, and those from DNS expire with their TTL, as they do in dnsmasq. "Not found" is
cached for ``negative-time-to-live``. Temporary failures are assumed not to be cached, because the
manual mentions only items that were not found. Lookups are assumed to be frequent.
"""

from __future__ import annotations

from typing import Final

from sengu.models.resolver.system_resolver import SystemResolver
from sengu.sim.grid import Regular
from sengu.sim.state import Entity, state
from sengu.sim.ticker import Ticker
from sengu.sim.watch import Watch


class Nscd(Entity):
    """The cache entry of one name on one host. While ``is_negative``, it answers "not found"."""

    resolver: Final[SystemResolver]
    name: Final[str]
    expiry: Final[Ticker]
    is_negative: bool = state(False)

    def __init__(self, resolver: SystemResolver, name: str) -> None:
        kernel = resolver.kernel
        super().__init__(kernel, f"nscd/{resolver.host.name}/{name}")
        self.resolver = resolver
        self.name = name
        grid = Regular(0, resolver.spec.negative_time_to_live)
        self.expiry = Ticker(kernel, f"{self.path}/expiry", grid, self._is_stale, self._expire)
        Watch(kernel, f"{self.path}/missing", self._is_missing, self._cache_miss, initial=False)
        lines = resolver.hosts.addresses
        Watch(kernel, f"{self.path}/flush", lambda: lines(name), self._flush, initial=lines(name))

    def _is_missing(self) -> bool:
        return self.resolver.resolve_uncached(self.name).status == "not-found"

    def _cache_miss(self, missing: bool) -> None:
        if missing and not self.is_negative:
            self.is_negative = True
            now, ttl_ns = self.kernel.now, self.resolver.spec.negative_time_to_live
            self.expiry.reschedule_ticks(Regular(now + ttl_ns, ttl_ns))

    def _is_stale(self) -> bool:
        return self.is_negative and not self._is_missing()

    def _expire(self) -> None:
        self.is_negative = False

    def _flush(self, _: object) -> None:
        """Flush the entry, because this name's line in the hosts file has changed."""
        self.is_negative = self._is_missing()


def enable_nscd(resolver: SystemResolver, name: str) -> None:
    """Cache lookups of ``name`` in nscd, if nscd is enabled. Repeated calls have no effect."""
    if resolver.spec.nscd and name not in resolver.nscd:
        resolver.nscd[name] = Nscd(resolver, name)
