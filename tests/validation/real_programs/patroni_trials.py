"""Measured failovers of Patroni, and how each fault is simulated.

Source: ``tests/fidelity/data/patroni-real``, README "Set-up", "Faults" and "Columns of trials.csv".
A simulated trial repeats what the harness did: which member led etcd, how long a silence lasted,
when a killed Patroni came back.
"""

from __future__ import annotations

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
from sengu.models.patroni.patronis import PatroniCluster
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
"""The synchronous one, if there is one: the first by name."""


class Setting(NamedTuple):
    """One of the measured settings of a version."""

    patroni: str
    name: str

    @property
    def overrides(self) -> tuple[str, ...]:
        """The values of the design that differ."""
        found = [f"patroni.pg.version={self.patroni.rpartition('.')[0]}"]
        found += [_START[self.patroni], _CRASH_RECOVERY[self.patroni], _RATE]
        if self.name != "default":
            found += [
                "patroni.pg.ttl=20s",
                "patroni.pg.loop-wait=5s",
                "patroni.pg.retry-timeout=5s",
            ]
        if self.name == "fast-sync":
            found.append("patroni.pg.synchronous-mode=yes")
        return tuple(found)


_FAST: Final = ("ttl=20s", "loop-wait=5s", "retry-timeout=5s")

# How long a restarted Patroni took on that machine: ``demote_decided`` after ``returned`` of the
# trials in which it was killed. Quartiles 2.5, 3.2, 4.8 s, and 7.5, 8.7, 10.8 s.
_START: Final = {
    "3.0.2": "patroni.pg.start={law: lognormal, median: 3.3s, log-sd: 0.45}",
    "4.1.5": "patroni.pg.start={law: lognormal, median: 8.7s, log-sd: 0.35}",
}
# A writer waits 50 ms, and for the answer: ``acked_old_direct`` by ``old_last_write`` of partition.
_RATE: Final = "applications.app.stores.pg.write-rate=18.6/s"
# The same of a PostgreSQL that was killed: ``first_write`` of postgres-killed, less the time until
# the first cycle that could notice it (from ``since_loop``), a second for the start, and what
# ``_SLOWNESS`` makes of it.
_CRASH_RECOVERY: Final = {
    "3.0.2": "postgresql.pg.crash-recovery={law: lognormal, median: 4.1s, log-sd: 0.6}",
    "4.1.5": "postgresql.pg.crash-recovery={law: lognormal, median: 6.1s, log-sd: 0.45}",
}
# So long after its death a process was still there, because that machine's init looked for dead
# ones once a second. Patroni takes such a PostgreSQL for a running one (README, "Doubts").
_STILL_THERE: Final = Uniform(1.0, 2.0)
# How much the time of Patroni's own steps varied from trial to trial: the steps of a switchover.
_SLOWNESS: Final = Lognormal(median_s=1.0, log_sd=0.35)


@cache
def measured() -> dict[tuple[Setting, str], list[Row]]:
    """Return the measured trials by setting and fault."""
    found: dict[tuple[Setting, str], list[Row]] = {}
    with DATA.open(newline="", encoding="utf-8") as file:
        for row in csv.DictReader(file):
            key = Setting(row["patroni"], row["setting"]), row["fault"]
            found.setdefault(key, []).append(row)
    return found


def _silent(host: str, lasts_s: float) -> tuple[str, ...]:
    return (f"isolate {host} at 1s for {lasts_s * 1000:.0f}ms",)


def _etcd_leader(fault: str, row: Row, replication: int) -> str:
    """Return the host whose member leads etcd: where it did, or any of those where it may have."""
    if fault == "etcd-leader-silent":
        return _STANDBY if row["sync_standby_hit"] == "1" else "c"
    struck = _STANDBY if fault == "standby-silent" else _LEADER
    others = [host for host in ("a", "b", "c") if host != struck]
    return struck if row["etcd_leader_hit"] == "1" else others[replication % 2]


def _script(fault: str, row: Row, etcd_leader: str) -> tuple[str, ...]:
    """Return the faults of a trial; a switchover and a late restart are done by hand."""
    if fault == "host-silent":
        return _silent(_LEADER, float(row["returned"]))
    if fault == "blip":
        return _silent(_LEADER, float(row["silence"]))
    if fault in ("etcd-leader-silent", "standby-silent"):
        host = etcd_leader if fault == "etcd-leader-silent" else _STANDBY
        return _silent(host, float(row["returned"]))
    if fault == "partition":
        others = ("b", "c")
        lasts_ms = round(float(row["returned"]) * 1000)
        return tuple(f"cut {_LEADER}-{other} at 1s for {lasts_ms}ms" for other in others)
    if fault == "postgres-killed":
        return ("kill postgresql@a at 1s",)
    if fault == "patroni-restarted":
        return ("restart patroni@a at 1s after 100ms",)
    return ("kill patroni@a at 1s",) if fault == "patroni-killed" else ()


def simulated(setting: Setting, fault: str, replications: range, seed: int = 0) -> list[Milestones]:
    """Simulate trials; returns a row for each replication, in the measured columns."""
    rows = measured()[setting, fault]
    _, design = load_design("patroni-3-hosts", setting.overrides)
    return [_simulate(design, fault, rows[n % len(rows)], n, seed) for n in replications]


def _simulate(design: DesignSpec, fault: str, row: Row, replication: int, seed: int) -> Milestones:
    etcd_leader = _etcd_leader(fault, row, replication)
    faults = parse_script(design, _script(fault, row, etcd_leader))
    until_ns = from_seconds(FAULT_S + _OBSERVED_S)
    order = TrialConfig(design, faults, until_ns, seed, replication)
    trial = run_trial(order, lambda trial: _prepare(trial, fault, row, etcd_leader))
    return _milestones(trial, fault, faults)


