"""The passwords that Redis servers and Sentinels require and send, and who must share one.

A password that the files do not reveal is unknown, and never counts as different.
Trials: ``tests/fidelity/data/advice/README.md``.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from hashlib import sha256
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.models.base.files.addresses import Address, address_of
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.hosts import own_aliases
from sengu.models.base.files.placeholders import is_placeholder
from sengu.models.base.files.shell.expansion import is_known
from sengu.models.redis.config.reader import REDIS_FILES, announced_port, drop_included
from sengu.models.redis.config.start_command import master_line
from sengu.models.sentinel.config.reader import SENTINEL_FILES, MonitoredMaster, monitored_masters

if TYPE_CHECKING:
    from sengu.models.assembly.configs.config import Config
    from sengu.models.assembly.configs.deployment import Deployment

_STAND_IN: Final = re.compile(
    r"[A-Z_]*(?:PASS|PWD|SECRET|AUTH)[A-Z_]*|[*xX.]{3,}|\W?(?i:redacted)\W?"
)
"""Heuristic: a word that a script replaces, or a password that was removed from the file."""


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

    is_variable = is_placeholder(" ".join(line.words[1:])) or is_placeholder(line.value)
    is_unresolved = line.mark.gap or not is_known(line.value)
    if is_variable or is_unresolved or _STAND_IN.fullmatch(line.value):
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
    names = [name for other in root.each("sentinel", "auth-pass") for name in other.words[2:3]]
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
    """

    servers: Sequence[Config]
    masters: Sequence[Config]
    monitored: MonitoredMaster | None = None


def list_groups(deployment: Deployment) -> Iterator[ReplicationGroup]:
    """Yield the groups. A file that is not known to belong to one is a group by itself."""
    files = drop_included(deployment.of(REDIS_FILES))
    if not files or deployment.is_design:
        return
    if not deployment.of(SENTINEL_FILES):
        yield from _list_unmonitored(deployment, files)
        return

    all_monitored = monitored_masters(deployment.inventory)
    is_only_master = len(all_monitored) == 1
    ungrouped = files
    for monitored in all_monitored:
        master = _find_master(deployment, monitored.name, files)
        servers = [
            file
            for file in files
            if file is master or _belongs(deployment, file, monitored, is_only_master)
        ]
        if not servers and len(files) == 1 and not next(own_aliases(files[0])).addresses:
            servers = files  # all servers share this file

        masters = [file for file in servers if file is master or _is_promotable(file)]
        yield ReplicationGroup(servers, masters, monitored)
        ungrouped = [file for file in ungrouped if file not in servers]

    for file in ungrouped:
        yield ReplicationGroup([file], [file])


def _list_unmonitored(
    deployment: Deployment, files: Sequence[Config]
) -> Iterator[ReplicationGroup]:
    """Yield each replica with its master, if only one file can be the master's."""
    masters = [file for file in files if not master_line(file.root)]
    replicaof_lines = [master_line(file.root) for file in files]
    upstreams = {line.words[1:] for line in replicaof_lines if line}
    is_certain = len(masters) == len(upstreams) == 1
    master = _find_master(deployment, "redis", masters) if is_certain else None

    for file in files:
        if file not in masters:
            yield ReplicationGroup([file], [master or file])


def _find_master(deployment: Deployment, store: str, files: Sequence[Config]) -> Config | None:
    group = deployment.inventory.groups.get(("redis", store))
    settings = group.members[0].settings if group else None
    return next((file for file in files if file.root == settings), None)


def _belongs(
    deployment: Deployment, server: Config, monitored: MonitoredMaster, is_only_master: bool
) -> bool:
    """Return whether the Sentinels list a server, or the server that it replicates from."""
    lines = (monitored.monitor, *monitored.replicas)
    listed = [address_of(":".join(line.words[3:5])) for line in lines]

    def compare(address: Address) -> set[bool | None]:
        return {address.is_same_endpoint(other, deployment.machines) for other in listed}

    port = announced_port(server.root)
    hosts = (*next(own_aliases(server)).addresses, *server.hosts)
    if any(True in compare(Address(host, port)) for host in hosts):
        return True

    replicaof = master_line(server.root)
    if replicaof is None:
        return False

    upstream = address_of(":".join(replicaof.words[1:3]))
    matches = compare(upstream)
    return True in matches or (is_only_master and None in matches)


def _is_promotable(server: Config) -> bool:
    priority = server.root.text("replica-priority") or server.root.text("slave-priority")
    return priority != "0"
