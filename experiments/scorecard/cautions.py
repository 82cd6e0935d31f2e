"""The reasons not to rely on a scorecard, and the fault behind its annual difference, in words."""

from collections.abc import Iterator, Mapping, Sequence

from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints
from sengu.experiments.estimate.analysis.sweep.labels import label_name
from sengu.experiments.estimate.conclusion.difference_sources import DifferenceSource
from sengu.experiments.estimate.conclusion.record import Caution, Conclusion, OptionStep
from sengu.experiments.estimate.fault_trials import ComparedFault
from sengu.experiments.phrases import join_first, join_words
from sengu.experiments.results.metrics import DOWNTIME
from sengu.experiments.results.wording import cause_label
from sengu.experiments.scorecard.annual_rows import fit_format, write_range
from sengu.experiments.scorecard.names import Names


def describe_caution(caution: Caution, conclusion: Conclusion) -> str:
    """Return a caution as a sentence."""
    match caution.kind:
        case "hypothetical":
            return describe_hypothetical(caution.settings)
        case "unattended":
            has_several = len({choice.profile for choice in conclusion.choices}) > 1
            profile = f"“{label_name(caution.names[0])}”" if has_several else "the profile"
            return f"Nobody is on call in {profile} to restore redundancy."
        case "unpunished":
            return "The profile has no pause or partition, so a shorter timer shows no cost."
        case "small":
            return "The gain is worth under a minute of downtime a year."
        case "stuck":
            return "Most of the gain assumes that clients stay on a demoted master."
        case "guessed":
            return f"The choice rests mostly on guessed rates: {join_first(caution.names, 2)}."

    assert caution.downtime is not None
    amount = write_range(caution.downtime, fit_format(conclusion, DOWNTIME))
    reference = conclusion.main.reference
    owner = "today's" if reference.is_current and conclusion.main.steps else "the"
    if conclusion.main.steps and not reference.is_current:
        owner = "the first value's"
    return f"With other plausible rates, {owner} downtime is {amount}."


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


def list_hidden_losses(
    conclusion: Conclusion, names: Names, shown: Sequence[ComparedFault]
) -> Iterator[str]:
    """Warn of each option that alone stays down when a host dies, unless a row shows that."""
    options = conclusion.main.options
    always_fatal = set.intersection(*(set(option.fatal_hosts) for option in options))
    for option in options:
        incidents = [row.incidents.get(option.name) for row in shown]
        is_shown = any(each and each.harm and each.mark == "worse" for each in incidents)
        hosts = [host for host in option.fatal_hosts if host not in always_fatal]
        hosts = [host for host in hosts if all(row.fault != f"down {host}" for row in shown)]
        if hosts and not is_shown:
            subject = names.name_fully(option)
            yield f"With {subject}, users stay down when host {join_words(hosts[:2], 'or')} dies."


def describe_source(source: DifferenceSource) -> str:
    """Name the fault that explains most of an annual difference."""
    target = f" ({source.target})" if source.target else ""
    fault = cause_label(source.cause) + target
    return f"Most of the difference in {source.metric.name} comes from {fault}."


def is_explained(
    source: DifferenceSource, step: OptionStep, points: SweptPoints, shown: Sequence[ComparedFault]
) -> bool:
    """Return whether a row shows that the two ends of a step differ in a fault of that kind."""
    inputs = points.find_inputs(step.start.summary)
    fault = inputs.profile.faults.get(source.cause) if inputs else None
    if inputs is None or fault is None:
        return False

    sites = inputs.design.sites
    for row in shown:
        kind, _, target = row.fault.partition(" ")
        has_like_target = not source.target or (source.target in sites) == (target in sites)
        before, after = (row.incidents.get(option.name) for option in (step.start, step.end))
        differs = before and after and (after.mark or after.harm != before.harm)
        if kind == fault.fault and has_like_target and differs:
            return True
    return False
