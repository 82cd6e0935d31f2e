"""The page's edits (drag, add, rename, remove), applied to the design's text.

When a program moves, references to its old host follow it. When a master is removed, its replica
is promoted first.
"""

from collections.abc import Callable, Container, Mapping, Sequence
from contextlib import suppress
from functools import partial
from itertools import combinations, count, cycle
from typing import Any, Final

from sengu.experiments.api.designs import Design, parse_design
from sengu.experiments.spec.errors import SpecError
from sengu.experiments.spec.rewriting.editing import (
    Path,
    Tree,
    apply_settings,
    edit_tree,
    locate_in_tree,
)
from sengu.models.assembly.design.design import DESCRIPTIVE, DesignSpec
from sengu.models.base.spec.host_ranges import expand_range
from sengu.models.base.spec.quantities import read_name
from sengu.models.base.system import PlacedProgram

Parse = Callable[[str], Design]

NEW_STORES: Final = {
    "Redis with Sentinel": ("redis.{name}={servers}", "sentinel.{name}={servers}"),
    "PostgreSQL with Patroni": ("postgresql.{name}={servers}", "patroni.{name}={{}}"),
    "MySQL Group Replication": ("group-replication.{name}={servers}", "mysql-router.{name}={apps}"),
}
"""The data stores that the user can add, each with the settings that create it."""

_FIXED_BLOCKS: Final = ("hosts", "network", "applications", *DESCRIPTIVE)
"""The top-level blocks whose host references are never updated when a program moves."""


def apply_edit(text: str, edit: Mapping[str, Any], parse: Parse = parse_design) -> str:
    """Return the text of a design after an edit. The result is not guaranteed to be valid.

    Raises SpecError or ValueError, with a message for the user, if the edit is impossible.
    """
    design = parse(text).spec
    match edit:
        case {"settings": [*settings]}:
            return apply_settings(text, [*map(str, settings)])
        case {"host": str(box), "site": str(site)}:
            return _move_hosts(text, _list_box_hosts(box), read_name(site), design)
        case {"new": str(host), "site": str(site)}:
            return _add_host(text, _require_unused(host, design), site)
        case {"rename": str(host), "to": str(name)}:
            return _rename_host(text, host, _require_unused(name, design))
        case {"store": str(kind)} if kind in NEW_STORES:
            return _add_store(text, kind, design)
        case {"program": [*place], "on": str(host), "site": str(site)}:
            text = _add_host(text, new := _pick_unused_name("host", design.hosts), site)
            return _move_program(text, _find_program(design, tuple(place), host), new, parse)
        case {"program": [*place], "on": str(host), "to": str(other)}:
            return _move_program(text, _find_program(design, tuple(place), host), other, parse)
        case {"remove": [*place], "on": str(host)}:
            return _remove_program(text, _find_program(design, tuple(place), host), parse)
        case {"remove": str(box)}:
            return _remove_hosts(text, _list_box_hosts(box), parse)
        case {"keep": int(number), "of": str(box)}:
            return _remove_hosts(text, _list_box_hosts(box)[max(number, 1) :], parse)
        case {"add": [*place], "to": str(host)}:
            return edit_tree(text, partial(_add_program, tuple(place), host))
    raise ValueError("unknown edit; reload the page")


def is_movable(program: PlacedProgram, design: DesignSpec) -> bool:
    """Return whether a program can move on its own (Patroni moves only with its database)."""
    return sum(other.place == program.place for other in design.programs()) == 1


def _list_box_hosts(box: str) -> list[str]:
    """Return the hosts that a box of the drawing represents."""
    return [*expand_range(part) for part in box.split(", ")]


def _pick_unused_name(stem: str, taken: Container[str]) -> str:
    return next(name for number in count(1) if (name := f"{stem}{number}") not in taken)


def _require_unused(host: str, design: DesignSpec) -> str:
    if host in design.hosts:
        raise ValueError(f"a host named {host} already exists")
    return read_name(host)


def _find_program(design: DesignSpec, place: Path, host: str) -> PlacedProgram:
    for program in design.programs():
        if (program.place, program.host) == (place, host):
            return program
    raise ValueError("the program is no longer in the design")


def _move_hosts(text: str, hosts: Sequence[str], site: str, design: DesignSpec) -> str:
    for host in hosts:
        if host not in design.hosts:
            raise ValueError(f"the host {host} is no longer in the design")
    return apply_settings(text, [f"hosts.{host}.site={site}" for host in hosts])


def _add_host(text: str, host: str, site: str) -> str:
    return apply_settings(text, [f"hosts.{host}={{site: {read_name(site)}}}"])


def _rename_host(text: str, old: str, new: str) -> str:
    def rename(tree: Tree) -> None:
        # Within `hosts` only the key changes: a site may have the host's name.
        hosts = {new if name == old else name: host for name, host in tree["hosts"].items()}
        tree.update(_replace_hosts(tree, {old: new}), hosts=hosts)

    return edit_tree(text, rename)


def _add_store(text: str, kind: str, design: DesignSpec) -> str:
    """Add a store on three new hosts, spread over the sites, for the first application to use."""
    name = _pick_unused_name("store", design.stores)
    servers = [_require_unused(f"{name}-{letter}", design) for letter in "abc"]
    for host, site in zip(servers, cycle(design.sites)):
        text = _add_host(text, host, site)
    application, block = next(iter(design.applications.items()))
    apps = [*dict.fromkeys(block.instances.values())]
    settings = [line.format(name=name, servers=servers, apps=apps) for line in NEW_STORES[kind]]

    def use(tree: Tree) -> None:
        # Without a ``stores`` key, an application uses all stores; the new key must list them all.
        implied: dict[str, object] = {store: {} for store in block.stores}
        tree["applications"][application].setdefault("stores", implied)[name] = {}

    return apply_settings(edit_tree(text, use), settings)


