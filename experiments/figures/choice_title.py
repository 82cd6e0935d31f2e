"""The title of a figure of alternatives: the choice and its largest gain, above its largest cost.

It reads the record of the conclusion, a comparison's `DesignChoice` or a `SweepRecord`, and
`claim.py` words it.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import TYPE_CHECKING, Final

from sengu.experiments.decisions.recommendation import HEADLINE
from sengu.experiments.decisions.recommendation_reasons import CAN_LEAVE_DOWN
from sengu.experiments.figures.claim import (
    Claim,
    Panels,
    Standing,
    Tie,
    Title,
    list_remarks,
    word_claim,
    word_tie,
    word_tied_lead,
)
from sengu.experiments.figures.labels import choose_title
from sengu.experiments.figures.panel_unit import PanelUnit
from sengu.experiments.figures.parameter_names import as_noun, list_subjects, name_rate, name_value
from sengu.experiments.phrases import capitalise_first, join_words
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN_RISK, Metric
from sengu.experiments.study.analysis.design_choice import Change, read_gap
from sengu.experiments.study.analysis.sweep.conclusion import describe_levels, format_bound
from sengu.experiments.study.analysis.sweep.labels import format_values, label_name, quote_label
from sengu.experiments.study.analysis.sweep.metrics import name_briefly
from sengu.experiments.study.analysis.sweep.record import bound_share

if TYPE_CHECKING:
    from sengu.experiments.results.summary import DesignSummary
    from sengu.experiments.study.analysis.design_choice import DesignChoice
    from sengu.experiments.study.analysis.sweep.record import (
        PointPair,
        Ranking,
        SweepPoint,
        SweepRecord,
    )

_MAX_BOUND_SHARE: Final = 0.25
"""Heuristic: a wider bound of a change does not show that a setting hardly matters."""

_EVERY_PROFILE: Final = "under every profile"


def _describe(metrics: Sequence[Metric], varied: Sequence[str]) -> Title:
    """Return a title that names what is drawn, and makes no claim."""
    scope = f" by {join_words(varied)}" if varied else ""
    drawn = capitalise_first(join_words([name_briefly(metric) for metric in metrics]))
    return Title(choose_title(f"{drawn}{scope}", f"Annual estimates{scope}", "Annual estimates"))


def _state_dependence(choice: str, condition: str, leaders: Mapping[str, Sequence[str]]) -> Title:
    """Say that the choice depends on a profile or a rate, and name the leaders under each."""
    listed = "; ".join(f"{join_words(names, 'or')} with {key}" for key, names in leaders.items())
    text = choose_title(
        f"The choice of {choice} depends on {condition}", "The choice depends on the rates"
    )
    return Title(text, f"Leading: {listed}.")


def _mark_fatal(name: str, *, is_fatal: bool) -> str:
    return f"{name} (which {CAN_LEAVE_DOWN})" if is_fatal else name


def _judge_standing(
    reference: object, alternative: object, choices: Collection[object]
) -> Standing:
    if alternative in choices:
        return "leads"
    return "trails" if reference in choices else "neither"


# Comparisons --------------------------------------------------------------------------------------


def title_designs(
    summaries: Sequence[DesignSummary], choices: Mapping[str, DesignChoice], panels: Panels
) -> Title:
    """Return the title of a figure of designs; ``choices`` are by profile."""
    counts = {
        "design": len({summary.design for summary in summaries}),
        "profile": len({summary.profile for summary in summaries}),
    }
    description = _describe(panels.metrics, [kind for kind in counts if counts[kind] > 1])
    if not choices:
        downtime = _state_downtime(summaries, panels.metrics) if counts["design"] == 1 else ""
        return Title(choose_title(downtime, description.text))

    advices = [choice.advice for choice in choices.values()]
    if any(advice.outcome == "too few years" for advice in advices):
        return Title("Too few years to tell the designs apart")
    if not set.intersection(*(set(advice.lead.choices) for advice in advices)):
        leaders = {
            label_name(profile): _quote_marked(choice.advice.lead.choices, choice)
            for profile, choice in choices.items()
        }
        return _state_dependence("design", "the profile", leaders)

    if all(advice.is_tie for advice in advices):
        return _title_tied_designs(choices, panels)
    for profile, choice in choices.items():
        if not choice.advice.is_tie and (
            title := word_claim(_claim_lead(choices, profile), panels)
        ):
            return title

    wins = {metric for advice in advices for won in advice.clear.values() for metric in won}
    if all(metric in HEADLINE and metric not in wins for metric in panels.metrics):
        names = [metric.name for metric in panels.metrics]
        return Title(f"No clear difference in {join_words(names, 'or')}")
    return description


def _quote(design: str) -> str:
    return f"“{label_name(design)}”"


def _quote_marked(designs: Sequence[str], choice: DesignChoice) -> list[str]:
    return [_mark_fatal(_quote(design), is_fatal=design in choice.fatal) for design in designs]


def _title_tied_designs(choices: Mapping[str, DesignChoice], panels: Panels) -> Title:
    """Return the title of a tie. If that rules out the reference, it says what changes."""
    profile, choice = next(iter(choices.items()))
    advice = choice.advice
    lead = advice.lead
    claim = _claim_lead(choices, profile)

    tied = advice.contenders
    is_step = claim.standing == "leads" and lead.alternative in tied and lead.reference not in tied
    equals = _quote_marked([design for design in tied if design != lead.alternative], choice)
    if is_step and (title := word_claim(claim._replace(tie=word_tied_lead(equals)), panels)):
        return title

    endings = []
    if len(choices) > 1:
        is_general = all(set(each.advice.contenders) >= set(tied) for each in choices.values())
        endings = [f" {_EVERY_PROFILE}" if is_general else f" under {label_name(profile)}"]
    tie = Tie(
        groups=[join_words([_quote(design) for design in tied]), f"{len(tied)} designs"],
        fatal=[_quote(design) for design in tied if design in choice.fatal],
        endings=endings,
    )
    remarks = list_remarks(ruled_out=[_quote(design) for design in advice.ruled_out])
    return word_tie(tie, claim._replace(remarks=remarks), panels)


def _claim_lead(choices: Mapping[str, DesignChoice], profile: str) -> Claim:
    """Return the step from the first design to the described one, under one of the profiles."""
    choice = choices[profile]
    advice = choice.advice
    lead = advice.lead
    advices = [each.advice for each in choices.values()]
    lasting = [
        design for design in lead.choices if all(design in each.lead.choices for each in advices)
    ]
    standing = _judge_standing(lead.reference, lead.alternative, lasting)
    favourite = lead.alternative if standing == "leads" else lasting[0]

    others = [
        design for design in advice.contenders if design not in (*lead.choices, lead.alternative)
    ]
    equals = [design for design in lead.choices if design != lead.alternative]
    remarks = list_remarks(
        equals=_quote_marked(equals, choice) if standing == "leads" else (),
        unsafe=[_quote(design) for design in others if design in advice.unsafe],
    )
    ties = [label_name(name) for name, each in choices.items() if each.advice.is_tie]
    if ties and not advice.is_tie:
        remarks.append(f"Under {join_words(ties)}, it is a tie.")

    wins = (set(each.clear.get((lead.alternative, lead.reference), ())) for each in advices)
    condition = f", under {label_name(profile)}" if len(choices) > 1 else ""
    return Claim(
        subjects=[_quote(lead.alternative)],
        name=_quote(lead.alternative),
        references=[_quote(lead.reference)],
        standing=standing,
        changes=choice.changes,
        doubts=choice.doubts,
        comparison=f"Compared with {_quote(lead.reference)}{condition}.",
        remarks=remarks,
        is_fatal=lead.alternative in choice.fatal,
        is_reference_fatal=lead.reference in choice.fatal,
        scopes=[_EVERY_PROFILE] if len(choices) > 1 else [],
        lasting=_quote_marked([favourite], choice),
        general=set.intersection(*wins),
    )


def _state_downtime(summaries: Sequence[DesignSummary], metrics: Sequence[Metric]) -> str:
    """Say how long a single design is down; "" if the figure does not show that."""
    if DOWNTIME not in metrics:
        return ""

    design = label_name(summaries[0].design)
    means = [summary.numbers[DOWNTIME.number] for summary in summaries]
    if any(mean.needed for mean in means):
        return f"Too few {summaries[0].period}s to estimate the downtime of “{design}”"
    minutes = [mean.estimate for mean in means]
    if not any(minutes):
        return f"No downtime was seen with “{design}”"

    amount = PanelUnit.fit(DOWNTIME, minutes).range(min(minutes), max(minutes))
    if any(mean.is_rough for mean in means):
        amount = f"about {amount}"
    if len(summaries) > 1:
        return f"“{design}” is down {amount} a year, depending on the profile"
    return f"“{design}” is down {amount} a year"


# Sweeps -------------------------------------------------------------------------------------------


def title_sweep(record: SweepRecord, panels: Panels, words: Mapping[str, str]) -> Title:
    """Return the title of a sweep's figure; ``words`` names each parameter.

    It describes the row of the conclusion, unless the chosen panels show only another's changes.
    """
    if record.changes_leader:
        leaders = {
            _name_values(ranking.rates, words): _name_marked(record, ranking.choices)
            for ranking in record.rankings
        }
        settings = join_words([words[name] for name in record.settings])
        rates = join_words([as_noun(name_rate(words[name])) for name in record.rates])
        return _state_dependence(settings, rates, leaders)

    if record.ranking and record.ranking.is_tie:
        return _title_tied_values(record, record.ranking, panels, words)

    pairs = list(record.marks.values())
    pairs.sort(key=lambda pair: (pair is record.focus, pair.size, pair.end.name), reverse=True)
    for pair in pairs:
        if pair.clear and (title := _title_step(record, pair, panels, words)):
            return title

    varied = join_words([as_noun(words[name]) for name in record.settings], "or")
    if _moves_fatal_host(record):
        return Title(f"Changing {varied} moves a single point of failure")
    description = _describe(panels.metrics, [words[name] for name in record.parameters])
    if bound := _state_bound(record, panels):
        return Title(choose_title(f"{bound} with {varied}", description.text))
    return description


def _moves_fatal_host(record: SweepRecord) -> bool:
    return len(record.parameters) == 1 and all(map(record.leaves_users_down, record.points))


def _state_bound(record: SweepRecord, panels: Panels) -> str:
    """Bound the change in the first panel, if that is small in every row; may be empty."""
    pairs = list(record.marks.values())
    first = panels.metrics[0]
    share = bound_share(pairs, first)
    is_percentage = "%" in first.unit or first.total == SPLIT_BRAIN_RISK
    if share is None or share > _MAX_BOUND_SHARE or is_percentage:
        return ""
    return f"{capitalise_first(name_briefly(first))} changes by {format_bound(pairs, first)}"


def _title_tied_values(
    record: SweepRecord, ranking: Ranking, panels: Panels, words: Mapping[str, str]
) -> Title:
    """Return the title of a tie. If that rules out the reference, it says what changes."""
    pair = record.focus
    tied = ranking.tied
    is_step = pair and pair.start not in tied and pair.end in tied and pair.end in ranking.choices
    if pair and is_step and (title := _title_step(record, pair, panels, words)):
        return title

    settings = join_words([words[name] for name in record.settings])
    if _moves_fatal_host(record):
        moved = f"A tie: changing {as_noun(settings)} moves a single point of failure"
        return Title(choose_title(moved, "A tie: each value has a single point of failure"))

    names = join_words([_name_briefly(record, point) for point in tied])
    groups = [f"{settings} {names}", names] if len(record.settings) == 1 else [names]
    if len(tied) == len(ranking.points) > 2:
        groups.insert(0, f"all values of {as_noun(settings)}")
    tie = Tie(
        groups=[*groups, f"{len(tied)} values"],
        fatal=[_name_briefly(record, each) for each in tied if record.leaves_users_down(each)],
        endings=_list_tie_endings(record, tied, words),
    )
    if pair is None:
        bound = _state_bound(record, panels)
        return word_tie(tie, None, panels)._replace(subtitle=f"{bound}." if bound else "")

    ruled_out = [point for point in ranking.points if point not in (*tied, *ranking.choices)]
    remarks = list_remarks(ruled_out=[_name_briefly(record, point) for point in ruled_out])
    title = word_tie(tie, _claim_step(record, pair, words)._replace(remarks=remarks), panels)
    return title._replace(points=frozenset((pair.start.name, pair.end.name)))


def _list_tie_endings(
    record: SweepRecord, tied: Sequence[SweepPoint], words: Mapping[str, str]
) -> list[str]:
    """Return ever shorter words on whether a tie holds at every rate."""
    if not record.is_ranked_at_every_rate:
        return []

    scopes = _list_scopes(record, words)
    always_tied = record.list_common([ranking.contenders for ranking in record.rankings])
    if all(each.is_tie for each in record.rankings) and set(tied) <= set(always_tied):
        return [f" {scope}" for scope in scopes]

    lasting = [point for point in tied if point in record.lasting_choices]
    names = join_words(_name_marked(record, lasting or record.lasting_choices[:1]), "or")
    return [f"; {names} holds {scope}" for scope in scopes]


def _list_scopes(record: SweepRecord, words: Mapping[str, str]) -> list[str]:
    rates = join_words([name_rate(words[name]) for name in record.rates])
    return [f"at every swept {rates}", "at every swept rate"]


def _title_step(
    record: SweepRecord, pair: PointPair, panels: Panels, words: Mapping[str, str]
) -> Title | None:
    """Return the title of a row. A gain at every rate gets a cost that it has at any rate."""
    claim = _claim_step(record, pair, words)
    costly = [step for step in _list_same_steps(record, pair.end) if step.gains and step.costs]
    if claim.scopes and claim.standing == "leads" and costly and not pair.costs:
        pair = max(costly, key=lambda step: step.size)
        claim = _claim_step(record, pair, words)._replace(tie=claim.tie)

    title = word_claim(claim, panels)
    return title and title._replace(points=frozenset((pair.start.name, pair.end.name)))


def _claim_step(record: SweepRecord, pair: PointPair, words: Mapping[str, str]) -> Claim:
    """Return the step from a row's reference to that row."""
    new = _list_changed(pair)
    old = {key: pair.start.values[key] for key in new}
    subjects = [capitalise_first(_name_values(new, words))]
    if len(old) == 1:
        (key,) = old
        subjects = list_subjects(words[key], old[key], new[key])

    is_current = old.items() <= record.current.items()
    role = "current" if is_current else "first"
    reference = f"the {role} value, {_join_values(old)}"
    if len(record.settings) > 1:
        reference = f"{_name_values(old, words)} ({role})"
    rates = {key: pair.start.values[key] for key in record.rates}
    condition = f", with {_name_values(rates, words)}" if rates else ""

    ranking = next((each for each in record.rankings if pair.end in each.points), None)
    lasting = [point for point in record.lasting_choices if ranking and point in ranking.choices]
    standing = _judge_standing(pair.start, pair.end, lasting)
    holds = record.is_ranked_at_every_rate

    tie = ""
    if ranking and ranking.is_tie and pair.end in ranking.contenders:
        equals = [point for point in ranking.contenders if point is not pair.end]
        tie = word_tied_lead(_name_marked(record, equals))

    return Claim(
        subjects=subjects,
        name=_join_values(new) if len(record.settings) == 1 else _name_values(new, words),
        references=[_name_values(old, words), format_values(old)],
        standing=standing,
        changes=_list_changes(record, pair),
        doubts=[read_gap(gap) for gap in pair.doubts],
        comparison=f"Compared with {reference}{condition}.",
        remarks=_list_remarks(record, ranking, pair, words) if ranking else (),
        identifier=format_values(new),
        refusal="Keep {}" if is_current else "Prefer {}",
        tie=tie,
        is_fatal=record.leaves_users_down(pair.end),
        is_reference_fatal=record.leaves_users_down(pair.start),
        scopes=_list_scopes(record, words) if holds else (),
        lasting=_name_choice(record, pair.end if standing == "leads" else lasting[0], words)
        if holds
        else (),
        general=_list_general(record, pair.end) if holds else (),
    )


