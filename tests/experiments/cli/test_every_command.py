"""One small real run of each command, which `make test` always includes."""

import re
import shlex
import signal
import subprocess
from collections.abc import Callable
from contextlib import chdir
from pathlib import Path
from urllib.request import ProxyHandler, build_opener

import pytest
import typer

from sengu.experiments.cli import application, main
from sengu.experiments.commands.base.question import FILES
from tests.support.paths import CONFIGURATIONS

pytestmark = pytest.mark.quick

INPUTS = {
    "lone.yaml": "{hosts: [a, b], redis: {cache: [a]}, applications: {web: [b]}}",
    "near.yaml": "{hosts: [a], redis: {cache: [a]}, applications: {web: [a]}}",
    "pair.yaml": """
hosts: [a, b, c]
redis: {cache: [a, b]}
sentinel: {cache: [a, b, c]}
applications: {web: [c]}
""",
    "crashes.yaml": "faults: {crash: {fault: down, on: hosts, mtbf: 100d, mttr: 1h}}",
}
OUTAGES = shlex.quote(str(CONFIGURATIONS / "0.3.0"))
STUDY = "--profile crashes.yaml --workers 1"
INCIDENT = "lone/crashes/0/0"

RUNS = {
    "check": ("check lone.yaml", "lone"),
    "faults": ("faults near.yaml --workers 1", "down a"),
    "inject": ("inject pair.yaml --fault 'down a at 60s for 5min'", r"\+switch-master|promot"),
    "run": (f"run lone.yaml {STUDY}", r"downtime \([\d.]+ % available\) \d"),
    "compare": (f"compare lone.yaml near.yaml {STUDY}", "near"),
    "sweep": (f"sweep near.yaml {STUDY} --vary hosts.a.boot=1min,1h", "boot"),
    "plot": ("plot ccdf study --out ccdf.svg", "ccdf.svg"),
    "review": (f"review near.yaml {STUDY} --out page.html", "page.html"),
    FILES: (f"near.yaml {STUDY}", " A Users are down"),
    "demo": ("demo --workers 1", r" A Two masters \(\d+ % of the split-brain risk\)"),
    "list": ("list", "deck-redis"),
    "show": ("show lone.yaml", "master: a"),
    "design": ("design --template patroni", "patroni:"),
    "tune": (f"tune pair.yaml {STUDY} --vary down-after-milliseconds=5s,30s", "down-after"),
    "sensitivity": (f"sensitivity near.yaml {STUDY} --years 2 --vary hosts.a.boot=1min,1h", "boot"),
    "plan": ("plan pair.yaml --host b --repeat 1", "reboot"),
    "learn": (
        f"learn {OUTAGES}/outages.csv --count hosts=5 --count sites=2"
        " --cause 'core switch=zone-network'",
        "zone-network",
    ),
    "resume": ("resume study", r"downtime \([\d.]+ % available\) \d"),
    "incidents": ("incidents study", "lone/crashes/"),
    "replay": (f"replay study {INCIDENT}", "crash"),
    "shrink": (f"shrink study {INCIDENT}", r"down \w for "),
    "schema": ("schema design", '"properties"'),
}
"""Each command's arguments, and a pattern in its output. `board` has a test of its own."""


@pytest.fixture(scope="module")
def directory(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The input files, and a stored study."""
    directory = tmp_path_factory.mktemp("commands")
    for name, text in INPUTS.items():
        (directory / name).write_text(text, encoding="utf-8")
    with chdir(directory):
        assert main(shlex.split(f"run lone.yaml {STUDY} --years 2 --out study")) == 0
    return directory


def test_no_command_is_left_out() -> None:
    """If this fails, `make test` would pass without ever running a new command."""
    assert {*RUNS, "board"} == set(typer.main.get_command(application()).commands)


@pytest.mark.parametrize("command", RUNS)
def test_a_command_runs(command: str, directory: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, a command would fail on the smallest input."""
    line, pattern = RUNS[command]
    words = shlex.split(line)
    assert command in (words[0], FILES)
    with chdir(directory):
        assert main(words) == 0
    assert re.search(pattern, " ".join(capsys.readouterr().out.split()))


def test_the_board_serves_its_page(
    directory: Path, in_terminal: Callable[..., subprocess.Popen[str]]
) -> None:
    """If this fails, `sengu board` would not start, or not end with Ctrl-C."""
    board = in_terminal("board", "lone.yaml", "--no-browser", cwd=directory)
    address = next(match[0] for line in board.stdout if (match := re.search(r"http://\S+", line)))
    with build_opener(ProxyHandler({})).open(address, timeout=30) as response:
        assert b"<html" in response.read()
    board.send_signal(signal.SIGINT)
    assert board.wait(30) == 0
