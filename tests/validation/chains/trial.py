"""Run one trial on real servers, as PID 1 of its own namespaces so that nothing outlives it."""

import asyncio
import itertools
import json
import sys
import time
from collections.abc import Iterator
from contextlib import closing, suppress
from datetime import UTC, datetime
from pathlib import Path
from typing import Final, NamedTuple

from sengu.experiments.simulation.trials.trial import list_targets
from sengu.models.application.spec import StoreUseSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import to_seconds
from sengu.sim.streams import Streams
from tests.validation.chains.cluster import NO_ANSWER, Client, Cluster, ServerError
from tests.validation.chains.consul import ConsulNames
from tests.validation.chains.faults import Fault
from tests.validation.chains.hosts import Hosts
from tests.validation.chains.name_metrics import name_metrics
from tests.validation.chains.network import require_own_namespaces, run
from tests.validation.chains.outcomes import Chain
from tests.validation.chains.patroni import Patroni
from tests.validation.chains.redis_sentinel import RedisSentinel
from tests.validation.chains.resolver import Event, look_up, probe_name
from tests.validation.chains.truth import PROBE_S, Ack, Observations

# The script starts at a random time, so that faults occur at a random phase of each timer.
_MIN_REST_S: Final = 2.0
_RANDOM_REST_S: Final = 10.0
_PROBE_ANSWER_S: Final = 1.0
_BY_NAME: Final = ("system", "consul")


class Writer(NamedTuple):
    """An instance of an application: one connection, one write at a time."""

    name: str
    host: str
    use: StoreUseSpec


class LabTrial:
    """A chain on a new cluster; raises ValueError, before starting anything, if unsupported.

    ``name`` seeds the start times of the programs and the script.
    """

    def __init__(self, chain: Chain, name: str = "") -> None:
        design = chain.spec
        if len(design.stores) != 1 or not (design.redis or design.postgresql):
            raise ValueError("the lab runs one data store: Redis or PostgreSQL")
        if design.consul is not None and not design.redis:
            raise ValueError("the lab runs Consul only with Redis")
        (store,) = design.stores
        self.chain, self.hosts = chain, Hosts(design, Streams(0, 0).stream("lab", name))
        system = RedisSentinel if design.redis else Patroni
        self.cluster: Cluster = system(design, store, self.hosts)
        self.names = ConsulNames(design, store, self.hosts) if design.consul else None
        self.lookups = chain.lookups
        self.events: list[Event] = []
        self.writers = [*_find_writers(design, store)]
        if not self.writers:
            raise ValueError(f"no application writes to {store}")
        names = list_targets(design)
        self.faults = [
            Fault(command, names, self.hosts, self.cluster) for command in chain.order().faults
        ]
        targets = {fault.target.text for fault in self.faults}
        halted = {*fault.halted for fault in self.faults}
        for writer, host, _ in self.writers:
            if host in halted or f"{writer}@{host}" in targets:
                raise ValueError(f"the lab cannot stop the writer {writer} or its host")
        self.zero_s = 0.0
        self.acks: list[Ack] = []
        self.probes: dict[str, list[float]] = {server: [] for server in self.cluster.servers}
        self._numbers = itertools.count()

    async def run(self) -> dict[str, object]:
        """Set up the cluster, inject the faults, and return the observations."""
        self.hosts.network.build()
        versions = self.cluster.versions()
        async with asyncio.TaskGroup() as group:
            tasks = [group.create_task(self.hosts.supervise())]
            await self.cluster.set_up()
            if self.names is not None:
                versions |= self.names.versions()
                await self.names.set_up()
            rest_s = _MIN_REST_S + _RANDOM_REST_S * self.hosts.draws.uniform()
            self.zero_s, self.hosts.late_s = time.time() + rest_s, 0.0
            clients = [*map(self._write, self.writers)]
            clients += [
                observe(self.cluster, server, self.zero_s, times_s)
                for server, times_s in self.probes.items()
            ]
            clients += [
                probe_name(
                    self.hosts.network, host, name, self.names.port, self._now_s, self.events
                )
                for host, name in self.lookups.items()
                if self.names is not None
            ]
            tasks += map(group.create_task, clients)
            tasks += [group.create_task(fault.inject(self.zero_s)) for fault in self.faults]
            await asyncio.sleep(self.chain.until_s - self._now_s())
            late_s, observations = self.hosts.late_s, await self._collect_observations()
            for task in tasks:
                task.cancel()
        return {
            **self.chain._asdict(),
            **observations.outcome._asdict(),
            **name_metrics(self.events, self.lookups, self.cluster.servers[0], self.chain.until_s),
            "acked": len(observations.acks),
            "late_s": round(late_s, 2),
            "zero": datetime.fromtimestamp(self.zero_s, UTC).isoformat(),
            "addresses": self.hosts.network.addresses,
            "versions": versions,
            "accepting": observations.accepting,
            "gaps": observations.gaps,
            "first_and_last_lost": observations.lost[:1] + observations.lost[-1:],
            "events": self.events,
        }

    def _now_s(self) -> float:
        return round(time.time() - self.zero_s, 2)

    async def _collect_observations(self) -> Observations:
        until_s, stored = self.chain.until_s, {}
        acks = [ack for ack in self.acks if 0 <= ack.at_s <= until_s]
        probes = {server: [*times] for server, times in self.probes.items()}
        for server in self.cluster.servers:
            with suppress(ServerError, *NO_ANSWER):
                stored[server] = await self.cluster.numbers(server)
        writers = [writer.name for writer in self.writers]
        return Observations(until_s, writers, acks, probes, stored, await self.cluster.masters())

    async def _write(self, writer: Writer) -> None:
        """Write numbers, and reconnect after a timeout, a reset or a read-only error."""
        use = writer.use
        with self.hosts.write(writer.host, f"{writer.name}.log", "").open("a", 1) as log:
            while True:
                try:
                    client = await self._connect(writer)
                    print(datetime.now(UTC).isoformat(), "INFO connected", file=log)
                    with closing(client):
                        await self._write_to(client, writer)
                except (ServerError, *NO_ANSWER) as error:
                    reason = str(error) or "timed out"
                    print(datetime.now(UTC).isoformat(), "ERROR", reason, file=log)
                await asyncio.sleep(to_seconds(use.retry_interval))

    async def _connect(self, writer: Writer) -> Client:
        """Connect to the master. As in glibc clients, the timeout does not cover the lookup."""
        host, use, cluster = writer.host, writer.use, self.cluster
        if use.resolver in _BY_NAME and isinstance(cluster, RedisSentinel):
            connecting = cluster.connect_to(host, await look_up(host, self.lookups[host]))
        else:
            connecting = cluster.connect(host, use)
        return await asyncio.wait_for(connecting, to_seconds(use.connect_timeout))

    async def _write_to(self, client: Client, writer: Writer) -> None:
        use, due_s = writer.use, time.time()
        timeout_s = to_seconds(use.read_timeout) if use.read_timeout else None
        for number in self._numbers:
            try:
                async with asyncio.timeout(timeout_s):
                    server = self.hosts.network.hosts_at[await client.write(number)]
                self.acks.append(Ack(self._now_s(), number, writer.name, server))
            except ServerError as error:
                if error.read_only and use.leaves_on_read_only:
                    raise
            due_s = max(due_s + 1 / use.write_rate, time.time())
            await asyncio.sleep(due_s - time.time())


