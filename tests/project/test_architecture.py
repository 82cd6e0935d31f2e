"""A new system must be registered where the rest of sengu looks for it."""

import re
from importlib import import_module

from sengu.experiments.api.question import Question
from sengu.experiments.cli.questions import QUESTIONS
from sengu.experiments.simulation.world.kinds import CLUSTERS, FRONTS, MANAGERS, STORES
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.system import System
from tests.support.paths import ROOT


def test_every_system_is_registered() -> None:
    """A new system would have no lane, no fault and no place in a drawing, and nobody would say."""
    found = {
        one
        for place in (ROOT / "models").glob("*/system.py")
        if place.parent.name != "base"
        for one in vars(import_module(f"sengu.models.{place.parent.name}.system")).values()
        if isinstance(one, System)
    }
    assert found == {*SYSTEMS}


def test_every_model_states_its_evidence() -> None:
    """A new model would be missing from the validation page, and its answers would not warn."""
    stated = {system.name for system in SYSTEMS if system.evidence}
    assert stated == {system.name for system in SYSTEMS} - {"script"}


def test_every_system_gets_into_a_world() -> None:
    """The block of a new system would be read, and nothing of it would run."""
    built = {*(one.block for one in (*STORES, *MANAGERS)), *CLUSTERS, *FRONTS}
    beside_others = {"application", "consul_template", "dnsmasq", "script"}
    assert {one.name for one in SYSTEMS} == built - {"address"} | beside_others


def test_every_question_is_a_command() -> None:
    """A new question would work from Python, and the command line would not know it."""
    found = {
        one.question.function
        for place in (ROOT / "experiments/commands").glob("*/question.py")
        for one in vars(
            import_module(f"sengu.experiments.commands.{place.parent.name}.question")
        ).values()
        if isinstance(getattr(one, "question", None), Question)
    }
    assert found == {one.function for one in QUESTIONS}


def test_each_versioned_option_exists() -> None:
    """After an option is renamed, it would be offered to versions that lack it."""
    schema = DesignSpec.model_json_schema(by_alias=True)
    keys = {key for block in schema["$defs"].values() for key in block.get("properties", {})}
    options = {option for system in SYSTEMS for option in system.option_releases}
    assert options
    assert options <= keys


def test_a_folder_that_lists_its_files_lists_all() -> None:
    """A newcomer would look for a file that is gone, or never hear of one that is there."""
    for top in ("sim", "models", "experiments"):
        for head in (ROOT / top).rglob("__init__.py"):
            rows = re.findall(r"(?m)^ *\w+\.py\b.*", head.read_text(encoding="utf-8"))
            listed = {*re.findall(r"(?<![/`\w])\w+\.py\b", "\n".join(rows))}
            there = {one.name for one in head.parent.glob("*.py")} - {head.name}
            assert not rows or listed == there, head.parent
