"""Real logs of outages that are easy to misread; `lab-logs/README.md` describes each."""

import lzma
import re
from pathlib import Path

import pytest

import sengu
from tests.validation.chains.outcomes import DATA

LOGS = Path(__file__).parent / "lab-logs"


@pytest.mark.parametrize(
    ("name", "kind", "where", "least_s", "true_s"),
    [
        ("synchronous-replica-lost", "host lost", ["db2"], 20, 28.3),
        ("primary-partitioned", "network cut", ["db1"], 11, 17.3),
        ("partition-without-outage", "network cut", ["a", "b"], 0, 1.1),
        ("galera-bootstrapped", "program killed", ["b", "c"], 12, 20.1),
        ("group-secondary-partitioned", "network cut", ["a"], 0, 0),
        ("group-rolling-restart", "planned work", ["a"], 0, 3.1),
    ],
)
@pytest.mark.parametrize("pattern", ["*/*", "*/[!w]*"], ids=["all logs", "servers only"])
def test_the_length_is_a_lower_bound_and_the_cause_is_right(
    name: str, pattern: str, kind: str, where: list[str], least_s: float, true_s: float
) -> None:
    """If this fails, a post-mortem would quote an outage that never happened, or miss one without
    client errors.
    """
    (row,) = sengu.explain(*(LOGS / name).glob(pattern)).rows
    assert (row["kind"], row["where"]) == (kind, where)
    assert least_s <= row["down_s"] <= true_s


def test_timeline_citations_point_to_the_right_lines() -> None:
    """If this fails, a reader who opens the file at that line would find something else."""
    (row,) = sengu.explain(LOGS / "two-masters-lost").rows
    assert len(row["timeline"]) > 20
    for line in row["timeline"]:
        file, _, number = line["position"].partition(":")
        text = lzma.decompress((LOGS / "two-masters-lost" / file).read_bytes()).decode()
        first_words = line["message"].partition(": ")[2][:12]
        assert first_words in text.splitlines()[int(number) - 1]


def test_overlapping_faults_are_each_diagnosed() -> None:
    """If this fails, the second fault would be lost, or mistaken for part of the first."""
    (row,) = sengu.explain(LOGS / "two-masters-lost").rows
    assert [(fault["kind"], fault["where"]) for fault in (*row["before"], row)] == [
        ("planned work", ["a"]),
        ("host lost", ["b"]),
    ]
    assert [*row["stages_s"]] == ["detect", "agree", "elect", "promote", "publish"]


def test_a_hypothesis_contradicted_by_simulation_is_dropped() -> None:
    """With a long ``ttl`` this partition causes no failover, but the logs show a failover."""
    design, logs = sengu.design(DATA / "patroni-async.yaml"), LOGS / "primary-partitioned"
    assert sengu.explain(logs, design=design).worst.incident.cause.kind == "network cut"
    slow = design.set("patroni.pg.ttl", "5min").set("patroni.pg.retry-timeout", "2min")
    explanation = sengu.explain(logs, design=slow)
    assert explanation.rows[0]["kind"] == "unknown"
    assert "was rejected: the simulation has no failover" in explanation.rows[0]["inferred"][0]


def test_one_servers_log_does_not_prove_there_was_no_primary() -> None:
    """If this fails, a 10 s outage would be reported, although a server without a log took over
    after 4 s.
    """
    (row,) = sengu.explain(LOGS / "two-masters-lost" / "a" / "redis.log.xz").rows
    assert row["length"] == "unknown"


def test_a_stop_of_postgresql_alone_does_not_prove_planned_work() -> None:
    """Patroni stopped PostgreSQL because of a partition, which only the other logs show."""
    (row,) = sengu.explain(*(LOGS / "primary-partitioned").glob("*/postgresql.log.xz")).rows
    assert "cannot tell" in row["inferred"][0]


def test_an_uncertain_clock_is_reported_and_not_used_for_ordering(tmp_path: Path) -> None:
    """If this fails, the first start of a host whose clock is ahead would be mistaken for a restart
    during the outage.
    """
    for file in (LOGS / "partition-without-outage").glob("[abw]/*"):
        text = lzma.decompress(file.read_bytes()).decode()
        if file.parent.name == "a":
            text = re.sub(r"(?<= 06:)\d\d", lambda minute: f"{int(minute[0]) + 3}", text)
        (tmp_path / file.parent.name).mkdir(exist_ok=True)
        (tmp_path / file.parent.name / file.stem).write_text(text)
    (report,) = sengu.explain(tmp_path).incidents
    assert "times and order are uncertain" in report.impact()
    assert any("skew makes the times uncertain" in line for line in report.observations())
    assert report.incident.cause.sure < 0.5