def _cluster(trial: Trial) -> PatroniCluster:
    (cluster,) = trial.world.managers.values()
    assert isinstance(cluster, PatroniCluster)
    return cluster


def _prepare(trial: Trial, fault: str, row: Row, etcd_leader: str) -> None:
    cluster, kernel = _cluster(trial), trial.world.kernel
    _move_etcd(trial.world.clusters["etcd"], etcd_leader)
    slowness = _SLOWNESS.sample_ns(kernel.stream("inject", "harness")) / NS_PER_S
    for host in trial.world.hosts.values():
        host.slow_factor = slowness
    if row["sync_live"] == "0":
        # An earlier restart of Patroni has taken the name out.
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

        def taken_over(moved: bool) -> None:
            if moved:
                kernel.call_at(kernel.now + wait_ns, rank, restart)

        def moved() -> bool:
            return any(one.process.host.name != _LEADER for one in cluster.store.accepting)

        Watch(kernel, "inject/harness/moved", moved, taken_over, False)


def _move_etcd(etcd: EtcdCluster, host: str) -> None:
    """``etcdctl move-leader``"""
    chosen, leader = etcd.members[host], etcd.leader
    if leader is not None and leader is not chosen:
        leader.step_down("moved")
        chosen.term = leader.term
        chosen.lead()


# What was seen -------------------------------------------------------------------------------


class _Writes:
    """When the writers that go to each server directly had their writes acknowledged, s."""

    def __init__(self, trial: Trial, faults: Sequence[FaultCommand]) -> None:
        self._trial = trial
        self.by_host = {
            address.partition("@")[2]: [
                part
                for start_ns, end_ns in meter.accepting
                for part in self._reached(address.partition("@")[2], start_ns, end_ns, faults)
            ]
            for address, meter in trial.servers.items()
        }

    def _since_fault_s(self, at_ns: int) -> float:
        return (at_ns - self._trial.start_ns) / NS_PER_S - FAULT_S

    def _reached(
        self, host: str, start_ns: int, end_ns: int, faults: Sequence[FaultCommand]
    ) -> list[tuple[float, float]]:
        """Cut out the time in which the host was silent."""
        start_s, end_s = self._since_fault_s(start_ns), self._since_fault_s(end_ns)
        for fault in faults:
            if fault.kind == "isolate" and fault.target == host:
                heals_s = (fault.lasts_ns or 0) / NS_PER_S
                parts = [(start_s, min(end_s, 0.0)), (max(start_s, heals_s), end_s)]
                return [(begin, end) for begin, end in parts if end > begin]
        return [(start_s, end_s)]

    def longest_gap(self) -> tuple[float, float]:
        """Return the longest time without a write that ends after the fault, and its end."""
        spans = sorted(span for spans in self.by_host.values() for span in spans)
        gaps, until_s = [(0.0, 0.0)], -FAULT_S
        for start_s, end_s in spans:
            if start_s > max(until_s, 0.0):
                gaps.append((start_s - until_s, start_s))
            until_s = max(until_s, end_s)
        return max(gaps)


def _milestones(trial: Trial, fault: str, faults: Sequence[FaultCommand]) -> Milestones:
    zero_ns = trial.start_ns + from_seconds(FAULT_S)
    log, writes = EventLog(trial.world.trace.records, zero_ns), _Writes(trial, faults)
    taken = [event for event in log.all("acquired-lock") if event.entity != f"patroni@{_LEADER}"]
    gone = [event for event in log.all("lease-expired") if "leader" in str(event.words["keys"])]
    gone += log.all("released-lock")
    found = {
        "demote_decided": log.first("demoting-self", entity=f"patroni@{_LEADER}"),
        "old_stopping": log.first("shutdown", entity=f"postgresql@{_LEADER}"),
        "key_gone": min(gone, key=lambda event: event.at_s, default=None),
        "key_taken": next(iter(taken), None),
    }
    row: Milestones = {column: event.at_s for column, event in found.items() if event is not None}
    gap_s, back_s = writes.longest_gap()
    row |= {
        "moved": int(bool(taken)),
        "gap_direct": gap_s,
        "lost_direct": _cluster(trial).store.lost,
    }
    if taken:
        new = taken[0].entity.partition("@")[2]
        if promoted := log.first("promoted", entity=f"patroni@{new}"):
            row["promoted"] = promoted.at_s
        first = [start for start, _ in writes.by_host[new] if start > 0]
        if first:
            row["first_write"] = first[0]
        until_s = max(taken[0].at_s, float(row.get("old_stopping", 0.0)))
        last = [end for start, end in writes.by_host[_LEADER] if end > 0 and start < until_s]
        if last:
            row["old_last_write"] = last[-1]
    elif gap_s > 1.0:
        row["first_write"] = back_s
        if again := log.first("promoted", entity=f"patroni@{_LEADER}"):
            row["promoted"] = again.at_s
    if fault == "postgres-killed":
        draws = trial.world.kernel.stream("inject", "still-there")
        late_s = _STILL_THERE.sample_ns(draws) / NS_PER_S
        row |= {name: float(row[name]) + late_s for name in ("gap_direct", "first_write")}
    if fault == "switchover" and WAITS_FOR_REPLICAS.holds(_cluster(trial).spec.version):
        # Then Patroni waits a second for replicas before it gives the key away.
        late = ("key_gone", "key_taken", "promoted", "first_write", "gap_direct")
        row |= {name: float(row[name]) + 1.0 for name in late}
    return row


Simulate = Callable[[Setting, str, range, int], list[Milestones]]
