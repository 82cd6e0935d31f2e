"""Read the configuration of Consul agents, and the scripts that call their HTTP API."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator, Sequence
from functools import partial
from typing import TYPE_CHECKING, Any, Final

from sengu.models.base.files.containers import Container
from sengu.models.base.files.differences import ServerSettings
from sengu.models.base.files.directives import Directive, with_mark
from sengu.models.base.files.edits import Edit, format_like, manual_edit, replace_value
from sengu.models.base.files.errors import Mark, SpecError
from sengu.models.base.files.formats.hcl import read_hcl
from sengu.models.base.files.formats.lines import numbered_lines
from sengu.models.base.files.groups import Group, Member
from sengu.models.base.files.hosts import host_aliases, own_aliases
from sengu.models.base.files.known_options import KnownOptions
from sengu.models.base.files.options import Options
from sengu.models.base.files.placeholders import is_placeholder
from sengu.models.base.files.programs import ConfiguredProgram, VersionMarkers, name_pattern
from sengu.models.base.files.sourced import ASSUMED, Sourced, as_name
from sengu.models.base.files.values import is_enabled, read_int
from sengu.models.consul.config.agents import (
    AgentFiles,
    answering_agents,
    group_by_agent,
    last_option,
)
from sengu.models.consul.config.services import (
    agent_host,
    draft_services,
    registrations,
    script_commands,
)
from sengu.sim.clock import format_duration

if TYPE_CHECKING:
    from sengu.models.assembly.configs.config import Config
    from sengu.models.assembly.configs.deployment import Deployment
    from sengu.models.assembly.configs.draft import Draft
    from sengu.models.assembly.configs.from_design import DesignFileBuilder
    from sengu.models.assembly.configs.inventory import Inventory
    from sengu.models.consul.spec import CheckSpec

AGENT: Final = Options(
    "consul.ConsulSpec", separator="_", exclude=("era", "commit_time", "recursors")
)
"""The options of the agent and of its ``performance`` section."""

GOSSIP: Final = Options("consul.GossipSpec", separator="_")
DNS: Final = Options("consul.DnsConfigSpec", separator="_", exclude=("service_ttl",))
SOA: Final = Options("consul.SoaSpec", separator="_")


def _add(draft: Draft) -> None:
    """Add the cluster and its services."""
    if ("consul", "") not in draft.groups:
        return
    configs = draft.deployment.of(CONSUL_FILES)
    agents, answering = [config.root for config in configs], answering_agents(configs)
    dns_configs = [config for config in configs if any(config in files for files in answering)]
    ttls = _list_settings(draft, answering, "dns_config", "service_ttl")
    services = draft_services(draft, configs, ttls)
    _leave_out_failing_agents(draft)
    servers = draft.groups["consul", ""].listed
    block: dict[str, Any] = {**draft.version_option("consul", "1.19.2"), "servers": servers}
    defaults, all_agents = partial(_list_defaults, block["version"]), group_by_agent(configs)
    voters = [files for files in all_agents if is_enabled(last_option(files, "server"))]
    block |= draft.merge_options(AGENT, _list_settings(draft, all_agents))
    performance = _list_settings(draft, voters or all_agents, "performance")
    block |= draft.merge_options(AGENT, performance, defaults=defaults)
    gossip_lan = _list_settings(draft, all_agents, "gossip_lan")
    if gossip := draft.merge_options(GOSSIP, gossip_lan, defaults=defaults):
        block["gossip"] = gossip
    if dns_config := _draft_dns_config(draft, answering, block["version"]):
        block["dns-config"] = dns_config
    for config in configs:
        if config not in dns_configs and (line := config.root.last("dns_config")):
            unused = f"dns_config at {draft.place(line)}"
            draft.guesses.append(f"that programs ask their local agent, which ignores {unused}")
    bootstraps = [
        line for agent in agents if (line := agent.last("bootstrap")) and is_enabled(line)
    ]
    if len(bootstraps) == 1:  # several would each start a cluster, and are reported
        draft.origin(*bootstraps)
    if services:
        draft.origin(*filter(None, (c.root.at("dns_config", "service_ttl") for c in dns_configs)))
        block["services"] = services
    draft.blocks["consul"] = {**block, **draft.restart_option("consul")}


def _list_settings(draft: Draft, agents: Sequence[AgentFiles], *path: str) -> list[ServerSettings]:
    """Return each agent's lines in the section at ``path``."""
    return [
        draft.server_settings(
            next((file for file in files if file.root.last("node_name")), files[0]),
            (line for file in files for line in file.root.section(*path).inside),
            is_main=all(file.is_complete for file in files),
        )
        for files in agents
        if files
    ]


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
    settings = [
        agent._replace(decides=["only-passing"])
        if not any(line.words[0] == "only_passing" and is_enabled(line) for line in agent.lines)
        else agent
        for agent in _list_settings(draft, agents, "dns_config")
    ]
    options: dict[str, Any] = draft.merge_options(
        DNS, settings, defaults=partial(_list_defaults, version)
    )
    if soa := draft.merge_options(SOA, _list_settings(draft, agents, "dns_config", "soa")):
        options["soa"] = soa
    return options


