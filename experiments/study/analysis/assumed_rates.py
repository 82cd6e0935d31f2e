"""Describe the assumptions behind a result: the kind of sites and links, and the dominant rate.

A link between two cloud zones fails once in centuries, and an office line twice a year. The output
therefore says which kind was assumed, and how to change it.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import combinations
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.results.formatting import format_percent, format_seconds
from sengu.experiments.results.metrics import DOWNTIME
from sengu.experiments.simulation.world.faults import resolve_targets
from sengu.experiments.spec.provenance import (
    find_provenance,
    has_shipped_title,
    list_shipped_profiles,
    load_shipped_profile,
)
from sengu.experiments.spec.shipped import shipped
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.spec.assumed import NETWORK
from sengu.sim.clock import NS_PER_S, parse_duration
from sengu.sim.distributions import Fixed

if TYPE_CHECKING:
    from sengu.experiments.spec.profile import FaultSpec, ProfileSpec
    from sengu.experiments.study.plan import StudyPoint
    from sengu.experiments.study.result import StudyResult
    from sengu.models.assembly.design.design import DesignSpec


class Sites(NamedTuple):
    """A kind of site, with its description and the matching shipped profile."""

    words: str
    profile: str

    @property
    def hint(self) -> str:
        """A sentence that suggests the profile."""
        return f"For {self.words}: --profile {self.profile}."


KINDS: Final[Mapping[str, Sites]] = {
    "zones": Sites("zones of one cloud region", "evidence-2026"),
    "rooms": Sites("on-premises server rooms", "own-rooms"),
    "regions": Sites("regions connected by a WAN", "two-regions"),
    "offices": Sites("offices with an ordinary internet connection", "office-line"),
}
"""The kinds of site, by the value of a design's ``network.sites``."""

_SHORT_KINDS: Final = {
    "zones": "cloud zones",
    "rooms": "server rooms",
    "regions": "separate regions",
    "offices": "offices",
}

_KIND_BY_WORD: Final = {
    **dict.fromkeys(("room", "rooms", "serverroom"), "rooms"),
    **dict.fromkeys(("office", "offices", "branch"), "offices"),
}
"""The kind of site that a word in its name suggests."""

_ZONE: Final = re.compile(
    r"(?:.*[-_])?(?:az|zone)(?:[-_]?\d+|[-_]?[a-f])?|.*\d-?[a-f]", re.IGNORECASE
)
"""Typical names of cloud zones: ``az1``, ``zone-b``, ``eu-central-1a``, ``europe-west3-c``."""

_NEAR_NS: Final = NS_PER_S // 1000
"""Heuristic: the largest one-way latency between zones. Round trips between zones of an AWS region
take 0.5 to 1.5 ms (flashgrid.io, "Latencies between AWS availability zones", 2023).
"""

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

_MISTAKES: Final = "mistakes"
"""The only shipped profile that includes operator mistakes."""


class SiteKindGuess(NamedTuple):
    """The inferred kind of a design's sites, and the reason, if there is one.

    ``is_stated`` is true if the design or a site's name states the kind. Latency is weaker
    evidence, especially if the design merely has the default latency.
    """

    kind: str
    why: str
    is_stated: bool = False

    @property
    def profile(self) -> str:
        """The shipped profile for this kind of site."""
        return KINDS[self.kind].profile


def infer_site_kind(design: DesignSpec) -> SiteKindGuess:
    """Return the declared kind of a design's sites, or infer it from their names or latency."""
    network = design.network
    if network.sites is not None:
        return SiteKindGuess(network.sites, "", is_stated=True)
    data_sites = {
        design.hosts[program.host].site
        for program in design.programs()
        if program.system.stores_data
    }
    # Ignore a witness site, which says nothing about the sites that store the data.
    for site in sorted(data_sites if len(data_sites) > 1 else design.sites):
        for word in re.findall("[a-z]+", site.lower()):
            if word in _KIND_BY_WORD:
                return SiteKindGuess(
                    _KIND_BY_WORD[word], f"a site is called {site}", is_stated=True
                )
    if len(design.sites) > 1 and network.between_sites:
        kind = "regions" if network.between_sites > _NEAR_NS else "zones"
        delay_ms = network.between_sites / NS_PER_S * 1000
        if network.between_sites == parse_duration(NETWORK["between-sites"]):
            if _are_zones(design.sites):
                return SiteKindGuess("zones", f"a site is called {design.sites[0]}", is_stated=True)
            return SiteKindGuess(kind, f"a latency of {delay_ms:g} ms between sites is assumed")
        return SiteKindGuess(kind, f"the sites are {delay_ms:g} ms apart")
    return SiteKindGuess("zones", "")


