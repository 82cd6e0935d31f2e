"""Measured Patroni failovers, and the simulation of each fault.

Source: "Setup" and "Columns" in the README of
``tests/fidelity/data/patroni-real``. A simulated trial repeats the harness's conditions: the etcd
leader, the length of a partition, and the restart time of a killed Patroni.
"""

import csv
from collections.abc import Callable, Mapping, Sequence
from functools import cache
from pathlib import Path
from typing import Final, NamedTuple

from sengu.experiments.simulation.trials.event_log import EventLog, Milestones
from sengu.experiments.simulation.trials.fault_script import FaultCommand
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.experiments.spec.catalogue import load_design
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.etcd.cluster import EtcdCluster
from sengu.models.patroni.store_failover import PatroniCluster
from sengu.models.patroni.versions import WAITS_FOR_REPLICAS
from sengu.sim.clock import NS_PER_S, from_seconds
from sengu.sim.distributions import Lognormal, Uniform
from sengu.sim.watch import Watch

DATA: Final = Path(__file__).parents[2] / "fidelity" / "data" / "patroni-real" / "trials.csv"

Row = Mapping[str, str]

FAULT_S: Final = 1.0
_OBSERVED_S: Final = 130.0
_LEADER: Final = "a"
_STANDBY: Final = "b"
"""The first replica by name, which is the synchronous one if there is one."""


class Setting(NamedTuple):
    """A measured setting of one version."""

    patroni: str
    name: str

    @property
    def overrides(self) -> tuple[str, ...]:
        """The design values that differ from the default."""
        values = [f"patroni.pg.version={self.patroni.rpartition('.')[0]}"]
        values += [_START[self.patroni], _CRASH_RECOVERY[self.patroni], _RATE]
        if self.name != "default":
            values += [
                "patroni.pg.ttl=20s",
                "patroni.pg.loop-wait=5s",
                "patroni.pg.retry-timeout=5s",
            ]
        if self.name == "fast-sync":
            values.append("patroni.pg.synchronous-mode=yes")
        return tuple(values)


_FAST: Final = ("ttl=20s", "loop-wait=5s", "retry-timeout=5s")

# Patroni's start-up time on the lab machine: ``demote_decided`` minus ``returned`` in the trials
# that killed it. The quartiles are 2.5, 3.2 and 4.8 s, and 7.5, 8.7 and 10.8 s.
_START: Final = {
    "3.0.2": "patroni.pg.start={law: lognormal, median: 3.3s, log-sd: 0.45}",
    "4.1.5": "patroni.pg.start={law: lognormal, median: 8.7s, log-sd: 0.35}",
}
# A writer waits 50 ms plus the response time: ``acked_old_direct`` / ``old_last_write`` in the
# partition trials.
_RATE: Final = "applications.app.stores.pg.write-rate=18.6/s"
# A direct writer reconnects to its own server after a timeout, whereas the design's client finds
# the new primary. This matters if the old primary keeps running and later acknowledges again.
_DIRECT_WRITER: Final = "applications.app.stores.pg.resolver=fixed"
# Crash recovery of a killed PostgreSQL: ``first_write`` of postgres-killed, minus the wait for the
# first cycle that could notice (from ``since_loop``), a second for the start, and the effect of
# ``_SLOWNESS``.
_CRASH_RECOVERY: Final = {
    "3.0.2": "postgresql.pg.crash-recovery={law: lognormal, median: 4.1s, log-sd: 0.6}",
    "4.1.5": "postgresql.pg.crash-recovery={law: lognormal, median: 6.1s, log-sd: 0.45}",
}
# The time for which a dead process remained a zombie, because the lab's init reaped once a second.
# Patroni treats such a PostgreSQL as running (README, "Limits").
_ZOMBIE_TIME: Final = Uniform(1.0, 2.0)
# The variation of Patroni's own step times between trials, from the steps of a switchover.
_SLOWNESS: Final = Lognormal(median_s=1.0, log_sd=0.35)


@cache
def read_measurements() -> dict[tuple[Setting, str], list[Row]]:
    """Return the measured trials by setting and fault."""
    trials: dict[tuple[Setting, str], list[Row]] = {}
    with DATA.open(newline="", encoding="utf-8") as file:
        for row in csv.DictReader(file):
            key = Setting(row["patroni"], row["setting"]), row["fault"]
            trials.setdefault(key, []).append(row)
    return trials


def _make_isolation(host: str, lasts_s: float) -> tuple[str, ...]:
    return (f"isolate {host} at 1s for {lasts_s * 1000:.0f}ms",)


