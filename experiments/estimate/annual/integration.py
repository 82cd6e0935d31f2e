"""Build the table of incidents, and simulate more of them where they reduce the error most.

Each round solves the model with the sample so far. It then either adds the states that the design
is likely to reach, or doubles the samples with the best ratio of variance to cost (Neyman
allocation). Work is counted in kernel events, so the result does not depend on the machine.
"""

from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence, Set
from dataclasses import replace
from functools import partial
from itertools import pairwise
from typing import Final, NamedTuple

import numpy as np

from sengu.experiments.estimate.annual.ageing import (
    PastSampler,
    WorldEffect,
    do_worlds_disagree,
    list_drifting_causes,
)
from sengu.experiments.estimate.annual.batches import BatchRunner, Steps, find_outline
from sengu.experiments.estimate.annual.bounds import NEVER_SEEN, WIDE_RISK_BOUND
from sengu.experiments.estimate.annual.cells import FIRST_SIZE, Cell
from sengu.experiments.estimate.annual.chains import StateChain
from sengu.experiments.estimate.annual.harm import (
    DOWN,
    EPISODE,
    LONG,
    LOST,
    MEAN_AGE_S,
    MEASURED,
    SPLIT,
    Floats,
    harm_names,
)
from sengu.experiments.estimate.annual.incidents import Incident, NotIntegrable
from sengu.experiments.estimate.annual.joint import JointStrata
from sengu.experiments.estimate.annual.lasting import is_unattended
from sengu.experiments.estimate.annual.model import HIDDEN_STATE_ERROR, AnnualModel, pool_rates
from sengu.experiments.estimate.annual.overlaps import Overlaps
from sengu.experiments.estimate.annual.second_faults import SecondFaults
from sengu.experiments.estimate.annual.setup import Setup
from sengu.experiments.estimate.annual.sources import IncidentSource
from sengu.experiments.estimate.annual.strata import Ageing, Stratum
from sengu.experiments.estimate.annual.table import (
    CellSample,
    IncidentTable,
    OverlapSample,
    error_factor,
)
from sengu.experiments.estimate.annual.triples import FIRST_TRIPLES, Triples
from sengu.experiments.results.margins import NEGLIGIBLE
from sengu.experiments.results.metrics import (
    DOWNTIME,
    FALSE_REMOVALS,
    LONG_SPLIT_BRAIN_S,
    WRITES_LOST,
)
from sengu.experiments.simulation.maps import MapInOrder
from sengu.experiments.simulation.recording.driven_world import SERVICE_LIFE_YEARS
from sengu.experiments.simulation.recording.weights import MAX_UNDECIDED, Undecided
from sengu.experiments.spec.parts import Coupling, DesignParts
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.spec.symmetry import HostSymmetry
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import YEAR_S, to_seconds

_MAX_LOAD: Final = 0.1
"""Heuristic: the mean number of active incidents in a part, above which four at once matter."""

_ROUND_VARIANCE: Final = 0.6
_ROUND_GROWTH: Final = 1.4
"""Heuristic: a round is planned to cut the variance, or raise the cost, by at most this factor."""

_ACCEPTABLE: Final = 2
"""Heuristic: once the budget is spent, this multiple of the intended variance will do."""

_OVERDRAFT: Final = 1.2
"""Heuristic: the last doubling may exceed the budget by this factor."""

_MIN_SHARE: Final = 1e-4
"""Heuristic: a sample with a smaller share of the variance is not refined."""

_TARGETED: Final = [DOWN, SPLIT, LOST, LONG, MEASURED.index(FALSE_REMOVALS.harm)]
_TOLERANCES: Final = np.array([1.0, 2.0, 3.0, 1.5, 3.0])
"""Heuristic: the acceptable error of each targeted harm, in multiples of `Effort.error_share`."""

_MAJOR_SHARE: Final = 0.1
"""Heuristic: young worlds will do for a cause with a smaller share of the downtime."""

