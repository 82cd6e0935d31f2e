"""Exports that combine options of several modes."""

import csv
import json
from pathlib import Path

import pytest

from sengu.experiments.cli import main

GALERA = """
hosts: {a: lan, b: lan}
galera: {db: {members: [a, b], pc-ignore-sb: yes}}
applications: {web: {instances: [a, b], stores: [db]}}
"""


@pytest.mark.slow
def test_a_search_writes_json_cells_and_a_figure(tmp_path: Path, monkeypatch) -> None:
    """If this fails, cells would be Python literals, and ``--profile``, which only sets rates,
    would rule out a figure.
    """
    monkeypatch.chdir(tmp_path)
    Path("db.yaml").write_text(GALERA)
    search = [
        "faults",
        "db.yaml",
        "--find",
        "split-brain",
        "--depth",
        "1",
        "--budget",
        "20",
        "--workers",
        "1",
    ]
    assert main([*search, "--profile", "clean-lab", "--csv", "c.csv", "--figure", "c.svg"]) == 1
    row = next(csv.DictReader(Path("c.csv").read_text().splitlines()))
    lists = [json.loads(cell) for cell in row.values() if cell.startswith("[")]
    assert any(lists) and Path("c.svg").stat().st_size > 1000


@pytest.mark.slow
def test_a_name_with_an_equals_sign_is_not_a_sweep(tmp_path: Path, monkeypatch, capsys) -> None:
    """If this fails, a design called ``ttl=30`` would be drawn as a curve with one point."""
    monkeypatch.chdir(tmp_path)
    Path("ttl=30.yaml").write_text(GALERA)
    study = ["--profile", "no-faults", "--years", "1", "--workers", "1", "--out", "one"]
    assert main(["run", "ttl=30.yaml", *study]) == 0
    assert main(["plot", "curve", "one"]) == 2
    assert "a curve needs a sweep" in capsys.readouterr().err
