"""The addresses by which clients find a master, and the overrides that move them to another host.

Sentinel, Patroni, role checks and the like find the master by themselves. The addresses here are
written in the design, and so must be rewritten when a placement changes the initial master.
"""

from collections.abc import Iterable, Iterator
from typing import Final, NamedTuple, get_args

from sengu.experiments.spec.loose_ends import find_master_nodes
from sengu.models.application.routes import Route, list_routes
from sengu.models.application.spec import VipProvider
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.override import format_names, quote_name
from sengu.models.keepalived.spec import VrrpInstanceSpec

_MASTER_QUESTIONS: Final = ("master", "primary", "source", "leader", "read-write")
"""The endings of the health checks that only a master passes."""


class MasterMove(NamedTuple):
    """The move of a store's master from the host ``old`` to the host ``new``."""

    design: DesignSpec
    store: str
    old: str
    new: str

    @property
    def routes(self) -> list[Route]:
        """The routes by which clients find the master."""
        return [route for route in list_routes(self.design) if route.target == self.store]

    def swap(self, hosts: Iterable[str]) -> list[str]:
        """Return some hosts, with each of the two masters in the place of the other."""
        partners = {self.old: self.new, self.new: self.old}
        return [partners.get(host, host) for host in hosts]

    def list_virtual_ips(self, provider: str) -> list[str]:
        """Return the virtual IPs of a provider at which clients connect directly to the master."""
        direct = (route for route in self.routes if not route.use.haproxy)
        return sorted({route.name for route in direct if route.use.resolver == provider})


def can_clients_follow(move: MasterMove) -> bool:
    """Return whether the new master's host can hold each virtual IP of the master."""
    for provider in get_args(VipProvider):
        addresses = getattr(move.design, provider.replace("-", "_"))
        for name in move.list_virtual_ips(provider):
            if move.new not in addresses[name].hosts:
                return False
    return True


def move_addresses(move: MasterMove) -> Iterator[str]:
    """Yield the overrides that point each written address of a master to its new host."""
    yield from _move_consul_nodes(move)
    yield from _move_host_lookups(move)
    yield from _move_script_addresses(move)
    yield from _move_keepalived_addresses(move)
    yield from _move_haproxy_backups(move)
    yield from _move_hosts_entries(move)


def _move_consul_nodes(move: MasterMove) -> Iterator[str]:
    """Point the master's external nodes to the new master, and the replica's away from it."""
    design = move.design
    moved = dict.fromkeys(find_master_nodes(design, move.store), move.new)

    mysql = design.mysql.get(move.store)
    if design.consul and mysql and mysql.published:
        replica_node = mysql.published.slave_name
        if design.consul.external_nodes.get(replica_node) == move.new:
            moved.setdefault(replica_node, move.old)

    for node, host in moved.items():
        yield f"consul.external-nodes.{node}={quote_name(host)}"


def _move_host_lookups(move: MasterMove) -> Iterator[str]:
    """Replace the old master's own host name in the lookups of clients."""
    for route in move.routes:
        question = route.question
        if question and question.kind == "node" and question.name == move.old.lower():
            domain = route.name[len(move.old) :]
            yield f"{'.'.join(route.path)}.lookup={quote_name(move.new + domain)}"


def _move_script_addresses(move: MasterMove) -> Iterator[str]:
    """Make the new master the first holder of each virtual IP that a script moves."""
    for name in move.list_virtual_ips("address"):
        hosts = move.design.address[name].hosts
        if hosts[0] == move.old:
            master_first = sorted(hosts, key=lambda host: host != move.new)
            yield f"address.{name}.hosts={format_names(master_first)}"


def _move_keepalived_addresses(move: MasterMove) -> Iterator[str]:
    """Give the new master the highest priority, unless a check of its role lets it win anyway."""
    for name in move.list_virtual_ips("keepalived"):
        spec = move.design.keepalived[name]
        if move.old not in spec.priority or _wins_by_role(spec, move):
            continue

        # Of equal priorities, the host's name would decide.
        highest = max(*spec.priority.values(), 2)
        for host, priority in zip(move.swap(spec.priority), spec.priority.values(), strict=True):
            moved = highest if host == move.new else min(priority, highest - 1)
            yield f"keepalived.{name}.priority.{host}={moved}"


def _wins_by_role(spec: VrrpInstanceSpec, move: MasterMove) -> bool:
    weights = [
        abs(script.weight)
        for script in spec.track_script.values()
        if script.of == move.store and script.asks == "role:master"
    ]
    rivals = (priority for host, priority in spec.priority.items() if host != move.new)
    return 0 in weights or spec.priority[move.new] + sum(weights) > max(rivals)


def _move_haproxy_backups(move: MasterMove) -> Iterator[str]:
    """Make the old master a backup server in each section whose check ignores the role."""
    used = {route.use.haproxy for route in move.routes}
    for name, proxy in move.design.haproxy.items():
        for key, section in proxy.listen.items():
            checks_role = section.question.endswith(_MASTER_QUESTIONS)
            if key in used and move.new in section.backup and not checks_role:
                backup = format_names(move.swap(section.backup))
                yield f"haproxy.{name}.listen.{key}.backup={backup}"


def _move_hosts_entries(move: MasterMove) -> Iterator[str]:
    """Put the new master first in each of the master's entries in a hand-written hosts file."""
    if move.design.hosts_file is None:
        return

    names = {move.store, *(route.name for route in move.routes if route.is_hand_written)}
    for name, hosts in move.design.hosts_file.entries.items():
        if name in names:
            lines = dict.fromkeys([move.new, *hosts])
            yield f"hosts-file.entries.{name}={format_names(lines)}"
