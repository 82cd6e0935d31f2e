"""The kind of each proposal, which decides its place among the steps."""

import ast
from pathlib import Path

import pytest

import sengu
from sengu.experiments.assessment.candidates.changes import candidate_fixes
from sengu.models.base.system import ChangeKind

ROOT = Path(__file__).parents[4]


def test_each_proposal_states_its_kind():
    """A proposal without one would silently come last, among the timers."""
    unstated = []
    for path in [*(ROOT / "models").rglob("*.py"), *(ROOT / "experiments/advice").rglob("*.py")]:
        for node in ast.walk(ast.parse(path.read_text(encoding="utf-8"))):
            is_call = isinstance(node, ast.Call) and isinstance(node.func, ast.Name)
            is_proposal = is_call and node.func.id == "ProposedChange"
            if is_proposal and "kind" not in {keyword.arg for keyword in node.keywords}:
                unstated.append(f"{path.relative_to(ROOT)}:{node.lineno}")
    assert unstated == []


@pytest.mark.parametrize(
    ("setting", "kind"),
    [
        ("applications.web.stores.cache.leaves-on-read-only=yes", ChangeKind.CLIENT),
        ("mysqlfailover.monitor.fencing.power-control=out-of-band", ChangeKind.PROTECTION),
        ("sentinel.cache.processes.s3=api01", ChangeKind.MOVE),
        ("redis.cache.min-replicas-max-lag=2s", ChangeKind.WRITE_GUARD),
        ("mysqlfailover.monitor.tcp-retries2=5", ChangeKind.TIMER),
        ("mysqlfailover.monitor.interval=5s", ChangeKind.TIMER),
    ],
)
def test_a_candidate_has_the_kind_of_its_subject(setting, kind):
    """Options that no proposal describes need the right kind too."""
    design = sengu.design(ROOT / "notebooks/baseline.yaml").spec
    changes = [change for change in candidate_fixes(design, ()) if setting in change.settings]
    assert {change.kind for change in changes} == {kind}
