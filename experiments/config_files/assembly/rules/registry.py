"""The lint rules that need only files: those that span programs, and those of each system."""

import re
from collections.abc import Iterator
from importlib import import_module
from importlib.util import find_spec
from pkgutil import iter_modules
from types import ModuleType
from typing import Final

from sengu.experiments.config_files.assembly.rules import (
    majorities,
    name_servers,
    patroni_members,
    sites,
    systemd,
)
from sengu.experiments.config_files.base.findings import Rule
from sengu.models.assembly.systems import SYSTEMS


def _system_modules() -> Iterator[ModuleType]:
    """Yield each program's ``rules.py`` and ``*_rules.py`` modules."""
    for name in dict.fromkeys(system.name for system in SYSTEMS):
        package_name = f"sengu.experiments.config_files.programs.{name}"
        if find_spec(package_name) is None:
            continue

        package = import_module(package_name)
        for file in iter_modules(package.__path__, f"{package.__name__}."):
            if re.search(r"[._]rules$", file.name):
                yield import_module(file.name)


FILE_RULES: Final[tuple[Rule, ...]] = tuple(
    value
    for file in (patroni_members, majorities, sites, name_servers, systemd, *_system_modules())
    for value in vars(file).values()
    if isinstance(value, Rule)
)
