"""Lint rules for addresses and access between a master, its replicas and its Sentinels."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.findings import Breach, rule
from sengu.experiments.config_files.base.hosts import is_address, is_local
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.base.values import read_int
from sengu.experiments.config_files.programs.redis.reader import REDIS_FILES
from sengu.experiments.config_files.programs.redis.start_command import master_line
from sengu.experiments.config_files.programs.sentinel.blockers import (
    find_host_doubt,
    is_protected,
    local_binds,
    protected_mode_blockers,
    refused_hostnames,
    renamed_commands,
    shared_ids,
)
from sengu.experiments.config_files.programs.sentinel.discovery import Stray, View, find_strays
from sengu.experiments.config_files.programs.sentinel.monitored_address import is_vanishing
from sengu.experiments.config_files.programs.sentinel.reader import SENTINEL_FILES

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment

_DOCS: Final = "https://github.com/redis/redis-doc/blob/master/docs/management"
_VANISHING_NAME_WARNING: Final = (
    "a stopped container loses its name, and failing lookups can prevent the failover; fixed IP "
    "addresses avoid that"
)


@rule(
    "error",
    "Redis or Sentinel listens only on loopback",
    happens="Replicas and Sentinels on other hosts cannot reach the process, so it takes no part "
    "in replication or failover.",
    source="https://github.com/redis/redis/blob/7.0/redis.conf",
    effect="blocks failover",
)
def listens_at_localhost(deployment: Deployment) -> Iterator[Breach]:
    """Find a ``bind`` with only loopback addresses while the master is on another host."""
    monitored: list[str] = []
    for config in deployment.of(SENTINEL_FILES):
        for line in config.root.each("sentinel", "monitor"):
            monitored += line.words[3:4]

    for config in (*deployment.of(REDIS_FILES), *deployment.of(SENTINEL_FILES)):
        masters = list(monitored)
        if replicaof := master_line(config.root):
            masters += replicaof.words[1:2]

        for blocker in local_binds(deployment, [config], masters):
            instead = "an address that other hosts can reach, first in the list, before 127.0.0.1"
            if is_protected(deployment, config):
                instead += f"; and {_PROTECTED_MODE_ADVICE}"
            yield Breach(blocker.line.mark, blocker.values, instead, unless=blocker.unless)


@rule(
    "error",
    "Sentinel connects to other hosts from a loopback address",
    happens="Before Redis 7, Sentinel connects from the first address of bind. From loopback it "
    "reaches no server or Sentinel on another host, so it takes no part in a failover.",
    source="https://github.com/redis/redis/blob/6.2.6/src/sentinel.c",
    effect="blocks failover",
)
def loopback_bound_first(deployment: Deployment) -> Iterator[Breach]:
    """Find such a ``bind``; ``sentinelReconnectInstance`` uses ``NET_FIRST_BIND_ADDR``."""
    for config in deployment.of(SENTINEL_FILES):
        bind = config.root.section("bind")
        addresses = bind.words[1:]
        loopback = [address for address in addresses if is_local(address.lstrip("-"))]
        others = [address for address in addresses if address not in loopback]
        if not others or addresses[0] in others or is_placeholder(addresses[0]):
            continue

        monitors = config.root.each("sentinel", "monitor")
        is_remote = any(not is_local(host) for line in monitors for host in line.words[3:4])
        if is_remote and deployment.older("redis", "7", config):
            reordered = ("bind", *others, *loopback)
            doubt = config.find_doubt(Directive(bind.words[:2], bind.mark))
            yield Breach(bind.mark, " ".join(bind.words), " ".join(reordered), unless=doubt)


_PROTECTED_MODE_ADVICE: Final = (
    "protected-mode no on a trusted network, or a password (requirepass and masterauth on each "
    "server, and sentinel auth-pass)"
)


@rule(
    "error",
    "Protected mode refuses connections from other hosts",
    happens="Without a password, the process answers only its own host. Sentinels cannot agree "
    "that the master is down, replicas cannot connect, and there is no failover.",
    source="https://github.com/redis/redis/issues/4405",
    effect="blocks failover",
)
def protected_mode_refuses_peers(deployment: Deployment) -> Iterator[Breach]:
    """Find Sentinels and replicated servers that run in protected mode."""
    sentinels = deployment.of(SENTINEL_FILES)
    servers = deployment.of(REDIS_FILES)
    is_replicated = sentinels or any(master_line(config.root) for config in servers)
    if not is_replicated:
        return

    for blocker in protected_mode_blockers(deployment, [*sentinels, *servers]):
        if blocker.config.program is SENTINEL_FILES:
            instead = "protected-mode no on a trusted network"
        else:
            instead = _PROTECTED_MODE_ADVICE
        yield Breach(blocker.line.mark, blocker.values, instead, unless=blocker.unless)


@rule(
    "error",
    "Several Sentinels have the same ID",
    happens="Each Sentinel mistakes the others' hello messages for its own, so they never "
    "discover each other and cannot reach their quorum. This happens when a file is copied after "
    "a first start.",
    source="https://github.com/redis/redis/issues/5742",
    effect="blocks failover",
)
def same_sentinel_id(deployment: Deployment) -> Iterator[Breach]:
    """Find a ``sentinel myid`` that Sentinels on different hosts share."""
    for blocker in shared_ids(deployment, deployment.of(SENTINEL_FILES)):
        instead = "no sentinel myid line; a running Sentinel writes it back"
        yield Breach(blocker.line.mark, blocker.values, instead, unless=blocker.unless)


@rule(
    "error",
    "Sentinel does not start if the master is given as a host name",
    happens="From Redis 6.2 on, Sentinel accepts only IP addresses unless resolve-hostnames is on.",
    source="https://github.com/redis/redis/blob/6.2.0/src/sentinel.c",
    prevents_start=True,
    effect="blocks failover",
)
def hostname_not_resolved(deployment: Deployment) -> Iterator[Breach]:
    """Find a host name in ``sentinel monitor`` without ``resolve-hostnames yes``."""
    for blocker in refused_hostnames(deployment, deployment.of(SENTINEL_FILES)):
        # The entrypoint of a container often replaces the host name before Sentinel starts.
        may_start = blocker.config.instance is not None
        instead = "sentinel resolve-hostnames yes"
        breach = Breach(
            blocker.line.mark, blocker.values, instead, unless=blocker.unless, may_start=may_start
        )

        master_host = blocker.line.words[3]
        if is_vanishing(deployment.inventory, blocker.config, master_host):
            breach = breach._replace(warnings=(_VANISHING_NAME_WARNING,))
        yield breach


@rule(
    "error",
    "Redis renames a command that Sentinel needs",
    happens="Sentinel monitors and promotes servers with this command. Redis rejects it, so every "
    "failover is aborted.",
    source="https://github.com/redis/redis/blob/7.0/sentinel.conf",
    effect="blocks failover",
)
def command_renamed(deployment: Deployment) -> Iterator[Breach]:
    """Find a server's ``rename-command`` that is missing from every Sentinel's configuration."""
    servers = deployment.of(REDIS_FILES)
    for blocker in renamed_commands(deployment, servers, deployment.of(SENTINEL_FILES)):
        instead = f"no {blocker.values}"
        if blocker.line.value and not deployment.older("redis", "5"):
            instead += ", or the same line as sentinel rename-command for each master"
        yield Breach(blocker.line.mark, blocker.values, instead, unless=blocker.unless)


@rule(
    "error",
    "Sentinels monitor different servers under one name",
    happens="Sentinels discover each other through the master, so this one never joins the others. "
    "It gives its clients a wrong address, and does not help to replace the master.",
    source=f"{_DOCS}/sentinel.md#sentinels-and-replicas-auto-discovery",
    effect="blocks failover",
)
def sentinels_disagree(deployment: Deployment) -> Iterator[Breach]:
    """Find Sentinels that have not discovered each other and monitor different masters."""
    for stray in find_strays(deployment):
        monitor = stray.view.monitor
        usual = max(stray.main, key=lambda view: view.epoch).monitor
        address = ":".join(monitor.words[3:5])
        usual_address = ":".join(usual.words[3:5])

        values = f"{stray.view.name}: {address} here, {usual_address} in {usual.mark.source}"
        if not stray.is_independent:
            values += _describe_remaining_votes(stray.main)
        instead = "the same master address in all Sentinel files"
        yield Breach(monitor.mark, values, instead, unless=_find_stray_doubt(deployment, stray))


def _describe_remaining_votes(main: list[View]) -> str:
    """Return a clause if the Sentinels that agree have no vote to spare."""
    known = 1 + max(len(view.peers) for view in main)
    count = max(len(main), known)
    needed = max(read_int(main[0].monitor, 1), count // 2 + 1)

    if count < needed:
        return f"; a failover needs {needed} Sentinels that agree, and these files show {count}"
    if count == needed and count > 1:
        others = "both" if count == 2 else f"all {count}"
        return f"; a failover now needs {others} of the Sentinels that agree"
    return ""


def _find_stray_doubt(deployment: Deployment, stray: Stray) -> str:
    if stray.is_independent:
        return "these are two deployments"

    views = (stray.view, stray.main[0])
    for view in views:
        if doubt := find_host_doubt(view.config, view.monitor):
            return doubt

    # Sentinels that have run would have found each other through an alias.
    have_run = all(view.myid for view in views)
    names = [view.master.host for view in views if not is_address(view.master.host)]
    is_declared = any(name in deployment.inventory.instances for name in names)
    have_files = all(deployment.redis_membership.list_files_at(view.master) for view in views)
    if any(names) and not (have_run or is_declared or have_files):
        return "both addresses lead to one server"
    return ""
