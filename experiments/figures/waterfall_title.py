"""The title of a waterfall: the cause or stage that most of a harm is due to.

A *part* is the harm of one cause or one stage, and its *key* is that in `Breakdown.parts`.
"""

from collections.abc import Collection, Mapping, Sequence
from itertools import product
from typing import Final, NamedTuple

from sengu.experiments.figures.cause_names import PartNames, list_part_names
from sengu.experiments.figures.labels import choose_title
from sengu.experiments.phrases import capitalise_first
from sengu.experiments.results.formatting import format_percent
from sengu.experiments.results.metrics import SPLIT_BRAIN_RISK, Metric
lazy from sengu.experiments.estimate.analysis.breakdown import Breakdown

_CONTRAST_FACTOR: Final = 2.0
"""Heuristic: a title contrasts two designs in a part that differs by this factor."""


class WaterfallTitle(NamedTuple):
    """A title, and the keys of the parts that it names."""

    text: str
    keys: Sequence[str] = ()


class _Draft(NamedTuple):
    """A title around the names of some parts."""

    opening: str
    keys: Sequence[str]
    ending: str = ""


def sum_parts(breakdown: Breakdown) -> float:
    """Return the sum of the means of all parts."""
    return sum(part.mean for part in breakdown.parts.values())


def compose_waterfall_title(
    breakdowns: Mapping[str, Breakdown],
    keys: Sequence[str],
    metric: Metric,
    by: str,
    names: PartNames,
    fatal: Collection[str],
) -> WaterfallTitle:
    """Return the first title that is true and fits on one line.

    For several designs, the candidates name a part that dominates all of them, the part in which
    another design differs most from the first, and the largest part of the first that has any.

    Args:
        breakdowns: the parts of each design, by its name.
        keys: the parts that are drawn.
        metric: the harm.
        by: the kind of the parts, "stage" or "cause".
        names: the causes in words.
        fatal: the designs that leave users down, which are contrasted only if there is no other.
    """
    first = next(design for design, breakdown in breakdowns.items() if breakdown.parts)
    if len(breakdowns) == 1:
        drafts = [_describe_largest_share(breakdowns[first], metric)]
    else:
        largest = _describe_largest_share(breakdowns[first], metric, first)
        drafts = [
            *_describe_common_part(breakdowns, keys, metric),
            *_describe_contrast(breakdowns, keys, metric, fatal),
            largest,
            _Draft(f"“{first}” suffers most from", largest.keys),
        ]

    titles = []
    for draft in drafts:
        for parts in list_part_names(draft.keys, names):
            titles.append(WaterfallTitle(f"{draft.opening} {parts}{draft.ending}", draft.keys))
    titles.append(WaterfallTitle(f"{capitalise_first(metric.name)} by {by}"))

    by_text = {title.text: title for title in titles}
    return by_text[choose_title(*by_text)]


def _describe_largest_share(breakdown: Breakdown, metric: Metric, design: str = "") -> _Draft:
    """Give the share of the largest part, or of the largest two if neither clearly leads."""
    parts = breakdown.parts
    ranked = sorted(parts, key=lambda key: -parts[key].mean)
    named = ranked[:1] if parts[ranked[0]].is_largest else ranked[:2]
    ratio = sum(parts[key].mean for key in named) / sum_parts(breakdown)

    share = format_percent(ratio)
    if metric == SPLIT_BRAIN_RISK:  # A second percentage would seem to contradict the bar's.
        share = "Most" if ratio > 0.5 else "Much"
    if ratio > 0.99:
        share = "All" if len(named) == len(parts) else "Nearly all"
    if breakdown.total.needed or any(parts[key].is_rough for key in named):
        share = f"In this sample, {share.lower()}"
    return _attribute_share(share, metric, named, design)


def _describe_common_part(
    breakdowns: Mapping[str, Breakdown], keys: Sequence[str], metric: Metric
) -> list[_Draft]:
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


def _attribute_share(share: str, metric: Metric, keys: Sequence[str], design: str = "") -> _Draft:
    """Say that a share of the harm, or of one design's, is due to some parts."""
    verb = "are" if metric.is_count else "is"
    owner = f" of “{design}”" if design else ""
    opening = f"{share} of the {metric.name}{owner} {verb} due to"
    return _Draft(opening=opening, keys=keys)


def _describe_contrast(
    breakdowns: Mapping[str, Breakdown], keys: Sequence[str], metric: Metric, fatal: Collection[str]
) -> list[_Draft]:
    """Return ever shorter titles on the part that differs most from the first design."""

    def mean_of(design: str, key: str) -> float:
        part = breakdowns[design].parts.get(key)
        return part.mean if part else 0.0

    reference, *others = breakdowns
    others = [design for design in others if design not in fatal] or others
    key, other = max(
        product(keys, sorted(others)),
        key=lambda pair: abs(mean_of(pair[1], pair[0]) - mean_of(reference, pair[0])),
    )
    better, worse = sorted((reference, other), key=lambda design: mean_of(design, key))

    if mean_of(worse, key) <= _CONTRAST_FACTOR * mean_of(better, key):
        return []
    if breakdowns[worse].parts[key].is_rough or breakdowns[worse].total.needed:
        return []

    amount = f"more {metric.name}" if other == worse else metric.less
    opening = f"“{other}” has far {amount} from"
    drafts = [_Draft(opening, [key], ending=f" than “{reference}”")]
    if len(breakdowns) == 2:
        drafts.append(_Draft(opening, [key]))
    return drafts
