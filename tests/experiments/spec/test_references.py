"""A user's file is never mistaken for a shipped design or profile."""

from pathlib import Path

import pytest

import sengu


@pytest.mark.parametrize(
    ("load", "path", "text"),
    [
        (
            sengu.design,
            "designs/deck-mysql.yaml",
            "hosts: [a]\nredis: [a]\napplications: {web: [a]}",
        ),
        (sengu.profile, "profiles/two-regions.yaml", "extends: two-regions"),
    ],
)
def test_a_file_keeps_its_path(load, path, text, tmp_path, monkeypatch):
    """If this fails, a printed command would select the shipped file of that name, or none."""
    monkeypatch.chdir(tmp_path)
    file = Path(path)
    file.parent.mkdir()
    file.write_text(text)
    assert (load(path).word, load(path).file) == (path, file)
    assert (load(file.stem).word, load(file.stem).file) == (file.stem, None)
