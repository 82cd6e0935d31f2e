"""Attribute a harm to a setting, but only if a simulation with another value changes the harm."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from functools import partial
from typing import TYPE_CHECKING, Final

from sengu.experiments.fmea.candidates import candidate_fixes, changes_topology, guessed_fixes
from sengu.experiments.fmea.options import describe_option
from sengu.experiments.fmea.survey import HINT

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec
    from sengu.models.base.system import ProposedChange

MIN_EFFECT: Final = 0.2
"""Heuristic: a setting matters if another value changes the harm by this share."""

Counterfactual = Callable[[tuple[str, ...]], float | None]
"""Returns the harm of one trial with some overrides; None if they are invalid."""


def verify_hints(cause: str, design: DesignSpec, harm: float, harm_with: Counterfactual) -> str:
    """Remove from ``cause`` each hint whose setting has no effect on ``harm``."""

    def verify(hint: re.Match[str]) -> str:
        words = {*re.findall(r"[\w-]+", hint[0].replace("_", "-"))}
        for change in (*candidate_fixes(design, ()), *guessed_fixes(design)):
            if change.settings[0].partition("=")[0].rpartition(".")[2] in words:
                changed = harm_with(change.settings)
                if changed is not None and abs(changed - harm) > MIN_EFFECT * harm:
                    return hint[0]
        return ""

    return HINT.sub(verify, cause)


def find_responsible_setting(
    design: DesignSpec,
    changes: Iterable[ProposedChange],
    harm: float,
    harm_with: Counterfactual,
    *,
    overridden: bool,
) -> str:
    """Return the options, with their values, whose change removes most of a harm; else "".

    Of changes with about the same effect, the first counts, and of its options only those that
    contribute. With ``overridden``, an option at its default is not blamed.
    """
    describe = partial(describe_option, design, overridden=overridden)
    margin = MIN_EFFECT * harm

    def contributes(setting: str, settings: tuple[str, ...], remaining: float) -> bool:
        without = harm_with(tuple(other for other in settings if other != setting))
        return without is None or without > remaining + margin

    least, responsible = harm, ""
    for change in changes:
        named = [] if changes_topology(change) else [*filter(describe, change.settings)]
        remaining = harm_with(change.settings) if named else None
        if remaining is not None and remaining < least - margin:
            labels = [
                describe(each) for each in named if contributes(each, change.settings, remaining)
            ]
            if labels:
                least, responsible = remaining, ", ".join(dict.fromkeys(labels))
    return responsible
