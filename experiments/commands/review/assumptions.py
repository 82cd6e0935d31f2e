"""The assumptions of a review: guesses about the design, failure rates, and operators."""

from collections.abc import Iterator
from typing import Final, NamedTuple

from sengu.experiments.assessment.differences.changes import FEW_WRITES
from sengu.experiments.commands.review.avoided_findings import list_avoided_findings
from sengu.experiments.estimate.analysis.first_year import (
    describe_data_loss,
    describe_escalation,
    describe_first_year,
)
from sengu.experiments.estimate.analysis.model_limits import describe_wide_risk
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.decisions.priorities import NO_PRIORITIES, read_priorities
from sengu.experiments.outcomes.clauses import describe_effect, describe_fault
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.rates import FaultRates
from sengu.experiments.phrases import capitalise_first, join_words, pluralise
from sengu.experiments.results.estimates import FEW_YEARS
from sengu.experiments.results.formatting import (
    format_percent,
    format_rate,
    format_seconds,
    short_number,
)
from sengu.experiments.results.margins import MANY_WRITES
from sengu.experiments.results.metrics import DOWNTIME, WRITES_LOST
from sengu.experiments.results.wording import cause_label
from sengu.experiments.simulation.trials.trial import list_targets
from sengu.experiments.simulation.world.faults import resolve_targets
from sengu.experiments.simulation.world.unmodelled import describe_unmodelled_faults
from sengu.experiments.spec.profile import FaultSpec, PeopleSpec, ProfileSpec
from sengu.experiments.spec.provenance import Provenance, find_provenance
from sengu.experiments.text.estimates.annual_table import describe_method, format_rate_range
from sengu.experiments.text.estimates.assumed_rates import (
    TARGET_LABELS,
    describe_assumed_sites,
    describe_mistakes,
)
from sengu.experiments.text.estimates.latent_faults import describe_latent_faults
from sengu.sim.clock import YEAR_S
from sengu.sim.distributions import Distribution
lazy from sengu.experiments.commands.review.review import Review

_EFFECTS: Final = {
    "kill": "crashes",
    "restart": "is restarted",
    "down": "goes down",
    "hang": "hangs",
    "slow": "is slow",
    "disk-stall": "has a disk stall",
    "isolate": "is cut off from the network",
    "cut": "is cut",
    "loss": "loses packets",
    "delay": "delays packets",
    "latent": "gets a hidden defect",
    "partition": "is partitioned from the rest, in addition to any cut of its links,",
    "stop-replication": "stops replicating unnoticed",
    "logins": "refuses logins",
}
"""Verb phrases for the common fault kinds; other kinds are shown by name."""


class ProfileAssumption(NamedTuple):
    """An entry of a profile, described in plain language, with its source."""

    name: str
    text: str
    provenance: Provenance


class Caveat(NamedTuple):
    """A line of the section "Assumptions to check"."""

    label: str
    text: str


def list_caveats(review: Review) -> Iterator[Caveat]:
    """Yield the caveats that a reader should check before trusting the page."""
    if review.stored.has_years and review.results.failed:
        runs = pluralise(review.results.failed, "run")
        yield Caveat("Failed runs", f"{runs} failed; no number includes them.")
    for note in review.stored.describe_version():
        yield Caveat("Version", note)

    priorities = read_priorities(next(iter(review.specs.values())))
    if priorities != NO_PRIORITIES:
        yield Caveat("Priorities", f"The findings and the advice follow {priorities.text}.")

    for name in review.designs:
        suffix = f" ({name})" if len(review.designs) > 1 else ""
        for label, text in _list_provenance_caveats(review, name):
            yield Caveat(label + suffix, text)

    for name in review.profiles:
        yield from _list_profile_caveats(review, name)

    designs_with_targets = [(design, list_targets(design)) for design in review.specs.values()]
    first_profile = review.profiles[review.first_profile]
    unmodelled = describe_unmodelled_faults(first_profile, *designs_with_targets)
    if unmodelled:
        yield Caveat("Not modelled", f"{capitalise_first(unmodelled)}.")

    yield from _list_write_caveats(review)

    if any(0 < summary.years < FEW_YEARS - 0.5 for summary in review.summaries):
        yield Caveat("Small sample", "The appendix and any SLO use few simulated years.")


