"""A trial "after a failover" starts from the state that the design reaches."""

from collections import Counter

import pytest

from sengu.experiments.api.designs import Design, parse_design
from sengu.experiments.assessment.analysis import analyse, find_weaknesses
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Scenario
from sengu.experiments.assessment.findings.weaknesses import screen_placements
from sengu.experiments.outcomes import placements
from sengu.experiments.outcomes.clauses import hosts_of_masters
from sengu.experiments.outcomes.placements import Placement
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script, run_trial
from sengu.sim.clock import NS_PER_S
from tests.support.generated_designs import SYSTEMS, generate_design
from tests.support.single_faults import HOST_CRASHES, survey
from tests.validation.campaign.cases import Disagreement
from tests.validation.campaign.negations import check_negations

pytestmark = pytest.mark.usefixtures("few_trials")

MOVED = parse_design("""
hosts: [a, b, w1, w2]
redis: {shop: [a, b]}
sentinel: {shop: {quorum: 2, down-after-milliseconds: 5s, processes: {s1: a, s2: b, s3: b}}}
applications: {web: [w1, w2]}
operator: {move-sentinels: {after: 1h, reset: yes}}
""")


def analyse_losses(design):
    outcomes = survey(design, "down a", "down b", "down w1", "down w2")
    evaluator = FixEvaluator(design, map, outcomes, profile=HOST_CRASHES)
    return analyse(evaluator, outcomes, find_weaknesses(evaluator, outcomes), None)


@pytest.mark.parametrize(
    "processes",
    [
        "{s1: a, s2: b, s3: b}",
        "{s1: a, s2: b, s3: b, s4: b, s5: b}",
        "{s1: w1, s2: b, s3: b}",
        "[a, b, w1]",
    ],
)
def test_the_sentinels_are_where_the_operator_leaves_them(processes):
    """Findings after a failover would describe a state that the annual figures do not have."""
    design = Design.of(MOVED, [f"sentinel.shop.processes={processes}"])
    script = parse_script(design.spec, ("down a at 60s for 5min",))
    world = run_trial(TrialConfig(design.spec, script, 86_400 * NS_PER_S)).world
    reached = Counter(each.process.host.name for each in world.managers["shop"].group.members)

    placed = Design.of(design, Placement("shop", "b").settings(design.spec)).spec
    assert Counter(placed.sentinel["shop"].processes.values()) == reached


@pytest.mark.parametrize("reset", ["yes", "no"])
def test_a_weakness_until_the_move_is_temporary(reset):
    """A loss would be called fatal for good, although an operator cures that in an hour."""
    design = Design.of(MOVED, [f"operator.move-sentinels.reset={reset}"])
    analysis = analyse_losses(design)
    assert "loss of b (until a Sentinel moves) while b is master." in analysis.verdict.text
    (finding,) = (each for each in analysis.findings if "Sentinels is left" in each.cause)
    assert finding.when.startswith("After a failover to b and until a Sentinel moves, when ")
    assert check_negations(analysis, design)


def test_without_a_move_the_weakness_stays():
    """A weakness would be called temporary, although nothing ends it."""
    design = Design.of(MOVED, ["operator.move-sentinels=null"])
    analysis = analyse_losses(design)
    assert "loss of b while b is master." in analysis.verdict.text
    assert check_negations(analysis, design)


def test_the_campaign_notices_a_skipped_step(monkeypatch):
    """The campaign would pass while the verdict is false."""
    monkeypatch.setattr(placements, "_move_sentinels", lambda design, store, master: [])
    with pytest.raises(Disagreement, match="a loss is survived"):
        check_negations(analyse_losses(MOVED), MOVED)


def test_a_failover_with_two_masters_reaches_its_new_master():
    """An unfenced mysqlfailover would seem to survive the loss of its second master."""
    design = parse_design("""
        hosts: {east: [db1, web], west: [db2, ops]}
        mysql: {orders: [db1, db2]}
        mysqlfailover: {monitor: ops}
        applications: {shop: [web]}
    """)
    (death,) = survey(design, "down db1")

    assert death.trials[0].one_master == "by a person"
    assert placements.reached_placements([death]) == [Placement("orders", "db2")]


THREE_SERVERS = parse_design("""
hosts: {east: [db1, db2, ops, web1], west: [db3, web2]}
mysql: {orders: [db1, db2, db3]}
mysqlfailover: {monitor: {host: ops}}
consul: {servers: [ops]}
applications: {shop: {instances: [web1, web2], stores: {orders: consul}}}
""")


def place(design, store, host):
    return FixEvaluator(design, map).variants.require(Scenario((), Placement(store, host)))


@pytest.mark.parametrize(
    ("mode", "candidates", "left"),
    [("auto", "[db2, db3]", ("db2",)), ("auto", "[db3]", ()), ("elect", "[db3]", ("db1", "db2"))],
)
def test_the_monitor_is_restarted_as_an_operator_would(mode, candidates, left):
    """With ``candidates``, no fault would be tried after a failover."""
    monitor = "mysqlfailover.monitor"
    settings = [f"{monitor}.candidates={candidates}", f"{monitor}.failover-mode={mode}"]
    placed = place(Design.of(THREE_SERVERS, settings), "orders", "db3").mysqlfailover["monitor"]

    assert (placed.master, placed.slaves, placed.candidates) == ("db3", ("db1", "db2"), left)


def test_a_static_hosts_file_follows_the_master():
    """With a hand-written hosts file, no fault would be tried after a failover."""
    design = parse_design("""
        hosts: [a, b, w]
        redis: {cache: [a, b]}
        hosts-file: {entries: {cache: [a]}}
        applications: {web: {instances: [w], stores: {cache: {resolver: system}}}}
    """)
    assert place(design, "cache", "b").hosts_file.entries["cache"] == ("b", "a")


@pytest.mark.parametrize("system", sorted(set(SYSTEMS) - {"galera", "redis-cluster"}))
def test_every_replica_can_be_made_the_master(system):
    """The faults of a placement that cannot be built would pass for harmless."""
    for seed in range(4):
        design = parse_design(generate_design(seed, stores=1, systems=[system]))
        for server in design.spec.programs():
            if server.system.stores_data and server.copies:
                placed = place(design, server.group, server.host)
                assert server.host in hosts_of_masters(placed)


def test_a_placement_that_cannot_be_built_is_reported(monkeypatch):
    """A bug in a placement's overrides would silently remove findings."""
    monkeypatch.setattr(placements, "_restart_monitors", lambda design, store, master: ["no.key=1"])
    with pytest.warns(UserWarning, match="no single fault was tried with db2 as master"):
        FixEvaluator(THREE_SERVERS, map).variants.build(Scenario((), Placement("orders", "db2")))


def test_a_second_failover_is_followed_past_an_equal_host():
    """db2 is like db1, so the only master at the other site would never be examined."""
    design = Design.of(THREE_SERVERS, ["mysqlfailover.monitor.candidates=[db2, db3]"])
    assert list(screen_placements(FixEvaluator(design, map))) == [Placement("orders", "db3")]
