"""Decide which of the listed Compose files form one project."""

import os
import re
from collections.abc import Iterable, Mapping, Sequence, Set
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from sengu.experiments.config_files.assembly.compose_file import find_default_overrides, is_rendered
from sengu.experiments.config_files.assembly.text import read_text_or_empty
from sengu.experiments.config_files.base.gaps import report_gap
from sengu.experiments.spec.contents import is_stream
from sengu.experiments.spec.gap import Gap

_SERVICES: Final = re.compile(r'(?m)^(?:\{? *"services": *\{|services:)')
_FOREIGN_KEY: Final = re.compile(
    r"(?m)^(?!services|version|name|networks|volumes|configs|secrets|include|x-)[\w.-]+:"
)
_MAIN_NAMES: Final = ("compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml")


@dataclass
class ComposeProjects:
    """The result of grouping Compose files into projects.

    Attributes:
        overrides: if several files were named explicitly, a mapping from the first file to the
            others, in order.
        merged: the files that are merged into another.
        skipped: the files that are not read, each with the reason.
    """

    overrides: dict[str, list[str]] = field(default_factory=dict)
    merged: set[str] = field(default_factory=set)
    skipped: dict[str, str] = field(default_factory=dict)


def find_compose_projects(listed: Mapping[str, bool]) -> ComposeProjects:
    """Group Compose files into projects.

    ``listed`` maps each file to whether it was found in a directory rather than named explicitly.
    """
    texts = _read_compose_files(listed)
    projects = ComposeProjects()

    rendered = [file for file, text in texts.items() if is_rendered(text)]
    if rendered:
        sources = [file for file in texts if file not in rendered and listed[file]]
        projects.skipped = dict.fromkeys(sources, f"{rendered[0]} is the rendered Compose file")
    files = [file for file in texts if file not in rendered and file not in projects.skipped]

    named = [file for file in files if not listed[file]]
    overrides = _find_named_overrides(named, texts)
    if overrides:
        projects.overrides[named[0]] = overrides
        projects.merged.update(os.path.normpath(file) for file in overrides)

    for file in files:
        if file not in overrides and file not in projects.overrides:
            projects.merged.update(find_default_overrides(file))

    for file in files:
        if listed[file] and Path(file).name in _MAIN_NAMES:
            _report_unmerged_variants(file, files, projects.merged)
    return projects


def _read_compose_files(files: Iterable[str]) -> dict[str, str]:
    """Return the text of each file that has ``services``, and no other program's top-level key."""
    texts = {}
    for file in files:
        if file.endswith((".yml", ".yaml", ".json")) or is_stream(file):
            text = read_text_or_empty(file)
            if _SERVICES.search(text) and not _FOREIGN_KEY.search(text):
                texts[file] = text
    return texts


def _find_named_overrides(named: Sequence[str], texts: Mapping[str, str]) -> list[str]:
    """Return the explicitly named files that are merged into the first one."""
    if not named:
        return []

    main, *others = named
    defines_services = re.search(r'(?:image|build|extends)"?:', texts[main])
    if not defines_services:
        return []

    # Files in different directories belong to different hosts, unless one only has overrides.
    overrides = []
    for file in others:
        is_beside = Path(file).parent == Path(main).parent
        has_only_overrides = not re.search("image:|build:", texts[file])
        if is_beside or has_only_overrides:
            overrides.append(file)
    return overrides


def _report_unmerged_variants(main: str, files: Iterable[str], merged: Set[str]) -> None:
    """Report a gap for each Compose file beside ``main`` that is read on its own."""
    for file in files:
        path = Path(file)
        is_variant = file != main and path.parent == Path(main).parent and "compose" in path.name
        if is_variant and os.path.normpath(file) not in merged:
            guess = f"that {path.name} is not merged into {Path(main).name}"
            report_gap(Gap(guess, "pass both files to merge them", scope=(main,), is_minor=True))
