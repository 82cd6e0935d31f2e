"""The lines that sengu prints are those that the lab (``tests/validation/plans``) has proved."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.support.paths import ROOT
from tests.validation.plans.__main__ import print_plan
from tests.validation.plans.catalogue import PLANS
from tests.validation.plans.printed import (
    Instruction,
    InstructionError,
    find_action,
    leave_out,
    parse_plan,
)
from tests.validation.plans.proof import collect_lines, read_proof, render_lines
from tests.validation.plans.trial import main

REPEAT = "run the lab again: see tests/validation/README.md#whole-plans"
SCREEN = """\
1. A finding.
1  Add a check.
   Cost: none.
     # afterwards, web serves /ready
     # in haproxy.cfg on a, b, in place of its backend:
     backend web
         option httpchk GET /ready
2  Set a timer.
     # in sentinel.conf:
     timer 5
In an average year
1  Instead, set another timer.
     # in sentinel.conf:
     timer 9
"""
each_plan = pytest.mark.parametrize("name", PLANS)


@each_plan
def test_the_lines_of_a_plan_are_those_that_were_proved(name: str) -> None:
    """If this fails, sengu prints a line or a command that never ran on the real programs."""
    plan = PLANS[name]
    lines = render_lines(plan.directory / "design.yaml", plan.directory / "improved.yaml")
    assert lines == read_proof(plan)["lines"], REPEAT


@pytest.mark.slow
@each_plan
def test_the_proved_plan_is_still_the_advice(name: str, tmp_path: Path) -> None:
    """If this fails, the search advises other steps than those that were proved together."""
    instructions = parse_plan(print_plan(PLANS[name], tmp_path))
    lines = collect_lines(instruction.lines for instruction in instructions)
    assert lines == read_proof(PLANS[name])["lines"], REPEAT


def test_the_readmes_design_is_the_one_that_was_proved() -> None:
    """If this fails, the first plan that a user sees was never tried."""
    design = (PLANS["readme"].directory / "design.yaml").read_text(encoding="utf-8")
    assert f"\n{design}```" in (ROOT / "README.md").read_text(encoding="utf-8")


def test_the_instructions_of_the_first_plan_are_read_in_order() -> None:
    """If this fails, the lab follows other instructions than an operator would."""
    target, backend, timer = parse_plan(SCREEN)
    assert target.is_target
    assert backend.lines == ("backend web", "    option httpchk GET /ready")
    assert backend.list_hosts({"a", "b", "c"}) == ["a", "b"]
    assert timer == Instruction("in sentinel.conf", ("timer 5",))


def test_no_instruction_is_skipped_silently() -> None:
    """If this fails, a plan counts as proved although the lab ignored a part of it."""
    for instruction in parse_plan(SCREEN):
        with pytest.raises(InstructionError, match="no rule"):
            find_action(instruction, {})
    with pytest.raises(InstructionError, match="does not contain"):
        leave_out(parse_plan(SCREEN), "option tcp-check")


def test_no_server_starts_outside_the_labs_namespaces(tmp_path: Path) -> None:
    """If this fails, a trial that is started manually uses the machine's own network."""
    with pytest.raises(SystemExit, match="this starts servers"):
        main(tmp_path)
