"""Suggested commands and wildcards suit the shells of Windows."""

from pathlib import Path

import pytest

from sengu.experiments.cli import main
from sengu.experiments.display.hints import reword_hints
from sengu.models.base import local_shell


@pytest.fixture(autouse=True)
def _pretend_windows(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(local_shell, "IS_WINDOWS", True)


@pytest.mark.parametrize(
    ("word", "quoted"),
    [
        (r"conf\n0", r"conf\n0"),
        (r"\\server\my files", r'"\\server\my files"'),
        ("my files\\", r'"my files\\"'),
        ("quorum=1,2", '"quorum=1,2"'),
        ("R&D's", '"R&D\'s"'),
        ('save=""', r'"save=\"\""'),
        ("", '""'),
    ],
)
def test_words_get_double_quotes_or_none(word, quoted):
    """Single quotes would reach sengu as a part of the file's name."""
    assert local_shell.quote(word) == quoted
    assert local_shell.split(f"{quoted} {quoted}") == [word, word]


def test_a_quoted_hint_is_reworded_for_python():
    """A notebook on Windows would fail on half a quotation."""
    hint = local_shell.join(["--profile", "my rates.yaml"])
    assert reword_hints(f"Try {hint}.") == 'Try profile="my rates.yaml".'


def test_a_pattern_names_its_files(capsys):
    """The command would fail with "invalid name", or suggest one with single quotes."""
    Path("my [old]").mkdir()
    Path("my [old]/redis.conf").write_text("port 6379\nappendonly yes\n")

    assert main(["check", "my [old]/*.conf"]) == 0
    assert '"my [old]/redis.conf"' in "".join(capsys.readouterr())
    assert [*local_shell.expand_wildcards(["hosts.*.boot=1s"])] == ["hosts.*.boot=1s"]
