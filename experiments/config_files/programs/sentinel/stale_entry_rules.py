"""The lint rule for dead Sentinels that their peers still count."""

from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING

from sengu.experiments.config_files.base.findings import Breach, rule
from sengu.experiments.config_files.base.groups import Group
from sengu.experiments.config_files.programs.redis.instructions import MANUAL
from sengu.experiments.config_files.programs.sentinel.instructions import format_reset
from sengu.experiments.config_files.programs.sentinel.reader import (
    list_stale_entries,
    monitored_masters,
)

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment


@rule(
    "error",
    "Dead Sentinels prevent a failover once one host is lost",
    happens="A Sentinel that starts from a fresh file gets a new ID. Its peers keep the old ID at "
    "port 0, where it never votes but counts towards the majority. A Sentinel that counts too many "
    "cannot win an election, although SENTINEL CKQUORUM reports OK while all hosts are up.",
    source=f"{MANUAL}/sentinel.md#adding-or-removing-sentinels",
    effect="simulated",
)
def dead_sentinels_counted(deployment: Deployment) -> Iterator[Breach]:
    """Find stale entries. They are an error if, after the loss of a host, no Sentinel can win."""
    inventory = deployment.inventory
    masters = {monitored.name: monitored for monitored in monitored_masters(inventory)}
    for group, _ in inventory.quorums("sentinel"):
        monitored = masters[group.name]
        stale = list_stale_entries(inventory, monitored)
        proven = {host: entries.number for host, entries in stale.items() if not entries.is_guess}
        if not proven:
            continue

        name = monitored.monitor.words[2]
        listed = ", ".join(f"{number} on {host}" for host, number in proven.items())
        values = f"{name}: {len(group.voters)} Sentinels, and stale entries ({listed})"
        mark = stale[next(iter(proven))].lines[0].mark
        breach = Breach(mark, values, format_reset(name))

        likely = {host: entries.number for host, entries in stale.items()}
        if host := _find_fatal_host(group, proven):
            yield breach._replace(values=f"{values}; no majority without {host}")
        elif host := _find_fatal_host(group, likely):
            doubt = "a Sentinel whose file was not read has fewer"
            yield breach._replace(values=f"{values}; no majority without {host}", unless=doubt)
        else:
            title = "Dead Sentinels count towards the majority"
            yield breach._replace(level="warning", title=title)


def _find_fatal_host(group: Group, stale: Mapping[str, int]) -> str:
    """Return a host whose loss leaves a majority of the Sentinels, but not as they count it."""
    for lost in group.voters:
        survivors = [host for host in group.voters if host != lost]
        if len(survivors) < group.majority:
            continue  # too-few-sentinels-left reports this

        fewest_known = len(group.voters) + min(stale.get(host, 0) for host in survivors)
        if len(survivors) <= fewest_known // 2:
            return lost
    return ""
