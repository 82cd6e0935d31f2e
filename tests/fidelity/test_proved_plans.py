"""The lines that sengu prints are those that the lab (``tests/validation/plans``) has proved."""

from pathlib import Path

import pytest

from sengu.experiments.spec.catalogue import load_design
from tests.support.paths import ROOT
from tests.validation.plans.__main__ import print_plan, read_instructions
from tests.validation.plans.catalogue import PLANS
from tests.validation.plans.files import HaproxyFile
from tests.validation.plans.printed import (
    Instruction,
    InstructionError,
    find_action,
    leave_out,
    parse_plan,
)
from tests.validation.plans.proof import read_proof, render_blocks, select_executed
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
OLD_BACKEND = """\
backend old
    option httpchk
    http-check send uri /health
    server a 192.0.2.1:80 check inter 9s fastinter 5s
"""
each_plan = pytest.mark.parametrize("name", PLANS)


@each_plan
def test_the_lines_of_a_plan_are_those_that_were_proved(name: str) -> None:
    """If this fails, lines that ran on the real programs are no longer printed as they ran."""
    plan = PLANS[name]
    blocks = render_blocks(plan.directory / "design.yaml", plan.directory / "improved.yaml")
    assert select_executed(blocks, plan) == read_proof(plan)["lines"], REPEAT


@pytest.mark.slow
@each_plan
def test_the_proved_plan_is_still_the_advice(name: str, tmp_path: Path) -> None:
    """If this fails, the search advises other steps than those that were proved together."""
    plan = PLANS[name]
    instructions = read_instructions(plan, print_plan(plan, tmp_path))

    _, advised = load_design(str(tmp_path / "improved.yaml"))
    _, proved = load_design(str(plan.directory / "improved.yaml"))
    assert advised == proved, REPEAT

    blocks = [instruction.lines for instruction in instructions]
    assert select_executed(blocks, plan) == read_proof(plan)["lines"], REPEAT


def test_a_pin_notices_any_change_of_an_executed_block() -> None:
    """If this fails, a line can enter or leave a proved block without a new proof."""
    plan = PLANS["patroni"]
    proved = read_proof(plan)["lines"]
    first, *others = filter(
        None, render_blocks(plan.directory / "design.yaml", plan.directory / "improved.yaml")
    )

    assert select_executed([first, *others, ("another line",)], plan) == proved
    assert select_executed([(*first, "another line"), *others], plan) != proved
    assert select_executed(others, plan) != proved


def test_a_failover_to_the_new_replica_was_proved() -> None:
    """If this fails, no real client had to find a replica that a plan added by its Consul name."""
    plan = PLANS["consul-name"]
    before = load_design(str(plan.directory / "design.yaml"))[1].redis["cache"]
    after = load_design(str(plan.directory / "improved.yaml"))[1].redis["cache"]
    (new,) = {*after.replicas} - {*before.replicas}

    result = read_proof(plan)["faults"][f"down {before.master}"]
    assert result["final_master"] == f"{new}, {new}, {new} (predicted: {new})"
    assert result["back_at_end"] == "True, True, True (predicted: True)"


def test_the_lab_removes_only_what_a_text_names(tmp_path: Path) -> None:
    """If this fails, the lab hides an old check that an instruction forgets to remove."""
    file = tmp_path / "haproxy.cfg"
    file.write_text(OLD_BACKEND, encoding="utf-8")

    HaproxyFile(file).remove_check("backend old", "option httpchk, and inter of its servers")
    assert HaproxyFile(file).sections["backend old"] == [
        "http-check send uri /health",
        "server a 192.0.2.1:80 check fastinter 5s",
    ]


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
