"""The catalogue: registered nodes and services, and the statuses of their checks.

There is a single copy, as committed by the leader. A server that loses the leader continues with a
:class:`Snapshot` from that moment. Source: ``consul/state_store.go`` and ``consul/leader.go``.

The leader registers each server under the service ``consul`` (``handleAliveMember``). A template
that lists all services therefore includes the servers, and the loss of one rewrites every hosts
file. An external node has no agent and no check, so it is never critical, and only an API call
removes it. Left out: sessions, transactions, and external nodes with the name of an agent's node.
"""

from typing import Final, NamedTuple

from sengu.models.consul.spec import Status
from sengu.sim.engine import Kernel
from sengu.sim.state import Entity, computed, hidden, state
from sengu.sim.trace import Trace

SERVERS: Final = "consul"
"""The service under which the servers are registered, in all versions."""


class Row(NamedTuple):
    """A registered instance of a service, with lowercase tags.

    DNS requires ``healthy``: no check is critical. consul-template requires ``passing``: all checks
    pass. An instance with a warning is healthy, but not passing.
    """

    host: str
    tags: tuple[str, ...]
    healthy: bool
    passing: bool


class Snapshot(NamedTuple):
    """A server's copy of the catalogue at one moment.

    ``external`` has (node, address) pairs, and ``kv`` (key, value) pairs.
    """

    services: tuple[tuple[str, tuple[Row, ...]], ...]
    nodes: tuple[str, ...]
    external: tuple[tuple[str, str], ...] = ()
    kv: tuple[tuple[str, str], ...] = ()


class NodeRecord(Entity):
    """A node and its serfHealth; ``serf`` is None if it has never joined, or has left."""

    name: Final[str]
    serf: Status | None = state(None)

    def __init__(self, kernel: Kernel, name: str) -> None:
        super().__init__(kernel, f"consul/catalogue/node/{name}")
        self.name = name


class CheckRecord(Entity):
    """The committed check of a service on one node; ``status`` is None if it is not registered."""

    node: Final[NodeRecord]
    tags: Final[tuple[str, ...]]
    status: Status | None = state(None)

    def __init__(
        self, kernel: Kernel, node: NodeRecord, service: str, check: str, tags: tuple[str, ...]
    ) -> None:
        super().__init__(kernel, f"consul/catalogue/{service}/{node.name}/{check}")
        self.node = node
        self.tags = tuple(tag.lower() for tag in tags)


class ServiceRecord(Entity):
    """All instances of one service."""

    name: Final[str]
    checks: tuple[CheckRecord, ...] = state(())

    def __init__(self, kernel: Kernel, name: str) -> None:
        super().__init__(kernel, f"consul/catalogue/{name}")
        self.name = name

    @computed
    def rows(self) -> tuple[Row, ...]:
        """The registered instances, sorted by node. Any critical check makes one unhealthy."""
        rows: dict[str, Row] = {}
        for check in self.checks:
            if check.status is None:
                continue

            host = check.node.name
            tags = check.tags
            healthy = check.status != "critical" and check.node.serf != "critical"
            passing = check.status == "passing" and check.node.serf == "passing"

            # The checks of one node are merged into one row.
            previous = rows.get(host)
            if previous is not None:
                tags = tuple(sorted({*previous.tags, *tags}))
                healthy = healthy and previous.healthy
                passing = passing and previous.passing
            rows[host] = Row(host, tags, healthy, passing)

        return tuple(rows[host] for host in sorted(rows))


