"""Parse distributions from mappings such as `{distribution: weibull, shape: 0.7, mean: 1000h}`.

The key `law` is an alias of `distribution`. A plain duration such as `30s` is a fixed value.
"""

import math
import re
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from pathlib import Path
from typing import Final, cast

from sengu.sim.clock import YEAR_NS, parse_duration, to_seconds
from sengu.sim.distributions.base import Distribution
from sengu.sim.distributions.bounded import Fixed, Uniform
from sengu.sim.distributions.composed import Empirical, Mixture, Replay
from sengu.sim.distributions.counted import Counted, Ranged
from sengu.sim.distributions.parametric import Exponential, Gamma, Lognormal, Weibull
from sengu.sim.encoding import DecodeError, decode_text
from sengu.sim.suggestions import did_you_mean, nearest

# A form is an accepted set of parameters with its constructor. Parameters in _NUMBERS are plain
# numbers; all others are durations.
_Form = tuple[tuple[str, ...], Callable[..., Distribution]]
_NUMBERS: Final = frozenset({"shape", "log-sd", "events", "years"})
_FORMS: Final[dict[str, tuple[_Form, ...]]] = {
    "exponential": (
        (("mean",), Exponential),
        (("median",), Exponential.from_median),
        (("events", "years"), Counted.from_event_count),
        (("mean", "events", "years"), Counted),
        (("mean", "low", "high"), Ranged),
    ),
    "weibull": (
        (("mean", "shape"), Weibull.from_mean_shape),
        (("shape", "scale"), Weibull),
        (("median", "p95"), Weibull.from_median_p95),
    ),
    "lognormal": (
        (("median", "log-sd"), Lognormal),
        (("mean", "log-sd"), Lognormal.from_mean_spread),
        (("mean", "median"), Lognormal.from_mean_median),
        (("median", "p95"), Lognormal.from_median_p95),
    ),
    "gamma": ((("shape", "mean"), Gamma), (("mean", "p95"), Gamma.from_mean_p95)),
    "uniform": ((("low", "high"), Uniform),),
    "fixed": ((("value",), Fixed),),
}
_SECONDS: Final = re.compile(r"[0-9]*\.?[0-9]+(?:[eE][-+]?[0-9]{1,2})?|[0-9]+\.")
_SINGLE_KEY: Final = {"mixture": "of", "empirical": "values", "trace": "file"}
_MAX_TRACE_BYTES: Final = 16_000_000
"""An arbitrary limit, enough for a million durations."""

_ALIAS: Final = "law"

_FAMILIES: Final = (*_FORMS, *_SINGLE_KEY)

_REDUNDANT_FORM: Final = ("mean", "events", "years")
"""The only form that gives the mean twice: directly, and as a count of events."""

_MAX_DEVIATIONS: Final = 3.0
"""How many standard deviations an event count may be from its expected value; arbitrary."""


class ConflictingKeysError(ValueError):
    """Raised when keys of one mapping conflict; `keys` lists all that are involved."""

    def __init__(self, keys: Iterable[str], message: str) -> None:
        super().__init__(message)
        self.keys = tuple(keys)


def rename_distribution_key[T](data: Mapping[str, T]) -> Mapping[str, T]:
    """Return the mapping with `law` renamed to `distribution`; unchanged if it has both."""
    if "distribution" in data:
        return data
    return {"distribution" if key == _ALIAS else key: value for key, value in data.items()}


def compatible_keys(
    key: str, present: Collection[str], preferred: Collection[str], family: object
) -> set[str]:
    """Return the keys of a distribution that remain valid after `key` is overridden.

    Keys that parameterise the distribution in another way are dropped: a new mean replaces a count,
    and a new median replaces a mean. `preferred` are keys that were overridden earlier and are
    retained where possible. If no form accepts `key`, all of `present` are returned.
    """
    forms = [{*keys} for keys, _ in _FORMS.get(str(family), ()) if keys != _REDUNDANT_FORM]
    candidates = [keys for keys in forms if key in keys and keys <= {*present}]
    # max() returns the first of equal candidates, and the usual forms are listed first.
    best = max(
        candidates, key=lambda keys: (len(keys & {*preferred}), -len(keys)), default={*present}
    )
    return {*best, *({"distribution"} & {*present})}


