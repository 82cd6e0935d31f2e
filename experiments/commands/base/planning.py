"""Build a study from the caller's arguments, and validate it before anything runs.

The commands and the Python functions share this module, so they raise the same errors: SpecError
for a file or an override, ArgumentError for an argument.
"""

from collections.abc import Callable, Iterable, Sequence
from contextvars import ContextVar
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Final, Literal, NamedTuple

from sengu.experiments.api.argument_types import Share
from sengu.experiments.api.arguments import (
    ArgumentError,
    as_list,
    make_conflict_error,
    read_duration,
    read_integer,
    read_long_split_brain,
)
from sengu.experiments.api.design_types import DesignLike, ProfileLike
from sengu.experiments.api.designs import Design, Profile, list_arguments
from sengu.experiments.estimate.analysis.sweep.grid import GridPoint
from sengu.experiments.estimate.annual_goal import MODELLED_GOALS
from sengu.experiments.estimate.frequent_faults import describe_frequent_faults
from sengu.experiments.estimate.profile_targets import fit_profile
from sengu.experiments.estimate.size_limit import refuse_large_design
from sengu.experiments.phrases import join_words
from sengu.experiments.results.metrics import to_word
from sengu.experiments.results.statistics.stopping import FIRST_CHECK_SIZE
from sengu.experiments.simulation.recording.driven_world import SERVICE_LIFE_YEARS
from sengu.experiments.simulation.trials.trial import list_targets
from sengu.experiments.simulation.world.building import build_world
from sengu.experiments.simulation.world.faults import (
    find_unkilled_stores,
    unsupervised_kill_targets,
)
from sengu.experiments.simulation.world.unmodelled import describe_unmodelled_faults
from sengu.experiments.spec.catalogue import restore_profile_prefix, split_overrides
from sengu.experiments.spec.errors import SpecError
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.study.decision import DECIDABLE, DEFAULT_MARGIN, MIN_YEARS, Decision, Goal
from sengu.experiments.study.plan import DEFAULT_YEARS, Study, StudyPoint
from sengu.experiments.study.precision import PRECISION_ESTIMATORS, Precision
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import YEAR_NS
from sengu.sim.engine import Engine, Kernel

if TYPE_CHECKING:
    from sengu.experiments.study.execution import OnError

MAX_YEARS: Final = 10_000_000
MAX_YEARS_FOR_PRECISION: Final = 100_000
"""The default limit on the years of a study with a precision target."""

MAX_YEARS_TO_DECIDE: Final = 10_000
"""The default limit on the years of a study with ``decide``."""

NO_RESTART: Final = "no restart is set"
"""Part of the note on a program that a profile kills, and that has no supervisor."""

Note = Callable[[str], object]
"""Called with each warning about input that is valid but probably unintended."""


class AdvancedOptions(NamedTuple):
    """Advanced options of a study, hidden from ``--help``.

    Attributes:
        engine: "naive" and "audit" give the same results slowly, to check sengu itself.
        on_error: whether a failed run is recorded or aborts the study.
        chunk_runs: the runs per unit of work; by default about a second of CPU time.
    """

    engine: Engine = "fast"
    on_error: OnError = "record"
    chunk_runs: int | None = None


_DEFAULT_OPTIONS: Final = AdvancedOptions()
ADVANCED_OPTIONS: Final = ContextVar("ways", default=_DEFAULT_OPTIONS)
"""The hidden options of the command line, which the public functions must not have as arguments."""


class FaultRefused(SpecError, ValueError):
    """Raised if the target of a fault in a profile is missing or does not support that fault."""


@dataclass(frozen=True)
class StudyRequest:
    """The request for a study. The fields are the arguments of :func:`sengu.run`.

    ``method`` is "annual" for the annual model, or "years" for whole years.
    """

    years: int | None = None
    seed: int = 0
    horizon: str | None = None
    settings: Sequence[str] = ()
    fresh_start: bool = False
    long_split_brain: str = "60s"
    precision: Share | None = None
    metrics: Sequence[str] = ("downtime",)
    decide: str | None = None
    worth: Share = DEFAULT_MARGIN
    max_years: int | None = None
    method: Literal["years", "annual"] = "years"

    def choose_method(self) -> StudyRequest:
        """Select the model if a public function got no option of whole years."""
        options = ADVANCED_OPTIONS.get()
        has_default_length = self.years is None and self.horizon is None
        is_modelled = {*map(to_word, as_list(self.metrics))} <= MODELLED_GOALS
        needs_years = self.fresh_start or (self.precision is not None and not is_modelled)
        is_annual = has_default_length and not needs_years and options.engine == "fast"
        return replace(self, method="annual" if is_annual else "years")

    @property
    def long_split_brain_s(self) -> float:
        """The threshold of the split-brain risk; raises ArgumentError if it is invalid."""
        return read_long_split_brain(self.long_split_brain)


