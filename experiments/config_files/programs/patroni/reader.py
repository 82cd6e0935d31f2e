"""Read PostgreSQL and Patroni from ``patroni.yml`` or ``patronictl show-config``.

``hosts.py`` finds the hosts, ``dynamic.py`` the cluster-wide settings, and
``variables.py`` reads environment variables.
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import TYPE_CHECKING, Any, Final

from sengu.experiments.config_files.base.addresses import Address, address_of
from sengu.experiments.config_files.base.chains import describe_chain
from sengu.experiments.config_files.base.differences import ServerSettings
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.edits import (
    Edit,
    insert_entry_before,
    insert_inline_entry,
    replace_value,
)
from sengu.experiments.config_files.base.formats.mappings import read_yaml
from sengu.experiments.config_files.base.known_options import KnownOptions
from sengu.experiments.config_files.base.options import Options
from sengu.experiments.config_files.base.programs import ConfiguredProgram, key_pattern
from sengu.experiments.config_files.base.values import (
    TimeSetting,
    is_disabled,
    is_enabled,
    read_int,
    time_setting,
)
from sengu.experiments.config_files.programs.etcd.reader import merge_etcd_options
from sengu.experiments.config_files.programs.kubernetes.reader import add_control_plane, add_service
from sengu.experiments.config_files.programs.patroni.dynamic import (
    is_member_file,
    is_show_config,
    list_dynamic_sections,
    report_ignored_lines,
)
from sengu.experiments.config_files.programs.patroni.hosts import (
    SIMULATED_AS_ETCD,
    first_cluster,
    lease_store,
    locate,
    member_lines,
)
from sengu.experiments.config_files.programs.patroni.standby_names import draft_strict_mode
from sengu.experiments.config_files.programs.patroni.variables import read_container, spilo_settings
from sengu.experiments.config_files.programs.postgresql.reader import SERVER
from sengu.models.base.spec.sourced import ASSUMED, Sourced
from sengu.models.patroni.timers import DEFAULTS_S

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.deployment import Deployment
    from sengu.experiments.config_files.assembly.draft import Draft
    from sengu.experiments.config_files.assembly.from_design import DesignFileBuilder
    from sengu.experiments.config_files.assembly.inventory import Inventory

__all__ = [
    "DYNAMIC",
    "PATRONI_FILES",
    "REWIND",
    "SERVER",
    "TAGS",
    "TUNED",
    "WATCHDOG",
    "dynamic_sections",
    "dynamic_setting",
    "format_setting_advice",
    "has_nofailover",
    "member_lines",
    "rest_api_ports",
    "timer",
]

DYNAMIC: Final = Options("patroni.PatroniSpec", separator="_", synonyms={"primary": "master"})
REWIND: Final = Options("patroni.RewindSpec", separator="_")
WATCHDOG: Final = Options("patroni.WatchdogSpec", separator="_")
TAGS: Final = Options("patroni.TagsSpec", separator="_")

TUNED: Final = ("ttl", "loop-wait", "retry-timeout")
"""The timers that ``patronictl edit-config`` can set, by their keys in a design."""


def dynamic_sections(deployment: Deployment, config: Config) -> list[Directive]:
    """Return the dynamic configuration of a file's cluster; the last section wins."""
    scopes = ("", config.root.text("scope"))
    cluster = [file for file in deployment.of(PATRONI_FILES) if file.root.text("scope") in scopes]
    return list_dynamic_sections(cluster, config)


def dynamic_setting(deployment: Deployment, config: Config, name: str) -> Directive | None:
    """Return a setting of a file's cluster, from ``show-config`` or else ``bootstrap.dcs``."""
    for section in reversed(dynamic_sections(deployment, config)):
        if line := section.last(name):
            return line
    return None


def timer(deployment: Deployment, config: Config, name: str) -> TimeSetting:
    """Return a timer of the cluster, or its default."""
    return time_setting(name, dynamic_setting(deployment, config, name), DEFAULTS_S[name])


