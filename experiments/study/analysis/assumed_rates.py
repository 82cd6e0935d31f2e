"""The kind of sites and links in a design, and which assumed rate decides a result.

A link between two zones of a cloud fails once in centuries, an office line twice a year. So readers
are told which of them a result is about, and how to have it otherwise.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import combinations
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.results.formatting import format_seconds
from sengu.experiments.simulation.world.faults import targets_of
from sengu.experiments.study.errors import StudyRefused
from sengu.experiments.study.spec_json import study_from
from sengu.experiments.study.storage import read_document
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
    """A kind of site: its description, and the profile that has its failure rates."""

    words: str
    profile: str


KINDS: Final[Mapping[str, Sites]] = {
    "zones": Sites("zones of one cloud region", "evidence-2026"),
    "rooms": Sites("server rooms of your own", "own-rooms"),
    "regions": Sites("regions with a WAN between them", "two-regions"),
    "offices": Sites("offices on an ordinary line", "office-line"),
}
"""By the words of a design, ``sites`` of its ``network``."""

_CALLED: Final = {
    **dict.fromkeys(("room", "rooms", "serverroom"), "rooms"),
    **dict.fromkeys(("office", "offices", "branch"), "offices"),
}
"""What names of sites tell."""

_ZONE: Final = re.compile(
    r"(?:.*[-_])?(?:az|zone)(?:[-_]?\d+|[-_]?[a-f])?|.*\d-?[a-f]", re.IGNORECASE
)
"""How zones of a cloud are called: ``az1``, ``zone-b``, ``eu-central-1a``, ``europe-west3-c``."""

_NEAR_NS: Final = NS_PER_S // 1000
"""Chosen, one way: round trips between zones of an AWS region take 0.5 to 1.5 ms (flashgrid.io,
"Latencies between AWS availability zones", 2023)."""

STRUCK: Final = {
    "hosts": "each host",
    "busy-hosts": "each host with a busy disk",
    "sites": "each site",
    "site-paths": "each link between two sites",
    "stores": "each server with data",
    **{one.selector: f"each {one.singular}" for one in SYSTEMS},
    **{one.host_selector: f"each host with {one.singular}" for one in SYSTEMS},
}
"""What a fault strikes, by the word of the profile."""


class Guess(NamedTuple):
    """The inferred kind of a design's sites, with the reason; no text if there is none.

    ``is_said``: the design says it, or names a site so. A delay tells less, and less still if
    ``is_assumed``: it is the one that a design has which says none.
    """

    kind: str
    why: str
    is_said: bool = False
    is_assumed: bool = False

    @property
    def profile(self) -> str:
        """The profile that has their rates."""
        return KINDS[self.kind].profile


def sites_of(design: DesignSpec) -> Guess:
    """Return the kind of a design's sites: as stated, else from their names or latency."""
    network = design.network
    if network.sites is not None:
        return Guess(network.sites, "the design says so", is_said=True)
    with_data = {design.hosts[one.host].site for one in design.programs() if one.system.stores_data}
    # A witness in an office makes no office of the sites that have the data.
    for site in sorted(with_data if len(with_data) > 1 else design.sites):
        for word in re.findall("[a-z]+", site.lower()):
            if word in _CALLED:
                return Guess(_CALLED[word], f"a site is called {site}", is_said=True)
    if len(design.sites) > 1 and network.between_sites:
        kind = "regions" if network.between_sites > _NEAR_NS else "zones"
        delay_ms = network.between_sites / NS_PER_S * 1000
        if network.between_sites == parse_duration(NETWORK["between-sites"]):
            if _are_zones(design.sites):
                return Guess("zones", f"a site is called {design.sites[0]}", is_said=True)
            return Guess(kind, f"{delay_ms:g} ms are assumed between sites", is_assumed=True)
        return Guess(kind, f"{delay_ms:g} ms lie between sites")
    return Guess("zones", "")


def _are_zones(sites: Sequence[str]) -> bool:
    """Whether they are called as zones are, and differ in nothing but the last sign."""
    return all(map(_ZONE.fullmatch, sites)) and len({one[:-1] for one in sites}) == 1


def describe_rates(
    design: DesignSpec, name: str, profile: ProfileSpec, causes: Iterable[str]
) -> Iterator[str]:
    """Describe the assumed sites and links, and the rate that dominates the result.

    ``name``: that of the profile. ``causes``: those of the downtime, the greatest first.
    """
    whose, links = _whose(sites_of(design), name, profile), _links(design, profile)
    if whose:
        yield " ".join(filter(None, (whose, links)))
    elif links:
        yield f"Under {name}: {links[0].lower()}{links[1:]}"
    if decider := next(filter(None, (_decider(one, profile) for one in causes)), ""):
        yield decider


def points_of(stored: StudyResult) -> tuple[StudyPoint, ...]:
    """The designs and profiles of a study; none if another version has stored it."""
    try:
        return study_from(read_document(stored.directory), stored.directory).points
    except StudyRefused:
        return ()


