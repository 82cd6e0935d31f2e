"""Redis and Sentinel under a plan: their files, their commands, and new members."""

from __future__ import annotations

import re
import signal
from typing import Final

from sengu.models.assembly.design.design import DesignSpec
from tests.validation.chains.cluster import wait_until
from tests.validation.chains.hosts import WORK, Hosts
from tests.validation.chains.redis_sentinel import RedisSentinel, ask
from tests.validation.plans.files import replace_options
from tests.validation.plans.machines import restart, run_on, stopped
from tests.validation.plans.printed import Instruction, InstructionError, Rules

_REDIS_PORT: Final = 6379
_SENTINEL_PORT: Final = 26379
_LEARNED: Final = r"sentinel (myid|known-|.*-epoch)"
"""The lines of a Sentinel's file that are its state, and not its configuration."""


class RedisDeployment(RedisSentinel):
    """A Redis group with at most one Sentinel on each host."""

    def __init__(self, design: DesignSpec, name: str, hosts: Hosts) -> None:
        super().__init__(design, name, hosts)
        self.ports = dict.fromkeys(self.sentinels, _SENTINEL_PORT)
        self.sentinel_on = {host: name for name, host in self.sentinels.items()}

    @property
    def rules(self) -> Rules:
        """The instructions for Redis and Sentinel."""
        return {
            r"^redis-cli ": self._run_commands,
            r"^in redis\.conf": self._edit_redis,
            r"^in sentinel\.conf": self._edit_sentinel,
            r"^afterwards, Redis on \S+ is a replica": self._add_replica,
            r"^afterwards, a Sentinel on the new": self._replace_sentinel,
        }

    async def restart_servers(self) -> None:
        """Restart the Sentinels, the replicas and the master, which is back before a failover."""
        for name, host in self.sentinels.items():
            await restart(self.hosts, f"{name}@{host}")
        for host in reversed(self.servers):
            await restart(self.hosts, f"redis@{host}")
            await wait_until("the replicas", self.replicas_are_online)
        await wait_until("the Sentinels", self.sentinels_know_all)

    async def _run_commands(self, instruction: Instruction) -> None:
        for host in instruction.list_hosts(self.addresses):
            for line in instruction.lines:
                reply = run_on(host, line.replace("PORT", str(_REDIS_PORT)))
                if reply != "OK":
                    raise InstructionError(f"on {host}, '{line}' replied: {reply}")
        await wait_until("the append-only files", self._rewrites_are_done)

    async def _rewrites_are_done(self) -> bool:
        """Return the condition of the printed warning about ``appendonly``."""
        done = "aof_rewrite_in_progress:0", "aof_rewrite_scheduled:0", "bgrewrite_status:ok"
        infos = [await ask(host, "INFO", "persistence") for host in self.servers]
        return all(field in info for info in infos for field in done)

    async def _edit_redis(self, instruction: Instruction) -> None:
        for host in instruction.list_hosts(self.addresses):
            file = WORK / host / "redis.conf"
            replace_options(file, instruction.lines, lambda line: tuple(line.split()[:1]))

    async def _edit_sentinel(self, instruction: Instruction) -> None:
        for host in instruction.list_hosts(self.addresses):
            file = WORK / host / f"{self.sentinel_on[host]}.conf"
            replace_options(file, instruction.lines, lambda line: tuple(line.split()[:3]))

    async def _add_replica(self, instruction: Instruction) -> None:
        """Start a replica with the file of another one, and wait until it is in sync."""
        (host,) = instruction.list_hosts(self.addresses)
        peer = self.servers[-1]
        text = (WORK / peer / "redis.conf").read_text(encoding="utf-8")
        text = text.replace(f"{WORK / peer}", f"{WORK / host}")
        command = f"redis-server {self.hosts.write(host, 'redis.conf', text)}"
        self.hosts.start(self.hosts.programs[f"redis@{peer}"]._replace(host=host, command=command))

        self.servers += (host,)
        await wait_until("the new replica", self.replicas_are_online)

    async def _replace_sentinel(self, instruction: Instruction) -> None:
        """Start a Sentinel with a new identity, and reset the others one at a time."""
        new_host = instruction.find(r"on the new ([\w-]+)")
        name = self.sentinel_on[new_host]
        process = f"{name}@{new_host}"
        file = WORK / new_host / f"{name}.conf"

        async with stopped(self.hosts, process, signal.SIGKILL):
            lines = file.read_text(encoding="utf-8").splitlines(keepends=True)
            text = "".join(line for line in lines if not re.match(_LEARNED, line))
            file.write_text(text, encoding="utf-8")
            self.hosts.start(self.hosts.programs[process])

        for other, host in self.sentinels.items():
            if other != name:
                await ask(host, "SENTINEL", "RESET", self.name, program=other)
                await wait_until("the Sentinels", self.sentinels_know_all)
