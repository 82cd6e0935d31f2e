"""The text of a change for etcd. Source: "Runtime reconfiguration" in its manual."""

from __future__ import annotations

from collections.abc import Iterator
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
            yield from map(warn, list_growth_warnings(len(change.old.members)))
        yield from super().change_members(change)


RENDERER: Final = _EtcdRenderer()
