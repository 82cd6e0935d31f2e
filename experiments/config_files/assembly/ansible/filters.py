"""The Ansible filters and tests that sengu implements; any other yields a placeholder.

Source: "Using filters to manipulate data" and "Tests" in Ansible's documentation.
"""

import json
import operator
import posixpath
import re
from collections.abc import Callable, Iterable
from functools import reduce
from itertools import product, zip_longest
from math import prod
from typing import Any, Final

from sengu.experiments.config_files.assembly.ansible.sources import as_list, load_yaml

_MAX_COMBINATIONS: Final = 10_000


def is_true(value: object) -> bool:
    """Convert a value to a Boolean, like Ansible's ``bool`` filter."""
    return str(value).lower() in ("true", "yes", "on", "1")


def flatten(items: Iterable[Any], levels: int = 9) -> list[Any]:
    """Flatten nested lists."""
    flat = []
    for item in items:
        if levels and isinstance(item, list):
            flat += flatten(item, levels - 1)
        else:
            flat.append(item)
    return flat


def _combine(*tables: Any, recursive: bool = False) -> dict[Any, Any]:
    combined: dict[Any, Any] = {}
    for table in flatten(tables):
        for key, value in table.items():
            if recursive and isinstance(value, dict) and isinstance(combined.get(key), dict):
                combined[key] = _combine(combined[key], value, recursive=True)
            else:
                combined[key] = value
    return combined


def _product(*lists: Iterable[Any]) -> list[list[Any]]:
    factors = [list(items) for items in lists]
    if prod(map(len, factors)) > _MAX_COMBINATIONS:
        raise OverflowError
    return [list(row) for row in product(*factors)]


def _zip_longest(*lists: Iterable[Any], fillvalue: object = None) -> list[list[Any]]:
    return [list(row) for row in zip_longest(*lists, fillvalue=fillvalue)]


def _subelements(items: Any, path: str, skip_missing: bool = False) -> list[list[Any]]:
    """Pair each item with each element of its list at a dotted path."""
    pairs: list[list[Any]] = []
    for item in items.values() if isinstance(items, dict) else items:
        try:
            elements = reduce(operator.getitem, path.split("."), item)
        except KeyError:
            if not skip_missing:
                raise
        else:
            pairs += ([item, element] for element in elements)
    return pairs


def _compare_versions(value: object, other: object, comparison: str = "eq", **kwargs: Any) -> Any:
    signs = {"<": "lt", "<=": "le", ">": "gt", ">=": "ge", "==": "eq", "=": "eq", "!=": "ne"}
    comparison = kwargs.get("operator", comparison)
    if comparison not in signs.values():
        comparison = signs[comparison]

    compare = getattr(operator, comparison)
    return compare(_parse_version(value), _parse_version(other))


def _parse_version(version: object) -> list[int]:
    return [int(number) for number in re.findall(r"\d+", str(version))]


def _regex_search(value: object, pattern: str) -> str | None:
    match = re.search(pattern, str(value))
    return match[0] if match else None


def _to_json(value: object, indent: int | None = None, **_: Any) -> str:
    return json.dumps(value, default=str, indent=indent and 2)


TESTS: Final[dict[str, Callable[..., Any]]] = {
    "match": lambda value, pattern: bool(re.match(pattern, str(value))),
    **dict.fromkeys(("search", "regex"), lambda value, text: bool(re.search(text, str(value)))),
    **dict.fromkeys(("version", "version_compare"), _compare_versions),
    **dict.fromkeys(("changed", "success", "succeeded"), lambda result: "skipped" not in result),
    "skipped": lambda result: "skipped" in result,
    "failed": lambda result: False,
}

_GROUPS: Final = {number: f"\\{number}" for number in range(1, 8)}
"""Jinja reads ``'\\1'`` as a control character; Ansible keeps it as a reference to a group."""

FILTERS: Final[dict[str, Callable[..., Any]]] = {
    **TESTS,
    "bool": is_true,
    "flatten": flatten,
    "combine": _combine,
    "basename": posixpath.basename,
    "dirname": posixpath.dirname,
    "split": str.split,
    "splitext": posixpath.splitext,
    **dict.fromkeys(("mandatory", "ipwrap", "quote"), lambda value: value),
    **dict.fromkeys(("to_json", "to_nice_json", "to_yaml", "to_nice_yaml"), _to_json),
    **dict.fromkeys(("from_json", "from_yaml"), load_yaml),
    "comment": lambda text, *_, **__: re.sub("(?m)^", "# ", text),
    "ternary": lambda test, then, otherwise=None: then if test else otherwise,
    "extract": lambda key, table, keys=None: reduce(operator.getitem, as_list(keys), table[key]),
    "regex_escape": lambda value: re.escape(str(value)),
    "regex_replace": lambda value, old, new="": re.sub(old, new.translate(_GROUPS), str(value)),
    "regex_search": _regex_search,
    "dict2items": lambda table: [{"key": key, "value": value} for key, value in table.items()],
    "union": lambda first, second: [*first, *(item for item in second if item not in first)],
    "difference": lambda first, second: [item for item in first if item not in second],
    "intersect": lambda first, second: [item for item in first if item in second],
    "zip": lambda *lists: [list(row) for row in zip(*lists, strict=False)],
    "zip_longest": _zip_longest,
    "product": _product,
    "subelements": _subelements,
}
