"""The rows of a scorecard on one incident, and the line on the faults that are still fatal."""

from collections.abc import Sequence
from operator import itemgetter
from typing import Final

from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints
from sengu.experiments.estimate.annual.time_shares import measure_time_share
from sengu.experiments.estimate.conclusion.record import Choice, ComparedOption
from sengu.experiments.estimate.fault_trials import MAX_FATAL, ComparedFault
from sengu.experiments.outcomes.fault_result import Harm
from sengu.experiments.outcomes.gravity import RankedHarm, find_lasting_harms, select_gravest
from sengu.experiments.outcomes.placements import INITIAL
from sengu.experiments.outcomes.rates import FaultRates
from sengu.experiments.phrases import capitalise_first
from sengu.experiments.scorecard.fault_names import name_incident, name_master
from sengu.experiments.scorecard.grid import DASH, GridCell, GridRow
from sengu.experiments.text.outcomes.cell_words import describe_harm, name_condition, word_cell
from sengu.experiments.text.outcomes.frequency import describe_frequency, describe_time_share

_NO_RATE: Final = "no rate in this profile"


def build_incident_row(row: ComparedFault, points: SweptPoints, choice: Choice) -> GridRow:
    """Return the row of a fault."""
    reference = choice.reference.name
    names = [option.name for option in choice.options]
    return GridRow(
        label=capitalise_first(name_incident(row, points)),
        cells=[_build_cell(row, points, name, [reference, *names]) for name in names],
        kind="incident",
        metric="outage_s",
        frequency=_describe_rate(row, points, [choice.reference, *choice.options]),
        fault=f"{row.fault.name} {row.clause}".rstrip(),
        placement=row.placement.name,
        is_failover=reference in row.results and row.results[reference].initial.promotes_replica,
    )


def _build_cell(
    row: ComparedFault, points: SweptPoints, name: str, columns: Sequence[str]
) -> GridCell:
    """Return the cell of a design; the first of the ``columns`` is the reference."""
    results = row.results.get(name)
    if results is None:
        return GridCell(name, DASH)

    # A study that recorded its cells shows them whole.
    is_recorded = row.marks is not None
    rivals = [row.results[each] for each in columns if each in row.results and not is_recorded]
    design = points.inputs[name].design if name in points.inputs else None
    is_death = bool(name_master(row, points)) and row.fault.is_loss and not is_recorded
    words = word_cell(results, rivals, design, is_death=is_death)

    usual = ", ".join(filter(None, [words.end, *words.details]))
    others = words.others if is_recorded else words.others[:1]
    return GridCell(
        design=name,
        text=words.text,
        remarks=list(filter(None, [usual, *others])),
        mark=row.mark(columns[0], name),
        value=None if words.harm else results.initial.wait_s,
        harm=words.harm,
        trials=results.initial.trials,
        fault=f"{row.name_in(name).name} {row.clause}".rstrip() if name in row.renamed else "",
        end=words.end,
        is_trade_off=row.compare(columns[0], name).verdict == "trade-off",
    )


def _describe_rate(
    row: ComparedFault, points: SweptPoints, options: Sequence[ComparedOption]
) -> str:
    """Say how often a fault happens in the first design that has it, and not only its equal."""
    if row.clause:
        return ""

    for option in options:
        fault = row.name_in(option.name)
        inputs = points.find_inputs(option.summary)
        is_own = option.name in row.results and fault.sort == row.fault.sort
        if (
            inputs
            and is_own
            and (text := describe_frequency(fault, FaultRates(inputs.design, inputs.profile)))
        ):
            return text
    return _NO_RATE if points.inputs else ""


def describe_fatal(
    points: SweptPoints,
    option: ComparedOption,
    reference: ComparedOption,
    shown: Sequence[ComparedFault],
) -> str:
    """Name the gravest and the likeliest lasting harm of an option that no row shows.

    They are "still" fatal only if the ``reference`` is known to have them too.
    """
    # A row with its own duration shows another fault.
    faults = [row.name_in(option.name) for row in shown if not row.clause]
    rows = [
        row
        for row in (*points.fatal, *points.compared)
        if option.name in row.results and row.name_in(option.name) not in faults
    ]

    inputs = points.find_inputs(option.summary)
    rates = FaultRates(inputs.design, inputs.profile) if inputs else None
    harms = {}
    for index, row in enumerate(rows):
        fault = row.name_in(option.name)
        per_year = rates.per_year(fault) if rates else 0.0
        for each in find_lasting_harms(row.results[option.name], per_year):
            harms[fault, index, each.harm] = each

    selected = [
        (rows[key[1]], harms[key]) for key in select_gravest(harms, MAX_FATAL, itemgetter(0))
    ]
    if not selected:
        return ""

    is_unchanged = all(_has_harm(points, reference, *each) for each in selected)
    label = "Still fatal" if is_unchanged else "Fatal with this choice"
    return f"{label}: {'; '.join(_describe_entry(points, option, *each) for each in selected)}"


def _has_harm(
    points: SweptPoints, option: ComparedOption, row: ComparedFault, harm: RankedHarm
) -> bool:
    """Return whether an option is known to have a fault's harm, in the same placement."""
    for known in (*points.fatal, *points.compared):
        if (known.fault, known.placement) == (row.fault, row.placement):
            trials = known.results[option.name].trials if option.name in known.results else {}
            result = trials.get(harm.placements[0])
            if result and harm.harm and result.is_notable(harm.harm):
                return True
    return False


def _describe_entry(
    points: SweptPoints, option: ComparedOption, row: ComparedFault, harm: RankedHarm
) -> str:
    """Name a fault with its frequency, and its harm unless all users are always down."""
    assert harm.harm is not None
    text = describe_harm(harm.result, harm.harm)

    if INITIAL not in harm.placements:
        inputs = points.inputs.get(option.name)
        text += f" {name_condition(harm.placements, inputs.design if inputs else None)}"

        year = points.estimates.totals.get(option.summary.point)
        if inputs and year and (share := measure_time_share(inputs.design, year, harm.placements)):
            text += f", which is {describe_time_share(share)}"

    remarks = [_describe_rate(row, points, [option]), "" if text == Harm.DOWN.value else text]
    remark = ", ".join(filter(None, remarks))
    return f"{name_incident(row, points)} ({remark})" if remark else name_incident(row, points)
