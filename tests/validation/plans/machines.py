"""What an operator does on the lab's hosts: run commands, write scripts, and restart programs."""

import asyncio
import json
import re
import shlex
import signal
import subprocess
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from pathlib import Path
from tempfile import TemporaryFile

from tests.validation.chains.cluster import wait_until
from tests.validation.chains.hosts import WORK, Hosts, send
from tests.validation.plans.printed import InstructionError


def run_on(host: str, command: str) -> str:
    """Run a command in a host's network namespace, and return its output; raises if it fails.

    It blocks the event loop, so that the supervisor cannot reap the process.
    """
    words = ["ip", "netns", "exec", host, *shlex.split(command)]

    # A daemon would keep a pipe open.
    with TemporaryFile("w+", encoding="utf-8") as file:
        process = subprocess.run(words, stdout=file, stderr=file, timeout=20, check=False)
        file.seek(0)
        output = file.read().strip()

    if process.returncode:
        raise InstructionError(f"on {host}, '{command}' failed: {output}")
    return output


def locate(host: str, path: str) -> Path:
    """Return the file that stands in for an absolute path on a host."""
    return WORK / host / Path(path).name


def write_script(hosts: Hosts, host: str, name: str, text: str) -> Path:
    """Write an executable shell script into a host's directory."""
    script = hosts.write(host, name, f"#!/bin/sh\n{text}")
    script.chmod(0o755)
    return script


def fill_in_addresses(hosts: Hosts, text: str) -> str:
    """Replace each placeholder such as ``ADDRESS_WEB1``."""
    return re.sub(r"ADDRESS_(\w+)", lambda name: hosts.network.addresses[name[1].lower()], text)


def list_voters(host: str) -> set[str]:
    """Return the voters among Consul's servers, as a host's agent sees them; none on an error."""
    url = "127.0.0.1:8500/v1/operator/raft/configuration"
    with suppress(InstructionError):
        reply = json.loads(run_on(host, f"curl -s --fail --max-time 1 {url}"))
        return {server["Node"] for server in reply["Servers"] if server["Voter"]}
    return set()


def replace_host(hosts: Hosts, host: str) -> None:
    """Replace a host by one with the same address, but without any programs or files."""
    for process, program in list(hosts.programs.items()):
        if program.host == host:
            del hosts.programs[process]
            hosts.due_s.pop(process, None)

    with hosts.powered_off(host, 0.0):
        (WORK / host).rename(WORK / f"old-{host}")
        (WORK / host).mkdir()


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
