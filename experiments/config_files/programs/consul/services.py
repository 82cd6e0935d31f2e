"""Add the services that Consul agents register to the draft design.

A service with an HTTP check becomes an application, with an instance on each agent that registers
it. A service whose script checks for the Redis master publishes the master of that Redis group. A
script that is not understood is assumed to do one of the two, and reported as a guess.
"""

import re
from collections.abc import Iterator, Sequence
from pathlib import PurePath
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from sengu.experiments.config_files.base.differences import Consequence, ServerSettings, Setting
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.hosts import host_of, own_aliases
from sengu.experiments.config_files.base.options import Options
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.base.values import is_enabled, read_int
from sengu.experiments.config_files.programs.consul.redis_stub import LocalServer
from sengu.experiments.config_files.programs.consul.scripts import (
    CRITICAL,
    MASTER,
    PASSING,
    WARNING,
    CheckScript,
    read_script,
)
from sengu.models.base.spec.assumed import PAGE
from sengu.models.base.spec.sourced import ASSUMED, Sourced, as_name

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.draft import Draft
    from sengu.experiments.config_files.assembly.inventory import Inventory

CHECK: Final = Options("consul.HttpCheckSpec", separator="_", exclude=("name", "id"))
_SERVICE_TTL: Final = Options("consul.ConsulServiceSpec", separator="_", exclude=("of",))

CONSUL_NAME: Final = re.compile(r"(?:(.+)\.)?([\w-]+)\.(service|node)(?:\.[\w-]+)?\.consul\.?")
"""A name in Consul's DNS: its tag, its service or node, and which of the two it is."""

_MANAGERS: Final = ("sentinel", "patroni", "orchestrator", "mysqlfailover")
_HOOK: Final = re.compile(
    "client-reconfig-script|on_role_change|failoverprocesses|exec-(after|post)"
)
_REPLICA: Final = re.compile("slave|replica", re.IGNORECASE)
_REDIS: Final = re.compile("redis|valkey|6379", re.IGNORECASE)
_NOT_REDIS: Final = re.compile("sentinel|26379|proxy|balancer", re.IGNORECASE)
_DATA_STORE: Final = re.compile(
    r"redis|valkey|sentinel|mysql|maria|postgres|psql|pg_|patroni|etcd|\b(?:2?6379|3306|5432)\b",
    re.IGNORECASE,
)
"""Words which show that a service is part of a data store, and not an application."""


