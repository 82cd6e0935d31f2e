"""The frequency with which the loss of a host or site has an outcome.

An outage that affects each host of a site with some probability seldom hits those that matter.
Trials find the minimal cut sets, as in fault tree analysis: the smallest sets of hosts whose loss
has the outcome. This assumes that the loss of further hosts does not cure it.
"""

from collections import defaultdict
from collections.abc import Callable, Mapping
from typing import Final

from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Scenario, Settings
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.outcomes.failure_modes import build_failure_mode
from sengu.experiments.outcomes.fault import Fault, lose_host
from sengu.experiments.outcomes.placements import INITIAL, Placement, locate_masters
from sengu.experiments.outcomes.rates import FaultRates
from sengu.experiments.outcomes.survey import FaultOutcome
from sengu.models.assembly.design.design import DesignSpec

MAX_TRIALS: Final = 40
"""Heuristic: the trials in one placement. If more are needed, no rate is given."""

MAX_PLACEMENTS: Final = 4
"""Heuristic: the likeliest placements stand for all."""

_Hosts = frozenset[str]


class _TooManyTrials(Exception):
    """A site has too many hosts or cut sets."""


def estimate_loss_rate(
    evaluator: FixEvaluator,
    settings: Settings,
    loss: Fault,
    has_outcome: Callable[[FaultOutcome], bool],
    year: YearlyTotal | None = None,
) -> float:
    """Return how often a year the loss of a host, or of all or part of a site, has an outcome.

    Each case gets one trial, so the outcome must hardly depend on the seed. ``year`` is the annual
    estimate of the design with these ``settings``, and says where its masters are; without it, they
    are as designed. Returns 0 if the rate is unknown.
    """
    design = evaluator.variants.require(Scenario(settings))
    rates = FaultRates(design, evaluator.profile).list_losses(loss)
    hosts = frozenset(loss.list_hosts(design))

    per_year = 0.0
    for placement, time_share in _share_time(design, year).items():
        scenario = Scenario(settings, placement)
        cut_sets = _CutSets(evaluator, scenario, loss, has_outcome)
        try:
            outcome_rates = [rate.per_year * cut_sets.weigh(hosts, rate.p_hit) for rate in rates]
        except _TooManyTrials:
            return 0.0
        per_year += time_share * sum(outcome_rates)
    return per_year


def _share_time(design: DesignSpec, year: YearlyTotal | None) -> Mapping[Placement, float]:
    """Return the likeliest placements, with shares of the time that add up to 1."""
    if year is None or not year.placements:
        return {INITIAL: 1.0}

    shares = defaultdict[Placement, float](float)
    for masters, share in year.placements.items():
        placement, _ = locate_masters(design, masters)
        shares[placement] += share

    likeliest = sorted(shares, key=shares.__getitem__, reverse=True)[:MAX_PLACEMENTS]
    total = sum(shares[placement] for placement in likeliest)
    return {placement: shares[placement] / total for placement in likeliest if shares[placement]}


class _CutSets:
    """The sets of hosts whose loss has an outcome, in one placement. They are found on demand."""

    def __init__(
        self,
        evaluator: FixEvaluator,
        scenario: Scenario,
        loss: Fault,
        has_outcome: Callable[[FaultOutcome], bool],
    ) -> None:
        self._evaluator = evaluator
        self._scenario = scenario
        self._loss = loss
        self._has_outcome = has_outcome
        self._minimal: list[_Hosts] = []
        self._tried: dict[_Hosts, bool] = {}

    def weigh(self, exposed: _Hosts, p_hit: float, lost: _Hosts = frozenset()) -> float:
        """Return the probability of the outcome if each ``exposed`` host is lost with ``p_hit``.

        Those in ``lost`` are lost for certain.
        """
        if not self._is_cut(exposed):
            return 0.0
        if p_hit == 1:
            return 1.0

        undecided = self._find_minimal(exposed) - lost
        if not undecided:
            return 1.0

        # Factoring: one host of the cut set is either lost or spared.
        pivot = min(undecided)
        p_if_lost = self.weigh(exposed, p_hit, lost | {pivot})
        p_if_spared = self.weigh(exposed - {pivot}, p_hit, lost)
        return p_hit * p_if_lost + (1 - p_hit) * p_if_spared

    def _find_minimal(self, cut: _Hosts) -> _Hosts:
        """Return a minimal cut set within a cut set."""
        for known in self._minimal:
            if known <= cut:
                return known

        for host in sorted(cut):
            if self._is_cut(cut - {host}):
                cut -= {host}
        self._minimal.append(cut)
        return cut

    def _is_cut(self, hosts: _Hosts) -> bool:
        """Return whether the loss of some hosts has the outcome; earlier trials may imply it."""
        for tried, is_cut in self._tried.items():
            if (tried <= hosts) if is_cut else (hosts <= tried):
                return is_cut

        if len(self._tried) == MAX_TRIALS:
            raise _TooManyTrials
        self._tried[hosts] = bool(hosts) and self._try_loss(hosts)
        return self._tried[hosts]

    def _try_loss(self, hosts: _Hosts) -> bool:
        evaluator = self._evaluator
        design = evaluator.variants.require(Scenario(self._scenario.settings))

        # The table may already have a trial of the whole loss.
        is_whole = hosts == self._loss.list_hosts(design)
        faults = [self._loss] if is_whole else [lose_host(host) for host in sorted(hosts)]
        mode = build_failure_mode(design, faults, evaluator.variants.lasts_ns)

        outcome = evaluator.trials.replay_one(self._scenario, mode, evaluator.seeds[:1])
        return outcome is not None and self._has_outcome(outcome)
