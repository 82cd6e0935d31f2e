"""Consul options, under Consul's own names.

The era ``2015`` is Consul 0.5.2 with the memberlist, serf and raft that it pins; ``new`` is 1.19.2.
Values that follow from the version are properties, not options. Sources: ``command/agent/check.go``
(0.5.2), ``agent/checks/check.go`` (1.19.2), and ``DefaultLANConfig`` in memberlist's ``config.go``.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Annotated, ClassVar, Final, Literal, get_args

from pydantic import BeforeValidator, Field, model_validator

from sengu.models.base.spec.base import (
    RELEASE_SCHEMA,
    Duration,
    FieldError,
    Name,
    PositiveDuration,
    StartAtBoot,
    StrictModel,
    SupervisorDelay,
    YesNo,
)
from sengu.models.base.spec.blocks import Place, listed
from sengu.models.base.spec.releases import Releases
from sengu.models.base.system import PlacedProgram
from sengu.models.consul.system import CONSUL
from sengu.sim.clock import from_seconds

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

DEFAULT_VERSION: Final = "1.22.7"
"""The newest release that the model was compared with."""

RELEASES: Final = Releases("Consul", {}, oldest="0.5.2", newest=DEFAULT_VERSION)

# Version boundaries, from the tags of hashicorp/consul. 0.7.0 introduced ``raft_multiplier``, stale
# DNS reads, the 7 s hold of RPCs, script timeouts, Lifeguard and ``leave_on_terminate`` on clients.
_NEW_ERA: Final = RELEASES.since("0.7.0")
_TEN_YEARS_MAX_STALE: Final = RELEASES.since("0.7.1")
SMOOTH_SUSPICION: Final = RELEASES.since("0.7.2")
AUTOPILOT: Final = RELEASES.since("0.8.0")
_SUSPICION_MULT_4: Final = RELEASES.since("0.9.0")
# Consul's changelog: "Avoid returning empty data on startup of a non-leader server" (pull request
# 4554).
STALE_READS_NEED_CONTACT: Final = RELEASES.since("1.2.3")
# In earlier versions, autopilot started and stopped with the leadership (consul pull request
# 12617).
AUTOPILOT_ON_FOLLOWERS: Final = RELEASES.since("1.12.0")
# Raft 1.7.0, whose pre-vote is on by default (consul pull request 21758).
_PRE_VOTE: Final = RELEASES.since("1.20.2")
# The first release that has each option, from Consul's changelog.
FIRST_RELEASE: Final = {
    "deregister_critical_service_after": "0.7.0",
    "min_ttl": "1.3.0",
    "success_before_passing": "1.7.0",
    "failures_before_critical": "1.7.0",
    "failures_before_warning": "1.11.0",
    "raft_prevote_disabled": "1.20.2",
}

TEMPLATE_HINT: Final = (
    "for a generated hosts file, give clients 'resolver: consul-template'; its options belong in "
    "names.consul-template"
)
_INTERVAL_HINT: Final = (
    "a service has check: {interval: 30s} for Redis, or http-check for an application"
)
_MYSQL_SERVICE_HINT: Final = (
    "remove this service, and give clients the resolver consul-template "
    "or consul: the failover's hooks then publish MySQL's master"
)

HookScript = Literal["deregister-master-db.sh", "register-master-db.sh"]
DEREGISTER_SCRIPT, REGISTER_SCRIPT = get_args(HookScript)

Era = Literal["2015", "new"]
Status = Literal["passing", "warning", "critical"]
Script = Literal["three-conditions", "role-only", "yield", "ping", "replica-only"]

_STATUS_BY_EXIT_CODE: Final[Mapping[int, Status]] = {0: "passing", 1: "warning"}

# The default timeout of a script check, in all versions.
_SCRIPT_TIMEOUT_NS = from_seconds(30)
# The default timeout of an HTTP check.
_HTTP_TIMEOUT_NS = from_seconds(10)


def _is_changed(block: StrictModel, name: str) -> bool:
    """Return whether the block has this option, with a value other than its default."""
    field = type(block).model_fields.get(name)
    return field is not None and getattr(block, name) != field.default


class HooksSpec(StrictModel):
    """The Consul nodes that the mysqlfailover hooks deregister and register.

    `deregister-master-db.sh` removes the master's node from the catalogue, and
    `register-master-db.sh` registers it again with the new master's address. The scripts and names
    are from slides 69 and 70 of the talk.
    """

    kind: ClassVar[str] = "hooks"
    master_name: Name = "foo-db-master"
    """The master's node."""
    slave_name: Name = "foo-db-slave"
    """The replica's node, which a failover removes."""
    typo: YesNo = False
    """Reproduce a typo from the [case study](../../talk.md) (slide 70): the script registers the
    node under a name with a stray brace.
    """


