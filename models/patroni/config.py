"""PostgreSQL and Patroni, from ``patroni.yml`` or ``patronictl show-config``."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import PurePath
from typing import TYPE_CHECKING, Any, Final

from sengu.models.base.files.addresses import Address, address_of
from sengu.models.base.files.containers import Container
from sengu.models.base.files.directives import Directive, placed
from sengu.models.base.files.edits import Edit, entry_before, entry_within, in_style, other_value
from sengu.models.base.files.errors import Mark
from sengu.models.base.files.formats.mappings import read_yaml
from sengu.models.base.files.groups import Group, Member
from sengu.models.base.files.hosts import calls, host_aliases
from sengu.models.base.files.known_options import KnownOptions
from sengu.models.base.files.options import Options
from sengu.models.base.files.placeholders import is_placeholder
from sengu.models.base.files.programs import ConfiguredProgram, keys
from sengu.models.base.files.servers import Roster, Server, server_configs
from sengu.models.base.files.sourced import ASSUMED, Sourced, Values, as_name
from sengu.models.base.files.values import TimeSetting, number, on, time
from sengu.models.consul.config import CONSUL_FILES
from sengu.models.etcd.config import ETCD_FILES, ETCD_MEMBER, locate_etcd
from sengu.models.kubernetes.config import add_control_plane, add_service
from sengu.models.patroni.system import PATRONICTL
from sengu.models.patroni.timers import DEFAULTS_S
from sengu.models.postgresql.config import SERVER

if TYPE_CHECKING:
    from sengu.models.assembly.configs.config import Config
    from sengu.models.assembly.configs.deployment import Deployment
    from sengu.models.assembly.configs.draft import Draft
    from sengu.models.assembly.configs.from_design import FilesOfDesign
    from sengu.models.assembly.configs.inventory import Inventory

DYNAMIC: Final = Options("patroni.PatroniSpec", sign="_", also={"primary": "master"})
REWIND: Final = Options("patroni.RewindSpec", sign="_")
WATCHDOG: Final = Options("patroni.WatchdogSpec", sign="_")
TAGS: Final = Options("patroni.TagsSpec", sign="_")

TUNED: Final = ("ttl", "loop-wait", "retry-timeout")
"""What ``patronictl edit-config`` takes by the name of the design."""

_UNSUPPORTED: Final = (
    (("citus",), "Citus"),
    (("standby_cluster",), "a standby cluster"),
    (("bootstrap", "dcs", "standby_cluster"), "a standby cluster"),
)
"""Modes of Patroni that are not simulated: the path of the section, and its name."""

_LIKE_ETCD: Final = {"zookeeper": "ZooKeeper", "raft": "Patroni's Raft"}
"""Stores that are simulated as etcd. Like it, they need a majority and expire the leader key
after ``ttl``; Patroni's loop (``ha.py``) is the same for all stores."""


def dynamic(config: Config, name: str) -> Directive | None:
    """A setting of the whole cluster: of ``patronictl show-config``, or ``bootstrap.dcs``."""
    return config.root.at(name) or config.root.at("bootstrap", "dcs", name)


def timer(config: Config, name: str) -> TimeSetting:
    """One of the cluster's times, or its default."""
    return time(name, dynamic(config, name), DEFAULTS_S[name])


def never_leads(config: Config) -> bool:
    """Whether this server may not be promoted; ``nofailover`` counts before the priority.

    Source: ``patroni/tags.py``, ``nofailover``.
    """
    tag, priority = (config.root.at("tags", key) for key in ("nofailover", "failover_priority"))
    return on(tag) if tag is not None else number(priority, 1) <= 0


def setting(config: Config, text: str) -> str:
    """What to write, and where: ``bootstrap.dcs`` counts only until the cluster has begun."""
    begun = config.root.at("bootstrap", "dcs") is not None
    return f"{text} (in a running cluster: patronictl edit-config)" if begun else text


