#!/usr/bin/env python3
"""Follow a run-sheet of `sengu plan` word for word on real servers, and say what clients notice.

sengu plan patroni.yaml --host db1 --host db2 --host db3 --out sheet.md
follow.py patroni sheet.md --work FOLDER     # root; FOLDER/image made by image.sh

Each host boots Debian with systemd in a network namespace. The sheet is typed in one shell on the clients' host, with
an `ssh` that leads to the others. One JSON line a step says what was foretold and what came, s without writes.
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
from stands import STANDS, seen  # noqa: E402

SSH = """#!/bin/bash
# As the real one: the words, with blanks between them, for a shell on that host.
host=$1; shift
exec nsenter -t "$(cat {work}/$host/pid)" -a --wdns=/root -- bash -c "$*"
"""
PATIENCE = 100  # the sheet says to stop after so long


class Step(NamedTuple):
    what: str
    foretold: float
    commands: list[tuple[str, str]]  # what is typed, and until what


class Sheet:
    """The Markdown that people tick off."""

    def __init__(self, text: str) -> None:
        head, *steps = re.split(r"(?m)^## (?=\d+\. )", text)
        self.seen = re.findall(r"(?m)^- `(.+?)`(?:: (.+))?$", head)
        self.head = head
        self.foretold = float(re.search(r" for ([\d.]+) s in (?:all|total)", head)[1])
        self.steps = [self.step(one) for one in steps]

    def step(self, text: str) -> Step:
        stops = re.search(r" for ([\d.]+) s\.", text.partition("**Stop")[0])
        boxes = re.findall(r"(?m)^- \[ \] `(.+)`(?: (.+))?$", text)
        return Step(text.partition("\n")[0], float(stops[1]) if stops else 0.0, boxes)


class Shell:
    """A person's shell: what one line sets, the next one knows. Whatever asks is told yes."""

    async def open(self, space: str, folders: str, more: dict[str, str]) -> "Shell":
        words = ["ip", "netns", "exec", space, "bash"]
        environment = ENVIRONMENT | {"HOME": "/root", "PATH": f"{folders}:{ENVIRONMENT['PATH']}"} | more
        pipes = {"stdin": asyncio.subprocess.PIPE, "stdout": asyncio.subprocess.PIPE}
        self.bash = await asyncio.create_subprocess_exec(*words, stderr=asyncio.subprocess.STDOUT, env=environment, **pipes)
        return self

    async def type(self, line: str) -> str:
        self.bash.stdin.write(f"{{ {line}\n}} < <(yes | head -99)\necho; echo =$?=\n".encode())
        told = []
        while not re.fullmatch(r"=\d+=\n", text := (await self.bash.stdout.readline()).decode()):
            if not text:
                raise RuntimeError(f"the shell has ended: {line}")
            told.append(text)
        return "".join(told)


def boot(host: Host) -> None:
    host.boot()
    (host.folder / "pid").write_text(str(host.pid))


async def power(host: Host) -> None:
    """What a real machine does when its system ends: firmware, and up again."""
    while True:
        while host.process.poll() is None:
            await asyncio.sleep(0.05)
        host.unplug()
        await asyncio.sleep(random.uniform(*FIRMWARE))
        await asyncio.to_thread(boot, host)


