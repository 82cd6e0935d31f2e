"""Make the scorecard of a study from its estimates, its decision and its saved incidents."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from itertools import groupby
from typing import Final

from sengu.experiments.estimate.analysis.promise import Promise
from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints
from sengu.experiments.estimate.analysis.sweep.labels import label_name
from sengu.experiments.estimate.conclusion.difference_sources import explain_difference
from sengu.experiments.estimate.conclusion.items import AnnualItem
from sengu.experiments.estimate.conclusion.judging import conclude
from sengu.experiments.estimate.conclusion.record import Caution, Choice, ComparedOption, Conclusion
from sengu.experiments.estimate.fault_trials import ComparedFault
from sengu.experiments.estimate.result import StudyResult
from sengu.experiments.phrases import join_words, pluralise
from sengu.experiments.results.formatting import format_seconds
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN_RISK, WORST_YEAR, Metric
from sengu.experiments.scorecard import annual_rows, cautions
from sengu.experiments.scorecard.grid import MAX_COLUMNS, Grid, GridColumn, GridRow, GridSection
from sengu.experiments.scorecard.headline import Headline, HeadlineWriter
from sengu.experiments.scorecard.incident_cells import build_incident_row, describe_fatal
from sengu.experiments.scorecard.item_rows import build_item_rows, choose_items
from sengu.experiments.scorecard.names import MAX_TITLE, Names
from sengu.experiments.scorecard.scorecard import Scorecard
from sengu.experiments.text.design_differences import list_settings
from sengu.experiments.text.estimates.guessed_rates import qualify_rates
from sengu.experiments.text.parameter_names import name_swept

MAX_SETTINGS: Final = 3
"""Heuristic: a design with more differences is only named."""

MAX_ROWS: Final = 12
"""Heuristic: a slide with more rows drops its items."""

TEXT_ROWS: Final = ("needs", "slo")
"""The names of the rows that are neither a metric nor a fault."""


@dataclass(frozen=True)
class ScorecardBuilder:
    """The points of a study with their names, from which the scorecard and any title follow.

    Attributes:
        asked: the metrics that the user named; each gets a row.
        decided: the metric of ``--decide``.
        slo: the verdicts on an SLO, if the user named one.
        proposal: the decision for the last point, if it is made already: "Make 3 changes".
        remarks: lines that precede the other notes, such as the steps of a ``proposal``.
        column_notes: by design, the notes that replace the list of its settings.
        rows: the metrics and faults that the user chose in place of the usual rows.
        text_rows: those of `TEXT_ROWS` that are shown if they have any content.
    """

    points: SweptPoints
    names: Names
    asked: Sequence[Metric] = ()
    decided: Metric | None = None
    slo: Sequence[Promise] = ()
    proposal: str = ""
    rows: Sequence[Metric | ComparedFault] = ()
    text_rows: Collection[str] = TEXT_ROWS
    remarks: Sequence[str] = ()
    column_notes: Mapping[str, Sequence[str]] = frozendict()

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
        chosen = [row for row in self.rows if isinstance(row, Metric)]
        return conclude(self.points, [*self.asked, *chosen], self.decided)

    @cached_property
    def scorecard(self) -> Scorecard:
        """The scorecard."""
        options = self.conclusion.main.options
        subject = " / ".join(self.names.words[key] for key in options[0].values)
        columns = [self._build_column(option) for option in options]
        grid = Grid(subject, columns, list(self._build_sections()))

        warnings = self._list_cautions(self._incidents)
        return Scorecard(
            headline=self._headline.text,
            grid=grid,
            notes=[*self.remarks, *self._list_notes()],
            legend=self._write_legend(grid),
            source=" ".join([self._describe_inputs(), *warnings[:1]]),
            inputs=self._describe_inputs(),
            cautions=warnings,
            rate_range=self._describe_range() if len(warnings) > 1 else "",
            cause=self._describe_cause(),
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
        """The totals that differ clearly, and any others that the user or the study asks for."""
        main = annual_rows.list_main_metrics(self.points)
        differing = annual_rows.list_differing_metrics(self.points, self.conclusion)
        if len(self.conclusion.main.options) == 1:
            differing = main

        # Two distributions with the same mean differ in their worst years.
        bad_year = [WORST_YEAR] if self.points.varies_distribution else []
        usual = [*differing, *bad_year, *filter(None, [self.decided]), *self.asked]
        return list(dict.fromkeys(usual if set(main) & set(differing) else [DOWNTIME, *usual]))

    @cached_property
    def _headline(self) -> Headline:
        shown = sorted(self._usual_metrics, key=lambda metric: metric != WORST_YEAR)
        if not self.points.varies_distribution:
            shown = self._usual_metrics
        incidents = self.points.compared
        if self.rows:
            shown = [row for row in self.rows if isinstance(row, Metric)]
            incidents = [row for row in self.rows if isinstance(row, ComparedFault)]

        writer = HeadlineWriter(
            self.points, self.conclusion, self.names, shown, not self.rows, incidents
        )
        return writer.propose(self.proposal) if self.proposal else writer.write()

    @cached_property
    def metrics(self) -> list[Metric]:
        """The metrics of the annual totals, including any that decides."""
        if self.rows:
            return [row for row in self.rows if isinstance(row, Metric)]

        reasons = [change.metric for change in self._headline.reasons]
        metrics = dict.fromkeys((*self._usual_metrics, *reasons))
        main = annual_rows.list_main_metrics(self.points)
        return [*(each for each in main if each in metrics), *(m for m in metrics if m not in main)]

    @property
    def _focus(self) -> ComparedOption:
        """The chosen option, or else the reference."""
        return self._headline.chosen or self.conclusion.main.reference

    @cached_property
    def _incidents(self) -> list[ComparedFault]:
        if self.rows:
            return [row for row in self.rows if isinstance(row, ComparedFault)]

        names = {option.name for option in self.conclusion.main.options}
        rows = [row for row in self.points.compared if not names.isdisjoint(row.results)]
        return [row for row in rows if row.is_shown_for(self._focus.name)]

    def _describe_cause(self) -> str:
        """Name the fault behind the first annual difference of the headline."""
        _, _, step, reasons = self._headline
        if step is None or self.points.varies_only_rates:
            return ""

        clear = [change for change in (*reasons, *step.changes) if change in step.changes]
        source = explain_difference(self.points, step, clear[0]) if clear else None
        return cautions.describe_source(source) if source else ""

    # Columns and rows

    def _build_column(self, option: ComparedOption) -> GridColumn:
        reference = self.conclusion.main.reference
        has_rivals = len(self.conclusion.main.options) > 1
        notes = [self.names.baseline] if option.is_current and has_rivals else []
        if option.is_hypothetical:
            notes.append("no such option")
        if option.is_forbidden:
            notes.append("ruled out by keep")

        inputs = self.points.inputs
        if option.name in self.column_notes:
            notes += self.column_notes[option.name]
        elif inputs and not option.values:
            settings = list_settings(inputs[reference.name].design, inputs[option.name].design)
            is_news = len(settings) <= MAX_SETTINGS and settings != [self.names.label(option)]
            notes += settings if is_news else []

        return GridColumn(
            label=self.names.label(option),
            notes=notes,
            is_reference=option is reference and has_rivals,
            is_chosen=option is self._headline.chosen,
            design=option.name,
        )

    def _build_sections(self) -> Iterator[GridSection]:
        """Yield a section for each run of incidents, and of totals under each condition."""
        main = self.conclusion.main
        needs = annual_rows.build_needs_row(main) if "needs" in self.text_rows else None

        has_slo = bool(self.slo) and "slo" in self.text_rows
        totals = (len(self.metrics) + has_slo) * len(self.conclusion.choices)
        room = MAX_ROWS - len(self._incidents) - totals - bool(needs)
        is_narrow = len(main.options) <= MAX_COLUMNS
        items = choose_items(self.points, main, self.metrics, room if is_narrow else 0)

        rows = self.rows or [*self._incidents, *self.metrics]
        for is_total, run in groupby(rows, key=lambda row: isinstance(row, Metric)):
            entries = list(run)
            if is_total:
                metrics = [each for each in entries if isinstance(each, Metric)]
                for choice in self.conclusion.choices:
                    yield self._build_year(choice, metrics, items if choice is main else {})
            else:
                faults = [each for each in entries if isinstance(each, ComparedFault)]
                incidents = [build_incident_row(row, self.points, main) for row in faults]
                yield GridSection("One incident: usual outage", incidents)
        if needs:
            yield GridSection("", [needs])

    def _build_year(
        self, choice: Choice, metrics: Sequence[Metric], items: dict[Metric, list[AnnualItem]]
    ) -> GridSection:
        by_key = {option.key: option for option in choice.options}
        options = [by_key[option.key] for option in self.conclusion.main.options]

        rows: list[GridRow] = []
        for metric in metrics:
            amounts = annual_rows.fit_format(choice, metric)
            rows.append(annual_rows.build_annual_row(choice, options, amounts))
            rows += build_item_rows(self.points, choice, items.get(metric, ()), amounts)
        if self.slo and "slo" in self.text_rows and metrics[-1] == self.metrics[-1]:
            rows.append(annual_rows.build_slo_row(options, self.slo))

        scope = ""
        if len(self.conclusion.choices) > 1:
            scope += f" {self.names.name_condition(choice)}"
        if not self.points.estimates.totals:
            runs = max(option.summary.runs for option in options)
            scope += f", from {pluralise(runs, choice.reference.summary.observation)}"
        return GridSection(f"An average year{scope}", rows, is_qualified=bool(scope))

    def _list_notes(self) -> Iterator[str]:
        """Yield the totals without a row that do not differ, and the harms that remain."""
        differing = annual_rows.list_differing_metrics(self.points, self.conclusion)
        main = annual_rows.list_main_metrics(self.points)
        others = [metric for metric in main if metric not in (*self.metrics, *differing)]
        levels = [annual_rows.describe_levels(self.conclusion, metric) for metric in others]
        if any(levels) and len(self.conclusion.main.options) > 1:
            yield f"No clear difference: {'; '.join(filter(None, levels))}"

        reference = self.conclusion.main.reference
        if fatal := describe_fatal(self.points, self._focus, reference, self._incidents):
            yield fatal

    # The footnote

    def _write_legend(self, grid: Grid) -> list[str]:
        """Explain the colours that the grid has, and its terms."""
        main = self.conclusion.main
        reference = self.names.baseline if main.reference.is_current else "the shaded column"

        # The tile of a lasting harm has its own colour, whatever its mark.
        marks = {cell.mark for row in grid.rows for cell in row.cells if not cell.harm}
        parts = []
        if "better" in marks:
            orange = ", orange: worse" if "worse" in marks else ""
            parts.append(f"Blue: better than {reference}{orange} (95 % confidence).")
        elif "worse" in marks:
            parts.append(f"Orange: worse than {reference} (95 % confidence).")

        has_risk = any(
            float(each.estimate(SPLIT_BRAIN_RISK) or 0.0) for each in self.points.summaries
        )
        if SPLIT_BRAIN_RISK in self.metrics or (has_risk and not self.rows):
            summary = main.reference.summary
            limit = format_seconds(summary.long_split_brain_s)
            period = summary.period_length
            parts.append(f"Risk: the chance of two masters for over {limit} in {period}.")
        if WORST_YEAR in self.metrics:
            parts.append("Bad year: 1 in 20.")
        return parts

    def _describe_range(self) -> str:
        ranges = [each for each in self.conclusion.cautions if each.kind == "uncertain"]
        return " ".join(map(self._describe_caution, ranges))

    def _describe_caution(self, caution: Caution) -> str:
        return cautions.describe_caution(caution, self.conclusion, self.names.baseline)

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
        subject = self.names.subject
        return f"Design: {subject}, with {text}." if subject else f"With {text}."

    def _list_cautions(self, shown: Sequence[ComparedFault]) -> list[str]:
        """Return the cautions. A column says that it is hypothetical, unless all of them are."""
        is_marked = any(option.is_hypothetical for option in self.conclusion.main.options)
        others = [
            self._describe_caution(caution)
            for caution in sorted(self.conclusion.cautions, key=lambda c: c.kind == "uncertain")
            if caution.kind != "hypothetical" or not is_marked
        ]
        hidden = cautions.list_hidden_losses(self.points, self.conclusion, self.names, shown)
        return [*hidden, *others]


def _name_design(result: StudyResult) -> str:
    """Return the title of a sweep's design with its changes, or its name if that is long."""
    context = result.context
    title, *others = {spec.get("title") for spec in result.document["designs"].values()}
    caption = context.caption or ("" if others else title) or ""
    if 0 < len(caption) <= MAX_TITLE:
        return caption

    name = label_name(context.base)
    is_changed = ", with " in context.caption and "=" not in name
    return f"{name}, changed" if name and is_changed else name
