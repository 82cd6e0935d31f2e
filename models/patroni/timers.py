"""Patroni's timers: what they are by default, and what it makes of those that are written.

Source: ``config.py`` (``__DEFAULT_CONFIG``) and ``global_config.py`` of Patroni 3.0.2 and 4.1.5.
"""

from __future__ import annotations

from functools import cache
from typing import Final, NamedTuple

from sengu.models.patroni.versions import CORRECTS_TIMERS
from sengu.sim.clock import NS_PER_S

DEFAULTS_S: Final = {"ttl": 30, "loop_wait": 10, "retry_timeout": 10, "primary_start_timeout": 300}


class Timers(NamedTuple):
    """The three timers that Patroni goes by, ns."""

    ttl_ns: int
    loop_wait_ns: int
    retry_timeout_ns: int


LEAST_TIMERS: Final = Timers(20 * NS_PER_S, NS_PER_S, 3 * NS_PER_S)
"""What Patroni takes at least."""


@cache
def timers_in_force(version: str, written: Timers) -> Timers:
    """Return what Patroni makes of the timers that are written.

    Since 3.2.0 it raises each to its least value, and then shortens ``loop_wait``, if need be also
    ``retry_timeout``, until ``loop_wait + 2 * retry_timeout <= ttl`` (``config.py``,
    ``_validate_and_adjust_timeouts``). Before, it took them as they were.
    """
    if not CORRECTS_TIMERS.holds(version):
        return written
    ttl_ns, loop_wait_ns, retry_timeout_ns = map(max, written, LEAST_TIMERS)
    least_loop_ns = LEAST_TIMERS.loop_wait_ns
    if least_loop_ns + 2 * retry_timeout_ns > ttl_ns:
        whole_s = (ttl_ns - least_loop_ns) // NS_PER_S // 2
        return Timers(ttl_ns, least_loop_ns, whole_s * NS_PER_S)
    return Timers(ttl_ns, min(loop_wait_ns, ttl_ns - 2 * retry_timeout_ns), retry_timeout_ns)
