"""The text of a change for etcd. Source: "Runtime reconfiguration" in its manual."""

from __future__ import annotations

from typing import ClassVar, Final

from sengu.models.base.instructions import (
    Renderer,
)


class _EtcdRenderer(Renderer):
    file = "etcd.yml"
    line = "{name}: {value}"
    unit = "ms"
    members = ("members",)
    joining = (
        "for {hosts}, one at a time and while a majority is up: run etcdctl member add --learner "
        "(etcd 3.4; a voter that has not started can cost the quorum), start etcd with "
        "initial-cluster-state: existing, and run etcdctl member promote; add it to the endpoints "
        "of its clients"
    )
    leaving = "then run etcdctl member remove for the old member on {hosts}"
    risks: ClassVar = {"election-timeout": "a disk or CPU that lags by {value} starts an election"}


RENDERER: Final = _EtcdRenderer()
