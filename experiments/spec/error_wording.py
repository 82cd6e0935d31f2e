"""Turn pydantic's errors into short sentences that use the spec file's own keys."""

import json
import re
from collections.abc import Sequence
from typing import Any

from sengu.experiments.phrases import join_words
from sengu.experiments.spec.nodes import ListNode, MappingNode, Node, ScalarNode, recall_spelling
from sengu.experiments.spec.positions import Place, describe_place, find_enclosing_block, path_text
from sengu.models.base.spec.quantities import format_value
from sengu.models.base.spec.shapes import choices, known_keys, spec_classes
from sengu.sim.suggestions import did_you_mean

_MAPPING = "a mapping (key: value)"
_EXPECTED = {
    "model_type": _MAPPING,
    "model_attributes_type": _MAPPING,
    "dataclass_type": _MAPPING,
    "dict_type": _MAPPING,
    "mapping_type": _MAPPING,
    "list_type": "a list",
    "tuple_type": "a list",
    "set_type": "a list",
    "frozen_set_type": "a list",
    "iterable_type": "a list",
    "int_type": "a whole number",
    "int_parsing": "a whole number",
    "int_from_float": "a whole number",
    "float_type": "a number",
    "float_parsing": "a number",
    "bool_type": "true or false",
    "bool_parsing": "true or false",
    "string_type": "text",
    "none_required": "nothing",
}
_NUMBERS = {"int_type": re.compile(r"-?\d+"), "float_type": re.compile(r"-?\d+(?:\.\d+)?")}
"""The quoted values that would be valid without their quotes, by the kind of error."""

_BOUNDS: dict[str, tuple[str, str]] = {
    "greater_than": ("more than {}", "gt"),
    "greater_than_equal": ("{} or more", "ge"),
    "less_than": ("less than {}", "lt"),
    "less_than_equal": ("{} or less", "le"),
}
_LENGTHS: dict[str, tuple[str, str, str]] = {
    "too_short": ("at least", "min_length", "item"),
    "too_long": ("at most", "max_length", "item"),
    "string_too_short": ("at least", "min_length", "character"),
    "string_too_long": ("at most", "max_length", "character"),
}


def _describe_location(place: Place) -> str:
    """Return ` in sentinel 'foo'` for the mapping at or around `place`."""
    phrase = describe_place(find_enclosing_block(place))
    return f" in {phrase}" if phrase else " at the top level"


def describe_unknown_key(place: Place, key: str) -> str:
    """Return the message for an unknown key in the mapping at `place`."""
    known = known_keys(place.shape)
    hint = _suggest_synonym(place, key) or did_you_mean(key, known)
    general = next((model.unknown_key_hint for model in spec_classes(place.shape)), "")

    if not hint and general:
        hint = f"; {general}"
    elif not hint and 0 < len(known) <= 12:
        hint = f"; valid keys are {', '.join(known)}"
    return f"unknown key {format_value(key)}{_describe_owner(place)}{hint}"


def _suggest_synonym(place: Place, key: str) -> str:
    """Return a hint if the key is another tool's name for an option; otherwise an empty string."""
    normalised = key.lower().replace("_", "-")
    hint = next((model.other_names.get(normalised, "") for model in spec_classes(place.shape)), "")
    if not hint:
        return ""
    return f"; {hint}" if " " in hint else f"; did you mean {format_value(hint)}?"


def describe_missing_keys(missing: Sequence[tuple[Place, str]]) -> str:
    """Return the message for missing required keys, with examples."""
    named = [f"{format_value(key)}{_describe_owner(place)}" for place, key in missing]
    subject = "missing key" if len(named) == 1 else "missing keys"
    clauses = [f"{subject} {join_words(named)}"]

    candidates = (_example(place, key) for place, key in missing)
    examples = dict.fromkeys(example for example in candidates if example)
    if examples:
        clauses.append(f"for example {', '.join(examples)}")

    hints = {model.missing_key_hint for place, _ in missing for model in spec_classes(place.shape)}
    clauses += sorted(hint for hint in hints if hint)
    return "; ".join(clauses)