class AnyCheckSpec(StrictModel):
    """Options common to all checks."""

    tunable: ClassVar[Mapping[str, tuple[str, str]]] = {
        "interval": ("1s", "1min"),
    }
    name: Name
    """The name of the check."""
    id: Name | None = None
    """The check's ID, unique on each host. Default: `name`"""
    interval: PositiveDuration = from_seconds(30)
    """Time from the end of one run to the start of the next; at least 1 s. The default is from
    slide 50 of the talk.
    """
    timeout: PositiveDuration | None = None
    """The timeout of a run."""
    status: Status = "critical"
    """The status before the first run."""
    failures_before_critical: int = Field(default=0, ge=0)
    """The consecutive failures after which the check becomes critical; 0 is the same as 1. A script
    that times out is critical at once. Needs Consul 1.7.
    """
    failures_before_warning: int | None = Field(default=None, ge=0)
    """The consecutive failures after which the check becomes a warning; 0 is the same as 1. With
    `dns-config.only-passing`, this removes the instance from DNS. Needs Consul 1.11.
    Default: `failures-before-critical`
    """
    success_before_passing: int = Field(default=0, ge=0)
    """The consecutive successes after which the check passes again; 0 is the same as 1. Needs
    Consul 1.7.
    """
    deregister_critical_service_after: Duration = 0
    """Deregister an instance that has been critical for this long, but at least 1 min; `0s` means
    never. It returns only when its agent is reloaded or restarted. Needs Consul 0.7.
    """

    @model_validator(mode="after")
    def _order_thresholds(self) -> AnyCheckSpec:
        """Refuse what ``CheckType.Validate`` in ``agent/structs/check_type.go`` refuses."""
        warns_after = self.failures_before_warning or 0
        if warns_after > self.failures_before_critical:
            message = "Consul refuses a value above failures-before-critical"
            raise FieldError(("failures_before_warning",), message)
        return self

    @property
    def check_id(self) -> str:
        """The ID under which the agent registers it."""
        return self.id or self.name

    @property
    def interval_ns(self) -> int:
        """The interval, which Consul silently raises to at least 1 s (``MinInterval``)."""
        return max(self.interval, from_seconds(1))


class CheckSpec(AnyCheckSpec):
    """A script check that tests whether the local Redis is the master."""

    kind: ClassVar[str] = "check"
    timeout: PositiveDuration | None = None
    """The script's timeout; ignored before Consul 0.7. Default: `30s`"""
    script: Script = "three-conditions"
    """When the check passes. `role-only`: Redis is a master. `three-conditions` (the talk's
    script): in addition, Consul lists at most one master. `yield`: in addition, Consul lists no
    other host. `ping`: Redis answers, so replicas pass too. `replica-only`: Redis is a replica.
    """
    script_run_time: Duration = from_seconds(0.1)
    """Run time of the script after its DNS lookup and role check; typically 0.05 to 0.2 s."""
    exit_code: int = Field(default=2, ge=1, le=255)
    """The exit code of the script when it fails. `1` is only a warning, which stays in DNS unless
    `dns-config.only-passing` is set. Any other code is critical.
    """
    down_exit_code: int | None = Field(default=None, ge=0, le=255)
    """The exit code of the script while Redis refuses connections; `0` passes.
    Default: `exit-code`
    """

    @property
    def failure_status(self) -> Status:
        """The result of a script that fails on a running Redis."""
        return _STATUS_BY_EXIT_CODE.get(self.exit_code, "critical")

    @property
    def down_status(self) -> Status:
        """The result of the script while Redis refuses connections."""
        if self.down_exit_code is None:
            return self.failure_status
        return _STATUS_BY_EXIT_CODE.get(self.down_exit_code, "critical")

    @property
    def passes_on_replicas(self) -> bool:
        """Whether a replica passes the check."""
        return self.script in ("ping", "replica-only")

    def timeout_ns(self, era: Era) -> int:
        """Return the timeout of a run. Before Consul 0.7, ``timeout`` is ignored for scripts."""
        if era == "2015" or self.timeout is None:
            return _SCRIPT_TIMEOUT_NS
        return self.timeout

    @property
    def run_time_ns(self) -> int:
        """The duration of a run that does not hang."""
        return self.script_run_time


