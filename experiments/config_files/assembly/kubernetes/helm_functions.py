"""The Helm template functions that sengu implements; calls to other functions are reported.

A function raises ValueError if its result might differ from Helm's for the given arguments.

Source: Helm's "Template Function List".
"""

import base64
import io
import json
import math
import re
from collections.abc import Callable
from typing import Any, Final

lazy from ruamel.yaml import YAML

from sengu.experiments.config_files.base.formats.mappings import expanded_size
lazy from sengu.experiments.config_files.base.formats.yaml_1_1 import load

_SCIENTIFIC_FROM: Final = 1_000_000
"""Helm loads the numbers in values as floats, and Go prints one million as ``1e+06``."""

MAX_SIZE: Final = 1_000_000
"""The maximum size of one value, in characters and items."""


def load_values(text: str, name: str = "a Helm template") -> dict[str, Any]:
    """Parse a YAML mapping as Helm does; anything else counts as empty."""
    values = load(text, name)
    return _plain_copy(values, float) if isinstance(values, dict) else {}


def _plain_copy(value: Any, convert_large: Callable[[Any], Any] = lambda number: number) -> Any:
    """Deep-copy a value, converting keys to strings and large integers with ``convert_large``."""
    if isinstance(value, int | float) and _SCIENTIFIC_FROM <= value < 2**53 and value % 1 == 0:
        return convert_large(value)
    if isinstance(value, dict):
        return {as_text(key): _plain_copy(item, convert_large) for key, item in value.items()}
    if isinstance(value, list):
        return [_plain_copy(item, convert_large) for item in value]
    return value


def _dump(value: Any) -> str:
    yaml = YAML(typ="safe", pure=True)
    yaml.default_flow_style = False
    stream = io.StringIO()
    yaml.dump(_plain_copy(value, int), stream)
    return stream.getvalue().removesuffix("...\n").strip()


def as_text(value: Any) -> str:
    """Format a value as a Go template would print it."""
    if value is None:
        return ""
    if isinstance(value, bool):
        return str(value).lower()
    if not isinstance(value, float) or not value.is_integer():
        return str(value)
    if value < _SCIENTIFIC_FROM:
        return str(int(value))

    mantissa, _, exponent = f"{value:.15e}".partition("e")
    mantissa = mantissa.rstrip("0").rstrip(".")
    return f"{mantissa}e{exponent}"


def _has_kind(kind: str, value: Any) -> bool:
    """Implement ``kindIs`` and ``typeIs``, except for numbers, whose type depends on the source."""
    kinds = {dict: "map", list: "sli", str: "str", bool: "boo", type(None): "inv"}
    if type(value) not in kinds and kind[:3] not in kinds.values():
        raise ValueError
    return kind.replace("[]", "sli")[:3] == kinds.get(type(value))


def _printf(form: str, *values: Any) -> str:
    if re.search(r"%[^sdv%]", form.replace("%%", "")):
        raise ValueError

    python_form = re.sub(r"%[sdv%]", lambda verb: "%%" if verb[0] == "%%" else "%s", form)
    return python_form % tuple(as_text(value) for value in values)


def _merge(target: dict[str, Any], *sources: dict[str, Any]) -> dict[str, Any]:
    """Fill in the missing and empty values of a mapping, in place."""
    for source in sources:
        for key, value in list(source.items()):
            if isinstance(value, dict) and isinstance(target.get(key), dict):
                _merge(target[key], value)
            elif not target.get(key):
                target[key] = _plain_copy(value)
    return _check_size(target)  # type: ignore[no-any-return]


def _required(message: str, value: Any) -> Any:
    if value is None or value == "":
        raise ValueError
    return value


def _replace(old: str, new: str, text: str) -> str:
    if text.count(old) * len(new) > MAX_SIZE:
        raise ValueError
    return text.replace(old, new)


def _join(separator: str, items: list[Any]) -> str:
    if len(separator) * len(items) > MAX_SIZE:
        raise ValueError
    return separator.join(map(as_text, items))


