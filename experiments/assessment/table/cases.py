"""Choose the single faults of a scorecard, and give them enough trials.

A *case* is a fault with a placement of the masters. A scorecard has the death of the master's host,
and one case whose lasting harm differs. Which one depends on the design that the year will choose,
so each design gets its own.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final, NamedTuple

from sengu.experiments.assessment.differences.counterparts import Counterparts
from sengu.experiments.assessment.differences.variants import Scenario
from sengu.experiments.assessment.incidents.examples import OPERATORS
from sengu.experiments.assessment.table.rows import match_rows
from sengu.experiments.assessment.table.trials import DesignTrials
from sengu.experiments.assessment.verdict.evidence import choose_many_seeds
from sengu.experiments.assessment.verdict.failovers import choose_failover_seeds
from sengu.experiments.estimate.fault_trials import MAX_FATAL
from sengu.experiments.outcomes.clauses import list_stores_by_master
from sengu.experiments.outcomes.failure_modes import build_failure_mode
from sengu.experiments.outcomes.fault import Fault, lose_host
from sengu.experiments.outcomes.fault_result import FATAL, FaultResult, Harm
from sengu.experiments.outcomes.placements import INITIAL, Placement
from sengu.experiments.outcomes.trial_summary import TrialSummary, split_at_gaps
from sengu.experiments.results.margins import Margin
from sengu.experiments.results.statistics.quantiles import quantile
from sengu.sim.clock import from_seconds

KINDS: Final = ("down", "cut", "kill", "partition", "hang")
"""The kinds of fault that a row may show, the most basic first."""

_IMPRECISE_S: Final = Margin(share=0.25, amount=4.0)
"""Heuristic: a median needs more trials if its interval is this wide, beside its row's longest."""

_ATTENDED_S: Final = 12 * 3600.0
"""Heuristic: in a fault this long, an operator on call has the time for any remedy."""


class ComparedCase(NamedTuple):
    """A fault in one placement, with its name in each design; None if that lacks the target."""

    fault: Fault
    faults: tuple[Fault | None, ...]
    placement: Placement = INITIAL

    def read(self, designs: Sequence[DesignTrials]) -> list[TrialSummary | None]:
        """Return its trials so far in each design."""
        pairs = zip(self.faults, designs, strict=True)
        found = [
            each.outcomes[fault].get(self.placement) if fault else None for fault, each in pairs
        ]
        return [TrialSummary(outcome) if outcome else None for outcome in found]

    def extend(self, designs: Sequence[DesignTrials], seeds: range) -> None:
        """Give it at least these seeds in each design."""
        for fault, trials in zip(self.faults, designs, strict=True):
            if fault:
                trials.extend_to([(fault, self.placement)], seeds)


def list_cases(designs: Sequence[DesignTrials]) -> Iterator[ComparedCase]:
    """Yield each fault that a row may show, in each placement that the first design has."""
    for row in match_rows(designs):
        placements = row.cells[0].trials if row.cells[0] else [INITIAL]
        for placement in placements:
            if row.fault.kind in KINDS and not placement.is_temporary:
                yield ComparedCase(row.fault, row.faults, placement)


def list_lasting_harms(results: Sequence[FaultResult | None]) -> list[tuple[object, ...] | None]:
    """Return the usual lasting harms of each design, and whether they stop all users."""
    return [
        (*filter(each.is_usual, FATAL), each.stops_all_users) if each else None for each in results
    ]


def changes_harm(results: Sequence[FaultResult | None]) -> bool:
    """Return whether the usual lasting harms differ between the designs that have a fault."""
    return len(set(filter(None, list_lasting_harms(results)))) > 1


def find_death(designs: Sequence[DesignTrials], host: str, store: str) -> ComparedCase | None:
    """Return the death of a master's host: of the first design's ``store`` or ``host``, if given.

    In each design, the host that dies is that of its own master.
    """
    first = next((each.design for each in designs if list_stores_by_master(each.design)), None)
    if first is None:
        return None

    masters = list_stores_by_master(first)
    host = host if host in masters else next(iter(masters))
    master = Placement(store if store in masters[host] else masters[host][0], host)

    faults = []
    for trials in designs:
        own = Counterparts(first, trials.design).place(master)
        hosts = list_stores_by_master(trials.design)
        ranked = sorted(hosts, key=lambda each: (own.store not in hosts[each], each != own.host))
        faults.append(lose_host(ranked[0]) if ranked else None)
    return ComparedCase(lose_host(host), tuple(faults))


def choose_cases(
    designs: Sequence[DesignTrials], death: ComparedCase | None
) -> list[ComparedCase | None]:
    """Return the case that best explains the choice of each design, with enough trials."""
    known = list_lasting_harms(death.read(designs)) if death else None
    cases = {case: case.read(designs) for case in list_cases(designs)}
    completed = set()

    def choose(column: int) -> ComparedCase | None:
        while True:
            ranks = {
                case: (rank, *_rank_likelihood(case, designs))
                for case, results in cases.items()
                if (rank := _rank_harm(case, results, column))
                and list_lasting_harms(results) != known
            }
            best = min(ranks, key=lambda case: (ranks[case], case.fault), default=None)
            if best is None or best in completed:
                return best

            # The row is about its usual harms, which the usual trials show.
            best.extend(designs, designs[0].evaluator.seeds)
            completed.add(best)
            cases[best] = best.read(designs)

    return [choose(column) for column in range(len(designs))]


