"""The share of downtime that is caused by the assumed parts of a drafted design."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    import pandas as pd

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


def assumed_downtime_share(incidents: pd.DataFrame, design: DesignSpec) -> float:
    """Return the share (0 to 1) of downtime in incidents that began at an assumed part.

    ``incidents`` are the rows of one design and profile.
    """
    total_s = incidents["unserved_s"].sum()
    assumed_s = incidents.loc[incidents["target"].isin(assumed_targets(design)), "unserved_s"].sum()
    return float(assumed_s / total_s) if total_s else 0.0
