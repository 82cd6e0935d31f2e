"""A real Redis group with its Sentinels, configured from a design."""

import asyncio
import subprocess
from collections import Counter
from collections.abc import Mapping
from contextlib import closing, suppress
from typing import Any, Final

from sengu.models.application.spec import StoreUseSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import NS_PER_S
from tests.validation.chains.cluster import NO_ANSWER, Client, ServerError, wait_until
from tests.validation.chains.hosts import WORK, Hosts, Program

_PORT: Final = 6379
_FIRST_SENTINEL_PORT: Final = 26379
_NS_PER_MS: Final = 1_000_000
_LOOK_UP_S: Final = 0.15
_ANSWER_S: Final = 1.0


class RedisClient(Client):
    """A connection that speaks RESP 2."""

    async def ask(self, *words: object) -> Any:
        """Return the reply to a command; raises ServerError for an error reply."""
        parts = (f"${len(str(word))}\r\n{word}\r\n" for word in words)
        self.writer.write(f"*{len(words)}\r\n{''.join(parts)}".encode())
        return await self._reply()

    async def write(self, number: int) -> str:
        await self.ask("SET", f"k{number}", 1)
        return str(self.writer.get_extra_info("peername")[0])

    async def _reply(self) -> Any:
        line = (await self.reader.readuntil(b"\r\n")).decode()
        kind, rest = line[0], line[1:-2]
        if kind == "-":
            raise ServerError(rest, read_only=rest.startswith("READONLY"))
        if kind == "*":
            return [await self._reply() for _ in range(int(rest))]
        if kind == "$" and int(rest) >= 0:
            return (await self.reader.readexactly(int(rest) + 2))[:-2].decode()
        return rest


