"""Base classes for results, which can be printed, shown in Jupyter and exported as JSON or CSV."""

import json
import re
from abc import abstractmethod
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any, Final, NamedTuple

lazy import pandas as pd
lazy from rich.table import Table

from sengu.experiments.display.rendering import Renderable
from sengu.models.base.unlisted import unlisted

_FORMULA: Final = re.compile(r"[=@\t\r]|[+-](?![\d.]*\Z)")
"""The start of a spreadsheet formula (OWASP, "CSV Injection"), excluding signed numbers."""


def protect_cell(value: object) -> object:
    """Prefix a CSV cell with an apostrophe if a spreadsheet would evaluate it as a formula."""
    return f"'{value}" if isinstance(value, str) and _FORMULA.match(value) else value


def _format_cell(value: object) -> object:
    """Return a value as a CSV cell; a list or mapping becomes JSON."""
    is_nested = isinstance(value, list | tuple | dict)
    return json.dumps(value, ensure_ascii=False) if is_nested else protect_cell(value)


class ExitStatus(NamedTuple):
    """The exit code of a command, and the lines that explain it."""

    exit_code: int = 0
    why: tuple[str, ...] = ()


@unlisted("ending", "has_files", "next_steps", "printed", "remarks")
@unlisted("details", "everything")
class Answer(Renderable):
    """The result of a public function; the command of the same name prints its ``parts``.

    Attributes:
        ending: the exit status; the code is 1 if the request cannot be satisfied.
    """

    ending: ExitStatus = ExitStatus()

    def printed(self) -> Iterable[Table | str]:
        """Return the parts that the command prints; by default ``parts``."""
        return self.parts()

    @property
    def has_files(self) -> bool:
        """Whether there is anything to write to the requested output files."""
        return True

    @abstractmethod
    def json(self) -> object:
        """Return the result as plain values, for ``--json``."""

    def remarks(self) -> Iterable[str]:
        """Return the notes that the command prints on stderr."""
        return ()

    def next_steps(self, written: Mapping[str, Path]) -> Iterable[str]:
        """Return notes about the output files; ``written`` maps each option to its path."""
        return (f"wrote {path}" for path in written.values())


class Rows(Answer):
    """A result that consists of one table."""

    @property
    @abstractmethod
    def rows(self) -> list[dict[str, Any]]:
        """The rows, as plain values."""

    @property
    def frame(self) -> pd.DataFrame:
        """The rows as a pandas DataFrame."""
        return pd.DataFrame(self.rows)

    def csv(self) -> str:
        """Return the rows as CSV."""
        frame = self.frame.map(_format_cell)
        return str(frame.to_csv(index=False, lineterminator="\n"))

    def json(self) -> object:
        return self.rows
