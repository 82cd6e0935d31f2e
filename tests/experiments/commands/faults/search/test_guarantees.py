"""The search tests the models: no chain may break what the real program guarantees."""

from collections import Counter

import pytest

import sengu
from sengu.experiments.commands.faults.search.experiment import Experiment
from sengu.experiments.commands.faults.search.explore import ChainSearch
from sengu.experiments.commands.faults.search.goals import GOALS, Goal
from sengu.experiments.commands.faults.search.space import VARIANTS, FaultSpace
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.sim.clock import NS_PER_S

STRICT = ("patroni.pg.synchronous-mode=yes", "patroni.pg.synchronous-mode-strict=yes")

NO_HANGS = tuple(variant for variant in VARIANTS if variant.kind != "hang")
"""A primary that resumes from a hang takes a free leader key without a timeline check, and later
primaries are rewound. Real Patroni does so too (``tests/fidelity/data/chains``)."""


def second_leaders(trial: Trial) -> float:
    """Count the terms in which etcd elected a second leader."""
    records = trial.world.trace.records
    terms = Counter(
        dict(event.fields)["term"] for event in records if event.event == "became-leader"
    )
    return terms.total() - len(terms)


GUARANTEES = {
    # Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm", figure 3.
    "one Raft leader a term": ("patroni-3-hosts", (), Goal("outage", second_leaders, 0.0)),
    # Patroni, docs/replication_modes.rst. Hangs break it: see `NO_HANGS`.
    "strict synchronous mode": ("patroni-3-hosts", STRICT, GOALS["lost-writes"].with_threshold(1)),
    # MariaDB Galera Cluster manual, "Understanding Quorum, Monitoring, and Recovery".
    "one primary component": ("galera-haproxy", (), GOALS["split-brain"].with_threshold(0)),
}


@pytest.mark.parametrize("budget", [80, pytest.param(600, marks=pytest.mark.slow)])
@pytest.mark.parametrize("guarantee", GUARANTEES)
def test_no_chain_breaks_a_guarantee(guarantee: str, budget: int) -> None:
    """A model would do what the real program cannot, and the search would report it as a risk."""
    name, settings, goal = GUARANTEES[guarantee]
    design = sengu.Design.of(name, settings).spec
    experiment = Experiment(design, goal._replace(after_ns=180 * NS_PER_S))
    space = FaultSpace(design, NO_HANGS if settings == STRICT else VARIANTS)
    search = ChainSearch(experiment, space, 3).run(budget)
    assert [
        (run.chain.texts, run.chain.seed, run.error)
        for run in (*search.harmful_runs, *search.crashes)
    ] == []
    assert search.searched[3] > 0


def test_a_deposed_leader_cannot_hand_over() -> None:
    """A member that is stopped before it learns of a new leader would make a second one."""
    design = sengu.Design.of("patroni-3-hosts").spec
    faults = ("hang a at 60s for 34s", "cut a-b at 94s for 0.4s", "down etcd@a at 94.4s for 66s")
    trial = run_trial(TrialConfig(design, parse_script(design, faults), 200 * NS_PER_S))
    assert second_leaders(trial) == 0


@pytest.mark.parametrize(
    ("faults", "seed"),
    [
        (("isolate a at 60s for 36s", "kill-backend postgresql@a at 98s"), 2),
        (("isolate a at 60s for 10s", "hang patroni@a at 72s for 90s"), 1),
    ],
)
def test_a_deposed_primary_acknowledges_nothing(faults: tuple[str, ...], seed: int) -> None:
    """A backend crash would revive it during its shutdown, or it would overwrite the sync key."""
    design = sengu.Design.of("patroni-3-hosts", STRICT[:1]).spec
    trial = run_trial(TrialConfig(design, parse_script(design, faults), 200 * NS_PER_S, seed))
    assert GOALS["lost-writes"].measure(trial) < 1
    assert sum(server.is_master for server in trial.world.stores["pg"].servers.values()) == 1


def test_commits_wait_for_a_standby_in_crash_recovery() -> None:
    """A standby whose backend has crashed would still confirm commits, without storing them."""
    design = sengu.Design.of("patroni-3-hosts", STRICT).spec
    faults = ("kill-backend postgresql@b at 60s", "isolate a at 63s for 90s")
    trial = run_trial(TrialConfig(design, parse_script(design, faults), 340 * NS_PER_S))
    assert GOALS["lost-writes"].measure(trial) == 0


def test_the_same_search_finds_the_loss_without_synchronous_mode() -> None:
    """The guarantees above would hold only because the search is too weak to break anything."""
    design = sengu.Design.of("patroni-3-hosts").spec
    search = ChainSearch(Experiment(design, GOALS["lost-writes"]), FaultSpace(design), 3, wanted=1)
    assert search.run(80).harmful_runs
