"""A quick search (a few seconds) for the worst chain of any harm, for a first look at a design."""

from collections.abc import Mapping, Sequence
from typing import Final, NamedTuple

from sengu.experiments.assessment.findings.finding import Finding
from sengu.experiments.assessment.findings.finding_builder import build_finding
from sengu.experiments.commands.faults.search.answer import replay_command, scope_text
from sengu.experiments.commands.faults.search.chain import Chain
from sengu.experiments.commands.faults.search.experiment import Experiment, release_worlds
from sengu.experiments.commands.faults.search.explore import ChainSearch
from sengu.experiments.commands.faults.search.goals import ANY_HARM, GOALS, Goal
from sengu.experiments.commands.faults.search.space import FaultSpace
from sengu.experiments.commands.faults.search.story import StoryEvent, build_story
from sengu.experiments.outcomes.consequences import simulate_consequences
from sengu.experiments.outcomes.failure_modes import FailureMode
from sengu.experiments.outcomes.fault import Fault
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.results.formatting import format_seconds
from sengu.experiments.simulation.trials.trial import list_targets
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base import local_shell
from sengu.sim.clock import format_duration, to_seconds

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
        crashes: the number of chains on which the simulator failed.
    """

    text: str
    chain: Finding | None
    scope: str
    story: Sequence[StoryEvent]
    replay: str
    search: str
    crashes: int = 0


def preview(design: DesignSpec, called: Sequence[str], seed: int = 0) -> Preview:
    """Run a quick search; ``called`` lists the command-line arguments that select the design."""
    experiment = Experiment(design, ANY_HARM, seed)
    budget = max(1, BUDGET * HOSTS // max(HOSTS, len(design.hosts)))
    search = ChainSearch(experiment, FaultSpace(design), DEPTH).run(budget)
    scope = scope_text(search)

    # Any chain of several faults ranks above a single fault.
    worst = max(
        search.harmful_runs, key=lambda run: (len(run.chain.steps) > 1, run.harm), default=None
    )
    if worst is None:
        harms_text = "split brain, lost writes or outage that outlasts the repair"
        text = f"No {harms_text} in a short search ({scope}); this is not a proof."
        story = []
        next_goal = GOALS["lost-writes"]
    else:
        harms = _measure_harms(worst.chain, experiment)
        text = f"Worst chain in a short search ({scope}): {_describe_chain(worst.chain, harms)}."
        story = build_story(worst)
        next_goal = next(iter(harms), GOALS["outage"])
    release_worlds()

    if search.crashes:
        text += f" The simulator failed on {len(search.crashes)} of them."

    replayed = worst
    if replayed is None and search.crashes:
        replayed = search.crashes[0]
    replay = ""
    if replayed is not None:
        replay = replay_command(replayed.chain, experiment.until_ns(replayed.chain), called)

    return Preview(
        text=text,
        chain=None if worst is None else _analyse_chain(worst.chain, experiment),
        scope=scope,
        story=story,
        replay=replay,
        search=local_shell.join(["sengu", "faults", *called, "--find", next_goal.name]),
        crashes=len(search.crashes),
    )


def _measure_harms(chain: Chain, experiment: Experiment) -> dict[Goal, float]:
    """Return the amount of each harm of a chain that exceeds its threshold."""
    harms = {}
    for goal in GOALS.values():
        run = experiment._replace(goal=goal).run(chain)
        if run.harm > goal.threshold:
            harms[goal] = run.harm
    return harms


def _describe_chain(chain: Chain, harms: Mapping[Goal, float]) -> str:
    """Return a chain's faults, the time from its first fault to its last, and its harms."""
    text = chain.name
    span_ns = chain.steps[-1].at_ns - chain.steps[0].at_ns
    if span_ns:
        text += f", within {format_seconds(to_seconds(span_ns))}"

    amounts = ", ".join(goal.amount_text(amount) for goal, amount in harms.items())
    return f"{text} ({amounts})"


def _analyse_chain(chain: Chain, experiment: Experiment) -> Finding | None:
    """Simulate a chain once more to determine its consequences and their cause."""
    design = experiment.design
    config = experiment.build_trial_config(chain)
    consequences = simulate_consequences(config, passes=True)

    targets = list_targets(design)
    faults = [Fault.resolve(command.kind, command.target, targets) for command in config.faults]
    outcome = FaultOutcome(
        mode=FailureMode(tuple(faults), orders=chain.texts, script=config.faults, passes=True),
        until=format_duration(config.until_ns),
        first_seed=chain.seed,
        trials=(consequences,),
        several_stores=len(design.stores) > 1,
        used_store_of=design.used_store_of,
    )
    return build_finding(outcome, design)
