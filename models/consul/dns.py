"""The DNS interface of the agents.

Source: ``command/agent/dns.go`` (``dispatch``, ``nodeLookup``, ``serviceLookup``,
``filterServiceNodes``). Names are ``[tag.]service.service[.datacenter].consul`` and
``host.node[.datacenter].consul``. An address is the name of a host. A node resolves regardless of
its health. A name that has a TTL is cached on each host (``dns_cache.py``).

Without ``dns_config.allow_stale``, every query goes to the leader. With it, a server that has lost
the leader answers from its last state, until that is older than ``max_stale``. The model measures
that age from the loss of contact, whereas Consul measures it from the last heartbeat.

A restarted server must first hear from a leader. Since 1.2.3 it checks that itself
(``canServeReadRequest`` in ``agent/consul/rpc.go``). Earlier ones answer without data, but report
a last contact at time zero (``setQueryMeta``), so the agent repeats the query on the leader.

Left out: a follower's lag of up to 50 ms (since 0.7), the 7 s hold before a SERVFAIL (since 0.7),
other record types, and prepared queries.
"""

from collections.abc import Collection, Iterator
from functools import lru_cache, partial
from typing import Final, Literal, NamedTuple

from sengu.models.consul.agent import Agent
from sengu.models.consul.catalogue import Catalogue, Row, Snapshot
from sengu.models.consul.dns_cache import CacheEntry
from sengu.models.consul.raft import Server
from sengu.models.consul.spec import ConsulSpec
from sengu.sim.alarm import Alarm
from sengu.sim.clock import NS_PER_S
from sengu.sim.engine import Kernel
from sengu.sim.state import Entity, computed
from sengu.sim.watch import Watch

DnsStatus = Literal["noerror", "empty", "nxdomain", "servfail", "refused", "timeout"]


class DnsAnswer(NamedTuple):
    """A DNS answer. ``addresses`` are host names, and are empty unless ``status`` is ``noerror``.

    ``empty`` is NOERROR without records. ``refused`` means that no agent is listening, and
    ``timeout`` that no answer arrives. ``ttl_ns`` is how long the answer may be cached.
    """

    status: DnsStatus
    addresses: tuple[str, ...] = ()
    ttl_ns: int = 0


class Question(NamedTuple):
    """A parsed name. ``kind`` is "" if Consul does not serve it."""

    kind: Literal["service", "node", ""]
    name: str = ""
    tag: str = ""


@lru_cache(maxsize=4096)
def parse(name: str, datacenter: str) -> Question:
    """Parse a DNS name, ignoring a final dot and the case of tags and nodes."""
    labels = name.rstrip(".").split(".")
    domain = labels.pop().lower()
    if domain != "consul":
        return Question("")

    if labels and labels[-1].lower() == datacenter.lower():
        labels.pop()
    if len(labels) < 2:
        return Question("")

    kind = labels.pop().lower()
    if kind == "service":
        # Labels before the service's name are joined with "." as one tag (``dispatch``).
        service = labels.pop()
        return Question("service", service, tag=".".join(labels).lower())
    if kind == "node":
        return Question("node", ".".join(labels).lower())
    return Question("")


