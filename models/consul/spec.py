"""Options of a Consul deployment, under Consul's own names.

The era ``2015`` is Consul 0.5.2 with the memberlist, serf and raft that it pins; ``new`` is
1.19.2. What an era fixes is a property here and not an option. Sources: ``command/agent/check.go``
(0.5.2), ``agent/checks/check.go`` (1.19.2), ``DefaultLANConfig`` in memberlist's ``config.go``.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Annotated, ClassVar, Final, Literal

from pydantic import BeforeValidator, Field, model_validator

from sengu.models.base.spec.base import (
    RELEASE_SCHEMA,
    Duration,
    FieldError,
    Name,
    PositiveDuration,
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

RELEASES: Final = Releases("Consul", {}, oldest="0.5.2", newest="1.19.2")

# Version boundaries, from the tags of hashicorp/consul. 0.7.0 brought ``raft_multiplier``, stale
# DNS reads, the 7 s hold of RPCs, script timeouts, Lifeguard and ``leave_on_terminate`` on clients.
_NEW_ERA: Final = RELEASES.since("0.7.0")
_TEN_YEARS_MAX_STALE: Final = RELEASES.since("0.7.1")
SMOOTH_SUSPICION: Final = RELEASES.since("0.7.2")
AUTOPILOT: Final = RELEASES.since("0.8.0")
_SUSPICION_MULT_4: Final = RELEASES.since("0.9.0")
# Before, autopilot started and stopped with the leadership (consul pull request 12617).
AUTOPILOT_ON_FOLLOWERS: Final = RELEASES.since("1.12.0")

Era = Literal["2015", "new"]
Status = Literal["passing", "warning", "critical"]
Script = Literal["three-conditions", "role-only", "yield"]

# What a script check is given that names no timeout, in both eras.
_SCRIPT_TIMEOUT_NS = from_seconds(30)
# An HTTP check, likewise.
_HTTP_TIMEOUT_NS = from_seconds(10)


class HooksSpec(StrictModel):
    """The names that the scripts of mysqlfailover take away and give.

    `deregister-master-db.sh` takes the master's node out of Consul's catalogue, and
    `register-master-db.sh` registers it again at the new master's address. Scripts and names are
    those of slides 69 and 70 of the talk.
    """

    kind: ClassVar[str] = "hooks"
    master_name: Name = "foo-db-master"
    """The node of the master."""
    slave_name: Name = "foo-db-slave"
    """The node of the slave, which a failover removes."""
    typo: YesNo = False
    """Register the node under the name that slide 70 has as printed, with a brace in it."""


class AnyCheckSpec(StrictModel):
    """What the checks of a service have in common."""

    tunable: ClassVar[Mapping[str, tuple[str, str]]] = {
        "interval": ("1s", "1min"),
    }
    name: Name
    """The name of the check."""
    id: Name | None = None
    """The id of the check, one a host. Default: `name`"""
    interval: PositiveDuration = from_seconds(30)
    """Time from the end of one run to the start of the next. Below 1 s it counts as 1 s. The
    default is that of slide 50 of the talk."""
    timeout: PositiveDuration | None = None
    """How long a run may take."""
    status: Status = "critical"
    """The status before the first run."""

    @property
    def check_id(self) -> str:
        """The id under which the agent keeps it."""
        return self.id or self.name

    @property
    def interval_ns(self) -> int:
        """The interval, never below 1 s: Consul raises it silently (``MinInterval``)."""
        return max(self.interval, from_seconds(1))


class CheckSpec(AnyCheckSpec):
    """A script that Consul runs on each host to see whether its Redis is the master."""

    kind: ClassVar[str] = "check"
    timeout: PositiveDuration | None = None
    """How long a run may take; Consul of 2015 ignores it for scripts. Default: `30s`"""
    script: Script = "three-conditions"
    """What it wants: `role-only` that Redis is a master; `three-conditions`, the script of the
    talk, that Consul lists no second one either; `yield` that Consul lists no other host."""
    script_run_time: Duration = from_seconds(0.1)
    """How long it runs after it has read DNS and the role; 0.05 to 0.2 s are usual."""

    def timeout_ns(self, era: Era) -> int:
        """How long a run may take; 2015 ignores ``timeout`` for scripts."""
        if era == "2015" or self.timeout is None:
            return _SCRIPT_TIMEOUT_NS
        return self.timeout

    @property
    def run_time_ns(self) -> int:
        """How long a run takes that is answered."""
        return self.script_run_time


class HttpCheckSpec(AnyCheckSpec):
    """A page of an application that the Consul agent of its host fetches.

    The check is `critical` while nobody listens. It times out while the process stands still, or
    has more load than its `capacity`.
    """

    kind: ClassVar[str] = "http-check"
    timeout: PositiveDuration | None = None
    """How long an answer may take. Consul of 2015 never waits longer than `interval`. Default:
    `10s`"""
    latency: Duration
    """How long a healthy application takes to answer."""

    def timeout_ns(self, era: Era) -> int:
        """How long an answer may take: ``timeout``, or 10 s.

        2015 takes no timeout as long as the interval, and never waits longer than one.
        """
        if era == "new":
            return self.timeout or _HTTP_TIMEOUT_NS
        if self.timeout is not None and self.timeout < self.interval_ns:
            return self.timeout
        return min(_HTTP_TIMEOUT_NS, self.interval_ns)

    @property
    def run_time_ns(self) -> int:
        """How long a run takes that is answered."""
        return self.latency


class GossipSpec(StrictModel):
    """How the agents find out that one of them is dead: memberlist's settings for a LAN."""

    kind: ClassVar[str] = "gossip"
    probe_interval: PositiveDuration = from_seconds(1)
    """Time between two probes of an agent."""
    suspicion_mult: int | None = Field(default=None, ge=1)
    """Factor on the time for which a silent agent is suspected before it counts as dead; with up to
    nine agents it is that many seconds. Default: `5` before 0.9, else `4`"""


