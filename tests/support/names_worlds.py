"""Small worlds for service discovery: Consul, consul-template, dnsmasq and the resolver."""

import json
from collections.abc import Mapping, Sequence
from ipaddress import IPv4Interface
from types import SimpleNamespace
from typing import Literal

from sengu.models.base.hosts.host import Host
from sengu.models.base.hosts.infrastructure import ProcessTable
from sengu.models.consul.cluster import ConsulCluster
from sengu.models.consul.spec import CheckSpec, ConsulSpec, Era, HttpCheckSpec
from sengu.models.names.names import Names, build_names
from sengu.models.names.spec import NamesSpec
from sengu.sim.clock import from_seconds, to_seconds
from sengu.sim.distributions import Fixed
from sengu.sim.engine import Engine, Kernel
from sengu.sim.network import Network
from sengu.sim.state import Entity, state
from sengu.sim.trace import Record, Trace
from sengu.sim.watch import Watch
from tests.support.consul_worlds import VERSIONS

Health = Literal["passing", "warning", "critical", "hung"]
Role = Literal["master", "slave", "down", "hung"]
EXTERNAL = {"foo-db-master": "db01", "foo-db-slave": "db02"}


class FakeApplication(Entity):
    """A stand-in for an application whose health the test sets."""

    health: Health = state("passing")


class FakeRedis(Entity):
    """A stand-in for Redis whose role the test sets."""

    role: Role = state("slave")


class NamesWorld:
    """A Consul agent on each of ``hosts``, plus the hosts db01 and db02 without agents.

    The first ``servers`` agents are servers.

    ``services`` gives the hosts of each HTTP-checked service. ``redis`` gives the hosts that run
    Redis under the three-condition check; the first is the master. The hosts a, b, c... have the
    addresses 192.0.2.11, .12, .13... in one /24, unless ``addresses`` overrides them.
    """

    def __init__(
        self,
        hosts: Sequence[str] = "abc",
        services: Mapping[str, Sequence[str]] | None = None,
        *,
        servers: int = 3,
        redis: Sequence[str] = (),
        names: Mapping[str, object] | None = None,
        era: Era = "2015",
        engine: Engine = "fast",
        seed: int = 1,
        addresses: Mapping[str, str] | None = None,
        boot_s: float = 20.0,
        supervisor_s: float = 1.0,
        fsync_ns: int = 250_000,
    ) -> None:
        self.kernel = Kernel(engine=engine, seed=seed)
        self.trace = Trace()
        all_hosts = (*hosts, "db01", "db02")
        self.hosts = {name: Host(self.kernel, name, self.trace, fsync_ns) for name in all_hosts}
        self.network = Network(
            self.kernel, dict.fromkeys(all_hosts, "dc"), lambda *_: 250_000, lambda *_: Fixed(0.2)
        )
        design = SimpleNamespace(
            hosts={name: SimpleNamespace(boot=Fixed(boot_s)) for name in all_hosts}
        )
        self.table = ProcessTable(self.kernel, design, self.hosts)  # type: ignore[arg-type]
        agents = {host: self.table.make("consul", host, Fixed(supervisor_s)) for host in hosts}
        self.spec = ConsulSpec(
            version=VERSIONS[era], servers=tuple(hosts[:servers]), external_nodes=EXTERNAL
        )
        self.consul = ConsulCluster(self.kernel, self.trace, self.network, self.spec, agents)
        self.applications: dict[tuple[str, str], FakeApplication] = {}
        for service, service_hosts in (services or {}).items():
            for host in service_hosts:
                self._register(service, host)
        self.redis = {host: self._check_redis(host) for host in redis}
        if redis:
            self.redis[redis[0]].role = "master"
        for process in agents.values():
            process.start()
        self.consul.bootstrap()
        host_addresses = dict(addresses or {})
        for index, name in enumerate(hosts):
            host_addresses.setdefault(name, f"192.0.2.{11 + index}/24")
        self.names: Names = build_names(
            self.kernel,
            make_names_spec(hosts, names or {}),
            self.hosts,
            self.table,
            self.consul,
            lambda host: IPv4Interface(host_addresses[host]) if host in host_addresses else None,
        )
        self.kernel.settle()
        self.trace.records.clear()

    def _register(self, service: str, host: str) -> None:
        application = FakeApplication(self.kernel, f"app/{service}/{host}")
        self.applications[service, host] = application
        check = HttpCheckSpec(name=service, interval=from_seconds(10), latency=from_seconds(0.01))
        self.consul.register_http_check(host, service, (), check, lambda: application.health)

    def _check_redis(self, host: str) -> FakeRedis:
        redis = FakeRedis(self.kernel, f"redis/{host}")
        check = CheckSpec(name="redis")
        self.consul.register_check(host, "foo-redis", ("master",), check, lambda: redis.role)
        return redis

    def run(self, seconds: float) -> None:
        """Advance the simulation by ``seconds``."""
        self.kernel.run_until(self.kernel.now + from_seconds(seconds))

    def isolate(self, host: str, by: int = 1) -> None:
        """Drop everything to and from a host (``by=-1``: heal)."""
        for path in self.network.host_fault_paths(host):
            path.dropping += by

    def process(self, name: str):
        """Return a process by name (``dnsmasq@a``)."""
        return self.table.by_name[name]

    def in_file(self, host: str) -> set[str]:
        """Return all names in the hosts file of a host."""
        return {*names for _, names in self.names.files[host].lines}

    def events(self, event: str, entity: str = "") -> list[Record]:
        """Return the trace records of one event, in order."""
        return [
            record
            for record in self.trace.records
            if record.event == event and entity in record.entity
        ]

    def follow(self, read, label: str) -> list[tuple[float, object]]:
        """Return a list to which (seconds, reading) is appended whenever the reading changes."""
        history: list[tuple[float, object]] = [(0.0, read())]
        Watch(
            self.kernel,
            f"test/{label}",
            read,
            lambda new: history.append((to_seconds(self.kernel.now), new)),
            initial=read(),
        )
        return history


def make_names_spec(hosts: Sequence[str], overrides: Mapping[str, object]) -> NamesSpec:
    """Return a spec as if parsed from a file. By default, the programs have no supervisor.

    This matches the setup of the talk.
    """
    programs = {"dnsmasq": {"init": "bare"}, "consul-template": {"version": "0.10"}}
    blocks = {"hosts": list(hosts), **programs, **overrides}
    return NamesSpec.model_validate_json(json.dumps(blocks))
