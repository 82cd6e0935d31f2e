"""Sentinel's periods and timeouts, and the schedules of its periodic tasks.

The values are the constants at the top of ``src/sentinel.c`` in Redis 7.0.15. They are the same in
2.8.19 and 3.0.0.
"""

from math import sqrt
from statistics import NormalDist
from typing import Final, NamedTuple

from sengu.models.sentinel.spec import SentinelSpec
from sengu.sim.clock import NS_PER_MS, NS_PER_S, from_seconds
from sengu.sim.grid import Grid, Regular, RoundedUp, Ticks
from sengu.sim.streams import Stream

# The timer fires slightly late, because the event loop rounds its wait up to whole milliseconds and
# other processes run. In measurements, +elected-leader and SLAVEOF NO ONE came 1.4 to 2 ms per tick
# later than the gaps imply: 0.218 and 0.220 s for three ticks (tests/fidelity/data/redis-real,
# means of C1_crash_da5 and C3_hostA_down).
_LATENESS_NS: Final = from_seconds(1.5e-3)

# Sentinel redraws hz from 10 to 19 at each tick, to desynchronise the Sentinels. A gap is 1000/hz
# ms, in whole milliseconds (``sentinelTimer``).
TICK_GAPS_NS: Final = tuple(1000 // hz * NS_PER_MS + _LATENESS_NS for hz in range(10, 20))

PING_NS: Final = NS_PER_S
INFO_NS: Final = 10 * NS_PER_S
FAST_INFO_NS: Final = NS_PER_S
HELLO_NS: Final = 2 * NS_PER_S
ASK_NS: Final = NS_PER_S
ANSWER_VALID_NS: Final = 5 * ASK_NS
RECONNECT_NS: Final = NS_PER_S
MIN_RECONNECT_NS: Final = 15 * NS_PER_S
SILENT_SUBSCRIPTION_NS: Final = 3 * HELLO_NS
MAX_DESYNC_NS: Final = NS_PER_S
MAX_ELECTION_NS: Final = 10 * NS_PER_S
RECONF_TIMEOUT_NS: Final = 10 * NS_PER_S
TILT_TRIGGER_NS: Final = 2 * NS_PER_S
TILT_NS: Final = 30 * NS_PER_S
CONVERT_WAIT_NS: Final = 4 * HELLO_NS
MASTER_SANE_INFO_NS: Final = 2 * INFO_NS
WRONG_ROLE_GRACE_NS: Final = 2 * INFO_NS
FRESH_NS: Final = 5 * PING_NS
FRESH_SLOW_INFO_NS: Final = 3 * INFO_NS

_MEAN_GAP_S: Final = sum(TICK_GAPS_NS) / len(TICK_GAPS_NS) / NS_PER_S
_MEAN_SQUARE_S2: Final = sum((gap / NS_PER_S) ** 2 for gap in TICK_GAPS_NS) / len(TICK_GAPS_NS)

# A task that becomes due between two ticks waits 38 ms on average for the next one. A PING is
# therefore sent every 1.04 s.
MEAN_WAIT_NS: Final = from_seconds(_MEAN_SQUARE_S2 / (2 * _MEAN_GAP_S))

_MEAN_CUBE_S3: Final = sum((gap / NS_PER_S) ** 3 for gap in TICK_GAPS_NS) / len(TICK_GAPS_NS)

# The standard deviation of that wait, 23 ms. It is the drift between two Sentinels per cycle.
WAIT_SD_S: Final = sqrt(
    _MEAN_CUBE_S3 / (3 * _MEAN_GAP_S) - (_MEAN_SQUARE_S2 / (2 * _MEAN_GAP_S)) ** 2
)

# A real cycle drifts randomly and loses its initial phase within minutes, whereas a fixed grid
# would keep it forever. So whenever a phase is set, the model draws a new cycle length with this
# standard deviation. After 150 cycles it has drifted as far as a real Sentinel: 0.28 s, compared
# with 0.30 s for a uniform phase.
_CYCLES_TO_DRIFT: Final = 150
DRIFT_SD_S: Final = WAIT_SD_S / sqrt(_CYCLES_TO_DRIFT)

# A silent connection is closed at the first tick after 15 s, and reopened one tick later.
REOPENED_EVERY_NS: Final = MIN_RECONNECT_NS + MEAN_WAIT_NS + from_seconds(_MEAN_GAP_S)

# A period runs from the reply, and must be exceeded in whole milliseconds. On the measured machines
# this adds 6 ms per cycle (tests/fidelity/data/redis-real, C3_hostA_down: the median from
# +try-failover to +promoted-slave is 1.044 s, whereas 1 s plus the mean wait is 1.038 s).
TURNAROUND_NS: Final = 6 * NS_PER_MS


def periodic_ticks(period_ns: int, phase_ns: int, ticks: Ticks) -> Grid:
    """Return the ticks at which a periodic task runs; it is first due at ``phase_ns``.

    The real program counts each period from the tick that last ran the task. Cycles of the mean
    length from a fixed phase have the same rate, and allow any tick to be computed directly.
    """
    return RoundedUp(Regular(phase_ns, period_ns + TURNAROUND_NS + MEAN_WAIT_NS), ticks)


def ping_period_ns(down_after_ns: int) -> int:
    """Return the PING period in ns: one second, or down-after-milliseconds if that is less."""
    return min(PING_NS, down_after_ns)


def ping_cycle_ns(down_after_ns: int) -> int:
    """Return the mean time between two PINGs, in ns."""
    return ping_period_ns(down_after_ns) + TURNAROUND_NS + MEAN_WAIT_NS


class Phases(NamedTuple):
    """The times of a Sentinel's first PING, INFO and hello, in ns."""

    ping_ns: int
    info_ns: int
    hello_ns: int


def draw_phases(stream: Stream, now_ns: int, spec: SentinelSpec, index: int) -> Phases:
    """Draw the phases of a Sentinel's cycles at the start of a run.

    ``index`` is its position in the start order. The phases of long-running Sentinels are
    independent. Soon after a start they are not, because cycles drift only by the jitter of the
    ticks; ``started-apart`` and ``started-ago`` model this. In ``C3_hostA_down`` of
    ``tests/fidelity/data/redis-real``, S2 and S3 ping half a cycle apart more often than together
    (mean resultant length 0.167 +- 0.058 at 0.50 s, over 300 trials).

    All INFOs of one Sentinel share a phase, because it discovers the replicas together. In one of
    eight measured failovers (``C1_crash_da5``) they did not, and the failover ended up to 0.7 s
    sooner.
    """
    cycle_ns = ping_cycle_ns(spec.down_after_milliseconds)
    ping_u = stream.uniform()
    info_u = stream.uniform()
    hello_u = stream.uniform()

    if spec.started_apart is None:
        ping_ns = round(ping_u * cycle_ns)
    else:
        cycles = spec.started_ago / cycle_ns
        drift_s = NormalDist().inv_cdf(ping_u) * WAIT_SD_S * sqrt(cycles)
        ping_ns = round(index * spec.started_apart + drift_s * NS_PER_S) % cycle_ns

    return Phases(
        ping_ns=now_ns + ping_ns,
        info_ns=now_ns + round(info_u * INFO_NS),
        hello_ns=now_ns + round(hello_u * HELLO_NS),
    )