class HttpCheckSpec(AnyCheckSpec):
    """An HTTP check that the Consul agent runs against an application on the same host.

    The check is `critical` while nothing is listening. It times out while the application is paused
    or its load exceeds `capacity`.
    """

    kind: ClassVar[str] = "http-check"
    timeout: PositiveDuration | None = None
    """The request timeout; before Consul 0.7, at most `interval`. Default: `10s`"""
    latency: Duration
    """The response time of a healthy application."""

    def timeout_ns(self, era: Era) -> int:
        """Return the request timeout: ``timeout``, or 10 s.

        Before 0.7, Consul ignores a timeout that is not below the interval, and never waits longer
        than the interval.
        """
        if era == "new":
            return self.timeout or _HTTP_TIMEOUT_NS
        if self.timeout is not None and self.timeout < self.interval_ns:
            return self.timeout
        return min(_HTTP_TIMEOUT_NS, self.interval_ns)

    @property
    def run_time_ns(self) -> int:
        """The duration of a run that does not hang."""
        return self.latency


class GossipSpec(StrictModel):
    """Failure detection between agents: memberlist's LAN settings."""

    kind: ClassVar[str] = "gossip"
    probe_interval: PositiveDuration = from_seconds(1)
    """Time between two probes of an agent."""
    suspicion_mult: int | None = Field(default=None, ge=1)
    """Scales how long an unresponsive agent is suspected before it is declared failed.
    With up to nine agents, the suspicion lasts this many seconds. Default: `5` before 0.9, else `4`
    """


class SoaSpec(StrictModel):
    """The SOA record that Consul adds to an answer without addresses."""

    kind: ClassVar[str] = "soa"
    units: ClassVar[Mapping[str, str]] = {"min-ttl": "s"}
    min_ttl: Duration = 0
    """Cache time of "no such name" (negative caching). Needs Consul 1.3."""


class DnsConfigSpec(StrictModel):
    """DNS settings: `dns_config` in Consul's configuration.

    Each host is assumed to have a resolver that caches an answer for its TTL, such as dnsmasq
    2.86 or later; see `names.dnsmasq.version`. All agents have the same settings.
    """

    kind: ClassVar[str] = "dns-config"
    other_names: ClassVar[Mapping[str, str]] = {"min-ttl": "it belongs in soa"}
    allow_stale: YesNo | None = None
    """Let any server answer, even without a leader. Otherwise DNS fails while there is no leader.
    Default: no before 0.7, else yes
    """
    max_stale: PositiveDuration | None = None
    """Time for which a server keeps answering after its last contact with the leader. Default: `5s`
    before 0.7.1, else ten years
    """
    only_passing: YesNo = False
    """Also leave out the instances whose check is a warning."""
    service_ttl: Duration = 0
    """The TTL of a service's addresses: the entry `*` of Consul's `service_ttl`."""
    node_ttl: Duration = 0
    """The TTL of a node's address, such as that of an external node."""
    soa: SoaSpec = SoaSpec()
    """Negative caching."""


