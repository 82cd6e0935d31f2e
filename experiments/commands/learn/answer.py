"""The result of `sengu.learn`, and the steps from its arguments to a profile."""

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from datetime import UTC, datetime
from functools import partial
from html import escape
from os import PathLike
from pathlib import Path
from typing import Final, Self

from ruamel.yaml import YAML
lazy import pandas as pd

from sengu.experiments.api.answer import Answer
from sengu.experiments.api.argument_types import Pairs, RecordsLike
from sengu.experiments.api.arguments import (
    ArgumentError,
    ArgumentTypeError,
    parse_pairs,
    read_choice,
    read_integer,
    read_workers,
)
from sengu.experiments.api.design_types import DesignLike, ProfileLike
from sengu.experiments.api.designs import Design, Profile
from sengu.experiments.commands.learn.cause_keywords import NO_FAULT
from sengu.experiments.commands.learn.causes import add_program_crashes
from sengu.experiments.commands.learn.columns import ROLES
from sengu.experiments.commands.learn.dates import (
    DATE_ORDERS,
    UNITS,
    SourceCell,
    detect_date_order,
    read_date,
)
from sengu.experiments.commands.learn.fault_effects import TrialSettings, measure_effects
from sengu.experiments.commands.learn.outage import ObservedSpan, Outage, Records
from sengu.experiments.commands.learn.outage_tables import ParseOptions, read_frame
from sengu.experiments.commands.learn.profile import (
    LearningContext,
    estimate_profile,
    list_unclassified,
)
from sengu.experiments.commands.learn.record_files import read_records
from sengu.experiments.commands.learn.yearly_counts import count_in_years
from sengu.experiments.display.progress import show_progress
from sengu.experiments.display.rendering import YamlText, render_html_table
from sengu.experiments.spec.catalogue import Document, load_profile
from sengu.experiments.spec.errors import SpecError
from sengu.experiments.spec.resolved import resolved_yaml
from sengu.models.base.spec.quantities import format_value

_FALLBACK_PROFILE: Final = "evidence-2026"
"""The profile that supplies any fault that is missing from the base profile."""

_MAX_SHOWN_ROWS: Final = 20
"""Heuristic: more unclassified rows would bury the profile in a notebook."""

_OPTION: Final = re.compile(r"(?<= )--(cause|column|count|design|since|until)\b(?: (?='))?")
"""An option that the summary suggests."""


class LearnedProfile(Profile, Answer):
    """A profile estimated from outage records, with a summary of the records as its description."""

    _unclassified: Sequence[Outage] = ()

    @property
    def unclassified(self) -> pd.DataFrame:
        """The outages without a recognised cause: their start, end, what and where."""
        rows = [(row.start, row.end, row.what, row.where) for row in self._unclassified]
        return pd.DataFrame(rows, columns=["start", "end", "what", "where"])

    def _copy(self, overrides: Sequence[str], name: str) -> Self:
        copy = super()._copy(overrides, name)
        copy._unclassified = self._unclassified
        return copy

    def _repr_html_(self) -> str:
        """Render the summary and the unclassified rows, followed by the faults."""
        remarks = [_OPTION.sub(r"\1=", remark) for remark in self.remarks()]
        parts = [f"<p>{escape(remark)}</p>" for remark in remarks]
        if self._unclassified:
            parts.append(_render_unclassified(self._unclassified))
        return "\n".join([*parts, super()._repr_html_()])

    def parts(self) -> Iterator[str]:
        yield YamlText(resolved_yaml(self.spec, brief=True).removesuffix("\n"))

    def json(self) -> object:
        return YAML(typ="safe").load(resolved_yaml(self.spec, brief=True))

    def remarks(self) -> Iterable[str]:
        return self.spec.description.splitlines()


def _render_unclassified(outages: Sequence[Outage]) -> str:
    shown = outages[:_MAX_SHOWN_ROWS]
    omitted = len(outages) - len(shown)
    return render_html_table(
        ("start", "what", "where"),
        [(f"{outage.start:%Y-%m-%d %H:%M}", outage.what, outage.where) for outage in shown],
        title="Outages without a recognised cause",
        note=f"And {omitted:,} more; .unclassified has all." if omitted else "",
    )


def learn_profile(
    files: Sequence[RecordsLike],
    options: ParseOptions,
    period: ObservedSpan,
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
    records = [_read_source(file, options) for file in files]
    base = Profile.of(profile)
    loaded_design = Design.of(design).require_service() if design is not None else None
    fallback_faults = add_program_crashes(load_profile(_FALLBACK_PROFILE)[1].faults)
    known_causes = list(dict.fromkeys((NO_FAULT, *base.spec.faults, *fallback_faults)))

    # The base's scale must not apply to the rates that are learned.
    rates = base.spec.model_copy(update={"faults": base.spec.scaled_faults, "scale": 1.0})
    context = LearningContext(
        base.name,
        rates,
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

    learned = LearnedProfile(Document("learned", "learned", text, None, kind="profile"))
    learned._unclassified = list_unclassified(records, context)
    return learned


def _read_source(source: object, options: ParseOptions) -> Records:
    if isinstance(source, str | PathLike):
        return read_records(Path(source), options)

    if not isinstance(source, pd.DataFrame):
        raise ArgumentTypeError(f"learn() takes paths and DataFrames, not {type(source).__name__}")
    return read_frame(source, options)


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


def read_period(since: str | None, until: str | None) -> ObservedSpan:
    """Parse the user-supplied start and end of the observation period."""
    return ObservedSpan(_parse_date("since", since), _parse_date("until", until))


def _parse_count(group: str, text: str) -> int:
    if not text.isdecimal():
        raise ArgumentError(
            "count", f"expected a whole number of {group}, got {format_value(text)}"
        )
    return int(text)


def _parse_date(name: str, text: str | None) -> datetime | None:
    if text is None:
        return None

    text = str(text)  # Python may pass a date or a Timestamp.
    try:
        # Reject a date whose day and month are ambiguous.
        detect_date_order([SourceCell(text, name, 0)], None)
        return read_date(text)
    except SpecError, ValueError:
        message = f"expected a date such as 2024-01-31, got {format_value(text)}"
        raise ArgumentError(name, message) from None
