"""The Sentinels of one monitored master, and the Redis servers that they can discover."""

from collections.abc import Callable
from typing import Final

from sengu.models.base.hosts.process import Process
from sengu.models.redis.instance import Instance
from sengu.models.sentinel import known_instances
from sengu.models.sentinel.sentinel import Sentinel
from sengu.models.sentinel.spec import SentinelSpec
from sengu.models.sentinel.timers import draw_phases
from sengu.sim.engine import Kernel
from sengu.sim.network import Network
from sengu.sim.state import Entity, hidden, state


class SentinelGroup(Entity):
    """The Sentinels that monitor one master.

    Attributes:
        members: the Sentinels in service.
        all_members: all Sentinels that were ever added, including removed ones.
        instances: the Redis servers, by address.
        reconfig_script: the ``client-reconfig-script``, called with a host and the new master.
        subscribers: called with a Sentinel and the new master when it publishes +switch-master.
    """

    members: tuple[Sentinel, ...] = state(())
    all_members: tuple[Sentinel, ...] = hidden(())
    instances: dict[str, Instance] = hidden({})
    subscribers: tuple[Callable[[Sentinel, str], object], ...] = hidden(())
    first_master: Final[str]
    reconfig_script: Final[Callable[[str, str], object]]

    def __init__(
        self,
        kernel: Kernel,
        name: str,
        instances: dict[str, Instance],
        first_master: str,
        reconfig_script: Callable[[str, str], object] = lambda host, master: None,
    ) -> None:
        super().__init__(kernel, f"sentinel-group/{name}")
        self.reconfig_script = reconfig_script
        self.first_master = first_master
        self.instances = instances

    def add(self, process: Process, spec: SentinelSpec, network: Network, master: str) -> Sentinel:
        """Add a Sentinel that knows only the master's address."""
        stream = self.kernel.stream(process.path, "phases")
        phases = draw_phases(stream, self.kernel.now, spec, index=len(self.all_members))
        sentinel = Sentinel(process, spec, network, self, master, phases)

        self.members = (*self.members, sentinel)
        self.all_members = (*self.all_members, sentinel)
        return sentinel

    def member(self, name: str) -> Sentinel:
        """Return the Sentinel called ``name``."""
        return next(member for member in self.all_members if member.name == name)

    def remove(self, sentinel: Sentinel) -> None:
        """Stop a Sentinel permanently. Its peers keep counting it."""
        sentinel.process.remove()
        sentinel.retire()
        self.members = tuple(member for member in self.members if member is not sentinel)

    def settle(self) -> None:
        """Initialise the steady state, in which all Sentinels know and reach every instance."""
        for sentinel in self.members:
            master = self.instances[sentinel.master]
            for replica in master.info.replicas:
                known_instances.discover_replica(sentinel, replica)

            for other in self.members:
                if other is not sentinel:
                    peer = known_instances.add_sentinel(sentinel, other)
                    peer.link.settle()

            for view in sentinel.views:
                view.settle()
            for channel in sentinel.channels:
                channel.settle()
