"""Fingerprints: serialised snapshots of a script's state.

Equal fingerprints imply equal future behaviour. A script's state consists of the positions, locals
and loop iterators of its generators, its module and class variables, the attributes of its host
object, and its scheduled events. If any part cannot be serialised, there is no fingerprint and the
script is simulated in full. State in other modules is not captured; ``static_checks.py`` finds the
scripts that may have such state.
"""

from __future__ import annotations

import gc
import pickle
from collections.abc import Generator
from functools import cache
from io import BytesIO
from types import (
    BuiltinFunctionType,
    CellType,
    CodeType,
    FrameType,
    FunctionType,
    GeneratorType,
    ModuleType,
)
from typing import Any, Final

import simpy

from sengu.models.script.moment import Moment
from sengu.models.script.request import Request
from sengu.sim.state import Entity
from sengu.sim.streams import StreamRandom

_BY_IDENTITY: Final = (
    *(type, ModuleType, BuiltinFunctionType, CodeType),
    *(Entity, simpy.Environment, StreamRandom),
)
"""Types that hold no script state, and are compared by identity."""

_PLAIN: Final = frozenset((int, float, str, bool, type(None), tuple, list, dict))

_FRAME_INTERNALS: Final = (FrameType, FunctionType, CodeType, CellType)
"""The referents of a generator other than its variables and loop iterators."""


class _StatePickler(pickle.Pickler):
    """Pickles a script's state, with times relative to ``now_ns``.

    Classes from ``module_name``, the script's own module, are pickled with their attributes.
    """

    def __init__(self, file: BytesIO, now_ns: int, module_name: str) -> None:
        super().__init__(file, protocol=5)
        self.now_ns = now_ns
        self.module_name = module_name

    def persistent_id(self, obj: Any) -> Any:
        if type(obj) in _PLAIN:
            return None
        if isinstance(obj, type) and obj.__module__ == self.module_name:
            return None
        if isinstance(obj, _BY_IDENTITY):
            return id(obj)
        if isinstance(obj, Moment):
            return "moment", self.now_ns - obj.ns
        if isinstance(obj, Request):
            return obj.key
        return None

    def reducer_override(self, obj: Any) -> Any:
        # Return the references as the state item, so that they can refer back to the object.
        if isinstance(obj, type):
            return tuple, ((id(obj),),), _class_state(obj)
        if isinstance(obj, GeneratorType):
            return tuple, (), _generator_state(obj)
        if isinstance(obj, FunctionType):
            cells = [cell.cell_contents for cell in obj.__closure__ or ()]
            return (
                tuple,
                ((id(obj.__code__),),),
                (*(cells, obj.__defaults__, obj.__kwdefaults__, obj.__dict__),),
            )
        return NotImplemented


def _class_state(obj: type) -> dict[str, object]:
    """Return the attributes and methods of a class that the script defines."""
    return {
        name: getattr(value, "__func__", value)
        for name, value in vars(obj).items()
        if isinstance(value, FunctionType) or not (name.startswith("__") or _is_descriptor(value))
    }


def _is_descriptor(value: object) -> bool:
    """Return whether a class attribute is a descriptor of instance data."""
    return hasattr(type(value), "__get__") and not hasattr(value, "__func__")


def _generator_state(generator: GeneratorType[Any, Any, Any]) -> tuple[object, ...]:
    """Return a generator's position, local variables and loop iterators."""
    frame = generator.gi_frame
    if frame is None:
        return ("over",)
    stack = [obj for obj in gc.get_referents(generator) if not isinstance(obj, _FRAME_INTERNALS)]
    return id(frame.f_code), frame.f_lasti, dict(frame.f_locals), stack


def fingerprint(memory: object, now_ns: int, module_name: str) -> bytes | None:
    """Serialise a script's state, or return None if it cannot be captured completely.

    ``module_name`` is the ``__name__`` of the script's module.
    """
    if not _can_inspect_loops():
        return None
    file = BytesIO()
    try:
        _StatePickler(file, now_ns, module_name).dump(memory)
    except Exception:  # A user's object can raise anything.
        return None
    return file.getvalue()


@cache
def _can_inspect_loops() -> bool:
    """Return whether this interpreter exposes a generator's loop iterators to ``gc``."""

    def loop() -> Generator[None]:
        for _ in range(2):
            yield

    generator = loop()
    next(generator)
    return any(isinstance(obj, type(iter(range(2)))) for obj in gc.get_referents(generator))
