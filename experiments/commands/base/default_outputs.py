"""Protect files whose names the user did not choose, such as ``review.html``."""

from collections.abc import Callable
from pathlib import Path

from sengu.experiments.api.arguments import ArgumentError, report_write_errors
from sengu.experiments.results.atomic_write import require_unprotected
from sengu.experiments.results.seal import has_intact_seal


def require_own_file(
    path: Path, advice: str, is_own: Callable[[bytes], bool] = has_intact_seal
) -> None:
    """Raise ArgumentError for ``out`` unless the file is new, or sengu's own and unchanged."""
    with report_write_errors("out", path):
        require_unprotected(path)
        is_foreign = path.is_file() and not is_own(path.read_bytes())

    if is_foreign:
        raise ArgumentError("out", f"{path} was edited, or not written by sengu; {advice}")


def choose_output(named: Path | str | None, default: str) -> Path:
    """Return the file that the user named, or else the default one if it may be replaced."""
    if named is not None:
        return Path(named)

    path = Path(default)
    require_own_file(path, "name it to replace it, or choose another file")
    return path
