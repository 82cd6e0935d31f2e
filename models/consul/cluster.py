"""One Consul datacenter: servers, agents, member lists, catalogue and DNS, wired together.

Model card: ``docs/models/consul.md``.
"""

from collections.abc import Callable, Collection, Iterable, Mapping
from functools import partial
from itertools import combinations
from typing import ClassVar, Final

from sengu.models.base.hosts.process import Process
from sengu.models.base.system import Lane
from sengu.models.consul.agent import Agent
from sengu.models.consul.anti_entropy import ReportedLeader
from sengu.models.consul.autopilot import Autopilot
from sengu.models.consul.catalogue import Catalogue
from sengu.models.consul.checks import Check, CheckBody, HttpCheck, HttpProbe
from sengu.models.consul.commands import CONSUL_COMMANDS
from sengu.models.consul.dns import Dns, DnsAnswer
from sengu.models.consul.gossip import Gossip, MemberView
from sengu.models.consul.http_api import AgentListing, HttpApi
from sengu.models.consul.raft import Heartbeats, Server
from sengu.models.consul.rpc_connection import forwarding_connection
from sengu.models.consul.scripts import RedisMasterCheck, RoleProbe
from sengu.models.consul.serf_health import Reconciler
from sengu.models.consul.spec import (
    AUTOPILOT,
    AUTOPILOT_ON_FOLLOWERS,
    CheckSpec,
    ConsulSpec,
    HttpCheckSpec,
)
from sengu.sim.engine import Kernel
from sengu.sim.network import Network
from sengu.sim.state import Entity, computed
from sengu.sim.trace import Trace


