"""Describe the Python interface: public names, parameters, and the attributes of sample objects."""

from __future__ import annotations

import inspect
import json
import re
from collections import deque
from collections.abc import Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any, Final

import sengu

Parameters = list[dict[str, Any]]

MAX_DEPTH: Final = 9
"""Steps in an expression such as `a.b[0].c`; the sample objects end before that."""
INTERNAL_MEMBERS: Final = frozenset(
    ("badness", "error_at", "parts", "first_residual_ns", "residual_at", "sample_ns", "value_at")
)
DOCUMENTED: Final = json.loads(Path(__file__).with_name("documented.json").read_bytes())
"""Attributes of unexported classes that a manual, notebook or sample program has used."""


def parameters(function: Any) -> Parameters | None:
    """Return name, kind and default of each parameter; None if there is no signature."""
    try:
        signature = inspect.signature(function)
    except (TypeError, ValueError):
        return None
    return [_parameter(parameter) for parameter in signature.parameters.values()]


def _parameter(parameter: inspect.Parameter) -> dict[str, Any]:
    described = {"name": parameter.name, "kind": parameter.kind.name}
    if parameter.default is not parameter.empty:
        described["default"] = re.sub(r" at 0x\w+", "", repr(parameter.default))
    return described


def _is_ours(cls: type) -> bool:
    return cls.__module__.partition(".")[0] == "sengu"


def _is_public(cls: type, name: str) -> bool:
    """Whether a member is public, and not inherited from Python or a library."""
    owner = next((base for base in cls.__mro__ if name in vars(base)), cls)
    return not name.startswith(("_", "model_")) and name not in INTERNAL_MEMBERS and _is_ours(owner)


def _methods(cls: type) -> dict[str, Parameters | None]:
    members = {
        name: inspect.getattr_static(cls, name) for name in dir(cls) if _is_public(cls, name)
    }
    return {
        name: parameters(getattr(cls, name))
        for name, member in members.items()
        if isinstance(member, (staticmethod, classmethod)) or inspect.isfunction(member)
    }


def public_names() -> dict[str, Any]:
    """Describe each name of `import sengu`: its parameters, and a class's methods and bases."""
    public = {name: getattr(sengu, name) for name in sorted(sengu.__all__)}
    described: dict[str, Any] = {}
    for name, value in public.items():
        if not callable(value):
            described[name] = {"is": type(value).__name__}
        elif isinstance(value, type):
            bases = {other for other in public if public[other] in value.__mro__} - {name}
            builtin = {base.__name__ for base in value.__mro__ if base.__module__ == "builtins"}
            described[name] = {
                "is": "class",
                "parameters": parameters(value),
                "methods": _methods(value),
                "subclass_of": sorted(bases | builtin),
            }
        else:
            described[name] = {"is": "function", "parameters": parameters(value)}
    return described


def kind_of(value: Any) -> str:
    """Classify a value by what a program can do with it, whatever its class is called."""
    if value is None:
        return "nothing"
    if type(value).__name__ in ("DataFrame", "Series", "Figure", "module"):
        return type(value).__name__
    plain = {bool: "bool", str: "text", bytes: "bytes", Path: "path", BaseException: "exception"}
    for cls, kind in plain.items():
        if isinstance(value, cls):
            return kind
    if isinstance(value, (int, float)) or hasattr(value, "dtype"):
        return "number"
    if hasattr(value, "keys"):
        return "mapping"
    if isinstance(value, (list, tuple)) and not hasattr(value, "_fields"):
        return "sequence"
    return "call" if inspect.ismethod(value) or inspect.isfunction(value) else "object"


def columns(frame: Any) -> dict[str, str]:
    """Classify each column of a data frame as number, bool or text."""

    def kind(dtype: str) -> str:
        if re.match(r"u?int|float", dtype):
            return "number"
        return "bool" if "bool" in dtype else "text"

    return {str(name): kind(str(frame[name].dtype).lower()) for name in frame.columns}


def _offered_attributes(value: Any, public_classes: set[type]) -> list[str]:
    """Return the file keys of a spec, all members of a public class, or the documented ones."""
    cls = type(value)
    if hasattr(cls, "model_fields"):
        return list(cls.model_fields)
    return dir(value) if cls in public_classes else DOCUMENTED.get(cls.__name__, [])


def _children(path: str, value: Any, public_classes: set[type]) -> Iterator[tuple[str, Any]]:
    """Yield the expressions one step below ``path``, with their values."""
    kind, cls = kind_of(value), type(value)
    if kind == "mapping":
        yield from ((f"{path}[{key!r}]", value[key]) for key in value if isinstance(key, str))
    elif kind == "sequence" and value:
        yield f"{path}[0]", value[0]
    elif kind in ("object", "exception") and _is_ours(cls):
        for name in _offered_attributes(value, public_classes):
            if _is_public(cls, name):
                with suppress(AttributeError):
                    yield f"{path}.{name}", getattr(value, name)


def explore(roots: Mapping[str, Any]) -> dict[str, Any]:
    """Return the kind of each expression reachable from ``roots``, and the columns of data frames.

    A class is public if sengu exports it or returns it as a root. Each is explored only once.
    """
    exported = (getattr(sengu, name) for name in sengu.__all__)
    public_classes = {*map(type, roots.values()), *filter(inspect.isclass, exported)}
    values: dict[str, Any] = {}
    frames: dict[str, Any] = {}
    seen: set[type] = set()
    queue = deque(roots.items())
    while queue:
        path, value = queue.popleft()
        kind = kind_of(value)
        values[path] = {"call": parameters(value)} if kind == "call" else kind
        if kind == "DataFrame":
            frames[path] = columns(value)
        if kind in ("object", "exception"):
            if type(value) in seen:
                continue
            seen.add(type(value))
        if len(re.findall(r"\.|\[", path)) < MAX_DEPTH:
            queue += _children(path, value, public_classes)
    return {"values": values, "columns": frames}