class ConsulServiceSpec(StrictModel):
    """A Consul service, registered identically on each host that runs an instance.

    A Redis group or an application has at most one service. MySQL's master is an external node
    instead; see `published` in `mysql`.
    """

    kind: ClassVar[str] = "service"
    short_form: ClassVar[tuple[str, ...] | None] = ()
    other_names: ClassVar[Mapping[str, str]] = dict.fromkeys(
        ("interval", "check-interval"), _INTERVAL_HINT
    )
    conflicting_keys: ClassVar[Mapping[str, tuple[str, ...]]] = {
        "check": ("http-check",),
        "http-check": ("check",),
    }
    of: Name
    """The Redis group or the application that this service publishes."""
    tags: tuple[Name, ...] = ()
    """The service's tags. The first becomes part of its DNS name:
    `master.sessions.service.dc1.consul`.
    """
    check: CheckSpec | None = None
    """The script check; required for Redis."""
    http_check: HttpCheckSpec | None = None
    """The HTTP check; required for an application."""
    service_ttl: Duration | None = None
    """The TTL of this service's addresses. Default: `dns-config.service-ttl`"""

    @model_validator(mode="after")
    def _require_one_check(self) -> ConsulServiceSpec:
        if (self.check is None) == (self.http_check is None):
            raise FieldError(("of",), "a service needs either check (a script) or http-check")
        return self


