"""The lab's hosts: power, programs, and a supervisor that restarts them."""

import asyncio
import os
import shutil
import signal
import time
from collections import Counter
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Final, NamedTuple

from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.distributions import Distribution
from sengu.sim.streams import Stream
from tests.validation.chains.network import Network

WORK: Final = Path("/run/lab")
"""Data and logs, on a tmpfs that only this trial sees."""

POLL_S: Final = 0.02


class Program(NamedTuple):
    """A supervised program; ``restart`` is the supervisor's delay, None if it stays dead."""

    name: str
    host: str
    command: str
    restart: Distribution | None
    user: str = "root"

    @property
    def process(self) -> str:
        """The program's name as a fault target."""
        return f"{self.name}@{self.host}"


def send(pids: Iterable[int], *signals: int) -> None:
    """Send each signal to all processes before sending the next one."""
    targets = list(pids)
    for number in signals:
        for pid in targets:
            with suppress(ProcessLookupError):
                os.kill(pid, number)


class Hosts:
    """All hosts of a design. Boot and restart delays are the medians of its distributions.

    ``due_s`` has the start time of each dead program. ``holds`` counts the faults that prevent a
    host or process from starting. ``late_s`` is the worst delay of the supervisor's loop.
    """

    def __init__(self, design: DesignSpec, draws: Stream) -> None:
        self.draws = draws
        self.network = Network(design.hosts)
        self.boot_s = {name: host.boot.median_s for name, host in design.hosts.items()}
        self.programs: dict[str, Program] = {}
        self.due_s: dict[str, float] = {}
        self.holds = Counter[str]()
        self.late_s = 0.0
        self._running: dict[int, Program] = {}
        self._off = Counter[str]()
        self._stopped = Counter[int]()

    async def pause(self, longest_s: float) -> None:
        """Sleep for a random time, so that the programs' timers are out of phase."""
        await asyncio.sleep(longest_s * self.draws.uniform())

    def write(self, host: str, name: str, text: str) -> Path:
        """Write a configuration file into a host's directory."""
        file = WORK / host / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.parent.chmod(0o777)
        file.write_text(text, encoding="utf-8")
        return file

    def start(self, program: Program) -> None:
        """Start a program in its host's namespace, with its output in ``<name>.log``."""
        self.programs[program.process] = program
        self.due_s.pop(program.process, None)
        directory = WORK / program.host
        user = f"setpriv --reuid={program.user} --regid={program.user} --clear-groups"
        words = f"ip netns exec {program.host} {user} env -C {directory} {program.command}".split()
        flags = os.O_WRONLY | os.O_CREAT | os.O_APPEND
        output = (os.POSIX_SPAWN_OPEN, 1, f"{directory}/{program.name}.log", flags, 0o644)
        actions = [output, (os.POSIX_SPAWN_DUP2, 1, 2)]
        environment = {"PATH": os.environ["PATH"], "LANG": "C.UTF-8"}

        # Some builds of Python lack posix_spawn's own setsid. The program keeps the PID, since
        # setsid(1) forks only if it leads a process group.
        pid = os.posix_spawnp("setsid", ["setsid", *words], environment, file_actions=actions)
        self._running[pid] = program

    def pids(self, target: str) -> list[int]:
        """Return the processes of a host, or of a program on it."""
        name, _, host = target.rpartition("@")
        if name and name != "postgresql":
            return [pid for pid, program in self._running.items() if program.process == target]
        return [pid for pid in self.network.pids(host) if not name or _is_running(pid, "postgres")]

    async def supervise(self) -> None:
        """Reap dead processes like an init, and start those that are due."""
        while True:
            before_s = time.time()
            await asyncio.sleep(POLL_S)
            now_s = time.time()
            self.late_s = max(self.late_s, now_s - before_s - POLL_S)
            with suppress(ChildProcessError):
                while pid := os.waitpid(-1, os.WNOHANG)[0]:
                    program = self._running.pop(pid, None)
                    if program is not None and program.restart is not None:
                        self.due_s.setdefault(program.process, now_s + program.restart.median_s)
            for process, due_s in list(self.due_s.items()):
                program = self.programs[process]
                if due_s <= now_s and not (self.holds[process] or self.holds[program.host]):
                    self.start(program)

    @contextmanager
    def holding(self, target: str) -> Iterator[None]:
        """Prevent this process, or all programs of this host, from starting."""
        self.holds[target] += 1
        yield
        self.holds[target] -= 1

    @contextmanager
    def stopping(self, target: str) -> Iterator[None]:
        """Stop the processes with SIGSTOP; those that start later are not affected."""
        send(self.pids(target), signal.SIGSTOP)
        # Repeat, in case a child was being forked.
        send(pids := self.pids(target), signal.SIGSTOP)
        self._stopped.update(pids)
        yield
        self._stopped.subtract(pids)
        send((pid for pid in pids if not self._stopped[pid]), signal.SIGCONT)

    @contextmanager
    def powered_off(self, host: str, boot_s: float) -> Iterator[None]:
        """Cut the power; files survive. Programs start ``boot_s`` after it returns."""
        self._off[host] += 1
        if self._off[host] == 1:
            send(self.pids(host), signal.SIGSTOP)
            pids = self.pids(host)
            self.network.unplug(host)
            send(pids, signal.SIGKILL)
            self._running = {
                pid: program for pid, program in self._running.items() if program.host != host
            }
        with self.holding(host):
            yield
        self._off[host] -= 1
        if not self._off[host]:
            self.network.plug(host)
            own = (program for program in self.programs.values() if program.host == host)
            self.due_s |= {program.process: time.time() + boot_s for program in own}

    def terminate(self, host: str) -> None:
        """Send SIGTERM to each supervised program of a host, and to its dnsmasq daemon."""
        send(
            (pid for pid in self.network.pids(host) if _is_running(pid, "dnsmasq")), signal.SIGTERM
        )
        send(
            (pid for pid, program in self._running.items() if program.host == host), signal.SIGTERM
        )

    def save_files(self, out: Path) -> None:
        """Freeze all programs, so that no shutdown is logged, and copy logs and configuration."""
        for host in self.network.addresses:
            send(self.pids(host), signal.SIGSTOP)
        for file in WORK.glob("*/*"):
            if file.suffix in (".log", ".conf", ".cfg", ".cnf", ".yml", ".json", ".sh"):
                (out / file.parent.name).mkdir(exist_ok=True)
                shutil.copyfile(file, out / file.parent.name / file.name)


def _is_running(pid: int, executable: str) -> bool:
    with suppress(OSError):
        return Path(f"/proc/{pid}/exe").readlink().name == executable
    return False
