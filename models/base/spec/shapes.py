"""Type introspection of specs: the types that are valid at a path.

Pydantic reports where a value is invalid. This module reads the annotations to find what was
expected there, such as the known keys for "did you mean". A *shape* is the tuple of types that a
location accepts, with unions and `Annotated` unwrapped.
"""

import enum
from collections.abc import Mapping
from functools import cache, lru_cache
from typing import (
    Annotated,
    Any,
    Final,
    Literal,
    TypeAliasType,
    TypeVar,
    Union,
    get_args,
    get_origin,
)

from sengu.models.base.spec.base import StrictModel

type Shape = tuple[Any, ...]

_MAX_KEYS: Final = 8192
"""The size of the caches by key; keys include the names of hosts."""


def get_shape(annotation: Any) -> Shape:
    """Return the types that `annotation` accepts, excluding `None`."""
    if isinstance(annotation, TypeVar):
        return ()
    if isinstance(annotation, TypeAliasType):
        return get_shape(annotation.__value__)
    origin = get_origin(annotation)
    if origin is Annotated:
        return get_shape(get_args(annotation)[0])
    if origin is Union:
        return tuple(part for arm in get_args(annotation) for part in get_shape(arm))
    return () if annotation is type(None) else (annotation,)


@lru_cache(_MAX_KEYS)
def child_shape(shape: Shape, key: str | int) -> Shape:
    """Return the shape of the child at `key`, which is empty if it is unknown."""
    return tuple(part for type_ in shape for part in _child_shape_of_type(type_, key))


@cache
def spec_classes(shape: Shape) -> tuple[type[StrictModel], ...]:
    """Return the spec classes in a shape."""
    return tuple(
        type_ for type_ in shape if isinstance(type_, type) and issubclass(type_, StrictModel)
    )


@cache
def known_keys(shape: Shape) -> tuple[str, ...]:
    """Return the file keys of all spec classes in a shape."""
    keys = {
        field.alias or name: None
        for model in spec_classes(shape)
        for name, field in model.model_fields.items()
    }
    return tuple(keys)


@lru_cache(_MAX_KEYS)
def known_key(key: str, shape: Shape) -> str:
    """Return the canonical spelling of a key, or the key itself if it is unknown.

    For example, `synchronous_mode` becomes `synchronous-mode`, and PostgreSQL's `standbys` becomes
    `replicas`.
    """
    known = known_keys(shape)
    dashed = key.replace("_", "-")
    aliases = (model.other_names.get(dashed, "") for model in spec_classes(shape))
    return next((candidate for candidate in (key, dashed, *aliases) if candidate in known), key)


def choices(shape: Shape) -> list[str]:
    """Return the values that a shape's literals and enumerations allow, as text."""
    values: list[object] = []
    for type_ in shape:
        origin: Any = get_origin(type_)
        if origin is Literal:
            values += get_args(type_)
        elif isinstance(type_, type) and issubclass(type_, enum.Enum):
            values += [member.value for member in type_]
    return [str(choice) for choice in values]


def coerce_literal(value: object, shape: Shape) -> object:
    """Convert a number to the matching string literal, if the shape does not allow the number.

    YAML parses the version 0.10 as the number 0.1, and the version 2015 as an integer.
    """
    if isinstance(value, bool) or not isinstance(value, int | float):
        return value
    literals: list[object] = []
    for type_ in shape:
        origin: Any = get_origin(type_)
        literals += get_args(type_) if origin is Literal else ()
    if value in literals:
        return value
    return next(
        (text for text in literals if isinstance(text, str) and _parse_number(text) == value), value
    )


def _parse_number(text: str) -> float | None:
    try:
        return float(text)
    except ValueError:
        return None


def append_unit(key: str, value: object, shape: Shape) -> object:
    """Append the implied unit to a bare number, such as `down-after-milliseconds: 5000`.

    ``shape`` is that of the enclosing mapping.
    """
    if not isinstance(value, int) or isinstance(value, bool):
        return value
    unit = unit_of(key, shape)
    # `inter: 2` may well be intended as seconds, so leave it to fail validation.
    is_ambiguous = unit == "ms" and 0 < value < 50 and not key.endswith("-milliseconds")
    return f"{value}{unit}" if unit and not is_ambiguous else value


def unit_of(key: str, shape: Shape) -> str:
    """Return the real program's unit for an option, or an empty string if it is unknown."""
    if key.endswith("-milliseconds"):
        return "ms"
    return next((model.units[key] for model in spec_classes(shape) if key in model.units), "")


@cache
def is_table(shape: Shape) -> bool:
    """Return whether the shape is a mapping with user-defined keys."""
    return any(_is_mapping(type_) for type_ in shape)


@cache
def is_list(shape: Shape) -> bool:
    """Return whether the shape accepts only a list."""
    origins: list[Any] = [get_origin(type_) for type_ in shape]
    return bool(origins) and all(origin is tuple for origin in origins)


def _is_mapping(type_: Any) -> bool:
    origin = get_origin(type_)
    return isinstance(origin, type) and issubclass(origin, Mapping)


def _child_shape_of_type(type_: Any, key: str | int) -> Shape:
    arguments = get_args(type_)
    if isinstance(key, int):
        origin: Any = get_origin(type_)
        if not arguments or not isinstance(origin, type) or _is_mapping(type_):
            return ()
        return get_shape(arguments[0])
    if _is_mapping(type_):
        return get_shape(arguments[1])
    return next((_fields(model).get(key, ()) for model in spec_classes((type_,))), ())


@cache
def _fields(model: type[StrictModel]) -> Mapping[str, Shape]:
    """Return the shape of each field of a spec, by both its file key and its Python name."""
    return {
        key: get_shape(field.annotation)
        for name, field in model.model_fields.items()
        for key in (field.alias or name, name)
    }
