"""Apply systemd's drop-ins: merge the files of each unit, in the order in which systemd reads them.

Source: systemd.unit(5) of systemd 252, "Description" and "Unit File Load Path".
"""

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from itertools import pairwise
from math import inf
from pathlib import PurePath
from typing import Final, NamedTuple

from sengu.experiments.config_files.assembly.config import Config, attach_notes
from sengu.experiments.config_files.assembly.paths import shared_path_depth
from sengu.experiments.config_files.assembly.programs import SYSTEMD
from sengu.experiments.config_files.base.directives import Directive

_PATH: Final = re.compile(
    r"(?P<host>.*?)"
    r"(?:(?:(?<![^/])(?P<tree>etc|run|(?:usr/(?:local/)?)?lib)/)?(?<![^/])systemd/(?:system|user)/"
    r"(?:[^/]+\.wants/)?)?(?<![^/])"
    r"(?:(?P<unit>(?:[^/]+\.)?service)\.d/(?P<drop_in>[^/]+)"
    r"|(?P<main>[^/]+\.(?:service|container))(?:\.\w+)?)"
)
"""The path of a unit or of a drop-in, below the directory that stands for its host."""

_TREES: Final = ("etc", "run")
"""The directories whose files replace those of a package, the strongest first."""

_LOADED: Final = re.compile(r".+\.conf(?:\.(?:j2|erb|te?mpl|tpl|txt))?")
"""The names of the drop-ins that systemd reads, and of their templates."""

_HEADING: Final = re.compile(r"# (/\S*/systemd/\S+\.(?:service|conf))\s*")
"""The comment with which ``systemctl cat`` begins each file."""

_NOT_CLEARED: Final = ("restart", "restartsec")
"""Options for which an empty value is invalid, and so is ignored."""


class _UnitFile(NamedTuple):
    """The main file of a unit, or a drop-in.

    Attributes:
        host: the directory that stands for its host, or the file that writes or lists it.
        unit: the unit's name; for a drop-in, that in the name of its directory.
        drop_in: the name of a drop-in; empty for a main file.
        rank: lower for a file that replaces another of its name.
    """

    config: Config
    host: PurePath
    unit: str
    drop_in: str
    rank: int


def split_listing(config: Config, text: str) -> list[Config]:
    """Split the output of ``systemctl cat`` into its files. Any other text is one file."""
    headings = {}
    for number, line in enumerate(text.split("\n"), 1):
        if heading := _HEADING.fullmatch(line):
            headings[number] = heading[1]

    has_own_name = _PATH.fullmatch(PurePath(config.name).as_posix())
    if has_own_name and len(headings) < 2:
        return [config]
    if not headings:  # Nothing will be merged into it, but its own sections may repeat.
        return [replace(config, root=_merge_sections([config.root]))]

    files = []
    for (start, end), path in zip(pairwise((*headings, inf)), headings.values(), strict=True):
        sections = tuple(line for line in config.root.inside if start < line.mark.line < end)
        files.append(replace(config, root=replace(config.root, inside=sections), installed_at=path))
    return files


def merge_drop_ins(configs: Sequence[Config], *, is_one_host: bool = False) -> list[Config]:
    """Merge the files of each unit into one of them, and empty the others. This is idempotent.

    A file applies on the host whose directory holds it, and on the hosts below that directory.
    """
    unmerged = [each for each in configs if each.program is SYSTEMD and not each.unit_name]
    located = (_locate(config, is_one_host=is_one_host) for config in unmerged)
    files = [file for file in located if file]
    ignored = [file for file in files if file.drop_in and not _LOADED.fullmatch(file.drop_in)]
    loaded = [file for file in files if file not in ignored]
    others = [config for config in configs if config.program is not SYSTEMD]

    replacements = {id(file.config): _empty(file) for file in files}
    for first, *rest in _list_units(loaded, others):
        replacements[id(first.config)] = _combine(first, rest)

    merged = [replacements.get(id(config), config) for config in configs]
    notes = (f"left out: {file.config.name} (systemd reads only *.conf)" for file in ignored)
    return attach_notes(merged, notes)


def _locate(config: Config, *, is_one_host: bool) -> _UnitFile | None:
    """Return the place of a file among its unit's; None if its path names no unit."""
    match = _PATH.fullmatch(PurePath(config.installed_at or config.name).as_posix())
    if match is None:
        return None

    host = config.name if config.installed_at else match["host"]
    return _UnitFile(
        config=config,
        host=PurePath("" if is_one_host else host),
        unit=match["unit"] or match["main"],
        drop_in=match["drop_in"] or "",
        rank=_TREES.index(match["tree"]) if match["tree"] in _TREES else len(_TREES),
    )