def has_nofailover(config: Config) -> bool:
    """Return whether a server cannot be promoted; ``nofailover`` overrides the priority.

    Source: ``patroni/tags.py``, ``nofailover``.
    """
    tag = config.root.at("tags", "nofailover")
    if tag is not None:
        return is_enabled(tag)

    priority = config.root.at("tags", "failover_priority")
    return read_int(priority, 1) <= 0


def format_setting_advice(deployment: Deployment, config: Config, text: str) -> str:
    """Format the advice to change a setting; ``bootstrap.dcs`` applies only to a new cluster."""
    if deployment.is_design or not is_member_file(config):
        return text

    place = "" if config.root.at("bootstrap", "dcs") else " under bootstrap.dcs"
    return f"{text}{place} (in a running cluster: patronictl edit-config)"


def _locate(inventory: Inventory) -> None:
    locate(inventory, inventory.deployment.of(PATRONI_FILES))


def _add(draft: Draft) -> None:
    """Add the cluster, a Patroni on each host, and the DCS."""
    group = next((group for group in draft.groups.values() if group.title == "Patroni"), None)
    if group is None:
        return

    configs = first_cluster(draft, draft.deployment.of(PATRONI_FILES))
    files = [config.root for config in configs]
    _refuse_unsupported(draft.deployment, configs)
    report_ignored_lines(draft, configs)
    _report_chain(draft, files)

    primary = group.hosts[0]
    server = draft.role_options(group.hosts, "primary", "replicas")
    parameters = _list_settings(draft, configs, primary, "postgresql", "parameters")
    server |= draft.merge_options(SERVER, parameters)
    draft.blocks["postgresql"] = {group.name: server}

    tags = {host: _read_tags(draft, section) for host, _, section in group.members if section}
    block = _build_patroni_block(draft, configs, primary, tags)
    draft.blocks["patroni"] = {group.name: block | draft_strict_mode(draft, group, configs)}
    draft.stores[group.name] = {"resolver": "hosts"}

    store = lease_store(configs)
    if store in ("etcd", *SIMULATED_AS_ETCD):
        members = draft.groups[store, ""].listed
        timers = merge_etcd_options(draft)
        draft.blocks["etcd"] = {"members": members, **timers, **draft.supervision_options("etcd")}
    elif store == "kubernetes":
        sections = [root.at("kubernetes") for root in files]
        section = next(section for section in sections if section)
        add_control_plane(draft, draft.origin(*section.everywhere()))
        add_service(draft, group.name, server["primary"].origin)
        draft.pods = dict.fromkeys(group.hosts, "") | draft.pods


def _refuse_unsupported(deployment: Deployment, configs: Iterable[Config]) -> None:
    for config in configs:
        if section := config.root.at("citus"):
            raise section.mark.error("Patroni with Citus is not simulated")
        if section := dynamic_setting(deployment, config, "standby_cluster"):
            raise section.mark.error("Patroni with a standby cluster is not simulated")


def _report_chain(draft: Draft, files: Iterable[Directive]) -> None:
    """Report a ``replicatefrom`` tag, which makes a chain whenever its member is a replica."""
    for root in files:
        tag = root.section("tags", "replicatefrom")
        if tag.value not in ("", "null") and not is_disabled(tag):
            draft.uncertain.append(describe_chain(draft, tag))
            return


def _list_settings(
    draft: Draft, configs: Sequence[Config], primary: str, *path: str
) -> list[ServerSettings]:
    """Return each member's lines in a section: the cluster-wide ones, then its own."""
    members = [config for config in configs if is_member_file(config)]
    others = [config for config in configs if not is_member_file(config)]
    fragments = [config.root for config in others if not is_show_config(config)]
    has_declared_hosts = any(member.hosts for member in members)

    servers = []
    for config in members or configs:
        roots = []
        if path != ("watchdog",):  # only local
            roots += list_dynamic_sections(configs, config)
        if path:  # the top level is only cluster-wide
            roots += (*fragments, config.root)

        lines = _drop_nulls(line for root in roots for line in root.section(*path).inside)
        is_main = bool(config.hosts) or not has_declared_hosts
        server = draft.server_settings(config, lines, is_main=is_main)
        servers.append(server._replace(is_master=server.host == primary))
    return servers


