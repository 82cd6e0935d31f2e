"""The designs, configuration files, programs and stored studies of every release still work."""

from __future__ import annotations

import pytest

from tests.compatibility.outputs import Severity
from tests.compatibility.transcripts import FOLDERS, replay

SLOW = ("0.1.0-2/designs", "0.1.0-3/programs", "0.3.0/designs", "0.3.0/programs")
"""Their annual estimates for `faults`, `tune` and `improve` take minutes."""


@pytest.mark.parametrize(
    "folder", [pytest.param(name, marks=[pytest.mark.slow] * (name in SLOW)) for name in FOLDERS]
)
def test_exit_codes_and_structured_output_are_unchanged(folder: str) -> None:
    """A user's script would read another result, or a stored study would be lost."""
    broken = [str(step) for step in replay(folder) if step.difference.severity == Severity.BREAK]
    hint = f"If that is a correction: python -m tests.compatibility record {folder} --reason ..."
    assert not broken, "\n".join(["", *broken, hint])