class DnsConfigSpec(StrictModel):
    """How the agents answer DNS queries: `dns_config` of Consul's configuration."""

    kind: ClassVar[str] = "dns-config"
    other_names: ClassVar[Mapping[str, str]] = {
        "service-ttl": "it is taken as 0, the default; leave it out",
        "node-ttl": "it is taken as 0, the default; leave it out",
        "only-passing": "a warning counts as healthy, the default; leave it out",
    }
    allow_stale: YesNo | None = None
    """Let any server answer, also one that has lost the leader; otherwise there are no answers
    without a leader. Default: no before 0.7, else yes"""
    max_stale: PositiveDuration | None = None
    """How long after its last word from the leader such a server still answers. Default: `5s`
    before 0.7.1, else ten years"""


class ConsulServiceSpec(StrictModel):
    """A service in Consul, defined by the same file on each host that runs what it is `of`.

    A Redis group or an application has one service at most. MySQL is published by `external-nodes`
    and the scripts of mysqlfailover instead.
    """

    kind: ClassVar[str] = "service"
    short_form: ClassVar[tuple[str, ...] | None] = ()
    in_place_of: ClassVar[Mapping[str, tuple[str, ...]]] = {
        "check": ("http-check",),
        "http-check": ("check",),
    }
    of: Name
    """The Redis group or the application that it publishes."""
    tags: tuple[Name, ...] = ()
    """Tags; the first becomes part of the name: `master.sessions.service.dc1.consul`."""
    check: CheckSpec | None = None
    """The script that checks it; required for Redis."""
    http_check: HttpCheckSpec | None = None
    """The page that checks it; required for an application."""

    @model_validator(mode="after")
    def _one_check(self) -> ConsulServiceSpec:
        if (self.check is None) == (self.http_check is None):
            raise FieldError(("of",), "a service needs either check (a script) or http-check")
        return self