def build_study(
    designs: DesignLike | Sequence[DesignLike],
    profiles: ProfileLike | Sequence[ProfileLike],
    request: StudyRequest,
    note: Note = lambda text: None,
) -> Study:
    """Build the study of every design under every profile; ``note`` is called with warnings.

    Raises SpecError for a missing or invalid design or profile, and ArgumentError for other input.
    """
    years, max_years, decide = request.years, request.max_years, request.decide
    if years is None:
        years = DEFAULT_YEARS if decide is None else MIN_YEARS
    if max_years is None:
        max_years = MAX_YEARS_FOR_PRECISION if decide is None else MAX_YEARS_TO_DECIDE
    replications, options = read_integer("years", years, 1, MAX_YEARS), ADVANCED_OPTIONS.get()
    goal: Goal | None = None
    if request.precision is not None:
        goal = _read_precision(request.precision, request.metrics, years)
    if decide is not None:
        if goal is not None:
            raise make_conflict_error("precision", "decide")
        goal = _read_decision(to_word(decide), request.worth, years, len(as_list(designs)))
    if goal is not None:
        replications = read_integer("max_years", max_years, years, MAX_YEARS)
    seed = read_integer("seed", request.seed)
    horizon_ns = YEAR_NS if request.horizon is None else read_duration("horizon", request.horizon)
    for_design, for_profile = split_overrides(request.settings)
    loaded = [Design.of(design, for_design) for design in as_list(designs)]
    for design in loaded:
        if request.method == "annual":
            refuse_large_design(design.name, design.spec, has_years=True)
        design.require_service()
    loaded_profiles = [_load_profile(profile, for_profile) for profile in as_list(profiles)]
    _require_unique_names("designs", [design.name for design in loaded])
    _require_unique_names("profiles", [profile.name for profile in loaded_profiles])
    specs = [design.spec for design in loaded]
    unsupervised: dict[str, list[str]] = {}
    points = tuple(
        _build_point(design, profile, specs, note, unsupervised)
        for profile in loaded_profiles
        for design in loaded
    )
    for text, names in unsupervised.items():
        note(f"in {join_words([*dict.fromkeys(names)])}, {text}")
    _note_unmodelled_faults(points, note)
    life_runs = 1 if request.fresh_start or horizon_ns != YEAR_NS else SERVICE_LIFE_YEARS
    return Study(
        points, replications, seed, horizon_ns, options.engine, goal, life_runs, request.method
    )


def build_varied_study(
    design: DesignLike,
    profile: ProfileLike,
    points: Iterable[tuple[str, Sequence[str]]],
    request: StudyRequest,
    note: Note = lambda text: None,
) -> Study:
    """Like `build_study` for one design, with a point for each ``(name, overrides)`` pair."""
    named = []
    for name, changes in points:
        changed = replace(request, settings=[*request.settings, *changes])
        study = build_study(design, profile, changed, note)
        named.append(replace(study.points[0], design_name=name))
    return replace(study, points=tuple(named))


def build_swept_study(
    design: DesignLike,
    profile: ProfileLike,
    grid: Sequence[GridPoint],
    request: StudyRequest,
    note: Note,
) -> Study:
    """Like `build_varied_study` for a sweep, whose points record their values."""
    changes = [(point.name, point.settings) for point in grid]
    study = build_varied_study(design, profile, changes, request, note)
    pairs = zip(study.points, grid, strict=True)
    points = tuple(replace(point, values=swept.values) for point, swept in pairs)
    return replace(study, points=points)


def _read_precision(error_share: float, metrics: Sequence[str], years: int) -> Precision:
    wanted = tuple(dict.fromkeys(map(to_word, as_list(metrics))))
    if not wanted or not {*wanted} <= {*PRECISION_ESTIMATORS}:
        unknown = ", ".join(
            str(metric)[:60] for metric in wanted if metric not in PRECISION_ESTIMATORS
        )
        raise ArgumentError(
            "metrics", f"expected one of {', '.join(PRECISION_ESTIMATORS)}; got '{unknown}'"
        )
    try:
        return Precision(error_share, wanted, max(years, FIRST_CHECK_SIZE))
    except ValueError as error:
        raise ArgumentError("precision", str(error)) from None


