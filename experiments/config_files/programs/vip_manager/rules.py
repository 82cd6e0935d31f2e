"""Lint rules for how vip-manager reaches the DCS."""

from collections.abc import Iterator
from typing import TYPE_CHECKING

from sengu.experiments.config_files.base.findings import Breach, rule
from sengu.experiments.config_files.base.hosts import host_aliases
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.programs.vip_manager.reader import VIP_MANAGER_FILES
from sengu.experiments.spec.credentials import strip_credentials

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment


@rule(
    "warning",
    "vip-manager depends on one etcd member",
    happens="While that member is down, the address does not follow a failover.",
    source="https://github.com/cybertec-postgresql/vip-manager/blob/master/vipconfig/vip-manager.yml",
)
def single_etcd_endpoint(deployment: Deployment) -> Iterator[Breach]:
    """Find one endpoint of a larger etcd cluster, unless it may be the host's own member."""
    configs = deployment.of(VIP_MANAGER_FILES)
    inventory = deployment.inventory

    lines = [*config.root.each("dcs-endpoints") for config in configs]
    values = [strip_credentials(line.value) for line in lines]
    urls = {*value.replace(",", " ").split() for value in values}
    if len(urls) != 1:
        return
    (url,) = urls
    if is_placeholder(url):
        return

    database_hosts = set()
    for group in inventory.groups_of("patroni", "postgresql"):
        for host in group.hosts:
            database_hosts.add(host)
            database_hosts.update(inventory.aliases(host))

    is_cluster = any(len(group.voters) > 1 for group, _ in inventory.quorums("etcd"))
    may_be_local = database_hosts.issuperset(host_aliases([url]).addresses)
    if is_cluster and not may_be_local:
        yield Breach(lines[0].mark, f"dcs-endpoints: {url}", "all members of etcd in dcs-endpoints")
