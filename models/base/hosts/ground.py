"""The ground that a world stands on: its hosts, network and processes."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING, Final

from sengu.models.base.hosts.host import Host
from sengu.models.base.hosts.process import Process
from sengu.sim.distributions import Distribution, Uniform
from sengu.sim.engine import Kernel
from sengu.sim.network import Network
from sengu.sim.tcp import SYNS_DOUBLING_NS, SYNS_LINEAR_NS
from sengu.sim.trace import Trace

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

PUBLIC: Final = "public"
"""The users' end of the network: a host name that no fault strikes."""

# Replication and applications try to connect about once a second (replicationCron; an
# application's retry interval), so they find a healed path within a second.
_RETRIED_EVERY_SECOND: Final = Uniform(0.0, 1.0)


def build_hosts(kernel: Kernel, trace: Trace, design: DesignSpec) -> dict[str, Host]:
    """Return the hosts by name, sorted."""
    return {
        name: Host(kernel, name, trace, design.hosts[name].fsync) for name in sorted(design.hosts)
    }


def build_network(kernel: Kernel, design: DesignSpec) -> Network:
    """Return the network; the public end is one site away from everybody."""
    site_of = {name: host.site for name, host in design.hosts.items()}
    site_of[PUBLIC] = PUBLIC
    within, between = design.network.within_site, design.network.between_sites

    def delay_ns(one: str, other: str) -> int:
        return within if one == other or between is None else between

    linear = design.network.tcp_syn_linear_timeouts > 0
    syns_ns = SYNS_LINEAR_NS if linear else SYNS_DOUBLING_NS
    return Network(kernel, site_of, delay_ns, lambda one, other: _RETRIED_EVERY_SECOND, syns_ns)


class ProcessTable:
    """Makes processes and keeps them by name (``redis@a01``)."""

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
        *,
        boots: bool = True,
        runs: str = "",
    ) -> Process:
        """Make the process ``program@host``; ``restart`` is the supervisor's delay, if any.

        ``boots``: it starts with its host, and not by another program. ``runs``: the program, if
        the process has a name of its own.
        """
        name = f"{program}@{host}"
        if name in self.by_name:
            raise ValueError(f"two processes are called {name}")
        boot = self.design.hosts[host].boot if boots else None
        process = Process(
            self.kernel, name, self.hosts[host], supervisor=restart, boot=boot, runs=runs
        )
        self.by_name[name] = process
        return process


@dataclass(frozen=True)
class Infrastructure:
    """Infrastructure shared by all models of a run: kernel, trace, hosts, network, processes.

    ``started_by_manager`` are the data stores whose servers are started by their manager alone.
    """

    kernel: Kernel
    trace: Trace
    design: DesignSpec
    hosts: dict[str, Host]
    network: Network
    table: ProcessTable
    started_by_manager: frozenset[str]

    @classmethod
    def prepared(
        cls, kernel: Kernel, design: DesignSpec, *, traced: bool, started_by_manager: frozenset[str]
    ) -> Infrastructure:
        """Return hosts and network of a design, on which nothing runs as yet."""
        trace = Trace(enabled=traced)
        hosts = build_hosts(kernel, trace, design)
        network = build_network(kernel, design)
        table = ProcessTable(kernel, design, hosts)
        return cls(kernel, trace, design, hosts, network, table, started_by_manager)

    def server_process(
        self, program: str, host: str, store: str, restart: Distribution | None, runs: str = ""
    ) -> Process:
        """Make the process of a server of that data store."""
        alone = store not in self.started_by_manager
        return self.table.make(program, host, restart if alone else None, boots=alone, runs=runs)
