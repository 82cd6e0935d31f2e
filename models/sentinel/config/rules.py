"""Lint rules for Redis with Sentinel: the quorum, promotion, and lost writes."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.models.base.files.directives import Directive
from sengu.models.base.files.findings import Breach, rule
from sengu.models.base.files.hosts import is_local
from sengu.models.base.files.placeholders import is_filled_in
from sengu.models.base.files.values import is_enabled, read_int
from sengu.models.redis.config.instructions import RENDERER
from sengu.models.redis.config.reader import REDIS_FILES, min_replicas_line
from sengu.models.redis.config.start_command import master_line
from sengu.models.sentinel.config.instructions import format_set
from sengu.models.sentinel.config.reader import SENTINEL_FILES
from sengu.models.sentinel.config.write_quorum import Topology, smallest_topology

if TYPE_CHECKING:
    from sengu.models.assembly.configs.config import Config
    from sengu.models.assembly.configs.deployment import Deployment

_DOCS: Final = "https://github.com/redis/redis-doc/blob/master/docs/management"


@rule(
    "error",
    "No failover once one host is lost",
    happens="The remaining Sentinels are too few for the quorum or for a majority. If the master "
    "fails together with that host or later, no replica is promoted, and writes fail until an "
    "operator intervenes.",
    source=f"{_DOCS}/sentinel.md#fundamental-things-to-know-about-sentinel-before-deploying",
    effect="simulated",
)
def too_few_sentinels_left(deployment: Deployment) -> Iterator[Breach]:
    """Find groups that lose their quorum or majority if the host with the most Sentinels fails."""
    for group, mark in deployment.inventory.quorums("sentinel"):
        count, quorum = len(group.voters), read_int(group.line, 1)
        host, on_host = Counter(group.voters).most_common(1)[0]
        needed = max(quorum, group.majority)
        if count - on_host < needed:
            word = "quorum" if quorum > group.majority else "majority"
            values = f"{count} known - {on_host} on {host} = {count - on_host} < {word} {needed}"
            name, setting = group.title.rpartition(" ")[2], f"quorum {group.majority}"
            instead = (
                f"{setting}; on each running Sentinel: {format_set(name, 'quorum', group.majority)}"
                if on_host == 1 and count > 2
                else "a Sentinel on each of 3 hosts"
            )
            yield Breach(mark, f"{name}: {values}", instead)


@rule(
    "error",
    "Sentinel announces a loopback address as the master",
    happens="Clients and Sentinels on other hosts connect to their own 127.0.0.1 and do not find "
    "the master. Only the Sentinels on the master's host can reach the master, and they are lost "
    "if that host fails.",
    source=f"{_DOCS}/sentinel.md#obtaining-the-address-of-the-current-master",
    effect="blocks failover",
)
def master_at_localhost(deployment: Deployment) -> Iterator[Breach]:
    """Find a loopback address in ``sentinel monitor``."""
    for config in deployment.of(SENTINEL_FILES):
        for line in config.root.each("sentinel", "monitor"):
            if len(line.words) > 3 and is_local(line.words[3]):
                values = f"{line.words[2]} at {line.words[3]}"
                yield Breach(
                    line.mark, values, "an address of the master that other hosts can reach"
                )


@rule(
    "warning",
    "Sentinel may replace the new master right after a failover",
    happens="Sentinel reconnects at most once a second, so it can mark the new master as down "
    "before it has reached it. A second failover follows, with two masters and lost writes.",
    source="https://github.com/redis/redis/issues/8607",
)
def down_after_too_short(deployment: Deployment) -> Iterator[Breach]:
    """Find a ``down-after-milliseconds`` below one second (``sentinelReconnectInstance``)."""
    if deployment.older("redis", "3.2"):
        return
    for config in deployment.of(SENTINEL_FILES):
        for line in config.root.each("sentinel", "down-after-milliseconds"):
            if len(line.words) == 4 and line.value.isdecimal() and 0 < read_int(line, 0) < 1000:
                command = format_set(line.words[2], "down-after-milliseconds", 2000)
                instead = "down-after-milliseconds 2000 or more; on each running Sentinel: "
                values = f"{line.words[2]}: down-after-milliseconds {line.value}"
                yield Breach(line.mark, values, f"{instead}{command}")


@rule(
    "warning",
    "An isolated master keeps accepting writes",
    happens="The other side promotes a replica while clients near the old master still write to "
    "it. Every write that the old master acknowledged during the partition is lost when the "
    "network recovers.",
    source=f"{_DOCS}/sentinel.md#example-2-basic-setup-with-three-boxes",
)
def cut_off_master_takes_writes(deployment: Deployment) -> Iterator[Breach]:
    """Find masters that would keep accepting writes when isolated, alone or with some replicas."""
    if not deployment.of(SENTINEL_FILES):
        return
    for config in deployment.of(REDIS_FILES):
        topology = smallest_topology(deployment.inventory)
        term = "slaves" if _uses_old_names(deployment, config) else "replicas"
        for name, default, minimum in (("to-write", 0, topology.safe_value), ("max-lag", 10, 1)):
            line = min_replicas_line(config.root, name)
            if not is_filled_in(line):
                break
            if (value := read_int(line, default)) < minimum:
                values = f"{line.words[0]} {value}" if line else f"min-{term}-{name} 0 (default)"
                if minimum > 1:
                    site, count = topology.servers[0], topology.stranded_replicas
                    values += f"; replicas at the master's site, {site}: {count}"
                yield Breach(
                    (line or config.root).mark, values, _format_min_replicas_advice(topology, term)
                )
                break


def _format_min_replicas_advice(topology: Topology, replica_term: str) -> str:
    """Return the advice on ``min-replicas-to-write``, with its cost in redundancy."""
    value = topology.safe_value
    options = f"min-{replica_term}-to-write {value} and min-{replica_term}-max-lag 10"
    if topology.replicas <= value:
        return (
            f"{options}, once there are {value + 1} replicas: with fewer, the loss of any one "
            "server stops all writes"
        )
    return options + topology.describe_cost(value)


@rule(
    "warning",
    "The loss of one replica stops all writes",
    happens="The master refuses writes while it has fewer replicas than min-replicas-to-write. "
    "Restarting a replica takes the service down.",
    source="https://github.com/redis/redis/blob/7.0/redis.conf",
)
def needs_every_replica(deployment: Deployment) -> Iterator[Breach]:
    """Find a ``min-replicas-to-write`` that is as high as the number of replicas."""
    topology = smallest_topology(deployment.inventory)
    count = topology.replicas
    if not count:
        return
    for config in deployment.of(REDIS_FILES):
        line = min_replicas_line(config.root)
        if line is not None and read_int(line, 0) >= count:
            values = f"{line.words[0]} {line.value}, {count} replica{'s' if count > 1 else ''}"
            instead = f"{line.words[0]} {count - 1}{topology.describe_cost(count - 1)}"
            if count <= topology.safe_value:  # a lower value would let a replaced master write
                instead = "another replica at another site" if count > 1 else "a second replica"
            yield Breach(line.mark, values, instead)


def _uses_old_names(deployment: Deployment, config: Config) -> bool:
    """Return whether this Redis uses the option names from before version 5."""
    older = deployment.older("redis", "5")
    if older is None:
        names = [line.words[0] for line in config.root.inside if line.words]
        older = any("slave" in name for name in names) and not any("replica" in n for n in names)
    return older


@rule(
    "error",
    "No replica can be promoted",
    happens="Sentinel skips replicas with priority 0. If the master fails, writes fail until it is "
    "back.",
    source="https://github.com/redis/redis/blob/7.0/redis.conf",
    effect="simulated",
)
def no_replica_to_promote(deployment: Deployment) -> Iterator[Breach]:
    """Find ``replica-priority 0`` on every replica."""
    files = [config for config in deployment.of(REDIS_FILES) if master_line(config.root)]
    excluded = [
        line
        for config in files
        if (line := config.root.last("replica-priority") or config.root.last("slave-priority"))
        and line.value == "0"
    ]
    if (
        deployment.of(SENTINEL_FILES)
        and excluded
        and len(excluded) >= max(len(files), smallest_topology(deployment.inventory).replicas)
    ):
        for line in excluded:
            yield Breach(line.mark, f"{line.words[0]} 0 on each replica", f"{line.words[0]} 100")


@rule(
    "error",
    "A restart empties the master, and then its replicas",
    happens="The server returns without data before any Sentinel notices. The replicas copy the "
    "empty data set, so all data is lost on all hosts.",
    source=f"{_DOCS}/replication.md#safety-of-replication-when-master-has-persistence-turned-off",
    effect="simulated",
)
def restart_loses_everything(deployment: Deployment) -> Iterator[Breach]:
    """Find replicated servers that have no persistence and are restarted after a crash."""
    unit = deployment.unit_of("redis-server")
    restart = unit.at("service", "restart") if unit else None
    if unit and (restart is None or restart.value == "no" or not is_filled_in(restart)):
        return
    for saves in save_lines_without_persistence(deployment):
        restarted_by = f"Restart={restart.value}" if restart else "restarted by systemd or by hand"
        values = f'save "", appendonly no, {restarted_by}'
        yield Breach(saves.mark, values, _ENABLE_AOF, warnings=(RENDERER.warnings["appendonly"],))


_ENABLE_AOF: Final = (
    "appendonly yes; first run config set appendonly yes on the live server. Alternatively, "
    "Restart=no in its systemd unit"
)


def save_lines_without_persistence(deployment: Deployment) -> list[Directive]:
    """Return the ``save`` lines of replicated servers that write nothing to disk."""
    lines = []
    for config in deployment.of(REDIS_FILES):
        saves = [*config.root.each("save")]
        replicated = deployment.of(SENTINEL_FILES) or master_line(config.root)
        appendonly = config.root.last("appendonly")
        is_volatile = (
            bool(saves)
            and not saves[-1].value
            and not is_enabled(appendonly)
            and is_filled_in(appendonly)
        )
        if is_volatile and replicated:
            lines.append(saves[-1])
    return lines


@rule(
    "warning",
    "Sentinel before 4.0.10 can miss a failed master",
    happens="If a host stops responding just when INFO is due, the Sentinel sends no more PINGs "
    "and never detects that the master is down.",
    source="https://github.com/redis/redis/issues/2819",
)
def sentinel_forgets_to_ping(deployment: Deployment) -> Iterator[Breach]:
    """Find Sentinels older than 4.0.10.

    The version comes from ``--version``, or from option names that Redis 5 no longer writes.
    """
    older = deployment.older("redis", "4.0.10")
    for config in deployment.of(SENTINEL_FILES):
        known_slave = config.root.last("sentinel", "known-slave")
        if older:
            release = deployment.release("redis")
            assert release is not None
            values = f"version {release.number} < 4.0.10"
            yield Breach(config.root.mark, values, "Redis 4.0.10 or later")
        elif older is None and known_slave:
            values = "known-slave: written before Redis 5, maybe before 4.0.10"
            yield Breach(
                known_slave.mark,
                values,
                "Redis 4.0.10 or later; if you already run that, pass --version redis=4.0.10",
            )
