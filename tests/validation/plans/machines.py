"""What an operator does on the lab's hosts: run commands, and restart programs."""

from __future__ import annotations

import asyncio
import shlex
import signal
import subprocess
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from tests.validation.chains.cluster import wait_until
from tests.validation.chains.hosts import Hosts, send
from tests.validation.plans.printed import InstructionError


def run_on(host: str, command: str) -> str:
    """Run a command in a host's network namespace, and return its output; raises if it fails.

    It blocks the event loop, so that the supervisor cannot reap the process.
    """
    words = ["ip", "netns", "exec", host, *shlex.split(command)]
    process = subprocess.run(words, capture_output=True, text=True, timeout=20, check=False)
    output = (process.stdout + process.stderr).strip()
    if process.returncode:
        raise InstructionError(f"on {host}, '{command}' failed: {output}")
    return output


@asynccontextmanager
async def stopped(hosts: Hosts, process: str, number: int = signal.SIGTERM) -> AsyncIterator[None]:
    """End a program with a signal, and keep its supervisor from starting it again."""

    async def has_exited() -> bool:
        return not hosts.pids(process)

    with hosts.holding(process):
        send(hosts.pids(process), number)
        await wait_until(f"{process} to exit", has_exited)
        yield


async def restart(hosts: Hosts, process: str) -> None:
    """Restart a program cleanly; raises if it exits at once, as it does with a bad file."""
    async with stopped(hosts, process):
        hosts.start(hosts.programs[process])
        await asyncio.sleep(1)
        if not hosts.pids(process):
            raise InstructionError(f"{process} does not start; see its log")