async def observe(cluster: Cluster, server: str, zero_s: float, times_s: list[float]) -> None:
    """Record when a server accepts a write. All servers are probed at the same times."""
    while True:
        await asyncio.sleep(PROBE_S - (time.time() - zero_s) % PROBE_S)
        with suppress(ServerError, *NO_ANSWER):
            async with asyncio.timeout(_PROBE_ANSWER_S):
                if await cluster.probe(server):
                    times_s.append(round(time.time() - zero_s, 2))


def _find_writers(design: DesignSpec, store: str) -> Iterator[Writer]:
    proxies = {*block.hosts for block in design.haproxy.values()}
    for group in design.applications.values():
        use = group.stores.get(store)
        if use is None or not use.write_rate:
            continue
        for name, host in group.instances.items():
            by_proxy = use.haproxy is not None and host in proxies
            by_name = (
                use.resolver in _BY_NAME and use.runtime == "libc" and design.consul is not None
            )
            if not (by_name or use.resolver == "sentinel" if design.redis else by_proxy):
                ways = "the Sentinels, glibc with Consul, or an HAProxy on its own host"
                raise ValueError(f"{name} must find the master through {ways}")
            yield Writer(name, host, use)


def main(out: Path) -> None:
    """Run the chain in ``out/chain.json``, and write ``truth.json`` and the logs beside it."""
    require_own_namespaces()
    design, faults, until_s = json.loads((out / "chain.json").read_text(encoding="utf-8"))
    trial = LabTrial(Chain(design, tuple(faults), until_s), out.name)
    run("mount -t tmpfs lab /run")
    try:
        truth = asyncio.run(trial.run())
    finally:
        trial.hosts.save_files(out)
    (out / "truth.json").write_text(json.dumps(truth) + "\n", encoding="utf-8")


if __name__ == "__main__":
    main(Path(sys.argv[1]))