def _are_zones(sites: Sequence[str]) -> bool:
    """Return whether the names look like zones and differ only in the last character."""
    return all(map(_ZONE.fullmatch, sites)) and len({site[:-1] for site in sites}) == 1


def describe_profile_guess(designs: Iterable[DesignSpec]) -> Iterator[str]:
    """Say which profile was guessed, and name the other likely one, unless a design states it."""
    design = max(designs, key=lambda design: len(design.sites))
    if design.network.sites is not None:
        return
    kind = infer_site_kind(design).kind
    if kind == "zones":
        is_far = len(design.sites) > 1 and (design.network.between_sites or 0) > _NEAR_NS
        other = "regions" if is_far else "rooms"
    else:
        other = "rooms" if kind == "offices" else "zones"
    hint = f"For {_SHORT_KINDS[other]}: --profile {KINDS[other].profile}."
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
    causes = {cause for profile in profiles for cause in profile.faults}
    holders = [list_shipped_profiles(cause) for cause in causes]
    if not causes or any(_MISTAKES in names for names in holders):
        return
    if all(holders) and brief:
        yield "Operator mistakes are excluded."
    elif all(holders):
        yield f"Operator mistakes are excluded; --profile {_MISTAKES} estimates them separately."
    else:
        yield "Operator mistakes are excluded, unless your profile lists them."


def merge_faults(points: Sequence[StudyPoint]) -> ProfileSpec | None:
    """Return the profile of some points, with the faults that only some of their designs have.

    A fault whose rate differs between the points, as in a sweep, is left out.
    """
    if not points:
        return None
    entries = [entry for point in points for entry in point.profile.faults.items()]
    faults = dict(entries)
    varied = {cause for cause, fault in entries if fault.every != faults[cause].every}
    shared = {cause: fault for cause, fault in faults.items() if cause not in varied}
    return points[0].profile.model_copy(update={"faults": shared})


def describe_frequency(cause: str, profile: ProfileSpec) -> str:
    """Describe a cause's targets and MTBF for a table: ``each host, 180 days (guess)``."""
    if planned := profile.planned.get(cause):
        return f"planned, {format_seconds(planned.every / NS_PER_S)}"
    if (fault := profile.faults.get(cause)) is None:
        return ""
    if isinstance(fault.on, str):
        targets = _SHORT_TARGETS.get(fault.on, TARGET_LABELS[fault.on])
    else:
        targets = fault.on[0] if len(fault.on) == 1 else f"each of {len(fault.on)} targets"
    targets = _add_share(targets, fault)
    if fault.together:
        targets += " at once"
    if fault.every is None:
        text = f"{format_percent(fault.at_boot or 0.0)} of boots"
    else:
        text = f"{targets}, {format_seconds(fault.every.mean_s)}"
    return f"{text} (guess)" if find_provenance(cause, fault).is_guess else text


def describe_rates(
    design: DesignSpec, name: str, profile: ProfileSpec, causes: Iterable[str], subject: str = ""
) -> Iterator[str]:
    """Describe the assumed sites and links, and the rate that dominates the result.

    ``name`` is the profile's name. ``causes`` are the causes of downtime, largest first.
    ``subject`` is the name of the design with these causes; it is needed only if other designs have
    a different main cause.
    """
    sites, links = (
        _describe_sites(infer_site_kind(design), name, profile),
        _describe_links(design, profile),
    )
    if sites:
        yield " ".join(filter(None, (sites, links)))
    elif links:
        yield f"Under {name}: {links[0].lower()}{links[1:]}"
    if main_cause := next(
        filter(None, (_describe_main_cause(cause, name, profile) for cause in causes)), ""
    ):
        yield f"Main cause{f' for {subject}' if subject else ''}: {main_cause}"


def describe_study_rates(stored: StudyResult) -> list[str]:
    """Return the `describe_rates` sentences for each profile; none if the study cannot be read.

    With several designs, the sentences describe the sites of the design with the most sites, and
    the main cause of the design with the most downtime.
    """
    if not (points := stored.points):
        return []
    minutes: dict[str, dict[str, Counter[str]]] = {}
    for summary in stored.estimates.summaries:
        by_cause = summary.by_origin(DOWNTIME.number).items()
        minutes.setdefault(summary.profile, {})[summary.design] = Counter(
            {cause: value.estimate for cause, value in by_cause if value.estimate}
        )
    sentences: list[str] = []
    for name, designs in minutes.items():
        profile_points = [point for point in points if point.profile_name == name]
        widest = max(profile_points, key=lambda point: len(point.design.sites))
        worst = max(designs, key=lambda design: designs[design].total())
        main_causes = {causes.most_common(1)[0][0] for causes in designs.values() if causes}
        ranked_causes = [cause for cause, _ in designs[worst].most_common()]
        subject = worst if len(main_causes) > 1 else ""
        sentences += describe_rates(widest.design, name, widest.profile, ranked_causes, subject)
    return sentences


