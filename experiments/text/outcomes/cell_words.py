"""The words of a cell: what a fault does to one design, wherever its masters are.

A cell has the usual outcome from today's position, and then the gravest other outcome that clearly
differs, with its condition or its share: "no outage; down if b is master", "114 s; 16 min in 45 %".
"""

from collections.abc import Iterator, Sequence
from enum import IntEnum, auto
from statistics import median
from typing import Final, NamedTuple

from sengu.experiments.assessment.verdict.outcome_wording import (
    IN_ORDER_OF_TIME,
    NO_OUTAGE,
    name_harm,
)
from sengu.experiments.outcomes.comparison import Quantity, are_alike
from sengu.experiments.outcomes.fault_result import FaultResult, Harm
from sengu.experiments.outcomes.gravity import GRAVEST_FIRST
from sengu.experiments.outcomes.placed_results import PlacedResults
from sengu.experiments.outcomes.placements import INITIAL, Placement
from sengu.experiments.outcomes.result_words import UNTIL_AN_OPERATOR_ACTS
from sengu.experiments.phrases import join_words
from sengu.experiments.results.formatting import format_seconds, short_number
from sengu.experiments.simulation.trials.slow_failovers import SLOW_S
from sengu.experiments.simulation.trials.unserved import name_share
from sengu.models.assembly.design.design import DesignSpec

_AFTER_REPAIR: Final = "after the repair"

_MIN_TRIALS_FOR_PERCENT: Final = 20
"""Heuristic: the share of fewer trials is written as a count."""


class CellWords(NamedTuple):
    """The phrases of a cell.

    Attributes:
        text: the usual outage, or the usual lasting harm.
        end: what ends that harm, if any.
        details: the rest of the usual outcome.
        others: the other outcomes, the gravest first. A cell shows only that one.
        harm: the gravest of the usual harms, if ``text`` names one.
    """

    text: str
    end: str = ""
    details: Sequence[str] = ()
    others: Sequence[str] = ()
    harm: Harm | None = None

    @property
    def usual(self) -> str:
        """The usual outcome, without its end."""
        return ", ".join([self.text, *self.details])

    @property
    def line(self) -> str:
        """The cell as one line."""
        return "; ".join([self.usual, *self.others[:1]])


class _Gravity(IntEnum):
    """The kinds of other outcome, the least grave first."""

    KINDER = auto()
    WAIT = auto()
    LOST_WRITES = auto()
    SLOW = auto()
    DOWN = auto()
    TWO_MASTERS = auto()
    DATA_LOST = auto()


class _Outcome(NamedTuple):
    """An outcome other than the usual one as designed. A greater ``rank`` is graver."""

    rank: tuple[float, ...]
    text: str
    placement: Placement


def word_cell[R: FaultResult](
    results: PlacedResults[R],
    row: Sequence[PlacedResults[R]] = (),
    design: DesignSpec | None = None,
    *,
    is_death: bool = False,
) -> CellWords:
    """Word the results of a fault in a design.

    Args:
        results: those of the cell.
        row: those of all designs, the reference first. The cell shows what distinguishes them.
        design: the cell's design, if it is known.
        is_death: whether the fault is the death of a master's host.
    """
    words = _word_usual(results.initial, is_death=is_death)

    # Without it, two equal tiles would have different marks.
    is_timed = any(each.compare_overall(row[0]).deciding is Quantity.WAIT for each in row[1:])
    if words.harm and is_timed and results.initial.often_recovers:
        wait_s = results.initial.wait_s
        wait = f"outage: {write_wait(wait_s) if round(wait_s) else 'none'}"
        words = words._replace(details=[*words.details, wait])

    outcomes = sorted(_list_others(results, row), key=lambda each: each.rank, reverse=True)
    others = [_add_condition(each, outcomes, results, design) for each in outcomes]
    return words._replace(others=list(dict.fromkeys(others)))


def write_wait(wait_s: float) -> str:
    """Write an outage that ends by itself: in seconds, unless it is slow."""
    if not round(wait_s):
        return NO_OUTAGE
    return f"{wait_s:,.0f} s" if wait_s <= SLOW_S else format_seconds(round(wait_s))


def describe_end(result: FaultResult, harm: Harm) -> str:
    """Say what ends a lasting harm; lost data does not return."""
    if harm in result.ended_by_operator or (harm is Harm.DOWN and result.yields_to_operator):
        return UNTIL_AN_OPERATOR_ACTS
    return "" if harm is Harm.DATA_LOST else "until the repair"


def describe_harm(result: FaultResult, harm: Harm) -> str:
    """Name a lasting harm, with a late start and its share: ``two masters after the repair``."""
    onset = _AFTER_REPAIR if _is_late(result, harm) else ""
    return " ".join(filter(None, [name_harm(result, harm), onset, _describe_share(result, harm)]))


