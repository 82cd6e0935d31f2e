"""Find the servers of a Redis group that forget their role at a restart."""

from collections.abc import Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.groups import Group
from sengu.experiments.config_files.programs.redis.reader import REDIS_FILES
from sengu.experiments.config_files.programs.redis.role_reset import RoleReset, find_included_role
from sengu.experiments.config_files.programs.redis.sentinel_query import SentinelQuery
from sengu.experiments.spec.errors import Mark
from sengu.models.base.spec.sourced import Sourced

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.draft import Draft
    from sengu.experiments.config_files.assembly.inventory import Inventory

_RENAMES_FILE: Final = "6.0.9"
"""The first release that replaces its file by a rename, which fails on a mount point.

Source: ``rewriteConfigOverwriteFile`` in ``config.c`` of 6.0.8 and 6.0.9.
"""


class ForgetfulServer(NamedTuple):
    """A server that returns to its initial role at each start."""

    host: str
    is_master: bool
    reset: RoleReset


def find_forgetful_servers(inventory: Inventory, group: Group) -> list[ForgetfulServer]:
    """Return the servers that forget their role, with the master first."""
    configs = inventory.deployment.of(REDIS_FILES)
    by_settings = {config.root: _get_reset(inventory, config) for config in configs}
    unassigned = _list_unassigned_resets(inventory, group)

    servers = []
    has_unknown_role = False
    for index, (host, _, settings) in enumerate(group.members):
        is_master = index == 0
        role = "master" if is_master else "replica"
        resets = [by_settings.get(settings)] if settings else unassigned
        matching = [reset for reset in resets if reset and reset.role in ("", role)]
        if matching:
            servers.append(ForgetfulServer(host, is_master=is_master, reset=matching[0]))
        elif settings and any(resets):
            has_unknown_role = True

    # If no start makes a server a replica, something unseen sets the roles, such as a controller.
    if has_unknown_role and all(server.is_master for server in servers):
        return []
    return servers


def _get_reset(inventory: Inventory, config: Config) -> RoleReset | None:
    reset = config.role_reset
    if reset is None:
        is_plain_file = config.program is REDIS_FILES and not (config.instance or config.pod_set)
        return find_included_role(config.name, config.root) if is_plain_file else None

    if reset.cause == "mounted-file" and inventory.deployment.older("redis", _RENAMES_FILE):
        return None
    return reset


def _list_unassigned_resets(inventory: Inventory, group: Group) -> list[RoleReset | None]:
    """Return the resets that are assumed for the servers without a file of their own."""
    if len(inventory.groups_of("redis")) > 1:
        return []

    deployment = inventory.deployment
    assigned = [member.settings for member in group.members]
    files = [config for config in deployment.of(REDIS_FILES) if config.root not in assigned]
    configs = (*files, *deployment.units_of("redis-server"))
    return [_get_reset(inventory, config) for config in configs]


def find_main_cause(servers: Sequence[ForgetfulServer]) -> Mark:
    """Return the line that resets the first replica, whose reset harms most; else the master's."""
    return min(servers, key=lambda server: server.is_master).reset.mark


def _find_sentinel_query(inventory: Inventory, group: Group) -> SentinelQuery | None:
    """Return the least frequent query of a group's start scripts, if every server has one."""
    by_settings = {file.root: file.sentinel_query for file in inventory.deployment.of(REDIS_FILES)}
    queries = []
    for member in group.members:
        query = by_settings.get(member.settings) if member.settings else None
        if query is None:
            return None
        queries.append(query)
    return min(queries, key=lambda query: query.frequency == "each start")


def draft_start_role(draft: Draft, group: Group) -> dict[str, Sourced]:
    """Return the option that says how a group's servers find their role, if any applies."""
    servers = find_forgetful_servers(draft, group)
    if not servers:
        query = _find_sentinel_query(draft, group)
        if query is None:
            return {}
        key = "asks-sentinel" if query.frequency == "each start" else "asks-sentinel-at-boot"
        return {key: Sourced("yes", draft.origin(Directive((), query.mark)))}

    replicas = [server.host for server in servers if not server.is_master]
    if not replicas:
        value = "master"
    elif servers[0].is_master:
        value = "all"
    else:
        value = "replicas"

    if 0 < len(replicas) < len(group.hosts) - 1:
        draft.guesses.append(f"that each replica forgets its role, not only {', '.join(replicas)}")
    cause = Directive((), find_main_cause(servers))
    return {"forgets-role": Sourced(value, draft.origin(cause))}
