"""The shapes that make up one scene of a diagram; ``templates/topology.svg`` renders them.

Colour shows state only, with the meanings of ``figures/style.py``. Programs are distinguished by
their letter icons.
"""

from collections.abc import Collection, Iterator
from typing import Final, Literal, NamedTuple

from sengu.experiments.figures.drawings.layout import (
    FULL,
    LEFT,
    RIGHT,
    SMALL,
    Box,
    Layout,
    Spacing,
    compute_layout,
    program_name,
)
from sengu.experiments.figures.drawings.scene import (
    MASTER,
    AddressPair,
    ProcessState,
    Scene,
)
from sengu.experiments.figures.drawings.topology import Topology, build_topology, process_address
from sengu.experiments.phrases import join_words
from sengu.experiments.simulation.trials.unserved import ALL_USERS, name_users
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.system import HEALTHY_STYLES, Look, PlacedProgram, System

ArrowKind = Literal["replication", "stopped", "monitoring", "requests", "partition"]

HOST_STYLES: Final[dict[str, Look]] = {
    "down": "failed",
    "hung": "frozen",
    "partitioned": "isolated",
    "slow": "impaired",
}
_REQUEST_OFFSET: Final = 15
"""The y offset at which request arrows attach to a program, below the replication arrows."""

_SERVICE_STATUS: Final = {
    "good": ProcessState("users are served", "nominal"),
    "unprotected": ProcessState("served, unprotected", "recovering"),
    "degraded": ProcessState("some requests fail", "alarmed"),
    "down": ProcessState("outage", "failed"),
    "split-brain": ProcessState("TWO MASTERS", "doubled"),
}


class Drawing(NamedTuple):
    """A design laid out for drawing; ``assumed`` lists the boxes of hosts that were guessed.

    ``requests`` are the paths of the requests before any fault, which only a trial can find.
    """

    design: DesignSpec
    topology: Topology
    spacing: Spacing
    layout: Layout
    assumed: frozenset[str]
    requests: frozenset[AddressPair] = frozenset()

    @property
    def legend(self) -> dict[str, System]:
        """The systems in the drawing, keyed by their letter icon."""
        drawn = (program for programs in self.topology.programs.values() for program in programs)
        return {program.system.letter: program.system for program in drawn}

    @property
    def program_names(self) -> set[str]:
        """The labels of all its programs."""
        drawn = (program for programs in self.topology.programs.values() for program in programs)
        return {program_name(program) for program in drawn}


class DrawnProgram(NamedTuple):
    """A program in its host's box. ``badge`` shows its role or failure state, and may be empty."""

    program: PlacedProgram
    box: Box
    name: str
    badge: str
    look: Look


class DrawnHost(NamedTuple):
    """A host's box. ``state`` is empty while the host is healthy."""

    name: str
    box: Box
    state: str
    programs: list[DrawnProgram]

    @property
    def split_brain(self) -> bool:
        """Whether the host runs one of the masters of a split brain."""
        return any(program.look == "doubled" for program in self.programs)


class Arrow(NamedTuple):
    """A curved arrow between two hosts: the points of its Bézier curve, and its head in SVG."""

    kind: ArrowKind
    title: str
    curve: tuple[tuple[float, float], ...]
    head: str
    middle: tuple[float, float]

    @property
    def path(self) -> str:
        """The SVG path of the line."""
        start, *others = (f"{x} {y}" for x, y in self.curve)
        return f"M{start} C{' '.join(others)}"


def draw(design: DesignSpec, *, small: bool = False) -> Drawing:
    """Lay out a design. A ``small`` drawing shows programs as letters."""
    topology = build_topology(design)
    spacing = SMALL if small else FULL
    assumed = design.assumed_hosts
    dashed = frozenset(box for box, hosts in topology.members.items() if hosts[0] in assumed)
    return Drawing(design, topology, spacing, compute_layout(topology, spacing), dashed)


def build_initial_scene(drawing: Drawing) -> Scene:
    """Return the scene before any fault: initial roles, replication and request paths."""
    topology = drawing.topology
    return Scene(
        processes={
            process_address(server): ProcessState(MASTER, "leading")
            if server is servers[0]
            else ProcessState(
                "synced" if server.system.is_multi_primary else "replica", "following"
            )
            for servers in topology.stores.values()
            for server in servers
        },
        replication=frozenset(topology.replication),
        requests=drawing.requests,
    )


