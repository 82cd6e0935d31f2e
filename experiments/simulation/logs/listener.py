"""Record symptoms that programs log but that are not traced: failed writes and lost peers."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from functools import partial
from typing import Any, NamedTuple

from sengu.experiments.simulation.trials.trial import Trial
from sengu.models.application.application import Application
from sengu.models.application.log_lines import DRIVER_MESSAGES, WriteFailure
from sengu.models.application.pool import Pool
from sengu.models.base.hosts.process import Process
from sengu.models.base.log_lines import Notice
from sengu.sim.metering import StateMeter


class FailingWrites(NamedTuple):
    """How an application's writes fail: the kind of store, the error, and the target host."""

    store: str
    mode: WriteFailure
    host: str


class Symptom(NamedTuple):
    """A symptom that a process noticed, with its start and end in nanoseconds."""

    process: str
    condition: Any
    start_ns: int
    end_ns: int


class Listener:
    """A recorder of the symptoms in a trial, ordered by end time.

    ``failing`` holds the `FailingWrites` of applications, and ``notices`` the `Notice` tuples of
    all other programs.
    """

    def __init__(self) -> None:
        self.failing: list[Symptom] = []
        self.notices: list[Symptom] = []
        self._meters: list[StateMeter[object]] = []

    def attach(self, trial: Trial) -> None:
        """Start recording a trial."""
        world = trial.world
        design = world.service.design
        kinds = {name: block for block in DRIVER_MESSAGES for name in design.stores_in(block)}

        for instance in world.instances:
            read_failures = partial(_find_failing_writes, instance, kinds)
            self._record_symptoms(instance.process, read_failures, self.failing)

        for program in design.programs():
            log = program.system.log
            if log is None or log.notices is None:
                continue
            process = world.processes[f"{program.process}@{program.host}"]
            read_notices = partial(_current_notices, log.notices, process.program)
            self._record_symptoms(process, read_notices, self.notices)

    def _record_symptoms(
        self, process: Process, read: Callable[[], object], symptoms: list[Symptom]
    ) -> None:
        meter: StateMeter[object] = StateMeter(process.kernel, f"logs/{process.path}", read, None)
        meter.listen(partial(_record, symptoms, process.path))
        self._meters.append(meter)

    def close(self) -> None:
        """End the symptoms that last until the end of the trial."""
        for meter in self._meters:
            meter.close()


def _record(
    symptoms: list[Symptom], process: str, condition: object, start_ns: int, end_ns: int
) -> None:
    if condition:
        symptoms.append(Symptom(process, condition, start_ns, end_ns))


def _current_notices(
    notices: Callable[[Any], Iterable[Notice]], program: object
) -> tuple[Notice, ...]:
    return tuple(notices(program))


def _find_failing_writes(instance: Application, kinds: dict[str, str]) -> FailingWrites | None:
    if not instance.process.running:
        return None

    for pool in instance.pools:
        if pool.is_serving:
            continue
        mode = _failure_mode(pool)
        if mode and pool.store in kinds:
            return FailingWrites(store=kinds[pool.store], mode=mode, host=_find_target_host(pool))
    return None


def _find_target_host(pool: Pool) -> str:
    """Return the host that a pool connects to: its proxy's, or else its server's, if any."""
    resolution = pool.resolution
    servers = (pool.server,) if pool.server is not None else resolution.servers
    if resolution.relays:
        return resolution.relays[0].process.host.name
    return servers[0].process.host.name if servers else ""


def _failure_mode(pool: Pool) -> WriteFailure | None:
    """Return how a pool's writes fail, or None if they block (blocked writes are not logged)."""
    server = pool.reached_server
    if server is not None:
        return "read-only" if server.read_only else None
    if pool.connection is not None:
        return "silent"
    return "silent" if pool.next_attempt.attempt.takes_ns else "refused"
