"""The passwords that Redis servers and Sentinels require and send, and who must share one.

A password that the files do not reveal is unknown, and never counts as different.
Trials: ``tests/fidelity/data/advice/README.md``.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from hashlib import sha256
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.findings import OTHER_GROUP
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.base.values import is_enabled
from sengu.experiments.config_files.programs.redis.reader import (
    REDIS_FILES,
    drop_included,
    is_promotable,
)
from sengu.experiments.config_files.programs.redis.start_command import master_line
from sengu.experiments.config_files.programs.sentinel.reader import (
    MonitoredMaster,
    monitored_masters,
)

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.deployment import Deployment

_STAND_IN: Final = re.compile(
    r"[A-Z_]*(?:PASS|PWD|SECRET|AUTH)[A-Z_]*|[*xX.]{3,}|\W?(?i:redacted)\W?"
)
"""Heuristic: a word that a script replaces, or a password that was removed from the file."""

_VARIABLE: Final = re.compile(r"\$[A-Z_]{2}")
"""Heuristic: a variable in the middle of a password."""


@dataclass(frozen=True)
class Password:
    """A password and its line. ``text`` is empty if there is none, and None if it is unknown."""

    text: str | None = field(repr=False)
    line: Directive | None = field(default=None, repr=False)

    @property
    def is_absent(self) -> bool:
        """Whether there is certainly no password."""
        return self.text == ""

    @property
    def is_set(self) -> bool:
        """Whether a line sets a password, if only to a variable."""
        return self.line is not None and not self.is_absent

    def differs_from(self, other: Password) -> bool:
        """Return whether both are known, and different."""
        return None not in (self.text, other.text) and self.text != other.text

    def rejects(self, sent: Password) -> bool:
        """Return whether this password is required, and the one sent is missing or wrong."""
        return self.is_set and (sent.is_absent or self.differs_from(sent))


_UNKNOWN: Final = Password(None)


def _read_password(config: Config, line: Directive | None) -> Password:
    if line is None:
        # `find` itself tries the conditional lines of a template.
        is_complete = replace(config, perhaps=None).is_complete
        is_hidden = config.instance is not None and config.instance.has_password_variables
        return Password("") if is_complete and not is_hidden else _UNKNOWN

    is_certain = config.is_certain(line)
    if not is_certain and not line.value:
        return _UNKNOWN

    is_variable = is_placeholder(" ".join(line.words[1:])) or _VARIABLE.search(line.value)
    # Compose, a shell and an entrypoint each expand or remove these characters in their own way.
    may_be_expanded = config.instance is not None and re.search("[$`\"']", line.value)
    if not is_certain or is_variable or may_be_expanded or _STAND_IN.fullmatch(line.value):
        return Password(None, line)
    return Password(line.value, line)


def read_required(config: Config) -> Password:
    """Return the password of a process's default user; unknown if an ACL may give it another."""
    password = _read_password(config, config.root.last("requirepass"))
    if password.is_absent and (config.perhaps or config.pod_set):
        return _UNKNOWN

    user = config.root.last("user", "default")
    has_acl_password = user is not None and not _is_repeated(password, user)
    if config.root.text("aclfile") or has_acl_password:
        return Password(None, password.line if password.is_set else None)
    return password


def _is_repeated(password: Password, user: Directive) -> bool:
    """Return whether a ``user`` line only repeats ``requirepass``, as after CONFIG REWRITE."""
    rules = {word for word in user.words if word == "nopass" or word.startswith(("#", ">"))}
    if not password.text:
        return rules == {"nopass"}

    digest = sha256(password.text.encode(errors="replace")).hexdigest()
    return rules <= {f">{password.text}", f"#{digest}"}


def read_masterauth(server: Config) -> Password:
    """Return what a server sends to its master's default user. Valkey calls it ``primaryauth``."""
    root = server.root
    user = root.text("masteruser") or root.text("primaryuser")
    if user not in ("", "default"):
        return _UNKNOWN
    return _read_password(server, root.last("primaryauth") or root.last("masterauth"))


