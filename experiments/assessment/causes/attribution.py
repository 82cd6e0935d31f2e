"""Attribute a harm to a setting, but only if a simulation with another value changes the harm."""

from collections.abc import Callable, Iterable
from functools import partial
from typing import Final

from sengu.experiments.assessment.candidates.changes import (
    candidate_fixes,
    guessed_fixes,
    list_stores_of,
)
from sengu.experiments.assessment.candidates.options import describe_option
from sengu.experiments.assessment.findings.finding import BlamedOption
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.override import parse_override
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
        for change in (*candidate_fixes(design, ()), *guessed_fixes(design)):
            if option not in change.overrides[0].keys:
                continue
            new_harm = harm_with(change.settings)
            if new_harm is not None and abs(new_harm - harm) > MIN_EFFECT * harm:
                return True
        return False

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
    mean_harm_with: Counterfactual | None = None,
) -> tuple[BlamedOption, ...]:
    """Return the options whose change removes most of a harm, if there are any.

    Of changes with about the same effect, the first counts, and of its options only those that
    contribute, and matter without the rest of the change. With ``overridden``, an option at its
    default is not blamed. ``mean_harm_with`` covers many trials. It then chooses among the options
    of one change, since a different timer may decide each trial.
    """
    margin = MIN_EFFECT * harm
    least_harm = harm
    responsible: list[str] = []
    for change in changes:
        blamable = list_blamable(design, change, overridden=overridden)
        if not blamable:
            continue
        remaining_harm = harm_with(change.settings)
        if remaining_harm is None or remaining_harm >= least_harm - margin:
            continue

        if mean_harm_with and len(blamable) > 1:
            needed = _select_needed_on_average(change, blamable, mean_harm_with)
            measure = mean_harm_with
        else:
            needed = _select_needed(change, blamable, remaining_harm + margin, harm_with)
            measure = harm_with

        if needed and _matter_alone(needed, measure):
            least_harm = remaining_harm
            responsible = needed

    options = []
    for setting in responsible:
        key = parse_override(setting).key
        description = describe_option(design, setting, overridden=overridden)
        options.append(BlamedOption(key, description, list_stores_of(design, setting)))
    return tuple(dict.fromkeys(options))


def _matter_alone(settings: list[str], harm_with: Counterfactual) -> bool:
    """Return whether some settings change a harm. The timeout of a disabled feature does not."""
    before = harm_with(())
    after = harm_with(tuple(settings))
    if before is None or after is None:
        return False
    return abs(after - before) > MIN_EFFECT * before


def _select_needed_on_average(
    change: ProposedChange, blamable: list[str], mean_harm_with: Counterfactual
) -> list[str]:
    before = mean_harm_with(())
    after = mean_harm_with(change.settings)
    assert before is not None and after is not None
    return _select_needed(change, blamable, after + MIN_EFFECT * before, mean_harm_with)


def _select_needed(
    change: ProposedChange, blamable: list[str], limit: float, harm_with: Counterfactual
) -> list[str]:
    """Return the ``blamable`` settings without which a change leaves more harm than a limit."""
    needed = []
    for setting in blamable:
        other_settings = tuple(other for other in change.settings if other != setting)
        harm_without = harm_with(other_settings)
        if harm_without is None or harm_without > limit:
            needed.append(setting)

    if not needed and len(blamable) == len(change.settings):
        return blamable[:1]  # Any one of them is enough.
    return needed
