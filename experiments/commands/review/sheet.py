"""The first sheet of one design's review: the decision, and what gets worse or remains."""

from collections.abc import Iterable, Iterator
from math import sqrt
from typing import Final, NamedTuple

from markupsafe import Markup

from sengu.experiments.commands.review.verdict import summarise_design
from sengu.experiments.figures.drawings.drawing import (
    Drawing,
    build_arrows,
    build_host_shapes,
    build_initial_scene,
)
from sengu.experiments.figures.drawings.scene import Scene
from sengu.experiments.phrases import (
    capitalise_first,
    join_first,
    join_words,
    name_steps,
    pluralise,
)
from sengu.experiments.text.advice.brief_changes import describe_open_findings, shorten_change
from sengu.experiments.text.advice.brief_outlook import list_outlook
from sengu.experiments.text.advice.error_line import count_error_needs
from sengu.experiments.text.advice.free_plan_words import warn_of_new_losses
from sengu.experiments.text.advice.proposals import (
    POWER_CONTROL,
    count_purchases,
    describe_price,
    state_empty_plan,
)
lazy from sengu.experiments.advice.plan import AdvicePlan
lazy from sengu.experiments.commands.review.review import Review

UNFINISHED: Final = (
    "This page was written before any change was simulated. "
    "sengu replaces it when they are ready, unless it is interrupted."
)

_MAX_ERRORS: Final = 2
"""Heuristic: the remaining errors that the sheet names."""

_ARROWS: Final = {
    "requests": "Green arrows: requests.",
    "replication": "Black arrows: replication.",
    "monitoring": "Dashed arrows: monitoring.",
    "stopped": "Dotted line: replication has stopped.",
}

_FONT_SIZES_PT: Final = (9.5, 6.5)
_ROOMY_CHARACTERS: Final = 2500
_ROW_CHARACTERS: Final = 70
"""A fit, in DejaVu Sans, which is wider than other system fonts: the sheet's largest and smallest
printed font, the characters that leave room for the drawing at the largest, and the characters
whose room the bars of a scorecard's row take."""


class SheetDecision(NamedTuple):
    """The recommendation, as the page's title, and a sentence with its cost or reason."""

    title: str
    detail: str


def decide(review: Review) -> SheetDecision:
    """Return the decision on a single design; without a search for changes, only its state."""
    plan = review.changes
    if plan.steps:
        return SheetDecision(review.scorecard.headline, _summarise_price(review))

    summary = summarise_design(review)
    if review.plan.no_fixes:
        return SheetDecision(summary, "No changes were tried.")
    if review.outlook is None:
        return SheetDecision(summary, UNFINISHED)

    verdict = review.designs[review.subject].verdict
    if verdict.is_sound and not (plan.errors or verdict.errors or plan.forbidden_by):
        return SheetDecision("Keep the design: it is sound", f"{summary}.")
    subject = "No further change" if verdict.errors else "No change"
    return SheetDecision(state_empty_plan(plan, subject), f"{summary}.")


def _summarise_price(review: Review) -> str:
    """Return what all steps need, how many faults they make worse, and what is free."""
    plan = review.changes
    sites, hosts = plan.purchases
    purchases = count_purchases(hosts=hosts, sites=sites)
    needs = [purchases or "no new host or site"]
    if any(step.remedy.change.needs_power_control for step in plan.steps):
        needs.append(POWER_CONTROL)
    price = f"The plan needs {(', and ' if purchases else ', but ').join(needs)}"

    outlook = review.outlook
    worse_count = len(outlook.worse) + len(outlook.more_worse) if outlook else 0
    if worse_count:
        price += f"; it makes {pluralise(worse_count, 'fault')} worse"
    return f"{price}. {_describe_free_plan(plan)}" if purchases else f"{price}."


