"""Settings that prevent every failover, even if there are enough Sentinels for the quorum.

The lint rules report these settings, and a drafted design has no automatic failover if they rule it
out. Source: redis/redis; each check cites the release and the function.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.models.base.files.directives import Directive
from sengu.models.base.files.hosts import is_address, is_local, own_aliases
from sengu.models.base.files.placeholders import is_placeholder
from sengu.models.base.files.values import is_enabled

if TYPE_CHECKING:
    from sengu.models.assembly.configs.config import Config
    from sengu.models.assembly.configs.deployment import Deployment

_FAILOVER_COMMANDS: Final = frozenset(
    ("PING", "INFO", "PUBLISH", "SUBSCRIBE", "MULTI", "SLAVEOF", "CONFIG", "CLIENT", "EXEC")
)
"""The commands that Sentinel needs (7.0.15, ``sentinel.c``, ``sentinelInstanceMapCommand``). It
sends the last five in one transaction, which a single unknown command aborts."""


class Blocker(NamedTuple):
    """A setting that prevents failovers: its file, its line, and the offending values."""

    config: Config
    line: Directive
    values: str


def _is_sentinel(config: Config) -> bool:
    return config.program.block == "sentinel"


def has_password(config: Config) -> bool:
    """Return whether the default user has a password, or may have one in an ACL file."""
    root = config.root
    rules = [word for line in root.each("user", "default") for word in line.words[2:]]
    return bool(
        root.text("requirepass") or root.text("aclfile") or (rules and "nopass" not in rules)
    )


def is_protected(deployment: Deployment, config: Config) -> bool:
    """Return whether protected mode is on, explicitly or by default, and there is no password.

    Protected mode was added in 3.2.0, and is off by default in Sentinel since 5.0.1
    (``initSentinelConfig``).
    """
    if has_password(config) or deployment.older("redis", "3.2"):
        return False
    if mode := config.root.last("protected-mode"):
        return is_enabled(mode)
    return not _is_sentinel(config) or bool(deployment.older("redis", "5.0.1"))


def protected_mode_blockers(deployment: Deployment, configs: Sequence[Config]) -> Iterator[Blocker]:
    """Yield the processes that refuse other hosts (``networking.c``, ``clientAcceptHandler``).

    Up to 6.2, a ``bind`` line lifts the protection. A server's default is not checked, because
    container images and charts change it.
    """
    for config in configs:
        mode, bind = config.root.last("protected-mode"), config.root.last("bind")
        is_bound = bind is not None and deployment.older("redis", "7") is not False
        is_checked = mode is not None or (_is_sentinel(config) and not config.instance)
        if is_checked and not is_bound and is_protected(deployment, config):
            values = f"protected-mode yes{'' if mode else ' (default)'}, and no password"
            yield Blocker(config, mode or config.root, values)


def local_binds(configs: Sequence[Config], masters: Sequence[str]) -> Iterator[Blocker]:
    """Yield the processes that listen only on loopback, although a master is elsewhere."""
    for config in configs if not all(map(is_local, masters)) else ():
        bind = config.root.last("bind")
        if bind and bind.value and all(is_local(word.lstrip("-")) for word in bind.words[1:]):
            yield Blocker(config, bind, " ".join(bind.words))


def shared_ids(deployment: Deployment, sentinels: Sequence[Config]) -> Iterator[Blocker]:
    """Yield the Sentinels that share their ID with a Sentinel on another host.

    A Sentinel ignores hello messages that carry its own ID (7.0.15,
    ``sentinelReceiveHelloMessages``), so these never discover each other.
    """
    owners: dict[str, dict[str, Config]] = {}
    for config in sentinels:
        myid = config.root.last("sentinel", "myid")
        names = config.hosts or deployment.host_in(config.name)
        host = names[0] if names else deployment.machines.find(next(own_aliases(config)))
        if myid and host and not is_placeholder(myid.value + host):
            owners.setdefault(myid.value, {})[host] = config
    for configs in (configs for configs in owners.values() if len(configs) > 1):
        for config in configs.values():
            line = config.root.last("sentinel", "myid") or config.root
            yield Blocker(config, line, f"the same sentinel myid on {', '.join(configs)}")


def unresolved_masters(sentinels: Sequence[Config]) -> Iterator[Blocker]:
    """Yield the Sentinels that monitor a host name without ``resolve-hostnames yes``."""
    for config in sentinels:
        option = config.root.last("sentinel", "resolve-hostnames")
        if config.pod_set or (option and option.value.lower() != "no"):
            continue
        for line in config.root.each("sentinel", "monitor"):
            host = "".join(line.words[3:4])
            if host and not (is_address(host) or is_placeholder(host) or host.isupper()):
                yield Blocker(config, line, f"monitor {host}, and no resolve-hostnames yes")


def refused_hostnames(deployment: Deployment, sentinels: Sequence[Config]) -> Iterator[Blocker]:
    """Yield the Sentinels that do not start because their master is given as a host name.

    Since 6.2.0, ``createSentinelAddr`` accepts only addresses by default; older releases resolve
    the name once. A file that has the option is from 6.2 or later.
    """
    is_new = deployment.older("redis", "6.2") is False
    for blocker in unresolved_masters(sentinels):
        if is_new or blocker.config.root.last("sentinel", "resolve-hostnames"):
            yield blocker


def renamed_commands(servers: Sequence[Config], sentinels: Sequence[Config]) -> Iterator[Blocker]:
    """Yield the servers that rename a failover command while Sentinel uses the old name."""
    lines = (
        line for config in sentinels for line in config.root.each("sentinel", "rename-command")
    )
    mapped = {word.upper() for line in lines for word in line.words[3:4]}
    for config in servers if sentinels else ():
        for line in config.root.each("rename-command"):
            command = "".join(line.words[1:2]).upper()
            if command in _FAILOVER_COMMANDS - mapped and line.value.upper() != command:
                yield Blocker(config, line, f"rename-command {command}")


def find_blockers(
    deployment: Deployment, servers: Sequence[Config], sentinels: Sequence[Config]
) -> list[Blocker]:
    """Return the blockers in the files of a master's servers and Sentinels."""
    return [
        *protected_mode_blockers(deployment, [*sentinels, *servers]),
        *shared_ids(deployment, sentinels),
        *refused_hostnames(deployment, sentinels),
        *renamed_commands(servers, sentinels),
    ]


def harmless_access_lines(deployment: Deployment, config: Config) -> Iterator[Directive]:
    """Yield the access options that do not interfere with a failover."""
    is_bound = config.root.last("bind") and deployment.older("redis", "7")
    if has_password(config) or is_bound:
        yield from config.root.each("protected-mode")
    for line in config.root.each("user"):
        rules = line.words[2:]
        if "on" in rules and "+@all" in rules and not any(rule[:1] == "-" for rule in rules):
            yield line
