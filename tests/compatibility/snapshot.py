"""Write `api.json` and `cli.json`, the snapshot of the interface, for a new release."""

from __future__ import annotations

import json
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import sengu
from tests.compatibility import command_line, python_api
from tests.compatibility.archive import snapshots, working_copy
from tests.compatibility.command_line import PROBES, probe
from tests.compatibility.outputs import parse
from tests.compatibility.runner import call
from tests.compatibility.samples import CALLS, samples
from tests.support.few_trials import one_trial_each


def write_snapshot(directory: Path) -> None:
    """Describe the interface of this version in ``directory``."""
    with TemporaryDirectory() as scratch:
        releases = working_copy(Path(scratch))
        documents = {"api.json": call(_api, releases), "cli.json": _cli(releases)}
    directory.mkdir(exist_ok=True)
    for name, document in documents.items():
        (directory / name).write_text(_format(document) + "\n", encoding="utf-8")


@one_trial_each()
def _api(releases: Path) -> dict[str, Any]:
    objects = samples(releases)
    results = {expression: eval(expression, {"sengu": sengu, **objects}) for expression in CALLS}
    return {
        "version": sengu.__version__,
        "names": python_api.public_names(),
        "shipped": {"designs": sengu.designs(), "profiles": sengu.profiles()},
        **python_api.explore(objects | results),
    }


def _cli(releases: Path) -> dict[str, Any]:
    def outputs(kind: str) -> list[tuple[str, str]]:
        return [(name, probe(words, releases).text) for name, words in PROBES[kind].items()]

    return {
        "flags": command_line.flags(),
        "choices": {name: command_line.listed_choices(text) for name, text in outputs("choices")},
        "exits": {words: probe(words, releases).code for words in snapshots("cli")[-1]["exits"]},
        "json": {name: command_line.json_keys(parse(text)) for name, text in outputs("json")},
        "files": {kind: command_line.file_keys(kind, releases) for kind in ("design", "profile")},
    }


def _format(value: Any, depth: int = 1) -> str:
    """Format JSON with one line for each value that fits on one."""
    line = json.dumps(value, ensure_ascii=False)
    if len(line) < 110 - depth or not isinstance(value, (dict, list, tuple)):
        return line
    if isinstance(value, dict):
        rows = [f"{json.dumps(key)}: {_format(item, depth + 1)}" for key, item in value.items()]
    else:
        rows = [_format(item, depth + 1) for item in value]
    body = ",\n".join(" " * depth + row for row in rows)
    return f"{line[0]}\n{body}\n{' ' * (depth - 1)}{line[-1]}"
