"""Read Redis servers from ``redis.conf``, and from the server lists of Sentinel and HAProxy."""

import os
import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING, Any, Final, Literal

from sengu.experiments.config_files.base.addresses import Address, address_of
from sengu.experiments.config_files.base.chains import describe_chain
from sengu.experiments.config_files.base.containers import Container
from sengu.experiments.config_files.base.differences import Consequence, ServerSettings
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.formats.lines import read_lines
from sengu.experiments.config_files.base.groups import Group
from sengu.experiments.config_files.base.hosts import announced_line, host_aliases, own_aliases
from sengu.experiments.config_files.base.known_options import KnownOptions
from sengu.experiments.config_files.base.options import Options
from sengu.experiments.config_files.base.programs import (
    ConfiguredProgram,
    VersionMarkers,
    line_pattern,
)
from sengu.experiments.config_files.base.servers import Roster, Server, server_configs
from sengu.experiments.config_files.base.shell.files import Span
from sengu.experiments.config_files.base.values import is_enabled, read_int
from sengu.experiments.config_files.programs.redis.role_reset import RoleReset
from sengu.experiments.config_files.programs.redis.start_command import (
    command_line_options,
    find_bitnami_variable,
    flag_directives,
    master_line,
)
from sengu.models.base.spec.sourced import Sourced
from sengu.models.redis.versions import HAS_LARGE_BACKLOG, LARGE_BACKLOG_BYTES

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.deployment import Deployment
    from sengu.experiments.config_files.assembly.draft import Draft
    from sengu.experiments.config_files.assembly.from_design import DesignFileBuilder
    from sengu.experiments.config_files.assembly.inventory import Inventory

SERVER: Final = Options("redis.RedisSpec", synonyms={"replica": "slave"})

_MULTI_MASTER: Final = ("cluster-enabled", "active-replica", "multi-master")

_PRIORITY: Final = "replica-priority"

_MIXED_AOF: Final = Consequence(
    instead="appendonly yes on all servers; first run config set appendonly yes on each live "
    "server, which needs no restart",
    source="https://github.com/redis/redis-doc/blob/master/docs/management/replication.md",
)
_MASTER_WITHOUT_AOF: Final = _MIXED_AOF._replace(
    harm="A master that restarts before a failover loses the writes since its last snapshot, and "
    "its replicas then discard them too",
    level="warning",
)


def single_master_configs(
    inventory: Inventory, configs: Sequence[Config], *, has_sentinels: bool
) -> list[Config]:
    """Return the files of the servers that use single-master replication."""
    plain = [config for config in configs if not multi_master_line(config)]
    for config in configs:
        line = multi_master_line(config)
        if line is None or line.words[0] == "cluster-enabled":
            continue
        if not plain and not has_sentinels:
            raise line.mark.error("KeyDB with several masters is not simulated")
        kind = "KeyDB with several masters, which is not simulated"
        report_left_out(inventory, config, line, kind)

    # In a deployment with a cluster, containers without a master are the cluster's nodes or tools.
    blocks = {config.program.block for config in inventory.deployment.configs}
    has_cluster = "redis-cluster" in blocks or len(plain) < len(configs)
    replicates = has_sentinels or any(master_line(config.root) for config in plain)
    if has_cluster and not replicates:
        return [config for config in plain if not config.instance]
    return plain


def report_left_out(inventory: Inventory, config: Config, line: Directive, kind: str) -> None:
    """Report a file that is not simulated because of this line."""
    inventory.origin(*config.root.everywhere())
    inventory.doubts.append(f"{inventory.place(line)} belongs to {kind}: the file is left out")


def multi_master_line(config: Config) -> Directive | None:
    """Return the line that makes a server one of several masters."""
    for name in _MULTI_MASTER:
        line = config.root.last(name)
        if line is not None and is_enabled(line):
            return line
    return None


