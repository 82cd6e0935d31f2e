"""The fault search finds short harmful chains, and what it reports can be replayed."""

import json
import shlex
from collections.abc import Callable, Iterable, Iterator
from typing import Any

import pytest

import sengu
from sengu.experiments.cli import main
from sengu.experiments.commands.faults.search import goals
from sengu.experiments.commands.faults.search.chain import FAMILY_OF, Candidate, Chain, ChainStep
from sengu.experiments.commands.faults.search.experiment import Experiment
from sengu.experiments.commands.faults.search.explore import ChainSearch
from sengu.experiments.commands.faults.search.goals import GOALS
from sengu.experiments.commands.faults.search.preview import preview
from sengu.experiments.commands.faults.search.shrinking import drop_faults, mechanism_of
from sengu.experiments.commands.faults.search.space import VARIANTS, FaultSpace
from sengu.experiments.commands.faults.search.story import build_story
from sengu.experiments.commands.faults.search.window import find_window
from sengu.experiments.simulation.trials.trial import Trial
from sengu.models.assembly.faults.kinds import FAULT_KINDS
from sengu.sim.clock import NS_PER_S

SHOP = """
hosts: {a: {site: lan, boot: 10s}, b: {site: lan, boot: 10s}, c: {site: lan, boot: 10s}}
redis: {shop: {master: a, replicas: [b, c], restart: 100ms}}
sentinel: {shop: {processes: [a, b, c], quorum: 2, down-after-milliseconds: 3s}}
applications: {web: {instances: [a, b], stores: {shop: {write-rate: 50/s}}}}
"""
GALERA = """
hosts: {a: lan, b: lan}
galera: {db: {members: [a, b], pc-ignore-sb: yes}}
applications: {web: {instances: [a, b], stores: [db]}}
"""
SEMI_SYNC = """
hosts: {a: lan, b: lan, o: lan}
mysql:
  db: {master: a, slaves: [b], gtid-mode: yes, read-only: yes, slave-net-timeout: 4s,
       rpl-semi-sync-master-enabled: yes, rpl-semi-sync-slave-enabled: yes}
orchestrator: {db: {hosts: [o]}}
applications: {web: {instances: [a], stores: [db]}}
"""
STRICT_PAIR = """
hosts: {a: lan, b: lan, c: lan}
postgresql: {pg: [a, b]}
etcd: [a, b, c]
patroni:
  pg: {synchronous-mode: yes, synchronous-mode-strict: yes, postgresql: {use-pg-rewind: no}}
applications: {web: {instances: [c], stores: {pg: {resolver: hosts, leaves-on-read-only: yes}}}}
"""
CLUSTER = """
hosts: {a: lan, b: lan, c: lan}
redis-cluster: {k: {shards: [[a, b, c], [b, c, a], [c, a, b]], appendonly: yes}}
applications: {web: {instances: [a], traffic: internal, stores: {k: {write-rate: 30/s}}}}
"""
FOUR_SITES = """
hosts: {a: east, b: east, c: west, d: north, e: south}
redis: {shop: {master: a, replicas: [b, c, d], min-replicas-to-write: 1, min-replicas-max-lag: 9s}}
sentinel: {shop: {processes: [a, b, c, d, e], quorum: 3, down-after-milliseconds: 5s}}
applications: {web: {instances: [a, c], stores: [shop]}}
"""
BLIP = ChainStep(Candidate("isolate", "a", hosts=("a",)), 60 * NS_PER_S, 90 * NS_PER_S)
QUICK = ["--budget", "12", "--workers", "1"]


@pytest.fixture(scope="module")
def shop() -> sengu.Design:
    return sengu.design(SHOP)


def step(kind: str, host: str, at_s: int, lasts_s: int) -> ChainStep:
    return ChainStep(Candidate(kind, host, hosts=(host,)), at_s * NS_PER_S, lasts_s * NS_PER_S)


def test_every_kind_of_fault_is_searched() -> None:
    """A new kind of fault would never be tried, and "none found" would not say so."""
    # These two are chains themselves, of shutdowns and of evictions.
    kinds = FAULT_KINDS.keys() - {"stop-all", "rolling-update"}
    assert kinds == FAMILY_OF.keys()
    assert {variant.kind for variant in VARIANTS} == kinds - {"stop-replication"}


