"""Lint rules for the passwords of a master, its replicas and its Sentinels. None prints one."""

from collections.abc import Iterator
from itertools import permutations
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.findings import Breach, rule
from sengu.experiments.config_files.programs.redis.reader import drop_included
from sengu.experiments.config_files.programs.redis.start_command import master_line
from sengu.experiments.config_files.programs.sentinel.passwords import (
    ReplicationGroup,
    list_groups,
    read_auth_pass,
    read_masterauth,
    read_required,
    read_sentinel_pass,
)
from sengu.experiments.config_files.programs.sentinel.reader import (
    SENTINEL_FILES,
    monitored_masters,
)
from sengu.experiments.spec.errors import Mark

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.deployment import Deployment

_SOURCE: Final = (
    "https://github.com/redis/redis-doc/blob/master/docs/management/sentinel.md"
    "#configuring-sentinel-instances-with-authentication"
)
_ONE_PASSWORD: Final = (
    "the same password in requirepass and masterauth on every server, and in any sentinel auth-pass"
)


@rule(
    "error",
    "A Redis master rejects logins, now or after a failover",
    happens="A login fails if its password is missing or wrong, or if the master requires none. "
    "A replica that cannot log in falls behind, does not count for min-replicas-to-write, and is "
    "missing at the next failover.",
    source=_SOURCE,
    effect="blocks failover",
)
def master_cannot_log_in(deployment: Deployment) -> Iterator[Breach]:
    """Compare ``masterauth`` and ``requirepass`` in every role that a failover gives."""
    for group in list_groups(deployment):
        for mark, values in _list_problems(deployment, group):
            yield Breach(mark, values, _ONE_PASSWORD, unless=group.doubt)


def _list_problems(deployment: Deployment, group: ReplicationGroup) -> Iterator[tuple[Mark, str]]:
    """Yield the first difference between the masters, or else each server's first failed login."""
    # No masterauth is right for servers whose own passwords differ.
    difference = next(_compare_masters(deployment, group), None)
    if difference:
        yield difference
        return

    for server in group.servers:
        failure = next(_list_failed_logins(deployment, server, group), None)
        if failure:
            yield failure


def _compare_masters(deployment: Deployment, group: ReplicationGroup) -> Iterator[tuple[Mark, str]]:
    """Yield the position and values of each ``requirepass`` that another possible master lacks."""
    passwords = [(_name(deployment, master), read_required(master)) for master in group.masters]
    for (name, password), (other_name, other) in permutations(passwords, 2):
        if password.line is None or not password.rejects(other):
            continue
        if other.is_absent:
            yield password.line.mark, f"{name} has requirepass, but {other_name} has none"
        else:
            yield password.line.mark, f"requirepass differs between {name} and {other_name}"


def _list_failed_logins(
    deployment: Deployment, server: Config, group: ReplicationGroup
) -> Iterator[tuple[Mark, str]]:
    """Yield the position and values for each master that would reject a server as its replica.

    The server's own ``requirepass`` comes first, and stands for the servers that have no file.
    """
    sent = read_masterauth(server)
    for master in sorted(group.masters, key=lambda master: master is not server):
        required = read_required(master)
        is_own = master is server
        if is_own:
            option = "requirepass"
            nearest = required.line
        else:
            option = f"requirepass of {_name(deployment, master)}"
            nearest = master_line(server.root)
        mark = (sent.line or nearest or server.root).mark

        if required.is_set and sent.is_absent:
            yield mark, f"{option}, and no masterauth"
        elif required.rejects(sent):
            yield mark, f"{option} and masterauth differ"
        elif required.is_absent and sent.text and not is_own:
            yield mark, "masterauth, but a possible master has no requirepass"


def _name(deployment: Deployment, config: Config) -> str:
    return config.hosts[0] if config.hosts else deployment.inventory.label(config.name)


@rule(
    "error",
    "Sentinel cannot authenticate with Redis",
    happens="Redis rejects the PING, so Sentinel considers a healthy server down. It discovers no "
    "replica through that server, and never promotes it.",
    source=_SOURCE,
    effect="blocks failover",
)
def sentinel_cannot_log_in(deployment: Deployment) -> Iterator[Breach]:
    """Find a missing or wrong ``sentinel auth-pass``. One that no server needs is harmless."""
    for _, masters, monitored, doubt in list_groups(deployment):
        if monitored is None:
            continue

        name = monitored.monitor.words[2]
        passwords = [read_required(master) for master in masters]
        instead = f"sentinel auth-pass {name}, with the password of Redis"

        for sentinel in drop_included(monitored.files):
            monitor = sentinel.root.last("sentinel", "monitor", name)
            sent = read_auth_pass(sentinel, name)
            is_rejected = any(password.rejects(sent) for password in passwords)
            if monitor is None or not is_rejected:
                continue

            if sent.is_absent:
                values = f"{name}: requirepass, and no auth-pass"
            else:
                values = f"{name}: requirepass and auth-pass differ"
            line = sent.line or monitor
            yield Breach(line.mark, values, instead, unless=doubt)


@rule(
    "error",
    "Sentinels cannot authenticate with each other",
    happens="A Sentinel logs in to its peers with sentinel-pass, or else with its own requirepass. "
    "A peer that rejects it gives it no vote, so a failover may lack its quorum.",
    source=_SOURCE,
    effect="blocks failover",
)
def sentinel_passwords_differ(deployment: Deployment) -> Iterator[Breach]:
    """Find a Sentinel whose ``requirepass`` another Sentinel of the same master does not send."""
    if not any(file.root.last("requirepass") for file in deployment.of(SENTINEL_FILES)):
        return

    for monitored in monitored_masters(deployment.inventory):
        for sentinel, peer in permutations(drop_included(monitored.files), 2):
            required = read_required(sentinel)
            if required.line and required.rejects(read_sentinel_pass(peer)):
                values = f"requirepass, which {_name(deployment, peer)} does not send"
                instead = "the same password in requirepass and any sentinel-pass of every Sentinel"
                yield Breach(required.line.mark, values, instead)
                break
