"""Render the review page as one HTML file, with inline styles and no scripts or external files."""

import os
import time
from datetime import UTC, datetime
from functools import cache
from string import ascii_uppercase
from typing import Final

from jinja2 import Environment

from sengu.experiments.api.designs import describe_assumptions
from sengu.experiments.api.scenes import draw_design
from sengu.experiments.assessment.differences.cost_wording import describe_cost
from sengu.experiments.commands.base.saving import format_command
from sengu.experiments.commands.review import (
    annual_figures,
    appendix,
    assumptions,
    charts,
    design_table,
    findings,
    outcomes,
    sheet,
    verdict,
)
from sengu.experiments.commands.review.choice import choose_design
from sengu.experiments.commands.review.layouts import (
    describe_layout,
    group_by_drawing,
)
from sengu.experiments.commands.review.sheet_scorecard import (
    build_sheet_grid,
    list_notes,
    write_legend,
)
from sengu.experiments.commands.review.step_table import group_steps, list_step_notes
from sengu.experiments.config_files.blocking_errors import (
    format_condition,
)
from sengu.experiments.display.wrapping import keep_units_attached
from sengu.experiments.figures.drawings.html import make_environment
from sengu.experiments.figures.palette import css_variables
from sengu.experiments.phrases import join_words, name_steps
from sengu.experiments.results.formatting import format_seconds
from sengu.experiments.scorecard.colours import TODAY
from sengu.experiments.scorecard.html import render_grid
from sengu.experiments.text.advice.brief_findings import describe_causes
from sengu.experiments.text.advice.proposals import describe_empty_plan, describe_steps
from sengu.experiments.text.advice.remaining import describe_residual
from sengu.experiments.text.design_differences import list_differences
from sengu.experiments.text.estimates.assumed_rates import (
    describe_frequency,
    describe_profile_guess,
)
from sengu.experiments.text.evidence import list_systems_used
from sengu.experiments.text.outcomes.comparison import warn_of_threshold
from sengu.experiments.text.outcomes.replay_commands import finding_command
from sengu.experiments.version import program_version, source_digest
from sengu.models.base import local_shell
lazy from sengu.experiments.commands.review.review import Review

_HELPERS: Final = {
    "annual_figures": annual_figures,
    "appendix": appendix,
    "findings": findings,
    "charts": charts,
    "assumptions": assumptions,
    "verdict": verdict,
    "outcomes": outcomes,
    "sheet": sheet,
    "letters": ascii_uppercase,
    "build_sheet_grid": build_sheet_grid,
    "choose_design": choose_design,
    "describe_causes": describe_causes,
    "describe_cost": describe_cost,
    "list_step_notes": list_step_notes,
    "write_legend": write_legend,
    "group_steps": group_steps,
    "list_year_notes": list_notes,
    "name_steps": name_steps,
    "list_differences": list_differences,
    "render_grid": render_grid,
    "describe_layout": describe_layout,
    "draw": draw_design,
    "group_by_drawing": group_by_drawing,
    "warn_of_threshold": warn_of_threshold,
    "describe_frequency": describe_frequency,
    "describe_profile_guess": describe_profile_guess,
    "design_table": design_table,
    "describe_empty_plan": describe_empty_plan,
    "describe_residual": describe_residual,
    "format_command": format_command,
    "format_condition": format_condition,
    "format_seconds": format_seconds,
    "describe_assumptions": describe_assumptions,
    "finding_command": finding_command,
    "join_words": join_words,
    "quote": local_shell.quote,
}
"""The modules and functions that the templates call."""


def render_page(review: Review, images: dict[str, list[appendix.EmbeddedImage]]) -> str:
    """Render the whole document. Equal reviews give identical bytes, except for the date."""
    template = _make_environment().get_template("page.html")
    return template.render(
        _HELPERS,
        review=review,
        images=images,
        steps=describe_steps(review.changes),
        systems=list_systems_used(review.specs.values()),
        colours=css_variables(),
        today_colour=TODAY,
        date=_format_today(),
        version=program_version(),
        digest=source_digest(),
    )


@cache
def _make_environment() -> Environment:
    """Return a Jinja environment that keeps each number on the same line as its unit."""

    def finalize(value: object) -> object:
        return keep_units_attached(value) if type(value) is str else value

    return make_environment("sengu.experiments.commands.review").overlay(
        finalize=finalize, cache_size=9
    )


def _format_today() -> str:
    """Return today's date, or the date in SOURCE_DATE_EPOCH for a reproducible page.

    https://reproducible-builds.org/specs/source-date-epoch/
    """
    at_s = float(os.environ.get("SOURCE_DATE_EPOCH") or time.time())
    day = datetime.fromtimestamp(at_s, UTC)
    return f"{day.day} {day:%B %Y}"
