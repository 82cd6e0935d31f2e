"""Options of a Kubernetes control plane that affect failovers."""

from collections.abc import Iterable, Iterator
from typing import ClassVar

from pydantic import Field

from sengu.models.base.spec.base import Name, PositiveDuration, StrictModel, SupervisorDelay
from sengu.models.base.system import PlacedProgram
from sengu.models.kubernetes.system import KUBERNETES
from sengu.sim.clock import from_seconds


class KubernetesSpec(StrictModel):
    """The Kubernetes cluster whose API Patroni uses as its DCS.

    The operators of Zalando, Crunchy Data and Percona run Patroni this way.
    """

    kind: ClassVar[str] = "kubernetes"
    short_form: ClassVar[tuple[str, ...] | None] = ("control-plane",)
    control_plane: tuple[Name, ...] = Field(min_length=1, examples=[["k1", "k2", "k3"]])
    """The hosts that run an API server, each with an etcd member, as in kubeadm's stacked topology.
    """
    node_monitor_grace_period: PositiveDuration = from_seconds(50)
    """Maximum time that a node may be unresponsive before its pods are marked not ready. Before
    Kubernetes 1.32, the default was 40s.
    """
    restart: SupervisorDelay = None

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield each API server with its host."""
        for number, host in enumerate(self.control_plane):
            place = ("control-plane", number)
            yield PlacedProgram(KUBERNETES, place, "kube-apiserver", host, "API server, etcd")
