"""Find breaking changes between a release's snapshot and this version; additions are fine.

A break is a name, flag, column, key or word that is gone, a parameter that was renamed, moved or
made required, or a changed default. `decided.json` lists accepted ones, below their reasons.
"""

from __future__ import annotations

import ast
import json
import warnings
from collections.abc import Iterable, Iterator, Mapping
from itertools import chain
from pathlib import Path
from typing import Any, Final

import sengu
from sengu.models.base.aliases import ARGUMENT_ALIASES
from tests.compatibility import python_api
from tests.compatibility.archive import snapshots
from tests.compatibility.python_api import Parameters
from tests.compatibility.samples import samples
from tests.support.few_trials import one_trial_each

POSITIONAL: Final = ("POSITIONAL_ONLY", "POSITIONAL_OR_KEYWORD")
KEYWORD: Final = ("POSITIONAL_OR_KEYWORD", "KEYWORD_ONLY")
DECIDED: Final = {
    *chain(*json.loads(Path(__file__).with_name("decided.json").read_bytes()).values())
}

Flags = list[dict[str, Any]]


def undecided(breaks: Iterable[str]) -> list[str]:
    """Drop duplicates, and the changes that were made on purpose."""
    return sorted(set(breaks) - DECIDED)


def in_signature(title: str, old: Parameters | None, new: Parameters | None) -> Iterator[str]:
    """Yield the reasons why a call that worked would fail, or mean something else."""
    if old is None or new is None:
        return
    after = {entry["name"]: entry for entry in new}
    renamed = {was: now for was, now in ARGUMENT_ALIASES.items() if now in after}
    if title.startswith("sengu.") and "(" not in title:  # Only functions accept the old names.
        old = [entry | {"name": renamed.get(entry["name"], entry["name"])} for entry in old]
    before = {entry["name"]: entry for entry in old}
    takes_any_keyword = any(entry["kind"] == "VAR_KEYWORD" for entry in new)
    for name, was in before.items():
        now = after.get(name)
        if now is None:
            if not (takes_any_keyword and was["kind"] == "KEYWORD_ONLY"):
                yield f"{title}: parameter '{name}' is gone"
        elif was["kind"] in KEYWORD and now["kind"] not in KEYWORD:
            yield f"{title}: parameter '{name}' can no longer be given by name"
        elif "default" in was and "default" not in now:
            yield f"{title}: parameter '{name}' became required"
        elif "default" in was and was["default"] != now["default"]:
            yield f"{title}: the default of '{name}' was {was['default']} and is {now['default']}"
    for name, now in after.items():
        if name not in before and "default" not in now and not now["kind"].startswith("VAR"):
            yield f"{title}: parameter '{name}' is new and required"
    old_order, new_order = (
        [entry["name"] for entry in side if entry["kind"] in POSITIONAL] for side in (old, new)
    )
    if old_order != new_order[: len(old_order)] and set(old_order) <= set(after):
        yield f"{title}: the order was ({', '.join(old_order)}) and is ({', '.join(new_order)})"


def in_names(old: Mapping[str, Any], new: Mapping[str, Any]) -> Iterator[str]:
    """Yield breaks in the public functions and classes."""
    for name, was in old.items():
        title, now = f"sengu.{name}", new.get(name)
        if now is None:
            yield f"{title} is gone"
            continue
        yield from in_signature(title, was.get("parameters"), now.get("parameters"))
        for base in set(was.get("subclass_of", ())) - set(now.get("subclass_of", ())):
            yield f"{title} is no longer a {base}"
        for method, parameters in was.get("methods", {}).items():
            if method in now.get("methods", {}):
                yield from in_signature(f"{title}.{method}()", parameters, now["methods"][method])
            else:
                yield f"{title}.{method}() is gone"


@one_trial_each()
def in_samples(releases: Path) -> list[str]:
    """Build the sample objects, and return the breaks in them for all releases."""
    warnings.simplefilter("ignore")  # sengu warns of the samples' few years
    evaluate = Evaluator({"sengu": sengu, **samples(releases)})
    return [line for api in snapshots("api") for line in in_objects(api, evaluate)]


