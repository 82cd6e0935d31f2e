"""Estimate a fault chain's annual rate and its confidence interval, by importance sampling.

A chain occurs when similar faults hit the same or interchangeable hosts in quick succession. That
is too rare to wait for, so each sample forces the coincidence and is weighted by its probability:
the rate of the first fault, times the probability of each later one within its time window.
Durations come from the profile. Each sample is simulated, and counts only if its harm needs all of
its faults.
"""

from collections.abc import Iterator, Sequence
from math import inf, log
from operator import itemgetter
from typing import Final, NamedTuple

from sengu.experiments.commands.faults.search.chain import (
    FAMILY_OF,
    TICK_NS,
    Candidate,
    Chain,
    ChainStep,
)
from sengu.experiments.commands.faults.search.experiment import Experiment
from sengu.experiments.commands.faults.search.shrinking import drop_faults
from sengu.experiments.commands.faults.search.space import FaultSpace
from sengu.experiments.outcomes.failure_modes import BEGINS_NS
from sengu.experiments.results.statistics.compound_poisson import rare_event_mean
from sengu.experiments.simulation.trials.fault_script import format_options
from sengu.experiments.simulation.world.faults import resolve_targets
from sengu.experiments.spec.profile import FaultSpec, ProfileSpec
from sengu.models.assembly.faults.kinds import resolve_target
from sengu.sim.clock import NS_PER_S, YEAR_NS, from_seconds, to_seconds
from sengu.sim.distributions import Distribution
from sengu.sim.streams import Stream, Streams

MAX_SAMPLES: Final = 100
"""Heuristic: the maximum number of trials per fault of a chain; halved if no trial is harmful."""

ENOUGH_HITS: Final = 25
"""Heuristic: sampling ends at this effective number of harmful samples (about 20 % error)."""

LONGEST_NS: Final = 2 * 3600 * NS_PER_S
"""Heuristic: longer faults are truncated, to save CPU time."""

NEAR: Final = 2
"""Heuristic: half of the gaps between faults are drawn within this factor of the original gap."""

RAREST: Final = 1e-9
"""The smallest tail probability of a sampled duration."""


class YearlyRate(NamedTuple):
    """The estimated rate of a chain.

    Attributes:
        per_year: how often similar faults cause the harm; 0 if no sample was harmful.
        samples: the number of samples simulated.
        assumed: the chain's faults that the profile lacks. Each is assumed to occur once a year.
        low, high: the 95 % confidence interval of ``per_year``, if a sample was harmful.
    """

    per_year: float
    samples: int = 0
    assumed: tuple[str, ...] = ()
    low: float = 0.0
    high: float = inf


class _Source(NamedTuple):
    """A fault of the profile on one target, with its rate.

    Its duration is drawn from ``duration`` or, without a distribution, is ``lasts_ns``.
    """

    fault: Candidate
    per_year: float
    duration: Distribution | None = None
    lasts_ns: int = 0


def yearly_rate(
    experiment: Experiment, profile: ProfileSpec, chain: Chain, *, lingers: bool = False
) -> YearlyRate:
    """Estimate how often a chain happens, on these hosts or on interchangeable ones.

    ``lingers`` means that the earlier faults leave the design exposed until an operator repairs it.
    """
    space = FaultSpace(experiment.design)
    exposed_ns = space.long_ns
    if lingers and profile.people:
        exposed_ns += from_seconds(profile.people.fix.mean_s)

    sources = list(_list_sources(space, profile))
    sources_by_step = []
    for step in chain.steps:
        similar = [source for source in sources if _is_similar(source.fault, step.fault, space)]
        sources_by_step.append(similar)

    rate = _estimate_rate(experiment, space, chain, sources_by_step, exposed_ns)
    if rate.per_year:
        return rate

    # A similar fault may never do the same harm: a frozen host is not a frozen process.
    # So assume that each fault which the profile lacks occurs once a year.
    assumed = []
    for index, step in enumerate(chain.steps):
        fault = step.fault
        if not any(source.fault.is_same_except_target(fault) for source in sources_by_step[index]):
            sources_by_step[index] = [_Source(fault, per_year=1.0, lasts_ns=step.lasts_ns)]
            assumed.append(f"{fault.kind} {fault.target} {fault.options}".rstrip())

    if assumed and len(chain.steps) > 1:
        rate = _estimate_rate(experiment, space, chain, sources_by_step, exposed_ns)
    return rate._replace(assumed=tuple(assumed))


def _estimate_rate(
    experiment: Experiment,
    space: FaultSpace,
    chain: Chain,
    sources_by_step: Sequence[Sequence[_Source]],
    exposed_ns: int,
) -> YearlyRate:
    """Return the mean weight of the samples, in which a harmless sample counts as 0."""
    if not all(sources_by_step):
        return YearlyRate(per_year=0.0, samples=0)

    random = Streams(experiment.seed, 0).stream("search", "rate")
    max_samples = MAX_SAMPLES * len(sources_by_step)
    samples = 0
    weights: list[float] = []
    while samples < max_samples:
        if not weights and samples >= max_samples / 2:
            return YearlyRate(per_year=0.0, samples=samples)

        samples += 1
        steps, weight = _draw_sample(chain, sources_by_step, space, exposed_ns, random)
        run = experiment.run(Chain(steps, seed=random.choice(experiment.seeds)))
        if not experiment.is_harmful(run):
            continue
        if drop_faults(experiment, run) is not run:
            continue  # A shorter chain explains this harm.

        weights.append(weight)
        effective_hits = sum(weights) ** 2 / sum(each**2 for each in weights)
        if effective_hits >= ENOUGH_HITS:
            break

    # The weights are very skewed, so the upper bound allows for one above all that were drawn.
    mean = rare_event_mean(weights + [0.0] * (samples - len(weights)))
    return YearlyRate(mean.estimate, samples, low=mean.low or 0.0, high=mean.high or inf)


