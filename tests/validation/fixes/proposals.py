"""Every change that could become a step of a design's plan, found without a search."""

import json
from collections.abc import Iterator
from typing import Final, NamedTuple

from sengu import Design, SpecError
from sengu.experiments.advice.search.recipe import build_recipe
from sengu.experiments.assessment.candidates.changed_design import merge_changes
from sengu.experiments.assessment.candidates.changes import (
    candidate_fixes,
    guessed_fixes,
    proposed_changes,
)
from sengu.experiments.assessment.candidates.tiebreakers import list_monitor_moves
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.models.assembly.design.design import DesignSpec
from tests.support.paths import ROOT

YARDSTICK: Final = json.loads((ROOT / "tests/benchmarks/advice/cases.json").read_bytes())


class Transition(NamedTuple):
    """A design before and after some overrides."""

    settings: tuple[str, ...]
    before: DesignSpec
    after: DesignSpec


def load_yardstick_design(case: str) -> Design:
    """Return the design of a case of the yardstick."""
    return Design.of(ROOT / YARDSTICK[case]["design"])


def _change(design: Design, *settings: str) -> Design | None:
    """Return a design with some overrides; None if the search would skip it as invalid."""
    try:
        return Design.of(design, settings)
    except SpecError:
        return None


def list_candidates(design: Design) -> Iterator[Transition]:
    """Yield each single change that the search may try first."""
    spec = design.spec
    changes = (
        *candidate_fixes(spec, ()),
        *guessed_fixes(spec),
        *proposed_changes(spec, only_for_errors=True),
        *list_monitor_moves(spec),
    )
    for settings in dict.fromkeys(change.settings for change in changes):
        if changed := _change(design, *settings):
            yield Transition(settings, spec, changed.spec)


def list_recipe(design: Design) -> Iterator[Transition]:
    """Yield each change of the recipe on top of those before it, and all of them at once.

    The proposals for the final design follow, since that has the most safeguards to carry along.
    """
    changes = build_recipe(FixEvaluator(design, map)).changes
    before = design
    for count, change in enumerate(changes, 1):
        if after := _change(design, *merge_changes(changes[:count])):
            yield Transition(change.settings, before.spec, after.spec)
            before = after
    yield Transition(merge_changes(changes), design.spec, before.spec)

    for change in proposed_changes(before.spec):
        if after := _change(before, *change.settings):
            yield Transition(change.settings, before.spec, after.spec)


def list_host_moves(design: Design) -> Iterator[Transition]:
    """Yield the move of each machine to a new site, whether or not it is proposed."""
    for name, host in design.spec.hosts.items():
        settings = (f"hosts.{name}.site=elsewhere",)
        if not host.pod and (changed := _change(design, *settings)):
            yield Transition(settings, design.spec, changed.spec)
