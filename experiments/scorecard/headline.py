"""The headline of a scorecard: the decision and its main reason, in one line.

It names only metrics that its figure or table may show, and quotes the numbers of their cells. A
value that the real program lacks or ``keep`` forbids is never chosen, and a tie never says
"Change".
"""

from collections.abc import Iterator, Sequence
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
from sengu.experiments.estimate.fault_trials import ComparedFault
from sengu.experiments.outcomes.clauses import hosts_of_masters
from sengu.experiments.outcomes.comparison import Quantity, compare_results
from sengu.experiments.outcomes.fault_result import Harm
from sengu.experiments.phrases import capitalise_first, join_words, pluralise
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN_RISK, WORST_YEAR, Metric
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.scorecard.annual_rows import fit_format, write_level
from sengu.experiments.scorecard.names import Names
from sengu.experiments.text.outcomes.cell_words import write_wait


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
        incidents: the single faults that may be shown.
    """

    points: SweptPoints
    conclusion: Conclusion
    names: Names
    shown: Sequence[Metric]
    may_add: bool = False
    incidents: Sequence[ComparedFault] = ()

    @property
    def _main(self) -> Choice:
        return self.conclusion.main

    def write(self) -> Headline:
        """Return the headline of the first case that applies."""
        main = self._main
        real = [option for option in main.options if option.is_eligible]
        if len(main.options) == 1:
            return self._describe_design()
        if self.conclusion.outcome == "depends":
            conditions = "failure rates" if main.rates else "profile"
            return Headline(f"The best {self._name_subject()} depends on the {conditions}")
        if self.points.varies_only_rates:
            return self._describe_effect()
        if len(real) < 2:
            return self._describe_fixed(real)
        if self.points.all_lose_a_failover:
            reason = "with each of these, users stay down when a host dies"
            return Headline(f"Keep {self.names.baseline}'s {self._name_subject()}: {reason}")
        if main.leader is None:
            return self._describe_shared_weakness() or self._describe_shortfall()

        step = main.steps.get(main.leader.name)
        if step and (main.reference.is_current or _list_deciding(step.gains)):
            verdict = self._decide(main.leader)
            headline = self._justify(verdict, main.leader)
            if headline is None:
                text = f"{verdict}: it does less harm in an average year"
                headline = Headline(text, main.leader, step)
            return self._add_rejected(headline)
        return self._defend(main.leader)

    def propose(self, verdict: str) -> Headline:
        """Return the headline of a decision for the last option."""
        last = self._main.options[-1]
        step = self._main.steps[last.name]
        if headline := self._justify(verdict, last, names_risk=True):
            return headline
        if _list_deciding(step.gains):  # The figure does not show that metric.
            return Headline(f"{verdict}: they do less harm in an average year", last, step)
        return Headline(f"{verdict} against single faults{self._describe_tie(step)}", last, step)

    # The cases

    def _describe_design(self) -> Headline:
        """Say how long a single design is down."""
        name = self.names.name_fully(self._main.reference)
        means = [choice.reference.summary.estimate(DOWNTIME) for choice in self.conclusion.choices]
        if DOWNTIME not in self.shown or not all(map(_is_quotable, means)):
            return Headline(f"An average year of {name}")

        least, *others = sorted(filter(None, means), key=float)
        amounts = fit_format(self._main, DOWNTIME)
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
        """Say what the values that no real program offers, or that ``keep`` forbids, would do."""
        options = self._main.options
        if any(option.is_forbidden for option in options):
            subject = join_words([self.names.name_setting(key) for key in self.points.kept])
            level = f" at {self.names.name(real[0])}" if real else ""
            opening = f"a constraint keeps {subject}{level}"
        elif not options[0].values:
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
        text = f"{opening}; {self.names.name(step.end)} would {self._predict(change)}"
        cost = None if change.is_rise else self._find_cost(step)
        if cost is None:
            return Headline(text, step=step, reasons=[change])
        return Headline(f"{text}, but {cost.text}", step=step, reasons=[change, *cost.reasons])

    def _decide(self, leader: ComparedOption) -> str:
        """Return the action. It names every swept setting whose chosen value is not today's."""
        if not leader.values:
            return f"{'Keep' if leader.is_current else 'Choose'} {self.names.name(leader)}"
        if leader.is_current:
            return f"Keep {self.names.assign(leader, 'at')}"

        written = leader.summary.swept_values
        changed = [key for key in leader.values if written[key] != self.points.current.get(key)]
        verb = "Change" if self._main.reference.is_current else "Set"
        return f"{verb} {self.names.assign(leader, 'to', changed)}"

    def _justify(
        self, verdict: str, leader: ComparedOption, *, names_risk: bool = False
    ) -> Headline | None:
        """Add the main gain and the main cost of an option to the decision for it.

        The gain is one that the runner-up lacks, if there is such a gain. With ``names_risk``, a
        lower split-brain risk is stated too. Returns None if neither is shown.
        """
        step = self._main.steps[leader.name]
        gains = _list_deciding(step.gains)
        rivals = [each for each in self._main.rivals if each.start is leader]
        runner_up = min(rivals, key=lambda each: each.end.weighted_s, default=None)
        leads = {change.metric for change in runner_up.costs} if runner_up else set()

        gain = self._select([each for each in gains if each.metric in leads]) or self._select(gains)
        cost = self._find_cost(step)
        if cost is None and _list_deciding(step.costs):  # The figure does not show that metric.
            return Headline(f"{verdict}, in a trade-off", leader, step)
        if gain is None:
            return cost and Headline(f"{verdict}, although {cost.text}", leader, step, cost.reasons)

        risk = next((each for each in step.gains if each.metric == SPLIT_BRAIN_RISK), None)
        if not names_risk or gain.metric == SPLIT_BRAIN_RISK:
            risk = None

        text = f"{verdict}: {self._give_reason(step, gain, with_period=bool(risk or not cost))}"
        reasons = [gain]
        if risk:
            text += f", and {self._state_lower_risk(step, risk)}"
            reasons.append(risk)
        if cost:
            text += f", but {cost.text}"
            reasons += cost.reasons
        return Headline(text, leader, step, reasons)

    def _add_rejected(self, headline: Headline) -> Headline:
        """Say why an option with a better year is not chosen, if there is one."""
        unsafe = self._main.advice.unsafe if self._main.advice else ()
        for step in self._main.rivals:
            is_ahead = _list_deciding(step.gains) and not _list_deciding(step.costs)
            if is_ahead and step.end.name in unsafe and (loss := self._name_loss(step)):
                rival = self.names.name(step.end)
                return headline._replace(text=f"{headline.text}; {rival} does better, but {loss}")
        return headline

    def _name_loss(self, step: OptionStep) -> str:
        """Say what the end of a step does not survive, after its name; empty if nothing."""
        lost = self._list_lost(step) or [each.name for each in step.fatal if each.kind == "site"]
        if lost and self._is_failover(step, lost):
            return "has no failover"
        if lost:
            return f"does not survive the loss of {lost[0]}"
        return "loses the second failover" if _list_lost_later(step) else ""

    def _describe_tie(self, step: OptionStep) -> str:
        """Return the suffix of an argument from single faults, if the year decides nothing."""
        if _list_deciding(step.changes):
            return ""

        advice = self._main.advice
        pairs = [(step.start.name, step.end.name), (step.end.name, step.start.name)]
        is_rough = advice is not None and any(advice.possible.get(pair) for pair in pairs)
        return f"; annual figures are {'too rough' if is_rough else 'tied'}"

    def _find_close_call(self, leader: ComparedOption) -> OptionStep | None:
        """Return the step to a safe rival with less harm, whose large gain is not significant."""
        advice = self._main.advice
        if advice is None:
            return None

        for step in sorted(self._main.rivals, key=lambda each: each.end.weighted_s):
            rival = step.end
            gains = set(advice.possible.get((rival.name, leader.name), ()))
            is_lower = rival.weighted_s < leader.weighted_s
            is_open = rival.name not in advice.unsafe and not _list_deciding(step.changes)
            if is_lower and is_open and not gains.isdisjoint(advice.evidence.counted):
                return step
        return None

    def _state_lower_risk(self, step: OptionStep, risk: Change) -> str:
        if len(self.conclusion.choices) > 1:
            return _compare(risk) + self._name_scope(step, risk)
        return _state_direction(risk) if float(risk.after or 0.0) else "long split brains end"

    def _defend(self, leader: ComparedOption) -> Headline:
        """Argue for an option against its nearest rival that differs clearly, or state the tie."""
        main = self._main
        verdict = self._decide(leader)
        nearest = main.rivals[0]
        if not _list_deciding(nearest.gains) and (step := self._find_close_call(leader)):
            doubt = f"{self.names.name(step.end)} may be better, but it is too close to call"
            return Headline(f"{verdict} for now: {doubt}", leader, step)

        for step in main.rivals:
            if headline := self._refute(verdict, step):
                return headline

        if _list_deciding(nearest.gains):
            return Headline(f"{verdict}, in a trade-off", leader, nearest)

        is_ahead = any(_list_deciding(each.costs) or self._list_lost(each) for each in main.rivals)
        if not is_ahead and (weakness := self._describe_shared_weakness()):
            return weakness
        if not (is_ahead or leader.is_current):
            return Headline(f"No {self._name_subject()} is clearly better{self._span_waits()}")

        if lesser := self._describe_lesser_difference(verdict):
            return lesser

        other = "" if main.outcome == "tie" else "other "
        tie = f"no {other}{'value' if leader.values else 'design'} is clearly better"
        return Headline(f"{verdict}: {tie}", leader, nearest)

    def _describe_shared_weakness(self) -> Headline | None:
        if not all(option.leaves_users_down for option in self._main.options):
            return None
        return Headline(f"No {self._name_subject()} helps: each leaves a single point of failure")

    def _refute(self, verdict: str, step: OptionStep) -> Headline | None:
        """Say what a rival loses, if that is shown. If it wins the year, say that too."""
        leader, rival = step.start, self.names.name(step.end)
        gain = self._select(_list_deciding(step.gains))
        lost = self._list_lost(step) or self._list_lost_sites(step)

        if cost := self._select(_list_deciding(step.costs)):
            sequel = ""
            reasons = [cost]
            if lost and not self.points.compared:
                sequel = f", and {self._state_loss(step, lost)}"
            elif gain and not lost:
                sequel = f", although {_state_direction(gain)}"
                reasons.append(gain)

            reason = self._give_reason(step, cost, with_period=not sequel)
            return Headline(f"{verdict}: with {rival}, {reason}{sequel}", leader, step, reasons)
        if not lost:
            return self._refute_later_loss(verdict, step, gain)

        is_failover = self._is_failover(step, lost)
        if gain is None:
            loss = "has no failover" if is_failover else f"does not survive the loss of {lost[0]}"
            return Headline(f"{verdict}: {rival} {loss}{self._describe_tie(step)}", leader, step)

        aim = "for automatic failover" if is_failover else f"to survive the loss of {lost[0]}"
        text = f"{verdict} {aim}; {rival} would {self._predict(gain, with_period=False)}"
        return self._add_lower_risk(Headline(text, leader, step, [gain]), step)

    def _refute_later_loss(
        self, verdict: str, step: OptionStep, gain: Change | None
    ) -> Headline | None:
        """Say that a rival loses the second failover, if it does."""
        if not _list_lost_later(step):
            return None

        rival = self.names.name(step.end)
        if gain is None:
            text = f"{verdict}: {rival} loses the second failover{self._describe_tie(step)}"
            return Headline(text, step.start, step)
        text = f"{verdict} for the second failover; {rival} would {self._predict(gain)}"
        return self._add_lower_risk(Headline(text, step.start, step, [gain]), step)

    def _add_lower_risk(self, headline: Headline, step: OptionStep) -> Headline:
        """Add to what a rejected rival would cut the split-brain risk, if it clearly cuts that."""
        risk = self._select([each for each in step.gains if each.metric == SPLIT_BRAIN_RISK])
        if risk is None or risk in headline.reasons:
            return headline

        levels = self._write_levels(risk, with_period=False)
        text = f"{headline.text}, and {_name_metric(risk.metric)} {levels}".rstrip()
        return headline._replace(text=text, reasons=[*headline.reasons, risk])

    def _describe_lesser_difference(self, verdict: str) -> Headline | None:
        """Name a rival that differs only in a wait, or in a metric that decides nothing."""
        rivals = sorted(self._main.rivals, key=lambda step: step.end.name)
        waits = [(*each, step) for step in rivals for each in self._list_waits(step)]
        if waits:
            # The shortest wait is the runner-up's, unless all are longer than the leader's.
            after_s, before_s, noun, step = min(waits, key=lambda each: each[0])
            rival = self.names.name(step.end)
            levels = _join_levels(_write_seconds(before_s), _write_seconds(after_s))
            verb = "only shortens" if after_s < before_s else "lengthens"
            text = f"{verdict}: {rival} {verb} {noun} {levels}{self._describe_tie(step)}"
            return Headline(text, step.start, step)

        for step in rivals:
            change = next((each for each in step.gains if each.metric in self.shown), None)
            if change and not step.costs and not step.fatal:
                text = f"{verdict}: {self.names.name(step.end)} would only {self._predict(change)}"
                return Headline(text, step.start, step, [change])
        return None

    def _span_waits(self) -> str:
        """Return a suffix with the range of the first incident's outages, if they differ."""
        names = [option.name for option in self._main.options]
        for row in self._list_incidents(self._main.reference)[:1]:
            waits_s = [row.results[name].initial.wait_s for name in names if name in row.results]
            is_marked = any(row.mark(self._main.reference.name, name) for name in names)
            if is_marked and all(each.initial.has_wait for each in row.results.values()):
                levels = _join_levels(_write_seconds(min(waits_s)), _write_seconds(max(waits_s)))
                return f" in a year; one outage takes {levels}"
        return ""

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
        """Return the main clear cost of a step as a clause, such as ``downtime rises``."""
        if lost := self._list_lost(step):
            return Headline(self._state_loss(step, lost))

        if cost := self._select(_list_deciding(step.costs)):
            return Headline(_state_direction(cost), reasons=[cost])
        if step.end.is_hypothetical:
            for after_s, before_s, noun in self._list_waits(step):
                if after_s > before_s:
                    return Headline(f"prolong {noun}")
        return None

    def _state_loss(self, step: OptionStep, lost: Sequence[str]) -> str:
        return (
            "nothing fails over" if self._is_failover(step, lost) else f"losing {lost[0]} is fatal"
        )

    def _list_lost(self, step: OptionStep) -> list[str]:
        """Return the hosts whose death only the end of a step does not survive.

        A single point of failure that has only moved to another host is no loss.
        """
        lost = [loss.name for loss in step.fatal if loss.name in step.end.fatal_hosts]
        lost = [host for host in lost if host not in step.start.fatal_hosts]
        has_grown = len(step.end.fatal_hosts) > len(step.start.fatal_hosts)
        return lost if has_grown or self._is_failover(step, lost) else []

    def _list_lost_sites(self, step: OptionStep) -> list[str]:
        """Return the sites whose loss only the end of a step does not survive, if a row has it."""
        shown = [row.fault.target for row in self._list_incidents(step.start) if row.fault.is_loss]
        return [loss.name for loss in step.fatal if loss.kind == "site" and loss.name in shown]

    def _is_failover(self, step: OptionStep, lost: Sequence[str]) -> bool:
        """Return whether no master is replaced after a loss. Two masters show a late failover."""
        name = step.end.name
        inputs = self.points.inputs.get(name)
        if not lost or (inputs and set(lost).isdisjoint(hosts_of_masters(inputs.design))):
            return False

        rows = [row for row in self.points.compared if row.name_in(name).target in lost]
        results = [row.results[name].initial for row in rows if name in row.results]
        return not any(result.is_usual(Harm.TWO_MASTERS) for result in results)

    def _list_incidents(self, chosen: ComparedOption) -> list[ComparedFault]:
        return [row for row in self.incidents if row.is_shown_for(chosen.name)]

    def _list_waits(self, step: OptionStep) -> Iterator[tuple[float, float, str]]:
        """Yield each shown outage that a step clearly changes: after, before, and its noun."""
        start, end = step.start.name, step.end.name
        for row in self._list_incidents(step.start):
            if start not in row.results or end not in row.results:
                continue

            before = row.results[start].initial
            after = row.results[end].initial
            if not (before.has_wait and after.has_wait):
                continue

            is_recorded = row.marks is not None and bool(row.mark(start, end))
            is_judged = is_recorded or compare_results(before, after).deciding is Quantity.WAIT
            if is_judged and round(before.wait_s) != round(after.wait_s):
                noun = "a failover" if before.promotes_replica else "an outage"
                yield after.wait_s, before.wait_s, noun

    def _predict(self, change: Change, *, with_period: bool = True) -> str:
        """Describe a change after "would": ``cut downtime from 38 to 27 min a year``."""
        verb = "raise" if change.is_rise else "cut"
        levels = self._write_levels(change, with_period=with_period)
        return f"{verb} {_name_metric(change.metric)} {levels}".rstrip()

    def _give_reason(self, step: OptionStep, change: Change, *, with_period: bool) -> str:
        """Quote a change; under several conditions, its levels differ, so say where it holds."""
        if len(self.conclusion.choices) == 1:
            return self._quote(change, with_period=with_period)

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

    def _quote(self, change: Change, *, with_period: bool = True) -> str:
        """Describe a change: ``downtime falls from 21 to 11 min a year``."""
        levels = self._write_levels(change, with_period=with_period)
        return f"{_state_direction(change)} {levels}".rstrip()

    def _write_levels(self, change: Change, *, with_period: bool) -> str:
        """Write ``from 21 to 11 min a year``; empty unless both levels are estimates."""
        values = change.before, change.after
        if any(value is None or value.is_undersampled for value in values):
            return ""

        amounts = fit_format(self._main, change.metric)
        text = _join_levels(*(write_level(value, amounts) for value in values))
        if with_period and change.metric.is_per_year and _is_quotable(change.after):
            text += " a year"

        is_rough = any(value and value.estimate and value.is_rough for value in values)
        return f"{text} (rough)" if is_rough else text

    def _name_subject(self) -> str:
        """Name what is chosen, without an article: ``quorum``, ``design``."""
        keys = list(self._main.reference.values)
        if len(keys) != 1:
            return "combination" if keys else "design"
        return self.names.name_bare(keys[0])

    def _name_shown(self) -> str:
        return "a year" if self.may_add else join_words([*map(_name_metric, self.shown)], "or")


def _list_deciding(changes: Sequence[Change]) -> list[Change]:
    return [change for change in changes if change.decides]


def _list_lost_later(step: OptionStep) -> list[str]:
    """Return the hosts whose death only the end of a step does not survive after a failover."""
    before = {*step.start.fatal_hosts, *step.start.later_fatal_hosts}
    after = {*step.end.fatal_hosts, *step.end.later_fatal_hosts}
    lost = [host for host in step.end.later_fatal_hosts if host not in before]
    return lost if len(after) > len(before) else []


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


def _write_seconds(wait_s: float) -> str:
    return write_wait(wait_s) if round(wait_s) else "0 s"


def _state_direction(change: Change) -> str:
    """Return a change as a clause without its levels: ``downtime falls``."""
    verb = "rise" if change.is_rise else "fall"
    return f"{_name_metric(change.metric)} {verb}{'' if change.metric.is_count else 's'}"
