"""What `sengu improve` tells first, against every single change that the systems of a design offer.

It looks briefly at what could gain much, and closely at what then seems good. Here each change is
looked at as closely as it takes, with incidents of its own, whether there is much to gain or not.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from functools import partial
from typing import Any, Final, NamedTuple

import sengu
from sengu.experiments.api.designs import Design, Profile
from sengu.experiments.commands.improve.answer import changed
from sengu.experiments.commands.improve.variant import NOTABLE
from sengu.experiments.fmea.annual.estimator import estimate_year
from sengu.experiments.fmea.candidates import proposed_changes
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.study.worker_map import worker_map
from sengu.models.assembly.design.design import DesignSpec
from tests.validation.report import Fact, Report

PROFILE: Final = "cloud-2026"

FIRST: Final = 3
"""So many proposals people read."""

AS_GOOD: Final = 0.9
"""Chosen: whoever is told of a change that brings so much of the best one has lost nothing."""

_WEB = {"web": {"instances": ["a", "b"], "stores": ["shop"]}}

DESIGNS: Final[Mapping[str, str | dict[str, Any]]] = {
    "two rooms, Redis": {
        "hosts": {"a": "east", "b": "west", "c": "west"},
        "redis": {"shop": {"master": "a", "replicas": ["b"]}},
        "sentinel": {"shop": {"processes": ["a", "b", "c"]}},
        "applications": _WEB,
    },
    "two Sentinels": {
        "hosts": {"a": "east", "b": "west"},
        "redis": {"shop": {"master": "a", "replicas": ["b"]}},
        "sentinel": {"shop": {"processes": ["a", "b"]}},
        "applications": _WEB,
    },
    "one database": {
        "hosts": {"a": "east", "b": "east", "db": "east"},
        "postgresql": {"shop": ["db"]},
        "applications": _WEB,
    },
    "two rooms, Patroni": {
        "hosts": {"a": "east", "b": "west", "pg1": "east", "pg2": "west", "witness": "west"},
        "postgresql": {"shop": ["pg1", "pg2"]},
        "patroni": ["shop"],
        "etcd": {"members": ["pg1", "pg2", "witness"]},
        "haproxy": {"lb": ["a", "b"]},
        "applications": _WEB,
    },
    "one room, Patroni": {
        "hosts": ["a", "b", "pg1", "pg2", "pg3"],
        "postgresql": {"shop": ["pg1", "pg2", "pg3"]},
        "patroni": ["shop"],
        "haproxy": {"lb": ["a", "b"]},
        "applications": _WEB,
    },
    **dict.fromkeys(
        ("sentinel-2-hosts", "sentinel-3-hosts", "patroni-2-sites", "keepalived-pair"), ""
    ),
    "deck-mysql": "",
}


class Gain(NamedTuple):
    """A change, and how much less downtime a year has with it."""

    text: str
    less_s: float


def gains_of(chosen: Design, profile: ProfileSpec, workers: int) -> list[Gain]:
    """Every single change that can be built, the best first."""
    several = {one.text: changed(chosen, one.settings) for one in proposed_changes(chosen.spec)}
    designs = {text: design.spec for text, design in several.items() if design is not None}
    with worker_map(workers) as map_over:
        today_s, *others_s = map_over(
            partial(_downtime_s, profile), [chosen.spec, *designs.values()]
        )
    gains = [Gain(text, today_s - down_s) for text, down_s in zip(designs, others_s, strict=True)]
    return sorted(gains, key=lambda gain: -gain.less_s)


def _downtime_s(profile: ProfileSpec, design: DesignSpec) -> float:
    return estimate_year(design, profile, seed=1).mean_of("down_s")


def validate_improvements(*, workers: int = 1) -> list[Report]:
    """Try all changes of ten small designs."""
    return [Report("The best single change among the first three", facts=[*_facts(workers)])]


def _facts(workers: int) -> Iterator[Fact]:
    profile = Profile.of(PROFILE)
    for name, written in DESIGNS.items():
        chosen = Design.of(written or name)
        gains = gains_of(chosen, profile.spec, workers)
        found = sengu.improve(chosen, profile, workers=workers).found
        least_s = NOTABLE * found.baseline.mean_of("down_s")
        best = gains[0].less_s if gains else 0.0
        as_good = {one.text for one in gains if one.less_s >= max(least_s, AS_GOOD * best)}
        # Two changes together hold what each would bring.
        first = {change.text for one in found.helpful[:FIRST] for change in one.changes}
        told = "; ".join(one.text for one in found.helpful[:FIRST]) or "nothing"
        saves = f"{gains[0].text} saves {best / 60:.1f} min" if as_good else "nothing saves much"
        down = f"{found.baseline.mean_of('down_s') / 60:.1f} min of downtime a year"
        yield Fact(
            f"{name}: {saves} of {down}; told: {told}",
            bool(first & as_good) or not as_good,
        )