_MAX_TABLE_STATES: Final = 500
"""`AnnualModel.gradient` has an entry for every three states, and would need more than 1 GB."""

_RARE_STATES: Final = 10
"""Heuristic: the states that are not simulated may together count as much as so many rare ones."""

_MOSTLY_PAIRS: Final = 0.25
"""Heuristic: pairs that do this share of a harm have a budget of their own."""

_MATERIAL_TRIPLES: Final = 0.05
"""Heuristic: three faults at once are sampled if they last this share of the downtime."""

_MANY_FAULTS: Final = 1000
"""Heuristic: with more faults a year, the fallback simulates proportionally fewer years."""

_ENOUGH_LASTING: Final = 5.0
"""Heuristic: whole years that should meet so many lasting outages miss all once in 150 times."""


class Effort(NamedTuple):
    """When to stop sampling.

    Attributes:
        error_share: the relative standard error of the downtime that is good enough.
        max_events: the most work, in kernel events, once that error is nearly reached.
        min_occupancy: a rarer state is not explored, and counts as the most similar one that is.
        overtime: the multiple of ``max_events`` that a larger error justifies.
        years: the number of whole years where the model does not apply.
        joint_worlds: the size of the sample of joint states, if the design has several parts.
        ages_worlds: whether to use aged worlds where the saved ones fail their check.
        race_size: the least sample of a frequent race; see `Cell.is_race`.
        bound_events: the extra work that a wide upper bound of the split-brain risk justifies.
        triples: the size of the sample of three faults at once, if ``max_events`` allows it.
        min_levels: the errors of the headline harms are relative to at least these means.
    """

    error_share: float
    max_events: int
    min_occupancy: float
    overtime: int = 1
    years: int = 2 * SERVICE_LIFE_YEARS
    joint_worlds: int = 8
    ages_worlds: bool = False
    race_size: int = FIRST_SIZE
    bound_events: int = 0
    triples: int = 16
    min_levels: tuple[float, ...] = ()

    def scaled(self, factor: float) -> Effort:
        """Return the effort of a sample that is so many times as large."""
        return self._replace(
            error_share=self.error_share / factor**0.5,
            max_events=round(self.max_events * factor),
            bound_events=round(self.bound_events * min(factor, 1.0)),
            triples=round(self.triples * max(factor, 1.0)),
        )

    def count_years(self, sources: Sequence[IncidentSource]) -> int:
        """Return the whole years that replace one estimate of the model."""
        excess = max(1.0, sum(source.per_year for source in sources) / _MANY_FAULTS)
        return max(2, round(self.years / excess))

    @property
    def max_stand_in(self) -> float:
        """The largest share of the time for which another state may stand in for the real one."""
        return _RARE_STATES * self.min_occupancy


class _Candidate(NamedTuple):
    """A sample: the variance of its targeted harms, and the cost and function that double it."""

    variances: Floats
    cost: int
    refine: Callable[[], Steps]


class _Coupled(Exception):
    """Some parts of the design cannot be simulated apart."""

    def __init__(self, couplings: Set[Coupling]) -> None:
        self.couplings = couplings


