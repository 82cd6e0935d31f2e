"""The names of settings in words, for titles, axes and legends."""

import re
from collections.abc import Iterable, Mapping, Sequence
from typing import Any, Final

from sengu.experiments.estimate.analysis.sweep.grid import find_swept_paths, parse_numeric_values
from sengu.experiments.estimate.analysis.sweep.labels import (
    collect_values,
    quote_label,
    varies_shape,
)
from sengu.experiments.results.wording import cause_label
from sengu.experiments.study.spec_json import read_swept_values
from sengu.models.assembly.systems import SYSTEMS

_FAULT_SETTING: Final = re.compile(r"([^.]+)\.(every|mtbf|lasts|mttr)(?:\.(\w+))?")
"""A fault, the key of its rate or its duration, and optionally a parameter of that distribution."""

_DURATION: Final = re.compile(r"^([\d.]+)(ms|s|min|h|d|y)$")


_HOSTS_ENTRY: Final = "hosts-file.entries."

_PLACEMENT: Final = re.compile(r"hosts\.([^.]+)(?:\.site)?")
_SITE_OF: Final = "site of "

_RECONNECT: Final = "clients reconnect after a read-only error"

_SCALE: Final = "factor on all failure rates"

FAULT_LASTS: Final = "fault.lasts"
"""The path of the duration of an injected fault."""

FAULT_DURATION: Final = "fault duration"

_PHRASES: Final = {
    FAULT_LASTS: FAULT_DURATION,
    "leaves-on-read-only": _RECONNECT,
    "consul-template.order": "/etc/hosts order",
    "swaps.every": "time between switchovers",
    "people.crew": "number of operators",
}
"""Whole names for the paths with these endings, whose keys mean little on their own."""

_RECONNECT_LABELS: Final = {"yes": "clients reconnect", "no": "clients stay on the old master"}

_KEYS: Final = {"pings": "ping count", "ping-wait": "ping wait", "http-check": "HTTP check"}


def name_in_words(path: str) -> str:
    """Name a setting: ``Sentinel quorum``, ``MTBF of host crash``.

    An option keeps the spelling of its program, so that a reader can look it up.
    """
    for ending, phrase in _PHRASES.items():
        if f".{path}".endswith(f".{ending}"):
            return phrase

    path = path.removeprefix("profile.").removeprefix("faults.").removesuffix(".mean")
    if path == "scale":
        return _SCALE

    match = _FAULT_SETTING.fullmatch(path)
    if match:
        fault, key, parameter = match.groups()
        return _name_fault_setting(fault, key, parameter)

    if placement := _PLACEMENT.fullmatch(path):
        return _SITE_OF + placement[1]
    if path.startswith(_HOSTS_ENTRY):
        return f"hosts order of {path.removeprefix(_HOSTS_ENTRY)}"

    block, *keys = path.split(".")
    programs = {system.name: system.evidence.program for system in SYSTEMS if system.evidence}
    if block in programs and keys:
        block = programs[block]
        # Omit the name of the group or service: "shop" in sentinel.shop.quorum.
        omitted = 2 if keys[0] == "services" else 1
        if len(keys) > omitted:
            keys = keys[omitted:]
    return " ".join(_KEYS.get(word, word) for word in (block, *keys))


def _name_fault_setting(fault: str, key: str, parameter: str | None) -> str:
    if key in ("lasts", "mttr"):
        duration = f"duration of {cause_label(fault)}"
        return f"{duration} ({parameter})" if parameter else duration
    if parameter in ("distribution", "law"):
        return f"{fault} distribution"
    if parameter:
        return f"{parameter} of the {fault} distribution"
    return f"MTBF of {cause_label(fault)}"


def name_distinctly(paths: Iterable[str]) -> list[str]:
    """Name several settings; those that would share a name are spelled out in full."""
    paths = list(paths)
    names = [name_in_words(path) for path in paths]
    return [
        name if names.count(name) == 1 else path.replace(".", " ")
        for path, name in zip(paths, names, strict=True)
    ]


def name_swept(document: Mapping[str, Any], keys: Iterable[str]) -> dict[str, str]:
    """Name the parameters of a sweep, given its ``spec.json`` and the ends of their paths."""
    paths = find_swept_paths(document, keys)
    for key, texts in collect_values(read_swept_values(document).values()).items():
        if key in paths and (varies_shape(texts) or _names_distributions(key, texts)):
            paths[key] += ".distribution"
    return dict(zip(paths, name_distinctly(paths.values()), strict=True))


def _names_distributions(key: str, texts: Sequence[str]) -> bool:
    """Return whether the values of a fault's rate or duration are names, as a dict gives them."""
    match = _FAULT_SETTING.fullmatch(key)
    are_words = all(text[0].isalpha() for text in texts)
    return bool(match and not match[3] and are_words)


def name_failure_pattern(parameter: str, value: str) -> str:
    """Say what the shape of the time between faults means; empty for any other parameter.

    The hazard rate of a Weibull or gamma distribution falls below shape 1, and rises above it.
    """
    match = _FAULT_SETTING.fullmatch(parameter)
    numbers = parse_numeric_values([value])
    if not (match and numbers and match[2] in ("every", "mtbf") and match[3] == "shape"):
        return ""

    (shape,) = numbers
    if shape == 1:
        return "random failures"
    return "early failures" if shape < 1 else "wear-out"


def shorten_name(name: str) -> str:
    """Return a setting's name for a headline, whose figure has it in full: ``check interval``."""
    if name.startswith("hosts order of "):
        return "hosts order"

    for system in SYSTEMS:
        if system.evidence and name.startswith(f"{system.evidence.program} "):
            option = name.removeprefix(f"{system.evidence.program} ")
            return "timeout" if option == "down-after-milliseconds" else option
    return name


def describe_value(name: str, value: str) -> str:
    """Name a setting's value as the label of a line: ``Sentinel version: 7.0``."""
    return _phrase_value(name, value) or f"{name}: {value}"


def name_value(name: str, value: str) -> str:
    """Name a setting's value within a sentence: ``Sentinel quorum 2``, ``ops in east``."""
    if name == _RECONNECT and value in _RECONNECT_LABELS:
        return f"“{_RECONNECT_LABELS[value]}”"
    if name.startswith("MTBF of "):
        return f"{name.removeprefix('MTBF of ')} MTBF {quote_label(value)}"
    return _phrase_value(name, value) or f"{name} {quote_label(value)}"


def _phrase_value(name: str, value: str) -> str:
    """Return the words for a value that needs no name of its setting; empty for any other."""
    if name.startswith(_SITE_OF):
        return f"{name.removeprefix(_SITE_OF)} in {value}"
    if name == _SCALE:
        return f"failure rates \N{MULTIPLICATION SIGN} {value}"
    if name.endswith(" distribution"):
        return f"{quote_label(value)} as the {name}"
    return _RECONNECT_LABELS.get(value, "") if name == _RECONNECT else ""


def name_as_noun(name: str, *, with_article: bool = True) -> str:
    """Return a setting's name as it stands within a sentence."""
    if name == _RECONNECT:
        return f"“{name}”"
    return f"the {name}" if with_article else name


def spell_value(label: str) -> str:
    """Write a duration as tables do, with a space before its unit."""
    return _DURATION.sub(r"\1 \2", label)