def collect_servers(
    inventory: Inventory,
    configs: Sequence[Config],
    sentinel_lists: Sequence[Iterable[Server]],
    *,
    is_only_master: bool,
) -> Roster:
    """Collect the servers that have their own file, then those mentioned in other files."""
    placed = list(server_configs(inventory, configs))
    servers_with_files = [_read_server(config) for config in configs if config in placed]
    servers_with_files.sort(key=lambda server: server.first is False)
    roster = Roster(inventory, servers_with_files)
    forwarded = _find_forwarded(placed)

    def add(listed: Iterable[Server]) -> None:
        roster.add(_resolve_forwarded(server, forwarded) for server in listed)

    for listed in sentinel_lists:
        add(listed)

    # After a failover, the Sentinels are the authority on the master.
    is_master = None if sentinel_lists else True
    replicaof_lines = [line for config in configs if (line := master_line(config.root))]
    for line in replicaof_lines:
        if len(line.words) > 2:
            host, port = line.words[1:3]
            add([Server(host_aliases((host,)), [line], port, first=is_master)])

    for listed in inventory.before("redis"):
        servers = list(listed)
        ports = {server.port for server in roster.servers}
        at_port = (
            server for server in servers if server.port in ports or not server.port.isdecimal()
        )
        if is_only_master or roster.contains_any(at_port):
            add(servers)

    _report_chain(roster, set(replicaof_lines))
    return roster


def _find_forwarded(configs: Sequence[Config]) -> dict[tuple[str, str], Config]:
    """Return the servers that share an announced address, by that address and their own port."""
    by_endpoint: dict[tuple[str, str], list[Config]] = {}
    for config in configs:
        line = announced_line(config)
        hosts = {*next(own_aliases(config)).addresses, *config.hosts}
        if line:
            hosts.add(line.value)
        for host in hosts:
            by_endpoint.setdefault((host, announced_port(config.root)), []).append(config)

    return {
        endpoint: config
        for endpoint, (config, *others) in by_endpoint.items()
        if config.hides_announced and not others and not _follows(config, endpoint)
    }


def _follows(config: Config, endpoint: tuple[str, str]) -> bool:
    line = master_line(config.root)
    return line is not None and line.words[1:3] == endpoint


def _resolve_forwarded(listed: Server, forwarded: Mapping[tuple[str, str], Config]) -> Server:
    """Replace the address of a NAT gateway or a Docker host by that of the server behind it."""
    config = forwarded.get(("".join(listed.addresses[:1]), listed.port))
    return replace(listed, aliases=next(own_aliases(config))) if config else listed


def _read_server(config: Config) -> Server:
    """Return the server that a file configures."""
    replicaof = master_line(config.root)
    is_replica = replicaof is not None and len(replicaof.words) > 2

    address_lines = [config.root.last("bind")]
    if not config.hides_announced:
        address_lines.insert(0, announced_line(config))
    evidence = [line for line in address_lines if line]
    if not evidence and config.hosts:
        evidence = [config.root]

    return Server(
        next(own_aliases(config)),
        evidence[:1],
        port=announced_port(config.root),
        first=False if is_replica else None,
        settings=config.root,
    )


def _report_chain(roster: Roster, replicaof_lines: Collection[Directive]) -> None:
    """Report the replicas of a replica, which Sentinel never discovers.

    Source: https://github.com/redis/redis/issues/5792
    """
    masters = [server for server in roster.servers if server.first]
    for server in roster.servers:
        followers = [line for line in server.lines if line in replicaof_lines]
        if server.settings:
            upstream = master_line(server.settings)
            is_replica = upstream is not None and upstream not in followers
        else:
            is_replica = bool(masters) and server is not masters[0]

        if followers and is_replica:
            roster.inventory.decisive.append(describe_chain(roster.inventory, followers[0]))
            if server in masters and len(masters) > 1:
                masters.remove(server)
                server.first = False


def locate_servers(inventory: Inventory, name: str, servers: Roster) -> Group:
    """Add a master and its replicas. More replicas are assumed if the files mention too few."""
    members = [*servers.members("redis")] or inventory.members(["redis1"])

    roots = [config.root for config in inventory.deployment.of(REDIS_FILES)]
    if members[0].settings:
        roots.insert(0, members[0].settings)
    lines = (min_replicas_line(root) for root in roots)
    min_replicas = next((line for line in lines if line), None)

    is_declared = servers.is_closed or members[0].host in inventory.pods
    replicas = 0 if is_declared else max(1, read_int(min_replicas, 1))
    padded = inventory.pad(members, "redis", 1 + replicas)
    return inventory.add(Group("redis", padded, name))


