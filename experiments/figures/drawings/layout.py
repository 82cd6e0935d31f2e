"""Layout of a design's drawing: the positions of sites, hosts, programs and links, in pixels.

The two sites with most of the data form the left and right columns (with one site: its masters and
its replicas). Further sites go into a middle column, below the hosts of the other two, so that
they cover no arrow between those.
"""

from collections.abc import Iterable, Iterator, Sequence
from itertools import combinations
from typing import Final, NamedTuple

from rich.cells import cell_len

from sengu.experiments.figures.drawings.topology import Topology, process_address
from sengu.models.base.system import PlacedProgram

LEFT, MIDDLE, RIGHT = range(3)

SITE_HEAD: Final = 32
HOST_HEAD: Final = 24
ROW: Final = 20
ROW_GAP: Final = 11
CHIP: Final = 17
BADGE: Final = 72
"""The width of the label that gives a server's role."""
CAPTION: Final = 12
"""The height of the line above that label, which names the store in a small drawing."""
STATUS: Final = 30
"""The height of the status strip below the sites."""
CHAR_WIDTH: Final = 7.2
"""The approximate width of a 13 px letter."""
BOLD_CHAR_WIDTH: Final = 8.6
SMALL_CHAR_WIDTH: Final = 5.6
"""The approximate letter widths of a host name in 13 px bold and in 10 px regular."""


class Spacing(NamedTuple):
    """The dimensions that differ between a full drawing and a small one.

    Attributes:
        named: whether each program has a row with its name; if not, only servers have a row.
        padding: the space between a site's border and its hosts.
        gap, narrow_gap: the space between columns in a two-column and in a three-column layout.
        margin: the space at the sides, for arrows between hosts of one column.
        max_width: the maximum width of a host; longer names are truncated.
    """

    named: bool
    padding: int
    gap: int
    narrow_gap: int
    margin: int
    max_width: int


FULL: Final = Spacing(True, 12, 130, 56, 44, 330)
SMALL: Final = Spacing(False, 6, 56, 22, 22, 150)


class Box(NamedTuple):
    """A rectangle."""

    x: int
    y: int
    width: int
    height: int


class Layout(NamedTuple):
    """The size of a drawing and the boxes of its parts.

    ``programs`` are keyed by address, ``links`` by a pair of sites, ``columns`` by host.
    """

    width: int
    height: int
    sites: dict[str, Box]
    hosts: dict[str, Box]
    programs: dict[str, Box]
    links: dict[tuple[str, str], Box]
    columns: dict[str, int]


def program_name(program: PlacedProgram) -> str:
    """Return a program's label without its initial role, since the badge shows the current one."""
    return program.text.partition(", ")[0] if program.system.stores_data else program.text


def compute_layout(topology: Topology, spacing: Spacing = FULL) -> Layout:
    """Lay out a design. Positions depend only on the design, so nothing moves during a failure."""
    columns = _assign_columns(topology)
    width = _host_width(topology, spacing)
    slots = {
        host: dict(_program_slots(programs, width, spacing))
        for host, programs in topology.programs.items()
    }
    heights = {
        host: max((slot.y + ROW for slot in host_slots.values()), default=HOST_HEAD) + 3
        for host, host_slots in slots.items()
    }
    # An arrow between two hosts of the same column curves outwards, and needs a margin.
    column_of = {
        address: columns[host] for host, host_slots in slots.items() for address in host_slots
    }
    servers = ([*map(process_address, store)] for store in topology.stores.values())
    pairs = [
        *topology.monitoring,
        *(pair for addresses in servers for pair in combinations(addresses, 2)),
    ]
    curved = {column_of[a] for a, b in pairs if column_of[a] == column_of[b]}
    left = (spacing.margin if LEFT in curved else 2) + spacing.padding
    has_middle = MIDDLE in columns.values()
    step = width + (spacing.narrow_gap if has_middle else spacing.gap) + 2 * spacing.padding
    lefts = (left, left + step, left + step * (1 + has_middle))
    tops = _host_tops(topology, columns, heights)
    hosts = {host: Box(lefts[columns[host]], tops[host], width, heights[host]) for host in slots}
    bottom = max(box.y + box.height for box in hosts.values()) + spacing.padding
    sites = {
        site: _site_box(
            [hosts[host] for host in site_hosts], columns[site_hosts[0]], bottom, spacing.padding
        )
        for site, site_hosts in topology.sites.items()
    }
    programs = {
        address: slot._replace(x=hosts[host].x + slot.x, y=hosts[host].y + slot.y)
        for host, host_slots in slots.items()
        for address, slot in host_slots.items()
    }
    right = max(box.x + box.width for box in sites.values())
    right += spacing.margin if RIGHT in curved else 2
    return Layout(right, bottom + STATUS, sites, hosts, programs, dict(_link_boxes(sites)), columns)


def _host_width(topology: Topology, spacing: Spacing) -> int:
    # In a small drawing, a long host name gets a smaller font before it widens the box.
    char_width = BOLD_CHAR_WIDTH if spacing.named else SMALL_CHAR_WIDTH
    widths = [BADGE + 12.0, *(14 + char_width * cell_len(host) for host in topology.programs)]
    if spacing.named:
        widths += (
            42 + CHAR_WIDTH * cell_len(program_name(program)) + BADGE * program.system.stores_data
            for programs in topology.programs.values()
            for program in programs
        )
    else:
        servers = (server for store in topology.stores.values() for server in store)
        widths += (16 + SMALL_CHAR_WIDTH * cell_len(program_name(server)) for server in servers)
    return min(round(max(widths)), spacing.max_width)


