"""The kinds of site, such as cloud zones or offices. Each has its own shipped profile."""

import re
from collections.abc import Mapping, Sequence
from typing import Final, NamedTuple

from sengu.models.base.spec.assumed import NETWORK
from sengu.sim.clock import NS_PER_S, parse_duration
lazy from sengu.models.assembly.design.design import DesignSpec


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
        return SiteKindGuess(kind=network.sites, why="", is_stated=True)

    # Ignore a witness site, which says nothing about the sites that store the data.
    data_sites = {
        design.hosts[program.host].site
        for program in design.programs()
        if program.system.stores_data
    }
    relevant_sites = data_sites if len(data_sites) > 1 else design.sites
    for site in sorted(relevant_sites):
        for word in re.findall("[a-z]+", site.lower()):
            if word in _KIND_BY_WORD:
                why = f"a site is called {site}"
                return SiteKindGuess(kind=_KIND_BY_WORD[word], why=why, is_stated=True)

    latency_ns = network.between_sites
    if len(design.sites) <= 1 or not latency_ns:
        return SiteKindGuess(kind="zones", why="")

    kind = "regions" if latency_ns > _NEAR_NS else "zones"
    latency_ms = latency_ns / NS_PER_S * 1000
    has_default_latency = latency_ns == parse_duration(NETWORK["between-sites"])
    if not has_default_latency:
        return SiteKindGuess(kind=kind, why=f"the sites are {latency_ms:g} ms apart")

    if _are_zones(design.sites):
        why = f"a site is called {design.sites[0]}"
        return SiteKindGuess(kind="zones", why=why, is_stated=True)
    return SiteKindGuess(kind=kind, why=f"a latency of {latency_ms:g} ms between sites is assumed")


def _are_zones(sites: Sequence[str]) -> bool:
    """Return whether the names look like zones and differ only in the last character."""
    prefixes = {site[:-1] for site in sites}
    return len(prefixes) == 1 and all(_ZONE.fullmatch(site) for site in sites)
