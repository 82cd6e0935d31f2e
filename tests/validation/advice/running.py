"""Run commands and servers in an isolated network namespace.

The hosts are addresses of its loopback device. Nothing is started outside such a namespace.
"""

import socket
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Final

from tests.validation.advice.trial import HOSTS

_TIMEOUT_S: Final = 10.0
_START_S: Final = 60.0


class RefusedError(Exception):
    """A program rejected a file, or did not behave as the advice says."""


def require_own_network() -> None:
    """Exit unless this is an empty network namespace, then set up the hosts' addresses."""
    names = {name for _, name in socket.if_nameindex()}
    if names - {"lo"}:
        raise SystemExit("this starts servers; run it with `python -m tests.validation advice`")
    run("ip", "link", "set", "lo", "up")
    for host in HOSTS:
        run("ip", "address", "add", f"{host}/32", "dev", "lo")
    # keepalived needs an interface other than loopback.
    run("ip", "link", "add", "eth0", "type", "veth", "peer", "name", "eth1")
    run("ip", "address", "add", "192.0.2.101/24", "dev", "eth0")
    for name in ("eth0", "eth1"):
        run("ip", "link", "set", name, "up")


def run(*command: str, stdin: str = "") -> str:
    """Return the output of a command; raise RefusedError with its last lines if it fails."""
    process = subprocess.run(command, input=stdin, capture_output=True, text=True, check=False)
    if process.returncode:
        lines = [line for line in (process.stdout + process.stderr).splitlines() if line.strip()]
        raise RefusedError(" / ".join(lines[-3:]) or f"exit code {process.returncode}")
    return process.stdout + process.stderr


def wait_until(
    condition: Callable[[], bool], description: str, timeout_s: float = _TIMEOUT_S
) -> None:
    """Wait for a condition; raise RefusedError on timeout."""
    deadline = time.monotonic() + timeout_s
    while not condition():
        if time.monotonic() > deadline:
            raise RefusedError(f"timed out after {timeout_s:g} s waiting for: {description}")
        time.sleep(0.05)


@contextmanager
def run_server(*command: str, directory: Path, ready: str) -> Iterator[None]:
    """Run a server within the context, which is entered once its log contains ``ready``."""
    log = directory / "log"
    with log.open("w") as out:
        process = subprocess.Popen(command, cwd=directory, stdout=out, stderr=out)
    try:
        wait_until(lambda: ready in log.read_text() or process.poll() is not None, ready, _START_S)
        if process.poll() is not None:
            raise RefusedError(" / ".join(log.read_text().splitlines()[-3:]))
        yield
    finally:
        process.terminate()
        try:
            process.wait(_TIMEOUT_S)
        except subprocess.TimeoutExpired:  # Patroni may outlive PostgreSQL
            process.kill()