def _choose_etcd_leader(fault: str, row: Row, replication: int) -> str:
    """Return the host of etcd's leader: the measured one, or any that is consistent with it."""
    if fault == "etcd-leader-silent":
        return _STANDBY if row["sync_standby_hit"] == "1" else "c"
    target = _STANDBY if fault == "standby-silent" else _LEADER
    others = [host for host in ("a", "b", "c") if host != target]
    return target if row["etcd_leader_hit"] == "1" else others[replication % 2]


def _make_script(fault: str, row: Row, etcd_leader: str) -> tuple[str, ...]:
    """Return the faults of a trial. A switchover and a late restart are scheduled separately."""
    if fault == "host-silent":
        return _make_isolation(_LEADER, float(row["returned"]))
    if fault == "blip":
        return _make_isolation(_LEADER, float(row["silence"]))
    if fault in ("etcd-leader-silent", "standby-silent"):
        host = etcd_leader if fault == "etcd-leader-silent" else _STANDBY
        return _make_isolation(host, float(row["returned"]))
    if fault == "partition":
        others = ("b", "c")
        lasts_ms = round(float(row["returned"]) * 1000)
        return tuple(f"cut {_LEADER}-{other} at 1s for {lasts_ms}ms" for other in others)
    if fault == "postgres-killed":
        return ("kill postgresql@a at 1s",)
    if fault == "patroni-restarted":
        return ("restart patroni@a at 1s after 100ms",)
    return ("kill patroni@a at 1s",) if fault == "patroni-killed" else ()


def simulate_trials(
    setting: Setting, fault: str, replications: range, seed: int = 0
) -> list[Milestones]:
    """Simulate trials, and return a row with the measured columns for each replication."""
    rows = read_measurements()[setting, fault]
    writer = (_DIRECT_WRITER,) if fault == "patroni-killed" else ()
    _, design = load_design("patroni-3-hosts", (*setting.overrides, *writer))
    return [_simulate(design, fault, rows[n % len(rows)], n, seed) for n in replications]


def _simulate(design: DesignSpec, fault: str, row: Row, replication: int, seed: int) -> Milestones:
    etcd_leader = _choose_etcd_leader(fault, row, replication)
    faults = parse_script(design, _make_script(fault, row, etcd_leader))
    until_ns = from_seconds(FAULT_S + _OBSERVED_S)
    order = TrialConfig(design, faults, until_ns, seed, replication)
    trial = run_trial(order, lambda trial: _prepare(trial, fault, row, etcd_leader))
    return _find_milestones(trial, fault, faults)


def _get_cluster(trial: Trial) -> PatroniCluster:
    (cluster,) = trial.world.managers.values()
    assert isinstance(cluster, PatroniCluster)
    return cluster


def _prepare(trial: Trial, fault: str, row: Row, etcd_leader: str) -> None:
    cluster, kernel = _get_cluster(trial), trial.world.kernel
    _move_etcd(trial.world.clusters["etcd"], etcd_leader)
    slowness = _SLOWNESS.sample_ns(kernel.stream("inject", "harness")) / NS_PER_S
    for host in trial.world.hosts.values():
        host.slow_factor = slowness
    if row["sync_live"] == "0":
        # An earlier restart of Patroni has removed the name.
        cluster.store.first_master.set_synchronous_standby_names(())
    old = cluster.patronis[_LEADER]
    rank = kernel.claim_rank("inject/harness")
    if fault == "switchover":
        at_ns = trial.start_ns + from_seconds(FAULT_S)
        kernel.call_at(at_ns, rank, old.requests.switch_over)
    if fault == "patroni-killed":
        old.process.enabled = False
        wait_ns = from_seconds(float(row["returned"]) - float(row["first_write"]))

        def restart() -> None:
            old.process.enabled = True
            old.process.start()

        def on_takeover(has_failed_over: bool) -> None:
            if has_failed_over:
                kernel.call_at(kernel.now + wait_ns, rank, restart)

        def has_failed_over() -> bool:
            return any(
                server.process.host.name != _LEADER for server in cluster.store.writable_masters
            )

        Watch(kernel, "inject/harness/moved", has_failed_over, on_takeover, False)


def _move_etcd(etcd: EtcdCluster, host: str) -> None:
    """Move etcd's leadership, like ``etcdctl move-leader``."""
    chosen, leader = etcd.members[host], etcd.leader
    if leader is not None and leader is not chosen:
        leader.step_down("moved")
        chosen.term = leader.term
        chosen.lead()


