"""Settings that prevent every Redis failover, and the advice on ``min-replicas-to-write``."""

from collections.abc import Mapping
from pathlib import Path

import pytest

import sengu
from sengu.experiments.api.configs import check_configs, read_deployment
from sengu.experiments.config_files.base.findings import Breach

HOSTS = ("10.0.0.1", "10.0.0.2", "10.0.0.3")


def write_hosts(
    root: Path, hosts: Mapping[str, str], sentinel: str = "", redis: str = "", master: str = ""
) -> Path:
    """Write a Redis and a Sentinel for each directory and address; the first is the master."""
    first = next(iter(hosts.values()))
    for name, address in hosts.items():
        (root / name).mkdir(parents=True, exist_ok=True)
        replicaof = f"slaveof {first} 6379\n" * (address != first)
        (root / name / "redis.conf").write_text(
            f"bind {address}\nappendonly yes\n{replicaof}{redis}\n"
        )
        (root / name / "sentinel.conf").write_text(
            f"sentinel announce-ip {address}\nsentinel monitor shop {master or first} 6379 2\n"
            f"sentinel down-after-milliseconds shop 5000\n{sentinel}\n"
        )
    return root


def three_hosts(root: Path, **lines: str) -> Path:
    return write_hosts(root, {f"r{number}": host for number, host in enumerate(HOSTS)}, **lines)


def breaches(root: Path, version: str = "7.0.15") -> dict[str, Breach]:
    findings = check_configs(read_deployment([root]).configs, versions={"redis": version})
    return {finding.rule.name: finding.breach for finding in findings}


def draft_design(root: Path, version: str = "7.0.15") -> sengu.Design:
    return sengu.parse_design(sengu.draft(root, versions={"redis": version}))


@pytest.mark.parametrize(
    ("rule", "version", "bad", "good"),
    [
        ("protected-mode-refuses-peers", "4.0.14", {}, {"sentinel": "protected-mode no"}),
        ("protected-mode-refuses-peers", "4.0.14", {}, {"sentinel": "bind 0.0.0.0"}),
        ("protected-mode-refuses-peers", "7.0.15", {"sentinel": "protected-mode yes"}, {}),
        ("protected-mode-refuses-peers", "7.0.15", {"redis": "protected-mode yes"}, {}),
        ("same-sentinel-id", "7.0.15", {"sentinel": f"sentinel myid {'a' * 40}"}, {}),
        ("command-renamed", "7.0.15", {"redis": 'rename-command CONFIG ""'}, {}),
        (
            "hostname-not-resolved",
            "6.2.0",
            {"master": "r0"},
            {"master": "r0", "sentinel": "sentinel resolve-hostnames yes"},
        ),
    ],
)
def test_a_blocker_is_an_error_and_the_draft_has_no_failover(
    tmp_path: Path, rule: str, version: str, bad: dict[str, str], good: dict[str, str]
) -> None:
    """If this fails, a fast failover would be predicted for Sentinels that never perform one."""
    for lines, is_blocked in ((bad, True), (good, False)):
        three_hosts(tmp_path, **lines)
        findings, design = breaches(tmp_path, version), draft_design(tmp_path, version)
        assert (rule in findings) == is_blocked
        assert "too-few-sentinels-left" not in findings
        master = design.spec.redis["shop"].master
        trial = sengu.inject(design, f"down {master} at 60s", until="100s").milestones.iloc[0]
        assert bool(trial["failover"]) != is_blocked


@pytest.mark.parametrize(
    ("version", "lines"),
    [
        ("3.0.7", {}),
        ("5.0.1", {}),
        ("6.2.14", {"redis": "protected-mode yes"}),
        ("6.0.16", {"master": "r0"}),
        (
            "7.0.15",
            {
                "redis": "rename-command CONFIG X",
                "sentinel": "sentinel rename-command shop CONFIG X",
            },
        ),
    ],
)
def test_other_versions_are_not_blocked(
    tmp_path: Path, version: str, lines: dict[str, str]
) -> None:
    """If this fails, a working deployment would be drafted without its Sentinels."""
    assert draft_design(three_hosts(tmp_path, **lines), version).spec.sentinel


def test_restrictive_acls_are_reported(tmp_path: Path) -> None:
    """If this fails, an ACL that denies the commands that Sentinel needs would go unreported."""
    for rules, is_reported in (("+@all", False), ("+@all -config", True)):
        three_hosts(tmp_path, redis=f"user default on nopass ~* {rules}")
        assert ("user" in str(draft_design(tmp_path).spec.provenance.not_simulated)) == is_reported


TWO_SITES = {
    **{f"dc1/r{number}": f"10.1.0.{number}" for number in (1, 2)},
    **{f"dc2/r{number}": f"10.2.0.{number}" for number in (3, 4, 5)},
}


def test_the_write_quorum_follows_from_the_sites(tmp_path: Path) -> None:
    """A value of 1 is not advised if a replica is at the master's site, as it saves no writes."""
    advice = breaches(write_hosts(tmp_path, TWO_SITES))["cut-off-master-takes-writes"].instead
    assert "to-write 2 " in advice
    assert advice.endswith("the loss of dc2 then stops all writes")

    lost, down_s = {}, {}
    for value in (1, 2):
        write_hosts(tmp_path, TWO_SITES, redis=f"min-slaves-to-write {value}")
        assert ("cut-off-master-takes-writes" in breaches(tmp_path)) == (value == 1)
        design = draft_design(tmp_path)
        cut = sengu.inject(design, "cut dc1-dc2 at 60s for 3min", until="5min").milestones
        lost[value] = cut["lost_in_the_end"].iloc[0]
        trial = sengu.inject(design, "down dc2 at 60s", until="4min")
        down_s[value] = trial.milestones["class_down_s"].iloc[0]
    assert lost[2] < lost[1] / 5
    assert down_s[2] > down_s[1] + 120


def test_a_single_replica_gets_no_write_quorum_without_a_second(tmp_path: Path) -> None:
    """If this fails, the advice silently turns the loss of either server into an outage."""
    write_hosts(tmp_path, {"r1": HOSTS[0], "r2": HOSTS[1]})
    assert "once there are 2 replicas" in breaches(tmp_path)["cut-off-master-takes-writes"].instead
