"""The differences between the baseline of a saved study and a reviewed design."""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from typing import Any, Final

from sengu.experiments.api.designs import Design, Profile, format_yaml_value
from sengu.experiments.commands.base.current_values import find_current
from sengu.experiments.estimate.analysis.sweep.grid import Variation, name_parameters
from sengu.experiments.estimate.profile_targets import fit_profile
from sengu.experiments.estimate.result import StudyResult
from sengu.experiments.simulation.world.faults import resolve_targets
from sengu.experiments.spec.catalogue import PROFILE_PREFIX, read_path, split_overrides
from sengu.experiments.spec.errors import SpecError
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.spec.resolved import resolved_tree
from sengu.experiments.study.plan import StudyPoint
from sengu.experiments.study.serialization import iter_differences
from sengu.experiments.study.spec_json import drop_descriptions
from sengu.models.assembly.design.design import DesignSpec

_IGNORED: Final = ("title", "description", "provenance", "constraints")
"""The keys that change neither a study's figures nor its advice; ``keep`` is compared apart."""


def list_baseline_differences(
    result: StudyResult, design: Design, profiles: Sequence[Profile]
) -> list[str]:
    """Return what has changed since a study, such as ``hosts.c.site: was west, now east``.

    The baseline is the first design of a comparison, or a sweep's design without the swept values.
    Its profile is compared only with one of the same name, since another may be intended.
    """
    if not result.points:
        return ["this version of sengu cannot read its designs"]

    first = result.points[0]
    if result.context.paths:
        return _compare_sweep(result, design, find_profile(first, profiles))
    if first.values:
        # Without the swept paths, only a difference that every point has is known to be an edit.
        own, *others = (_compare_point(each, result, design, profiles) for each in result.points)
        return [text for text in own if all(text in other for other in others)]

    baselines = [point for point in result.points if point.design_name == first.design_name]
    differences = [*_compare_point(point, result, design, profiles) for point in baselines]
    return list(dict.fromkeys(differences))


def find_profile(point: StudyPoint, profiles: Sequence[Profile]) -> Profile | None:
    """Return the reviewed profile that has the name of a point's."""
    return next((profile for profile in profiles if profile.name == point.profile_name), None)


def read_swept(result: StudyResult, design: Design, profile: Profile | None) -> list[Variation]:
    """Return the variations that repeat a sweep. Their ``names`` are the stored values.

    A study stores only the name of a named value, so that value is read from its point.
    """
    paths = result.context.paths
    variations = []
    for path, key in zip(paths, name_parameters(paths), strict=True):
        points = {point.values[key]: point for point in result.points}

        values = []
        for text, point in points.items():
            value = text
            if not is_applicable([f"{path}={text}"], design, profile):
                value = _read_value(path, point.design, point.profile) or text
            values.append(value)
        variations.append(Variation(path, tuple(values), names=tuple(points)))
    return variations


def is_applicable(settings: Sequence[str], design: Design, profile: Profile | None) -> bool:
    """Return whether some overrides are valid for a design, and for any profile."""
    try:
        _apply(settings, design, profile)
    except SpecError:
        return False
    return True


def _apply(
    settings: Sequence[str], design: Design, profile: Profile | None
) -> tuple[Design, list[Profile]]:
    for_design, for_profile = split_overrides(settings)
    return design.apply_change(for_design), [Profile.of(profile, for_profile)] if profile else []


def _compare_sweep(result: StudyResult, design: Design, profile: Profile | None) -> list[str]:
    """Compare a sweep's first point with the reviewed inputs under the same values."""
    first = result.points[0]
    variations = read_swept(result, design, profile)
    settings = [f"{variation.path}={variation.values[0]}" for variation in variations]
    if not is_applicable(settings, design, profile):
        return _compare_point(first, result, design, [profile] if profile else [])

    differences = _compare_point(first, result, *_apply(settings, design, profile))
    differences += _compare_current(result, variations, design, profile)
    for path in result.context.paths:
        is_kept = _is_kept(design.spec, path)
        if is_kept != _is_kept(first.design, path):
            differences.append(f"constraints.keep: {'now' if is_kept else 'no longer'} has {path}")
    return differences


def _compare_current(
    result: StudyResult, variations: Sequence[Variation], design: Design, profile: Profile | None
) -> Iterator[str]:
    """Yield the swept settings whose current value is no longer that of the study."""
    context = result.context
    rates = profile or Profile.of("no-faults")
    current = find_current(design, rates, variations, settings=())

    for path, key in zip(context.paths, name_parameters(context.paths), strict=True):
        before = context.current.get(key)
        is_recorded = before is not None or context.fatal_today is not None
        is_comparable = profile is not None or not path.startswith(PROFILE_PREFIX)
        if is_recorded and is_comparable and before != current.get(path):
            now = current.get(path) or _read_value(path, design.spec, rates.spec) or "unset"
            yield f"{path}: was {before or 'none of the swept values'}, now {now}"


def _is_kept(design: DesignSpec, path: str) -> bool:
    return design.constraints is not None and design.constraints.keeps(design, path.split("."))


def _compare_point(
    point: StudyPoint, result: StudyResult, design: Design, profiles: Sequence[Profile]
) -> list[str]:
    differences = list(iter_differences(_read_design(point.design), _read_design(design.spec)))

    if profile := find_profile(point, profiles):
        fitted = fit_profile(profile.spec, point.design, [each.design for each in result.points])
        old, new = (_read_profile(rates, point.design) for rates in (point.profile, fitted))
        differences += iter_differences(old, new, "profile")
    return differences


def _read_design(design: DesignSpec) -> dict[str, Any]:
    """Return the values of a design on which a study's answer depends."""
    values = {key: value for key, value in resolved_tree(design).items() if key not in _IGNORED}

    # Mappings are equal whatever the order of their keys.
    for service, hosts in design.line_order.items():
        values[f"the order of {service}"] = ", ".join(hosts)
    return values


def _read_profile(profile: ProfileSpec, design: DesignSpec) -> Any:
    """Return the values of a profile that affect a design."""
    faults = {name: each for name, each in profile.faults.items() if resolve_targets(each, design)}
    return drop_descriptions(resolved_tree(profile.model_copy(update={"faults": faults})))


def _read_value(path: str, design: DesignSpec, profile: ProfileSpec) -> str:
    """Return the value at a path, as ``--set`` takes it; empty if there is none."""
    value = {**resolved_tree(design), "profile": resolved_tree(profile)}
    with suppress(KeyError, TypeError):
        for key in read_path(f"{path}=").split("."):
            value = value[key]
        return format_yaml_value(value)
    return ""