# Observations ---------------------------------------------------------------------------------


class _Writes:
    """The times at which each server acknowledged the writes of its direct writer."""

    def __init__(self, trial: Trial, faults: Sequence[FaultCommand]) -> None:
        self._trial = trial
        self.by_host = {
            address.partition("@")[2]: [
                *self._clip_to_reachable(address.partition("@")[2], start_ns, end_ns, faults)
                for start_ns, end_ns in meter.accepting_intervals
            ]
            for address, meter in trial.servers.items()
        }

    def _since_fault_s(self, at_ns: int) -> float:
        return (at_ns - self._trial.start_ns) / NS_PER_S - FAULT_S

    def _clip_to_reachable(
        self, host: str, start_ns: int, end_ns: int, faults: Sequence[FaultCommand]
    ) -> list[tuple[float, float]]:
        """Return the parts of an interval during which the host was not isolated."""
        start_s, end_s = self._since_fault_s(start_ns), self._since_fault_s(end_ns)
        for fault in faults:
            if fault.kind == "isolate" and fault.target == host:
                heals_s = (fault.lasts_ns or 0) / NS_PER_S
                parts = [(start_s, min(end_s, 0.0)), (max(start_s, heals_s), end_s)]
                return [(begin, end) for begin, end in parts if end > begin]
        return [(start_s, end_s)]

    def find_longest_gap(self) -> tuple[float, float]:
        """Return the longest write gap that ends after the fault, and its end."""
        spans = sorted(span for spans in self.by_host.values() for span in spans)
        gaps, until_s = [(0.0, 0.0)], -FAULT_S
        for start_s, end_s in spans:
            if start_s > max(until_s, 0.0):
                gaps.append((start_s - until_s, start_s))
            until_s = max(until_s, end_s)
        return max(gaps)


def _find_milestones(trial: Trial, fault: str, faults: Sequence[FaultCommand]) -> Milestones:
    zero_ns = trial.start_ns + from_seconds(FAULT_S)
    log, writes = EventLog(trial.world.trace.records, zero_ns), _Writes(trial, faults)
    acquisitions = [
        event for event in log.find_all("acquired-lock") if event.entity != f"patroni@{_LEADER}"
    ]
    releases = [
        event for event in log.find_all("lease-expired") if "leader" in str(event.words["keys"])
    ]
    releases += log.find_all("released-lock")
    events = {
        "demote_decided": log.first("demoting-self", entity=f"patroni@{_LEADER}"),
        "old_stopping": log.first("shutdown", entity=f"postgresql@{_LEADER}"),
        "key_gone": min(releases, key=lambda event: event.at_s, default=None),
        "key_taken": next(iter(acquisitions), None),
    }
    row: Milestones = {column: event.at_s for column, event in events.items() if event is not None}
    gap_s, back_s = writes.find_longest_gap()
    row |= {
        "moved": int(bool(acquisitions)),
        "gap_direct": gap_s,
        "lost_direct": _get_cluster(trial).store.lost_writes,
    }
    if acquisitions:
        new = acquisitions[0].entity.partition("@")[2]
        if promoted := log.first("promoted", entity=f"patroni@{new}"):
            row["promoted"] = promoted.at_s
        first = [start for start, _ in writes.by_host[new] if start > 0]
        if first:
            row["first_write"] = first[0]
        until_s = max(acquisitions[0].at_s, float(row.get("old_stopping", 0.0)))
        last = [end for start, end in writes.by_host[_LEADER] if end > 0 and start < until_s]
        if last:
            row["old_last_write"] = last[-1]
    elif gap_s > 1.0:
        row["first_write"] = back_s
        if repromotion := log.first("promoted", entity=f"patroni@{_LEADER}"):
            row["promoted"] = repromotion.at_s
    if fault == "postgres-killed":
        draws = trial.world.kernel.stream("inject", "still-there")
        late_s = _ZOMBIE_TIME.sample_ns(draws) / NS_PER_S
        row |= {name: float(row[name]) + late_s for name in ("gap_direct", "first_write")}
    if fault == "switchover" and WAITS_FOR_REPLICAS.applies_to(_get_cluster(trial).spec.version):
        # Patroni then waits a second for replicas before it releases the key.
        late = ("key_gone", "key_taken", "promoted", "first_write", "gap_direct")
        row |= {name: float(row[name]) + 1.0 for name in late}
    return row


Simulate = Callable[[Setting, str, range, int], list[Milestones]]