def min_replicas_line(root: Directive, option: str = "to-write") -> Directive | None:
    """Return ``min-replicas-to-write`` or ``-max-lag``, under its new or its old name."""
    line = root.last(f"min-replicas-{option}") or root.last(f"min-slaves-{option}")
    return _strip_comment(line) if line else None


def is_promotable(server: Config) -> bool:
    """Return whether Sentinel may promote a server: its priority is not 0."""
    priority = server.root.text(_PRIORITY) or server.root.text("slave-priority")
    return priority != "0"


def announced_port(root: Directive) -> str:
    """Return the port by which Sentinel knows a server."""
    announced = root.last("replica-announce-port") or root.last("slave-announce-port")
    return choose_port(root, announced, default="6379")


def choose_port(root: Directive, announced: Directive | None, default: str) -> str:
    """Return the port that a server or a Sentinel gives its peers; "0" if it has none.

    An announced port of 0 is unset. Sources: ``syncWithMaster`` in ``replication.c`` and
    ``sentinelSendHello`` in ``sentinel.c``, of 7.0.15. Without a plain port, only TLS can work.
    """
    plain = root.text("port") or default
    uses_tls = is_enabled(root.last("tls-replication")) or plain == "0"

    ports = [announced.value if announced else "", root.text("tls-port") if uses_tls else ""]
    return next((port for port in ports if port not in ("", "0")), plain)


def build_block(draft: Draft, group: Group) -> dict[str, Any]:
    """Return the block of a master and its replicas."""
    servers = [*_list_settings(draft, group)]
    options = server_options(draft, servers)
    version = draft.version_option("redis")
    roles = draft.role_options(group.hosts, "master", "replicas")
    block = version | roles | options
    if len(group.hosts) > 1:
        _report_writable_replicas(draft, servers)

    # Priorities are listed by host only if they differ.
    priorities = _read_priorities(draft, group)
    values = {priority.value for priority in priorities.values()}
    has_default = any(server.is_complete and server.host not in priorities for server in servers)
    if values and has_default:
        values.add(SERVER.default_spec(None).replica_priority)
    if len(values) > 1:
        block.pop(_PRIORITY, None)
        block["replica-priorities"] = priorities

    return block | draft.supervision_options("redis-server", group.hosts[0])


def find_writable_line(lines: Sequence[Directive]) -> Directive | None:
    """Return the line with which a server accepts writes as a replica; the last one counts."""
    settings = [line for line in lines if line.words[0] in ("replica-read-only", "slave-read-only")]
    line = _strip_comment(settings[-1]) if settings else None
    return line if line and line.value.lower() == "no" else None


def _report_writable_replicas(draft: Draft, servers: Sequence[ServerSettings]) -> None:
    lines = (find_writable_line(server.lines) for server in servers)
    if line := next(filter(None, lines), None):
        setting = f"{line.words[0]} no at {draft.place(line)}"
        draft.decisive.append(f"that no client writes to a replica ({setting})")


def _read_priorities(draft: Draft, group: Group) -> dict[str, Sourced]:
    """Return the priority of each host whose file sets one."""
    priorities = {}
    for host, _, settings in group.members:
        if not settings:
            continue
        for name in ("slave-priority", "replica-priority"):
            lines = [_strip_comment(line) for line in settings.each(name)]
            for priority in draft.options(SERVER, lines).values():
                priorities[host] = priority
    return priorities


def _list_settings(draft: Draft, group: Group) -> Iterator[ServerSettings]:
    """Yield the settings of a group's servers, and of the files that belong to no group."""
    owned = [member.settings for other in draft.groups_of("redis") for member in other.members]
    owned += draft.unrelated
    members = [*group.members]

    for config in drop_included(draft.deployment.of(REDIS_FILES)):
        member = next((member for member in members if member.settings == config.root), None)
        if member:
            members.remove(member)
            settings = draft.server_settings(config, option_lines(config), host=member.host)
            # A design must accept writes, so it cannot require more replicas than it has.
            min_replicas = read_int(min_replicas_line(config.root), 0)
            if min_replicas < len(group.hosts):
                settings = settings._replace(decides=["min-replicas-to-write"])
            yield settings._replace(is_master=member.host == group.hosts[0])
        elif config.root not in owned and not multi_master_line(config):
            yield draft.server_settings(config, option_lines(config), is_main=False)