class RedisSentinel:
    """The design's Redis group and Sentinels; raises ValueError if it has none."""

    def __init__(self, design: DesignSpec, name: str, hosts: Hosts) -> None:
        if name not in design.sentinel:
            raise ValueError(f"the lab needs Sentinels for {name}")
        self.name, self.hosts, self.addresses = name, hosts, hosts.network.addresses
        self.redis, self.sentinel = design.redis[name], design.sentinel[name]
        self.servers: tuple[str, ...] = (self.redis.master, *self.redis.replicas)
        self.sentinels = self.sentinel.processes
        self.ports = {name: port for port, name in enumerate(self.sentinels, _FIRST_SENTINEL_PORT)}

    async def set_up(self) -> None:
        """Start the master, the replicas without the delay of a diskless sync, and Sentinel."""
        master, *replicas = self.servers

        async def set_sync_delay(delay_s: int) -> bool:
            reply = await ask(master, "CONFIG", "SET", "repl-diskless-sync-delay", delay_s)
            return bool(reply == "OK")

        self._start_redis(master)
        await wait_until("the master", lambda: set_sync_delay(0))
        for host in replicas:
            await self.hosts.pause(0.7)
            self._start_redis(host)
        await wait_until("the replicas", self.replicas_are_online)
        await set_sync_delay(self.redis.repl_diskless_sync_delay // NS_PER_S)
        for name in self.hosts.draws.shuffled([*self.sentinels]):
            self._start_sentinel(name)
            await self.hosts.pause(1.5)
        await wait_until("the Sentinels", self.sentinels_know_all)

    async def replicas_are_online(self) -> bool:
        """Return whether all replicas are in sync with the initial master."""
        info: str = await ask(self.servers[0], "INFO", "replication")
        return info.count("state=online") == len(self.servers) - 1

    async def sentinels_know_all(self) -> bool:
        """Return whether each Sentinel knows all replicas and all other Sentinels."""
        known = f"slaves={len(self.servers) - 1},sentinels={len(self.sentinels)}"
        infos = [await ask(host, "INFO", program=name) for name, host in self.sentinels.items()]
        return all(known in info for info in infos)

    def _start_redis(self, host: str) -> None:
        spec = self.redis.server_on(host)
        rules = " ".join(str(number) for rule in spec.save_rules for number in rule)
        options = {
            "appendonly": "yes" if spec.appendonly else "no",
            "appendfsync": spec.appendfsync,
            "save": rules or '""',
            "repl-timeout": spec.repl_timeout // NS_PER_S,
            "repl-diskless-sync": "yes" if spec.diskless else "no",
            "repl-diskless-sync-delay": spec.repl_diskless_sync_delay // NS_PER_S,
            "repl-backlog-size": spec.repl_backlog_size,
            "min-replicas-to-write": spec.min_replicas_to_write,
            "min-replicas-max-lag": spec.min_replicas_max_lag // NS_PER_S,
            "replica-priority": spec.replica_priority,
        }
        if host != self.redis.master:
            options["replicaof"] = f"{self.addresses[self.redis.master]} {_PORT}"
        command = f"redis-server {self._configure(host, 'redis', options)}"
        self.hosts.start(Program("redis", host, command, self.redis.restart))

    def _start_sentinel(self, name: str) -> None:
        spec, host = self.sentinel, self.sentinels[name]
        of_master = {
            "monitor": f"{self.addresses[self.redis.master]} {_PORT} {spec.quorum}",
            "down-after-milliseconds": spec.down_after_milliseconds // _NS_PER_MS,
            "failover-timeout": spec.failover_timeout // _NS_PER_MS,
            "parallel-syncs": spec.parallel_syncs,
        }
        if period_ns := spec.master_reboot_down_after_period:
            of_master["master-reboot-down-after-period"] = period_ns // _NS_PER_MS
        options = {f"sentinel {key} {self.name}": value for key, value in of_master.items()}
        file = self._configure(host, name, {"port": self.ports[name], **options})
        self.hosts.start(Program(name, host, f"redis-server {file} --sentinel", spec.restart))

    def _configure(self, host: str, program: str, options: Mapping[str, object]) -> str:
        common = {"protected-mode": "no", "unixsocket": WORK / host / f"{program}.sock"}
        text = "".join(f"{key} {value}\n" for key, value in {**common, **options}.items())
        return str(self.hosts.write(host, f"{program}.conf", text))

    async def connect(self, host: str, use: StoreUseSpec) -> Client:
        """Query all Sentinels at once, use the first that answers, and check the role."""
        answers = await asyncio.gather(*(self._look_up(host, name) for name in self.sentinels))
        if not any(answers):
            raise ConnectionRefusedError("no Sentinel answers")
        address = next(filter(None, answers))
        client = RedisClient(await self.hosts.network.connect(host, address, _PORT))
        try:
            if (await client.ask("ROLE"))[0] != "master":
                raise ServerError(f"{address} is not a master")
        except BaseException:
            client.close()
            raise
        return client

    async def connect_to(self, host: str, address: str) -> Client:
        """Connect from a host to the server at an address, whatever its role."""
        return RedisClient(await self.hosts.network.connect(host, address, _PORT))

    async def _look_up(self, host: str, sentinel: str) -> str:
        endpoint = self.addresses[self.sentinels[sentinel]], self.ports[sentinel]
        with suppress(*NO_ANSWER):
            async with asyncio.timeout(_LOOK_UP_S):
                with closing(
                    RedisClient(await self.hosts.network.connect(host, *endpoint))
                ) as client:
                    reply = await client.ask("SENTINEL", "get-master-addr-by-name", self.name)
                    return str(reply[0])
        return ""

    async def probe(self, server: str) -> bool:
        """Delete a missing key, which counts as a write but changes nothing."""
        return bool(await ask(server, "DEL", "nothing") == "0")

    async def numbers(self, server: str) -> set[int]:
        """Return the numbers in the server's keys."""
        return {int(key[1:]) for key in await ask(server, "KEYS", "k*")}

    async def masters(self) -> list[str]:
        """Return the master according to most running Sentinels."""
        named = Counter[str]()
        for name, host in self.sentinels.items():
            with suppress(*NO_ANSWER):
                words = "SENTINEL", "get-master-addr-by-name", self.name
                named[self.hosts.network.hosts_at[(await ask(host, *words, program=name))[0]]] += 1
        return [host for host, _ in named.most_common(1)]

    async def switch_over(self) -> None:
        """Send SENTINEL FAILOVER to the first Sentinel that answers."""
        for name, host in self.sentinels.items():
            with suppress(*NO_ANSWER):
                await ask(host, "SENTINEL", "FAILOVER", self.name, program=name)
                return

    def versions(self) -> dict[str, str]:
        """Return the version of redis-server, which also runs Sentinel."""
        return {"redis": subprocess.check_output(["redis-server", "-v"], text=True).split()[2][2:]}


async def ask(host: str, *words: object, program: str = "redis") -> Any:
    """Send a command to a program of a host over its Unix socket, and return the reply."""
    async with asyncio.timeout(_ANSWER_S):
        streams = await asyncio.open_unix_connection(WORK / host / f"{program}.sock")
        with closing(RedisClient(streams)) as client:
            return await client.ask(*words)
