"""Safeguards that a short design gets without stating them."""

from __future__ import annotations

from pathlib import Path

import pytest

import sengu
from sengu.experiments.commands.check.documents import describe_document
from sengu.experiments.fmea.differences.evaluator import FixEvaluator
from sengu.experiments.fmea.verdict.assumed_safeguards import describe_safeguards
from sengu.experiments.spec.assumed_safeguards import ASSUMED_SAFEGUARDS, assumed_safeguards
from tests.support.paths import ROOT

COMMON = {"hosts": ["a", "b", "c", "l1", "l2", "w"], "applications": {"app": ["w"]}}
PROXIED = {**COMMON, "haproxy": {"lb": ["l1", "l2"]}, "keepalived": {"vip": ["l1", "l2"]}}
GALERA = {**PROXIED, "galera": {"db": ["a", "b", "c"]}}
PATRONI = {**PROXIED, "postgresql": {"db": ["a", "b", "c"]}, "patroni": ["db"]}
MYSQL = {**COMMON, "mysql": {"db": ["a", "b"]}, "orchestrator": {"db": ["c"]}}


def safeguards(design: sengu.Design) -> dict[str, tuple[str, ...]]:
    assumed = assumed_safeguards(design.spec, design.assumptions)
    return {safeguard.key: settings for safeguard, settings in assumed.items()}


@pytest.mark.parametrize(
    ("document", "keys"),
    [
        (GALERA, {"on-marked-down", "check", "track-script"}),
        (PATRONI, {"on-marked-down", "track-script", "use-pg-rewind"}),
        ({**MYSQL, "proxysql": {"db": ["w"]}}, {"read-only"}),
        ({**COMMON, "redis": ["a", "b"], "sentinel": ["a", "b", "c"]}, set()),
    ],
)
def test_each_assumed_safeguard_can_be_removed(document: dict[str, object], keys: set[str]) -> None:
    """If this fails, the design "without" a safeguard would be invalid, or would still have it."""
    design = sengu.design(document)
    assert safeguards(design).keys() == keys
    for key, settings in safeguards(design).items():
        without = sengu.Design.of(design, settings)
        assert without.spec != design.spec
        assert safeguards(without).keys() == keys - {key}


def test_check_and_the_reference_name_the_safeguards(tmp_path: Path) -> None:
    """If this fails, a weakness that a design leaves out on purpose would vanish without a word."""
    (file := tmp_path / "design.yaml").write_text(sengu.design(GALERA).text)
    description, _ = describe_document(str(file))
    assert description.count("assumed safeguard: ") == 3
    assert "if you lack it, write on-marked-down: null" in description
    reference = (ROOT / "docs/reference/design.md").read_text()
    assert all(
        f"{safeguard.key}: {safeguard.absent}" in reference for safeguard in ASSUMED_SAFEGUARDS
    )


def test_the_verdict_says_what_happens_without_a_safeguard() -> None:
    """The old source returns writable without read_only; a stated setting needs no remark."""

    def remarks(*settings: str) -> list[str]:
        evaluator = FixEvaluator(sengu.Design.of(MYSQL, settings), map)
        evaluator.seeds = range(1)
        return [*describe_safeguards(evaluator)]

    (remark,) = remarks()
    assert remark.startswith("This assumes read-only in the MySQL source's option file")
    assert "two masters" in remark
    assert not remarks("mysql.db.read-only=yes")


def test_the_verdict_names_a_track_script_that_a_supervisor_hides() -> None:
    """A crashed HAProxy is restarted, so only one that stays down shows what the script does."""
    evaluator = FixEvaluator(sengu.Design.of(GALERA, ["haproxy.lb.listen.db.check=connect"]), map)
    evaluator.seeds = range(1)
    remarks = " ".join(describe_safeguards(evaluator))
    assert "for HAProxy (off by default). Without it, when haproxy on l1 stops and" in remarks
    assert "shutdown-sessions" in remarks