def _drop_nulls(lines: Iterable[Directive]) -> list[Directive]:
    """Drop the keys without a value, which in other formats turn an option on."""
    return [line for line in lines if line.value or line.inside]


def _read_tags(draft: Draft, section: Directive) -> dict[str, Sourced]:
    """Return the tags of a member that differ from their defaults."""
    tags = draft.options(TAGS, _drop_nulls(section.inside))
    return {name: tag for name, tag in tags.items() if tag.value not in ("no", 1)}


def _build_patroni_block(
    draft: Draft, configs: Sequence[Config], primary: str, tags: dict[str, dict[str, Sourced]]
) -> dict[str, Any]:
    """Return Patroni's timers and modes; ``patronictl show-config`` overrides the files."""
    block: dict[str, Any] = {**draft.version_option("patroni", default="4.1")}
    block |= draft.merge_options(DYNAMIC, _list_settings(draft, configs, primary))

    sections = _list_settings(draft, configs, primary, "postgresql")
    rewind = draft.merge_options(REWIND, sections)
    if rewind:
        block["postgresql"] = rewind

    watchdogs = _list_settings(draft, configs, primary, "watchdog")
    watchdog = draft.merge_options(WATCHDOG, watchdogs, exempt=["device"])
    is_required = "mode" in watchdog and watchdog["mode"].value == "required"
    if is_required:
        watchdog.setdefault("device", Sourced("/dev/watchdog", ASSUMED))
    if watchdog:
        block["watchdog"] = watchdog

    tagged = {host: host_tags for host, host_tags in tags.items() if host_tags}
    if tagged:
        block["tags"] = tagged

    return {**block, **draft.supervision_options("patroni", primary, has_children=True)}


def rest_api_ports(deployment: Deployment, *, filled_in: bool = True) -> set[str]:
    """Return the ports of Patroni's REST API, including placeholders unless ``filled_in``."""
    addresses = _addresses(deployment, "restapi", ("listen", "connect_address"))
    ports = {address.port for address in addresses if address.port}
    if filled_in:
        return {port for port in ports if port.isdecimal()}
    return ports


def _addresses(deployment: Deployment, section: str, keys: tuple[str, ...]) -> Iterator[Address]:
    for config in deployment.of(PATRONI_FILES):
        for key in keys:
            line = config.root.at(section, key)
            if line is None:
                continue

            # Several addresses may share one port: `listen: 127.0.0.1,10.0.0.1:5432`.
            _, _, port = line.value.rpartition(":")
            for word in line.value.split(","):
                yield address_of(word, port)


def _listen_addresses(deployment: Deployment) -> Iterator[Address]:
    """Yield the addresses of PostgreSQL and its pooler, and PgBouncer's default port."""
    if not deployment.of(PATRONI_FILES):
        return

    named = _addresses(deployment, "postgresql", ("connect_address", "proxy_address"))
    addresses = [address for address in named if address.port.isdecimal()]
    if not addresses:
        addresses = list(_addresses(deployment, "postgresql", ("listen",)))
    if not any(address.port.isdecimal() for address in addresses):
        addresses.append(Address("", "5432"))

    yield from addresses
    yield Address("", "6432")


def _iter_groups(deployment: Deployment) -> Iterator[dict[str, Address]]:
    """Yield the promotable servers of each cluster."""
    groups: dict[str, dict[str, Address]] = {}
    for config in deployment.of(PATRONI_FILES):
        address = config.root.at("postgresql", "connect_address")
        if address is None or has_nofailover(config):
            continue

        scope = config.root.at("scope")
        name = config.root.at("name")
        group = groups.setdefault(scope.value if scope else "", {})
        label = f"{name.value} ({address.value})" if name else address.value
        group[label] = address_of(address.value)

    yield from groups.values()


