"""Read the configuration of Consul agents, and the scripts that call their HTTP API."""

import contextlib
import re
from collections.abc import Iterator, Sequence
from functools import partial
from itertools import pairwise
from typing import TYPE_CHECKING, Any, Final

from sengu.experiments.config_files.base.containers import Container
from sengu.experiments.config_files.base.differences import Consequence, ServerSettings
from sengu.experiments.config_files.base.directives import Directive, with_mark
from sengu.experiments.config_files.base.edits import Edit, format_like, manual_edit, replace_value
from sengu.experiments.config_files.base.formats.hcl import read_hcl
from sengu.experiments.config_files.base.formats.lines import numbered_lines
from sengu.experiments.config_files.base.gaps import attach_gap, unevaluated_gap
from sengu.experiments.config_files.base.groups import Group, Member
from sengu.experiments.config_files.base.hosts import host_aliases, own_aliases
from sengu.experiments.config_files.base.known_options import KnownOptions
from sengu.experiments.config_files.base.options import Options
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.base.programs import (
    ConfiguredProgram,
    VersionMarkers,
    name_pattern,
)
from sengu.experiments.config_files.base.shell.files import Span
from sengu.experiments.config_files.base.shell.utilities import Command
from sengu.experiments.config_files.base.values import is_enabled, read_int
from sengu.experiments.config_files.programs.consul.agents import (
    AgentFiles,
    answering_agents,
    group_by_agent,
    ignores_warnings,
    last_option,
)
from sengu.experiments.config_files.programs.consul.datacenters import group_by_datacenter
from sengu.experiments.config_files.programs.consul.services import (
    agent_host,
    draft_services,
    registrations,
    script_commands,
)
from sengu.experiments.spec.errors import Mark, SpecError
from sengu.models.base.spec.sourced import ASSUMED, Sourced, as_name
from sengu.sim.clock import format_duration
lazy from sengu.models.consul.spec import DEFAULT_VERSION, CheckSpec

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.deployment import Deployment
    from sengu.experiments.config_files.assembly.draft import Draft
    from sengu.experiments.config_files.assembly.from_design import DesignFileBuilder
    from sengu.experiments.config_files.assembly.inventory import Inventory

AGENT: Final = Options("consul.ConsulSpec", separator="_", exclude=("commit_time", "recursors"))
"""The options of the agent and of its ``performance`` section."""

GOSSIP: Final = Options("consul.GossipSpec", separator="_")
DNS: Final = Options("consul.DnsConfigSpec", separator="_", exclude=("service_ttl",))
SOA: Final = Options("consul.SoaSpec", separator="_")

_ASSUMED_SERVERS: Final = 3

_MIXED_DATACENTERS: Final = Consequence(
    harm="Consul refuses a LAN join across datacenters. An agent with another name stays outside "
    "the cluster: its services are missing, and a server does not vote",
    instead="one datacenter on all agents that join each other; retry_join_wan connects two",
    source="https://github.com/hashicorp/consul/blob/v1.19.2/agent/consul/merge.go",
    level="warning",
)


def _add(draft: Draft) -> None:
    """Add the cluster and its services."""
    if ("consul", "") not in draft.groups:
        return

    all_configs = draft.deployment.of(CONSUL_FILES)
    configs, *_ = group_by_datacenter(all_configs).values()
    answering = answering_agents(configs)
    dns_configs = [config for config in configs if any(config in files for files in answering)]
    ttls = _list_settings(draft, answering, "dns_config", "service_ttl")
    only_passing = ignores_warnings(configs)
    services = draft_services(draft, all_configs, ttls, only_passing=only_passing)
    _leave_out_failing_agents(draft)

    servers = draft.groups["consul", ""].listed
    version = draft.version_option("consul", DEFAULT_VERSION)
    block: dict[str, Any] = {**version, "servers": servers}
    block |= _draft_agent_options(draft, group_by_agent(configs), block["version"])

    dns_config = _draft_dns_config(draft, answering, block["version"])
    if dns_config:
        block["dns-config"] = dns_config
    for config in configs:
        line = config.root.last("dns_config")
        if line and config not in dns_configs:
            unused = f"dns_config at {draft.place(line)}"
            draft.guesses.append(f"that programs ask their local agent, which ignores {unused}")

    bootstraps = [line for line in _find_lines(configs, "bootstrap") if is_enabled(line)]
    if len(bootstraps) == 1:  # several would each start a cluster, and are reported
        draft.origin(*bootstraps)

    if services:
        ttl_lines = [config.root.at("dns_config", "service_ttl") for config in dns_configs]
        draft.origin(*filter(None, ttl_lines))
        block["services"] = services
    draft.blocks["consul"] = {**block, **draft.supervision_options("consul")}


