"""Check hypotheses by simulating them on the user's design.

Simulation only removes hypotheses. It never raises a score, and never supplies an outage duration.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace
from math import inf
from typing import Final, NamedTuple

from sengu.experiments.commands.explain.causes import LOGGED, SuspectedCause
from sengu.experiments.commands.explain.faults import Clue, Hypothesis, InferredFault
from sengu.experiments.commands.explain.hypotheses import (
    FAULT_START_S,
    FaultHypothesis,
    build_fault_hypotheses,
)
from sengu.experiments.commands.explain.hypothesis_runner import (
    EventKey,
    HypothesisRunner,
    SimulatedOutcome,
)
from sengu.experiments.commands.explain.incidents import Incident
from sengu.experiments.commands.explain.inferred_design import InferredDesign
from sengu.experiments.commands.explain.log_events import STORES

_TRIALS: Final = 3
"""A hypothesis is rejected only if this many trials, with different timer phases, contradict it."""

_DETECTION_S: Final = 5.0
"""Heuristic: if only peers report a fault, it began about this long before their first report."""

_LONGEST_S: Final = 1800.0
_SLACK_S: Final = 5.0
"""Heuristic: a simulated outage must last at least half of the observed one, minus this slack."""

_STEPS: Final = ("noticed", "agreed", "elected", "promoted", "published")


class Fit(NamedTuple):
    """A simulated hypothesis, compared with an incident.

    Attributes:
        played: the simulated outcome.
        began_s: when the fault began, in seconds since 1970.
        points: 1 (passed) or -1 (failed) for each check. ``begin``: the simulation has an outage if
            the logs do. ``end``: the simulated outage is long enough. ``failover``: the simulation
            and the logs agree on whether a failover occurred.
        expected: the simulated steps of the failover, in seconds after the fault.
        alone: whether the logs show which program on the host was affected.
    """

    played: SimulatedOutcome
    began_s: float
    points: Mapping[str, float]
    expected: Mapping[EventKey, float]
    alone: bool = True

    @property
    def score(self) -> float:
        """The sum of the points."""
        return sum(self.points.values())

    def matched(self, case: Incident) -> Iterator[tuple[float, float]]:
        """Yield (simulated delay, logged time) for each simulated step that the logs also show."""
        for key, delay_s in sorted(self.expected.items(), key=lambda item: item[1]):
            lines = (
                event for event in case.events if (event.program, event.line.event) == key[1:3]
            )
            if line := next((event for event in lines if event.at_s >= self.began_s), None):
                yield delay_s, line.at_s

    def first_told_s(self, case: Incident) -> float:
        """Return the simulated delay of the first logged step; infinite if none is logged."""
        return next(self.matched(case), (inf,))[0]

    def tells_begin(self, case: Incident) -> bool:
        """Return whether the logs have a step from which to estimate the start of the fault."""
        return self.first_told_s(case) < inf

    def refined(self, case: Incident) -> Fit:
        """Return the fit with the start of the fault estimated from the first logged step."""
        if not self.tells_begin(case):
            return self
        delay_s, at_s = next(self.matched(case))
        return self._replace(began_s=min(self.began_s, at_s - delay_s))

    def cause(self, stood: InferredDesign, sure: float) -> SuspectedCause:
        """Return the simulated cause, with ``sure`` as its score.

        ``stood`` is the design, which maps the hosts to their names in the logs.
        """
        hypothesis = self.played.suspect
        hosts = tuple(sorted(map(stood.name, hypothesis.where)))
        return SuspectedCause(
            hypothesis.kind, hosts, self.began_s, hypothesis.program, self.played.lasts_s, sure
        )


def check_by_simulation(incident: Incident, design: InferredDesign, seed: int) -> Incident:
    """Return the incident without the hypotheses that simulation contradicts."""
    if (main := incident.main) is None:
        return replace(incident, stood=design)
    runners = [HypothesisRunner(design, seed + trial) for trial in range(_TRIALS)]
    accepted: list[tuple[Hypothesis, Fit | None]] = []
    rejected = []
    for hypothesis in main.hypotheses:
        fit = _find_best_fit(incident, hypothesis.cause, runners)
        if fit is None or not (contradiction := _describe_contradiction(incident, fit)):
            clues = [Clue("a simulation of this fault is consistent with the logs")] * (
                fit is not None
            )
            accepted.append((hypothesis._replace(support=[*hypothesis.support, *clues]), fit))
        elif hypothesis.cause.sure == LOGGED:  # it happened, but does not explain everything
            accepted.append((hypothesis._replace(against=[Clue(contradiction)]), None))
        else:
            rejected.append(hypothesis._replace(against=[Clue(contradiction)]))
    checked = main._replace(hypotheses=[hypothesis for hypothesis, _ in accepted])
    faults = [checked if fault is main else fault for fault in incident.faults]
    faults = [fault for fault in faults if fault.hypotheses]
    fit = accepted[0][1] if accepted else None
    return replace(
        incident,
        faults=faults,
        main=checked if accepted else None,
        stood=design,
        fit=fit and fit.refined(incident),
        rejected=rejected,
    )


def _estimate_duration_s(incident: Incident, fault: InferredFault) -> float:
    """Return how long to simulate a fault; without a logged end, it outlasts the incident."""
    until_s = fault.until_s if fault.until_s < inf else incident.window[1] + FAULT_START_S
    unnoticed_s = 0.0 if fault.cause.sure == LOGGED or until_s == fault.at_s else _DETECTION_S
    return min(max(until_s - fault.at_s + unnoticed_s, 0.1), _LONGEST_S)


def _find_best_fit(
    incident: Incident, cause: SuspectedCause, runners: list[HypothesisRunner]
) -> Fit | None:
    """Return the first trial that matches the logs, or else the closest; None if none could run."""
    assert incident.main is not None
    main, design = incident.main, runners[0].design
    others = tuple(
        command
        for fault in incident.faults
        if fault is not main and fault.at_s - main.at_s < _LONGEST_S
        for script in build_fault_hypotheses(
            fault.cause, design, max(FAULT_START_S + fault.at_s - main.at_s, 1)
        )[:1]
        for command in script.script(f"{_estimate_duration_s(incident, fault):.1f}s")
    )
    fits = []
    for runner in runners:
        for script in build_fault_hypotheses(cause, design):
            fit = _simulate(incident, runner, script._replace(earlier=others))
            if fit is not None and min(fit.points.values()) > 0:
                return fit
            fits += [fit] if fit else []
    return max(fits, key=lambda fit: fit.score, default=None)


def _simulate(incident: Incident, runner: HypothesisRunner, script: FaultHypothesis) -> Fit | None:
    assert incident.main is not None
    try:
        outcome = runner.run(script, _estimate_duration_s(incident, incident.main))
    except ValueError:  # the fault does not apply to the design
        return None
    steps = {key: delay_s for key, (delay_s, line) in outcome.signs.items() if line.means in _STEPS}
    promoted = {
        key.host
        for key, (_, line) in outcome.signs.items()
        if line.means == "promoted" and key.program != "galera"
    }
    fails_over = bool(promoted - {runner.design.leader})
    is_observable = (
        any(event.program in STORES for event in incident.events) and runner.design.leader
    )
    agrees = {
        "begin": incident.down_s < _SLACK_S or outcome.down_s > 0,
        "end": outcome.down_s >= incident.down_s / 2 - _SLACK_S,
        "failover": not is_observable or fails_over == ("promoted" in incident.moments),
    }
    points = {name: 1.0 if is_consistent else -1.0 for name, is_consistent in agrees.items()}
    return Fit(outcome, incident.main.at_s, points, steps, bool(script.program))


def _describe_contradiction(incident: Incident, fit: Fit) -> str:
    if fit.points["failover"] < 0:
        article = "no" if "promoted" in incident.moments else "a"
        return f"the simulation has {article} failover, unlike the logs"
    if min(fit.points.values()) < 0:
        return "the simulated outage is much shorter than the observed one"
    return ""
