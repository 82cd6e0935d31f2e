"""The path from a client to a data store or a called application: its resolver, proxy and name.

Designs and configuration files both state a path only in part. `choose_path` completes it.
"""

from collections.abc import Iterator, Mapping
from typing import Final, NamedTuple

from sengu.models.assembly.design.unchecked import Block, BlockContext, extract_names, get_block

Path = dict[str, str]
"""Values for the keys ``resolver``, ``haproxy`` and ``lookup``."""

NAME_RESOLVERS: Final = ("consul", "system")

_ADDRESS_HOSTS: Final = {"keepalived": "priority", "vip-manager": "hosts", "address": "hosts"}
"""The blocks of virtual IPs, each with the key that lists its hosts."""

_OWN_RESOLVERS: Final = {
    "endpoint": "endpoint",
    "sentinel": "sentinel",
    "redis-cluster": "cluster",
    "mysql-router": "router",
    "proxysql": "proxysql",
}
"""The blocks that are named after a store and lead clients to it, in order of preference."""

_NO: Final = ("no", "off", False)
_HOSTS_FILE_OPTIONS: Final = {
    ("dnsmasq", "init"): ("systemd",),
    ("resolver", "hosts"): ("files dns",),
    ("resolver", "call"): ("getaddrinfo",),
    ("resolver", "multi"): _NO,
    ("resolver", "nscd"): _NO,
}
"""The options of ``names`` that Consul's DNS alone does not use, each with its default."""


class _VirtualIp(NamedTuple):
    provider: str
    name: str
    hosts: set[str]
    tracked: set[str]


def choose_path(context: BlockContext, target: str, written: Block) -> Path:
    """Return the keys that complete a client's path to ``target``; ``written`` keys prevail."""
    section = written.get("haproxy") or context.find_haproxy_port(target)
    if "resolver" in written:
        needs_proxy = _leads_only_to_proxy(context, target, written)
        return {"haproxy": section} if section and needs_proxy else {}
    lookup = written.get("lookup")
    paths = [*_list_paths(context, target, section, lookup)]
    if lookup and not written.get("haproxy"):
        paths.sort(key=lambda path: path["resolver"] not in NAME_RESOLVERS)
    if lookup:
        paths.sort(key=lambda path: path.get("lookup") != lookup)
    path = paths[0]
    if path["resolver"] in _ADDRESS_HOSTS and len(context.block_at(path["resolver"])) == 1:
        del path["lookup"]
    return path


def _list_paths(
    context: BlockContext, target: str, section: str | None, lookup: object
) -> Iterator[Path]:
    """Yield the paths that the design's programs offer, the likeliest first."""
    addresses = [*_list_addresses(context)]
    if section:
        hosts = _proxy_hosts(context, section)
        for address in (address for address in addresses if address.hosts <= hosts):
            yield {"haproxy": section, "resolver": address.provider, "lookup": address.name}
        yield {"haproxy": section, "resolver": "fixed"}
    if target in context.block_at("hosts-file", "entries"):
        yield {"resolver": "system"}
    for block, resolver in _OWN_RESOLVERS.items():
        if target in context.block_at(block):
            yield {"resolver": resolver}
    direct = [
        {"resolver": address.provider, "lookup": address.name}
        for address in addresses
        if address.name == lookup or _belongs_to(context, address, target)
    ]
    yield from (path for path in direct if path["resolver"] == "vip-manager")
    if context.block_at("mysql", target).get("published") is not None:
        node = context.block_at("mysql", target, "published").get("master-name", "foo-db-master")
        datacenter = context.block_at("consul").get("datacenter", "dc1")
        yield {"lookup": f"{node}.node.{datacenter}.consul", "resolver": "consul"}
    by_name = {"resolver": "system" if _is_about_hosts_file(context.design) else "consul"}
    if context.has_service(target) or lookup:
        yield by_name
    yield from direct
    yield {"resolver": "hosts"} if target in context.stores else by_name


def _is_about_hosts_file(design: Block) -> bool:
    """Return whether the ``names`` block suggests that clients read a generated hosts file.

    Options of DNS alone, such as dnsmasq's version, do not: they apply to Consul's DNS too.
    """
    names = design.get("names")
    if not isinstance(names, Mapping):
        return False
    if "consul-template" in names:
        return names["consul-template"] is not None
    if not names or names.get("hosts"):
        return True

    return any(
        get_block(names, block).get(key, defaults[0]) not in defaults
        for (block, key), defaults in _HOSTS_FILE_OPTIONS.items()
    )


def _leads_only_to_proxy(context: BlockContext, target: str, written: Block) -> bool:
    """Return whether a written resolver can reach ``target`` only through HAProxy."""
    resolver = written["resolver"]
    if resolver == "fixed":
        return target not in context.stores
    holders = [
        address.hosts
        for address in _list_addresses(context)
        if address.provider == resolver and written.get("lookup") in (None, address.name)
    ]
    return bool(holders) and all(map(_service_hosts(context, target).isdisjoint, holders))


def _belongs_to(context: BlockContext, address: _VirtualIp, target: str) -> bool:
    """Return whether a virtual IP follows ``target``, or has nothing else on its hosts to serve."""
    hosts = _service_hosts(context, target)
    if address.provider == "vip-manager":
        return target in context.block_at("patroni") and not hosts.isdisjoint(address.hosts)
    if not address.hosts <= hosts:
        return False
    if address.tracked:
        return target in address.tracked
    services = {*context.stores, *context.block_at("applications")} - {target}
    others = [_service_hosts(context, service) for service in services]
    others += ({*extract_names(proxy.get("hosts"))} for _, proxy in context.iter_blocks("haproxy"))
    return not any(address.hosts <= other for other in others)


def _list_addresses(context: BlockContext) -> Iterator[_VirtualIp]:
    for provider, key in _ADDRESS_HOSTS.items():
        for name, block in context.iter_blocks(provider):
            scripts = context.iter_blocks(provider, name, "track-script")
            tracked = {str(script.get("of")) for _, script in scripts}
            yield _VirtualIp(provider, name, {*extract_names(block.get(key))}, tracked)


def _proxy_hosts(context: BlockContext, section: str) -> set[str]:
    proxies = (proxy for _, proxy in context.iter_blocks("haproxy"))
    proxy = next((proxy for proxy in proxies if str(section) in get_block(proxy, "listen")), {})
    return {*extract_names(proxy.get("hosts"))}


def _service_hosts(context: BlockContext, name: str) -> set[str]:
    """Return the hosts of a data store's servers, or of an application's instances."""
    instances = context.block_at("applications", name, "instances").values()
    return {*context.store_hosts(name), *extract_names([*instances])}