def _find_lines(configs: Sequence[Config], option: str) -> list[Directive]:
    """Return the last line with which each file sets a top-level option."""
    lines = (config.root.last(option) for config in configs)
    return [line for line in lines if line]


def _draft_agent_options(
    draft: Draft, agents: Sequence[AgentFiles], version: Sourced
) -> dict[str, Any]:
    """Return the agents' top-level and gossip options, and the servers' ``performance``."""
    defaults = partial(_list_defaults, version)
    options: dict[str, Any] = {}
    consequences = {"datacenter": _MIXED_DATACENTERS}
    options |= draft.merge_options(AGENT, _list_settings(draft, agents), consequences=consequences)

    servers = [files for files in agents if is_enabled(last_option(files, "server"))]
    performance = _list_settings(draft, servers or agents, "performance")
    options |= draft.merge_options(AGENT, performance, defaults=defaults)

    gossip_lan = _list_settings(draft, agents, "gossip_lan")
    gossip = draft.merge_options(GOSSIP, gossip_lan, defaults=defaults)
    if gossip:
        options["gossip"] = gossip
    return options


def _list_settings(draft: Draft, agents: Sequence[AgentFiles], *path: str) -> list[ServerSettings]:
    """Return each agent's lines in the section at ``path``."""
    settings = []
    for files in agents:
        if not files:
            continue
        main_file = next((file for file in files if file.root.last("node_name")), files[0])
        lines = [*file.root.section(*path).inside for file in files]
        is_complete = all(file.is_complete for file in files)
        settings.append(draft.server_settings(main_file, lines, is_main=is_complete))
    return settings


def _list_defaults(version: Sourced) -> dict[str, object]:
    spec = AGENT.default_spec(version)
    return {
        "raft-multiplier": spec.multiplier,
        "suspicion-mult": spec.suspicion_multiplier,
        "allow-stale": spec.allows_stale,
        "max-stale": spec.max_stale_ns,
    }


def _draft_dns_config(
    draft: Draft, agents: Sequence[AgentFiles], version: Sourced
) -> dict[str, Any]:
    """Return the DNS settings of the agents that answer; ``only_passing`` if all of them set it."""
    settings = []
    for agent in _list_settings(draft, agents, "dns_config"):
        if any(line.words[0] == "only_passing" and is_enabled(line) for line in agent.lines):
            settings.append(agent)
        else:
            settings.append(agent._replace(decides=["only-passing"]))

    defaults = partial(_list_defaults, version)
    options: dict[str, Any] = draft.merge_options(DNS, settings, defaults=defaults)

    soa = draft.merge_options(SOA, _list_settings(draft, agents, "dns_config", "soa"))
    if soa:
        options["soa"] = soa
    return options


def _leave_out_failing_agents(draft: Draft) -> None:
    """Remove the servers and service instances whose agent does not start.

    The design needs a quorum, an instance of each service, and an agent beside each data store and
    client. If one of these would be lost, all agents stay.
    """
    configs = draft.deployment.of(CONSUL_FILES)
    files = [config for config in configs if draft.start_failures.in_file(config)]
    if not files:
        return

    # The host of each failing agent must be known, and another agent must remain.
    machines = [agent_host(draft, file, configs) for file in files]
    known_machines = {agent_host(draft, file, configs) for file in configs} - {""}
    if not set(machines) < known_machines:
        return

    failing = [as_name(machine) for machine in machines]
    instances = {}
    for name, hosts in draft.services.items():
        instances[name] = [host for host in hosts if host not in failing]

    needed = set(draft.client_hosts)
    for store in draft.stores:
        needed.update(draft.servers_of(store))

    group = draft.groups["consul", ""]
    has_quorum = len(set(group.hosts) - set(failing)) >= group.majority
    if has_quorum and all(instances.values()) and needed.isdisjoint(failing):
        draft.services = instances
        for host, file in zip(failing, files, strict=True):
            draft.start_failures.leave_out(group, host, file)