class Registration(NamedTuple):
    """A service definition, and the file that holds it."""

    config: Config
    service: Directive

    @property
    def name(self) -> str:
        """The name of the service in the design."""
        return as_name(self.service.text("name"))

    @property
    def checks(self) -> list[Directive]:
        """The health checks of the service, including those that its file defines separately."""
        root = self.config.root
        service_id = self.service.text("id") or self.service.text("name")
        separate = (*root.each("check"), *root.each("checks"))
        bound = (check for check in separate if check.text("service_id") == service_id)
        return [*self.service.each("check"), *self.service.each("checks"), *bound]

    @property
    def tags(self) -> list[str]:
        """The tags of the service, without placeholders."""
        return [as_name(tag) for tag in self.service.values("tags") if not is_placeholder(tag)]

    @property
    def labels(self) -> str:
        """The name, tags and port, which hint at what the service is."""
        return " ".join((self.name, *self.tags, self.service.text("port")))

    @property
    def lookup(self) -> str:
        """The DNS name that writers would use: with the master's tag, if there is one."""
        tags = [tag for tag in self.service.values("tags") if MASTER.search(tag)]
        return ".".join((*tags[:1], self.service.text("name"), "service", "consul"))

    @property
    def scripts(self) -> list[tuple[Directive, CheckScript]]:
        """The script checks, each with its script."""
        aliases = next(own_aliases(self.config))
        hosts = (*aliases.names, *aliases.addresses, self.service.text("address"))
        port = self.service.text("port")
        server = LocalServer(hosts, port if port.isdecimal() else "")

        scripts = []
        for check in self.checks:
            for command in script_commands(check):
                scripts.append((check, read_script(command, self.config.scripts, server)))
        return scripts

    @property
    def is_meant_for_master(self) -> bool:
        """Whether its name, a tag or the name of a check's script says "master"."""
        script_names = [script.file for _, script in self.scripts]
        says_master = any(MASTER.search(name) for name in (self.lookup, *script_names))
        return says_master and not self._is_meant_for_replicas

    @property
    def _is_meant_for_replicas(self) -> bool:
        return bool(_REPLICA.search(self.labels)) and not MASTER.search(self.labels)

    @property
    def lists_replicas(self) -> bool:
        """Whether it has checks, and a replica passes all of them."""
        if not self.checks:
            return False
        passed = [check for check, script in self.scripts if script.passes_on_replicas]
        return all(check in passed or check.last("tcp") for check in self.checks)

    @property
    def lists_only_replicas(self) -> bool:
        """Whether replicas pass all its checks, and the master fails one."""
        kinds = [script.kind for _, script in self.scripts]
        return self.lists_replicas and "replica-only" in kinds

    def find_role_check(self, store: str = "") -> tuple[Directive, CheckScript] | None:
        """Return the check that passes only on a Redis master, as its script or labels suggest."""
        if self._is_meant_for_replicas:
            return None

        understood_first = sorted(self.scripts, key=lambda pair: not pair[1].kind)
        for check, script in understood_first:
            if script.passes_on_replicas:
                continue
            hints = f"{self.labels} {script.hints}"
            is_redis = self.name == store or _REDIS.search(hints)
            if script.kind or (is_redis and MASTER.search(hints)):
                return check, self._add_other_checks(check, script)
        return None

    def _add_other_checks(self, role_check: Directive, script: CheckScript) -> CheckScript:
        """Return a role check's script with the worst result of all checks on a dead server."""
        down_codes = {check: other.down_exit_code for check, other in self.scripts}
        for check in self.checks:
            if check != role_check:
                script = script.with_other_check(
                    CRITICAL if check.last("tcp") else down_codes.get(check)
                )
        return script


def registrations(configs: Sequence[Config]) -> Iterator[Registration]:
    """Yield the named service definitions in these files."""
    for config in configs:
        for service in (*config.root.each("service"), *config.root.each("services")):
            if service.text("name"):
                yield Registration(config, service)


def find_service_with_replicas(
    inventory: Inventory, configs: Sequence[Config], address: str
) -> Registration | None:
    """Return the service behind a client's address, if its name lists replicas as well.

    A lone definition is taken to be on every server. If its name or tag says "master", it may be
    only the master's: if it is in one host's directory, or an operator or a script can move it.
    """
    name = host_of(address)
    match = CONSUL_NAME.fullmatch(name)
    if match is None:
        return None
    tag, service, kind = match.groups()
    if kind != "service":
        return None

    copies = [copy for copy in registrations(configs) if copy.service.text("name") == service]
    if tag:
        copies = [copy for copy in copies if tag in copy.tags]
        is_tag_movable = any(
            is_enabled(copy.service.last("enable_tag_override")) for copy in copies
        )
        if is_tag_movable:
            return None

    may_be_only_on_master = len(copies) == 1 and MASTER.search(name)
    if may_be_only_on_master and not _is_on_every_server(inventory, copies[0].config):
        return None
    return next((copy for copy in copies if copy.lists_replicas), None)


def list_unchecked_lookups(inventory: Inventory, configs: Sequence[Config]) -> list[str]:
    """Return the names that are meant for a Redis master, although no check tests the role.

    Clients are assumed to use these, unless they have files or another service has a role check.
    """
    stores = [group.name for group in inventory.groups_of("redis") if len(group.hosts) > 1]
    if not stores or inventory.writers("redis") or any(inventory.connections("redis")):
        return []

    services = list(registrations(configs))
    with_role_check = set()
    for service in services:
        if any(service.find_role_check(store) for store in stores):
            with_role_check.add(service.name)

    lookups = []
    for service in services:
        others_with_role_check = with_role_check - {service.name}
        if not _is_redis_server(service, stores) or others_with_role_check:
            continue
        if service.lists_replicas and service.is_meant_for_master:
            lookups.append(service.lookup)
    return list(dict.fromkeys(lookups))


