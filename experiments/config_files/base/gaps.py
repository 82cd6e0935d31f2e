"""Gaps: the parts of the input that a reader skipped or had to guess.

sengu evaluates only a subset of Compose, Helm, Kustomize, Ansible and the shell. Each evaluator has
a list of supported constructs, and reports everything else as a `Gap`, in one of two ways:

* `report_gap` records a gap that affects whole files.
* `attach_gap` attaches a gap to the position of a line. The gap travels with that line, and is
  reported only if the design uses the line.

Both kinds appear on the "Guessed" line, and the values that depend on them are marked as assumed.
"""

import os
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field, replace
from typing import Final

from sengu.experiments.spec.errors import Mark, SpecError
from sengu.experiments.spec.gap import Gap


@dataclass
class GapLog:
    """The gaps found while reading a deployment, and the files that exceeded a limit."""

    gaps: list[Gap] = field(default_factory=list)
    refusals: list[SpecError] = field(default_factory=list)


_LOG: Final = ContextVar[GapLog | None]("gaps", default=None)
"""The log of the files that are being read. Gaps also arise in Jinja's and Helm's functions."""


@contextmanager
def collect_gaps() -> Iterator[GapLog]:
    """Yield a log of the gaps and refused files that are reported inside the ``with`` block."""
    log = GapLog()
    token = _LOG.set(log)
    try:
        yield log
    finally:
        _LOG.reset(token)


def report_gap(gap: Gap) -> None:
    """Add a gap to the current log."""
    log = _LOG.get()
    if log is not None and gap not in log.gaps:
        log.gaps.append(gap)


def refuse_file(error: SpecError) -> None:
    """Refuse a file that exceeds a limit. Evaluation continues, but the command fails."""
    log = _LOG.get()
    if log is None:
        return

    is_already_refused = any(refusal.file == error.file for refusal in log.refusals)
    if not is_already_refused:
        log.refusals.append(error)


def unevaluated_gap(
    subject: str, mark: Mark, remedy: str = "", *, hides_lines: bool = False
) -> Gap:
    """Return the gap for a key, function or command that sengu does not evaluate."""
    place = f"{mark.source}:{mark.line}"
    return Gap(f"the effect of {subject}", place, remedy, hides_lines=hides_lines)


def attach_gap(mark: Mark, gap: Gap | None) -> Mark:
    """Return the position with a gap attached; unchanged if ``gap`` is None."""
    return mark if gap is None else replace(mark, gap=gap)


def is_within(file: str, roots: tuple[str, ...]) -> bool:
    """Return whether a file is one of these paths, or is inside one of them."""
    path = os.path.join(os.path.abspath(file), "")
    return any(path.startswith(os.path.join(os.path.abspath(root), "")) for root in roots)
