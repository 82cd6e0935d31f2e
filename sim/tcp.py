"""TCP retransmission backoff: when a connection resumes after a partition has healed.

Nothing passes until somebody sends: a segment that waits for its retransmission, or a SYN of a
connection attempt. Both back off, so a connection comes back later than the path, by up to as much
as the silence lasted.

ARP is not modelled. On one network segment a failed ARP entry makes connections fail at once, and
brings them back within 1 s. In 18 of 90 measured cuts of 30 s it had failed; after cuts of more
than about 55 s that is expected to be the rule.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import lru_cache
from typing import Final

from sengu.sim.clock import from_seconds

# Linux retransmits a segment after 200 ms at the least, and waits twice as long each time, up to
# 120 s (``TCP_RTO_MIN`` and ``TCP_RTO_MAX`` in ``include/net/tcp.h``).
FIRST_WAIT_NS: Final = from_seconds(0.2)
_LONGEST_WAIT_NS: Final = from_seconds(120.0)


@lru_cache(maxsize=64)
def retransmissions_ns(
    first_wait_ns: int = FIRST_WAIT_NS, retries2: int = 15
) -> tuple[tuple[int, ...], int]:
    """Return when an unanswered segment is sent again, and when TCP gives up, ns after the first.

    It gives up when it would next try after the time that ``tcp_retries2`` stands for
    (``retransmits_timed_out`` in ``net/ipv4/tcp_timer.c``). With 15 that is 924.6 s, and a little
    more with a longer first wait: 929 to 933 s on 19 connections
    (``tests/fidelity/data/redis-2.8-real``, first-run).
    """
    least_ns = sum(min(FIRST_WAIT_NS << turn, _LONGEST_WAIT_NS) for turn in range(retries2 + 1))
    tries, at_ns, wait_ns = [], 0, first_wait_ns
    while at_ns < least_ns:
        at_ns += min(wait_ns, _LONGEST_WAIT_NS)
        wait_ns *= 2
        tries.append(at_ns)
    return tuple(tries[:-1]), tries[-1]


TCP_TIMEOUT_NS: Final = retransmissions_ns()[1]

# SYNs of one attempt, ns after the first, with tcp_syn_retries = 6. The delay doubles from the
# first one on (RFC 6298). Linux >= 6.5 sends tcp_syn_linear_timeouts = 4 more before that, a second
# apart (``tcp_write_timeout`` in ``net/ipv4/tcp_timer.c``; measured on kernel 6.18: 1.016, 2.04,
# 3.06, 4.09, 5.11, 7.13, 11.28 s).
SYNS_DOUBLING_NS: Final = tuple(from_seconds(2.0**n - 1.0) for n in range(7))
SYNS_LINEAR_NS: Final = tuple(
    from_seconds(after_s)
    for after_s in (0.0, 1.016, 2.04, 3.064, 4.088, 5.113, 7.128, 11.27, 19.27, 35.27, 67.27)
)


def syn_tries_ns(retries: int, like_ns: tuple[int, ...]) -> tuple[int, ...]:
    """Return when each SYN of one connect is sent, ns after the first.

    ``retries``: tcp_syn_retries, where it is not 6. ``like_ns``: one of the two schedules above.
    """
    linear = len(like_ns) - len(SYNS_DOUBLING_NS)
    early = tuple(from_seconds(float(turn)) for turn in range(linear))
    late = (from_seconds(linear + 2.0**turn - 1.0) for turn in range(retries + 1))
    return (*early, *late)


def syn_timeout_ns(retries: int, like_ns: tuple[int, ...]) -> int:
    """Return when a connect to a silent host fails, ns: 127 s for 6 retries, 131 s since 6.5."""
    linear = len(like_ns) - len(SYNS_DOUBLING_NS)
    return from_seconds(linear + 2.0 ** (retries + 1) - 1.0)


def resumes_at(
    healed_ns: int,
    waiting_since_ns: int | None,
    reopened_ns: int | None,
    first_wait_ns: int = FIRST_WAIT_NS,
) -> int:
    """Return when an established connection goes on after a silence, ns.

    ``waiting_since_ns``: when the oldest unacknowledged data was sent (None: nothing waits, it
    goes on at once). Where TCP has given up, nothing is sent again, and the other end finds out at
    once. ``reopened_ns``: when the program gives up and opens another (None: never).
    ``first_wait_ns``: how long the sender waits for the first retransmission; it grows with the
    round trip that the connection has seen.
    """
    if waiting_since_ns is None:
        return healed_ns
    tries = (waiting_since_ns + after_ns for after_ns in retransmissions_ns(first_wait_ns)[0])
    again_ns = next((at_ns for at_ns in tries if at_ns >= healed_ns), healed_ns)
    return again_ns if reopened_ns is None else min(again_ns, max(reopened_ns, healed_ns))


def connects_at(
    healed_ns: int, opened_ns: int, reopen: Callable[[int], int], syns_ns: tuple[int, ...]
) -> tuple[int, int]:
    """Return (when a connection attempt succeeds after the path has healed, when it was opened).

    ``opened_ns`` is the start of the first attempt, ``reopen(opened)`` that of the next one, by
    which the program replaces an attempt that has not succeeded.
    """
    while True:
        next_ns = reopen(opened_ns)
        for after_ns in syns_ns:
            if healed_ns <= opened_ns + after_ns < next_ns:
                return opened_ns + after_ns, opened_ns
        opened_ns = next_ns
