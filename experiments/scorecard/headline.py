"""The headline of a scorecard: the decision and its main reason, in one line.

It names only metrics that its figure or table may show, and quotes the numbers of their cells. A
value that the real program lacks is never chosen, and a tie never says "Change".
"""

from collections.abc import Sequence, Set
from dataclasses import dataclass
from typing import NamedTuple

from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints
from sengu.experiments.estimate.analysis.sweep.metrics import name_briefly
from sengu.experiments.estimate.conclusion.record import (
    Change,
    Choice,
    ComparedOption,
    Conclusion,
    OptionStep,
)
from sengu.experiments.outcomes.clauses import hosts_of_masters
from sengu.experiments.phrases import capitalise_first, join_words, pluralise
from sengu.experiments.results.metrics import DOWNTIME, WORST_YEAR, Metric
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.scorecard.annual_rows import fit_format, write_level
from sengu.experiments.scorecard.grid import GridCell, GridRow
from sengu.experiments.scorecard.names import Names


class Headline(NamedTuple):
    """A sentence without a full stop.

    Attributes:
        chosen: the option that it says to keep, or to change to.
        step: the step that it describes, and ``reasons`` the changes of that step that it names.
    """

    text: str
    chosen: ComparedOption | None = None
    step: OptionStep | None = None
    reasons: Sequence[Change] = ()


