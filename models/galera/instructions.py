"""The text of a change for Galera: the entries of ``wsrep_provider_options``."""

from __future__ import annotations

from collections.abc import Iterator
from typing import ClassVar, Final

from sengu.models.base.instructions import (
    BlockChange,
    Path,
    Renderer,
    Step,
    read_duration,
)
from sengu.models.galera.config import GALERA_FILES, provider_option_name


def _locate(change: BlockChange) -> str:
    return change.where if ("pc-weight",) in change.values else "on each node"


class _GaleraRenderer(Renderer):
    file = "my.cnf"
    has_fractions = True
    members = ("members", "garbd")
    joining = (
        "on {hosts}, start a node with the cluster's wsrep_cluster_name and wsrep_cluster_address, "
        "and add it to that address on the others; a donor sends it the whole data set"
    )
    leaving = "then shut down the old node {hosts} cleanly, so that it leaves the quorum"
    by_host: ClassVar = {"weights": "pc-weight"}
    risks: ClassVar = {"evs-suspect-timeout": "a node that lags by {value} under load is evicted"}

    def name(self, path: Path, version: str = "") -> str:
        return provider_option_name(path[-1])

    def value(self, path: Path, value: object) -> str:
        text = super().value(path, value)
        return text if read_duration(value) is None else f"PT{text}S"

    def change_members(self, change: BlockChange) -> Iterator[Step]:
        """Yield the steps for nodes and for arbitrators. Source: garbd(8)."""
        arbitrators = [host for host in change.added if host in change.new.garbd]
        if arbitrators:
            nodes = ",".join(change.new.members)
            text = (
                f"on {', '.join(arbitrators)}, now and at each boot, with the nodes' "
                "wsrep_cluster_name; the host receives all replication traffic"
            )
            command = f"garbd --daemon --group WSREP_CLUSTER_NAME --address gcomm://{nodes}"
            yield Step(text, (command,))
        nodes_added = tuple(host for host in change.added if host not in arbitrators)
        yield from super().change_members(change._replace(added=nodes_added))

    def commands(self, change: BlockChange) -> Iterator[Step]:
        """Yield ``SET GLOBAL`` for timers and weights ("Weighted Quorum" in Galera's manual)."""
        dynamic = change._replace(values=change.split(*GALERA_FILES.tuned, "pc-weight")[0])
        for name, value in self.spell(dynamic).items():
            sql = f"SET GLOBAL wsrep_provider_options = '{name}={value}'"
            yield Step(_locate(change), (f'mysql -e "{sql}"',))

    def write(self, change: BlockChange) -> Iterator[Step]:
        entries = ";".join(f"{name}={value}" for name, value in self.spell(change).items())
        text = (
            f"in my.cnf {_locate(change)}, together with the entries that this line has already; "
            f"{self.activation}"
        )
        yield Step(text, (f'wsrep_provider_options = "{entries}"',), self.file)


RENDERER: Final = _GaleraRenderer()
