"""The decision in one sentence. It opens the text's conclusion, and is the title of a figure.

The verb says how firm the choice is: *choose* the best option, *prefer* one that only leads, and
*keep* the current value in either case. Of a hypothetical value, it says what that *would* do.
"""

from collections.abc import Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.estimate.analysis.sweep.labels import HYPOTHETICAL
from sengu.experiments.estimate.analysis.sweep.metrics import FAILOVER_OUTAGE, name_briefly
from sengu.experiments.results.metrics import Metric
from sengu.experiments.text.conclusion.facts import describe_change, has_levels
from sengu.experiments.text.conclusion.names import CAN_LEAVE_DOWN, Names
lazy from sengu.experiments.estimate.conclusion.record import (
    Choice,
    Conclusion,
    Option,
    Outcome,
    Step,
)

if TYPE_CHECKING:
    from sengu.experiments.estimate.conclusion.record import Change

_ONLY_REAL: Final = "the only real value"


class Panels(NamedTuple):
    """The metrics of a figure. If the user chose them, its title speaks of no other metric."""

    metrics: Sequence[Metric] = ()
    are_chosen: bool = False

    def rank(self, changes: Sequence[Change]) -> list[Change]:
        """Return some changes, those that the figure shows first."""
        return sorted(changes, key=lambda change: change.metric not in self.metrics)

    def find_main(self, changes: Sequence[Change]) -> Change | None:
        """Return the change that a title names, if it may name any."""
        allowed = [each for each in changes if each.metric in self.metrics or not self.are_chosen]
        return next(iter(self.rank(allowed)), None)


NO_PANELS = Panels()


class Headline(NamedTuple):
    """A verdict, and the reason for it. A long title breaks between the two.

    ``quoted`` is the change whose two values the sentence has, if any.
    """

    verdict: str
    reason: str = ""
    joint: str = ":"
    quoted: Change | None = None

    def join(self, space: str = " ") -> str:
        """Return the sentence, without a full stop; it is empty if nothing can be said."""
        return f"{self.verdict}{self.joint}{space}{self.reason}" if self.reason else self.verdict


def state_conclusion(conclusion: Conclusion, names: Names, panels: Panels = NO_PANELS) -> Headline:
    """Return the headline of the decision under all conditions."""
    main = conclusion.main
    outcome = conclusion.outcome
    if outcome == "depends":
        return Headline(f"The choice depends on the {names.name_conditions()}")

    ranked = [choice for choice in conclusion.choices if choice.leader]
    if main.leader is None or main.step is None or len(conclusion.choices) == 1:
        return state_choice(main, names, panels)

    scope = f" {names.name_condition(main)}"
    if len(ranked) == len(conclusion.choices):
        preposition = "at every swept" if conclusion.sweep else "under every"
        scope = f" {preposition} {names.name_conditions()}"

    # The reason must hold under each condition, and the levels differ between them.
    steps = [choice.step for choice in ranked if choice.step]
    general = [change for change in main.step.changes if _is_general(change, main.step, steps)]
    step = main.step._replace(changes=general)
    return _state_lead(main, outcome, step, names, panels, scope)


def _is_general(change: Change, step: Step, steps: Sequence[Step]) -> bool:
    """Return whether a change is a cost, or else a gain of the same option under all conditions."""
    return change.is_rise or all(
        other.end.key == step.end.key and change.metric in [gain.metric for gain in other.gains]
        for other in steps
    )


def state_choice(choice: Choice, names: Names, panels: Panels = NO_PANELS) -> Headline:
    """Return the headline of the decision under one condition."""
    if choice.advice and choice.advice.shortfall and choice.outcome == "too few years":
        needed, metric_name, period = choice.advice.shortfall
        reason = f"too few {period}s to compare the {metric_name} (about {needed:,} needed)"
        return Headline("No recommendation", reason)

    step = choice.step
    if step is None:
        return Headline("")
    if choice.leader:
        return _state_lead(choice, choice.outcome, step, names, panels, scope="")

    change = panels.find_main(step.changes)
    if change is None:
        return Headline("")
    mark = f" ({HYPOTHETICAL})" if names.is_hypothetical(step.end) else ""
    effect = _state_effect(change, step, names, with_levels=True)
    return Headline(names.spell_step(step) + mark, effect, joint="", quoted=change)