def _read_decision(metric: str, worth: float, years: int, designs: int) -> Decision:
    if metric not in DECIDABLE:
        choices = ", ".join(DECIDABLE)
        raise ArgumentError("decide", f"expected one of {choices}; got '{str(metric)[:60]}'")
    try:
        decision = Decision(metric, worth, max(years, MIN_YEARS))
    except ValueError as error:
        raise ArgumentError("worth", str(error)) from None
    if designs < 2:
        raise ArgumentError("decide", "needs at least two designs to compare")
    return decision


def _load_profile(source: ProfileLike, settings: Sequence[str]) -> Profile:
    try:
        return Profile.of(source, settings)
    except SpecError as error:
        raise restore_profile_prefix(error) from None


def _require_unique_names(kind: str, names: Sequence[str]) -> None:
    """Raise ArgumentError if ``names`` is empty or contains a duplicate."""
    if not names:
        raise ArgumentError(kind, "at least one is required")
    for name in names:
        if names.count(name) > 1:
            message = f"two {kind} are called '{name}'; rename one of them"
            raise ArgumentError("", message)


def _build_point(
    design: Design,
    profile: Profile,
    all_designs: Sequence[DesignSpec],
    note: Note,
    unsupervised: dict[str, list[str]],
) -> StudyPoint:
    """Build a study point, and build its world once so that errors surface early.

    ``unsupervised`` collects the designs of each note on a program that stays dead.
    """
    fitted = fit_profile(profile.spec, design.spec, all_designs)
    arguments = list_arguments(design, profile)
    point = StudyPoint(design.name, design.spec, profile.name, fitted, design.written, arguments)
    try:
        world = build_world(design.spec, fitted, Kernel(), traced=False)
    except ValueError as error:
        for cause in sorted(fitted.faults):
            if _is_inapplicable(point, cause):
                message = f"fault '{cause}': {error} (in the design {design.name})"
                place = restore_profile_prefix(profile.error_at(("faults", cause, "on"), message))
                raise FaultRefused(place.file, place.line, place.column, place.message) from None
        raise ArgumentError("", f"{design.name} under {profile.name}: {error}") from None
    for text in (*describe_frequent_faults(point), *design.spec.fixed_failover_notes):
        note(text)
    operator, on_call = design.spec.operator, profile.spec.people
    if operator is not None and operator.promote_by_hand and on_call is None:
        note(
            f"{profile.name} has no people block, so no operator promotes a replica of "
            f"{', '.join(operator.promote_by_hand)} in {design.name}"
        )
    for cause, names in unsupervised_kill_targets(design.spec, fitted, world.processes).items():
        is_on_call = on_call is not None and (operator is None or operator.on_call)
        recovery = "its host boots" + (" or an outage pages an operator" if is_on_call else "")
        killed = f"{cause} kills {', '.join(names)}"
        text = f"{killed}, and {NO_RESTART}: each stays dead until {recovery}"
        unsupervised.setdefault(text, []).append(design.name)
    for system in find_unkilled_stores(design.spec, fitted):
        note(
            f"{system.singular} never crashes in {design.name}: no fault of {profile.name} kills it"
        )
    return point


def _note_unmodelled_faults(points: Sequence[StudyPoint], note: Note) -> None:
    """Report each omission once, with all the designs that it concerns."""
    designs: dict[str, list[str]] = {}
    for point in points:
        if text := _list_unmodelled(point.design, point.profile):
            designs.setdefault(text, []).append(point.design_name)
    for text, names in designs.items():
        note(_format_unmodelled(names, text))


def describe_unmodelled(name: str, design: DesignSpec, profile: ProfileSpec) -> str:
    """Return the note of `build_study` on the effects that one design's models omit, if any."""
    text = _list_unmodelled(design, profile)
    return _format_unmodelled([name], text) if text else ""


def _list_unmodelled(design: DesignSpec, profile: ProfileSpec) -> str:
    return describe_unmodelled_faults(profile, (design, list_targets(design)))


def _format_unmodelled(names: Sequence[str], text: str) -> str:
    return f"in {join_words([*dict.fromkeys(names)])}, {text} (not modelled)"


def _is_inapplicable(point: StudyPoint, cause: str) -> bool:
    """Return whether this fault alone prevents the design's world from being built."""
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
