"""Test how `make check` selects the tests for changed files."""

import pytest

from tests.support.nearest import nearest
from tests.support.paths import ROOT


@pytest.mark.parametrize(
    ("changed", "wanted"),
    [
        ("sim/engine.py", "tests/sim"),
        ("models/sentinel/failover.py", "tests/models/sentinel"),
        ("models/sentinel/failover.py", "tests/fidelity/test_redis_sentinel.py"),
        ("models/base/hosts/thread.py", "tests/models/base"),
        ("experiments/estimate/analysis/sweep/grid.py", "tests/experiments/estimate"),
        ("experiments/commands/plan/question.py", "tests/experiments/commands/plan"),
        ("experiments/commands/tune/question.py", "tests/experiments/cli/test_tune.py"),
        ("experiments/commands/overview/answer.py", "tests/experiments/cli/test_overview.py"),
        (
            "experiments/commands/sweep/answer.py",
            "tests/experiments/estimate/test_sweep_rules.py",
        ),
        ("experiments/config_files/programs/sentinel/reader.py", "tests/experiments/config_files"),
    ],
)
def test_a_changed_module_selects_its_tests(changed: str, wanted: str) -> None:
    """The tests of a changed module would run only in CI."""
    assert wanted in nearest([changed])


def test_other_changes_select_nothing_more() -> None:
    """`make check` would take minutes after a docs change, or run a test twice."""
    test = "tests/sim/test_clock.py"
    assert nearest(["README.md", "tests/sim/test_deleted.py"]) == []
    assert nearest([test]) == [test]
    assert nearest([test, "sim/clock.py"]) == ["tests/sim"]


def test_every_package_selects_some_tests() -> None:
    """`make check` would pass without running the changed code."""
    packages = [*ROOT.glob("models/*/**/__init__.py"), *ROOT.glob("experiments/*/**/__init__.py")]
    assert len(packages) > 50
    assert [init for init in packages if not nearest([init.relative_to(ROOT).as_posix()])] == []
