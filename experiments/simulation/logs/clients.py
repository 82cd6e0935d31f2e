"""Synthetic application logs of failed writes."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final, Literal, NamedTuple

from sengu.experiments.simulation.logs.listener import Listener
from sengu.experiments.simulation.trials.trial import Trial
from sengu.models.application.log_lines import DRIVER_MESSAGES
from sengu.sim.clock import to_seconds

MessageStyle = Literal["line", "traceback", "json"]

WORKERS: Final = 3
EVERY_S: Final = 0.5
"""The retry interval of a worker whose write is refused. After a timeout it retries at once."""


class FailedWrite(NamedTuple):
    """A failed write: its time, instance and worker, and the driver's message."""

    at_s: float
    host: str
    process: str
    worker: int
    message: str


def find_failed_writes(trial: Trial, listener: Listener) -> Iterator[FailedWrite]:
    """Yield the failed writes that each instance logs."""
    listener.close()
    design = trial.world.service.design

    timeout_s = {}
    for instance in trial.world.instances:
        timeouts_s = [to_seconds(pool.spec.connect_timeout) for pool in instance.pools]
        timeout_s[instance.process.path] = max(timeouts_s, default=EVERY_S)

    for process, (kind, mode, server), start_ns, end_ns in listener.failing:
        spec = design.hosts.get(server)
        address = (spec.address if spec else None) or "10.0.0.12"
        message = DRIVER_MESSAGES[kind][mode].format(address=address)

        host = process.rpartition("@")[2]
        wait_s = min(timeout_s[process], 30.0) if mode == "silent" else EVERY_S
        start_s = to_seconds(start_ns - trial.start_ns)
        end_s = to_seconds(end_ns - trial.start_ns)
        for worker in range(WORKERS):
            at_s = start_s + wait_s + EVERY_S * worker / WORKERS
            while at_s < end_s:
                yield FailedWrite(at_s, host, process, worker, message)
                at_s += wait_s
