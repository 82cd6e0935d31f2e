"""Describe the assumptions behind a result: the kind of sites and links, and the dominant rate.

A link between two cloud zones fails once in centuries, and an office line twice a year. The output
therefore says which kind was assumed, and how to change it.

A *profile* lists faults with their rates, and a fault's name in it is its *cause*. sengu ships one
profile for each kind of site.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from itertools import combinations
from typing import Final

from sengu.experiments.results.formatting import format_percent, format_seconds
from sengu.experiments.results.metrics import DOWNTIME
from sengu.experiments.simulation.world.faults import resolve_targets
from sengu.experiments.spec.profile import FaultSpec, ProfileSpec
from sengu.experiments.spec.provenance import (
    find_provenance,
    has_shipped_title,
    list_shipped_profiles,
    load_shipped_profile,
)
from sengu.experiments.spec.shipped import shipped
from sengu.experiments.spec.site_kinds import _NEAR_NS, KINDS, SiteKindGuess, Sites, infer_site_kind
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.assembly.systems import SYSTEMS
from sengu.sim.clock import NS_PER_S
from sengu.sim.distributions import Fixed
lazy from sengu.experiments.estimate.result import StudyResult
lazy from sengu.experiments.study.plan import StudyPoint

_SHORT_KINDS: Final = {
    "zones": "cloud zones",
    "rooms": "server rooms",
    "regions": "separate regions",
    "offices": "offices",
}


TARGET_LABELS: Final = {
    "hosts": "each host",
    "busy-hosts": "each host with a busy disk",
    "sites": "each site",
    "site-paths": "each link between two sites",
    "stores": "each data store server",
    # Where systems share a selector, the first is the most general: MySQL, not Galera.
    **{system.selector: f"each {system.singular}" for system in reversed(SYSTEMS)},
    **{system.host_selector: f"each host with {system.singular}" for system in reversed(SYSTEMS)},
    "consul-agents": "each Consul agent",
}
"""Descriptions of fault targets, by their selector in a profile."""

_SHORT_TARGETS: Final = {
    "site-paths": "each link",
    "stores": "each data server",
    "busy-hosts": "each busy host",
}

_DAY_S: Final = 86_400

_MISTAKES: Final = "mistakes"
"""The only shipped profile that includes operator mistakes."""


def describe_profile_guess(designs: Iterable[DesignSpec]) -> Iterator[str]:
    """Say which profile was guessed, and name the other likely one, unless a design states it."""
    design = max(designs, key=lambda design: len(design.sites))
    if design.network.sites is not None:
        return

    kind = infer_site_kind(design).kind
    if kind == "zones":
        latency_ns = design.network.between_sites or 0
        is_far = len(design.sites) > 1 and latency_ns > _NEAR_NS
        alternative = "regions" if is_far else "rooms"
    elif kind == "offices":
        alternative = "rooms"
    else:
        alternative = "zones"

    hint = f"For {_SHORT_KINDS[alternative]}: --profile {KINDS[alternative].profile}."
    yield f"Profile guessed for {_SHORT_KINDS[kind]}. {hint}"


def describe_profile_mismatch(design: DesignSpec, name: str, profile: ProfileSpec) -> Iterator[str]:
    """Yield a sentence if a chosen profile is for other sites than the design seems to have."""
    guess = infer_site_kind(design)
    profile_kind = profile_site_kind(name, profile)
    if profile_kind in (None, KINDS[guess.kind]):
        return
    if guess.is_stated or profile_kind == KINDS["zones"]:
        yield _describe_sites(guess, name, profile)


def describe_mistakes(profiles: Iterable[ProfileSpec], *, brief: bool = False) -> Iterator[str]:
    """Say that operator mistakes are excluded, unless a profile has the shipped ones."""
    causes = {*profile.faults for profile in profiles}
    shipped_in = {cause: list_shipped_profiles(cause) for cause in causes}
    includes_mistakes = any(_MISTAKES in names for names in shipped_in.values())
    if not causes or includes_mistakes:
        return

    has_custom_cause = not all(shipped_in.values())
    if has_custom_cause:
        yield "Operator mistakes are excluded, unless your profile lists them."
    elif brief:
        yield "Operator mistakes are excluded."
    else:
        yield f"Operator mistakes are excluded; --profile {_MISTAKES} estimates them separately."


def merge_faults(points: Sequence[StudyPoint]) -> ProfileSpec | None:
    """Return the profile of some points, with the faults that only some of their designs have.

    A fault whose rate differs between the points, as in a sweep, is left out.
    """
    if not points:
        return None

    faults: dict[str, FaultSpec] = {}
    varied = set()
    scale = points[0].profile.scale
    for point in points:
        for cause, fault in point.profile.faults.items():
            has_other_rate = cause in faults and fault.every != faults[cause].every
            has_other_scale = fault.every is not None and point.profile.scale != scale
            if has_other_rate or has_other_scale:
                varied.add(cause)
            faults[cause] = fault

    constant = {cause: fault for cause, fault in faults.items() if cause not in varied}
    return points[0].profile.model_copy(update={"faults": constant})


def describe_frequency(cause: str, profile: ProfileSpec) -> str:
    """Describe a cause's targets and MTBF for a table: ``each host, 180 days (guess)``."""
    if planned := profile.planned.get(cause):
        return f"planned, {format_seconds(planned.every / NS_PER_S)}"

    fault = profile.faults.get(cause)
    if fault is None:
        return ""

    if isinstance(fault.on, str):
        targets = _SHORT_TARGETS.get(fault.on, TARGET_LABELS[fault.on])
    elif len(fault.on) == 1:
        targets = fault.on[0]
    else:
        targets = f"each of {len(fault.on)} targets"
    targets = _add_share(targets, fault)
    if fault.together:
        targets += " at once"

    if fault.every is None:
        text = f"{format_percent(fault.at_boot or 0.0)} of boots"
    else:
        text = f"{targets}, {format_seconds(fault.every.mean_s / profile.scale)}"
    if find_provenance(cause, fault).is_guess:
        text += " (guess)"
    return text


