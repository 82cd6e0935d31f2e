"""Small designs in which two faults meet, each with its annual harm in closed form.

A fault with an MTBF of T and a mean duration of D is active for the share u = D / (T + D) of the
time. Clients offer 50 writes a second. Nothing here calls sengu; the times of single failovers come
from single trials.
"""

from collections.abc import Callable
from math import exp
from typing import Final, NamedTuple

from tests.support.generated_designs import Block

DAY_S: Final = 86400.0
YEAR_S: Final = 365.25 * DAY_S
WRITES_PER_S: Final = 50.0

_MYSQL_FAILOVER_S: Final = 28 + (1801 - 28) / 130
"""Three pings and the promotion. In 1 stop of 130 the tool exits, and users wait for 30 minutes."""

_SENTINEL_FAILOVER_S: Final = 6.0
"""``down-after-milliseconds``, and a second for the election and the promotion."""

_PEOPLE: Final = {"acknowledge": "5min", "restart": "3min", "manual-failover": "30min"}

_WEB_CRASH: Final = {"fault": "down", "on": ["web"], "mtbf": "1y", "lasts": "2h"}
"""It makes the downtime precise at once, so that only the lost writes can ask for more pairs."""

MYSQL: Final[Block] = {
    "hosts": {"dc": ["db1", "db2", "admin", "web"]},
    "mysql": {"shop": {"master": "db1", "slaves": ["db2"], "crash-recovery": "30s"}},
    "mysqlfailover": {"monitor": {"host": "admin", "force": True, "exec-after": ["move-address"]}},
    "address": {"vip": {"hosts": ["db1", "db2"]}},
    "applications": {"web": {"instances": ["web"], "stores": {"shop": "address"}}},
}
REDIS: Final[Block] = {
    "hosts": {"dc": ["r1", "r2", "web"]},
    "redis": {"cache": {"master": "r1", "replicas": ["r2"], "appendonly": True}},
    "sentinel": {"cache": {"processes": ["r1", "r2", "web"], "down-after-milliseconds": "5s"}},
    "applications": {"web": {"instances": ["web"], "stores": {"cache": "sentinel"}}},
}


class ClosedForm(NamedTuple):
    """A design, a profile, and the annual mean of some harms.

    ``swept`` is a second fault, and another MTBF for it. The answers must also hold in a sweep that
    has a row with that value.
    """

    design: Block
    profile: Block
    answers: dict[str, float]
    swept: tuple[str, str] | None = None


def _fault(kind: str, on: str | list[str], mtbf: str, **duration: str) -> Block:
    return {"fault": kind, "on": on, "mtbf": mtbf, **duration}


def _share(days: float, mtbf_years: float = 1.0) -> float:
    return days * DAY_S / (mtbf_years * YEAR_S + days * DAY_S)


def _loss_per_break(days: float, failovers_per_year: float) -> float:
    """Return the mean loss of one break of a fixed length D.

    The first failover, at a rate f, loses the writes since the break began. The integral of
    t f exp(-f t) from 0 to D is (1 - (1 + f D) exp(-f D)) / f.
    """
    per_s = failovers_per_year / YEAR_S
    count = per_s * days * DAY_S
    return WRITES_PER_S * (1 - (1 + count) * exp(-count)) / per_s


def cut_replica() -> ClosedForm:
    """Replication is cut for three days on average, and the master fails once a year.

    A share u of the failovers meets a cut, whose mean age is D. Only the first one in each cut
    counts, which divides the loss by (1 + f D)^2. The old master returns as a second master. An
    operator repoints it after 37 min, but not before the cut ends, on average D later.
    """
    faults = {
        "replication-cut": _fault("cut", ["db1-db2"], "1y", mttr="3d"),
        "crash": _fault("down", ["db1", "db2", "web"], "1y", mttr="2h"),
    }
    lasts_s = 3 * DAY_S
    p_first = 1 / (1 + lasts_s / YEAR_S)
    answers = {
        "writes_lost": _share(3) * lasts_s * WRITES_PER_S * p_first**2,
        "split_brain_s": 37 * 60 + _share(3) * (lasts_s - 7200) * p_first,
    }
    return ClosedForm(MYSQL, {"faults": faults, "people": _PEOPLE}, answers)


def stopped_receiver() -> ClosedForm:
    """A replica receives nothing for 90 days, once in five years; see `_loss_per_break`."""
    faults = {
        "broken": _fault("stop-replication", "mysql", "5y", lasts="90d"),
        "web-crash": _WEB_CRASH,
        "stop": _fault("down", "mysql", "1y", lasts="30min"),
    }
    per_year = (1 - _share(90, 5)) / 5
    answers = {"writes_lost": per_year * _loss_per_break(90, 1)}
    return ClosedForm(MYSQL, {"faults": faults, "people": _PEOPLE}, answers)


