#!/usr/bin/env python3
"""Execute a runbook from `sengu plan` verbatim on real servers, and report the impact on clients.

    sengu plan patroni.yaml --host db1 --host db2 --host db3 --out sheet.md
    follow.py patroni sheet.md --work FOLDER     # as root; image.sh creates FOLDER/image

Each host boots Debian with systemd in a network namespace. The runbook's commands run in one shell on the client host,
with an `ssh` stub that reaches the other hosts. Each step prints one JSON line with the predicted and the measured
seconds without writes.
"""

import argparse
import asyncio
import contextlib
import itertools
import json
import os
import random
import re
import signal
import subprocess
import sys
import time
from pathlib import Path
from typing import NamedTuple

sys.path.append(str(Path(__file__).resolve().parent.parent / "planned-real"))
from hosts import ENVIRONMENT, FIRMWARE, Host  # noqa: E402
from stands import TEST_BEDS, output_matches  # noqa: E402

SSH = """#!/bin/bash
# Like the real ssh, join the arguments with spaces and pass them to a shell on the host.
host=$1; shift
exec nsenter -t "$(cat {work}/$host/pid)" -a --wdns=/root -- bash -c "$*"
"""
STEP_TIMEOUT_S = 100  # the runbook says to abort after this many seconds


class Step(NamedTuple):
    what: str
    predicted_s: float
    commands: list[tuple[str, str]]  # each command, and the condition to wait for


class Runbook:
    """A parsed Markdown runbook."""

    def __init__(self, text: str) -> None:
        head, *steps = re.split(r"(?m)^## (?=\d+\. )", text)
        self.seen = re.findall(r"(?m)^- `(.+?)`(?:: (.+))?$", head)
        self.head = head
        self.predicted_s = float(re.search(r" for ([\d.]+) s in (?:all|total)", head)[1])
        self.steps = [self.step(one) for one in steps]

    def step(self, text: str) -> Step:
        stops = re.search(r" for ([\d.]+) s\.", text.partition("**Stop")[0])
        boxes = re.findall(r"(?m)^- \[ \] `(.+)`(?: (.+))?$", text)
        return Step(text.partition("\n")[0], float(stops[1]) if stops else 0.0, boxes)


class Shell:
    """An operator's shell. State persists between commands, and every prompt is answered with yes."""

    async def open(self, space: str, folders: str, more: dict[str, str]) -> "Shell":
        words = ["ip", "netns", "exec", space, "bash"]
        environment = ENVIRONMENT | {"HOME": "/root", "PATH": f"{folders}:{ENVIRONMENT['PATH']}"} | more
        pipes = {"stdin": asyncio.subprocess.PIPE, "stdout": asyncio.subprocess.PIPE}
        self.bash = await asyncio.create_subprocess_exec(*words, stderr=asyncio.subprocess.STDOUT, env=environment, **pipes)
        return self

    async def type(self, line: str) -> str:
        self.bash.stdin.write(f"{{ {line}\n}} < <(yes | head -99)\necho; echo =$?=\n".encode())
        output = []
        while not re.fullmatch(r"=\d+=\n", text := (await self.bash.stdout.readline()).decode()):
            if not text:
                raise RuntimeError(f"the shell has ended: {line}")
            output.append(text)
        return "".join(output)


def boot(host: Host) -> None:
    host.boot()
    (host.folder / "pid").write_text(str(host.pid))


async def reboot_on_exit(host: Host) -> None:
    """Boot the host again after a firmware delay whenever it shuts down, like a real machine."""
    while True:
        while host.process.poll() is None:
            await asyncio.sleep(0.05)
        host.unplug()
        await asyncio.sleep(random.uniform(*FIRMWARE))
        await asyncio.to_thread(boot, host)


