"""The names of settings in words, for titles, axes and legends."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from typing import Any, Final

from sengu.experiments.results.wording import cause_label
from sengu.experiments.spec.phrases import capitalise_first
from sengu.experiments.study.analysis.sweep import find_swept_paths, parse_numeric_values
from sengu.models.assembly.systems import SYSTEMS

_OF_FAULT: Final = re.compile(r"([^.]+)\.(every|mtbf|lasts|mttr)(?:\.(\w+))?")

_PHRASES: Final = {
    "leaves-on-read-only": "clients reconnect after a read-only error",
    "consul-template.order": "order of the /etc/hosts lines",
    "swaps.every": "time between switchovers",
    "people.crew": "number of operators",
}
"""Whole names for the paths with these endings, whose keys mean little on their own."""

_CLIENTS: Final = {"yes": "clients reconnect", "no": "clients stay on the old master"}

_KEYS: Final = {"pings": "ping count", "ping-wait": "ping wait", "http-check": "HTTP check"}


def name_in_words(path: str) -> str:
    """Name a setting: ``Sentinel quorum``, ``MTBF of host crash``.

    An option keeps the spelling of its program, so that a reader can look it up.
    """
    for ending, phrase in _PHRASES.items():
        if f".{path}".endswith(f".{ending}"):
            return phrase
    path = path.removeprefix("profile.").removeprefix("faults.").removesuffix(".mean")
    if match := _OF_FAULT.fullmatch(path):
        fault, key, parameter = match.groups()
        if key in ("lasts", "mttr"):
            return f"duration of {cause_label(fault)}" + f" ({parameter})" * bool(parameter)
        if parameter:
            return f"{parameter} of the {fault} distribution"
        return f"MTBF of {cause_label(fault)}"
    block, *keys = path.split(".")
    programs = {system.name: system.evidence.program for system in SYSTEMS if system.evidence}
    if block in programs and keys:
        groups = 2 if keys[0] == "services" else 1
        block, keys = programs[block], keys[groups:] or keys
    return " ".join(_KEYS.get(word, word) for word in (block, *keys))


def name_distinctly(paths: Iterable[str]) -> list[str]:
    """Name several settings; those that would share a name are spelled out in full."""
    pairs = [(path, name_in_words(path)) for path in paths]
    names = [name for _, name in pairs]
    return [name if names.count(name) == 1 else path.replace(".", " ") for path, name in pairs]


def name_swept(document: Mapping[str, Any], keys: Iterable[str]) -> dict[str, str]:
    """Name the parameters of a sweep, given its ``spec.json`` and the ends of their paths."""
    paths = find_swept_paths(document, keys)
    return dict(zip(paths, name_distinctly(paths.values()), strict=True))


def list_subjects(name: str, old: str, new: str) -> list[str]:
    """Return ever shorter ways to name a setting's new value, as the subject of a sentence."""
    if not new[:1].isdigit():
        noun = name.partition(" of ")[0]
        return [f"Setting {as_noun(name)} to {new}", capitalise_first(f"{as_noun(noun)} “{new}”")]
    if name == _PHRASES["swaps.every"]:
        return [f"Switching every {new}"]

    plain = f"{name} {new}"
    noun, of, owner = name.partition(" of ")
    if name in _PHRASES.values():
        plain = capitalise_first(plain)
    elif of:
        plain = capitalise_first(f"{noun} {new} of {owner}")

    numbers = parse_numeric_values([old, new])
    if numbers is None or name.endswith("version"):
        return [plain]
    verb = "Increasing" if numbers[1] > numbers[0] else "Reducing"
    return [f"{verb} {as_noun(name)} to {new}", plain]


def describe_value(name: str, value: str) -> str:
    """Name a setting's value as the label of a line: ``Sentinel version: 7.0``."""
    if name == _PHRASES["leaves-on-read-only"] and value in _CLIENTS:
        return _CLIENTS[value]
    return f"{name}: {value}"


def as_noun(name: str) -> str:
    """Return a setting's name as it stands within a sentence."""
    return f"“{name}”" if name == _PHRASES["leaves-on-read-only"] else f"the {name}"
