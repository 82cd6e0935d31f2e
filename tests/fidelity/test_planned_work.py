"""Test the simulated impact of planned maintenance against ``data/planned-real``."""

import csv
from collections.abc import Callable
from functools import cache
from pathlib import Path
from statistics import mean, median
from typing import Final, NamedTuple
from unittest.mock import patch

import pytest

from docs.writers.markdown import fill
from sengu.experiments.commands.plan.rollout import (
    FailurePeriod,
    RolloutResult,
    _serves_writes,
    _ServiceMeters,
    simulate_rollout,
)
from sengu.experiments.simulation.trials.trial import TrialConfig, build_idle_trial
from sengu.experiments.simulation.world.planned_rounds import CARELESS, RolloutPolicy, Work
from sengu.experiments.simulation.world.planned_swaps import Switchovers
from sengu.experiments.simulation.world.world import World
from sengu.experiments.spec.catalogue import load_design
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import from_seconds
from sengu.sim.distributions import Distribution, Fixed, Uniform
from tests.support.parameters import one_in

DATA: Final = Path(__file__).parent / "data/planned-real"
PAGE: Final = Path(__file__).parent / "data/planned-real/README.md"
HOSTS: Final = ("db1", "db2", "db3")
TRIALS: Final = 16
MIN_GAP_S: Final = 0.5
"""Shorter gaps between writes are ignored, as in the measured table."""

CLUSTERS: Final[dict[str, tuple[str, ...]]] = {
    "patroni-3.0.2": (),
    "patroni-4.1.5": ("patroni.shop.version=4.1.5",),
    "redis-30s": ("sentinel.shop.down-after-milliseconds=30s",),
    "redis-5s": ("sentinel.shop.down-after-milliseconds=5s",),
}
ONE_BY_ONE: Final = RolloutPolicy(masters_first=False, hands_over="no", waits="in-step")
AT_ONCE: Final = RolloutPolicy(masters_first=False, hands_over="no", waits="answers")


Operation = Callable[[World], object]
"""An instantaneous operation."""


def restart_primary(world: World) -> None:
    """Run ``patronictl restart`` on the primary; restarting a replica stops no writes."""
    world.managers["shop"].patronis["db1"].requests.restart()  # type: ignore[attr-defined]


def reload_haproxy(world: World) -> None:
    """Run ``systemctl reload haproxy``."""
    world.processes["haproxy@lb1"].program.reload()  # type: ignore[union-attr]


class Maintenance(NamedTuple):
    """A kind of maintenance: the operation, its program, its duration and the rollout policy."""

    kind: str
    program: str
    lasts: Distribution
    policy: RolloutPolicy

    def work(self, cluster: str) -> Work:
        program = self.program.format(store=cluster.partition("-")[0])
        if not program:
            return Work("reboot", HOSTS, self.lasts)
        names = {"sentinel": ("s1@db1", "s2@db2", "s3@db3"), "haproxy": ("haproxy@lb1",)}
        targets = names.get(program, tuple(f"{program}@{host}" for host in HOSTS))
        return Work("down", targets, self.lasts)


REBOOT_TIME, RESTART_TIME = Uniform(8.0, 18.0), Fixed(0.2)
OPERATIONS: Final[dict[str, Maintenance | Operation]] = {
    "reboot-careless": Maintenance("reboot", "", REBOOT_TIME, CARELESS),
    "reboot-careful": Maintenance(
        "reboot", "", REBOOT_TIME, RolloutPolicy(False, "plain", "in-step")
    ),
    "upgrade": Maintenance("down", "{store}", Fixed(5.0), ONE_BY_ONE),
    "setting": Maintenance("down", "{store}", RESTART_TIME, ONE_BY_ONE),
    "etcd-restart": Maintenance("down", "etcd", RESTART_TIME, AT_ONCE),
    "sentinel-restart": Maintenance("down", "sentinel", RESTART_TIME, AT_ONCE),
    "haproxy-restart": Maintenance("down", "haproxy", RESTART_TIME, AT_ONCE),
    "haproxy-reload": reload_haproxy,
}
PATRONICTL: Final = "setting", "patroni"
"""A Patroni setting needs only ``patronictl restart``, not a rolling restart of Patroni."""


@cache
def read_measurements() -> dict[tuple[str, str], list[dict[str, str]]]:
    rounds: dict[tuple[str, str], list[dict[str, str]]] = {}
    with (DATA / "trials.csv").open(encoding="utf-8", newline="") as lines:
        for row in csv.DictReader(lines):
            rounds.setdefault((row["kind"], row["work"]), []).append(row)
    return rounds


def load_cluster_design(cluster: str) -> DesignSpec:
    return load_design(str(DATA / f"{cluster.partition('-')[0]}.yaml"), CLUSTERS[cluster])[1]


@cache
@patch.object(Switchovers, "_routes_to_old_master", False)
def simulate_rollouts(cluster: str, work: str) -> tuple[RolloutResult, ...]:
    """Simulate the measured rollouts, which did not wait for HAProxy to mark the master DOWN."""
    design, operation = load_cluster_design(cluster), OPERATIONS[work]
    if (work, cluster.partition("-")[0]) == PATRONICTL:
        operation = restart_primary
    if not isinstance(operation, Maintenance):
        return tuple(simulate_operation(design, operation, number) for number in range(TRIALS))
    return tuple(
        simulate_rollout(design, operation.work(cluster), operation.policy, replication=number)
        for number in range(TRIALS)
    )


