"""The verdict of ``sengu FILE`` as fields. It has the same form before and after the changes."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import TYPE_CHECKING, Final

from sengu.experiments.api.fields import Field, format_fields
from sengu.experiments.fmea.failovers import list_failover_times
from sengu.experiments.fmea.survival_wording import describe_wait, list_losses, name_faults
from sengu.experiments.fmea.wording import fault_row
from sengu.experiments.spec.phrases import join_words, lowercase_first

if TYPE_CHECKING:
    from sengu.experiments.fmea.survival import FatalFault, Survival
    from sengu.experiments.fmea.verdict import DesignVerdict
    from sengu.experiments.spec.safeguards import Safeguard
    from sengu.models.assembly.design.design import DesignSpec

_FATAL: Final = "Does not survive"


def align_with_verdict(fields: Iterable[Field]) -> Iterator[str]:
    """Format fields in the verdict's columns, even if they are printed later."""
    return format_fields(fields, label_width=len(_FATAL))


def list_verdict_fields(verdict: DesignVerdict, design: DesignSpec) -> Iterator[Field]:
    """Yield the opening verdict."""
    if verdict.is_sound:
        yield Field("Verdict", ["the design is sound"])
    yield from list_survival_fields(verdict.survival, verdict, design)
    for reservation in verdict.reservations:
        yield Field(reservation.label, reservation.facts)


def list_survival_fields(
    survival: Survival, verdict: DesignVerdict, design: DesignSpec
) -> Iterator[Field]:
    """Yield what a design survives. The guesses of the opening ``verdict`` outlast any change."""
    data_loss = Field("Loses all data", _list_data_losses(survival))
    if verdict.decisive_guesses:
        guesses = join_words(verdict.decisive_guesses)
        unconditional = [loss for loss in survival.losses if not loss.placement.moves]
        yield Field("Verdict", [f"inconclusive for the loss of a host: sengu guessed {guesses}"])
        yield Field(_FATAL, [f"the loss of {names}" for names in list_losses(unconditional)])
        yield data_loss
        return

    if verdict.is_partly_invented:
        yield Field("Assumes", ["the guesses at the top of the drafted design"])
    if survival.survives_hosts:
        survives_sites = survival.has_sites and not survival.losses
        targets = "host or site" if survives_sites else "host"
        yield Field("Survives", [f"the loss of any {targets}"])

    yield Field(_FATAL, _list_fatal_faults(survival))
    yield data_loss
    yield Field("Typical failover", list_failover_times(design, survival.failovers, brief=True))
    if survival.slowest and survival.slowest not in survival.failovers:
        yield Field("Slow recovery", [describe_wait(survival.slowest)])


def _list_fatal_faults(survival: Survival) -> list[str]:
    harm = _name_common_harm(survival.losses)
    lines = [f"the loss of {names}{harm}" for names in list_losses(survival.losses)]
    if survival.other_faults:
        lines.append(name_faults(survival.other_faults))
    if not survival.has_sites:
        lines.append("the loss of its only site")
    return lines


def _name_common_harm(losses: Sequence[FatalFault]) -> str:
    """Return a suffix if service returns after each loss, which would then seem to be survived."""
    has_outage = any(not fault_row(loss.outcome).worst.is_brief for loss in losses)
    return "" if has_outage else " (a lasting split brain)"


def _list_data_losses(survival: Survival) -> list[str]:
    """Return the first fault that empties each data store."""
    by_stores: dict[frozenset[str], str] = {}
    for loss in survival.data_losses:
        stores = loss.outcome.erased
        when = lowercase_first(loss.when)
        if loss.outcome.several_stores:
            when = f"of {join_words(stores)}, {when}"
        by_stores.setdefault(frozenset(stores), when)
    return list(by_stores.values())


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
