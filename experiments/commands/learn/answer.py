"""The result of `sengu.learn`, and the steps from its arguments to a profile."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from datetime import UTC, datetime
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Final

from ruamel.yaml import YAML

from sengu.experiments.api.answer import Answer
from sengu.experiments.api.argument_types import DesignLike, ProfileLike
from sengu.experiments.api.arguments import (
    ArgumentError,
    parse_pairs,
    read_choice,
    read_integer,
    read_workers,
)
from sengu.experiments.api.designs import Design, Profile
from sengu.experiments.api.display import YamlText
from sengu.experiments.api.progress import show_progress
from sengu.experiments.commands.learn.causes import NO_FAULT
from sengu.experiments.commands.learn.columns import ROLES
from sengu.experiments.commands.learn.dates import (
    DATE_ORDERS,
    UNITS,
    Cell,
    detect_date_order,
    read_date,
)
from sengu.experiments.commands.learn.fault_effects import TrialSettings, measure_effects
from sengu.experiments.commands.learn.outage import Span
from sengu.experiments.commands.learn.outage_tables import ParseOptions
from sengu.experiments.commands.learn.profile import LearningContext, estimate_profile
from sengu.experiments.commands.learn.record_files import read_records
from sengu.experiments.commands.learn.yearly_counts import count_in_years
from sengu.experiments.spec.catalogue import Document, load_profile
from sengu.experiments.spec.resolved import resolved_yaml
from sengu.models.base.files.errors import SpecError
from sengu.models.base.spec.quantities import format_value

if TYPE_CHECKING:
    from sengu.experiments.api.argument_types import Pairs

_FALLBACK_PROFILE: Final = "evidence-2026"
"""The profile that supplies any fault that is missing from the base profile."""


class LearnedProfile(Profile, Answer):
    """A profile estimated from outage records, with a summary of the records as its description."""

    def parts(self) -> Iterator[str]:
        yield YamlText(resolved_yaml(self.spec, brief=True).removesuffix("\n"))

    def json(self) -> object:
        return YAML(typ="safe").load(resolved_yaml(self.spec, brief=True))

    def remarks(self) -> Iterable[str]:
        return self.spec.description.splitlines()


def learn_profile(
    files: Sequence[str | Path],
    options: ParseOptions,
    period: Span,
    cause: Pairs,
    count: Pairs,
    design: DesignLike | None,
    profile: ProfileLike,
    seed: int,
    workers: int,
) -> LearnedProfile:
    """Estimate a profile from records; with a design, simulate which faults users would notice."""
    if not files:
        raise ArgumentError("files", "specify at least one file of records")
    records = [read_records(Path(file), options) for file in files]
    base = Profile.of(profile)
    loaded_design = Design.of(design).require_service() if design is not None else None
    fallback_faults = load_profile(_FALLBACK_PROFILE)[1].faults
    known_causes = list(dict.fromkeys((NO_FAULT, *base.spec.faults, *fallback_faults)))
    context = LearningContext(
        base.name,
        base.spec,
        fallback_faults,
        period,
        datetime.now(UTC).replace(tzinfo=None, microsecond=0),
        user_causes={
            text: read_choice("cause", name, known_causes)
            for text, name in parse_pairs("cause", cause, "switch=zone-network", split_at_last=True)
        },
        counts={
            group: _parse_count(group, number)
            for group, number in parse_pairs("count", count, "hosts=12")
        },
    )
    with show_progress(0) as progress:
        if loaded_design is not None:
            settings = TrialSettings(
                loaded_design.spec,
                read_integer("seed", seed),
                read_workers(workers),
                lambda added: progress.make_counter(progress.done + added),
            )
            context = replace(
                context,
                design=loaded_design.name,
                effects=partial(measure_effects, settings),
                count_in_years=partial(count_in_years, settings),
            )
        text = resolved_yaml(estimate_profile(records, context), brief=True)
    return LearnedProfile(Document("learned", "learned", text, None, kind="profile"))


def read_parse_options(dates: str | None, unit: str | None, column: Pairs) -> ParseOptions:
    """Parse the options that resolve ambiguous dates, units and columns."""
    return ParseOptions(
        read_choice("dates", dates, DATE_ORDERS) if dates is not None else None,
        read_choice("unit", unit, UNITS) if unit is not None else "",
        {
            read_choice("column", role, ROLES): name
            for role, name in parse_pairs("column", column, "start=Began")
        },
    )


def read_period(since: str | None, until: str | None) -> Span:
    """Parse the user-supplied start and end of the observation period."""
    return Span(_parse_date("since", since), _parse_date("until", until))


def _parse_count(group: str, text: str) -> int:
    if not text.isdecimal():
        raise ArgumentError(
            "count", f"expected a whole number of {group}, got {format_value(text)}"
        )
    return int(text)


def _parse_date(name: str, text: str | None) -> datetime | None:
    if text is None:
        return None
    try:
        # Reject a date whose day and month are ambiguous.
        detect_date_order([Cell(text, name, 0)], None)
        return read_date(text)
    except (SpecError, ValueError):
        message = f"expected a date such as 2024-01-31, got {format_value(text)}"
        raise ArgumentError(name, message) from None
