"""Trials of the shipped design with three hosts, PostgreSQL, Patroni and etcd."""

from __future__ import annotations

from collections.abc import Callable

from sengu.experiments.simulation.trials.event_log import EventLog
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.experiments.spec.catalogue import load_design
from sengu.models.patroni.patronis import PatroniCluster
from sengu.sim.clock import from_seconds


class Seen:
    """A trial of the shipped design with three hosts, ``a`` being the primary's.

    ``sets`` are options of Patroni, ``also`` changes elsewhere in the design.
    """

    def __init__(
        self,
        *faults: str,
        sets: tuple[str, ...] = (),
        also: tuple[str, ...] = (),
        until_s: float = 120.0,
        replication: int = 0,
        prepare: Callable[[Trial], None] = lambda trial: None,
    ) -> None:
        changes = [*(f"patroni.pg.{one}" for one in sets), *also]
        _, design = load_design("patroni-3-hosts", changes)
        script = parse_script(design, faults)
        order = TrialConfig(design, script, from_seconds(until_s), 0, replication)
        self.trial = run_trial(order, prepare)
        self.log = EventLog(self.trial.world.trace.records, self.trial.start_ns)
        self.cluster = cluster_of(self.trial)
        self.store = self.cluster.store

    def at(self, event: str, entity: str = "") -> float:
        """Return when something was logged first, s; infinity if never."""
        found = self.log.first(event, entity=entity)
        return found.at_s if found is not None else float("inf")

    @property
    def writes_to(self) -> list[str]:
        return [server.process.host.name for server in self.store.accepting]

    @property
    def new_primary(self) -> str:
        found = self.log.first("acquired-lock")
        return found.entity.removeprefix("patroni@") if found is not None else ""


def cluster_of(trial: Trial) -> PatroniCluster:
    (cluster,) = trial.world.managers.values()
    assert isinstance(cluster, PatroniCluster)
    return cluster
