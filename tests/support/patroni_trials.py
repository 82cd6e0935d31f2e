"""Trials of the shipped design with three hosts, PostgreSQL, Patroni and etcd."""

from collections.abc import Callable

from sengu.experiments.simulation.trials.event_log import EventLog
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.experiments.spec.catalogue import load_design
from sengu.models.patroni.store_failover import PatroniCluster
from sengu.sim.clock import from_seconds


class PatroniTrial:
    """A trial of `patroni-3-hosts`, whose primary starts on ``a``.

    ``sets`` overrides Patroni's options; ``also`` overrides other parts of the design.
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
        changes = [*(f"patroni.pg.{option}" for option in sets), *also]
        _, design = load_design("patroni-3-hosts", changes)
        script = parse_script(design, faults)
        config = TrialConfig(design, script, from_seconds(until_s), 0, replication)
        self.trial = run_trial(config, prepare)
        self.log = EventLog(self.trial.world.trace.records, self.trial.start_ns)
        self.cluster = cluster_of(self.trial)
        self.store = self.cluster.store

    def at(self, event: str, entity: str = "") -> float:
        """Return the time in seconds of the first such event; infinity if there is none."""
        record = self.log.first(event, entity=entity)
        return record.at_s if record is not None else float("inf")

    @property
    def writes_to(self) -> list[str]:
        return [server.process.host.name for server in self.store.writable_masters]

    @property
    def new_primary(self) -> str:
        record = self.log.first("acquired-lock")
        return record.entity.removeprefix("patroni@") if record is not None else ""


def cluster_of(trial: Trial) -> PatroniCluster:
    (cluster,) = trial.world.managers.values()
    assert isinstance(cluster, PatroniCluster)
    return cluster
