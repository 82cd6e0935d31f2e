"""The lint rule for Redis servers that forget a failover when they restart."""

from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.findings import Breach, rule
from sengu.experiments.config_files.programs.redis.forgetful_servers import (
    ForgetfulServer,
    find_forgetful_servers,
    find_main_cause,
)
from sengu.experiments.config_files.programs.redis.role_reset import Cause
from sengu.experiments.config_files.programs.sentinel.reader import SENTINEL_FILES

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment

_CAUSES: Final[Mapping[Cause, str]] = {
    "flag": "{} in the start command",
    "variable": "{} is applied at each start",
    "include": "{} in an included file",
    "no-file": "started without a configuration file",
    "read-only": "{} is read-only",
    "mounted-file": "{} is mounted without its directory, so Redis cannot replace it",
    "overwritten": "{} is overwritten at each start",
    "temporary": "{} is lost with its pod",
    "design": "forgets-role {}",
}

_INSTEAD: Final = (
    "start each server from its own redis.conf, in a persistent directory that Redis can write, "
    "and set replicaof only in that file. Alternatively, a start script that asks Sentinel for the "
    "master"
)
_WARNING: Final = "each file needs its server's current role, which a failover may have changed"


@rule(
    "warning",
    "Redis forgets a failover when it restarts",
    happens="Sentinel saves each new role with CONFIG REWRITE, which these servers do not see at "
    "their next start. A promoted server returns as a replica, and writes fail or are lost until "
    "another failover. The old master returns as a master; if all restart while it is stale, the "
    "writes since the failover are lost.",
    source="https://github.com/redis/redis/blob/7.0.15/src/sentinel.c",
)
def restart_forgets_failover(deployment: Deployment) -> Iterator[Breach]:
    """Find monitored servers that return to their initial role at each start."""
    if not deployment.of(SENTINEL_FILES):
        return

    inventory = deployment.inventory
    for group in inventory.groups_of("redis"):
        servers = find_forgetful_servers(inventory, group)
        can_fail_over = len(group.hosts) > 1 and ("sentinel", group.name) in inventory.groups
        if servers and can_fail_over:
            mark = find_main_cause(servers)
            yield Breach(mark, _describe(servers), _INSTEAD, warnings=(_WARNING,))


def _describe(servers: Sequence[ForgetfulServer]) -> str:
    """List each cause with its hosts."""
    hosts_by_cause: dict[str, list[str]] = {}
    for host, _, reset in servers:
        cause = _CAUSES[reset.cause].format(reset.subject)
        hosts_by_cause.setdefault(cause, []).append(host)
    return "; ".join(f"{', '.join(hosts)}: {cause}" for cause, hosts in hosts_by_cause.items())
