"""Decide a comparison or a sweep, by the rule in `decisions/recommendation.py`."""

from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints
from sengu.experiments.estimate.conclusion.cautions import list_cautions
from sengu.experiments.estimate.conclusion.record import (
    Choice,
    ComparedOption,
    Conclusion,
    OptionStep,
    Outcome,
)
from sengu.experiments.estimate.conclusion.steps import (
    build_step,
    measure_harm_s,
    read_options,
)
from sengu.experiments.estimate.decisions.lead import sort_by_harm
from sengu.experiments.estimate.decisions.recommendation import Recommendation, recommend
from sengu.experiments.results.metrics import HARM, Metric
from sengu.experiments.results.summary import DesignSummary

MAX_CANDIDATES: Final = 10
"""Heuristic: the rule compares each two values, so it gets only the least harmful of many."""

_SITE_GAIN_S: Final = 60.0
"""Heuristic: the weighted harm that a choice must save a year, if it makes a site's loss fatal."""


def conclude(
    points: SweptPoints, asked: Sequence[Metric] = (), decided: Metric | None = None
) -> Conclusion:
    """Return the decision between some designs, or between the values of a sweep.

    The changes include the ``asked`` metrics, which never affect the choice. ``decided`` is the
    metric of ``--decide``.
    """
    compared = [_compare(points, group, asked, decided) for group in points.groups]
    leaders = [[option.key for option in _list_leaders(choice)] for choice in compared]
    lasting = [key for keys in leaders for key in keys if all(key in k for k in leaders if k)]

    # The conclusion is about the current rates, unless the options differ only under others.
    reference = points.find_reference(points.summaries)
    current = next(i for i, group in enumerate(points.groups) if reference in group)
    differing = (i for i in (current, *range(len(compared))) if _differs(compared[i]))
    main = next(differing, current)

    preferred = [key for key in leaders[main] if key in lasting] or lasting
    choices = [_choose(points, choice, preferred[:1]) for choice in compared]
    leader = choices[main].leader if lasting else None
    return Conclusion(
        choices=choices,
        main=choices[main],
        leader=leader,
        best=_find_best([choices[current]] if points.names else choices) if leader else None,
    )


def _compare(
    points: SweptPoints,
    group: Sequence[DesignSummary],
    asked: Sequence[Metric],
    decided: Metric | None,
) -> Choice:
    """Return the options under one condition with their differences, but no leader yet."""
    options = read_options(points, group)
    reference = options[group.index(points.find_reference(group))]
    advice = _recommend(points, options, decided)

    others = [option for option in options if option is not reference]
    steps = {each.name: build_step(points, advice, reference, each, asked) for each in others}
    return Choice(
        outcome="too few years" if advice and _lacks_years(points, advice) else "no effect",
        rates=points.read_rates(reference.summary),
        options=options,
        reference=reference,
        steps=steps,
        advice=advice,
    )


def _recommend(
    points: SweptPoints,
    options: Sequence[ComparedOption],
    decided: Metric | None,
) -> Recommendation | None:
    """Compare the options that can be chosen; None unless there are several.

    Only a clear gain is a reason to leave today's option. Without that, the least harmful safe
    option takes its place, so that the order of the values decides nothing.
    """
    real = [option for option in options if option.summary.runs and option.is_eligible]
    if len(real) < 2 or points.varies_only_rates or points.all_lose_a_failover:
        return None

    current = next((option for option in real if option.is_current), None)
    today = current.name if current else None
    unsafe = points.list_unsafe([option.name for option in real], today)
    if current:
        others = [option for option in real if option.name not in unsafe]
        unsafe += [option.name for option in others if _gives_up_site(points, current, option)]
    if len(unsafe) == len(real):
        unsafe = []

    def rank(option: ComparedOption) -> tuple[float, str]:
        return option.weighted_s, option.name

    first = min(real, key=lambda each: (each.name != today, each.name in unsafe, rank(each)))
    others = sorted((option for option in real if option is not first), key=rank)
    candidates = [first, *others][: MAX_CANDIDATES if points.names else None]
    compared = [option.summary.point for option in candidates]
    return recommend(
        points.estimates, compared, decided, unsafe=unsafe, priorities=first.priorities
    )


