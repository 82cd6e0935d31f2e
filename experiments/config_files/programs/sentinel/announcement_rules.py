"""Lint rules for ``sentinel announce-ip`` and ``replica-announce-ip``."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.findings import OTHER_GROUP, OTHER_VALUE, Breach, rule
from sengu.experiments.config_files.base.hosts import is_address
from sengu.experiments.config_files.programs.sentinel.announcements import (
    Announcements,
    Conflict,
    Process,
    has_announcements,
)
from sengu.experiments.config_files.programs.sentinel.blockers import (
    accepts_only_addresses,
    may_resolve_names,
    refused_hostnames,
)
from sengu.experiments.config_files.programs.sentinel.reader import SENTINEL_FILES

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.deployment import Deployment

_INSTEAD: Final = "an address and a port at which the Sentinels reach this process and no other"


@rule(
    "error",
    "A process announces an address that is not its own",
    happens="Sentinels connect to the announced address. If another process or none answers there, "
    "they miss a vote or a replica, which may prevent a failover. SENTINEL CKQUORUM may still say "
    "OK. This is a notice if bind merely lacks the address, as behind NAT. It is not simulated.",
    source="https://github.com/redis/redis/blob/7.0.15/src/sentinel.c",
    effect="blocks failover",
)
def wrong_announced_address(deployment: Deployment) -> Iterator[Breach]:
    """Find processes that announce another's address. Only Sentinels use that address."""
    if not deployment.of(SENTINEL_FILES) or not has_announcements(deployment):
        return

    announcements = Announcements(deployment)
    breaches = (_check(deployment, announcements, process) for process in announcements.processes)

    # Containers may share a file, and one finding for each line is enough.
    by_line = {breach.mark: breach for breach in reversed(list(breaches)) if breach}
    yield from reversed(by_line.values())


def _check(deployment: Deployment, announcements: Announcements, process: Process) -> Breach | None:
    if process.line is None:
        return None

    subject = f"{process.label} announces {process.announced}"
    if conflict := announcements.find_conflict(process):
        values = subject + _describe_conflict(process, conflict)
        doubt = conflict.unless or _find_doubt(deployment, process, conflict)
        return Breach(process.line.mark, values, _INSTEAD, unless=doubt)

    bind = announcements.find_other_bind(process)
    if bind is None:
        return None
    return Breach(
        mark=process.line.mark,
        values=f"{subject}, but has {' '.join(bind.words)}",
        instead="a bound address, unless NAT forwards the announced one to this process",
        level="notice",
        title="A process announces an address on which it does not listen",
        effect="allows failover",
    )


def _describe_conflict(process: Process, conflict: Conflict) -> str:
    if conflict.other is None:
        return f" with port {process.port}, the address of its master"
    if conflict.kind == "shared":
        return f" with port {process.port}, and so does {conflict.other.label}"
    return f", the address of {conflict.other.label}"


def _find_doubt(deployment: Deployment, process: Process, conflict: Conflict) -> str:
    """Return why a conflict is unproven: an uncertain value, or a server of another group."""
    involved = [process]
    if conflict.other and conflict.kind == "shared":
        involved.append(conflict.other)

    for each in involved:
        config = each.config
        doubt = config.find_doubt(each.line) or config.find_doubt(None)
        if conflict.kind != "owned" and not all(map(config.is_certain, each.port_lines)):
            doubt = OTHER_VALUE
        if doubt := doubt or deployment.redis_membership.find_doubt(config):
            return doubt
    return ""


@rule(
    "error",
    "Sentinel ignores processes that announce a host name",
    happens="From Redis 6.2 on, Sentinel accepts only IP addresses unless resolve-hostnames is on. "
    "It does not discover a replica or another Sentinel that announces a name, so it may lack the "
    "votes or the replica for a failover. This is not simulated.",
    source="https://github.com/redis/redis/blob/7.0.15/src/sentinel.c",
    effect="blocks failover",
)
def announced_name_not_resolved(deployment: Deployment) -> Iterator[Breach]:
    """Find Sentinels without ``resolve-hostnames yes``, if a process announces a name.

    ``createSentinelAddr`` then fails for each hello and each replica in INFO.
    """
    sentinels = deployment.of(SENTINEL_FILES)
    if not sentinels or not has_announcements(deployment):
        return

    processes = Announcements(deployment).processes
    named = [process for process in processes if process.line and not is_address(process.announced)]
    refused = [blocker.config for blocker in refused_hostnames(deployment, sentinels)]
    unaware = [file for file in sentinels if not may_resolve_names(file) and file not in refused]

    breaches = (_check_names(deployment, sentinel, named) for sentinel in unaware)
    yield from {breach.mark: breach for breach in breaches if breach}.values()


def _check_names(deployment: Deployment, sentinel: Config, named: list[Process]) -> Breach | None:
    refuses_names = accepts_only_addresses(deployment, sentinel)
    monitor = sentinel.root.last("sentinel", "monitor")
    if not named or monitor is None or refuses_names is False:
        return None

    doubts = {process: _find_name_doubt(deployment, sentinel, process) for process in named}
    process = min(named, key=lambda process: bool(doubts[process]))
    option = sentinel.root.last("sentinel", "resolve-hostnames")
    doubt = sentinel.find_doubt(option) or doubts[process]
    if refuses_names is None:
        doubt = doubt or "Sentinel is older than 6.2 (set its version with --version)"

    return Breach(
        mark=(option or monitor).mark,
        values=f"{process.label} announces {process.announced}, and no resolve-hostnames yes",
        instead="sentinel resolve-hostnames yes in every Sentinel, or announced IP addresses",
        unless=doubt,
    )


def _find_name_doubt(deployment: Deployment, sentinel: Config, process: Process) -> str:
    """Return why a Sentinel may never be given the name that a process announces."""
    if process.config is sentinel:
        return "the other Sentinels have that option"

    masters = {
        frozenset(line.words[2:3] for line in file.root.each("sentinel", "monitor"))
        for file in deployment.of(SENTINEL_FILES)
    }
    if len(masters) > 1:
        return OTHER_GROUP

    config = process.config
    return config.find_doubt(process.line) or deployment.redis_membership.find_doubt(config)
