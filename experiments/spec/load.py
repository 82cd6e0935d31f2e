"""Load YAML as a validated, frozen spec, or raise one error with its position.

The document is passed to pydantic as JSON. Strict JSON mode matches what a file can express: a list
may fill a tuple, but a string is never converted to a number.
"""

import json
from collections.abc import Sequence
from contextlib import suppress
from functools import lru_cache
from pathlib import Path
from typing import Any, NamedTuple, cast

from pydantic import ValidationError

from sengu.experiments.phrases import join_words
from sengu.experiments.spec.completion import Completed, complete_document
from sengu.experiments.spec.error_wording import (
    add_subject,
    describe_error,
    describe_missing_keys,
    describe_unknown_key,
    respell_keys,
)
from sengu.experiments.spec.errors import Mark, SpecError
from sengu.experiments.spec.host_aliases import resolve_path
from sengu.experiments.spec.inheritance import drop_outdated_sources
from sengu.experiments.spec.migrations import migrate_document
from sengu.experiments.spec.nodes import (
    ListNode,
    MappingNode,
    Node,
    ScalarNode,
    collect_sources,
    to_node,
)
from sengu.experiments.spec.overrides import apply_override, override_mark, read_override, set_value
from sengu.experiments.spec.positions import Place, key_mark, locate, root_place
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.spec.publishing import NODES, REASON, TEMPLATE
from sengu.experiments.spec.ranges import expand_ranges
from sengu.experiments.spec.short_forms import expand_short_forms
from sengu.experiments.spec.yaml_document import parse_document
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.override import parse_override
from sengu.models.base.spec.base import FieldError, StrictModel
from sengu.models.base.spec.quantities import format_value
from sengu.models.base.spec.shapes import (
    Shape,
    append_unit,
    child_shape,
    coerce_literal,
    known_keys,
)
from sengu.sim.distributions import ConflictingKeysError
from sengu.sim.suggestions import nearest


def parse_spec[M: StrictModel](
    text: str,
    name: str,
    model: type[M],
    overrides: Sequence[str] = (),
    *,
    folder: Path | None = None,
) -> M:
    """Parse YAML text as a `model`, after applying `overrides` (each `path=value`).

    `name` is the file name in errors. `folder` is the base directory for files that the spec refers
    to, such as traces of distributions.

    Raises `SpecError` if the text is not a single YAML mapping within the limits of
    `yaml_document`, or does not match the model. Of several errors, the first by line is raised,
    with the rest in its `others`.
    """
    document = parse_document(text, name)
    spec, _ = read_spec(document, model, overrides, folder=folder)
    return spec


def read_spec[M: StrictModel](
    document: MappingNode,
    model: type[M],
    overrides: Sequence[str] = (),
    *,
    folder: Path | None = None,
) -> tuple[M, Completed]:
    """Validate a document; return the spec and the completed document with its assumptions."""
    if model is DesignSpec:
        document = _migrate_once(_Identity(document))

    versions = [document]
    for override in overrides:
        versions.append(_override_once(_Identity(versions[-1]), model, override))
    _reject_conflicts(overrides, versions, model)

    result = complete_document(versions[-1], model)
    try:
        spec = _validate(result.document, model, folder)
    except SpecError as error:
        documents = [complete_document(version, model).document for version in versions]
        raise _attribute_error(error, documents, model, overrides, folder) from None

    if overrides and isinstance(spec, ProfileSpec):
        with suppress(SpecError):  # The document may be valid only with its overrides.
            base, _ = read_spec(document, ProfileSpec, folder=folder)
            return cast(M, drop_outdated_sources(base, spec)), result
    return spec, result


class _Identity:
    """A cache key that compares immutable documents by identity, and keeps its own alive."""

    def __init__(self, document: MappingNode) -> None:
        self.document = document

    def __eq__(self, other: object) -> bool:
        return isinstance(other, _Identity) and other.document is self.document

    def __hash__(self) -> int:
        return id(self.document)


@lru_cache(maxsize=4)
def _migrate_once(key: _Identity) -> MappingNode:
    return migrate_document(key.document)


@lru_cache(maxsize=128)
def _override_once(key: _Identity, model: type[StrictModel], override: str) -> MappingNode:
    """Cache `override_value`: the candidates for a step share the overrides of earlier steps."""
    return override_value(key.document, model, override)


@lru_cache(maxsize=128)
def _collect_sources_once(key: _Identity) -> frozenset[str]:
    return frozenset(collect_sources(key.document))


