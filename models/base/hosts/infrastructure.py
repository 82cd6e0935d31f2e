"""The infrastructure of a world: its hosts, network and processes."""

from dataclasses import dataclass
from typing import TYPE_CHECKING, Final

from sengu.models.base.hosts.host import Host
from sengu.models.base.hosts.process import Process
from sengu.models.base.spec.base import BootPolicy
from sengu.models.base.spec.cache import cache_per_design
from sengu.models.base.system import qualified_name
from sengu.sim.distributions import Distribution, Uniform
from sengu.sim.engine import Kernel
from sengu.sim.network import Network
from sengu.sim.tcp import SYNS_DOUBLING_NS, SYNS_LINEAR_NS
from sengu.sim.trace import Trace

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

PUBLIC: Final = "public"
"""The name of the pseudo-host from which users connect. No fault affects it."""

# Replicas and applications retry about once a second (replicationCron; an application's retry
# interval), so they reconnect within a second after a partition heals.
_RETRIED_EVERY_SECOND: Final = Uniform(0.0, 1.0)


def build_hosts(kernel: Kernel, trace: Trace, design: DesignSpec) -> dict[str, Host]:
    """Create the hosts of a design, sorted by name."""
    return {
        name: Host(kernel, name, trace, design.hosts[name].fsync) for name in sorted(design.hosts)
    }


def build_network(kernel: Kernel, design: DesignSpec) -> Network:
    """Create the network of a design. The public pseudo-host is in a site of its own."""
    site_of = {name: host.site for name, host in design.hosts.items()}
    site_of[PUBLIC] = PUBLIC
    within, between = design.network.within_site, design.network.between_sites

    def delay_ns(site: str, other_site: str) -> int:
        return within if site == other_site or between is None else between

    linear = design.network.tcp_syn_linear_timeouts > 0
    syns_ns = SYNS_LINEAR_NS if linear else SYNS_DOUBLING_NS
    return Network(
        kernel,
        site_of,
        delay_ns,
        lambda site, other_site: _RETRIED_EVERY_SECOND,
        syns_ns,
        design.network.unreachable_hosts,
    )


@cache_per_design
def _list_placements(design: DesignSpec) -> frozenset[tuple[str, str]]:
    return frozenset((placed.process, placed.host) for placed in design.programs())


class ProcessTable:
    """Factory and registry of processes, keyed by names such as ``redis@a01``."""

    def __init__(self, kernel: Kernel, design: DesignSpec, hosts: dict[str, Host]) -> None:
        self.kernel = kernel
        self.design = design
        self.hosts = hosts
        self.by_name: dict[str, Process] = {}

    def make(
        self,
        program: str,
        host: str,
        restart: Distribution | None,
        start_at_boot: BootPolicy = "always",
        *,
        boots: bool = True,
        runs: str = "",
        group: str = "",
    ) -> Process:
        """Create the process ``program@host``.

        ``restart`` is the supervisor's restart delay, if it has one. ``boots`` is false if another
        program starts the process. ``runs`` is the kind of program, if ``program`` is a custom
        process name. ``group`` is its block, if other blocks may run the same program on this host.
        """
        qualified = qualified_name(program, group)
        if group and (qualified, host) in _list_placements(self.design):
            program, runs = qualified, program
        name = f"{program}@{host}"
        if name in self.by_name:
            raise ValueError(f"two processes are called {name}")
        boot = self.design.hosts[host].boot if boots else None
        process = Process(
            self.kernel,
            name,
            self.hosts[host],
            supervisor=restart,
            boot=boot,
            boot_policy=start_at_boot,
            runs=runs,
        )
        self.by_name[name] = process
        return process


@dataclass(frozen=True)
class Infrastructure:
    """Infrastructure shared by all models of a run: kernel, trace, hosts, network, processes.

    ``started_by_manager`` holds the names of the data stores whose servers are started by their
    failover manager rather than at boot.
    """

    kernel: Kernel
    trace: Trace
    design: DesignSpec
    hosts: dict[str, Host]
    network: Network
    table: ProcessTable
    started_by_manager: frozenset[str]

    @classmethod
    def from_design(
        cls, kernel: Kernel, design: DesignSpec, *, traced: bool, started_by_manager: frozenset[str]
    ) -> Infrastructure:
        """Create the hosts and the network of a design, without any processes."""
        trace = Trace(enabled=traced)
        hosts = build_hosts(kernel, trace, design)
        network = build_network(kernel, design)
        table = ProcessTable(kernel, design, hosts)
        return cls(kernel, trace, design, hosts, network, table, started_by_manager)

    def server_process(
        self,
        program: str,
        host: str,
        store: str,
        restart: Distribution | None,
        start_at_boot: BootPolicy,
        runs: str = "",
    ) -> Process:
        """Create the process of a server of the data store ``store``."""
        standalone = store not in self.started_by_manager
        return self.table.make(
            program,
            host,
            restart if standalone else None,
            start_at_boot,
            boots=standalone,
            runs=runs,
        )
