"""All rows of the table of single faults: as plain values, and in the outcome table's words.

The outcome table selects a dozen rows, and has their usual outcome. A gate judges the worst trial,
so these lists add that.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import Final, NamedTuple

lazy from rich.table import Table

from sengu.experiments.assessment.differences.changes import FaultChange
from sengu.experiments.assessment.findings.harm_rules import harms_of
from sengu.experiments.assessment.verdict.outcome_wording import (
    NOT_APPLICABLE,
    describe_placement,
    describe_trials,
    identify_role,
)
from sengu.experiments.display.number_table import compact_table
from sengu.experiments.outcomes.clauses import affects_only, build_label, label_faults
from sengu.experiments.outcomes.comparison import HARMS, Quantity
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.outcomes import FaultCase, Outcomes
from sengu.experiments.outcomes.placements import INITIAL, Placement
from sengu.experiments.outcomes.result_words import (
    write_duration,
    write_share_suffix,
    write_worst_outage,
)
from sengu.experiments.outcomes.trial_summary import TrialSummary, summarise, summarise_placements
from sengu.experiments.phrases import join_words, pluralise
from sengu.experiments.results.formatting import short_number
from sengu.experiments.results.margins import NOTABLE_S, NOTABLE_WRITES, judge_trials
from sengu.models.assembly.design.design import DesignSpec
lazy from sengu.experiments.display.compact_table import Section

UNPROTECTED: Final = (
    "Unprotected: there is no failover for the next failure until an operator acts."
)

_MAX_LIVE_ROWS: Final = 10
"""Heuristic: the rows that fit a terminal of 24 lines."""


class FaultLine(NamedTuple):
    """Some rows that differ only in their targets, with their label and their outcome."""

    label: str
    text: str
    cases: Sequence[FaultCase]


def row_of(case: FaultCase) -> dict[str, object]:
    """Return a row as plain values. Times are in seconds."""
    outcome = case.outcome
    harms = harms_of(outcome)
    main_cause = outcome.cause_of(harms[0]) if harms else ""

    return {
        "fault": outcome.fault,
        "placement": case.placement.name,
        "trials": len(outcome.trials),
        "down_median_s": round(outcome.down_median_s, 3),
        "down_worst_s": round(outcome.down_worst_s, 3),
        "split_brain_worst_s": round(outcome.split_brain_s, 3),
        "writes_lost_worst": round(outcome.writes_lost),
        "service_returns": outcome.service,
        "protection_returns": outcome.protection,
        "unserved_share": outcome.unserved.share if outcome.down_worst_s else 0.0,
        "two_masters_of": ", ".join(outcome.two_masters_of),
        "writes_lost_of": ", ".join(outcome.writes_lost_of),
        "cause": main_cause,
    }


def select_harmful(outcomes: Outcomes) -> list[FaultCase]:
    """Return the harmful rows as designed, and those after a failover that add a harm."""
    by_fault = defaultdict[str, dict[Placement, "FaultOutcome"]](dict)
    for outcome, placement in outcomes.cases:
        by_fault[outcome.fault][placement] = outcome

    harmful = []
    for case in outcomes.cases:
        trials = by_fault[case.outcome.fault]
        is_stated = INITIAL not in trials or case.placement in summarise_placements(trials).stated
        if is_stated and not case.outcome.harmless:
            harmful.append(case)
    return harmful


def describe_outcome(outcome: FaultOutcome, judged: Collection[Quantity] = ()) -> str:
    """Describe a row's usual outcome, its worst trial, and what is left for an operator.

    The ``judged`` quantities differ from another design's, and are stated however small they are.
    """
    trials = TrialSummary(outcome)

    clauses = [describe_trials(trials, shows_wait=Quantity.WAIT in judged)]
    if extremes := list(_list_extremes(trials, judged)):
        clauses.append(f"at worst {join_words(extremes)}")
    if trials.recovery == "by a person":
        clauses.append("needs an operator")
    if trials.is_unprotected:
        clauses.append("unprotected")
    return "; ".join(clauses)


def _list_extremes(trials: TrialSummary, judged: Collection[Quantity]) -> Iterator[str]:
    """Yield each harm whose worst trial was judged, or is notably worse than the usual one."""
    is_longer = judge_trials(trials.wait_s, trials.worst_outage.seconds, NOTABLE_S) == "worse"
    is_stated = trials.has_wait or Quantity.WAIT in judged
    is_judged = Quantity.WORST_OUTAGE in judged
    if trials.worst_outage.is_brief:
        if write_worst_outage(trials) and (is_longer or (is_judged and not is_stated)):
            yield write_worst_outage(trials)
    elif is_judged and HARMS.keys().isdisjoint(judged):
        yield f"down {write_worst_outage(trials)}{write_share_suffix(trials)}"

    split = trials.worst_split_brain
    is_judged = Quantity.WORST_SPLIT_BRAIN in judged and Quantity.TWO_MASTERS not in judged
    if split.is_brief:
        is_longer = judge_trials(trials.split_brain_s, split.seconds, NOTABLE_S) == "worse"
        if write_duration(split) and (is_longer or (is_judged and trials.is_usually_fatal)):
            yield f"two masters for {write_duration(split)}"
    elif is_judged:
        yield f"two masters {write_duration(split)}"

    stated_writes = trials.writes_lost if trials.loses_writes else 0.0
    loses_more = judge_trials(stated_writes, trials.most_writes_lost, NOTABLE_WRITES) == "worse"
    is_judged = Quantity.WORST_LOST_WRITES in judged
    if (loses_more and not trials.outcome.erased) or (is_judged and trials.outcome.erased):
        yield f"{short_number(trials.most_writes_lost)} writes lost"


def list_lines(cases: Iterable[FaultCase], design: DesignSpec) -> list[FaultLine]:
    """Group the rows that read the same but for their last target, and keep their order."""
    groups = defaultdict[object, list[FaultCase]](list)
    for case in cases:
        *earlier, fault = case.outcome.mode.faults
        template = build_label(fault, design).template
        role = identify_role(fault, case.placement)
        groups[*earlier, template, fault.sort, role, describe_outcome(case.outcome)].append(case)

    return [
        FaultLine(_label_cases(group, design), describe_outcome(group[0].outcome), group)
        for group in groups.values()
    ]


def _label_cases(cases: Sequence[FaultCase], design: DesignSpec) -> str:
    outcome, placement = cases[0]
    earlier = [build_label(fault, design).text for fault in outcome.mode.faults[:-1]]
    last = [case.outcome.mode.faults[-1] for case in cases]

    label = ", then ".join([*earlier, label_faults(last, design)])
    return label + describe_placement(last, placement, design)


def format_cases(
    heading: str, cases: Sequence[FaultCase], design: DesignSpec
) -> Iterator[Table | str]:
    """Yield the table of some rows. Faults of hosts that no file mentions have their own part."""
    stated: list[FaultCase] = []
    assumed: list[FaultCase] = []
    for case in cases:
        is_assumed = affects_only(case.outcome, design.assumed_hosts, design)
        (assumed if is_assumed else stated).append(case)

    rows = [[line.label, line.text] for line in list_lines(stated, design)]
    if assumed:
        rows.append([Section("Assumed hosts, not mentioned in any file")])
        rows += [[line.label, line.text] for line in list_lines(assumed, design)]

    yield compact_table([heading, ""], *rows, text_columns=None)
    if any(summarise(case.outcome).is_unprotected for case in cases):
        yield UNPROTECTED


def format_all(outcomes: Outcomes) -> Iterator[Table | str]:
    """Yield the table of every harmful row, and the number of faults that it omits."""
    harmful = select_harmful(outcomes)
    if harmful:
        yield ""
        yield from format_cases("Every harmful fault", harmful, outcomes.design)

    faults = {case.outcome.fault for case in outcomes.cases}
    count = len(faults - {case.outcome.fault for case in harmful})
    subject = pluralise(count, "other fault" if harmful else "fault")
    yield f"{subject} {'does' if count == 1 else 'do'} no harm."


def format_partial(outcomes: Iterable[FaultOutcome], design: DesignSpec) -> Table | str:
    """Return the worst faults so far, while others are still being simulated."""
    harmful = [FaultCase(outcome) for outcome in outcomes if not outcome.harmless]
    if not harmful:
        return ""

    worst = Outcomes.of(design, harmful).cases[:_MAX_LIVE_ROWS]
    rows = [[line.label, line.text] for line in list_lines(worst, design)]
    return compact_table(["The worst so far", ""], *rows, text_columns=None)


def format_changed(
    groups: Mapping[str, Sequence[FaultChange]], *, before: DesignSpec, now: DesignSpec
) -> Table:
    """Return the table of the rows that a change affects, with a part for each title."""
    rows: list[list[str]] = []
    for title, changes in groups.items():
        if changes:
            rows.append([Section(title)])

        for change in changes:
            outcome, design = (change.now, now) if change.now else (change.before, before)
            assert outcome is not None
            label = _label_cases([FaultCase(outcome, change.placement)], design)
            sides = (change.before, change.now)
            judged = change.difference.quantities
            old, new = (describe_outcome(s, judged) if s else NOT_APPLICABLE for s in sides)
            if change.before and change.old_placement != change.placement:
                old += f" ({_name_case(FaultCase(change.before, change.old_placement), before)})"
            rows.append([label, old, new])
    return compact_table(["", "before", "now"], *rows, text_columns=None)


def _name_case(case: FaultCase, design: DesignSpec) -> str:
    """Name a row that stands in for a placement which its design cannot have."""
    label = _label_cases([case], design)
    return f"when {label}, as designed" if case.placement == INITIAL else f"when {label}"