def distribution_from_mapping(
    data: Mapping[str, object] | str, base: Path | None = None
) -> Distribution:
    """Parse a distribution from a mapping, or a fixed one from a duration such as `30s`.

    Trace files are resolved relative to `base`, which defaults to the working directory. Raises
    ValueError with the invalid key, a suggestion and the accepted keys.
    """
    if not isinstance(data, Mapping):
        return Fixed(_parse_duration_s(data, "distribution"))
    written_key = _ALIAS if _ALIAS in data else "distribution"
    data = _resolve_alias(data)
    name = _family_name(data, written_key)
    keys = [str(key) for key in data if key != "distribution"]
    if name in _FORMS:
        return _parse_parametric(name, data, keys)
    key = _SINGLE_KEY[name]
    _reject_unknown_keys(name, keys, (key,))
    if key not in data:
        raise ValueError(f"{name} needs the key {_describe_forms(name)}")
    if name == "trace":
        return Replay(_read_trace(data[key], base or Path()))
    items = data[key]
    if isinstance(items, str) or not isinstance(items, Sequence):
        raise ValueError(f"{name} {key} must be a list, not {items!r}")
    if name == "empirical":
        numbered = enumerate(items, start=1)
        return Empirical(
            tuple(_parse_duration_s(item, f"{name} value {n}") for n, item in numbered)
        )
    return _parse_mixture(items, base)


def _resolve_alias(data: Mapping[str, object]) -> Mapping[str, object]:
    if {"distribution", _ALIAS} <= {*data}:
        raise ConflictingKeysError(
            (_ALIAS, "distribution"), "law and distribution are synonyms; use only one"
        )
    return rename_distribution_key(data)


def _family_name(data: Mapping[str, object], written_key: str) -> str:
    if "distribution" not in data and {"events", "years"} <= set(data):
        return "exponential"
    if "distribution" not in data:
        close = [str(key) for key in data if nearest(str(key), ("distribution", _ALIAS))]
        hint = f' (did you misspell it as "{close[0]}"?)' if close else ""
        example = "{distribution: exponential, mean: 4h}"
        raise ValueError(f'missing key "distribution"{hint}; for example {example}')
    name = data["distribution"]
    if isinstance(name, str) and name in _FAMILIES:
        return name
    hint = did_you_mean(str(name), _FAMILIES)
    raise ValueError(
        f"{written_key}: unknown distribution {_quote(name)}; "
        f"the distributions are {', '.join(_FAMILIES)}{hint}"
    )


def _parse_parametric(name: str, data: Mapping[str, object], present: list[str]) -> Distribution:
    forms = _FORMS[name]
    known = sorted({*keys for keys, _ in forms})
    _reject_unknown_keys(name, present, known)
    for keys, make in forms:
        if set(keys) == set(present):
            distribution = make(*(_parse_parameter(name, key, data[key]) for key in keys))
            if keys == _REDUNDANT_FORM:
                _check_mean_matches_count(distribution, data)
            return distribution
    got = " + ".join(present) or "nothing"
    raise ConflictingKeysError(present, f"{name} takes {_describe_forms(name)}; got {got}")


def _check_mean_matches_count(distribution: Distribution, data: Mapping[str, object]) -> None:
    """Raise ConflictingKeysError if the event count is implausible under the given mean."""
    assert isinstance(distribution, Counted)
    counted, expected = (
        distribution.events,
        distribution.years * to_seconds(YEAR_NS) / distribution.mean_s,
    )
    # The square root of a Poisson count has a standard deviation of about 1/2 (Bartlett, 1936).
    if 2 * abs(math.sqrt(counted + 0.5) - math.sqrt(expected)) > _MAX_DEVIATIONS:
        raise ConflictingKeysError(
            _REDUNDANT_FORM,
            f"a mean of {data['mean']} is inconsistent with {counted:g} events in "
            f"{distribution.years:g} years; remove either the mean or the event count",
        )


def _parse_parameter(name: str, key: str, value: object) -> float:
    if key in _NUMBERS:
        return _parse_number(value, f"{name} {key}")
    return _parse_duration_s(value, f"{name} {key}")


def _parse_mixture(items: Sequence[object], base: Path | None) -> Distribution:
    weights: list[float] = []
    components: list[Distribution] = []
    for number, item in enumerate(items, start=1):
        context = f"mixture entry {number}"
        if not isinstance(item, Mapping):
            raise ValueError(f"{context} must be {{weight: ..., distribution: ...}}, not {item!r}")
        entry = _resolve_alias(item)
        _reject_unknown_keys(context, [str(key) for key in entry], ("weight", "distribution"))
        for key in ("weight", "distribution"):
            if key not in entry:
                raise ValueError(
                    f'{context}: missing key "{key}"; each entry needs "weight" and "distribution"'
                )
        weights.append(_parse_number(entry["weight"], f"{context} weight"))
        component = cast("Mapping[str, object]", entry["distribution"])
        try:
            components.append(distribution_from_mapping(component, base))
        except ValueError as error:
            raise ValueError(f"{context}: {error}") from error
    return Mixture(tuple(weights), tuple(components))


