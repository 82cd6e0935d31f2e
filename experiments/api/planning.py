"""Build a study from the caller's arguments, and validate it before anything runs.

The command and the Python functions share this, so they raise the same errors: SpecError for a file
or an override, ArgumentError for an argument.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from contextvars import ContextVar
from dataclasses import replace
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.api.argument_types import DesignLike, ProfileLike, Varied
from sengu.experiments.api.arguments import (
    ArgumentError,
    as_list,
    make_conflict_error,
    read_duration,
    read_integer,
)
from sengu.experiments.api.designs import Design, Profile, format_yaml_value
from sengu.experiments.api.profile_targets import fit_profile
from sengu.experiments.results.statistics.stopping import FIRST_LOOK
from sengu.experiments.simulation.recording.driven_world import SERVICE_LIFE_YEARS
from sengu.experiments.simulation.world.building import build_world
from sengu.experiments.simulation.world.faults import killed_for_good, never_killed
from sengu.experiments.spec.catalogue import split_overrides, with_profile_prefix
from sengu.experiments.study.analysis.sweep import Variation, read_variation
from sengu.experiments.study.decision import DECIDABLE, LEAST_YEARS, WORTH, Decision, Goal
from sengu.experiments.study.plan import Study, StudyPoint
from sengu.experiments.study.precision import STOPPABLE, Precision
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.files.errors import SpecError
from sengu.sim.clock import YEAR_NS
from sengu.sim.engine import Engine, Kernel

if TYPE_CHECKING:
    from sengu.experiments.study.execution import OnError

USUAL_YEARS: Final = 100
MOST_YEARS: Final = 10_000_000
MOST_YEARS_OF_PRECISION: Final = 100_000
"""Where a study gives up that ends by precision, unless said otherwise."""

MOST_YEARS_TO_DECIDE: Final = 10_000
"""Where a comparison gives up that is to decide something."""

Note = Callable[[str], object]
"""Called with a remark: something that can be run and is perhaps not meant."""


class AdvancedOptions(NamedTuple):
    """Advanced options of a study, hidden from ``--help``.

    Attributes:
        engine: naive and audit give the same numbers slowly, to check sengu itself.
        on_error: if a run fails: record it and go on, or end the study.
        chunk_runs: how many runs a process does at a time; None: about a second's work.
        only_years: single incidents never take the place of more years.
    """

    engine: Engine = "fast"
    on_error: OnError = "record"
    chunk_runs: int | None = None
    only_years: bool = False


_USUAL: Final = AdvancedOptions()
ADVANCED_OPTIONS: Final = ContextVar("ways", default=_USUAL)


class FaultRefused(SpecError, ValueError):
    """A fault of a profile whose target the design lacks, or to which it does not apply."""


def build_study(
    designs: DesignLike | Sequence[DesignLike],
    profiles: ProfileLike | Sequence[ProfileLike],
    *,
    years: int | None,
    seed: int = 0,
    horizon: str = "1y",
    fresh_start: bool = False,
    settings: Sequence[str] = (),
    precision: float | None = None,
    metrics: Sequence[str] = ("downtime",),
    decide: str | None = None,
    worth: float = WORTH,
    max_years: int | None = None,
    note: Note = lambda text: None,
) -> Study:
    """Build the study of every design under every profile.

    ``settings`` are values changed in all of them, as after ``--set``; ``note`` is told what may
    not be meant. The other arguments are those of :func:`sengu.run` and :func:`sengu.compare`;
    without ``years`` and ``max_years`` there are as many as are usual.

    Raises SpecError for a design or a profile that does not exist or is not sound, ArgumentError
    for any other argument that cannot be used.
    """
    if years is None:
        years = USUAL_YEARS if decide is None else LEAST_YEARS
    if max_years is None:
        max_years = MOST_YEARS_OF_PRECISION if decide is None else MOST_YEARS_TO_DECIDE
    most, ways = read_integer("years", years, 1, MOST_YEARS), ADVANCED_OPTIONS.get()
    asked: Goal | None = None
    if precision is not None:
        asked = _read_precision(precision, metrics, years)
    if decide is not None:
        if precision is not None:
            raise make_conflict_error("precision", "decide")
        asked = _read_decision(decide, worth, years)
        if len(as_list(designs)) < 2:
            raise ArgumentError("decide", "needs two designs or more: it says which one is better")
    if asked is not None:
        most = read_integer("max_years", max_years, years, MOST_YEARS)
    first, horizon_ns = read_integer("seed", seed), read_duration("horizon", horizon)
    for_design, for_profile = split_overrides(settings)
    loaded = [Design.of(design, for_design).require_service() for design in as_list(designs)]
    under = [_load_profile(profile, for_profile) for profile in as_list(profiles)]
    _require_names("designs", [design.name for design in loaded])
    _require_names("profiles", [profile.name for profile in under])
    specs = [design.spec for design in loaded]
    points = tuple(
        _build_point(design, profile, specs, note) for profile in under for design in loaded
    )
    if asked is not None:
        # An incident begins at rest, as a year does; what months bring is another question. Nobody
        # knows when a user's script is at rest.
        known = not any(design.spec.scripts for design in loaded)
        by_year = horizon_ns == YEAR_NS and ways.engine == "fast"
        asked = replace(asked, incidents=known and by_year and not ways.only_years)
    life_runs = 1 if fresh_start or horizon_ns != YEAR_NS else SERVICE_LIFE_YEARS
    return Study(points, most, first, horizon_ns, ways.engine, asked, life_runs)


def build_varied_study(
    design: DesignLike,
    profile: ProfileLike,
    points: Iterable[tuple[str, Sequence[str]]],
    *,
    years: int,
    seed: int = 0,
    horizon: str = "1y",
    fresh_start: bool = False,
    settings: Sequence[str] = (),
    note: Note = lambda text: None,
) -> Study:
    """Build a study of one design, with a point for each pair of a name and overrides.

    The other arguments and the errors are those of `build_study`.
    """
    studies = [
        (
            name,
            build_study(
                design,
                profile,
                years=years,
                seed=seed,
                horizon=horizon,
                fresh_start=fresh_start,
                settings=[*settings, *changes],
                note=note,
            ),
        )
        for name, changes in points
    ]
    named = tuple(replace(study.points[0], design_name=name) for name, study in studies)
    return replace(studies[0][1], points=named)


def read_variations(vary: Varied, name: str = "vary") -> list[Variation]:
    """Parse the paths that the argument ``name`` varies, with their values."""
    if not vary:
        raise ArgumentError(name, "there is nothing to vary")
    if not isinstance(vary, Mapping):
        try:
            return [read_variation(text) for text in as_list(vary)]
        except ValueError as error:
            raise ArgumentError(name, str(error)) from None
    for path in vary:
        if "=" in path:
            raise ArgumentError(name, f"'{path[:60]}': a path has no '='; its values stand apart")
    return [
        Variation(path, tuple(format_yaml_value(value) for value in as_list(values)))
        for path, values in vary.items()
    ]


def _read_precision(error_share: float, metrics: Sequence[str], years: int) -> Precision:
    wanted = tuple(dict.fromkeys(as_list(metrics)))
    if not wanted or not {*wanted} <= {*STOPPABLE}:
        unknown = ", ".join(str(metric)[:60] for metric in wanted if metric not in STOPPABLE)
        raise ArgumentError("metrics", f"expected one of {', '.join(STOPPABLE)}; got '{unknown}'")
    try:
        return Precision(error_share, wanted, max(years, FIRST_LOOK))
    except ValueError as error:
        raise ArgumentError("precision", str(error)) from None


def _read_decision(metric: str, worth: float, years: int) -> Decision:
    if metric not in DECIDABLE:
        known = ", ".join(DECIDABLE)
        raise ArgumentError("decide", f"expected one of {known}; got '{str(metric)[:60]}'")
    try:
        return Decision(metric, worth, max(years, LEAST_YEARS))
    except ValueError as error:
        raise ArgumentError("worth", str(error)) from None


def _load_profile(source: ProfileLike, settings: Sequence[str]) -> Profile:
    try:
        return Profile.of(source, settings)
    except SpecError as error:
        raise with_profile_prefix(error) from None


def _require_names(kind: str, names: Sequence[str]) -> None:
    """Raise ArgumentError if there is no name, or a duplicate."""
    if not names:
        raise ArgumentError(kind, "there are none")
    for name in names:
        if names.count(name) > 1:
            told = f"two {kind} are called '{name}'; results could not distinguish them"
            raise ArgumentError("", told)


def _build_point(
    design: Design, profile: Profile, all_designs: Sequence[DesignSpec], note: Note
) -> StudyPoint:
    """Build a study point, and its world once, so that errors show before a thousand runs."""
    fitted = fit_profile(profile.spec, design.spec, all_designs)
    point = StudyPoint(design.name, design.spec, profile.name, fitted, design.written)
    try:
        world = build_world(design.spec, fitted, Kernel(), traced=False)
    except ValueError as error:
        for cause in sorted(fitted.faults):
            if _cannot_strike(point, cause):
                told = f"fault '{cause}': {error} (in the design {design.name})"
                place = with_profile_prefix(profile.error_at(("faults", cause, "on"), told))
                raise FaultRefused(place.file, place.line, place.column, place.message) from None
        raise ArgumentError("", f"{design.name} under {profile.name}: {error}") from None
    for text in design.spec.stated:
        note(text)
    operator, people = design.spec.operator, profile.spec.people
    if operator is not None and operator.promote_by_hand and people is None:
        note(
            f"{profile.name} has no people: nobody promotes a replica of "
            f"{', '.join(operator.promote_by_hand)} in {design.name}"
        )
    for cause, names in killed_for_good(design.spec, fitted, world.processes).items():
        called = people is not None and (operator is None or operator.on_call)
        ends = "its host boots" + " or users are down and somebody comes" * called
        killed = f"in {design.name}, {cause} kills {', '.join(names)}"
        note(f"{killed}, and no restart is set: each stays dead until {ends}")
    for system in never_killed(design.spec, fitted):
        note(
            f"{system.singular} never crashes in {design.name}: no fault of {profile.name} kills it"
        )
    return point


def _cannot_strike(point: StudyPoint, cause: str) -> bool:
    """Whether the design cannot be built under this fault alone, though it can without any."""
    alone = point.profile.model_copy(update={"faults": {cause: point.profile.faults[cause]}})
    without = point.profile.model_copy(update={"faults": {}})
    try:
        build_world(point.design, without, Kernel(), traced=False)
    except ValueError:
        return False
    try:
        build_world(point.design, alone, Kernel(), traced=False)
    except ValueError:
        return True
    return False
