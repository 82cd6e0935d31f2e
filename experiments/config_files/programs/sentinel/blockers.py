"""Settings that prevent every failover, even if there are enough Sentinels for the quorum.

The lint rules report these settings, and a drafted design has no automatic failover if they rule it
out. Source: redis/redis; each check cites the release and the function.
"""

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.findings import UNREAD_SETTING
from sengu.experiments.config_files.base.hosts import is_address, is_local, own_aliases
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.base.values import is_enabled

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.deployment import Deployment

_FAILOVER_COMMANDS: Final = frozenset(
    ("PING", "INFO", "PUBLISH", "SUBSCRIBE", "MULTI", "SLAVEOF", "CONFIG", "CLIENT", "EXEC")
)
"""The commands that Sentinel needs (7.0.15, ``sentinel.c``, ``sentinelInstanceMapCommand``). It
sends the last five in one transaction, which a single unknown command aborts."""


class FailoverBlocker(NamedTuple):
    """A setting that prevents failovers: its file, its line, and the offending values.

    ``unless`` says why the setting may be harmless; it is empty if the files prove the harm.
    """

    config: Config
    line: Directive
    values: str
    unless: str = ""


def _is_sentinel(config: Config) -> bool:
    return config.program.block == "sentinel"


def _find_doubt(deployment: Deployment, config: Config, line: Directive | None) -> str:
    return deployment.redis_membership.find_doubt(config) or config.find_doubt(line)


def has_password(config: Config) -> bool:
    """Return whether the default user has a password, or may have one in an ACL file."""
    root = config.root
    if root.text("requirepass") or root.text("aclfile"):
        return True

    rules = [*line.words[2:] for line in root.each("user", "default")]
    return bool(rules) and "nopass" not in rules


def is_protected(deployment: Deployment, config: Config) -> bool:
    """Return whether protected mode is on, explicitly or by default, and there is no password.

    Protected mode was added in 3.2.0, and is off by default in Sentinel since 5.0.1
    (``initSentinelConfig``).
    """
    if has_password(config) or deployment.older("redis", "3.2"):
        return False
    if mode := config.root.last("protected-mode"):
        return is_enabled(mode)
    if _is_sentinel(config):
        return bool(deployment.older("redis", "5.0.1"))
    return True


def protected_mode_blockers(
    deployment: Deployment, configs: Sequence[Config]
) -> Iterator[FailoverBlocker]:
    """Yield the processes that refuse other hosts (``networking.c``, ``clientAcceptHandler``).

    Up to 6.2, a ``bind`` line lifts the protection. A server's default is not checked, because
    container images and charts change it.
    """
    for config in configs:
        mode = config.root.last("protected-mode")
        bind = config.root.last("bind")
        is_bound = bind is not None and deployment.older("redis", "7") is not False
        is_checked = mode is not None or (_is_sentinel(config) and not config.instance)
        if not is_checked or is_bound or not is_protected(deployment, config):
            continue

        setting = "protected-mode yes" if mode else "protected-mode yes (default)"
        doubt = _find_doubt(deployment, config, mode) or config.find_doubt(None)
        if config.instance and config.instance.has_password_variables:
            doubt = UNREAD_SETTING
        yield FailoverBlocker(config, mode or config.root, f"{setting}, and no password", doubt)


def local_binds(
    deployment: Deployment, configs: Sequence[Config], masters: Sequence[str]
) -> Iterator[FailoverBlocker]:
    """Yield the processes that listen only on loopback, although a master is elsewhere."""
    if all(is_local(master) for master in masters):
        return

    for config in configs:
        bind = config.root.last("bind")
        if not bind or not bind.value:
            continue
        if all(is_local(address.lstrip("-")) for address in bind.words[1:]):
            yield FailoverBlocker(
                config, bind, " ".join(bind.words), _find_doubt(deployment, config, bind)
            )


def shared_ids(deployment: Deployment, sentinels: Sequence[Config]) -> Iterator[FailoverBlocker]:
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

    for files_by_host in owners.values():
        if len(files_by_host) < 2:
            continue
        hosts = ", ".join(files_by_host)
        for config in files_by_host.values():
            line = config.root.last("sentinel", "myid") or config.root
            yield FailoverBlocker(config, line, f"the same sentinel myid on {hosts}")


