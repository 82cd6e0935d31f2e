"""The reasons not to rely on a scorecard, and the fault behind its annual difference, in words."""

from collections.abc import Iterator, Mapping, Sequence

from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints
from sengu.experiments.estimate.analysis.sweep.labels import label_name
from sengu.experiments.estimate.conclusion.difference_sources import DifferenceSource
from sengu.experiments.estimate.conclusion.record import Caution, Conclusion
from sengu.experiments.estimate.fault_trials import ComparedFault
from sengu.experiments.outcomes.fault_result import Harm
from sengu.experiments.phrases import join_first, join_words
from sengu.experiments.results.metrics import DOWNTIME
from sengu.experiments.results.wording import cause_label
from sengu.experiments.scorecard.annual_rows import fit_format, write_range
from sengu.experiments.scorecard.names import Names


def describe_caution(caution: Caution, conclusion: Conclusion, baseline: str = "today") -> str:
    """Return a caution as a sentence; ``baseline`` names the unchanged design."""
    match caution.kind:
        case "hypothetical":
            return describe_hypothetical(caution.settings)
        case "priorities":
            return f"Chosen by the priorities {conclusion.main.reference.priorities.text}."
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
    amount = write_range(caution.downtime, fit_format(conclusion.main, DOWNTIME))
    reference = conclusion.main.reference
    owner = f"{baseline}'s" if reference.is_current and conclusion.main.steps else "the"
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
    points: SweptPoints, conclusion: Conclusion, names: Names, shown: Sequence[ComparedFault]
) -> Iterator[str]:
    """Warn of each option that stays down when a host dies, unless a row shows a lasting outage.

    A death that is fatal with every option, and today, is no warning.
    """
    options = conclusion.main.options
    fatal = [set(option.fatal_hosts) for each in conclusion.choices for option in each.options]
    if points.fatal_today is not None:
        fatal.append(set(points.fatal_today))
    always_fatal = set.intersection(*fatal)

    for option in options:
        results = [row.results.get(option.name) for row in shown if row.fault.is_loss]
        is_shown = any(each and each.initial.is_usual(Harm.DOWN) for each in results)
        hosts = [host for host in option.fatal_hosts if host not in always_fatal]
        if hosts and not is_shown:
            subject = names.name_fully(option)
            yield f"With {subject}, users stay down when host {join_words(hosts[:2], 'or')} dies."


def describe_source(source: DifferenceSource) -> str:
    """Name the fault that explains most of an annual difference."""
    target = f" ({source.target})" if source.target else ""
    fault = cause_label(source.cause) + target
    return f"Most of the difference in {source.metric.name} comes from {fault}."
