"""The result of `sengu compare`: differences by fault, and by year."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import asdict
from typing import TYPE_CHECKING

from sengu.experiments.api.answer import Answer
from sengu.experiments.api.display import format_notes, format_paragraph
from sengu.experiments.api.progress import emit
from sengu.experiments.api.studies import derive_exit_status
from sengu.experiments.commands.compare.commits import describe_commit_latency
from sengu.experiments.commands.faults.answer import TRIALS, single_faults
from sengu.experiments.figures.stored_study import hosts_of
from sengu.experiments.fmea.contrast import contrast_designs
from sengu.experiments.results.metrics import SPLIT_BRAIN_RISK
from sengu.experiments.results.summary_table import plain
from sengu.experiments.spec.phrases import join_words
from sengu.experiments.study.analysis.assumed_rates import rates_of
from sengu.experiments.study.analysis.comparison_table import (
    confidences_of,
    describe_decisions,
    describe_flips,
    describe_typical_years,
    rankings_to_json,
    render_rankings,
)
from sengu.experiments.study.analysis.paired_comparison import NEEDED, Ranking, rankings
from sengu.experiments.study.analysis.recommendation import Recommendation, recommend_by_years
from sengu.experiments.study.execution import Execution
from sengu.experiments.study.plan import Study
from sengu.experiments.study.result import StudyResult, provenance_of
from sengu.experiments.study.storage import read_document

if TYPE_CHECKING:
    import pandas as pd
    from rich.table import Table

    from sengu.experiments.results.summary import DesignSummary


_SINGLE_FAULTS = "Single faults, before weighing how often each occurs:"
"""They may favour another design than the recommendation does, which is based on whole years."""


def _fault_paragraph(sentences: Sequence[str]) -> Iterable[str]:
    return format_paragraph([_SINGLE_FAULTS, *sentences] if sentences else [])


def print_fault_contrast(said: list[str], study: Study, how: Execution) -> None:
    """Print and store the contrast of the designs' single faults, before any year is simulated."""
    designs = {point.design_name: point.design for point in study.points}
    found = {name: single_faults(one, TRIALS, study.seed, how) for name, one in designs.items()}
    said += [
        *(one.text for one in contrast_designs(designs, found)),
        *describe_commit_latency(designs),
    ]
    for sentence in _fault_paragraph(said):
        emit(sentence)


