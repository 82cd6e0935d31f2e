"""`Assessment`: the errors, the annual estimate, the findings and the plan of one design."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any

lazy import pandas as pd
lazy from matplotlib.axes import Axes

from sengu.experiments.advice.plan import AdvicePlan
from sengu.experiments.api.answer import Answer, ExitStatus
from sengu.experiments.api.arguments import expose_to_python
from sengu.experiments.api.designs import Design, Profile
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.violations import list_violations
from sengu.experiments.assessment.findings.finding import Finding
from sengu.experiments.assessment.verdict.verdict import DesignVerdict
from sengu.experiments.commands.assess.export import (
    export_error,
    export_finding,
    export_free_plan,
    export_outlook,
    export_step,
)
from sengu.experiments.commands.assess.layouts import FirstScreen
from sengu.experiments.commands.assess.next_commands import format_next_commands, suggest_saving
from sengu.experiments.commands.assess.request import AssessmentRequest
from sengu.experiments.commands.assess.stage import Stage
from sengu.experiments.commands.base.saving import list_saved_settings
from sengu.experiments.display.progress import Part
from sengu.experiments.display.rendering import render_text, width
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.text.advice.before_after import Outlook
from sengu.experiments.text.advice.proposals import describe_steps
from sengu.experiments.workers.command_scope import share_workers
from sengu.models.base.unlisted import unlisted
lazy from sengu.experiments.commands.assess.steps_scorecard import (
    compare_steps,
    name_plan,
    score_steps,
)
lazy from sengu.experiments.commands.base.studies import build_execution
lazy from sengu.experiments.commands.faults.answer import Faults
lazy from sengu.experiments.commands.faults.search.preview import Preview
lazy from sengu.experiments.commands.run.answer import Results
lazy from sengu.experiments.commands.run.figure_options import read_edits
lazy from sengu.experiments.commands.run.scorecard_edits import draw_scorecard
lazy from sengu.experiments.estimate.result import StudyResult
lazy from sengu.experiments.figures.picture import Picture, make_target, to_picture
lazy from sengu.experiments.scorecard.building import ScorecardBuilder
lazy from sengu.experiments.scorecard.scorecard import Scorecard


@unlisted("request", "stage", "evaluator", "verdict", "year", "result", "chains", "plan", "outlook")
@unlisted("format_slo", "notes")
@dataclass(frozen=True, eq=False, repr=False)
class Assessment(Answer):
    """The errors, the annual figures, the findings and the recommended changes of a design.

    It prints as ``sengu FILE`` does. Only `scorecard`, `frame` and `figure` simulate further, once.

    Attributes:
        findings: the causes of harm, the costliest first. Each has a ``heading`` and a ``cause``.
    """

    request: AssessmentRequest
    stage: Stage
    evaluator: FixEvaluator
    verdict: DesignVerdict
    findings: list[Finding]
    year: YearlyTotal | None = None
    result: StudyResult | None = None
    notes: Sequence[str] = ()
    chains: Preview | None = None
    plan: AdvicePlan = field(default_factory=AdvicePlan)
    outlook: Outlook | None = None

    @property
    def design(self) -> Design:
        """The design that was assessed."""
        return self.request.design

    @property
    def profile(self) -> Profile:
        """Its failure rates."""
        return self.request.profile

    @property
    def outcomes(self) -> Faults:
        """The table of single faults; see its ``frame``."""
        return self.request.faults

    @cached_property
    def estimate(self) -> Results:
        """The annual figures of the unchanged design, as `sengu.run` returns them."""
        assert self.result is not None
        return Results(self.result, self.notes, self.request.slo)

    @property
    def errors(self) -> list[dict[str, Any]]:
        """The errors of `sengu.check`, each with ``rule``, ``title``, ``evidence`` and ``fix``."""
        violations = list_violations(self.design.spec, self.design.deployment)
        errors = [export_error(each) for each in violations if each.rule.level == "error"]
        return [error for index, error in enumerate(errors) if error not in errors[:index]]

    @property
    def steps(self) -> list[dict[str, Any]]:
        """The recommended changes, in their order.

        Each has its ``change`` in words, the ``findings`` that it reduces, what it ``needs``, the
        lines that ``apply`` it, and the overrides that ``set`` it with all earlier steps.
        ``is_main`` marks the steps that reduce a finding, and those that they need.
        """
        return [export_step(step) for step in describe_steps(self.plan)]

    @property
    def without_purchases(self) -> dict[str, Any] | None:
        """The plan that buys nothing; None if the steps buy nothing, or only purchases help.

        It has its ``changes`` in words, the overrides that ``set`` them, and annual ``metrics``.
        """
        free = self.plan.free
        if free is None:
            return None
        return export_free_plan(free, self.evaluator.years.confirm(free.settings).after)

    @property
    def improved(self) -> Design:
        """The design with all steps, for `sengu.compare` or its ``short_yaml``."""
        settings = list_saved_settings(self.plan, self.design)
        return self.design.apply_change(settings).named(f"{self.design.name}-improved")

    @cached_property
    def scorecard(self) -> Scorecard:
        """Today's design beside the plan without purchases, and beside all steps.

        Its annual figures are those of `sengu.run`, where the screen has a quick estimate.
        """
        builder, _ = self._compared
        return builder.scorecard

    @cached_property
    def _compared(self) -> tuple[ScorecardBuilder, StudyResult]:
        """The builder of the `scorecard`, and the study that it shows."""
        result = self.estimate._stored
        if self.plan.steps:
            execution = build_execution(self.request.workers)
            evaluators = {self.profile.name: self.evaluator}
            with share_workers():
                result = compare_steps(self.design.name, self.plan, evaluators, execution)
        slo = Results(result, slo=self.request.slo).slo_results
        return name_plan(score_steps(self.plan, result, slo), self.design.name, self.plan), result

    @property
    def frame(self) -> pd.DataFrame:
        """A row for each cell of the `scorecard`; see `sengu.Scorecard.frame`."""
        return self.scorecard.frame

    @expose_to_python
    def figure(
        self,
        *,
        ax: Axes | None = None,
        size: str | tuple[float, float] = "slide",
        rows: str | Sequence[str] | None = None,
        labels: Mapping[Any, str] | None = None,
        intervals: bool = False,
        title: str = "",
        subtitle: str | None = None,
        footnote: str | None = None,
    ) -> Picture:
        """Draw the `scorecard`. The arguments are those of :meth:`sengu.Results.figure`."""
        target = make_target(ax, size, subtitle, footnote, title)
        edits = read_edits(rows, labels, intervals)
        axes = draw_scorecard(*self._compared, edits, target)
        return to_picture(axes, self.scorecard.headline)

    @property
    def ending(self) -> ExitStatus:  # type: ignore[override]
        """The exit status, which says whether today's design meets any SLO."""
        return self.estimate.ending if self.request.slo else ExitStatus()

    def parts(self) -> Iterable[Part]:
        yield from FirstScreen().format_whole(self)
        yield from self.format_slo()

    def printed(self) -> Iterable[Part]:
        yield from FirstScreen().format_whole(self)
        if self.design.command_arguments():
            yield from format_next_commands(self, suggest_saving(self))
        yield from self.format_slo()

    def format_slo(self) -> Iterator[Part]:
        """Yield the verdict on any SLO, below the scorecard of any steps."""
        if self.request.slo is None:
            return

        if self.plan.steps:
            yield ""
            yield from self.scorecard.parts()
        yield ""
        yield from (verdict.text for verdict in self.estimate.slo_results)

    def json(self) -> dict[str, Any]:
        """Return the members as JSON data; ``with_steps`` is None if there is no step.

        The ``scorecard`` is included only with an SLO.
        """
        findings = enumerate(self.findings, 1)
        arguments = self.request.arguments
        document = {
            "estimate": self.estimate.json(),
            "errors": self.errors,
            "findings": [export_finding(each, number, arguments) for number, each in findings],
            "outcomes": self.outcomes.rows,
            "steps": self.steps,
            "with_steps": export_outlook(self.plan),
            "without_purchases": self.without_purchases,
        }
        if self.request.slo:
            document["scorecard"] = self.scorecard.json()
        return document

    def __str__(self) -> str:
        return render_text(self.printed(), width())

    def __repr__(self) -> str:
        return f"<assessment of {self.design.name} under {self.profile.name}>"
