"""Run a program in an emulated terminal of 80 by 24, and read the screen that it leaves."""

import os
import subprocess
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final
lazy import termios

import pyte

COLUMNS: Final = 80
LINES: Final = 24


def run_in_terminal(command: Sequence[str | Path], directory: Path, **variables: str) -> str:
    """Return the final screen with its scrollback. A non-zero exit code fails the test."""
    controller, terminal = os.openpty()
    termios.tcsetwinsize(terminal, (LINES, COLUMNS))
    environment = os.environ | {"TERM": "xterm-256color"} | variables
    for name in ("COLUMNS", "LINES"):
        environment.pop(name, None)
    screen = pyte.HistoryScreen(COLUMNS, LINES, history=10_000)
    stream = pyte.ByteStream(screen)
    with subprocess.Popen(
        command, cwd=directory, env=environment, stdin=terminal, stdout=terminal, stderr=terminal
    ) as process:
        os.close(terminal)
        with suppress(OSError):  # Linux reports the end of the output as an error.
            while data := os.read(controller, 65536):
                stream.feed(data)
        os.close(controller)
    scrolled = ["".join(line[x].data for x in range(COLUMNS)) for line in screen.history.top]
    text = "\n".join(line.rstrip() for line in (*scrolled, *screen.display)).rstrip()
    assert process.returncode == 0, text
    assert not screen.cursor.hidden
    return text
