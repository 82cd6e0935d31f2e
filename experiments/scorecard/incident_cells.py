"""The rows of a scorecard on one incident, and the line on the faults that are still fatal."""

from collections.abc import Iterator, Sequence
from typing import Final

from sengu.experiments.assessment.verdict.outcome_wording import (
    IN_ORDER_OF_TIME,
    NO_OUTAGE,
    format_trial_share,
    format_wait,
    name_harm,
)
from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints
from sengu.experiments.estimate.conclusion.record import Choice, ComparedOption
from sengu.experiments.estimate.fault_trials import ComparedFault
from sengu.experiments.outcomes.comparison import HARMS, Quantity
from sengu.experiments.outcomes.fault_result import FATAL, FaultResult, Harm
from sengu.experiments.outcomes.rates import FaultRates
from sengu.experiments.phrases import capitalise_first
from sengu.experiments.results.formatting import format_rate, short_number
from sengu.experiments.scorecard.fault_names import name_incident, name_master
from sengu.experiments.scorecard.grid import DASH, GridCell, GridRow
from sengu.experiments.simulation.trials.slow_failovers import SLOW_S
from sengu.experiments.simulation.trials.unserved import name_share

_NO_RATE: Final = "no rate in this profile"


def build_incident_row(row: ComparedFault, points: SweptPoints, choice: Choice) -> GridRow:
    """Return the row of a fault, whose outages all have one unit."""
    waits_s = [each.wait_s for each in row.results.values() if each.has_wait and round(each.wait_s)]
    in_minutes = bool(waits_s) and min(waits_s) >= 60 and max(waits_s) > SLOW_S

    reference = choice.reference.name
    judged = {row.compare(reference, option.name).deciding for option in choice.options}
    usual = {harm for each in row.results.values() for harm in FATAL if each.is_usual(harm)}
    judged -= {quantity for quantity, harm in HARMS.items() if harm in usual}
    if row.marks is not None:  # Any harm may have decided a recorded mark.
        judged |= HARMS.keys() - {Quantity.SLOW}
    is_death = bool(name_master(row, points)) and row.fault.is_loss and row.marks is None

    cells = []
    for name in (option.name for option in choice.options):
        result = row.results.get(name)
        if result is None:
            cells.append(GridCell(name, DASH))
            continue

        if result.has_wait:
            cell = _describe_wait(name, result, judged, in_minutes=in_minutes)
        else:
            cell = _describe_harm(name, row, judged, is_death=is_death)

        # A study that recorded its cells shows them whole.
        remarks = cell.remarks[:1] if row.marks is None else cell.remarks
        fault = f"{row.name_in(name).name} {row.clause}".rstrip() if name in row.renamed else ""
        mark = row.mark(reference, name)
        cells.append(cell._replace(remarks=remarks, mark=mark, trials=result.trials, fault=fault))

    return GridRow(
        label=capitalise_first(name_incident(row, points)),
        cells=cells,
        kind="incident",
        metric="outage_s",
        frequency=_describe_rate(row, points, [choice.reference, *choice.options]),
        fault=f"{row.fault.name} {row.clause}".rstrip(),
        placement=row.placement.name,
        is_failover=reference in row.results and row.results[reference].promotes_replica,
    )


def _describe_wait(
    design: str, result: FaultResult, judged: set[Quantity | None], *, in_minutes: bool
) -> GridCell:
    """Return the usual outage, with its remarks in the order of their importance."""
    wait_s = result.wait_s
    text = f"{short_number(wait_s / 60)} min" if in_minutes else f"{wait_s:,.0f} s"

    # A master that is lost is a second one only when it runs again.
    remarks = [
        f"then {_name_with_share(result, h)}" for h in IN_ORDER_OF_TIME if result.is_usual(h)
    ]
    remarks += _list_rarer_harms(result, judged)
    if share := name_share(result.waiting_share):
        remarks.append(f"for {share} of the users")

    lesser = []
    if result.loses_writes and not result.is_usually_fatal:
        lesser.append(f"{short_number(result.writes_lost)} writes lost")
    if result.other_wait_share:
        share = _format_share(result.other_wait_share, result)
        lesser.insert(Quantity.SLOW not in judged, f"{format_wait(result.other_wait_s)} {share}")

    is_judged = not judged.isdisjoint((Quantity.LOST_WRITES, Quantity.SLOW))
    remarks = [*lesser, *remarks] if is_judged and not result.is_fatal else [*remarks, *lesser]
    return GridCell(design, text if round(wait_s) else NO_OUTAGE, remarks, value=wait_s)