def _reject_conflicts(
    overrides: Sequence[str], versions: Sequence[MappingNode], model: type[StrictModel]
) -> None:
    """Raise SpecError if an override removes the value of an earlier one with another path."""
    if len(overrides) < 2:
        return

    sources = [_collect_sources_once(_Identity(version)) for version in versions]
    paths = [resolve_path(versions[-1], read_override(text, model).keys) for text in overrides]

    for number, override in enumerate(overrides):
        mark = override_mark(override)
        for later in range(number + 1, len(overrides)):
            if paths[later] == paths[number]:
                break
            if mark.source not in sources[later + 1]:
                other = override_mark(overrides[later]).source
                raise mark.error(f"conflicts with {other}; remove one of them")


def override_value[M: StrictModel](
    document: MappingNode, model: type[M], override: str
) -> MappingNode:
    """Return the document with one override applied.

    If the override changes part of an assumed block, the rest of that block is preserved. If it
    changes a resolver, whatever published the client's name stays in the design. So does an assumed
    consul-template, unless the client turns to Consul's DNS, whose cache it would empty. A value
    that would be assumed again is not written, so that it still follows later changes.
    """
    expanded = expand_short_forms(expand_ranges(document, model), model)
    setting = parse_override(override)
    is_in_names = setting.path.startswith("names.")
    is_resolver = setting.path.endswith(".resolver") and not is_in_names
    if not is_resolver and not is_in_names and _has_parents(expanded, override):
        return apply_override(expanded, model, override)  # No assumed block is affected.

    mark = override_mark(override)
    keeps_template = is_in_names or (is_resolver and setting.value.strip() != "consul")
    kept = []
    for path, value, reason in complete_document(document, model).assumptions:
        dotted = ".".join(path)
        is_parent = isinstance(value, dict) and setting.path.startswith(f"{dotted}.")
        is_node = path[:-1] == NODES and setting.path == dotted  # Its name may contain dots.
        publishes_name = reason == REASON and path[0] != "applications"
        if is_parent or is_node or (path == TEMPLATE and is_in_names):
            expanded = set_value(expanded, model, path, to_node(value, mark))
        elif keeps_template if path == TEMPLATE else is_resolver and publishes_name:
            kept.append((path, value))

    changed = apply_override(expanded, model, override)
    if not kept:
        return changed

    assumed = {path: value for path, value, _ in complete_document(changed, model).assumptions}
    for path, value in kept:
        if assumed.get(path) != value:
            changed = set_value(changed, model, path, to_node(value, mark))
    return changed


def _has_parents(document: MappingNode, override: str) -> bool:
    """Return whether a document has every block on the path of an override."""
    block = document
    for key in parse_override(override).keys[:-1]:
        entry = block.entries.get(key)
        if entry is None or not isinstance(entry.node, MappingNode):
            return False
        block = entry.node
    return True


def _validate[M: StrictModel](document: MappingNode, model: type[M], folder: Path | None) -> M:
    try:
        # Accept only the file's spelling of keys, not the Python field names.
        return model.model_validate_json(
            json.dumps(_coerce(document, (model,))),
            context={"folder": folder},
            by_alias=True,
            by_name=False,
        )
    except ValidationError as error:
        raise _first_error(error, root_place(document, model)) from None


def _coerce(node: Node, shape: Shape) -> Any:
    """Convert a node to plain data, with numbers as strings where the model requires a string."""
    match node:
        case ScalarNode():
            return coerce_literal(node.value, shape)
        case ListNode():
            return [
                _coerce(item, child_shape(shape, index)) for index, item in enumerate(node.items)
            ]
        case MappingNode():
            mapping = {}
            for key, entry in node.entries.items():
                value = _coerce(entry.node, child_shape(shape, key))
                if key == "version" and isinstance(value, float):
                    value = _spell_version(entry.node, value)
                mapping[key] = append_unit(key, value, shape)
            return mapping


def _spell_version(node: Node, number: float) -> str | float:
    """Return an unquoted version as it was written: 2.90 is not 2.9."""
    return node.text if isinstance(node, ScalarNode) and node.text else number