def _locate(inventory: Inventory) -> None:
    """Add the servers of the first cluster, and the members of the store with its leader key."""
    configs = _one_cluster(inventory, inventory.deployment.of(PATRONI_FILES))
    if not configs and not inventory.assumes("postgresql"):
        return
    name = as_name(next(filter(None, map(_scope, configs)), "postgresql"))
    members = _on_each_host(inventory, configs) or [*_servers(inventory, configs).members("db")]
    if len(members) < 2 and not any(member.host in inventory.pods for member in members):
        members = inventory.pad(members, "db", 3)  # no failover without a replica
    hosts = inventory.add(Group("postgresql", members, name, title="Patroni")).hosts
    store = _lease_store(configs)
    if store == "etcd":
        locate_etcd(inventory)
    is_described = inventory.groups_of(store) or (
        store == "consul" and inventory.deployment.of(CONSUL_FILES)
    )
    if store != "kubernetes" and not is_described:
        _locate_members(inventory, configs, hosts, store)
    if title := _LIKE_ETCD.get(store):
        inventory.uncertain.append(f"that {title} fails like etcd, which is simulated instead")


def _on_each_host(inventory: Inventory, configs: Sequence[Config]) -> list[Member]:
    """A Compose file with one Patroni and one of several members of etcd runs on each of these."""
    instances = [config.instance for config in inventory.deployment.of(ETCD_FILES)]
    files = [own.mark.source for own in instances if own and own.is_container]
    is_share = len(configs) == len(files) == 1
    if not is_share or not PurePath(configs[0].name).is_relative_to(PurePath(files[0]).parent):
        return []
    locate_etcd(inventory)
    members = [member for group in inventory.groups_of("etcd") for member in group.members]
    if len(members) < 2:
        return []
    inventory.shared[files[0]] = [member.host for member in members]
    inventory.guesses.append(f"that each host of etcd runs {inventory.label(files[0])}")
    return members


def _lease_store(configs: Sequence[Config]) -> str:
    """Of several stores, Patroni takes the first by name (``patroni/dcs/__init__.py``)."""
    stores = ("consul", "etcd", "etcd3", "exhibitor", "kubernetes", "raft", "zookeeper")
    named = (store for store in stores for config in configs if config.root.at(store))
    return next(named, "etcd").removesuffix("3").replace("exhibitor", "zookeeper")


def _add(draft: Draft) -> None:
    """Add the cluster, one Patroni on each of its hosts, and the store with the leader key."""
    group = next((group for group in draft.groups.values() if group.title == "Patroni"), None)
    if group is None:
        return
    configs = _one_cluster(draft, draft.deployment.of(PATRONI_FILES))
    files = [config.root for config in configs]
    _refuse(files)
    server = draft.roles(group.hosts, "primary", "replicas")
    for section in _sections(files, "parameters"):
        server |= draft.options(SERVER, section.inside)
    draft.blocks["postgresql"] = {group.name: server}
    tags = {host: _tags(draft, own) for host, _, own in group.members if own}
    draft.blocks["patroni"] = {group.name: _patroni(draft, files, tags)}
    draft.stores[group.name] = {"resolver": "hosts"}
    store = _lease_store(configs)
    if store in ("etcd", *_LIKE_ETCD):
        own = [line for config in draft.deployment.of(ETCD_FILES) for line in config.root.inside]
        members, times = draft.groups[store, ""].listed, draft.options(ETCD_MEMBER, own)
        draft.blocks["etcd"] = {"members": members, **times, **draft.restart("etcd")}
    elif store == "kubernetes":
        section = next(filter(None, (root.at(store) for root in files)))
        add_control_plane(draft, draft.origin(*section.everywhere()))
        add_service(draft, group.name, server["primary"].origin)
        draft.pods = dict.fromkeys(group.hosts, "") | draft.pods


def _one_cluster(inventory: Inventory, configs: Sequence[Config]) -> list[Config]:
    """The files of the first cluster, and those that do not say of which they are.

    What a container's variables say holds for the files that it reads, too.
    """
    containers = any(config.hosts and _scope(config) for config in configs)
    scopes = [_scope(config) if config.hosts or not containers else "" for config in configs]
    first = next(filter(None, scopes), "")
    for config, scope in zip(configs, scopes, strict=True):
        if scope not in (first, ""):
            inventory.origin(*config.root.everywhere())
            inventory.doubts.append(
                f"{inventory.label(config.name)} is of another cluster, {scope}, and not in this "
                "design. Make a design of its own from the files of that cluster"
            )
    return [file for file, scope in zip(configs, scopes, strict=True) if scope in (first, "")]


