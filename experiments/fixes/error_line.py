"""Describe the errors that the recommended steps leave, and what each needs, in one sentence."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Sequence
from typing import Final

from sengu.experiments.config_files.assembly.rules.majorities import majority_at_one_site
from sengu.experiments.fixes.errors import RemainingError
from sengu.experiments.phrases import join_words, pluralise

_NEXT_SITE: Final = {1: "a second site", 2: "a third site"}


def describe_errors(errors: Sequence[RemainingError], *, with_titles: bool) -> str:
    """Return the sentence for one or more errors."""
    clauses = list_error_needs(errors, with_titles=with_titles)
    label = "Remaining error" if len(errors) == 1 else "Remaining errors"
    return f"{label}: {'; '.join(clauses)}."


def list_error_needs(errors: Sequence[RemainingError], *, with_titles: bool) -> list[str]:
    """Say what each error needs; those with the same need share a clause.

    A reader who has seen the errors of the unchanged design needs no titles, except of new ones.
    """
    by_need = defaultdict[str, list[RemainingError]](list)
    for remaining in errors:
        by_need[_describe_need(remaining)].append(remaining)

    clauses = []
    for need, group in by_need.items():
        counts = Counter(_name_error(remaining, with_title=with_titles) for remaining in group)
        names = [name + _format_repeats(count) for name, count in counts.items()]
        verb = "needs" if len(names) == 1 else "need"
        clauses.append(f"{join_words(names)} {verb} {need}")
    return clauses


def _name_error(remaining: RemainingError, *, with_title: bool) -> str:
    rule, title = remaining.error
    if remaining.is_new:
        return f"“{title}” [{rule}], which the steps add,"
    return f"“{title}” [{rule}]" if with_title else rule


def _format_repeats(count: int) -> str:
    if count == 1:
        return ""
    if count == 2:
        return " (twice)"
    return f" ({count} times)"


def _describe_need(remaining: RemainingError) -> str:
    if remaining.fix is None:
        # One of two sites always has half of the votes.
        if remaining.error.rule == majority_at_one_site.name and remaining.sites == 2:
            return _NEXT_SITE[2]
        return f"a fix that sengu has not simulated ({remaining.advice})"

    change = remaining.fix.change
    if change.adds_site:
        return _NEXT_SITE.get(remaining.sites, "another site")
    if change.new_hosts:
        return pluralise(len(change.new_hosts), "more host")

    drawback = "would undo a step" if remaining.undoes_step else "is not recommended"
    return f"“{change.text}”, which {drawback}"
