"""The role of a fault's target, so that a record can be described without its design."""

from typing import NamedTuple

from sengu.experiments.outcomes.fault import Fault
from sengu.models.assembly.design.design import DesignSpec


class TargetRole(NamedTuple):
    """A fault, and what its target is.

    Attributes:
        is_host: the target is one host, which may be a pod.
        is_only_site: it is the design's only site.
        leader: the system's term for the master that runs there, such as ``primary``; or empty.
    """

    fault: Fault
    is_host: bool = False
    is_pod: bool = False
    is_only_site: bool = False
    leader: str = ""

    @classmethod
    def of(cls, fault: Fault, design: DesignSpec, leader: str = "") -> TargetRole:
        """Look the target of a fault up in a design."""
        host = design.hosts.get(fault.target)
        return cls(
            fault=fault,
            is_host=host is not None,
            is_pod=bool(host and host.pod),
            is_only_site=fault.sort == "site" and len(design.sites) == 1,
            leader=leader,
        )
