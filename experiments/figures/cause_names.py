"""The causes of a harm in words, for an audience that does not know the profile's keys."""

from collections.abc import Collection, Mapping, Sequence
from typing import Final, NamedTuple

from sengu.experiments.phrases import join_words
from sengu.experiments.results import wording
from sengu.experiments.scorecard.fault_names import name_target
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.spec.provenance import find_provenance
lazy from sengu.experiments.estimate.analysis.fault_costs import FaultCost

_EVENTS: Final = {
    "kill": "crashes of",
    "restart": "restarts of",
    "down": "outages of",
    "hang": "hangs of",
    "slow": "slowdowns of",
    "disk-stall": "disk stalls on",
    "isolate": "isolation of",
    "cut": "cuts of",
    "loss": "packet loss on",
    "delay": "packet delays on",
    "starve": "I/O starvation of",
    "detour": "detours of",
    "resolv-conf": "a broken resolv.conf on",
    "latent": "hidden defects of",
    "logins": "refused logins on",
    "shutdown": "shutdowns of",
    "reboot": "reboots of",
    "drain": "drains of",
    "evict": "evictions of",
    "switchover": "switchovers of",
    "partition": "partitions of",
    "stop-replication": "stopped replication on",
}
"""The words before the target, for each kind of fault of a profile."""


class CauseName(NamedTuple):
    """A cause in words, its key in the profile, and whether its rate is only a guess."""

    words: str
    key: str
    is_guess: bool = False


PartNames = Mapping[str, CauseName]
"""The names of the faults, by their keys in the profile."""


def name_causes(profiles: Sequence[ProfileSpec]) -> dict[str, CauseName]:
    """Name the faults of some profiles, except one that is something else in each."""
    variants: dict[str, list[CauseName]] = {}
    for profile in profiles:
        for cause, fault in profile.faults.items():
            words = f"{_EVENTS[fault.fault]} {name_target(fault)}"
            name = CauseName(words, key=cause, is_guess=find_provenance(cause, fault).is_guess)
            variants.setdefault(cause, []).append(name)

    return {
        cause: max(names)  # A guess in any profile is marked.
        for cause, names in variants.items()
        if len({name.words for name in names}) == 1
    }


def name_faults(
    profiles: Sequence[ProfileSpec], costs: Sequence[FaultCost], sites: Collection[str]
) -> dict[str, CauseName]:
    """Name each cause with its target: ``outages of db2``."""
    causes = name_causes(profiles)
    faults = {cause: fault for profile in profiles for cause, fault in profile.faults.items()}

    names = {}
    for cost in costs:
        if cost.cause in causes and cost.target:
            fault = faults[cost.cause].select_part(cost.target, sites)
            words = f"{_EVENTS[fault.fault]} {cost.target}"
            names[cost.name] = causes[cost.cause]._replace(words=words)
    return names


def _name_briefly(key: str) -> str:
    """Return the name of a stage, or that of a cause in the tables."""
    return wording.STAGES.get(key) or wording.cause_label(key)


def label_part(key: str, names: PartNames) -> str:
    """Return the label of a stage or a cause: ``hangs of a host (pause, guessed rate)``."""
    if key not in names:
        return _name_briefly(key)
    remark = ", guessed rate" if names[key].is_guess else ""
    return f"{names[key].words} ({names[key].key}{remark})"


def list_part_names(keys: Sequence[str], names: PartNames) -> list[str]:
    """Return ever shorter names of some parts, for a title."""
    brief = join_words([_name_briefly(key) for key in keys])
    if not all(key in names for key in keys):
        return [brief]

    # Several faults can have the same words; then only the key identifies one.
    all_words = [name.words for name in names.values()]
    words = [names[key].words for key in keys]
    if all(all_words.count(each) == 1 for each in words):
        return [join_words(words), brief]
    return [join_words([f"{names[key].words} ({names[key].key})" for key in keys]), brief]