def simulate_operation(design: DesignSpec, operation: Operation, number: int) -> RolloutResult:
    """Return the impact of an instantaneous operation on the clients."""
    trial = build_idle_trial(TrialConfig(design, (), from_seconds(200.0), 0, number))
    writes, begin_ns = (
        _ServiceMeters(trial.world, "writes", _serves_writes),
        trial.start_ns + from_seconds(60.0),
    )
    trial.world.kernel.run_until(begin_ns)
    operation(trial.world)
    trial.world.kernel.run_until(begin_ns + from_seconds(60.0))
    gaps = tuple(
        FailurePeriod(name, share, (start_ns - begin_ns) / 1e9, (end_ns - begin_ns) / 1e9)
        for name, spans in writes.collect_unserved_shares().items()
        for share, start_ns, end_ns in spans
        if share
    )
    return RolloutResult((), (), 0.0, False, True, gaps, (), 0.0, 0.0, 0.0)


def sum_downtime_s(rollout: RolloutResult, path: str) -> float:
    gaps = (gap.end_s - gap.start_s for gap in rollout.writes if gap.application == path)
    return sum(gap_s for gap_s in gaps if gap_s > MIN_GAP_S)


@pytest.mark.parametrize(("cluster", "work"), one_in(5, sorted(read_measurements())))
def test_a_rollout_has_the_measured_impact(cluster: str, work: str) -> None:
    """If this fails, a runbook predicts a different gap from the one that clients see."""
    rollouts = simulate_rollouts(cluster, work)
    for path in ("direct", "proxy"):
        real = [float(row[f"down_{path}"]) for row in read_measurements()[cluster, work]]
        simulated_s = median(sum_downtime_s(rollout, path) for rollout in rollouts)
        # Programs started a few tenths of a second later on the busy lab machine.
        assert min(real) - 1.0 <= simulated_s <= max(real) + 1.0


@pytest.mark.parametrize("cluster", ["redis-5s", "redis-30s"])
def test_a_sentinel_failover_loses_writes_and_a_fenced_one_none(cluster: str) -> None:
    """If this fails, sengu misses that a planned SENTINEL FAILOVER loses 10 s of writes."""
    real = median(
        float(row["lost_direct"]) for row in read_measurements()[cluster, "reboot-careful"]
    )
    rollouts = simulate_rollouts(cluster, "reboot-careful")
    # Three clients write, each at the rate of the one that was counted.
    assert median(rollout.lost for rollout in rollouts) / 3 == pytest.approx(real, rel=0.15)
    operation = OPERATIONS["reboot-careful"]
    policy = RolloutPolicy(masters_first=False, hands_over="safely", waits="served")
    fenced = simulate_rollout(load_cluster_design(cluster), operation.work(cluster), policy)
    assert fenced.lost == 0
    assert sum_downtime_s(fenced, "proxy") < 5.0


def test_a_reload_sends_new_connections_to_replicas_for_as_long_as_measured() -> None:
    """If this fails, an HAProxy reload looks harmless to clients that connect for each write."""
    rows = read_measurements()["redis-5s", "haproxy-reload"]
    real = max(float(row["down_fresh"]) for row in rows)
    trial = build_idle_trial(
        TrialConfig(load_cluster_design("redis-5s"), (), from_seconds(20.0), 0, 0)
    )
    section = trial.world.processes["haproxy@lb1"].program.sections["shop"]  # type: ignore[union-attr]
    assert len(section.active_servers) == 1
    reload_haproxy(trial.world)
    begin_ns, until_s = trial.world.kernel.now, 0.0
    while len(section.active_servers) > 1:
        until_s += 0.05
        trial.world.kernel.run_until(begin_ns + from_seconds(until_s))
    # The measured clients connect every 0.25 s.
    assert real - 0.25 < until_s < real + 0.25


def format_table() -> str:
    """Return the measured and simulated impact of each operation, as Markdown."""
    lines = [["work", "cluster", "directly", "through HAProxy", "writes lost"], ["---"] * 5]
    for (cluster, work), rows in sorted(
        read_measurements().items(), key=lambda item: item[0][::-1]
    ):
        rollouts = simulate_rollouts(cluster, work)
        cells = [
            f"{mean(float(row[f'down_{path}']) for row in rows):.1f}, "
            f"{mean(sum_downtime_s(rollout, path) for rollout in rollouts):.1f}"
            for path in ("direct", "proxy")
        ]
        lost = mean(float(row["lost_direct"]) for row in rows)
        cells.append(f"{lost:.0f}, {mean(rollout.lost for rollout in rollouts) / 3:.0f}")
        lines.append([f"`{work}`", cluster, *cells])
    return "\n".join(f"| {' | '.join(cells)} |" for cells in lines)


@pytest.mark.slow
def test_the_readme_shows_the_current_simulation_results() -> None:
    """If this fails, the page reports an accuracy that the model no longer has.

    ``python -m tests.fidelity.test_planned_work`` regenerates the page.
    """
    page = PAGE.read_text(encoding="utf-8")
    assert fill(page, {"measured-rounds": format_table()}) == page


if __name__ == "__main__":
    PAGE.write_text(
        fill(PAGE.read_text(encoding="utf-8"), {"measured-rounds": format_table()}),
        encoding="utf-8",
    )