def service_status(scene: Scene) -> ProcessState:
    """Return the text and style of the status strip, which shows the state of the service."""
    status = _SERVICE_STATUS[scene.service]
    if scene.service == "down" and scene.unserved_share < ALL_USERS:
        return status._replace(word=f"{name_users(scene.unserved_share)} are down")

    split = [store for store, masters in scene.masters.items() if len(masters) > 1]
    if split and len(scene.masters) > 1:
        return status._replace(word=f"{status.word}: {join_words(split)}")
    return status


def build_host_shapes(drawing: Drawing, scene: Scene) -> Iterator[DrawnHost]:
    """Yield the hosts and their programs in a scene."""
    for name, box in drawing.layout.hosts.items():
        programs = []
        for program in drawing.topology.programs[name]:
            address = process_address(program)
            word, look = scene.processes.get(address, ProcessState("", "nominal"))
            if not program.system.stores_data and look in HEALTHY_STYLES:
                word, look = "", "nominal"
            badge = program.system.leader.upper() if word == MASTER else word
            slot = drawing.layout.programs[address]
            programs.append(DrawnProgram(program, slot, program_name(program), badge, look))
        # A box of several hosts shows a state only if they all have it.
        states = {scene.hosts.get(host, "") for host in drawing.topology.members[name]}
        yield DrawnHost(name, box, states.pop() if len(states) == 1 else "", programs)


def build_arrows(drawing: Drawing, scene: Scene) -> Iterator[Arrow]:
    """Yield the arrows of a scene in drawing order, with the most important ones last."""
    topology, flowing = drawing.topology, scene.replication
    connected = {*flowing, *((target, source) for source, target in flowing)}
    replicating = {target for _, target in flowing}
    pairs: dict[ArrowKind, Collection[AddressPair]] = {
        "monitoring": topology.monitoring if drawing.spacing.named else (),
        "requests": scene.requests,
        "stopped": [
            pair
            for pair in topology.replication
            if pair not in connected and pair[1] not in replicating
        ],
        "replication": flowing,
        "partition": scene.broken_routes,
    }
    box_of = {host: box for box, hosts in topology.members.items() for host in hosts}
    for kind, kind_pairs in pairs.items():
        paths = set()
        for pair in sorted(kind_pairs):
            source, target = (box_of.get(end.rpartition("@")[2]) for end in pair)
            # The hosts of one box share one arrow.
            key = source, target, pair[1] if kind == "requests" else pair
            if source is not None and target is not None and source != target and key not in paths:
                paths.add(key)
                yield _build_arrow(drawing, kind, pair, source, target)


def _build_arrow(
    drawing: Drawing, kind: ArrowKind, pair: AddressPair, source: str, target: str
) -> Arrow:
    layout = drawing.layout
    start, end = layout.hosts[source], layout.hosts[target]
    # An endpoint that is not a drawn program attaches to the host's name.
    y1, y2 = (
        layout.programs.get(address, box).y + (_REQUEST_OFFSET if kind == "requests" else 9)
        for address, box in zip(pair, (start, end), strict=True)
    )
    if start.x == end.x:
        column = layout.columns[source]
        # Only replication and monitoring have a margin reserved at the outer side.
        outwards = kind not in ("requests", "partition")
        leftwards = column == (LEFT if outwards else RIGHT)
        x1 = x2 = start.x if leftwards else start.x + start.width
        pull1 = pull2 = (drawing.spacing.margin + 4) * (-1 if leftwards else 1)
    else:
        rightwards = end.x > start.x
        x1, x2 = start.x + start.width * rightwards, end.x + end.width * (not rightwards)
        pull1 = (x2 - x1) // 2
        pull2 = -pull1
    return Arrow(
        kind,
        f"{kind}: {pair[0]} to {pair[1]}",
        ((x1, y1), (x1 + pull1, y1), (x2 + pull2, y2), (x2, y2)),
        f"M{x2} {y2} l{8 if pull2 > 0 else -8} -4.5 v9 z",
        ((x1 + x2) / 2 + 0.375 * (pull1 + pull2), (y1 + y2) / 2),
    )


def describe(drawing: Drawing, scene: Scene) -> str:
    """Describe the drawing as text, for screen readers."""
    site_of = {host: site for site, hosts in drawing.topology.sites.items() for host in hosts}
    sentences = [f"{a} and {b} are partitioned." for a, b in sorted(scene.broken_links)]
    for host in build_host_shapes(drawing, scene):
        programs = "; ".join(
            f"{program.name} {program.badge.lower()}".strip() for program in host.programs
        )
        state = f" is {host.state}" if host.state else ""
        sentences.append(f"{host.name} at {site_of[host.name]}{state}: {programs or 'no program'}.")
    return " ".join(sentences)
