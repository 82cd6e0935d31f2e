"""The simulated incidents as rows that say how to reproduce them."""

from collections.abc import Iterator
from typing import NamedTuple

from sengu.experiments.estimate.annual.harm import Floats
from sengu.experiments.estimate.annual.sampling import PointSequence
from sengu.experiments.estimate.annual.sources import IncidentSource
lazy from sengu.experiments.estimate.annual.distribution import DrawnYears
lazy from sengu.experiments.estimate.annual.table import IncidentTable


class IncidentRow(NamedTuple):
    """A simulated incident of one fault.

    Attributes:
        source: the fault; it stands for the same fault on interchangeable hosts too.
        per_year: the times a year that the incident represents.
        harm: its harm vector.
        lasts_s: the duration of the fault; None if the source has no distribution for it.
        masters: the addresses of the masters before it; None if they are unknown.
        spared: the exposed hosts that it did not affect; None if they are unknown.
        number: its index among the rows of the annual model; None for a row of whole years.
    """

    source: IncidentSource
    per_year: float
    harm: Floats
    lasts_s: float | None
    masters: tuple[str, ...] | None = None
    spared: tuple[str, ...] | None = None
    number: int | None = None


class FaultPair(NamedTuple):
    """A second fault during the incident of ``row``, whose harm is the excess of the two.

    Its delay and its duration are None if a stored table lacks them.
    """

    row: IncidentRow
    second: IncidentSource
    delay_s: float | None = None
    second_s: float | None = None


def list_incident_rows(years: DrawnYears) -> Iterator[IncidentRow]:
    """Yield the incidents of the annual model, without the corrections for overlaps."""
    model = years.model
    rows = enumerate(zip(model.frequencies.tolist(), model.harms, strict=True))
    for cell in model.table.cells:
        source = model.sources[cell.source]
        sequence = PointSequence(years.seed, *cell.key)
        masters = find_masters(model.table, cell.state)
        for index, (number, (per_year, harm)) in zip(cell.indices.tolist(), rows, strict=False):
            injection, _ = sequence.select(source, index)
            lasts_s = None
            if source.duration is not None and injection.quantile is not None:
                lasts_s = source.duration.value_at(injection.quantile)
            yield IncidentRow(source, per_year, harm, lasts_s, masters, injection.spared, number)


def list_pairs(years: DrawnYears) -> Iterator[FaultPair]:
    """Yield the corrections for overlaps, except those that cannot occur."""
    model = years.model
    details = model.table.pair_details
    for index, (first, second) in enumerate(model.table.overlaps.sources.tolist()):
        number = model.singles + index
        if (per_year := float(model.frequencies[number])) <= 0:
            continue
        row = IncidentRow(model.sources[first], per_year, model.harms[number], None, number=number)
        if details is None:
            yield FaultPair(row, model.sources[second])
            continue
        first_s, delay_s, second_s = details.times_s[index].tolist()
        masters = find_masters(model.table, int(details.states[index]))
        row = row._replace(lasts_s=first_s, masters=masters)
        yield FaultPair(row, model.sources[second], delay_s, second_s)


def find_masters(table: IncidentTable, state: int) -> tuple[str, ...] | None:
    """Return the addresses of the masters in a state; None for the pool of rare joint states."""
    if state < len(table.masters):
        return table.masters[state]
    parts = table.joint[state - len(table.masters)]
    return tuple(address for part in parts for address in table.masters[part]) if parts else None
