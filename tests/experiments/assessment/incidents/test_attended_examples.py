"""Findings whose harm follows from an operator's action."""

from pathlib import Path

import pytest

import sengu
from sengu.experiments.text.outcomes.replay_commands import finding_command
from tests.support.claim_audit import replay_command
from tests.support.single_faults import analyse_under

LONE_SENTINEL = """
hosts: [a, b, web]
redis: {cache: {master: a, replicas: [b], appendonly: yes}}
sentinel: {cache: {processes: [a], down-after-milliseconds: 5s}}
operator: {promote-by-hand: [cache], disaster-recovery: no}
applications: {web: {instances: [web], stores: {cache: {resolver: hosts}}}}
"""
PEOPLE = {"crew": 1, **dict.fromkeys(("acknowledge", "fix", "restart", "manual-failover"), "1min")}


@pytest.mark.parametrize("mttr", ["10min", "8h"])
def test_a_stale_sentinel_is_named_as_the_cause(tmp_path: Path, mttr: str) -> None:
    """If this fails, the largest loss has an unknown cause, or its command does not replay it."""
    (path := tmp_path / "lone.yaml").write_text(LONE_SENTINEL)
    crash = {"fault": "down", "on": ["a"], "mtbf": "1y", "mttr": mttr}
    profile = sengu.profile({"title": "Crashes", "faults": {"crash": crash}, "people": PEOPLE})
    analysis, _ = analyse_under(sengu.design(str(path)), profile.spec)
    loss = next(finding for finding in analysis.findings if finding.harm == "lost writes")
    assert "a stale Sentinel returns, and demotes the master that an operator" in loss.cause
    harms = replay_command(finding_command(loss, [str(path)]))
    assert harms is not None
    assert harms["lost writes"] == pytest.approx(loss.amount, rel=0.01)
