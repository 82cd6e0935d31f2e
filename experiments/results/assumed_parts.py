"""The share of downtime that is caused by the assumed parts of a drafted design."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


def assumed_targets(design: DesignSpec) -> set[str]:
    """Return the hosts that no file names, the processes on them, and the application's.

    A design that was not drafted from files has none.
    """
    if design.provenance is None:
        return set()
    hosts = design.assumed_hosts
    programs = design.programs()
    assumed = (each for each in programs if each.host in hosts or each.place[0] == "applications")
    return {*hosts, *(f"{program.process}@{program.host}" for program in assumed)}