def _scope(config: Config) -> str:
    """The name of its cluster, if the file says it."""
    found = config.root.at("scope")
    return found.value if found and not is_placeholder(found.value) else ""


def _refuse(files: Iterable[Directive]) -> None:
    for root in files:
        for path, what in _UNSUPPORTED:
            if found := root.at(*path):
                raise found.mark.error(f"Patroni with {what} is not simulated")


def _sections(files: Iterable[Directive], name: str) -> Iterator[Directive]:
    """The ``postgresql`` sections, or a section in these; what a host says itself comes last."""
    for root in files:
        for above in (root.at("bootstrap", "dcs"), root):
            found = above.at("postgresql", *([name] if name else [])) if above else None
            if found is not None:
                yield found


def _servers(inventory: Inventory, configs: Sequence[Config]) -> Roster:
    """The server of each file, and those that HAProxy and applications know."""
    own, is_bare = [], not any(config.root.inside for config in configs)
    inventory.guesses += ["that Patroni has its default settings"] * (is_bare and bool(configs))
    for config in server_configs(inventory, configs):
        root = config.root
        is_declared = config.instance and config.hosts and (is_bare or root.inside or config.unread)
        if not is_declared and not any(root.at(key) for key in ("scope", "name", "restapi")):
            continue  # `patronictl show-config` is of no single host
        address, name = root.at("postgresql", "connect_address"), root.at("name")
        own.append(
            Server(
                next(calls(config)),
                [line for line in (address, name) if line and not is_placeholder(line.value)][:1],
                address.value.rpartition(":")[2] if address else "",
                settings=root.at("tags"),
            )
        )
    roster = Roster(inventory, own)
    for listed in inventory.before("postgresql"):
        roster.add(listed)
    named = False
    for connection in inventory.connections("postgresql"):
        found = [Server(host_aliases([host]), [connection.directive]) for host in connection.hosts]
        # A single host is that of a server, or of what leads to one; a second list is another's.
        if roster.knows(found) or (len(found) > 1 and not named):
            roster.add(found)
            named = True
    return roster


def _tags(draft: Draft, section: Directive) -> dict[str, Sourced]:
    """The tags of a member that change anything."""
    found = draft.options(TAGS, section.inside)
    return {name: tag for name, tag in found.items() if tag.value not in ("no", 1)}


def _patroni(
    draft: Draft, files: list[Directive], tags: dict[str, dict[str, Sourced]]
) -> dict[str, Any]:
    """Its timers and modes. What ``patronictl show-config`` says holds, not ``bootstrap.dcs``."""
    block: dict[str, Any] = {**draft.version("patroni", otherwise="4.1")}
    for root in sorted(files, key=lambda file: file.at("bootstrap") is None):
        block |= draft.options(DYNAMIC, (root.at("bootstrap", "dcs") or root).inside)
    rewind: dict[str, Sourced] = {}
    for section in _sections(files, ""):
        rewind |= draft.options(REWIND, section.inside)
    if rewind:
        block["postgresql"] = rewind
    watchdogs = [found for root in files if (found := root.at("watchdog"))]
    watchdog = draft.options(WATCHDOG, watchdogs[0].inside) if watchdogs else {}
    if watchdog:
        if watchdog.get("mode", Sourced("", "")).value == "required":
            watchdog.setdefault("device", Sourced("/dev/watchdog", ASSUMED))
        block["watchdog"] = watchdog
    if tags := {host: own for host, own in tags.items() if own}:
        block["tags"] = tags
    return {**block, **draft.restart("patroni")}


_NAMED: Final = ("hosts", "host", "url", "endpoints", "partner_addrs")
"""Keys that list members. Patroni does not know ``endpoints``, but it is clear what is meant."""


