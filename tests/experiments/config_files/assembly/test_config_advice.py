"""Each fix that a rule suggests removes the finding, and was tried or is listed as untried."""

import ast
import csv
import inspect
import re
import sys

import pytest

from sengu.experiments.commands.tune.patch import PROGRAMS
from sengu.experiments.config_files.assembly import lint
from sengu.experiments.config_files.assembly.rules import sites
from sengu.experiments.config_files.base.findings import Breach
from sengu.experiments.config_files.programs.application import path_rules
from sengu.experiments.config_files.programs.application import reader as connections
from sengu.experiments.config_files.programs.application import rules as applications
from sengu.experiments.config_files.programs.cloudnative_pg import rules as cloudnative_pg
from sengu.experiments.config_files.programs.kubernetes import rules as kubernetes
from sengu.experiments.config_files.programs.sentinel import pod_rules
from sengu.experiments.config_files.programs.vip_manager import rules as vip_manager
from tests.support.paths import TESTS
from tests.validation.advice.trial import NO_PROGRAM
from tests.validation.advice.trials import TRIALS
from tests.validation.advice.tuned import TUNED, Tuned

TABLE = TESTS / "fidelity" / "data" / "advice" / "trials.csv"
ELSEWHERE = {applications.__name__, connections.__name__, cloudnative_pg.__name__}
ELSEWHERE |= {kubernetes.__name__, vip_manager.__name__, path_rules.__name__, pod_rules.__name__}
"""What these write goes to clients of a database, or to an operator, whose own examples have it."""
ELSEWHERE.add(lint.__name__)  # it recommends a value that another server already has
ELSEWHERE.add(sites.__name__)  # no real program reads the name of a site
UNTRIED = {name for name, trial in TRIALS.items() if trial.tried == NO_PROGRAM}
TRIED_ON_CLIENTS = {
    "no-socket-timeout",
    "no-answer-timeout",
    "no-connect-timeout",
    "keeps-connections",
    "takes-any-host",
}
"""The rules whose fixes are in ``fidelity/data/clients-advised``."""


@pytest.mark.parametrize("name", TRIALS)
def test_a_fix_removes_its_finding(name: str) -> None:
    """If this fails, the suggested fix would have no effect, or cause another finding."""
    rule, trial = name.partition(",")[0], TRIALS[name]
    before, after = trial.breaches(trial.files), trial.breaches(trial.followed)
    remedy = before[rule].instead
    written = [*finding.added for finding in trial.changes if not finding.in_words]
    assert [line for line in written if line not in remedy] == [], remedy
    if rule != "sentinel-forgets-to-ping":  # which ends with another version
        assert rule not in after, after[rule]
    assert after.keys() <= before.keys(), "another finding came"


def places() -> set[tuple[str, int]]:
    """Return the source positions at which rules suggest a fix."""
    positions = set()
    for name in {rule.look.__module__ for rule in lint.RULES} - ELSEWHERE:
        for node in ast.walk(ast.parse(inspect.getsource(sys.modules[name]))):
            if isinstance(node, ast.Call) and getattr(node.func, "id", "") == "Breach":
                positions.add((name, node.lineno))
    return positions


def test_every_remedy_is_tried(monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, a rule could suggest a setting that the real program rejects."""
    covered = set()

    def noted(*values: object, **options: object) -> Breach:
        frame = sys._getframe(1)
        covered.add((frame.f_globals["__name__"], frame.f_lineno))
        return Breach(*values, **options)

    for name in {rule.look.__module__ for rule in lint.RULES}:
        monkeypatch.setattr(sys.modules[name], "Breach", noted)
    for trial in TRIALS.values():
        trial.breaches(trial.files)
    assert places() - covered == set(), "add a trial to tests/validation/advice"


def test_every_value_that_tune_writes_is_tested() -> None:
    """If this fails, a patch may set a value that is rejected, such as `inter 1min`."""
    assert {*TUNED} == {*PROGRAMS}
    for name, tuned in TUNED.items():
        patched = Tuned(tuned.followed, tuned.values)
        assert patched.followed == patched.files, f"{name}: the values are not where they are read"


def test_the_current_fixes_were_tried_with_real_programs() -> None:
    """If this fails, a fix could change without being tried again."""
    with TABLE.open(encoding="utf-8") as file:
        tried = {row["trial"]: row["remedy"] for row in csv.DictReader(file)}
    advice = {name: trial.breaches(trial.files) for name, trial in TRIALS.items()}
    current = {name: recorded[name.partition(",")[0]].instead for name, recorded in advice.items()}
    current |= dict.fromkeys(UNTRIED)  # these must have no row
    assert {name: tried.get(name) for name in current} == current, "validate the advice again"


def test_the_reference_lists_each_untried_fix() -> None:
    """If this fails, the manual claims a trial on a real program that never took place."""
    with_trial = {name.partition(",")[0] for name in TRIALS} | TRIED_ON_CLIENTS
    untried = {rule.name for rule in lint.RULES} - with_trial
    untried |= {name.partition(",")[0] for name in UNTRIED}
    page = (TESTS.parent / "docs/reference/rules.md").read_text(encoding="utf-8")
    section = page.partition("## Untried fixes")[2].partition("\n## ")[0]
    assert {*re.findall(r"`([a-z-]+)`", section)} == untried