def _locate(inventory: Inventory) -> None:
    """Add the Consul servers. Missing servers are assumed."""
    configs = inventory.deployment.of(CONSUL_FILES)
    if not configs:
        return

    (datacenter, own_files), *others = group_by_datacenter(configs).items()
    hosts, count, size_line = _find_servers(inventory, own_files)
    members = [
        Member(inventory.host(host, inventory.origin(line)), inventory.place(line))
        for host, line in hosts.items()
    ]
    voters = [member.host for member in members]
    assumed = inventory.further("consul", voters, count - len(hosts), first=1)
    members += [Member(host) for host in assumed]

    origin = inventory.origin(*hosts.values()) or ASSUMED
    if assumed and hosts:
        origin += f"; {len(assumed)} {ASSUMED}"

    title = f"Consul {datacenter}".strip()
    voters += assumed
    inventory.add(
        Group("consul", members, line=size_line, voters=voters, title=title, origin=origin)
    )

    for name, files in others:
        _add_other_datacenter(inventory, name, files)
        inventory.uncertain.append(
            f"that all hosts use Consul's datacenter {datacenter} ({name} is not simulated)"
        )

    if inventory.deployment.copies:
        for config in configs:
            for name in inventory.deployment.host_in(config.name):  # even with only a client
                inventory.host(name, inventory.label(config.name))


def _add_other_datacenter(inventory: Inventory, name: str, configs: Sequence[Config]) -> None:
    """Add a cluster that only the rules judge, since a design has one. It has no members."""
    hosts, count, size_line = _find_servers(inventory, configs)
    unnamed = [f"server {number} of {name}" for number in range(len(hosts) + 1, count + 1)]
    title = f"Consul {name}"
    group = Group("consul", (), title, line=size_line, voters=[*hosts, *unnamed], title=title)
    inventory.groups[group.block, group.name] = group


def _find_servers(
    inventory: Inventory, configs: Sequence[Config]
) -> tuple[dict[str, Directive], int, Directive | None]:
    """Find the servers in their own files and in the agents' join addresses.

    Return the line that names each server, the size of the cluster, and the line that sets it.
    """
    hosts: dict[str, Directive] = {}
    name_only: dict[str, Directive] = {}
    declared: dict[str, Directive] = {}
    expected = 0
    server_files = 0

    for config in configs:
        agent = config.root
        inventory.origin(*agent.each("server"), *agent.each("bootstrap_expect"))
        for name, line in _iter_joined_hosts(inventory, agent):
            hosts.setdefault(name, line)
        expected = max(expected, read_int(agent.last("bootstrap_expect"), 0))
        if not is_enabled(agent.last("server")):
            continue

        server_files += 1
        if is_enabled(agent.last("bootstrap")):
            expected = max(expected, 1)

        aliases = next(own_aliases(config))
        if config.instance and config.hosts:
            declared[config.hosts[0]] = Directive((), config.instance.mark)
        elif name := inventory.machine(aliases):
            if all(is_placeholder(address) for address in aliases.addresses):
                name_only.setdefault(name, _find_identity(agent))
            else:
                hosts.setdefault(name, _find_identity(agent))

    # A server with a name but no address may be one that the others join by address.
    unmatched = [name for name in name_only if name not in hosts]
    missing = max(0, server_files - len(hosts))
    for name in unmatched[:missing]:
        hosts[name] = name_only[name]

    # Prefer declared servers, because clients may be among the hosts that an agent joins.
    if len(declared) >= max(expected, 1):
        hosts = declared
        expected = len(declared)
        count = expected
    else:
        count = max(expected or _ASSUMED_SERVERS, server_files)

    size_lines = _find_lines(configs, "bootstrap_expect") if expected > 1 else []
    size_lines += declared.values()
    size_line = size_lines[0] if size_lines else None
    return hosts, count, size_line