def describe_rates(
    design: DesignSpec, name: str, profile: ProfileSpec, causes: Iterable[str], subject: str = ""
) -> Iterator[str]:
    """Describe the assumed sites and links, and the rate that dominates the result.

    ``name`` is the profile's name. ``causes`` are the causes of downtime, largest first.
    ``subject`` is the name of the design with these causes; it is needed only if other designs have
    a different main cause.
    """
    sites = _describe_sites(infer_site_kind(design), name, profile)
    links = _describe_links(design, profile)
    if sites and links:
        yield f"{sites} {links[0].upper()}{links[1:]}"
    elif sites:
        yield sites
    elif links:
        yield f"Under {name}: {links}"

    # The main cause is the largest one that has a rate.
    label = f"Main cause for {subject}" if subject else "Main cause"
    for cause in causes:
        description = _describe_main_cause(cause, name, profile)
        if description:
            yield f"{label}: {description}"
            return


def describe_study_rates(stored: StudyResult) -> list[str]:
    """Return the `describe_rates` sentences for each profile; none if the study cannot be read.

    With several designs, the sentences describe the sites of the design with the most sites, and
    the main cause of the design with the most downtime.
    """
    points = stored.points
    if not points:
        return []

    # Minutes of downtime a year, by profile, design and cause.
    downtime_by_profile: dict[str, dict[str, Counter[str]]] = {}
    for summary in stored.estimates.summaries:
        means = summary.by_origin(DOWNTIME)
        minutes = {cause: mean.estimate for cause, mean in means.items() if mean.estimate}
        downtime_by_design = downtime_by_profile.setdefault(summary.profile, {})
        downtime_by_design[summary.design] = Counter(minutes)

    sentences: list[str] = []
    for name, downtime_by_design in downtime_by_profile.items():
        profile_points = [point for point in points if point.profile_name == name]
        widest = max(profile_points, key=lambda point: len(point.design.sites))

        worst = max(downtime_by_design, key=lambda design: downtime_by_design[design].total())
        ranked_causes = [cause for cause, _ in downtime_by_design[worst].most_common()]

        main_causes: set[str] = set()
        for by_cause in downtime_by_design.values():
            main_causes.update(cause for cause, _ in by_cause.most_common(1))
        subject = worst if len(main_causes) > 1 else ""

        sentences += describe_rates(widest.design, name, widest.profile, ranked_causes, subject)
    return sentences


def profile_site_kind(name: str, profile: ProfileSpec) -> Sites | None:
    """Return the kind of sites that a profile is for, judging by its name, title or base."""
    by_profile = {sites.profile: sites for sites in KINDS.values()}
    if name in by_profile:
        return by_profile[name]

    # A changed or renamed copy keeps its title.
    for shipped_name, sites in by_profile.items():
        if has_shipped_title(profile, shipped_name):
            return sites

    return by_profile.get(profile.extends or "")


def describe_assumed_sites(design: DesignSpec, name: str, profile: ProfileSpec) -> str:
    """Describe the sites that a result assumes, without command-line hints."""
    profile_kind = profile_site_kind(name, profile)
    if profile_kind is None:
        return ""

    text = f"Its rates are for {profile_kind.words}."
    guess = infer_site_kind(design)
    design_kind = KINDS[guess.kind]
    if guess.is_stated and design_kind != profile_kind:
        text += f" The sites of this design are {design_kind.words}."
    return text


