"""Try the single faults of some designs, for their outcome table and their scorecard."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import contextmanager
from functools import cached_property
from typing import NamedTuple, Self

from sengu.experiments.api.designs import Design
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Scenario
from sengu.experiments.assessment.table.cases import ComparedCase, complete_case
from sengu.experiments.assessment.table.compared import (
    complete_trials,
    confirm_later_fatal_hosts,
    list_fatal_hosts,
    list_placements,
    read_case,
    screen_faults,
)
from sengu.experiments.assessment.table.rows import Case
from sengu.experiments.assessment.table.trials import DesignTrials, complete_rows, list_rows
from sengu.experiments.assessment.verdict.survival import Survival
from sengu.experiments.cache.keys import hash_design
from sengu.experiments.display.progress import show_phase
from sengu.experiments.estimate.fault_trials import ComparedFault, FaultTrials
from sengu.experiments.outcomes.clauses import hosts_of_masters, list_stores_by_master
from sengu.experiments.outcomes.failure_modes import FailureMode, parse_failure_mode
from sengu.experiments.outcomes.fault import Fault, lose_host
from sengu.experiments.outcomes.outcomes import FaultCase
from sengu.experiments.outcomes.placements import INITIAL, Placement
from sengu.experiments.spec.resolved import resolved_tree
from sengu.experiments.study.plan import Study
from sengu.experiments.text.outcomes.outcome_table import OutcomeTable, build_table, select_rows
from sengu.experiments.workers.worker_map import worker_map
from sengu.models.assembly.design.design import DesignSpec


class _ResolvedDesign:
    """The `DesignSource` of a study's point, which has no file. Only a moved master needs one."""

    deployment = None

    def __init__(self, spec: DesignSpec) -> None:
        self.spec = spec

    @property
    def cache_key(self) -> object:
        """All of it that can change a result."""
        return hash_design(self.spec)

    @cached_property
    def _loaded(self) -> Design:
        return Design.of(resolved_tree(self.spec))

    def apply_change(self, settings: Sequence[str]) -> Self:
        """Return the design with some overrides; raises SpecError."""
        return type(self)(self._loaded.apply_change(settings).spec)


def try_faults(
    study: Study,
    current: Mapping[str, str],
    workers: int,
    *,
    with_rows: bool = True,
    like_table: bool = False,
) -> FaultTrials:
    """Screen the faults of each design; the reference has the most ``current`` values.

    Without rows, only the losses of hosts and sites are tried. A design with a script has no
    trials, since only a study can record the failure of a script.
    """
    if any(point.design.scripts for point in study.points):
        return FaultTrials()

    with _open_evaluators(study, current, workers) as by_name:
        evaluators = list(dict.fromkeys(by_name.values()))
        has_rows = with_rows and len(evaluators) > 1
        screened = screen_faults(evaluators, only_losses=not has_rows)

        tried = dict(zip(evaluators, screened, strict=True))
        columns = {name: tried[evaluator] for name, evaluator in by_name.items()}
        return complete_trials(columns, with_rows=has_rows, like_table=like_table)


def tabulate_outcomes(
    columns: Mapping[str, DesignTrials],
    examples: Collection[Case] = (),
    separate: Collection[Case] = (),
) -> OutcomeTable:
    """Return the outcome table, once its rows have enough trials.

    The ``examples`` get a row, and the ``separate`` cases share no line with others.
    """
    designs = list(columns.values())
    rows = list_rows(designs, examples)
    selected = complete_rows(select_rows(rows, designs, examples), designs)
    return build_table(columns, rows, selected, separate)


def compare_faults(columns: Mapping[str, DesignTrials]) -> FaultTrials:
    """Return the trials of a scorecard, for designs that have their whole tables of faults."""
    tabulate_outcomes(columns)  # Its rows get further trials, which the cells must include.
    return complete_trials(columns)


class FatalHosts(NamedTuple):
    """The hosts whose death leaves users down as designed, and only after a failover."""

    initial: tuple[str, ...]
    later: tuple[str, ...]


def find_fatal_hosts(design: DesignSpec, seed: int, workers: int) -> FatalHosts | None:
    """Return the hosts whose death leaves the users of a design down; None if it has a script."""
    if design.scripts:
        return None

    with worker_map(workers) as map_over, show_phase("single faults"):
        evaluator = FixEvaluator(_ResolvedDesign(design), map_over, seed=seed)
        (trials,) = screen_faults([evaluator], only_losses=True)
        doubtful = [*list_fatal_hosts(trials), *hosts_of_masters(design)]
        trials.extend([(lose_host(host), INITIAL) for host in doubtful], many=False)
        return FatalHosts(tuple(list_fatal_hosts(trials)), tuple(confirm_later_fatal_hosts(trials)))


def try_named_fault(study: Study, text: str) -> ComparedFault:
    """Try a fault in the syntax of ``inject`` in each design; raises ValueError if none has it."""
    with _open_evaluators(study, current={}, workers=1) as by_name:
        tried = {}
        faults: list[Fault | None] = []
        errors = []
        evaluators = list(dict.fromkeys(by_name.values()))
        placements = list_placements(evaluators)
        clause = " ".join(text.split()[2:])
        for evaluator in evaluators:
            cases = []
            try:
                mode = parse_failure_mode(evaluator.design.spec, text)
            except ValueError as error:
                errors.append(error)
            else:
                cases = list(_try_everywhere(evaluator, mode, clause, placements))

            faults.append(mode.fault if cases else None)
            survival = Survival(evaluator.design.spec, cases=tuple(cases))
            tried[evaluator] = DesignTrials(evaluator, survival)
        if not any(faults):
            raise errors[0]

        case = ComparedCase(next(filter(None, faults)), tuple(faults))
        complete_case(case, list(tried.values()))

        columns = {name: tried[evaluator] for name, evaluator in by_name.items()}
        return read_case(case, columns, is_attended=not clause)._replace(clause=clause)


def _try_everywhere(
    evaluator: FixEvaluator, mode: FailureMode, clause: str, placements: Sequence[Placement]
) -> Iterator[FaultCase]:
    """Yield a fault in each placement that matters. A master's death also hits its successors."""
    design = evaluator.design.spec
    fault = mode.fault
    stores = list_stores_by_master(design).get(fault.host, ())

    for placement in placements if fault.depends_on_placement else [INITIAL]:
        scenario = Scenario(placement=placement)
        modes = [mode]
        if placement.store in stores and evaluator.variants.build(scenario):
            modes.append(
                parse_failure_mode(design, f"{fault.move_to(placement.host).name} {clause}")
            )

        for outcome in evaluator.trials.replay(scenario, modes).values():
            yield FaultCase(outcome, placement)


@contextmanager
def _open_evaluators(
    study: Study, current: Mapping[str, str], workers: int
) -> Iterator[dict[str, FixEvaluator]]:
    """Provide an evaluator for each design, the reference first. Equal designs share one."""
    reference = max(study.points, key=lambda point: len(current.items() & point.values.items()))
    designs = {point.design_name: point.design for point in (reference, *study.points)}

    with worker_map(workers) as map_over, show_phase("single faults"):
        evaluators = {
            hash_design(spec): FixEvaluator(
                _ResolvedDesign(spec), map_over, seed=study.seed, profile=reference.profile
            )
            for spec in reversed(designs.values())
        }
        yield {name: evaluators[hash_design(spec)] for name, spec in designs.items()}