def _gives_up_site(points: SweptPoints, today: ComparedOption, option: ComparedOption) -> bool:
    """Return whether an option survives the loss of fewer sites than today's, for a small gain."""
    if today.name not in points.losses or today.name not in points.inputs:
        return False

    sites = set(points.inputs[today.name].design.sites)
    before, after = (sites.intersection(points.losses[each.name].fatal) for each in (today, option))
    gain_s = today.weighted_s - option.weighted_s
    return len(after) > len(before) and gain_s <= _SITE_GAIN_S


def _lacks_years(points: SweptPoints, advice: Recommendation) -> bool:
    """Return whether the sample is too small to rank the options, or to call a sweep a tie."""
    is_doubtful_tie = bool(points.names) and advice.is_tie and points.estimates.has_few_years
    return advice.outcome == "too few years" or is_doubtful_tie


def _list_leaders(choice: Choice) -> list[ComparedOption]:
    """Return the options that may be chosen, the preferred one first."""
    if choice.advice is None or choice.outcome == "too few years":
        return []

    by_name = {option.name: option for option in choice.options}
    return [by_name[name] for name in choice.advice.lead.choices]


def _differs(choice: Choice) -> bool:
    """Return whether any option has a clear annual difference from the reference."""
    return any(change.decides for step in choice.steps.values() for change in step.changes)


def _find_best(choices: Sequence[Choice]) -> str | None:
    """Return the option that dominates all others under each of some conditions, if any."""
    names = {each.leader.name if each.leader and each.outcome == "best" else "" for each in choices}
    return (names.pop() or None) if len(names) == 1 else None


def _choose(points: SweptPoints, choice: Choice, preferred: Sequence[object]) -> Choice:
    """Complete a choice; a leader with a ``preferred`` key goes first."""
    if leaders := _list_leaders(choice):
        leader = min(leaders, key=lambda option: option.key not in preferred)
        rivals = _rank_rivals(points, choice, leader)
        choice = replace(
            choice,
            outcome=_judge_lead(choice, leader),
            leader=leader,
            equals=[option for option in leaders if option is not leader],
            step=choice.steps.get(leader.name) or rivals[0],
            rivals=rivals,
        )
    elif effects := [step for step in choice.steps.values() if step.changes]:
        outcome: Outcome = "too few years" if choice.advice else "effect"
        choice = replace(choice, outcome=outcome, step=max(effects, key=_measure_effect))

    return replace(choice, cautions=list(list_cautions(points, choice)))


def _measure_effect(step: OptionStep) -> tuple[float, float, str]:
    """Return a sort key: the clear changes as weighted harm, and then as shares of their levels."""
    harm_s = sum(measure_harm_s(step, each) for each in step.changes if each.metric in HARM)
    return harm_s, sum(change.share for change in step.changes), step.end.name


def _judge_lead(choice: Choice, leader: ComparedOption) -> Outcome:
    advice = choice.advice
    assert advice is not None
    if advice.design == leader.name:
        return "best"

    beats = advice.evidence.has_decisive_advantage
    for rival in (*advice.contenders, advice.lead.reference):
        has_price = beats(leader.name, rival) or rival in advice.unsafe
        if beats(rival, leader.name) and has_price:
            return "trade-off"

    is_tied = advice.is_tie and leader.name in advice.contenders
    return "tie" if is_tied and leader.name == advice.lead.reference else "ahead"


def _rank_rivals(points: SweptPoints, choice: Choice, leader: ComparedOption) -> list[OptionStep]:
    """Return the step from the leader to each rival; the first best shows what is at stake."""
    advice = choice.advice
    assert advice is not None

    by_name = {option.name: option for option in choice.options}
    rivals = [by_name[name] for name in sort_by_harm(advice.evidence, advice.evidence.designs)]
    steps = [
        choice.steps[rival.name]
        if leader is choice.reference
        else build_step(points, advice, leader, rival, ())
        for rival in rivals
        if rival is not leader
    ]

    def rank(step: OptionStep) -> tuple[bool, ...]:
        name = step.end.name
        return (
            not any(gain.decides for gain in step.gains),
            not step.is_notable,
            name not in advice.contenders,
            not step.changes,
            name != advice.lead.alternative,
            name in advice.unsafe,
        )

    return sorted(steps, key=rank)
