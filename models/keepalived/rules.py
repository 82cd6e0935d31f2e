"""keepalived: who has the address, and when it moves."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.models.base.files.findings import Breach, rule
from sengu.models.base.files.values import number, seconds, time
from sengu.models.haproxy.config import HAPROXY_FILES
from sengu.models.keepalived.config import KEEPALIVED_FILES, TRACKED, TRACKS, Instance, instances

if TYPE_CHECKING:
    from sengu.models.assembly.configs.config import Config
    from sengu.models.assembly.configs.deployment import Deployment

_MANUAL: Final = (
    "https://github.com/acassen/keepalived/blob/master/doc/man/man5/keepalived.conf.5.in"
)


def _compared(deployment: Deployment) -> list[Instance]:
    return [instance for instance in instances(deployment) if instance.is_filled_in]


def _others(instance: Instance, among: list[Instance]) -> list[Instance]:
    """The instances of other hosts that can have the same address; each host has its file."""
    return [other for other in among if other.root is not instance.root and instance.shares(other)]


@rule(
    "warning",
    "The address comes back although nopreempt is set",
    happens="nopreempt has no effect in an instance that begins as MASTER. When its host is back "
    "after a failure, it takes the address at once, and every connection breaks a second "
    "time.",
    source=_MANUAL,
)
def nopreempt_without_effect(deployment: Deployment) -> Iterator[Breach]:
    """``nopreempt`` with ``state MASTER`` or ``priority 255``."""
    for instance in instances(deployment):
        state, priority = instance.line.last("state"), instance.line.last("priority")
        if instance.line.last("nopreempt") and not instance.keeps:
            if instance.begins_as_master and state:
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
    happens="Which of them has it is left to chance. When two start or take over at the same "
    "moment, both have the address for about a second, and connections break twice.",
    source="https://github.com/acassen/keepalived/issues/1515",
)
def equal_priority(deployment: Deployment) -> Iterator[Breach]:
    """The same ``priority`` on two hosts, also by default."""
    known = _compared(deployment)
    for place, instance in enumerate(known):
        for other in _others(instance, known[:place]):
            if other.priority == instance.priority:
                mark = (instance.line.last("priority") or instance.line).mark
                values = f"{instance.name}: priority {instance.priority} on both hosts"
                yield Breach(
                    mark,
                    values,
                    "another priority on each host; and on all of them state BACKUP and nopreempt, "
                    "so that the address stays when a host comes back",
                )
                break


@rule(
    "error",
    "The address stays where its check fails",
    happens="A failed script only changes the priority, and not so that another host takes over. "
    "Clients go on to the host whose HAProxy or database is dead, until an operator acts.",
    source="https://github.com/acassen/keepalived/issues/2599",
)
def weight_moves_nothing(deployment: Deployment) -> Iterator[Breach]:
    """A weight that is smaller than the distance to the others, or that meets ``nopreempt``.

    A host in the state BACKUP takes over from one of lower priority, unless ``nopreempt`` holds
    (``vrrp.c``, ``vrrp_state_backup``).
    """
    known = _compared(deployment)
    for instance in known:
        others = _others(instance, known)
        for name, line in instance.weights.items():
            lowest = instance.highest - abs(number(line, 0))
            weight = f"{name} has weight {line.value}"
            if all(other.keeps for other in others or [instance]):
                values = f"{instance.name}: nopreempt, and {weight}"
            elif others and all(other.keeps or other.highest <= lowest for other in others):
                most = max(other.highest for other in others)
                values = f"{instance.name}: {weight}: {lowest} is left, and the others have {most}"
            else:
                continue
            yield Breach(line.mark, values, "no weight: a host whose script fails gives it up")


@rule(
    "warning",
    "Nobody looks whether the program behind the address lives",
    happens="keepalived moves the address only when a host or its network fails. If HAProxy or the "
    "database alone dies, the address stays, and clients reach nobody.",
    source=_MANUAL,
)
def nothing_tracked(deployment: Deployment) -> Iterator[Breach]:
    """A ``vrrp_script`` that no instance tracks, one that is not there, or none beside HAProxy."""
    # They may stand in another file of the same host.
    known = {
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
        if missing and not config.unread and not known & {entry.words[0] for entry in missing}:
            name = missing[0].words[0]
            values = f"track_script {name}, and no vrrp_script has that name"
            instead = f'vrrp_script {name} {{ script "..." }}'
            yield Breach(missing[0].mark, values, instead + _secured(config))
        if any(entry.inside or entry.value for entry in tracks) or not instances:
            continue
        if scripts:
            values = f"no instance tracks the script {scripts[0].value}"
            instead = f"{TRACKED[scripts[0].words[0]]} {{ {scripts[0].value} }} in the instance"
            yield Breach(scripts[0].mark, values, instead + _secured(config))
        elif deployment.of(HAPROXY_FILES):
            values = f"{instances[0].value} has no track_script"
            yield Breach(instances[0].mark, values, _LOOKS + _secured(config))


_LOOKS: Final = (
    'vrrp_script haproxy { script "/usr/bin/pgrep -x haproxy" }, and track_script { haproxy } in '
    "the instance"
)
"""``killall -0`` fails for a user who may not signal HAProxy: then no host has the address."""


def _secured(config: Config) -> str:
    """What keepalived 2 wants before it runs a script without a warning in its log."""
    known = config.root.at("global_defs")
    words = ("enable_script_security", "script_user")
    missing = [word for word in words if known is None or known.last(word) is None]
    if not missing:
        return ""
    return f"; in global_defs {' and '.join(missing).replace('script_user', 'script_user root')}"


@rule(
    "error",
    "Two hosts have the address at the same time",
    happens="Neither takes the other's advertisements for those of its address. Each has it for "
    "good, and clients reach now one, now the other.",
    source="https://github.com/acassen/keepalived/issues/2370",
)
def both_have_the_address(deployment: Deployment) -> Iterator[Breach]:
    """``virtual_router_id`` differs, or ``advert_int`` in VRRP version 2."""
    known = _compared(deployment)
    for place, instance in enumerate(known):
        for other in _others(instance, known[:place]):
            if instance.addresses and instance.router != other.router:
                values = f"{instance.name}: virtual_router_id {instance.router} and {other.router}"
                line, right = instance.line.last("virtual_router_id"), other.router
                yield Breach((line or instance.line).mark, values, f"virtual_router_id {right}")
            elif _interval(instance) != _interval(other) and not _is_version_3(instance):
                values = f"{instance.name}: advert_int {_interval(instance)} and {_interval(other)}"
                line = instance.line.last("advert_int")
                yield Breach(
                    (line or instance.line).mark, values, "the same advert_int on all hosts"
                )


def _interval(instance: Instance) -> str:
    return seconds(time("advert_int", instance.line.last("advert_int"), 1.0).held_s)


def _is_version_3(instance: Instance) -> bool:
    version = instance.line.last("version") or instance.root.at("global_defs", "vrrp_version")
    return version is not None and version.value == "3"