class Integration:
    """The growing table of incidents of one design under one profile.

    Attributes:
        parts: the division of the design, with the couplings that have been observed.
        unweighted: the causes for which weighted hosts have failed their check.
        aged: the causes for which saved worlds have failed theirs.
    """

    def __init__(
        self,
        design: DesignSpec,
        profile: ProfileSpec,
        sources: list[IncidentSource],
        seed: int,
        map_over: MapInOrder = map,
    ) -> None:
        self.sources = sources
        self._runner = BatchRunner(map_over)
        self._runner.sources = sources
        self._is_unattended = is_unattended(design, profile)
        self._representatives = _choose_representatives(design, sources)
        self._setup = Setup(design, profile, seed)
        self.unweighted: frozenset[str] = frozenset()
        self.aged: frozenset[str] = frozenset()
        self._drifting = list_drifting_causes(design, sources)
        self._stores = tuple(find_outline(self._setup, frozenset()).write_rates)
        self._planned_cost = 0
        self._pair_sizes: dict[str, int] = {}
        self._divide(DesignParts(design))

    def _divide(self, parts: DesignParts) -> None:
        """Begin an empty table with these parts. Incidents that still apply are remembered."""
        self.parts = parts
        scopes = [_find_scope(parts, source) for source in self.sources]
        self._touches = np.array([[name in scope for scope in scopes] for name in parts.names])
        sources = {number: self.sources[number] for number in sorted(self._representatives)}
        wide = {number: source for number, source in sources.items() if len(scopes[number]) > 1}
        self._chains = [
            StateChain(self._setup, parts, name, _select_for_part(name, sources, scopes), scopes)
            for name in parts.names
        ]
        self._joint = JointStrata(self._setup, self._chains, wide)
        self._overlaps: Overlaps | None = None
        self._refinement_cost = 0
        self._bound_cost = 0
        self._runner.cost = 0

    @property
    def cost(self) -> int:
        """The work so far, in kernel events."""
        return self._runner.cost

    @property
    def size(self) -> int:
        """The incidents in the table, including probes and pairs of faults."""
        return self._count_incidents() + (self._overlaps.size if self._overlaps else 0)

    def run(self, effort: Effort, on_progress: Callable[[float], object]) -> None:
        """Sample until the effort is spent; a later call with more effort extends the sample.

        Raises NotIntegrable if the model does not apply.
        """
        self._planned_cost = max(self._planned_cost, effort.max_events * effort.overtime)
        self._runner.on_progress = lambda: on_progress(min(1.0, self.cost / self._planned_cost))
        refinements = self._refine, self._refine_pairs, self._refine_races, self._refine_bound
        while True:
            try:
                model = self._explore(effort)
                if cause := self._find_undecided_cause(model):
                    self._use_all_hosts(cause)
                elif cause := self._find_cause_to_age(effort, model):
                    self._use_aged_worlds(cause, model)
                elif not any(refine(effort, model) for refine in refinements):
                    return
            except _Coupled as error:
                self._divide(self.parts.with_couplings(error.couplings))

    def change_rates(self, sources: list[IncidentSource]) -> None:
        """Continue with the same sources at other rates.

        Single incidents serve any rates. Pairs are chosen by the rates, so they begin again; those
        that are chosen again are remembered.
        """
        if self._overlaps:
            self._pair_sizes |= {
                cell.key: len(cell.pairs) for cell in self._overlaps.cells if cell.pairs
            }
        self._overlaps = None
        self.sources = sources
        self._runner.sources = sources

    def sample_pairs(self, effort: Effort) -> None:
        """Like `run`, but leave the single incidents as they are."""
        model = self._explore_pairs(effort, self._solve())
        while self._refine_pairs(effort, model):
            model = self._solve()

    def finish(self, effort: Effort) -> IncidentTable:
        """Return `table`, with a sample of three faults at once if they could matter.

        Raises NotIntegrable if whole years would meet enough lasting outages to show them.
        """
        model = self._solve()
        if model.lasting_per_year * effort.count_years(self.sources) >= _ENOUGH_LASTING:
            raise NotIntegrable("the design does not recover from some pairs of faults")

        triples = Triples(self.sources, self._weigh_whole_states(model))
        material_s = max(NEGLIGIBLE[DOWNTIME], _MATERIAL_TRIPLES * _levels(model, effort)[DOWN])
        if triples.total_s >= material_s:
            size = effort.triples
        elif self._is_unattended and triples.per_year * MEAN_AGE_S >= material_s:
            size = min(effort.triples, FIRST_TRIPLES)  # Each could leave a lasting outage.
        else:
            return model.table

        while triples.size < size and 2 * triples.cost < effort.max_events:
            self._runner.run([triples.refine()])
        return replace(model.table, triples=triples.to_sample())

    def table(self) -> IncidentTable:
        """Return the single faults and the pairs so far."""
        starts = []
        masters: list[tuple[str, ...]] = []
        samples: list[CellSample] = []
        for chain in self._chains:
            starts.append(len(masters))
            samples.extend(chain.to_samples(start=len(masters)))
            masters.extend(state.masters for state in chain.strata)
        samples.extend(self._joint.to_samples(start=len(masters)))
        pairs = OverlapSample.of([], [], [], width=len(harm_names(self._stores)))
        details = None
        if self._overlaps:
            pairs = self._overlaps.to_sample(self._stores)
            details = self._overlaps.describe(self._stores, self._strata())
        return IncidentTable(
            stores=self._stores,
            masters=tuple(masters),
            representatives=self._representatives,
            cells=tuple(samples),
            overlaps=pairs,
            size=self._count_incidents(),
            starts=tuple(starts),
            joint=self._joint.number(starts),
            pair_details=details,
        )

    def list_incidents(self) -> list[Incident | None]:
        """Return the incident of each row of `table`: the single faults, and then the pairs."""
        singles = [*cell.list_incidents() for cell in self._cells()]
        pair_cells = self._overlaps.cells if self._overlaps else []
        return [*singles, *(pair.incident for cell in pair_cells for _, pair in cell.pairs)]

    def _solve(self) -> AnnualModel:
        return AnnualModel(self.table(), self.sources)

    def _strata(self) -> list[Stratum]:
        """Return the states in the order of the table."""
        strata = [*chain.strata.values() for chain in self._chains]
        return [*strata, *self._joint.strata.values()]

    def _cells(self) -> Iterator[Cell]:
        for chain in self._chains:
            yield from chain.cells
        yield from self._joint.cells

    def _count_incidents(self) -> int:
        return sum(1 + len(cell.points) for cell in self._cells() if hasattr(cell, "probe"))

    # Exploration ----------------------------------------------------------------------------------

    def _explore(self, effort: Effort) -> AnnualModel:
        """Sample all states that have become likely, and the overlaps; return the model."""
        rates = pool_rates(self._representatives, self.sources)
        self._explore_parts(effort, rates)
        model = self._solve()
        if len(self._chains) > 1 and self._joint.is_outdated(model):
            self._overlaps = None
            self._run_exploration(self._joint.explore(model, effort.joint_worlds), rates)
            model = self._solve()
        self._require_reproducible_states(effort, model)
        return self._explore_pairs(effort, model)

    def _explore_pairs(self, effort: Effort, model: AnnualModel) -> AnnualModel:
        """Begin the samples of pairs that could matter; return the model with them."""
        levels = _TOLERANCES * _levels(model, effort)
        shares = dict(zip(self._strata(), model.occupancy.tolist(), strict=True))
        whole = self._weigh_whole_states(model)
        overlaps = self._overlaps
        if not (overlaps and overlaps.covers(whole)):
            overlaps = self._plan_overlaps(shares, whole, levels)

        size = overlaps.size
        self._runner.run(overlaps.explore(levels))
        if self._is_unattended:
            # This search adds no precision, so it must not spend the budget of the other samples.
            spent = self.cost
            self._runner.run(overlaps.search_lasting(levels))
            self._runner.cost = spent

        if overlaps is self._overlaps and overlaps.size == size:
            return model
        self._overlaps = overlaps
        return self._solve()

    def _weigh_whole_states(self, model: AnnualModel) -> dict[Stratum, float]:
        """Return the states of the whole design, with their shares of the time."""
        shares = dict(zip(self._strata(), model.occupancy.tolist(), strict=True))
        return {stratum: shares[stratum] for stratum in self._joint.strata.values()} or shares

    def _explore_parts(self, effort: Effort, rates: Floats) -> None:
        """Add states to each part, until no further one is likely."""
        while True:
            steps = []
            for chain in self._chains:
                steps += chain.explore(rates, effort.min_occupancy, effort.max_stand_in)
            if not steps:
                return
            if len(self._strata()) > _MAX_TABLE_STATES:
                raise NotIntegrable("the design has too many states")
            self._run_exploration(steps, rates)

    def _require_reproducible_states(self, effort: Effort, model: AnnualModel) -> None:
        """Raise _Coupled or NotIntegrable if worlds have missed likely states."""
        if coupling := self._joint.find_coupling(model, effort.max_stand_in):
            raise _Coupled({coupling})
        shares = zip(self._strata(), model.occupancy.tolist(), strict=True)
        missed_share = sum(share * stratum.p_missed for stratum, share in shares)
        if missed_share > effort.max_stand_in:
            raise NotIntegrable("some states of the design cannot be reproduced")

    def _run_exploration(self, steps: list[Steps], rates: Floats) -> None:
        self._simulate(steps)
        by_state = defaultdict[Stratum, list[Cell]](list)
        for cell in self._cells():
            by_state[cell.stratum].append(cell)
        for cells in by_state.values():
            _require_rare_overlaps(cells, rates)

    def _simulate(self, steps: list[Steps]) -> None:
        """Run some work; raise _Coupled if an incident has left the scope of its fault."""
        self._runner.run(steps)
        if couplings := {*chain.couplings for chain in self._chains}:
            raise _Coupled(couplings)

    def _find_undecided_cause(self, model: AnnualModel) -> str | None:
        """Return the cause that most needs the full design, if weighted hosts disagree too much."""
        excess = defaultdict[str, Floats](lambda: np.zeros(len(Undecided._fields)))
        for cell, sample in zip(self._cells(), model.table.cells, strict=True):
            if not cell.moves_only:
                allowed = MAX_UNDECIDED * sample.weights @ np.abs(sample.harms[:, [DOWN, LOST]])
                excess[cell.source.cause] += model.frequency_of(sample) * (cell.undecided - allowed)
        for index, harm in enumerate((DOWNTIME, WRITES_LOST)):
            by_cause = {cause: float(own[index]) for cause, own in excess.items()}
            if sum(by_cause.values()) > MAX_UNDECIDED * NEGLIGIBLE[harm]:
                return max(by_cause, key=by_cause.__getitem__)
        return None

    def _use_all_hosts(self, cause: str) -> None:
        """Begin the table again, with all hosts in each incident that has a fault of this cause."""
        self.unweighted |= {cause}
        self._runner.unweighted |= {
            source.name
            for source in self.sources
            if any(each.cause == cause for each in (source, *source.follows))
        }
        self._divide(self.parts)

    def _find_cause_to_age(self, effort: Effort, model: AnnualModel) -> str | None:
        """Return a cause that still uses saved worlds, although they disagree or are too young."""
        if not effort.ages_worlds:
            return None
        scales = (_TOLERANCES * _levels(model, effort))[:LONG]
        harms = defaultdict[str, Floats](lambda: np.zeros(LONG))
        effects = defaultdict[str, list[WorldEffect]](list)
        for cell, sample in zip(self._cells(), model.table.cells, strict=True):
            if cell.ageing or cell.moves_only or sample.size <= FIRST_SIZE:
                continue
            cause = cell.source.cause
            if cause in self.aged:
                return cause
            harms[cause] += model.frequency_of(sample) * sample.weights @ sample.harms[:, :LONG]
            if not cell.stratum.is_pooled:
                effects[cause].append(cell.measure_world_effect(model.frequency_of(sample)))
        for cause, harm in harms.items():
            if cause in self._drifting and (harm > _MAJOR_SHARE * scales).any():
                return cause
        for cause, cell_effects in effects.items():
            if do_worlds_disagree(cell_effects, max_errors=HIDDEN_STATE_ERROR * scales):
                return cause
        return None

    def _use_aged_worlds(self, cause: str, model: AnnualModel) -> None:
        """Sample a cause again in aged worlds. The smallest samples wait until they are refined."""
        self.aged |= {cause}
        sampler = PastSampler(self._setup, model.table, self.sources, cause)
        steps = []
        chains = {stratum: chain for chain in self._chains for stratum in chain.strata.values()}
        for cell, sample in zip(self._cells(), model.table.cells, strict=True):
            if cell.source.cause == cause and not (cell.ageing or cell.moves_only):
                chain = chains.get(cell.stratum)
                goals = (chain.find_route(cell.stratum.state),) if chain else ()
                cell.ageing = Ageing(partial(sampler.draw, sample.state), goals)
                if sample.size > FIRST_SIZE:
                    steps.append(cell.refine())
        self._simulate(steps)

    def _plan_overlaps(
        self, shares: dict[Stratum, float], whole: dict[Stratum, float], levels: Floats
    ) -> Overlaps:
        """Return empty samples of overlapping faults, in the states of the ``whole`` design."""
        cells = {cell: shares[cell.stratum] for cell in self._cells() if not cell.moves_only}
        seconds = SecondFaults(
            design=self._setup.design,
            sources=self.sources,
            representatives=self._representatives,
            shares=cells,
            are_related=self._touches.T @ self._touches,
        )
        return Overlaps(seconds, self._representatives, cells, whole, levels, self._pair_sizes)

    # Allocation -----------------------------------------------------------------------------------

    def _refine(self, effort: Effort, model: AnnualModel) -> bool:
        """Double the samples that matter most; return False if the effort is spent."""
        candidates = [*self._candidates(model), *self._pair_candidates(model)]
        variances = sum((candidate.variances for candidate in candidates), np.zeros(len(_TARGETED)))
        goals = (effort.error_share * _TOLERANCES * _levels(model, effort)) ** 2

        spent = self.cost
        budget = effort.max_events
        # A few costly probes must not leave every sample at its first size.
        exploration_cost = spent - self._refinement_cost
        overtime = max(budget, exploration_cost) + budget * (effort.overtime - 1)

        # The variance falls in inverse proportion to the work.
        excess = variances[DOWN] / (_ACCEPTABLE * goals[DOWN])
        needed = int(np.clip(spent * excess, budget, overtime))
        self._planned_cost = max(needed, spent)
        if spent >= budget and excess > 1:
            budget = overtime
            goals[DOWN + 1 :] = np.inf  # Only downtime justifies extra work.

        chosen = _allocate(candidates, variances, goals, spent=spent, budget=budget)
        steps = [candidate.refine() for candidate in chosen]
        self._simulate(steps)
        self._refinement_cost += self.cost - spent
        return bool(steps)

    def _refine_pairs(self, effort: Effort, model: AnnualModel) -> bool:
        """Spend extra work on pairs that do much of a harm; return False if none needs it."""
        candidates = list(self._pair_candidates(model))
        if not (self._overlaps and candidates):
            return False
        levels = _levels(model, effort)
        rows = slice(-self._overlaps.size, None)
        from_pairs = model.frequencies[rows] @ model.harms[rows][:, _TARGETED]
        goals = _ACCEPTABLE * (effort.error_share * _TOLERANCES * levels) ** 2
        goals[from_pairs < _MOSTLY_PAIRS * levels] = np.inf
        variances = np.sum([candidate.variances for candidate in candidates], axis=0)
        spent = sum(candidate.cost for candidate in candidates)
        chosen = _allocate(candidates, variances, goals, spent=spent, budget=effort.max_events)
        steps = [candidate.refine() for candidate in chosen]
        self._simulate(steps)
        return bool(steps)

    def _refine_races(self, effort: Effort, model: AnnualModel) -> bool:
        """Double each small sample of a race that is frequent enough to matter for the risk."""
        tolerated = (effort.error_share * _TOLERANCES * _levels(model, effort))[LONG]
        steps = [
            cell.refine()
            for cell, sample in zip(self._cells(), model.table.cells, strict=True)
            if 0 < sample.size < effort.race_size
            and model.frequency_of(sample) > tolerated
            and cell.is_race
        ]
        self._simulate(steps)
        return bool(steps)

    def _refine_bound(self, effort: Effort, model: AnnualModel) -> bool:
        """Spend extra work while the allowance for missed split brains dwarfs the risk."""
        if self._bound_cost >= effort.bound_events:
            return False
        candidates = list(self._pair_candidates(model))
        for cell, sample in zip(self._cells(), model.table.cells, strict=True):
            missed = np.zeros(len(_TARGETED))
            missed[LONG] = model.rate_missed_splits(sample, LONG_SPLIT_BRAIN_S)
            candidates.append(_Candidate(missed**2, cell.refinement_cost, cell.refine))
        variances = np.sum([candidate.variances for candidate in candidates], axis=0)
        goals = np.full(len(_TARGETED), np.inf)
        goals[LONG] = (max(WIDE_RISK_BOUND, _levels(model, effort)[LONG]) / NEVER_SEEN) ** 2
        spent = self.cost
        budget = spent + effort.bound_events - self._bound_cost
        chosen = _allocate(candidates, variances, goals, spent=spent, budget=budget)
        steps = [candidate.refine() for candidate in chosen]
        self._simulate(steps)
        self._bound_cost += self.cost - spent
        self._refinement_cost += self.cost - spent
        return bool(steps)

    def _candidates(self, model: AnnualModel) -> Iterator[_Candidate]:
        """Yield each sample of single faults that can be doubled."""
        shifts = model.gradient @ model.state_rewards()[:, _TARGETED]
        for cell, sample in zip(self._cells(), model.table.cells, strict=True):
            variances = _cell_variances(model, sample, shifts[sample.state])
            per_year = model.frequency_of(sample)
            for error in (cell.duration_error, cell.agreement_error):
                variances += (per_year * error[_TARGETED]) ** 2
            variances[LONG] += (per_year * sample.tail_error(EPISODE, LONG_SPLIT_BRAIN_S)) ** 2
            yield _Candidate(variances, cell.refinement_cost, cell.refine)

    def _pair_candidates(self, model: AnnualModel) -> Iterator[_Candidate]:
        """Yield each sample of pairs that can be doubled."""
        if self._overlaps is None:
            return
        end = model.frequencies.size - self._overlaps.size
        for cell in self._overlaps.cells:
            if not cell.pairs:
                continue
            rows = slice(end, end + len(cell.pairs))
            end = rows.stop
            parts = model.frequencies[rows, None] * model.harms[rows]
            errors = np.diff(parts, axis=0) * error_factor(len(parts))
            hidden = cell.list_hidden(self._stores)
            missed = model.scale_to_rates(hidden)[:, None] * hidden.harms
            terms = np.concatenate([errors, missed])[:, _TARGETED]
            yield _Candidate((terms**2).sum(axis=0), cell.cost, cell.refine)