class Dns:
    """The DNS interface of all agents of one cluster. ``uncached_hosts`` ignore TTLs."""

    def __init__(
        self,
        kernel: Kernel,
        spec: ConsulSpec,
        servers: dict[str, Server],
        agents: dict[str, Agent],
        catalogue: Catalogue,
        uncached_hosts: Collection[str],
    ) -> None:
        self.kernel = kernel
        self.spec = spec
        self.era = spec.simulated_era
        self.datacenter = spec.datacenter
        self.agents = agents
        self.catalogue = catalogue
        self._lookups: dict[tuple[str, str], Lookup | CacheEntry] = {}

        self._max_stale_ns = spec.max_stale_ns
        self._too_stale: dict[str, Alarm] = {}
        if spec.allows_stale:
            for host, server in servers.items():
                self._too_stale[host] = self._watch_staleness(server)

        self._caches: dict[str, dict[Question, CacheEntry]] = {host: {} for host in agents}
        for host, agent in agents.items():
            if host in uncached_hosts:
                continue
            for question in _cached_questions(spec):
                self._caches[host][question] = self._make_cache_entry(agent, question)

    def _watch_staleness(self, server: Server) -> Alarm:
        """Return an alarm that is due once the server's catalogue is older than ``max_stale``."""
        too_stale = Alarm(self.kernel, f"{server.path}/too-stale")
        is_cut_off = partial(_is_cut_off, server)
        on_change = partial(self._on_contact_change, too_stale)
        Watch(self.kernel, f"{server.path}/ages", is_cut_off, on_change, initial=False)
        return too_stale

    def _make_cache_entry(self, agent: Agent, question: Question) -> CacheEntry:
        labels = (question.tag, question.name, question.kind)
        name = ".".join(label for label in labels if label)
        lookup = Lookup(self, agent, f"{name}.consul")
        return CacheEntry(agent.process.host, f"{lookup.path}/cache", lambda: lookup.answer)

    def flush(self, host: str) -> None:
        """Empty the cache of a host."""
        for entry in self._caches[host].values():
            entry.flush()

    def answer(self, name: str, from_host: str) -> DnsAnswer:
        """Return the answer for ``name`` on ``from_host``. Guards may call this."""
        lookup = self._lookups.get((from_host, name))
        if lookup is None:
            question = parse(name, self.datacenter)
            entry = self._caches[from_host].get(question)
            lookup = entry or Lookup(self, self.agents[from_host], name)
            self._lookups[from_host, name] = lookup
        return lookup.answer

    def _on_contact_change(self, too_stale: Alarm, cut_off: bool) -> None:
        if cut_off:
            too_stale.arm(self.kernel.now + self._max_stale_ns)
        else:
            too_stale.disarm()

    def look_up(self, question: Question, server: Server) -> DnsAnswer:
        """Return the answer that ``server`` gives, assuming that the agent can reach it."""
        view: Catalogue | Snapshot = self.catalogue
        too_stale = self._too_stale.get(server.host)
        if too_stale is None or too_stale.due or not server.has_seen_leader:
            # The query goes to the leader, or fails at once without one.
            if server.reachable_leader is None:
                return DnsAnswer("servfail")
        elif server.stale_view is not None:
            view = server.stale_view
        return self._read_catalogue(view, question)

    def _read_catalogue(self, view: Catalogue | Snapshot, question: Question) -> DnsAnswer:
        config = self.spec.dns_config
        missing = DnsAnswer("nxdomain", ttl_ns=_whole_seconds(config.soa.min_ttl))
        if question.kind == "":
            return missing

        if question.kind == "node":
            address = self._resolve_node(view, question.name)
            if not address:
                return missing
            return DnsAnswer("noerror", (address,), _whole_seconds(config.node_ttl))

        rows = _rows(view, question.name)
        if question.tag:
            rows = tuple([row for row in rows if question.tag in row.tags])
        if config.only_passing:
            hosts = [row.host for row in rows if row.passing]
        else:
            hosts = [row.host for row in rows if row.healthy]

        if hosts:
            ttl_ns = _whole_seconds(self.spec.service_ttl_ns(question.name))
            return DnsAnswer("noerror", tuple(hosts), ttl_ns)
        if rows and self.era == "2015":
            return DnsAnswer("empty")
        return missing

    def _resolve_node(self, view: Catalogue | Snapshot, name: str) -> str:
        """Return the address of a node, healthy or not; "" if it is unknown."""
        for host in sorted(self.agents):
            if host.lower() == name:
                return host if _has_node(view, host) else ""

        for node, address in view.external:
            if node.lower() == name:
                return address
        return ""


class Lookup(Entity):
    """The answer of one agent for one name, shared by all programs on its host."""

    dns: Final[Dns]
    agent: Final[Agent]
    question: Final[Question]

    def __init__(self, dns: Dns, agent: Agent, name: str) -> None:
        super().__init__(dns.kernel, f"{agent.path}/dns/{name}")
        self.dns = dns
        self.agent = agent
        self.question = parse(name, dns.datacenter)

    @computed
    def answer(self) -> DnsAnswer:
        """The current answer, with all addresses, sorted."""
        agent = self.agent
        if not agent.process.running:
            return DnsAnswer("refused" if agent.process.refuses_connections else "timeout")

        server = agent.server
        # A call to a killed server fails at once, and a call to a silent server hangs.
        if server is None or agent.reachability == "refused":
            return DnsAnswer("servfail")
        if agent.reachability == "silent":
            return DnsAnswer("timeout")
        if agent.are_reads_delayed:
            return DnsAnswer("timeout")
        return self.dns.look_up(self.question, server)


def _whole_seconds(ttl_ns: int) -> int:
    """Round a TTL down to the seconds that a DNS record can hold."""
    return ttl_ns - ttl_ns % NS_PER_S


def _cached_questions(spec: ConsulSpec) -> Iterator[Question]:
    """Yield the published names whose answers, positive or negative, have a TTL."""
    negative_ns = spec.dns_config.soa.min_ttl
    for name, service in sorted(spec.services.items()):
        if negative_ns or spec.service_ttl_ns(name):
            tags = {tag.lower() for tag in service.tags}
            for tag in sorted({"", *tags}):
                yield Question("service", name, tag)

    if negative_ns or spec.dns_config.node_ttl:
        for name in sorted(spec.external_nodes):
            yield Question("node", name.lower())


def _is_cut_off(server: Server) -> bool:
    return server.stale_view is not None


def _has_node(view: Catalogue | Snapshot, host: str) -> bool:
    if isinstance(view, Catalogue):
        return view.has_node(host)
    return host in view.nodes


def _rows(view: Catalogue | Snapshot, service: str) -> tuple[Row, ...]:
    if isinstance(view, Catalogue):
        return view.rows(service)
    return next((rows for name, rows in view.services if name == service), ())
