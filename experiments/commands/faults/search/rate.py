"""Estimate the order of magnitude of a fault chain's annual rate, by importance sampling.

A chain occurs when similar faults hit the same or interchangeable hosts in quick succession. That
is too rare to wait for, so each sample forces the coincidence and is weighted by its probability:
the rate of the first fault, times the probability of each later one within its time window.
Durations come from the profile. Each sample is simulated, and counts only if its harm needs all of
its faults.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from math import log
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
from sengu.experiments.fmea.failure_modes import BEGINS_NS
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
    """

    per_year: float
    samples: int = 0
    assumed: tuple[str, ...] = ()


class _Source(NamedTuple):
    """A fault of the profile on one target; without a distribution it lasts ``lasts_ns``."""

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
    sources = [*_sources(space, profile)]
    similar = [
        [source for source in sources if _is_similar(source.fault, step.fault, space)]
        for step in chain.steps
    ]
    rate = _estimate(experiment, space, chain, similar, exposed_ns)
    if rate.per_year:
        return rate
    # A similar fault may never do the same harm: a frozen host is not a frozen process.
    assumed = []
    for index, (fault, _, lasts_ns) in enumerate(chain.steps):
        if not any(source.fault.is_same_except_target(fault) for source in similar[index]):
            similar[index] = [_Source(fault, 1.0, lasts_ns=lasts_ns)]
            assumed.append(f"{fault.kind} {fault.target} {fault.options}".rstrip())
    if not assumed:
        return rate
    if len(chain.steps) > 1:
        rate = _estimate(experiment, space, chain, similar, exposed_ns)
    return rate._replace(assumed=tuple(assumed))


def _estimate(
    experiment: Experiment,
    space: FaultSpace,
    chain: Chain,
    similar: Sequence[Sequence[_Source]],
    exposed_ns: int,
) -> YearlyRate:
    random = Streams(experiment.seed, 0).stream("search", "rate")
    count, total, squares = 0, 0.0, 0.0
    while all(similar) and count < MAX_SAMPLES * len(similar) * (1 if total else 0.5):
        count += 1
        steps, weight = _sample(chain, similar, space, exposed_ns, random)
        run = experiment.run(Chain(steps, random.choice(experiment.seeds)))
        if experiment.is_harmful(run) and drop_faults(experiment, run) is run:
            total, squares = total + weight, squares + weight**2
            if total**2 >= ENOUGH_HITS * squares:
                break
    return YearlyRate(total / max(count, 1), count)


def _sources(space: FaultSpace, profile: ProfileSpec) -> Iterator[_Source]:
    names = space.names
    for _, spec in sorted(profile.faults.items()):
        if spec.every is None:
            continue
        for text in resolve_targets(spec, space.design):
            target = resolve_target(spec.fault, text, names)
            ends = () if target.sort == "store" else target.names
            hosts = tuple(host for end in ends for host in names.hosts_of(end.rpartition("@")[2]))
            program = names.program_of(text) if target.sort == "process" else ""
            fault = Candidate(spec.fault, text, format_options(spec.options), hosts, program)
            yield _Source(fault, to_seconds(YEAR_NS) / spec.every.mean_s, _duration(spec, profile))


def _duration(spec: FaultSpec, profile: ProfileSpec) -> Distribution | None:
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


def _sample(
    chain: Chain,
    similar: Sequence[Sequence[_Source]],
    space: FaultSpace,
    exposed_ns: int,
    random: Stream,
) -> tuple[tuple[ChainStep, ...], float]:
    """Draw a sequence of faults similar to ``chain``; also return its weight in events a year."""
    steps: list[ChainStep] = []
    weight = 1.0
    for index, (model, sources) in enumerate(zip(chain.steps, similar, strict=True)):
        source = random.choice(sources)
        weight *= len(sources) * source.per_year
        if steps:
            # Until all earlier faults are repaired, and the design has had time to recover.
            gap_ns = model.at_ns - chain.steps[index - 1].at_ns
            span_ns = max(step.end_ns for step in steps) + exposed_ns - steps[-1].at_ns
            span_ns = max(span_ns, NEAR * gap_ns)
            share, ratio = _draw_near(random, gap_ns / span_ns)
            at_ns = steps[-1].at_ns + _round_to_tick(share * span_ns)
            weight *= ratio * span_ns / YEAR_NS
        else:
            at_ns = BEGINS_NS + _round_to_tick(random.uniform() * space.long_ns)
        lasts_ns = source.lasts_ns
        if (duration := source.duration) is not None:
            share, ratio = _draw_tail(random, 1 - duration.cdf(to_seconds(model.lasts_ns)))
            lasts_ns = _round_to_tick(min(duration.quantile(1 - share) * NS_PER_S, LONGEST_NS))
            weight *= ratio
        steps.append(ChainStep(source.fault, at_ns, lasts_ns))
    return tuple(steps), weight


def _draw_near(random: Stream, centre: float) -> tuple[float, float]:
    """Draw a number between 0 and 1; return it and its likelihood ratio.

    Half of the draws are near ``centre``, and the others are uniform.
    """
    low, high, share = centre / NEAR, max(centre * NEAR, RAREST), random.uniform()
    if random.uniform() < 0.5:
        share = low + (high - low) * share
    return share, 1 / (0.5 + 0.5 * (low <= share <= high) / (high - low))


def _draw_tail(random: Stream, tail: float) -> tuple[float, float]:
    """Draw a tail probability; return it and its likelihood ratio.

    The shortest harmful duration is unknown, and may be rare. So half of the draws are log-uniform,
    down to a tenth of the ``tail`` beyond the chain's own duration.
    """
    low, share = max(tail / 10, RAREST), max(random.uniform(), RAREST)
    if random.uniform() < 0.5:
        share = low**share
    return share, 1 / (0.5 + 0.5 * (share >= low) / (share * -log(low)))


def _round_to_tick(time_ns: float) -> int:
    return max(1, round(time_ns / TICK_NS)) * TICK_NS
