"""The real mysqlfailover under a plan, as a daemon, with the scripts that the plan adds."""

import asyncio
import shlex
import signal
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Final

from sengu.models.assembly.design.design import DesignSpec
from tests.validation.chains.cluster import wait_until
from tests.validation.chains.hosts import POLL_S, WORK, Hosts, send
from tests.validation.plans.consul_hooks import ConsulHooks
from tests.validation.plans.files import replace_options
from tests.validation.plans.machines import locate, run_on, write_script
from tests.validation.plans.printed import Instruction, InstructionError, Rules

_POWER: Final = WORK / "power"
"""The power controller: a hook creates a file named after an address, which goes once it is off."""

_PID_FILE: Final = "failover_daemon.pid"
"""The tool's default, in the directory where it is started."""

_DUTIES: Final = {
    "power the old master's host off": (
        f"touch {_POWER}/$1; while [ -e {_POWER}/$1 ]; do sleep 0.1; done"
    ),
    "turn read_only off on the new master": "mysql -h $3 -u tool -e 'SET GLOBAL read_only = OFF'",
}


class Monitor:
    """The design's mysqlfailover, which has no supervisor, and publishes the master in Consul."""

    def __init__(self, design: DesignSpec, store: str, hosts: Hosts) -> None:
        (self.spec,) = design.mysqlfailover.values()
        self.hosts = hosts
        self.addresses = hosts.network.addresses
        self.directory = WORK / self.spec.host
        self.log = self.directory / "failover.log"
        self.consul = ConsulHooks(design, store, self.spec.host, hosts)
        self.options: dict[str, str] = {}
        self._new_scripts: dict[Path, str] = {}
        self._tasks: list[asyncio.Task[None]] = []

    @property
    def rules(self) -> Rules:
        """The instructions for the tool, its scripts and its host."""
        return {
            **self.consul.rules,
            r"^in /etc/sysctl": self._edit_sysctls,
            r"^sysctl -p ": self._load_sysctls,
            r"^in the command of mysqlfailover": self._set_options,
            r"^afterwards, /\S+ on \S+ is an executable script": self._add_script,
            r"^afterwards, the fencing script reaches the power": self._connect_power_control,
        }

    async def set_up(self) -> None:
        """Publish the master, and start the tool with the case study's hooks."""
        master, *slaves = (self.addresses[host] for host in (self.spec.master, *self.spec.slaves))
        self.options = {
            "--master": f"tool@{master}:3306",
            "--slaves": ",".join(f"tool@{slave}:3306" for slave in slaves),
            "--daemon": "start",
            "--log": str(self.log),
            **await self.consul.set_up(),
        }
        await self._start(force=False)

    @asynccontextmanager
    async def paused(self) -> AsyncIterator[None]:
        """End the tool, and start it again afterwards."""
        await self._end(signal.SIGKILL)
        (self.directory / _PID_FILE).unlink()
        yield
        await self._start(force=True)

    async def _end(self, number: int) -> None:
        pid = int((self.directory / _PID_FILE).read_bytes())

        async def has_exited() -> bool:
            return pid not in self.hosts.pids(self.spec.host)

        send([pid], number)
        await wait_until("mysqlfailover to exit", has_exited)

    async def _start(self, *, force: bool) -> None:
        """Start the tool and wait for its first report; raises if it would not fail over."""

        async def has_reported() -> bool:
            text = self.log.read_text(encoding="utf-8")[offset:]
            if "Multiple instances" in text:
                raise InstructionError("after its restart, mysqlfailover is in mode fail")
            return "Health Status" in text

        self.log.touch()
        offset = len(self.log.read_text(encoding="utf-8"))

        options = self.options | {"--force": ""} if force else self.options
        words = [f"{name}={value}" if value else name for name, value in options.items()]
        run_on(self.spec.host, f"env -C {self.directory} mysqlfailover {shlex.join(words)}")
        await wait_until("mysqlfailover", has_reported)

    async def _edit_sysctls(self, instruction: Instruction) -> None:
        file = locate(self.spec.host, instruction.find(r"in (/\S+)"))
        replace_options(file, instruction.lines, lambda line: line.partition("=")[0].strip())

    async def _load_sysctls(self, instruction: Instruction) -> None:
        for host in instruction.list_hosts(self.addresses):
            for line in instruction.lines:
                *words, path = shlex.split(line)
                run_on(host, shlex.join([*words, str(locate(host, path))]))

    async def _add_script(self, instruction: Instruction) -> None:
        """Draft a script. It is written once an option says which hook it must call at its end."""
        timeout = instruction.find(r"gives up after (\d+) s")
        duty = _DUTIES[instruction.find(f"must ({'|'.join(_DUTIES)})")]
        file = locate(self.spec.host, instruction.find(r"(/\S+) on"))
        self._new_scripts[file] = f'timeout {timeout} sh -c {shlex.quote(duty)} - "$@"\n'

    async def _set_options(self, instruction: Instruction) -> None:
        for word in shlex.split(" ".join(instruction.lines)):
            name, _, value = word.partition("=")
            if name.startswith("--exec-"):
                file = locate(self.spec.host, value)
                text = f'{self._new_scripts.pop(file)}exec {self.options[name]} "$@"\n'
                value = str(write_script(self.hosts, self.spec.host, file.name, text))
            self.options[name] = value

        await self._end(signal.SIGKILL if "SIGKILL" in instruction.text else signal.SIGTERM)
        if _PID_FILE in instruction.text:
            (self.directory / _PID_FILE).unlink(missing_ok=True)
        await self._start(force="--force" in instruction.text)

    async def _connect_power_control(self, instruction: Instruction) -> None:
        _POWER.mkdir()
        hosts = (self.spec.master, *self.spec.slaves)
        self._tasks += [asyncio.create_task(self._control_power(host)) for host in hosts]

    async def _control_power(self, host: str) -> None:
        """Power a host off for good when a hook asks for it."""
        request = _POWER / self.addresses[host]
        while not request.exists():
            await asyncio.sleep(10 * POLL_S)

        await asyncio.sleep(self.spec.fencing.power_off_time.median_s)
        with self.hosts.powered_off(host, 0.0):
            request.unlink()
            await asyncio.Event().wait()
