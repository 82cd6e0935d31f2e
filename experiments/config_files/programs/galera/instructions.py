"""The text of a change for Galera: the entries of ``wsrep_provider_options``."""

from collections.abc import Iterable, Iterator
from typing import ClassVar, Final

from sengu.experiments.config_files.base.instructions import (
    BlockChange,
    Path,
    Renderer,
    Step,
    read_duration,
    require,
)
from sengu.experiments.config_files.base.places import FilePlace, find_places
from sengu.experiments.config_files.base.targets import HostState
from sengu.experiments.config_files.programs.galera.reader import nodes, provider_option_name

_MANUAL: Final = "https://galeracluster.com/library/documentation"


class _GaleraRenderer(Renderer):
    file = "my.cnf"
    has_fractions = True
    members = ("members", "garbd")
    joining = "a node on {hosts} is synced, and in the wsrep_cluster_address of the others"
    leaving = "the node on {hosts} has left the cluster cleanly"
    procedure = f"{_MANUAL}/node-provisioning.html"
    by_host: ClassVar = {"weights": "pc-weight"}
    # Source: MariaDB's manual, "Restarting the Cluster".
    advice: ClassVar = {
        "begins-alone": "each node lists all members in wsrep_cluster_address, and none starts "
        "with --wsrep-new-cluster by itself. After a clean shutdown of all nodes, an operator must "
        "bootstrap the most advanced one with that option"
    }
    risks: ClassVar = {"evs-suspect-timeout": "a node that lags by {value} under load is evicted"}

    def name(self, path: Path, version: str = "") -> str:
        return provider_option_name(path[-1])

    def value(self, path: Path, value: object) -> str:
        text = super().value(path, value)
        return text if read_duration(value) is None else f"PT{text}S"

    def change_members(self, change: BlockChange) -> Iterator[Step]:
        arbitrators = [host for host in change.added if host in change.new.garbd]
        if arbitrators:
            state = f"garbd on {', '.join(arbitrators)} is a member"
            link = f"{_MANUAL}/arbitrator.html"
            targets = HostState.RUNS.on(change.path, arbitrators)
            yield require(
                f"{state}. The host receives all replication traffic", link, targets=targets
            )

        nodes_added = tuple(host for host in change.added if host not in arbitrators)
        yield from super().change_members(change._replace(added=nodes_added))

    def locate(self, change: BlockChange, path: Path) -> Iterable[FilePlace]:
        if change.deployment is None or path == ("pc-weight",):
            return ()
        return find_places(nodes(change.deployment), "wsrep_provider_options")

    def commands(self, change: BlockChange) -> Iterator[Step]:
        for name, value in self.spell(change).items():
            sql = f"SET GLOBAL wsrep_provider_options = '{name}={value}'"
            yield Step("on each node", (f'mysql -e "{sql}"',))

    def write(self, change: BlockChange) -> Iterator[Step]:
        entries = ";".join(f"{name}={value}" for name, value in self.spell(change).items())
        position = "with the other entries of any such line, since only the last one counts"
        yield self.edit(change, (f'wsrep_provider_options = "{entries}"',), position=position)


RENDERER: Final = _GaleraRenderer()
