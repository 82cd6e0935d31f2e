"""Durability guarantees of each design, and the write latency that they cost.

Years tell how many acknowledged writes were lost, and not that all of them took longer.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING

from sengu.experiments.fmea.contrast import QUOTED
from sengu.experiments.results.formatting import short_number
from sengu.models.assembly.systems import SYSTEMS
from sengu.sim.clock import NS_PER_S

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


def describe_commit_latency(designs: Mapping[str, DesignSpec]) -> Iterator[str]:
    """Yield who waits for a replica at each write while another design does not; then a limit."""
    could = {name: _could_wait_ns(design) for name, design in designs.items()}
    for name, design in designs.items():
        longer_ns = [
            slower_ns
            for other, paths in could.items()
            for path, slower_ns in paths.items()
            if path not in could[name] and path.split(".")[1] in design.stores
        ]
        if longer_ns:
            said = f"{short_number(max(longer_ns) / NS_PER_S * 1000)} ms"
            yield f"Each write takes {said} longer with {QUOTED.format(name)}."
    for name, design in designs.items():
        for of in design.patroni.values():
            if of.synchronous_mode and not of.synchronous_mode_strict:
                yield (
                    f"While no standby is there, {QUOTED.format(name)} goes on and acknowledges "
                    "writes that one server has alone; only synchronous-mode-strict forbids that."
                )
                break


def _could_wait_ns(design: DesignSpec) -> dict[str, int]:
    """By how much each write would take longer, by the settings with which it would wait."""
    return {
        one.settings[0].partition("=")[0]: one.slower_ns
        for system in SYSTEMS
        for proposed in system.changes
        for one in proposed(design, system)
        if one.slower_ns
    }
