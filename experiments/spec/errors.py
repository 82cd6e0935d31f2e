"""`SpecError`, the error for an invalid file, and `Mark`, a position in a file.

A `SpecError` has a file, a line, a column and one sentence. It prints like a compiler error, so
that editors can jump to it.
"""

from dataclasses import dataclass, field

from sengu.experiments.spec.credentials import redact_secrets
from sengu.experiments.spec.gap import Gap
from sengu.models.base.errors import SenguError
from sengu.models.base.spec.quantities import printable

_MAX_LISTED = 10


class SpecError(SenguError):
    """A file, or an override of it, is invalid.

    Attributes:
        file: path as the user gave it, or `--set some.path` for an override.
        line: counted from 1; 0 if the error has no position.
        column: counted from 1; 0 if the error has no position.
        message: one sentence on one line.
        others: further errors in the same file. The first few are printed, one on each line.
    """

    has_location = True
    others: tuple[SpecError, ...] = ()

    def __init__(self, file: str, line: int, column: int, message: str) -> None:
        # Messages quote text from the file, which may contain line breaks or terminal codes.
        message = printable(redact_secrets(message)[:500])
        super().__init__(file, line, column, message)
        self.file = file
        self.line = line
        self.column = column
        self.message = message

    def __str__(self) -> str:
        # The "file" may be a URL with a password.
        file = redact_secrets(self.file)
        position = f"{file}:{self.line}:{self.column}" if self.line else file

        lines = [f"{position}: {self.message}", *map(str, self.others[: _MAX_LISTED - 1])]
        if omitted := len(self.others[_MAX_LISTED - 1 :]):
            lines[-1] += f" (and {omitted} more)"
        return "\n".join(lines)


@dataclass(frozen=True, slots=True)
class Mark:
    """A position in a file. Line and column count from 1; an override (``--set``) has line 0.

    ``gap`` is set if the line at this position depends on something that was not evaluated.
    ``alias`` is set if the key at this position has another spelling: (canonical, as written).
    ``defaults`` are the texts that stand in for unset variables here, as in ``${NAME:-text}``.
    ``pod_name`` is a DNS name on this line, as written, that resolves to a pod's own address.
    """

    source: str
    line: int
    column: int
    gap: Gap | None = field(default=None, compare=False, repr=False)
    alias: tuple[str, str] | None = field(default=None, compare=False, repr=False)
    defaults: tuple[str, ...] = field(default=(), compare=False, repr=False)
    pod_name: str = field(default="", compare=False, repr=False)

    def error(self, message: str) -> SpecError:
        """Return a `SpecError` at this position."""
        return SpecError(self.source, self.line, self.column, message)
