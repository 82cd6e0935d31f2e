"""Test that every system, command and versioned option is registered where sengu looks for it."""

import re
from importlib import import_module
from typing import get_args

import sengu
from sengu.experiments.cli.questions import QUESTIONS
from sengu.experiments.commands.base.question import Question
from sengu.experiments.simulation.world.kinds import CLUSTERS, FRONTS, MANAGERS, STORES
from sengu.models.application.spec import VipProvider
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.spec.quantities import file_key
from sengu.models.base.system import System
from tests.support.paths import ROOT


def test_every_system_is_registered() -> None:
    """A new system would silently lack a timeline lane, faults and a place in drawings."""
    defined = {
        value
        for file in (ROOT / "models").glob("*/system.py")
        if file.parent.name != "base"
        for value in vars(import_module(f"sengu.models.{file.parent.name}.system")).values()
        if isinstance(value, System)
    }
    assert defined == {*SYSTEMS}


def test_every_model_states_its_evidence() -> None:
    """A new model would be missing from the validation page, and its results would not warn."""
    stated = {system.name for system in SYSTEMS if system.evidence}
    assert stated == {system.name for system in SYSTEMS} - {"script"}


def test_every_system_is_built_into_the_simulation() -> None:
    """A new system's block would be parsed, but nothing would be simulated."""
    built = {*(kind.block for kind in (*STORES, *MANAGERS)), *CLUSTERS, *FRONTS}
    built_with_others = {"application", "consul_template", "dnsmasq", "script"}
    assert {system.name for system in SYSTEMS} == built - {"address"} | built_with_others


def test_every_system_that_moves_an_address_is_a_resolver() -> None:
    """Clients could not use a new virtual IP, or checks and estimates would overlook it."""
    movers = {file_key(system.name) for system in SYSTEMS if system.moves_address}
    assert movers == {*get_args(VipProvider)} - {"address"}


def test_every_question_is_a_command() -> None:
    """A new command would work from Python but be missing from the command line."""
    defined = {
        value.question.function
        for file in (ROOT / "experiments/commands").glob("*/question.py")
        for value in vars(
            import_module(f"sengu.experiments.commands.{file.parent.name}.question")
        ).values()
        if isinstance(getattr(value, "question", None), Question)
    }
    # The command of `assess` is `sengu FILE`.
    assert defined - {vars(sengu.assess)["question"].function} == {
        question.function for question in QUESTIONS
    }


def test_only_the_display_asks_who_calls() -> None:
    """A result would depend on whether Python, a terminal or ``--json`` asked for it."""
    experiments = ROOT / "experiments"
    asking = {
        file.relative_to(experiments).as_posix()
        for file in experiments.rglob("*.py")
        if re.search(r"\bis_(command_line|printing)\b", file.read_text())
    }
    # That module rewords errors for Python.
    assert {path for path in asking if not path.startswith("display/")} == {"api/arguments.py"}


def test_each_versioned_option_exists() -> None:
    """After an option is renamed, it would be offered to versions that lack it."""
    schema = DesignSpec.model_json_schema(by_alias=True)
    keys = {*block.get("properties", {}) for block in schema["$defs"].values()}
    options = {*system.option_releases for system in SYSTEMS}
    assert options
    assert options <= keys


def test_file_lists_in_package_docstrings_are_complete() -> None:
    """A package's docstring would list a deleted file, or omit an existing one."""
    for top in ("sim", "models", "experiments"):
        for init_file in (ROOT / top).rglob("__init__.py"):
            rows = re.findall(r"(?m)^ *\w+\.py\b.*", init_file.read_text(encoding="utf-8"))
            listed = {*re.findall(r"(?<![/`\w])\w+\.py\b", "\n".join(rows))}
            present = {file.name for file in init_file.parent.glob("*.py")} - {init_file.name}
            assert not rows or listed == present, init_file.parent