def _is_redis_server(service: Registration, stores: Sequence[str]) -> bool:
    """Return whether a service seems to be Redis itself, and not its Sentinel or proxy."""
    hints = [service.labels]
    hints += [script.hints for _, script in service.scripts]
    hints += [check.text("tcp") for check in service.checks]

    mentions_redis = service.name in stores or any(_REDIS.search(hint) for hint in hints)
    return mentions_redis and not _NOT_REDIS.search(service.labels)


def _is_on_every_server(inventory: Inventory, config: Config) -> bool:
    """Return whether a file has no host, and failovers are automatic and run no hook."""
    files = inventory.deployment.configs
    has_manager = any(file.program.block in _MANAGERS for file in files)
    is_automatic = inventory.groups_of("group-replication") or has_manager
    if not is_automatic or any(_has_hook(file) for file in files):
        return False
    return not inventory.find_host_for_file(config)


def _has_hook(config: Config) -> bool:
    for line in config.root.everywhere():
        option = " ".join(line.words[:2])
        if _HOOK.search(option) and line.value:
            return True
    return False


def script_commands(root: Directive) -> Iterator[Directive]:
    """Yield the command of each script check in a section, as a single directive."""
    for section in root.everywhere():
        lines = [*section.each("script"), *section.each("args")]
        if lines:
            words = [line.value for line in lines]
            yield Directive(("script", *words), lines[0].mark)


def draft_services(
    draft: Draft, configs: Sequence[Config], ttls: Sequence[ServerSettings], *, only_passing: bool
) -> dict[str, Any]:
    """Return the ``services`` block. ``ttls`` has the ``service_ttl`` entries of each agent.

    ``only_passing`` says that DNS omits instances with a warning.
    If the files have no service, data store or proxied application, a service ``web`` is assumed.
    """
    services = _draft_ping_service(draft, configs, ttls)
    definitions = list(registrations(configs))
    for registration in definitions:
        name = registration.name
        if name in services:
            continue

        check = None if name in draft.stores else _find_application_check(registration)
        if check:
            service = _draft_application_service(draft, registration, check, configs)
        else:
            master_service = _build_redis_master_service(
                draft, registration, services, only_passing=only_passing
            )
            if master_service is None:
                continue
            check, service = master_service

        draft.origin(*check.each("script"), *check.each("args"))
        _report_disabled_scripts(draft, check, configs)
        services[name] = service | _service_ttl(draft, name, ttls)

    if not services and not draft.stores and not draft.deployment.has_backends:
        hosts = _instance_hosts(draft, "web", copies=(), configs=())
        interval = {"interval": Sourced(PAGE["interval"], ASSUMED)}
        services["web"] = _build_application_service(draft, "web", hosts, ASSUMED, interval)
        for name in dict.fromkeys(registration.name for registration in definitions):
            draft.uncertain.append(f"a service web instead of {name}, whose servers have no file")
    return services


def _draft_application_service(
    draft: Draft, registration: Registration, check: Directive, configs: Sequence[Config]
) -> dict[str, Any]:
    """Return the service of an application. A script check is simulated as an HTTP check."""
    name = registration.name
    files = [other.config for other in registrations(configs) if other.name == name]
    hosts = _instance_hosts(draft, name, files, configs)
    origin = draft.origin(*registration.service.each("name"), *check.each("http"))

    checks = [(copy, _find_application_check(copy)) for copy in _copies(draft, registration)]
    options = _check_options(draft, checks)
    if not check.last("http"):
        draft.guesses.append(f"that the check of {name} passes while {name} responds")
        options.setdefault("timeout", Sourced("30s", "the default of a script"))

    return _build_application_service(draft, name, hosts, origin, options)


