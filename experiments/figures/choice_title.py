"""The title of a figure of alternatives: the choice and its largest gain, above its largest cost.

It renders the record of the conclusion: a comparison's `DesignChoice`, or a `SweepRecord`.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from itertools import product
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.decisions.recommendation import HEADLINE
from sengu.experiments.figures.labels import choose_title
from sengu.experiments.figures.panel_unit import PanelUnit
from sengu.experiments.figures.parameter_names import as_noun, list_subjects, name_value
from sengu.experiments.phrases import capitalise_first, join_first, join_words
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN_RISK, Metric
from sengu.experiments.study.analysis.design_choice import Change
from sengu.experiments.study.analysis.sweep.conclusion import describe_levels, format_bound
from sengu.experiments.study.analysis.sweep.labels import format_values, quote_label
from sengu.experiments.study.analysis.sweep.metrics import FAILOVER_OUTAGE, name_briefly
from sengu.experiments.study.analysis.sweep.record import bound_share

if TYPE_CHECKING:
    from sengu.experiments.results.summary import DesignSummary
    from sengu.experiments.study.analysis.design_choice import DesignChoice
    from sengu.experiments.study.analysis.sweep.record import PointPair, SweepPoint, SweepRecord

_MAX_NAMES: Final = 3

_MAX_BOUND_SHARE: Final = 0.25
"""Heuristic: a wider bound of a change does not show that a setting hardly matters."""


class Panels(NamedTuple):
    """The metrics of a figure. If the user chose them, its title speaks of no other metric."""

    metrics: Sequence[Metric]
    are_chosen: bool = True


class Title(NamedTuple):
    """A title, its subtitle, and the names of the points that it compares."""

    text: str
    subtitle: str = ""
    points: frozenset[str] = frozenset()


class _Claim(NamedTuple):
    """A step from a reference to an alternative.

    Attributes:
        subjects: ever shorter names of the step.
        changes: its clear effects, the largest first.
        comparison: sentences on the reference, and on any alternatives that are as good.
        identifier: its name in the table, in case no subject is short enough.
        is_choice: whether somebody can choose the step, unlike a change of a rate.
        refusals: if the reference leads, ever shorter openings that say so.
        is_fatal: whether the step leaves users down when some host dies.
        scope: words for all profiles or rates; ``general`` are the metrics that change in each.
    """

    subjects: Sequence[str]
    changes: Sequence[Change]
    comparison: str
    identifier: str = ""
    is_choice: bool = True
    refusals: Sequence[str] = ()
    is_fatal: bool = False
    scope: str = ""
    general: Collection[Metric] = ()


def _word_claim(claim: _Claim, panels: Panels) -> Title | None:
    """Return the title of a claim; None if the figure shows none of its changes."""
    drawn = [change for change in claim.changes if change.metric in panels.metrics]
    ranked = list(dict.fromkeys((*drawn, *claim.changes)))
    candidates = drawn if panels.are_chosen else ranked
    if not candidates:
        return None

    # The leader's gain is a fall, or a rise that it avoids.
    reasons = [change for change in candidates if change.is_rise == bool(claim.refusals)]
    if not claim.is_choice:
        reasons = []
    main = (reasons or candidates)[0]
    if not reasons:
        claim = claim._replace(refusals=())

    opposite = [change for change in ranked if change.is_rise != main.is_rise]
    named = opposite[:1] + [change for change in opposite[1:] if change.metric == FAILOVER_OUTAGE]
    opening = "Cost:" if reasons and not claim.refusals else "But"
    sentences = [f"{opening} {', and '.join(map(_state_change, named))}."] if named else []
    if reasons and not (named or claim.is_fatal or claim.refusals):
        sentences = ["It has no clear cost."]
    return Title(
        choose_title(*_list_wordings(claim, main)), " ".join([*sentences, claim.comparison])
    )


def _list_wordings(claim: _Claim, main: Change) -> Iterator[str]:
    """Yield ever shorter titles."""
    if claim.refusals:
        clause = _state_change(main)
        endings = (clause, clause.removesuffix(" a year"), _state_change(main._replace(levels="")))
        yield from (f"{opening} {ending}" for opening, ending in product(claim.refusals, endings))
        return

    effect = f"{'raises' if main.is_rise else 'cuts'} {_name(main.metric)}"
    quantified = f"{effect} {_quantify(main)}".rstrip()
    predicates = [quantified, quantified.removesuffix(" a year"), effect]
    if main.metric in claim.general:
        predicates.insert(0, f"{effect} {claim.scope}")
    if claim.is_fatal and not main.is_rise:
        effects = (effect, f"cuts {_name(main.metric, brief=True)}")
        predicates = [f"{each}, but can leave users down" for each in effects]
        predicates.append("can leave users down")
    yield from (f"{subject} {each}" for each, subject in product(predicates, claim.subjects))
    yield from (f"{claim.identifier} {each}" for each in predicates if claim.identifier)


def _state_change(change: Change) -> str:
    """Word a change as a clause: ``downtime rises from 12 to 21 min a year``."""
    verb = "rise" if change.is_rise else "fall"
    if not change.metric.is_count:
        verb += "s"
    return f"{_name(change.metric)} {verb} {_quantify(change)}".rstrip()


def _quantify(change: Change) -> str:
    """Return the two levels of a change; nothing if the sample is too small to quote them."""
    if not change.levels.startswith("from"):
        return ""
    is_annual = change.metric.is_per_year and not change.levels.endswith(("seen", "”"))
    return f"{change.levels} a year" if is_annual else change.levels


def _name(metric: Metric, *, brief: bool = False) -> str:
    """Name a metric within a sentence."""
    if brief and metric.store and metric.total == SPLIT_BRAIN_RISK:
        return f"the risk in {metric.store}"  # The heading of its panel has the full name.
    article = "the " if metric.name.startswith("the ") else ""
    return article + name_briefly(metric)


def _state_tie(equals: Sequence[str]) -> str:
    """Return a further sentence on the alternatives that are as good as the leader, if any."""
    names = join_words(equals) if len(equals) <= _MAX_NAMES else join_first(equals, _MAX_NAMES)
    return f" Overall, it is tied with {names}." if equals else ""


def _describe(metrics: Sequence[Metric], varied: Sequence[str]) -> Title:
    """Return a title that names what is drawn, and makes no claim."""
    scope = f" by {join_words(varied)}" if varied else ""
    drawn = capitalise_first(join_words([name_briefly(metric) for metric in metrics]))
    return Title(choose_title(f"{drawn}{scope}", f"Annual estimates{scope}", "Annual estimates"))


def _state_dependence(choice: str, condition: str, leaders: Mapping[str, Sequence[str]]) -> Title:
    """Say that the choice depends on a profile or a rate, and name the leaders under each."""
    listed = "; ".join(f"{join_words(names, 'or')} with {key}" for key, names in leaders.items())
    text = choose_title(
        f"The best {choice} depends on {condition}", "The best choice depends on the rates"
    )
    return Title(text, f"Leading: {listed}.")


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

    advices = {profile: choice.advice for profile, choice in choices.items()}
    if any(advice.outcome == "too few years" for advice in advices.values()):
        return Title("Too few years to tell the designs apart")
    leaders = {key: [f"“{name}”" for name in advice.leaders] for key, advice in advices.items()}
    if not set.intersection(*map(set, leaders.values())):
        return _state_dependence("design", "the profile", leaders)

    for profile in choices:
        if title := _word_claim(_claim_lead(choices, profile), panels):
            return title

    wins = {metric for each in advices.values() for won in each.clear.values() for metric in won}
    if all(metric in HEADLINE and metric not in wins for metric in panels.metrics):
        names = [metric.name for metric in panels.metrics]
        return Title(f"No clear difference in {join_words(names, 'or')}")

    tied, *_ = leaders.values()
    others = [f"“{each.design}”" for each in summaries if f"“{each.design}”" not in tied]
    if len(tied) > 1 and others and len(choices) == 1 and not panels.are_chosen:
        text = choose_title(f"A tie between {join_words(tied)}", description.text)
        return Title(text, f"Ruled out: {join_first(others)}.")
    return description


def _claim_lead(choices: Mapping[str, DesignChoice], profile: str) -> _Claim:
    """Return the step from the runner-up to the leader, under one of the profiles."""
    advice, changes, is_fatal = choices[profile]
    lead = advice.lead
    wins = (each.advice.clear.get((lead.leader, lead.runner_up), ()) for each in choices.values())
    equals = [f"“{name}”" for name in advice.leaders if name != lead.leader]
    condition = f", under {profile}" if len(choices) > 1 else ""
    has_third = len({design for design, _ in advice.better}) > 2
    role = "the runner-up, " if has_third and not equals else ""
    return _Claim(
        subjects=[f"“{lead.leader}”"],
        changes=changes,
        comparison=f"Compared with {role}“{lead.runner_up}”{condition}.{_state_tie(equals)}",
        is_fatal=is_fatal,
        scope="under every profile",
        general=set.intersection(*map(set, wins)) if condition else (),
    )


def _state_downtime(summaries: Sequence[DesignSummary], metrics: Sequence[Metric]) -> str:
    """Say how long a single design is down; "" if the figure does not show that."""
    if DOWNTIME not in metrics:
        return ""

    design = summaries[0].design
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
            _join_values(ranking.rates): [
                _join_values(record.read_settings(point)) for point in ranking.lowest
            ]
            for ranking in record.rankings
        }
        settings = join_words([words[name] for name in record.settings])
        rates = join_words([as_noun(words[name]) for name in record.rates])
        return _state_dependence(settings, rates, leaders)

    pairs = list(record.marks.values())
    for pair in sorted(pairs, key=lambda pair: (pair is record.focus, pair.size), reverse=True):
        if pair.clear and (title := _title_step(record, pair, panels, words)):
            return title

    varied = join_words([as_noun(words[name]) for name in record.settings], "or")
    if len(record.parameters) == 1 and all(map(record.leaves_users_down, record.points)):
        return Title(f"Changing {varied} moves a single point of failure")

    first = panels.metrics[0]
    description = _describe(panels.metrics, [words[name] for name in record.parameters])
    share = bound_share(pairs, first)
    is_percentage = "%" in first.unit or first.total == SPLIT_BRAIN_RISK
    if share is None or share > _MAX_BOUND_SHARE or is_percentage:
        return description
    bound = f"{capitalise_first(name_briefly(first))} changes by {format_bound(pairs, first)}"
    return Title(choose_title(f"{bound} with {varied}", description.text))


def _title_step(
    record: SweepRecord, pair: PointPair, panels: Panels, words: Mapping[str, str]
) -> Title | None:
    """Return the title of a row. A gain at every rate gets the cost of the largest change."""

    def rank(step: PointPair) -> tuple[bool, tuple[float, float]]:
        has_cost = any(shift.direction == "higher" for shift in step.clear)
        return has_cost, step.size

    largest = max(_list_same_steps(record, pair.end), key=rank)
    for step in (largest, pair):
        claim = _claim_step(record, step, words)
        title = _word_claim(claim, panels)
        is_general = bool(title and claim.scope and title.text.endswith(claim.scope))
        if title and (is_general or step is pair):
            return title._replace(points=frozenset((step.start.name, step.end.name)))
    return None


def _claim_step(record: SweepRecord, pair: PointPair, words: Mapping[str, str]) -> _Claim:
    """Return the step from a row's reference to that row."""
    old = {key: text for key, text in pair.start.values.items() if text != pair.end.values[key]}
    new = {key: pair.end.values[key] for key in old}

    def name_values(values: Mapping[str, str]) -> str:
        return join_words([name_value(words[key], text) for key, text in values.items()])

    subjects = [capitalise_first(name_values(new))]
    if len(old) == 1:
        (key,) = old
        subjects = list_subjects(words[key], old[key], new[key])

    is_current = old.items() <= record.current.items()
    reference = f"the current value, {_join_values(old)}" if is_current else _join_values(old)
    if len(old) > 1:
        reference = name_values(old) + (" (current)" if is_current else "")
    rates = {key: pair.start.values[key] for key in record.rates}
    condition = f", with {name_values(rates)}" if rates else ""

    ranking = next((each for each in record.rankings if pair.end in each.points), None)
    leaders = ranking.lowest if ranking and pair.end in ranking.lowest else ()
    equals = [_join_values(record.read_settings(each)) for each in leaders if each is not pair.end]
    refusals = []
    if ranking and pair.start in ranking.lowest and pair.end not in ranking.lowest:
        verb = "Keep" if is_current else "Prefer"
        names = (name_values(old), format_values(old))
        refusals = [f"{verb} {name}: with {_join_values(new)}," for name in names]

    changes = []
    for shift in pair.rank(pair.clear):
        before, after = (point.estimates.get(shift.metric) for point in (pair.start, pair.end))
        levels = describe_levels(record.format_of(shift.metric), before, after)
        changes.append(Change(shift.metric, is_rise=shift.direction == "higher", levels=levels))
    return _Claim(
        subjects=subjects,
        changes=changes,
        comparison=f"Compared with {reference}{condition}.{_state_tie(equals)}",
        identifier=format_values(new),
        is_choice=ranking is not None,
        refusals=refusals,
        is_fatal=record.leaves_users_down(pair.end),
        scope=f"at every {join_words([words[key] for key in rates])}" if rates else "",
        general=_list_general(record, pair.end) if rates else (),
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


def _join_values(values: Mapping[str, str]) -> str:
    labels = [quote_label(text) for text in values.values()]
    return labels[0] if len(labels) == 1 else f"[{format_values(values)}]"