class Rollout:
    def __init__(self, lab: object, sheet: Runbook, shell: Shell) -> None:
        self.lab, self.sheet, self.shell = lab, sheet, shell

    async def type(self, command: str, until: str) -> None:
        """Run a command once, or repeat it until its output meets the runbook's condition."""
        command = await self.lab.fill_placeholders(command, until)
        until = until.partition("until ")[2]
        first, end = None, time.time() + STEP_TIMEOUT_S
        while time.time() < end:
            print(f"{time.time() - self.began:6.1f} s  {command}", file=sys.stderr, flush=True)
            output = await self.shell.type(command)
            print("          ", "\n           ".join(output.strip().splitlines()[-6:]), file=sys.stderr, flush=True)
            if not until or output_matches(until, output, output if first is None else first):
                return
            first = output if first is None else first
            await asyncio.sleep(0.5)
        raise TimeoutError(f"{command}: not {until}")

    async def wait(self) -> None:
        """Wait until all clients can write, and the runbook's health checks pass."""
        end, missing, reported_at = time.time() + STEP_TIMEOUT_S, "clients", time.time()
        while time.time() < end:
            await asyncio.sleep(0.5)
            write = {path.partition("-")[0] for at, path, _ in self.lab.acks[-300:] if at > time.time() - 1}
            if not write >= self.lab.clients:
                continue
            for command, says in self.sheet.seen:
                output = await self.shell.type(command)
                if not output_matches(says or command, output, ""):
                    if time.time() - reported_at > 20:
                        reported_at = time.time()
                        print(f"           not yet: {command}\n{output}", file=sys.stderr, flush=True)
                    missing = f"{command}: {output}"
                    break
            else:
                return
        raise TimeoutError(missing)

    async def follow(self) -> list[float]:
        self.began, starts = time.time(), []
        for step in self.sheet.steps:
            starts.append(time.time())
            print(f"## {step.what}", file=sys.stderr)
            for command, until in step.commands:
                await self.type(command, until)
            await self.wait()
        return [*starts, time.time()]

    def measure_downtime(self, start: float, end: float) -> dict[str, float]:
        """Return the seconds without an acknowledged write, by client."""
        gaps = {}
        for client in sorted(self.lab.clients):
            times = sorted(at for at, path, _ in self.lab.acks if path.partition("-")[0] == client)
            gaps[client] = [(a, b) for a, b in zip(times, times[1:], strict=False) if b - a > 0.5]
        if self.lab.needs_all:
            gaps["all"] = sorted(itertools.chain(*gaps.values()))
        return {client: round(sum_overlap(found, start, end), 1) for client, found in gaps.items()}


def sum_overlap(gaps: list[tuple[float, float]], start: float, end: float) -> float:
    """Return how much of the interval from ``start`` to ``end`` is covered by the sorted gaps."""
    waited = 0.0
    for begins, ends in gaps:
        begins = max(begins, start)
        waited += max(0.0, min(ends, end) - begins)
        start = max(start, min(ends, end))
    return waited


async def run(lab: object, sheet: Runbook, shell: Shell) -> None:
    hosts = [host for host in lab.switch.hosts.values() if host.process]
    tasks = [asyncio.create_task(reboot_on_exit(host)) for host in hosts]
    await lab.wait_for_health(240)
    await lab.prepare()
    writers = [one for one in lab.writers() if one[0].partition("-")[0] in lab.clients]
    tasks += [asyncio.create_task(lab.write(path, save)) for path, save in writers]
    await asyncio.sleep(5)
    rollout = Rollout(lab, sheet, shell)
    try:
        await rollout.wait()
        await lab.first(sheet.head, shell)
        starts = await rollout.follow()
        await asyncio.sleep(12)  # long enough for a second master to be demoted, and its writes lost
    finally:
        while not all(task.done() for task in tasks):
            for task in tasks:
                task.cancel()
            await asyncio.sleep(0.1)
    for step, start, end in zip(sheet.steps, starts, starts[1:], strict=False):
        measured = rollout.measure_downtime(start, end)
        print(json.dumps({"step": step.what, "foretold_s": step.predicted_s, "measured_s": max(measured.values())} | measured))
    measured, kept = rollout.measure_downtime(starts[0], time.time()), await lab.read_stored_writes()
    lost = sum(n not in kept for _, _, n in lab.acks)
    whole = {"step": "", "foretold_s": sheet.predicted_s, "measured_s": max(measured.values())} | measured
    print(json.dumps(whole | {"writes_lost": lost, "took_s": round(starts[-1] - starts[0])}))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("system", choices=TEST_BEDS)
    parser.add_argument("sheet", type=Path, help="a runbook written by sengu plan --out")
    parser.add_argument("--work", type=Path, required=True, help="the directory with the image; the hosts' disks go there too")
    parser.add_argument("--keep", action="store_true", help="keep the hosts' disks, to inspect the logs")
    args = parser.parse_args()
    if os.geteuid():
        sys.exit("follow.py must run as root to create network namespaces")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # so that SIGTERM also triggers the cleanup
    lab, sheet = TEST_BEDS[args.system](args.work.resolve()), Runbook(args.sheet.read_text())
    known = Path(f"/etc/netns/{lab.switch.name}-app1/hosts")
    try:
        lab.build()
        hosts = lab.switch.hosts.values()
        known.parent.mkdir(parents=True, exist_ok=True)
        known.write_text("127.0.0.1 localhost\n" + "".join(f"{one.address} {one.name}\n" for one in hosts))
        folder = lab.switch.work / "bin"
        folder.mkdir()
        (folder / "ssh").write_text(SSH.format(work=lab.switch.work))
        (folder / "ssh").chmod(0o755)
        for host in hosts:
            if host.root.exists():
                boot(host)
        lab.switch.enter("app1")

        async def open_shell_and_run() -> None:
            shell = await Shell().open(f"{lab.switch.name}-app1", f"{folder}:{lab.programs}", lab.environment)
            await run(lab, sheet, shell)

        asyncio.run(open_shell_and_run())
    except subprocess.CalledProcessError as error:
        sys.exit(f"{error}\n{error.stderr}")
    finally:
        lab.switch.destroy(keep=args.keep)
        with contextlib.suppress(OSError):
            known.unlink()
            known.parent.rmdir()


if __name__ == "__main__":
    main()
