"""Traversal of a design's blocks, and helpers for checks across blocks (``check_references``)."""

from collections.abc import Iterable, Iterator, Mapping, Sequence

from sengu.models.base.spec.base import FieldError, StrictModel
from sengu.models.base.spec.cache import cache_per_design
from sengu.models.base.spec.quantities import file_key

Place = tuple[str | int, ...]
"""The path of keys to a value in a design file."""


def iter_blocks(
    node: object, path: tuple[str, ...] = ()
) -> Iterator[tuple[tuple[str, ...], StrictModel]]:
    """Yield every block of a design with its path of keys."""
    if isinstance(node, StrictModel):
        yield path, node
        for field in type(node).model_fields:
            yield from iter_blocks(getattr(node, field), (*path, file_key(field)))
    elif isinstance(node, dict):
        for name, child in node.items():
            yield from iter_blocks(child, (*path, name))
    elif isinstance(node, tuple):
        for number, child in enumerate(node):
            yield from iter_blocks(child, (*path, str(number)))


def find_hypothetical(design: StrictModel) -> dict[str, str]:
    """Return the paths of the settings that no real program offers, each with that program."""
    return {
        ".".join((*path, file_key(field))): program
        for path, block in iter_blocks(design)
        for field, program in block.hypothetical.items()
        if getattr(block, field) != type(block).model_fields[field].default
    }


@cache_per_design
def shortest_timeout_ns(design: StrictModel) -> int | None:
    """Return the shortest timeout of a design in ns, or None if it has none."""
    return min(design_timeouts_ns(design), default=None)


def design_timeouts_ns(design: StrictModel) -> list[int]:
    """Return the distinct timeouts of a design in ascending order, in ns.

    A timeout is a field with "timeout" in its name, or a duration that `sengu tune` optimises.
    """
    values = (
        getattr(block, field)
        for _, block in iter_blocks(design)
        for field in type(block).model_fields
        if "timeout" in field.split("_") or not block.tunable.get(field, ("0",))[0].isdecimal()
    )
    # Skip unlimited timeouts, which are usually written as 0.
    return sorted({value for value in values if isinstance(value, int) and value > 0})


def listed(names: Iterable[str]) -> str:
    """Format names as a sorted list for an error message."""
    return ", ".join(sorted(names)) or "none"


def require_server(host: str, hosts: Iterable[str], place: Place) -> None:
    """Raise FieldError unless ``host`` is among a data store's ``hosts``."""
    if host not in hosts:
        message = f"'{host}' is not a server of the group; the servers are {listed(hosts)}"
        raise FieldError(place, message)


def require_distinct_hosts(hosts: Sequence[str], place: Place) -> None:
    """Raise FieldError if a block lists a host twice."""
    if len(set(hosts)) < len(hosts):
        raise FieldError(place, "a host is listed twice")


def find_earlier_block(
    host: str, number: int, name: str, blocks: Mapping[str, Sequence[str]]
) -> str:
    """Return the name of an earlier block that already uses ``host``, or an empty string.

    ``blocks`` maps each block to its hosts. ``host`` is at index ``number`` in the block ``name``.
    The earlier entries of that block are searched too.
    """
    for other, hosts in blocks.items():
        if host in (hosts[:number] if other == name else hosts):
            return other
        if other == name:
            break
    return ""
