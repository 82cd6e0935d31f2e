"""The functions of Helm templates, as far as charts use them to write settings.

Source: Helm's "Template Function List".
"""

from __future__ import annotations

import base64
import io
import json
import math
import re
from collections.abc import Callable
from functools import lru_cache
from typing import Any, Final


@lru_cache(maxsize=16)
def load_values(text: str) -> dict[str, Any]:
    """Parse a YAML mapping; anything else counts as empty."""
    from ruamel.yaml import YAML
    from ruamel.yaml.error import YAMLError

    try:
        found = YAML(typ="safe", pure=True).load(text)
    except (YAMLError, ValueError, TypeError, RecursionError):
        return {}
    return found if isinstance(found, dict) else {}


def _dump(value: Any) -> str:
    from ruamel.yaml import YAML

    yaml, stream = YAML(typ="safe", pure=True), io.StringIO()
    yaml.default_flow_style = False
    yaml.dump(value, stream)
    return stream.getvalue().removesuffix("...\n").strip()


def as_text(value: Any) -> str:
    """Format a value as a template prints it."""
    if value is None:
        return ""
    return str(value).lower() if isinstance(value, bool) else str(value)


def _kind(value: Any) -> str:
    """The first letters of Go's name for the type."""
    return {dict: "map", list: "sli", str: "str", bool: "boo"}.get(type(value), "inv")


def merged(first: Any, *others: Any) -> Any:
    """Merge mappings; the earlier one wins."""
    if not isinstance(first, dict):
        return first
    tables = [table for table in (first, *others) if isinstance(table, dict)]
    keys = dict.fromkeys(key for table in tables for key in table)
    return {key: merged(*(table[key] for table in tables if key in table)) for key in keys}


def index(value: Any, *keys: Any) -> Any:
    """Look up nested keys or positions; a missing key gives None."""
    for key in keys:
        value = value.get(key) if isinstance(value, dict) else value and value[key]
    return value


def _indent(count: int, text: str) -> str:
    return re.sub("(?m)^", " " * min(count, 99), text)


# fmt: off
FUNCTIONS: Final[dict[str, Callable[..., Any]]] = {
    "default": lambda default, value=None: value or default, "required": lambda why, value: value,
    **dict.fromkeys(("or", "coalesce"), lambda *values: next(filter(None, values), values[-1])),
    "and": lambda *values: next((value for value in values if not value), values[-1]),
    **dict.fromkeys(("not", "empty"), lambda value: not value),
    "ternary": lambda yes, no, holds: yes if holds else no,
    "eq": lambda a, *others: a in others, "ne": lambda a, b: a != b,
    "lt": lambda a, b: a < b, "le": lambda a, b: a <= b,
    "gt": lambda a, b: a > b, "ge": lambda a, b: a >= b,
    **dict.fromkeys(("int", "int64", "atoi", "float64"), lambda value: int(value or 0)),
    "add": lambda *numbers: sum(map(int, numbers)), "add1": lambda a: int(a) + 1,
    "sub": lambda a, b: int(a) - int(b), "div": lambda a, b: int(a) // int(b),
    "mul": lambda *numbers: math.prod(map(int, numbers)) % 2**63,
    "until": lambda end: [*range(end)[:1000]], "untilStep": lambda *ends: [*range(*ends)[:1000]],
    "toString": as_text, "print": lambda *values: "".join(map(as_text, values)),
    "printf": lambda form, *values: re.sub(r"%[\d.]*[a-z]", "%s", form) % (*map(as_text, values),),
    "quote": lambda value: json.dumps(as_text(value)),
    "squote": lambda value: f"'{as_text(value)}'",
    "toYaml": _dump, "toJson": json.dumps, "fromYaml": load_values,
    "indent": _indent, "nindent": lambda count, text: "\n" + _indent(count, text),
    "lower": str.lower, "upper": str.upper, "trim": str.strip, "trunc": lambda n, text: text[:n],
    "trimSuffix": lambda end, text: text.removesuffix(end), "contains": lambda a, b: a in b,
    "replace": lambda old, new, text: text.replace(old, new),
    "b64enc": lambda text: base64.b64encode(as_text(text).encode()).decode(),
    "list": lambda *items: [*items], "append": lambda items, item: [*items, item], "len": len,
    "dict": lambda *items: dict(zip(items[::2], items[1::2], strict=False)), "merge": merged,
    **dict.fromkeys(("typeIs", "kindIs"), lambda kind, value: kind[:3] == _kind(value)),
    "omit": lambda mapping, *keys: {key: mapping[key] for key in mapping if key not in keys},
    "pick": lambda mapping, *keys: {key: mapping[key] for key in mapping if key in keys},
    "index": index, "get": index, "hasKey": lambda mapping, key: key in mapping,
    "join": lambda glue, items: glue.join(map(as_text, items)), "semverCompare": lambda *_: True,
}
# fmt: on
