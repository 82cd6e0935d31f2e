"""Address ordering in lookups, and the probability that each address is returned first.

glibc's getaddrinfo sorts by rule 9 of RFC 3484: addresses that share a longer prefix with the
client's address come first. For IPv4, the prefix counts only within the client's subnet, and is 0
elsewhere. The sort is stable. Source: glibc 2.17 and 2.36, ``sysdeps/posix/getaddrinfo.c``;
measured with 2.36.
"""

from collections.abc import Sequence
from functools import lru_cache
from ipaddress import IPv4Interface
from math import comb
from typing import Final

_ADDRESS_BITS: Final = 32


def common_prefix(client: IPv4Interface | None, target: IPv4Interface | None) -> int:
    """Return the common prefix length that glibc uses for rule 9.

    An address of None counts as being in another subnet.
    """
    if client is None or target is None or target.ip not in client.network:
        return 0

    differing_bits = int(client.ip) ^ int(target.ip)
    return _ADDRESS_BITS - differing_bits.bit_length()


def sort_by_prefix_length(addresses: Sequence[str], prefixes: Sequence[int]) -> tuple[str, ...]:
    """Sort addresses by prefix length, longest first, keeping the order of ties."""
    indices = sorted(range(len(addresses)), key=lambda index: -prefixes[index])
    return tuple(addresses[index] for index in indices)


@lru_cache(maxsize=4096)
def rotation_shares(prefixes: tuple[int, ...]) -> tuple[float, ...]:
    """Return how often each address is first if the list rotates by one with each query.

    ``prefixes`` follows the unrotated order. If all are equal, each address gets 1/k.
    """
    count = len(prefixes)
    longest = max(prefixes, default=0)

    # The sort is stable, so the first address with the longest prefix wins each rotation.
    wins = [0] * count
    for offset in range(count):
        rotation = [*range(offset, count), *range(offset)]
        winner = next(index for index in rotation if prefixes[index] == longest)
        wins[winner] += 1
    return tuple(won / count for won in wins)


@lru_cache(maxsize=4096)
def shuffle_shares(prefixes: tuple[int, ...], limit: int) -> tuple[float, ...]:
    """Return how often each address is first if an answer has ``limit`` random addresses.

    A ``limit`` of 0 means all of them. After sorting, the first address has the longest prefix in
    the answer; addresses with equal prefixes are equally likely.
    """
    count = len(prefixes)
    drawn = min(limit, count) if limit else count

    def p_none_chosen(excluded: int) -> float:
        return comb(count - excluded, drawn) / comb(count, drawn)

    def share(prefix: int) -> float:
        better = sum(other > prefix for other in prefixes)
        equal = sum(other == prefix for other in prefixes)
        p_longest_in_answer = p_none_chosen(better) - p_none_chosen(better + equal)
        return p_longest_in_answer / equal

    return tuple(share(prefix) for prefix in prefixes)
