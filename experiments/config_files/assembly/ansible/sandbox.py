"""Jinja's sandbox, with limits on time and memory.

The sandbox prevents access to Python's internals, but not ``'x' * 10**10`` or nested loops. Here
every iteration and call costs a step, and every value that an expression builds is measured.
"""

import re
from collections.abc import Callable, Iterable, Iterator
from functools import wraps
from typing import Any, Final

from jinja2 import nodes
from jinja2.runtime import Context
from jinja2.sandbox import SandboxedEnvironment
from jinja2.visitor import NodeTransformer

from sengu.experiments.config_files.base.formats.mappings import expanded_size

MAX_SIZE: Final = 1_000_000
"""The maximum size of one value, in characters and items."""

_MAX_STEPS: Final = 3_000_000
"""The step limit for all templates of a repository; reaching it takes about a second."""

_SIZED_BY_NUMBER: Final = {
    "center",
    "ljust",
    "rjust",
    "zfill",
    "expandtabs",
    "to_bytes",
    "indent",
    "batch",
    "slice",
    "round",
    "tojson",
}
_SIZED_BY_PRODUCT: Final = {"replace", "regex_replace", "join", "translate", "indent", "wordwrap"}
_PATTERNS: Final = {"match", "search", "regex", "regex_search", "regex_replace"}
_WIDE_FIELD: Final = re.compile(r"[%:][^\s%{}\d]{0,3}(?:\d*\.)?(?:\d{6}|[*{])")
_NESTED_REPEAT: Final = re.compile(r"[*+]\)[*+{]")


class LimitExceeded(Exception):
    """A template needs too many steps, or builds a value that is too large."""


class Budget:
    """A counter that limits the evaluation steps of all templates."""

    def __init__(self) -> None:
        self._steps = 0

    def spend(self, steps: int) -> None:
        """Count steps; raise LimitExceeded if there are too many."""
        self._steps += steps
        if self._steps > _MAX_STEPS:
            raise LimitExceeded

    def measure(self, value: Any) -> Any:
        """Return the value unchanged; raise LimitExceeded if it is too large."""
        size = expanded_size(value, MAX_SIZE)
        self.spend(size // 20)

        is_huge_number = isinstance(value, int) and value.bit_length() > 1024
        if size > MAX_SIZE or is_huge_number:
            raise LimitExceeded
        return value

    def iterate(self, items: Iterable[Any]) -> Iterator[Any]:
        """Yield the items of a loop, charging each to the budget."""
        for item in items:
            self.spend(3)
            yield item

    def check_call(self, name: str, arguments: Iterable[Any]) -> None:
        """Raise LimitExceeded if a filter or method would allocate too much memory."""
        self.spend(10)
        values = [*arguments]
        sizes = sorted(
            len(value) for value in values if isinstance(value, str | list | tuple | dict)
        )
        numbers = [abs(value) for value in values if isinstance(value, int)]
        texts = [value for value in values if isinstance(value, str)]

        if name in _SIZED_BY_NUMBER and max(numbers, default=0) > 1000:
            raise LimitExceeded

        largest_product = sizes[-1] * sizes[-2] if len(sizes) > 1 else 0
        if name in _SIZED_BY_PRODUCT and largest_product > 50 * MAX_SIZE:
            raise LimitExceeded

        if name.startswith("format") and texts and _WIDE_FIELD.search(texts[0]):
            raise LimitExceeded
        if name in _PATTERNS and len(texts) > 1 and _NESTED_REPEAT.search(texts[1]):
            raise ValueError("a pattern that may backtrack indefinitely")

    def with_limits(self, name: str, function: Callable[..., Any]) -> Callable[..., Any]:
        """Wrap a filter or test, so that its arguments and its result are checked."""

        @wraps(function)
        def call(*arguments: Any, **kwargs: Any) -> Any:
            self.check_call(name, (*arguments, *kwargs.values()))
            return self.measure(function(*arguments, **kwargs))

        return call


class BoundedEnvironment(SandboxedEnvironment):
    """A Jinja sandbox that charges each operator and call to a budget."""

    intercepted_binops = frozenset(("+", "*", "**", "%"))
    budget: Budget

    def call_binop(self, context: Context, operator: str, left: Any, right: Any) -> Any:
        """Apply an operator, unless its result would exceed the limits."""
        if operator == "*":
            for items, count in ((left, right), (right, left)):
                is_sequence = isinstance(items, str | bytes | list | tuple)
                if is_sequence and isinstance(count, int) and len(items) * count > MAX_SIZE:
                    raise LimitExceeded
        if operator == "**" and isinstance(right, int) and right > 1024:
            raise LimitExceeded
        if operator == "%" and isinstance(left, str):
            self.budget.check_call("format", (left,))

        return self.budget.measure(super().call_binop(context, operator, left, right))

    def call(self, context: Context, function: Any, /, *arguments: Any, **kwargs: Any) -> Any:
        """Call a function, unless its arguments or its result exceed the limits."""
        # The sandbox wraps str.format, and a placeholder has every attribute.
        method = getattr(function, "__wrapped__", function)
        owner = getattr(method, "__self__", None)
        name = str(getattr(function, "__name__", ""))
        self.budget.check_call(name, (owner, *arguments, *kwargs.values()))

        result = super().call(context, function, *arguments, **kwargs)
        changes_owner = name in ("extend", "append", "update")
        self.budget.measure(owner if changes_owner else result)
        return result


class Instrumenter(NodeTransformer):
    """An AST transformer that wraps loops in ``_iterate`` and new containers in ``_measure``."""

    def generic_visit(self, node: nodes.Node, *arguments: Any, **kwargs: Any) -> nodes.Node:
        """Instrument a node after its children."""
        node = super().generic_visit(node, *arguments, **kwargs)
        if isinstance(node, nodes.For):
            node.iter = _wrap_in_filter("_iterate", node.iter)

        is_built = isinstance(node, nodes.Concat | nodes.List | nodes.Dict)
        if is_built or (isinstance(node, nodes.Tuple) and node.ctx == "load"):
            return _wrap_in_filter("_measure", node)
        return node


def _wrap_in_filter(name: str, node: nodes.Node) -> nodes.Filter:
    return nodes.Filter(node, name, [], [], None, None, lineno=node.lineno)
