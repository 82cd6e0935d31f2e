"""From a YAML file to a validated, frozen spec, or to one error that says where and what.

The document goes through pydantic as JSON: that is the mode in which strict means "as written in
a file" (a list may fill a tuple, but text never becomes a number).
"""

from __future__ import annotations

import json
import re
from collections.abc import Sequence
from pathlib import Path
from typing import Any, TypeVar

from pydantic import ValidationError

from sengu.experiments.spec.completion import Completed, completed
from sengu.experiments.spec.error_wording import about, missing_keys, one_of, sentence, unknown_key
from sengu.experiments.spec.nodes import ListNode, MappingNode, Node, ScalarNode, as_node, places
from sengu.experiments.spec.overrides import apply_override, override_mark, put
from sengu.experiments.spec.phrases import join_words
from sengu.experiments.spec.positions import Place, key_mark, locate, root_place
from sengu.experiments.spec.ranges import ranges_written_out
from sengu.experiments.spec.short_forms import in_full
from sengu.experiments.spec.yaml_document import parse_document
from sengu.models.base.files.errors import Mark, SpecError
from sengu.models.base.spec.base import FieldError, StrictModel
from sengu.models.base.spec.quantities import file_key, format_value, nearest
from sengu.models.base.spec.shapes import Shape, as_meant, known_keys, step, with_unit
from sengu.sim.laws import Contradiction

M = TypeVar("M", bound=StrictModel)


def parse_spec(
    text: str,
    name: str,
    model: type[M],
    overrides: Sequence[str] = (),
    *,
    folder: Path | None = None,
) -> M:
    """The spec of type `model` in a YAML text, after `overrides` (`path=value` each).

    `name` is the file name in errors. `folder` is what the files that a spec names (traces of
    distributions) are relative to.

    Raises `SpecError` for a text that is not one YAML mapping within the limits of
    `yaml_document`, or does not fit the model; with several faults, for the first by line.
    """
    return read_spec(parse_document(text, name), model, overrides, folder=folder)[0]


def read_spec(
    document: MappingNode,
    model: type[M],
    overrides: Sequence[str] = (),
    *,
    folder: Path | None = None,
) -> tuple[M, Completed]:
    """The spec in a document, and the document with all that is assumed of it."""
    short = completed(document, model).short if overrides else None
    changed = [document]
    for override in overrides:
        changed.append(overridden(changed[-1], model, override, short))
    _require_agreement(overrides, changed)
    whole = completed(changed[-1], model, short=short)
    try:
        return _validated(whole.document, model, folder), whole
    except SpecError as error:
        wholes = [completed(one, model, short=short).document for one in changed]
        raise _blamed(error, wholes, model, overrides, folder) from None


def _require_agreement(overrides: Sequence[str], changed: Sequence[MappingNode]) -> None:
    """Raise SpecError if an override ends what an earlier one has set: only one can be meant."""
    there = [places(one) for one in changed] if len(overrides) > 1 else []
    for number, override in enumerate(overrides[: len(there)]):
        mark = override_mark(override)
        for later, left in zip(overrides[number + 1 :], there[number + 2 :], strict=True):
            if mark.source not in left:
                said = f"{override_mark(later).source} says otherwise; leave one of them out"
                raise mark.error(said)


def overridden(
    document: MappingNode, model: type[M], override: str, short: bool | None
) -> MappingNode:
    """The document with one value changed. Where that is part of something assumed, the rest of it
    is what it was.
    """
    written = in_full(ranges_written_out(document, model), model)
    for one in completed(document, model, short=short).assumptions:
        if isinstance(one.value, dict) and override.startswith(f"{'.'.join(one.path)}."):
            written = put(written, model, one.path, as_node(one.value, override_mark(override)))
    return apply_override(written, model, override)


def _validated(document: MappingNode, model: type[M], folder: Path | None) -> M:
    try:
        # Only the file's own spelling of keys: the Python names would be a second way to say it.
        return model.model_validate_json(
            json.dumps(_meant(document, (model,))),
            context={"folder": folder},
            by_alias=True,
            by_name=False,
        )
    except ValidationError as error:
        raise _first_fault(error, root_place(document, model)) from None


def _meant(node: Node, shape: Shape) -> Any:
    """The node as plain data, with numbers as text where only text is possible."""
    match node:
        case ScalarNode():
            return as_meant(node.value, shape)
        case ListNode():
            return [_meant(item, step(shape, place)) for place, item in enumerate(node.items)]
        case MappingNode():
            return {
                key: with_unit(key, _meant(entry.node, step(shape, key)), shape)
                for key, entry in node.entries.items()
            }


