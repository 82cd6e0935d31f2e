"""The results of the single faults of a comparison or a sweep, as the records that a study saves.

``assessment/table`` runs the trials. The decision and the scorecard read only these records.
"""

from collections.abc import Mapping, Sequence
from typing import Any, Final, NamedTuple

from sengu.experiments.estimate.failover_outages import FailoverOutages
from sengu.experiments.outcomes.comparison import HARMS, Mark, ResultDifference
from sengu.experiments.outcomes.fault import Fault
from sengu.experiments.outcomes.fault_result import FaultResult, Harm
from sengu.experiments.outcomes.placed_results import PlacedResults, place_results
from sengu.experiments.outcomes.placements import INITIAL, Placement

MAX_FATAL: Final = 2
"""Heuristic: the lasting harms that a scorecard names beyond its rows."""


class LossVerdicts(NamedTuple):
    """The names of the hosts and sites whose loss is fatal, and of those that are survived."""

    fatal: Sequence[str]
    survived: Sequence[str]


class ComparedFault(NamedTuple):
    """One fault in each design of a study.

    Attributes:
        fault: its name in the first design that has it.
        results: by design, except those that lack the target.
        placement: the position of the masters that the results start from. Unless a study recorded
            only one placement, it is that of the design.
        renamed: its name in each design in which that is another.
        followed: by design, the stores whose master it hits wherever that has moved.
        shown_for: the designs whose choice it explains; empty if it is shown whichever is chosen.
        clause: the duration and the options that the user gave, in the syntax of ``inject``.
        marks: those that a study recorded in place of its trials, if it did.
    """

    fault: Fault
    results: Mapping[str, PlacedResults[FaultResult]]
    placement: Placement = INITIAL
    renamed: Mapping[str, Fault] = frozendict()
    shown_for: Sequence[str] = ()
    clause: str = ""
    marks: Mapping[str, Mark] | None = None
    followed: Mapping[str, Sequence[str]] = frozendict()

    def name_in(self, design: str) -> Fault:
        """Return the fault as a design names it."""
        return self.renamed.get(design, self.fault)

    def is_shown_for(self, design: str) -> bool:
        """Return whether a scorecard that chooses this design has its row."""
        return not self.shown_for or design in self.shown_for

    def compare(self, reference: str, design: str) -> ResultDifference:
        """Return how a design differs. Against one that lacks the fault, only a harm counts."""
        if design not in self.results or self.marks is not None:
            return ResultDifference()

        harmless = PlacedResults({INITIAL: FaultResult()})
        difference = self.results[design].compare_overall(self.results.get(reference, harmless))
        is_comparable = reference in self.results or difference.deciding in HARMS
        return difference if is_comparable else ResultDifference()

    def mark(self, reference: str, design: str) -> Mark:
        """Return the mark of a design's cell. Recorded marks count only from an unmarked design."""
        if self.marks is None:
            return self.compare(reference, design).mark
        return "" if self.marks.get(reference) else self.marks.get(design, "")

    def to_json(self) -> dict[str, Any]:
        """Convert to JSON data."""
        results = {
            design: [(key, _write_result(result)) for key, result in placed.trials.items()]
            for design, placed in self.results.items()
        }
        names = {"renamed": dict(self.renamed), "followed": dict(self.followed)}
        return self._asdict() | names | {"results": results}

    @classmethod
    def from_json(cls, stored: Mapping[str, Any]) -> ComparedFault:
        """Read what `to_json` wrote."""
        return cls(
            fault=_read_fault(*stored["fault"]),
            results={design: _read_results(each) for design, each in stored["results"].items()},
            placement=_read_placement(*stored["placement"]),
            renamed={design: _read_fault(*each) for design, each in stored["renamed"].items()},
            shown_for=tuple(stored["shown_for"]),
            clause=stored["clause"],
            marks=stored["marks"],
            followed=stored["followed"],
        )


class FaultTrials(NamedTuple):
    """What the single faults of a study have shown.

    Attributes:
        outages: the outage per failover.
        losses: the losses that each design survives.
        compared: the faults that a scorecard may show.
        fatal: the likeliest other lasting harms; each has the result of one design.
    """

    outages: FailoverOutages | None = None
    losses: Mapping[str, LossVerdicts] = frozendict()
    compared: Sequence[ComparedFault] = ()
    fatal: Sequence[ComparedFault] = ()


def _write_result(result: FaultResult) -> dict[str, Any]:
    values = result.stored_values
    values["shares"] = {harm.name: share for harm, share in result.shares.items()}
    values["ended_by_operator"] = [harm.name for harm in result.ended_by_operator]
    return values


def _read_results(stored: Sequence[Any]) -> PlacedResults[FaultResult]:
    return place_results({_read_placement(*key): _read_result(result) for key, result in stored})


def _read_placement(store: str, host: str, others: Sequence[Any], is_temporary: bool) -> Placement:
    return Placement(store, host, tuple(map(tuple, others)), is_temporary)


def _read_result(stored: Mapping[str, Any]) -> FaultResult:
    values = dict(stored)
    values["shares"] = frozendict({Harm[name]: share for name, share in stored["shares"].items()})
    values["ended_by_operator"] = tuple(Harm[name] for name in stored["ended_by_operator"])
    values["waits_s"] = tuple(stored["waits_s"])
    return FaultResult(**values)


def _read_fault(kind: str, sort: Any, names: Sequence[str]) -> Fault:
    return Fault(kind, sort, tuple(names))
