"""Convert an option's value to the first type that the corresponding spec field accepts."""

import json
import re
from collections.abc import Callable, Iterator
from functools import cache
from typing import Annotated, Any, Final, Literal, get_origin

from pydantic import TypeAdapter, ValidationError

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.values import is_disabled, is_enabled, to_duration
from sengu.models.base.spec.base import StrictModel
from sengu.models.base.spec.shapes import get_shape

_NUMBER: Final = re.compile(r"-?\d{1,18}")
_SIZE: Final = re.compile(r"(\d{1,18})([kmg]b?|b)", re.IGNORECASE)
_BYTES: Final = {
    "b": 1,
    "k": 1000,
    "kb": 1024,
    "m": 10**6,
    "mb": 1 << 20,
    "g": 10**9,
    "gb": 1 << 30,
}
"""The size units of ``redis.conf``, as defined at the top of that file."""


def is_scalar(annotation: Any) -> bool:
    """Return whether a field holds a scalar: a number, a string or a Boolean."""
    shape = get_shape(annotation)
    origins: list[Any] = [get_origin(part) for part in shape]
    return all(
        part in (int, str, bool) or origin is Literal
        for part, origin in zip(shape, origins, strict=True)
    )


def make_converter(spec: type[StrictModel], name: str, unit: str) -> Callable[[Directive], Any]:
    """Build a converter to the first type that the spec's field accepts."""
    is_text = str in get_shape(spec.model_fields[name].annotation)

    def read(line: Directive) -> Any:
        text = " ".join(line.words[1:])
        candidates = [text] if is_text else _candidate_values(line, unit)
        for value in candidates:
            if accepts(spec, name, value):
                return value
        return None

    return read


def _candidate_values(line: Directive, unit: str) -> Iterator[Any]:
    """Yield the possible interpretations of a value. An option without a value counts as on."""
    text = line.value
    word = text.lower()

    if not text or is_enabled(line):
        yield from ("yes", "on")
    if is_disabled(line):
        yield from ("no", "off")

    if _NUMBER.fullmatch(text):
        yield int(text)
    if (as_duration := to_duration(text, unit)) is not None:
        yield as_duration
    if size := _SIZE.fullmatch(text):
        yield int(size[1]) * _BYTES[size[2].lower()]

    yield from (text, word, text.upper())


def parse_value(spec: type[StrictModel], name: str, value: object) -> object:
    """Return a drafted value as the spec stores it, so that ``60s`` equals ``1min``."""
    if not accepts(spec, name, value):
        return value
    return _type_adapter(spec, name).validate_json(json.dumps(value))


def format_value(spec: type[StrictModel], name: str, value: object) -> str:
    """Format a value of a spec as in a design."""
    if value is None:
        return "unset"
    if isinstance(value, bool):
        return "yes" if value else "no"
    return str(_type_adapter(spec, name).dump_python(value, mode="json"))


def accepts(spec: type[StrictModel], name: str, value: Any) -> bool:
    """Return whether a value is valid for a field of a spec."""
    try:
        _type_adapter(spec, name).validate_json(json.dumps(value))
    except ValidationError:
        return False
    return True


@cache
def _type_adapter(spec: type[StrictModel], name: str) -> TypeAdapter[Any]:
    field = spec.model_fields[name]
    annotation: Any = field.annotation
    for constraint in field.metadata:
        annotation = Annotated[annotation, constraint]
    return TypeAdapter(annotation, config={"strict": True})