def profile_site_kind(name: str, profile: ProfileSpec) -> Sites | None:
    """Return the kind of sites that a profile is for, judging by its name, title or base."""
    by_profile = {sites.profile: sites for sites in KINDS.values()}
    # A changed or renamed copy keeps its title.
    copied = (other for other in by_profile if has_shipped_title(profile, other))
    return by_profile.get(name) or by_profile.get(next(copied, profile.extends or ""))


def describe_assumed_sites(design: DesignSpec, name: str, profile: ProfileSpec) -> str:
    """Describe the sites that a result assumes, without command-line hints."""
    profile_kind, guess = profile_site_kind(name, profile), infer_site_kind(design)
    sentences = [f"Its rates are for {profile_kind.words}."] if profile_kind else []
    if profile_kind and guess.is_stated and KINDS[guess.kind] != profile_kind:
        sentences.append(f"The sites of this design are {KINDS[guess.kind].words}.")
    return " ".join(sentences)


def _describe_sites(guess: SiteKindGuess, name: str, profile: ProfileSpec) -> str:
    """Describe the sites that a shipped profile assumes, and suggest any better-fitting profile."""
    if (profile_kind := profile_site_kind(name, profile)) is None:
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
        names = {"cut": {link}, "partition": set(ends)}.get(fault.fault, set())
        if matches := names & targets:
            counts[link] = 1 if fault.together else len(matches)
    return counts


def _describe_links(design: DesignSpec, profile: ProfileSpec) -> str:
    """Describe how often a link between sites fails, or return "" if there is only one site."""
    pairs = [f"{first}-{second}" for first, second in combinations(design.sites, 2)]
    rates_per_s, causes = dict.fromkeys(pairs, 0.0), Counter[str]()
    for fault in profile.faults.values():
        if fault.every is not None:
            for pair, count in _count_cuts(fault, design).items():
                rates_per_s[pair] += count / fault.every.mean_s
                causes[pair] += 1
    if not pairs:
        return ""
    worst = max(pairs, key=lambda pair: rates_per_s[pair])
    if not rates_per_s[worst]:
        return "No link between sites ever fails."
    subject = (
        "Each link between sites" if len({*rates_per_s.values()}) == 1 else f"The link {worst}"
    )
    # Without this, the total would seem to contradict the rate of the main cause.
    causes_note = f", from {causes[worst]} causes combined" if causes[worst] > 1 else ""
    return f"{subject} fails {format_frequency(1 / rates_per_s[worst])}{causes_note}."


def _describe_main_cause(cause: str, name: str, profile: ProfileSpec) -> str:
    """Describe a cause's rate, with a hint on overriding it; "" if the cause has no rate."""
    fault = profile.faults.get(cause)
    if fault is None or fault.every is None:
        return ""
    rate = f"MTBF {format_seconds(fault.every.mean_s)} for {describe_targets(fault)}"
    if find_provenance(cause, fault).is_guess:
        rate += ", a guess"
    return "\n".join([f"{cause} ({rate}).", *suggest_own_rate(cause, name, profile)])


def suggest_own_rate(cause: str, name: str, profile: ProfileSpec) -> Iterator[str]:
    """Yield the override of a cause's rate, unless the user has chosen it or has a profile file."""
    fault = profile.faults.get(cause)
    if fault is None or fault.every is None or name not in shipped("profile"):
        return
    original = load_shipped_profile(name).faults.get(cause)
    if original and original.every == fault.every:
        mean_s = fault.every.mean_s
        example = next((text for text, least_s in _EXAMPLE_MTBFS.items() if mean_s > least_s), "1h")
        yield f"To use your own rate: --set profile.{mtbf_path(cause, fault)}={example}"


def mtbf_path(cause: str, fault: FaultSpec) -> str:
    """Return the ``--set`` path of a fault's MTBF in a profile."""
    return f"faults.{cause}.every{'' if isinstance(fault.every, Fixed) else '.mean'}"


_DAY_S: Final = 86_400

_EXAMPLE_MTBFS: Final = {"1y": 730 * _DAY_S, "30d": 60 * _DAY_S, "1d": 2 * _DAY_S}
"""Example MTBFs for the hint, each with the current MTBF above which it is suggested."""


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
