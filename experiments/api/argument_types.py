"""Argument types of the public functions, and their analysis for the command line.

Each alias carries a `Role`, from which the command derives its option. Classes that are slow to
import stand behind ``type`` statements, which ``sengu --help`` does not evaluate.
"""

import inspect
from annotationlib import Format, ForwardRef
from collections.abc import Callable, Iterable, Mapping, Sequence
from enum import Enum, auto
from pathlib import Path
from types import FunctionType, NoneType, UnionType
from typing import Annotated, Any, Final, NamedTuple, get_args, get_origin

lazy import pandas as pd


class Role(Enum):
    """The meaning of an argument whose Python type alone is ambiguous."""

    DESIGN = auto()
    PROFILE = auto()
    SCRIPT = auto()
    SHARE = auto()
    PRICE = auto()
    PAIRS = auto()
    VARIATIONS = auto()


class Output(Enum):
    """The kind of an output path.

    A ``PICTURE`` takes its format from its suffix. A ``FOLDER`` may already contain other files.
    """

    FILE = auto()
    PICTURE = auto()
    FOLDER = auto()


type RecordsLike = str | Path | pd.DataFrame
"""Records of outages: a file, or a table with a row for each."""

Script = Annotated[str | Path | Callable[..., Any], Role.SCRIPT]
"""A function, or the path of a Python file."""

Share = Annotated[float, Role.SHARE]
"""A fraction such as 0.05, which may also be written as ``"5%"``."""

Price = Annotated[float | str, Role.PRICE]
"""A number such as 1200, or a string that includes the currency: ``"1200 EUR"``."""

Pairs = Annotated[str | Sequence[str] | Mapping[str, object], Role.PAIRS]
"""One ``"name=value"`` string, a list of them, or a dict."""

Varied = Annotated[
    Mapping[str, Sequence[object] | Mapping[str, object]] | Sequence[str], Role.VARIATIONS
]
"""The values of each path, which a dict may name; or strings such as ``"a.quorum=1,2"``."""

_COLLECTIONS: Final = (Sequence, Iterable, Mapping)
_SCALARS: Final = (int, float, bool, Path)


class ArgumentType(NamedTuple):
    """An annotation, reduced to what the command line needs.

    Attributes:
        role: the role of the type alias in the annotation, if any.
        scalar: the type that one command-line word is converted to.
        is_multiple: whether the argument takes several values, so that its option is repeatable.
        is_optional: whether the argument accepts None.
    """

    role: Role | None
    scalar: type
    is_multiple: bool
    is_optional: bool


def read_signature(function: Callable[..., Any]) -> inspect.Signature:
    """Return a function's signature with its annotations as text, without loading a lazy import.

    `annotationlib` evaluates annotations even for their text, so it gets them without their module.
    """
    assert isinstance(function, FunctionType)
    assert isinstance(function.__annotate__, FunctionType)
    copy = FunctionType(
        function.__code__,
        {},
        argdefs=function.__defaults__,
        closure=function.__closure__,
        kwdefaults=function.__kwdefaults__,
    )
    annotate = function.__annotate__
    copy.__annotate__ = FunctionType(annotate.__code__, {}, closure=annotate.__closure__)
    return inspect.signature(copy, annotation_format=Format.STRING)


def analyse_annotation(annotation: str, function: Callable[..., Any]) -> ArgumentType:
    """Evaluate the text of an annotation of ``function``, and analyse it."""
    evaluated = ForwardRef(annotation).evaluate(globals=function.__globals__)
    is_union = isinstance(evaluated, UnionType)
    members = get_args(evaluated) if is_union else (evaluated,)
    role = _find_role(evaluated)
    has_collection = any(get_origin(member) in _COLLECTIONS for member in members)
    return ArgumentType(
        role,
        members[0] if members[0] in _SCALARS else str,
        is_multiple=has_collection or role in (Role.PAIRS, Role.VARIATIONS),
        is_optional=NoneType in members,
    )


def _find_role(annotation: object) -> Role | None:
    if isinstance(annotation, Role):
        return annotation
    return next(filter(None, map(_find_role, get_args(annotation))), None)


class DefaultIncidents(int):
    """The default of ``incidents``; unlike an explicit number, it simulates no whole years."""
