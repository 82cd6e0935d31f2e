"""Whole years in a directory of the user's, which are simulated again if that loses them."""

from collections.abc import Callable
from dataclasses import replace
from functools import cached_property
from pathlib import Path
from typing import override

from sengu.experiments.errors import StudyRefused
from sengu.experiments.results.checksums import COMPLETE, TABLES_KEY
from sengu.experiments.study.plan import Study
from sengu.experiments.study.spec_json import SPEC, has_same_source
from sengu.experiments.study.storage import FILES, read_json_object
from sengu.experiments.study.stored_years import StoredYears
from sengu.experiments.study.study_directory import StudyDirectory


class SavedYears(StoredYears):
    """The tables of a study that was saved with ``out``; they never become another study's.

    ``simulate`` returns the whole years of a study, in a temporary directory.
    """

    def __init__(
        self, directory: Path, failed: int, simulate: Callable[[Study], StoredYears]
    ) -> None:
        super().__init__(directory, failed)
        self._home = StudyDirectory(directory, (SPEC, COMPLETE), FILES)
        self._record = read_json_object(directory / COMPLETE)
        self._simulate = simulate

        # These are read now, because a later simulation starts from them.
        self._inputs = self.document
        self._stopping = self.stopping

    @property
    @override
    def saved_in(self) -> Path | None:
        return self._home.find()

    @property
    @override
    def directory(self) -> Path:
        """The location of the tables; raises StudyRefused if they are lost for good."""
        return self.saved_in or self._replacement.directory

    @cached_property
    def _replacement(self) -> StoredYears:
        study = self._plan_repetition()
        if study is not None:
            years = self._simulate(study)
            if read_json_object(years.directory / COMPLETE)[TABLES_KEY] == self._record[TABLES_KEY]:
                return years

        raise StudyRefused(
            f"{self._home.path} no longer contains the whole years of this result, and they "
            "cannot be reproduced; run the study again"
        )

    def _plan_repetition(self) -> Study | None:
        """Return the study that gives the same tables; None if the source or a clock decided."""
        if self.study is None or not has_same_source(self._inputs):
            return None
        if self._stopping is None:
            return replace(self.study, precision=None, replications=self._record["years"])
        return None if self._stopping.limit == "time" else self.study
