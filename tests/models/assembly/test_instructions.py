"""The printed text of each kind of fix gives the design that was simulated."""

from __future__ import annotations

import ast
import inspect
import json
import re
import subprocess
import sys
from pathlib import Path

import pytest

from sengu import Design
from sengu.experiments.fmea.options import list_option_blocks
from sengu.models.assembly.instructions import NO_TEXT, list_steps, spell_option
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.instructions import Step, format_steps
from sengu.models.base.system import ProposedChange
from tests.support.paths import ROOT
from tests.validation.fixes.kinds import (
    RESULTS,
    Fix,
    is_changeable,
    list_fixes,
    name_option,
    run_round_trip,
)
from tests.validation.fixes.real import PROGRAMS, REFUSED
from tests.validation.fixes.table import find_missing, list_lines, read_table, run_real

REGENERATE = "see tests/validation/fixes/README.md"
NEVER_PROPOSED = {
    "galera: evs-keepalive-period",  # Every valid value is near its usual one.
    "vip-manager: dcs-type",  # Each other value needs another design.
    "vip-manager: manager-type",  # It has one value.
}


def check(fix: Fix, table: dict[str, dict[str, str]]) -> None:
    """Assert that a fix has text, that its round trip works, and that the table has both."""
    assert fix.steps, fix.kind
    assert not [step for step in fix.steps if NO_TEXT in step.text], fix.kind
    result = run_round_trip(fix)
    assert result in RESULTS, fix.kind
    assert fix.kind in table, REGENERATE
    assert (fix.lines, result) == (list_lines(table[fix.kind]), table[fix.kind]["round trip"])


def steps_of(design: str, *settings: str) -> tuple[Step, ...]:
    return list_steps(Design.of(design).spec, Design.of(design, settings).spec)


def test_every_option_and_proposal_is_in_the_table() -> None:
    """If this fails, a new kind of fix could be printed without its text ever being tried."""
    kinds = read_table().keys()
    blocks = list_option_blocks(Design.of(ROOT / "docs" / "reference" / "shop.yaml").spec)
    options = {
        name_option(block, name)
        for block in blocks
        for name in block.fields
        if is_changeable(block, name)
    }
    assert options - kinds == NEVER_PROPOSED, REGENERATE
    proposals = {propose.__name__ for system in SYSTEMS for propose in system.changes}
    assert proposals <= {f"propose_{kind.split()[1]}" for kind in kinds}, REGENERATE


def test_the_fixes_of_sentinel_survive_the_round_trip() -> None:
    """If this fails, a timeout of 5 s could be printed as 5, which Sentinel reads as 5 ms."""
    table = read_table()
    fixes = [fix for fix in list_fixes(["sentinel"]) if fix.kind.startswith("sentinel")]
    assert fixes
    for fix in fixes:
        check(fix, table)


@pytest.mark.slow
def test_every_kind_of_fix_survives_the_round_trip(monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, an operator who follows a fix would get another design than was simulated."""
    reached, places = set(), set()

    def record(*values: object, **options: object) -> ProposedChange:
        frame = sys._getframe(1)
        reached.add((frame.f_globals["__name__"], frame.f_lineno))
        return ProposedChange(*values, **options)

    for name, module in [*sys.modules.items()]:
        if name.startswith("sengu.models.") and hasattr(module, "ProposedChange"):
            nodes = ast.walk(ast.parse(inspect.getsource(module)))
            calls = (node for node in nodes if isinstance(node, ast.Call))
            places |= {
                (name, call.lineno) for call in calls if ast.unparse(call.func) == "ProposedChange"
            }
            monkeypatch.setattr(module, "ProposedChange", record)
    fixes, table = list_fixes(), read_table()
    assert places - reached == set(), "add a design that gets this proposal to deployments.py"
    for fix in fixes:
        check(fix, table)
    assert {fix.kind for fix in fixes} == {*table}, REGENERATE


@pytest.mark.slow
@pytest.mark.parametrize("program", PROGRAMS)
def test_the_real_program_takes_the_simulated_value(program: str) -> None:
    """If this fails, the real program would reject a fix, or read another value from it."""
    if missing := find_missing(program):
        pytest.skip(f"needs {', '.join(missing)}")
    results = run_real(program)
    assert results
    assert {kind: result for kind, result in results.items() if REFUSED in result} == {}


def test_no_real_program_has_refused_a_fix() -> None:
    """If this fails, the table would record a wrong text instead of preventing it."""
    assert not [kind for kind, row in read_table().items() if REFUSED in row["real program"]]


def test_a_sentence_has_the_values_of_its_lines() -> None:
    """If this fails, a sentence could name an option with a value in another unit."""
    for row in read_table().values():
        for name, value in re.findall(
            r"([\w.-]+)(?: to |[ =]|: )(\d\w*(?: s\b)?)", row["sentence"]
        ):
            lines = [line for line in list_lines(row) if re.search(rf"(?<![\w-]){name}\b", line)]
            assert all(re.search(rf"\b{value}\b", line) for line in lines), row["sentence"]


@pytest.mark.parametrize(
    ("path", "value", "spelled"),
    [
        ("sentinel.shop.down-after-milliseconds", "5s", "down-after-milliseconds 5000"),
        ("patroni.shop.loop-wait", "5s", "loop_wait 5"),
        ("haproxy.lb.listen.db.inter", "1min", "inter 60s"),
        ("galera.db.evs-suspect-timeout", "1500ms", "evs.suspect_timeout PT1.5S"),
        ("patroni.shop.ttl", "20500ms", "the ttl of 20.5 seconds"),
    ],
)
def test_an_option_is_spelled_for_its_program(path: str, value: str, spelled: str) -> None:
    """If this fails, `tune` and `explain` would print a value that the program misreads."""
    assert spell_option(path.split("."), value) == spelled


@pytest.mark.parametrize(("command", "fences"), [("", True), ("graceful-master-takeover", False)])
def test_the_printed_hook_spares_a_healthy_master(
    command: str, fences: bool, tmp_path: Path
) -> None:
    """If this fails, a planned takeover would power off the master, or a failover would not."""
    rows = [row for kind, row in read_table().items() if "(pre-failover-processes" in kind]
    (hook_line,) = {line for row in rows for line in list_lines(row)}
    (hook,) = json.loads(hook_line)["PreFailoverProcesses"]
    script = hook.replace("/usr/local/bin/power-off-old-master", f"touch {tmp_path}/fenced #")
    subprocess.run(["sh", "-c", script], env={"ORC_COMMAND": command}, check=True)
    assert (tmp_path / "fenced").exists() == fences


def test_a_shorter_timeout_states_the_harm_that_is_not_simulated() -> None:
    """If this fails, a fix would look free although it cuts slow queries."""
    shorter, longer = (
        steps_of("patroni-haproxy", f"haproxy.local.timeout-server={value}")
        for value in ("5s", "2h")
    )
    assert shorter[-1].text.startswith("not simulated: a query that takes 5s")
    assert [step.lines for step in longer] == [("timeout server 2h",)]


def test_only_comments_are_wrapped() -> None:
    """If this fails, a narrow terminal would split a command, or turn a comment into one."""
    command = "redis-cli -p 26379 sentinel set shop down-after-milliseconds 5000"
    lines = format_steps([Step("on the host of each Sentinel", (command,))], columns=20)
    assert lines == ["# on the host of", "# each Sentinel:", command]
