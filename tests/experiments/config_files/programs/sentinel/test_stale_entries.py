"""Dead Sentinels at port 0: they count towards the majority, and never vote."""

from collections.abc import Mapping
from pathlib import Path

import pytest

import sengu
from sengu.experiments.config_files.assembly.instructions import list_steps
from tests.support.deployments import design_of, write

RULE = "dead-sentinels-counted"


def deployment(stale: Mapping[int, tuple[int, ...]], size: int = 3) -> dict[str, str]:
    """Return a file for each key of ``stale``, with old IDs of the Sentinels in its value."""
    files = {}
    for number, renewed in stale.items():
        peers = [peer for peer in range(1, size + 1) if peer != number]
        lines = [f"announce-ip 192.0.2.{number}", "monitor shop 192.0.2.1 6379 2"]
        lines += [f"myid {number:040}", "down-after-milliseconds shop 2000"]
        lines += ["failover-timeout shop 3000", "known-replica shop 192.0.2.2 6379"]
        lines += [f"known-sentinel shop 192.0.2.{peer} 26379 {peer:040}" for peer in peers]
        lines += [f"known-sentinel shop 192.0.2.{peer} 0 {peer:a>40}" for peer in renewed]
        files[f"n{number}/sentinel.conf"] = "".join(f"sentinel {line}\n" for line in lines)
    return files


def levels(source: Path) -> list[str]:
    return [finding.rule.level for finding in sengu.check(source) if finding.rule.name == RULE]


ALL_RENEWED = {1: (), 2: (1,), 3: (1, 2)}


@pytest.mark.parametrize(
    ("files", "numbers", "expected"),
    [
        (deployment({1: (), 2: (), 3: ()}), {}, []),
        (deployment(ALL_RENEWED), {2: 1, 3: 2}, ["error"]),
        (deployment({1: (), 2: (1,), 3: (1,)}), {2: 1, 3: 1}, ["error"]),
        (deployment({1: (), 2: (), 3: (1,)}), {3: 1}, ["warning"]),
        (deployment({3: (1,)}), {2: 1, 3: 1}, ["warning"]),
        (deployment({2: (1,), 3: (1,)}), {2: 1, 3: 1}, ["error"]),
        (deployment({5: (1,)}, size=5), dict.fromkeys((2, 3, 4, 5), 1), ["warning"]),
    ],
    ids=["none", "all", "one", "partly reset", "one file", "two files", "five"],
)
def test_each_sentinel_has_its_own_stale_entries(files, numbers, expected, tmp_path: Path) -> None:
    """If this fails, a dead Sentinel would be drafted as a live one, or go unreported."""
    spec = design_of(write(tmp_path, files)).sentinel["shop"]

    assert len(spec.processes) == len(set(spec.processes.values()))
    assert spec.stale_entries == {f"192.0.2.{host}": count for host, count in numbers.items()}
    assert levels(tmp_path) == expected


def test_an_id_with_a_file_is_alive(tmp_path: Path) -> None:
    """If this fails, a Sentinel that has just moved to another address would count as dead."""
    files = deployment({1: (), 2: (), 3: ()})
    files["n3/sentinel.conf"] = files["n3/sentinel.conf"].replace("192.0.2.2 26379", "192.0.2.1 0")
    spec = design_of(write(tmp_path, files)).sentinel["shop"]

    assert sorted(spec.processes.values()) == ["192.0.2.1", "192.0.2.2", "192.0.2.3"]
    assert not spec.stale_entries


def test_there_is_no_failover_until_a_reset(tmp_path: Path) -> None:
    """If this fails, sengu would show a failover that real Sentinels (6.2.6) never make."""
    design = sengu.parse_design(sengu.draft(write(tmp_path, deployment(ALL_RENEWED))))
    reset = design.set("sentinel.shop.stale-entries", {})

    def downtime_s(design: sengu.Design) -> float:
        trial = sengu.inject(design, "down 192.0.2.1 at 60s for 5min")
        return trial.frame["total_downtime_s"].iloc[0]

    assert downtime_s(design) > 295
    assert downtime_s(reset) < 30
    (step,) = list_steps(design.spec, reset.spec)
    assert "one Sentinel at a time and 30 s apart: sentinel reset shop" in step.text


def test_a_saved_draft_keeps_the_error(tmp_path: Path) -> None:
    """If this fails, the design of fatal files would pass `sengu check`."""
    file = tmp_path / "design.yaml"
    file.write_text(sengu.draft(write(tmp_path / "files", deployment(ALL_RENEWED))))
    assert levels(file) == ["error"]