def _list_units(files: Sequence[_UnitFile], others: Sequence[Config]) -> Iterator[list[_UnitFile]]:
    """Yield each unit of each host: the file that names it, and then all its files in order."""
    mains: dict[tuple[PurePath, str], _UnitFile] = {}
    for file in sorted(files, key=lambda file: file.rank):
        if not file.drop_in:
            mains.setdefault((file.host, file.unit), file)

    programs = [*others, *(main.config for main in mains.values())]
    aliases = {
        alias: main.unit
        for main in mains.values()
        for alias in " ".join(main.config.root.values("install", "alias")).split()
    }
    drop_ins = [
        _widen(file._replace(unit=aliases.get(file.unit, file.unit)), programs)
        for file in files
        if file.drop_in
    ]
    variants: dict[tuple[PurePath, str], _UnitFile] = {}
    for file in drop_ins:
        if not any(_applies(file, main) for main in mains.values()):
            variants.setdefault((file.host, file.unit), file)

    # A host that has only drop-ins shares the nearest main file, or has that of a package.
    bases = {key: _find_main(variant, mains.values()) for key, variant in variants.items()}
    for key, variant in variants.items():
        base = bases[key]
        yield [variant, *([base] if base else []), *_sort_drop_ins(drop_ins, variant)]

    for main in mains.values():
        hosts = [host for (host, _), base in bases.items() if base and base.unit == main.unit]
        if main not in bases.values() or _has_other_hosts(main, hosts, others):
            yield [main, main, *_sort_drop_ins(drop_ins, main)]


def _widen(drop_in: _UnitFile, others: Sequence[Config]) -> _UnitFile:
    """Apply a drop-in from a directory without any program, such as ``overrides/``, around it."""
    host = drop_in.host
    if not drop_in.config.installed_at:
        while host != host.parent and not any(_is_below(config, host) for config in others):
            host = host.parent
    return drop_in._replace(host=host)


def _is_below(config: Config, directory: PurePath) -> bool:
    return PurePath(config.name).is_relative_to(directory)


def _has_other_hosts(main: _UnitFile, hosts: Sequence[PurePath], others: Sequence[Config]) -> bool:
    """Return whether a main file also serves a host besides these, which have their own variant."""
    if main.host in hosts:
        return False

    own = [config for config in others if any(_is_below(config, host) for host in hosts)]
    programs = {config.program for config in own}
    return any(config.program in programs and config not in own for config in others)


def _list_directories(unit: str) -> list[str]:
    """Return the names whose drop-ins apply to a unit, the most specific first."""
    template = re.sub(r"@.+\.", "@.", unit)
    prefixes = [
        f"{unit[: dash.end()]}.service" for dash in re.finditer("-", unit.partition("@")[0])
    ]
    return [unit, template, *reversed(prefixes), "service"]


def _applies(drop_in: _UnitFile, unit: _UnitFile) -> bool:
    return drop_in.unit in _list_directories(unit.unit) and unit.host.is_relative_to(drop_in.host)


def _find_main(variant: _UnitFile, mains: Iterable[_UnitFile]) -> _UnitFile | None:
    """Return the nearest main file of a drop-in's unit, or of its template."""
    candidates = [main for main in mains if main.unit in _list_directories(variant.unit)[:2]]
    return max(
        candidates, key=lambda main: shared_path_depth(main.host, variant.host), default=None
    )


def _sort_drop_ins(drop_ins: Iterable[_UnitFile], unit: _UnitFile) -> list[_UnitFile]:
    """Return the drop-ins of a unit by name. Of several with one name, only one counts."""
    directories = _list_directories(unit.unit)

    def precedence(file: _UnitFile) -> tuple[int, int, int]:
        return -len(file.host.parts), file.rank, directories.index(file.unit)

    by_name: dict[str, _UnitFile] = {}
    for file in sorted((file for file in drop_ins if _applies(file, unit)), key=precedence):
        by_name.setdefault(file.drop_in, file)
    return [by_name[name] for name in sorted(by_name)]


def _empty(file: _UnitFile) -> Config:
    root = replace(file.config.root, inside=())
    return replace(file.config, root=root, perhaps=None, unit_name=file.unit)


def _combine(first: _UnitFile, files: Sequence[_UnitFile]) -> Config:
    configs = [file.config for file in files]
    perhaps = None
    if any(config.perhaps for config in configs):
        perhaps = _merge_sections([config.perhaps or config.root for config in configs])

    return replace(
        first.config,
        root=_merge_sections([config.root for config in configs]),
        perhaps=perhaps,
        unread=tuple(dict.fromkeys(note for config in configs for note in config.unread)),
        unit_name=first.unit,
        has_main_file=any(not file.drop_in for file in files),
    )


def _merge_sections(roots: Sequence[Directive]) -> Directive:
    """Join the sections of one name. An empty value clears an option, but not a dependency."""
    headings: dict[str, Directive] = {}
    options: dict[str, list[Directive]] = {}
    for section in (section for root in roots for section in root.inside):
        title = section.words[0]
        headings.setdefault(title, section)
        lines = options.setdefault(title, [])
        for line in section.inside:
            if line.value:
                lines.append(line)
            elif title != "unit" and line.words[0] not in _NOT_CLEARED:
                lines[:] = [other for other in lines if other.words[0] != line.words[0]]

    sections = (replace(headings[title], inside=tuple(lines)) for title, lines in options.items())
    return replace(roots[0], inside=tuple(sections))
