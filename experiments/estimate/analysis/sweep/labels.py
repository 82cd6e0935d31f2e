"""Labels for swept lists, mappings and distributions: ``db2, db1``, ``Weibull, shape 3``.

The names of the points, and the columns of data frames, keep the values as they were written.
A value that the user named is that name everywhere.
"""

import re
from collections.abc import Iterable, Mapping, Sequence
from typing import Final

import numpy as np

from sengu.experiments.spec.errors import SpecError
from sengu.experiments.spec.overrides import read_value
from sengu.sim.distributions.base import Distribution
from sengu.sim.distributions.mapping import distribution_from_mapping
from sengu.sim.distributions.text import describe_shape, distribution_to_text, format_rounded

HYPOTHETICAL: Final = "hypothetical"
"""The mark of a value that the real program does not offer."""

_LONG_DECIMAL: Final = re.compile(r"\d+\.\d{7,}(?=[a-z]*$)")
"""A computed number, or the number of a duration, such as `numpy.geomspace` returns."""

_SAME_MEAN_RATIO: Final = 1.01
"""Heuristic: means this close were meant to be equal, and differ by a rounded scale."""


def label_points(points: Mapping[str, Mapping[str, str]]) -> dict[str, dict[str, str]]:
    """Return the label of each parameter's value, from the values of each point by its name."""
    labels = {key: label_values(texts) for key, texts in collect_values(points.values()).items()}
    return {
        name: {key: labels[key][text] for key, text in values.items()}
        for name, values in points.items()
    }


def label_names(points: Mapping[str, Mapping[str, str]]) -> dict[str, str]:
    """Return each design's name with the labels of its values, if it has any that need one."""
    return {
        name: label_name(name) if labels == points[name] else format_values(labels)
        for name, labels in label_points(points).items()
    }


def label_name(name: str) -> str:
    """Return the name of a changed design or profile, with labels for its lists and mappings."""
    parts = []
    for part in re.split(r", (?=[^,=\s]+=)", name):
        key, equals, text = part.partition("=")
        label = label_values([text])[text]
        parts.append(key + equals + (text if label == text else f"({label})"))
    return ", ".join(parts)


def collect_values(points: Iterable[Mapping[str, str]]) -> dict[str, list[str]]:
    """Return the distinct values of each parameter at some points."""
    values: dict[str, list[str]] = {}
    for point in points:
        for key, text in point.items():
            values.setdefault(key, []).append(text)
    return {key: list(dict.fromkeys(texts)) for key, texts in values.items()}


def label_values(texts: Sequence[str]) -> dict[str, str]:
    """Return the shortest labels that distinguish the values of one parameter."""
    plain = _round_labels({text: _flatten(_parse(text)) for text in texts})
    distributions = _read_distributions(texts)

    shapes = {text: describe_shape(each) for text, each in distributions.items()}
    with_means = {
        text: f"{shapes[text]}, mean {format_rounded(each.mean_s)}"
        for text, each in distributions.items()
    }
    complete = {text: distribution_to_text(each) for text, each in distributions.items()}

    candidates = [with_means, complete]
    if len(distributions) == len(texts) and have_same_mean(distributions.values()):
        candidates.insert(0, shapes)

    for candidate in candidates:
        labels = plain | candidate
        if len(set(labels.values())) == len(texts):
            return labels
    return {text: text for text in texts}


def have_same_mean(distributions: Iterable[Distribution]) -> bool:
    """Return whether some distributions have the same mean, apart from rounding."""
    means_s = [each.mean_s for each in distributions]
    return max(means_s) <= _SAME_MEAN_RATIO * min(means_s)


def _round_labels(labels: Mapping[str, str]) -> dict[str, str]:
    """Round computed numbers to three significant digits, or as many as keep them apart."""

    def round_label(label: str, digits: int) -> str:
        number = _LONG_DECIMAL.match(label)
        if number is None:
            return label
        rounded = np.format_float_positional(float(number[0]), digits, fractional=False, trim="-")
        return rounded + label[number.end() :]

    for digits in range(3, 8):
        rounded = {text: round_label(label, digits) for text, label in labels.items()}
        if len(set(rounded.values())) == len(set(labels.values())):
            return rounded
    return dict(labels)


def varies_shape(texts: Sequence[str]) -> bool:
    """Return whether some values are distributions, which may differ in more than their mean."""
    distributions = _read_distributions(texts)
    shapes = {describe_shape(each) for each in distributions.values()}
    return len(shapes) > 1 or 0 < len(distributions) < len(texts)


def quote_label(label: str) -> str:
    """Return a label for use in a sentence, where its own commas would be ambiguous."""
    return f'"{label}"' if ", " in label else label


def format_values(values: Mapping[str, str]) -> str:
    """Write the labels of some parameters: ``quorum=2, api="db2, db1"``."""
    return ", ".join(f"{name}={quote_label(label)}" for name, label in values.items())


def _parse(text: str) -> object:
    """Parse a list or a mapping. Any other value stays as it was written."""
    if not text.startswith(("[", "{")):
        return text
    try:
        return read_value(f"value={text}")
    except SpecError:
        return text  # The name of a design may merely look like that of a point.


def _flatten(value: object, *, is_nested: bool = False) -> str:
    """Write a value without quotes and outer brackets."""
    if isinstance(value, dict):
        parts = [f"{key}: {_flatten(item, is_nested=True)}" for key, item in value.items()]
    elif isinstance(value, list | tuple):
        parts = [_flatten(item, is_nested=True) for item in value]
    elif isinstance(value, bool):
        return "yes" if value else "no"
    else:
        return "none" if value is None else str(value)

    text = ", ".join(parts) or "none"
    return f"({text})" if is_nested and len(parts) > 1 else text


def _read_distributions(texts: Sequence[str]) -> dict[str, Distribution]:
    """Return the values that are distributions. A trace is left out: its file may be gone."""
    distributions = {}
    for text in texts:
        value = _parse(text)
        if not isinstance(value, dict) or "trace" in value.values():
            continue
        try:
            distributions[text] = distribution_from_mapping(value)
        except ValueError:
            continue
    return distributions
