"""Check the address in ``sentinel monitor``: it may be a replica's, or vanish with its server.

The model has neither case, so the rules report them, and a draft marks them as decisive guesses.
"""

import re
from collections.abc import Iterator
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.hosts import announced_line, is_address, own_aliases
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.base.values import is_enabled
from sengu.experiments.config_files.programs.redis.reader import REDIS_FILES, announced_port
from sengu.experiments.config_files.programs.redis.start_command import master_line

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.deployment import Deployment
    from sengu.experiments.config_files.assembly.inventory import Inventory

_NEEDS_NAME_TO_VOTE: Final = re.compile(r"6\.2\.[0-6]")
"""The releases that cannot match ``is-master-down-by-addr`` to a name that does not resolve.

Source: ``getSentinelRedisInstanceByAddrAndRunID`` in ``sentinel.c`` of 6.2.6 and 6.2.7.
"""

_NEEDS_NAME_TO_COMPARE: Final = re.compile(r"6\.2\.[0-7]|7\.0\.[0-5]")
"""The releases that take a replica for misconfigured if its master's name does not resolve.

They reconfigure it, which can abort the failover (redis issue 11241). Source:
``sentinelAddrEqualsHostname`` in ``sentinel.c`` of 6.2.7, 6.2.8, 7.0.5 and 7.0.6.
"""

_POD_NAME: Final = re.compile(r"[\w-]+-\d+\.[\w-]+\.[\w-]+\.svc(?:\..*)?")
"""The DNS name of a StatefulSet's pod: pod, Service and namespace."""


class VanishingName(NamedTuple):
    """The name of a container or pod, and the line that makes a Sentinel depend on it.

    ``failing_release`` is the Sentinel's version if that cannot fail over without the name, and
    ``aborting_release`` if it may abort a failover.
    """

    name: str
    line: Directive
    failing_release: str = ""
    aborting_release: str = ""


def find_vanishing_name(inventory: Inventory, sentinel: Config) -> VanishingName | None:
    """Return a server's name that this Sentinel looks up, preferably the master's."""
    resolves = sentinel.root.last("sentinel", "resolve-hostnames")
    if resolves is None or not is_enabled(resolves):
        return None

    version = _stated_version(inventory.deployment, sentinel)
    lacks_option = re.match(r"[2-5]\b|6\.0\b", version)
    if lacks_option:
        return None

    announces = sentinel.root.last("sentinel", "announce-hostnames")
    for monitor in sentinel.root.each("sentinel", "monitor"):
        name = "".join(monitor.words[3:4])
        if not is_vanishing(inventory, sentinel, name):
            continue
        if announces and is_enabled(announces) and _NEEDS_NAME_TO_VOTE.fullmatch(version):
            return VanishingName(name, announces, failing_release=version)
        if _NEEDS_NAME_TO_COMPARE.fullmatch(version):
            return VanishingName(name, monitor, aborting_release=version)
        return VanishingName(name, monitor)

    for name in _list_replica_names(inventory.deployment, sentinel):
        if is_vanishing(inventory, sentinel, name):
            return VanishingName(name, resolves)
    return None


def _list_replica_names(deployment: Deployment, sentinel: Config) -> Iterator[str]:
    for line in sentinel.root.each("sentinel", "known-replica"):
        yield from line.words[3:4]
    for server in deployment.of(REDIS_FILES):
        if announced := announced_line(server):
            yield announced.value


def is_vanishing(inventory: Inventory, sentinel: Config, name: str) -> bool:
    """Return whether a name is a container's or a pod's, and not in the Sentinel's hosts file."""
    is_in_hosts_file = sentinel.instance is not None and name in sentinel.instance.extra_hosts
    if is_address(name) or is_in_hosts_file:
        return False

    if instance := inventory.instances.get(name):
        return instance.is_container
    return name in inventory.pods or _POD_NAME.fullmatch(name) is not None


def _stated_version(deployment: Deployment, sentinel: Config) -> str:
    """Return the version of a Sentinel, whose image may differ from that of the servers."""
    version = deployment.versions.get("valkey") or deployment.versions.get("redis")
    if version:
        return version
    if sentinel.instance and sentinel.instance.release:
        return sentinel.instance.release.number
    return sentinel.pod_set.sentinel_version if sentinel.pod_set else ""


def find_monitored_replica(deployment: Deployment, monitor: Directive) -> Directive | None:
    """Return the ``replicaof`` line in the monitored server's own file; a promotion removes it."""
    host, port = monitor.words[3:5]
    lines = [master_line(config.root) for config in _list_own_files(deployment, host, port)]
    if not lines or not all(lines):
        return None

    line = lines[0]
    if line is None or len(line.words) < 3 or line.mark.gap or monitor.mark.gap:
        return None

    source, source_port = line.words[1:3]
    if is_placeholder(source) or not source_port.isdecimal():
        return None
    may_be_itself = source_port == port and deployment.machines.same(source, host) is not False
    if may_be_itself:
        return None

    # If its source has the same line, the file is a template that something else completes.
    source_files = _list_own_files(deployment, source, source_port)
    is_template = any(master_line(file.root) == line for file in source_files)
    return None if is_template else line


def _list_own_files(deployment: Deployment, host: str, port: str) -> Iterator[Config]:
    """Yield the files that belong to a server by their address, container or directory."""
    for config in deployment.of(REDIS_FILES):
        if config.pod_set or config.perhaps or announced_port(config.root) != port:
            continue

        aliases = next(own_aliases(config))
        names = config.hosts or (*aliases.addresses, *deployment.host_in(config.name))
        if any(deployment.machines.same(name, host) for name in names):
            yield config
