"""The source code of user scripts, which is supplied separately from the design.

A design contains only a script's name and the hash of its code, so opening someone else's design or
study never executes code. This module looks up the supplied code by function name or by hash.
"""

import ast
import builtins
import linecache
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field
from functools import cached_property, lru_cache
from hashlib import sha256
from importlib.util import decode_source
from pathlib import Path
from types import CodeType, ModuleType
from typing import Any, Final

from sengu.models.base.errors import SenguError
from sengu.models.script.static_checks import find_unsimulated_calls, may_have_external_state
from sengu.models.script.visible_state import ITER, expose_state, find_opaque_lines

PREFIX: Final = "sha256:"


class CodeError(SenguError):
    """An error in a user's script: its location and cause, in one line."""

    has_location = True


@dataclass(frozen=True)
class Code:
    """The source code of a script.

    A design stores only the ``digest``. ``text`` is None if the code has not been supplied.
    """

    digest: str
    text: str | None = field(default=None, compare=False, repr=False)
    file: str = field(default="", compare=False)

    @classmethod
    def from_text(cls, text: str, file: str) -> Code:
        """Create a Code from its text, and register it in this process.

        Raises CodeError if the text is not valid Python.
        """
        code = cls(PREFIX + sha256(text.encode()).hexdigest(), text, file)
        _compile(text, file)
        _KNOWN[code.digest] = code
        return code

    @classmethod
    def read(cls, file: Path) -> Code:
        """Read the code in a file. Raises CodeError if it is unreadable or not valid Python."""
        try:
            text = decode_source(file.read_bytes())
        except OSError as error:
            raise CodeError(f"{file}: {str(error.strerror).lower()}") from None
        except UnicodeDecodeError, SyntaxError, LookupError:
            cause = "is not UTF-8, and has no valid coding line"
            raise CodeError(f"{file} {cause}; save the file as UTF-8") from None
        return cls.from_text(text, str(file))

    @cached_property
    def tree(self) -> ast.Module:
        """The code's abstract syntax tree."""
        return ast.parse(self.text or "")

    @cached_property
    def functions(self) -> tuple[str, ...]:
        """The names of the code's public top-level functions."""
        names = (node.name for node in self.tree.body if isinstance(node, ast.FunctionDef))
        return tuple(name for name in names if not name.startswith("_"))

    @cached_property
    def may_remember_elsewhere(self) -> bool:
        """Whether the code may store state externally, such as in a file or another module.

        A fingerprint (a snapshot of a script's state, see ``fingerprint.py``) does not capture such
        state, so the script's loop cannot be skipped.
        """
        return may_have_external_state(self.tree)

    @cached_property
    def opaque_lines(self) -> frozenset[int]:
        """The lines at which a waiting generator has state that a fingerprint cannot see."""
        return find_opaque_lines(self.tree)

    def load(self, function: str, builtins: ModuleType = builtins) -> Callable[..., Any]:
        """Execute the code in a fresh namespace, and return one of its functions.

        ``builtins`` replaces the standard ``builtins`` module.
        """
        assert self.text is not None
        module_globals = {"__name__": function, "__file__": self.file, "__builtins__": builtins}
        namespace: dict[str, Any] = {**module_globals, ITER: iter}
        exec(_compile(self.text, self.file), namespace)
        entry_point: Callable[..., Any] = namespace[function]
        return entry_point


_KNOWN: Final[dict[str, Code]] = {}

_USED: Final[set[str]] = set()
"""The digests of the code that any design has used in this process."""

_AVAILABLE: Final[ContextVar[tuple[Code, ...]]] = ContextVar("given", default=())
"""The code for the designs that are loaded now. A validator needs it, wherever one is parsed."""


@lru_cache(maxsize=64)
def _compile(text: str, file: str) -> CodeType:
    # Let tracebacks show the source even without the file, as on another machine or in a notebook.
    linecache.cache[file] = len(text), None, text.splitlines(keepends=True), file
    try:
        return compile(expose_state(ast.parse(text, file)), file, "exec", dont_inherit=True)
    except SyntaxError as error:
        raise CodeError(f"{file}:{error.lineno}: {error.msg}") from None


@contextmanager
def use_code(codes: Iterable[Code]) -> Iterator[None]:
    """Make this code available to the designs that are loaded within the block."""
    token = _AVAILABLE.set((*codes, *_AVAILABLE.get()))
    try:
        yield
    finally:
        _AVAILABLE.reset(token)


def available_files() -> tuple[str, ...]:
    """Return the files of the currently available code."""
    return tuple(code.file for code in _AVAILABLE.get())


def format_script_args(files: Iterable[str]) -> list[str]:
    """Return the ``--script`` arguments for these files, skipping code that has no file."""
    paths = (file for file in dict.fromkeys(files) if not file.startswith("<"))
    return [argument for file in paths for argument in ("--script", file)]


def to_function_name(script: str) -> str:
    """Return the function name for a script: ``move_address`` for ``move-address``."""
    return script.replace("-", "_").replace(".", "_")


def find_code(script: str) -> Code | None:
    """Return the available code that defines a script's function, or None."""
    function = to_function_name(script)
    match = next((code for code in _AVAILABLE.get() if function in code.functions), None)
    if match is not None:
        _USED.add(match.digest)
    return match


def get_code_by_hash(digest: str) -> Code:
    """Return the code with this hash. Its text is None if it was not supplied."""
    _USED.add(digest)
    return _KNOWN.get(digest, Code(digest))


def code_warnings(codes: Sequence[Code]) -> Iterator[str]:
    """Yield warnings about duplicate functions, and about use of the real clock or randomness."""
    first: dict[str, str] = {}
    for code in codes:
        for name in code.functions:
            if first.setdefault(name, code.file) != code.file:
                yield f"{first[name]} and {code.file} both define {name}; the first one is used"
        for line, callee in find_unsimulated_calls(code.tree):
            yield (
                f"{code.file}:{line}: {callee}() is not simulated and differs between runs; "
                "use host.now, host.random or yield host.timeout(seconds)"
            )


def unused_code_warnings(codes: Sequence[Code]) -> Iterator[str]:
    """Yield a warning for code that no design uses."""
    used = {*code.functions for code in codes if code.digest in _USED}
    for code in codes:
        if code.digest not in _USED and used.isdisjoint(code.functions):
            names = " or ".join(code.functions) or "anything in it"
            yield f"{code.file}: no design has a script called {names}"


def missing_code_error(script: str, code: Code | None) -> str:
    """Return an error message, with a remedy, for a script whose code is unavailable."""
    function, available = to_function_name(script), _AVAILABLE.get()
    other = find_code(script)
    if code is not None and other is not None:
        return f"ran with different code from that in {other.file}: {code.digest[:19]}..."
    if available:
        names = ", ".join(name for source in available for name in source.functions) or "none"
        return f"{available[0].file} has no function {function}(host); it has {names}"
    return (
        "the script's code is missing, because designs do not contain code; pass the function "
        f"{function}(host) with --script FILE.py, or scripts= in Python"
    )
