"""Describe the errors that the recommended steps leave, and what each needs."""

from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from typing import Final

from sengu.experiments.assessment.candidates.errors import RemainingError
from sengu.experiments.config_files.assembly.rules.majorities import majority_at_one_site
from sengu.experiments.phrases import join_words, pluralise
from sengu.models.base.system import ProposedChange

_NEXT_SITE: Final = {1: "a second site", 2: "a third site"}


def describe_errors(errors: Sequence[RemainingError]) -> str:
    """Return the sentence for one or more errors; those with the same need share a clause."""
    clauses = []
    for need, group in _group_by_need(errors).items():
        names = [_name_error(remaining) for remaining in group]
        verb = "needs" if len(names) == 1 else "need"
        clauses.append(f"{join_words(names)} {verb} {need}")

    label = "Remaining error" if len(errors) == 1 else "Remaining errors"
    return f"{label}: {'; '.join(clauses)}."


def count_error_needs(errors: Sequence[RemainingError]) -> Iterator[str]:
    """Yield a short sentence for each need, for a reader who has seen the errors."""
    rules = Counter(remaining.error.rule for remaining in errors)
    new = [remaining for remaining in errors if remaining.is_new]
    for need, group in _group_by_need(errors).items():
        rule, title = group[0].error
        if len(group) > 1:
            yield f"{len(group)} errors need {need}."
        elif rules[rule] > 1 and group == new:  # *Worse* has its title.
            yield f"The new error needs {need}."
        elif rules[rule] > 1:  # Only its title sets it apart from the others of its rule.
            yield f"The error “{title}” needs {need}."
        else:
            yield f"The error {rule} needs {need}."


def _group_by_need(errors: Sequence[RemainingError]) -> dict[str, list[RemainingError]]:
    by_need = defaultdict[str, list[RemainingError]](list)
    for remaining in errors:
        by_need[_describe_need(remaining)].append(remaining)
    return by_need


def _name_error(remaining: RemainingError) -> str:
    rule, title = remaining.error
    name = f"“{title}” [{rule}]"
    return f"{name}, which the steps add," if remaining.is_new else name


def _describe_need(remaining: RemainingError) -> str:
    if remaining.is_abandoned:
        return "only the removal of a program that no client uses any more"

    if remaining.fix is None:
        # One of two sites always has half of the votes.
        if remaining.error.rule == majority_at_one_site.name and remaining.sites == 2:
            return _NEXT_SITE[2]
        return f"a fix that sengu has not simulated ({remaining.advice})"

    change = remaining.fix.change
    if remaining.constraint:
        return describe_forbidden(change, remaining.constraint, remaining.sites)
    if purchase := _name_purchase(change, remaining.sites):
        return purchase

    drawback = "would undo a step" if remaining.undoes_step else "is not recommended"
    return f"“{change.text}”, which {drawback}"


def describe_forbidden(change: ProposedChange, constraint: str, sites: int) -> str:
    """Name what a change needs, and the constraint that forbids it, in a design with some sites."""
    need = f"“{change.brief or change.text}”"
    if constraint.startswith("new-sites"):
        need = _NEXT_SITE.get(sites, "another site")
    elif constraint.startswith("new-hosts"):
        need = pluralise(len(change.new_hosts), "more host")
    return f"{need}, which “{constraint}” forbids"


def _name_purchase(change: ProposedChange, sites: int) -> str:
    if change.adds_site:
        return _NEXT_SITE.get(sites, "another site")
    return pluralise(len(change.new_hosts), "more host") if change.new_hosts else ""
