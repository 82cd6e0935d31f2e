"""The parts of a conclusion as phrases: a change, hardware, a fatal fault and a caution."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace
from math import ceil

from sengu.experiments.estimate.analysis.sweep.metrics import (
    FAILOVER_LIMIT,
    STILL_DOWN,
    TRIAL_METRICS,
    name_briefly,
)
from sengu.experiments.phrases import join_first, join_words
from sengu.experiments.results.estimate_text import write_amount, write_probability
from sengu.experiments.results.formatting import join_range, short_number
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN_RISK, Metric
from sengu.experiments.results.wording import is_informative
from sengu.experiments.text.conclusion.names import CAN_LEAVE_DOWN, Names
lazy from sengu.experiments.estimate.analysis.sweep.record import SweepRecord
lazy from sengu.experiments.estimate.conclusion.record import (
    Caution,
    Change,
    Conclusion,
    Loss,
    Option,
    Step,
)


def describe_change(change: Change, names: Names, *, with_period: bool = False) -> str:
    """Describe a change: ``downtime from 12 to 21 min``, optionally followed by ``a year``."""
    levels = _quote_year_table(change) if names.quotes_year_table else ""
    levels = levels or _describe_levels(change)
    is_annual = change.metric.is_per_year and levels.startswith("from")
    if with_period and is_annual and not levels.endswith(("seen", ")")):
        levels += " a year"
    return f"{name_briefly(change.metric)} {levels}"


def _quote_year_table(change: Change) -> str:
    """Write the levels as the annual table does; empty if that lacks them, or they look alike."""
    metric = change.metric
    before = change.before
    after = change.after
    if before is None or after is None or not has_levels(change) or metric in TRIAL_METRICS:
        return ""

    if metric == SPLIT_BRAIN_RISK:
        start, end = (write_probability(value).estimate for value in (before, after))
    else:
        start, end = (write_amount(value.estimate, metric.format) for value in (before, after))
    return "" if start == end else f"from {join_range(start, end)}"


def _describe_levels(change: Change) -> str:
    before = change.before
    after = change.after
    amounts = change.amounts
    if before is None or after is None:
        start, end = (
            f"over {FAILOVER_LIMIT}" if value is None else str(amounts.estimate(value))
            for value in (before, after)
        )
        return f"from {start} to {end}"

    years = ""
    if counts := change.years:
        period = "run" if after.period == "run" else "year"
        years = f"in {max(counts.less, counts.more)} of {counts.years} paired {period}s"
    if not has_levels(change):
        return f"{'higher' if change.is_rise else 'lower'} {years}".rstrip()

    first = amounts.estimate(before)
    last = amounts.estimate(after)
    start = first.number if first.unit == last.unit else str(first)
    end = str(last)
    if before.is_rough and before.estimate:
        start = f"roughly {start}"
    if after.is_rough and after.estimate:
        end = f"roughly {end}"

    text = f"from {start} to {end}"
    return f"{text} ({years})" if years else text


def has_levels(change: Change) -> bool:
    """Return whether the sample is large enough to quote both values of a change."""
    return not any(value and value.needed for value in (change.before, change.after))


def describe_difference(metric: Metric, amount: float, *, is_less: bool = False) -> str:
    """Describe how much more, or less, of a metric a design has: ``3 min more downtime a year``."""
    comparison = metric.less if is_less else f"more {metric.name}"
    if metric == SPLIT_BRAIN_RISK:
        return f"{short_number(100 * amount)} percentage points {comparison}"

    period = " a year" if metric.column else ""
    return f"{metric.format(amount)} {comparison}{period}"


def list_other_gains(step: Step) -> list[str]:
    """Return the gains of a step that are no metric: less hardware, and survived losses."""
    facts = _count_hardware(-step.hosts, -step.sites, "fewer")
    if step.survived:
        facts.append(f"recovery from the loss of {_name_losses(step.survived)}")
    return facts


def list_other_costs(step: Step) -> list[str]:
    """Return the costs of a step that are no metric: more hardware, and fatal faults."""
    facts = _count_hardware(step.hosts, step.sites, "more")
    if step.fatal:
        facts.append(f"users {STILL_DOWN} if {_name_losses(step.fatal)} is lost")
    return facts


def _count_hardware(hosts: int, sites: int, comparison: str) -> list[str]:
    counts = {"site": sites, "host": hosts}
    parts = [
        f"{count} {comparison} {noun}{'s' if count > 1 else ''}"
        for noun, count in counts.items()
        if count > 0
    ]
    return [join_words(parts)] if parts else []


def _name_losses(losses: Sequence[Loss]) -> str:
    by_kind: dict[str, list[str]] = {}
    for kind, name in losses:
        by_kind.setdefault(kind, []).append(name)
    return " or ".join(f"{kind} {join_words(names, 'or')}" for kind, names in by_kind.items())


def describe_caution(caution: Caution, names: Names) -> str:
    """Return a caution as a sentence."""
    rival = names.name(caution.rival, brief=True) if caution.rival else ""
    match caution.kind:
        case "hypothetical":
            return describe_hypothetical(caution.settings)
        case "unattended":
            return f"Caution: nobody is on call in {caution.names[0]} to restore redundancy."
        case "unpunished":
            return "Caution: this profile has no pause or partition to punish faster detection."
        case "small":
            return f"The gain over {rival} is under a minute of weighted harm a year."
        case "stuck":
            return (
                "Caution: most of the gain assumes that clients stay connected to a demoted "
                "master; check whether yours reconnect."
            )
        case "guessed":
            causes = join_first(caution.names, 2)
            return f"The gain over {rival} comes mostly from guessed rates: {causes}."

    downtime = caution.downtime
    assert downtime is not None and downtime.high is not None
    amount = f"up to {DOWNTIME.format(downtime.high)}"
    if is_informative(downtime.low, downtime.high):
        amount = downtime.ci(DOWNTIME.format, brief=True)
    subject = names.name(caution.option)
    return f"Given the uncertain failure rates, {subject} has {amount} of downtime a year."


def describe_hypothetical(settings: Mapping[str, str]) -> str:
    """Say which options the real programs lack, given the program of each setting's path."""
    keys_by_program: dict[str, list[str]] = {}
    for path, program in settings.items():
        keys_by_program.setdefault(program, []).append(path.rpartition(".")[2])

    clauses = [
        f"the real {program} has no option for {join_words(keys, 'or')}"
        for program, keys in keys_by_program.items()
    ]
    return f"Hypothetical: {'; '.join(clauses)}."


