"""The title of a waterfall: the cause or stage that most of a harm is due to.

A *part* is the harm of one cause or one stage, and its *key* is that in `Breakdown.parts`.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import product
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.figures.labels import choose_title
from sengu.experiments.phrases import capitalise_first, join_words
from sengu.experiments.results import wording
from sengu.experiments.results.formatting import format_percent

if TYPE_CHECKING:
    from sengu.experiments.results.metrics import Metric
    from sengu.experiments.study.analysis.breakdown import Breakdown

_CONTRAST_FACTOR: Final = 2.0
"""Heuristic: a title contrasts two designs in a part that differs by this factor."""


class WaterfallTitle(NamedTuple):
    """A title, and the keys of the parts that it names."""

    text: str
    keys: Sequence[str] = ()


def name_part(key: str) -> str:
    """Return the name of a stage or a cause in words."""
    return wording.STAGES.get(key) or wording.cause_label(key)


def sum_parts(breakdown: Breakdown) -> float:
    """Return the sum of the means of all parts."""
    return sum(part.mean for part in breakdown.parts.values())


def compose_waterfall_title(
    breakdowns: Mapping[str, Breakdown], keys: Sequence[str], metric: Metric, by: str
) -> WaterfallTitle:
    """Return the first title that is true and fits on one line.

    For several designs, the candidates name a part that dominates all of them, the part in which
    they differ most, and the largest part of the worst design.

    Args:
        breakdowns: the parts of each design, by its name.
        keys: the parts that are drawn.
        metric: the harm.
        by: the kind of the parts, "stage" or "cause".
    """
    if len(breakdowns) == 1:
        (breakdown,) = breakdowns.values()
        titles = [_describe_largest_share(breakdown, metric)]
    else:
        worst = max(breakdowns, key=lambda design: sum_parts(breakdowns[design]))
        titles = [
            *_describe_common_part(breakdowns, keys, metric),
            *_describe_contrast(breakdowns, keys, metric),
            _describe_largest_share(breakdowns[worst], metric, owner=f" of “{worst}”"),
        ]
    titles.append(WaterfallTitle(f"{capitalise_first(metric.name)} by {by}"))

    by_text = {title.text: title for title in titles}
    return by_text[choose_title(*by_text)]


def _describe_largest_share(
    breakdown: Breakdown, metric: Metric, owner: str = ""
) -> WaterfallTitle:
    """Give the share of the largest part, or of the largest two if neither clearly leads."""
    parts = breakdown.parts
    ranked = sorted(parts, key=lambda key: -parts[key].mean)
    named = ranked[:1] if parts[ranked[0]].is_largest else ranked[:2]
    ratio = sum(parts[key].mean for key in named) / sum_parts(breakdown)

    share = format_percent(ratio)
    if ratio > 0.99:
        share = "All" if len(named) == len(parts) else "Nearly all"
    if breakdown.total.needed or any(parts[key].is_rough for key in named):
        share = f"In this sample, {share.lower()}"
    return _attribute_share(share, metric, named, owner)


def _describe_common_part(
    breakdowns: Mapping[str, Breakdown], keys: Sequence[str], metric: Metric
) -> list[WaterfallTitle]:
    """Return a title on the part that is most of each design's harm, if its amounts are similar."""
    for key in keys:
        if not all(_is_majority(key, breakdown) for breakdown in breakdowns.values()):
            continue

        parts = [breakdown.parts[key] for breakdown in breakdowns.values()]
        means = [part.mean for part in parts]
        if max(means) < _CONTRAST_FACTOR * min(means):
            scope = "In each case" if all(part.is_largest for part in parts) else "In this sample"
            return [_attribute_share(f"{scope}, most", metric, [key])]
    return []


def _is_majority(key: str, breakdown: Breakdown) -> bool:
    return key in breakdown.parts and breakdown.parts[key].mean > sum_parts(breakdown) / 2


def _attribute_share(
    share: str, metric: Metric, keys: Sequence[str], owner: str = ""
) -> WaterfallTitle:
    """Say that a share of the harm is due to some parts; ``owner`` names the design."""
    verb = "are" if metric.is_count else "is"
    causes = join_words([name_part(key) for key in keys])
    return WaterfallTitle(f"{share} of the {metric.name}{owner} {verb} due to {causes}", keys)


def _describe_contrast(
    breakdowns: Mapping[str, Breakdown], keys: Sequence[str], metric: Metric
) -> list[WaterfallTitle]:
    """Return ever shorter titles on the part in which two designs differ most, if by much."""

    def mean_of(design: str, key: str) -> float:
        part = breakdowns[design].parts.get(key)
        return part.mean if part else 0.0

    gaps = {}
    for key, worse, better in product(keys, breakdowns, breakdowns):
        gaps[key, worse, better] = mean_of(worse, key) - mean_of(better, key)
    key, worse, better = max(gaps, key=lambda comparison: gaps[comparison])

    if mean_of(worse, key) <= _CONTRAST_FACTOR * mean_of(better, key):
        return []
    if breakdowns[worse].parts[key].is_rough or breakdowns[worse].total.needed:
        return []

    claim = f"“{worse}” has far more {metric.name} from {name_part(key)}"
    titles = [WaterfallTitle(f"{claim} than “{better}”", [key])]
    if len(breakdowns) == 2:
        titles.append(WaterfallTitle(claim, [key]))
    return titles