def _draft_ping_service(
    draft: Draft, configs: Sequence[Config], ttls: Sequence[ServerSettings]
) -> dict[str, Any]:
    """Return the service to which clients write, if the Redis replicas pass its check."""
    assumed = list_unchecked_lookups(draft, configs)
    addresses = assumed or [*writer.hosts for writer in draft.writers("redis")]
    registration = _find_redis_with_replicas(draft, configs, addresses)
    store = "" if registration is None else _choose_store(draft, registration.name)
    if registration is None or not store:
        for lookup in assumed:
            guess = f"that clients do not look up {lookup}, whose check ignores the role"
            draft.decisive.append(guess)
        return {}

    name = registration.name
    check = registration.checks[0]
    origin = draft.origin(*check.each("script"), *check.each("args"), *check.each("tcp"))

    copies = _copies(draft, registration)
    checks = [(copy, copy.checks[0]) for copy in copies if copy.lists_replicas]
    if len(checks) < len(copies):
        draft.uncertain.append(f"that no check of {name} tests the role, as in {origin}")

    kind = "replica-only" if registration.lists_only_replicas else "ping"
    options = _check_options(draft, checks) | {"script": Sourced(kind, origin)}
    for _, script in registration.scripts:
        if script.kind == "replica-only" and script.exit_code == WARNING:
            options["exit-code"] = Sourced(WARNING, origin)

    service = _build_redis_service(draft, registration, store, options)
    return {name: service | _service_ttl(draft, name, ttls)}


def _find_redis_with_replicas(
    draft: Draft, configs: Sequence[Config], addresses: Sequence[str]
) -> Registration | None:
    """Return the first Redis service behind these addresses that lists replicas as well."""
    for address in addresses:
        registration = find_service_with_replicas(draft, configs, address)
        if registration is not None and not _NOT_REDIS.search(registration.labels):
            return registration
    return None


def _copies(draft: Draft, registration: Registration) -> list[Registration]:
    """Return all definitions of a service."""
    configs = draft.deployment.of(registration.config.program)
    return [other for other in registrations(configs) if other.name == registration.name]


def _check_options(
    draft: Draft, checks: Sequence[tuple[Registration, Directive | None]]
) -> dict[str, Sourced]:
    """Merge the options of each instance's check, without a threshold that Consul refuses."""
    instances = []
    for registration, check in checks:
        if check is None:
            continue

        lines = list(check.inside)
        warning = check.last("failures_before_warning")
        critical = check.last("failures_before_critical")
        if read_int(warning, 0) > read_int(critical, 0):
            lines = [line for line in lines if line is not warning]
        instances.append(draft.server_settings(registration.config, lines))

    return draft.merge_options(CHECK, instances)


def _find_application_check(registration: Registration) -> Directive | None:
    """Return the HTTP check of a service or, unless it is part of a data store, a script check."""
    for check in registration.checks:
        if check.last("http"):
            return check

    for check, script in registration.scripts:
        hints = f"{registration.labels} {script.hints}"
        if not _DATA_STORE.search(hints) and not MASTER.search(hints):
            return check
    return None


def _service_ttl(draft: Draft, name: str, ttls: Sequence[ServerSettings]) -> dict[str, Sourced]:
    """Return a service's TTL: that of its name, or else of the longest prefix that ends with ``*``.

    Source: ``GetTTLForService`` in ``agent/dns.go``.
    """
    wildcards = [f"{name[:length]}*" for length in range(len(name), -1, -1)]
    keys = (name, *wildcards)

    agents = []
    for agent in ttls:
        draft.origin(*agent.lines)
        entries = {line.words[0]: line for line in agent.lines}
        line = next((entries[key] for key in keys if key in entries), None)
        lines = [Directive(("service_ttl", line.value), line.mark)] if line else []
        agents.append(agent._replace(lines=lines))

    return draft.merge_options(_SERVICE_TTL, agents, defaults=lambda: {"service-ttl": 0})


