"""The interval of each seed must contain the mean of the other seeds.

The designs have choices that a world makes once: shuffled hosts lines, or a server of Consul or
etcd at a site of its own. Links fail often, and only the hosts of one site crash.
"""

from collections.abc import Iterator, Sequence
from itertools import count
from statistics import fmean, median
from typing import Final

import sengu
from sengu.experiments.estimate.annual_study import estimate_year
from tests.support.generated_designs import Block, generate_document
from tests.support.generated_profiles import generate_profile
from tests.validation.campaign.cases import Case, Disagreement, Figures, forget_incidents

SEEDS: Final = 8

_MIN_COVERED: Final = 5
"""Intervals that cover 90 % of the time fall below this in one figure of 200."""

_HARMS: Final = {
    "downtime": "total_downtime_s",
    "split brain": "split_brain_s",
    "lost writes": "writes_lost",
}

Estimates = Sequence[Sequence[float]]
"""The estimate, lower bound and upper bound of each seed."""


def generate_uneven_document(seed: int, stores: int | None) -> Block:
    """Return a design with shuffled lines for an even seed, and with a remote server otherwise."""
    drafts = (generate_document(1000 * seed + number, stores=stores) for number in count())
    drafts = (draft for draft in drafts if len({*draft["hosts"].values()}) == 1)
    if seed % 2:
        document = next(d for d in drafts if "patroni" in d and len(_list_voters(d)) > 2)
        document["hosts"][_list_voters(document)[-1]] = "office"
        return document
    document = next(draft for draft in drafts if "consul" in draft)
    (site,) = {*document["hosts"].values()}
    hosts = {f"search{n}": site if n else "office" for n in range(2 + seed % 3)}
    document["hosts"] |= hosts
    document["applications"]["search"] = {"instances": [*hosts]}
    document["applications"]["web"].setdefault("calls", {})["search"] = "consul-template"
    document.setdefault("names", {})["consul-template"] = {"order": "shuffled"}
    return document


def _list_voters(document: Block) -> list[str]:
    block = document.get("etcd") or document.get("consul") or []
    return [*(block.get("members") or block["servers"])] if isinstance(block, dict) else block


def check_seeds(case: Case) -> Figures:
    """Estimate the annual figures with several seeds."""
    design, profile = case.load().spec, _make_profile(case).spec
    figures: Figures = {name: [] for name in _HARMS}
    for seed in range(SEEDS):
        year = estimate_year(design, profile, seed)
        for name, harm in _HARMS.items():
            interval = year.interval_of(harm)
            figures[name].append([interval.estimate, interval.low or 0.0, interval.high or 0.0])
        forget_incidents()
    for name, estimates in figures.items():
        if (covered := _count_covered(estimates)) < _MIN_COVERED:
            details = f"{covered} of {SEEDS} intervals of the {name} contain the mean of the others"
            raise Disagreement("the seed decides", details, figures)
    return figures


def _make_profile(case: Case) -> sengu.Profile:
    profile = generate_profile(case.seed, case.document)
    hosts = [host for host, site in case.document["hosts"].items() if site != "office"]
    lasts = {"law": "lognormal", "median": "1min", "log-sd": 0.4}
    faults = {
        "host-crash": profile["faults"]["host-crash"] | {"on": hosts, "mtbf": "5y"},
        "line": {"fault": "cut", "on": "site-paths", "mtbf": "30d", "lasts": lasts},
    }
    return sengu.profile({"title": profile["title"], "people": profile["people"], "faults": faults})


def _count_covered(estimates: Estimates) -> int:
    values = [value for value, _, _ in estimates]
    return sum(
        low <= fmean(values[:place] + values[place + 1 :]) <= high
        for place, (_, low, high) in enumerate(estimates)
    )


def format_coverage(results: Sequence[Figures]) -> Iterator[str]:
    """Yield a Markdown table of the pooled coverage; a harm that no seed saw is left out."""
    yield "| figure | intervals | contain the mean of the others | median width, of the mean |"
    yield "| --- " * 4 + "|"
    for name in _HARMS:
        covered, widths = 0, list[float]()
        for estimates in (figures[name] for figures in results if figures):
            if mean := fmean(value for value, _, _ in estimates):
                covered += _count_covered(estimates)
                widths += ((high - low) / mean for _, low, high in estimates)
        if widths:
            yield f"| {name} | {len(widths)} | {covered} | {100 * median(widths):.0f} % |"