def _example(place: Place, key: str) -> str:
    """Return the schema's example for a key, if it has one."""
    for model in spec_classes(place.shape):
        for name, field in model.model_fields.items():
            if key in (field.alias, name) and field.examples:
                return f"{key}: {json.dumps(field.examples[0])}".replace('"', "")
    return ""


def add_subject(place: Place, sentence: str) -> str:
    """Prefix `sentence` with its subject: `'quorum' in sentinel 'foo': ...`."""
    block = find_enclosing_block(place)
    path = path_text(place, above=block)
    phrase = describe_place(block)

    if path and phrase:
        return f"'{path}' in {phrase}: {sentence}"
    if path:
        return f"'{path}': {sentence}"
    return f"{phrase}: {sentence}" if phrase else sentence


def respell_keys(place: Place, message: str, unquoted: Sequence[str] = ()) -> str:
    """Spell the quoted keys of a block, and those in ``unquoted``, as the user wrote them."""
    if not isinstance(place.node, MappingNode):
        return message

    for key, entry in place.node.entries.items():
        written = recall_spelling(entry.mark, key)
        message = message.replace(f"'{key}'", f"'{written}'")
        if key in unquoted:
            message = re.sub(rf"\b{re.escape(key)}\b", written, message)
    return message


def describe_error(error: Any, place: Place) -> str:
    """Return the message for a pydantic error about the value at `place`."""
    kind = str(error["type"])
    context = error.get("ctx", {})

    if kind in ("value_error", "assertion_error"):
        return str(context["error"])
    if kind in ("literal_error", "enum"):
        known = choices(place.shape) or [str(context["expected"])]
        return _describe_invalid_choice(known, place.node)
    if kind in _EXPECTED:
        return f"expected {_EXPECTED[kind]}, got {_describe_value(place.node, kind)}"
    if kind in _BOUNDS:
        phrase, key = _BOUNDS[kind]
        return f"must be {phrase.format(context[key])}, got {_describe_value(place.node, kind)}"
    if kind in _LENGTHS:
        phrase, key, unit = _LENGTHS[kind]
        plural = "" if context[key] == 1 else "s"
        return f"needs {phrase} {context[key]} {unit}{plural}, got {_size(place.node)}"
    if kind == "string_pattern_mismatch":
        return f"expected text like {context['pattern']}, got {_describe_value(place.node, kind)}"
    return str(error["msg"]).replace("Input should be", "expected")


def _describe_invalid_choice(known: Sequence[str], node: Node) -> str:
    """Return the message for a value that is not among `known`."""
    value = node.value if isinstance(node, ScalarNode) else None
    hint = did_you_mean(value, known) if isinstance(value, str) else ""
    if isinstance(value, int | float) and str(value) in known:
        hint = f'; write it in quotes, as "{value}"'

    listed = ", ".join(known[:25])
    if len(known) > 25:
        listed += ", ..."
    return f"expected one of {listed}; got {_describe_value(node, '')}{hint}"


def _describe_owner(place: Place) -> str:
    block = find_enclosing_block(place)
    path = path_text(place, above=block)

    if not path:
        return _describe_location(place)
    if describe_place(block):
        return f" in '{path}'{_describe_location(place)}"
    return f" in '{path}'"


def _describe_value(node: Node, kind: str) -> str:
    match node:
        case MappingNode():
            return "a mapping"
        case ListNode():
            return "a list"
        case ScalarNode(value=value):
            if kind in _NUMBERS and isinstance(value, str) and _NUMBERS[kind].fullmatch(value):
                return f"{format_value(value)}; write it without quotes"
            if kind == "string_type" and value is not None:
                return f"{format_value(value)}; write it in quotes"
            return format_value(value)


def _size(node: Node) -> int:
    match node:
        case MappingNode():
            return len(node.entries)
        case ListNode():
            return len(node.items)
        case ScalarNode(value=value):
            return len(str(value))
