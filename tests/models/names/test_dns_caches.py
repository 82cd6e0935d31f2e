"""How long nscd and dnsmasq remember Consul's answers, and failures to get one."""

import pytest

from tests.support.short_trials import downtime_s, run_faults

DESIGN = """
hosts: [w, a, b, c]
consul:
  servers: [c]
  services: {api: {http-check: {interval: 5s, timeout: 2s}}}
names: {hosts: [w], dnsmasq: {restart: 1s}}
applications:
  web: {instances: [w], calls: {api: {resolver: system, lookup: api.service.consul}}}
  api: [a, b]
"""
NSCD = "names.resolver.nscd=yes"
OLD = "names.dnsmasq.version=2.85"
# No client reads a generated name, so no consul-template runs that would empty a cache.
LOST_INSTANCE = ("down a at 60s",)


def downtimes_s(faults: tuple[str, ...], *sets: str, trials: int = 4) -> list[float]:
    return [
        downtime_s(run_faults(DESIGN, *faults, until_s=200, sets=sets, replication=number))
        for number in range(trials)
    ]


def test_nscd_caches_a_refused_lookup_until_a_pruning() -> None:
    """With glibc 2.36, one lookup while dnsmasq was down made all others fail for 29 s."""
    times_s = downtimes_s(("kill dnsmasq@w at 60s",), NSCD, trials=20)
    assert 20 < min(times_s) < 25
    assert 30 < max(times_s) <= 35


@pytest.mark.parametrize("sets", [(), (NSCD, "names.resolver.call=gethostbyname")])
def test_a_temporary_failure_is_cached_only_for_getaddrinfo(sets: tuple[str, ...]) -> None:
    """If this fails, programs that nscd does not harm would be down for 20 s or more."""
    assert downtimes_s(("kill dnsmasq@w at 60s",), *sets, trials=1) == [pytest.approx(1, abs=0.1)]


@pytest.mark.parametrize(("hang_s", "least_s", "most_s"), [(3, 0, 3.1), (12, 30, 45)])
def test_nscd_caches_silence_only_after_the_timeout(
    hang_s: int, least_s: float, most_s: float
) -> None:
    """A lookup that is answered within its 10 s has not failed."""
    times_s = downtimes_s((f"hang dnsmasq@w at 60s for {hang_s}s",), NSCD)
    assert all(least_s <= time_s <= most_s for time_s in times_s)


def test_an_address_outlasts_its_ttl_in_nscd() -> None:
    """With glibc 2.36, an address with a TTL of 3 s was returned for 7 to 18 s."""
    ttl = "consul.dns-config.service-ttl=3s"
    plain, cached = (downtimes_s(LOST_INSTANCE, ttl, *sets, trials=8) for sets in ((), (NSCD,)))
    assert 8 < max(late - early for early, late in zip(plain, cached, strict=True)) <= 15
    assert downtimes_s(LOST_INSTANCE, NSCD) == downtimes_s(LOST_INSTANCE)


@pytest.mark.parametrize(
    ("sets", "is_cached"),
    [
        ((), True),
        (("names.dnsmasq.version=2.86",), True),
        ((OLD,), False),
        ((OLD, "consul.recursors=yes"), True),
        ((OLD, NSCD), True),
    ],
)
def test_old_dnsmasq_caches_only_recursive_answers(sets: tuple[str, ...], is_cached: bool) -> None:
    """With a TTL of 20 s, dnsmasq 2.90 was stale for 20 s, and 2.85 not at all."""
    times_s = downtimes_s(LOST_INSTANCE, "consul.dns-config.service-ttl=60s", *sets)
    assert (max(times_s) > 20) if is_cached else (times_s == downtimes_s(LOST_INSTANCE))
