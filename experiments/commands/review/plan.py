"""Plan the studies behind a review page, and the commands that reproduce them."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Final

from sengu.experiments.api.argument_types import Varied
from sengu.experiments.api.arguments import ArgumentError, as_list, read_integer
from sengu.experiments.api.design_types import DesignLike, ProfileLike
from sengu.experiments.api.designs import Design, Profile
from sengu.experiments.commands.base.planning import (
    MAX_YEARS_TO_DECIDE,
    StudyRequest,
    build_study,
)
from sengu.experiments.commands.base.prices import NO_PRICES, Prices
from sengu.experiments.commands.base.profile_choice import choose_profile_name
from sengu.experiments.commands.base.variations import read_variations
from sengu.experiments.commands.review.included import IncludedStudy
from sengu.experiments.commands.review.inputs import name_inputs, name_source
from sengu.experiments.commands.run.promises import SloRequest
from sengu.experiments.display.progress import Notes
from sengu.experiments.estimate.analysis.promise import AT_MOST
from sengu.experiments.estimate.size_limit import refuse_large_design
from sengu.experiments.results.metrics import LONG_SPLIT_BRAIN_S
from sengu.experiments.spec.catalogue import split_overrides
from sengu.experiments.study.decision import DEFAULT_MARGIN
from sengu.experiments.study.plan import DEFAULT_YEARS, Study
from sengu.experiments.text.outcomes.replay_commands import design_arguments
from sengu.models.base import local_shell
from sengu.models.script.blocks import format_script_options

_DEFAULT_RUNS: Final = 240
"""The default number of runs over all designs and profiles; at most two minutes on two cores."""

_MIN_DEFAULT_YEARS: Final = 30


@dataclass(frozen=True)
class PagePlan:
    """The plan of a review page, made before anything is simulated.

    Attributes:
        study: the main study.
        designs: the designs by name, with the overrides applied.
        profiles: the profiles, likewise.
        overrides: those of all designs and profiles, as ``--set`` takes them.
        design_arguments: the command-line arguments that name each design.
        variations: a study for each value of ``--sensitivity``, by ``path=value``.
        command: the command that reproduces the page.
        incidents: the number of incidents to show for each design.
        slo: the availability to check, if any.
        no_fixes: skip the search for changes.
        is_profile_guessed: the caller named no profile.
        included: the studies of ``--include``.
    """

    study: Study
    designs: Mapping[str, Design]
    profiles: Sequence[Profile]
    overrides: Sequence[str]
    design_arguments: Mapping[str, Sequence[str]]
    variations: Mapping[str, Study]
    command: str
    incidents: int
    slo: SloRequest | None
    prices: Prices
    long_split_brain_s: float
    no_fixes: bool = False
    is_profile_guessed: bool = False
    included: Sequence[IncludedStudy] = ()

    def include(self, study: IncludedStudy) -> PagePlan:
        """Return the plan with a section for a saved study."""
        option = local_shell.join(["--include", str(study.directory)])
        return replace(self, included=[*self.included, study], command=f"{self.command} {option}")


def plan_page(
    designs: DesignLike | Sequence[DesignLike],
    profiles: ProfileLike | Sequence[ProfileLike] | None,
    request: StudyRequest,
    varied: Varied = (),
    incidents: int = 2,
    slo: SloRequest | None = None,
    prices: Prices = NO_PRICES,
    no_fixes: bool = False,
) -> PagePlan:
    """Plan the page. Raises the errors of `build_study` before anything is simulated.

    The arguments are those of `sengu.review`, whose ``sensitivity`` is called ``varied`` here.
    """
    is_profile_guessed = profiles is None
    if profiles is None:
        profiles = choose_profile_name(designs, request.settings)
    design_sources = as_list(designs)
    profile_sources = as_list(profiles)
    read_integer("incidents", incidents, 0, 20)
    long_split_brain_s = request.long_split_brain_s

    design_settings, profile_settings = split_overrides(request.settings)
    loaded = [Design.of(source, design_settings) for source in design_sources]
    for design in loaded:
        refuse_large_design(design.name, design.spec)

    make_study = partial(build_study, design_sources, profile_sources, note=Notes().add)
    main_request = _add_default_years(request, len(design_sources) * len(profile_sources))
    study = make_study(main_request)

    ranges = _read_ranges(varied)
    fixed_length = replace(main_request, decide=None, max_years=None)
    variations = {}
    for path, values in ranges.items():
        for value in values:
            setting = f"{path}={value}"
            settings = [*request.settings, setting]
            variations[setting] = make_study(replace(fixed_length, settings=settings))

    rates = [Profile.of(source, profile_settings) for source in profile_sources]
    inputs = name_inputs(loaded, rates)
    words = ["sengu", "review", *inputs.arguments]
    words += _format_run_options(request)
    for path, (low, high) in ranges.items():
        words += ["--sensitivity", f"{path}={low},{high}"]
    words += _format_slo_options(slo)
    words += _format_decision_options(request.decide, request.worth, request.max_years)
    words += _format_cost_options(prices)
    if no_fixes:
        words.append("--no-fixes")

    # The first points are every design under the first profile.
    names = [point.design_name for point in study.points]
    by_name = dict(zip(names, loaded, strict=False))
    return PagePlan(
        study=study,
        designs=by_name,
        profiles=rates,
        overrides=inputs.overrides,
        design_arguments={
            name: design_arguments(name_source(design), design.overrides)
            for name, design in by_name.items()
        },
        variations=variations,
        command=" && ".join([*inputs.preparations, local_shell.join(words)])
        + format_script_options(point.design for point in study.points),
        incidents=incidents,
        slo=slo,
        prices=prices,
        long_split_brain_s=long_split_brain_s,
        no_fixes=no_fixes,
        is_profile_guessed=is_profile_guessed,
    )


def _add_default_years(request: StudyRequest, point_count: int) -> StudyRequest:
    """Unless the request has years, share the default runs among the design-profile pairs."""
    if request.years is not None:
        return request

    years = _DEFAULT_RUNS // max(1, point_count)
    return replace(request, years=min(DEFAULT_YEARS, max(_MIN_DEFAULT_YEARS, years)))


def _format_run_options(request: StudyRequest) -> list[str]:
    words = []
    if request.years is not None:
        words += ["--years", str(request.years)]
    words += ["--seed", str(request.seed)]
    if request.horizon is not None:
        words += ["--horizon", request.horizon]
    if request.long_split_brain_s != LONG_SPLIT_BRAIN_S:
        words += ["--long-split-brain", request.long_split_brain]
    return words


def _format_cost_options(prices: Prices) -> list[str]:
    by_name = {"host": prices.host, "minute": prices.minute}
    return [
        f"--{name}-costs={prices.format_argument(price)}"
        for name, price in by_name.items()
        if price
    ]


def _read_ranges(varied: Varied) -> dict[str, Sequence[str]]:
    """Return the low and high value of each varied path."""
    variations = read_variations(varied, "sensitivity") if varied else ()
    for variation in variations:
        if len(variation.values) != 2:
            raise ArgumentError("sensitivity", f"{variation.path}: expected PATH=low,high")
    return {variation.path: variation.values for variation in variations}


def _format_slo_options(slo: SloRequest | None) -> list[str]:
    if slo is None:
        return []

    words = ["--slo", f"{100 * slo.share:.10g}%"]
    if slo.at_most != AT_MOST:
        words += ["--at-most", f"{100 * slo.at_most:.10g}%"]
    if slo.per != "month":
        words += ["--per", slo.per]
    return words


def _format_decision_options(decide: str | None, worth: float, max_years: int | None) -> list[str]:
    if decide is None:
        return []

    words = ["--decide", decide]
    if worth != DEFAULT_MARGIN:
        words += ["--worth", f"{100 * worth:g}%"]
    if max_years not in (None, MAX_YEARS_TO_DECIDE):
        words += ["--max-years", str(max_years)]
    return words
