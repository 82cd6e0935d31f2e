"""Lint rules for how MySQL Router finds the primary."""

from collections.abc import Iterator
from typing import TYPE_CHECKING

from sengu.experiments.config_files.base.findings import Breach, rule
from sengu.experiments.config_files.programs.mysql.reader import group_servers
from sengu.experiments.config_files.programs.mysql_router.reader import fixed_routes

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment


@rule(
    "error",
    "MySQL Router does not know which member is the primary",
    happens="With a static list, Router routes to the first server that accepts the connection. "
    "After a failover that may be a secondary, which rejects every write.",
    source="https://dev.mysql.com/doc/mysql-router/8.0/en/"
    "mysql-router-configuration-file-example.html",
    effect="simulated",
)
def router_knows_no_primary(deployment: Deployment) -> Iterator[Breach]:
    """Find ``destinations`` that list a group's members while no route selects the primary."""
    if not group_servers(deployment):
        return

    for line in fixed_routes(deployment):
        instead = "the file that `mysqlrouter --bootstrap` writes, which needs an InnoDB Cluster"
        yield Breach(line.mark, f"destinations = {line.value}", instead)
