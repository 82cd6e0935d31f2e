"""What dies with a killed Patroni, against real servers (``data/patroni-container``)."""

import re
from pathlib import Path

import pandas as pd
import pytest

import sengu

RESULTS = Path(__file__).parent / "data" / "patroni-container" / "results.txt"
DESIGN = """\
hosts: {a: lab, b: lab, c: lab}
postgresql: {db: [a, b]}
patroni: {db: {version: 4.0.4, postgresql: {use-pg-rewind: yes}, %s}}
etcd: [c]
applications: {app: {instances: [c], stores: {db: {resolver: hosts}}}}
"""


def read_change_s(scenario: str) -> float:
    """Return the time after the kill at which the set of writable servers changed."""
    return float(re.findall(rf"(?m)^{scenario} +([\d.]+) s", RESULTS.read_text("utf-8"))[-1])


def kill_patroni(options: str) -> pd.DataFrame:
    design = sengu.parse_design(DESIGN % options)
    return sengu.inject(design, "kill patroni@a at 60s", trials=30, until="4min", workers=1).frame


@pytest.mark.parametrize(
    ("scenario", "restart", "slack_s"),
    [("container", "null", 0), ("container-restart", "100ms", 2)],
)
def test_postgresql_dies_with_its_container(scenario: str, restart: str, slack_s: float) -> None:
    """If this fails, a crashed container gives a split brain, or another outage than measured.

    The one measured restart took 1.5 s longer than any simulated one.
    """
    trials = kill_patroni(f"kill-mode: control-group, restart: {restart}")
    downtime_s = trials["total_downtime_s"]

    assert trials["split_brain_s"].max() == 0
    assert downtime_s.min() <= read_change_s(scenario) <= downtime_s.max() + slack_s


def test_postgresql_outlives_a_plain_process() -> None:
    """If this fails, a design without kill-mode loses the split brain that was measured."""
    two_primaries_s = 180 - kill_patroni("restart: null")["split_brain_s"]
    assert two_primaries_s.min() <= read_change_s("host") <= two_primaries_s.max()
