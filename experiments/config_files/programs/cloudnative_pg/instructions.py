"""The text of a change for CloudNativePG: fields of its ``Cluster`` resource."""

from collections.abc import Iterator, Mapping
from typing import ClassVar, Final

from sengu.experiments.config_files.base.instructions import (
    BlockChange,
    Path,
    Renderer,
    Step,
    format_yaml,
    nest,
    require,
)
from sengu.experiments.config_files.programs.cloudnative_pg.reader import NESTED_OPTIONS
from sengu.experiments.config_files.programs.postgresql.instructions import PostgresqlRenderer
from sengu.models.cloudnative_pg.spec import HAS_DATA_DURABILITY, RELEASES


def _edit_cluster(change: BlockChange, fields: Mapping[str, str]) -> Step:
    spec = nest((name.split("."), value) for name, value in fields.items())
    text = f"in the Cluster {change.name}; the operator applies it, and restarts pods if needed"
    return Step(text, format_yaml({"spec": spec}), "cluster.yaml")


def _describe_nodes(change: BlockChange, subject: str) -> Iterator[Step]:
    """Yield where some pods run, if the design puts them on machines and one of those changes."""
    machines = [host for host in change.hosts if not change.design.hosts[host].pod]
    if not machines or not (change.added or change.removed):
        return

    state = f"{subject} run on the nodes {', '.join(machines)}"
    if change.removed:
        state += f", and not on the former {', '.join(change.removed)}"
    yield require(state, targets=change.member_targets)


class _ClusterRenderer(Renderer):
    members = ("operator",)
    title = "CloudNativePG"
    releases = RELEASES
    # In 1.27, failoverQuorum is an annotation (release notes of 1.28).
    first_releases: ClassVar = {
        "data-durability": HAS_DATA_DURABILITY.first[0],
        "failover-quorum": "1.28.0",
    }

    def change_members(self, change: BlockChange) -> Iterator[Step]:
        count = len(change.new.operator)
        if count > len(change.old.operator):
            state = (
                f"the operator's Deployment has replicas: {count}, with anti-affinity between nodes"
            )
            yield require(state, targets=change.member_targets)
        if count:
            yield from _describe_nodes(change, "the operator's pods")

    def name(self, path: Path, version: str = "") -> str:
        option = path[-1]
        if option in NESTED_OPTIONS:
            return ".".join(NESTED_OPTIONS[option])

        first, *others = option.split("-")
        camel_case = first + "".join(word.title() for word in others)
        if path[0] == "synchronous":
            return f"postgresql.synchronous.{camel_case}"
        return camel_case

    def apply(self, change: BlockChange) -> Iterator[Step]:
        fields = self.spell(change)
        if change.new.synchronous and not change.old.synchronous:
            fields = {"postgresql.synchronous.method": "any", **fields}
            yield Step("the operator rejects this beside minSyncReplicas or maxSyncReplicas")
        yield _edit_cluster(change, fields)


class _ServerRenderer(PostgresqlRenderer):
    """PostgreSQL under CloudNativePG, whose parameters are strings."""

    def change_members(self, change: BlockChange) -> Iterator[Step]:
        if change.added or change.removed:
            step = _edit_cluster(change, {"instances": str(len(change.hosts))})
            yield step._replace(targets=change.member_targets)
            yield from _describe_nodes(change, f"the instances of {change.name}")

    def apply(self, change: BlockChange) -> Iterator[Step]:
        options = self.spell(change).items()
        fields = {f"postgresql.parameters.{name}": f'"{value}"' for name, value in options}
        yield _edit_cluster(change, fields)


RENDERER: Final = _ClusterRenderer()
SERVERS: Final = _ServerRenderer()
