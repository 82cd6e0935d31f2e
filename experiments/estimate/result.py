"""`StudyResult`, the immutable result of a study: its estimates, and the way to its whole years.

Reading an attribute never simulates. The annual model needs no whole years, so a study that uses
it has none until `StudyResult.simulate_years` is called. They never change its estimates.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property, partial
from pathlib import Path
from typing import TYPE_CHECKING

from sengu.experiments.estimate.analysis.annual_estimates import AnnualEstimates
from sengu.experiments.estimate.analysis.loads import list_shuffled_designs
from sengu.experiments.estimate.analysis.whole_years import WholeYears
from sengu.experiments.migration.known_errors import describe_narrow_intervals
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.summary import Point
from sengu.experiments.study.plan import DEFAULT_YEARS, Study, StudyPoint
from sengu.experiments.study.spec_json import Document, read_swept_values, study_to_document
from sengu.experiments.study.stopping import Stopping
from sengu.experiments.study.storage import read_continuing_version, read_document
from sengu.experiments.study.stored_years import StoredYears
from sengu.experiments.study.study_directory import StudyDirectory
from sengu.experiments.version import program_version

if TYPE_CHECKING:
    import pandas as pd

    from sengu.experiments.estimate.context import StudyContext


class PlannedYears:
    """The whole years of a study of the annual model; ``stored`` is None until they are needed.

    ``home`` is where the study is saved, if it is.
    """

    def __init__(
        self, study: Study, run: Callable[[Study], StoredYears], home: StudyDirectory | None = None
    ) -> None:
        self.study = study
        self.document = study_to_document(study) if home is None else read_document(home.path)
        self.stored: StoredYears | None = None
        self._home = home
        self._run = run

    @property
    def saved_in(self) -> Path | None:
        """The directory in which the study is saved, as long as it is."""
        return None if self._home is None else self._home.find()

    def simulate(self, *, is_fallback: bool = False) -> StoredYears:
        """Return the years; only the first call simulates them.

        They pursue the study's goal only if they replace the annual model.
        """
        study = self.study
        if study.precision is not None and not is_fallback:
            study = replace(study, precision=None, replications=DEFAULT_YEARS)
        if self.stored is None:
            self.stored = self._run(study)
        return self.stored


def _require_years(years: StoredYears | PlannedYears, *, is_fallback: bool = False) -> StoredYears:
    return years.simulate(is_fallback=is_fallback) if isinstance(years, PlannedYears) else years


@dataclass(frozen=True, eq=False)
class StudyResult:
    """The result of a complete study.

    Attributes:
        years: the whole years, stored or only planned.
        estimates: the estimates to print, from the annual model or from the whole years.
        context: the threshold of the split-brain risk, and what a sweep's conclusion needs.
        stopping: the outcome of the stopping rule; None for a study without one.
        measured: by point, metrics that the annual model lacks and a figure has asked for.
        effects: the table of a new sensitivity analysis; a saved one has it in its directory.
        arguments: `StudyPoint.arguments` of a new study by design and profile; they are not saved.
        known_errors: warnings about wrong estimates that an earlier version stored.
    """

    years: StoredYears | PlannedYears
    estimates: AnnualEstimates
    context: StudyContext
    stopping: Stopping | None = None
    measured: Mapping[Point, Mapping[str, Interval]] = field(default_factory=dict)
    effects: pd.DataFrame | None = None
    arguments: Mapping[tuple[str, str], tuple[str, ...]] = field(default_factory=dict)
    known_errors: tuple[str, ...] = ()

    @classmethod
    def from_years(
        cls, years: StoredYears | PlannedYears, context: StudyContext, fallback: str = ""
    ) -> StudyResult:
        """Return the result of whole years, which are simulated if they are only planned.

        ``fallback`` says why they replace the annual model.
        """
        stored = _require_years(years, is_fallback=bool(fallback))
        estimates = WholeYears(stored, context.long_split_brain_s, fallback)
        return cls(stored, estimates, context, stored.stopping)

    @property
    def document(self) -> Document:
        """The contents of ``spec.json``."""
        return self.years.document

    @property
    def study(self) -> Study | None:
        """The study, or None if this version cannot read its designs."""
        return self.years.study

    @property
    def points(self) -> tuple[StudyPoint, ...]:
        """The points of the study; none if this version cannot read them."""
        if self.study is None:
            return ()
        return tuple(
            replace(
                point, arguments=self.arguments.get((point.design_name, point.profile_name), ())
            )
            for point in self.study.points
        )

    @cached_property
    def swept_values(self) -> Mapping[str, Mapping[str, str]]:
        """The values of each point of a sweep, by its name; empty for any other study."""
        return read_swept_values(self.document)

    @property
    def directory(self) -> Path | None:
        """The directory in which the study is saved, if it is."""
        return self.years.saved_in

    @property
    def long_split_brain_s(self) -> float:
        """The threshold of the split-brain risk."""
        return self.context.long_split_brain_s

    @property
    def stored_years(self) -> StoredYears | None:
        """The whole years, if they have been simulated."""
        return self.years.stored if isinstance(self.years, PlannedYears) else self.years

    @property
    def has_years(self) -> bool:
        """Whether the whole years have been simulated."""
        return self.stored_years is not None

    @property
    def own_years(self) -> WholeYears | None:
        """The whole years, unless they are only simulated on demand."""
        return self.simulate_years() if isinstance(self.years, StoredYears) else None

    def simulate_years(self) -> WholeYears:
        """Return the estimates and tables of the whole years, simulating them at most once."""
        if isinstance(self.estimates, WholeYears):
            return self.estimates
        return WholeYears(_require_years(self.years), self.long_split_brain_s)

    def describe_methods(self) -> list[str]:
        """Say why whole years replace the model, and name any other version."""
        return [*self.estimates.describe_method(), *self.describe_version()]

    def describe_version(self) -> list[str]:
        """Say which other version of sengu computed the estimates, and any known error in them."""
        versions = self.estimates.versions if self.estimates.totals else [self.document["version"]]
        others = {str(version) for version in versions} - {program_version()}
        errors = list(self.known_errors)
        if (stored := self.stored_years) is not None:
            list_shuffled = partial(list_shuffled_designs, stored)
            errors += describe_narrow_intervals(stored.document, list_shuffled)
        if not others:
            return errors

        directory = None if self.estimates.totals else self.directory
        continued_by = None if directory is None else read_continuing_version(directory)
        if continued_by == program_version():
            return [
                f"sengu {self.document['version']} began this study. This version reproduced a "
                "sample of its runs, and computed the rest.",
                *errors,
            ]

        if continued_by:
            others.add(continued_by)
        return [
            f"These figures were computed by sengu {' and '.join(sorted(others))}, and may differ "
            "in this version. To compute them again, repeat the study with --out NEW_DIRECTORY.",
            *errors,
        ]
