"""Complete a short design: expand short forms and fill in assumed defaults.

A design that has all required keys and no short forms is returned unchanged.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from copy import deepcopy
from typing import Any, Final, NamedTuple

from sengu.experiments.spec.assumptions import (
    Rule,
    implied_defaults,
    required_defaults,
    typical_defaults,
)
from sengu.experiments.spec.nodes import MappingNode, to_plain, update_node
from sengu.experiments.spec.publishing import REASON, derive_publishing
from sengu.experiments.spec.ranges import expand_ranges
from sengu.experiments.spec.short_forms import expand_short_forms
from sengu.models.assembly.design.unchecked import BlockContext, called_applications
from sengu.models.base.spec.base import StrictModel
from sengu.models.base.spec.shapes import Shape, child_shape, is_table, known_keys, spec_classes

Path = tuple[str, ...]

_QUANTITY: Final = re.compile(r"[0-9.]+([a-z]+|/s)")

_TITLE_PATH: Final = ("title",)
"""The path of the title. It affects no result, so a design that omits it is still complete."""


class Assumption(NamedTuple):
    """A value that the design omits: its path, the assumed value, and the reason, if any."""

    path: Path
    value: Any
    reason: str


class Completed(NamedTuple):
    """A completed design and its assumptions. ``short`` is true if the original was incomplete."""

    document: MappingNode
    assumptions: tuple[Assumption, ...]
    short: bool


def complete_document(
    document: MappingNode, model: type[StrictModel], *, short: bool | None = None
) -> Completed:
    """Return the document with short forms expanded and omitted values assumed.

    ``short`` says whether the design was short before any override; None derives it from the
    document. Setting one value must not change the assumptions for others, so a design that uses
    short forms is always short.
    """
    document = expand_ranges(document, model)
    expanded = expand_short_forms(document, model)
    design = to_plain(expanded)
    has_short_forms = design != to_plain(document)

    derived = [Assumption(path, value, REASON) for path, value in derive_publishing(design)]
    required = list(_fill_defaults(design, model, required_defaults))
    if short is None:
        lacks_required_key = any(assumption.path != _TITLE_PATH for assumption in required)
        short = has_short_forms or lacks_required_key

    optional_rules = typical_defaults if short else implied_defaults
    optional = list(_fill_defaults(design, model, optional_rules))

    completed = update_node(expanded, design, expanded.mark)
    assert isinstance(completed, MappingNode)
    return Completed(
        document=completed,
        assumptions=(*derived, *required, *optional),
        short=short,
    )


def _fill_defaults(
    design: dict[str, Any],
    model: type[StrictModel],
    rules: Callable[[type[StrictModel]], Mapping[str, Rule]],
) -> Iterator[Assumption]:
    """Fill in missing values, parents before their blocks, and yield each assumption."""
    called = called_applications(design)

    def fill(block: dict[str, Any], model: type[StrictModel], path: Path) -> Iterator[Assumption]:
        for key, rule in rules(model).items():
            if key in block:
                continue
            value = rule.evaluate(BlockContext(design, path, block, called))
            if value is not None:
                block[key] = deepcopy(value)
                yield Assumption((*path, key), value, rule.reason)

        # The default resolver of a client depends on `names` as it was written.
        for key in sorted(known_keys((model,)), key=lambda key: key == "names"):
            if isinstance(block.get(key), dict):
                yield from descend(block[key], child_shape((model,), key), (*path, key))

    def descend(value: Any, shape: Shape, path: Path) -> Iterator[Assumption]:
        if not isinstance(value, dict):
            return

        if is_table(shape):
            for name, child in value.items():
                yield from descend(child, child_shape(shape, name), (*path, name))
        elif models := spec_classes(shape):
            yield from fill(value, models[0], path)

    yield from fill(design, model, ())


def assumption_comments(assumptions: Iterable[Assumption]) -> dict[Path, str]:
    """Return the comment for each assumed value, by its path."""
    comments = {}
    for assumption in assumptions:
        if assumption.path == _TITLE_PATH:
            continue

        comment = f"assumed, {assumption.reason}" if assumption.reason else "assumed"
        for path, _ in leaves(assumption.path, assumption.value):
            comments[path] = comment
    return comments


def format_assumptions(assumptions: Iterable[Assumption]) -> str:
    """Format the assumed times and rates on one line: `boot 2min, read-timeout 1s`."""
    return ", ".join(list_assumed_values(assumptions))


def list_assumed_values(assumptions: Iterable[Assumption]) -> list[str]:
    """Return a phrase for each distinct assumed time, rate or inherited version."""
    values: list[tuple[Path, Any]] = []
    for assumption in assumptions:
        values += leaves(assumption.path, assumption.value)

    phrases = [f"{path[-1]} {value}" for path, value in values if _QUANTITY.fullmatch(str(value))]
    if (("network", "unreachable-hosts"), "reported-in-site") in values:
        phrases.append("connecting to a dead host fails quickly only within its site")
    for path, value in values:
        if path[0] == "sentinel" and path[-1] == "version":
            phrases.append(f"Sentinel {value} like its servers")
    return list(dict.fromkeys(phrases))


def leaves(path: Path, value: Any) -> Iterator[tuple[Path, Any]]:
    """Yield the path and value of each leaf of a block."""
    if not isinstance(value, dict):
        yield path, value
        return
    for key, inner in value.items():
        yield from leaves((*path, key), inner)