class Evaluator:
    """Evaluates expressions on the samples; each call, attribute and item only once."""

    def __init__(self, objects: dict[str, Any]) -> None:
        self._objects = objects
        self._values: dict[str, Any] = {}

    def __call__(self, expression: str) -> Any:
        if expression not in self._values:
            head, node = None, ast.parse(expression, mode="eval").body
            if isinstance(node, (ast.Attribute, ast.Subscript)):
                head, node.value = self(ast.unparse(node.value)), ast.Name("head")
            self._values[expression] = eval(ast.unparse(node), self._objects, {"head": head})
        return self._values[expression]


def in_objects(old: Mapping[str, Any], evaluate: Evaluator) -> Iterator[str]:
    """Yield the expressions that fail or give another kind of value, and the lost columns."""
    failed: tuple[str, ...] = ()
    for path, was in old["values"].items():
        if path.startswith(failed):
            continue
        try:
            value = evaluate(path)
        except Exception as error:
            failed += (f"{path}.", f"{path}[")
            yield f"{path} fails: {type(error).__name__}: {str(error)[:100]}"
            continue
        now = python_api.kind_of(value)
        if isinstance(was, dict) and callable(value):
            yield from in_signature(f"{path}()", was["call"], python_api.parameters(value))
        elif was not in (now, "nothing"):
            yield f"{path} was {'call' if isinstance(was, dict) else was} and is {now}"
        elif was == "DataFrame":
            columns = python_api.columns(value)
            for name, kind in old["columns"][path].items():
                if columns.get(name) != kind:
                    yield f"{path}: column '{name}' was {kind} and is {columns.get(name, 'gone')}"


def in_commands(old: Mapping[str, Flags], new: Mapping[str, Flags]) -> Iterator[str]:
    """Yield breaks in the commands, their arguments and their options."""
    for command, flags in old.items():
        title = f"sengu {command}".strip()
        if command in new:
            yield from _in_arguments(title, flags, new[command])
            yield from _in_options(title, flags, new[command])
        else:
            yield f"{title} is gone"


def _in_arguments(title: str, old: Flags, new: Flags) -> Iterator[str]:
    before, after = ([flag for flag in side if flag["is"] == "argument"] for side in (old, new))
    for was, now in zip(before, after, strict=False):
        yield from _in_flag(f"{title} {was['names'][0]}", was, now)
    for was in before[len(after) :]:
        yield f"{title} {was['names'][0]} is gone"
    for now in after[len(before) :]:
        if now["required"]:
            yield f"{title} {now['names'][0]} is new and required"


def _in_options(title: str, old: Flags, new: Flags) -> Iterator[str]:
    before, after = (
        {name: flag for flag in side if flag["is"] == "option" for name in flag["names"]}
        for side in (old, new)
    )
    for name, was in before.items():
        if name in after:
            yield from _in_flag(f"{title} {name}", was, after[name])
        else:
            yield f"{title} {name} is gone"
    for name, now in after.items():
        if now["required"] and before.keys().isdisjoint(now["names"]):
            yield f"{title} {name} is new and required"


def _in_flag(title: str, was: dict[str, Any], now: dict[str, Any]) -> Iterator[str]:
    for key in ("takes_value", "default"):
        if was[key] != now[key]:
            yield f"{title}: {key} was {was[key]} and is {now[key]}"
    if now["required"] and not was["required"]:
        yield f"{title} became required"
    if was["several"] and not now["several"]:
        yield f"{title} no longer takes several values"


def in_file_keys(kind: str, old: Mapping[str, Any], new: Mapping[str, Any]) -> Iterator[str]:
    """Yield what a design or a profile could contain, and no longer can."""
    for path, was in old.items():
        now = new.get(path)
        if now is None:
            yield f"{kind}: key {path} is gone"
            continue
        if now["default"] != was["default"]:
            yield f"{kind}: the default of {path} was {was['default']} and is {now['default']}"
        for word in was["words"]:
            if word not in now["words"]:
                yield f"{kind}: {path} no longer knows {word}"
