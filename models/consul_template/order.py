"""The order of a service's lines in a hosts file, which determines where requests go.

consul-template sorts instances by node name (``dependency/health_service.go``, v0.10.0), so all
hosts have the same first line. The other orders are hypothetical: they model a template that does
its own sorting.
"""

from collections.abc import Mapping, Sequence

from sengu.models.consul_template.spec import Order
from sengu.models.consul_template.template import Entries, Services
from sengu.sim.engine import Kernel

Ranking = Mapping[str, Sequence[str]]
"""The nodes of each service, in the order of their lines."""


def rank_nodes(order: Order, listed: Ranking, kernel: Kernel, host: str) -> Ranking:
    """Return the ranking for one host; ``listed`` has the nodes in the design's order.

    A shuffled order is fixed for the run; otherwise each render would change the file.
    """
    if order == "by-name":
        return frozendict()
    if order == "as-listed":
        return frozendict({service: tuple(nodes) for service, nodes in listed.items()})

    def draw(node: str) -> float:
        return kernel.stream(f"consul-template@{host}", "order", node).uniform_at(0)

    shuffled = {service: tuple(sorted(nodes, key=draw)) for service, nodes in listed.items()}
    return frozendict(shuffled)


def reorder(services: Services, ranking: Ranking) -> Services:
    """Sort each service's instances by rank. Services without a ranking stay sorted by name."""
    if not ranking:
        return services

    reordered = []
    for name, instances in services:
        if name in ranking:
            reordered.append((name, _sort_by_node(instances, ranking[name])))
        else:
            reordered.append((name, instances))
    return tuple(reordered)


def _sort_by_node(instances: Entries, nodes: Sequence[str]) -> Entries:
    return tuple(sorted(instances, key=lambda entry: nodes.index(entry[0])))