def stopped_applier_among_pauses() -> ClosedForm:
    """An applier fails for 14 days, beside six failovers a year and hundreds of harmless pauses."""
    faults = {
        "broken": _fault("stop-replication", "mysql", "2y", lasts="14d") | {"applier": True},
        "stop": _fault("down", "mysql", "60d", lasts="30min"),
        "pause": _fault("hang", "hosts", "3d", lasts="200ms"),
        "web-crash": _WEB_CRASH,
    }
    per_year = (1 - _share(14, 2)) / 2
    answers = {"writes_lost": per_year * _loss_per_break(14, 365.25 / 60)}
    return ClosedForm(MYSQL, {"faults": faults, "people": _PEOPLE}, answers)


def dead_monitor(days: int = 21) -> ClosedForm:
    """Of the master's stops, a share u meets no mysqlfailover, and lasts for its 30 minutes."""
    faults = {
        "monitor-dead": _fault("down", "mysqlfailover", "1y", mttr=f"{days}d"),
        "mysqld-down": _fault("down", "mysql", "1y", lasts="30min"),
    }
    total_downtime_s = _share(days) * 1801 + (1 - _share(days)) * _MYSQL_FAILOVER_S
    return ClosedForm(
        MYSQL, {"faults": faults, "people": _PEOPLE}, {"total_downtime_s": total_downtime_s}
    )


def mostly_dead_monitor() -> ClosedForm:
    """The same for a fifth of the time. That load is too high for pairs, and needs whole years."""
    return dead_monitor(days=90)


def slow_repairs() -> ClosedForm:
    """Three Redis hosts take a week to repair, and users need two of them.

    At least two are down for the share 3 u^2 - 2 u^3. The master fails while exactly one other host
    is down 3 u (1 - u)^2 / T times a year. In half of these cases the stale host returns first, and
    is promoted. It lacks the writes of D on average. That mechanism was read from a trial.
    """
    hosts = ["r1", "r2", "r3"]
    store = {"master": "r1", "replicas": hosts[1:], "appendonly": True, "min-replicas-to-write": 1}
    design = REDIS | {
        "hosts": {"az1": ["r1"], "az2": ["r2"], "az3": ["r3", "web"]},
        "redis": {"cache": store},
        "sentinel": {"cache": {"processes": hosts, "down-after-milliseconds": "5s"}},
    }
    u = _share(7, 3)
    answers = {
        "total_downtime_s": (3 * u**2 - 2 * u**3) * YEAR_S + _SENTINEL_FAILOVER_S / 3,
        "writes_lost": u * (1 - u) ** 2 / 2 * 7 * DAY_S * WRITES_PER_S,
    }
    faults = {"hardware": _fault("down", "redis-hosts", "3y", mttr="1w")}
    return ClosedForm(design, {"faults": faults}, answers)


def unlinked_redis_replica() -> ClosedForm:
    """Sentinel does not promote a replica whose link has long been down, so users wait an hour."""
    faults = {
        "broken": _fault("stop-replication", "redis", "1y", mttr="14d"),
        "stop": _fault("down", "redis", "1y", lasts="1h"),
    }
    total_downtime_s = _share(14) * 3600 + (1 - _share(14)) * _SENTINEL_FAILOVER_S
    return ClosedForm(REDIS, {"faults": faults}, {"total_downtime_s": total_downtime_s})


def two_stores() -> ClosedForm:
    """MySQL's replica breaks for three days, while Redis fails over twice as often as MySQL."""
    stores = {"shop": "address", "cache": "sentinel"}
    design = MYSQL | REDIS
    design["hosts"] = {"dc": ["db1", "db2", "admin", "r1", "r2", "web"]}
    design["applications"] = {"web": {"instances": ["web"], "stores": stores}}
    faults = {
        "broken": _fault("stop-replication", "mysql", "1y", lasts="3d"),
        "mysql-stop": _fault("down", "mysql", "1y", lasts="5min"),
        "redis-stop": _fault("down", "redis", "0.5y", lasts="1min"),
        "web-crash": _WEB_CRASH,
    }
    answers = {"writes_lost:shop": (1 - _share(3)) * _loss_per_break(3, 1)}
    return ClosedForm(design, {"faults": faults, "people": _PEOPLE}, answers)