def _iter_joined_hosts(inventory: Inventory, agent: Directive) -> Iterator[tuple[str, Directive]]:
    """Yield each host that an agent joins, with the line that names it."""
    for line in (*agent.each("retry_join"), *agent.each("start_join")):
        name = inventory.machine(host_aliases(line.words[1:]))
        # Cloud auto-join has values such as "provider=aws tag_key=..." here.
        if name and "=" not in line.value:
            yield name, line


def _find_identity(agent: Directive) -> Directive:
    """Return the line with an agent's address or name, or else its whole file."""
    for option in ("advertise_addr", "bind_addr", "node_name"):
        if line := agent.last(option):
            return line
    return agent


def _iter_edits(
    deployment: Deployment, path: Sequence[str], name: str, value: str
) -> Iterator[Edit]:
    """Yield the edits that change an option of a service's check."""
    for registration in registrations(deployment.of(CONSUL_FILES)):
        service = path[path.index("services") + 1]
        if registration.name != as_name(service):
            continue

        for check in registration.checks:
            line = check.last(path[-1])
            if not line:
                continue

            # Consul refuses a duration without a unit (Go, ``time.ParseDuration``).
            text = format_like(value, line.value, "s")
            if text.isdecimal():
                text = value
            change = manual_edit if line.value.isdecimal() else replace_value(line.words, text)
            yield Edit(line.mark, change, f"{name} {text}")


def _to_configs(writer: DesignFileBuilder, store: str) -> Iterator[Config]:
    """Yield the file that all servers share, with the services that publish a Redis master."""
    consul = writer.design.consul
    if store or consul is None:
        return

    path = ["consul", "servers"]
    lines = [writer.line(path, "bootstrap_expect", len(consul.servers))]
    lines += [writer.line(path, "retry_join", host) for host in consul.servers]

    dns_path = ["consul", "dns-config"]
    dns_config = writer.options(consul.dns_config, dns_path, DNS)
    lines.append(writer.line(dns_path, "dns_config", inside=dns_config))

    for name, service in consul.services.items():
        if service.check is not None and not service.check.passes_on_replicas:
            lines.append(_write_service(writer, name, service.check))

    yield writer.config(CONSUL_FILES, ["consul"], lines)
    yield writer.unit("consul", consul, ["consul"])


def _write_service(writer: DesignFileBuilder, name: str, check: CheckSpec) -> Directive:
    """Return the definition of a Redis master's service, with the settings that rules inspect."""
    path = ["consul", "services", name, "check"]
    script = f"redis-cli role | grep master || exit {check.exit_code}"
    key = "exit-code"
    if check.down_exit_code is not None:
        script = f"redis-cli ping || exit {check.down_exit_code}; {script}"
        key = "exit-code" if check.exit_code == 1 else "down-exit-code"
    lines = [writer.line([*path, key], "script", script)]

    if check.deregister_critical_service_after:
        key = "deregister-critical-service-after"
        duration = format_duration(check.deregister_critical_service_after)
        lines.append(writer.line([*path, key], key.replace("-", "_"), duration))

    inside = [writer.line(path, "name", name), writer.line(path, "check", inside=lines)]
    return writer.line(path, "service", inside=inside)


_KV_CALL: Final = re.compile(r"^[^#\n]*(?:/v1/kv/|\bconsul kv put +)[\"']?([\w./-]+)", re.MULTILINE)
_CATALOG_CALL: Final = re.compile(r"^[^#\n]*/v1/catalog/((?:de)?register)\b", re.MULTILINE)
_NODE: Final = re.compile(r"""Node\\?["']\s*:\s*\\?["']([\w.-]+}?)\\?["']""")


def _read_script(text: str, name: str) -> Directive:
    """Parse a script's calls to Consul into ``kv KEY``, ``register NODE``, ``deregister NODE``."""
    directives = []
    command = ""
    for mark, line in numbered_lines(text, name):
        command += line
        if line.endswith("\\"):
            continue

        if key := _KV_CALL.match(command):
            directives.append(Directive(("kv", key[1]), mark))
        elif call := _CATALOG_CALL.match(command):
            node = _NODE.search(command)
            if node:
                directives.append(Directive((call[1], node[1]), mark))
        command = ""

    return Directive((), Mark(name, 1, 1), tuple(directives))


