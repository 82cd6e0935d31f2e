"""Reference probabilities of a false failover, by length of the outage.

The first tables come from runs of the tool's own loop (console, interval 15 s). ``DECK`` comes from
a simulation of the 1.5.3 daemon, with immediate errors and queries of 0.05 s.
"""

from dataclasses import dataclass
from typing import Final

from sengu.models.mysqlfailover.spec import MysqlFailoverSpec, QueryTimes
from sengu.sim.clock import from_seconds
from tests.validation.real_programs.mysqlfailover_bench import Bench, FaultKind


@dataclass(frozen=True)
class Outages:
    """A kind of outage, with pairs of (length in seconds, percent of phases that fail over).

    ``rounding_share`` is half the last digit of the reference, where a comparison depends on it.
    """

    title: str
    spec: MysqlFailoverSpec
    trouble: FaultKind
    false_percent: tuple[tuple[float, float], ...]
    delay_s: float = 0.0
    rounding_share: float = 0.0

    def bench(self, lasts_s: float) -> Bench:
        """Return the setup for an outage of this length."""
        routed = self.trouble == "silence"
        return Bench(self.spec, self.trouble, routed=routed, lasts_s=lasts_s, delay_s=self.delay_s)


def _make_spec(retries: int = 6) -> MysqlFailoverSpec:
    return MysqlFailoverSpec(
        master="master", slaves=("slave",), failover_mode="fail", tcp_syn_retries=retries
    )


# A connect that fails after 3 s has a single SYN retry. The published closed form assumes that, and
# not ARP, whose third request comes 1 s after the last SYN.
OUTAGES: Final = (
    Outages(
        "mysqld restarts, and refuses connections meanwhile",
        _make_spec(),
        "crash",
        (
            *((5, 0), (9, 16), (15, 16), (20, 16), (24, 34), (26, 44), (28, 56)),
            *((30, 66), (32, 78), (35, 94), (38, 100)),
        ),
    ),
    Outages(
        "network partition, a connect fails after 3 s",
        _make_spec(1),
        "silence",
        ((35, 0), (42, 12), (45, 28), (48, 44), (50, 56), (55, 83), (60, 83)),
    ),
    Outages(
        "network partition, a connect fails after 63 s",
        _make_spec(5),
        "silence",
        ((400, 0), (440, 56), (465, 83)),
    ),
    Outages(
        "network partition, a connect fails after 127 s",
        _make_spec(6),
        "silence",
        ((800, 0), (880, 83)),
    ),
)

# The simulation took 0.05 s for each query, even a failed one: its fastest detection, 9.2 s, is one
# query and three connects. The number of queries is assumed: two in the alive check, two for errant
# transactions, four on the master and two on the replica.
DECK_SPEC: Final = MysqlFailoverSpec(
    master="master",
    slaves=("slave",),
    failover_mode="fail",
    version="1.5.3",
    daemon=True,
    query_times=QueryTimes(
        alive_check=from_seconds(0.1),
        errant_check=from_seconds(0.1),
        report_master=from_seconds(0.2),
        report_slaves=from_seconds(0.1),
    ),
)

DECK: Final = Outages(
    "the talk's 1.5.3 daemon, immediate errors",
    DECK_SPEC,
    "crash",
    ((5, 0), (8, 9), (10, 15), (15, 16), (20, 16), (22, 19), (24, 31), (26, 43), (30, 67)),
    delay_s=0.025,
    # Known to two digits only (0.67 for 30 s).
    rounding_share=0.005,
)

DECK_DETECTION: Final = (9.2, 28.4, 39.5)
"""The minimum, mean and maximum seconds until a killed mysqld is declared down."""
