"""Master placements: where a store's master runs after earlier failovers.

Most managers do not fail back, so a design spends much of its life with the master on another host
than its file says. A placement is simulated as the design with that host as its initial master.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Any, Final, NamedTuple

if TYPE_CHECKING:
    from sengu.experiments.fmea.survey import FaultOutcome
    from sengu.models.assembly.design.design import DesignSpec

PLACEMENT_FAULTS: Final = ("down ", "cut ", "partition ")
"""The fault kinds whose effect depends on the site and the host of the master."""


class Placement(NamedTuple):
    """A store whose master has moved to another host; both are empty for the design as written."""

    store: str = ""
    host: str = ""

    def settings(self, design: DesignSpec) -> tuple[str, ...]:
        """Return the overrides that give a design this placement; empty if there are none."""
        for path, block in _replicated_blocks(design, self.store):
            master_key, replicas_key = block.short_form[:2]
            master, replicas = getattr(block, master_key), getattr(block, replicas_key)
            if self.host not in replicas:
                return ()
            others = f"[{', '.join(master if host == self.host else host for host in replicas)}]"
            settings = [f"{path}.{master_key}={self.host}", f"{path}.{replicas_key}={others}"]
            for name, monitor in design.mysqlfailover.items():
                if monitor.of == self.store:
                    settings += [f"mysqlfailover.{name}.master={self.host}"]
                    settings += [f"mysqlfailover.{name}.slaves={others}"] * bool(monitor.slaves)
            return tuple(settings)
        return ()

    def share_in(self, design: DesignSpec, shares: Mapping[tuple[str, ...], float]) -> float:
        """Return this placement's share of the time, from that of each set of master addresses."""
        addresses = {
            f"{program.process}@{program.host}"
            for program in design.programs()
            if program.system.stores_data and (program.group, program.host) == self
        }
        return sum(share for masters, share in shares.items() if addresses.intersection(masters))


INITIAL: Final = Placement()
"""The placement that the design's file states."""


def reached_placements(outcomes: Iterable[FaultOutcome]) -> list[Placement]:
    """Return the placements that remain after trials from which service has recovered."""
    return sorted(
        {
            Placement(store, host)
            for outcome in outcomes
            for trial in outcome.trials
            if trial.service != "by a person"
            for store, host in trial.new_masters.items()
        }
    )


def host_signature(design: DesignSpec, host: str) -> tuple[object, ...]:
    """Return a key that is equal for hosts at one site that run the same programs."""
    programs = sorted(
        (program.system.name, program.group)
        for program in design.programs()
        if program.host == host
    )
    return design.hosts[host].site, *programs


def _replicated_blocks(design: DesignSpec, store: str) -> Iterator[tuple[str, Any]]:
    """Yield the block of a store, with its path, if it names a master and its replicas."""
    for place, name, block in design.blocks():
        if name == store and place[0] in ("redis", "mysql", "postgresql"):
            yield ".".join(map(str, place)), block
