"""The advice uses the hosts that a design has, before it buys one."""

from collections import Counter

import pytest

import sengu
from sengu.experiments.advice.advise import plan_changes
from sengu.experiments.api.designs import Design, parse_design
from sengu.experiments.assessment.candidates.changes import proposed_changes
from sengu.experiments.assessment.candidates.errors import count_errors
from sengu.experiments.commands.faults.answer import analyse_design
from sengu.models.base.changes import is_voter

ZONES = "hosts: {x: [x1, x2, x3], y: [y1, y2, y3], z: [z1]}\n"
REDIS = "redis: {kv: [x1, y1]}\napplications: {web: [x2, x3, y2, z1]}\n"
WITNESS = parse_design("""
hosts: {a: east, b: west, c: west, w: east}
redis: {shop: [a, b]}
sentinel: {shop: [a, b, c]}
applications: {web: [w]}
""")
ISOLATIONS = {
    "isolation": {"fault": "isolate", "on": ["a", "b"], "mtbf": "2y", "mttr": "1h"},
    "outage": {"fault": "down", "on": "sites", "mtbf": "10y", "mttr": "3h"},
}


def list_voter_moves(design):
    """Return the proposals that put a voter on another host that exists."""
    changes = proposed_changes(design.spec)
    return [each for each in changes if each.text.startswith("Put the") and not each.new_hosts]


@pytest.mark.parametrize(
    ("voters", "setting"),
    [
        ("sentinel: {kv: [x1, x2, z1]}", "sentinel.kv.processes.s2=y3"),
        ("sentinel: {kv: [x1, y1, z1]}\nconsul: [x1, x2, z1]", "consul.servers=[x1, y3, z1]"),
        ("sentinel: {kv: [x1, y1, z1]}\nconsul: [x1, x2, y1]", "consul.servers=[x1, z1, y1]"),
        ("sentinel: {kv: [x1, y1, z1]}\nconsul: [x1, x2, x3]", "consul.servers=[x1, z1, y3]"),
        (
            "sentinel: {kv: [x1, y1, z1]}\nconsul: [x1, x2, x3, y1, z1]",
            "consul.servers=[x1, x2, y3, y1, z1]",
        ),
    ],
    ids=["sentinel", "idle target", "busy target", "two moves", "five voters"],
)
def test_a_voter_moves_from_a_busy_host_to_an_existing_one(voters, setting):
    """A user would buy a host for an error that one edit cures."""
    design = parse_design(ZONES + REDIS + voters)
    (move,) = list_voter_moves(design)
    assert move.settings == (setting,)
    assert count_errors(design.spec)
    assert not count_errors(Design.of(design, move.settings).spec)


@pytest.mark.parametrize(
    "text",
    [
        "hosts: {a: east, b: west, c: west}\nredis: {kv: [a, b]}\nsentinel: {kv: [a, b, c]}",
        "hosts: {a: east, b: west, c: west}\nredis: {kv: [a, b]}\nconsul: [a, b, c]",
        "hosts: {x: [a, c, d], y: [b, e], z: [f]}\nredis: {kv: [a, b]}\nconsul: [a, b, c, d, e]",
    ],
)
def test_no_host_gets_two_voters_of_one_group(text):
    """The loss of that host would take two votes."""
    design = parse_design(f"{text}\napplications: {{web: [a]}}")
    for change in proposed_changes(design.spec):
        programs = Design.of(design, change.settings).spec.programs()
        voters = (each for each in programs if each.text and is_voter(each.system))
        assert max(Counter((each.system, each.host) for each in voters).values()) == 1, change.text


def test_no_voter_moves_if_another_site_would_become_fatal():
    """The move would displace a third site, which removes the error."""
    text = (
        "hosts: {x: [x1, x2], y: [y1, y2]}\nredis: {kv: [x1, y1]}\nsentinel: {kv: [x1, x2, y1]}\n"
    )
    assert not list_voter_moves(parse_design(text + "applications: {web: [x2, y2]}"))


def test_data_stays_off_the_hosts_of_applications():
    """A database would be recommended for a web server."""
    text = "hosts: {x: [d1, d2], y: [d3], z: [web1, spare]}\ngalera: {db: [d1, d2, d3]}\n"
    (move,) = list_voter_moves(parse_design(text + "applications: {web: [web1]}"))
    assert move.settings == ("galera.db.members=[d1, spare, d3]",)
    assert not list_voter_moves(parse_design(text + "applications: {web: [web1, spare]}"))


