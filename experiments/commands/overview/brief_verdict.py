"""The verdict of ``sengu FILE``, and the fields that share its columns."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING

from sengu.experiments.api.fields import Field, format_fields, format_heading
from sengu.experiments.fmea.verdict_fields import FATAL, HEADING, list_verdict_fields

if TYPE_CHECKING:
    from sengu.experiments.fmea.verdict import DesignVerdict
    from sengu.experiments.spec.safeguards import Safeguard


def align_with_verdict(fields: Iterable[Field]) -> Iterator[str]:
    """Format fields in the verdict's columns, even if they are printed later."""
    return format_fields(fields, label_width=len(FATAL))


def format_verdict(verdict: DesignVerdict) -> Iterator[str]:
    """Yield the opening verdict."""
    yield format_heading(HEADING)
    yield from align_with_verdict(list_verdict_fields(verdict))


def format_safeguard(safeguard: Safeguard, effect: str | None) -> Iterator[str]:
    """Yield an assumed safeguard, with the ``effect`` of its absence unless that is minor."""
    yield ""
    yield from align_with_verdict(
        [
            Field("Assumes", [f"{safeguard.name} (off by default)"]),
            Field("  Without it", [effect or "no single fault is much worse"]),
            Field(
                "  If you lack it", [f"write “{safeguard.key}: {safeguard.absent}” in the design"]
            ),
        ]
    )