class ConsulSpec(StrictModel):
    """A Consul cluster with an agent on each host, and the services that are registered in it."""

    kind: ClassVar[str] = "consul"
    short_form: ClassVar[tuple[str, ...] | None] = ("servers",)
    in_place_of: ClassVar[Mapping[str, tuple[str, ...]]] = {
        "version": ("era",),
        "era": ("version",),
    }
    version: Annotated[str, BeforeValidator(RELEASES.read), RELEASE_SCHEMA] = RELEASES.newest
    """The Consul version, which sets the defaults and all timers that are not options. Versions
    before 0.7 behave like `0.5.2`, the version of the talk, and later ones like `1.19.2`."""
    era: Era = Field(default="new", json_schema_extra={"deprecated": True})
    """An older way to say `version`: `2015` is 0.5.2, and `new` is 1.19.2."""
    servers: tuple[Name, ...] = Field(min_length=1, examples=[["a", "b", "c"]])
    """The hosts whose agent is a server; the others are clients."""
    raft_multiplier: int | None = Field(default=None, ge=1, le=10)
    """Factor on all Raft timers. Default: `1` before 0.7, else `5`"""
    datacenter: Name = "dc1"
    """Part of every name."""
    gossip: GossipSpec = GossipSpec()
    """How a dead agent is found."""
    dns_config: DnsConfigSpec = DnsConfigSpec()
    """How the agents answer DNS queries."""
    commit_time: Duration = from_seconds(0.05)
    """How long one write to the catalogue takes; 5 to 50 ms are usual in a LAN."""
    external_nodes: dict[Name, Name] = Field(default={})
    """Names without an agent and without health, such as that of a database's master, and the host
    to which each points at first."""
    other_names: ClassVar[Mapping[str, str]] = {
        "allow-stale": "it stands in dns-config",
        "max-stale": "it stands in dns-config",
        "bootstrap-expect": "the cluster is taken to be complete; leave it out",
        "retry-join": "the cluster is taken to be complete; leave it out",
        "leave-on-terminate": "the default is assumed (since 0.7, a client leaves); leave it out",
        "performance": "write raft-multiplier without it",
    }
    services: dict[Name, ConsulServiceSpec] = Field(default={})
    """What is registered and checked."""
    restart: SupervisorDelay = None

    @model_validator(mode="after")
    def _version_and_era(self) -> ConsulSpec:
        """Derive each from the other. Old studies store only ``era``, which is 2015 before 1.0."""
        given = self.model_fields_set
        if "version" not in given and self.era == "2015":
            object.__setattr__(self, "version", RELEASES.oldest)
        era = "2015" if self.version.startswith("0.") else "new"
        if "era" in given and self.era != era:
            raise FieldError(("era",), f"version {self.version} says otherwise; leave era out")
        object.__setattr__(self, "era", era)
        return self

    @property
    def simulated_era(self) -> Era:
        """The set of rules that the models follow: ``new`` since 0.7.0."""
        return "new" if _NEW_ERA.holds(self.version) else "2015"

    @property
    def multiplier(self) -> int:
        """The factor on all raft timers."""
        if self.raft_multiplier is not None:
            return self.raft_multiplier
        return 1 if self.simulated_era == "2015" else 5

    @property
    def allows_stale(self) -> bool:
        """Whether a server answers DNS queries without the leader.

        Source: ``dns_config`` in ``command/agent/config.go`` (0.5.2) and
        ``agent/config/default.go`` (1.19.2).
        """
        given = self.dns_config.allow_stale
        return self.simulated_era == "new" if given is None else given

    @property
    def max_stale_ns(self) -> int:
        """The maximum age of such an answer (same source)."""
        default_s = 87600 * 3600 if _TEN_YEARS_MAX_STALE.holds(self.version) else 5
        return self.dns_config.max_stale or from_seconds(default_s)

    @property
    def suspicion_multiplier(self) -> int:
        """The factor on the time for which a member is suspected: 5 in 2015, 4 since 0.9."""
        if self.gossip.suspicion_mult is not None:
            return self.gossip.suspicion_mult
        return 4 if _SUSPICION_MULT_4.holds(self.version) else 5

    def dns_name_of(self, service: str) -> str:
        """Return the DNS name of a service, under its first tag if it has one."""
        tags = self.services[service].tags[:1]
        return ".".join((*tags, service, "service", self.datacenter, "consul"))

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """The servers, and the agents on the other hosts of the design."""
        for number, host in enumerate(self.servers):
            yield PlacedProgram(CONSUL, ("servers", number), "consul", host, "Consul server")
        for host in hosts:
            if host not in self.servers:
                yield PlacedProgram(CONSUL, (), "consul", host)

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError unless what it publishes is there, and once."""
        for node, host in self.external_nodes.items():
            if host not in design.hosts:
                known = listed(design.hosts)
                here = (*place, "external-nodes", node)
                raise FieldError(here, f"unknown host '{host}'; the hosts are {known}")
        checked = design.groups_of(lambda system: system.has_role_check)
        seen: dict[str, str] = {}
        for name, service in self.services.items():
            of = (*place, "services", name, "of")
            if service.of not in checked and service.of not in design.applications:
                known = listed([*checked, *design.applications])
                told = f"'{service.of}' is no redis and no application; there is {known}"
                raise FieldError(of, told)
            if (service.check is not None) != (service.of in checked):
                right = "check (its script)" if service.of in checked else "http-check"
                raise FieldError(of, f"a service of '{service.of}' needs {right}")
            if service.of in seen:
                raise FieldError(of, f"'{service.of}' is the service {seen[service.of]} already")
            seen[service.of] = name
