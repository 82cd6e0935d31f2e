"""Report the provenance of drafted designs: on stderr when they are loaded, and in ``--json``."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Final

from sengu.experiments.display.progress import print_status_once
lazy from sengu.experiments.config_files.blocking_errors import list_blocking_errors
lazy from sengu.models.assembly.design.provenance import ProvenanceSpec

_COLLECTED: Final = ContextVar["list[ProvenanceSpec] | None"]("provenance", default=None)
"""The drafts that a command has loaded, for its JSON. Its function returns only the answer."""


def report_provenance(provenance: ProvenanceSpec | None) -> None:
    """Print the "Read as" line and what is not simulated, once for each command."""
    if provenance is None:
        return

    if (collected := _COLLECTED.get()) is not None and provenance not in collected:
        collected.append(provenance)
    print_status_once(provenance.summary_line)
    for error in list_blocking_errors(provenance):
        print_status_once(f"{error.sentence} The results hold only once this is fixed.")
    for line in provenance.not_simulated:
        print_status_once(f"not simulated: {line}")


@contextmanager
def collect_provenance() -> Iterator[list[ProvenanceSpec]]:
    """Yield a list that collects the provenance of designs loaded inside the ``with`` block."""
    collected: list[ProvenanceSpec] = []
    token = _COLLECTED.set(collected)
    try:
        yield collected
    finally:
        _COLLECTED.reset(token)


def add_provenance(document: object, collected: Sequence[ProvenanceSpec]) -> object:
    """Add ``provenance`` to a JSON object, or ``read_as`` to each row of a list."""
    if collected and isinstance(document, dict):
        return document | {"provenance": [provenance.as_json() for provenance in collected]}
    if collected and isinstance(document, list):
        read_as = " ".join(provenance.summary_line for provenance in collected)
        return [row | {"read_as": read_as} if isinstance(row, dict) else row for row in document]
    return document