class Catalogue(Entity):
    """Nodes, services and keys. ``index`` counts commits, like Raft's last log index.

    ``external`` has the sorted (name, address) pairs of the nodes without an agent; an address is
    the name of a host. ``kv`` has the sorted (key, value) pairs.
    """

    trace: Final[Trace]
    external: tuple[tuple[str, str], ...] = state(())
    kv: tuple[tuple[str, str], ...] = hidden(())
    index: int = hidden(0)
    nodes: tuple[NodeRecord, ...] = state(())
    services: tuple[ServiceRecord, ...] = state(())
    _nodes: Final[dict[str, NodeRecord]]
    _services: Final[dict[str, ServiceRecord]]
    _servers: Final[dict[str, CheckRecord]]

    def __init__(
        self, kernel: Kernel, trace: Trace, hosts: tuple[str, ...], servers: tuple[str, ...]
    ) -> None:
        super().__init__(kernel, "consul/catalogue")
        self.trace = trace

        # The dicts change only while the world is built; their values are observable.
        self._nodes = {name: NodeRecord(kernel, name) for name in sorted(hosts)}
        self._services = {}
        self.nodes = tuple(self._nodes.values())

        self._servers = {
            host: self.make_check_record(host, service=SERVERS, check=SERVERS, tags=())
            for host in servers
        }

    # Reading ---------------------------------------------------------------------------------

    def node(self, name: str) -> NodeRecord | None:
        """Return the record of an agent's node; None if no agent has that name."""
        return self._nodes.get(name)

    def rows(self, service: str) -> tuple[Row, ...]:
        """Return the registered instances of a service, sorted by node name."""
        record = self._services.get(service)
        return () if record is None else record.rows

    def listed(self, service: str) -> tuple[str, ...]:
        """Return the sorted hosts of a service's healthy instances."""
        return tuple(row.host for row in self.rows(service) if row.healthy)

    def has_node(self, name: str) -> bool:
        """Return whether the node is registered, healthy or not."""
        record = self._nodes.get(name)
        return record is not None and record.serf is not None

    @computed
    def listed_nodes(self) -> tuple[tuple[str, str], ...]:
        """The sorted (name, address) of all nodes, including dead ones (``/v1/catalog/nodes``)."""
        agents = ((node.name, node.name) for node in self.nodes if node.serf)
        return tuple(sorted((*agents, *self.external)))

    @computed
    def passing_services(self) -> tuple[tuple[str, tuple[tuple[str, str], ...]], ...]:
        """All registered services by name, each with the (node, address) of its passing instances.

        As in ``/v1/catalog/services``, this includes services without a passing instance.
        """
        listed = []
        for service in self.services:
            rows = service.rows
            if rows:
                passing = tuple((row.host, row.host) for row in rows if row.passing)
                listed.append((service.name, passing))
        return tuple(listed)

    def snapshot(self) -> Snapshot:
        """Return a copy of the current state."""
        services = tuple((service.name, service.rows) for service in self.services)
        nodes = tuple(node.name for node in self.nodes if node.serf)
        return Snapshot(services, nodes, self.external, self.kv)

    # Writing (leader only) -------------------------------------------------------------------

    def make_check_record(
        self, host: str, service: str, check: str, tags: tuple[str, ...]
    ) -> CheckRecord:
        """Add a check that is not registered yet; called while the world is built."""
        record = self._services.get(service)
        if record is None:
            record = ServiceRecord(self.kernel, service)
            self._services[service] = record
            self.services = tuple(self._services[name] for name in sorted(self._services))

        check_record = CheckRecord(self.kernel, self._nodes[host], service, check, tags)
        checks = (*record.checks, check_record)
        record.checks = tuple(sorted(checks, key=lambda item: item.path))
        return check_record

    def set_check(self, record: CheckRecord, status: Status | None) -> None:
        """Commit the status that an agent has sent; None deregisters the instance."""
        if record.status != status:
            record.status = status
            self.index += 1

    def set_serf(self, node: NodeRecord, status: Status) -> None:
        """Commit serfHealth, leaving the node's services and other checks unchanged."""
        if node.serf == status:
            return

        if status == "passing":
            self.join(node)
        else:
            node.serf = status
        self.index += 1
        self.trace.add(self.kernel.now, self.path, "serfHealth", node=node.name, status=status)

    def join(self, node: NodeRecord) -> None:
        """Register a live node, and its server if it has one."""
        node.serf = "passing"
        if node.name in self._servers:
            self._servers[node.name].status = "passing"

    def deregister(self, node: NodeRecord) -> None:
        """Commit the removal of a node, its services and checks (``handleDeregisterMember``)."""
        node.serf = None
        for service in self.services:
            for check in service.checks:
                if check.node is node:
                    check.status = None

        self.index += 1
        self.trace.add(self.kernel.now, self.path, "deregister", node=node.name)

    def register_node(self, name: str, address: str) -> None:
        """Commit an external node, or replace its address (``EnsureRegistration``).

        Raises ValueError for the name of an agent's node.
        """
        if name in self._nodes:
            raise ValueError(f"{name} is an agent's node; only that agent can register it")

        self.external = _set_pair(self.external, name, address)
        self._record("register-node", node=name, address=address)

    def deregister_node(self, name: str) -> None:
        """Commit the removal of an external node. Raises ValueError as ``register_node`` does."""
        if name in self._nodes:
            raise ValueError(f"{name} is an agent's node; only that agent can register it")

        self.external = _remove_pair(self.external, name)
        self._record("deregister-node", node=name)

    def put_key(self, key: str, value: str) -> None:
        """Commit a value of the KV store."""
        self.kv = _set_pair(self.kv, key, value)
        self._record("put-key", key=key, value=value)

    def delete_key(self, key: str) -> None:
        """Commit the removal of a key (which need not exist)."""
        self.kv = _remove_pair(self.kv, key)
        self._record("delete-key", key=key)

    def _record(self, event: str, **fields: object) -> None:
        self.index += 1
        self.trace.add(self.kernel.now, self.path, event, **fields)


def _remove_pair(pairs: tuple[tuple[str, str], ...], name: str) -> tuple[tuple[str, str], ...]:
    return tuple(pair for pair in pairs if pair[0] != name)


def _set_pair(
    pairs: tuple[tuple[str, str], ...], name: str, value: str
) -> tuple[tuple[str, str], ...]:
    other_pairs = _remove_pair(pairs, name)
    return tuple(sorted((*other_pairs, (name, value))))
