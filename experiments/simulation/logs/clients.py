"""Synthetic application logs of failed writes."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final, Literal, NamedTuple

from sengu.experiments.simulation.logs.listener import Listener
from sengu.experiments.simulation.trials.trial import Trial
from sengu.models.application.log_lines import SAYS
from sengu.sim.clock import to_seconds

Style = Literal["line", "traceback", "json"]

WORKERS: Final = 3
EVERY_S: Final = 0.5
"""How often each tries again that is refused; who waits for an answer tries when that is over."""


class Failure(NamedTuple):
    """A failed write: when it is logged, by which instance and thread, and why."""

    at_s: float
    host: str
    process: str
    worker: int
    said: str


def failures(trial: Trial, listener: Listener) -> Iterator[Failure]:
    """The writes that failed, instance by instance, as far as they log them."""
    listener.close()
    design = trial.world.service.design
    patience_s = {
        instance.process.path: max(
            (to_seconds(pool.spec.connect_timeout) for pool in instance.pools), default=EVERY_S
        )
        for instance in trial.world.instances
    }
    for process, (kind, how, server), start_ns, end_ns in listener.failing:
        spec = design.hosts.get(server)
        address = (spec.address if spec else None) or "10.0.0.12"
        said = SAYS[kind][how].format(address=address)
        wait_s = min(patience_s[process], 30.0) if how == "silent" else EVERY_S
        begun_s = to_seconds(start_ns - trial.start_ns)
        over_s = to_seconds(end_ns - trial.start_ns)
        for worker in range(WORKERS):
            at_s = begun_s + wait_s + EVERY_S * worker / WORKERS
            while at_s < over_s:
                yield Failure(at_s, process.rpartition("@")[2], process, worker, said)
                at_s += wait_s