def _describe_free_plan(plan: AdvicePlan) -> str:
    """Name the steps of the plan without purchases. Its figures are those of the scorecard."""
    free = plan.free
    if free is None:
        return "No clear gain was found without a purchase."

    need = "no purchase but power control" if free.needs_power_control else "no purchase"
    if not free.omitted:
        subject = f"Another plan of {pluralise(len(free.steps), 'step')}, listed below,"
        return " ".join([f"{subject} needs {need}.", *warn_of_new_losses(free)])

    kept = [number for number in range(1, len(plan.steps) + 1) if number not in free.omitted]
    verb = "needs" if len(kept) == 1 else "need"
    sentence = f"{capitalise_first(name_steps(kept))} alone {verb} {need}."
    return " ".join([sentence, *warn_of_new_losses(free)])


def list_other_steps(plan: AdvicePlan) -> list[str]:
    """Return the steps of the plan without purchases, unless they are some of the whole plan's."""
    if plan.free is None or plan.free.omitted:
        return []

    whole = [frozenset(step.remedy.change.settings) for step in plan.steps]
    texts = []
    for step in plan.free.steps:
        settings = frozenset(step.remedy.change.settings)
        if settings in whole:
            texts.append(f"Step {whole.index(settings) + 1}")
        else:
            texts.append(shorten_change(step.remedy.change))
    return texts


def list_drawbacks(review: Review) -> Iterator[tuple[str, str]]:
    """Yield the first screen's statements on what gets worse and what remains, with its labels."""
    if review.outlook is None:
        return

    plan = review.changes
    worse, *remaining = list_outlook(review.outlook, plan, coverage=())
    if plan.steps:
        for text in worse.values or ["Nothing large in the simulations. Load is not simulated."]:
            yield worse.label, text

    for label, texts in remaining:
        for text in texts:
            yield label, text

    if plan.residual:
        fatal = {*review.outlook.made_fatal, *(each.fault for each in review.outlook.fatal_losses)}
        for text in describe_open_findings(plan, fatal):
            yield remaining[0].label, text

    # The first screen only counts these, because it has listed them at its top.
    errors = plan.residual.errors if plan.residual else plan.errors
    stated = " ".join(count_error_needs(errors))
    old_titles = dict.fromkeys(each.error.title for each in errors if not each.is_new)
    if titles := [title for title in old_titles if title not in stated]:
        yield "Errors left", f"{join_first(titles, _MAX_ERRORS)}."

    if plan.alternative:
        yield "Alternative", _describe_alternative(plan)


def _describe_alternative(plan: AdvicePlan) -> str:
    alternative = plan.alternative
    assert alternative is not None
    sites = join_words(alternative.sites, "or")
    text = f"Surviving the loss of {sites} takes {describe_price(alternative)}"
    if alternative.costs:
        text += f", and makes {pluralise(len(alternative.costs), 'fault')} worse"
    return f"{text}; see the appendix."


def explain_marks(drawings: Iterable[Drawing], scene: Scene | None = None) -> Iterator[str]:
    """Yield a sentence for each kind of line or colour in some drawings of a scene."""
    scenes = [(drawing, scene or build_initial_scene(drawing)) for drawing in drawings]
    kinds = {arrow.kind for each in scenes for arrow in build_arrows(*each)}
    yield from (text for kind, text in _ARROWS.items() if kind in kinds)

    drawn = [*host.programs for each in scenes for host in build_host_shapes(*each)]
    if any(each.badge and not each.program.system.stores_data for each in drawn):
        yield "Coloured icon: that program is affected."


def choose_font_size_pt(html: str, scorecard_rows: int) -> float:
    """Return the printed font size at which the sheet's text fits on A4 and Letter paper."""
    largest_pt, smallest_pt = _FONT_SIZES_PT

    # The area of a text grows with the square of its font size.
    characters = len(Markup(html).striptags()) + _ROW_CHARACTERS * scorecard_rows
    fitting_pt = largest_pt * sqrt(_ROOMY_CHARACTERS / characters)
    return round(max(smallest_pt, min(largest_pt, fitting_pt)), 1)
