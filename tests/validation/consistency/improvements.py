"""Validate the top proposals of `sengu improve` against an exhaustive search of single changes.

The command screens promising changes cheaply, and evaluates only the best in full. Here every
change is evaluated in full on independent incidents, however little it could gain.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from functools import partial
from typing import Any, Final, NamedTuple

import sengu
from sengu.experiments.api.designs import Design, Profile
from sengu.experiments.commands.improve.answer import build_changed_design
from sengu.experiments.decisions.materiality import ANNUAL_SHARE
from sengu.experiments.fixes.candidates.changes import proposed_changes
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.study.annual_study import estimate_year
from sengu.experiments.study.worker_map import worker_map
from sengu.models.assembly.design.design import DesignSpec
from tests.validation.report import Fact, Report

PROFILE: Final = "cloud-2026"

TOP_PROPOSALS: Final = 3
"""The number of proposals that users are expected to read."""

MIN_SHARE_OF_BEST: Final = 0.9
"""Heuristic: a change that saves this fraction of the best one's saving counts as equally good."""

_WEB = {"web": {"instances": ["a", "b"], "stores": ["shop"]}}

DESIGNS: Final[Mapping[str, str | dict[str, Any]]] = {
    "two sites, Redis": {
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
    "two sites, Patroni": {
        "hosts": {"a": "east", "b": "west", "pg1": "east", "pg2": "west", "witness": "west"},
        "postgresql": {"shop": ["pg1", "pg2"]},
        "patroni": ["shop"],
        "etcd": {"members": ["pg1", "pg2", "witness"]},
        "haproxy": {"lb": ["a", "b"]},
        "applications": _WEB,
    },
    "one site, Patroni": {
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
    """A change, and the annual downtime that it saves."""

    text: str
    saved_s: float


def evaluate_all_changes(
    design_under_test: Design, profile: ProfileSpec, workers: int
) -> list[Gain]:
    """Evaluate every valid single change, and return them with the best first."""
    variants = {
        change.text: build_changed_design(design_under_test, change.settings)
        for change in proposed_changes(design_under_test.spec)
    }
    designs = {text: design.spec for text, design in variants.items() if design is not None}
    with worker_map(workers) as map_over:
        baseline_s, *others_s = map_over(
            partial(_estimate_downtime_s, profile), [design_under_test.spec, *designs.values()]
        )
    gains = [
        Gain(text, baseline_s - down_s) for text, down_s in zip(designs, others_s, strict=True)
    ]
    return sorted(gains, key=lambda gain: -gain.saved_s)


def _estimate_downtime_s(profile: ProfileSpec, design: DesignSpec) -> float:
    return estimate_year(design, profile, seed=1).mean_of("down_s")


def validate_improvements(*, workers: int = 1) -> list[Report]:
    """Evaluate all changes of ten small designs."""
    return [
        Report(
            "The best single change is among the top three proposals",
            facts=[*_check_designs(workers)],
        )
    ]


def _check_designs(workers: int) -> Iterator[Fact]:
    profile = Profile.of(PROFILE)
    for name, definition in DESIGNS.items():
        design_under_test = Design.of(definition or name)
        gains = evaluate_all_changes(design_under_test, profile.spec, workers)
        search = sengu.improve(design_under_test, profile, workers=workers).found
        min_saved_s = ANNUAL_SHARE * search.baseline.mean_of("down_s")
        best = gains[0].saved_s if gains else 0.0
        as_good = {
            gain.text
            for gain in gains
            if gain.saved_s >= max(min_saved_s, MIN_SHARE_OF_BEST * best)
        }
        # A proposal that combines two changes counts for each of them.
        first = {
            change.text for variant in search.helpful[:TOP_PROPOSALS] for change in variant.changes
        }
        proposed = (
            "; ".join(variant.text for variant in search.helpful[:TOP_PROPOSALS]) or "nothing"
        )
        saves = f"{gains[0].text} saves {best / 60:.1f} min" if as_good else "no change saves much"
        down = f"{search.baseline.mean_of('down_s') / 60:.1f} min of downtime a year"
        yield Fact(
            f"{name}: {saves} of {down}; proposed: {proposed}",
            bool(first & as_good) or not as_good,
        )