def _build_application_service(
    draft: Draft, name: str, hosts: list[str], origin: str, options: dict[str, Sourced]
) -> dict[str, Any]:
    draft.services[name] = hosts
    check = {"name": f"{name}-alive", **options, "latency": Sourced(PAGE["latency"], ASSUMED)}
    return {"of": Sourced(name, origin), "http-check": check}


def _instance_hosts(
    draft: Draft, name: str, copies: Sequence[Config], configs: Sequence[Config]
) -> list[str]:
    """Return the hosts whose agents register a service.

    Two instances are assumed if all files belong to a single agent, or if their hosts are unknown.
    """
    if placed := draft.placed_hosts(name):
        return placed

    machines = {agent_host(draft, config, configs): config for config in copies}
    hosts = [draft.host(host, draft.label(file.name)) for host, file in machines.items() if host]

    agents = {agent_host(draft, config, ()) for config in configs} - {""}
    are_hosts_known = bool(hosts) and "" not in machines
    wanted = len(hosts) if are_hosts_known and len(agents) > 1 else 2
    assumed = draft.further(name, hosts, wanted - len(hosts), first=1)
    if assumed and copies:
        draft.guesses.append(f"{name} on {', '.join(assumed)} (set it with --place {name}=HOSTS)")
    return [*hosts, *assumed]


def agent_host(draft: Draft, config: Config, configs: Sequence[Config]) -> str:
    """Return the host that a file belongs to.

    The host is inferred from the file's options, its path, or the only agent in its directory.
    """
    host = _read_own_host(draft, config) or draft.find_host_for_file(config)
    if host:
        return host

    directory = PurePath(config.name).parent
    neighbours = (other for other in configs if PurePath(other.name).parent == directory)
    hosts = {_read_own_host(draft, other) for other in neighbours} - {""}
    return hosts.pop() if len(hosts) == 1 else ""


def _read_own_host(draft: Draft, config: Config) -> str:
    """Return the host that a file's own options name; empty if they name none."""
    return draft.machine(next(own_aliases(config)))


class _RoleCheck(NamedTuple):
    """The check with which one definition of a service tests for the Redis master."""

    registration: Registration
    check: Directive
    script: CheckScript


def _build_redis_master_service(
    draft: Draft, registration: Registration, services: dict[str, Any], *, only_passing: bool
) -> tuple[Directive, dict[str, Any]] | None:
    """Return the check and the block of a service whose script passes only on the Redis master."""
    store = _choose_store(draft, registration.name)
    is_published = any(other["of"].value == store for other in services.values())
    if not store or is_published or registration.find_role_check(store) is None:
        return None

    role_checks = []
    for copy in _copies(draft, registration):
        if found := copy.find_role_check(store):
            check, script = found
            role_checks.append(_RoleCheck(copy, check, script))

    chosen = _choose_role_check(draft, registration.name, role_checks, only_passing=only_passing)
    for _, _, script in role_checks:
        _report_script_guesses(draft, script, only_passing=only_passing)

    checks = [(copy, check) for copy, check, _ in role_checks]
    options = _check_options(draft, checks) | _describe_script(draft, chosen.script)
    return chosen.check, _build_redis_service(draft, registration, store, options)


def _choose_role_check(
    draft: Draft, service: str, checks: Sequence[_RoleCheck], *, only_passing: bool
) -> _RoleCheck:
    """Return the check to simulate on all hosts, preferably one whose script is understood."""
    understood = [check for check in checks if check.script.kind and check.script.exit_code]
    candidates = understood or checks[:1]

    settings = []
    for registration, _, script in candidates:
        only_warns = script.exit_code == WARNING and not only_passing
        text = f"{script.kind} (a replica is {'warning' if only_warns else 'critical'})"
        server = draft.server_settings(registration.config, ())
        settings.append(Setting(server, text, text, script.command))

    name = f"the check of {service}"
    chosen = draft.choose("script", settings, name, Consequence(is_decisive=True), package="consul")
    return candidates[settings.index(chosen)]


