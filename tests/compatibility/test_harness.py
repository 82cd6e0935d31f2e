"""The compatibility checks find the breaks that they exist for, and accept additions."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pandas as pd
import pytest

from tests.compatibility import breaks
from tests.compatibility.archive import NAMES
from tests.compatibility.outputs import Difference, Severity, compare
from tests.compatibility.python_api import parameters
from tests.compatibility.runner import Output, run
from tests.compatibility.transcripts import FOLDERS, Step, Transcript, record
from tests.support.paths import RELEASES


@pytest.mark.parametrize(
    ("old", "new", "severity"),
    [
        ('{"a": 1000}', '{"a": 1000.5, "b": 2}', Severity.SAME),
        ('{"version": "0.1"}', '{"version": "0.2"}', Severity.SAME),
        ('[{"a": 1}]', '[{"a": 2}, {"a": 1}]', Severity.SAME),
        ('{"a": 1000}', '{"a": 1002}', Severity.BREAK),
        ('{"a": 1}', '{"b": 1}', Severity.BREAK),
        ('{"a": "up"}', '{"a": "down"}', Severity.BREAK),
        ('[{"a": 1}]', '[{"a": 2}, {"a": 3}]', Severity.BREAK),
        ('{"a": 1}', "a is 1", Severity.BREAK),
        ('{"a": "db1 is down for 3 s"}', '{"a": "3 s without db1"}', Severity.WORDING),
        ('{"a": "db1 is down for 3 s"}', '{"a": "db1 is down for 4 s"}', Severity.BREAK),
        ("db1 is down for 3 s", "3 s without db1", Severity.WORDING),
        ("db1 is down for 3 s", "db1 is down for 3 min", Severity.CHANGED),
    ],
)
def test_differences_are_classified(old: str, new: str, severity: Severity) -> None:
    """A changed result would pass as new wording, or new wording would fail the suite."""
    assert compare("sengu run", Output(0, old), Output(0, new)).severity == severity


def test_another_exit_code_is_a_break() -> None:
    """A command that began to fail with the same text would pass."""
    assert compare("sengu run", Output(0, "a"), Output(2, "a")).severity == Severity.BREAK


@pytest.mark.parametrize(
    ("function", "is_break"),
    [
        (lambda a, b=1, c=2: None, False),
        (lambda a, c=1: None, True),
        (lambda a, b=2: None, True),
        (lambda a, b: None, True),
        (lambda a, c=0, b=1: None, True),
        (lambda a, /, b=1: None, True),
        (lambda a, b=1, *, c: None, True),
    ],
)
def test_changed_signatures_are_found(function: Callable[..., None], is_break: bool) -> None:
    """A renamed, moved or newly required parameter would pass."""
    old = parameters(lambda a, b=1: None)
    assert any(breaks.in_signature("f", old, parameters(function))) == is_break


def test_lost_attributes_and_columns_are_found() -> None:
    """A result could lose an attribute or a column unnoticed."""
    values = {"r.gone": "object", "r.gone.below": "number", "r.n": "number", "r.f()": "DataFrame"}
    old: dict[str, Any] = {"values": values, "columns": {"r.f()": {"a": "number", "b": "text"}}}
    result = SimpleNamespace(n="1", f=lambda: pd.DataFrame({"a": [1]}))
    gone, retyped, column = breaks.in_objects(old, breaks.Evaluator({"r": result}))
    assert gone.startswith("r.gone fails: AttributeError")
    assert retyped == "r.n was number and is text"
    assert column == "r.f(): column 'b' was text and is gone"


def test_a_crash_gives_exit_code_1_and_its_last_line(tmp_path: Path) -> None:
    """A user's program that crashes would count as working."""
    output = run("python -c 'print(1); 1 / 0'", tmp_path)
    assert output == Output(1, "1\nZeroDivisionError: division by zero")


def test_recording_keeps_the_released_output(tmp_path: Path) -> None:
    """Recording would overwrite what a release printed, or keep a correction that is obsolete."""
    released, corrected = tmp_path / "transcript.txt", tmp_path / "corrected.txt"
    released.write_text("$ sengu a\nold\n[exit 0]\n\n$ sengu b\n")
    differs = Difference(Severity.BREAK, [])
    steps = [Step("sengu a", Output(0, "new"), differs), Step("sengu b", Output(0, ""), differs)]
    record(tmp_path, steps, "A model was corrected.")
    assert released.read_text() == "$ sengu a\nold\n[exit 0]\n\n$ sengu b\n[exit 0]\n\n"
    assert corrected.read_text() == "A model was corrected.\n\n$ sengu a\nnew\n[exit 0]\n\n"
    record(tmp_path, [Step("sengu a", Output(0, "old"), differs)], "Undone.")
    assert not corrected.exists()


def test_every_release_has_transcripts_and_every_correction_a_reason() -> None:
    """A release would drop out of the tests, or a break be accepted without a word."""
    assert len(NAMES) >= 6
    assert {folder.partition("/")[0] for folder in FOLDERS} == set(NAMES)
    for file in RELEASES.rglob("corrected.txt"):
        corrected = Transcript.read(file)
        assert corrected.header, file
        assert (
            corrected.outputs.keys()
            <= Transcript.read(file.with_name("transcript.txt")).outputs.keys()
        )


def test_a_new_exit_code_is_recorded_alone_and_with_its_reason(tmp_path: Path) -> None:
    """Recording in bulk would accept a command that has begun to fail."""
    (tmp_path / "transcript.txt").write_text("$ sengu a\n[exit 0]\n\n$ sengu b\n[exit 0]\n")
    steps = [Step(f"sengu {name}", Output(2, ""), Difference(Severity.BREAK, [])) for name in "ab"]
    with pytest.raises(ValueError, match="--exit-code: sengu a"):
        record(tmp_path, steps[:1], "Why.")
    with pytest.raises(ValueError, match="record it alone"):
        record(tmp_path, steps, "Why.", exit_code=True)
    record(tmp_path, steps[:1], "Why.", exit_code=True)
    assert Transcript.read(tmp_path / "corrected.txt").exit_reasons == {"sengu a": "Why."}


@pytest.mark.parametrize("folder", FOLDERS)
def test_each_changed_exit_code_has_a_reason(folder: str) -> None:
    """A command could fail for a reason that nobody has looked at."""
    released = Transcript.read(RELEASES / folder / "transcript.txt").outputs
    corrected = Transcript.read(RELEASES / folder / "corrected.txt")
    changed = {line for line, now in corrected.outputs.items() if now.code != released[line].code}
    assert changed == set(corrected.exit_reasons)


def test_every_sample_program_runs_to_its_end() -> None:
    """The calls that follow an expected exception would never be tested."""
    for program in RELEASES.glob("*/programs/[0-9]*.py"):
        released = Transcript.read(program.with_name("transcript.txt")).outputs.keys()
        failing = Transcript.read(program.with_name("corrected.txt")).exit_reasons.keys()
        forms = {f"python {program.name}", f"python {program.stem}_as_is.py"}
        assert forms & (released - failing), program
