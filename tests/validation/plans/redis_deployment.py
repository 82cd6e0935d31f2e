"""Redis and Sentinel under a plan: their files, their commands, and new members."""

import re
from collections.abc import Iterator
from functools import partial
from typing import Final

from sengu.models.assembly.design.design import DesignSpec
from tests.validation.chains.cluster import wait_until
from tests.validation.chains.hosts import WORK, Hosts, Program
from tests.validation.chains.redis_sentinel import RedisSentinel, ask
from tests.validation.plans.files import replace_options
from tests.validation.plans.machines import restart, run_on, stopped
from tests.validation.plans.printed import Instruction, InstructionError, Rules

_REDIS_PORT: Final = 6379
_SENTINEL_PORT: Final = 26379
_OWN_LINES: Final = r"sentinel (myid|known-|.*-epoch)|port |unixsocket |dir "
"""The lines of a Sentinel's file that belong to that one process."""


class RedisDeployment(RedisSentinel):
    """A Redis group. The first Sentinel of each host has the default port."""

    def __init__(self, design: DesignSpec, name: str, hosts: Hosts) -> None:
        super().__init__(design, name, hosts)
        self.sentinels = dict(self.sentinels)
        for host in {*self.sentinels.values()}:
            for port, sentinel in enumerate(self._list_sentinels(host), _SENTINEL_PORT):
                self.ports[sentinel] = port
        self._known_to_clients = {*self.sentinels}

    @property
    def rules(self) -> Rules:
        """The instructions for Redis and Sentinel."""
        return {
            r"^redis-cli ": self._run_commands,
            r"^in redis\.conf": self._edit_redis,
            r"^in sentinel\.conf": self._edit_sentinel,
            r"^afterwards, Redis on \S+ is a replica": self._add_replica,
            r"^afterwards, a Sentinel on .* have forgotten": self._replace_sentinel,
            r"^afterwards, the Sentinels that \S+ asks for": self._update_clients,
            r"^afterwards, on \S+, .* must start at boot": self._supervise,
        }

    async def restart_servers(self) -> None:
        """Restart the Sentinels, the replicas and the master, which is back before a failover."""
        for name, host in self.sentinels.items():
            await restart(self.hosts, f"{name}@{host}")
        for host in reversed(self.servers):
            await restart(self.hosts, f"redis@{host}")
            await wait_until("the replicas", self.replicas_are_online)
        await wait_until("the Sentinels", self.sentinels_know_all)

    async def _look_up(self, host: str, sentinel: str) -> str:
        if sentinel not in self._known_to_clients:
            return ""
        return await super()._look_up(host, sentinel)

    async def _update_clients(self, instruction: Instruction) -> None:
        names = instruction.find(r"must include (.+?)(?:, and drop|$)")
        for name in names.split(", "):
            self._known_to_clients.update(self._list_sentinels(name.removeprefix("the new ")))

    async def _supervise(self, instruction: Instruction) -> None:
        """Give the new programs that a text names the restart delay of the others."""
        started, _, restarted = instruction.text.partition(" must start at boot")
        titles = started if restarted == ", and restart after a crash" else restarted

        for host in instruction.list_hosts(self.addresses):
            for title, program in self._list_supervised(host):
                if title in titles:
                    self.hosts.programs[program.process] = program

    def _list_supervised(self, host: str) -> Iterator[tuple[str, Program]]:
        """Yield the title of each program of a host, and that program with a supervisor."""
        for program in list(self.hosts.programs.values()):
            if program.process == f"redis@{host}":
                yield "Redis", program._replace(restart=self.redis.restart)
            elif program.host == host and program.name in self.sentinels:
                yield "Sentinel", program._replace(restart=self.sentinel.restart)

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
            for name in self._list_sentinels(host):
                file = WORK / host / f"{name}.conf"
                replace_options(file, instruction.lines, lambda line: tuple(line.split()[:3]))

    def _list_sentinels(self, host: str) -> list[str]:
        return [name for name, place in self.sentinels.items() if place == host]

    async def _add_replica(self, instruction: Instruction) -> None:
        """Start a replica with the file of another one, and wait until it is in sync."""
        (host,) = instruction.list_hosts(self.addresses)
        peer = self.servers[-1]
        text = (WORK / peer / "redis.conf").read_text(encoding="utf-8")
        text = text.replace(f"{WORK / peer}", f"{WORK / host}")
        command = f"redis-server {self.hosts.write(host, 'redis.conf', text)}"
        self.hosts.start(Program("redis", host, command, None))

        self.servers += (host,)
        await wait_until("the new replica", self.replicas_are_online)

    async def _replace_sentinel(self, instruction: Instruction) -> None:
        """Start a Sentinel with the options of another, and reset the others one at a time."""
        new_host = instruction.find(r"a Sentinel on (?:the new )?([\w-]+)")
        old_host = instruction.find(r"the Sentinel on (?:the old )?([\w-]+)")
        name = self._list_sentinels(old_host)[-1]

        async with stopped(self.hosts, f"{name}@{old_host}"):
            del self.sentinels[name]
            self._known_to_clients.discard(name)
            self.hosts.programs.pop(f"{name}@{old_host}", None)
            self.hosts.due_s.pop(f"{name}@{old_host}", None)

        peer, peer_host = next(iter(self.sentinels.items()))
        lines = (WORK / peer_host / f"{peer}.conf").read_text(encoding="utf-8").splitlines()
        self.ports[name] = _SENTINEL_PORT + len(self._list_sentinels(new_host))
        self.sentinels[name] = new_host

        lines = [line for line in lines if not re.match(_OWN_LINES, line)]
        lines += [f"port {self.ports[name]}", f"unixsocket {WORK / new_host / name}.sock", ""]
        file = self.hosts.write(new_host, f"{name}.conf", "\n".join(lines))
        command = f"redis-server {file} --sentinel"
        self.hosts.start(Program(name, new_host, command, None))

        for other, host in self.sentinels.items():
            if other != name:
                await ask(host, "SENTINEL", "RESET", self.name, program=other)
                await wait_until(f"the Sentinel {other}", partial(self._knows_all, other))

    async def _knows_all(self, sentinel: str) -> bool:
        known = f"slaves={len(self.servers) - 1},sentinels={len(self.sentinels)}"
        return known in await ask(self.sentinels[sentinel], "INFO", program=sentinel)
