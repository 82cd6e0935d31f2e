"""Lint rules for Redis with Sentinel: the quorum, promotion, and lost writes."""

from collections import Counter
from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.findings import Breach, rule
from sengu.experiments.config_files.base.hosts import is_local
from sengu.experiments.config_files.base.placeholders import is_filled_in
from sengu.experiments.config_files.base.supervision import Supervision, Syntax
from sengu.experiments.config_files.base.values import is_enabled, read_int
from sengu.experiments.config_files.programs.redis.instructions import RENDERER
from sengu.experiments.config_files.programs.redis.reader import (
    REDIS_FILES,
    drop_included,
    find_writable_line,
    min_replicas_line,
    multi_master_line,
)
from sengu.experiments.config_files.programs.redis.start_command import master_line
from sengu.experiments.config_files.programs.sentinel.blockers import find_host_doubt
from sengu.experiments.config_files.programs.sentinel.instructions import format_set
from sengu.experiments.config_files.programs.sentinel.reader import SENTINEL_FILES
from sengu.experiments.config_files.programs.sentinel.write_quorum import (
    SentinelTopology,
    smallest_topology,
)
from sengu.sim.clock import parse_duration, to_seconds

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.deployment import Deployment

_DOCS: Final = "https://github.com/redis/redis-doc/blob/master/docs/management"

_NO_PERSISTENCE: Final = 'save "", appendonly no'
_DEFAULT_DOWN_AFTER_S: Final = 30
"""The default of ``down-after-milliseconds`` in ``sentinel.conf``."""

_KEEP_DOWN_REPORTS: Final = ("9.1.0", "9.1.1", "9.1.2", "9.1.3")

_FAILOVER_S: Final = 5
"""Heuristic: enough time for the Sentinels to agree, promote a replica and repoint the others."""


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
        count = len(group.voters)
        quorum = read_int(group.line, 1)
        host, on_host = Counter(group.voters).most_common(1)[0]
        remaining = count - on_host
        needed = max(quorum, group.majority)
        if remaining >= needed:
            continue

        _, _, name = group.title.rpartition(" ")
        limit = "quorum" if quorum > group.majority else "majority"
        values = f"{name}: {count} known - {on_host} on {host} = {remaining} < {limit} {needed}"

        is_spread = on_host == 1 and count > 2
        if is_spread:
            command = format_set(name, "quorum", group.majority)
            instead = f"quorum {group.majority}; on each running Sentinel: {command}"
        else:
            instead = "a Sentinel on each of 3 hosts"
        yield Breach(mark, values, instead)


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
                name, host = line.words[2:4]
                instead = "an address of the master that other hosts can reach"
                doubt = find_host_doubt(config, line)
                yield Breach(line.mark, f"{name} at {host}", instead, unless=doubt)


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
            is_number = len(line.words) == 4 and line.value.isdecimal()
            is_too_short = is_number and 0 < read_int(line, 0) < 1000
            if not is_too_short:
                continue

            name = line.words[2]
            command = format_set(name, "down-after-milliseconds", 2000)
            values = f"{name}: down-after-milliseconds {line.value}"
            instead = f"down-after-milliseconds 2000 or more; on each running Sentinel: {command}"
            yield Breach(line.mark, values, instead)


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
        if breach := _check_min_replicas(config, topology, term):
            yield breach


@rule(
    "warning",
    "A replica accepts writes, and loses them",
    happens="A client that stays on a demoted master, or reaches any other replica, gets no error. "
    "Its writes never reach the master, and vanish at the next resync. This is not simulated.",
    source=f"{_DOCS}/replication.md#read-only-replica",
)
def replica_accepts_writes(deployment: Deployment) -> Iterator[Breach]:
    """Find ``replica-read-only no`` on a server that is a replica, or that can become one."""
    configs = drop_included(deployment.of(REDIS_FILES))
    if not deployment.of(SENTINEL_FILES) and not any(master_line(each.root) for each in configs):
        return

    for config in configs:
        line = find_writable_line(config.root.inside)
        if line and not multi_master_line(config):
            option = line.words[0]
            yield Breach(line.mark, f"{option} no", f"{option} yes")


@rule(
    "warning",
    "One Sentinel of this release can start a failover alone",
    happens="It keeps its peers' reports that a master is down for as long as the master is "
    "healthy. After one failover, a Sentinel that loses its link reaches the quorum with these old "
    "reports, and replaces a healthy master. This is not simulated.",
    source="https://github.com/valkey-io/valkey/pull/4913",
)
def stale_down_reports(deployment: Deployment) -> Iterator[Breach]:
    """Find Sentinels of Valkey 9.1.0 to 9.1.3."""
    for config in deployment.of(SENTINEL_FILES):
        release = deployment.release("valkey")
        if config.instance and config.instance.release and "valkey" not in deployment.versions:
            release = config.instance.release

        if release and release.program == "valkey" and release.number in _KEEP_DOWN_REPORTS:
            mark = (release.line or config.root).mark
            yield Breach(mark, f"Valkey {release.number}", "Valkey 9.1.4 or later")