_MISSING: Final = re.compile(r"nan?|n/a|null|none|[-?]|#(n/a|[a-z]+[!?]|div/0!)", re.IGNORECASE)
"""Placeholders for missing values, which must not be mistaken for a heading or a comment."""


def _extract_cell(line: str) -> str:
    """Return the value on a line of a trace; empty for a comment or Excel's ``sep=`` line."""
    plain = line.strip().rstrip(",;").strip(" \t\"'")
    if _MISSING.fullmatch(plain):
        return plain
    text = line.partition("#")[0].strip().rstrip(",;").strip(" \t\"'")
    return "" if text.lower() == "sep=" else text


def _is_heading(text: str) -> bool:
    return not (any(map(str.isdigit, text)) or _MISSING.fullmatch(text))


def _parse_cell_s(text: str) -> float:
    if _SECONDS.fullmatch(text):
        return float(text)
    if _MISSING.fullmatch(text):
        raise ValueError(f'"{text}" is not a duration; correct or remove the line')
    if re.search(r"[;\t]|,(?![0-9])", text):
        raise ValueError(f'"{text}" has several columns; keep only the durations')
    return to_seconds(parse_duration(text))


def _read_trace(file: object, base: Path) -> tuple[float, ...]:
    """Read a file with one duration per line: seconds, or text such as `45s` or `00:02:10`.

    Quotes, trailing commas and ``#`` comments are ignored. A first line without digits is a
    heading.
    """
    if not isinstance(file, str):
        raise ValueError(f"trace file must be a path, not {file!r}")
    path = base / file
    try:
        if path.exists() and not path.is_file():
            raise ValueError(f"trace file: {path} is not a regular file")
        if path.stat().st_size > _MAX_TRACE_BYTES:
            raise ValueError(
                f"trace file: {path} is larger than {_MAX_TRACE_BYTES // 1_000_000} MB"
            )
        lines = decode_text(path.read_bytes()).splitlines()
    except DecodeError as error:
        raise ValueError(f"trace file: {path}:{error.line}: {error}") from None
    except OSError as error:
        raise ValueError(f"trace file: cannot read {path}: {error}") from error
    values: list[float] = []
    may_be_heading = True
    for number, line in enumerate(lines, start=1):
        text = _extract_cell(line)
        if not text:
            continue
        is_heading = may_be_heading and _is_heading(text)
        may_be_heading = False
        if is_heading:
            continue
        try:
            values.append(_parse_cell_s(text))
        except ValueError as error:
            raise ValueError(f"trace file: {path}:{number}: {error}") from None
    if not values:
        raise ValueError(f"trace file: {path} contains no durations")
    return tuple(values)


def _parse_duration_s(value: object, context: str) -> float:
    # Convert bare numbers to text too, so that parse_duration reports the missing unit.
    if isinstance(value, bool) or not isinstance(value, str | int | float):
        raise ValueError(f"{context} must be a duration such as 30s, not {value!r}")
    try:
        return to_seconds(parse_duration(str(value)))
    except ValueError as error:
        raise ValueError(f"{context}: {error}") from error


def _parse_number(value: object, context: str) -> float:
    if isinstance(value, bool) or not isinstance(value, int | float):
        raise ValueError(f"{context} must be a number, not {_quote(value)}")
    return float(value)


def _reject_unknown_keys(context: str, keys: Iterable[str], known: Sequence[str]) -> None:
    for key in keys:
        if key not in known:
            accepted = _describe_forms(context) if context in _FAMILIES else " + ".join(known)
            hint = did_you_mean(key, known)
            raise ValueError(f'{context}: unknown key "{key}"; it takes {accepted}{hint}')


def _describe_forms(name: str) -> str:
    if name in _SINGLE_KEY:
        return _SINGLE_KEY[name]
    return ", or ".join(" + ".join(keys) for keys, _ in _FORMS[name])


def _quote(value: object) -> str:
    return f'"{value}"' if isinstance(value, str) else repr(value)
