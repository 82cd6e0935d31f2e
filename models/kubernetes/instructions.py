"""The text of a change for the control plane of Kubernetes."""

from __future__ import annotations

from typing import Final

from sengu.models.base.instructions import (
    Renderer,
)


class _KubernetesRenderer(Renderer):
    file = "the command of kube-controller-manager"
    line = "--{name}={value}"
    unit = ""
    members = ("control-plane",)
    joining = "join {hosts} as a control plane node, with its own etcd member"
    leaving = "then drain the old control plane node {hosts}, and remove its etcd member"


RENDERER: Final = _KubernetesRenderer()