def _describe_sites(guess: SiteKindGuess, name: str, profile: ProfileSpec) -> str:
    """Describe the sites that a shipped profile assumes, and suggest any better-fitting profile."""
    profile_kind = profile_site_kind(name, profile)
    if profile_kind is None:
        return ""

    rates = f"The failure rates are for {profile_kind.words} ({name})"
    design_kind = KINDS[guess.kind]
    if design_kind == profile_kind:
        return f"{rates}."
    if guess.is_stated:
        actual = f"Your sites are {design_kind.words}"
        if guess.why:
            actual += f", because {guess.why}"
        return f"{rates}. {actual}: --profile {design_kind.profile}."
    if profile_kind == KINDS["zones"]:
        return f"{rates}, but {guess.why}. {design_kind.hint}"
    return f"{rates}."  # A user who chose a non-cloud profile did so on purpose.


def _count_cuts(fault: FaultSpec, design: DesignSpec) -> Counter[str]:
    """Count, for each link between sites, the independent targets of a fault that cut it."""
    targets = set(resolve_targets(fault, design))
    counts = Counter[str]()
    for ends in combinations(design.sites, 2):
        link = "-".join(ends)
        if fault.fault == "cut":
            matches = targets & {link}
        elif fault.fault == "partition":
            matches = targets & set(ends)
        else:
            continue

        if matches:
            counts[link] = 1 if fault.together else len(matches)
    return counts


def _describe_links(design: DesignSpec, profile: ProfileSpec) -> str:
    """Say, in lower case, how often a link between sites fails; "" if there is only one site."""
    links = [f"{first}-{second}" for first, second in combinations(design.sites, 2)]
    rates_per_s = dict.fromkeys(links, 0.0)
    causes = {link: set[str]() for link in links}
    for cause, fault in profile.list_faults(design.sites):
        if fault.every is None:
            continue
        for link, cuts in _count_cuts(fault, design).items():
            rates_per_s[link] += cuts / fault.every.mean_s
            causes[link].add(cause)
    if not links:
        return ""

    worst = max(links, key=lambda link: rates_per_s[link])
    if not rates_per_s[worst]:
        return "no link between sites ever fails."

    are_rates_equal = len(set(rates_per_s.values())) == 1
    subject = "each link between sites" if are_rates_equal else f"the link {worst}"
    frequency = format_frequency(1 / rates_per_s[worst])
    if len(causes[worst]) > 1:
        # Without this, the total would seem to contradict the rate of the main cause.
        frequency += f", from {len(causes[worst])} causes combined"
    return f"{subject} fails {frequency}."


def _describe_main_cause(cause: str, name: str, profile: ProfileSpec) -> str:
    """Describe a cause's rate, with a hint on overriding it; "" if the cause has no rate."""
    fault = profile.faults.get(cause)
    if fault is None or fault.every is None:
        return ""
    mtbf = format_seconds(fault.every.mean_s / profile.scale)
    rate = f"MTBF {mtbf} for {describe_targets(fault)}"
    if find_provenance(cause, fault).is_guess:
        rate += ", a guess"
    return "\n".join([f"{cause} ({rate}).", *suggest_own_rate(cause, name, profile)])


def suggest_own_rate(cause: str, name: str, profile: ProfileSpec) -> Iterator[str]:
    """Yield the override of a cause's rate, unless the user has chosen it or has a profile file."""
    fault = profile.faults.get(cause)
    if fault is None or fault.every is None or name not in shipped("profile"):
        return

    original = load_shipped_profile(name).faults.get(cause)
    if original and original.every == fault.every and profile.scale == 1:
        example = _choose_example_mtbf(fault.every.mean_s)
        yield f"To use your own rate: --set profile.{mtbf_path(cause, fault)}={example}"


def _choose_example_mtbf(current_s: float) -> str:
    """Return a round MTBF for the hint: less than half the current one, but at least an hour."""
    if current_s > 730 * _DAY_S:
        return "1y"
    if current_s > 60 * _DAY_S:
        return "30d"
    if current_s > 2 * _DAY_S:
        return "1d"
    return "1h"


def mtbf_path(cause: str, fault: FaultSpec) -> str:
    """Return the ``--set`` path of a fault's MTBF. A fixed period must stay fixed."""
    if isinstance(fault.every, Fixed):
        return f"faults.{cause}.every"
    return f"faults.{cause}.mtbf"


def describe_targets(fault: FaultSpec) -> str:
    """Describe what a fault affects: ``each host``, or a list of names."""
    targets = TARGET_LABELS[fault.on] if isinstance(fault.on, str) else ", ".join(fault.on)
    return _add_share(targets, fault)


def _add_share(targets: str, fault: FaultSpec) -> str:
    """Say which part of a site fails, unless all of it does: ``24 % of each site``."""
    if fault.share is None or fault.share == 1:
        return targets
    return f"{format_percent(fault.share)} of {targets}"


def format_frequency(mean_s: float) -> str:
    """Format a mean time between events: ``once in 4 years``, ``once a year``."""
    number, _, unit = format_seconds(mean_s).partition(" ")
    return f"once a {unit}" if number == "1" else f"once in {number} {unit}"
