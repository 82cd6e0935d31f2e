"""Planned work costs what it was measured to cost (``data/planned-real``)."""

from __future__ import annotations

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
    Gap,
    RolloutResult,
    _serves_writes,
    _ServiceMeters,
    simulate_rollout,
)
from sengu.experiments.simulation.trials.trial import TrialConfig, trial_at_rest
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
QUIET_S: Final = 0.5
"""A shorter pause between two writes does not count, as in the measured table."""

CLUSTERS: Final[dict[str, tuple[str, ...]]] = {
    "patroni-3.0.2": (),
    "patroni-4.1.5": ("patroni.shop.version=4.1.5",),
    "redis-30s": ("sentinel.shop.down-after-milliseconds=30s",),
    "redis-5s": ("sentinel.shop.down-after-milliseconds=5s",),
}
ONE_BY_ONE: Final = RolloutPolicy(masters_first=False, hands_over="no", waits="in-step")
AT_ONCE: Final = RolloutPolicy(masters_first=False, hands_over="no", waits="answers")


Act = Callable[[World], object]
"""What is done at one moment."""


def restart_primary(world: World) -> None:
    """``patronictl restart``; that of a standby stops no writes."""
    world.managers["shop"].patronis["db1"].requests.restart()  # type: ignore[attr-defined]


def reload_haproxy(world: World) -> None:
    """``systemctl reload haproxy``"""
    world.processes["haproxy@lb1"].program.reload()  # type: ignore[union-attr]


class Done(NamedTuple):
    """A kind of work: what is done to which program, for how long, and how people go about it."""

    kind: str
    program: str
    lasts: Distribution
    manner: RolloutPolicy

    def work(self, cluster: str) -> Work:
        program = self.program.format(store=cluster.partition("-")[0])
        if not program:
            return Work("reboot", HOSTS, self.lasts)
        names = {"sentinel": ("s1@db1", "s2@db2", "s3@db3"), "haproxy": ("haproxy@lb1",)}
        found = names.get(program, tuple(f"{program}@{host}" for host in HOSTS))
        return Work("down", found, self.lasts)


SILENT, RESTART = Uniform(8.0, 18.0), Fixed(0.2)
WORKS: Final[dict[str, Done | Act]] = {
    "reboot-careless": Done("reboot", "", SILENT, CARELESS),
    "reboot-careful": Done("reboot", "", SILENT, RolloutPolicy(False, "plain", "in-step")),
    "upgrade": Done("down", "{store}", Fixed(5.0), ONE_BY_ONE),
    "setting": Done("down", "{store}", RESTART, ONE_BY_ONE),
    "etcd-restart": Done("down", "etcd", RESTART, AT_ONCE),
    "sentinel-restart": Done("down", "sentinel", RESTART, AT_ONCE),
    "haproxy-restart": Done("down", "haproxy", RESTART, AT_ONCE),
    "haproxy-reload": reload_haproxy,
}
PATRONICTL: Final = "setting", "patroni"
"""A setting of Patroni needs no round of Patronis, but ``patronictl restart``."""


@cache
def measured() -> dict[tuple[str, str], list[dict[str, str]]]:
    found: dict[tuple[str, str], list[dict[str, str]]] = {}
    with (DATA / "trials.csv").open(encoding="utf-8", newline="") as lines:
        for row in csv.DictReader(lines):
            found.setdefault((row["kind"], row["work"]), []).append(row)
    return found


def design_of(cluster: str) -> DesignSpec:
    return load_design(str(DATA / f"{cluster.partition('-')[0]}.yaml"), CLUSTERS[cluster])[1]


@cache
@patch.object(Switchovers, "_misleading", False)
def simulated(cluster: str, work: str) -> tuple[RolloutResult, ...]:
    """The rounds as they were measured: nobody waited until HAProxy had the old master DOWN."""
    design, done = design_of(cluster), WORKS[work]
    if (work, cluster.partition("-")[0]) == PATRONICTL:
        done = restart_primary
    if not isinstance(done, Done):
        return tuple(after(design, done, number) for number in range(TRIALS))
    return tuple(
        simulate_rollout(design, done.work(cluster), done.manner, replication=number)
        for number in range(TRIALS)
    )


