"""Rule 9 of getaddrinfo, and how often each address of a name comes first."""

from collections import Counter
from ipaddress import IPv4Interface
from itertools import permutations

import pytest

from sengu.models.resolver.ordering import (
    common_prefix,
    rotation_shares,
    shuffle_shares,
    sort_by_prefix_length,
)
from tests.support.names_worlds import NamesWorld

NAME = "foo-app.service.dc1.consul"
ENTRIES = ("a", "b", "c")
"""The hosts at .11, .12 and .13, in the order of the file."""


def _order(client: str, **resolver: object) -> tuple[str, ...]:
    """Return the result of a lookup from a host with this address, given three hosts lines."""
    addresses = {"d": client} if client else {}
    world = NamesWorld(
        "abcd", {"foo-app": "abc"}, names={"resolver": resolver}, addresses=addresses
    )
    return world.names.resolver("d").answer(NAME).addresses


@pytest.mark.parametrize(
    ("client", "order"),
    [
        ("192.0.2.100/24", "abc"),
        ("192.0.2.20/24", "abc"),
        ("192.0.2.14/24", "bca"),
        ("198.51.100.9/24", "abc"),
    ],
)
def test_rule_9_table(client: str, order: str) -> None:
    """If this fails, getaddrinfo's order is not what was measured on glibc 2.36."""
    assert _order(client, multi="yes") == tuple(order)


@pytest.mark.parametrize(("host", "order"), [("c", "cba"), ("b", "bca")])
def test_the_clients_own_address_sorts_first(host: str, order: str) -> None:
    """If this fails, the order is wrong when the client is itself one of the entries."""
    world = NamesWorld("abc", {"foo-app": "abc"}, names={"resolver": {"multi": "yes"}})
    assert world.names.resolver(host).answer(NAME).addresses == tuple(order)


@pytest.mark.parametrize("client", ["192.0.2.14/24", "192.0.2.13/24", "198.51.100.9/24"])
def test_the_first_line_alone_counts(client: str) -> None:
    """If this fails, multi off returns several lines, or gethostbyname sorts them."""
    assert _order(client) == ("a",)
    assert _order(client, multi="yes", call="gethostbyname") == ("a", "b", "c")


def test_a_prefix_counts_only_in_the_client_subnet() -> None:
    """If this fails, IPv4 addresses of other subnets are sorted, which glibc does not do."""
    client = IPv4Interface("192.0.2.14/24")
    assert common_prefix(client, IPv4Interface("192.0.2.12/24")) == 30
    assert common_prefix(client, IPv4Interface("192.0.2.14/24")) == 32
    assert common_prefix(client, IPv4Interface("192.0.3.14/24")) == 0
    assert common_prefix(client, None) == common_prefix(None, client) == 0


@pytest.mark.parametrize("prefixes", [(0, 0, 0), (29, 30, 30), (30, 29, 30, 29), (5,), (1, 1, 2)])
def test_shares_of_a_rotated_list_are_exact(prefixes: tuple[int, ...]) -> None:
    """If this fails, the load on instances behind dnsmasq's rotation is wrong."""
    names = "abcd"[: len(prefixes)]
    count = len(names)
    firsts = Counter()
    for offset in range(count):
        places = [(offset + place) % count for place in range(count)]
        turned = sort_by_prefix_length([names[p] for p in places], [prefixes[p] for p in places])
        firsts[turned[0]] += 1
    assert rotation_shares(prefixes) == tuple(firsts[name] / count for name in names)


@pytest.mark.parametrize("limit", [0, 1, 2, 3])
@pytest.mark.parametrize("prefixes", [(0,) * 5, (30, 0, 0, 29, 29), (2, 1, 0), (7,)])
def test_shares_of_a_shuffled_list_are_exact(prefixes: tuple[int, ...], limit: int) -> None:
    """If this fails, the load on instances behind Consul's shuffled answers is wrong."""
    places = range(len(prefixes))
    firsts: Counter[int] = Counter()
    orders = list(permutations(places))
    for order in orders:
        came = order[: limit or len(order)]
        firsts[max(came, key=lambda place: (prefixes[place], -came.index(place)))] += 1
    expected = [firsts[place] / len(orders) for place in places]
    assert shuffle_shares(prefixes, limit) == pytest.approx(expected)


def test_consul_returns_a_random_subset_of_addresses() -> None:
    """If this fails, a name from Consul does not resolve to 3 of its 5 addresses at random."""
    world = NamesWorld("abcde", {"foo-app": "abcde"}, names={"resolver": {"hosts": "dns"}})
    world.names.dnsmasqs["d"].loaded = None
    answer = world.names.resolver("d").answer(NAME)
    # .14 is the client itself: it is in 3 of 5 answers, and first in each of those.
    assert dict(zip(answer.addresses, answer.shares, strict=True))["d"] == pytest.approx(0.6)
