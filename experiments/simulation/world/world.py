"""The container for everything in one simulated world."""

from dataclasses import dataclass, field

from sengu.experiments.simulation.world.lookups import Directory
from sengu.experiments.simulation.world.planned_swaps import PlannedSwaps, Switchovers
from sengu.experiments.simulation.world.service_state import ServiceState
from sengu.models.application.application import Application
from sengu.models.assembly.faults.targets import Targets
from sengu.models.base.hosts.host import Host
from sengu.models.base.hosts.process import Process
from sengu.models.base.people.escalation import Escalation
from sengu.models.base.people.operator import Operator
from sengu.models.base.stores.failover import Manager
from sengu.models.base.stores.fronts import Front
from sengu.models.base.stores.runbook import Runbook
from sengu.models.base.stores.store import Clusters, Store
from sengu.models.base.system import Lane
from sengu.models.consul.cluster import ConsulCluster
from sengu.models.names.names import Names
from sengu.models.script.script import Script
from sengu.sim.engine import Kernel
from sengu.sim.fault_sources import FaultSource, TriggeredSource
from sengu.sim.faults import FaultBoard
from sengu.sim.network import Network
from sengu.sim.repair import Crew
from sengu.sim.trace import Trace


@dataclass(frozen=True)
class World:
    """A fully connected world in its initial state.

    ``managers`` holds the failover manager of each store, and ``runbooks`` the actions that
    operators can perform on each store. ``switchovers`` is filled on first use. ``sources``
    generate the faults that have a distribution of times between failures, and ``boot_sources``
    those that may occur at a boot, each with its host.
    """

    kernel: Kernel
    trace: Trace
    hosts: dict[str, Host]
    processes: dict[str, Process]
    network: Network
    stores: dict[str, Store]
    managers: dict[str, Manager]
    clusters: Clusters
    directory: Directory
    applications: dict[str, tuple[Application, ...]]
    service: ServiceState
    board: FaultBoard
    targets: Targets
    crews: tuple[Crew, ...]
    sources: tuple[FaultSource, ...]
    boot_sources: dict[TriggeredSource, str]
    operators: list[Operator] = field(default_factory=list)
    runbooks: dict[str, Runbook] = field(default_factory=dict)
    swaps: dict[str, PlannedSwaps] = field(default_factory=dict)
    switchovers: dict[str, Switchovers] = field(default_factory=dict)
    scripts: dict[str, Script] = field(default_factory=dict)

    @property
    def instances(self) -> tuple[Application, ...]:
        """The instances of all applications."""
        return self.service.instances

    @property
    def escalation(self) -> Escalation | None:
        """The team to which incidents escalate, or None if nobody is on call."""
        return next((team for team in self.operators if isinstance(team, Escalation)), None)

    @property
    def consul(self) -> ConsulCluster | None:
        """The Consul cluster, if there is one."""
        return self.clusters.get("consul")

    @property
    def names(self) -> Names | None:
        """The name service of the hosts, if the design has one."""
        return self.directory.names

    @property
    def frontends(self) -> dict[str, Front]:
        """The proxies and virtual IPs, keyed by design block."""
        return self.directory.fronts

    @property
    def cluster_lanes(self) -> list[Lane]:
        """The timeline lanes of the consensus clusters."""
        return [cluster.lane for cluster in self.clusters.values()]
