"""Search all files for failover timers that the configuration readers missed.

Without this check, a script that the readers cannot evaluate would silently leave a default in
effect.
"""

import re
from collections.abc import Iterable, Iterator, Sequence
from typing import Final, NamedTuple

from sengu.experiments.config_files.assembly.config import Config
from sengu.experiments.config_files.assembly.programs import PROGRAMS
from sengu.experiments.config_files.assembly.text import read_text_or_empty

_BLOCKS: Final = {
    name: program.block
    for program in PROGRAMS
    for name in program.tuned
    if "-" in name and name != "parallel-syncs"  # a single word is too ambiguous
}
_TIMER_NAMES: Final = "|".join(_BLOCKS).replace("-", "[-_]")
_SETTING: Final = re.compile(rf"({_TIMER_NAMES})[\"']?(?:[ =:]+[^\s\d=:]\S*)??[ =:\"'\\]+(\d+)\b")
"""The name of a timer and its number, possibly with one word between them."""

_COMMENT: Final = re.compile(r"(?m)^[ \t]*#.*")
_MAX_CHARACTERS: Final = 250_000


class OverlookedTimer(NamedTuple):
    """A timer setting, with the design block that it belongs to and its ``file:line``."""

    block: str
    setting: str
    place: str


def find_overlooked(files: Iterable[str], configs: Sequence[Config]) -> Iterator[OverlookedTimer]:
    """Yield the timer settings that appear in these files but in none of the configurations."""
    lines = (line for config in configs for line in config.root.everywhere())
    known = {(word.replace("_", "-"), line.value) for line in lines for word in line.words[:2]}

    for file in files:
        text = read_text_or_empty(file)[:_MAX_CHARACTERS]
        text = _COMMENT.sub("", text)
        for match in _SETTING.finditer(text):
            spelling, value = match.groups()
            name = spelling.replace("_", "-")
            if (name, value) in known:
                continue

            known.add((name, value))
            line_number = text.count("\n", 0, match.start()) + 1
            yield OverlookedTimer(
                block=_BLOCKS[name], setting=f"{spelling} {value}", place=f"{file}:{line_number}"
            )
