"""Decide a comparison or a sweep, by the rule in `decisions/recommendation.py`."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Final, NamedTuple

from sengu.experiments.estimate.analysis.sweep.judging import judge_sweep
from sengu.experiments.estimate.analysis.sweep.record import SweepRecord, bound_share
from sengu.experiments.estimate.conclusion.cautions import list_cautions
from sengu.experiments.estimate.conclusion.record import (
    Choice,
    Conclusion,
    Option,
    Outcome,
    Rival,
    Step,
)
from sengu.experiments.estimate.conclusion.steps import (
    build_step,
    list_design_changes,
    list_row_changes,
    read_option,
)
from sengu.experiments.estimate.decisions.lead import sort_by_harm
from sengu.experiments.estimate.decisions.recommendation import Recommendation, recommend
from sengu.experiments.results.metrics import DOWNTIME, WORST_YEAR, Metric
from sengu.experiments.results.summary import DesignSummary
lazy from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints

MAX_BOUND_SHARE: Final = 0.25
"""Heuristic: a wider bound of a change does not show that a parameter hardly matters."""


class _Group(NamedTuple):
    """The options under one condition, and the step to each, by name; the reference is first.

    The steps of a sweep are sorted by their size, the largest first.
    """

    summaries: Mapping[str, DesignSummary]
    options: Mapping[str, Option]
    steps: Mapping[str, Step]
    advice: Recommendation | None

    @property
    def leaders(self) -> list[Option]:
        """The options that may be chosen, the preferred one first."""
        if self.advice is None or self.advice.outcome == "too few years":
            return []
        return self.select(self.advice.lead.choices)

    def select(self, names: Sequence[str]) -> list[Option]:
        """Return the options with these names."""
        return [self.options[name] for name in names]


def conclude(
    points: SweptPoints, asked: Sequence[Metric] = (), decided: Metric | None = None
) -> Conclusion:
    """Return the decision between some designs, or between the rows of a sweep.

    The changes include the ``asked`` metrics, which never affect the choice. ``decided`` is the
    metric of ``--decide``.
    """
    is_sweep = all(summary.swept_values for summary in points.summaries)
    sweep = judge_sweep(points, asked) if is_sweep else None
    groups = _group_rows(points, sweep) if sweep else _group_designs(points, asked, decided)

    keys = [{option.key for option in group.leaders} for group in groups if group.leaders]
    lasting = set.intersection(*keys) if keys else set()
    preferred = [each.key for group in groups for each in group.leaders if each.key in lasting]

    # The conclusion is about the current rates, unless the options differ only under others.
    current = next((g for g in groups if sweep and sweep.reference.name in g.options), groups[0])
    differing = [group for group in (current, *groups) if _differs(group, is_sweep=is_sweep)]
    main_group = (differing or [current])[0]
    preferred = [each.key for each in main_group.leaders if each.key in lasting] or preferred

    choices = [_choose(points, group, preferred[:1], is_sweep=is_sweep) for group in groups]
    main = next(each for each, group in zip(choices, groups, strict=True) if group is main_group)
    leader = main.leader if lasting else None
    return Conclusion(
        choices=choices,
        main=main,
        leader=leader,
        best=_find_best([current] if sweep else groups) if leader else None,
        bounds=_bound_changes(sweep) if sweep else {},
        only_rates=is_sweep and not points.settings,
        only_shape=is_sweep and points.varies_only_shape,
        sweep=sweep,
    )


def _group_rows(points: SweptPoints, sweep: SweepRecord) -> list[_Group]:
    pairs = sorted(sweep.marks.values(), key=lambda pair: (pair.size, pair.end.name), reverse=True)

    groups = []
    for rows in points.groups:
        reference = points.find_reference(rows)
        summaries = {row.design: row for row in (reference, *rows)}
        options = {name: read_option(points, row, sweep) for name, row in summaries.items()}
        advice = sweep.recommendations.get(reference.design)

        steps = {}
        for pair in pairs:
            if pair.end.name in options:
                ends = options[pair.start.name], options[pair.end.name]
                changes = list_row_changes(sweep, pair)
                steps[pair.end.name] = build_step(points, advice, *ends, changes)
        groups.append(_Group(summaries, options, steps, advice))
    return groups


def _group_designs(
    points: SweptPoints, asked: Sequence[Metric], decided: Metric | None
) -> list[_Group]:
    groups = []
    for profile in dict.fromkeys(summary.profile for summary in points.summaries):
        summaries = {each.design: each for each in points.summaries if each.profile == profile}
        options = {name: read_option(points, each, None) for name, each in summaries.items()}
        first, *others = summaries.values()
        if not others:
            groups.append(_Group(summaries, options, {}, None))
            continue

        compared = [summary.point for summary in summaries.values()]
        unsafe = points.list_unsafe(list(summaries))
        advice = recommend(points.estimates, compared, decided, unsafe=unsafe)

        steps = {}
        for other in others:
            ends = options[first.design], options[other.design]
            changes = list_design_changes(points, advice, first, other, asked)
            steps[other.design] = build_step(points, advice, *ends, changes)
        groups.append(_Group(summaries, options, steps, advice))
    return groups


def _differs(group: _Group, *, is_sweep: bool) -> bool:
    """Return whether a sweep marks any row, or whether designs are not tied."""
    if is_sweep:
        return any(step.changes for step in group.steps.values())
    return group.advice is not None and not group.advice.is_tie


def _find_best(groups: Sequence[_Group]) -> str | None:
    """Return the option that dominates all others in each of the groups, if there is one."""
    recommended = {group.advice.design if group.advice else "" for group in groups}
    return (recommended.pop() or None) if len(recommended) == 1 else None


def _bound_changes(sweep: SweepRecord) -> dict[Metric, float]:
    """Bound the downtime, and that of a bad year if it was compared, unless a row is marked."""
    bounds = {}
    for metric in (DOWNTIME, WORST_YEAR):
        share = bound_share(list(sweep.marks.values()), metric)
        if share is None or any(sweep.is_marked(row, metric) for row in sweep.points):
            continue
        if metric == DOWNTIME or share <= MAX_BOUND_SHARE:
            bounds[metric] = share
    return bounds


def _choose(
    points: SweptPoints, group: _Group, preferred: Sequence[object], *, is_sweep: bool
) -> Choice:
    """Return the choice of a group; a leader with a ``preferred`` key goes first."""
    reference = next(iter(group.summaries.values()))
    choice = Choice(
        outcome="no effect",
        profile=reference.profile,
        rates=points.read_rates(reference) if is_sweep else {},
        options=list(group.options.values()),
        advice=group.advice,
    )

    if group.leaders:
        leader = min(group.leaders, key=lambda option: option.key not in preferred)
        choice = _add_leader(points, choice, group, leader)
    elif group.advice:
        step = group.steps[group.advice.lead.alternative]
        choice = replace(choice, outcome="too few years", step=step)
    elif effects := [step for step in group.steps.values() if step.changes]:
        choice = replace(choice, outcome="effect", step=effects[0])
    return replace(choice, cautions=list(list_cautions(points, choice, group.summaries)))


def _add_leader(points: SweptPoints, choice: Choice, group: _Group, leader: Option) -> Choice:
    advice = group.advice
    assert advice is not None
    step = group.steps.get(leader.name) or _find_nearest_step(group, advice)
    rival = _find_rival(group, advice, leader, step)

    outcome: Outcome = "ahead"
    if advice.design:
        outcome = "best"
    elif rival:
        outcome = "trade-off"
    elif advice.is_tie and leader.name in advice.contenders:
        outcome = "tie"

    unsafe = [name for name in advice.unsafe if name in advice.contenders and name != leader.name]
    return replace(
        choice,
        outcome=outcome,
        leader=leader,
        step=step,
        equals=[option for option in group.leaders if option is not leader],
        rival=rival,
        unsafe=group.select(unsafe),
        ruled_out=group.select(advice.ruled_out),
        sturdiest=group.select(_list_sturdiest(points, advice.contenders) if advice.is_tie else ()),
    )


def _find_nearest_step(group: _Group, advice: Recommendation) -> Step:
    """Return the step that best shows what staying with the reference gains and costs."""

    def rank(name: str) -> tuple[bool, bool, bool, bool, bool]:
        step = group.steps[name]
        return (
            not step.is_notable,
            name not in advice.contenders,
            not step.changes,
            name != advice.lead.alternative,
            name in advice.unsafe,
        )

    others = sort_by_harm(advice.evidence, advice.evidence.designs[1:])
    return group.steps[min(others, key=rank)]


def _find_rival(group: _Group, advice: Recommendation, leader: Option, step: Step) -> Rival | None:
    """Return an option that beats the leader in a metric, at a price; first one of the step."""
    beats = advice.evidence.has_decisive_advantage
    contenders = group.select(sort_by_harm(advice.evidence, advice.contenders))
    rivals = [
        option
        for option in (step.start, step.end, *contenders)
        if beats(option.name, leader.name)
        and (beats(leader.name, option.name) or option.name in advice.unsafe)
    ]
    if not rivals:
        return None

    rival = rivals[0]
    return Rival(
        option=rival,
        advantage=advice.decisive[rival.name, leader.name][0],
        disadvantage=next(iter(advice.decisive[leader.name, rival.name]), None),
    )


def _list_sturdiest(points: SweptPoints, tied: Sequence[str]) -> list[str]:
    """Return the designs that survive all that the others do and more, on no more hardware."""
    if not points.losses or not points.inputs:
        return []

    def excels(name: str, other: str) -> bool:
        design = points.inputs[name].design
        rival = points.inputs[other].design
        is_larger = len(design.hosts) > len(rival.hosts) or len(design.sites) > len(rival.sites)
        return not is_larger and points.losses[name].survives_more(points.losses[other])

    fewest_fatal = min(len(points.losses[name].fatal) for name in tied)
    leaders = [name for name in tied if len(points.losses[name].fatal) == fewest_fatal]
    others = [name for name in tied if name not in leaders]
    if others and all(excels(leader, other) for leader in leaders for other in others):
        return leaders
    return []
