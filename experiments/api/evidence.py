"""The models that a result depends on, and their levels of evidence."""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING

from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.evidence import Level
from sengu.models.base.system import System

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


def list_systems_used(designs: Iterable[DesignSpec]) -> list[System]:
    """Return the systems that any of the designs uses, in the order of the registry."""
    used = {program.system for design in designs for program in design.programs()}
    return [system for system in SYSTEMS if system in used]


def describe_evidence(design: DesignSpec) -> str:
    """Return a sentence that groups the models of a design by their level of evidence."""
    models = [system.evidence for system in list_systems_used([design]) if system.evidence]
    groups = (
        f"{', '.join(programs)} ({level})"
        for level in Level
        if (programs := [model.program for model in models if model.level is level])
    )
    return f"Model evidence: {'; '.join(groups)}."
