"""The smallest change of a design that removes or limits a chain, verified by searching again.

The candidates, in order of preference: an option reset to its default, a change or safeguard that
one of the systems proposes, and any yes-or-no option switched.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from functools import partial
from itertools import cycle, pairwise
from math import inf
from typing import Final, Literal, NamedTuple, get_origin

from sengu.experiments.api.designs import Design
from sengu.experiments.commands.faults.search.chain import Candidate, Chain, Step, whole_seconds
from sengu.experiments.commands.faults.search.experiment import Experiment, Run
from sengu.experiments.commands.faults.search.explore import Search
from sengu.experiments.commands.faults.search.space import FaultSpace
from sengu.experiments.fmea.failure_modes import BEGINS_NS, REPAIRED_NS
from sengu.experiments.fmea.remedies import proposed_changes
from sengu.experiments.study.workers import MapInOrder
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.files.errors import SpecError
from sengu.models.base.spec.base import StrictModel
from sengu.models.base.spec.blocks import blocks_in
from sengu.models.base.spec.quantities import file_key
from sengu.models.base.system import ProposedChange
from sengu.sim.streams import Stream, Streams

RETIMINGS: Final = 16
STRETCH: Final = (0.5, 5.0)
"""Chosen: a change that only moves the window removes nothing. So the chain is also tried with so
many other timings, each pause between its events stretched by a factor in this range."""

LIMITED: Final = 1 / 3
"""Chosen: a change limits a chain if no more than this share of the harm remains."""

MOST_ALTERNATIVES: Final = 2

_YES_NO: Final = {True: "yes", False: "no"}


class _Variant(NamedTuple):
    """A changed design. ``is_guess``: an option is switched blindly, and must not end failover."""

    change: ProposedChange
    design: DesignSpec
    is_guess: bool

    @property
    def demerits(self) -> tuple[bool, bool]:
        """Why another change is preferred: this one is a guess, or needs a new host."""
        return self.is_guess, any(setting.startswith("hosts.") for setting in self.change.settings)


class Remedy(NamedTuple):
    """A change that removes or limits a chain.

    Attributes:
        change: what to do, and the same as ``--set`` takes it.
        harm: the most that the chain does with the change, over several timings and seeds;
            0 if it stays below the threshold.
        searched: how many chains a new search tried with the change.
        remaining: the shortest harmful chain that it found, if any.
        crashed: on how many chains the simulator failed.
        unprotects: with the change, the design no longer survives the loss of its master's host.
        alternatives: other changes with which the chain, as it is timed, does no harm.
    """

    change: ProposedChange
    harm: float
    searched: int
    remaining: Run | None
    crashed: int
    unprotects: bool
    alternatives: tuple[ProposedChange, ...]


def find_remedies(
    design: Design, search: Search, runs: Sequence[Run], budget: int, map_over: MapInOrder
) -> dict[Chain, Remedy]:
    """Return a remedy for each chain that has one; ``budget``: the chains of each new search."""
    experiment = search.experiment
    variants = _variants(design, experiment) if runs else []
    screened = experiment.map(map_over, partial(_screen, runs), variants)
    remedies: dict[Chain, Remedy] = {}
    searches: dict[ProposedChange, Search] = {}
    for index, run in enumerate(runs):
        # Of equally good changes, the one that helps against most chains is preferred.
        ranked = sorted(
            (harms[index], variants[place].demerits, harms.count(inf), place)
            for place, harms in enumerate(screened)
            if harms[index] < inf
        )
        helpful = [variants[place] for *_, place in ranked]
        if (best := _most_robust(experiment, run, helpful)) is None:
            continue
        harm, (change, spec, _) = best
        if change not in searches:
            space = FaultSpace(spec, search.space.variants)
            changed = experiment._replace(design=spec)
            searches[change] = Search(changed, space, search.depth).run(budget, map_over)
        again = searches[change]
        at_rest = [ran.phases[0].state.service for ran in (run, again.experiment.run(run.chain))]
        others = (
            variants[place].change for left, (guess, _), _, place in ranked if not left + guess
        )
        remedies[run.chain] = Remedy(
            change,
            harm,
            again.searched.total(),
            next(iter(again.found), None),
            len(again.crashes),
            unprotects=at_rest == ["good", "unprotected"],
            alternatives=tuple(other for other in others if other != change)[:MOST_ALTERNATIVES],
        )
    return remedies


def _variants(design: Design, experiment: Experiment) -> list[_Variant]:
    """Return the changed designs to try, in order of preference."""
    spec, harm = design.spec, experiment.goal.remedied_as
    proposed = [change for change in proposed_changes(spec) if change.against != "hosts"]
    proposed.sort(key=lambda change: len(change.settings))
    systems = {file_key(str(program.place[0])) for program in spec.programs()}
    blocks = [(path, block) for path, block in blocks_in(spec) if path and path[0] in systems]
    changes = [
        *(change for path, block in blocks for change in _setting(path, _resets(block))),
        *(change for change in proposed if change.against == harm),
        *(change for path, block in blocks for change in _setting(path, block.safeguards)),
        *proposed,
    ]
    guesses = [change for path, block in blocks for change in _setting(path, _switches(block))]
    # To give up a safeguard is the last resort.
    risky = {
        change._replace(price="that gives up a safeguard, and risks another harm")
        for path, block in blocks
        for change in _setting(path, (*_resets(block), *_switches(block)))
        if _weakens(change, block)
    }
    settings = {change.settings for change in risky}
    changes, guesses = (
        [change for change in group if change.settings not in settings]
        for group in (changes, guesses)
    )
    variants: list[_Variant] = []
    for is_guess, group in ((False, changes), (True, [*guesses, *sorted(risky)])):
        for change in group:
            with suppress(SpecError):  # the change does not fit this design
                changed = Design.of(design, change.settings).spec
                if changed not in (spec, *(variant.design for variant in variants)):
                    variants.append(_Variant(change, changed, is_guess))
    return variants


def _setting(
    path: Sequence[str], choices: Iterable[Mapping[str, object]]
) -> Iterator[ProposedChange]:
    """Yield a change for each choice of options in one block of a design."""
    block = ".".join(path)
    for options in choices:
        words = " and ".join(f"{key} to {value}" for key, value in options.items())
        settings = tuple(f"{block}.{key}={value}" for key, value in options.items())
        yield ProposedChange(f"Set {words} in {block}", settings)


def _weakens(change: ProposedChange, block: StrictModel) -> bool:
    """Whether a change of one option turns off one of its block's safeguards."""
    key, _, value = change.settings[0].rpartition(".")[2].partition("=")
    return value in ("no", "0") and any(key in options for options in block.safeguards)