_FLAGS: Final = {
    "node": "node_name",
    "dc": "datacenter",
    "bind": "bind_addr",
    "join": "start_join",
    "dev": "server",
    "client": "client_addr",
}
_FLAG: Final = re.compile(
    r"(?:^| )--?(server|dev|bootstrap(?:-expect)?|(?:retry-)?join|node|bind"
    r"|datacenter|dc|client|dns-port|(?:alt-)?domain)"
    r"(?:[= ]([^-\s]\S*(?: [\d{\[:]\S*)*)|(?= |$))"
)


def _read_flag(name: str, value: str, mark: Mark) -> Directive:
    if name == "dns-port":
        port = Directive(("dns", value), mark)
        return Directive(("ports",), mark, inside=(port,))

    option = _FLAGS.get(name, name.replace("-", "_"))
    return Directive((option, value or "true"), mark)


def _read_command(container: Container) -> Iterator[Directive]:
    """Yield ``CONSUL_LOCAL_CONFIG`` and the agent's flags; the image defaults to ``-dev``."""
    is_image = container.image.rpartition("/")[2] == "consul"
    commands = list(container.find_commands("consul"))
    if is_image:
        commands += container.commands
    texts = [" ".join(span.text for span in command.spans) for command in commands]

    starts_agent = any(re.search(r"\bagent\b|-server", text) for text in texts)
    runs_default_command = is_image and not texts
    if not starts_agent and not runs_default_command:
        return

    flags = _FLAG.findall(" ".join(texts) or "-dev")
    lines = [_read_flag(name, value, container.mark) for name, value in flags]

    # Flags override files, and -hcl overrides flags (``agent/config/builder.go``).
    if local := container.variables.get("CONSUL_LOCAL_CONFIG"):
        lines = [*_read_fragment(local.value, local.mark), *lines]
    for text, mark in dict.fromkeys(_list_hcl_arguments(commands)):
        lines += _read_fragment(text, mark)
    yield Directive((), container.mark, tuple(lines))


def _list_hcl_arguments(commands: Sequence[Command]) -> Iterator[Span]:
    flags = ("-hcl", "--hcl")
    for command in commands:
        for previous, argument in pairwise(command.spans):
            name, _, value = argument.text.partition("=")
            if previous.text in flags:
                yield argument
            elif name in flags and value:
                yield Span(value, argument.mark)


def _read_fragment(text: str, mark: Mark) -> tuple[Directive, ...]:
    """Parse the settings in a flag or variable. Unreadable ones leave the agent incomplete."""
    if not text.lstrip().startswith("$"):
        with contextlib.suppress(SpecError):
            return with_mark(read_hcl(text, ""), mark).inside

    gap = unevaluated_gap("Consul's inline settings", mark, hides_lines=True)
    return (Directive(("hcl",), attach_gap(mark, gap)),)


CONSUL_SCRIPTS: Final = ConfiguredProgram(
    "script for Consul",
    _read_script,
    re.compile(f"{_KV_CALL.pattern}|{_CATALOG_CALL.pattern}", re.MULTILINE),
    known_options=KnownOptions("programs/consul"),
)

CONSUL_FILES: Final = ConfiguredProgram(
    "Consul",
    read_hcl,
    name_pattern(
        "datacenter|data_dir|bootstrap_expect|retry_join|start_join|node_name|services?"
        "|checks?|client_addr|bind_addr|advertise_addr|raft_protocol|performance|encrypt"
        "|bootstrap|server(?!=[/\\d]| *= */)|dns_config|ui|ui_dir|ui_config|leave_on_terminate"
    ),
    images="consul(?!.?templ)",
    from_command=_read_command,
    directory_suffixes=(".hcl", ".json"),
    started_as=("consul",),
    log=r"consul\[|\[(?:INFO|WARN|ERROR|DEBUG)\] +(?:agent|consul|raft|serf)\b",
    known_options=KnownOptions("programs/consul"),
    addresses=(("advertise_addr",), ("bind_addr",)),
    names=(("node_name",),),
    new_words=VersionMarkers(
        "consul", "1.7.0", re.compile("failures_before_critical|success_before_passing")
    ),
    versions=("consul",),
    block="consul",
    locate=_locate,
    add=_add,
    tuned=("interval", "timeout"),
    scripts=script_commands,
    edit_option=_iter_edits,
    written=_to_configs,
)