def _rank_harm(case: ComparedCase, results: Sequence[FaultResult | None], column: int) -> int:
    """Return 1 for a design's split brain, 2 for a loss that it survives, 3 for any other harm.

    The rank is 0 if the lasting harm does not differ between the designs.
    """
    own = results[column]
    is_split = [each.is_usual(Harm.TWO_MASTERS) for each in results if each]
    if own and own.is_usual(Harm.TWO_MASTERS) and (not all(is_split) or None in case.faults):
        return 1
    if not (own and changes_harm(results)):
        return 0
    return 2 if case.fault.is_loss and not own.is_usually_fatal else 3


def _rank_likelihood(case: ComparedCase, designs: Sequence[DesignTrials]) -> tuple[float, ...]:
    """Return a sort key, by the rate in a design that has the fault and not only its equal."""
    pairs = zip(case.faults, designs, strict=True)
    own = [(fault, each) for fault, each in pairs if fault and fault.sort == case.fault.sort]
    per_year = max((each.rates.per_year(fault) for fault, each in own), default=0.0)
    return not per_year, case.placement != INITIAL, -per_year, KINDS.index(case.fault.kind)


def complete_case(case: ComparedCase, designs: Sequence[DesignTrials]) -> None:
    """Give a case enough trials to time its outages, and to establish its rarer harms."""
    evaluator = designs[0].evaluator
    case.extend(designs, evaluator.seeds)

    stages = (choose_failover_seeds(evaluator), choose_many_seeds(evaluator))
    for seeds, is_first in zip(stages, (True, False), strict=True):
        results = case.read(designs)
        known = list(filter(None, results))
        longest_s = max((each.wait_s for each in known if each.has_wait), default=0.0)

        # A harm of a few trials may be chance, or be missed in the other designs that recover.
        is_doubtful = any(map(_has_doubtful_harm, known))
        for fault, trials, result in zip(case.faults, designs, results, strict=True):
            if not (fault and result):
                continue
            is_timed = is_first and (result.varies or (result.has_wait and result.longest_wait_s))
            if is_timed or (is_doubtful and result.has_wait) or _is_imprecise(result, longest_s):
                trials.extend_to([(fault, case.placement)], seeds)


def complete_like_table(case: ComparedCase, designs: Sequence[DesignTrials]) -> None:
    """Give a case the trials of an outcome table: many in every design, if those of any differ."""
    if not any(result and result.varies for result in case.read(designs)):
        return
    for fault, trials in zip(case.faults, designs, strict=True):
        if fault:
            trials.extend([(fault, case.placement)], many=True)


def _has_doubtful_harm(result: FaultResult) -> bool:
    return any(result.is_notable(harm) and not result.is_established(harm) for harm in FATAL)


def _is_imprecise(result: FaultResult, longest_s: float) -> bool:
    """Return whether the usual wait has a wide confidence interval."""
    if not result.has_wait:
        return False

    usual_s, *_ = split_at_gaps(each for each in result.waits_s if each is not None)
    median = quantile(usual_s, 0.5)
    low_s, high_s = median.low or usual_s[0], median.high or usual_s[-1]
    return _IMPRECISE_S.is_exceeded(high_s - low_s, max(longest_s, high_s))


def list_fatal_cases(trials: DesignTrials, shown: Sequence[Fault | None]) -> Iterator[ComparedCase]:
    """Yield the likeliest lasting harms of one design, apart from the faults that are ``shown``.

    No design survives the loss of its only site.
    """
    has_sites = len(trials.design.sites) > 1
    cases = [
        case
        for case in list_cases([trials])
        if trials.rates.per_year(case.fault) and (has_sites or case.fault.sort != "site")
    ]
    cases.sort(key=lambda case: (case.placement != INITIAL, -trials.rates.per_year(case.fault)))

    def is_fatal(case: ComparedCase) -> bool:
        return all(each and each.is_usually_fatal for each in case.read([trials]))

    named = list(shown)
    for case in filter(is_fatal, cases):
        if case.fault not in named and len(named) < len(shown) + MAX_FATAL:
            case.extend([trials], trials.evaluator.seeds)
            if is_fatal(case):
                named.append(case.fault)
                yield case


def add_operator(summary: TrialSummary, trials: DesignTrials, placement: Placement) -> FaultResult:
    """Return a result that says whether the profile's operators would end its lasting outage."""
    result = summary.detach()
    mode = summary.outcome.mode
    needs_repair = result.is_usual(Harm.DOWN) and Harm.DOWN not in result.ended_by_operator
    if not (needs_repair and trials.evaluator.profile.people and mode.fault.kind in KINDS):
        return result

    long = build_failure_mode(trials.design, mode.faults, from_seconds(_ATTENDED_S))
    attended = trials.evaluator.trials.replay_one(
        Scenario(placement=placement),
        long._replace(operators=OPERATORS),
        trials.evaluator.seeds[:1],
    )
    is_ended = attended is not None and attended.trials[0].before_repair_s < 0.9 * _ATTENDED_S
    return replace(result, yields_to_operator=is_ended)
