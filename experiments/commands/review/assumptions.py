"""The assumptions of a review: guesses about the design, failure rates, and operators."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.api.annual_table import describe_method, format_rate_range
from sengu.experiments.api.latent_faults import describe_latent_faults
from sengu.experiments.commands.review.contrast_table import list_avoided_findings
from sengu.experiments.fmea.changes import FEW_WRITES
from sengu.experiments.fmea.clauses import describe_effect, describe_fault
from sengu.experiments.fmea.rates import FaultRates
from sengu.experiments.results.estimates import FEW_YEARS
from sengu.experiments.results.formatting import (
    format_percent,
    format_rate,
    format_seconds,
    short_number,
)
from sengu.experiments.results.wording import cause_label
from sengu.experiments.simulation.trials.trial import list_targets
from sengu.experiments.simulation.world.faults import resolve_targets
from sengu.experiments.simulation.world.unmodelled import describe_unmodelled_faults
from sengu.experiments.spec.phrases import capitalise_first, join_words, pluralise
from sengu.experiments.spec.provenance import Provenance, find_provenance
from sengu.experiments.study.analysis.assumed_rates import (
    TARGET_LABELS,
    describe_assumed_sites,
    describe_mistakes,
)
from sengu.experiments.study.analysis.first_year import (
    describe_data_loss,
    describe_escalation,
    describe_first_year,
)
from sengu.experiments.study.analysis.materiality import MANY_WRITES
from sengu.experiments.study.analysis.model_limits import describe_three_faults, describe_wide_risk
from sengu.sim.clock import YEAR_S

if TYPE_CHECKING:
    from sengu.experiments.annual.estimate import YearlyTotal
    from sengu.experiments.commands.review.review import Review
    from sengu.experiments.spec.profile import FaultSpec, PeopleSpec, ProfileSpec
    from sengu.sim.distributions import Distribution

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


def list_caveats(review: Review) -> Iterator[tuple[str, str]]:
    """Yield the caveats that a reader should check before trusting the page, as (label, text)."""
    if failed := review.stored.has_years and review.results.failed:
        yield "Failed runs", f"{pluralise(failed, 'run')} failed; no number includes them."
    yield from (("Version", note) for note in review.stored.describe_version())
    for name in review.designs:
        suffix = f" ({name})" if len(review.designs) > 1 else ""
        yield from (
            (label + suffix, text) for label, text in _list_provenance_caveats(review, name)
        )
    widest = max((design.spec for design in review.designs.values()), key=lambda d: len(d.sites))
    subject = f"In “{review.subject}”: " if len(review.designs) > 1 else ""
    for number, (name, profile) in enumerate(review.profiles.items()):
        year, sites = (
            review.annual[review.subject, name],
            describe_assumed_sites(widest, name, profile),
        )
        if subject and (downtime := format_rate_range(year, "down_s")):
            sites += f" Their uncertainty puts the downtime of “{review.subject}” at {downtime}."
        mistakes = "".join(describe_mistakes([profile]))
        yield "Failure rates", f"Profile {name}. {sites} {mistakes}"
        if latent := " ".join(describe_latent_faults(review.specs[review.subject], profile)):
            yield "Latent faults", latent
        # Under the first profile, the table of sources has the share and the rate.
        if number and (cause := main_cause(year, profile)):
            yield "Main cause", capitalise_first(subject + cause)
        if len(review.annual) == 1:
            notes = (
                describe_method(year) if year.fallback else "",
                describe_first_year(year),
                describe_escalation(year),
                describe_data_loss(year),
                describe_three_faults(year),
                describe_wide_risk(year),
            )
            yield from (("Service life", note) for note in notes if note)
    designs = ((design, list_targets(design)) for design in review.specs.values())
    if text := describe_unmodelled_faults(next(iter(review.profiles.values())), *designs):
        yield "Not modelled", f"{capitalise_first(text)}."
    yield from (("Safeguards", text) for text in review.designs[review.subject].safeguards)
    yield from _list_load_caveats(review)
    if any(0 < summary.years < FEW_YEARS - 0.5 for summary in review.summaries):
        yield "Small sample", "The appendix and any SLO use few simulated years."


def _list_load_caveats(review: Review) -> Iterator[tuple[str, str]]:
    """Yield the write rate, and the largest loss of writes that no annual figure includes."""
    design, outcomes = review.designs[review.subject][:2]
    per_s = sum(
        use.write_rate * len(application.instances)
        for application in design.applications.values()
        for use in application.stores.values()
    )
    if per_s:
        yield "Write rate", f"{short_number(per_s)} a second in all. Lost writes scale with it."
    rates = [FaultRates(design, profile) for profile in review.profiles.values()]
    unrated = (each for each in outcomes if not any(rate.covers(each.mode.fault) for rate in rates))
    worst = max(unrated, key=lambda outcome: outcome.writes_lost, default=None)
    avoided = (each.finding for each in list_avoided_findings(review))
    if any(finding.outcome is worst for finding in (*review.findings, *avoided)):
        return
    has_planned = any(profile.planned for profile in review.profiles.values())
    counted = review.annual[review.subject, next(iter(review.profiles))].mean_of("writes_lost")
    if worst and worst.writes_lost >= min(MANY_WRITES, FEW_WRITES + counted) and not has_planned:
        example = f"when {describe_fault(worst, design)}, {describe_effect(worst, 'lost writes')}"
        yield "Not counted", f"Faults without a rate. The costliest: {example}."


def _list_provenance_caveats(review: Review, name: str) -> Iterator[tuple[str, str]]:
    """Yield what was guessed or omitted when the design was drafted from configuration files."""
    design = review.designs[name].spec
    if design.provenance is None:
        return
    provenance = design.provenance
    yield "Uncertain input" if provenance.uncertain else "Input", provenance.summary_line
    share = review.annual[name, next(iter(review.profiles))].assumed_share(design)
    parts = []
    if provenance.assumed_hosts:
        hosts = join_words(provenance.assumed_hosts)
        parts.append(f"Not in the files, and drawn dashed: {hosts}.")
    if share:
        parts.append(f"{format_percent(share)} of the downtime is caused by assumed components.")
    if parts:
        yield "Assumed parts", " ".join(parts)
    yield from (("Not simulated", text) for text in provenance.not_simulated)
    yield from (("Open question", text) for text in provenance.doubts)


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
    share = format_percent(round(seconds[entry.name] / year.mean_of("down_s"), 2))
    doubt = " Its rate is a guess." if entry.provenance.is_guess else ""
    return f"{cause_label(entry.name)}, with {share} of the downtime.{doubt}"


def list_profile_entries(
    profile: ProfileSpec, review: Review | None = None
) -> Iterator[ProfileAssumption]:
    """Yield the faults, planned work and operators of a profile.

    With a ``review``, faults that affect nothing in its designs are omitted.
    """
    for name, fault in profile.faults.items():
        if review is None or any(resolve_targets(fault, d.spec) for d in review.designs.values()):
            yield ProfileAssumption(name, _describe_fault(fault), find_provenance(name, fault))
    for name, planned in profile.planned.items():
        yield ProfileAssumption(
            name, f"planned work {planned.summary}", find_provenance(name, planned)
        )
    if people := profile.people:
        tasks = [
            f"{task} in {_format_typical(duration)}"
            for task, duration in list_operator_tasks(people).items()
        ]
        text = f"a crew of {people.crew}; they {join_words(tasks)}"
        yield ProfileAssumption("operators", text, find_provenance("people", people))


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
    effect = _EFFECTS.get(fault.fault, f"has the fault {fault.fault}")
    if (fault.fault, fault.on) == ("isolate", "sites"):
        effect = "loses its network, also between its own hosts,"
    if fault.every is None:
        rate = f"at {format_percent(fault.at_boot or 0)} of its boots"
    else:
        rate = format_rate(YEAR_S / fault.every.mean_s)
    lasts = f", typically for {_format_typical(fault.lasts)}" if fault.lasts is not None else ""
    ends = ", until an operator repairs it" if fault.repaired_by else lasts
    part = f", affecting {format_percent(fault.share)} of its hosts" if fault.share else ""
    return f"{target} {effect} {rate}{', all at once' if fault.together else ''}{part}{ends}"


def _format_typical(distribution: Distribution) -> str:
    """Format a distribution's median if it is a parameter, or else its mean."""
    return format_seconds(getattr(distribution, "median_s", distribution.mean_s))