def read_auth_pass(sentinel: Config, master: str) -> Password:
    """Return what a Sentinel sends to the default user of a master's servers."""
    root = sentinel.root
    line = root.last("sentinel", "auth-pass", master)
    user = root.last("sentinel", "auth-user", master)
    if line and user and user.value != "default":
        return _UNKNOWN

    # A line about another name may be this master's, if either name is a placeholder.
    names = [*other.words[2:3] for other in root.each("sentinel", "auth-pass")]
    if line is None and names and any(map(is_placeholder, (master, *names))):
        return _UNKNOWN
    return _read_password(sentinel, line)


def read_sentinel_pass(sentinel: Config) -> Password:
    """Return what a Sentinel sends to its peers: ``sentinel-pass``, or else its own password."""
    if sentinel.root.last("sentinel", "sentinel-user"):
        return _UNKNOWN
    if line := sentinel.root.last("sentinel", "sentinel-pass"):
        return _read_password(sentinel, line)
    return read_required(sentinel)


class ReplicationGroup(NamedTuple):
    """The files of a master and its replicas.

    Attributes:
        servers: all of them.
        masters: those that are the master, or that Sentinel may promote.
        monitored: the master as its Sentinels know it; None if it has none.
        doubt: why they may not replicate from each other; empty if the files show that they do.
    """

    servers: Sequence[Config]
    masters: Sequence[Config]
    monitored: MonitoredMaster | None = None
    doubt: str = ""


def list_groups(deployment: Deployment) -> Iterator[ReplicationGroup]:
    """Yield the groups. A server that may belong to one is compared with it under a doubt."""
    if not deployment.of(REDIS_FILES) or deployment.is_design:
        return

    yield from _list_cluster_nodes(deployment)
    if deployment.redis_membership.monitored:
        yield from _list_monitored(deployment)
    else:
        yield from _list_unmonitored(deployment)


def _list_monitored(deployment: Deployment) -> Iterator[ReplicationGroup]:
    for monitored in monitored_masters(deployment.inventory):
        members = deployment.redis_membership.monitored.get(monitored.monitor.words[2])
        if members is None:
            continue

        masters = [file for file in members.certain if _may_be_master(file)]
        yield ReplicationGroup(members.certain, masters, monitored)

        for file in filter(_may_be_master, members.possible):
            yield ReplicationGroup([file], [file, *masters[:1]], monitored, doubt=OTHER_GROUP)


def _may_be_master(server: Config) -> bool:
    return is_promotable(server) or not master_line(server.root)


def _list_unmonitored(deployment: Deployment) -> Iterator[ReplicationGroup]:
    """Yield each replica with its master. If that has no file, the replica's stands in for it."""
    for file in drop_included(deployment.of(REDIS_FILES)):
        if master := deployment.redis_membership.find_master_file(file):
            yield ReplicationGroup([file], [master])
        elif master_line(file.root):
            yield ReplicationGroup([file], [file], doubt="its master has another requirepass")


def _list_cluster_nodes(deployment: Deployment) -> Iterator[ReplicationGroup]:
    """Yield each node of a Redis Cluster with replicas; any node may become one."""
    files = deployment.of(REDIS_FILES)
    nodes = [file for file in files if is_enabled(file.root.last("cluster-enabled"))]
    clusters = deployment.inventory.groups_of("redis-cluster")
    has_replicas = any(len(cluster.members) > len(cluster.voters) for cluster in clusters)
    if clusters and not has_replicas:
        return

    # Without a list of nodes or a create command, the replicas are a guess.
    has_topology = any(config.program.block == "redis-cluster" for config in deployment.configs)
    doubt = "" if has_replicas and has_topology else "the cluster has no replicas"
    for file in nodes:
        yield ReplicationGroup([file], [file], doubt=doubt)