class ConsulCluster(Entity):
    """A Consul datacenter. ``processes`` has the Consul process of each host with an agent.

    ``name_servers`` maps each host that has its own name server to the function that answers the
    commands ``host`` and ``dig`` on that host. Other hosts query their agent directly.

    Raises ValueError if a server has no process, or if an external node has the name of an agent's
    node or points to an unknown host.
    """

    spec: Final[ConsulSpec]
    network: Final[Network]
    trace: Final[Trace]
    catalogue: Final[Catalogue]
    servers: Final[dict[str, Server]]
    agents: Final[dict[str, Agent]]
    views: Final[dict[tuple[str, str], MemberView]]
    dns: Final[Dns]
    name_servers: Final[dict[str, Callable[[str], DnsAnswer]]]
    _apis: Final[dict[str, HttpApi]]
    commands: ClassVar = CONSUL_COMMANDS

    def __init__(
        self,
        kernel: Kernel,
        trace: Trace,
        network: Network,
        spec: ConsulSpec,
        processes: Mapping[str, Process],
        uncached_hosts: Collection[str] = (),
    ) -> None:
        super().__init__(kernel, "consul")
        missing = sorted(set(spec.servers) - set(processes))
        if missing:
            raise ValueError(f"consul servers without a process: {', '.join(missing)}")

        self.spec = spec
        self.network = network
        self.trace = trace

        members = {host: processes[host] for host in sorted(processes)}
        server_hosts = tuple(sorted(set(spec.servers)))
        self.catalogue = Catalogue(kernel, trace, tuple(members), server_hosts)
        self.servers = {
            host: Server(members[host], network, self.catalogue, spec) for host in server_hosts
        }
        all_servers = tuple(self.servers.values())
        self._connect_servers(all_servers)

        gossip = Gossip(kernel, network, spec, members)
        self.views = gossip.views

        forwarding = {}
        if spec.simulated_era == "new":
            forwarding = {server.host: forwarding_connection(server) for server in all_servers}
        self.agents = {
            host: Agent(
                process,
                gossip,
                all_servers,
                forwarding,
                reported_leader=partial(self._reported_leader, host),
            )
            for host, process in members.items()
        }

        for host in members:
            self._watch_member(host, gossip)
        if AUTOPILOT.applies_to(spec.version):
            self._start_autopilots()

        self.dns = Dns(kernel, spec, self.servers, self.agents, self.catalogue, uncached_hosts)
        # Filled while the world is built. The answers depend on observable state only.
        self.name_servers = {}
        self._apis = {}
        self._place_external_nodes()

    def _connect_servers(self, servers: tuple[Server, ...]) -> None:
        """Connect the servers to each other. Each pair of servers shares two connections."""
        heartbeats: dict[tuple[str, str], Heartbeats] = {}
        for first, second in combinations(servers, 2):
            path = f"consul/heartbeats/{first.host}={second.host}"
            loss = self.network.route(first.host, second.host).loss
            shared = Heartbeats(self.kernel, path, loss, self.spec.multiplier)
            heartbeats[first.host, second.host] = shared
            heartbeats[second.host, first.host] = shared

        for server in servers:
            server.others = tuple(other for other in servers if other is not server)
            server.heartbeats = tuple(
                heartbeats[server.host, other.host] for other in server.others
            )

    def _start_autopilots(self) -> None:
        leader_only = not AUTOPILOT_ON_FOLLOWERS.applies_to(self.spec.version)
        pilots = {
            host: Autopilot(server, starts_with_leadership=leader_only)
            for host, server in self.servers.items()
        }

        for host, pilot in pilots.items():
            pilot.others = tuple(other for other in pilots.values() if other is not pilot)
            pilot.views = tuple(self.views[host, other] for other in pilots if other != host)

    def _place_external_nodes(self) -> None:
        nodes = self.spec.external_nodes
        for name, address in nodes.items():
            if name in self.agents:
                raise ValueError(f"external node {name} has the name of an agent's node")
            if address not in self.network.site_of:
                raise ValueError(f"external node {name} points to {address}, which is not a host")

        self.catalogue.external = tuple(sorted(nodes.items()))

    def _watch_member(self, host: str, gossip: Gossip) -> None:
        """Create each server's view of one member, and the reconciler of its node."""
        member = gossip.members[host]
        views: dict[str, MemberView] = {}
        for server in self.servers.values():
            view = MemberView(server, member, gossip)
            views[server.host] = view
            self.views[server.host, host] = view
        for view in views.values():
            view.other_views = tuple(other for other in views.values() if other is not view)

        node = self.catalogue.node(host)
        assert node is not None
        own_server = self.servers.get(host)
        Reconciler(self.kernel, node, own_server, self.catalogue, views, lambda: self.leader)

    def _reported_leader(self, host: str) -> ReportedLeader | None:
        """Return the leader that gossip reports to ``host``.

        The result is None if there is no leader, or if the leader does not list ``host`` as alive.
        Rejoining the cluster counts as a leader event only for a client, which then adds the
        servers to its list again.
        """
        leader = self.leader
        if leader is None:
            return None

        view = self.views[leader.host, host]
        if view.status != "alive":
            return None

        rejoins = 0 if host in self.servers else view.rejoins
        return ReportedLeader(leader, leader.term, rejoins)

    @computed
    def leader(self) -> Server | None:
        """The running, established leader. If there are two, the one with the higher term."""
        leading = [
            server
            for server in self.servers.values()
            if server.role == "leader" and server.established and server.process.running
        ]
        return max(leading, key=lambda server: server.term, default=None)

    @property
    def programs(self) -> Iterable[HttpApi]:
        """The HTTP APIs, which accept ``commands``."""
        return map(self.http, self.agents)

    @property
    def lane(self) -> Lane:
        """The timeline lane: whether there is a leader, and whether members have failed."""

        def state() -> str:
            if self.leader is None:
                return "no leader"
            failed = any(node.serf == "critical" for node in self.catalogue.nodes)
            return "members failed" if failed else "leader"

        return Lane("consul", "consul", state)

    def listed(self, service: str) -> tuple[str, ...]:
        """Return the sorted hosts of a service's healthy instances."""
        return self.catalogue.listed(service)

    @property
    def checks(self) -> list[Check]:
        """The checks of all agents."""
        return [*agent.checks for agent in self.agents.values()]

    def register_check(
        self, host: str, service: str, tags: tuple[str, ...], spec: CheckSpec, probe: RoleProbe
    ) -> Check:
        """Register an instance of ``service`` on ``host``, with a script check.

        The script looks up the service's name at the host's name server. The name includes the
        first tag, if there is one. Call this during setup, before the processes start.
        """
        name = ".".join((*tags[:1], service, "service", self.spec.datacenter, "consul"))

        def resolve() -> DnsAnswer:
            name_server = self.name_servers.get(host)
            if name_server is None:
                return self.dns.answer(name, host)
            return name_server(name)

        body = RedisMasterCheck(spec, host, resolve, probe)
        return self._add_check(host, service, tags, spec, body)

    def register_http_check(
        self, host: str, service: str, tags: tuple[str, ...], spec: HttpCheckSpec, probe: HttpProbe
    ) -> Check:
        """Register an instance of ``service`` on ``host``, with an HTTP check.

        ``probe`` returns the application's response. Call this during setup, before the processes
        start.
        """
        return self._add_check(host, service, tags, spec, HttpCheck(probe))

    def _add_check(
        self,
        host: str,
        service: str,
        tags: tuple[str, ...],
        spec: CheckSpec | HttpCheckSpec,
        body: CheckBody,
    ) -> Check:
        agent = self.agents[host]
        record = self.catalogue.make_check_record(host, service, spec.check_id, tags)
        check = Check(
            agent.process,
            spec,
            body,
            record,
            on_change=agent.anti_entropy.push_change,
            era=self.spec.simulated_era,
            commit_ns=self.spec.commit_time,
            only_passing=self.spec.dns_config.only_passing,
        )
        agent.add_check(check)
        return check

    def http(self, host: str) -> HttpApi:
        """Return the HTTP API of the agent on ``host``."""
        if host not in self._apis:
            agent = self.agents[host]
            self._apis[host] = HttpApi(agent, self.catalogue, self.spec.commit_time)
        return self._apis[host]

    def listing(self, host: str, *, allow_stale: bool = False) -> AgentListing:
        """Return the catalogue listings of the agent on ``host``."""
        return AgentListing(self.agents[host], self.catalogue, allow_stale=allow_stale)

    def recover_peers(self) -> tuple[str, ...]:
        """Make the running servers the only voters if they are a minority, and return them.

        This is the effect of ``raft/peers.json``.
        The other servers join as new ones when they return.
        """
        voters = [server for server in self.servers.values() if server.suffrage == "voter"]
        running = [server for server in voters if server.process.running]
        if not running or len(running) >= running[0].majority:
            return ()

        for server in voters:
            if server not in running:
                server.step_down("removed")
                server.suffrage = "none"
        return tuple(server.host for server in running)

    def bootstrap(self) -> None:
        """Put the cluster into its steady state. Call this once, before the run.

        Afterwards there is a leader, every running agent has joined, and every check has run once.
        """
        running = [server for server in self.servers.values() if server.process.running]
        if running:
            first = self.kernel.stream(self.path, "first-leader").choice(running)
            for server in self.servers.values():
                server.term = 1
            first.lead()
            first.established = True
            for server in running:
                server.known_leader = first

        for (_, host), view in self.views.items():
            view.status = "alive" if self.agents[host].process.running else "left"

        for host, agent in self.agents.items():
            node = self.catalogue.node(host)
            agent.anti_entropy.failing = False
            if agent.process.running and node is not None:
                self.catalogue.join(node)
                for check in agent.checks:
                    check.settle()