def _move_program(text: str, program: PlacedProgram, target_host: str, parse: Parse) -> str:
    """Move a program to another host, swapping it with any program of the same kind there."""
    design = parse(text).spec
    visible = [other for other in design.programs() if other.text]
    if not is_movable(program, design):
        servers = (other for other in visible if other.system.stores_data)
        location = program.group, program.host
        program = next(
            (other for other in servers if (other.group, other.host) == location), program
        )
    peers = (
        other
        for other in visible
        if other.place[:2] == program.place[:2] or other.process == program.process
    )
    displaced = next((peer for peer in peers if peer.host == target_host), None)
    swap = {program.host: target_host} | ({target_host: program.host} if displaced else {})

    def move(tree: Tree) -> None:
        block, key = locate_in_tree(tree, program.place)
        if block[key] != program.host:  # In this block, the hosts are the keys.
            items = [(swap.get(host, host), value) for host, value in block.items()]
            block.clear()
            block.update(items)
            return
        block[key] = target_host
        if displaced is not None:
            block, key = locate_in_tree(tree, displaced.place)
            block[key] = program.host

    return _change_with_references(text, program, move, partial(_replace_hosts, swap=swap), parse)


def _remove_program(text: str, program: PlacedProgram, parse: Parse) -> str:
    """Remove a program; if it is a master, promote its replica first."""
    if _is_master(program):
        peers = (
            peer for peer in parse(text).spec.programs() if peer.place[:2] == program.place[:2]
        )
        replica = next((peer for peer in peers if peer.copies == program.host), None)
        if replica is None:
            raise ValueError(f"{program.host} has the only server of {program.group}")
        text = _move_program(text, program, replica.host, parse)
        program = replica._replace(host=program.host)
    # A block with a single ``host`` is removed with its program.
    place = program.place[:2] if program.place[2:] == ("host",) else program.place

    def remove(tree: Tree) -> None:
        block, key = locate_in_tree(tree, place)
        del block[key]

    return _change_with_references(
        text, program, remove, partial(_drop_host, host=program.host), parse
    )


def _is_master(program: PlacedProgram) -> bool:
    return program.system.stores_data and isinstance(program.place[-1], str)


def _remove_hosts(text: str, hosts: Sequence[str], parse: Parse) -> str:
    """Remove hosts with everything that runs on them."""

    def remove_host(host: str, tree: Tree) -> None:
        remaining = _drop_host(tree, host)
        tree.clear()
        tree.update(remaining)

    for host in reversed(hosts):  # Last first, so that a host range shrinks instead of splitting.
        for program in parse(text).spec.programs():
            if program.host == host and (_is_master(program) or program.place[-1] == "host"):
                text = _remove_program(text, program, parse)
        text = edit_tree(text, partial(remove_host, host))
    return text


def _add_program(place: Path, host: str, tree: Tree) -> None:
    parent, name = locate_in_tree(tree, place[:-1])
    block, key = parent[name], place[-1]
    members = block[key] if isinstance(key, int) else block.setdefault(key.replace("_", "-"), [])
    if isinstance(members, list):
        members.append(host)
    elif all(isinstance(value, int) for value in members.values()):  # priorities by host
        members[host] = max(1, min(members.values()) - 1)
    else:
        members[_pick_unused_name(next(iter(members)).rstrip("0123456789") or "p", members)] = host


def _change_with_references(
    text: str,
    program: PlacedProgram,
    change: Callable[[Tree], None],
    update_references: Callable[[Any], Any],
    parse: Parse,
) -> str:
    """Apply a change, and update the blocks that refer to the program's host.

    These blocks are found by trial and error: the design is invalid until they are updated.
    """
    try:
        parse(result := edit_tree(text, change))
    except SpecError as error:
        first_error = error
    else:
        return result
    own_block = str(program.place[0]).replace("_", "-")
    other_blocks: list[str] = []
    edit_tree(
        text,
        lambda tree: other_blocks.extend(
            key for key in tree if key not in (*_FIXED_BLOCKS, own_block)
        ),
    )

    def apply_change(keys: Sequence[str], tree: Tree) -> None:
        change(tree)
        tree.update({key: update_references(tree[key]) for key in keys})

    # Try the fewest blocks first: an unnecessary update would remove a host that a block needs.
    for keys in (*combinations(other_blocks, 1), *combinations(other_blocks, 2), other_blocks):
        with suppress(SpecError):
            parse(result := edit_tree(text, partial(apply_change, keys)))
            return result
    raise first_error


def _replace_hosts(tree: Any, swap: Mapping[str, str]) -> Any:
    """Return the tree with some host names replaced."""
    if isinstance(tree, dict):
        return {swap.get(key, key): _replace_hosts(value, swap) for key, value in tree.items()}
    if isinstance(tree, list):
        return [_replace_hosts(item, swap) for item in tree]
    return swap.get(tree, tree) if isinstance(tree, str) else tree


def _drop_host(tree: Any, host: str) -> Any:
    """Return the tree without the list items, keys and values that equal this host."""
    if isinstance(tree, dict):
        entries = ((key, value) for key, value in tree.items() if host not in (key, value))
        return {key: _drop_host(value, host) for key, value in entries}
    if isinstance(tree, list):
        return [_drop_host(item, host) for item in tree if item != host]
    return tree
