"""Add the services that Consul agents register to the draft design.

A service with an HTTP check becomes an application, with an instance on each agent that registers
it. A service whose script checks for the Redis master publishes the master of that Redis group.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from pathlib import PurePath
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from sengu.models.base.files.directives import Directive
from sengu.models.base.files.hosts import own_aliases
from sengu.models.base.files.local_scripts import read_local_script
from sengu.models.base.files.options import Options
from sengu.models.base.files.placeholders import is_placeholder
from sengu.models.base.files.sourced import ASSUMED, Sourced, as_name
from sengu.models.base.files.values import is_enabled
from sengu.models.base.spec.assumed import PAGE

if TYPE_CHECKING:
    from sengu.models.assembly.configs.config import Config
    from sengu.models.assembly.configs.draft import Draft

CHECK: Final = Options("consul.HttpCheckSpec", separator="_", exclude=("name", "id"))

_MASTER: Final = re.compile("master|primary", re.IGNORECASE)
_REPLICA: Final = re.compile("slave|replica", re.IGNORECASE)
_READS_ROLE: Final = re.compile(r"(?:redis|valkey)-cli.*\b(?:role|info)\b", re.IGNORECASE)
_COUNTS_MASTERS: Final = re.compile(r"\b(?:host|dig|nslookup) .*(?:>|-gt) *1\b", re.DOTALL)
"""The first condition of the talk's script (slide 47): DNS lists more than one master."""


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
        """The health checks of the service."""
        return [*self.service.each("check"), *self.service.each("checks")]


def registrations(configs: Sequence[Config]) -> Iterator[Registration]:
    """Yield the named service definitions in these files."""
    for config in configs:
        for service in (*config.root.each("service"), *config.root.each("services")):
            if service.text("name"):
                yield Registration(config, service)


def script_commands(root: Directive) -> Iterator[Directive]:
    """Yield the command of each script check in a section, as a single directive."""
    for section in root.everywhere():
        if lines := [*section.each("script"), *section.each("args")]:
            yield Directive(("script", *(line.value for line in lines)), lines[0].mark)


def draft_services(draft: Draft, configs: Sequence[Config]) -> dict[str, Any]:
    """Return the ``services`` block.

    If the files define neither a service nor a data store, a service called ``web`` is assumed.
    """
    services: dict[str, Any] = {}
    definitions = [*registrations(configs)]
    for registration in definitions:
        name = registration.name
        if name in services:
            continue
        http_check = next((check for check in registration.checks if check.last("http")), None)
        if http_check is not None and name not in draft.stores:
            copies = [other.config for other in definitions if other.name == name]
            hosts = _instance_hosts(draft, name, copies, configs)
            origin = draft.origin(*registration.service.each("name"), *http_check.each("http"))
            options = draft.options(CHECK, http_check.inside)
            services[name] = _build_application_service(draft, name, hosts, origin, options)
        elif service := _build_redis_master_service(draft, registration, configs, services):
            services[name] = service
    if not services and not draft.stores:
        hosts = _instance_hosts(draft, "web", (), ())
        interval = {"interval": Sourced(PAGE["interval"], ASSUMED)}
        services["web"] = _build_application_service(draft, "web", hosts, ASSUMED, interval)
    return services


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
    machines = {_agent_host(draft, config, configs): config for config in copies}
    hosts = [draft.host(host, draft.label(file.name)) for host, file in machines.items() if host]
    agents = {_agent_host(draft, config, ()) for config in configs} - {""}
    wanted = len(hosts) if hosts and len(agents) > 1 and "" not in machines else 2
    assumed = draft.further(name, hosts, wanted - len(hosts), first=1)
    if assumed and copies:
        draft.guesses.append(f"{name} on {', '.join(assumed)} (set it with --place {name}=HOSTS)")
    return [*hosts, *assumed]


def _agent_host(draft: Draft, config: Config, configs: Sequence[Config]) -> str:
    """Return the host that a file belongs to.

    The host is inferred from the file's options, its path, or the only agent in its directory.
    """
    if host := draft.machine(next(own_aliases(config))) or draft.find_host_for_file(config):
        return host
    directory = PurePath(config.name).parent
    neighbours = (other for other in configs if PurePath(other.name).parent == directory)
    hosts = {draft.machine(next(own_aliases(other))) for other in neighbours} - {""}
    return hosts.pop() if len(hosts) == 1 else ""


def _build_redis_master_service(
    draft: Draft, registration: Registration, configs: Sequence[Config], services: dict[str, Any]
) -> dict[str, Any] | None:
    """Return the block of a service whose script passes only on the Redis master."""
    service, stores = registration.service, draft.blocks.get("redis", {})
    tags = [as_name(tag) for tag in service.values("tags") if not is_placeholder(tag)]
    labels = " ".join((registration.name, *tags))
    store = registration.name if registration.name in stores else next(iter(stores), "")
    is_published = any(other["of"].value == store for other in services.values())
    if not store or is_published or (_REPLICA.search(labels) and not _MASTER.search(labels)):
        return None
    for check in registration.checks:
        for command in script_commands(check):
            if script := _classify_role_script(draft, command, f"{labels} {service.text('port')}"):
                if len(stores) > 1 and store != registration.name:
                    draft.guesses.append(f"that the service {registration.name} is {store}")
                draft.origin(*check.each("script"), *check.each("args"))
                _report_disabled_scripts(draft, check, configs)
                options = draft.options(CHECK, check.inside)
                tags.sort(key=lambda tag: not _MASTER.search(tag))  # the first is in the DNS name
                return {
                    "of": Sourced(store, draft.origin(*service.each("name"))),
                    **(
                        {"tags": Sourced(tags, draft.origin(*service.each("tags")))} if tags else {}
                    ),
                    "check": {"name": f"{registration.name}-master", **options, "script": script},
                }
    return None


def _classify_role_script(draft: Draft, command: Directive, labels: str) -> Sourced | None:
    """Classify a check as one of the simulated scripts; None if it does not test the role."""
    path, text = read_local_script(command)
    arguments = " ".join(command.words[1:])
    text = f"{arguments}\n{text}"
    if _READS_ROLE.search(text) and _MASTER.search(text):
        origin = PurePath(path).name or draft.place(command)
        if not re.search(r"\bexit\W*[2-9]", text):
            # A check that exits with 1 is a warning, which stays in DNS without only_passing.
            draft.guesses.append(
                f"that {origin} exits with 2 on a replica (exit code 1 would keep the replica in "
                "DNS)"
            )
        return Sourced("three-conditions" if _COUNTS_MASTERS.search(text) else "role-only", origin)
    hints = f"{labels} {arguments}"
    if path or not (re.search("redis|valkey|6379", hints) and _MASTER.search(hints)):
        return None
    draft.guesses.append(f"that the check at {draft.place(command)} passes only on the master")
    return Sourced("role-only", f"{ASSUMED}, as the script was not provided")


def _report_disabled_scripts(draft: Draft, check: Directive, configs: Sequence[Config]) -> None:
    """Report that no file enables script checks (``agent/agent.go``, ``addCheck``).

    Only a check with ``args`` is reported. A check with ``script`` may be from an old release that
    did not need such an option.
    """
    names = ("enable_script_checks", "enable_local_script_checks")
    if check.last("args") and not any(
        is_enabled(c.root.last(name)) for c in configs for name in names
    ):
        draft.guesses.append("that enable_local_script_checks is set (no file sets it)")
