"""Drafts can be saved and read again, whatever the locale, the drive and the permissions."""

import io
import ntpath
import os
import sys
from pathlib import Path
from unittest.mock import Mock

import pytest

from sengu.experiments.api.configs import read_deployment
from sengu.experiments.cli import main
from sengu.experiments.commands.overview.files import write_draft
from sengu.experiments.spec.draft_location import shorten_path


@pytest.fixture
def project(tmp_path, monkeypatch):
    directory = tmp_path / "project"
    for host in ("r1", "r2"):
        file = directory / "Zürich" / host / "sentinel.conf"
        file.parent.mkdir(parents=True)
        file.write_text("sentinel monitor shop 192.0.2.1 6379 2\n")
    (directory / "rates.yaml").write_text("title: Zürich\nfaults: {}\n", encoding="utf-8")
    monkeypatch.chdir(directory)
    return directory


@pytest.mark.parametrize(
    "command", ["design Zürich", "show rates.yaml", "show deck-redis --profile rates.yaml"]
)
def test_redirected_yaml_is_utf_8(command, project, monkeypatch) -> None:
    """On Windows, sengu would refuse the file that it has just written."""
    file = io.BytesIO()
    monkeypatch.setattr(sys, "stdout", io.TextIOWrapper(file, encoding="cp1252"))
    assert main(command.split()) == 0
    assert "Zürich" in file.getvalue().decode("utf-8")


def test_a_read_only_directory_gets_a_temporary_draft(project, tmp_path, monkeypatch) -> None:
    """`sengu FILE` would blame an --out that was not given."""
    monkeypatch.setattr("tempfile.tempdir", str(tmp_path))
    # Permissions would not stop root.
    monkeypatch.setattr(Path, "touch", Mock(side_effect=PermissionError))
    path, _ = write_draft(read_deployment(["Zürich"]), None, ["Zürich"])
    assert Path(path).parent.parent == tmp_path


def test_a_path_on_another_drive_stays_absolute(monkeypatch) -> None:
    """`sengu .` on D: would fail, because its draft goes to C:."""
    with monkeypatch.context() as patch:
        patch.setattr(os, "path", ntpath)
        paths = [shorten_path(r"D:\app", start) for start in (r"C:\Temp", r"D:\Temp")]
    assert paths == [r"D:\app", r"..\app"]
