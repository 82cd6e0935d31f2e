"""Describe the command line: flags, accepted words, JSON keys, and the keys of YAML files.

`probes.json` has the commands that reveal them. Under `choices` each gives an option the invalid
word `@`, so that the error lists the valid ones; under `json` is each command that prints JSON.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any, Final

import typer

from sengu.experiments.cli import application
from tests.compatibility.outputs import parse
from tests.compatibility.runner import Output, run

PROBES: Final = json.loads(Path(__file__).with_name("probes.json").read_bytes())


def probe(arguments: str, releases: Path, *, few_trials: bool = False) -> Output:
    """Run `sengu` with ``arguments`` beside the designs of the first release."""
    return run(f"sengu {arguments}", releases / "0.1.0-1/designs", few_trials=few_trials)


def flags() -> dict[str, list[dict[str, Any]]]:
    """Describe the arguments and options of each command; those of `sengu` itself under ""."""
    group: Any = typer.main.get_command(application())
    commands = {"": group} | dict(sorted(group.commands.items()))
    return {name: [*map(_flag, command.params)] for name, command in commands.items()}


def _flag(parameter: Any) -> dict[str, Any]:
    is_option = parameter.param_type_name == "option"
    names = sorted([*parameter.opts, *parameter.secondary_opts])
    default = parameter.default() if callable(parameter.default) else parameter.default
    return {
        "names": names if is_option else [parameter.metavar or parameter.name],
        "is": parameter.param_type_name,
        "takes_value": not (is_option and parameter.is_flag),
        "required": bool(parameter.required),
        "several": bool(getattr(parameter, "multiple", False)) or parameter.nargs == -1,
        "default": default if isinstance(default, (str, int, float, bool)) else None,
        "hidden": bool(getattr(parameter, "hidden", False)),
    }


def listed_choices(error: str) -> list[str]:
    """Extract the words of an error such as "expected one of A, B or C; got ..."."""
    text = " ".join(error.split()).replace(" or ", ", ")
    lead_in = "expected one of|expected|there is|there are|known:|the verbs are"
    match = re.search(rf"(?:{lead_in}) (?!no )([\w-]+(?:, [\w-]+)*)", text)
    return [word for word in match[1].split(", ") if word != "got"] if match else []


def json_keys(document: Any, path: str = "") -> dict[str, list[str]]:
    """Map the path of each JSON object to its keys; `*` stands for siblings of the same shape."""
    if isinstance(document, list):
        keys, children = {}, [(f"{path}[]", item) for item in document]
    elif isinstance(document, dict):
        shapes = [set(value) for value in document.values() if isinstance(value, dict)]
        alike = 1 < len(shapes) == len(document) and set.intersection(*shapes)
        keys = {path: sorted(document)}
        children = [(f"{path}.{'*' if alike else key}", value) for key, value in document.items()]
    else:
        return {}
    for child_path, child in children:
        for inner_path, names in json_keys(child, child_path).items():
            keys[inner_path] = sorted({*keys.get(inner_path, ()), *names})
    return keys


def file_keys(kind: str, releases: Path) -> dict[str, Any]:
    """Map each key of a design or a profile to its default and the words that it accepts."""
    schema = parse(probe(f"schema {kind}", releases).text)
    keys: dict[str, Any] = {}
    for path, node in _schema_nodes(schema, schema, "", ()):
        key = keys.setdefault(path, {"default": None, "words": []})
        if node.get("default") is not None:
            key["default"] = node["default"]
        key["words"] += node.get("enum", [node["const"]] if "const" in node else [])
    return keys


def _schema_nodes(
    schema: dict[str, Any], node: dict[str, Any], path: str, ancestors: tuple[str, ...]
) -> Iterator[tuple[str, dict[str, Any]]]:
    """Walk a JSON Schema; `*` in a path is a name that the user chooses."""
    reference = node.get("$ref", "").rpartition("/")[2]
    if reference in ancestors:  # a mixture of distributions is recursive
        return
    if reference:
        node, ancestors = schema["$defs"][reference] | node, (*ancestors, reference)
    yield path, node
    children = [(f"{path}.{key}", child) for key, child in node.get("properties", {}).items()]
    children += [(f"{path}.*", child) for child in node.get("patternProperties", {}).values()]
    children += [(f"{path}[]", node["items"])] if "items" in node else []
    children += [(path, child) for child in node.get("anyOf", [])]
    for child_path, child in children:
        yield from _schema_nodes(schema, child, child_path, ancestors)