class Comparison(Answer):
    """Designs ranked by what they lose, with the differences taken in the same years.

    Attributes:
        rankings: one for each profile and metric, the best design first.
        hosts: how many hosts each design has; empty if that is not known.
        decisions: what was to be decided, in words.
        notes: what of the designs and profiles may not be meant.
        ranges: how long each design is down with all that is not known, and what would narrow that;
            empty if the profiles do not say how surely they know their rates.
        rates: the kind of sites and links that the rates assume, and the rate that decides.
        faults: what single faults say of the designs, in sentences; empty if none was tried.
        recommendations: by profile, the design to take (``design``) or the trade-off (``text``).
        summaries: the numbers of each design, with its split-brain risk.
    """

    _stored: StudyResult | None = None

    def __init__(
        self,
        found: list[Ranking],
        hosts: Mapping[str, int] | None = None,
        decisions: Sequence[str] = (),
        notes: Sequence[str] = (),
        ranges: Sequence[str] = (),
        rates: Sequence[str] = (),
        faults: Sequence[str] = (),
    ) -> None:
        self.rankings = found
        self.hosts = dict(hosts or {})
        self.decisions, self.notes = tuple(decisions), tuple(notes)
        self.ranges, self.rates = tuple(ranges), tuple(rates)
        self.faults = tuple(faults)
        self.recommendations: dict[str, Recommendation] = {}
        self.summaries: list[DesignSummary] = []

    @classmethod
    def of(
        cls, stored: StudyResult, notes: Sequence[str] = (), faults: Sequence[str] = ()
    ) -> Comparison:
        """The comparison of all designs of a study; raises ValueError if there is only one."""
        runs = stored.only("runs", NEEDED)
        summaries = stored.summaries()
        found = rankings(runs, summaries, confidences_of(stored.stopping))
        if any(len(one.standings) < 2 for one in found):
            raise ValueError("a comparison needs two designs")
        decisions = describe_decisions(found, stored.stopping) if stored.stopping else ()
        ranges = [one.range_told for one in summaries if one.range_told]
        hosts = hosts_of(read_document(stored.directory))
        made = cls(found, hosts, decisions, notes, ranges, rates_of(stored), faults)
        made.ending, made._stored, made.summaries = derive_exit_status(stored), stored, summaries
        decided = stored.stopping.decided if stored.stopping else None
        made.recommendations = {
            profile: recommend_by_years(runs.runs, made._under(profile), decided)
            for profile in dict.fromkeys(summary.profile for summary in summaries)
        }
        return made

    def _under(self, profile: str) -> list[DesignSummary]:
        return [summary for summary in self.summaries if summary.profile == profile]

    @property
    def said(self) -> dict[str, list[str]]:
        """The sentences on faults, decisions and ranges, as far as there are any."""
        told = {"faults": [*self.faults], "decisions": [*self.decisions], "ranges": [*self.ranges]}
        return {name: sentences for name, sentences in told.items() if sentences}

    def json(self) -> object:
        """Which study it is, the sentences, and the rankings."""
        study = {} if self._stored is None else provenance_of(self._stored)
        risks = [
            {"design": one.design, "profile": one.profile, "longer_than_s": one.long_split_brain_s}
            | {"value": plain(asdict(one.numbers[SPLIT_BRAIN_RISK.number]))}
            for one in self.summaries
        ]
        return {
            **study,
            **self.said,
            **rankings_to_json(self.rankings, self.hosts),
            "split_brain_risk": risks,
            "recommendations": {name: one.to_json() for name, one in self.recommendations.items()},
        }

    @property
    def frame(self) -> pd.DataFrame:
        """A row for each design, metric and profile.

        Columns: profile, metric, rank, design, estimate (a year), more_than_best, low, high (mean
        and 95 % interval of the difference to the best in the same years, missing for the best),
        sure (the interval lies above 0).
        """
        import pandas as pd

        rows = [
            {
                "profile": ranking.profile,
                "metric": ranking.metric.label.strip(),
                "rank": place.rank,
                "design": place.design,
                "estimate": place.value.estimate,
                "more_than_best": place.difference.estimate if place.difference else None,
                "low": place.difference.low if place.difference else None,
                "high": place.difference.high if place.difference else None,
                "sure": place.sure,
            }
            for ranking in self.rankings
            for place in ranking.standings
        ]
        numbers = ("estimate", "more_than_best", "low", "high")
        return pd.DataFrame(rows).astype(dict.fromkeys(numbers, "float64"))

    def parts(self) -> Iterable[Table | str]:
        """The single faults, then for each profile the recommendation and the table."""
        yield from _fault_paragraph(self.faults)
        yield from format_paragraph(self.decisions)
        rates = self.rates
        for profile in dict.fromkeys(one.profile for one in self.rankings):
            if profile in self.recommendations:
                under = f"Under {profile}. " * (len(self.recommendations) > 1)
                advice = f"{under}{self.recommendations[profile].text}{self._hosts_needed}"
                yield from format_paragraph(
                    [advice, *describe_typical_years(self.rankings, profile)]
                )
            yield from format_paragraph(rates)
            rates = ()
            yield render_rankings(self.rankings, profile, self._under(profile))
        if words := describe_flips(self.rankings):
            yield words
        yield from self.ranges
        yield from format_notes(self.notes)

    @property
    def _hosts_needed(self) -> str:
        counts = join_words([f"{design} {count}" for design, count in self.hosts.items()])
        return f" Hosts needed: {counts}." if len({*self.hosts.values()}) > 1 else ""

    def __repr__(self) -> str:
        designs = dict.fromkeys(place.design for one in self.rankings for place in one.standings)
        return f"<comparison of {', '.join(designs)}>"
