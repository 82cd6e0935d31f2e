"""The result of `sengu.assess`: the first screen of ``sengu FILE``, as values."""

from collections.abc import Callable, Iterable, Sequence
from functools import cached_property
from typing import Any

from sengu.experiments.api.answer import Answer
from sengu.experiments.api.designs import Design, Profile
from sengu.experiments.assessment.differences.violations import list_violations
from sengu.experiments.commands.base.saving import list_saved_settings
from sengu.experiments.commands.overview.estimate import estimate_quietly
from sengu.experiments.commands.overview.export import (
    export_error,
    export_finding,
    export_outlook,
    export_step,
)
from sengu.experiments.display.progress import Part
from sengu.experiments.study.plan import DEFAULT_YEARS
from sengu.experiments.text.advice.proposals import describe_steps
lazy from sengu.experiments.commands.faults.answer import Faults
lazy from sengu.experiments.commands.overview.records import ScreenRecords
lazy from sengu.experiments.commands.run.answer import Results
lazy from sengu.experiments.commands.run.promises import SloRequest


class Assessment(Answer):
    """The findings and the recommended changes of a design. It displays as the first screen.

    Attributes:
        design, profile: the design and its failure rates.
        findings: the causes of harm, the costliest first. Each has a ``heading`` and a ``cause``.
    """

    def __init__(
        self,
        design: Design,
        profile: Profile,
        records: ScreenRecords,
        screen: Sequence[Part],
        list_faults: Callable[[], Faults],
        arguments: Sequence[str],
        workers: int,
    ) -> None:
        self.design = design
        self.profile = profile
        self.findings = list(records.assessment.findings)
        self._plan = records.plan
        self._year = records.assessment.year
        self._screen = screen
        self._list_faults = list_faults
        self._arguments = arguments
        self._workers = workers

    @property
    def outcomes(self) -> Faults:
        """The table of single faults; see its ``frame``."""
        return self._list_faults()

    @cached_property
    def estimate(self) -> Results:
        """The annual figures of the unchanged design, as `sengu.run` returns them."""
        return self._estimate()

    def _estimate(self, slo: SloRequest | None = None) -> Results:
        # With frequent faults, the screen falls back on fewer whole years than `sengu.run` does.
        year = self._year
        is_shortened = year.fallback and year.sample_size != DEFAULT_YEARS
        years = year.sample_size if is_shortened else None
        return estimate_quietly(self.design, self.profile, self._workers, slo, years)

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
        return [export_step(step) for step in describe_steps(self._plan)]

    @property
    def improved(self) -> Design:
        """The design with all steps, for `sengu.compare` or its ``short_yaml``."""
        settings = list_saved_settings(self._plan, self.design)
        return Design.of(self.design, settings).named(f"{self.design.name}-improved")

    def parts(self) -> Iterable[Part]:
        return self._screen

    def json(self) -> dict[str, Any]:
        """Return all members as JSON data; ``with_steps`` is None if there is no step."""
        findings = enumerate(self.findings, 1)
        return {
            "estimate": self.estimate.json(),
            "errors": self.errors,
            "findings": [
                export_finding(each, number, self._arguments) for number, each in findings
            ],
            "outcomes": self.outcomes.rows,
            "steps": self.steps,
            "with_steps": export_outlook(self._plan),
        }

    def __repr__(self) -> str:
        return f"<assessment of {self.design.name} under {self.profile.name}>"
