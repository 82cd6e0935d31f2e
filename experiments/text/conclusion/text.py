"""A conclusion in words: its headline, the gains and costs of one step, and remarks."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Final, NamedTuple

from sengu.experiments.estimate.analysis.sweep.best_value import MAX_CANDIDATES
from sengu.experiments.estimate.decisions.lead import list_gaps
from sengu.experiments.phrases import capitalise_first, join_words
from sengu.experiments.results.margins import MANY_WRITES
from sengu.experiments.text.conclusion import facts
from sengu.experiments.text.conclusion.headline import state_choice, state_conclusion
from sengu.experiments.text.conclusion.names import CAN_LEAVE_DOWN, Names
from sengu.models.base.spec.host_ranges import natural_key
lazy from sengu.experiments.estimate.conclusion.record import Change, Choice, Conclusion, Step

WEIGHTS: Final = f"Weights: 1 min of downtime = 1 min of split brain = {MANY_WRITES:,} lost writes."


class Statement(NamedTuple):
    """The words of a conclusion. Each part may be empty.

    Attributes:
        headline: the decision, as a sentence.
        comparison: the two options of the step, such as ``3 instead of 2 (current)``.
        fields: the facts of that step, by label.
        remarks: sentences on the other options, and the cautions.
    """

    headline: str
    comparison: str = ""
    fields: Mapping[str, Sequence[str]] = {}
    remarks: Sequence[str] = ()

    def join(self) -> str:
        """Return all parts as one paragraph."""
        sentences = [self.headline]
        for number, (label, values) in enumerate(self.fields.items()):
            opening = label if number else f"{label} with {self.comparison}"
            sentences.append(f"{opening}: {'; '.join(values)}.")
        return " ".join([*sentences, *self.remarks]).strip()


def write_conclusion(conclusion: Conclusion) -> str:
    """Return a conclusion as plain text; under several profiles, with a line for each."""
    if conclusion.sweep or len(conclusion.choices) == 1:
        return word_conclusion(conclusion).join()

    names = Names(conclusion)
    lines = [f"{state_conclusion(conclusion, names).join()}."]
    for choice in conclusion.choices:
        condition = capitalise_first(names.name_condition(choice))
        lines.append(f"{condition}. {word_choice(choice, names).join()}")
    return "\n".join(lines)


def word_conclusion(conclusion: Conclusion) -> Statement:
    """Word the decision under all conditions, with the step of the main one."""
    names = Names(conclusion)
    main = conclusion.main
    statement = word_choice(main, names)
    bounds = facts.describe_bounds(conclusion.bounds)

    headline = state_conclusion(conclusion, names).join()
    if not headline and bounds:
        scope = f", with any {names.name_conditions()}" if main.rates else ""
        reference = names.name_reference(main.reference, brief=False)
        headline = f"No row differs clearly from {reference}{scope}"

    remarks = [*describe_leaders(conclusion, names)]
    if headline:
        remarks += statement.remarks
    if bounds:
        remarks.append(f"In every row, {bounds}.")
    if conclusion.sweep:
        remarks += facts.describe_fatal_hosts(conclusion, names, told=main.step)
    return statement._replace(headline=f"{headline}." if headline else "", remarks=remarks)


def word_choice(choice: Choice, names: Names) -> Statement:
    """Word the decision under one condition."""
    headline = state_choice(choice, names).join()
    remarks = [*explain_safe_lead(choice, names), *describe_others(choice, names)]
    if choice.ruled_out and len(choice.options) > 2:
        remarks.append(f"Ruled out: {names.name_some(choice.ruled_out)}.")
    if choice.outcome == "tie" and not names.sweep:
        remarks += _list_small_differences(choice, names)
    remarks += [facts.describe_caution(caution, names) for caution in choice.cautions]

    is_small = any(caution.kind == "small" for caution in choice.cautions)
    if _is_weighed(choice) or is_small:
        remarks.append(WEIGHTS)
    if choice.advice and len(choice.advice.evidence.designs) == MAX_CANDIDATES < len(
        choice.options
    ):
        remarks.append(f"Only the {MAX_CANDIDATES - 1} least harmful alternatives were ranked.")

    statement = Statement(f"{headline}." if headline else "", remarks=remarks)
    if choice.step is None:
        return statement

    comparison = name_step(choice.step, names)
    if choice.rates:
        comparison += f", {names.name_condition(choice)}"
    return statement._replace(comparison=comparison, fields=_list_fields(choice.step, names))


def name_step(step: Step, names: Names) -> str:
    """Name both ends of a step: ``3 instead of 2 (current)``."""
    return f"{names.name(step.end, brief=True)} instead of {names.name_reference(step.start)}"


def _list_fields(step: Step, names: Names) -> dict[str, list[str]]:
    """Return the facts of a step by label. A *cost* is a disadvantage that decides nothing."""
    harmless = [change for change in step.costs if not change.decides]
    if step.written:
        harmless.append(step.written)
    neutral = [change for change in step.changes if change not in (*step.gains, *step.costs)]

    def describe(changes: Sequence[Change]) -> list[str]:
        return [facts.describe_change(change, names) for change in changes]

    fields = {
        "Better": [*describe(step.gains), *facts.list_other_gains(step)],
        "Worse": describe([change for change in step.costs if change.decides]),
        "Cost": [*facts.list_other_costs(step), *describe(harmless)],
        "Different": describe(neutral),
        "Unclear": [f"{doubt} (not significant)" for doubt in describe(step.doubts)],
    }
    return {label: values for label, values in fields.items() if values}


def _is_weighed(choice: Choice) -> bool:
    """Return whether the leader of a trade-off was chosen by its weighted harm."""
    return choice.rival is not None and choice.rival.option not in choice.unsafe


def explain_safe_lead(choice: Choice, names: Names) -> Iterator[str]:
    """Say why the reference leads, if a rival with some better figure loses a failover."""
    rival = choice.rival.option if choice.rival else None
    if choice.leader and choice.step and choice.step.end is rival and rival in choice.unsafe:
        leader = names.name(choice.leader, brief=True)
        yield f"The lost failover decides for {leader}."


def describe_others(choice: Choice, names: Names) -> Iterator[str]:
    """Yield sentences on the contenders that do not lead."""
    if choice.leader is None:
        return
    leader = names.name(choice.leader, brief=True)

    if choice.rival and _is_weighed(choice) and choice.rival.option not in choice.equals:
        rival = names.name(choice.rival.option, brief=True)
        yield f"Weighted harm is lower with {leader} than with {rival}."
    is_total_tie = choice.outcome == "tie" and len(choice.equals) == len(choice.options) - 1
    if choice.equals and not is_total_tie:  # The headline says so.
        yield f"Overall, {leader} is tied with {names.name_some(choice.equals, warn=True)}."
    elif choice.outcome == "ahead":
        yield f"No {names.noun} is clearly best."

    if choice.sturdiest:
        verb = "survives" if len(choice.sturdiest) == 1 else "survive"
        yield f"But {names.name_some(choice.sturdiest)} {verb} more losses, on no more hardware."
    if unsafe := [each for each in choice.unsafe if choice.step and each is not choice.step.end]:
        yield f"Not chosen: {names.name_some(unsafe)}, which {CAN_LEAVE_DOWN}."


def describe_leaders(conclusion: Conclusion, names: Names) -> Iterator[str]:
    """Name the leaders under each condition, unless they are the same under all."""
    conditions_by_leaders: dict[str, list[str]] = {}
    for choice in conclusion.choices:
        if choice.leader:
            options = [choice.leader, *choice.equals]
            options.sort(key=lambda option: natural_key(option.name))
            verb = "leads" if len(options) == 1 else "are tied"
            leaders = f"{names.name_some(options, warn=True)} {verb}"
            conditions_by_leaders.setdefault(leaders, []).append(names.name_condition(choice))

    if len(conditions_by_leaders) > 1:
        for leaders, conditions in conditions_by_leaders.items():
            yield f"{capitalise_first(join_words(conditions, 'or'))}, {leaders}."


def _list_small_differences(choice: Choice, names: Names) -> Iterator[str]:
    """Yield the differences of a step that are significant, but too small to matter."""
    advice = choice.advice
    step = choice.step
    if advice is None or step is None:
        return

    pairs = (step.end.name, step.start.name), (step.start.name, step.end.name)
    small = [
        each for pair in pairs for each in advice.better[pair] if each not in advice.clear[pair]
    ]
    for gap in list_gaps(advice.evidence, step.end.name, small):
        amount = facts.describe_difference(gap.metric, abs(gap.change), is_less=gap.change < 0)
        subject = names.name(step.end)
        yield f"Too small to matter: {subject} has {amount} than {names.name(step.start)}."


def list_details(choice: Choice, names: Names) -> Iterator[str]:
    """Yield the differences that decide nothing: small ones, and bounds on insignificant ones."""
    if choice.outcome != "tie":  # They explain a tie, so its remarks have them.
        yield from _list_small_differences(choice, names)

    advice = choice.advice
    if advice and choice.leader and choice.outcome == "best":
        for metric in advice.undecided:
            bound = advice.evidence.bound_excess(choice.leader.name, metric)
            excess = f"more {metric.name}"
            if bound:
                excess = f"up to {facts.describe_difference(metric, bound)}"
            yield f"Not significant: {names.name(choice.leader)} may have {excess}."
