"""Each limit on a lag or an age, just below and just above it, after an hour without events.

Such a quantity grows while ticks are skipped, so both engines could agree on a wrong result. The
two values of a case are as far apart as the phases of the program's timers require.
"""

from pathlib import Path
from typing import NamedTuple

import pytest

from tests.support.people_worlds import OperatorWorld

IDLE_S = 3600


class Limit(NamedTuple):
    """A limit whose ``event`` is in the trace with ``occurs_s``, but not with ``absent_s``.

    ``{s}`` stands for that duration, and ``{end}`` for the time that long after the hour.
    """

    design: str
    faults: str
    absent_s: float
    occurs_s: float
    event: str


def with_client(blocks: str, options: str = "") -> str:
    use = f"{{write-rate: 100/s, {options}}}"
    return f"{blocks}\napplications: {{app: {{instances: [web], stores: {{db: {use}}}}}}}"


def patroni(dcs: str = "etcd: [c]") -> str:
    patroni = "patroni: {db: {postgresql: {use-pg-rewind: yes}}}"
    return with_client(f"postgresql: {{db: [a, b]}}\n{patroni}\n{dcs}")


def sentinel(options: str = "") -> str:
    redis = f"redis: {{db: {{master: a, replicas: [b], {options}}}}}"
    monitor = "sentinel: {db: {processes: [c], quorum: 1, down-after-milliseconds: 5s}}"
    return with_client(f"{redis}\n{monitor}")


def orchestrator(options: str = "", server: str = "") -> str:
    mysql = f'mysql: {{db: {{version: "8.0", source: a, replicas: [b, c], {server}}}}}'
    monitor = f"orchestrator: {{db: {{hosts: [web], {options}}}}}"
    return with_client(f"{mysql}\n{monitor}\nproxysql: {{db: [web]}}")


def consul(options: str) -> str:
    applications = "applications: {app: {instances: [web], calls: {api: consul}}, api: [d]}"
    return f"consul: {{servers: [a, b, c], {options}}}\n{applications}"


SEMI_SYNC = "rpl-semi-sync-master-enabled: yes, rpl-semi-sync-slave-enabled: yes"
CLUSTER = with_client("redis-cluster: {db: {shards: [[a, b], [c], [d]]}}")
LAGS = "exceeds maximum replication lag"
CUT_THEN_CRASH = "cut a-b at 1h; down a at {end}"

