"""A short timeline of a chain: its faults, and the reactions of the servers."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import groupby, pairwise, takewhile
from typing import Final, NamedTuple

from sengu.experiments.commands.faults.search.chain import Chain, ChainStep
from sengu.experiments.commands.faults.search.experiment import Experiment, Run
from sengu.experiments.commands.faults.search.shrinking import state_before
from sengu.experiments.commands.faults.search.states import Phase, ServerState
from sengu.experiments.simulation.trials.causes import CauseRecorder
from sengu.experiments.simulation.trials.trial import run_trial
from sengu.experiments.spec.phrases import join_words
from sengu.models.base.stores.cause import NO_CAUSE, Cause
from sengu.sim.clock import NS_PER_S

MAX_EVENTS: Final = 8
"""Heuristic: the maximum number of reactions in a story."""


class StoryEvent(NamedTuple):
    """One line of a story; the time is in whole seconds since the start of the script."""

    at_s: int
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
    events = [event for step in run.chain.steps for event in _fault_events(run, step)]

    reactions: list[_Reaction] = []
    for before, after in pairwise(_last_phases(run.phases)):
        for reaction in _find_reactions(before, after):
            # A replica can fall behind again and again; only the first time is reported.
            is_repeated = any(earlier.text == reaction.text for earlier in reactions)
            if not (reaction.is_lag and is_repeated):
                reactions.append(reaction)

    if len(reactions) > MAX_EVENTS:
        middle = reactions[MAX_EVENTS - 2 : -1]
        harmful = [reaction for reaction in middle if reaction.shows_harm][:2]
        omitted = _Reaction(middle[0].at_ns, f"({len(middle) - len(harmful)} more changes)")
        reactions[MAX_EVENTS - 2 : -1] = [omitted, *harmful]

    events += [(reaction.at_ns, reaction.text) for reaction in reactions]
    events += _lasting_outage(run.phases)
    ordered = sorted(events, key=lambda event: event[0])
    return [
        StoryEvent(at_s, "; ".join(text for _, text in together))
        for at_s, together in groupby(ordered, key=lambda event: event[0] // NS_PER_S)
    ]


def cause_of(experiment: Experiment, chain: Chain) -> Cause:
    """Simulate a chain once more, and return the cause of its harm.

    The options that it suspects have not been verified yet.
    """
    recorders: list[CauseRecorder] = []
    config = experiment.build_trial_config(chain)
    trial = run_trial(config, lambda trial: recorders.append(CauseRecorder(trial)))
    return recorders[0].causes(trial).get(experiment.goal.kind, NO_CAUSE)


def _fault_events(run: Run, step: ChainStep) -> Iterator[tuple[int, str]]:
    fault = step.fault
    name = f"{fault.kind} {fault.target}"
    masters = [server for server in state_before(run, step).servers if server.accepts]
    roles = {}
    if len(masters) == 1:
        roles = {masters[0].host: " (the master's host)", masters[0].address: " (the master)"}
    yield step.at_ns, f"{name} {fault.options}".rstrip() + roles.get(fault.target, "")
    if step.lasts_ns:
        yield step.end_ns, f"{name} ends"


def _lasting_outage(phases: tuple[Phase, ...]) -> list[tuple[int, str]]:
    """Return the start of an outage that outlasts the trial, if there is one."""
    down = [*takewhile(lambda phase: phase.state.service == "down", reversed(phases))]
    return [(phase.start_ns, "users are down from here on") for phase in down[-1:]]


def _last_phases(phases: tuple[Phase, ...]) -> list[Phase]:
    """Return the last phase of each instant, since one reaction takes several kernel steps."""
    return [[*same][-1] for _, same in groupby(phases, key=lambda phase: phase.start_ns)]


def _find_reactions(before: Phase, after: Phase) -> Iterator[_Reaction]:
    pairs = [*zip(before.state.servers, after.state.servers, strict=True)]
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
