"""Alternatives to the best setting, and the fault rate at which an alternative becomes better."""

from collections.abc import Iterable, Mapping, Sequence
from typing import Final, NamedTuple

from sengu.experiments.commands.tune.measuring import CandidateEvaluator, Measured
from sengu.experiments.commands.tune.search import TuningGoal
from sengu.experiments.commands.tune.timeouts import STEPS
from sengu.experiments.estimate.annual.sources import IncidentSource
from sengu.experiments.results.margins import NEGLIGIBLE
from sengu.experiments.results.metrics import DOWNTIME, FAILOVERS_NEEDLESS
from sengu.experiments.simulation.recording.failovers import SHORT_NS
from sengu.experiments.simulation.trials.waits import find_master_hosts
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import to_seconds

CURRENT, BEST, FASTEST, CALMEST = "today", "best", "fastest", "calmest"

_CALMER_SHARE: Final = 0.3
"""Heuristic: "calmest" has at most this share of the best choice's needless failovers."""


_MIN_RATE_PER_YEAR: Final = 0.01
"""Heuristic: the lowest rate that is reported, once a century."""


_FASTER_SHARE: Final = 0.9
"""Heuristic: the outage of "fastest" is less than this share of the best choice's outage."""


class UnreachableRate(NamedTuple):
    """The rate at which a master is briefly unreachable, which determines the best timeouts.

    Attributes:
        longer_s: the duration above which an episode counts, since it may trigger a failover.
        a_year: the number of such episodes per master and year, according to the profile.
        most_a_year: the lowest rate at which other timeouts are better; None if they never are.
        cause: the fault of the profile that causes most of these episodes.
    """

    longer_s: float
    a_year: float
    most_a_year: float | None
    cause: str = ""


def select_choices(
    evaluator: CandidateEvaluator, best: Measured, candidates: Sequence[Measured]
) -> dict[str, Measured]:
    """Return the current, best and fastest candidates, and one with few needless failovers."""

    def sort_key(candidate: Measured) -> tuple[float, ...]:
        changes = sum(
            a != b for a, b in zip(candidate.values, evaluator.current_values, strict=True)
        )
        return round(candidate.wait_s), changes, candidate.weigh_s()

    fastest = min(candidates, key=sort_key)
    calm = [
        candidate
        for candidate in candidates
        if candidate.mean_of(FAILOVERS_NEEDLESS) <= _CALMER_SHARE * best.mean_of(FAILOVERS_NEEDLESS)
    ]
    calmest = min(calm, key=sort_key, default=best)
    chosen = {CURRENT: evaluator.current_values, BEST: best.values}
    limit_s = _FASTER_SHARE * best.wait_s
    if fastest.wait_s < limit_s and evaluator.measure([fastest.values])[0].wait_s < limit_s:
        chosen[FASTEST] = fastest.values
    chosen[CALMEST] = calmest.values
    choices: dict[str, Measured] = {}
    for name, values in chosen.items():
        if all(candidate.values != values for candidate in choices.values()):
            (choices[name],) = evaluator.measure([values])
    return choices


def estimate_unreachable_rate(
    design: DesignSpec,
    evaluator: CandidateEvaluator,
    choices: Mapping[str, Measured],
    goal: TuningGoal,
) -> UnreachableRate | None:
    """Estimate how often masters are briefly unreachable; return None if that is negligible."""
    best = choices.get(BEST, choices[CURRENT])
    short_s = min(*best.waits_s, to_seconds(SHORT_NS))
    longer_s = max((step for step in STEPS if step <= short_s), default=STEPS[0])
    sensitive = _sum_transient_rates(design, evaluator.sensitive, longer_s)
    by_cause = sensitive or _sum_transient_rates(design, evaluator.sources, longer_s)
    per_year = sum(by_cause.values()) / len(find_master_hosts(design))
    if per_year < _MIN_RATE_PER_YEAR:
        return None
    if goal.at_most:
        means = {limit: best.mean_of(metric) for metric, limit in goal.at_most.items()}
        factors = [limit / mean for limit, mean in means.items() if mean > 0]
    elif sensitive:
        factors = [_compute_break_even_factor(best, other) for other in choices.values()]
    else:
        factors = []  # These faults cost every candidate the same.
    factor = min((value for value in factors if value > 1), default=None)
    main_cause = max(by_cause, key=lambda cause: by_cause[cause])
    return UnreachableRate(longer_s, per_year, factor and factor * per_year, main_cause)


def _sum_transient_rates(
    design: DesignSpec, sources: Iterable[IncidentSource], longer_s: float
) -> dict[str, float]:
    """Return the annual number of longer transient faults that may affect a master, by cause."""
    masters = find_master_hosts(design)
    by_cause: dict[str, float] = {}
    for source in sources:
        # A fault of a site or link may affect a master; a fault of another host cannot.
        affects_master = source.target not in design.hosts or source.target in masters
        duration = source.duration
        if affects_master and source.is_transient and duration is not None:
            longer = source.per_year * (1 - duration.cdf(longer_s))
            by_cause[source.cause] = by_cause.get(source.cause, 0.0) + longer
    return by_cause


def _compute_break_even_factor(best: Measured, other: Measured) -> float:
    """Return the multiple of the transient fault rate at which ``other`` wins, or 0 if none."""
    gap_at_zero_s, gap_at_base_s = (
        other.weigh_s(times) - best.weigh_s(times) for times in (0.0, 1.0)
    )
    return (
        (gap_at_zero_s + NEGLIGIBLE[DOWNTIME]) / (gap_at_zero_s - gap_at_base_s)
        if gap_at_base_s < gap_at_zero_s
        else 0.0
    )
