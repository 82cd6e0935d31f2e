"""The title and the subtitle of a figure of alternatives, which render their `Conclusion`."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Final, NamedTuple

from rich.cells import cell_len

from sengu.experiments.estimate.analysis.sweep.labels import label_name
from sengu.experiments.estimate.analysis.sweep.metrics import FAILOVER_OUTAGE, name_briefly
from sengu.experiments.estimate.conclusion.judging import MAX_BOUND_SHARE
from sengu.experiments.estimate.conclusion.record import Change, Conclusion, Step
from sengu.experiments.figures.labels import TITLE_COLUMNS, choose_title
from sengu.experiments.figures.panel_unit import PanelUnit
from sengu.experiments.phrases import capitalise_first, join_words
from sengu.experiments.results.metrics import DOWNTIME, Metric
from sengu.experiments.results.summary import DesignSummary
from sengu.experiments.text.conclusion import facts
from sengu.experiments.text.conclusion.headline import Panels, state_conclusion
from sengu.experiments.text.conclusion.names import Names
from sengu.experiments.text.conclusion.text import (
    describe_leaders,
    explain_safe_lead,
    name_step,
)
from sengu.experiments.text.parameter_names import (
    name_failure_pattern,
    name_rate,
    name_subject,
    name_value,
)

_MAX_CHANGES: Final = 3
"""Heuristic: the gains, and the costs, that a subtitle quotes."""


class Title(NamedTuple):
    """A title, its subtitle, and the names of the points that it compares."""

    text: str
    subtitle: str = ""
    points: frozenset[str] = frozenset()


class FigureNames(Names):
    """The vocabulary of a figure, which has the ``words`` of each parameter for its key."""

    def __init__(self, conclusion: Conclusion, words: Mapping[str, str]) -> None:
        super().__init__(conclusion)
        self.words = words
        self.quotes_year_table = False

    def spell_values(self, values: Mapping[str, str]) -> str:
        return join_words([name_value(self.words[key], text) for key, text in values.items()])

    def spell_parameters(self, parameters: Sequence[str]) -> str:
        return join_words([name_rate(self.words[key]) for key in parameters])

    def spell_step(self, step: Step) -> str:
        start = step.start.values
        changed = {key: text for key, text in step.end.values.items() if text != start[key]}
        if len(changed) > 1:
            return f"Combining {self.spell_values(changed)}"
        ((key, text),) = changed.items()
        if pattern := name_failure_pattern(key, text):
            fault = key.partition(".")[0]
            noun = "Random failure" if pattern == "random" else capitalise_first(pattern)
            return f"{noun} ({fault} shape {text})"
        return name_subject(self.words[key], start[key], text)


def build_title(
    conclusion: Conclusion, names: FigureNames, panels: Panels, summaries: Sequence[DesignSummary]
) -> Title:
    """Return the headline of a conclusion above its gain and its cost, or else a description."""
    headline = state_conclusion(conclusion, names, panels)
    text = headline.join()
    if not text:
        return Title(_describe(conclusion, names, panels.metrics, summaries))
    if cell_len(text) > TITLE_COLUMNS:
        text = headline.join("\n")

    step = conclusion.main.step
    if step is None or conclusion.outcome == "depends":
        return Title(text, " ".join(describe_leaders(conclusion, names)))

    bounds = facts.describe_bounds(conclusion.bounds) if conclusion.outcome == "tie" else ""
    lines = [f"With every value, {bounds}."] if bounds else []
    if not step.is_notable:
        return Title(text, "".join(lines))

    lines[:0] = _describe_step(conclusion, step, headline.quoted, names, panels)
    return Title(text, "\n".join(lines), frozenset((step.start.name, step.end.name)))


def _describe_step(
    conclusion: Conclusion, step: Step, quoted: Change | None, names: FigureNames, panels: Panels
) -> Iterator[str]:
    """Yield a line on the gain of a step, and one on its cost; an effect has a single line.

    The title has the values of the ``quoted`` change already.
    """
    main = conclusion.main
    comparison = name_step(step, names)
    if len(conclusion.choices) > 1:
        comparison += f", {names.name_condition(main)}"

    def quote_others(changes: Sequence[Change], *, all_kinds: bool = False) -> list[str]:
        """Quote the changes that are drawn; if there are none, or with ``all_kinds``, any."""
        # An outage without an end is a fatal fault, which has its own words.
        finite = [each for each in changes if each.after or not step.fatal]
        drawn = [each for each in finite if each.metric in panels.metrics and not all_kinds]
        return _quote([each for each in drawn or finite if each is not quoted], names, panels)

    gains = [*quote_others(step.gains), *facts.list_other_gains(step)]
    if main.leader is None:
        costs = [*quote_others(step.costs), *facts.list_other_costs(step)]
        yield _list_further(comparison, [*gains, *costs])
        if conclusion.only_rates:
            subject = "the distribution varies, at the same mean"
            subject = subject if conclusion.only_shape else "an assumption varies"
            yield f"Only {subject}; there is no setting to choose."
        return

    costs = [*facts.list_other_costs(step), *quote_others(step.costs, all_kinds=True)]
    if not step.costs:
        costs += _quote_costs_elsewhere(conclusion, step, names, panels)
        doubts = _quote(step.doubts, names, panels, limit=1)
        costs += [f"perhaps {doubt} (not significant)" for doubt in doubts]

    if quoted is None or quoted.is_rise:
        yield f"Gain of {comparison}: {'; '.join(gains) or 'none found'}."
    elif gains or step.end is main.leader:
        yield _list_further(comparison, gains)

    owner = "" if step.end is main.leader else f" of {names.name(step.end, brief=True)}"
    if quoted is None or not quoted.is_rise:
        cost = f"Cost{owner}: {'; '.join(costs) or 'none found by the simulation'}."
        yield " ".join([cost, *explain_safe_lead(main, names)])
    elif costs:
        yield f"Further cost{owner}: {'; '.join(costs)}."


def _list_further(comparison: str, further: Sequence[str]) -> str:
    """Name what the title compares, and the changes that it does not quote."""
    return f"With {comparison}, also: {'; '.join(further)}." if further else f"With {comparison}."


def _quote(
    changes: Sequence[Change], names: Names, panels: Panels, limit: int = _MAX_CHANGES
) -> list[str]:
    """Quote the first of some changes, and that of the outage per failover."""
    ranked = panels.rank(changes)
    outages = [change for change in ranked[limit:] if change.metric == FAILOVER_OUTAGE]
    return [
        facts.describe_change(each, names, with_period=True) for each in (*ranked[:limit], *outages)
    ]


def _quote_costs_elsewhere(
    conclusion: Conclusion, step: Step, names: FigureNames, panels: Panels
) -> list[str]:
    """Quote the first cost that the same step has under another condition, if any."""
    for choice in conclusion.choices:
        other = choice.step
        if other and other.end.key == step.end.key and other.costs:
            return [f"{_quote(other.costs, names, panels)[0]} {names.name_condition(choice)}"]
    return []


def _describe(
    conclusion: Conclusion,
    names: FigureNames,
    metrics: Sequence[Metric],
    summaries: Sequence[DesignSummary],
) -> str:
    """Return a title without a choice: a bound, the downtime of one design, or what is drawn."""
    varied = list(names.words.values())
    if not conclusion.sweep and len(conclusion.choices) > 1:
        varied = ["profile"]

    claim = ""
    share = conclusion.bounds.get(metrics[0])
    if share is not None and share <= MAX_BOUND_SHARE:
        bound = capitalise_first(facts.describe_bounds({metrics[0]: share}))
        claim = f"{bound} with the {join_words(varied, 'or the')}"
    elif len(conclusion.main.options) == 1 and DOWNTIME in metrics:
        claim = _state_downtime(summaries)

    scope = f" by {join_words(varied)}" if varied else ""
    drawn = capitalise_first(join_words([name_briefly(metric) for metric in metrics]))
    return choose_title(claim, f"{drawn}{scope}", f"Annual estimates{scope}", "Annual estimates")


def _state_downtime(summaries: Sequence[DesignSummary]) -> str:
    """Say how long a single design is down."""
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
