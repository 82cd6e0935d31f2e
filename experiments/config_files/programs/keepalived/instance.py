"""A ``vrrp_instance`` of ``keepalived.conf``: its addresses, priority and tracked scripts."""

from dataclasses import dataclass
from functools import cached_property
from typing import Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.placeholders import is_filled_in
from sengu.experiments.config_files.base.values import read_int

TRACKED: Final = {"vrrp_script": "track_script", "vrrp_track_process": "track_process"}
"""For each kind of health check, the block in which an instance lists the checks it tracks."""

TRACKS: Final = (*TRACKED.values(), "track_file")

_OWNER: Final = 255
"""The priority of the host that owns the address."""


@dataclass(frozen=True)
class VrrpBlock:
    """A ``vrrp_instance``, its file, and the names of the container or host that reads it."""

    line: Directive
    root: Directive
    hosts: tuple[str, ...] = ()

    @property
    def name(self) -> str:
        """The name after ``vrrp_instance``."""
        return self.line.value

    @property
    def router_id(self) -> str:
        """The instance's ``virtual_router_id``."""
        return self.line.text("virtual_router_id")

    @property
    def starts_as_master(self) -> bool:
        """Whether the instance has ``state MASTER``."""
        return self.line.text("state") == "MASTER"

    @property
    def priority(self) -> int:
        """The configured priority, without the weights of scripts."""
        return read_int(self.line.last("priority"), 100)

    @property
    def has_nopreempt(self) -> bool:
        """Whether ``nopreempt`` takes effect (``vrrp.c``, ``vrrp_complete_instance``)."""
        return (
            self.line.last("nopreempt") is not None
            and not self.starts_as_master
            and self.priority != _OWNER
        )

    @property
    def has_no_placeholders(self) -> bool:
        """Whether the election settings contain no placeholders."""
        names = ("state", "priority", "virtual_router_id", "advert_int")
        lines = [self.line.last(name) for name in names]
        lines.extend(self.weights.values())
        return all(is_filled_in(line) for line in lines)

    @cached_property
    def addresses(self) -> frozenset[str]:
        """The virtual IP addresses."""
        addresses = set()
        for entry in self.line.inside_of("virtual_ipaddress"):
            address, _, _prefix_length = entry.words[0].partition("/")
            addresses.add(address)
        return frozenset(addresses)

    def shares_address(self, other: VrrpBlock) -> bool:
        """Return whether both instances manage the same address."""
        if self.addresses and other.addresses:
            return not self.addresses.isdisjoint(other.addresses)
        return self.router_id == other.router_id

    @cached_property
    def weights(self) -> dict[str, Directive]:
        """The weight that each tracked script or process adds to the priority.

        A weight in the instance overrides that of the script.
        """
        weights: dict[str, Directive] = {}
        for block in self.line.inside:
            if block.words[0] not in TRACKS:
                continue

            for entry in block.inside:
                weight = self._find_weight(entry)
                if weight is None:
                    continue
                may_be_nonzero = read_int(weight, 0) != 0 or not is_filled_in(weight)
                if may_be_nonzero:
                    weights[entry.words[0]] = weight

        return weights

    def _find_weight(self, entry: Directive) -> Directive | None:
        """Return the weight in an entry such as ``haproxy weight 2``, or else in its script."""
        if "weight" in entry.words[:-1]:
            return Directive(entry.words[1:3], entry.mark)

        for kind in TRACKED:
            script = self.root.last(kind, entry.words[0])
            weight = script.last("weight") if script else None
            if weight is not None:
                return weight
        return None

    @property
    def max_priority(self) -> int:
        """The effective priority while all tracked scripts succeed."""
        weights = (read_int(line, 0) for line in self.weights.values())
        bonus = sum(weight for weight in weights if weight > 0)
        return min(_OWNER - 1, self.priority + bonus)
