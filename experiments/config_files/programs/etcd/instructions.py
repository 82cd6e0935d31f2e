"""The text of a change for etcd. Source: "Runtime reconfiguration" in its manual."""

from collections.abc import Iterator
from pathlib import PurePath
from typing import ClassVar, Final

from sengu.experiments.config_files.base.instructions import (
    BlockChange,
    Renderer,
    Step,
    warn,
)


def list_growth_warnings(members: int) -> Iterator[str]:
    """Yield the warnings on adding a member to a cluster of this size."""
    if members < 3:
        yield "etcd can lose its quorum if a new member is added but does not start"


class _EtcdRenderer(Renderer):
    file = "etcd.yml"
    line = "{name}: {value}"
    unit = "ms"
    members = ("members",)
    joining = "etcd on {hosts} is a voting member, and in the endpoints of its clients"
    leaving = "the member on {hosts} is removed"
    procedure = "https://etcd.io/docs/v3.5/op-guide/runtime-configuration/"
    risks: ClassVar = {"election-timeout": "a disk or CPU that lags by {value} starts an election"}

    def change_members(self, change: BlockChange) -> Iterator[Step]:
        if change.added and change.old:
            for warning in list_growth_warnings(len(change.old.members)):
                yield warn(warning, "start each new etcd member at once, or etcd loses its quorum")
        yield from super().change_members(change)

    def format_lines(self, change: BlockChange) -> tuple[str, ...]:
        """Return the options as the user's file has them: in YAML, as variables or as flags."""
        files = (place.file for path in change.values for place in self.locate(change, path))
        file = min(files, default=self.file)
        suffix = PurePath(file).suffix
        is_manifest = change.deployment and change.deployment.is_manifest(file)

        options = self.spell(change).items()
        if is_manifest or suffix in (".service", ".sh"):
            return tuple(f"--{name}={value}" for name, value in options)
        if suffix in (".yml", ".yaml"):
            return super().format_lines(change)
        return tuple(f"ETCD_{name.upper().replace('-', '_')}={value}" for name, value in options)


RENDERER: Final = _EtcdRenderer()
