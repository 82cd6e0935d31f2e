"""Attribute a harm to a setting, but only if a simulation with another value changes the harm."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from functools import partial
from typing import TYPE_CHECKING, Final

from sengu.experiments.fixes.candidates import (
    candidate_fixes,
    guessed_fixes,
    list_stores_of,
)
from sengu.experiments.fixes.options import describe_option
from sengu.experiments.fmea.findings import BlamedOption
from sengu.models.base.override import parse_override

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec
    from sengu.models.base.stores.cause import Cause
    from sengu.models.base.system import ProposedChange

MIN_EFFECT: Final = 0.2
"""Heuristic: a setting matters if another value changes the harm by this share."""

Counterfactual = Callable[[tuple[str, ...]], float | None]
"""Returns the harm of one trial with some overrides; None if they are invalid."""


def verify_options(
    cause: Cause, design: DesignSpec, harm: float, harm_with: Counterfactual
) -> Cause:
    """Return ``cause`` without the suspected options that have no effect on ``harm``."""

    def matters(option: str) -> bool:
        harms = (
            harm_with(change.settings)
            for change in (*candidate_fixes(design, ()), *guessed_fixes(design))
            if option in change.overrides[0].keys
        )
        return any(new is not None and abs(new - harm) > MIN_EFFECT * harm for new in harms)

    return cause.keep_options(matters)


def list_blamable(design: DesignSpec, change: ProposedChange, *, overridden: bool) -> list[str]:
    """Return the overrides of a change whose options `find_responsible_options` may name."""
    if change.changes_topology:
        return []
    describe = partial(describe_option, design, overridden=overridden)
    return [setting for setting in change.settings if describe(setting)]


def find_responsible_options(
    design: DesignSpec,
    changes: Iterable[ProposedChange],
    harm: float,
    harm_with: Counterfactual,
    *,
    overridden: bool,
) -> tuple[BlamedOption, ...]:
    """Return the options whose change removes most of a harm, if there are any.

    Of changes with about the same effect, the first counts, and of its options only those that
    contribute, and are valid without the rest of the change. With ``overridden``, an option at its
    default is not blamed.
    """
    describe = partial(describe_option, design, overridden=overridden)
    margin = MIN_EFFECT * harm
    least = harm
    responsible: list[str] = []
    for change in changes:
        named = list_blamable(design, change, overridden=overridden)
        remaining = harm_with(change.settings) if named else None
        if remaining is None or remaining >= least - margin:
            continue
        needed = _select_needed(change, named, remaining + margin, harm_with)
        if needed and harm_with(tuple(needed)) is not None:
            least = remaining
            responsible = needed
    options = (
        BlamedOption(
            parse_override(setting).key, describe(setting), list_stores_of(design, setting)
        )
        for setting in responsible
    )
    return tuple(dict.fromkeys(options))


def _select_needed(
    change: ProposedChange, named: list[str], limit: float, harm_with: Counterfactual
) -> list[str]:
    """Return the ``named`` settings without which a change leaves more harm than a limit."""
    needed = []
    for setting in named:
        without = harm_with(tuple(other for other in change.settings if other != setting))
        if without is None or without > limit:
            needed.append(setting)
    if not needed and len(named) == len(change.settings):
        return named[:1]  # Any one of them is enough.
    return needed
