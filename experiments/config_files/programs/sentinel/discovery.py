"""Find the Sentinels that use one master name, but never discover each other.

Sentinels exchange hello messages through the servers that they monitor, and with the peers that
they know. One adopts another's master only if that has a later configuration epoch (Redis 7.0.15,
``sentinel.c``, ``sentinelProcessHelloMessage``).
"""

from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property, partial
from itertools import product
from typing import TYPE_CHECKING, NamedTuple

from sengu.experiments.config_files.base.addresses import Address, address_of
from sengu.experiments.config_files.base.components import find_components
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.hosts import own_aliases
from sengu.experiments.config_files.programs.redis.reader import REDIS_FILES
from sengu.experiments.config_files.programs.redis.start_command import master_line

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.deployment import Deployment
    from sengu.experiments.config_files.assembly.machines import Machines


@dataclass(frozen=True, eq=False)
class View:
    """The entries for one master in one Sentinel's file."""

    config: Config
    monitor: Directive

    @property
    def name(self) -> str:
        """The name of the master."""
        return self.monitor.words[2]

    def _find_all(self, statement: str) -> list[Directive]:
        return list(self.config.root.each("sentinel", statement, self.name))

    @cached_property
    def master(self) -> Address:
        """The monitored address."""
        return _read_address(self.monitor)

    @cached_property
    def replicas(self) -> list[Address]:
        """The replicas that the Sentinel has discovered."""
        lines = self._find_all("known-replica") + self._find_all("known-slave")
        return [_read_address(line) for line in lines]

    @cached_property
    def peers(self) -> list[Directive]:
        """The lines of the Sentinels that it has discovered."""
        return self._find_all("known-sentinel")

    @property
    def epoch(self) -> int:
        """The configuration epoch, which each failover raises."""
        values = [line.value for line in self._find_all("config-epoch")]
        return max((int(value) for value in values if value.isdecimal()), default=0)

    @property
    def myid(self) -> str:
        """The ID that a Sentinel saves at its first start; empty before that."""
        line = self.config.root.last("sentinel", "myid")
        return line.value if line else ""


class Stray(NamedTuple):
    """A Sentinel that monitors another server than the main group.

    Attributes:
        view: its own view.
        main: the views of the main group.
        is_independent: whether it has peers and replicas of its own, as a second deployment would.
    """

    view: View
    main: list[View]
    is_independent: bool


def _read_address(line: Directive) -> Address:
    return address_of(":".join(line.words[3:5]))


def list_views(deployment: Deployment) -> dict[str, list[View]]:
    """Return the Sentinels' views by the name of the master."""
    views: dict[str, list[View]] = {}
    for config in deployment.configs:
        if config.program.block != "sentinel":
            continue
        for monitor in config.root.each("sentinel", "monitor"):
            if len(monitor.words) > 3:
                views.setdefault(monitor.words[2], []).append(View(config, monitor))
    return views


def find_strays(deployment: Deployment) -> Iterator[Stray]:
    """Yield the Sentinels outside each master's main group: the largest one with replicas."""
    for views in list_views(deployment).values():
        if len({view.master for view in views}) < 2:
            continue

        machines = deployment.machines
        groups = find_components(views, partial(_are_in_contact, machines))
        main = max(groups, key=lambda group: (_has_replicas(deployment, group), len(group)))
        for group in groups:
            pairs = product(group, main)
            matches = {view.master.is_same_endpoint(peer.master, machines) for view, peer in pairs}
            if matches != {False}:
                continue

            has_peers = len(group) > 1 or bool(group[0].peers)
            is_independent = has_peers and _has_replicas(deployment, group)
            yield from (Stray(view, main, is_independent) for view in group)


def _has_replicas(deployment: Deployment, group: list[View]) -> bool:
    if any(view.replicas for view in group):
        return True

    lines = (master_line(config.root) for config in deployment.of(REDIS_FILES))
    upstreams = [address_of(":".join(line.words[1:3])) for line in lines if line]
    master = group[0].master
    return any(master.is_same_endpoint(upstream, deployment.machines) for upstream in upstreams)


def _are_in_contact(machines: Machines, first: View, second: View) -> bool:
    """Return whether two Sentinels share a server or a peer, or one updates the other."""
    servers = product((first.master, *first.replicas), (second.master, *second.replicas))
    if any(one.is_same_endpoint(other, machines) for one, other in servers):
        return True

    first_peers = {line.words[3:] for line in first.peers}
    if any(line.words[3:] in first_peers for line in second.peers):
        return True
    return _may_update(machines, first, second) or _may_update(machines, second, first)


def _may_update(machines: Machines, sender: View, receiver: View) -> bool:
    """Return whether a Sentinel may know another that has peers, or that missed a failover."""
    if not receiver.peers and receiver.epoch >= sender.epoch:
        return False

    aliases = next(own_aliases(receiver.config))
    hosts = (*aliases.addresses, *aliases.names)
    if not hosts and not receiver.myid:
        return bool(sender.peers)

    for line in sender.peers:
        peer_host = _read_address(line).host
        if line.value == receiver.myid or any(machines.same(peer_host, host) for host in hosts):
            return True
    return False
