"""Recognise the DNS name of a pod, whose address changes whenever the pod is replaced.

Source: Kubernetes, "DNS for Services and Pods". A pod is ``POD.SERVICE.NAMESPACE.svc``, and a
Service, which keeps its address, is ``SERVICE.NAMESPACE.svc``.
"""

from typing import TYPE_CHECKING

from sengu.experiments.config_files.base.hosts import dns_name
lazy from sengu.experiments.config_files.programs.haproxy.backends import ServerLine

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment


def find_pod_name(deployment: Deployment, server: ServerLine) -> str:
    """Return a server's name as written, if it has a pod's own address; otherwise empty."""
    if server.line.mark.pod_name:
        return server.line.mark.pod_name

    name = dns_name(server.address.host)
    labels = name.split(".")
    if "svc" in labels:
        return name if labels.index("svc") == 3 else ""

    # A short name counts only with a known pod, and a Service that is named like its workload.
    is_short = len(labels) in (2, 3) and labels[0] in deployment.inventory.pods
    if is_short and labels[0].startswith(labels[1].removesuffix("-headless")):
        return name
    return ""
