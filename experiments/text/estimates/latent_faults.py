"""The note on latent faults that nobody notices before a failover.

Their harm counts towards the fault that causes the failover, so no table of causes shows them.
"""

from collections.abc import Iterator, Sequence

from sengu.experiments.display.rendering import Verbatim
from sengu.experiments.simulation.world.faults import resolve_targets
from sengu.experiments.spec.profile import FaultSpec, ProfileSpec
from sengu.experiments.spec.provenance import find_provenance
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base import local_shell
lazy from sengu.experiments.study.plan import StudyPoint


def describe_latent_faults(
    design: DesignSpec, profile: ProfileSpec, arguments: Sequence[str] = ()
) -> Iterator[str]:
    """Yield a sentence for each unnoticed latent fault, and the sweep that measures its cost.

    ``arguments`` select the design and the profile on the command line, if that is possible.
    """
    for cause, fault in _find_unnoticed(design, profile).items():
        yield from _describe(cause, fault, arguments)


def describe_study_latent_faults(points: Sequence[StudyPoint]) -> Iterator[str]:
    """Like `describe_latent_faults`, once for each fault, unless the study varies ``noticed``."""
    done = {
        (cause, point.profile_name)
        for point in points
        for cause, fault in point.profile.faults.items()
        if fault.noticed == "at-once"
    }
    for point in points:
        for cause, fault in _find_unnoticed(point.design, point.profile).items():
            if (cause, point.profile_name) not in done:
                done.add((cause, point.profile_name))
                yield from _describe(cause, fault, point.arguments)


def _find_unnoticed(design: DesignSpec, profile: ProfileSpec) -> dict[str, FaultSpec]:
    servers = sum(program.system.stores_data for program in design.programs())
    if servers <= len(design.stores):
        return {}  # There is no replica to promote.
    return {
        cause: fault
        for cause, fault in profile.faults.items()
        if fault.fault == "latent" and fault.noticed != "at-once" and resolve_targets(fault, design)
    }


def _describe(cause: str, fault: FaultSpec, arguments: Sequence[str]) -> Iterator[str]:
    name = f"{cause} (rate guessed)" if find_provenance(cause, fault).is_guess else cause
    if fault.repaired_by is None:
        yield f"{name} breaks replicas unnoticed."  # Only a crew has a `noticed` to vary.
        return
    yield f"{name} breaks replicas unnoticed; its cost is part of other causes. To measure it:"
    vary = local_shell.quote(f"profile.faults.{cause}.noticed=when-used,at-once")
    yield Verbatim(f"  sengu sweep {local_shell.join(arguments) or '...'} --vary {vary}")
