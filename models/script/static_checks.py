"""Static checks for what a script accesses outside the simulation.

``fingerprint.py`` captures the state in a script's own variables, classes, functions and host
object. A script that may store state elsewhere, such as in a module or a file, must be simulated in
full. A script that reads the real clock or unseeded random numbers is not reproducible.
"""

import ast
import re
import sys
from collections.abc import Iterator
from typing import Final, NamedTuple

_IO_MODULES: Final = frozenset(
    ("ctypes", "dbm", "io", "pathlib", "shelve", "shutil", "socket", "sqlite3", "subprocess")
) | {"tempfile", "urllib", "http"}
"""Standard modules that can store state outside the program."""

_STATELESS_MODULES: Final = (sys.stdlib_module_names | {"numpy", "sengu", "simpy"}) - _IO_MODULES
"""Modules that store no state for callers of their functions."""

_SAFE_OS_NAMES: Final = frozenset(("environ", "getenv", "name", "path", "sep"))
"""The attributes of `os` that do not touch files or processes."""

_MUTATING_METHODS: Final = frozenset(
    ("add", "append", "appendleft", "clear", "discard", "extend", "insert", "pop", "popitem")
) | {"popleft", "remove", "setdefault", "update"}
"""Methods that mutate containers."""

_NONDETERMINISTIC: Final = re.compile(
    r"time\.(time|monotonic|perf_counter|sleep)(_ns)?|(datetime\.)?(datetime|date)\.(now|utcnow|today)"
    r"|uuid\.uuid[14]|os\.urandom|secrets\.\w+|(np|numpy)\.random\.\w+|random\.SystemRandom"
)
"""Calls that use the real clock or unseeded random numbers."""


def find_unsimulated_calls(tree: ast.Module) -> Iterator[tuple[int, str]]:
    """Yield the line number and name of each call that is not reproducible."""
    for node in ast.walk(tree):
        if isinstance(node, ast.Call) and _NONDETERMINISTIC.fullmatch(
            callee := ast.unparse(node.func)
        ):
            yield node.lineno, callee


class _Imported(NamedTuple):
    """An imported name; ``is_module`` is false for ``from module import name``."""

    name: str
    module: str
    is_module: bool


def may_have_external_state(tree: ast.Module) -> bool:
    """Return whether the code may open files, or store state in an imported module."""
    nodes = list(ast.walk(tree))
    imported = list(_find_imports(nodes))
    if not {item.module.partition(".")[0] for item in imported} <= _STATELESS_MODULES:
        return True
    names = {item.name for item in imported}
    from_imports = {item.name for item in imported if not item.is_module}
    return any(_touches_external_state(node, names, from_imports) for node in nodes)


def _find_imports(nodes: list[ast.AST]) -> Iterator[_Imported]:
    for node in nodes:
        if isinstance(node, ast.Import):
            for alias in node.names:
                yield _Imported(alias.asname or alias.name.partition(".")[0], alias.name, True)
        elif isinstance(node, ast.ImportFrom):
            for alias in node.names:
                yield _Imported(alias.asname or alias.name, node.module or "", False)


def _touches_external_state(node: ast.AST, names: set[str], from_imports: set[str]) -> bool:
    if isinstance(node, ast.Name):
        return node.id in ("open", "exec", "eval", "__import__")
    if not isinstance(node, ast.Attribute | ast.Subscript):
        return False
    inner, root = node.value, _root(node)
    if isinstance(node, ast.Attribute):
        if isinstance(inner, ast.Name) and inner.id == "os" and node.attr not in _SAFE_OS_NAMES:
            return True
        is_part = not isinstance(inner, ast.Name) or root in from_imports
        if node.attr in _MUTATING_METHODS and is_part and root in names:
            return True
    return root in names and not isinstance(node.ctx, ast.Load)


def _root(node: ast.AST) -> str:
    """Return the name at the root of a chain of attributes and subscripts."""
    while isinstance(node, ast.Attribute | ast.Subscript):
        node = node.value
    return node.id if isinstance(node, ast.Name) else ""
