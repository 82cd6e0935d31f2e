"""Lint rules for keepalived: which host holds the virtual IP, and when it moves."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.models.base.files.errors import Mark
from sengu.models.base.files.findings import Breach, rule
from sengu.models.base.files.values import format_seconds, read_int, time_setting
from sengu.models.haproxy.config.reader import HAPROXY_FILES
from sengu.models.keepalived.config.instructions import HAPROXY_IS_ALIVE, SCRIPT_WARNING
from sengu.models.keepalived.config.reader import (
    KEEPALIVED_FILES,
    TRACKED,
    TRACKS,
    Instance,
    instances,
)

if TYPE_CHECKING:
    from sengu.models.assembly.configs.config import Config
    from sengu.models.assembly.configs.deployment import Deployment

_MANUAL: Final = (
    "https://github.com/acassen/keepalived/blob/master/doc/man/man5/keepalived.conf.5.in"
)


def _comparable_instances(deployment: Deployment) -> list[Instance]:
    return [instance for instance in instances(deployment) if instance.has_no_placeholders]


def _find_peers(instance: Instance, candidates: list[Instance]) -> list[Instance]:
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
        state, priority = instance.line.last("state"), instance.line.last("priority")
        if instance.line.last("nopreempt") and not instance.has_nopreempt:
            if instance.starts_as_master and state:
                yield Breach(
                    state.mark, f"{instance.name}: nopreempt, state MASTER", "state BACKUP"
                )
            elif priority:
                yield Breach(
                    priority.mark, f"{instance.name}: nopreempt, priority 255", "priority 254"
                )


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
        for other in _find_peers(instance, comparable[:index]):
            if other.priority == instance.priority:
                mark = (instance.line.last("priority") or instance.line).mark
                values = f"{instance.name}: priority {instance.priority} on both hosts"
                yield Breach(
                    mark,
                    values,
                    "a different priority on each host, and state BACKUP and nopreempt on all, "
                    "so that the address does not move when a host returns",
                )
                break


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
        others = _find_peers(instance, comparable)
        for name, line in instance.weights.items():
            lowest = instance.max_priority - abs(read_int(line, 0))
            weight = f"{name} has weight {line.value}"
            if all(other.has_nopreempt for other in others or [instance]):
                values = f"{instance.name}: nopreempt, and {weight}"
            elif others and all(
                other.has_nopreempt or other.max_priority <= lowest for other in others
            ):
                highest = max(other.max_priority for other in others)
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
    defined = {
        line.value
        for config in deployment.of(KEEPALIVED_FILES)
        for kind in TRACKED
        for line in config.root.each(kind)
    }
    for config in deployment.of(KEEPALIVED_FILES):
        tracks = [
            entry for entry in config.root.everywhere() if entry.words and entry.words[0] in TRACKS
        ]
        scripts = [line for kind in TRACKED for line in config.root.each(kind)]
        instances = [*config.root.each("vrrp_instance")]
        missing = [
            entry for line in tracks if line.words[0] != "track_file" for entry in line.inside
        ]
        if missing and not config.unread and not defined & {entry.words[0] for entry in missing}:
            name = missing[0].words[0]
            values = f"track_script {name}, but no vrrp_script has that name"
            instead = f'vrrp_script {name} {{ script "..." }}'
            yield _advise_script(config, missing[0].mark, values, instead)
        if any(entry.inside or entry.value for entry in tracks) or not instances:
            continue
        if scripts:
            values = f"no instance tracks the script {scripts[0].value}"
            instead = f"{TRACKED[scripts[0].words[0]]} {{ {scripts[0].value} }} in the instance"
            yield _advise_script(config, scripts[0].mark, values, instead)
        elif deployment.of(HAPROXY_FILES):
            values = f"{instances[0].value} has no track_script"
            yield _advise_script(config, instances[0].mark, values, _TRACK_HAPROXY)


_TRACK_HAPROXY: Final = (
    f'vrrp_script haproxy {{ script "{HAPROXY_IS_ALIVE}" }}, and track_script {{ haproxy }} in '
    "the instance"
)


def _advise_script(config: Config, mark: Mark, values: str, instead: str) -> Breach:
    """Advise a script, with the options that keepalived 2 needs to run it."""
    global_defs = config.root.at("global_defs")
    words = ("enable_script_security", "script_user")
    missing = [word for word in words if global_defs is None or global_defs.last(word) is None]
    if missing:
        options = " and ".join(missing).replace("script_user", "script_user root")
        instead += f"; in global_defs {options}"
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
            if instance.addresses and instance.router_id != other.router_id:
                values = (
                    f"{instance.name}: virtual_router_id {instance.router_id} and {other.router_id}"
                )
                line, router_id = instance.line.last("virtual_router_id"), other.router_id
                yield Breach((line or instance.line).mark, values, f"virtual_router_id {router_id}")
            elif _interval(instance) != _interval(other) and not _is_version_3(instance):
                values = f"{instance.name}: advert_int {_interval(instance)} and {_interval(other)}"
                line = instance.line.last("advert_int")
                yield Breach(
                    (line or instance.line).mark, values, "the same advert_int on all hosts"
                )


def _interval(instance: Instance) -> str:
    return format_seconds(time_setting("advert_int", instance.line.last("advert_int"), 1.0).value_s)


def _is_version_3(instance: Instance) -> bool:
    version = instance.line.last("version") or instance.root.at("global_defs", "vrrp_version")
    return version is not None and version.value == "3"