def _program_slots(
    programs: Sequence[PlacedProgram], width: int, spacing: Spacing
) -> Iterator[tuple[str, Box]]:
    """Yield the box of each program relative to its host: named rows first, then letter icons."""
    rows = [program for program in programs if spacing.named or program.system.stores_data]
    height = ROW if spacing.named else CAPTION + ROW
    for number, program in enumerate(rows, 1):
        yield process_address(program), Box(6, HOST_HEAD + height * number - ROW, width - 12, CHIP)
    for number, program in enumerate(program for program in programs if program not in rows):
        row, column = divmod(number, (width - 11) // (CHIP + 1))
        top = HOST_HEAD + height * len(rows) + ROW * row
        yield process_address(program), Box(6 + (CHIP + 1) * column, top, CHIP, CHIP)


def _assign_columns(topology: Topology) -> dict[str, int]:
    data_hosts = topology.data_hosts
    if len(topology.sites) == 1:
        masters = {servers[0].host for servers in topology.stores.values()}
        others = [host for host in topology.programs if host not in data_hosts]
        return {host: LEFT if host in masters else RIGHT for host in data_hosts} | {
            host: (LEFT, RIGHT)[number % 2] for number, host in enumerate(others)
        }
    sites = topology.sites
    largest = sorted(sites, key=lambda site: (-len(data_hosts & {*sites[site]}), -len(sites[site])))
    # The two outer sites appear in the order of the design file.
    outer = dict(zip((site for site in sites if site in largest[:2]), (LEFT, RIGHT), strict=True))
    return {host: outer.get(site, MIDDLE) for site, hosts in sites.items() for host in hosts}


def _host_tops(
    topology: Topology, columns: dict[str, int], heights: dict[str, int]
) -> dict[str, int]:
    """Return the upper edge of each host. A store's servers are aligned; other hosts go below."""
    tops: dict[str, int] = {}
    next_top = [SITE_HEAD] * 3
    data_hosts = topology.data_hosts

    def stack(host: str) -> None:
        if host not in tops:
            tops[host] = next_top[columns[host]]
            next_top[columns[host]] += heights[host] + ROW_GAP

    for servers in topology.stores.values():
        for server in servers:
            if columns[server.host] != MIDDLE:
                stack(server.host)
        if len(topology.stores) > 1 or len(topology.sites) > 1:
            next_top[:] = [max(next_top)] * 3
    for hosts in sorted(topology.sites.values(), key=lambda hosts: columns[hosts[0]] == MIDDLE):
        if columns[hosts[0]] == MIDDLE:
            # The heading of a middle site starts beside the last row, below that row's arrows.
            next_top[MIDDLE] = max(next_top) + (
                SITE_HEAD // 2 if MIDDLE not in map(columns.get, tops) else SITE_HEAD
            )
        for host in sorted(hosts, key=lambda host: host not in data_hosts):
            stack(host)
    return tops


def _site_box(hosts: list[Box], column: int, bottom: int, padding: int) -> Box:
    left = min(box.x for box in hosts) - padding
    right = max(box.x + box.width for box in hosts) + padding
    top = 2
    if column == MIDDLE:
        top = min(box.y for box in hosts) - SITE_HEAD + 4
        bottom = max(box.y + box.height for box in hosts) + padding
    return Box(left, top, right - left, bottom - top)


def _link_boxes(sites: dict[str, Box]) -> Iterator[tuple[tuple[str, str], Box]]:
    """Yield the box of the link between each pair of sites, positioned to avoid the arrows."""
    for pair in combinations(sites, 2):
        left, right = sorted(sites[site] for site in pair)
        start = left.x + left.width
        if right.x > start:
            bottom = min(left.y + left.height, right.y + right.height)
            top = left.y + 7 if left.y == right.y else bottom - 21
            yield pair, Box(start, top, right.x - start, 14)


def fit_text(
    text: str, width: float, char_width: float = CHAR_WIDTH, *, among: Iterable[str] = ()
) -> str:
    """Shorten a text with an ellipsis so that it fits into ``width`` pixels.

    It loses its end, unless only that distinguishes some of the labels that it is ``among``.
    """
    max_length = int(width / char_width + 0.5)
    if cell_len(text) <= max_length:
        return text

    labels = sorted({text, *among})
    versions = _list_shortenings(labels, max_length)
    most_distinct = max(versions, key=lambda version: len(set(version)))
    return most_distinct[labels.index(text)]


def _list_shortenings(labels: Sequence[str], max_length: int) -> Iterator[list[str]]:
    """Yield some labels without their ends, their starts, their middles, and then both ends."""
    room = max(0, max_length - 1)
    for head_length in (room, *range(room)):
        yield [_cut_middle(label, head_length, max_length) for label in labels]

    long_labels = [label for label in labels if cell_len(label) > max_length]
    prefix = _find_common_prefix(long_labels)
    rests = {label: f"…{label.removeprefix(prefix)}" for label in long_labels}
    yield [_cut_middle(rests.get(label, label), room, max_length) for label in labels]


def _find_common_prefix(labels: Sequence[str]) -> str:
    prefix = min(labels, default="")
    while not all(label.startswith(prefix) for label in labels):
        prefix = prefix[:-1]
    return prefix


def _cut_middle(text: str, head_length: int, max_length: int) -> str:
    """Keep so many cells of a long text's start, and as much of its end as fits."""
    if cell_len(text) <= max_length:
        return text

    head = text[:head_length]
    while cell_len(head) > head_length:
        head = head[:-1]

    tail = text
    while tail and cell_len(tail) >= max_length - head_length:
        tail = tail[1:]
    return f"{head}…{tail.lstrip('-_. ')}"
