"""The table of steps on the review page: the main ones in full, with their gain and their price."""

from collections.abc import Iterator, Sequence
from itertools import groupby
from typing import Final, NamedTuple

from sengu.experiments.assessment.differences.annual_effect import AnnualEffect
from sengu.experiments.assessment.differences.cost_wording import list_costs
from sengu.experiments.commands.review.gains import (
    AnnualChange,
    list_annual_changes,
    list_final_values,
)
from sengu.experiments.phrases import (
    capitalise_first,
    format_numbers,
    join_first,
    join_words,
    name_steps,
)
from sengu.experiments.text.advice.brief_changes import give_reason, shorten_change
from sengu.experiments.text.advice.proposals import Proposal, describe_steps, list_needs
lazy from sengu.experiments.commands.review.review import Review

_FEW_CHARACTERS: Final = 550
_MAX_CHARACTERS: Final = 750
"""Heuristic: the length of instructions that hide no main step, and that fit on the first sheet."""

_MAX_ROWS: Final = 8
"""Heuristic: further main steps share a row."""

_MAX_EDITS: Final = 10
"""Heuristic: the edits that a row names; further ones are counted."""

_NO_PURCHASE: Final = "no purchase"


class StepRow(NamedTuple):
    """One step, or some consecutive ones that are only named.

    Attributes:
        label: their numbers, such as ``4`` or ``1 to 3``.
        first: the number of the first, which is the target of the row's link.
        reason: what a single step is for, such as ``for A``.
        price: what they need, and any cost that the annual figures omit.
        is_free: they have neither.
    """

    label: str
    first: int
    text: str
    reason: str
    price: str
    is_free: bool
    is_main: bool


class StepGroup(NamedTuple):
    """The steps between two annual estimates, and the figures that they clearly change."""

    numbers: Sequence[int]
    rows: Sequence[StepRow]
    changes: Sequence[AnnualChange]


def group_steps(review: Review) -> list[StepGroup]:
    """Return all steps in their order, grouped by the annual estimate that follows them."""
    steps = describe_steps(review.changes)
    texts = _word_steps(steps)
    long_s = review.plan.long_split_brain_s
    previous = review.annual[review.subject, review.first_profile]
    printed: dict[str, str] = {}

    groups = []
    start = 0
    for end, year in review.milestones.items():
        final = review.milestones[len(steps)]
        changes = list_annual_changes(AnnualEffect(previous, year), final, long_s)

        # A figure starts from the value at which an earlier step has left it.
        changes = [each._replace(before=printed.get(each.name, each.before)) for each in changes]
        changes = [each for each in changes if each.before != each.after]
        printed |= {each.name: each.after for each in changes}
        if end == len(steps):
            changes += list_final_values(printed, final, long_s)

        rows = list(_list_rows(review, steps[start:end], texts))
        groups.append(StepGroup(numbers=range(start + 1, end + 1), rows=rows, changes=changes))
        previous = year
        start = end
    return groups


def list_step_notes(review: Review) -> Iterator[tuple[str, str]]:
    """Yield the label of each step with what the table omits: any instruction, and warnings."""
    steps = describe_steps(review.changes)
    texts = _word_steps(steps)
    for step in steps:
        change = step.remedy.change
        sentences = []
        if texts.get(step.label) != shorten_change(change):
            reason = give_reason(step, review.changes)
            sentences.append(f"{change.text} ({reason})." if reason else f"{change.text}.")

        if step.remedy.warning:
            sentences.append(step.remedy.warning)
        if sentences:
            yield step.label, " ".join(sentences)


def _word_steps(steps: Sequence[Proposal]) -> dict[str, str]:
    """Return the text of each step that gets a row of its own, by its label.

    If there is too much text, the lesser steps lose their rows, and then the longest main steps
    their instructions.
    """
    texts = {step.label: shorten_change(step.remedy.change) for step in steps}
    if sum(map(len, texts.values())) <= _FEW_CHARACTERS:
        return texts

    main_steps = [step for step in steps if step.is_main] or steps
    main_steps = main_steps[:_MAX_ROWS]
    texts = {step.label: texts[step.label] for step in main_steps}
    for step in sorted(main_steps, key=lambda step: len(texts[step.label]), reverse=True):
        if sum(map(len, texts.values())) > _MAX_CHARACTERS:
            texts[step.label] = _name_edits([step])
    return texts


def _list_rows(
    review: Review, steps: Sequence[Proposal], texts: dict[str, str]
) -> Iterator[StepRow]:
    def choose_row(step: Proposal) -> str:
        """Return the label of a step with a text. Consecutive other steps share a row."""
        return step.label if step.label in texts else ""

    for label, group in groupby(steps, key=choose_row):
        members = list(group)
        numbers = [int(step.label) for step in members]
        is_main = any(step.is_main for step in members) or not review.changes.main_steps
        summary = f"{'Also' if is_main else 'Lesser'}: {_name_edits(members)}"
        prices = _list_prices(review, members)
        yield StepRow(
            label=format_numbers(numbers),
            first=numbers[0],
            text=texts.get(label, summary),
            reason=give_reason(members[0], review.changes) if label else "",
            price=capitalise_first("; ".join(prices)),
            is_free=prices == [_NO_PURCHASE],
            is_main=is_main,
        )


def _name_edits(steps: Sequence[Proposal]) -> str:
    edits = dict.fromkeys(edit for step in steps for edit in step.remedy.change.edits)
    return join_first(list(edits), _MAX_EDITS)


def _list_prices(review: Review, steps: Sequence[Proposal]) -> list[str]:
    """Return what some steps need and cost, and whether a fault gets worse with them."""
    needs = list_needs([step.remedy for step in steps])
    prices = [f"needs {join_words(needs)}" if needs else _NO_PURCHASE]
    for step in steps:
        prices += list_costs(step.remedy.change, ())

    numbers = {int(step.label) for step in steps}
    later = {step.completed_by for step in steps} - numbers - {0}
    if later:
        prices.append(f"harmful without {name_steps(sorted(later))}")

    worse = review.outlook.worse if review.outlook else ()
    if any(effect.step in numbers for effect in worse):
        prices.append("a fault gets worse (below)")
    return list(dict.fromkeys(prices))