@pytest.mark.usefixtures("few_trials")
def test_a_chain_is_replayed_by_its_command(capsys: pytest.CaptureFixture[str]) -> None:
    """CI would pass a design with split brain, or the reader could not reproduce the chain."""
    assert main(["faults", "sentinel-3-hosts", "--find", "split-brain", *QUICK, "--json"]) == 1
    result = json.loads(capsys.readouterr().out)
    assert result["searched"] == 12
    chain = result["chains"][0]
    assert len(chain["faults"]) == 1
    assert any("two masters" in line for line in chain["story"])
    assert "min-replicas-to-write is 0" in chain["cause"]
    assert main([*shlex.split(chain["command"])[1:], "--json"]) == 0
    (store,) = json.loads(capsys.readouterr().out)["stores"].values()
    assert store["split_brain_s"] == pytest.approx(chain["harm"], abs=0.001)


def test_an_empty_result_says_what_was_searched(capsys: pytest.CaptureFixture[str]) -> None:
    """The threshold would be ignored, or a design called safe on the strength of a few chains."""
    words = ["--find", "split-brain", "--threshold", "1d", "--depth", "1", *QUICK]
    assert main(["faults", "sentinel-3-hosts", *words]) == 0
    text = " ".join(capsys.readouterr().out.split())
    assert "none in 12 chains of up to 1 fault" in text
    assert "safe" not in text