def _resets(block: StrictModel) -> Iterator[Mapping[str, object]]:
    """Yield the default of each switch, count or keyword that the design has changed."""
    written = block.model_dump(mode="json")  # a duration is text here, and so left alone
    for name, field in type(block).model_fields.items():
        value, default = written.get(name), field.default
        is_plain = isinstance(value, int) or get_origin(field.annotation) is Literal
        if is_plain and name != "version" and isinstance(default, int | str) and value != default:
            yield {file_key(name): _YES_NO[default] if isinstance(default, bool) else default}


def _switches(block: StrictModel) -> Iterator[Mapping[str, object]]:
    """Yield each yes-or-no option with its other value."""
    for name, value in block:
        if isinstance(value, bool):
            yield {file_key(name): _YES_NO[not value]}


def _screen(runs: Sequence[Run], experiment: Experiment, variant: _Variant) -> list[float]:
    """Run each chain once in a changed design; return its harm there as `_worst_harm` does."""
    harms = [_worst_harm(experiment, variant, run, [run.chain]) for run in runs]
    if variant.is_guess and min(harms) < inf:
        # Without failover there is no split brain; but that is no remedy.
        changed = Experiment(variant.design, experiment.goal, experiment.seed)
        if _failovers(changed, runs[0]) < _failovers(experiment, runs[0]):
            return [inf] * len(runs)
    return harms


def _failovers(experiment: Experiment, run: Run) -> int:
    """Return how many of up to three masters, as a run begins, are replaced if their hosts die."""
    count = 0
    for host in sorted(run.phases[0].state.writers)[:3]:
        down = Step(Candidate("down", host), BEGINS_NS, REPAIRED_NS)
        at_rest, *phases = experiment.run(Chain((down,), experiment.seed)).phases or run.phases[:1]
        count += any(
            now.accepts and not before.accepts
            for phase in phases
            for before, now in zip(at_rest.state.servers, phase.state.servers, strict=True)
            if phase.state.active_faults
        )
    return count


def _most_robust(
    experiment: Experiment, run: Run, variants: Sequence[_Variant]
) -> tuple[float, _Variant] | None:
    """Return the first change that removes a chain at all timings, or else that limits it most."""
    random = Streams(experiment.seed, 0).stream("search", "retiming")
    timings = [run.chain] * len(experiment.seeds)
    timings += [_retimed(run.chain, random) for _ in range(RETIMINGS)]
    chains = [
        timing._replace(seed=seed)
        for timing, seed in zip(timings, cycle(experiment.seeds), strict=False)
    ]
    least, best = inf, None
    for variant in variants:
        if (harm := _worst_harm(experiment, variant, run, chains)) < least:
            least, best = harm, variant
        if least <= experiment.goal.threshold:
            break
    return best and (least, best)


def _worst_harm(
    experiment: Experiment, variant: _Variant, run: Run, chains: Sequence[Chain]
) -> float:
    """Return the worst harm of some chains with a change: 0 for a blip, infinite for no help."""
    changed = Experiment(variant.design, experiment.goal, experiment.seed)
    worst, limit = 0.0, max(changed.goal.threshold, LIMITED * run.harm)
    for timing in chains:
        try:
            now = changed.run(timing)
        except ValueError:
            return inf  # the change moves a process that the chain strikes, which mends nothing
        if now.error or now.harm > limit or now.phases[0].state.service == "down":
            return inf
        worst = max(worst, now.harm * changed.is_harmful(now))
    return worst


def _retimed(chain: Chain, random: Stream) -> Chain:
    """Return the chain with its faults and repairs in the same order, but at other times."""
    times_ns = sorted({time_ns for step in chain.steps for time_ns in (step.at_ns, step.end_ns)})
    moved = {times_ns[0]: times_ns[0]}
    low, high = STRETCH
    for before_ns, after_ns in pairwise(times_ns):
        factor = low * (high / low) ** random.uniform()
        moved[after_ns] = moved[before_ns] + whole_seconds(factor * (after_ns - before_ns))
    steps = (
        Step(step.fault, moved[step.at_ns], moved[step.end_ns] - moved[step.at_ns])
        for step in chain.steps
    )
    return Chain(tuple(steps), chain.seed)
