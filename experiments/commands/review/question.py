"""`sengu.review` and ``sengu review``: a web page for a design review."""

from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import wraps
from pathlib import Path
from typing import Final

from sengu.experiments.api.argument_types import DefaultIncidents, Output, Price, Share, Varied
from sengu.experiments.commands.base.question import question
lazy from sengu.experiments.api.arguments import ArgumentError, as_list
lazy from sengu.experiments.api.design_types import DesignLike, ProfileLike
lazy from sengu.experiments.commands.base.default_outputs import choose_output
lazy from sengu.experiments.commands.base.planning import StudyRequest
lazy from sengu.experiments.commands.base.prices import read_prices
lazy from sengu.experiments.commands.base.studies import build_execution
lazy from sengu.experiments.commands.review.answer import DEFAULT_PAGE, Page, write_page
lazy from sengu.experiments.commands.review.included import read_included
lazy from sengu.experiments.commands.review.plan import plan_page
lazy from sengu.experiments.commands.review.review import run_review
lazy from sengu.experiments.commands.run.promises import read_slo

_OTHER_FORMATS = (".pdf", ".png", ".jpg", ".jpeg", ".svg", ".docx", ".pptx", ".md", ".json", ".csv")
"""Suffixes that indicate a format other than HTML."""


_INCIDENTS: Final = DefaultIncidents(2)


def _return_page_path[**P](function: Callable[P, Page]) -> Callable[P, Path]:
    """Decorate a function to return the page's path instead of the `Page`."""

    @wraps(function)
    def wrapper(*args: P.args, **kwargs: P.kwargs) -> Path:
        return function(*args, **kwargs).path

    return wrapper


@_return_page_path
@question(
    examples=("sengu review deck-redis deck-redis-never-moved --profile cloud-2015 --slo 99.9%",),
    also=("report", "page", "html"),
    outputs={"out": Output.FILE},
    typed={
        "years": "--years N",
        "incidents": "--incidents N",
        "out": "--out FILE",
        "sensitivity": "--sensitivity PATH=LOW,HIGH",
        "study": "--study DIR",
        "include": "--include DIR",
        "host_costs": "--host-costs N",
        "minute_costs": "--minute-costs N",
    },
)
def review(
    designs: DesignLike | Sequence[DesignLike],
    profile: ProfileLike | Sequence[ProfileLike] | None = None,
    *,
    years: int | None = None,
    seed: int = 0,
    workers: int = 0,
    decide: str | None = None,
    worth: Share = 0.1,
    max_years: int | None = 10_000,
    incidents: int = _INCIDENTS,
    out: Path | str | None = None,
    dask: str | None = None,
    slo: Share | None = None,
    at_most: Share = 0.01,
    per: str = "month",
    max_time: str | None = None,
    horizon: str | None = None,
    settings: Sequence[str] = (),
    sensitivity: Varied = (),
    study: Path | str | None = None,
    include: Sequence[Path | str] = (),
    force: bool = False,
    host_costs: Price = 0.0,
    minute_costs: Price = 0.0,
    long_split_brain: str = "60s",
    no_fixes: bool = False,
) -> Page:
    """Write a web page for a design review.

    The page says what to do and what that costs, to readers who do not know sengu. For one design,
    its first printed sheet stands alone; a collapsed appendix has all metrics and assumptions. It
    is written before any change is simulated, and replaced afterwards.

    Args:
        designs: one or more designs: YAML files, or names from ``sengu list``.
        profile: one or more profiles; by default the one that matches the designs' sites.
        years: simulate this many whole years for the SLO and the appendix.
        incidents: show each design's worst incidents; by default 2 if whole years are simulated.
        out: the HTML file to write. Default: ``review.html``, unless you edited it.
        sensitivity: also simulate a low and a high value of a setting, as in
            ``profile.people.crew=1,2``. Takes three times as long.
        study: save the study in this directory.
        include: add the scorecard of a sweep or a comparison that ``--out`` has saved.
        host_costs: the annual cost of a host, such as ``1200`` or ``1200 EUR``.
        minute_costs: the cost of a minute of downtime.
        no_fixes: skip the search for changes, which takes most of the time.
    """
    _require_html(choose_output(out, DEFAULT_PAGE))
    slo_request = read_slo(slo, at_most, per)
    execution = build_execution(workers, dask, max_time)
    request = StudyRequest(years, seed, horizon, settings, long_split_brain=long_split_brain)
    request = replace(request, decide=decide, worth=worth, max_years=max_years).choose_method()
    prices = read_prices(host_costs, minute_costs)

    plan = plan_page(
        designs,
        profile,
        request,
        varied=sensitivity,
        incidents=incidents,
        slo=slo_request,
        prices=prices,
        no_fixes=no_fixes,
    )
    for directory in as_list(include):
        plan = plan.include(read_included(Path(directory), plan.designs, plan.profiles, execution))

    simulated = run_review(plan, execution, study, force=force)
    return write_page(simulated, out, execution)


def _require_html(out: Path) -> None:
    """Raise ArgumentError if the suffix indicates a format other than HTML."""
    suffix = out.suffix.lower()
    if suffix in _OTHER_FORMATS:
        hint = ", and print it from a browser" if suffix == ".pdf" else ""
        raise ArgumentError("out", f"{out}: the review is a web page; use an .html file{hint}")
