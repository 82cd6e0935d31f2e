"""Failing output streams: the command prints at most one line, and never a traceback."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from sengu.experiments.spec.catalogue import find

SHORT = ["--profile", "no-faults", "--years", "1", "--horizon", "2d", "--workers", "1"]
PRINTING = [
    pytest.param(["list"], id="list"),
    pytest.param(["--help"], id="help", marks=pytest.mark.slow),
    pytest.param(["run", "deck-redis", *SHORT], id="run", marks=pytest.mark.slow),
    pytest.param(["run", "deck-redis", *SHORT, "--json"], id="json", marks=pytest.mark.slow),
]


def run_in_shell(redirection: str, words: list[str]) -> subprocess.CompletedProcess[str]:
    """Run the command with a shell redirection."""
    line = f'exec "$0" -m sengu "$@" {redirection}'
    return subprocess.run(
        ["sh", "-c", line, sys.executable, *words], capture_output=True, text=True, check=False
    )


@pytest.mark.skipif(not Path("/dev/full").exists(), reason="needs /dev/full")
@pytest.mark.parametrize("words", PRINTING)
def test_a_full_disk_gives_a_one_line_error(words: list[str]) -> None:
    """If this fails, a script would mistake half a JSON document for a result, or get a traceback
    in its log.
    """
    result = run_in_shell(">/dev/full", words)
    assert (result.returncode, result.stderr) == (1, "sengu: the output: no space left on device\n")


@pytest.mark.parametrize("words", PRINTING)
def test_a_closed_output_gives_a_one_line_error(words: list[str]) -> None:
    """If this fails, the command would print a traceback, or report success although nothing was
    printed.
    """
    result = run_in_shell(">&-", words)
    assert (result.returncode, result.stderr) == (1, "sengu: the output: bad file descriptor\n")


def test_broken_pipe_is_silent() -> None:
    """If this fails, ``sengu ... | head -1`` would print an error."""
    process = subprocess.Popen(
        [sys.executable, "-m", "sengu", "list"],
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    )
    assert process.stdout is not None and process.stderr is not None
    process.stdout.close()
    assert (process.stderr.read(), process.wait()) == ("", 141)
    process.stderr.close()


def test_exit_code_survives_a_closed_stderr() -> None:
    """If this fails, a script that discards errors could not tell a user error from a bug."""
    assert run_in_shell("2>&-", ["show", "deck-reds"]).returncode == 2


def test_unencodable_characters_are_escaped(tmp_path: Path) -> None:
    """If this fails, an accented file name would cause a traceback in an ASCII terminal."""
    path = tmp_path / "\u00e9.yaml"
    path.write_text(find("design", "sentinel-3-hosts").text, encoding="utf-8")
    words = ["inject", str(path), "--fault", "kill redis@a at 1s", "--until", "2s", "--repeat", "2"]
    result = subprocess.run(
        [sys.executable, "-m", "sengu", *words],
        capture_output=True,
        text=True,
        check=False,
        env={**os.environ, "PYTHONIOENCODING": "ascii"},
    )
    assert (result.returncode, result.stderr) == (0, "")
    assert "2 trials of \\xe9" in result.stdout
