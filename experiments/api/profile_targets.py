"""Fit one profile to several designs that do not all have the same sites and hosts."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TypeVar

from sengu.experiments.simulation.trials.trial import list_targets
from sengu.experiments.spec.profile import FaultSpec, PlannedSpec, ProfileSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.assembly.faults.kinds import resolve_target
from sengu.models.assembly.faults.targets import TargetNames

_Cause = TypeVar("_Cause", FaultSpec, PlannedSpec)


def fit_profile(
    profile: ProfileSpec, design: DesignSpec, all_designs: Sequence[DesignSpec]
) -> ProfileSpec:
    """Return the profile without the targets that exist only in other designs.

    A target that exists in no design is retained, so that a typo is still an error. Each target has
    its own random stream, so the remaining targets fail at the same times in all designs.
    """
    causes: tuple[FaultSpec | PlannedSpec, ...] = (
        *profile.faults.values(),
        *profile.planned.values(),
    )
    if len(all_designs) < 2 or all(isinstance(cause.on, str) for cause in causes):
        return profile
    design_names, all_names = list_targets(design), [list_targets(other) for other in all_designs]

    def restrict(specs: dict[str, _Cause]) -> dict[str, _Cause]:
        fitted = {}
        for name, spec in specs.items():
            if isinstance(spec.on, str):
                fitted[name] = spec
            elif targets := tuple(
                target
                for target in spec.on
                if _has_target(design_names, spec, target)
                or not any(_has_target(names, spec, target) for names in all_names)
            ):
                fitted[name] = spec.model_copy(update={"on": targets})
        return fitted

    update = {"faults": restrict(profile.faults), "planned": restrict(profile.planned)}
    return profile.model_copy(update=update)


def _has_target(names: TargetNames, spec: FaultSpec | PlannedSpec, target: str) -> bool:
    try:
        if isinstance(spec, FaultSpec):
            resolve_target(spec.fault, target, names)
        else:
            names.resolve(target, ("host", "process"))
    except ValueError:
        return False
    return True