def rates_of(stored: StudyResult) -> list[str]:
    """The same of a study, for each profile; nothing if another version has stored it.

    Of several designs it tells of the one with most sites, and of the cause that costs all most.
    """
    if not (points := points_of(stored)):
        return []
    minutes: dict[str, Counter[str]] = {}
    for one in stored.summaries():
        by_cause = {name: value.estimate for name, value in one.unserved_minutes_by_cause.items()}
        minutes.setdefault(one.profile, Counter()).update(by_cause)
    found: list[str] = []
    for name, causes in minutes.items():
        under = [point for point in points if point.profile_name == name]
        widest = max(under, key=lambda point: len(point.design.sites))
        costly = [cause for cause, value in causes.most_common() if value]
        found += describe_rates(widest.design, name, widest.profile, costly)
    return found


def kind_of(name: str, profile: ProfileSpec) -> Sites | None:
    """Return the kind of sites that a profile is for, by its name or that of its base."""
    shipped = {one.profile: one for one in KINDS.values()}
    return shipped.get(name) or shipped.get(profile.extends or "")


def sites_assumed(design: DesignSpec, name: str, profile: ProfileSpec) -> str:
    """The kind of sites and links that a result assumes, for readers who type no command."""
    own, guess = kind_of(name, profile), sites_of(design)
    said = [f"Failures are assumed as in {own.words}."] if own else []
    if own and guess.is_said and KINDS[guess.kind] != own:
        said.append(f"The sites of this design are {KINDS[guess.kind].words}.")
    return " ".join([*said, _links(design, profile)]).strip()


def _whose(guess: Guess, name: str, profile: ProfileSpec) -> str:
    """Name the sites that a shipped profile is for, and a better one if it does not fit."""
    if (own := kind_of(name, profile)) is None:
        return ""
    rates = f"The rates are those of {own.words} ({name})"
    better = KINDS[guess.kind]
    if better == own and (guess.is_said or guess.kind != "zones"):
        zones = KINDS["zones"]
        near = f" For {zones.words}: --profile {zones.profile}." * guess.is_assumed
        return f"{rates}, because {guess.why}.{near}"
    if guess.is_said:
        return (
            f"{rates}. Yours are {better.words}, because {guess.why}: --profile {better.profile}."
        )
    if own == KINDS["zones"] and better != own:
        return f"{rates}, but {guess.why}. For {better.words}: --profile {better.profile}."
    # Who names another profile than that for a cloud has thought of it. Rooms are as near as zones.
    rooms = KINDS["rooms"]
    return f"{rates}." + f" For {rooms.words}: --profile {rooms.profile}." * (better == own)


def _links(design: DesignSpec, profile: ProfileSpec) -> str:
    """How often a link between two sites is assumed to fail; nothing where there is none."""
    pairs = [f"{one}-{other}" for one, other in combinations(design.sites, 2)]
    a_second = dict.fromkeys(pairs, 0.0)
    for fault in profile.faults.values():
        if fault.fault == "cut" and fault.every is not None:
            for pair in a_second.keys() & {*targets_of(fault, design)}:
                a_second[pair] += 1 / fault.every.mean_s
    if not pairs:
        return ""
    worst = max(pairs, key=lambda pair: a_second[pair])
    if not a_second[worst]:
        return "No link between sites ever fails."
    which = "The link between two sites" if len({*a_second.values()}) == 1 else f"The link {worst}"
    return f"{which} fails {often(1 / a_second[worst])}."


def _decider(cause: str, profile: ProfileSpec) -> str:
    """The rate of a cause, and how to change it; nothing for what only follows from others."""
    fault = profile.faults.get(cause)
    if fault is None or fault.every is None:
        return ""
    mean_s = fault.every.mean_s
    other = next((text for text, least_s in _OTHERS.items() if mean_s > least_s), "1h")
    return (
        f"Main cause: {cause} (assumed MTBF {format_seconds(mean_s)} for {_struck(fault)}).\n"
        f"To use your own rate: --set profile.{rate_of(cause, fault)}={other}"
    )


def rate_of(cause: str, fault: FaultSpec) -> str:
    """Return the ``--set`` path of a fault's MTBF in a profile."""
    return f"faults.{cause}.every{'' if isinstance(fault.every, Fixed) else '.mean'}"


_DAY_S: Final = 86_400

_OTHERS: Final = {"1y": 730 * _DAY_S, "30d": 60 * _DAY_S, "1d": 2 * _DAY_S}
"""An example of another mean, and for which it is another."""


def _struck(fault: FaultSpec) -> str:
    return STRUCK[fault.on] if isinstance(fault.on, str) else ", ".join(fault.on)


def often(mean_s: float) -> str:
    """``once in 4 years``, ``once a year``."""
    number, _, unit = format_seconds(mean_s).partition(" ")
    return f"once a {unit}" if number == "1" else f"once in {number} {unit}"