def _iter_edits(
    deployment: Deployment, path: Sequence[str], name: str, value: str
) -> Iterator[Edit]:
    """Yield edits of ``bootstrap.dcs``, or of the output of ``patronictl show-config``."""
    for config in deployment.of(PATRONI_FILES):
        section = config.root if is_show_config(config) else config.root.at("bootstrap", "dcs")
        if section is None:
            continue

        line = section.last(name)
        wanted = f"{name}: {value}"
        is_block_style = bool(section.inside) and section.inside[0].mark.line > section.mark.line
        if line is not None:
            yield Edit(line.mark, replace_value(line.words, value), wanted)
        elif is_block_style:
            is_only_entry = len(section.inside) == 1
            insertion = insert_entry_before(name, value, alone=is_only_entry)
            yield Edit(section.inside[0].mark, insertion, wanted)
        else:
            parent = section.words[0] if section.words else ""
            yield Edit(section.mark, insert_inline_entry(parent, name, value), wanted)


def _to_configs(writer: DesignFileBuilder, store: str) -> Iterator[Config]:
    """Yield a file for each server, with its address and tags."""
    if store not in writer.design.patroni:
        return

    servers = writer.design.postgresql[store]
    path = ("patroni", store)
    common = [*_write_cluster_lines(writer, store), *_write_dcs_section(writer)]
    for host in (servers.primary, *servers.replicas):
        lines = [*common, *_write_host_lines(writer, store, host)]
        yield writer.config(PATRONI_FILES, path, lines)

    yield writer.unit("patroni", writer.design.patroni[store], path)


def _write_cluster_lines(writer: DesignFileBuilder, store: str) -> Iterator[Directive]:
    spec = writer.design.patroni[store]
    path = ("patroni", store)
    yield writer.line(path, "scope", store)

    rewind_path = (*path, "postgresql")
    rewind = writer.options(spec.postgresql, rewind_path, REWIND)
    dynamic = writer.options(spec, path, DYNAMIC)
    dynamic.append(writer.line(rewind_path, "postgresql", inside=rewind))

    dcs = writer.line(path, "dcs", inside=dynamic)
    yield writer.line(path, "bootstrap", inside=[dcs])

    listen = writer.line(path, "listen", "0.0.0.0:8008")
    yield writer.line(path, "restapi", inside=[listen])

    if "watchdog" in spec.model_fields_set:
        mode = writer.line([*path, "watchdog", "mode"], "mode", spec.watchdog.mode)
        yield writer.line([*path, "watchdog"], "watchdog", inside=[mode])


def _write_dcs_section(writer: DesignFileBuilder) -> Iterator[Directive]:
    design = writer.design
    if design.etcd is not None:
        hosts = design.etcd.members
        members = [writer.line(["etcd", "members"], "hosts", f"{host}:2379") for host in hosts]
        yield writer.line(["etcd"], "etcd3", inside=members)
    elif design.kubernetes is not None:
        yield writer.line(["kubernetes"], "kubernetes")
    elif design.consul is not None:
        yield writer.line(["consul"], "consul")


def _write_host_lines(writer: DesignFileBuilder, store: str, host: str) -> Iterator[Directive]:
    yield writer.line(["patroni", store], "name", host)

    address = writer.line(["postgresql", store], "connect_address", f"{host}:5432")
    yield writer.line(["postgresql", store], "postgresql", inside=[address])

    tags = writer.design.patroni[store].tags
    if host in tags:
        path = ["patroni", store, "tags", host]
        yield writer.line(path, "tags", inside=writer.options(tags[host], path, TAGS))


PATRONI_FILES: Final = ConfiguredProgram(
    "Patroni",
    read_yaml,
    key_pattern(
        "scope|namespace|restapi|bootstrap|postgresql|etcd3?|watchdog|ttl|loop_wait|retry_timeout"
        "|maximum_lag_on_failover|synchronous_mode"
    ),
    in_yaml=True,
    images="patroni|spilo",
    started_as=("patroni",),
    log=r"(?i:patroni(?:\[|\.)|INFO: (?:no action\. |Lock owner: ))",
    known_options=KnownOptions("programs/patroni"),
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
    listens=_listen_addresses,
    groups=_iter_groups,
    tuned=TUNED,
    edit_option=_iter_edits,
    written=_to_configs,
    from_command=read_container,
    in_container=spilo_settings,
)