def _choose_representatives(design: DesignSpec, sources: list[IncidentSource]) -> tuple[int, ...]:
    """Return the source that is simulated for each; it is on a representative host if any is."""
    symmetry = HostSymmetry(design)
    chosen = dict[tuple[str, str], int]()
    keys = [(source.cause, symmetry.representative(source.target)) for source in sources]
    for number, (cause, target) in enumerate(keys):
        if (cause, target) not in chosen or target == sources[number].target:
            chosen[cause, target] = number
    return tuple(chosen[key] for key in keys)


def _find_scope(parts: DesignParts, source: IncidentSource) -> frozenset[str]:
    """Return the parts that the faults of a source are assumed to touch."""
    own = frozenset(parts.names) if source.planned else parts.touched_by(source.target)
    return own.union(*(_find_scope(parts, earlier) for earlier in source.follows))


def _select_for_part(
    part: str, sources: dict[int, IncidentSource], scopes: list[frozenset[str]]
) -> dict[int, IncidentSource]:
    """Return the sources that have a cell in each state of a part, by index."""
    selected = {}
    for number, source in sources.items():
        # The state that an at-boot fault leaves counts with the fault before it.
        is_wide_at_boot = source.follows and len(scopes[number]) > 1
        if part in scopes[number] and not is_wide_at_boot:
            selected[number] = source
    return selected


