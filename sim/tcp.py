"""TCP retransmission backoff: when a connection resumes after a partition has healed.

Traffic resumes only with the next retransmitted segment or SYN. Both back off exponentially, so the
extra delay can be as long as the partition itself.

ARP is not modelled. On a single network segment, a failed ARP entry makes connections fail at once
and recover within 1 s. That happened in 18 of 90 measured partitions of 30 s, and is expected to be
usual in partitions longer than about 55 s.
"""

from collections.abc import Callable
from functools import lru_cache
from typing import Final

from sengu.sim.clock import from_seconds

# Linux's retransmission timeout starts at 200 ms or more and doubles up to 120 s (``TCP_RTO_MIN``
# and ``TCP_RTO_MAX`` in ``include/net/tcp.h``).
FIRST_WAIT_NS: Final = from_seconds(0.2)
_LONGEST_WAIT_NS: Final = from_seconds(120.0)


@lru_cache(maxsize=64)
def retransmissions_ns(
    first_wait_ns: int = FIRST_WAIT_NS, retries2: int = 15
) -> tuple[tuple[int, ...], int]:
    """Return the retransmission times and the time at which TCP gives up, in ns after sending.

    TCP gives up at the first retry after the timeout that ``tcp_retries2`` implies
    (``retransmits_timed_out`` in ``net/ipv4/tcp_timer.c``). For 15 retries that is 924.6 s, or
    slightly more with a longer initial timeout: 19 connections took 929 to 933 s
    (``tests/fidelity/data/redis-2.8-real``, first-run).
    """
    timeout_ns = sum(
        min(FIRST_WAIT_NS << attempt, _LONGEST_WAIT_NS) for attempt in range(retries2 + 1)
    )
    tries, at_ns, wait_ns = [], 0, first_wait_ns
    while at_ns < timeout_ns:
        at_ns += min(wait_ns, _LONGEST_WAIT_NS)
        wait_ns *= 2
        tries.append(at_ns)
    return tuple(tries[:-1]), tries[-1]


TCP_TIMEOUT_NS: Final = retransmissions_ns()[1]

# SYN times of one attempt with tcp_syn_retries = 6, in ns after the first. The delay doubles each
# time (RFC 6298). Linux 6.5 and later first sends tcp_syn_linear_timeouts = 4 extra SYNs, one
# second apart (``tcp_write_timeout`` in ``net/ipv4/tcp_timer.c``; measured on kernel 6.18: 1.016,
# 2.04, 3.06, 4.09, 5.11, 7.13, 11.28 s).
SYNS_DOUBLING_NS: Final = tuple(from_seconds(2.0**n - 1.0) for n in range(7))
SYNS_LINEAR_NS: Final = tuple(
    from_seconds(after_s)
    for after_s in (0.0, 1.016, 2.04, 3.064, 4.088, 5.113, 7.128, 11.27, 19.27, 35.27, 67.27)
)


@lru_cache
def _syn_timers_ns(retries: int, schedule_ns: tuple[int, ...]) -> tuple[int, ...]:
    """Return the SYN times of one connection attempt, followed by the time of its failure.

    The attempt fails at the first timer after the time that ``retries`` doubling waits would take,
    even with linear timeouts (``tcp_write_timeout`` in ``net/ipv4/tcp_timer.c``).
    """
    linear, limit_s = len(schedule_ns) - len(SYNS_DOUBLING_NS), 2 ** (retries + 1) - 1
    timers_s = (*range(linear), *(linear + 2**attempt - 1 for attempt in range(retries + 2)))
    count = sum(at_s < limit_s for at_s in timers_s)
    return tuple(from_seconds(float(at_s)) for at_s in timers_s[: count + 1])


def syn_tries_ns(retries: int, schedule_ns: tuple[int, ...]) -> tuple[int, ...]:
    """Return the SYN times of one connection attempt, in ns after the first.

    ``retries`` is tcp_syn_retries. ``schedule_ns`` is SYNS_DOUBLING_NS or SYNS_LINEAR_NS.
    """
    return _syn_timers_ns(retries, schedule_ns)[:-1]


def syn_timeout_ns(retries: int, schedule_ns: tuple[int, ...]) -> int:
    """Return the connect timeout in ns. For 6 retries it is 127 s, or 131 s since Linux 6.5."""
    return _syn_timers_ns(retries, schedule_ns)[-1]


def compute_resume_time(
    healed_ns: int,
    waiting_since_ns: int | None,
    reopened_ns: int | None,
    first_wait_ns: int = FIRST_WAIT_NS,
) -> int:
    """Return the time, in ns, at which an established connection resumes after a partition.

    ``waiting_since_ns`` is the send time of the oldest unacknowledged data. If it is None, the
    connection resumes at once. If TCP has given up, the peer also finds out at once.

    ``reopened_ns`` is when the program replaces the connection, or None if it never does.
    ``first_wait_ns`` is the initial retransmission timeout, which grows with the round-trip time.
    """
    if waiting_since_ns is None:
        return healed_ns
    tries = (waiting_since_ns + after_ns for after_ns in retransmissions_ns(first_wait_ns)[0])
    retry_ns = next((at_ns for at_ns in tries if at_ns >= healed_ns), healed_ns)
    return retry_ns if reopened_ns is None else min(retry_ns, max(reopened_ns, healed_ns))


def compute_connect_time(
    healed_ns: int, opened_ns: int, reopen: Callable[[int], int], syns_ns: tuple[int, ...]
) -> tuple[int, int]:
    """Return when a connection attempt succeeds after a partition, and when that attempt began.

    The first attempt begins at ``opened_ns``. The program replaces a pending attempt with a new one
    at ``reopen(opened_ns)``.
    """
    while True:
        next_ns = reopen(opened_ns)
        for after_ns in syns_ns:
            if healed_ns <= opened_ns + after_ns < next_ns:
                return opened_ns + after_ns, opened_ns
        opened_ns = next_ns
