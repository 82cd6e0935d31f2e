"""The DNS interface of the agents: what a program on a host gets for a name.

Source: ``command/agent/dns.go`` (``dispatch``, ``nodeLookup``, ``serviceLookup``,
``filterServiceNodes``). Names are ``[tag.]service.service[.datacenter].consul`` and
``host.node[.datacenter].consul``. An address is the name of a host. A node is found whatever its
health. All TTLs are 0. Without ``dns_config.allow_stale`` every query goes to the leader. With it,
a server that is cut off answers with what it last knew, until that is older than ``max_stale``
(here it ages from the moment at which heartbeats end, really from the last one). One of ``new``
that has started since then must first hear from a leader (``canServeReadRequest`` in
``agent/consul/rpc.go``).

Left out: a follower's lag of up to 50 ms (``new``), the 7 s for which a server that may not answer
waits for a leader (``new``), SOA records, other types of records, and prepared queries.
"""

from __future__ import annotations

from functools import lru_cache, partial
from typing import Final, Literal, NamedTuple

from sengu.models.consul.agent import Agent
from sengu.models.consul.catalogue import Catalogue, Row, Snapshot
from sengu.models.consul.raft import Server
from sengu.models.consul.spec import ConsulSpec
from sengu.sim.alarm import Alarm
from sengu.sim.engine import Kernel
from sengu.sim.state import Entity, computed
from sengu.sim.watch import Watch

DnsStatus = Literal["noerror", "empty", "nxdomain", "servfail", "refused", "timeout"]


class DnsAnswer(NamedTuple):
    """An answer. ``addresses`` are names of hosts, and empty unless ``status`` is ``noerror``.

    ``empty``: NOERROR without records. ``refused``: no agent listens on that host. ``timeout``: the
    agent or its host gives no answer.
    """

    status: DnsStatus
    addresses: tuple[str, ...] = ()


class Question(NamedTuple):
    """The parts of a name. ``kind`` "" is a name that Consul does not serve."""

    kind: Literal["service", "node", ""]
    name: str = ""
    tag: str = ""


@lru_cache(maxsize=4096)
def parse(name: str, datacenter: str) -> Question:
    """Split a DNS name. A final dot, and the case of tag and node, do not matter."""
    labels = name.rstrip(".").split(".")
    if labels.pop().lower() != "consul":
        return Question("")
    if labels[-1:] and labels[-1].lower() == datacenter.lower():
        labels.pop()
    if len(labels) < 2:
        return Question("")
    kind = labels.pop().lower()
    if kind == "service":
        # Labels before the service's name are joined with "." as one tag (``dispatch``).
        return Question("service", labels[-1], ".".join(labels[:-1]).lower())
    if kind == "node":
        return Question("node", ".".join(labels).lower())
    return Question("")


# An agent of 2015 puts at most 3 addresses into a UDP answer (``maxServiceResponses``).
_UDP_ANSWER_LIMIT: Final = 3


class Dns:
    """The DNS interface of all agents of one cluster."""

    def __init__(
        self,
        kernel: Kernel,
        spec: ConsulSpec,
        servers: dict[str, Server],
        agents: dict[str, Agent],
        catalogue: Catalogue,
    ) -> None:
        self.kernel = kernel
        self.era = spec.simulated_era
        self.datacenter = spec.datacenter
        self.agents = agents
        self.catalogue = catalogue
        self._lookups: dict[tuple[str, str], Lookup] = {}
        self._max_stale_ns = spec.max_stale_ns
        self._too_stale: dict[str, Alarm] = {}
        for host, server in servers.items() if spec.allows_stale else ():
            self._too_stale[host] = Alarm(kernel, f"{server.path}/too-stale")
            ages = partial(self._ages, self._too_stale[host])
            Watch(kernel, f"{server.path}/ages", partial(_is_cut_off, server), ages, False)

    def answer(self, name: str, from_host: str, query: int | None = None) -> DnsAnswer:
        """Return what a program on ``from_host`` gets for ``name`` now; guards may call it.

        Without ``query`` these are all addresses, sorted. With the number of a query they are as in
        one UDP answer: in a random order of that host and number, and in 2015 at most 3.
        """
        lookup = self._lookups.get((from_host, name))
        if lookup is None:
            lookup = self._lookups[from_host, name] = Lookup(self, self.agents[from_host], name)
        answer = lookup.answer
        if query is None or answer.status != "noerror":
            return answer
        # Each address has a weight of its own, so that a further one changes the order of no two.
        shuffled = sorted(answer.addresses, key=lambda host: self._weight(from_host, host, query))
        limit = _UDP_ANSWER_LIMIT if self.era == "2015" else len(shuffled)
        return DnsAnswer("noerror", tuple(shuffled[:limit]))

    def _weight(self, from_host: str, address: str, query: int) -> float:
        return self.kernel.stream("consul/dns", from_host, address).uniform_at(query)

    def _ages(self, too_stale: Alarm, cut_off: bool) -> None:
        if cut_off:
            too_stale.arm(self.kernel.now + self._max_stale_ns)
        else:
            too_stale.disarm()

    def look_up(self, question: Question, server: Server) -> DnsAnswer:
        """Return what a server answers now that the agent reaches."""
        view: Catalogue | Snapshot = self.catalogue
        too_stale = self._too_stale.get(server.host)
        if too_stale is None or too_stale.due:
            # The query goes to the leader, or fails at once without one.
            if server.leader_in_reach is None:
                return DnsAnswer("servfail")
        elif self.era == "new" and not server.heard_a_leader:
            return DnsAnswer("servfail")
        elif server.stale_view is not None:
            view = server.stale_view
        if question.kind == "node":
            known = self._node(view, question.name)
            return DnsAnswer("noerror", (known,)) if known else DnsAnswer("nxdomain")
        if question.kind == "":
            return DnsAnswer("nxdomain")
        rows = _rows(view, question.name)
        if question.tag:
            rows = tuple([row for row in rows if question.tag in row.tags])
        healthy = tuple(row.host for row in rows if row.healthy)
        if healthy:
            return DnsAnswer("noerror", healthy)
        return DnsAnswer("empty" if rows and self.era == "2015" else "nxdomain")

    def _node(self, view: Catalogue | Snapshot, name: str) -> str:
        """Return the host of the node with that name ("" if none), healthy or not."""
        for host in sorted(self.agents):
            if host.lower() == name:
                held = view.has_node(host) if isinstance(view, Catalogue) else host in view.nodes
                return host if held else ""
        return next((address for node, address in view.external if node.lower() == name), "")


class Lookup(Entity):
    """One name as one agent answers it; one cell for all programs on the host that ask."""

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
        """The answer of now, with all addresses, sorted."""
        agent = self.agent
        if not agent.process.running:
            return DnsAnswer("refused" if agent.process.refuses else "timeout")
        server = agent.server
        # A call to a server that was killed fails at once; one to a silent server hangs.
        if server is None or agent.reachability == "refused":
            return DnsAnswer("servfail")
        if agent.reachability == "silent":
            return DnsAnswer("timeout")
        if agent.is_held:
            return DnsAnswer("timeout")
        return self.dns.look_up(self.question, server)


def _is_cut_off(server: Server) -> bool:
    return server.stale_view is not None


def _rows(view: Catalogue | Snapshot, service: str) -> tuple[Row, ...]:
    if isinstance(view, Catalogue):
        return view.rows(service)
    return next((rows for name, rows in view.services if name == service), ())
