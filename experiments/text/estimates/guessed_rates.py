"""The share of each annual harm that rests on guessed failure rates."""

from collections.abc import Iterator

from sengu.experiments.estimate.decisions.materiality import ANNUAL_SHARE
from sengu.experiments.phrases import join_words
from sengu.experiments.results.margins import NOTEWORTHY
from sengu.experiments.results.metrics import DOWNTIME, HARM, Metric
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.spec.provenance import ProfileEntry, find_provenance
lazy from sengu.experiments.estimate.annual.estimate import YearlyTotal


def describe_guessed_rates(year: YearlyTotal, profile: ProfileSpec) -> Iterator[str]:
    """Yield a sentence with the notable shares, if there are any."""
    if shares := _list_guessed_shares(year, profile):
        yield f"Guessed rates cause {join_words(shares)}."


def qualify_rates(year: YearlyTotal, profile: ProfileSpec) -> str:
    """Return a name for the rates that says how much of the downtime rests on guesses."""
    share = _measure_guessed_share(year, profile, DOWNTIME)
    if share >= 0.5:
        return "guessed failure rates"
    return "partly guessed failure rates" if share >= ANNUAL_SHARE else "failure rates"


def _measure_guessed_share(year: YearlyTotal, profile: ProfileSpec, harm: Metric) -> float:
    entries: dict[str, ProfileEntry] = {**profile.faults, **profile.planned}
    guessed_causes = {
        name for name, entry in entries.items() if find_provenance(name, entry).is_guess
    }
    guessed_faults = [fault for fault in year.faults if fault.source.cause in guessed_causes]
    guessed = year.restrict_to(guessed_faults).mean_of(harm)
    return min(1.0, guessed / (year.mean_of(harm) or 1.0))


def _list_guessed_shares(year: YearlyTotal, profile: ProfileSpec) -> list[str]:
    """Return the share of each harm that is due to faults with guessed rates, as phrases."""
    phrases = []
    for harm in HARM:
        total = year.mean_of(harm)
        share = _measure_guessed_share(year, profile, harm)
        percent = round(100 * share)
        is_notable = harm == DOWNTIME or (share >= ANNUAL_SHARE and total >= NOTEWORTHY[harm])
        if is_notable and percent != 0:
            phrases.append(f"{percent} % of the {harm.name}")
    return phrases
