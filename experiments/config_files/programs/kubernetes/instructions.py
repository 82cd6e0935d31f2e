"""The text of a change for the control plane of Kubernetes."""

from typing import Final

from sengu.experiments.config_files.base.instructions import Renderer


class _KubernetesRenderer(Renderer):
    file = "the command of kube-controller-manager"
    line = "--{name}={value}"
    unit = ""
    members = ("control-plane",)
    joining = "the control plane and its etcd include {hosts}"
    leaving = "they no longer include {hosts}"
    procedure = (
        "https://kubernetes.io/docs/setup/production-environment/tools/kubeadm/high-availability/"
    )


RENDERER: Final = _KubernetesRenderer()
