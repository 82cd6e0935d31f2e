"""Turn the arguments of `inject` into the configurations of its trials."""

from collections.abc import Sequence
from dataclasses import replace

from sengu.experiments.api.arguments import (
    ArgumentError,
    as_list,
    read_duration,
    read_integer,
)
from sengu.experiments.api.design_types import DesignLike, ProfileLike
from sengu.experiments.api.designs import Design, Profile
from sengu.experiments.commands.base.variations import ONE_DURATION_HINT
from sengu.experiments.simulation.trials.trial import (
    TrialConfig,
    parse_script,
    settle_time_ns,
)
from sengu.experiments.spec.catalogue import split_overrides
from sengu.experiments.text.parameter_names import FAULT_LASTS
from sengu.sim.clock import NS_PER_S, format_duration

MAX_TRIALS = 1_000_000

AFTER_NS = 300 * NS_PER_S
"""The default time for which a trial continues after its last fault."""


def plan_trials(
    source: DesignLike,
    faults: str | Sequence[str],
    *,
    trials: int = 1,
    until: str | None = None,
    seed: int = 0,
    settings: Sequence[str] = (),
    profile: ProfileLike | None = None,
) -> tuple[Design, list[TrialConfig]]:
    """Return the design and its planned trials. Arguments and errors are those of `inject`."""
    if any(str(setting).startswith(f"{FAULT_LASTS}=") for setting in as_list(settings)):
        raise ArgumentError("settings", f"{FAULT_LASTS} is only for --vary; {ONE_DURATION_HINT}")

    for_design, for_profile = split_overrides(settings)
    if for_profile and profile is None:
        raise ArgumentError("profile", "required to override a profile setting")
    design = Design.of(source, for_design).require_service()
    operators = None if profile is None else Profile.of(profile, for_profile).spec.people

    try:
        script = parse_script(design.spec, tuple(str(fault) for fault in as_list(faults)))
    except ValueError as error:
        raise ArgumentError("", str(error)) from None
    if not script:
        raise ArgumentError("faults", "at least one is required")

    settled_ns = max(
        fault.at_ns + (fault.lasts_ns or 0) + settle_time_ns(design.spec, fault) for fault in script
    )
    until_ns = settled_ns + AFTER_NS
    if until is not None:
        until_ns = read_duration("until", until)
        last_ns = max(fault.at_ns for fault in script)
        if until_ns <= last_ns:
            raise ArgumentError("until", f"must be after the fault at {format_duration(last_ns)}")

    count = read_integer("trials", trials, 1, MAX_TRIALS)
    base_seed = read_integer("seed", seed)
    config = TrialConfig(design.spec, script, until_ns, base_seed, people=operators)
    return design, [replace(config, replication=replication) for replication in range(count)]