def _require_rare_overlaps(cells: list[Cell], rates: Floats) -> None:
    """Raise NotIntegrable unless the incidents of one state mostly occur alone."""
    active_s = sum(rates[cell.number] * cell.mean_disturbance_s for cell in cells)
    if active_s / YEAR_S > _MAX_LOAD:  # The mean number of active incidents, by Little's law.
        raise NotIntegrable("faults overlap often")
    windows_s = sorted(
        (to_seconds(start_ns), cell.probe.active_s)
        for cell in cells
        for start_ns in cell.source.windows_ns
    )
    for (start_s, lasts_s), (next_start_s, _) in pairwise(windows_s):
        if start_s + lasts_s > next_start_s:
            raise NotIntegrable("maintenance windows overlap")


def _allocate(
    candidates: list[_Candidate], variances: Floats, goals: Floats, *, spent: int, budget: int
) -> Iterator[_Candidate]:
    """Yield the samples to double in one round, by variance per cost (greedy Neyman allocation).

    ``variances`` and ``goals`` are the present and the intended variance of each targeted harm.
    """
    # Every harm that is not precise enough has the same priority.
    priorities = (variances > goals) / np.maximum(variances, goals)
    round_goals = np.maximum(goals, _ROUND_VARIANCE * variances)
    round_budget = min(budget, _ROUND_GROWTH * spent)

    def gain_per_event(candidate: _Candidate) -> float:
        return float(candidate.variances @ priorities) / candidate.cost

    for candidate in sorted(candidates, key=gain_per_event, reverse=True):
        if (variances <= round_goals).all() or spent >= round_budget:
            return
        is_affordable = spent + candidate.cost <= _OVERDRAFT * budget
        if is_affordable and candidate.variances @ priorities > _MIN_SHARE:
            yield candidate
            spent += candidate.cost
            variances = variances - candidate.variances / 2


