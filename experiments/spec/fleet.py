"""Replace a large class of interchangeable application hosts by a few weighted ones.

The faults of an incident divide a class into *blocks*: hosts that the same faults hit. Each block
is simulated by at least one *stand-in*, whose weight is the number of hosts that it stands for. The
class's representative is always simulated as itself.
"""

from collections import Counter, defaultdict
from collections.abc import Iterable, Sequence, Set
from typing import Final, NamedTuple

from sengu.experiments.spec.symmetry import HostSymmetry, count_references
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.spec.cache import cache_per_design

STAND_INS: Final = 3
"""Enough for the blocks of two overlapping faults, unless both hit a share of the same site."""

MIN_CLASS: Final = 2 * (1 + STAND_INS)
"""A class is reduced if that leaves at most half of its hosts."""


class Block(NamedTuple):
    """Hosts that the same faults hit, and the weight of each host that is simulated for them."""

    hosts: tuple[str, ...]
    weights: dict[str, int]


class Fleet:
    """A design with large classes of application hosts.

    Attributes:
        design: the design with only the representatives and the stand-ins of those classes.
        hosts: the hosts of those classes.
        representatives: the first host of each class.
        blocks: their division by faults that hit no host of a class but its representative.
    """

    def __init__(self, design: DesignSpec, classes: Sequence[tuple[str, ...]]) -> None:
        self._classes = classes
        self.hosts = frozenset().union(*classes)

        dropped: set[str] = set()
        for hosts in classes:
            dropped.update(hosts[1 + STAND_INS :])
        self.design = _drop_hosts(design, dropped)

        self.representatives = frozenset(hosts[0] for hosts in classes)
        self.blocks = self.divide([self.representatives]) or ()

    def divide(self, hits: Sequence[Set[str]]) -> tuple[Block, ...] | None:
        """Return the blocks of faults that hit these hosts; None if there are too many."""
        blocks: list[Block] = []
        for representative, *others in self._classes:
            groups: defaultdict[tuple[bool, ...], list[str]] = defaultdict(list)
            for host in others:
                is_hit = tuple(host in hit for hit in hits)
                groups[is_hit].append(host)
            if len(groups) > STAND_INS:
                return None
            class_blocks = _assign_stand_ins(groups, others[:STAND_INS])

            # The representative joins the block of its faults, and stands only for itself.
            is_hit = tuple(representative in hit for hit in hits)
            block = class_blocks.get(is_hit, Block(hosts=(), weights={}))
            class_blocks[is_hit] = Block(
                hosts=(representative, *block.hosts), weights={representative: 1} | block.weights
            )
            blocks += class_blocks.values()
        return tuple(blocks)

    def expand(self, hosts: Iterable[str]) -> tuple[str, ...]:
        """Return some hosts of the smaller design, and those that they stand for in `blocks`."""
        found = {*hosts}
        others = (block.hosts for block in self.blocks if found & block.weights.keys())
        return tuple(sorted(found.union(*others)))

    def find_hosts(self, target: str) -> frozenset[str]:
        """Return the hosts of the classes that a host, process, link or list of them names."""
        names = {part.strip().rpartition("@")[2] for part in target.split(",")}

        # A host's name may contain hyphens, so any hyphen may separate the ends of a link.
        ends: set[str] = set()
        for name in names - self.hosts:
            for index, character in enumerate(name):
                if character == "-":
                    ends.add(name[:index])
                    ends.add(name[index + 1 :])
        return self.hosts & (names | ends)


@cache_per_design
def find_fleet(design: DesignSpec) -> Fleet | None:
    """Return the fleet of a design; None if it has no large class whose hosts may be weighted.

    No program may count those hosts or tell them apart. That excludes calls, readiness checks, pods
    and every application that another block refers to.
    """
    if len(design.hosts) < MIN_CLASS:
        return None

    references = count_references(design)
    excluded: set[str] = set()
    for name, spec in design.applications.items():
        if spec.calls or spec.readiness_check or spec.traffic != "public" or references[name]:
            excluded.update(spec.instances.values())

    classes = []
    for hosts in HostSymmetry(design).list_classes():
        representative = hosts[0]
        may_be_weighted = representative not in excluded and not design.hosts[representative].pod
        if len(hosts) >= MIN_CLASS and may_be_weighted:
            classes.append(hosts)
    return Fleet(design, classes) if classes else None


def _assign_stand_ins(
    groups: dict[tuple[bool, ...], list[str]], stand_ins: Sequence[str]
) -> dict[tuple[bool, ...], Block]:
    """Give each group a stand-in, and the rest to the groups with most hosts for each."""
    counts = Counter(groups.keys())
    while counts.total() < len(stand_ins):
        most_crowded = max(groups, key=lambda key: len(groups[key]) / counts[key])
        counts[most_crowded] += 1

    unused = iter(stand_ins)
    blocks = {}
    for key, hosts in groups.items():
        count = counts[key]
        weights = {next(unused): len(hosts[offset::count]) for offset in range(count)}
        blocks[key] = Block(hosts=tuple(hosts), weights=weights)
    return blocks


def _drop_hosts(design: DesignSpec, dropped: Set[str]) -> DesignSpec:
    hosts = {name: host for name, host in design.hosts.items() if name not in dropped}

    applications = {}
    for name, spec in design.applications.items():
        instances = {program: host for program, host in spec.instances.items() if host in hosts}
        applications[name] = spec.model_copy(update={"instances": instances})
    return design.model_copy(update={"hosts": hosts, "applications": applications})