def _list_profile_caveats(review: Review, name: str) -> Iterator[Caveat]:
    """Yield what a profile assumes, and the limits of the subject's annual estimate under it."""
    profile = review.profiles[name]
    year = review.annual[review.subject, name]
    is_comparison = len(review.designs) > 1

    design_with_most_sites = max(review.specs.values(), key=lambda design: len(design.sites))
    rates = describe_assumed_sites(design_with_most_sites, name, profile)
    if is_comparison:
        downtime = format_rate_range(year, DOWNTIME)
        if downtime:
            rates += f" Their uncertainty puts the downtime of “{review.subject}” at {downtime}."
    mistakes = "".join(describe_mistakes([profile]))
    yield Caveat("Failure rates", f"Profile {name}. {rates} {mistakes}")

    latent = " ".join(describe_latent_faults(review.specs[review.subject], profile))
    if latent:
        yield Caveat("Latent faults", latent)

    # Under the first profile, the table of sources has the share and the rate.
    if name != review.first_profile:
        cause = main_cause(year, profile)
        if cause:
            prefix = f"In “{review.subject}”: " if is_comparison else ""
            yield Caveat("Main cause", capitalise_first(prefix + cause))

    if len(review.annual) == 1:
        notes = (
            describe_method(year) if year.fallback else "",
            describe_first_year(year),
            describe_escalation(year),
            describe_data_loss(year),
            describe_wide_risk(year),
        )
        for note in notes:
            if note:
                yield Caveat("Service life", note)


def _list_write_caveats(review: Review) -> Iterator[Caveat]:
    """Yield the write rate, and the largest loss of writes that no annual figure includes."""
    design = review.specs[review.subject]

    writes_per_s = sum(
        use.write_rate * len(application.instances)
        for application in design.applications.values()
        for use in application.stores.values()
    )
    if writes_per_s:
        rate = short_number(writes_per_s)
        yield Caveat("Write rate", f"{rate} a second in all. Lost writes scale with it.")

    loss = _find_uncounted_loss(review)
    if loss is not None:
        example = f"when {describe_fault(loss, design)}, {describe_effect(loss, 'lost writes')}"
        yield Caveat("Not counted", f"Faults without a rate. The costliest: {example}.")


def _find_uncounted_loss(review: Review) -> FaultOutcome | None:
    """Return the fault that loses the most writes among those that no profile gives a rate.

    Returns None if the page already shows it, if a profile has planned work, or if the loss is
    too small to mention.
    """
    subject = review.designs[review.subject]
    profile_rates = [
        FaultRates(subject.design.spec, profile) for profile in review.profiles.values()
    ]

    unrated = []
    for outcome in subject.evaluator.table:
        if not any(rates.covers(outcome.mode.fault) for rates in profile_rates):
            unrated.append(outcome)
    if not unrated:
        return None
    worst = max(unrated, key=lambda outcome: outcome.writes_lost)

    shown = list(review.findings)
    shown += [avoided.finding for avoided in list_avoided_findings(review)]
    if any(finding.outcome is worst for finding in shown):
        return None
    if any(profile.planned for profile in review.profiles.values()):
        return None

    annual_loss = review.annual[review.subject, review.first_profile].mean_of(WRITES_LOST)
    notable_loss = min(MANY_WRITES, FEW_WRITES + annual_loss)
    return worst if worst.writes_lost >= notable_loss else None


def _list_provenance_caveats(review: Review, name: str) -> Iterator[Caveat]:
    """Yield what was guessed or omitted when the design was drafted from configuration files."""
    design = review.specs[name]
    provenance = design.provenance
    if provenance is None:
        return

    label = "Uncertain input" if provenance.uncertain else "Input"
    yield Caveat(label, provenance.summary_line)

    sentences = []
    if provenance.assumed_hosts:
        hosts = join_words(provenance.assumed_hosts)
        sentences.append(f"Not in the files, and drawn dashed: {hosts}.")
    share = review.annual[name, review.first_profile].assumed_share(design)
    if share:
        percent = format_percent(share)
        sentences.append(f"{percent} of the downtime is caused by assumed components.")
    if sentences:
        yield Caveat("Assumed parts", " ".join(sentences))

    for text in provenance.not_simulated:
        yield Caveat("Not simulated", text)
    for text in provenance.doubts:
        yield Caveat("Open question", text)