@dataclass(frozen=True)
class HeadlineWriter:
    """Words the headline of a conclusion.

    Attributes:
        shown: the metrics that are shown, the preferred reasons first.
        may_add: whether the metric that decides may be added to them.
        incidents: the rows of single faults that are shown.
    """

    points: SweptPoints
    conclusion: Conclusion
    names: Names
    shown: Sequence[Metric]
    may_add: bool = False
    incidents: Sequence[GridRow] = ()

    @property
    def _main(self) -> Choice:
        return self.conclusion.main

    def write(self) -> Headline:
        """Return the headline of the first case that applies."""
        main = self._main
        real = [option for option in main.options if not option.is_hypothetical]
        if len(main.options) == 1:
            return self._describe_design()
        if self.conclusion.outcome == "depends":
            conditions = "failure rates" if main.rates else "profile"
            return Headline(f"The best {self._name_subject()} depends on the {conditions}")
        if self.points.varies_only_rates:
            return self._describe_effect()
        if len(real) < 2:
            return self._describe_fixed(real)

        if main.leader and main.leader is not main.reference:
            return self._describe_change(main.leader)
        if all(option.leaves_users_down for option in real):
            reason = "each leaves a single point of failure"
            return Headline(f"No {self._name_subject()} helps: {reason}")
        if main.leader is None:
            return self._describe_shortfall()
        return self._describe_staying()

    def propose(self, verdict: str) -> Headline:
        """Return the headline of a decision for the last option."""
        last = self._main.options[-1]
        headline = self._justify(verdict, last)
        if headline.text == verdict:
            return headline._replace(
                text=f"{verdict} against single faults; annual figures are tied"
            )
        return headline

    # The cases

    def _describe_design(self) -> Headline:
        """Say how long a single design is down."""
        name = self.names.name_fully(self._main.reference)
        means = [choice.reference.summary.estimate(DOWNTIME) for choice in self.conclusion.choices]
        if DOWNTIME not in self.shown or not all(map(_is_quotable, means)):
            return Headline(f"An average year of {name}")

        amounts = fit_format(self.conclusion, DOWNTIME)
        least, *others = sorted(filter(None, means), key=float)
        levels = dict.fromkeys(write_level(mean, amounts) for mean in (least, *others[-1:]))
        scope = ", depending on the profile" if len(levels) > 1 else ""
        subject = f"with {name}, users are" if self._main.reference.values else f"{name} is"
        return Headline(capitalise_first(f"{subject} down {' to '.join(levels)} a year{scope}"))

    def _describe_effect(self) -> Headline:
        """Name the largest effect of a rate or a distribution."""
        steps = [self._main.step, *self._main.steps.values()]
        for step in filter(None, steps):
            if change := self._select([each for each in step.changes if not each.is_echo]):
                subject = self.names.name_fully(step.end, _list_changed(step))
                text = f"With {subject}, {self._quote(change)}"
                return Headline(text, step=step, reasons=[change])

        if self.points.estimates.has_few_years:
            return self._describe_shortfall()
        return Headline(f"No {self._name_subject()} clearly changes {self._name_shown()}")

    def _describe_fixed(self, real: Sequence[ComparedOption]) -> Headline:
        """Say what the values that no real program offers would do."""
        options = self._main.options
        if not options[0].values:
            opening = f"Only {self.names.name(real[0])} can be built"
        elif real:
            values = real[0].values
            subject = join_words([self.names.name_setting(key) for key in values])
            verb = "is" if len(values) == 1 else "are"
            opening = f"{subject} {verb} fixed at {self.names.name(real[0])}"
        else:
            opening = f"the real program has no such {self._name_subject()}"
        opening = capitalise_first(opening)

        steps = list(filter(None, [self._main.step, *self._main.steps.values()]))
        for step in steps:
            if gain := self._select(_list_deciding(step.gains)):
                return self._state_potential(opening, step, gain)
        for step in steps:
            if cost := self._select(_list_deciding(step.costs)):
                return self._state_potential(opening, step, cost)
        for step in steps:
            lesser = next((each for each in step.gains if each.metric in self.shown), None)
            if lesser and step.end.is_hypothetical:
                effect = f"{self.names.name(step.end)} would cut {_name_metric(lesser.metric)}"
                text = f"{capitalise_first(effect)}, but is not a real option"
                return Headline(text, step=step, reasons=[lesser])
        return Headline(f"{opening}; no other would clearly change {self._name_shown()}")

    def _state_potential(self, opening: str, step: OptionStep, change: Change) -> Headline:
        name = self.names.name(step.end)
        if not change.is_rise and (cost := self._find_cost(step)):
            text = f"{opening}; with {name}, {_compare(change)} but {cost.text}"
            return Headline(text, step=step, reasons=[change, *cost.reasons])

        verb = "raise" if change.is_rise else "cut"
        effect = f"{_name_metric(change.metric)} {self._write_levels(change)}".rstrip()
        return Headline(f"{opening}; {name} would {verb} {effect}", step=step, reasons=[change])

    def _describe_change(self, leader: ComparedOption) -> Headline:
        step = self._main.steps[leader.name]
        if not leader.values:
            verdict = f"Choose {self.names.name(leader)}"
        else:
            verb = "Change" if step.start.is_current else "Set"
            verdict = f"{verb} {self.names.assign(leader, 'to', _list_changed(step))}"
        return self._justify(verdict, leader)

    def _justify(self, verdict: str, leader: ComparedOption) -> Headline:
        """Add the main gain and the main cost of an option to the decision for it."""
        step = self._main.steps[leader.name]
        gain = self._select(_list_deciding(step.gains))
        cost = self._find_cost(step)
        if gain and cost:
            text = f"{verdict}: {_compare(gain)}{self._name_scope(step, gain)}, but {cost.text}"
            return Headline(text, leader, step, [gain, *cost.reasons])
        if cost is None and _list_deciding(step.costs):  # The figure does not show that metric.
            return Headline(f"{verdict}, in a trade-off", leader, step)
        if gain:
            return Headline(f"{verdict}: {self._give_reason(step, gain)}", leader, step, [gain])
        if cost:
            return Headline(f"{verdict}, despite {cost.text}", leader, step, cost.reasons)
        return Headline(verdict, leader, step)

    def _describe_staying(self) -> Headline:
        """Say why the reference leads: a trade-off, a tie, or that the others are worse."""
        main = self._main
        reference = main.reference
        step = main.step
        assert step is not None

        verdict = f"Keep {self.names.assign(reference, 'at') or self.names.name(reference)}"
        if not reference.is_current:
            verdict = f"Set {self.names.assign(reference, 'to')}"
        rival = f"with {self.names.name(step.end)}"

        gain = self._select(_list_deciding(step.gains))
        cost = self._find_cost(step)
        if gain and cost:
            text = f"{verdict}: {rival}, {_compare(gain)} but {cost.text}"
            return Headline(text, reference, step, [gain, *cost.reasons])
        if _list_deciding(step.gains):
            return Headline(f"{verdict}, in a trade-off", reference, step)
        if lesser := self._describe_lesser_gain():
            return lesser

        if main.outcome == "tie":
            tie = f"no {'value' if reference.values else 'design'} is clearly better"
            if reference.is_current:
                return Headline(f"{verdict}: {tie}", reference, step)
            return Headline(f"No {self._name_subject()} is clearly better than the first")
        if cost:
            reason = self._give_reason(step, *cost.reasons) if cost.reasons else cost.text
            return Headline(f"{verdict}: {rival}, {reason}", reference, step, cost.reasons)
        return Headline(verdict, reference, step)

    def _describe_lesser_gain(self) -> Headline | None:
        """Name the nearest option that only gains, in an incident or in a lesser metric."""
        options = self._main.options
        start = options.index(self._main.reference)
        for column in sorted(range(len(options)), key=lambda column: abs(column - start)):
            option = options[column]
            step = self._main.steps.get(option.name)
            tried = [row.incidents.get(option.name) for row in self.points.incidents]
            if step is None or option.is_hypothetical or step.costs or step.fatal:
                continue
            if any(incident.mark == "worse" for incident in filter(None, tried)):
                continue

            subject = capitalise_first(self.names.name_fully(option, _list_changed(step)))
            for row in self.incidents:
                if row.cells[column].mark == "better":
                    gain = _describe_incident(row, row.cells[start], row.cells[column])
                    return Headline(f"{subject} {gain}; annual figures are tied", step=step)

            if change := next((each for each in step.gains if each.metric in self.shown), None):
                gain = f"{_name_metric(change.metric)} {self._write_levels(change)}".rstrip()
                return Headline(
                    f"{subject} cuts {gain}; annual figures are tied", None, step, [change]
                )
        return None

    def _describe_shortfall(self) -> Headline:
        summary = self._main.reference.summary
        runs = max(option.summary.runs for option in self._main.options)
        verb = "is" if runs == 1 else "are"
        noun = "values" if self._main.reference.values else "designs"
        task = "compare" if self.points.varies_only_rates else "rank"
        sample = pluralise(runs, summary.observation)
        return Headline(f"{sample} {verb} too few to {task} these {noun}")

    # Their parts

    def _select(self, changes: Sequence[Change]) -> Change | None:
        """Return the first change that is shown, unless a later one is twice as large."""
        shown = [change for metric in self.shown for change in changes if change.metric == metric]
        if not shown:
            return changes[0] if changes and self.may_add else None

        largest = max(change.share for change in shown)
        return next(change for change in shown if 2 * change.share >= largest)

    def _find_cost(self, step: OptionStep) -> Headline | None:
        """Return the main cost of a step as a phrase, such as ``more downtime``."""
        fatal = set(step.end.fatal_hosts) - set(step.start.fatal_hosts)
        if any(loss.name in fatal for loss in step.fatal):
            return Headline(self._name_fatal_loss(step.end, fatal))

        if cost := self._select(_list_deciding(step.costs)):
            return Headline(_compare(cost), reasons=[cost])
        if doubt := self._select(step.doubts):
            return Headline(f"perhaps {_compare(doubt)}", reasons=[doubt])
        return None

    def _name_fatal_loss(self, option: ComparedOption, hosts: Set[str]) -> str:
        """Name what the death of some hosts does. Two masters show that a failover came late."""
        inputs = self.points.inputs.get(option.name)
        if inputs and hosts.isdisjoint(hosts_of_masters(inputs.design)):
            return "a single point of failure"

        deaths = [row for row in self.incidents if row.fault in {f"down {host}" for host in hosts}]
        column = self._main.options.index(option)
        is_late = any(row.cells[column].has_two_masters for row in deaths)
        return "a lasting outage" if is_late else "no failover"

    def _give_reason(self, step: OptionStep, change: Change) -> str:
        """Quote a change; under several conditions, its levels differ, so say where it holds."""
        if len(self.conclusion.choices) == 1:
            return self._quote(change)

        everywhere = " at every rate" if self._main.rates else " under every profile"
        return _compare(change) + (self._name_scope(step, change) or everywhere)

    def _name_scope(self, step: OptionStep, change: Change) -> str:
        """Name the main condition, unless the step has the change under all of them."""
        for choice in self.conclusion.choices:
            same = [each for each in choice.steps.values() if each.end.key == step.end.key]
            directions = {(each.metric, each.is_rise) for other in same for each in other.changes}
            if (change.metric, change.is_rise) not in directions:
                return f" {self.names.name_condition(self._main)}"
        return ""

    def _quote(self, change: Change) -> str:
        """Describe a change: ``downtime falls from 21 to 11 min a year``, or ``less downtime``."""
        levels = self._write_levels(change)
        if not levels:
            return _compare(change)

        verb = "rise" if change.is_rise else "fall"
        ending = "" if change.metric.is_count else "s"
        return f"{_name_metric(change.metric)} {verb}{ending} {levels}"

    def _write_levels(self, change: Change) -> str:
        """Write ``from 21 to 11 min a year``; empty unless both levels are numbers."""
        if not (_is_quotable(change.before) and _is_quotable(change.after)):
            return ""

        amounts = fit_format(self.conclusion, change.metric)
        period = " a year" if change.metric.is_per_year else ""
        levels = (write_level(value, amounts) for value in (change.before, change.after))
        return _join_levels(*levels) + period

    def _name_subject(self) -> str:
        """Name what is chosen, without an article: ``quorum``, ``design``."""
        keys = list(self._main.reference.values)
        if len(keys) != 1:
            return "combination" if keys else "design"
        return self.names.name_setting(keys[0]).removeprefix("the ")

    def _name_shown(self) -> str:
        return "a year" if self.may_add else join_words([*map(_name_metric, self.shown)], "or")


