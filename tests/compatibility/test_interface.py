"""Names, parameters, flags, words, keys and exit codes of every release are still there.

A probe that several releases share runs once, and is checked against each of them.
"""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path
from typing import Any

import pytest

import sengu
from tests.compatibility import breaks, command_line, python_api
from tests.compatibility.archive import snapshots, working_copy
from tests.compatibility.command_line import PROBES, probe
from tests.compatibility.outputs import parse
from tests.compatibility.runner import call
from tests.compatibility.transcripts import expected_outputs

IN_TRANSCRIPTS = {"improve": "0.3.0/designs", "tune": "0.1.0-3/configurations"}
"""Expensive commands whose whole JSON `test_transcripts.py` compares; they need not run twice."""


@pytest.fixture(scope="session")
def releases(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return working_copy(tmp_path_factory.mktemp("compatibility"))


def released(section: str) -> dict[str, list[Any]]:
    """Merge a section of all `cli.json`: each key with its value in each release that has it."""
    merged: dict[str, list[Any]] = {}
    for snapshot in snapshots("cli"):
        for key, value in snapshot.get(section, {}).items():
            merged.setdefault(key, []).append(value)
    return merged


def assert_no_break(candidates: Iterable[str]) -> None:
    remaining = breaks.undecided(candidates)
    assert not remaining, "\n" + "\n".join(remaining)


def test_public_names_accept_released_calls() -> None:
    """A user's program would end in an AttributeError or a TypeError."""
    names = python_api.public_names()
    assert_no_break(
        line for api in snapshots("api") for line in breaks.in_names(api["names"], names)
    )


@pytest.mark.parametrize("kind", ["designs", "profiles"])
def test_released_designs_and_profiles_are_shipped(kind: str) -> None:
    """A script would name a design or a profile that is gone."""
    shipped = {name for api in snapshots("api") for name in api["shipped"][kind]}
    assert shipped <= set(getattr(sengu, kind)())


def test_objects_keep_their_attributes_and_columns(releases: Path) -> None:
    """A user's program would miss an attribute of a result, or a column of a table."""
    assert_no_break(call(breaks.in_samples, releases))


def test_commands_accept_released_flags() -> None:
    """A shell script would stop at a flag that is gone, or get another default."""
    flags = command_line.flags()
    assert_no_break(
        line for cli in snapshots("cli") for line in breaks.in_commands(cli["flags"], flags)
    )


@pytest.mark.parametrize("kind", released("files"))
def test_files_accept_released_keys(kind: str, releases: Path) -> None:
    """A user's design or profile would be refused, or get another default."""
    keys = command_line.file_keys(kind, releases)
    assert_no_break(
        line for old in released("files")[kind] for line in breaks.in_file_keys(kind, old, keys)
    )


@pytest.mark.parametrize("option", released("choices"))
def test_options_accept_released_words(option: str, releases: Path) -> None:
    """A shell script would name a metric, an engine or a figure that is gone."""
    error = probe(PROBES["choices"][option], releases).text
    words = {word for words in released("choices")[option] for word in words}
    assert_no_break(f"sengu {option}: '{word}' is gone" for word in words if word not in error)


@pytest.mark.parametrize("arguments", released("exits"))
def test_exit_codes_are_unchanged(arguments: str, releases: Path) -> None:
    """A shell script would take a failure for a success, or the other way round."""
    code, text = probe(arguments, releases)
    assert {code} == set(released("exits")[arguments]), text


@pytest.mark.parametrize("name", released("json"))
def test_json_keeps_its_keys(name: str, releases: Path) -> None:
    """A script that reads `--json` would miss a key."""
    if name in IN_TRANSCRIPTS:
        outputs = expected_outputs(IN_TRANSCRIPTS[name])
        (output,) = (outputs[line] for line in outputs if line.startswith(f"sengu {name} "))
    else:
        # The keys of a study include causes, which a small sample may lack; those of faults do not.
        output = probe(PROBES["json"][name], releases, few_trials=name.startswith("faults"))
    keys = command_line.json_keys(parse(output.text))
    assert_no_break(
        f"sengu {name} --json: {path}.{key} is gone"
        for old in released("json")[name]
        for path, old_keys in old.items()
        for key in set(old_keys) - set(keys.get(path, ()))
    )