def _check_min_replicas(
    config: Config, topology: SentinelTopology, replica_term: str
) -> Breach | None:
    """Return the first ``min-replicas`` option that is too low; None after an unknown value."""
    options = (("to-write", 0, topology.safe_value), ("max-lag", 10, 1))
    for name, default, minimum in options:
        line = min_replicas_line(config.root, name)
        if not is_filled_in(line):
            return None

        value = read_int(line, default)
        if value >= minimum:
            continue

        values = f"{line.words[0]} {value}" if line else f"min-{replica_term}-{name} 0 (default)"
        if minimum > 1:
            site = topology.servers[0]
            values += f"; replicas at the master's site, {site}: {topology.stranded_replicas}"
        instead = _format_min_replicas_advice(topology, replica_term)
        return Breach((line or config.root).mark, values, instead)

    return None


def _format_min_replicas_advice(topology: SentinelTopology, replica_term: str) -> str:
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
        if line is None or read_int(line, 0) < count:
            continue

        option = line.words[0]
        noun = "replicas" if count > 1 else "replica"
        values = f"{option} {line.value}, {count} {noun}"

        # Below the safe value, a replaced master would accept writes.
        if count > topology.safe_value:
            instead = f"{option} {count - 1}{topology.describe_cost(count - 1)}"
        elif count > 1:
            instead = "another replica at another site"
        else:
            instead = "a second replica"
        yield Breach(line.mark, values, instead)


def _uses_old_names(deployment: Deployment, config: Config) -> bool:
    """Return whether this Redis uses the option names from before version 5."""
    older = deployment.older("redis", "5")
    if older is not None:
        return older

    names = [line.words[0] for line in config.root.inside if line.words]
    has_old_names = any("slave" in name for name in names)
    has_new_names = any("replica" in name for name in names)
    return has_old_names and not has_new_names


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
    excluded = []
    for config in files:
        line = config.root.last("replica-priority") or config.root.last("slave-priority")
        if line and line.value == "0":
            excluded.append(line)
    if not excluded or not deployment.of(SENTINEL_FILES):
        return

    replicas = max(len(files), smallest_topology(deployment.inventory).replicas)
    if len(excluded) < replicas:
        return

    for line in excluded:
        option = line.words[0]
        yield Breach(line.mark, f"{option} 0 on each replica", f"{option} 100")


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
    warnings = (RENDERER.warnings["appendonly"],)
    for config, line in find_servers_without_persistence(deployment):
        usual = Supervision("redis-server", "unit", line, "restarted by systemd or by hand")
        for supervision in deployment.supervisions_near(config) or [usual.assume_restart()]:
            if _returns_before_failover(deployment, supervision):
                yield Breach(
                    mark=line.mark,
                    values=f"{_NO_PERSISTENCE}, {supervision.policy}",
                    instead=_advise_persistence(supervision.syntax),
                    warnings=warnings,
                    unless="" if supervision.is_certain else "this means no restart, or a late one",
                )


def _returns_before_failover(deployment: Deployment, supervision: Supervision) -> bool:
    """Return whether a crashed master may restart before the Sentinels have replaced it."""
    if supervision.delay is None:
        return False

    timeouts_s = []
    for sentinel in deployment.of(SENTINEL_FILES):
        lines = [*sentinel.root.each("sentinel", "down-after-milliseconds")]
        if not all(line.value.isdecimal() for line in lines):
            return True
        timeouts_s += [read_int(line, 0) / 1000 for line in lines] or [_DEFAULT_DOWN_AFTER_S]

    delay_s = to_seconds(parse_duration(supervision.delay))
    return not timeouts_s or delay_s < max(timeouts_s) + _FAILOVER_S


def _advise_persistence(syntax: Syntax) -> str:
    advice = "appendonly yes; first run config set appendonly yes on the live server"
    if syntax == "pod":
        return advice
    place = "Restart=no in its systemd unit" if syntax == "unit" else "no restart policy"
    return f"{advice}. Alternatively, {place}"


def find_servers_without_persistence(deployment: Deployment) -> list[tuple[Config, Directive]]:
    """Return the replicated servers that write nothing to disk, each with its ``save`` line."""
    servers = []
    for config in deployment.of(REDIS_FILES):
        saves = list(config.root.each("save"))
        appendonly = config.root.last("appendonly")

        has_no_dumps = bool(saves) and not saves[-1].value
        has_no_aof = not is_enabled(appendonly) and is_filled_in(appendonly)
        is_replicated = deployment.of(SENTINEL_FILES) or master_line(config.root)
        if has_no_dumps and has_no_aof and is_replicated:
            servers.append((config, saves[-1]))
    return servers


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
    Only a design can give the Sentinels another version than their servers.
    """
    program = "sentinel" if deployment.release("sentinel") else "redis"
    older = deployment.older(program, "4.0.10")
    for config in deployment.of(SENTINEL_FILES):
        known_slave = config.root.last("sentinel", "known-slave")
        if older:
            release = deployment.release(program)
            assert release is not None
            values = f"version {release.number} < 4.0.10"
            yield Breach(config.root.mark, values, "Redis 4.0.10 or later")
        elif older is None and known_slave:
            values = "known-slave: written before Redis 5, maybe before 4.0.10"
            instead = "Redis 4.0.10 or later; if you already run that, pass --version redis=4.0.10"
            yield Breach(known_slave.mark, values, instead)