def member_lines(root: Directive, store: str) -> list[tuple[Directive, str]]:
    """Return each address of a member of the lease store, with its line."""
    sections = [*filter(None, map(root.at, (f"{store}3", store)))]
    lists = ([*section.each(key)] for key in _NAMED for section in sections)
    lines = next(filter(None, lists), [])
    # A variable replaces the list in a file.
    lines = [line for line in lines if line.mark.source == lines[-1].mark.source]
    lines = lines[-1:] if lines and "," in lines[-1].value else lines
    words = ((line, word) for line in lines for word in ",".join(line.words[1:]).split(","))
    return [(line, word.strip(" '\"[]").split("://")[-1]) for line, word in words]


def _locate_members(
    inventory: Inventory, configs: list[Config], hosts: list[str], store: str
) -> None:
    """Add the members that Patroni's files name; without any, one beside each of three servers.

    ``host`` is one member, and ``hosts`` are all of them: a single one is alone, unless it is that
    beside the only server whose file is here. A placeholder for a whole list names nobody, and
    other placeholders count only if no file has the names.
    """
    lists: list[list[tuple[Directive, str]]] = []
    unnamed, is_local = 0, True
    for config in configs:
        own, words = inventory.machines.find(next(calls(config))), member_lines(config.root, store)
        listed = [(line, host) for line, word in words for host in host_aliases([word]).addresses]
        if len(words) == 1 and words[0][0].words[0] == "hosts" and is_placeholder(words[0][1]):
            listed = []
        lists.append(listed)
        unnamed = max(unnamed, len(words) - len(listed))
        is_local &= all(inventory.machines.name(host) == own for _, host in listed)
    filled = [pairs for pairs in lists if not all(is_placeholder(host) for _, host in pairs)]
    lines = [line for pairs in filled or lists for line, _ in pairs]
    addresses = {host: None for pairs in filled or lists for _, host in pairs}
    title = "etcd3" if store == "etcd" and any(own.root.at("etcd3") for own in configs) else store
    title = _LIKE_ETCD.get(store, title)
    origin, is_open = inventory.origin(*lines), any(map(is_placeholder, addresses))
    names = [inventory.machine(host_aliases([address])) for address in addresses]
    if store == "raft":  # each Patroni is a member, and a further partner is a witness
        origin = origin or inventory.hosts[hosts[0]]
        names = [*hosts, *filter(None, names)]
    elif (
        store == "etcd"
        and not lines
        and any(own.hosts for own in inventory.deployment.of(ETCD_FILES))
    ):
        inventory.locate_copies(ETCD_FILES, "")
        return
    elif not lines or (is_local and len(addresses) == 1):
        wanted = max(3, unnamed)
        beyond = inventory.further(store, hosts, wanted - len(hosts), first=1)
        inventory.add(Group(store, inventory.members([*hosts[:wanted], *beyond]), title=title))
        return
    elif is_open:
        origin = f"{ASSUMED}, as there are placeholders in {origin}"
    members = inventory.name_members(names, store, origin)
    line = None if not lines or (is_open and len(members) == 1) else lines[0]
    inventory.add(Group(store, members, "", line, [member.host for member in members], title))


def rest_apis(deployment: Deployment, *, filled_in: bool = True) -> set[str]:
    """The ports at which the Patronis answer HTTP; also placeholders if not ``filled_in``."""
    found = _said(deployment, "restapi", ("listen", "connect_address"))
    ports = {address.port for address in found}
    return {port for port in ports if port.isdecimal() or (port and not filled_in)}


def _said(deployment: Deployment, section: str, keys: tuple[str, ...]) -> Iterator[Address]:
    for config in deployment.of(PATRONI_FILES):
        for key in keys:
            if found := config.root.at(section, key):
                # Several addresses may share one port: `listen: 127.0.0.1,10.0.0.1:5432`.
                port = found.value.rpartition(":")[2]
                yield from (address_of(word, port) for word in found.value.split(","))


def _listens(deployment: Deployment) -> Iterator[Address]:
    """PostgreSQL, and its pooler: that which Patroni names, or PgBouncer at its usual port."""
    named = _said(deployment, "postgresql", ("connect_address", "proxy_address"))
    known = [address for address in named if address.port.isdecimal()]
    known = known or [*_said(deployment, "postgresql", ("listen",))]
    if deployment.of(PATRONI_FILES) and not any(address.port.isdecimal() for address in known):
        known.append(Address("", "5432"))
    yield from known
    if deployment.of(PATRONI_FILES):
        yield Address("", "6432")


