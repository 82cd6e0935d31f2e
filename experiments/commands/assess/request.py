"""`AssessmentRequest`: the design and the profile to assess, and the options."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Any, Self

from sengu.experiments.api.arguments import read_workers
from sengu.experiments.api.design_types import ProfileLike
from sengu.experiments.api.designs import Design, Profile
from sengu.experiments.commands.base.profile_choice import choose_profile
from sengu.experiments.estimate.size_limit import refuse_large_design
from sengu.models.script.code import available_files, format_script_args
lazy from sengu.experiments.commands.base.planning import StudyRequest, build_study
lazy from sengu.experiments.commands.faults.answer import Faults, analyse_design
lazy from sengu.experiments.commands.run.promises import SloRequest
lazy from sengu.experiments.estimate.annual.estimator import count_fallback_years
lazy from sengu.experiments.estimate.annual.sources import list_sources
lazy from sengu.experiments.study.plan import Study


@dataclass(frozen=True, kw_only=True)
class AssessmentRequest:
    """The input of an assessment.

    Attributes:
        is_profile_guessed: the caller named no profile.
        arguments: those that select the design in a suggested command.
        workers: the number of processes.
        no_fixes: skip the search for steps.
        everything: also simulate the details that ``--all`` prints.
        slo: the availability to check, if any.
    """

    design: Design
    profile: Profile
    is_profile_guessed: bool = False
    arguments: Sequence[str] = ()
    workers: int = 1
    no_fixes: bool = False
    everything: bool = False
    slo: SloRequest | None = None

    @classmethod
    def of(
        cls,
        design: Design,
        profile: ProfileLike | None,
        workers: int,
        for_profile: Sequence[str] = (),
        **options: Any,
    ) -> Self:
        """Load a profile, by default the one that fits the design's sites; raises SpecError."""
        refuse_large_design(design.name, design.spec)
        fallback = [design.word or design.name, *format_script_args(available_files())]
        return cls(
            design=design.require_service(),
            profile=choose_profile(design, profile, for_profile),
            is_profile_guessed=profile is None,
            arguments=design.command_arguments() or fallback,
            workers=read_workers(workers),
            **options,
        )

    @property
    def study(self) -> Study:
        """The study of `sengu.run`. If faults are frequent, it falls back on fewer whole years."""
        study, _ = self._planned
        return study

    @property
    def notes(self) -> list[str]:
        """The warnings about this design under this profile."""
        _, notes = self._planned
        return notes

    @cached_property
    def _planned(self) -> tuple[Study, list[str]]:
        notes: list[str] = []
        study = build_study(self.design, self.profile, StudyRequest(method="annual"), notes.append)

        sources = list_sources(self.design.spec, self.profile.spec)
        return replace(study, replications=count_fallback_years(sources, rough=False)), notes

    @cached_property
    def faults(self) -> Faults:
        """The first trials of each single fault, which are simulated on first use."""
        return analyse_design(
            self.design,
            workers=self.workers,
            called=self.arguments,
            profile=self.profile.spec,
            profile_name="" if self.is_profile_guessed else self.profile.name,
        )
