"""A quick search (a few seconds) for the worst chain of any harm, for a first look at a design."""

from __future__ import annotations

import shlex
from collections.abc import Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.commands.faults.search.answer import replay_command, scope_text
from sengu.experiments.commands.faults.search.chain import Chain
from sengu.experiments.commands.faults.search.experiment import Experiment, release_worlds
from sengu.experiments.commands.faults.search.explore import ChainSearch
from sengu.experiments.commands.faults.search.goals import ANY_HARM, GOALS
from sengu.experiments.commands.faults.search.space import FaultSpace
from sengu.experiments.commands.faults.search.story import StoryEvent, build_story
from sengu.experiments.fmea.consequences import simulate_consequences
from sengu.experiments.fmea.failure_modes import FailureMode
from sengu.experiments.fmea.fault import Fault
from sengu.experiments.fmea.finding_builder import build_finding
from sengu.experiments.fmea.findings import Finding
from sengu.experiments.fmea.survey import FaultOutcome
from sengu.experiments.results.formatting import format_seconds
from sengu.experiments.simulation.trials.trial import list_targets
from sengu.sim.clock import format_duration, to_seconds

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

BUDGET = 120
"""Heuristic: the chain budget for up to `HOSTS` hosts. Larger designs get fewer chains."""

HOSTS: Final = 6
DEPTH: Final = 3


class Preview(NamedTuple):
    """The result of a short search.

    Attributes:
        text: a description of the worst chain and its harm or, if none was found, of the search.
        chain: the worst chain as a finding; chains of several faults are preferred.
        scope: what was searched, such as "120 chains of up to 3 faults".
        story: the timeline of the worst chain.
        replay: the command that replays the worst chain or, if there is none, the first chain on
            which the simulator failed.
        search: the command for a full search.
    """

    text: str
    chain: Finding | None
    scope: str
    story: Sequence[StoryEvent]
    replay: str
    search: str


def preview(design: DesignSpec, called: Sequence[str], seed: int = 0) -> Preview:
    """Run a quick search; ``called`` lists the command-line arguments that select the design."""
    experiment = Experiment(design, ANY_HARM, seed)
    budget = max(1, BUDGET * HOSTS // max(HOSTS, len(design.hosts)))
    search = ChainSearch(experiment, FaultSpace(design), DEPTH).run(budget)
    scope = f"a short search ({scope_text(search)})"
    failed = f" The simulator failed on {len(search.crashes)} of them." if search.crashes else ""
    worst = max(
        search.harmful_runs, key=lambda run: (len(run.chain.steps) > 1, run.harm), default=None
    )
    if worst is None:
        harms_text = "split brain, lost writes or outage that outlasts the repair"
        text = f"No {harms_text} in {scope}; this is not a proof."
        story, find = [], "lost-writes"
    else:
        runs = {goal: experiment._replace(goal=goal).run(worst.chain) for goal in GOALS.values()}
        harms = {goal: run.harm for goal, run in runs.items() if run.harm > goal.threshold}
        amounts = ", ".join(goal.amount_text(amount) for goal, amount in harms.items())
        span_ns = worst.chain.steps[-1].at_ns - worst.chain.steps[0].at_ns
        within = f", within {format_seconds(to_seconds(span_ns))}" if span_ns else ""
        text = f"Worst chain in {scope}: {worst.chain.name}{within} ({amounts})."
        story, find = build_story(worst), next(iter(harms), GOALS["outage"]).name
    release_worlds()
    replayed = worst or next(iter(search.crashes), None)
    replay = (
        replay_command(replayed.chain, experiment.until_ns(replayed.chain), called)
        if replayed
        else ""
    )
    chain = worst and _analyse_chain(worst.chain, experiment)
    return Preview(
        text + failed,
        chain,
        scope_text(search),
        story,
        replay,
        shlex.join(["sengu", "faults", *called, "--find", find]),
    )


def _analyse_chain(chain: Chain, experiment: Experiment) -> Finding | None:
    """Simulate a chain once more to determine its consequences and their cause."""
    design, config = experiment.design, experiment.build_trial_config(chain)
    trials = (simulate_consequences(config, passes=True),)
    until, several = format_duration(config.until_ns), len(design.stores) > 1
    faults = (Fault.resolve(each.kind, each.target, list_targets(design)) for each in config.faults)
    mode = FailureMode(tuple(faults), chain.texts, config.faults, passes=True)
    return build_finding(FaultOutcome(mode, until, chain.seed, trials, several), design)