def test_a_voter_moves_alone_rather_than_with_a_replica():
    """The next master would be at the other site, which left 1.5 times the harm."""
    design = parse_design("""
        hosts: {x: [db1, db2, web1], y: [db3], z: [ops]}
        mysql: {db: [db1, db2, db3]}
        mysqlfailover: {monitor: ops}
        consul: {servers: [db1, db2, ops]}
        applications: {web: {instances: [web1], stores: {db: consul}}}
    """)
    texts = [change.text for change in proposed_changes(design.spec)]
    assert texts.index("Put the Consul server of db2 on db3") < texts.index("Put db2 at y")


def test_a_replica_uses_a_witness_that_monitors_another_store():
    """A user would buy a host beside one that only decides failovers."""
    design = parse_design("""
        hosts: {x: [kv1, db1], y: [kv2, db2], z: [web1, tools]}
        redis: {kv: [kv1, kv2]}
        sentinel: {kv: [kv1, kv2, tools]}
        mysql: {db: [db1, db2]}
        mysqlfailover: {monitor: tools}
        applications: {web: [web1]}
    """)
    texts = {change.text for change in proposed_changes(design.spec)}
    assert "Add a replica of kv on tools" in texts
    assert {"Add a slave of db on tools", "Add a slave of db on a new host at z"} <= texts


def test_a_replica_may_join_a_sentinel_beside_an_application():
    """A plan without purchases would leave the whole split brain, for want of a second replica."""
    design = parse_design("""
        hosts: {a: east, b: west, c: west, d: west}
        redis: {shop: {master: a, replicas: [b]}}
        sentinel: {shop: {processes: [a, b, c]}}
        applications: {web: {instances: [a, d, c], stores: [shop]}}
    """)
    texts = {change.text for change in proposed_changes(design.spec)}
    assert "Add a replica of shop on c" in texts
    assert "Add a replica of shop on d" not in texts


def test_a_sentinel_that_shares_a_host_stays_at_its_site():
    """The fix of one error would move the majority to the master's site."""
    design = parse_design("""
        hosts: {east: [a, spare1], west: [b, spare2]}
        redis: {kv: [a, b]}
        sentinel: {kv: {processes: {s1: a, s2: b, s3: b}}}
        applications: {web: [a, b]}
    """)
    (change,) = proposed_changes(design.spec, only_for_errors=True)
    assert change.text == "Move one Sentinel of kv from b to spare2"
    assert change not in proposed_changes(design.spec)


@pytest.mark.slow
def test_a_voter_moves_to_the_site_that_leaves_no_error():
    """The advice would move the fatal loss from one site to another."""
    design = parse_design("""
        hosts: {pg1: east, pg2: west, pg3: north, ops: east}
        postgresql: {orders: [pg1, pg2, pg3]}
        patroni: {orders: {postgresql: {use-pg-rewind: yes}}}
        consul: [pg1, ops, pg2]
        applications: {shop: {instances: [pg2, pg3], stores: {orders: hosts}}}
    """)
    faults = analyse_design(design, workers=1, profile=sengu.profile("two-regions").spec)
    plan = plan_changes(faults._evaluator, faults._analysis.findings, faults._year)
    moves = [step.remedy.change for step in plan.steps if step.remedy.change.changes_topology]
    assert [move.text for move in moves] == ["Put ops at north"]
    assert not plan.residual.errors


@pytest.mark.slow
def test_the_witness_moves_before_its_replica():
    """The plan would buy a host at a third site, and then move the witness there."""
    profile = sengu.profile({"faults": ISOLATIONS}).spec
    faults = analyse_design(WITNESS, trials=1, workers=1, profile=profile)
    findings = faults._analysis.findings
    plan = plan_changes(faults._evaluator, findings, faults._year, with_details=False)

    texts = [step.remedy.change.text for step in plan.steps]
    replica = next(text for text in texts if text.endswith("add a replica of shop on c"))
    assert texts.index("Put c at a third site") < texts.index(replica)

    # The only instance of web is lost with its site, so a second one may pay for its host.
    programs = Design.of(WITNESS, plan.settings).spec.programs()
    store_hosts = {each.host for each in programs if each.system.stores_data or each.watches}
    assert store_hosts == {"a", "b", "c"}