def _list_deciding(changes: Sequence[Change]) -> list[Change]:
    return [change for change in changes if change.decides]


def _list_changed(step: OptionStep) -> list[str]:
    """Return the parameters whose values a step changes."""
    return [key for key, value in step.end.values.items() if value != step.start.values[key]]


def _is_quotable(value: Interval | None) -> bool:
    """Return whether an estimate is printed as a number."""
    return bool(value and value.estimate and not value.is_undersampled)


def _name_metric(metric: Metric) -> str:
    if metric == WORST_YEAR:
        return "a bad year"
    return name_briefly(metric) if metric.is_per_year else f"the {name_briefly(metric)}"


def _compare(change: Change) -> str:
    """Describe the direction of a change: ``less downtime``, ``more lost writes``."""
    less = "fewer" if change.metric.is_count else "less"
    return f"{'more' if change.is_rise else less} {name_briefly(change.metric)}"


def _join_levels(before: str, after: str) -> str:
    """Join two amounts, with the unit only after the second: ``from 28 to 18 s``."""
    number, _, unit = before.rpartition(" ")
    return f"from {number if number and after.endswith(f' {unit}') else before} to {after}"


def _describe_incident(row: GridRow, before: GridCell, after: GridCell) -> str:
    """Say what an option gains in a fault, as the predicate of a sentence."""
    if before.is_lasting and not after.is_lasting:
        return "survives one more fault"
    if before.value and after.value and after.value < before.value and before.text != after.text:
        noun = "a failover" if row.is_failover else "an outage"
        return f"shortens {noun} {_join_levels(before.text, after.text)}"
    return "does less harm in one fault"