def _list_changed(pair: PointPair) -> dict[str, str]:
    """Return the values in which a row differs from its reference."""
    return {key: text for key, text in pair.end.values.items() if text != pair.start.values[key]}


def _list_changes(record: SweepRecord, pair: PointPair) -> list[Change]:
    changes = []
    for shift in pair.rank(pair.clear):
        before, after = (point.estimates.get(shift.metric) for point in (pair.start, pair.end))
        levels = describe_levels(record.format_of(shift.metric), before, after)
        changes.append(Change(shift.metric, is_rise=shift.direction == "higher", levels=levels))
    return changes


def _list_remarks(
    record: SweepRecord, ranking: Ranking, pair: PointPair, words: Mapping[str, str]
) -> list[str]:
    """Name the rows that are as good as a leader, and the values that cost others the lead."""
    equals = [point for point in ranking.choices if point is not pair.end]
    passed_over = [
        _list_changed(record.marks[point])
        for point in ranking.contenders
        if point.name in ranking.advice.unsafe and point not in (*ranking.choices, pair.end)
    ]
    smallest = [
        values
        for values in passed_over
        if not any(other.items() < values.items() for other in (*passed_over, _list_changed(pair)))
    ]
    return list_remarks(
        equals=_name_marked(record, equals) if pair.end in ranking.choices else (),
        unsafe=[_name_values(values, words) for values in smallest],
    )