def _groups(deployment: Deployment) -> Iterator[dict[str, Address]]:
    """The servers of each cluster that may lead it."""
    groups: dict[str, dict[str, Address]] = {}
    for config in deployment.of(PATRONI_FILES):
        where = config.root.at("postgresql", "connect_address")
        scope, name = config.root.at("scope"), config.root.at("name")
        if where is not None and not never_leads(config):
            group = groups.setdefault(scope.value if scope else "", {})
            label = f"{name.value} ({where.value})" if name else where.value
            group[label] = address_of(where.value)
    yield from groups.values()


def _edits(deployment: Deployment, path: Sequence[str], value: str) -> Iterator[Edit]:
    """``bootstrap.dcs``, or the top of what ``patronictl show-config`` prints."""
    key = path[-1].replace("-", "_")
    for config in deployment.of(PATRONI_FILES):
        section = config.root.at("bootstrap", "dcs") or config.root
        if section is config.root and not section.last("ttl"):
            continue
        found = section.last(key)
        written = in_style(value, found.value if found else "", "s")
        wanted = f"{key}: {written}"
        if found is not None:
            yield Edit(found.mark, other_value(found.words, written), wanted)
        elif section.inside and section.inside[0].mark.line > section.mark.line:
            alone = len(section.inside) == 1
            yield Edit(section.inside[0].mark, entry_before(key, written, alone=alone), wanted)
        else:
            name = section.words[0] if section.words else ""
            yield Edit(section.mark, entry_within(name, key, written), wanted)


def _written(of: FilesOfDesign, store: str) -> Iterator[Config]:
    """One file for each server: what differs is its address and its tags."""
    if store not in of.design.patroni:
        return
    servers = of.design.postgresql[store]
    spec, path = of.design.patroni[store], ("patroni", store)
    common = [of.line(path, "scope", store), *of.options(spec, path, DYNAMIC)]
    rest = of.line(path, "listen", "0.0.0.0:8008")
    common.append(of.line(path, "restapi", inside=[rest]))
    if "watchdog" in spec.model_fields_set:
        above = [*path, "watchdog"]
        mode = of.line([*above, "mode"], "mode", spec.watchdog.mode)
        common.append(of.line(above, "watchdog", inside=[mode]))
    if of.design.etcd is not None:
        members = [
            of.line(["etcd", "members"], "hosts", f"{host}:2379") for host in of.design.etcd.members
        ]
        common.append(of.line(["etcd"], "etcd3", inside=members))
    elif of.design.kubernetes is not None:
        common.append(of.line(["kubernetes"], "kubernetes"))
    elif of.design.consul is not None:
        common.append(of.line(["consul"], "consul"))
    for host in (servers.primary, *servers.replicas):
        address = f"{host}:5432"
        where = of.line(["postgresql", store], "connect_address", address)
        own = [
            of.line(path, "name", host),
            of.line(["postgresql", store], "postgresql", inside=[where]),
        ]
        if host in spec.tags:
            above = [*path, "tags", host]
            tags = of.options(spec.tags[host], above, TAGS)
            own.append(of.line(above, "tags", inside=tags))
        yield of.config(PATRONI_FILES, path, [*common, *own])
    yield of.unit("patroni", spec, path)


def _commands(values: Values, deployment: Deployment | None) -> Iterator[str]:
    """Patroni has its time-outs from the DCS once the cluster has begun.

    Source: its documentation, "Dynamic Configuration Settings".
    """
    options = [
        f"-s {path[-1].replace('-', '_')}={in_style(value, '', 's')}"
        for path, value in values.items()
        if path[0] == "patroni" and path[-1] in TUNED
    ]
    if options:
        # Without a file patronictl knows no cluster (``CONFIG_FILE_PATH`` in ``ctl.py``).
        yield "# on a host of Patroni, with the file that it runs with:"
        yield f"{PATRONICTL} edit-config {' '.join(options)}"


