"""A whole design file, and what it says of itself."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any, ClassVar

from pydantic import Field, model_validator

from sengu.models.application.block import ApplicationGroupSpec
from sengu.models.assembly.design.blocks import HostSpec, NetworkSpec
from sengu.models.assembly.design.checks import check_design
from sengu.models.assembly.design.provenance import ProvenanceSpec
from sengu.models.base.people.operator import OperatorSpec
from sengu.models.base.spec.base import Name, StrictModel
from sengu.models.base.spec.cache import cache_per_design
from sengu.models.base.system import PlacedProgram, System
from sengu.models.cloudnative_pg.spec import CloudNativePgSpec
from sengu.models.consul.spec import ConsulSpec
from sengu.models.endpoint.spec import EndpointSpec
from sengu.models.etcd.spec import EtcdSpec
from sengu.models.galera.spec import GaleraSpec
from sengu.models.group_replication.spec import GroupReplicationSpec
from sengu.models.haproxy.spec import HaproxySpec
from sengu.models.keepalived.spec import VrrpInstanceSpec
from sengu.models.kubernetes.spec import KubernetesSpec
from sengu.models.mysql.spec import MySqlSpec
from sengu.models.mysql_router.spec import MySqlRouterSpec
from sengu.models.mysqlfailover.spec import MonitorSpec
from sengu.models.names.spec import NamesSpec
from sengu.models.orchestrator.spec import OrchestratorSpec
from sengu.models.patroni.spec import PatroniSpec
from sengu.models.postgresql.spec import PostgresqlSpec
from sengu.models.proxysql.spec import ProxySqlSpec
from sengu.models.redis.spec import RedisGroupSpec
from sengu.models.redis_cluster.spec import RedisClusterSpec
from sengu.models.resolver.spec import HostsFileSpec
from sengu.models.script.blocks import AddressSpec, Scripts
from sengu.models.sentinel.spec import SentinelSpec
from sengu.models.vip_manager.spec import VipManagerSpec


class DesignSpec(StrictModel):
    """The whole file: machines, data stores, who watches them, and the applications that use them.

    Data stores and applications have different names, so that a name means one thing.
    """

    kind: ClassVar[str] = "design"
    other_names: ClassVar[Mapping[str, str]] = {
        "sentinels": "sentinel",
        "apps": "applications",
        "people": "operator",
        "mha": "MHA is not simulated; orchestrator comes nearest",
        "innodb-cluster": "group-replication",
        "mariadb": "write galera, or mysql for a master with slaves",
        "pxc": "galera",
        "percona-xtradb-cluster": "galera",
        "postgres": "postgresql",
        "valkey": "Valkey is not simulated; redis comes nearest",
    }
    unknown_key_hint: ClassVar[str] = (
        "the supported systems are redis, sentinel, redis-cluster, mysql, mysqlfailover, "
        "orchestrator, group-replication, galera, postgresql, patroni, cloudnative-pg, etcd, "
        "kubernetes, consul, haproxy, mysql-router, proxysql, keepalived, endpoint and vip-manager"
    )
    title: str
    """One line; `sengu list` shows it."""
    description: str = ""
    """What a reader should know about the design."""
    provenance: ProvenanceSpec | None = None
    """What was read and what was guessed, if the design was drafted from configuration files."""
    hosts: dict[Name, HostSpec] = Field(min_length=1, examples=[{"a": "east", "b": "west"}])
    """The machines."""
    network: NetworkSpec
    """The paths between the hosts."""
    redis: dict[Name, RedisGroupSpec] = Field(default={})
    """Data stores in Redis, each a master and its replicas."""
    sentinel: dict[Name, SentinelSpec] = Field(default={})
    """The Redis Sentinels that watch a store, under the name of that store."""
    redis_cluster: dict[Name, RedisClusterSpec] = Field(default={})
    """Data stores in shards, each a Redis master and its replicas, which watch each other."""
    mysql: dict[Name, MySqlSpec] = Field(default={})
    """Data stores in MySQL, each a master and its slaves."""
    mysqlfailover: dict[Name, MonitorSpec] = Field(default={})
    """Monitors that replace a failed MySQL master."""
    orchestrator: dict[Name, OrchestratorSpec] = Field(default={})
    """The Orchestrators that replace a failed MySQL source, under the name of that store."""
    group_replication: dict[Name, GroupReplicationSpec] = Field(default={})
    """Data stores in MySQL 8, each a group that chooses its primary, as an InnoDB Cluster."""
    galera: dict[Name, GaleraSpec] = Field(default={})
    """Data stores in MariaDB or MySQL, each a Galera cluster in which all nodes take writes."""
    postgresql: dict[Name, PostgresqlSpec] = Field(default={})
    """Data stores in PostgreSQL, each a primary and its replicas."""
    patroni: dict[Name, PatroniSpec] = Field(default={})
    """The Patronis that run a PostgreSQL store, under the name of that store; needs `etcd`,
    `kubernetes` or `consul`."""
    cloudnative_pg: dict[Name, CloudNativePgSpec] = Field(default={})
    """The clusters of the operator CloudNativePG, under the name of their PostgreSQL store; needs
    `kubernetes`."""
    etcd: EtcdSpec | None = None
    """One etcd cluster, in which Patroni keeps who leads."""
    kubernetes: KubernetesSpec | None = None
    """One Kubernetes cluster, in whose API Patroni or CloudNativePG keeps who leads."""
    consul: ConsulSpec | None = None
    """One Consul cluster, with an agent on every host."""
    names: NamesSpec | None = None
    """How names get from Consul to the programs; needs `consul`."""
    hosts_file: HostsFileSpec | None = None
    """Hand-written lines of `/etc/hosts`."""
    haproxy: dict[Name, HaproxySpec] = Field(default={})
    """HAProxy between the applications and what they use."""
    mysql_router: dict[Name, MySqlRouterSpec] = Field(default={})
    """MySQL Router between the applications and a group, under the name of that group."""
    proxysql: dict[Name, ProxySqlSpec] = Field(default={})
    """ProxySQL between the applications and MySQL or Galera, under the name of that store."""
    keepalived: dict[Name, VrrpInstanceSpec] = Field(default={})
    """Addresses that keepalived moves between hosts."""
    endpoint: dict[Name, EndpointSpec] = Field(default={})
    """The address of a data store that others keep, under the name of that store: a name in DNS, a
    Service of Kubernetes, or that of a managed database."""
    vip_manager: dict[Name, VipManagerSpec] = Field(default={})
    """Addresses that vip-manager keeps with the leader of a Patroni cluster."""
    applications: dict[Name, ApplicationGroupSpec] = Field(
        min_length=1, examples=[{"web": ["a", "b"]}]
    )
    """What the users use: an outage is an outage of these."""
    address: dict[Name, AddressSpec] = Field(default={})
    """Addresses that scripts of your own move."""
    scripts: Scripts = Field(default={})
    """Programs of your own. Their code is given with `--script`."""
    operator: OperatorSpec | None = None
    """What operators do by hand; without it, they are called when users are down."""

    @property
    def assumed_hosts(self) -> frozenset[str]:
        """The hosts that no configuration file names; none unless the design was drafted."""
        return frozenset(self.provenance.assumed_hosts if self.provenance else ()) & {*self.hosts}

    @property
    def swapped(self) -> tuple[str, ...]:
        """The data stores whose master and replica operators swap at planned dates."""
        planned = self.operator.swaps if self.operator is not None else None
        return planned.stores if planned is not None else ()

    @property
    def sites(self) -> tuple[str, ...]:
        """The sites in use, sorted."""
        return tuple(sorted({host.site for host in self.hosts.values()}))

    @property
    def stores(self) -> tuple[str, ...]:
        """The names of the data stores."""
        return self.groups_of(lambda system: system.stores_data)

    def parts_of(self, name: str) -> tuple[str, ...]:
        """Return the data stores that applications use by this name: one, or all its shards."""
        blocks = (one for _, of, one in self.blocks() if of == name and hasattr(one, "in_shards"))
        return next((tuple(one.in_shards(name)) for one in blocks), (name,))

    @property
    def used_stores(self) -> tuple[str, ...]:
        """The names of the data stores as applications use them: a cluster as one."""
        shards = {one for name in self.redis_cluster for one in self.parts_of(name)}
        return (*(one for one in self.stores if one not in shards), *self.redis_cluster)

    def stores_in(self, block: str) -> list[str]:
        """Return the data stores of a block."""
        return [store for name in sorted(getattr(self, block)) for store in self.parts_of(name)]

    @property
    def names_hosts(self) -> tuple[str, ...]:
        """The hosts with consul-template and dnsmasq, sorted."""
        programs = () if self.names is None else self.names.programs("names", self.hosts)
        return tuple(sorted({program.host for program in programs}))

    @property
    def stated(self) -> tuple[str, ...]:
        """The times that it states of what is not simulated, in words."""
        told = (one.in_words(name) for name, one in self.endpoint.items())
        return tuple(one for one in told if one)

    def programs(self) -> Iterator[PlacedProgram]:
        """Yield each program with its host, block by block; its place is its path in the file."""
        return iter(_programs_of(self))

    def blocks(self) -> Iterator[tuple[tuple[str | int, ...], str, Any]]:
        """Return the path to each block in the file, its name if it has one, and the block."""
        for key in type(self).model_fields:
            block = getattr(self, key)
            if isinstance(block, dict):
                yield from (((key, name), name, one) for name, one in block.items())
            else:
                yield (key,), "", block

    def hosts_of(self, block: object, name: str) -> Iterable[str]:
        """Return where a block may run: on all hosts, or on those of the group that it serves."""
        groups = (getattr(self, key).get(name) for key in getattr(block, "runs_beside", ()))
        group = next((one for one in groups if one is not None), None)
        return self.hosts if group is None else group.hosts

    def groups_of(self, wanted: Callable[[System], object]) -> tuple[str, ...]:
        """Return the names of the groups whose servers are of a wanted system, as in the file."""
        return tuple(dict.fromkeys(one.group for one in self.programs() if wanted(one.system)))

    def processes_of(self, *systems: System) -> tuple[str, ...]:
        """Return the processes of some systems, such as ``redis@a01``, sorted."""
        found = (one for one in self.programs() if one.system in systems)
        return tuple(sorted(f"{one.process}@{one.host}" for one in found))

    def has_hosts_entry(self, name: str) -> bool:
        """Return whether the hand-written hosts file has a line for this name."""
        return self.hosts_file is not None and name in self.hosts_file.entries

    def service_of(self, name: str) -> str | None:
        """Return the Consul service under which a store or application is registered, if any."""
        services = self.consul.services if self.consul is not None else {}
        return next((service for service, spec in services.items() if spec.of == name), None)

    @model_validator(mode="after")
    def _fits_together(self) -> DesignSpec:
        check_design(self)
        return self


@cache_per_design
def _programs_of(design: DesignSpec) -> tuple[PlacedProgram, ...]:
    found = []
    for above, group, block in design.blocks():
        if hasattr(block, "programs"):
            name = group or str(above[0])
            for program in block.programs(name, design.hosts_of(block, name)):
                own = program.group or group
                found.append(program._replace(place=(*above, *program.place), group=own))
    for name in design.proxysql.keys() & design.galera.keys():  # the proxy chooses the writer
        writer = design.proxysql[name].writer_order(design.galera[name].members)[0]
        found = [
            program._replace(copies="" if program.host == writer else writer)
            if program.place[:3] == ("galera", name, "members")
            else program
            for program in found
        ]
    return tuple(found)