LIMITS = {
    # 1 MiB is 99 s of writes, and the published position is up to 10 s old.
    "maximum_lag_on_failover, etcd": Limit(patroni(), CUT_THEN_CRASH, 98, 111, LAGS),
    "maximum_lag_on_failover, Consul": Limit(patroni("consul: [c]"), CUT_THEN_CRASH, 98, 111, LAGS),
    "maximum_lag_on_failover, Kubernetes": Limit(
        patroni("kubernetes: [c]"), CUT_THEN_CRASH, 98, 111, LAGS
    ),
    "maximum_lag_on_failover, clean stop": Limit(
        patroni(), "cut a-b at 1h; down patroni@a at {end}", 98, 101, LAGS
    ),
    "maximum_lag_on_failover, writes end": Limit(
        patroni(), "cut a-b at 1h; down web at {end}; down a at 65min", 98, 101, LAGS
    ),
    "maximum_lag_on_failover, second leader": Limit(
        patroni(), "switchover db at 1s; cut a-b at 1h; down b at {end}", 98, 111, LAGS
    ),
    "maximum_lag_on_failover, slow replica": Limit(
        patroni().replace("[a, b]", "{primary: a, replicas: [b], write-lag: {s}}"),
        "down a at 1h",
        98,
        111,
        LAGS,
    ),
    "ttl": Limit(patroni(), "hang patroni@a at 1h for {s}", 19, 31, "lease-expired"),
    "wal_sender_timeout": Limit(
        patroni().replace("{db: {postgresql", "{db: {synchronous-mode: yes, postgresql"),
        "cut a-b at 1h for {s}",
        72,
        59,
        "outage",
    ),
    "min-replicas-max-lag": Limit(
        sentinel("min-replicas-to-write: 1"), "hang redis@b at 1h for {s}", 8.9, 12.1, "outage"
    ),
    "repl-timeout": Limit(
        with_client("redis: {db: [a, b]}"), "hang redis@a at 1h for {s}", 59, 63, "link-down"
    ),
    # 1 MiB is 104 s of writes and hellos.
    "repl-backlog-size": Limit(
        sentinel("dataset: {write-size: 100}"), "cut a-b at 1h for {s}", 102, 105, "full-resync"
    ),
    "down-after-milliseconds": Limit(sentinel(), "hang redis@a at 1h for {s}", 4.9, 6.3, "sdown"),
    # The link times out after 61 s, and may then be down for 50 s before the master is SDOWN.
    "10 x down-after-milliseconds": Limit(sentinel(), CUT_THEN_CRASH, 103, 110, "no-good-slave"),
    "cluster-node-timeout": Limit(CLUSTER, "hang a at 1h for {s}", 14, 24, "possibly-failing"),
    # The link times out after 61 s, and may then be down for 175 s before the election.
    "cluster-replica-validity-factor": Limit(CLUSTER, CUT_THEN_CRASH, 223, 210, "election-won"),
    "rpl_semi_sync_master_timeout": Limit(
        orchestrator(server=SEMI_SYNC),
        "hang mysql@b at 1h for {s}; hang mysql@c at 1h for {s}",
        9.9,
        10.1,
        "master_status value=OFF",
    ),
    "replica_net_timeout": Limit(
        orchestrator(), "hang mysql@a at 1h for {s}", 59, 61, "Slave_IO_Running"
    ),
    "ReasonableReplicationLagSeconds": Limit(
        orchestrator("replication-lag-query: yes, reasonable-replication-lag-seconds: 30s"),
        "hang mysql@a at 1h for {s}",
        29,
        34,
        "WithLaggingReplicas",
    ),
    "ReasonableMaintenanceReplicationLagSeconds": Limit(
        orchestrator(server="io-thread-lag: 1ms, sql-thread-lag: {s}"),
        "switchover db at 1h",
        20.1,
        19.9,
        "graceful-master-takeover",
    ),
    "RecoveryPeriodBlockSeconds": Limit(
        orchestrator("promotion-rules: {b: prefer}"),
        "down mysql@a at 1h; down mysql@b at {end}",
        3610,
        3590,
        "recovery-blocked",
    ),
    "evs.suspect_timeout": Limit(
        with_client("galera: {db: [a, b, c]}"), "hang c at 1h for {s}", 3.9, 7, " view"
    ),
    # A member is suspected after 5 s, and expelled after 5 s more, at a check every 15 s.
    "member_expel_timeout": Limit(
        with_client("group-replication: {db: [a, b, c]}"), "hang c at 1h for {s}", 9, 27, "expelled"
    ),
    "max_stale": Limit(
        consul("dns-config: {max-stale: 1min}, services: {api: {}}"),
        "hang consul@a at 1h for {s}; hang consul@b at 1h for {s}",
        59,
        63,
        "outage",
    ),
    # The reaper runs every 30 s.
    "deregister_critical_service_after": Limit(
        consul(
            "services: {api: {http-check: {interval: 1s, deregister-critical-service-after: 5min}}}"
        ),
        "hang api1@d at 1h for {s}",
        299,
        345,
        "deregist",
    ),
}


def trace_after_idle_hour(path: Path, limit: Limit, seconds: float, replication: int) -> str:
    """Return the trace since the end of the hour, and the word "outage" if there was one."""
    faults = limit.faults.format(s=f"{seconds}s", end=f"{IDLE_S + seconds}s").split("; ")
    design = limit.design.replace("{s}", f"{seconds}s")
    path.write_text(f"hosts: [a, b, c, d, web]\n{design}")
    world = OperatorWorld(str(path), faults=tuple(faults), on_call=False, replication=replication)
    world.run_until(IDLE_S - 1)
    before = len(world.story())
    world.run_until(IDLE_S + seconds - 0.001)
    outage = ["outage"] if world.world.service.failing_applications else []
    world.run_until(IDLE_S + seconds + 300)
    return "\n".join([*world.story()[before:], *outage])


@pytest.mark.parametrize("name", LIMITS)
def test_a_limit_applies_after_an_idle_hour(tmp_path: Path, name: str) -> None:
    """If this fails, skipped ticks hide a lag or an age, or count the idle time towards it."""
    limit = LIMITS[name]
    for replication in range(5):
        for seconds, occurs in ((limit.absent_s, False), (limit.occurs_s, True)):
            trace = trace_after_idle_hour(tmp_path / f"{seconds}.yaml", limit, seconds, replication)
            assert (limit.event in trace) == occurs, f"{seconds} s:\n{trace}"
