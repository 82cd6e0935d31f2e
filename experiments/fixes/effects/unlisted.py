"""New hosts and sites that never fail, because the profile lists the targets of its faults."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, NamedTuple

from sengu.experiments.api.profile_targets import fit_profile
from sengu.experiments.fmea.trials.failure_modes import resolve_faults
from sengu.experiments.phrases import join_words

if TYPE_CHECKING:
    from sengu.experiments.fmea.trials.fault import Fault
    from sengu.experiments.spec.profile import ProfileSpec
    from sengu.models.assembly.design.design import DesignSpec


class UnlistedTargets(NamedTuple):
    """The hosts, processes and sites that a change adds, and the faults whose lists omit them."""

    targets: tuple[str, ...] = ()
    faults: tuple[str, ...] = ()

    @property
    def text(self) -> str:
        """A sentence to print beside the annual figures; empty if nothing is omitted."""
        if not self.targets:
            return ""
        verb = "fails" if len(self.targets) == 1 else "fail"
        return (
            f"In these figures, {join_words(self.targets)} never {verb} by "
            f"{join_words(self.faults, 'or')}: the profile lists other targets."
        )


def find_unlisted(before: DesignSpec, after: DesignSpec, profile: ProfileSpec) -> UnlistedTargets:
    """Return the new parts of a design that lack a fault which others of their kind have."""
    targets = set[str]()
    fault_names = []
    for name, spec in fit_profile(profile, after, [before]).faults.items():
        if isinstance(spec.on, str):  # A selector includes new targets.
            continue

        listed_faults = list(resolve_faults(spec, after))
        omitted = _find_omitted(before, after, listed_faults)
        if omitted:
            targets |= omitted
            fault_names.append(name)
    return UnlistedTargets(targets=tuple(sorted(targets)), faults=tuple(fault_names))


def _find_omitted(before: DesignSpec, after: DesignSpec, faults: Sequence[Fault]) -> set[str]:
    """Return the new targets that are like those of ``faults``, but are not among them."""
    peers = set[str]()
    for fault in faults:
        peers |= _list_peers(after, fault) - _list_peers(before, fault)
        if fault.sort == "host":
            peers |= after.hosts.keys() - before.hosts.keys()
    return peers - {fault.target for fault in faults}


def _list_peers(design: DesignSpec, fault: Fault) -> set[str]:
    """Return the targets like that of a fault: its program's processes, sites, or data servers."""
    if fault.sort == "process":
        process, _ = fault.names
        hosts = [program.host for program in design.programs() if program.process == process]
        return {f"{process}@{host}" for host in hosts}

    if fault.sort != "host" and any(name in design.sites for name in fault.names):
        return set(design.sites)

    servers = {program.host for program in design.programs() if program.system.stores_data}
    return servers if fault.host in servers else set()