def _leave_out_failing_agents(draft: Draft) -> None:
    """Remove the servers and service instances whose agent does not start.

    The design needs a quorum, an instance of each service, and an agent beside each data store and
    client. If one of these would be lost, all agents stay.
    """
    configs, group = draft.deployment.of(CONSUL_FILES), draft.groups["consul", ""]
    files = [config for config in configs if draft.start_failures.in_file(config)]
    machines = [agent_host(draft, file, configs) for file in files]
    if not files or not {*machines} < {agent_host(draft, file, configs) for file in configs} - {""}:
        return
    failing = [*map(as_name, machines)]
    instances = {
        name: [host for host in hosts if host not in failing]
        for name, hosts in draft.services.items()
    }
    needed = {*draft.client_hosts}.union(*map(draft.servers_of, draft.stores))
    has_quorum = len({*group.hosts} - {*failing}) >= group.majority
    if has_quorum and all(instances.values()) and needed.isdisjoint(failing):
        draft.services = instances
        for host, file in zip(failing, files, strict=True):
            draft.start_failures.leave_out(group, host, file)


def _locate(inventory: Inventory) -> None:
    """Add the Consul servers, from their own files and from the agents' join addresses.

    Missing servers are assumed. A server whose file has a name but no address may be the same as
    one that the others join by address.
    """
    configs = inventory.deployment.of(CONSUL_FILES)
    if not configs:
        return
    hosts: dict[str, Directive] = {}
    name_only: dict[str, Directive] = {}
    declared: dict[str, Directive] = {}
    expected = files = 0
    for config in configs:
        agent = config.root
        inventory.origin(*agent.each("server"), *agent.each("bootstrap_expect"))
        for line in (*agent.each("retry_join"), *agent.each("start_join")):
            # Cloud auto-join has values such as "provider=aws tag_key=..." here.
            if (name := inventory.machine(host_aliases(line.words[1:]))) and "=" not in line.value:
                hosts.setdefault(name, line)
        expected = max(expected, read_int(agent.last("bootstrap_expect"), 0))
        if is_enabled(agent.last("server")):
            expected = max(expected, int(is_enabled(agent.last("bootstrap"))))
            files += 1
            aliases = next(own_aliases(config))
            lines = map(agent.last, ("advertise_addr", "bind_addr", "node_name"))
            if config.instance and config.hosts:
                declared[config.hosts[0]] = Directive((), config.instance.mark)
            elif name := inventory.machine(aliases):
                target = name_only if all(map(is_placeholder, aliases.addresses)) else hosts
                target.setdefault(name, next(filter(None, lines), agent))
    for name in [name for name in name_only if name not in hosts][: max(0, files - len(hosts))]:
        hosts[name] = name_only[name]
    if len(declared) >= max(expected, 1):  # clients may be among those that an agent joins
        hosts, expected, files = declared, len(declared), 0
    members = [
        Member(inventory.host(host, inventory.origin(line)), inventory.place(line))
        for host, line in hosts.items()
    ]
    voters = [member.host for member in members]
    assumed = inventory.further("consul", voters, max(expected or 3, files) - len(hosts), first=1)
    origin = inventory.origin(*hosts.values()) or ASSUMED
    if assumed and hosts:
        origin += f"; {len(assumed)} {ASSUMED}"
    sizes = filter(None, (config.root.last("bootstrap_expect") for config in configs))
    size = next(sizes if expected > 1 else iter(()), None) or next(iter(declared.values()), None)
    members += map(Member, assumed)
    inventory.add(Group("consul", members, "", size, [*voters, *assumed], "Consul", origin))
    if inventory.deployment.copies:
        for config in configs:
            for name in inventory.deployment.host_in(config.name):  # even with only a client
                inventory.host(name, inventory.label(config.name))


