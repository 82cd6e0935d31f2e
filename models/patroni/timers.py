"""Patroni's timers: their defaults, and how Patroni adjusts the configured values.

Source: ``config.py`` (``__DEFAULT_CONFIG``) and ``global_config.py`` of Patroni 3.0.2 and 4.1.5.
"""

from functools import cache
from typing import Final, NamedTuple

from sengu.models.patroni.versions import CORRECTS_TIMERS
from sengu.sim.clock import NS_PER_S

DEFAULTS_S: Final = {"ttl": 30, "loop_wait": 10, "retry_timeout": 10, "primary_start_timeout": 300}


class Timers(NamedTuple):
    """Patroni's three main timers."""

    ttl_ns: int
    loop_wait_ns: int
    retry_timeout_ns: int


MIN_TIMERS: Final = Timers(20 * NS_PER_S, NS_PER_S, 3 * NS_PER_S)
"""The minimum values that Patroni accepts."""


@cache
def effective_timers(version: str, configured: Timers) -> Timers:
    """Return the timers that Patroni actually uses, given the configured values.

    Since 3.2.0, Patroni raises each timer to its minimum. It then shortens ``loop_wait`` and, if
    necessary, ``retry_timeout`` until ``loop_wait + 2 * retry_timeout <= ttl``
    (``_validate_and_adjust_timeouts`` in ``config.py``). Earlier versions use them unchanged.
    """
    if not CORRECTS_TIMERS.applies_to(version):
        return configured
    ttl_ns, loop_wait_ns, retry_timeout_ns = map(max, configured, MIN_TIMERS, strict=True)
    min_loop_ns = MIN_TIMERS.loop_wait_ns
    if min_loop_ns + 2 * retry_timeout_ns > ttl_ns:
        whole_s = (ttl_ns - min_loop_ns) // NS_PER_S // 2
        return Timers(ttl_ns, min_loop_ns, whole_s * NS_PER_S)
    return Timers(ttl_ns, min(loop_wait_ns, ttl_ns - 2 * retry_timeout_ns), retry_timeout_ns)
