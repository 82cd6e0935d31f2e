"""Sweeps: one design with some parameters varied, under common random numbers.

Any path that ``--set`` accepts can be varied: ``sentinel.foo.quorum=1,2,3``, or a profile value
with the prefix ``profile.``. The points differ in nothing else, so their years are paired.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import product
from math import prod
from typing import Any, Final, NamedTuple

from sengu.experiments.results.summary import DesignSummary
from sengu.sim.clock import NS_PER_S, parse_duration

MAX_POINTS: Final = 1000
"""The maximum number of combinations; more are probably a typo."""

# The maximum number of components in a spec path.
_MAX_DEPTH: Final = 11

_OPENING: Final = "{[("
_CLOSING: Final = "}])"


@dataclass(frozen=True)
class Variation:
    """A parameter's path, the values that it takes as text, and the user's names for those."""

    path: str
    values: tuple[str, ...]
    names: tuple[str, ...] = ()

    def name_value(self, value: str) -> str:
        """Return the name of a value, or the value itself if it has none."""
        return self.names[self.values.index(value)] if self.names else value


def read_variation(text: str) -> Variation:
    """Parse ``path=v1,v2,...``; commas inside brackets or quotes belong to a value.

    Raises ValueError if the path is missing or there are fewer than two values.
    """
    path, equals, listed = text.partition("=")
    values = _split_values(listed)
    if not equals or not path.strip():
        raise ValueError(f"'{text[:60]}': expected path=value,value,... such as redis.foo.x=1,2")
    if len(values) < 2 or not all(values):
        raise ValueError(f"'{text[:60]}': expected at least two values; use --set for one")
    return Variation(path.strip(), tuple(values))


def _split_values(listed: str) -> list[str]:
    """Split a list at the commas that are outside brackets and quotes."""
    parts = [""]
    depth = 0
    quote = ""
    for letter in listed:
        if quote:
            quote = "" if letter == quote else quote
        elif letter in "\"'":
            quote = letter
        elif letter in _OPENING:
            depth += 1
        elif letter in _CLOSING:
            depth -= 1

        if letter == "," and not depth and not quote:
            parts.append("")
        else:
            parts[-1] += letter
    return [part.strip() for part in parts]


def combinations(variations: Sequence[Variation]) -> list[tuple[str, ...]]:
    """Return every combination as ``--set`` arguments, with the last parameter varying fastest.

    Raises ValueError if there are more than :data:`MAX_POINTS`.
    """
    count = prod(len(variation.values) for variation in variations)
    if count > MAX_POINTS:
        raise ValueError(f"{count:,} combinations; at most {MAX_POINTS:,} are run at once")

    settings = [
        [f"{variation.path}={value}" for value in variation.values] for variation in variations
    ]
    return [*product(*settings)]


class GridPoint(NamedTuple):
    """A point of a sweep: its name, its ``--set`` arguments, and its values as tables show them."""

    name: str
    settings: Sequence[str]
    values: Mapping[str, str]


def list_points(variations: Sequence[Variation]) -> list[GridPoint]:
    """Return each of the `combinations`. If one parameter varies, a value's name is the point's."""
    named = [Variation(each.path, each.names or each.values) for each in variations]
    shown = combinations(named)
    names = [label(settings) for settings in shown]
    if len(variations) == 1 and variations[0].names:
        names = list(variations[0].names)

    return [
        GridPoint(name=name, settings=settings, values=name_values(texts))
        for name, settings, texts in zip(names, combinations(variations), shown, strict=True)
    ]


def name_values(settings: Sequence[str]) -> dict[str, str]:
    """Return the values of a point's settings, under the shortest unambiguous paths."""
    paths = []
    values = []
    for setting in settings:
        path, _, value = setting.partition("=")
        paths.append(path)
        values.append(value)
    return dict(zip(name_parameters(paths), values, strict=True))


def label(settings: Sequence[str]) -> str:
    """Return a point's name, which consists of its values."""
    return ", ".join(f"{name}={value}" for name, value in name_values(settings).items())


def name_parameters(dotted_paths: Sequence[str]) -> list[str]:
    """Return each parameter's name: as few trailing components as tell the paths apart."""
    paths = [dotted.split(".") for dotted in dotted_paths]

    depth = 1
    while depth < _MAX_DEPTH and len({tuple(path[-depth:]) for path in paths}) < len(paths):
        depth += 1
    return [_shorten_path(path, depth) for path in paths]


def find_swept_paths(document: Mapping[str, Any], keys: Iterable[str]) -> dict[str, str]:
    """Return each parameter's path in the designs of ``spec.json``, or else the key itself."""
    first, *others = (dict(_flatten(spec)) for spec in document["designs"].values())
    varied: set[str] = set()
    for other in others:
        varied.update(path for path in first | other if other.get(path) != first.get(path))

    paths = {}
    for key in keys:
        matches = [path for path in varied if f".{path}".endswith(f".{key}")]
        paths[key] = matches[0] if len(matches) == 1 else key
    return paths


def _flatten(tree: Mapping[str, Any], prefix: str = "") -> Iterator[tuple[str, object]]:
    for key, value in tree.items():
        yield prefix + key, value
        if isinstance(value, dict):
            yield from _flatten(value, f"{prefix}{key}.")


def parse_numeric_values(texts: Sequence[str]) -> Sequence[int] | Sequence[float] | None:
    """Parse the values as integers, floats or seconds; return None if they are not numeric."""
    for read in (int, float, lambda text: parse_duration(text) / NS_PER_S):
        try:
            return [read(text) for text in texts]
        except ValueError:
            continue
    return None


def parse_durations_s(texts: Sequence[str]) -> Sequence[float] | None:
    """Return the values in seconds, or None unless they are durations with a unit."""
    has_unit = any(text[-1:].isalpha() for text in texts)
    return parse_numeric_values(texts) if has_unit else None


def list_swept_columns(points: Sequence[Mapping[str, str]]) -> dict[str, Sequence[Any]]:
    """Return the values of each swept setting; a duration also gets a column in seconds."""
    columns: dict[str, Sequence[Any]] = {}
    for name in next(iter(points), {}):
        texts = [point[name] for point in points]
        if seconds := parse_durations_s(texts):
            columns |= {name: texts, f"{name}_s": seconds}
        else:
            columns[name] = parse_numeric_values(texts) or texts
    return columns


def group_into_lines(summaries: Sequence[DesignSummary], name: str) -> list[list[DesignSummary]]:
    """Group the points into lines that differ only in the parameter ``name``."""
    lines: dict[tuple[object, ...], list[DesignSummary]] = {}
    for point in summaries:
        others = [(key, value) for key, value in point.swept_values.items() if key != name]
        lines.setdefault((point.profile, *others), []).append(point)
    return [*lines.values()]


def _shorten_path(path: Sequence[str], depth: int) -> str:
    """Return the last components of a path. A profile path keeps its fault's name."""
    if path[0] != "profile":
        return ".".join(path[-depth:])
    if path[1] == "faults":
        return ".".join(path[2:])
    return ".".join(path[1:])