def test_an_interrupted_search_prints_its_chains(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """Ctrl-C would discard the chains that a long search has already found."""
    next_round = ChainSearch.next_round

    def interrupt(search: ChainSearch, budget: int) -> list[Chain]:
        if search.harmful_runs:
            raise KeyboardInterrupt
        return next_round(search, budget)

    monkeypatch.setattr(ChainSearch, "next_round", interrupt)
    assert main(["faults", "sentinel-3-hosts", "--find", "split-brain", "--workers", "1"]) == 130
    out = capsys.readouterr().out
    assert out.startswith("Interrupted after 12 chains")
    assert "Replay: sengu inject sentinel-3-hosts --fault 'isolate a" in out


def test_an_empty_result_names_the_assumed_safety_settings() -> None:
    """A design would pass on the strength of a setting that its author never wrote."""
    result = sengu.faults(SHOP.replace("quorum: 2, ", ""), find="outage", budget=1, workers=1)
    assert "sengu assumed: sentinel.shop.quorum=2" in " ".join(result.parts())


def test_a_blip_does_not_hide_a_long_split_brain() -> None:
    """Five seconds of an isolated master would hide the minutes of a partitioned site."""
    design = sengu.design(FOUR_SITES).spec
    experiment = Experiment(design, GOALS["split-brain"].with_threshold(1))
    site = ChainStep(Candidate("partition", "east", hosts=("a", "b")), 60 * NS_PER_S, 90 * NS_PER_S)
    chains = [Chain((fault,), 2) for fault in (BLIP, BLIP._replace(lasts_ns=80 * NS_PER_S), site)]
    search = ChainSearch(experiment, FaultSpace(design), 3)
    search.evaluate(chains)
    assert [run.chain for run in search.harmful_runs] == [chains[2], chains[0]]
    assert (
        search.harmful_runs[1].harm < GOALS["split-brain"].threshold < search.harmful_runs[0].harm
    )


def test_all_single_faults_come_before_longer_chains(shop: sengu.Design) -> None:
    """A chain of two would be called the shortest while one fault that was not tried suffices."""
    experiment = Experiment(shop.spec, GOALS["outage"])
    search = ChainSearch(experiment, FaultSpace(shop.spec, VARIANTS[:2]), 3, singles_first=True)
    singles = search.untried_single_count
    assert search.run(singles).searched == {1: singles}
    assert not search.untried_single_count
    assert search.run(singles + 8).searched[2]


def test_the_order_in_which_workers_finish_changes_nothing(shop: sengu.Design) -> None:
    """Two machines would report different chains for the same command."""

    def backwards(work: Callable[[Any], Any], items: Iterable[Any]) -> Iterator[Any]:
        return reversed([*map(work, reversed([*items]))])

    experiment = Experiment(shop.spec, GOALS["lost-writes"].with_threshold(3000))
    in_order, out_of_order = (
        ChainSearch(experiment, FaultSpace(shop.spec), 3).run(48, map_over)
        for map_over in (map, backwards)
    )
    assert in_order.searched.keys() > {1}
    assert (in_order.harmful_runs, in_order.searched) == (
        out_of_order.harmful_runs,
        out_of_order.searched,
    )
    assert in_order.frontier.state_count == out_of_order.frontier.state_count


@pytest.mark.slow
def test_dask_finds_the_same_chains(shop: sengu.Design) -> None:
    """A long search could not be sent to a cluster, or would end differently there."""
    pytest.importorskip("distributed")
    local, remote = (
        sengu.faults(shop, find="lost-writes", budget=24, workers=workers, dask=dask).json()
        for workers, dask in ((1, None), (2, "local"))
    )
    assert local == remote


def test_the_first_look_names_the_worst_chain(shop: sengu.Design) -> None:
    """`sengu FILE` and the review page would show a harmless chain, or a command that fails."""
    result = preview(shop.spec, ["my shop.yaml"])
    assert result.text.startswith("Worst chain in a short search (")
    assert "writes lost" in result.text
    assert result.replay.startswith("sengu inject 'my shop.yaml' --fault ")
    assert result.search.startswith("sengu faults 'my shop.yaml' --find ")


def test_a_needless_fault_is_dropped(shop: sengu.Design) -> None:
    """Chains would be reported with faults that have nothing to do with the harm."""
    experiment = Experiment(shop.spec, GOALS["split-brain"])
    chain = Chain((step("hang", "c", 60, 1), step("isolate", "a", 90, 30)), 0)
    shrunk = drop_faults(experiment, experiment.run(chain))
    assert shrunk.chain.texts == ("isolate a at 60s for 30s",)
    assert mechanism_of(shrunk) == (("network", "master"),)


def test_the_story_of_an_outage_says_when_it_begins() -> None:
    """The story would end with healthy servers, and leave out that users are still down."""
    experiment = Experiment(sengu.design("sentinel-2-hosts").spec, GOALS["outage"])
    run = experiment.run(Chain((step("down", "a", 60, 90),), 0))
    assert experiment.is_harmful(run)
    assert sum("users are down from here on" in event.text for event in build_story(run)) == 1


def test_the_window_ends_where_the_harm_does(shop: sengu.Design) -> None:
    """The window would promise harm at a moment at which the last fault does none."""
    design = shop.set("redis.shop.appendonly", True).set("redis.shop.replicas", ["b"])
    experiment = Experiment(design.spec, GOALS["lost-writes"].with_threshold(500))
    # The replica returns with old data while the master is down.
    chain = Chain((step("isolate", "b", 60, 30), step("down", "a", 85, 60)), 0)
    window = find_window(experiment, chain)
    assert window is not None
    assert window.latest_s is not None
    first, last = round(window.earliest_s), round(window.latest_s)
    assert 0 < first <= 25 <= last
    gaps = (first - 1, first, last, last + 1)
    harmful = [experiment.causes_harm(chain.shifted((gap - 25) * NS_PER_S, 1)) for gap in gaps]
    assert harmful == [False, True, True, False]


def test_a_crash_of_a_model_is_not_a_harmless_chain(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """One bug of a model would end the search, or CI would pass on chains that never ran."""

    def crashes(trial: Trial) -> float:
        assert trial.config.faults[0].kind != "isolate", "a bug"
        return 0.0

    monkeypatch.setitem(goals.GOALS, "outage", GOALS["outage"]._replace(measure=crashes))
    assert main(["faults", "sentinel-3-hosts", "--find", "outage", *QUICK, "--json"]) == 3
    result = json.loads(capsys.readouterr().out)
    assert (result["chains"], result["searched"]) == ([], 12)
    assert 0 < result["crashed"] < 12
    assert "--fault 'isolate " in result["crashes"][0]["command"]


def test_a_crash_while_shrinking_is_reported(shop: sengu.Design) -> None:
    """The shorter chain would count as harmless, although its outcome is unknown."""

    def crashes_alone(trial: Trial) -> float:
        assert len(trial.config.faults) == 2, "a bug"
        return 100.0

    experiment = Experiment(shop.spec, GOALS["split-brain"]._replace(measure=crashes_alone))
    search = ChainSearch(experiment, FaultSpace(shop.spec), 2)
    search.evaluate([Chain((step("hang", "c", 60, 1), step("isolate", "a", 90, 30)), 0)])
    assert [run.chain.name for run in search.crashes] == ["isolate a", "hang c"]
    assert len(search.harmful_runs[0].chain.steps) == 2


@pytest.mark.parametrize(
    ("words", "message"),
    [
        ("--find splitbrain", "did you mean 'split-brain'"),
        ("--find outage --depth 0", "--depth: must be from 1 to 8"),
        ("--find outage --pairs", "--pairs"),
        ("--find lost-writes --threshold 5s", "a number of writes"),
        ("--depth 2", "requires --find"),
    ],
)
def test_wrong_arguments_are_refused(
    words: str, message: str, capsys: pytest.CaptureFixture[str]
) -> None:
    """An option would be ignored, or end in a traceback."""
    assert main(["faults", "sentinel-3-hosts", *words.split()]) == 2
    assert message in capsys.readouterr().err