def _state_lead(
    choice: Choice, outcome: Outcome, step: Step, names: Names, panels: Panels, scope: str
) -> Headline:
    """Name the leader, and say why it leads. ``scope`` names the conditions, if they vary."""
    leader = choice.leader
    assert leader is not None and choice.advice is not None
    decided = choice.advice.evidence.decided
    purpose = f" for {decided.name}" if decided else ""
    verdict = _state_verdict(leader, outcome, names) + purpose + scope

    is_new = leader is step.end
    real = [option for option in choice.options if not names.is_hypothetical(option)]
    is_fixed = real == [leader] and len(leader.values) == 1 and not is_new
    if outcome == "trade-off":
        ending = _ONLY_REAL if is_fixed else "in a trade-off"
        return Headline(f"{verdict}, {ending}", _state_sides(choice, step, names, panels))

    if is_fixed and outcome == "tie" and (gain := panels.find_main(step.gains)):
        effect = _state_effect(gain, step, names, with_levels=not scope)
        reason = f"{names.name(step.end, brief=True)} {effect}"
        return Headline(f"{verdict}, {_ONLY_REAL}", reason, quoted=None if scope else gain)
    if outcome == "tie" and not (is_new and step.gains):
        # A side metric, such as the outage per failover, may still differ.
        period = " over a year" if step.gains else ""
        return Headline(verdict, f"no {names.noun} is clearly better{period}", joint=";")
    if outcome == "tie" and choice.equals:
        verdict += f", in a tie with {names.name_some(choice.equals, warn=True)}"

    if not is_new and step.end.leaves_users_down and step.fatal:
        reason = f"since {names.name(step.end, brief=True)} {CAN_LEAVE_DOWN}"
        return Headline(verdict, reason, joint=",")
    change = panels.find_main(step.gains if is_new else step.costs)
    if change is None:
        return Headline(verdict)
    effect = _state_effect(change, step, names, with_levels=not scope)
    quoted = None if scope else change
    if is_new:
        return Headline(verdict, f"it {effect}", quoted=quoted)
    # After a colon, "quorum 2: 3 raises" would read as a ratio.
    return Headline(verdict, f"since {names.name(step.end, brief=True)} {effect}", ",", quoted)


def _state_verdict(leader: Option, outcome: Outcome, names: Names) -> str:
    name = names.name(leader, warn=True)
    if names.is_hypothetical(leader):
        return f"{name} would {'be best' if outcome == 'best' else 'lead'}"
    if leader.is_current:
        return f"Keep {name}"
    return f"{'Choose' if outcome == 'best' else 'Prefer'} {name}"


def _state_sides(choice: Choice, step: Step, names: Names, panels: Panels) -> str:
    """Name what each side of a trade-off gains; nothing if chosen panels do not show that."""
    assert choice.rival is not None
    rival, advantage, disadvantage = choice.rival
    if rival in (step.start, step.end):
        gain = panels.find_main(step.gains)
        cost = panels.find_main([each for each in step.costs if each.metric != FAILOVER_OUTAGE])
        price = _state_effect(cost, step, names) if cost else ""
        if step.end is rival and rival.leaves_users_down:
            price = CAN_LEAVE_DOWN
        if gain and price:
            subject = names.name(rival, brief=True) if step.end is rival else "it"
            return f"{subject} {_state_effect(gain, step, names)}, but {price}"

    if panels.are_chosen and not {advantage, disadvantage or advantage} <= {*panels.metrics}:
        return ""
    has = "would have" if names.is_hypothetical(rival) else "has"
    rival_name = names.name(rival, brief=True)
    if disadvantage is None or rival.leaves_users_down:
        return f"{rival_name} {has} {advantage.less}, but {CAN_LEAVE_DOWN}"
    return f"{rival_name} {has} {advantage.less}, but more {disadvantage.name}"


def _state_effect(change: Change, step: Step, names: Names, *, with_levels: bool = False) -> str:
    """Word a change as a predicate: ``cuts downtime from 21 to 12 min a year``."""
    verb = "raise" if change.is_rise else "cut"
    verb = f"would {verb}" if names.is_hypothetical(step.end) else f"{verb}s"
    article = "the " if change.metric.name.startswith("the ") else ""

    effect = name_briefly(change.metric)
    if with_levels and has_levels(change):
        effect = describe_change(change._replace(years=None), names, with_period=True)
    return f"{verb} {article}{effect}"
