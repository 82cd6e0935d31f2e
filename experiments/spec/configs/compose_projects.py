"""Decide which of the listed Compose files form one project."""

from __future__ import annotations

import os
import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from sengu.models.assembly.configs.compose_file import find_default_overrides, is_rendered
from sengu.models.assembly.configs.text import read_text_or_empty
from sengu.models.base.files.contents import is_stream
from sengu.models.base.files.gaps import Gap, report_gap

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
    candidates = (
        file for file in listed if file.endswith((".yml", ".yaml", ".json")) or is_stream(file)
    )
    texts = {
        file: text for file in candidates if _SERVICES.search(text := read_text_or_empty(file))
    }
    texts = {file: text for file, text in texts.items() if not _FOREIGN_KEY.search(text)}
    projects = ComposeProjects()
    if rendered := [file for file, text in texts.items() if is_rendered(text)]:
        sources = (file for file in texts if file not in rendered and listed[file])
        projects.skipped = dict.fromkeys(sources, f"{rendered[0]} is the rendered Compose file")
    files = [file for file in texts if file not in (*rendered, *projects.skipped)]
    named = [file for file in files if not listed[file]]
    named = named if named and re.search(r'(?:image|build|extends)"?:', texts[named[0]]) else []
    # Files in different directories belong to different hosts, unless one only has overrides.
    later = [
        file
        for file in named[1:]
        if Path(file).parent == Path(named[0]).parent or not re.search("image:|build:", texts[file])
    ]
    if later:
        projects.overrides[named[0]] = later
        projects.merged |= {*map(os.path.normpath, later)}
    for file in (file for file in files if file not in (*later, *projects.overrides)):
        projects.merged |= {*find_default_overrides(file)}
    for main in (file for file in files if listed[file] and Path(file).name in _MAIN_NAMES):
        for variant in files:
            is_beside = variant != main and Path(variant).parent == Path(main).parent
            if (
                is_beside
                and "compose" in Path(variant).name
                and os.path.normpath(variant) not in projects.merged
            ):
                guess = f"that {Path(variant).name} is not merged into {Path(main).name}"
                report_gap(
                    Gap(guess, "pass both files to merge them", scope=(main,), is_minor=True)
                )
    return projects