class ConsulSpec(StrictModel):
    """A Consul cluster with an agent on each host, and its services."""

    kind: ClassVar[str] = "consul"
    short_form: ClassVar[tuple[str, ...] | None] = ("servers",)
    version: Annotated[str, BeforeValidator(RELEASES.read), RELEASE_SCHEMA] = DEFAULT_VERSION
    """The Consul version, which determines the defaults and all timers that are not configurable.
    Versions before 0.7 behave like `0.5.2`, the version of the talk, and later ones like `1.19.2`.
    Since 1.20.2, a server that returns from a partition does not depose the leader.
    """
    servers: tuple[Name, ...] = Field(min_length=1, examples=[["a", "b", "c"]])
    """The hosts that run a Consul server. All other hosts run a client agent."""
    raft_multiplier: int | None = Field(default=None, ge=1, le=10)
    """Multiplier of all Raft timers. Default: `1` before 0.7, else `5`"""
    raft_prevote_disabled: YesNo = False
    """Start elections without a pre-vote, as all earlier versions do. Needs Consul 1.20.2."""
    datacenter: Name = "dc1"
    """The datacenter, which is part of every DNS name."""
    gossip: GossipSpec = GossipSpec()
    """Failure detection between agents."""
    dns_config: DnsConfigSpec = DnsConfigSpec()
    """DNS settings."""
    recursors: YesNo = False
    """Whether the agents have `recursors`. Only then do their answers say "recursion available",
    without which dnsmasq before 2.86 does not cache them.
    """
    commit_time: Duration = from_seconds(0.05)
    """The duration of a write to the catalogue; typically 5 to 50 ms in a LAN."""
    external_nodes: dict[Name, Name] = Field(default={})
    """The host that each external node initially points to. An external node has no agent and no
    health checks; it typically serves as the name of a database's master.
    """
    other_names: ClassVar[Mapping[str, str]] = {
        "allow-stale": "it belongs in dns-config",
        "max-stale": "it belongs in dns-config",
        "only-passing": "it belongs in dns-config",
        "service-ttl": "it belongs in dns-config",
        "node-ttl": "it belongs in dns-config",
        "bootstrap-expect": "all servers are assumed to have joined; remove this key",
        "retry-join": "all servers are assumed to have joined; remove this key",
        "leave-on-terminate": "the default is assumed (clients leave since 0.7); remove this key",
        "consul-template": TEMPLATE_HINT,
        "template": TEMPLATE_HINT,
        "check-interval": _INTERVAL_HINT,
        "dnsmasq": "it belongs in names",
        "era": "version replaces it; remove this key",
        "performance": "put raft-multiplier directly in the consul block",
    }
    services: dict[Name, ConsulServiceSpec] = Field(default={})
    """The registered services and their checks."""
    restart: SupervisorDelay = None
    start_at_boot: StartAtBoot = "always"

    @model_validator(mode="after")
    def _require_releases(self) -> ConsulSpec:
        """Raise FieldError for an option that this version of Consul lacks."""
        blocks: dict[Place, StrictModel | None] = {
            (): self,
            ("dns-config", "soa"): self.dns_config.soa,
        }
        for name, service in self.services.items():
            blocks["services", name, "check"] = service.check
            blocks["services", name, "http-check"] = service.http_check

        for place, block in blocks.items():
            if block is None:
                continue
            for name, first in FIRST_RELEASE.items():
                if _is_changed(block, name) and not RELEASES.since(first).applies_to(self.version):
                    problem = f"Consul {self.version} has no {name}"
                    raise FieldError((*place, name), f"{problem}; it needs {first} or later")
        return self

    @property
    def simulated_era(self) -> Era:
        """The simulated behaviour: ``new`` since Consul 0.7.0, otherwise ``2015``."""
        return "new" if _NEW_ERA.applies_to(self.version) else "2015"

    @property
    def multiplier(self) -> int:
        """The multiplier of all Raft timers."""
        if self.raft_multiplier is not None:
            return self.raft_multiplier
        return 1 if self.simulated_era == "2015" else 5

    @property
    def has_pre_vote(self) -> bool:
        """Whether a candidate raises its term only after a majority has promised to vote for it."""
        return _PRE_VOTE.applies_to(self.version) and not self.raft_prevote_disabled

    @property
    def allows_stale(self) -> bool:
        """Whether a server answers DNS queries without the leader.

        Source: ``dns_config`` in ``command/agent/config.go`` (0.5.2) and
        ``agent/config/default.go`` (1.19.2).
        """
        if self.dns_config.allow_stale is not None:
            return self.dns_config.allow_stale
        return self.simulated_era == "new"

    @property
    def max_stale_ns(self) -> int:
        """The maximum age of a stale answer, in ns. See ``allows_stale`` for the source."""
        if self.dns_config.max_stale:
            return self.dns_config.max_stale
        if _TEN_YEARS_MAX_STALE.applies_to(self.version):
            return from_seconds(87600 * 3600)
        return from_seconds(5)

    @property
    def suspicion_multiplier(self) -> int:
        """The multiplier of the suspicion timeout: 5 before Consul 0.9, and 4 since."""
        if self.gossip.suspicion_mult is not None:
            return self.gossip.suspicion_mult
        return 4 if _SUSPICION_MULT_4.applies_to(self.version) else 5

    def service_ttl_ns(self, service: str) -> int:
        """Return the TTL of a service's addresses."""
        spec = self.services.get(service)
        if spec is not None and spec.service_ttl is not None:
            return spec.service_ttl
        return self.dns_config.service_ttl

    def format_dns_name(self, service: str) -> str:
        """Return the DNS name of a service, under its first tag if it has one."""
        tags = self.services[service].tags[:1]
        return ".".join((*tags, service, "service", self.datacenter, "consul"))

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield the servers, and a client agent for each other host."""
        for number, host in enumerate(self.servers):
            yield PlacedProgram(CONSUL, ("servers", number), "consul", host, "Consul server")
        for host in hosts:
            if host not in self.servers:
                yield PlacedProgram(CONSUL, (), "consul", host)

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError if a published target is unknown, or is published twice."""
        for node, host in self.external_nodes.items():
            if host not in design.hosts:
                choices = listed(design.hosts)
                node_place = (*place, "external-nodes", node)
                raise FieldError(node_place, f"unknown host '{host}'; the hosts are {choices}")

        redis_groups = design.groups_of(lambda system: system.has_role_check)
        service_of: dict[str, str] = {}
        for name, service in self.services.items():
            target = service.of
            target_place = (*place, "services", name, "of")
            is_redis = target in redis_groups
            if not is_redis and target not in design.applications:
                problem = f"'{target}' is neither a redis group nor an application"
                if target in design.mysql:
                    remedy = _MYSQL_SERVICE_HINT
                else:
                    choices = listed([*redis_groups, *design.applications])
                    remedy = f"set 'of' to one of {choices}"
                raise FieldError(target_place, f"{problem}; {remedy}")

            has_script = service.check is not None
            if has_script != is_redis:
                expected = "check (its script)" if is_redis else "http-check"
                raise FieldError(target_place, f"a service of '{target}' needs {expected}")

            if target in service_of:
                problem = f"'{target}' already has the service {service_of[target]}"
                raise FieldError(target_place, problem)
            service_of[target] = name