def may_resolve_names(sentinel: Config) -> bool:
    """Return whether a Sentinel has ``resolve-hostnames yes``, or may have it."""
    option = sentinel.root.last("sentinel", "resolve-hostnames")
    return bool(sentinel.pod_set) or (option is not None and option.value.lower() != "no")


def accepts_only_addresses(deployment: Deployment, sentinel: Config) -> bool | None:
    """Return whether a Sentinel refuses host names by default; None if its version is unknown.

    Since 6.2.0, ``createSentinelAddr`` accepts only addresses by default; older releases resolve
    a name once. A file that has the option is from 6.2 or later.
    """
    if sentinel.root.last("sentinel", "resolve-hostnames"):
        return True
    if deployment.older("redis", "6.2", sentinel):  # its own image may be older
        return False

    is_older = deployment.older("redis", "6.2")
    return None if is_older is None else not is_older


def unresolved_masters(sentinels: Sequence[Config]) -> Iterator[FailoverBlocker]:
    """Yield the Sentinels that monitor a host name without ``resolve-hostnames yes``."""
    for config in sentinels:
        if may_resolve_names(config):
            continue

        option = config.root.last("sentinel", "resolve-hostnames")
        for line in config.root.each("sentinel", "monitor"):
            host = "".join(line.words[3:4])
            is_variable = is_placeholder(host) or host.isupper()
            if host and not is_address(host) and not is_variable:
                doubt = config.find_doubt(option) or find_host_doubt(config, line)
                yield FailoverBlocker(
                    config, line, f"monitor {host}, and no resolve-hostnames yes", doubt
                )


def find_host_doubt(sentinel: Config, monitor: Directive) -> str:
    """Return why the host in ``sentinel monitor`` may be another; empty if it is certain."""
    return sentinel.find_doubt(Directive(("monitor", *monitor.words[3:4]), monitor.mark))


def refused_hostnames(
    deployment: Deployment, sentinels: Sequence[Config]
) -> Iterator[FailoverBlocker]:
    """Yield the Sentinels that do not start because their master is given as a host name."""
    for blocker in unresolved_masters(sentinels):
        if accepts_only_addresses(deployment, blocker.config):
            yield blocker


def renamed_commands(
    deployment: Deployment, servers: Sequence[Config], sentinels: Sequence[Config]
) -> Iterator[FailoverBlocker]:
    """Yield the servers that rename a failover command while Sentinel uses the old name."""
    if not sentinels:
        return

    mapped: set[str] = set()
    for config in sentinels:
        for line in config.root.each("sentinel", "rename-command"):
            mapped.update(word.upper() for word in line.words[3:4])
    unmapped = _FAILOVER_COMMANDS - mapped
    may_be_mapped = any(config.has_unread_settings for config in sentinels)

    for config in servers:
        for line in config.root.each("rename-command"):
            command = "".join(line.words[1:2]).upper()
            if command in unmapped and line.value.upper() != command:
                doubt = deployment.redis_membership.find_doubt(config)
                if may_be_mapped and line.value:
                    doubt = "an unread file of Sentinel has the new name"
                yield FailoverBlocker(config, line, f"rename-command {command}", doubt)


def find_blockers(
    deployment: Deployment, servers: Sequence[Config], sentinels: Sequence[Config]
) -> list[FailoverBlocker]:
    """Return the proven blockers in the files of a master's servers and Sentinels."""
    blockers = [
        *protected_mode_blockers(deployment, [*sentinels, *servers]),
        *shared_ids(deployment, sentinels),
        *refused_hostnames(deployment, sentinels),
        *renamed_commands(deployment, servers, sentinels),
    ]
    return [blocker for blocker in blockers if not blocker.unless and not blocker.line.mark.gap]


def harmless_access_lines(deployment: Deployment, config: Config) -> Iterator[Directive]:
    """Yield the access options that do not interfere with a failover."""
    is_bound = config.root.last("bind") and deployment.older("redis", "7")
    if has_password(config) or is_bound:
        yield from config.root.each("protected-mode")

    for line in config.root.each("user"):
        rules = line.words[2:]
        denies_commands = any(rule.startswith("-") for rule in rules)
        if "on" in rules and "+@all" in rules and not denies_commands:
            yield line