def drop_included(configs: Sequence[Config]) -> list[Config]:
    """Drop the files that another one includes, since they are only a part of its settings."""
    included: set[str] = set()
    for config in configs:
        sources = {line.mark.source for line in config.root.inside}
        included.update(os.path.abspath(source) for source in sources if source != config.name)

    return [file for file in configs if file.hosts or os.path.abspath(file.name) not in included]


def server_options(
    draft: Draft, servers: Sequence[ServerSettings], table: Options = SERVER
) -> dict[str, Sourced]:
    """Return the options of a group of servers, and report those that differ."""

    def list_defaults() -> dict[str, object]:
        spec = SERVER.default_spec(draft.version_option("redis").get("version"))
        save = " ".join(str(number) for rule in spec.save_rules for number in rule)
        defaults: dict[str, object] = {"save": save, "repl-diskless-sync": spec.diskless}
        if HAS_LARGE_BACKLOG.applies_to(spec.version):
            defaults["repl-backlog-size"] = LARGE_BACKLOG_BYTES
        return defaults

    masters = [server for server in servers if server.is_master]
    files = [Directive((), master.mark, tuple(master.lines)) for master in masters]
    lacks_aof = any(not is_enabled(file.last("appendonly")) for file in files)
    consequences = {"appendonly": _MASTER_WITHOUT_AOF if lacks_aof else _MIXED_AOF}

    return draft.merge_options(
        table,
        servers,
        exempt=[_PRIORITY],
        defaults=list_defaults,
        consequences=consequences,
        normalisers={"save": _parse_save_rules},
    )


def _parse_save_rules(text: str) -> frozenset[tuple[str, str]]:
    """Return the pairs of seconds and changes. Any rule starts a snapshot, so they are a set."""
    words = text.split()
    return frozenset(zip(words[::2], words[1::2], strict=False))


def _strip_comment(line: Directive) -> Directive:
    """Drop a trailing comment. Redis rejects it, but the intended value is clear."""
    for index, word in enumerate(line.words):
        if word.startswith("#"):
            return replace(line, words=line.words[:index])
    return line


def option_lines(config: Config) -> list[Directive]:
    """Return a file's lines, with one for all ``save`` rules; an empty rule clears earlier ones."""
    lines = [_strip_comment(line) for line in config.root.inside]
    saves = [line for line in lines if line.words[0] == "save"]
    others = [line for line in lines if line.words[0] != "save"]
    if not saves:
        return others

    rules: list[str] = []
    for line in saves:
        if line.value:
            rules += line.words[1:]
        else:
            rules.clear()

    merged = Directive(("save", " ".join(rules)), saves[-1].mark, tuple(saves))
    return [*others, merged]


def is_multi_master(deployment: Deployment) -> bool:
    """Return whether every server accepts writes, as in KeyDB or a cluster."""
    return any(multi_master_line(config) for config in deployment.of(REDIS_FILES))


def _listen_addresses(deployment: Deployment) -> Iterator[Address]:
    for config in deployment.of(REDIS_FILES):
        port = config.root.last("port")
        yield Address("", port.value if port else "6379")
        if tls_port := config.root.text("tls-port"):
            yield Address("", tls_port)
        if line := master_line(config.root):
            yield from address_from_words(line.words[1:3])


def address_from_words(words: tuple[str, ...]) -> Iterator[Address]:
    """Yield the address for a host and a port; nothing if either is missing."""
    if len(words) == 2:
        yield address_of(":".join(words))