def _attribute_error[M: StrictModel](
    error: SpecError,
    versions: Sequence[MappingNode],
    model: type[M],
    overrides: Sequence[str],
    folder: Path | None,
) -> SpecError:
    """Attribute the error to the override that introduced it, if any.

    An override can invalidate another part of the file; the user should then be pointed to the
    override. ``versions[n]`` is the document after the first n overrides.
    """
    for number, document in enumerate(versions):
        try:
            _validate(document, model, folder)
        except SpecError as candidate:
            if str(candidate) != str(error):
                continue
            if number == 0 or not error.line:
                return error
            mark = override_mark(overrides[number - 1])
            blamed = mark.error(f"{error.message} ({error.file}:{error.line}:{error.column})")
            blamed.others = error.others
            return blamed
    return error


class _Problem(NamedTuple):
    """One of pydantic's error details, with its position and message for the user."""

    mark: Mark
    message: str
    path: tuple[str | int, ...]
    is_missing_key: bool


def _first_error(error: ValidationError, root: Place) -> SpecError:
    """Return the problem that comes first in the file, with the others attached."""
    problems = _list_problems(error, root)
    first = problems[0]

    message = first.message
    if first.is_missing_key:
        paths = [problem.path for problem in problems if problem.is_missing_key]
        missing = [(locate(root, path[:-1]), str(path[-1])) for path in paths]
        message = describe_missing_keys(missing)
        problems = [problem for problem in problems if not problem.is_missing_key]

    # Several errors at one position (the members of a union) count as one.
    others: dict[Mark, SpecError] = {}
    for problem in problems:
        if problem.mark != first.mark:
            others.setdefault(problem.mark, problem.mark.error(problem.message))

    result = first.mark.error(message)
    result.others = tuple(others.values())
    return result


def _list_problems(error: ValidationError, root: Place) -> list[_Problem]:
    """Return the problems in file order, without those that only follow from another."""
    details = error.errors(include_url=False, include_input=False)
    mistyped = _find_mistyped(details, root)
    paths = [detail["loc"] for detail in details]
    parents = {path[:length] for path in paths for length in range(len(path))}

    problems = []
    for detail in details:
        kind = detail["type"]
        path = detail["loc"]
        # A typo is one error: report the key as unknown, not also as missing.
        if kind == "missing" and path in mistyped:
            continue
        # Pydantic counts only valid items, so "too short" may be wrong if an item is invalid.
        if kind == "too_short" and path in parents:
            continue

        mark, message = _describe_detail(detail, root)
        problems.append(_Problem(mark, message, path, is_missing_key=kind == "missing"))
    return sorted(problems, key=lambda problem: (problem.mark.line, problem.mark.column))


def _describe_detail(detail: Any, root: Place) -> tuple[Mark, str]:
    """Return the position and message for one of pydantic's error details."""
    kind = detail["type"]
    path = detail["loc"]
    cause = detail.get("ctx", {}).get("error")

    if kind == "extra_forbidden":
        place = locate(root, path[:-1])
        return key_mark(place, path[-1]), describe_unknown_key(place, path[-1])
    if kind == "missing":
        place = locate(root, path[:-1])
        return place.mark, describe_missing_keys([(place, path[-1])])
    if path and path[-1] == "[key]":
        place = locate(root, path[:-2])
        key = str(path[-2])
        return key_mark(place, key), add_subject(place, _describe_invalid_key(detail, place))

    place = locate(root, path)
    if isinstance(cause, FieldError):
        return locate(place, cause.path).mark, respell_keys(place, str(cause))

    message = describe_error(detail, place)
    if isinstance(cause, ConflictingKeysError):
        message = respell_keys(place, message, cause.keys) + _format_lines(place, cause.keys)
    return place.mark, add_subject(place, message)


def _format_lines(place: Place, keys: Sequence[str]) -> str:
    """Format the line numbers of keys that are on several lines: `` (lines 5 and 8)``."""
    lines = sorted({key_mark(place, key).line for key in keys} - {0})
    if len(lines) < 2:
        return ""
    return f" (lines {join_words([str(line) for line in lines])})"


def _describe_invalid_key(detail: Any, place: Place) -> str:
    description = describe_error(detail, place)
    if detail["type"] == "value_error":
        return description

    key = detail["loc"][-2]
    return f"key {format_value(key)}: {description}"


def _find_mistyped(details: Sequence[Any], root: Place) -> set[tuple[Any, ...]]:
    """Return the paths of the valid keys that the unknown keys are probably misspellings of."""
    paths = set()
    for detail in details:
        if detail["type"] == "extra_forbidden":
            *parent, key = detail["loc"]
            valid_keys = known_keys(locate(root, parent).shape)
            paths.add((*parent, nearest(key, valid_keys)))
    return paths