def _iter_edits(
    deployment: Deployment, path: Sequence[str], name: str, value: str
) -> Iterator[Edit]:
    """Yield the edits that change an option of a service's check."""
    for registration in registrations(deployment.of(CONSUL_FILES)):
        if registration.name != as_name(path[path.index("services") + 1]):
            continue
        for check in registration.checks:
            if line := check.last(path[-1]):
                # Consul refuses a duration without a unit (Go, ``time.ParseDuration``).
                text = format_like(value, line.value, "s")
                text = value if text.isdecimal() else text
                change = manual_edit if line.value.isdecimal() else replace_value(line.words, text)
                yield Edit(line.mark, change, f"{name} {text}")


def _to_configs(writer: DesignFileBuilder, store: str) -> Iterator[Config]:
    """Yield the file that all servers share, with the services that publish a Redis master."""
    if not store and writer.design.consul is not None:
        servers = writer.design.consul.servers
        path = ["consul", "servers"]
        lines = [writer.line(path, "bootstrap_expect", len(servers))]
        lines += [writer.line(path, "retry_join", host) for host in servers]
        dns_path = ["consul", "dns-config"]
        dns_config = writer.options(writer.design.consul.dns_config, dns_path, DNS)
        lines.append(writer.line(dns_path, "dns_config", inside=dns_config))
        for name, service in writer.design.consul.services.items():
            if service.check is not None and service.check.script != "ping":
                lines.append(_write_service(writer, name, service.check))
        yield writer.config(CONSUL_FILES, ["consul"], lines)
        yield writer.unit("consul", writer.design.consul, ["consul"])


def _write_service(writer: DesignFileBuilder, name: str, check: CheckSpec) -> Directive:
    """Return the definition of a Redis master's service, with the settings that rules inspect."""
    path, key = ["consul", "services", name, "check"], "deregister-critical-service-after"
    script = f"redis-cli role | grep master || exit {check.exit_code}"
    lines = [writer.line([*path, "exit-code"], "script", script)]
    if after_ns := check.deregister_critical_service_after:
        lines.append(writer.line([*path, key], key.replace("-", "_"), format_duration(after_ns)))
    inside = [writer.line(path, "name", name), writer.line(path, "check", inside=lines)]
    return writer.line(path, "service", inside=inside)


_KV_CALL: Final = re.compile(r"^[^#\n]*(?:/v1/kv/|\bconsul kv put +)[\"']?([\w./-]+)", re.MULTILINE)
_CATALOG_CALL: Final = re.compile(r"^[^#\n]*/v1/catalog/((?:de)?register)\b", re.MULTILINE)
_NODE: Final = re.compile(r"""Node\\?["']\s*:\s*\\?["']([\w.-]+}?)\\?["']""")


def _read_script(text: str, name: str) -> Directive:
    """Parse a script's calls to Consul into ``kv KEY``, ``register NODE``, ``deregister NODE``."""
    directives, command = [], ""
    for mark, line in numbered_lines(text, name):
        command += line
        if line.endswith("\\"):
            continue
        if key := _KV_CALL.match(command):
            directives.append(Directive(("kv", key[1]), mark))
        elif (call := _CATALOG_CALL.match(command)) and (node := _NODE.search(command)):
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
        return Directive(("ports",), mark, (Directive(("dns", value), mark),))
    return Directive((_FLAGS.get(name, name.replace("-", "_")), value or "true"), mark)


def _read_command(container: Container) -> Iterator[Directive]:
    """Yield ``CONSUL_LOCAL_CONFIG`` and the agent's flags; the image defaults to ``-dev``."""
    is_image = container.image.rpartition("/")[2] == "consul"
    commands = [*container.find_commands("consul"), *(container.commands if is_image else ())]
    texts = [" ".join(span.text for span in command.spans) for command in commands]
    if not any(re.search(r"\bagent\b|-server", text) for text in texts) and (texts or not is_image):
        return
    flags = _FLAG.findall(" ".join(texts) or "-dev")
    lines = [_read_flag(name, value, container.mark) for name, value in flags]
    with contextlib.suppress(SpecError, KeyError):
        local = container.variables["CONSUL_LOCAL_CONFIG"]
        lines[:0] = with_mark(read_hcl(local.value, ""), local.mark).inside
    yield Directive((), container.mark, tuple(lines))


CONSUL_SCRIPTS: Final = ConfiguredProgram(
    "script for Consul",
    _read_script,
    re.compile(f"{_KV_CALL.pattern}|{_CATALOG_CALL.pattern}", re.MULTILINE),
    known_options=KnownOptions("consul/config"),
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
    started_as=("consul",),
    log=r"consul\[|\[(?:INFO|WARN|ERROR|DEBUG)\] +(?:agent|consul|raft|serf)\b",
    known_options=KnownOptions("consul/config"),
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