def _check_size(value: Any) -> Any:
    if expanded_size(value, MAX_SIZE // 10) > MAX_SIZE // 10:
        raise ValueError
    return value


def merge_values(first: Any, *others: Any) -> Any:
    """Merge mappings recursively; earlier ones take precedence."""
    if not isinstance(first, dict):
        return first

    tables = [table for table in (first, *others) if isinstance(table, dict)]
    keys = dict.fromkeys(key for table in tables for key in table)
    merged = {}
    for key in keys:
        values = [table[key] for table in tables if key in table]
        merged[key] = merge_values(*values)
    return merged


def index(value: Any, *keys: Any) -> Any:
    """Look up nested keys or indices; return None for a missing key."""
    for key in keys:
        if isinstance(value, dict):
            value = value.get(key)
        elif value:
            value = value[key]
    return value


def _indent(count: int, text: str) -> str:
    return re.sub("(?m)^", " " * min(count, 99), text)


# With `Callable[..., Any]`, mypy 2.5 cannot infer the types of these lambdas.
FUNCTIONS: Final[dict[str, Any]] = {
    # Logic and comparison.
    "default": lambda default, value=None: value or default,
    "required": _required,
    **dict.fromkeys(("or", "coalesce"), lambda *values: next(filter(None, values), values[-1])),
    "and": lambda *values: next((value for value in values if not value), values[-1]),
    **dict.fromkeys(("not", "empty"), lambda value: not value),
    "ternary": lambda yes, no, condition: yes if condition else no,
    "eq": lambda a, *others: a in others,
    "ne": lambda a, b: a != b,
    "lt": lambda a, b: a < b,
    "le": lambda a, b: a <= b,
    "gt": lambda a, b: a > b,
    "ge": lambda a, b: a >= b,
    # Numbers.
    **dict.fromkeys(("int", "int64", "atoi"), lambda value: int(value or 0)),
    "float64": lambda value: float(value or 0),
    "add": lambda *numbers: sum(map(int, numbers)),
    "add1": lambda a: int(a) + 1,
    "sub": lambda a, b: int(a) - int(b),
    "div": lambda a, b: int(a) // int(b),
    "mul": lambda *numbers: math.prod(map(int, numbers)) % 2**63,
    "until": lambda end: [*range(end)[:1000]],
    "untilStep": lambda *ends: [*range(*ends)[:1000]],
    # Strings.
    "toString": as_text,
    "print": lambda *values: "".join(map(as_text, values)),
    "printf": _printf,
    "quote": lambda value: json.dumps(as_text(value)),
    "squote": lambda value: f"'{as_text(value)}'",
    "toYaml": _dump,
    "toJson": lambda value: json.dumps(_plain_copy(value, int)),
    "fromYaml": load_values,
    "indent": _indent,
    "nindent": lambda count, text: "\n" + _indent(count, text),
    "lower": str.lower,
    "upper": str.upper,
    "trim": str.strip,
    "trunc": lambda count, text: text[:count] if count >= 0 else text[count:],
    "trimSuffix": lambda end, text: text.removesuffix(end),
    "contains": lambda a, b: a in b,
    "replace": _replace,
    "b64enc": lambda text: base64.b64encode(as_text(text).encode()).decode(),
    # Lists and mappings.
    "list": lambda *items: _check_size([*items]),
    "len": len,
    "merge": _merge,
    "append": lambda items, item: _check_size([*items, item]),
    "dict": lambda *items: _check_size(dict(zip(items[::2], items[1::2], strict=False))),
    **dict.fromkeys(("typeIs", "kindIs"), _has_kind),
    "omit": lambda mapping, *keys: {key: mapping[key] for key in mapping if key not in keys},
    "pick": lambda mapping, *keys: {key: mapping[key] for key in mapping if key in keys},
    "index": index,
    "get": lambda mapping, key: mapping.get(key, ""),
    "hasKey": lambda mapping, key: key in mapping,
    "join": _join,
}