def name_condition(placements: Sequence[Placement], design: DesignSpec | None) -> str:
    """Name some placements after a failover, any of which suffices: ``if b or c is master``."""
    lasting = [each for each in placements if not each.is_temporary] or placements
    single = [each for each in lasting if not each.others]
    if not single:
        hosts = lasting[0].hosts
        if len(hosts) == 1:
            return f"if {hosts[0]} is master of {join_words(list(lasting[0].moves))}"
        return f"if {join_words(hosts)} are masters"

    hosts = sorted({each.host for each in single})
    stores = sorted({each.store for each in single})
    text = f"if {join_words(hosts, 'or')} is master"

    servers = [each for each in design.programs() if each.system.stores_data] if design else []
    if any(each.host in hosts and each.group not in stores for each in servers):
        text += f" of {join_words(stores, 'or')}"
    return f"{text}, before a Sentinel moves" if single[0].is_temporary else text


# The usual outcome


def _word_usual(result: FaultResult, *, is_death: bool = False) -> CellWords:
    harms = list(filter(result.is_usual, IN_ORDER_OF_TIME))
    if result.has_wait:
        details = [_describe_sequel(result, harm) for harm in harms]
        if share := name_share(result.waiting_share):
            details.insert(0, f"for {share} of the users")
        return CellWords(write_wait(result.wait_s), details=[*details, *_list_lost_writes(result)])

    late = [harm for harm in harms if _is_late(result, harm)]
    named = [harm for harm in harms if harm not in late] or harms
    if named == [Harm.DOWN]:
        # A share of the trials must not follow a share of the users: "half down in 50 %".
        is_stuck = is_death and result.affects_all_users and not result.promotes_replica
        text = "no failover" if is_stuck else name_harm(result, Harm.DOWN)
        details = list(filter(None, [_describe_share(result, Harm.DOWN)]))
    else:
        names = [f"{name_harm(result, harm)} {_describe_share(result, harm)}" for harm in named]
        text = ", ".join(name.rstrip() for name in names)
        details = []

    if late == harms:
        details.insert(0, _AFTER_REPAIR)
    else:
        details += [describe_harm(result, harm) for harm in late]

    end = describe_end(result, named[0])
    is_split_left = Harm.TWO_MASTERS in named and Harm.TWO_MASTERS not in result.ended_by_operator
    if result.yields_to_operator and Harm.DOWN in named and is_split_left:
        end = "until repaired or worked around"  # Operators are known to end only the outage.

    # A harm that begins with the repair implies that the first one ends with it.
    return CellWords(
        text=text,
        end="" if late and not result.yields_to_operator else end,
        details=[*details, *_list_lost_writes(result)],
        harm=Harm.TWO_MASTERS if Harm.TWO_MASTERS in harms else harms[0],
    )


def _describe_sequel(result: FaultResult, harm: Harm) -> str:
    """Name a usual harm that follows an outage."""
    text = describe_harm(result, harm)
    return text if _is_late(result, harm) else f"then {text}"


def _list_lost_writes(result: FaultResult) -> Iterator[str]:
    """Yield the usual loss of writes, unless a split brain or a loss of all data implies it."""
    is_implied = result.is_usual(Harm.TWO_MASTERS) or result.is_usual(Harm.DATA_LOST)
    if result.loses_writes and not is_implied:
        yield f"{short_number(result.writes_lost)} writes lost"


def _is_late(result: FaultResult, harm: Harm) -> bool:
    if harm is Harm.DOWN:
        return result.is_down_after_repair
    return harm is Harm.TWO_MASTERS and result.is_split_after_repair


def _describe_share(result: FaultResult, harm: Harm) -> str:
    """Write the share of the trials that have a harm; empty if nearly all do."""
    return "" if result.is_nearly_certain(harm) else _write_share(result.share_of(harm), result)


def _write_share(share: float, result: FaultResult) -> str:
    if result.trials < _MIN_TRIALS_FOR_PERCENT:
        return f"in {round(share * result.trials)} of {result.trials}"
    return f"in {100 * share:.0f} %"


# The other outcomes


def _list_others[R: FaultResult](
    results: PlacedResults[R], row: Sequence[PlacedResults[R]]
) -> Iterator[_Outcome]:
    initial = results.initial
    yield from _list_rarer(initial, INITIAL)

    known = {each.rank[0] for each in _list_rarer(initial, INITIAL)}
    known.update(_Gravity[harm.name] for harm in Harm if initial.is_usual(harm))
    harmful = results.harmful_placements
    for placement, result in results.trials.items():
        if placement == INITIAL:
            continue

        text = _describe_moved(result, initial)
        if (placement in harmful or _has_new_harm(result, initial)) and (
            rank := _rank_usual(result, initial)
        ):
            yield _Outcome(rank, text, placement)
        elif _is_spared(results, placement, row):
            yield _Outcome((_Gravity.KINDER, 1, result.wait_s), text, placement)

        for outcome in _list_rarer(result, placement):
            if outcome.rank[0] >= _Gravity.SLOW and outcome.rank[0] not in known:
                yield outcome