def main_cause(year: YearlyTotal, profile: ProfileSpec) -> str:
    """Describe the profile entry that causes the most downtime, with its share.

    Its rate is left to the appendix: beside the rate of a finding, which counts only long faults
    and the loss of a whole site, it would look like a contradiction. Returns an empty string if
    no entry causes downtime.
    """
    seconds = year.downtime_by_cause
    entries = [entry for entry in list_profile_entries(profile) if entry.name in seconds]
    if not entries:
        return ""

    entry = max(entries, key=lambda entry: seconds[entry.name])
    share = format_percent(round(seconds[entry.name] / year.mean_of(DOWNTIME), 2))
    doubt = " Its rate is a guess." if entry.provenance.is_guess else ""
    return f"{cause_label(entry.name)}, with {share} of the downtime.{doubt}"


def list_profile_entries(
    profile: ProfileSpec, review: Review | None = None
) -> Iterator[ProfileAssumption]:
    """Yield the faults, planned work and operators of a profile.

    With a ``review``, faults that affect nothing in its designs are omitted.
    """
    designs = review.specs.values() if review else ()
    sites = max((design.sites for design in designs), key=len, default=())
    for name, fault in profile.faults.items():
        if review is None or _affects_any_design(fault, review):
            parts = fault.scale_rate(profile.scale).split(sites)
            text = "; ".join(_describe_fault(part) for part in parts)
            yield ProfileAssumption(name, text, find_provenance(name, fault, profile.scale))

    for name, planned in profile.planned.items():
        text = f"planned work {planned.summary}"
        yield ProfileAssumption(name, text, find_provenance(name, planned))

    people = profile.people
    if people:
        tasks = [
            f"{task} in {_format_typical(duration)}"
            for task, duration in list_operator_tasks(people).items()
        ]
        text = f"a crew of {people.crew}; they {join_words(tasks)}"
        yield ProfileAssumption("operators", text, find_provenance("people", people))


def _affects_any_design(fault: FaultSpec, review: Review) -> bool:
    return any(resolve_targets(fault, design) for design in review.specs.values())


def list_operator_tasks(people: PeopleSpec) -> dict[str, Distribution]:
    """Return the operators' tasks, each with the distribution of its duration."""
    return {
        "acknowledge a page": people.acknowledge,
        "fix a machine": people.fix,
        "restart a program": people.restart,
        "fail over by hand": people.manual_failover,
        "resolve an escalated incident": people.escalation,
    }


def _describe_fault(fault: FaultSpec) -> str:
    """Describe a fault, such as "each host hangs twice a year, typically for 5 s"."""
    target = TARGET_LABELS[fault.on] if isinstance(fault.on, str) else join_words([*fault.on], "or")

    if fault.fault == "isolate" and fault.on == "sites":
        effect = "loses its network, also between its own hosts,"
    else:
        effect = _EFFECTS.get(fault.fault, f"has the fault {fault.fault}")

    if fault.every is None:
        rate = f"at {format_percent(fault.at_boot or 0)} of its boots"
    else:
        rate = format_rate(YEAR_S / fault.every.mean_s)

    clauses = [f"{target} {effect} {rate}"]
    if fault.together:
        clauses.append("all at once")
    if fault.share:
        clauses.append(f"affecting {format_percent(fault.share)} of its hosts")
    if fault.repaired_by:
        clauses.append("until an operator repairs it")
    elif fault.lasts is not None:
        clauses.append(f"typically for {_format_typical(fault.lasts)}")
    return ", ".join(clauses)


def _format_typical(distribution: Distribution) -> str:
    """Format a distribution's median if it is a parameter, or else its mean."""
    return format_seconds(getattr(distribution, "median_s", distribution.mean_s))