def _describe_harm(
    design: str, row: ComparedFault, judged: set[Quantity | None], *, is_death: bool
) -> GridCell:
    """Return the usual lasting harms, with what ends them and the first rarer outcome."""
    result = row.results[design]
    usual = list(filter(result.is_usual, IN_ORDER_OF_TIME))
    clauses = list(_describe_end(result, usual[0]))

    # An outage that begins with the repair comes last, where the remark says so.
    is_late = result.is_down_after_repair and row.marks is None
    named = sorted(usual, key=lambda harm: is_late and harm is Harm.DOWN)
    text = ", ".join(_name_with_share(result, harm) for harm in named)

    if usual == [Harm.DOWN]:
        # A share of the trials must not follow a share of the users: "half down in 1 of 2".
        is_stuck = is_death and result.affects_all_users and not result.promotes_replica
        text = "no failover" if is_stuck else name_harm(result, Harm.DOWN)
        if not result.is_nearly_certain(Harm.DOWN):
            clauses[0] += f", {_format_share(result.share_of(Harm.DOWN), result)}"

    clauses += list(_list_rarer_harms(result, judged))[:1]
    if Quantity.WAIT in judged and result.often_recovers:
        clauses.append(f"outage: {format_wait(result.wait_s)}".replace(NO_OUTAGE, "none"))

    harm = Harm.TWO_MASTERS if Harm.TWO_MASTERS in usual else usual[0]
    return GridCell(design, text, ["; ".join(clauses)] if clauses else [], harm=harm)


def _describe_end(result: FaultResult, harm: Harm) -> Iterator[str]:
    """Say when a lasting harm ends; lost data does not return."""
    if harm is Harm.DOWN and result.is_down_after_repair:
        yield "after the repair"
    elif harm in result.ended_by_operator or (harm is Harm.DOWN and result.yields_to_operator):
        yield "until an operator acts"
    elif harm is not Harm.DATA_LOST:
        yield "until the repair"


def _list_rarer_harms(result: FaultResult, judged: set[Quantity | None]) -> Iterator[str]:
    """Yield those that the trials establish, or that decide the mark."""
    deciding = {HARMS[quantity] for quantity in judged if quantity in HARMS}
    for harm in FATAL:
        is_shown = result.is_established(harm) or (harm in deciding and result.is_notable(harm))
        if is_shown and not result.is_usual(harm):
            yield _name_with_share(result, harm)


def _name_with_share(result: FaultResult, harm: Harm) -> str:
    """Name a harm, with its share unless every trial has it."""
    name = name_harm(result, harm)
    share = result.share_of(harm)
    return name if result.is_nearly_certain(harm) else f"{name} {_format_share(share, result)}"


def _format_share(share: float, result: FaultResult) -> str:
    count = round(share * result.trials)
    return format_trial_share(count, result.trials).removesuffix(" trials")


def _describe_rate(
    row: ComparedFault, points: SweptPoints, options: Sequence[ComparedOption]
) -> str:
    """Say how often a fault happens in the first design that has it, and not only its equal."""
    for option in options:
        fault = row.name_in(option.name)
        inputs = points.find_inputs(option.summary)
        if (
            inputs
            and option.name in row.results
            and fault.sort == row.fault.sort
            and not row.clause
        ):
            rates = FaultRates(inputs.design, inputs.profile)
            if rates.per_year(fault):
                return format_rate(rates.per_year(fault))
            if rates.covers(fault):
                return "rarely this long"
    return _NO_RATE if points.inputs and not row.clause else ""


def describe_fatal(
    points: SweptPoints,
    option: ComparedOption,
    reference: ComparedOption,
    shown: Sequence[ComparedFault],
) -> str:
    """Name the likeliest lasting harms of an option that no row shows, each with its frequency.

    They are "still" fatal only if the ``reference`` is known to have them too.
    """
    faults = [row.name_in(option.name) for row in shown if option.name in row.results]
    rows = [row for row in points.fatal if option.name in row.results and row.fault not in faults]
    if not rows:
        return ""

    known = [(row.fault, row.placement) for row in points.fatal if reference.name in row.results]
    is_unchanged = all((row.fault, row.placement) in known for row in rows)
    label = "Still fatal" if is_unchanged else "Fatal with this choice"

    texts = []
    for row in rows:
        result = row.results[option.name]
        is_plain = result.stops_all_users and result.is_nearly_certain(Harm.DOWN)
        harms = [_name_with_share(result, h) for h in IN_ORDER_OF_TIME if result.is_usual(h)]
        remarks = [_describe_rate(row, points, [option]), *([] if is_plain else harms[-1:])]
        texts.append(f"{name_incident(row, points)} ({', '.join(filter(None, remarks))})")
    return f"{label}: {'; '.join(texts)}"
