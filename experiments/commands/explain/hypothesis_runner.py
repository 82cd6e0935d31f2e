"""Simulate a fault hypothesis: the log lines that it predicts, and its effect on users."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Final, NamedTuple

from sengu.experiments.commands.explain.hypotheses import FAULT_START_S, FaultHypothesis
from sengu.experiments.commands.explain.inferred_design import InferredDesign
from sengu.experiments.commands.explain.log_events import LogSource, Span, merge_spans
from sengu.experiments.simulation.logs.entries import (
    LogEntry,
    build_log_entries,
    find_silent_periods,
)
from sengu.experiments.simulation.logs.listener import Listener
from sengu.experiments.simulation.logs.observed_events import programs_of
from sengu.experiments.simulation.trials.fault_script import parse_fault
from sengu.experiments.simulation.trials.harm import harm_of
from sengu.experiments.simulation.trials.runner import TrialRunner
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig
from sengu.models.base.log_lines import LogLine
from sengu.models.base.stores.stages import Stage
from sengu.sim.clock import format_duration, from_seconds, to_seconds

COOL_DOWN_S: Final = 90.0
"""The seconds for which a trial continues after the fault has ended."""


class EventKey(NamedTuple):
    """The host, program and name that identify a log event."""

    host: str
    program: str
    event: str


@dataclass(frozen=True)
class SimulatedOutcome:
    """The simulated consequences of a hypothesis; times are seconds since the fault.

    Attributes:
        suspect, lasts_s: the simulated hypothesis, and the duration of its fault.
        signs: for each predicted log event, the time of its first occurrence and its pattern.
        silent: the periods in which a host or program logs nothing.
        down: the periods in which writes failed.
        masterless: the periods in ``down``, excluding the time that clients needed to reconnect.
        stages: the seconds spent in each stage of the outage.
        two_masters_s: the time in which two servers accepted writes.
        writes_lost: acknowledged writes that were lost.
    """

    suspect: FaultHypothesis
    lasts_s: float
    signs: Mapping[EventKey, tuple[float, LogLine]]
    silent: Sequence[tuple[LogSource, Span]]
    down: Sequence[Span]
    masterless: Sequence[Span]
    stages: Mapping[Stage, float]
    two_masters_s: float = 0.0
    writes_lost: float = 0.0

    @property
    def down_s(self) -> float:
        """The total time in which writes failed."""
        return sum(end - start for start, end in self.down)

    @property
    def is_endless(self) -> bool:
        """Whether writes still fail long after the fault has ended."""
        return bool(self.down) and self.down[-1][1] >= self.lasts_s + COOL_DOWN_S - 1.0


NO_OUTAGE: Final = SimulatedOutcome(FaultHypothesis("unknown", (), "", ()), 0.0, {}, (), (), (), {})
"""The outcome without a fault."""


class _StageListener(Listener):
    """A listener that also records the stages of the outage."""

    def __init__(self) -> None:
        super().__init__()
        self.stages: list[tuple[Stage, int, int]] = []

    def attach(self, trial: Trial) -> None:
        super().attach(trial)
        trial.recorder.stages.listen(self._record_stage)

    def _record_stage(self, stage: Stage | None, start_ns: int, end_ns: int) -> None:
        if stage is not None:
            self.stages.append((stage, start_ns, end_ns))


class HypothesisRunner:
    """A runner that simulates hypotheses on a design, all with the same timer phases."""

    def __init__(self, design: InferredDesign, seed: int) -> None:
        self.design = design
        self._listener = _StageListener()
        self._trial_runner = TrialRunner(
            TrialConfig(design.spec, (), 0, seed), self._listener.attach
        )

    def run(self, hypothesis: FaultHypothesis, lasts_s: float) -> SimulatedOutcome:
        """Simulate a fault of this duration; raise ValueError if it does not fit the design."""
        lasts = format_duration(from_seconds(max(lasts_s, 0.1)))
        names = self._trial_runner.names
        script = tuple(parse_fault(command, names) for command in hypothesis.script(lasts))
        end_of_trial_s = FAULT_START_S + (lasts_s if hypothesis.lasts else 0.0) + COOL_DOWN_S
        trial = self._trial_runner.run(script, from_seconds(end_of_trial_s))
        fault_ns = (
            trial.start_ns + from_seconds(FAULT_START_S) if hypothesis.earlier else trial.fault_ns
        )
        entries = build_log_entries(trial, self._listener, hypothesis.stories)
        down = [
            (to_seconds(start - fault_ns), to_seconds(end - fault_ns))
            for service_class, start, end in trial.classes
            if service_class == "down" and end > fault_ns
        ]
        masterless = merge_spans(
            (
                (to_seconds(start - fault_ns), to_seconds(end - fault_ns))
                for stage, start, end in self._listener.stages
                if stage not in ("reconnect", "stuck") and end > fault_ns
            ),
            1.0,
        )
        harm, stages = harm_of(trial), dict[Stage, float]()
        for stage, start, end in self._listener.stages:
            stages[stage] = stages.get(stage, 0.0) + to_seconds(end - start)
        return SimulatedOutcome(
            hypothesis,
            lasts_s if hypothesis.lasts else 0.0,
            dict(self._find_first_log_events(entries)),
            [*self._find_silent_periods(trial, entries, end_of_trial_s)],
            merge_spans(down, 0.5),
            masterless,
            stages,
            sum(store.two_masters_s for store in harm),
            sum(store.lost for store in harm),
        )

    def _find_first_log_events(
        self, entries: Sequence[LogEntry]
    ) -> Iterator[tuple[EventKey, tuple[float, LogLine]]]:
        for entry in reversed(entries):
            if entry.at_s >= FAULT_START_S - 0.01:
                key = EventKey(self.design.name(entry.host), entry.program.name, entry.line.event)
                yield key, (entry.at_s - FAULT_START_S, entry.line)

    def _find_silent_periods(
        self, trial: Trial, entries: Sequence[LogEntry], end_of_trial_s: float
    ) -> Iterator[tuple[LogSource, Span]]:
        programs = programs_of(trial)
        for entity, spans in find_silent_periods(trial, entries, end_of_trial_s).items():
            program = programs.get(entity)
            host = self.design.name(program.host if program else entity)
            log = program.system.log if program else None
            source = LogSource(host, log.name if log else "") if program else LogSource(host)
            if program is None or log is not None:
                for start_s, end_s in spans:
                    yield source, (max(start_s - FAULT_START_S, 0.0), end_s - FAULT_START_S)