class Round:
    def __init__(self, lab: object, sheet: Sheet, shell: Shell) -> None:
        self.lab, self.sheet, self.shell = lab, sheet, shell

    async def type(self, command: str, until: str) -> None:
        """Type it once, or again and again until it tells what the sheet says."""
        command = await self.lab.filled(command, until)
        until = until.partition("until ")[2]
        first, end = None, time.time() + PATIENCE
        while time.time() < end:
            print(f"{time.time() - self.began:6.1f} s  {command}", file=sys.stderr, flush=True)
            told = await self.shell.type(command)
            print("          ", "\n           ".join(told.strip().splitlines()[-6:]), file=sys.stderr, flush=True)
            if not until or seen(until, told, told if first is None else first):
                return
            first = told if first is None else first
            await asyncio.sleep(0.5)
        raise TimeoutError(f"{command}: not {until}")

    async def wait(self) -> None:
        """Until all clients write, and the commands of the sheet tell that all is well."""
        end, missing, looked = time.time() + PATIENCE, "clients", time.time()
        while time.time() < end:
            await asyncio.sleep(0.5)
            write = {path.partition("-")[0] for at, path, _ in self.lab.acks[-300:] if at > time.time() - 1}
            if not write >= self.lab.clients:
                continue
            for command, says in self.sheet.seen:
                told = await self.shell.type(command)
                if not seen(says or command, told, ""):
                    if time.time() - looked > 20:
                        looked = time.time()
                        print(f"           not yet: {command}\n{told}", file=sys.stderr, flush=True)
                    missing = f"{command}: {told}"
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

    def longest(self, start: float, end: float) -> dict[str, float]:
        """Seconds without an acknowledged write, by client."""
        gaps = {}
        for client in sorted(self.lab.clients):
            times = sorted(at for at, path, _ in self.lab.acks if path.partition("-")[0] == client)
            gaps[client] = [(a, b) for a, b in zip(times, times[1:], strict=False) if b - a > 0.5]
        if self.lab.needs_all:
            gaps["all"] = sorted(itertools.chain(*gaps.values()))
        return {client: round(covered(found, start, end), 1) for client, found in gaps.items()}


def covered(gaps: list[tuple[float, float]], start: float, end: float) -> float:
    """How much of a time lies in any of these gaps, which are sorted."""
    waited = 0.0
    for begins, ends in gaps:
        begins = max(begins, start)
        waited += max(0.0, min(ends, end) - begins)
        start = max(start, min(ends, end))
    return waited


async def run(lab: object, sheet: Sheet, shell: Shell) -> None:
    hosts = [host for host in lab.switch.hosts.values() if host.process]
    tasks = [asyncio.create_task(power(host)) for host in hosts]
    await lab.healthy(240)
    await lab.prepare()
    writers = [one for one in lab.writers() if one[0].partition("-")[0] in lab.clients]
    tasks += [asyncio.create_task(lab.write(path, save)) for path, save in writers]
    await asyncio.sleep(5)
    round_ = Round(lab, sheet, shell)
    try:
        await round_.wait()
        await lab.first(sheet.head, shell)
        starts = await round_.follow()
        await asyncio.sleep(12)  # a second master would be found out by now, and its writes lost
    finally:
        while not all(task.done() for task in tasks):
            for task in tasks:
                task.cancel()
            await asyncio.sleep(0.1)
    for step, start, end in zip(sheet.steps, starts, starts[1:], strict=False):
        came = round_.longest(start, end)
        print(json.dumps({"step": step.what, "foretold_s": step.foretold, "measured_s": max(came.values())} | came))
    came, kept = round_.longest(starts[0], time.time()), await lab.kept()
    lost = sum(n not in kept for _, _, n in lab.acks)
    whole = {"step": "", "foretold_s": sheet.foretold, "measured_s": max(came.values())} | came
    print(json.dumps(whole | {"writes_lost": lost, "took_s": round(starts[-1] - starts[0])}))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("system", choices=STANDS)
    parser.add_argument("sheet", type=Path, help="what sengu plan --out has written")
    parser.add_argument("--work", type=Path, required=True, help="a folder with the image, for the hosts' disks")
    parser.add_argument("--keep", action="store_true", help="leave the disks, to read the logs")
    args = parser.parse_args()
    if os.geteuid():
        sys.exit("follow.py makes network namespaces: it needs root")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # so that kill PID, too, takes everything down
    lab, sheet = STANDS[args.system](args.work.resolve()), Sheet(args.sheet.read_text())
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

        async def all_of_it() -> None:
            shell = await Shell().open(f"{lab.switch.name}-app1", f"{folder}:{lab.programs}", lab.knows)
            await run(lab, sheet, shell)

        asyncio.run(all_of_it())
    except subprocess.CalledProcessError as error:
        sys.exit(f"{error}\n{error.stderr}")
    finally:
        lab.switch.destroy(keep=args.keep)
        with contextlib.suppress(OSError):
            known.unlink()
            known.parent.rmdir()


if __name__ == "__main__":
    main()
