"""The models that a result depends on, and their levels of evidence."""

from collections.abc import Iterable, Iterator

from sengu.experiments.phrases import join_words
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.evidence import Level
from sengu.models.base.system import System
lazy from sengu.models.assembly.design.design import DesignSpec


def list_systems_used(designs: Iterable[DesignSpec]) -> list[System]:
    """Return the systems that any of the designs uses, in the order of the registry."""
    used = {program.system for design in designs for program in design.programs()}
    return [system for system in SYSTEMS if system in used]


def describe_unmeasured(design: DesignSpec) -> Iterator[str]:
    """Yield a caution if a model of the design was never compared with its real program."""
    models = [system.evidence for system in list_systems_used([design]) if system.evidence]
    if programs := [model.program for model in models if model.level is Level.SOURCE_ONLY]:
        yield f"Caution: sengu was never compared with measurements of {join_words(programs)}."
