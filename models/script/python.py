"""The builtins of a script, with replacements for those that bypass the simulation.

``random`` draws from the script's own stream, so a seed reproduces the run. ``print`` writes to
standard error, because standard output carries the result.
"""

import builtins
import sys
from types import ModuleType
from typing import Any

from sengu.sim.streams import StreamRandom, random_module


def make_builtins(stream: StreamRandom) -> ModuleType:
    """Return a ``builtins`` module in which ``import random`` uses ``stream``."""
    real_import = builtins.__import__
    module, script_builtins = random_module(stream), ModuleType("builtins")

    def import_(name: str, *args: Any, **kwargs: Any) -> ModuleType:
        return module if name == "random" else real_import(name, *args, **kwargs)

    vars(script_builtins).update(vars(builtins), __import__=import_, print=_print)
    return script_builtins


def _print(*values: object, file: Any = None, **kwargs: Any) -> None:
    print(*values, file=sys.stderr if file is None else file, **kwargs)
