"""The schema of a design file, with queries about its contents."""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any, ClassVar, Final

from pydantic import Field, model_validator

from sengu.models.application.block import ApplicationGroupSpec
from sengu.models.assembly.design.blocks import HostSpec, NetworkSpec
from sengu.models.assembly.design.checks import check_design
from sengu.models.assembly.design.constraints import ConstraintsSpec
from sengu.models.assembly.design.priorities import PrioritiesSpec
from sengu.models.assembly.design.provenance import ProvenanceSpec
from sengu.models.base.people.operator import OperatorSpec
from sengu.models.base.spec.base import Name, StrictModel
from sengu.models.base.spec.cache import cache_per_design
from sengu.models.base.system import PlacedProgram, System, qualified_name
from sengu.models.cloudnative_pg.spec import CloudNativePgSpec
from sengu.models.consul.spec import TEMPLATE_HINT, ConsulSpec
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

DESCRIPTIVE: Final = frozenset({"title", "description", "provenance", "constraints", "priorities"})
"""The keys of a design that no simulation reads."""


class DesignSpec(StrictModel):  # noqa: PLW1641 - its tables are not hashable
    """A design: hosts, data stores, failover software, and the applications that use them.

    Data stores and applications must have different names.
    """

    kind: ClassVar[str] = "design"
    other_names: ClassVar[Mapping[str, str]] = {
        "sentinels": "sentinel",
        "apps": "applications",
        "people": "operator",
        "mha": "MHA is not simulated; the closest is orchestrator",
        "innodb-cluster": "group-replication",
        "mariadb": "use galera, or mysql for a master with replicas",
        "pxc": "galera",
        "percona-xtradb-cluster": "galera",
        "postgres": "postgresql",
        "consul-template": TEMPLATE_HINT,
        "dnsmasq": "it belongs in names",
        "valkey": "Valkey is not simulated; the closest is redis",
    }
    unknown_key_hint: ClassVar[str] = (
        "the supported systems are redis, sentinel, redis-cluster, mysql, mysqlfailover, "
        "orchestrator, group-replication, galera, postgresql, patroni, cloudnative-pg, etcd, "
        "kubernetes, consul, haproxy, mysql-router, proxysql, keepalived, endpoint and vip-manager"
    )
    title: str
    """A one-line title, shown by `sengu list`."""
    description: str = ""
    """Free-form notes on the design."""
    provenance: ProvenanceSpec | None = None
    """A record of what was read and what was guessed, if the design was drafted from configuration
    files.
    """
    hosts: dict[Name, HostSpec] = Field(min_length=1, examples=[{"a": "east", "b": "west"}])
    """The physical or virtual machines, by name."""
    network: NetworkSpec
    """The links between the hosts."""
    redis: dict[Name, RedisGroupSpec] = Field(default={})
    """Redis data stores, each with a master and its replicas."""
    sentinel: dict[Name, SentinelSpec] = Field(default={})
    """The Redis Sentinels that monitor a store, keyed by the name of that store."""
    redis_cluster: dict[Name, RedisClusterSpec] = Field(default={})
    """Redis Cluster data stores. Each shard has a master and its replicas."""
    mysql: dict[Name, MySqlSpec] = Field(default={})
    """MySQL data stores, each with a master and its replicas."""
    mysqlfailover: dict[Name, MonitorSpec] = Field(default={})
    """Monitors that replace a failed MySQL master."""
    orchestrator: dict[Name, OrchestratorSpec] = Field(default={})
    """The Orchestrator instances that replace a failed MySQL source, keyed by store name."""
    group_replication: dict[Name, GroupReplicationSpec] = Field(default={})
    """MySQL 8 Group Replication (InnoDB Cluster) data stores, which elect their own primary."""
    galera: dict[Name, GaleraSpec] = Field(default={})
    """Galera clusters of MariaDB or MySQL, in which every node accepts writes."""
    postgresql: dict[Name, PostgresqlSpec] = Field(default={})
    """PostgreSQL data stores, each with a primary and its replicas."""
    patroni: dict[Name, PatroniSpec] = Field(default={})
    """The Patroni clusters, keyed by the name of the PostgreSQL store that each one manages. They
    need an `etcd`, `kubernetes` or `consul` block.
    """
    cloudnative_pg: dict[Name, CloudNativePgSpec] = Field(default={})
    """The CloudNativePG clusters, keyed by the name of their PostgreSQL store. They need a
    `kubernetes` block.
    """
    etcd: EtcdSpec | None = None
    """The etcd cluster, which stores Patroni's leader key."""
    kubernetes: KubernetesSpec | None = None
    """The Kubernetes cluster, whose API server stores the leader for Patroni or CloudNativePG."""
    consul: ConsulSpec | None = None
    """The Consul cluster, with an agent on every host."""
    names: NamesSpec | None = None
    """The dnsmasq and consul-template processes that make Consul's names resolvable on the hosts.
    They need a `consul` block. A client with `resolver: consul-template` implies both.
    """
    hosts_file: HostsFileSpec | None = None
    """Hand-written entries in `/etc/hosts`."""
    haproxy: dict[Name, HaproxySpec] = Field(default={})
    """The HAProxy load balancers between the applications and their dependencies."""
    mysql_router: dict[Name, MySqlRouterSpec] = Field(default={})
    """The MySQL Routers in front of a Group Replication store, keyed by the name of that store."""
    proxysql: dict[Name, ProxySqlSpec] = Field(default={})
    """The ProxySQL proxies between the applications and a MySQL or Galera store, keyed by the name
    of that store.
    """
    keepalived: dict[Name, VrrpInstanceSpec] = Field(default={})
    """Virtual IPs that keepalived moves between hosts."""
    endpoint: dict[Name, EndpointSpec] = Field(default={})
    """The managed address of a data store, keyed by the name of that store: a DNS name, a
    Kubernetes Service, or the endpoint of a managed database.
    """
    vip_manager: dict[Name, VipManagerSpec] = Field(default={})
    """Virtual IPs that vip-manager assigns to the leader of a Patroni cluster."""
    applications: dict[Name, ApplicationGroupSpec] = Field(
        min_length=1, examples=[{"web": ["a", "b"]}]
    )
    """The applications that users depend on. Downtime is measured by their failed requests."""
    address: dict[Name, AddressSpec] = Field(default={})
    """Virtual IPs that your own scripts move."""
    scripts: Scripts = Field(default={})
    """Your own programs. Pass their code with `--script`."""
    operator: OperatorSpec | None = None
    """The manual actions of operators. Without this block, an operator is still paged during an
    outage.
    """
    constraints: ConstraintsSpec | None = None
    """What the recommended changes may buy, and what they must leave as it is."""
    priorities: PrioritiesSpec | None = None
    """How much each harm matters to the advice, and to the choice between designs."""

    def __eq__(self, other: object) -> bool:
        """Return whether two designs are equal. The order of keys counts only in `line_order`."""
        if not isinstance(other, DesignSpec):
            return NotImplemented
        return super().__eq__(other) and self.line_order == other.line_order

    @property
    def assumed_hosts(self) -> frozenset[str]:
        """The hosts of a drafted design that are not mentioned in any configuration file."""
        return frozenset(self.provenance.assumed_hosts if self.provenance else ()) & {*self.hosts}

    @property
    def swapped_stores(self) -> tuple[str, ...]:
        """The data stores whose master and replica are swapped on a schedule."""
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
        """Return the data stores that a name refers to: the store itself, or a cluster's shards."""
        cluster = self.redis_cluster.get(name)
        return (name,) if cluster is None else tuple(cluster.shard_specs(name))

    @property
    def used_stores(self) -> tuple[str, ...]:
        """The store names that applications can use. A Redis Cluster has a single name."""
        shards = {*self.parts_of(name) for name in self.redis_cluster}
        return (*(store for store in self.stores if store not in shards), *self.redis_cluster)

    @property
    def used_store_of(self) -> dict[str, str]:
        """The name in `used_stores` of each data store: its own, or that of its cluster."""
        return {part: name for name in self.used_stores for part in self.parts_of(name)}

    def stores_in(self, block: str) -> list[str]:
        """Return the names of the data stores that a block defines."""
        return [*self.parts_of(name) for name in sorted(getattr(self, block))]

    @property
    def generates_hosts_file(self) -> bool:
        """Whether consul-template runs."""
        return self.names is not None and self.names.consul_template is not None

    @property
    def has_shuffled_lines(self) -> bool:
        """Whether each host has its own random order of the lines in its hosts file."""
        return self.names is not None and self.names.order == "shuffled"

    @property
    def hosts_by_service(self) -> dict[str, list[str]]:
        """The hosts of each Consul service of an application, in the order of the file."""
        services = self.consul.services if self.consul is not None else {}
        return {
            name: [*self.applications[service.of].instances.values()]
            for name, service in services.items()
            if service.of in self.applications
        }

    @property
    def line_order(self) -> dict[str, list[str]]:
        """`hosts_by_service` if hosts files follow its order; otherwise empty."""
        is_as_listed = self.names is not None and self.names.order == "as-listed"
        return self.hosts_by_service if is_as_listed else {}

    @property
    def names_hosts(self) -> tuple[str, ...]:
        """The hosts with dnsmasq and any consul-template, sorted."""
        programs = () if self.names is None else self.names.programs("names", self.hosts)
        return tuple(sorted({program.host for program in programs}))

    @property
    def fixed_failover_notes(self) -> tuple[str, ...]:
        """Descriptions of the failover times that are design inputs rather than simulated."""
        descriptions = (
            endpoint.describe_failover_time(name) for name, endpoint in self.endpoint.items()
        )
        return tuple(text for text in descriptions if text)

    def programs(self) -> Iterator[PlacedProgram]:
        """Yield each program with its host and its path in the file, block by block."""
        return iter(_list_programs(self))

    def blocks(self) -> Iterator[tuple[tuple[str | int, ...], str, Any]]:
        """Yield each block as (path in the file, name or empty string, spec)."""
        for key in type(self).model_fields:
            block = getattr(self, key)
            if isinstance(block, dict):
                yield from (((key, name), name, entry) for name, entry in block.items())
            else:
                yield (key,), "", block

    def hosts_of(self, block: object, name: str) -> Iterable[str]:
        """Return the hosts on which a block may run.

        These are the hosts of the group that the block serves, or all hosts if it serves no group.
        """
        groups = (getattr(self, key).get(name) for key in getattr(block, "host_blocks", ()))
        group = next((candidate for candidate in groups if candidate is not None), None)
        return self.hosts if group is None else group.hosts

    def groups_of(self, predicate: Callable[[System], object]) -> tuple[str, ...]:
        """Return the groups whose system satisfies ``predicate``, in the order of the file."""
        return tuple(
            dict.fromkeys(program.group for program in self.programs() if predicate(program.system))
        )

    def processes_of(self, *systems: System) -> tuple[str, ...]:
        """Return the sorted processes of the given systems, such as ``redis@a01``."""
        programs = (program for program in self.programs() if program.system in systems)
        return tuple(sorted(f"{program.process}@{program.host}" for program in programs))

    def has_hosts_entry(self, name: str) -> bool:
        """Return whether the hand-written hosts file has a line for this name."""
        return self.hosts_file is not None and name in self.hosts_file.entries

    def service_of(self, name: str) -> str | None:
        """Return the Consul service under which a store or application is registered, if any."""
        services = self.consul.services if self.consul is not None else {}
        return next((service for service, spec in services.items() if spec.of == name), None)

    def lookup_name(self, target: str, resolver: str, lookup: str | None) -> str:
        """Return the name under which a store or an application is looked up."""
        if lookup is not None:
            return lookup
        if resolver == "system" and self.has_hosts_entry(target):
            return target
        service = self.service_of(target)
        assert service is not None and self.consul is not None
        return self.consul.format_dns_name(service)

    @model_validator(mode="after")
    def _validate_consistency(self) -> DesignSpec:
        check_design(self)
        return self


@cache_per_design
def _list_programs(design: DesignSpec) -> tuple[PlacedProgram, ...]:
    programs = []
    for path, group, block in design.blocks():
        if hasattr(block, "programs"):
            name = group or str(path[0])
            for program in block.programs(name, design.hosts_of(block, name)):
                owner = program.group or group
                programs.append(program._replace(place=(*path, *program.place), group=owner))
    for name in design.proxysql.keys() & design.galera.keys():  # the proxy chooses the writer
        writer = design.proxysql[name].writer_order(design.galera[name].members)[0]
        programs = [
            program._replace(copies="" if program.host == writer else writer)
            if program.place[:3] == ("galera", name, "members")
            else program
            for program in programs
        ]
    names = Counter((program.process, program.host) for program in programs)
    return tuple(
        program._replace(process=qualified_name(program.process, program.group))
        if program.system.shares_hosts and names[program.process, program.host] > 1
        else program
        for program in programs
    )