def dead_template() -> ClosedForm:
    """Redis fails over once a year, and consul-template is dead for a week, once in five years.

    The hosts file then stays stale for half that week, unless a second failover comes first, which
    takes a share f D / 3 off that; as much again is lost because that failover starts no outage.
    The web host's crash adds 300 s, and ordinary failovers and restarts 35 s.
    """
    use = {"resolver": "consul-template", "leaves-on-read-only": True}
    design = {
        "hosts": {"dc": ["r1", "r2", "ops", "web"]},
        "redis": {"shop": {"master": "r1", "replicas": ["r2"]}},
        "sentinel": {"shop": {"processes": ["r1", "r2", "ops"], "down-after-milliseconds": "5s"}},
        "consul": {"servers": ["ops"]},
        "names": {"hosts": ["web"]},
        "applications": {"web": {"instances": ["web"], "stores": {"shop": use}}},
    }
    faults = {
        "template": _fault("down", "consul-templates", "5y", lasts="7d"),
        "crash": _fault("down", ["r1", "r2", "web"], "1y", lasts="3min"),
        "out-of-memory": _fault("kill", "redis", "0.5y"),
    }
    lasts_s = 7 * DAY_S
    stale_s = _share(7, 5) * lasts_s / 2 * (1 - 2 / 3 * lasts_s / YEAR_S)
    return ClosedForm(
        design, {"faults": faults}, {"total_downtime_s": stale_s + 335}, ("out-of-memory", "3d")
    )


def dead_resolver() -> ClosedForm:
    """Open connections outlive a dead Consul agent, but none can be made after Redis restarts.

    No master moves. Users wait from the first restart, at a rate f, until the end of the week D:
    D - (1 - exp(-f D)) / f. Each restart alone takes about a second.
    """
    design = {
        "hosts": {"dc": ["db", "ops", "web"]},
        "redis": {"shop": {"master": "db", "appendonly": True}},
        "consul": {"servers": ["ops"], "services": {"shop": {"check": {"interval": "10s"}}}},
        "applications": {"web": {"instances": ["web"], "stores": {"shop": "consul"}}},
    }
    faults = {
        "resolver": _fault("down", ["consul@web"], "5y", lasts="7d"),
        "restart": _fault("kill", "redis", "1y"),
        "pause": _fault("hang", ["db"], "10d", lasts="10ms"),
    }
    waited_s = 7 * DAY_S - (1 - exp(-7 * DAY_S / YEAR_S)) * YEAR_S
    total_downtime_s = (1 - _share(7, 5)) / 5 * waited_s + 1
    return ClosedForm(
        design, {"faults": faults}, {"total_downtime_s": total_downtime_s}, ("pause", "1d")
    )


def stopped_at_boot() -> ClosedForm:
    """The replica boots twice a year, and one time in ten does not replicate for a week."""
    faults = {
        "crash": _fault("down", ["db1", "db2"], "0.5y", lasts="30min"),
        "not-started": {
            "fault": "stop-replication",
            "on": "mysql",
            "at-boot": "10%",
            "lasts": "7d",
        },
        "web-crash": _WEB_CRASH,
    }
    answers = {"writes_lost": 2 * 0.1 * _loss_per_break(7, 2)}
    return ClosedForm(MYSQL, {"faults": faults, "people": _PEOPLE}, answers, ("crash", "30d"))


def both_stuck_at_boot() -> ClosedForm:
    """After one reboot in fifty, an application stays down for two weeks. Users need one of two.

    Both faults of the pair are at-boot faults. An instance is up for 50 reboots between them, which
    gives its share u with the boots of 2 min. Both are down for u^2. The database adds its crash.
    """
    webs = ["web1", "web2"]
    design = {
        "hosts": {"dc": ["db", *webs]},
        "redis": {"shop": {"master": "db"}},
        "applications": {"web": {"instances": webs, "stores": ["shop"]}},
    }
    faults = {
        "reboot": _fault("reboot", webs, "30d"),
        "stuck": {"fault": "down", "on": "applications", "at-boot": "2%", "lasts": "14d"},
        "crash": _fault("down", ["db"], "1y", lasts="1h"),
    }
    u = 14 / (50 * 30 + 14) + 120 / (30 * DAY_S)
    return ClosedForm(
        design, {"faults": faults}, {"total_downtime_s": u**2 * YEAR_S + 3720}, ("reboot", "14d")
    )


def two_second_causes() -> ClosedForm:
    """Host crashes promote a broken replica; in the sweep's other row, crashes of mysqld do."""
    faults = {
        "broken": _fault("stop-replication", "mysql", "2y", lasts="14d"),
        "host-crash": _fault("down", ["db1", "db2"], "2y", lasts="1h"),
        "mysqld-crash": _fault("down", "mysql", "100y", lasts="10min"),
        "web-crash": _WEB_CRASH,
    }
    answers = {"writes_lost": (1 - _share(14, 2)) / 2 * _loss_per_break(14, 0.51)}
    profile = {"faults": faults, "people": _PEOPLE}
    return ClosedForm(MYSQL, profile, answers, ("mysqld-crash", "14d"))


CASES: Final[dict[str, Callable[[], ClosedForm]]] = {
    case.__name__.replace("_", "-"): case
    for case in (
        cut_replica,
        stopped_receiver,
        stopped_applier_among_pauses,
        dead_monitor,
        mostly_dead_monitor,
        slow_repairs,
        unlinked_redis_replica,
        two_stores,
        dead_template,
        dead_resolver,
        stopped_at_boot,
        both_stuck_at_boot,
        two_second_causes,
    )
}