def _list_sources(space: FaultSpace, profile: ProfileSpec) -> Iterator[_Source]:
    """Yield each recurring fault of a profile on each of its targets."""
    for _, spec in sorted(profile.list_faults(space.design.sites), key=itemgetter(0)):
        if spec.every is None:
            continue
        for target_name in resolve_targets(spec, space.design):
            yield _Source(
                fault=_build_candidate(spec, target_name, space),
                per_year=to_seconds(YEAR_NS) / spec.every.mean_s,
                duration=_get_duration(spec, profile),
            )


def _build_candidate(spec: FaultSpec, target_name: str, space: FaultSpace) -> Candidate:
    """Return a profile's fault on one target, in the form that chains use."""
    target = resolve_target(spec.fault, target_name, space.names)

    hosts: list[str] = []
    if target.sort != "store":
        for name in target.names:
            _, _, host_or_site = name.rpartition("@")
            hosts += space.names.hosts_of(host_or_site)

    return Candidate(
        kind=spec.fault,
        target=target_name,
        options=format_options(spec.options),
        hosts=tuple(hosts),
        program=space.names.program_of(target_name) if target.sort == "process" else "",
    )


def _get_duration(spec: FaultSpec, profile: ProfileSpec) -> Distribution | None:
    """Return the distribution of a fault's duration: the time to repair it, if operators do."""
    if spec.repaired_by and profile.people:
        return spec.fix or profile.people.fix
    return spec.lasts


def _is_similar(source: Candidate, fault: Candidate, space: FaultSpace) -> bool:
    """Return whether ``source`` has the same family as ``fault`` and a target of the same role."""
    if FAMILY_OF[source.kind] != FAMILY_OF[fault.kind]:
        return False
    if not fault.hosts:
        return source.target == fault.target
    if source.program and fault.program and source.program != fault.program:
        return False

    roles = {space.roles[host] for host in fault.hosts}
    return any(space.roles[host] in roles for host in source.hosts)


def _draw_sample(
    chain: Chain,
    sources_by_step: Sequence[Sequence[_Source]],
    space: FaultSpace,
    exposed_ns: int,
    random: Stream,
) -> tuple[tuple[ChainStep, ...], float]:
    """Draw a sequence of faults similar to ``chain``; also return its weight in events a year.

    ``exposed_ns`` is how long the design needs to recover after a repair.
    """
    steps: list[ChainStep] = []
    weight = 1.0
    for index, (original, sources) in enumerate(zip(chain.steps, sources_by_step, strict=True)):
        # One source is drawn uniformly, and represents all of them.
        source = random.choice(sources)
        weight *= len(sources) * source.per_year

        if index == 0:
            at_ns = BEGINS_NS + _round_to_tick(random.uniform() * space.long_ns)
        else:
            # The window is open until all earlier faults are repaired and the design has recovered.
            previous_ns = steps[-1].at_ns
            recovered_ns = max(step.end_ns for step in steps) + exposed_ns
            original_gap_ns = original.at_ns - chain.steps[index - 1].at_ns
            window_ns = max(recovered_ns - previous_ns, NEAR * original_gap_ns)

            position, likelihood_ratio = _draw_near(random, original_gap_ns / window_ns)
            at_ns = previous_ns + _round_to_tick(position * window_ns)
            # The annual rate times the window in years is the probability of this coincidence.
            weight *= likelihood_ratio * window_ns / YEAR_NS

        if source.duration is None:
            lasts_ns = source.lasts_ns
        else:
            original_tail = 1 - source.duration.cdf(to_seconds(original.lasts_ns))
            tail, likelihood_ratio = _draw_tail(random, original_tail)
            lasts_s = source.duration.quantile(1 - tail)
            lasts_ns = _round_to_tick(min(lasts_s * NS_PER_S, LONGEST_NS))
            weight *= likelihood_ratio

        steps.append(ChainStep(source.fault, at_ns=at_ns, lasts_ns=lasts_ns))
    return tuple(steps), weight


def _draw_near(random: Stream, centre: float) -> tuple[float, float]:
    """Draw a number between 0 and 1; return it and its likelihood ratio.

    Half of the draws are near ``centre``, and the others are uniform. The likelihood ratio is the
    uniform density, 1, divided by the density of this mixture.
    """
    low = centre / NEAR
    high = max(centre * NEAR, RAREST)

    value = random.uniform()
    if random.uniform() < 0.5:
        value = low + (high - low) * value

    near_density = 1 / (high - low) if low <= value <= high else 0.0
    return value, 1 / (0.5 + 0.5 * near_density)


def _draw_tail(random: Stream, original_tail: float) -> tuple[float, float]:
    """Draw the probability that a fault lasts even longer; return it and its likelihood ratio.

    The shortest harmful duration is unknown, and may be rare. So half of the draws are log-uniform,
    down to a tenth of ``original_tail``, which is that probability for the chain's own duration.
    The other draws are uniform.
    """
    low = max(original_tail / 10, RAREST)

    tail = max(random.uniform(), RAREST)
    if random.uniform() < 0.5:
        tail = low**tail

    log_uniform_density = 1 / (tail * -log(low)) if tail >= low else 0.0
    return tail, 1 / (0.5 + 0.5 * log_uniform_density)


def _round_to_tick(time_ns: float) -> int:
    return max(1, round(time_ns / TICK_NS)) * TICK_NS
