"""Make the scorecard of a study from its estimates, its decision and its saved incidents."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Final

from sengu.experiments.assessment.verdict.outcome_wording import NO_OUTAGE, NOT_APPLICABLE
from sengu.experiments.estimate.analysis.promise import Promise
from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints
from sengu.experiments.estimate.analysis.sweep.labels import label_name
from sengu.experiments.estimate.conclusion.difference_sources import (
    DifferenceSource,
    explain_difference,
)
from sengu.experiments.estimate.conclusion.judging import conclude
from sengu.experiments.estimate.conclusion.record import Choice, ComparedOption, Conclusion
from sengu.experiments.estimate.fault_trials import ComparedFault, FaultResult
from sengu.experiments.estimate.result import StudyResult
from sengu.experiments.phrases import join_words, pluralise
from sengu.experiments.results.formatting import format_seconds, short_number
from sengu.experiments.results.metrics import SPLIT_BRAIN_RISK, WORST_YEAR, Metric
from sengu.experiments.scorecard import annual_rows, cautions
from sengu.experiments.scorecard.grid import Grid, GridCell, GridColumn, GridRow, GridSection
from sengu.experiments.scorecard.headline import Headline, HeadlineWriter
from sengu.experiments.scorecard.names import MAX_TITLE, Names
from sengu.experiments.scorecard.scorecard import Scorecard
from sengu.experiments.simulation.trials.slow_failovers import SLOW_S
from sengu.experiments.text.design_differences import list_differences
from sengu.experiments.text.estimates.guessed_rates import qualify_rates
from sengu.experiments.text.parameter_names import name_swept

MAX_SETTINGS: Final = 3
"""Heuristic: the differences that stand below the name of a design."""


@dataclass(frozen=True)
class ScorecardBuilder:
    """The points of a study with their names, from which the scorecard and any title follow.

    Attributes:
        asked: the metrics that the user named; each gets a row.
        decided: the metric of ``--decide``.
        slo: the verdicts on an SLO, if the user named one.
        proposal: the decision for the last point, if it is made already: "Make 3 changes".
    """

    points: SweptPoints
    names: Names
    asked: Sequence[Metric] = ()
    decided: Metric | None = None
    slo: Sequence[Promise] = ()
    proposal: str = ""

    @classmethod
    def of(
        cls,
        result: StudyResult,
        points: SweptPoints,
        asked: Sequence[Metric] = (),
        slo: Sequence[Promise] = (),
    ) -> ScorecardBuilder:
        """Return the builder for some points of a study."""
        words = name_swept(result.document, points.names) if points.names else {}
        names = Names(words, result.context.titles, _name_design(result) if words else "")
        decided = result.stopping.decision_metric if result.stopping else None
        return cls(points, names, asked, decided, slo)

    @cached_property
    def conclusion(self) -> Conclusion:
        """The decision between the points."""
        return conclude(self.points, self.asked, self.decided)

    @cached_property
    def scorecard(self) -> Scorecard:
        """The scorecard."""
        sections = [*self._build_incidents(), *map(self._build_year, self.conclusion.choices)]
        if needs := annual_rows.build_needs_row(self.conclusion.main):
            sections.append(GridSection("", [needs]))

        options = self.conclusion.main.options
        subject = " / ".join(self.names.words[key] for key in options[0].values)
        warnings = self._list_cautions(self._incidents)
        cause = cautions.describe_source(self._source) if self._source else ""

        # A cell has the range under uncertain rates, so the footnote has room for another caution.
        ranges = [each for each in self.conclusion.cautions if each.kind == "uncertain"]
        footnotes = [*self._list_unexplained(), *warnings[: len(warnings) - len(ranges)]]
        return Scorecard(
            headline=self._headline.text,
            grid=Grid(subject, [self._build_column(option) for option in options], sections),
            legend=self._write_legend(),
            source=" ".join([self._describe_inputs(), *footnotes[:1]]),
            inputs=self._describe_inputs(),
            cautions=warnings,
            cause=cause,
        )

    def write_title(self, metrics: Sequence[Metric]) -> str:
        """Return the headline for a figure that shows only some metrics."""
        return HeadlineWriter(self.points, self.conclusion, self.names, metrics).write().text

    def write_source(self) -> str:
        """Name the design, the profile and the main caution, for a figure without incidents."""
        return " ".join([self._describe_inputs(), *self._list_cautions(shown=())[:1]])

    # The headline, and the rows that it needs

    @cached_property
    def _usual_metrics(self) -> list[Metric]:
        main = annual_rows.list_main_metrics(self.points)
        further = annual_rows.list_further_metrics(self.points, self.conclusion)
        return list(dict.fromkeys((*main, *further[: annual_rows.MAX_FURTHER], *self.asked)))

    @cached_property
    def _headline(self) -> Headline:
        shown = self._usual_metrics
        if self.points.varies_distribution:
            shown = [WORST_YEAR, *shown]

        rows = [*section.rows for section in self._build_incidents()]
        writer = HeadlineWriter(
            self.points, self.conclusion, self.names, shown, may_add=True, incidents=rows
        )
        return writer.propose(self.proposal) if self.proposal else writer.write()

    @cached_property
    def metrics(self) -> list[Metric]:
        """The metrics of the annual rows; those that decide displace the lesser ones."""
        main = annual_rows.list_main_metrics(self.points)
        reasons = [change.metric for change in self._headline.reasons]
        required = {*reasons, *filter(None, [self.decided])} - {*main, *self.asked}

        candidates = dict.fromkeys((*self._usual_metrics, *reasons, *required))
        further = [metric for metric in candidates if metric not in (*main, *self.asked)]
        further.sort(key=lambda metric: metric not in required)
        count = max(annual_rows.MAX_FURTHER, len(required))
        return list(dict.fromkeys((*main, *further[:count], *self.asked)))

    @cached_property
    def _source(self) -> DifferenceSource | None:
        """The fault behind the first annual difference that the headline names."""
        _, _, step, reasons = self._headline
        if step is None or self.points.varies_only_rates:
            return None

        clear = [change for change in (*reasons, *step.changes) if change in step.changes]
        return explain_difference(self.points, step, clear[0]) if clear else None

    # Columns and rows

    def _build_column(self, option: ComparedOption) -> GridColumn:
        reference = self.conclusion.main.reference
        has_rivals = len(self.conclusion.main.options) > 1
        notes = ["today"] if option.is_current and has_rivals else []
        if option.is_hypothetical:
            notes.append("no such option")

        inputs = self.points.inputs
        if inputs and not option.values:
            designs = inputs[reference.name].design, inputs[option.name].design
            differences = list_differences(*designs, brief=True)
            notes += differences[:MAX_SETTINGS]
            if len(differences) > MAX_SETTINGS:
                notes.append(f"and {len(differences) - MAX_SETTINGS} more")

        return GridColumn(
            label=self.names.label(option),
            notes=notes,
            is_reference=option is reference and has_rivals,
            is_chosen=option is self._headline.chosen,
        )

    @cached_property
    def _incidents(self) -> Sequence[ComparedFault]:
        """The saved rows, unless a selection of designs lacks the reference of their marks."""
        reference = self.conclusion.main.reference.name
        own = [row.incidents.get(reference) for row in self.points.incidents]
        has_other_reference = any(incident and incident.mark for incident in own)
        return () if has_other_reference else self.points.incidents

    def _build_incidents(self) -> list[GridSection]:
        options = self.conclusion.main.options
        rows = [_build_incident_row(row, options) for row in self._incidents]
        return [GridSection("One incident: usual outage", rows)] if rows else []

    def _build_year(self, choice: Choice) -> GridSection:
        by_key = {option.key: option for option in choice.options}
        options = [by_key[option.key] for option in self.conclusion.main.options]

        formats = [annual_rows.fit_format(self.conclusion, metric) for metric in self.metrics]
        rows = [annual_rows.build_annual_row(choice, options, amounts) for amounts in formats]
        if self.slo:
            rows.append(annual_rows.build_slo_row(options, self.slo))

        heading = "An average year"
        if len(self.conclusion.choices) > 1:
            heading += f" {self.names.name_condition(choice)}"
        if not self.points.estimates.totals:
            runs = max(option.summary.runs for option in options)
            heading += f", from {pluralise(runs, choice.reference.summary.observation)}"
        return GridSection(heading, rows)

    # The footnote

    def _write_legend(self) -> list[str]:
        main = self.conclusion.main
        parts = []
        if main.steps:
            reference = "today" if main.reference.is_current else "the shaded column"
            parts.append(f"Blue: better than {reference}. Orange: worse.")
        parts.append("Lines: 95 % CI.")

        if SPLIT_BRAIN_RISK in self.metrics:
            summary = main.reference.summary
            limit = format_seconds(summary.long_split_brain_s)
            period = summary.period_length
            parts.append(f"Risk: the chance of two masters for over {limit} in {period}.")
        if WORST_YEAR in self.metrics:
            parts.append("Bad year: 1 in 20.")
        return parts

    def _describe_inputs(self) -> str:
        """Name the design and the profile, and say whether its rates are guesses."""
        reference = self.conclusion.main.reference.summary
        profiles = list(dict.fromkeys(choice.profile for choice in self.conclusion.choices))
        year = self.points.estimates.totals.get(reference.point)
        inputs = self.points.find_inputs(reference)

        rates = "failure rates"
        if year and inputs and len(profiles) == 1:
            rates = qualify_rates(year, inputs.profile)

        # A profile that was passed as a dict is called "profile", which tells the reader nothing.
        owners = [label_name(name) for name in profiles]
        text = "your own failure rates"
        if owners != ["profile"]:
            quoted = join_words([f"“{owner}”" for owner in owners])
            text = f"the {rates} of {quoted}"
        return f"{self.names.subject}, with {text}." if self.names.subject else f"With {text}."

    def _list_cautions(self, shown: Sequence[ComparedFault]) -> list[str]:
        """Return the cautions. A column says that it is hypothetical, unless all of them are."""
        is_marked = any(option.is_hypothetical for option in self.conclusion.main.options)
        others = [
            cautions.describe_caution(caution, self.conclusion)
            for caution in sorted(self.conclusion.cautions, key=lambda c: c.kind == "uncertain")
            if caution.kind != "hypothetical" or not is_marked
        ]
        return [*cautions.list_hidden_losses(self.conclusion, self.names, shown), *others]

    def _list_unexplained(self) -> Iterator[str]:
        """Name the fault behind the annual difference, unless a row shows it."""
        step = self._headline.step
        source = self._source
        if (
            step
            and source
            and not cautions.is_explained(source, step, self.points, self._incidents)
        ):
            yield cautions.describe_source(source)


def _name_design(result: StudyResult) -> str:
    """Return the title of a sweep's design with its changes, or its name if that is long."""
    context = result.context
    title, *others = {spec.get("title") for spec in result.document["designs"].values()}
    caption = context.caption or ("" if others else title) or ""
    if 0 < len(caption) <= MAX_TITLE:
        return caption

    name = label_name(context.base) or "The design"
    return f"{name}, changed" if ", with " in context.caption and "=" not in name else name


def _build_incident_row(row: ComparedFault, options: Sequence[ComparedOption]) -> GridRow:
    """Return a row whose outages all have one unit."""
    incidents = [row.incidents.get(option.name) for option in options]
    waits_s = [each.wait_s for each in incidents if each and each.wait_s and round(each.wait_s)]
    in_minutes = bool(waits_s) and min(waits_s) >= 60 and max(waits_s) > SLOW_S

    def build_cell(name: str, incident: FaultResult | None) -> GridCell:
        if incident is None:
            return GridCell(name, NOT_APPLICABLE)

        wait_s = incident.wait_s
        if wait_s is None:
            text = incident.harm
        elif in_minutes and round(wait_s):
            text = f"{short_number(wait_s / 60)} min"
        else:
            text = f"{wait_s:,.0f} s" if round(wait_s) else NO_OUTAGE
        return GridCell(
            design=name,
            text=text,
            remarks=incident.remarks,
            mark=incident.mark,
            value=wait_s,
            is_lasting=wait_s is None,
            trials=incident.trials,
        )

    cells = [build_cell(option.name, each) for option, each in zip(options, incidents, strict=True)]
    return GridRow(row.label, cells, "outage_s", row.fault, row.placement, row.is_failover)
