"""Lint rules for keepalived: which host holds the virtual IP, and when it moves."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.findings import Breach, rule
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.base.values import format_seconds, read_int, time_setting
from sengu.experiments.config_files.programs.haproxy.reader import HAPROXY_FILES
from sengu.experiments.config_files.programs.keepalived.instance import VrrpBlock
from sengu.experiments.config_files.programs.keepalived.instructions import (
    HAPROXY_IS_ALIVE,
    SCRIPT_WARNING,
)
from sengu.experiments.config_files.programs.keepalived.reader import (
    KEEPALIVED_FILES,
    TRACKED,
    TRACKS,
    instances,
    list_scripts,
)
from sengu.experiments.spec.errors import Mark

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.deployment import Deployment

_MANUAL: Final = (
    "https://github.com/acassen/keepalived/blob/master/doc/man/man5/keepalived.conf.5.in"
)
_TRACK_HAPROXY: Final = (
    f'vrrp_script haproxy {{ script "{HAPROXY_IS_ALIVE}" }}, and track_script {{ haproxy }} in '
    "the instance"
)


def _locate_option(instance: VrrpBlock, name: str) -> Mark:
    """Return the position of an option, or that of the instance if the option is not set."""
    line = instance.line.last(name) or instance.line
    return line.mark


def _comparable_instances(deployment: Deployment) -> list[VrrpBlock]:
    return [instance for instance in instances(deployment) if instance.has_no_placeholders]


def _find_peers(instance: VrrpBlock, candidates: list[VrrpBlock]) -> list[VrrpBlock]:
    """Return the instances on other hosts that share the address; each host has its own file."""
    return [
        other
        for other in candidates
        if other.root is not instance.root and instance.shares_address(other)
    ]


@rule(
    "warning",
    "The address fails back although nopreempt is set",
    happens="nopreempt has no effect on an instance that starts as MASTER. When that host returns "
    "after a failure, it takes the address back at once, and every connection breaks a second "
    "time.",
    source=_MANUAL,
)
def nopreempt_without_effect(deployment: Deployment) -> Iterator[Breach]:
    """Find ``nopreempt`` together with ``state MASTER`` or ``priority 255``."""
    for instance in instances(deployment):
        is_ignored = instance.line.last("nopreempt") and not instance.has_nopreempt
        if not is_ignored:
            continue

        if instance.starts_as_master:
            values = f"{instance.name}: nopreempt, state MASTER"
            yield Breach(_locate_option(instance, "state"), values, instead="state BACKUP")
        else:
            values = f"{instance.name}: nopreempt, priority 255"
            yield Breach(_locate_option(instance, "priority"), values, instead="priority 254")


@rule(
    "notice",
    "Several hosts have the same priority for one address",
    happens="Timing decides which host holds the address. When two start or take over at the same "
    "moment, both hold the address for about a second, and connections break twice.",
    source="https://github.com/acassen/keepalived/issues/1515",
)
def equal_priority(deployment: Deployment) -> Iterator[Breach]:
    """Find the same ``priority`` on two hosts, including the default."""
    comparable = _comparable_instances(deployment)
    for index, instance in enumerate(comparable):
        earlier_peers = _find_peers(instance, comparable[:index])
        if any(peer.priority == instance.priority for peer in earlier_peers):
            yield Breach(
                _locate_option(instance, "priority"),
                values=f"{instance.name}: priority {instance.priority} on both hosts",
                instead="a different priority on each host, and state BACKUP and nopreempt on all, "
                "so that the address does not move when a host returns",
            )


@rule(
    "error",
    "The address stays on a host whose check fails",
    happens="A failed script only lowers the priority, and no other host takes over. Clients keep "
    "connecting to the host whose HAProxy or database is dead, until an operator intervenes.",
    source="https://github.com/acassen/keepalived/issues/2599",
    effect="simulated",
)
def weight_moves_nothing(deployment: Deployment) -> Iterator[Breach]:
    """Find a weight that is smaller than the gap in priority, or is combined with ``nopreempt``.

    A BACKUP host takes over from a host with a lower priority unless ``nopreempt`` is set
    (``vrrp.c``, ``vrrp_state_backup``).
    """
    comparable = _comparable_instances(deployment)
    for instance in comparable:
        peers = _find_peers(instance, comparable)
        # Without the files of other hosts, assume that they are like this one.
        preempting = [peer for peer in peers or [instance] if not peer.has_nopreempt]

        for name, line in instance.weights.items():
            lowest = instance.max_priority - abs(read_int(line, 0))
            is_overtaken = any(peer.max_priority > lowest for peer in preempting)
            weight = f"{name} has weight {line.value}"

            if not preempting:
                values = f"{instance.name}: nopreempt, and {weight}"
            elif peers and not is_overtaken:
                highest = max(peer.max_priority for peer in peers)
                values = (
                    f"{instance.name}: {weight}: priority drops to {lowest}, and the other hosts "
                    f"have {highest}"
                )
            else:
                continue

            instead = "no weight, so that a host whose script fails releases the address"
            yield Breach(line.mark, values, instead, warnings=(SCRIPT_WARNING,))


@rule(
    "warning",
    "keepalived does not check the program behind the address",
    happens="keepalived moves the address only when a host or its network fails. If only HAProxy "
    "or the database dies, the address stays, and clients cannot connect.",
    source=_MANUAL,
)
def nothing_tracked(deployment: Deployment) -> Iterator[Breach]:
    """Find an untracked or undefined ``vrrp_script``, or an HAProxy that no script checks."""
    # Scripts may be defined in another file of the same host.
    configs = deployment.of(KEEPALIVED_FILES)
    defined = {script.value for config in configs for script in list_scripts(config.root)}

    for config in configs:
        lines = config.root.everywhere()
        tracks = [line for line in lines if line.words and line.words[0] in TRACKS]
        if any(block.inside or block.value for block in tracks):
            yield from _check_scripts_defined(config, tracks, defined)
        else:
            yield from _advise_tracking(deployment, config)


def _check_scripts_defined(
    config: Config, tracks: list[Directive], defined: set[str]
) -> Iterator[Breach]:
    """Yield a violation if none of the scripts that a complete file tracks is defined."""
    entries: list[Directive] = []
    for block in tracks:
        if block.words[0] != "track_file":
            entries.extend(block.inside)

    names = [entry.words[0] for entry in entries]
    if names and not config.unread and defined.isdisjoint(names):
        values = f"track_script {names[0]}, but no vrrp_script has that name"
        instead = f'vrrp_script {names[0]} {{ script "..." }}'
        yield _advise_script(config, entries[0].mark, values, instead)


def _advise_tracking(deployment: Deployment, config: Config) -> Iterator[Breach]:
    """Advise a file that tracks nothing to track its first script, or else HAProxy."""
    instance = next(config.root.each("vrrp_instance"), None)
    if instance is None:
        return

    scripts = list_scripts(config.root)
    if scripts:
        script = scripts[0]
        block_name = TRACKED[script.words[0]]
        values = f"no instance tracks the script {script.value}"
        instead = f"{block_name} {{ {script.value} }} in the instance"
        yield _advise_script(config, script.mark, values, instead)
    elif deployment.of(HAPROXY_FILES):
        values = f"{instance.value} has no track_script"
        yield _advise_script(config, instance.mark, values, _TRACK_HAPROXY)


def _advise_script(config: Config, mark: Mark, values: str, instead: str) -> Breach:
    """Advise a script, with the options that keepalived 2 needs to run it."""
    missing = []
    if config.root.at("global_defs", "enable_script_security") is None:
        missing.append("enable_script_security")
    if config.root.at("global_defs", "script_user") is None:
        missing.append("script_user root")

    if missing:
        instead += f"; in global_defs {' and '.join(missing)}"
    return Breach(mark, values, instead, warnings=(SCRIPT_WARNING,))


@rule(
    "error",
    "Two hosts hold the address at the same time",
    happens="Each host ignores the other's advertisements and keeps the address. Clients reach "
    "either host, depending on their ARP cache.",
    source="https://github.com/acassen/keepalived/issues/2370",
    effect="blocks failover",
)
def both_have_the_address(deployment: Deployment) -> Iterator[Breach]:
    """Find a different ``virtual_router_id``, or a different ``advert_int`` in VRRP version 2."""
    comparable = _comparable_instances(deployment)
    for index, instance in enumerate(comparable):
        for other in _find_peers(instance, comparable[:index]):
            shared = instance.addresses & other.addresses
            is_variable = bool(shared) and all(map(is_placeholder, shared))
            doubt = "their addresses differ" if is_variable else ""

            if instance.addresses and instance.router_id != other.router_id:
                values = (
                    f"{instance.name}: virtual_router_id {instance.router_id} and {other.router_id}"
                )
                mark = _locate_option(instance, "virtual_router_id")
                yield Breach(mark, values, f"virtual_router_id {other.router_id}", unless=doubt)
            elif _interval(instance) != _interval(other) and not _is_version_3(instance):
                values = f"{instance.name}: advert_int {_interval(instance)} and {_interval(other)}"
                mark = _locate_option(instance, "advert_int")
                yield Breach(mark, values, "the same advert_int on all hosts", unless=doubt)


def _interval(instance: VrrpBlock) -> str:
    setting = time_setting("advert_int", instance.line.last("advert_int"), 1.0)
    return format_seconds(setting.value_s)


def _is_version_3(instance: VrrpBlock) -> bool:
    version = instance.line.last("version") or instance.root.at("global_defs", "vrrp_version")
    return version is not None and version.value == "3"
