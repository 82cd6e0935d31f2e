"""Try the single faults of a study's designs, for the scorecard of a sweep or a comparison."""

from collections.abc import Mapping, Sequence
from functools import cached_property
from typing import Self

from sengu.experiments.api.designs import Design
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.cache.keys import hash_design
from sengu.experiments.display.progress import show_phase
from sengu.experiments.estimate.fault_trials import FaultTrials
from sengu.experiments.scorecard.trials import complete_trials, screen_faults
from sengu.experiments.spec.resolved import resolved_tree
from sengu.experiments.study.plan import Study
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
) -> FaultTrials:
    """Screen the faults of each design; the reference has the most ``current`` values.

    Without rows, only the losses of hosts and sites are tried. A design with a script has no
    trials, since only a study can record the failure of a script.
    """
    if any(point.design.scripts for point in study.points):
        return FaultTrials()

    reference = max(study.points, key=lambda point: len(current.items() & point.values.items()))
    keys = {point.design_name: hash_design(point.design) for point in (reference, *study.points)}
    distinct = {keys[point.design_name]: point.design for point in (reference, *study.points)}

    with worker_map(workers) as map_over, show_phase("single faults"):
        evaluators = [
            FixEvaluator(
                _ResolvedDesign(spec), map_over, seed=study.seed, profile=reference.profile
            )
            for spec in distinct.values()
        ]
        has_rows = with_rows and len(distinct) > 1
        tried = dict(
            zip(distinct, screen_faults(evaluators, only_losses=not has_rows), strict=True)
        )
        return complete_trials({name: tried[key] for name, key in keys.items()}, with_rows=has_rows)
