"""The result of `sengu compare`: differences in single faults and in annual metrics."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from functools import cached_property
from typing import TYPE_CHECKING

from sengu.experiments.api.arguments import (
    ArgumentError,
)
from sengu.experiments.api.display import format_notes, format_paragraph
from sengu.experiments.api.fields import Field, format_fields, format_heading
from sengu.experiments.api.latent_faults import describe_study_latent_faults
from sengu.experiments.commands.compare.headline import format_comparison
from sengu.experiments.commands.compare.single_faults import FaultContrast
from sengu.experiments.commands.compare.survival import Resilience, describe_survivor
from sengu.experiments.commands.run.answer import Results
from sengu.experiments.decisions.recommendation import Recommendation
from sengu.experiments.figures.plot_options import PlotOptions
from sengu.experiments.figures.stored_study import count_hosts
from sengu.experiments.fmea.tables.source_table import format_study_sources
from sengu.experiments.phrases import join_words
from sengu.experiments.study.analysis.assumed_rates import (
    describe_mistakes,
    describe_profile_guess,
    describe_profile_mismatch,
    describe_study_rates,
    merge_faults,
)
from sengu.experiments.study.analysis.comparison_table import (
    confidence_levels,
    describe_decisions,
    describe_flips,
    describe_gaps,
    render_rankings,
)
from sengu.experiments.study.analysis.design_choice import choose_designs
from sengu.experiments.study.analysis.difference_sources import explain_differences
from sengu.experiments.study.analysis.paired_comparison import rankings
from sengu.experiments.study.analysis.pareto import pareto_front
from sengu.experiments.study.analysis.sweep.changes import SweptPoints
from sengu.experiments.study.analysis.sweep.metrics import add_failover_outages
from sengu.experiments.study.result import StudyResult

if TYPE_CHECKING:
    from rich.table import Table

    from sengu.experiments.figures.picture import Picture
    from sengu.experiments.results.summary import DesignSummary


class Comparison(Results):
    """The results of several designs, with a recommendation that rests on paired differences."""

    def __init__(
        self,
        stored: StudyResult,
        notes: Sequence[str] = (),
        faults: FaultContrast | None = None,
        *,
        is_profile_guessed: bool = False,
    ) -> None:
        """Compare all designs of a study; raises ValueError if it has only one."""
        super().__init__(stored, notes)
        self._faults = faults or FaultContrast()
        self._is_profile_guessed = is_profile_guessed
        self._hosts = count_hosts(stored.document)

        stopping = stored.stopping
        self._rankings = rankings(stored.estimates, confidence_levels(stopping))
        if any(len(ranking.standings) < 2 for ranking in self._rankings):
            raise ArgumentError("", "a comparison needs two designs")
        self.decisions = tuple(describe_decisions(self._rankings, stopping)) if stopping else ()

    @cached_property
    def _recommendations(self) -> dict[str, Recommendation]:
        """The recommendation under each profile."""
        stored = self._stored
        outages = stored.context.outages
        summaries = add_failover_outages(stored.estimates.summaries, outages)
        inputs = {point.design_name: point for point in stored.points}
        points = SweptPoints(stored.estimates, summaries, outages=outages, inputs=inputs)

        decided = stored.stopping.decision_metric if stored.stopping else None
        choices = choose_designs(points, decided)
        return {
            profile: _break_tie(choice.advice, self._faults.resilience)
            for profile, choice in choices.items()
        }

    def _select_summaries(self, profile: str) -> list[DesignSummary]:
        return [
            summary for summary in self._stored.estimates.summaries if summary.profile == profile
        ]

    def _conclusion_to_json(self) -> dict[str, object]:
        profiles = {
            profile: advice.to_json()
            | {"pareto_front": pareto_front(self._rankings, profile, self._hosts)}
            for profile, advice in self._recommendations.items()
        }
        return {
            "best": self.best,
            "text": self.conclusion,
            "profiles": profiles,
            "hosts": self._hosts,
            "single_faults": self._faults.sentences,
            **super()._conclusion_to_json(),
        }

    @property
    def best(self) -> str | None:
        """The design that is recommended under every profile; None if there is none."""
        recommended = {advice.design or None for advice in self._recommendations.values()}
        return recommended.pop() if len(recommended) == 1 else None

    @property
    def conclusion(self) -> str:
        """The recommendation with its reason; under several profiles, one line for each."""
        lines = [
            self._name_profile(profile) + advice.brief
            for profile, advice in self._recommendations.items()
        ]
        return "\n".join(lines)

    def _name_profile(self, profile: str) -> str:
        """Return the words that open a recommendation; none if there is only one profile."""
        return f"Under {profile}. " if len(self._recommendations) > 1 else ""

    def compare(self) -> Comparison:
        """Return this comparison."""
        return self

    def _choose_figure(self, options: PlotOptions) -> tuple[str, PlotOptions]:
        return "nines", options

    def _draw(self) -> Picture:
        """Draw the figure of ``--figure``: the default, or the metric of ``--decide``."""
        stopping = self._stored.stopping
        if stopping and stopping.decision_metric:
            return self.figure("differences", metric=stopping.decision_metric.word)
        return self.figure()

    def parts(self) -> Iterable[Table | str]:
        """Yield the single faults, then each profile's headline metrics and recommendation."""
        return self._build_parts(complete=False)

    def printed(self) -> Iterable[Table | str]:
        yield from self.parts()
        yield "Paired differences and all metrics: --all"

    def details(self) -> Iterable[Table | str]:
        """Yield the paired differences in every metric."""
        return self._build_parts(complete=True)

    def _build_parts(self, *, complete: bool) -> Iterable[Table | str]:
        if self._faults.sentences:
            yield from self._faults.parts
            yield ""
        yield from format_paragraph(self.decisions)

        for profile in dict.fromkeys(ranking.profile for ranking in self._rankings):
            yield from self._compare_under(profile, complete=complete)
        if flips := describe_flips(self._rankings):
            yield flips

        yield from self._describe_sources()
        if complete:
            for summary in self._stored.estimates.summaries:
                if summary.range_told:
                    yield summary.range_told
        yield from self._stored.describe_methods()
        yield from format_notes(self.notes)

    def _compare_under(self, profile: str, *, complete: bool) -> Iterable[Table | str]:
        """Yield the table and the recommendation of one profile."""
        advice = self._recommendations[profile]
        yield from self._describe_profile(profile)

        summaries = self._select_summaries(profile)
        if complete:
            yield render_rankings(self._rankings, profile, summaries)
        else:
            first = next(ranking for ranking in self._rankings if ranking.profile == profile)
            yield from format_comparison(first, summaries, advice)

        yield ""
        yield from self._conclude(advice, profile)
        if complete:
            yield from advice.details
        yield ""

    def _conclude(self, advice: Recommendation, profile: str) -> Iterable[str]:
        """Yield the outcome, and the fields that compare one design with the first."""
        totals = self._stored.estimates.totals
        years = {design: year for (design, under), year in totals.items() if under == profile}
        fields = [Field(label, facts) for label, facts in advice.fields.items()]
        fields.append(Field("Cause", list(explain_differences(advice, years))))

        yield format_heading(f"{advice.headline}.")
        if advice.fields:
            yield f"Compared with {advice.lead.reference}, {advice.lead.alternative} is"
            yield from format_fields(fields, indent=2)
        yield from advice.remarks
        yield from describe_gaps(self._rankings, profile)
        if len(set(self._hosts.values())) > 1:
            counts = [f"{design} {count}" for design, count in self._hosts.items()]
            yield f"Hosts needed: {join_words(counts)}."

    def _describe_profile(self, name: str) -> Iterable[str]:
        """Say that a profile was guessed, or that it does not fit the sites."""
        points = [point for point in self._stored.points if point.profile_name == name]
        if not points:
            return ()
        widest = max(points, key=lambda point: len(point.design.sites))
        if self._is_profile_guessed:
            return describe_profile_guess([widest.design])
        return describe_profile_mismatch(widest.design, name, widest.profile)

    def _describe_sources(self) -> Iterable[Table | str]:
        """Yield the table of sources under one profile; under several, only the main rates."""
        if self._stored.points and len(self._recommendations) == 1:
            yield from format_study_sources(
                self._stored.estimates.summaries, merge_faults(self._stored.points)
            )
        else:
            yield from describe_study_rates(self._stored)
        yield from describe_study_latent_faults(self._stored.points)
        yield from describe_mistakes(point.profile for point in self._stored.points)

    def __repr__(self) -> str:
        designs = dict.fromkeys(
            row.design for ranking in self._rankings for row in ranking.standings
        )
        return f"<comparison of {', '.join(designs)}>"


def _break_tie(advice: Recommendation, resilience: Mapping[str, Resilience]) -> Recommendation:
    """Add to the reason for a tie which design survives more. The outcome remains a tie."""
    if not advice.is_tie or not resilience:
        return advice
    survivor = describe_survivor({name: resilience[name] for name in advice.contenders})
    return advice.add_sentence(survivor) if survivor else advice