def _blamed(
    error: SpecError,
    changed: Sequence[MappingNode],
    model: type[M],
    overrides: Sequence[str],
    folder: Path | None,
) -> SpecError:
    """The error as one of the override without which it would not be there, if there is one.

    It may show at a place of the file that the override has made wrong: what is wrong is what the
    reader has just written, and not the file. ``changed``: the document after 0, 1, ... overrides.
    """
    for number, document in enumerate(changed):
        try:
            _validated(document, model, folder)
        except SpecError as found:
            if str(found) != str(error):
                continue
            if number == 0 or not error.line:
                return error
            mark = override_mark(overrides[number - 1])
            return mark.error(f"{error.message} ({error.file}:{error.line}:{error.column})")
    return error


def _first_fault(error: ValidationError, root: Place) -> SpecError:
    details = error.errors(include_url=False, include_input=False)
    mistyped = _mistyped(details, root)
    paths = {detail["loc"][:length] for detail in details for length in range(len(detail["loc"]))}
    details = [
        detail
        for detail in details
        # One slip of the finger is one fault: the key is unknown, not also missing.
        if not (detail["type"] == "missing" and detail["loc"] in mistyped)
        # Pydantic counts only valid items: with a fault inside, "too short" may be untrue.
        and not (detail["type"] == "too_short" and detail["loc"] in paths)
    ]
    faults = sorted(
        ((*_fault(detail, root), detail) for detail in details),
        key=lambda fault: (fault[0].line, fault[0].column),
    )
    mark, message, first = faults[0]
    lacking = [one["loc"] for *_, one in faults if _is_missing_key(one)]
    if _is_missing_key(first):
        message = missing_keys([(locate(root, path[:-1]), str(path[-1])) for path in lacking])
        faults = [fault for fault in faults if not _is_missing_key(fault[2])]
    # Several complaints about one place (the arms of a union) are one fault to the reader.
    more = len({fault_mark for fault_mark, *_ in faults} - {mark})
    return mark.error(f"{message} (and {more} more)" if more else message)


def _is_missing_key(detail: Any) -> bool:
    return detail["type"] == "missing" and isinstance(detail["loc"][-1], str)


def _fault(detail: Any, root: Place) -> tuple[Mark, str]:
    """The place and the sentence for one of pydantic's error details."""
    kind, path = detail["type"], detail["loc"]
    cause = detail.get("ctx", {}).get("error")
    if kind == "extra_forbidden":
        place = locate(root, path[:-1])
        return key_mark(place, path[-1]), unknown_key(place, path[-1])
    if kind == "missing":
        place = locate(root, path[:-1])
        if isinstance(path[-1], int):
            return place.mark, about(place, f"missing item [{path[-1]}]")
        return place.mark, missing_keys([(place, path[-1])])
    if path and path[-1] == "[key]":
        place, key = locate(root, path[:-2]), str(path[-2])
        return key_mark(place, key), about(place, _key_sentence(detail, place))
    if kind.startswith("union_tag"):
        return _tag_fault(detail, locate(root, path))
    if isinstance(cause, FieldError):
        return locate(locate(root, path), cause.path).mark, str(cause)
    place = locate(root, path)
    told = about(place, sentence(detail, place))
    if isinstance(cause, Contradiction):
        return place.mark, f"{told}{_lines(place, cause.keys)}"
    return place.mark, told


def _lines(place: Place, keys: Sequence[str]) -> str:
    """On which lines the keys of a mapping stand, if there are several: `` (lines 5 and 8)``."""
    lines = sorted({key_mark(place, key).line for key in keys} - {0})
    return f" (lines {join_words([str(line) for line in lines])})" if len(lines) > 1 else ""


def _key_sentence(detail: Any, place: Place) -> str:
    words = sentence(detail, place)
    return (
        words
        if detail["type"] == "value_error"
        else f"key {format_value(detail['loc'][-2])}: {words}"
    )


def _mistyped(details: Sequence[Any], root: Place) -> set[tuple[Any, ...]]:
    """The paths of missing keys that an unknown key beside them was probably meant to be."""
    found = set()
    for detail in details:
        if detail["type"] == "extra_forbidden":
            *around, key = detail["loc"]
            found.add((*around, nearest(key, known_keys(locate(root, around).shape))))
    return found


def _tag_fault(detail: Any, place: Place) -> tuple[Mark, str]:
    """The fault of a mapping that should say by one key which kind of thing it is."""
    key = file_key(detail["ctx"]["discriminator"].strip("'"))
    tagged = place.child(key)
    if tagged is None:
        return place.mark, missing_keys([(place, key)])
    tags = re.findall(r"'([^']*)'", detail["ctx"].get("expected_tags", ""))
    return tagged.mark, about(tagged, one_of(tags, tagged.node))
