"""Distributions as profiles write them: `{distribution: weibull, shape: 0.7, mean: 1000h}`.

`law` is another name for the key `distribution`. A plain duration such as `30s` is a fixed time.
"""

import difflib
import math
import re
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from pathlib import Path
from typing import Final, TypeVar, cast

from sengu.sim.clock import YEAR_NS, parse_duration, to_seconds
from sengu.sim.distributions.base import Distribution
from sengu.sim.distributions.bounded import Fixed, Uniform
from sengu.sim.distributions.composed import Empirical, Mixture, Replay
from sengu.sim.distributions.counted import Counted, Ranged
from sengu.sim.distributions.parametric import Exponential, Gamma, Lognormal, Weibull
from sengu.sim.encoding import decode_text

T = TypeVar("T")

# A law's accepted parameter sets, each with what makes the law of them. The names are the data's
# own; how a name is read is the same wherever it stands (_NUMBERS, or else a duration).
_Form = tuple[tuple[str, ...], Callable[..., Distribution]]
_NUMBERS: Final = frozenset({"shape", "log-sd", "events", "years"})
_FORMS: Final[dict[str, tuple[_Form, ...]]] = {
    "exponential": (
        (("mean",), Exponential),
        (("median",), Exponential.from_median),
        (("events", "years"), Counted.in_years),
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
_LISTED: Final = {"mixture": "of", "empirical": "values", "trace": "file"}
_LARGEST_TRACE_BYTES: Final = 16_000_000
"""Chosen: a million durations."""

_LAWS: Final = (*_FORMS, *_LISTED)

_TWICE: Final = ("mean", "events", "years")
"""The one form that says the mean twice: as it is taken, and as it was counted."""

_FAR_APART: Final = 3.0
"""Chosen: standard deviations of a count, beyond which a mean is not that of the count."""


class ConflictingKeysError(ValueError):
    """Raised where keys of one mapping say the same thing, and not the same.

    `keys` are all that take part.
    """

    def __init__(self, keys: Iterable[str], message: str) -> None:
        super().__init__(message)
        self.keys = tuple(keys)


def with_law_key(data: Mapping[str, T]) -> Mapping[str, T]:
    """Return the mapping with `distribution` renamed to `law`; unchanged if it has both."""
    if "law" in data:
        return data
    return {"law" if key == "distribution" else key: value for key, value in data.items()}


def compatible_keys(
    key: str, given: Collection[str], chosen: Collection[str], law: object
) -> set[str]:
    """Return which keys of a distribution still hold once one of them has a new value.

    The others say the same thing in another way: a new mean ends a count, and a new median ends a
    mean. `chosen` are those that somebody has set before, and wants to keep if they can stand
    together. All of `given`, if no distribution takes the new one.
    """
    forms = [{*keys} for keys, _ in _FORMS.get(str(law), ()) if keys != _TWICE]
    possible = [keys for keys in forms if key in keys and keys <= {*given}]
    # The first of equals: they are listed from the usual to the unusual.
    best = max(possible, key=lambda keys: (len(keys & {*chosen}), -len(keys)), default={*given})
    return {*best, *({"law"} & {*given})}


def distribution_from_mapping(
    data: Mapping[str, object] | str, base: Path | None = None
) -> Distribution:
    """Return the distribution that `data` describes; a plain duration text is a fixed one.

    `base` is the folder that the file of a trace is relative to (the current one if None).
    Raises ValueError naming the wrong key, what was probably meant, and what is accepted.
    """
    if not isinstance(data, Mapping):
        return Fixed(_duration_s(data, "law"))
    data = _with_one_name(data)
    name = _law_name(data)
    given = [str(key) for key in data if key != "law"]
    if name in _FORMS:
        return _parametric(name, data, given)
    key = _LISTED[name]
    _refuse_unknown(name, given, (key,))
    if key not in data:
        raise ValueError(f"{name} takes {_accepted(name)}; it is missing")
    if name == "trace":
        return Replay(_trace(data[key], base or Path()))
    items = data[key]
    if isinstance(items, str) or not isinstance(items, Sequence):
        raise ValueError(f"{name} {key}: must be a list, not {items!r}")
    if name == "empirical":
        named = enumerate(items, start=1)
        return Empirical(tuple(_duration_s(item, f"{name} value {n}") for n, item in named))
    return _mixture(items, base)


def _with_one_name(data: Mapping[str, object]) -> Mapping[str, object]:
    if {"law", "distribution"} <= {*data}:
        raise ConflictingKeysError(
            ("law", "distribution"), "law and distribution are one key; keep one"
        )
    return with_law_key(data)


def _law_name(data: Mapping[str, object]) -> str:
    if "law" not in data and {"events", "years"} <= set(data):
        return "exponential"
    if "law" not in data:
        close = [str(key) for key in data if _did_you_mean(str(key), ("law", "distribution"))]
        hint = f' (is "{close[0]}" meant?)' if close else ""
        raise ValueError(f'no key "law"{hint}; write for example {{law: exponential, mean: 4h}}')
    name = data["law"]
    if isinstance(name, str) and name in _LAWS:
        return name
    hint = _did_you_mean(str(name), _LAWS)
    raise ValueError(
        f"law: unknown distribution {_shown(name)}{hint}; the distributions are {', '.join(_LAWS)}"
    )


def _parametric(name: str, data: Mapping[str, object], given: list[str]) -> Distribution:
    forms = _FORMS[name]
    known = sorted({key for keys, _ in forms for key in keys})
    _refuse_unknown(name, given, known)
    for keys, make in forms:
        if set(keys) == set(given):
            law = make(*(_parameter(name, key, data[key]) for key in keys))
            if keys == _TWICE:
                _require_one_mean(law, data)
            return law
    got = " + ".join(given) or "nothing"
    raise ConflictingKeysError(given, f"{name} takes {_accepted(name)}; got {got}")


def _require_one_mean(law: Distribution, data: Mapping[str, object]) -> None:
    """Raise Contradiction for a mean under which nobody would count so many events."""
    assert isinstance(law, Counted)
    counted, expected = law.events, law.years * to_seconds(YEAR_NS) / law.mean_s
    # The root of a count has a standard deviation of 1/2, whatever its mean is (Bartlett, 1936).
    if 2 * abs(math.sqrt(counted + 0.5) - math.sqrt(expected)) > _FAR_APART:
        raise ConflictingKeysError(
            _TWICE,
            f"a mean of {data['mean']} is not that of {counted:g} events in {law.years:g} years; "
            "leave one of them out",
        )


def _parameter(name: str, key: str, value: object) -> float:
    if key in _NUMBERS:
        return _number(value, f"{name} {key}")
    return _duration_s(value, f"{name} {key}")


def _mixture(items: Sequence[object], base: Path | None) -> Distribution:
    weights: list[float] = []
    laws: list[Distribution] = []
    for number, item in enumerate(items, start=1):
        where = f"mixture entry {number}"
        if not isinstance(item, Mapping):
            raise ValueError(f"{where}: must be {{weight: ..., law: ...}}, not {item!r}")
        entry = _with_one_name(item)
        _refuse_unknown(where, [str(key) for key in entry], ("weight", "law"))
        for key in ("weight", "law"):
            if key not in entry:
                raise ValueError(f'{where}: no key "{key}"; it takes weight + law')
        weights.append(_number(entry["weight"], f"{where} weight"))
        try:
            laws.append(distribution_from_mapping(cast("Mapping[str, object]", entry["law"]), base))
        except ValueError as error:
            raise ValueError(f"{where}: {error}") from error
    return Mixture(tuple(weights), tuple(laws))


_MISSING: Final = re.compile(r"nan?|n/a|null|none|[-?]|#(n/a|[a-z]+[!?]|div/0!)", re.IGNORECASE)
"""What programs write for a value that they do not have; it is neither heading nor comment."""


def _cell(line: str) -> str:
    """What a line of a trace holds: empty for a comment, and for the line by which Excel is told
    the separator.
    """
    plain = line.strip().rstrip(",;").strip(" \t\"'")
    if _MISSING.fullmatch(plain):
        return plain
    text = line.partition("#")[0].strip().rstrip(",;").strip(" \t\"'")
    return "" if text.lower() == "sep=" else text


def _is_words(text: str) -> bool:
    return not (any(map(str.isdigit, text)) or _MISSING.fullmatch(text))


def _cell_s(text: str) -> float:
    if _SECONDS.fullmatch(text):
        return float(text)
    if _MISSING.fullmatch(text):
        raise ValueError(f'"{text}" is no duration; write one, or leave the line out')
    if re.search(r"[;\t]|,(?![0-9])", text):
        raise ValueError(f'"{text}" has several columns; keep only that of the durations')
    return to_seconds(parse_duration(text))


def _trace(file: object, base: Path) -> tuple[float, ...]:
    """Read a file of one duration a line: seconds, or as anywhere else (`45s`, `00:02:10`).

    Quotes, a comma at the end and a comment after ``#`` are passed over, as is a first line without
    a digit, the heading.
    """
    if not isinstance(file, str):
        raise ValueError(f"trace file: must be a path, not {file!r}")
    path = base / file
    try:
        if path.exists() and not path.is_file():
            raise ValueError(f"trace file: {path} is not a regular file")
        if path.stat().st_size > _LARGEST_TRACE_BYTES:
            raise ValueError(
                f"trace file: {path} is larger than {_LARGEST_TRACE_BYTES // 1_000_000} MB"
            )
        lines = decode_text(path.read_bytes()).splitlines()
    except (OSError, UnicodeDecodeError) as error:
        raise ValueError(f"trace file: cannot read {path}: {error}") from error
    values: list[float] = []
    may_be_heading = True
    for number, line in enumerate(lines, start=1):
        text = _cell(line)
        if not text:
            continue
        is_heading = may_be_heading and _is_words(text)
        may_be_heading = False
        if is_heading:
            continue
        try:
            values.append(_cell_s(text))
        except ValueError as error:
            raise ValueError(f"trace file: {path}:{number}: {error}") from None
    if not values:
        raise ValueError(f"trace file: {path} holds no duration")
    return tuple(values)


def _duration_s(value: object, where: str) -> float:
    # A bare number in a file arrives as one, and its text lets parse_duration say what is missing.
    if isinstance(value, bool) or not isinstance(value, str | int | float):
        raise ValueError(f"{where}: must be a duration such as 30s, not {value!r}")
    try:
        return to_seconds(parse_duration(str(value)))
    except ValueError as error:
        raise ValueError(f"{where}: {error}") from error


def _number(value: object, where: str) -> float:
    if isinstance(value, bool) or not isinstance(value, int | float):
        raise ValueError(f"{where}: must be a number, not {_shown(value)}")
    return float(value)


def _refuse_unknown(where: str, given: Iterable[str], known: Sequence[str]) -> None:
    for key in given:
        if key not in known:
            accepted = _accepted(where) if where in _LAWS else " + ".join(known)
            hint = _did_you_mean(key, known)
            raise ValueError(f'{where}: unknown key "{key}"{hint}; it takes {accepted}')


def _accepted(name: str) -> str:
    if name in _LISTED:
        return _LISTED[name]
    return ", or ".join(" + ".join(keys) for keys, _ in _FORMS[name])


def _did_you_mean(wrong: str, known: Iterable[str]) -> str:
    close = difflib.get_close_matches(wrong, [str(key) for key in known], n=1)
    return f' (did you mean "{close[0]}"?)' if close else ""


def _shown(value: object) -> str:
    return f'"{value}"' if isinstance(value, str) else repr(value)
