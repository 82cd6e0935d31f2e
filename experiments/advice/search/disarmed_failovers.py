"""Failovers that a restart of their manager disarms, and the settings that prevent that."""

from collections.abc import Iterable, Iterator
from typing import Final

from sengu.experiments.advice.search.slow_failovers import select_free
from sengu.experiments.assessment.candidates.changed_design import ChangedEvaluator
from sengu.experiments.assessment.candidates.changes import measure_change, proposed_changes
from sengu.experiments.assessment.candidates.first_failover import stays_down
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.restart_chains import (
    RestartChain,
    list_chains,
    try_chains,
)
from sengu.experiments.assessment.differences.variants import BASELINE, Scenario, Settings
from sengu.models.base.override import parse_override
from sengu.models.base.system import ProposedChange

_START_OPTIONS: Final = frozenset({"force", "start-at-boot"})
"""The options that decide whether a manager returns, and whether it then acts."""

_TRIALS: Final = 3
"""Heuristic: the trials of a chain, of which most must leave users down."""


def list_disarming_chains(evaluator: FixEvaluator, settings: Settings) -> list[RestartChain]:
    """Return the chains that keep users down with some overrides, unlike their last fault alone."""
    changed = ChangedEvaluator(evaluator, settings)
    seeds = evaluator.seeds[:_TRIALS]

    disarming = []
    for chain, outcome in try_chains(changed, list_chains(changed.design.spec), seeds).items():
        if stays_down(outcome):
            death = changed.variants.faults(BASELINE)[chain.death]
            alone = changed.trials.replay(BASELINE, [death], seeds)[death]
            if not stays_down(alone):
                disarming.append(chain)
    return disarming


def list_arming_changes(evaluator: FixEvaluator, settings: Settings) -> Iterator[ProposedChange]:
    """Yield the settings after which fewer restarts disarm a failover, the smallest first."""
    current = ChangedEvaluator(evaluator, settings)
    changes = select_free(current, proposed_changes(current.design.spec))

    for change in sorted(changes, key=measure_change):
        if not _sets_start(change.settings) or not current.variants.build(
            Scenario(change.settings)
        ):
            continue
        if is_disarmed_without(evaluator, current.add(change.settings), without=settings):
            yield change


def is_disarmed_without(evaluator: FixEvaluator, settings: Settings, *, without: Settings) -> bool:
    """Return whether more restarts disarm a failover ``without`` some of a design's overrides."""
    if not _sets_start(set(settings) - set(without)):
        return False

    disarming = list_disarming_chains(evaluator, without)
    return bool(disarming) and len(list_disarming_chains(evaluator, settings)) < len(disarming)


def _sets_start(settings: Iterable[str]) -> bool:
    return any(parse_override(setting).key in _START_OPTIONS for setting in settings)
