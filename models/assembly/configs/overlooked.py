"""Cross-check a reading: search all files for failover timers that no configuration has.

A script that the readers cannot follow would otherwise leave a default in force without a word.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from typing import Final, NamedTuple

from sengu.models.assembly.configs.config import Config
from sengu.models.assembly.configs.programs import PROGRAMS
from sengu.models.assembly.configs.text import text_or_nothing

_BLOCKS: Final = {
    name: program.block
    for program in PROGRAMS
    for name in program.tuned
    if "-" in name and name != "parallel-syncs"  # a single word may be anybody's
}
_SETTING: Final = re.compile(
    rf"({'|'.join(_BLOCKS).replace('-', '[-_]')})[\"']?(?:[ =:]+[^\s\d=:]\S*)??[ =:\"'\\]+(\d+)\b"
)
_MOST_CHARACTERS: Final = 250_000


class Overlooked(NamedTuple):
    """A timer of the program with this block, and its file and line."""

    block: str
    setting: str
    place: str


def find_overlooked(files: Iterable[str], configs: Sequence[Config]) -> Iterator[Overlooked]:
    """Yield each timer in these files whose value is in none of the configurations."""
    lines = (line for config in configs for line in config.root.everywhere())
    known = {(word.replace("_", "-"), line.value) for line in lines for word in line.words[:2]}
    for file in files:
        text = re.sub(r"(?m)^[ \t]*#.*", "", text_or_nothing(file)[:_MOST_CHARACTERS])
        for found in _SETTING.finditer(text):
            if (pair := (found[1].replace("_", "-"), found[2])) not in known:
                known.add(pair)
                number = text.count("\n", 0, found.start()) + 1
                yield Overlooked(_BLOCKS[pair[0]], f"{found[1]} {found[2]}", f"{file}:{number}")
