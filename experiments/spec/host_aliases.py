"""Host aliases in ``--set``: a name or address under a host's ``also`` refers to that host."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from sengu.experiments.spec.nodes import ListNode, MappingNode, Node, ScalarNode, to_plain


def resolve_aliases(document: MappingNode, path: list[str], value: Node) -> tuple[list[str], Node]:
    """Return the path and the value of an override with each alias replaced by its host."""
    aliases = _collect_aliases(document)
    if not aliases:
        return path, value

    # Values under `hosts` are sites, times or aliases, and top-level values are free text.
    may_name_hosts = path[0] != "hosts" and len(path) > 1
    if may_name_hosts:
        value = _resolve_value(value, aliases)
    return [path[0], *_resolve_path(path[1:], aliases)], value


def resolve_path(document: MappingNode, path: Sequence[str]) -> str:
    """Return the path of an override with an alias replaced by its host."""
    block, *keys = path
    resolved = _resolve_path(keys, _collect_aliases(document))
    return ".".join([block, *resolved])


def _collect_aliases(document: MappingNode) -> dict[str, str]:
    """Map aliases to hosts, except for aliases that also occur as keys in the document."""
    hosts = to_plain(document.entries["hosts"].node) if "hosts" in document.entries else None
    if not isinstance(hosts, dict):
        return {}

    aliases: dict[str, str] = {}
    for name, host in hosts.items():
        also = host.get("also") if isinstance(host, dict) else None
        if also:
            other_names = also if isinstance(also, list) else [also]
            aliases |= {str(alias): name for alias in other_names}
    if not aliases:
        return {}

    taken = set(_list_keys(document))
    return {alias: name for alias, name in aliases.items() if alias not in taken}


def _list_keys(node: Node) -> Iterator[str]:
    if isinstance(node, MappingNode):
        for key, entry in node.entries.items():
            yield key
            yield from _list_keys(entry.node)


def _resolve_path(parts: list[str], aliases: Mapping[str, str]) -> list[str]:
    """Replace the first alias in a path; an IP address spans several path components."""
    for start in range(len(parts)):
        for end in range(len(parts), start, -1):
            if host := aliases.get(".".join(parts[start:end])):
                return [*parts[:start], host, *parts[end:]]
    return parts


def _resolve_value(node: Node, aliases: Mapping[str, str]) -> Node:
    if isinstance(node, ListNode):
        return replace(node, items=tuple(_resolve_value(item, aliases) for item in node.items))
    if isinstance(node, ScalarNode) and node.value in aliases:
        return replace(node, value=aliases[str(node.value)])
    return node