def _choose_store(draft: Draft, name: str) -> str:
    """Return the Redis group of a service: the one of the same name, or else the first."""
    stores = draft.blocks.get("redis", {})
    return name if name in stores else next(iter(stores), "")


def _build_redis_service(
    draft: Draft, registration: Registration, store: str, options: dict[str, Sourced]
) -> dict[str, Any]:
    service = registration.service
    if len(draft.blocks["redis"]) > 1 and store != registration.name:
        draft.guesses.append(f"that the service {registration.name} is {store}")

    # The master's tag comes first, because the first tag is part of the DNS name.
    tags = sorted(registration.tags, key=lambda tag: not MASTER.search(tag))

    block: dict[str, Any] = {"of": Sourced(store, draft.origin(*service.each("name")))}
    if tags:
        block["tags"] = Sourced(tags, draft.origin(*service.each("tags")))
    block["check"] = {"name": f"{registration.name}-master", **options}
    return block


def _describe_script(draft: Draft, script: CheckScript) -> dict[str, Sourced]:
    """Return the options of the simulated script."""
    origin = script.file or draft.place(script.command)
    if script.kind:
        options = {"script": Sourced(script.kind, origin)}
    else:
        is_provided = script.file or script.codes.asks_redis
        reason = "is not understood" if is_provided else "was not provided"
        options = {"script": Sourced("role-only", f"{ASSUMED}, as the script {reason}")}

    code = WARNING if script.exit_code == WARNING else CRITICAL
    if code == WARNING:
        options["exit-code"] = Sourced(code, origin)

    down_code = script.down_exit_code
    if script.kind and down_code is not None and min(down_code, CRITICAL) != code:
        options["down-exit-code"] = Sourced(down_code, origin)
    return options


def _report_script_guesses(draft: Draft, script: CheckScript, *, only_passing: bool) -> None:
    """Report what a script's exit codes leave open. With ``only_passing``, 1 is as good as 2."""
    place = draft.place(script.command)
    if not script.kind:
        doubt = _explain_doubt(draft, script)
        draft.decisive.append(f"that the check at {place} passes only on the master{doubt}")
        return

    origin = script.file or place
    dead_codes = script.codes.dead
    if script.exit_code is None and not only_passing:
        draft.decisive.append(
            f"that {origin} exits with 2 on a replica (exit code 1 would keep the replica in DNS)"
        )
    is_harmless = only_passing and not dead_codes & {PASSING, None}
    if script.down_exit_code is None and not is_harmless:
        doubt = _explain_doubt(draft, script)
        draft.decisive.append(f"that {origin} exits with 2 while Redis is down{doubt}")


def _explain_doubt(draft: Draft, script: CheckScript) -> str:
    """Return why a script is not understood, in parentheses; empty if it was not provided."""
    codes = script.codes
    if not script.file and not codes.asks_redis:
        return ""
    if codes.unknown:
        return f" (sengu cannot evaluate {draft.label(codes.unknown.source)}:{codes.unknown.line})"

    def join(statuses: frozenset[int | None]) -> str:
        return " or ".join(sorted(map(str, statuses)))

    on_replica = join(codes.replica | codes.orphaned_replica)
    return (
        f" ({script.file or 'its script'} exits with {join(codes.master)} on a master, "
        f"and with {on_replica} on a replica)"
    )


def _report_disabled_scripts(draft: Draft, check: Directive, configs: Sequence[Config]) -> None:
    """Report that no file enables script checks (``agent/agent.go``, ``addCheck``).

    Only a check with ``args`` is reported. A check with ``script`` may be from an old release that
    did not need such an option.
    """
    if not check.last("args"):
        return

    names = ("enable_script_checks", "enable_local_script_checks")
    lines = (config.root.last(name) for config in configs for name in names)
    if not any(is_enabled(line) for line in lines):
        draft.guesses.append("that enable_local_script_checks is set (no file sets it)")