def _describe_moved(moved: FaultResult, initial: FaultResult) -> str:
    """Describe the usual outcome after a failover. A new lasting harm omits its lost writes."""
    words = _word_usual(moved)
    lost = list(_list_lost_writes(moved))
    if not (words.harm and lost):
        return words.usual

    if words.text == _word_usual(initial).text and words.details == lost:
        return f"also {lost[0]}"
    return words._replace(details=[each for each in words.details if each not in lost]).usual


def _has_new_harm(moved: FaultResult, initial: FaultResult) -> bool:
    return any(moved.is_usual(harm) and not initial.is_notable(harm) for harm in GRAVEST_FIRST)


def _rank_usual(moved: FaultResult, initial: FaultResult) -> tuple[float, ...]:
    """Rank the usual outcome after a failover by what it adds; empty if it adds nothing."""
    for harm in GRAVEST_FIRST:
        is_wider = harm is Harm.DOWN and moved.down_share > initial.down_share
        if moved.is_usual(harm) and (is_wider or not initial.is_usual(harm)):
            return _rank_harm(moved, harm)

    if moved.has_wait and moved.wait_s > max(SLOW_S, initial.wait_s):
        return _Gravity.SLOW, 1, moved.wait_s
    if moved.writes_lost > initial.writes_lost and any(_list_lost_writes(moved)):
        return _Gravity.LOST_WRITES, moved.writes_lost
    if moved.has_wait and round(moved.wait_s) > round(initial.wait_s):
        return _Gravity.WAIT, moved.wait_s
    return ()


def _rank_harm(result: FaultResult, harm: Harm) -> tuple[float, ...]:
    users = result.down_share if harm is Harm.DOWN else 1.0
    return _Gravity[harm.name], result.is_usual(harm), users, result.share_of(harm)


def _is_spared[R: FaultResult](
    results: PlacedResults[R], placement: Placement, row: Sequence[PlacedResults[R]]
) -> bool:
    """Return whether a placement lacks a usual harm, and the designs differ in it."""

    def list_harms(result: FaultResult) -> frozenset[Harm]:
        return frozenset(filter(result.is_usual, GRAVEST_FIRST))

    is_kinder = list_harms(results.trials[placement]) < list_harms(results.initial)
    by_design = {list_harms(each.trials[placement]) for each in row if placement in each.trials}
    return is_kinder and len(by_design) > 1


def _list_rarer(result: FaultResult, placement: Placement) -> Iterator[_Outcome]:
    """Yield the outcomes of a notable minority of the trials."""
    for harm in GRAVEST_FIRST:
        if result.is_notable(harm) and not result.is_usual(harm):
            yield _Outcome(_rank_harm(result, harm), describe_harm(result, harm), placement)
    if not result.has_wait:
        return

    other_s = result.other_wait_s
    if result.other_wait_share:
        gravity = _Gravity.SLOW if other_s > SLOW_S else _Gravity.WAIT
        rank = (gravity, 0, other_s) if other_s > result.wait_s else (_Gravity.KINDER,)
        share = _write_share(result.other_wait_share, result)
        yield _Outcome(rank, f"{write_wait(other_s)} {share}", placement)

    # Slow trials need not be a group of their own.
    slow_s = median([each for each in result.waits_s if each and each > SLOW_S] or [SLOW_S])
    if result.is_notable(Harm.SLOW) and max(result.wait_s, other_s) <= min(SLOW_S, slow_s / 2):
        share = _write_share(result.share_of(Harm.SLOW), result)
        yield _Outcome((_Gravity.SLOW, 0), f"over {format_seconds(SLOW_S)} {share}", placement)


def _add_condition[R: FaultResult](
    outcome: _Outcome,
    outcomes: Sequence[_Outcome],
    results: PlacedResults[R],
    design: DesignSpec | None,
) -> str:
    """Return an outcome with all placements that have it, or one like it."""
    if outcome.placement == INITIAL:
        return outcome.text

    own = results.trials[outcome.placement]
    placements = [
        each.placement
        for each in outcomes
        if each.placement != INITIAL and each.rank[0] == outcome.rank[0]
        if each.text == outcome.text or are_alike(own, results.trials[each.placement])
    ]
    return f"{outcome.text} {name_condition(placements, design)}"
