"""The record of a plan's last run: its lines, what the lab scripted, and the outcomes."""

import json
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import Any

from sengu.experiments.config_files.assembly.instructions import list_steps
from sengu.experiments.spec.catalogue import load_design
from tests.validation.plans.catalogue import Plan
from tests.validation.plans.printed import Instruction


def collect_lines(blocks: Iterable[Sequence[str]]) -> list[str]:
    """Return the distinct lines in no particular order; an indented one follows its section."""
    lines = set()
    for block in blocks:
        section = ""
        for line in block:
            if line.startswith(" "):
                lines.add(f"{section}: {line.strip()}")
            else:
                section = line
                lines.add(line)
    return sorted(lines)


def select_executed(blocks: Iterable[Sequence[str]], plan: Plan) -> list[str]:
    """Return the lines of those blocks of which the lab has executed any line.

    They equal the proved lines unless such a block has gained or lost a line, or is missing.
    """
    proved = {*read_proof(plan)["lines"]}
    return collect_lines(block for block in blocks if proved.intersection(collect_lines([block])))


def render_blocks(design: Path, improved: Path) -> list[Sequence[str]]:
    """Return the blocks of lines that sengu prints today for a change, without a search."""
    steps = list_steps(load_design(str(design))[1], load_design(str(improved))[1])
    return [step.lines for step in steps]


def read_proof(plan: Plan) -> dict[str, Any]:
    """Return the record of a plan."""
    return dict(json.loads((plan.directory / "proof.json").read_bytes()))


def write_proof(
    plan: Plan, improved: Path, instructions: Sequence[Instruction], results: Mapping[str, object]
) -> None:
    """Record a run in the plan's directory, with the saved design."""
    lines = improved.read_text(encoding="utf-8").splitlines(keepends=True)
    design = "".join(line for line in lines if line.strip() and not line.startswith("#"))
    (plan.directory / "improved.yaml").write_text(design, encoding="utf-8")

    proof = {
        "lines": collect_lines(instruction.lines for instruction in instructions),
        "scripted": [instruction.text for instruction in instructions if instruction.is_target],
        **results,
    }
    (plan.directory / "proof.json").write_text(json.dumps(proof, indent=1) + "\n", encoding="utf-8")
