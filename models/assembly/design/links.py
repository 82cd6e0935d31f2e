"""Derive which hosts of a design communicate with each other.

Network faults skip the links between hosts that never communicate. Some programs contact a peer
only after a failure, so the traffic of the steady state does not show every link that is needed.
"""

from collections import defaultdict
from collections.abc import Iterator
from itertools import pairwise
from typing import get_args

from sengu.models.application.spec import CallSpec, StoreUseSpec, VipProvider
from sengu.models.assembly.design.design import DesignSpec


def declared_links(design: DesignSpec) -> Iterator[tuple[str, str]]:
    """Yield enough pairs of hosts to connect each block with everything that it depends on.

    The pairs form chains: hosts that are connected through others count as peers too.
    """
    hosts = defaultdict[str, list[str]](list)
    for program in design.programs():
        hosts[program.group or str(program.place[0])].append(program.host)
    for name, dependencies in _dependencies(design):
        for dependency in dependencies:
            if hosts[name] and hosts[dependency]:
                yield hosts[name][0], hosts[dependency][0]
    for group in hosts.values():
        yield from pairwise(group)


def _dependencies(design: DesignSpec) -> Iterator[tuple[str, list[str]]]:
    """Yield the name of each block that depends on others, with the names of its dependencies."""
    for name, application in design.applications.items():
        yield name, [*application.calls]
        for store in application.stores:
            yield name, [*design.parts_of(store)]
        uses: list[StoreUseSpec | CallSpec] = [*application.stores.values()]
        uses += application.calls.values()
        for use in uses:
            if use.resolver in get_args(VipProvider):
                addresses = getattr(design, use.resolver.replace("-", "_"))
                yield name, [use.lookup] if use.lookup else [*addresses]
    for name, proxy in design.haproxy.items():
        yield name, [section.of for section in proxy.listen.values()]
    for name, monitor in design.mysqlfailover.items():
        yield name, [monitor.of]
    # Every coordination service of a design is shared by all managers that need one.
    for name in (*design.patroni, *design.cloudnative_pg, *design.vip_manager):
        yield name, ["etcd", "consul", "kubernetes"]
