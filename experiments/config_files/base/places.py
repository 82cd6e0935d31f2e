"""Find the places in configuration files that decide the value of an option."""

from collections.abc import Iterable, Iterator
from typing import NamedTuple

lazy from sengu.experiments.config_files.base.directives import Directive


class FilePlace(NamedTuple):
    """A file, and the line at which an option is, or after which it is inserted; 0 for none."""

    file: str
    line: int = 0
    is_insertion: bool = False


def find_places(sections: Iterable[Directive], name: str) -> Iterator[FilePlace]:
    """Yield each line of some sections that sets an option, or else the section's file."""
    for section in sections:
        lines = [line for line in (section, *section.everywhere()) if sets_option(line, name)]
        yield from (FilePlace(line.mark.source, line.mark.line) for line in lines)
        if not lines:
            yield FilePlace(section.mark.source)


def sets_option(line: Directive, name: str) -> bool:
    """Return whether a line sets an option, under its new or its old name."""
    return _normalise(" ".join(line.words[: len(name.split())])) == _normalise(name)


def format_places(places: Iterable[FilePlace]) -> str:
    """Format places such as ``a/my.cnf:3,7 and b/my.cnf``; empty if there are none."""
    lines: dict[str, set[int]] = {}
    for place in places:
        prefix = f"{place.file} after line " if place.is_insertion else f"{place.file}:"
        lines.setdefault(prefix, set()).add(place.line)
    files = [
        f"{prefix}{','.join(map(str, sorted(numbers - {0})))}".removesuffix(":")
        for prefix, numbers in lines.items()
    ]
    return " and ".join(filter(None, (", ".join(files[:-1]), *files[-1:])))


def _normalise(name: str) -> str:
    plain = name.lower().lstrip("-").replace("_", "-")
    return plain.replace("slave", "replica").replace("master", "source")
