"""Redis and its Sentinels: who may promote a replica, and which writes are lost when it happens."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.models.base.files.directives import Directive
from sengu.models.base.files.findings import Breach, rule
from sengu.models.base.files.hosts import is_local
from sengu.models.base.files.placeholders import is_filled_in
from sengu.models.base.files.values import number, on
from sengu.models.redis.config import REDIS_FILES, master_line, min_replicas_line
from sengu.models.sentinel.config import SENTINEL_FILES
from sengu.models.sentinel.write_quorum import Topology, smallest_topology

if TYPE_CHECKING:
    from sengu.models.assembly.configs.config import Config
    from sengu.models.assembly.configs.deployment import Deployment

_DOCS: Final = "https://github.com/redis/redis-doc/blob/master/docs/management"


@rule(
    "error",
    "No failover once one host is lost",
    happens="The Sentinels that are left are too few to agree, or no majority. If the master fails "
    "with that host, or after it, nobody promotes a replica, and writes fail until "
    "somebody comes.",
    source=f"{_DOCS}/sentinel.md#fundamental-things-to-know-about-sentinel-before-deploying",
)
def too_few_sentinels_left(deployment: Deployment) -> Iterator[Breach]:
    """The Sentinels without those of the fullest host are fewer than quorum or majority."""
    for group, mark in deployment.inventory.quorums("sentinel"):
        count, quorum = len(group.voters), number(group.line, 1)
        host, there = Counter(group.voters).most_common(1)[0]
        needed = max(quorum, group.majority)
        if count - there < needed:
            word = "quorum" if quorum > group.majority else "majority"
            values = f"{count} known - {there} on {host} = {count - there} < {word} {needed}"
            name, setting = group.title.rpartition(" ")[2], f"quorum {group.majority}"
            instead = (
                f"{setting}; in running Sentinels: sentinel set {name} {setting}, at each"
                if there == 1 and count > 2
                else "a Sentinel on each of 3 hosts"
            )
            yield Breach(mark, f"{name}: {values}", instead)


@rule(
    "error",
    "Sentinel tells everybody that the master is at their own host",
    happens="Other hosts take 127.0.0.1 for themselves: neither clients nor other Sentinels find "
    "the master there. The Sentinels that know it are on its host, and are lost with it.",
    source=f"{_DOCS}/sentinel.md#obtaining-the-address-of-the-current-master",
)
def master_at_localhost(deployment: Deployment) -> Iterator[Breach]:
    """``sentinel monitor`` names 127.0.0.1."""
    for config in deployment.of(SENTINEL_FILES):
        for line in config.root.each("sentinel", "monitor"):
            if len(line.words) > 3 and is_local(line.words[3]):
                values = f"{line.words[2]} at {line.words[3]}"
                yield Breach(line.mark, values, "the address by which other hosts reach the master")


@rule(
    "warning",
    "A master that is cut off goes on taking writes",
    happens="The others promote a replica. Clients beside the old master still write to it, and "
    "all that it has acknowledged since the cut is lost when the network is back.",
    source=f"{_DOCS}/sentinel.md#example-2-basic-setup-with-three-boxes",
)
def cut_off_master_takes_writes(deployment: Deployment) -> Iterator[Breach]:
    """Find masters that accept writes with only the replicas that are cut off with them."""
    for config in deployment.of(REDIS_FILES) if deployment.of(SENTINEL_FILES) else ():
        topology = smallest_topology(deployment.inventory)
        word = "slaves" if _says_slave(deployment, config) else "replicas"
        for name, default, least in (("to-write", 0, topology.safe_value), ("max-lag", 10, 1)):
            line = min_replicas_line(config.root, name)
            if not is_filled_in(line):
                break
            if (value := number(line, default)) < least:
                values = f"{line.words[0]} {value}" if line else f"min-{word}-{name} 0 (default)"
                if least > 1:
                    site, count = topology.servers[0], topology.stranded_replicas
                    values += f"; replicas at {site}, with the master: {count}"
                yield Breach((line or config.root).mark, values, _write_quorum(topology, word))
                break


def _write_quorum(topology: Topology, word: str) -> str:
    """Return the advice on ``min-replicas-to-write``, with its cost in redundancy."""
    value = topology.safe_value
    options = f"min-{word}-to-write {value} and min-{word}-max-lag 10"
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
    for config in deployment.of(REDIS_FILES) if count else ():
        line = min_replicas_line(config.root)
        if line is not None and number(line, 0) >= count:
            values = f"{line.words[0]} {line.value}, {count} replica{'s' if count > 1 else ''}"
            instead = f"{line.words[0]} {count - 1}{topology.describe_cost(count - 1)}"
            if count <= topology.safe_value:  # a lower value would let a replaced master write
                instead = "another replica at another site" if count > 1 else "a second replica"
            yield Breach(line.mark, values, instead)


def _says_slave(deployment: Deployment, config: Config) -> bool:
    """Whether this Redis knows only the old words; Redis 5 brought the new ones."""
    older = deployment.older("redis", "5")
    if older is None:
        names = [line.words[0] for line in config.root.inside if line.words]
        older = any("slave" in name for name in names) and not any("replica" in n for n in names)
    return older


@rule(
    "error",
    "Sentinel may promote no replica",
    happens="It passes over replicas of priority 0. If the master fails, writes fail until it is "
    "back.",
    source="https://github.com/redis/redis/blob/7.0/redis.conf",
)
def no_replica_to_promote(deployment: Deployment) -> Iterator[Breach]:
    """``replica-priority 0`` in the files of all replicas."""
    files = [config for config in deployment.of(REDIS_FILES) if master_line(config.root)]
    kept = [
        line
        for config in files
        if (line := config.root.last("replica-priority") or config.root.last("slave-priority"))
        and line.value == "0"
    ]
    if (
        deployment.of(SENTINEL_FILES)
        and kept
        and len(kept) >= max(len(files), smallest_topology(deployment.inventory).replicas)
    ):
        for line in kept:
            yield Breach(line.mark, f"{line.words[0]} 0 on each replica", f"{line.words[0]} 100")


@rule(
    "error",
    "A restart empties the master, and then its replicas",
    happens="The server comes back without data before a Sentinel notices. The replicas copy that: "
    "everything is lost, on all hosts.",
    source=f"{_DOCS}/replication.md#safety-of-replication-when-master-has-persistence-turned-off",
)
def restart_loses_everything(deployment: Deployment) -> Iterator[Breach]:
    """Nothing is written to disk, there are replicas, and something starts the server again."""
    unit = deployment.unit_of("redis-server")
    restart = unit.at("service", "restart") if unit else None
    if unit and (restart is None or restart.value == "no" or not is_filled_in(restart)):
        return
    for saves in emptied_by_restart(deployment):
        why = f"Restart={restart.value}" if restart else "started again by systemd or by hand"
        values = f'save "", appendonly no, {why}'
        yield Breach(saves.mark, values, _WRITES)


_WRITES: Final = (
    "appendonly yes, but first in the running server: config set appendonly yes. A restart "
    "with the new line alone empties it; or Restart=no in its systemd unit"
)
"""A server that starts with ``appendonly yes`` reads that file alone, which is not there yet."""


def emptied_by_restart(deployment: Deployment) -> list[Directive]:
    """The lines that keep a Redis with replicas from writing anything to disk."""
    found = []
    for config in deployment.of(REDIS_FILES):
        saves = [*config.root.each("save")]
        replicated = deployment.of(SENTINEL_FILES) or master_line(config.root)
        appends = config.root.last("appendonly")
        off = bool(saves) and not saves[-1].value and not on(appends) and is_filled_in(appends)
        if off and replicated:
            found.append(saves[-1])
    return found


@rule(
    "warning",
    "Some failovers never come: this Sentinel is older than 4.0.10",
    happens="If a host falls silent just when INFO is due, the Sentinel sends no further PING and "
    "does not notice that the master is gone.",
    source="https://github.com/redis/redis/issues/2819",
)
def sentinel_forgets_to_ping(deployment: Deployment) -> Iterator[Breach]:
    """The user says so, or the file has words that Redis 5 no longer writes."""
    older = deployment.older("redis", "4.0.10")
    for config in deployment.of(SENTINEL_FILES):
        old_words = config.root.last("sentinel", "known-slave")
        if older:
            release = deployment.release("redis")
            assert release is not None
            values = f"version {release.number} < 4.0.10"
            yield Breach(config.root.mark, values, "Redis 4.0.10 or later")
        elif older is None and old_words:
            values = "known-slave: written before Redis 5, maybe before 4.0.10"
            yield Breach(
                old_words.mark, values, "Redis 4.0.10 or later; if it is: --version redis=4.0.10"
            )
