"""The current value of each swept parameter: the one that the design or the profile already has."""

from collections.abc import Sequence
from math import isclose
from typing import Final

from sengu.experiments.api.designs import Design, Profile
from sengu.experiments.results.formatting import format_seconds
from sengu.experiments.spec.catalogue import split_overrides
from sengu.experiments.spec.errors import SpecError
from sengu.models.base.spec.blocks import iter_blocks
from sengu.sim.clock import parse_duration, to_seconds
from sengu.sim.distributions import Exponential, Weibull
from sengu.sim.distributions.text import describe_shape
lazy from sengu.experiments.estimate.analysis.sweep.grid import Variation
lazy from sengu.experiments.spec.profile import ProfileSpec
lazy from sengu.models.assembly.design.design import DesignSpec
lazy from sengu.sim.distributions import Distribution

type _Inputs = tuple[DesignSpec, ProfileSpec]

EFFECTIVE_VALUES: Final = {
    "allow_stale": "allows_stale",
    "group_replication_consistency": "consistency",
    "group_replication_exit_state_action": "exit_state_action",
    "max_stale": "max_stale_ns",
    "raft_multiplier": "multiplier",
    "repl_diskless_sync": "diskless",
    "rpl_semi_sync_master_wait_point": "semi_sync",
    "save": "save_rules",
    "slave_net_timeout": "net_timeout_ns",
    "suspicion_mult": "suspicion_multiplier",
    "sync_binlog": "commits_per_sync",
}
"""The options whose default depends on the version, each with the property that has its value."""


def find_current(
    design: Design, profile: Profile, variations: Sequence[Variation], settings: Sequence[str]
) -> dict[str, str]:
    """Return, by path, the first value or its name that changes neither design nor profile.

    If there is none, the default of the program's version counts, or an MTBF that is the profile's
    as printed: ``10y`` for 3650 days.
    """

    def load(*changes: str) -> _Inputs | None:
        for_design, for_profile = split_overrides([*settings, *changes])
        try:
            rates = _drop_evidence(Profile.of(profile, for_profile).spec)
            return Design.of(design, for_design).spec, rates
        except SpecError:
            return None  # The value is valid only together with another varied value.

    unchanged = load()
    if unchanged is None:
        return {}

    current = {}
    for variation in variations:
        loaded = {value: load(f"{variation.path}={value}") for value in variation.values}
        equal = [value for value, inputs in loaded.items() if inputs == unchanged]
        rounded = [
            value for value, inputs in loaded.items() if inputs and _is_rounded(inputs, unchanged)
        ]
        defaults = [
            value for value, inputs in loaded.items() if inputs and _is_default(inputs, unchanged)
        ]
        if matches := equal or rounded or (defaults if len(defaults) == 1 else []):
            current[variation.path] = variation.name_value(matches[0])
    return current


def _is_default(changed: _Inputs, unchanged: _Inputs) -> bool:
    """Return whether an override only states the value that the program's version has anyway."""
    old_blocks, new_blocks = (dict(iter_blocks(design)) for design, _ in (unchanged, changed))
    if old_blocks.keys() != new_blocks.keys():
        return False

    pairs = [(block, new_blocks[path]) for path, block in old_blocks.items()]
    stated = {
        name
        for old, new in pairs
        for name, value in old
        if value is None and getattr(new, name) is not None
    }
    if not stated or not stated <= EFFECTIVE_VALUES.keys():
        return False

    properties = [EFFECTIVE_VALUES[name] for name in stated]
    return all(
        getattr(old, name, None) == getattr(new, name, None)
        for old, new in pairs
        for name in properties
    )


def _drop_evidence(profile: ProfileSpec) -> ProfileSpec:
    """Return a profile without its sources and the ranges of its rates, which ``--set`` drops."""
    unsourced = {"source": ""}
    faults = {}
    for cause, fault in profile.faults.items():
        every = fault.every
        if isinstance(every, Exponential) or (isinstance(every, Weibull) and every.shape == 1):
            every = Exponential(every.mean_s)
        faults[cause] = fault.model_copy(update={**unsourced, "every": every})

    planned = {name: work.model_copy(update=unsourced) for name, work in profile.planned.items()}
    people = profile.people and profile.people.model_copy(update=unsourced)
    return profile.model_copy(update={"faults": faults, "planned": planned, "people": people})


def _is_rounded(changed: _Inputs, unchanged: _Inputs) -> bool:
    """Return whether the only changes are MTBFs that were rounded to their printed values."""
    design, profile = unchanged
    _, changed_profile = changed

    faults = dict(profile.faults)
    for cause, fault in profile.faults.items():
        new = changed_profile.faults.get(cause)
        if new and new.every and fault.every and _is_printed_as(fault.every, new.every):
            faults[cause] = fault.model_copy(update={"every": new.every})
    return changed == (design, profile.model_copy(update={"faults": faults}))


def _is_printed_as(old: Distribution, new: Distribution) -> bool:
    """Return whether ``new`` has the shape of ``old``, and its exact or its printed mean."""
    printed_s = to_seconds(parse_duration(format_seconds(old.mean_s).replace(",", "")))
    has_mean = isclose(new.mean_s, printed_s) or isclose(new.mean_s, old.mean_s)
    return has_mean and describe_shape(new) == describe_shape(old)