def after(design: DesignSpec, act: Act, number: int) -> RolloutResult:
    """What clients notice of something that is done at one moment."""
    trial = trial_at_rest(TrialConfig(design, (), from_seconds(200.0), 0, number))
    writes, begin_ns = (
        _ServiceMeters(trial.world, "writes", _serves_writes),
        trial.start_ns + from_seconds(60.0),
    )
    trial.world.kernel.run_until(begin_ns)
    act(trial.world)
    trial.world.kernel.run_until(begin_ns + from_seconds(60.0))
    gaps = tuple(
        Gap(name, share, (start_ns - begin_ns) / 1e9, (end_ns - begin_ns) / 1e9)
        for name, held in writes.unserved().items()
        for share, start_ns, end_ns in held
        if share
    )
    return RolloutResult((), (), 0.0, False, True, gaps, (), 0.0, 0.0, 0.0)


def down_s(course: RolloutResult, path: str) -> float:
    gaps = (one.end_s - one.start_s for one in course.writes if one.application == path)
    return sum(one for one in gaps if one > QUIET_S)


@pytest.mark.parametrize(("cluster", "work"), one_in(5, sorted(measured())))
def test_a_round_costs_what_it_was_measured_to_cost(cluster: str, work: str) -> None:
    """If this fails, a run-sheet promises another gap than clients will see."""
    courses = simulated(cluster, work)
    for path in ("direct", "proxy"):
        real = [float(row[f"down_{path}"]) for row in measured()[cluster, work]]
        ours = median(down_s(one, path) for one in courses)
        # Programs start some tenths of a second later on that busy machine.
        assert min(real) - 1.0 <= ours <= max(real) + 1.0


@pytest.mark.parametrize("cluster", ["redis-5s", "redis-30s"])
def test_a_sentinel_failover_loses_writes_and_a_fenced_one_none(cluster: str) -> None:
    """If this fails, nobody learns that a planned SENTINEL FAILOVER costs 10 s of writes."""
    real = median(float(row["lost_direct"]) for row in measured()[cluster, "reboot-careful"])
    courses = simulated(cluster, "reboot-careful")
    # Three clients write, each as often as the one that was counted.
    assert median(one.lost for one in courses) / 3 == pytest.approx(real, rel=0.15)
    done = WORKS["reboot-careful"]
    manner = RolloutPolicy(masters_first=False, hands_over="safely", waits="served")
    fenced = simulate_rollout(design_of(cluster), done.work(cluster), manner)
    assert fenced.lost == 0
    assert down_s(fenced, "proxy") < 5.0


def test_a_reload_sends_new_connections_to_replicas_for_as_long_as_measured() -> None:
    """If this fails, a reload of HAProxy looks free to clients that connect for each write."""
    rows = measured()["redis-5s", "haproxy-reload"]
    real = max(float(row["down_fresh"]) for row in rows)
    trial = trial_at_rest(TrialConfig(design_of("redis-5s"), (), from_seconds(20.0), 0, 0))
    section = trial.world.processes["haproxy@lb1"].program.sections["shop"]  # type: ignore[union-attr]
    assert len(section.used) == 1
    reload_haproxy(trial.world)
    begin_ns, until_s = trial.world.kernel.now, 0.0
    while len(section.used) > 1:
        until_s += 0.05
        trial.world.kernel.run_until(begin_ns + from_seconds(until_s))
    # The clients that were measured connect every 0.25 s.
    assert real - 0.25 < until_s < real + 0.25


def table() -> str:
    """Return each work on each cluster, measured and simulated, as Markdown."""
    lines = [["work", "cluster", "directly", "through HAProxy", "writes lost"], ["---"] * 5]
    for (cluster, work), rows in sorted(measured().items(), key=lambda one: one[0][::-1]):
        courses = simulated(cluster, work)
        cells = [
            f"{mean(float(row[f'down_{path}']) for row in rows):.1f}, "
            f"{mean(down_s(one, path) for one in courses):.1f}"
            for path in ("direct", "proxy")
        ]
        lost = mean(float(row["lost_direct"]) for row in rows)
        cells.append(f"{lost:.0f}, {mean(one.lost for one in courses) / 3:.0f}")
        lines.append([f"`{work}`", cluster, *cells])
    return "\n".join(f"| {' | '.join(cells)} |" for cells in lines)


@pytest.mark.slow
def test_the_page_shows_what_is_simulated_today() -> None:
    """If this fails, readers are told of an accuracy that is none, or not any more.

    ``python -m tests.fidelity.test_planned_work`` writes the page anew.
    """
    page = PAGE.read_text(encoding="utf-8")
    assert fill(page, {"measured-rounds": table()}) == page


if __name__ == "__main__":
    PAGE.write_text(
        fill(PAGE.read_text(encoding="utf-8"), {"measured-rounds": table()}), encoding="utf-8"
    )
