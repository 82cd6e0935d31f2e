"""The instructions in the output of ``sengu FILE --all``, and the rules that carry them out."""

import re
from collections.abc import Awaitable, Callable, Collection, Iterator, Mapping
from itertools import takewhile
from typing import Final, NamedTuple

from sengu.experiments.config_files.base.instructions import AFTERWARDS

_COMMENT: Final = "# "


class InstructionError(Exception):
    """The lab cannot follow an instruction, or a real program refuses it."""


class Instruction(NamedTuple):
    """A printed comment, and the lines or commands below it."""

    text: str
    lines: tuple[str, ...] = ()

    @property
    def is_target(self) -> bool:
        """Whether it only states what must be true afterwards, so that the lab must script it."""
        return self.text.startswith(AFTERWARDS)

    def find(self, pattern: str) -> str:
        """Return the first group of a pattern in the comment."""
        match = re.search(pattern, self.text)
        if match is None:
            raise InstructionError(f"'{pattern}' is not in: {self.text}")
        return match[1]

    def list_hosts(self, known: Collection[str]) -> list[str]:
        """Return the hosts that the comment lists, as in "in redis.conf on a, b, c"."""
        for names in re.findall(r"\bon ([\w-]+(?:, [\w-]+)*)", self.text):
            if hosts := [*takewhile(known.__contains__, names.split(", "))]:
                return hosts
        raise InstructionError(f"no host is named in: {self.text}")


Action = Callable[[Instruction], Awaitable[None]]
Rules = Mapping[str, Action]
"""The action for each pattern of a comment, or of one of its lines. The first match applies."""


def parse_plan(screen: str) -> list[Instruction]:
    """Return the instructions of the first numbered plan in order. No comment may be wrapped."""
    instructions: list[Instruction] = []
    for step in _split_steps(screen):
        indent = None
        for line in step:
            text = line.lstrip()
            if text.startswith(_COMMENT):
                indent = len(line) - len(text)
                instructions.append(Instruction(text.removeprefix(_COMMENT).removesuffix(":")))
            elif indent is not None and line[:indent].isspace():
                last = instructions[-1]
                instructions[-1] = last._replace(lines=(*last.lines, line[indent:]))
    return instructions


def _split_steps(screen: str) -> Iterator[list[str]]:
    """Yield the indented lines below each heading of a step, such as ``2  Set ...``."""
    lines = screen.splitlines()
    number = 1
    for index, line in enumerate(lines):
        if re.match(rf"{number} +[A-Z]", line):
            yield [*takewhile(lambda below: below.startswith(" "), lines[index + 1 :])]
            number += 1
        elif number > 1 and line[:1].strip():
            return


def leave_out(instructions: list[Instruction], text: str) -> list[Instruction]:
    """Remove the lines and target states that contain a text; raises if there are none."""
    kept = [
        instruction._replace(lines=tuple(line for line in instruction.lines if text not in line))
        for instruction in instructions
        if not (instruction.is_target and text in instruction.text)
    ]
    if kept == instructions:
        raise InstructionError(f"the plan does not contain '{text}'")
    return kept


def find_action(instruction: Instruction, rules: Rules) -> Action | None:
    """Return the action for an instruction; None for a remark. Raises if no rule matches."""
    if not instruction.lines and not instruction.is_target:
        return None

    text = "\n".join((instruction.text, *instruction.lines))
    for pattern, action in rules.items():
        if re.search(pattern, text, re.MULTILINE):
            return action
    raise InstructionError(f"the lab has no rule for: {text}")