def _levels(model: AnnualModel, effort: Effort) -> Floats:
    """Return the levels to which the errors of the targeted harms are relative.

    Heuristic: a split brain that is short beside the downtime needs less precision, and so does a
    risk below 5 %, or less than one false removal a year.
    """
    means = np.abs(model.frequencies @ model.harms[:, _TARGETED])
    for harm, level in enumerate(effort.min_levels):
        means[harm] = max(means[harm], level)
    levels: Floats = np.maximum(means, [0.0, means[DOWN] / 2, 0.0, 0.05, 1.0])
    levels[:LONG] += list(NEGLIGIBLE.values())
    return levels


def _cell_variances(model: AnnualModel, cell: CellSample, shifts: Floats) -> Floats:
    """Return the variance that a cell adds to each targeted harm, including its hidden outcomes.

    An incident counts with its own harm, and with the ``shifts`` of the annual harm that follow
    from the state that it leaves.
    """
    share = model.occupancy[cell.state]
    effects = share * cell.harms[:, _TARGETED] + shifts[cell.targets]
    hidden = share * cell.hidden_weights[:, None] * cell.hidden_harms[:, _TARGETED]
    if not cell.can_fail_over:
        # No sample can rule out lost writes, so they are only looked for after failovers.
        hidden = hidden[:1]
    terms = [cell.error_terms(effects), hidden]
    if cell.size:
        terms.append(model.hidden_moves(cell)[:, None] * shifts)
    variances: Floats = (np.concatenate(terms) ** 2).sum(axis=0) * model.rates[cell.source] ** 2
    return variances