def describe_bounds(bounds: Mapping[Metric, float]) -> str:
    """Bound the changes of all rows: ``downtime changes by under 2 %``; may be empty."""
    clauses: list[str] = []
    for metric, share in bounds.items():
        verb = "by" if clauses else "changes by"
        clauses.append(f"{name_briefly(metric)} {verb} under {max(1, ceil(100 * share)):,} %")
    return ", and ".join(clauses)


def describe_fatal_hosts(conclusion: Conclusion, names: Names, told: Step | None) -> list[str]:
    """Name the options with which the death of a host leaves users down.

    A host that is fatal in every row of a sweep comes last. ``told`` is a step whose costs are
    stated elsewhere.
    """
    options = [*choice.options for choice in conclusion.choices]
    if conclusion.sweep:  # A row is named with its rates, if the others differ.
        labels = {point.name: point.values for point in conclusion.sweep.points}
        rows = {option: replace(option, values=labels[option.name]) for option in options}
    else:
        rows = {option: option for option in options}

    hosts_by_subject: dict[str, list[str]] = {}
    common = []
    for host in sorted({*option.fatal_hosts for option in options}):
        affected = [option for option in options if host in option.fatal_hosts]
        is_told = told and ("host", host) in told.fatal
        if len(affected) == len(options):
            common.append(host)
        elif not (told and is_told and all(option.key == told.end.key for option in affected)):
            subject = _name_by_values([rows[each] for each in affected], rows.values(), names)
            hosts_by_subject.setdefault(subject, []).append(host)

    if common and conclusion.sweep:
        hosts_by_subject["any of these values"] = common
    return [
        f"With {subject}, users are {STILL_DOWN} when host {join_words(hosts, 'or')} dies."
        for subject, hosts in hosts_by_subject.items()
    ]


def _name_by_values(chosen: Sequence[Option], options: Collection[Option], names: Names) -> str:
    """Name exactly these options, by a single value wherever all of its rows are among them."""
    elsewhere = {*each.values.items() for each in options if each not in chosen}
    subjects = []
    for option in chosen:
        exclusive = [item for item in option.values.items() if item not in elsewhere]
        values = [names.name(replace(option, values=dict([item]))) for item in exclusive]
        subjects += values or [names.name(option)]
    return join_words(list(dict.fromkeys(subjects)), "or")


def describe_total_risk(sweep: SweepRecord, drawn: Sequence[Metric]) -> list[str]:
    """State the risk of the whole design, for a figure that shows only that of a swept store."""
    if SPLIT_BRAIN_RISK in drawn or set(drawn).isdisjoint(sweep.store_risks):
        return []

    amounts = sweep.format_of(SPLIT_BRAIN_RISK)
    risks = sorted((point.estimates[SPLIT_BRAIN_RISK] for point in sweep.points), key=float)
    ends = dict.fromkeys(str(amounts.estimate(risk)) for risk in (risks[0], risks[-1]))
    amount = f"between {join_words(list(ends))}" if len(ends) > 1 else next(iter(ends))
    return [f"The risk in all stores together is {amount}."]


def add_warning(title: str, named: Sequence[str], fatal: Collection[str]) -> str:
    """Return a title with the warning on those of its ``named`` designs that leave users down."""
    warned = [name for name in named if name in fatal]
    if not warned:
        return title
    if len(named) == 1:
        return f"{title}; it {CAN_LEAVE_DOWN}"
    return f"{title}; {join_words(warned)} {CAN_LEAVE_DOWN}"