def _to_configs(writer: DesignFileBuilder, store: str) -> Iterator[Config]:
    """Yield the file of each server."""
    if store not in writer.design.redis:
        return

    spec = writer.design.redis[store]
    path = ("redis", store)
    reset = RoleReset("design", writer.find([*path, "forgets-role"]), spec.forgets_role)

    def build(lines: Sequence[Directive], role: Literal["master", "replica"]) -> Config:
        config = writer.config(REDIS_FILES, path, lines)
        if not spec.forgets(is_master=role == "master"):
            return config
        return replace(config, role_reset=reset._replace(role=role))

    yield build(writer.options(spec, path, SERVER), "master")
    for host in spec.replicas:
        replicaof = writer.line([*path, "master"], "replicaof", spec.master, "6379")
        options = writer.options(spec.server_on(host), path, SERVER)
        yield build([*options, replicaof], "replica")
    yield writer.unit("redis-server", spec, path)


def _read_container(container: Container) -> Iterator[Directive]:
    """Yield the settings of Bitnami's ``redis``, ``valkey`` and ``redis-cluster`` images.

    Source: their READMEs, ``redis-env.sh``, and ``redis_configure_replication`` in ``libredis.sh``.
    ``REDIS_RDB_POLICY`` and ``REDIS_DISABLE_COMMANDS`` are not read.
    """
    variable = partial(find_bitnami_variable, container)
    mode = container.variables.get(variable("REDIS_REPLICATION_MODE"))
    nodes = container.variables.get("REDIS_NODES")
    lines = container.setting(variable("REDIS_AOF_ENABLED"), "appendonly", default="yes")
    if nodes and "redis-cluster" in container.image:
        lines.append(Directive(("cluster-enabled", "yes"), nodes.mark))
    elif not mode:
        return

    is_replica = mode is not None and mode.value not in ("master", "primary")
    if is_replica:
        for master in container.setting(variable("REDIS_MASTER_HOST")):
            port = container.setting(variable("REDIS_MASTER_PORT_NUMBER"), default="6379")[0]
            lines.append(Directive(("replicaof", *master.words, *port.words), master.mark))

    if address := container.setting(variable("REDIS_REPLICA_IP"), "replica-announce-ip"):
        ports = container.setting(variable("REDIS_REPLICA_PORT"), "replica-announce-port")
        ports += container.setting(variable("REDIS_MASTER_PORT_NUMBER"), "replica-announce-port")
        lines += address + ports[:1]

    for flags in container.setting(variable("REDIS_EXTRA_FLAGS")):
        spans = [Span(word, flags.mark) for word in flags.words[0].split()]
        lines += flag_directives(spans)

    yield Directive((), container.mark, tuple(lines))


REDIS_FILES: Final = ConfiguredProgram(
    "Redis",
    read_lines,
    line_pattern(
        r"save(?![ \t]+(?:mysql|admin|proxysql|scheduler|config)\b)"
        "|appendonly|appendfsync|replicaof|slaveof|maxmemory|maxmemory-policy|requirepass"
        "|masterauth|tcp-backlog|databases|dbfilename|rdbcompression|protected-mode|daemonize"
        "|repl-[a-z-]+|min-(?:replicas|slaves)-[a-z-]+|always-show-logo|lazyfree-[a-z-]+|aclfile"
        "|appendfilename|auto-aof-[a-z-]+|rename-command|notify-keyspace-events|activerehashing"
        # Listed in full, because MySQL has options with the same prefixes.
        "|(?:replica|slave)-(?:serve-stale-data|read-only|priority|announce-[a-z]+|lazy-flush)"
    ),
    ("include",),
    images="redis|valkey|keydb",
    in_container=_read_container,
    started_as=("redis-server", "valkey-server", "keydb-server"),
    log=r"\d+:[MSC] \d|redis(?:-server)?\[",
    known_options=KnownOptions("programs/redis"),
    # redis.conf of 4.0 and 5.0
    new_words=VersionMarkers("redis", "5.0.0", re.compile(r"replicaof|(min-)?replicas?-.+")),
    versions=("redis", "valkey"),
    addresses=(("bind",),),
    announces=(("replica-announce-ip",), ("slave-announce-ip",)),
    store="redis",
    listens=_listen_addresses,
    written=_to_configs,
    from_command=command_line_options,
)
