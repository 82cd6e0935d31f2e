"""Fingerprints: serialised snapshots of a script's state.

Equal fingerprints imply equal future behaviour. A script's state consists of the positions and
locals of its generators (see ``visible_state.py``), its module and class variables, the attributes
of its host object, and its scheduled events.

If any part cannot be serialised, there is no fingerprint and the script is simulated in full. State
in other modules is not captured; ``static_checks.py`` finds the scripts that may have such state.
"""

import pickle
from io import BytesIO
from types import (
    BuiltinFunctionType,
    CodeType,
    FunctionType,
    GeneratorType,
    ModuleType,
)
from typing import Any, Final

import simpy

from sengu.models.script.code import Code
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


class _StatePickler(pickle.Pickler):
    """Pickles a script's state, with times relative to ``now_ns``.

    Classes from ``module_name``, the script's own module, are pickled with their attributes.
    """

    def __init__(self, file: BytesIO, now_ns: int, code: Code, module_name: str) -> None:
        super().__init__(file, protocol=5)
        self.now_ns = now_ns
        self.code = code
        self.module_name = module_name

    def persistent_id(self, obj: Any) -> Any:
        if type(obj) in _PLAIN:
            return None
        if isinstance(obj, type) and obj.__module__ == self.module_name:
            return None
        if isinstance(obj, BuiltinFunctionType) and not isinstance(obj.__self__, _BY_IDENTITY):
            # A bound method, such as a list's `pop`, has the state of its object.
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
            return tuple, (), _generator_state(obj, self.code)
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


def _generator_state(generator: GeneratorType[Any, Any, Any], code: Code) -> tuple[object, ...]:
    """Return a generator's position, its local variables, and the iterator that it delegates to.

    Raises PicklingError if it may have further state.
    """
    frame = generator.gi_frame
    if frame is None:
        return ("over",)

    # Neither a library's generator nor a generator expression or lambda was rewritten.
    function = frame.f_code
    is_rewritten = function.co_filename == code.file and function.co_name.isidentifier()
    if not is_rewritten or frame.f_lineno in code.opaque_lines:
        raise pickle.PicklingError(f"{function.co_name} has state outside its variables")
    return id(function), frame.f_lasti, dict(frame.f_locals), generator.gi_yieldfrom


def fingerprint(memory: object, now_ns: int, code: Code, module_name: str) -> bytes | None:
    """Serialise a script's state, or return None if it cannot be captured completely.

    ``module_name`` is the ``__name__`` of the script's module.
    """
    file = BytesIO()
    try:
        _StatePickler(file, now_ns, code, module_name).dump(memory)
    except Exception:  # A user's object can raise anything.
        return None
    return file.getvalue()
