"""Complete a design: expand short forms and fill in assumed defaults."""

import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from copy import deepcopy
from typing import Any, Final, NamedTuple, cast

from sengu.experiments.spec.assumptions import DefaultRule, all_defaults, required_defaults
from sengu.experiments.spec.nodes import MappingNode, to_plain, update_node
from sengu.experiments.spec.publishing import REASON, derive_publishing
from sengu.experiments.spec.ranges import expand_ranges
from sengu.experiments.spec.short_forms import expand_short_forms
from sengu.models.assembly.design.unchecked import BlockContext, called_applications
from sengu.models.base.spec.base import StrictModel
from sengu.models.base.spec.shapes import Shape, child_shape, is_table, known_keys, spec_classes

Path = tuple[str, ...]
Block = tuple[type[StrictModel], BlockContext]

_QUANTITY: Final = re.compile(r"[0-9.]+([a-z]+|/s)")

TITLE_PATH: Final = ("title",)
"""The path of the title. It affects no result, so it is not reported as an assumption."""


class Assumption(NamedTuple):
    """A value that the design omits: its path, the assumed value, and the reason, if any."""

    path: Path
    value: Any
    reason: str


class Completed(NamedTuple):
    """A completed design and its assumptions."""

    document: MappingNode
    assumptions: tuple[Assumption, ...]


def complete_document(document: MappingNode, model: type[StrictModel]) -> Completed:
    """Return the document with short forms expanded and omitted values assumed."""
    expanded = expand_short_forms(expand_ranges(document, model), model)
    design = to_plain(expanded)

    derived = [Assumption(path, value, REASON) for path, value in derive_publishing(design)]
    required = list(fill_defaults(design, model, required_defaults))
    optional = list(fill_defaults(design, model, all_defaults))

    completed = update_node(expanded, design, expanded.mark)
    assert isinstance(completed, MappingNode)
    return Completed(document=completed, assumptions=(*derived, *required, *optional))


def fill_defaults(
    design: dict[str, Any],
    model: type[StrictModel],
    rules: Callable[[type[StrictModel]], Mapping[str, DefaultRule]],
) -> Iterator[Assumption]:
    """Fill in missing values, parents before their blocks, and yield each assumption."""
    for block_model, context in iter_blocks(design, model):
        block = cast(dict[str, Any], context.block)
        for key, rule in rules(block_model).items():
            if key in block:
                continue
            value = rule.evaluate(context)
            if value is not None:
                block[key] = deepcopy(value)
                yield Assumption((*context.path, key), value, rule.reason)


def iter_blocks(design: dict[str, Any], model: type[StrictModel]) -> Iterator[Block]:
    """Yield each block of an expanded design with its spec, parents first.

    The blocks that the caller adds to the current one are visited too.
    """
    called = called_applications(design)

    def visit(value: Any, shape: Shape, path: Path) -> Iterator[Block]:
        if not isinstance(value, dict):
            return

        if is_table(shape):
            for name, child in value.items():
                yield from visit(child, child_shape(shape, name), (*path, name))
        elif models := spec_classes(shape):
            yield models[0], BlockContext(design, path, value, called)

            # The default resolver of a client depends on `names` as it was written.
            for key in sorted(known_keys((models[0],)), key=lambda key: key == "names"):
                if isinstance(value.get(key), dict):
                    yield from visit(value[key], child_shape((models[0],), key), (*path, key))

    yield from visit(design, (model,), ())


def assumption_comments(assumptions: Iterable[Assumption]) -> dict[Path, str]:
    """Return the comment for each assumed value, by its path."""
    comments = {}
    for assumption in assumptions:
        if assumption.path == TITLE_PATH:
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
