"""The sentences around the table of ``sengu FILE``: the answer, and what qualifies it."""

from collections.abc import Iterator

from sengu.experiments.assessment.verdict.verdict import DesignVerdict, is_partly_invented
from sengu.experiments.estimate.annual.amounts import write_downtime
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.phrases import QUOTED, join_words
from sengu.experiments.results.estimate_text import write_probability
from sengu.experiments.results.metrics import DOWNTIME
from sengu.experiments.text.estimates.guessed_rates import qualify_rates
from sengu.experiments.text.outcomes.annual_rows import format_rate_range
lazy from sengu.experiments.advice.plan import AdvicePlan
lazy from sengu.experiments.api.designs import Profile


def describe_year(year: YearlyTotal, profile: Profile, *, is_default: bool) -> str:
    """Return the answer: the harms of a year, and how far they depend on the failure rates."""
    name = f"the default profile {profile.name}" if is_default else QUOTED.format(profile.name)
    if not year.faults:
        return f"No fault of this design has a rate in {name}."

    rates = qualify_rates(year, profile.spec)
    text = f"With the {rates} of {name}, an average year has {summarise_year(year)}."
    if rate_range := format_rate_range(year):
        text += f" Other plausible rates give {rate_range}."
    return text


def summarise_year(year: YearlyTotal) -> str:
    """Return the downtime and any split-brain risk, as the object of "has"."""
    downtime = "no downtime"
    if year.mean_of(DOWNTIME):
        downtime = f"{write_downtime(year).estimate} of downtime"

    risk = year.risk()
    if not risk.estimate:
        return downtime
    return f"{downtime}, and a split-brain risk of {write_probability(risk).estimate}"


def describe_soundness(verdict: DesignVerdict) -> Iterator[str]:
    """Yield the verdict on a design without a flaw, which no row of the table shows."""
    if verdict.is_sound:
        yield f"The design is sound. {verdict.objection}".rstrip()


def describe_blocking_errors(plan: AdvicePlan, verdict: DesignVerdict) -> Iterator[str]:
    """Yield the errors that outrank the simulation, if steps separate them from the table."""
    if verdict.errors and plan.steps:
        titles = dict.fromkeys(error.title for error in verdict.errors)
        yield f"All this holds only once you fix: {'; '.join(titles)}."


def describe_decisive_assumptions(verdict: DesignVerdict) -> Iterator[str]:
    """Yield the guesses that decide a row of the table."""
    design = verdict.survival.design
    if design.provenance and design.provenance.decisive:
        guesses = join_words(design.provenance.decisive)
        yield f"The result of losing a host is inconclusive: sengu guessed {guesses}."
    elif is_partly_invented(design):
        yield "This assumes the guesses at the top of the drafted design."