def _list_general(record: SweepRecord, point: SweepPoint) -> list[Metric]:
    """Return the metrics that a row's settings change in the same direction at every rate."""
    pairs = _list_same_steps(record, point)
    return [
        metric
        for metric in record.metrics
        if len({pair.direction_of(metric) for pair in pairs}) == 1
    ]


def _list_same_steps(record: SweepRecord, point: SweepPoint) -> list[PointPair]:
    """Return the step to a row's settings at each rate."""
    settings = record.read_settings(point)
    return [pair for end, pair in record.marks.items() if record.read_settings(end) == settings]


def _name_values(values: Mapping[str, str], words: Mapping[str, str]) -> str:
    return join_words([name_value(words[key], text) for key, text in values.items()])


def _name_briefly(record: SweepRecord, point: SweepPoint) -> str:
    settings = record.read_settings(point)
    remark = " (current)" if settings.items() <= record.current.items() else ""
    return _join_values(settings) + remark


def _name_choice(record: SweepRecord, point: SweepPoint, words: Mapping[str, str]) -> list[str]:
    """Return ever shorter names of a row's settings, with any warning."""
    settings = record.read_settings(point)
    names = _name_values(settings, words), format_values(settings)
    return [_mark_fatal(name, is_fatal=record.leaves_users_down(point)) for name in names]


def _name_marked(record: SweepRecord, points: Sequence[SweepPoint]) -> list[str]:
    return [
        _mark_fatal(_name_briefly(record, point), is_fatal=record.leaves_users_down(point))
        for point in points
    ]


def _join_values(values: Mapping[str, str]) -> str:
    labels = [quote_label(text) for text in values.values()]
    return labels[0] if len(labels) == 1 else f"[{format_values(values)}]"
