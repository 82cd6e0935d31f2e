"""Transcripts: command lines, each after `$ `, with the output and exit code of a release.

`transcript.txt` keeps what the release printed. Where a later version is right to differ,
`corrected.txt` beside it holds the output that is expected now, below the reasons. A changed exit
code has its own reason, on its line: `[exit 2] The study was simulated with other models.`
"""

from __future__ import annotations

import re
from dataclasses import dataclass, field
from pathlib import Path
from tempfile import TemporaryDirectory
from textwrap import fill
from typing import Final, NamedTuple

from tests.compatibility.archive import working_copy
from tests.compatibility.outputs import Difference, Severity, compare
from tests.compatibility.runner import Output, run
from tests.support.paths import RELEASES

FOLDERS: Final = sorted(
    file.parent.relative_to(RELEASES).as_posix() for file in RELEASES.rglob("transcript.txt")
)
MAX_DETAILS: Final = 12
BLOCK: Final = re.compile(r"(?P<text>.*)^\[exit (?P<code>\d+)\] ?(?P<reason>.*)", re.S | re.M)


@dataclass
class Transcript:
    """A parsed transcript; a command that has not been recorded yet has the output None."""

    header: str = ""
    outputs: dict[str, Output | None] = field(default_factory=dict)
    exit_reasons: dict[str, str] = field(default_factory=dict)

    @classmethod
    def read(cls, file: Path) -> Transcript:
        """Parse a file; one that does not exist is empty."""
        text = file.read_text(encoding="utf-8") if file.exists() else ""
        header, *parts = re.split(r"^\$ (.*)\n", text, flags=re.MULTILINE)
        transcript = cls(header.strip())
        for command, block in zip(parts[::2], parts[1::2], strict=True):
            match = BLOCK.fullmatch(block.rstrip())
            transcript.outputs[command] = match and Output(
                int(match["code"]), match["text"].rstrip()
            )
            if match and match["reason"]:
                transcript.exit_reasons[command] = match["reason"]
        return transcript

    def write(self, file: Path) -> None:
        """Save the transcript; without commands, remove the file."""
        blocks = [self.header] if self.header else []
        for command, output in self.outputs.items():
            reason = self.exit_reasons.get(command, "")
            lines = [output.text, f"[exit {output.code}] {reason}".rstrip()] if output else []
            blocks.append("\n".join(filter(None, [f"$ {command}", *lines])))
        if self.outputs:
            file.write_text("\n\n".join(blocks) + "\n\n", encoding="utf-8")
        else:
            file.unlink(missing_ok=True)


class Step(NamedTuple):
    """A replayed command, its output, and how that differs from the expected one."""

    command: str
    output: Output
    difference: Difference

    def __str__(self) -> str:
        severity, details = self.difference
        return "\n    ".join([f"{severity.name} $ {self.command}", *details[:MAX_DETAILS]])


def expected_outputs(folder: str) -> dict[str, Output | None]:
    """Return each command of a folder with its released output, or with its correction."""
    released = Transcript.read(RELEASES / folder / "transcript.txt")
    return released.outputs | Transcript.read(RELEASES / folder / "corrected.txt").outputs


def replay(folder: str) -> list[Step]:
    """Run the commands of a folder's transcript in order, in a copy of the releases."""
    unrecorded = Difference(Severity.BREAK, ["no output has been recorded"])
    steps = []
    with TemporaryDirectory() as scratch:
        directory = working_copy(Path(scratch).resolve()) / folder
        for command, old in expected_outputs(folder).items():
            new = run(command, directory)
            steps.append(Step(command, new, compare(command, old, new) if old else unrecorded))
    return steps


def record(directory: Path, steps: list[Step], reason: str, *, exit_code: bool = False) -> None:
    """Accept the outputs of ``steps``: as corrections, or as the first output of a new command.

    Raise ValueError for a changed exit code, unless ``exit_code`` is set and it is the only step.
    """
    released = Transcript.read(directory / "transcript.txt")
    corrected = Transcript.read(directory / "corrected.txt")
    before = dict(corrected.outputs)
    for command, output, _ in steps:
        original = released.outputs[command]
        if original is None:
            released.outputs[command] = output
            released.write(directory / "transcript.txt")
            continue
        if output.code == original.code:
            corrected.exit_reasons.pop(command, None)
        elif output.code != (before.get(command) or original).code:
            if not exit_code or len(steps) > 1:
                raise ValueError(f"new exit code; record it alone, with --exit-code: {command}")
            corrected.exit_reasons[command] = reason
        if compare(command, original, output).severity == Severity.SAME:
            corrected.outputs.pop(command, None)
        else:
            corrected.outputs[command] = output
    if corrected.outputs != before:
        if reason not in " ".join(corrected.header.split()):
            corrected.header = (
                f"{corrected.header}\n{fill(reason, 100, break_on_hyphens=False)}".strip()
            )
        corrected.write(directory / "corrected.txt")
