"""A short timeline of a chain: its faults, and the reactions of the servers."""

from collections.abc import Iterator
from itertools import groupby, pairwise
from typing import Final, NamedTuple

from sengu.experiments.commands.faults.search.chain import Chain, ChainStep
from sengu.experiments.commands.faults.search.experiment import Experiment, Run
from sengu.experiments.commands.faults.search.shrinking import state_before
from sengu.experiments.commands.faults.search.states import Phase, ServerState
from sengu.experiments.phrases import join_words
from sengu.experiments.simulation.trials.causes import CauseRecorder
from sengu.experiments.simulation.trials.trial import run_trial
from sengu.models.base.stores.cause import NO_CAUSE, Cause
from sengu.sim.clock import NS_PER_S

MAX_EVENTS: Final = 8
"""Heuristic: the maximum number of reactions in a story."""


class StoryEvent(NamedTuple):
    """One line of a story; the time is in whole seconds since the start of the script."""

    at_s: int
    text: str


class _Event(NamedTuple):
    """An event at its exact time, before those of the same second are merged."""

    at_ns: int
    text: str


class _Reaction(NamedTuple):
    """A change in the state of the servers.

    Attributes:
        at_ns: the time of the change.
        text: its description.
        is_lag: whether replicas fall behind.
        shows_harm: whether it shows the harm; a shortened story keeps up to two such reactions.
    """

    at_ns: int
    text: str
    is_lag: bool = False
    shows_harm: bool = False


def build_story(run: Run) -> list[StoryEvent]:
    """Return the events of a run in chronological order, merging those in the same second."""
    events: list[_Event] = []
    for step in run.chain.steps:
        events += _fault_events(run, step)

    for reaction in _abridge(_list_reactions(run.phases)):
        events.append(_Event(reaction.at_ns, reaction.text))

    outage_start_ns = _find_final_outage(run.phases)
    if outage_start_ns is not None:
        events.append(_Event(outage_start_ns, "users are down from here on"))

    events.sort(key=lambda event: event.at_ns)
    story = []
    for at_s, same_second in groupby(events, key=lambda event: event.at_ns // NS_PER_S):
        story.append(StoryEvent(at_s, "; ".join(event.text for event in same_second)))
    return story


def cause_of(experiment: Experiment, chain: Chain) -> Cause:
    """Simulate a chain once more, and return the cause of its harm.

    The cause may blame settings that do not affect the harm; `verify_options` removes those.
    """
    recorders: list[CauseRecorder] = []
    config = experiment.build_trial_config(chain)
    trial = run_trial(config, lambda trial: recorders.append(CauseRecorder(trial)))
    return recorders[0].causes(trial).get(experiment.goal.kind, NO_CAUSE)


def _fault_events(run: Run, step: ChainStep) -> Iterator[_Event]:
    """Yield the start of a fault, and its end if it has a duration."""
    fault = step.fault
    name = f"{fault.kind} {fault.target}"
    text = f"{name} {fault.options}".rstrip()

    masters = [server for server in state_before(run, step).servers if server.accepts]
    if len(masters) == 1:
        (master,) = masters
        if fault.target == master.address:
            text += " (the master)"
        elif fault.target == master.host:
            text += " (the master's host)"

    yield _Event(step.at_ns, text)
    if step.lasts_ns:
        yield _Event(step.end_ns, f"{name} ends")


def _find_final_outage(phases: tuple[Phase, ...]) -> int | None:
    """Return the start time of an outage that outlasts the trial, if there is one."""
    start_ns = None
    for phase in reversed(phases):
        if phase.state.service != "down":
            break
        start_ns = phase.start_ns
    return start_ns


def _list_reactions(phases: tuple[Phase, ...]) -> list[_Reaction]:
    """Return the reactions of the servers during a trial, in chronological order."""
    reactions: list[_Reaction] = []
    for before, after in pairwise(_last_phases(phases)):
        for reaction in _find_reactions(before, after):
            # A replica can fall behind again and again; only the first time is reported.
            is_repeated = any(earlier.text == reaction.text for earlier in reactions)
            if not (reaction.is_lag and is_repeated):
                reactions.append(reaction)
    return reactions


def _abridge(reactions: list[_Reaction]) -> list[_Reaction]:
    """Shorten a long list to its first reactions, up to two that show the harm, and the last."""
    if len(reactions) <= MAX_EVENTS:
        return reactions

    beginning = reactions[: MAX_EVENTS - 2]
    middle = reactions[MAX_EVENTS - 2 : -1]
    harmful = [reaction for reaction in middle if reaction.shows_harm][:2]
    omitted = _Reaction(middle[0].at_ns, f"({len(middle) - len(harmful)} more changes)")
    return [*beginning, omitted, *harmful, reactions[-1]]


def _last_phases(phases: tuple[Phase, ...]) -> list[Phase]:
    """Return the last phase of each instant, since one reaction takes several kernel steps."""
    last_by_time = {phase.start_ns: phase for phase in phases}
    return list(last_by_time.values())


def _find_reactions(before: Phase, after: Phase) -> Iterator[_Reaction]:
    """Yield what the servers did between two consecutive phases."""
    pairs = list(zip(before.state.servers, after.state.servers, strict=True))
    for old, new in pairs:
        if new.accepts and not old.accepts:
            yield _describe_promotion(new, after)
        elif old.accepts and not new.accepts and new.running:
            yield _Reaction(after.start_ns, f"{new.address} stops accepting writes")
        elif new.running and old.status == "down":
            yield _Reaction(after.start_ns, f"{new.address} starts again")

    if after.state.writers:
        behind = [
            new.address
            for old, new in pairs
            if old.in_sync and new.running and not (new.in_sync or new.accepts)
        ]
        if behind:
            verb = "fall" if len(behind) > 1 else "falls"
            yield _Reaction(after.start_ns, f"{join_words(behind)} {verb} behind", is_lag=True)


def _describe_promotion(server: ServerState, phase: Phase) -> _Reaction:
    text = f"{server.address} accepts writes"
    if phase.state.service == "split-brain":
        return _Reaction(phase.start_ns, f"{text} too: two masters", shows_harm=True)
    if server.address in phase.stale:
        return _Reaction(phase.start_ns, f"{text}, but lacks acknowledged ones", shows_harm=True)
    return _Reaction(phase.start_ns, text)