_WHOLE: Final = ("PATRONI_CONFIGURATION", "SPILO_CONFIGURATION")
"""Variables that hold a whole patroni.yml."""

_OTHER: Final = "haproxy|etcd|confd|consul|pgbouncer|psql|patronictl"
"""What runs beside Patroni in containers that often have its variables, too."""

_LIST: Final = re.compile(r"[\s'\"\[\]]+")


def _contained(container: Container) -> Iterator[Directive]:
    """A whole file in a variable, or its settings in several."""
    about, variables = container.service, container.variables
    yield from (variables[name] for name in _WHOLE if name in variables)
    runs_other = any(container.started(_OTHER)) or re.match(_OTHER, container.image.split("/")[-1])
    if _WHOLE[0] in variables or (runs_other and not any(container.started(r"patroni(?:\.py)?"))):
        return
    for command in container.started(r"patroni(?:\.py)?"):  # its entrypoint may export more
        variables = {
            name: Directive((name, value), variables.get(name, command).mark)
            for name, value in command.variables.items()
        }
    if root := _of_variables(variables, about.mark):
        yield root


_SPILO: Final = """bootstrap:
  dcs: {maximum_lag_on_failover: 33554432, postgresql: {use_pg_rewind: true}}
restapi: {listen: ':8008'}"""
_OF_SPILO: Final = re.compile("SCOPE|(?:ETCD3?|CONSUL|ZOOKEEPER|EXHIBITOR)_(?:HOSTS?|URL)")


def _of_spilo(container: Container) -> Iterator[Directive]:
    """Spilo's defaults and variables (``TEMPLATE``, ``get_dcs_config`` in configure_spilo.py)."""
    if re.search("spilo|DCS_ENABLE_KUB", " ".join((container.image, *container.variables)), re.I):
        yield placed(read_yaml(_SPILO, ""), container.mark)
        variables = container.variables.items()
        own = {f"PATRONI_{name}": line for name, line in variables if _OF_SPILO.fullmatch(name)}
        if found := container.variables.get("DCS_ENABLE_KUBERNETES_API"):
            own["PATRONI_KUBERNETES_USE_ENDPOINTS"] = found
        yield from filter(None, [_of_variables(own, container.mark)])


def _of_variables(variables: Mapping[str, Directive], mark: Mark) -> Directive | None:
    """``PATRONI_ETCD3_HOSTS`` and others, as ``patroni.yml`` would have them."""
    sections: dict[str, list[Directive]] = {}
    top: list[Directive] = []
    for name, found in variables.items():
        section, _, key = name.removeprefix("PATRONI_").lower().partition("_")
        if not name.startswith("PATRONI_") or not found.value or "password" in key:
            continue
        if key:
            words = _LIST.sub("", found.value) if key in ("hosts", "partner_addrs") else found.value
            sections.setdefault(section, []).append(Directive((key, words), found.mark))
        elif section in ("name", "scope", "namespace"):
            top.append(Directive((section, found.value), found.mark))
    inside = (Directive((name,), lines[0].mark, tuple(lines)) for name, lines in sections.items())
    return Directive((), mark, (*top, *inside)) if top or sections else None


PATRONI_FILES: Final = ConfiguredProgram(
    "Patroni",
    read_yaml,
    keys(
        "scope|namespace|restapi|bootstrap|postgresql|etcd3?|watchdog|ttl|loop_wait|retry_timeout"
        "|maximum_lag_on_failover|synchronous_mode"
    ),
    in_yaml=True,
    images="patroni|spilo",
    started_as=("patroni",),
    log=r"(?i:patroni(?:\[|\.)|INFO: (?:no action\. |Lock owner: ))",
    known_options=KnownOptions("patroni"),
    addresses=(
        ("postgresql", "connect_address"),
        ("restapi", "connect_address"),
        ("postgresql", "listen"),
        ("restapi", "listen"),
    ),
    names=(("name",),),
    versions=("patroni",),
    block="patroni",
    locate=_locate,
    add=_add,
    store="postgresql",
    listens=_listens,
    groups=_groups,
    tuned=TUNED,
    edits=_edits,
    written=_written,
    commands=_commands,
    from_command=_contained,
    in_container=_of_spilo,
)
