"""Test Consul's elections and gossip against measurements of hashicorp/raft and serf.

``data/own/README.md`` describes the data.
"""

from itertools import combinations
from statistics import mean, median

import pytest

from sengu.sim.clock import to_seconds
from tests.support.consul_worlds import ConsulWorld
from tests.validation.real_programs.redis_measurements import OWN, read_measured


def read_rows(name: str, **filters: str) -> list[dict[str, str]]:
    measured = read_measured(OWN, name)
    return [row for row in measured if all(row[key] == value for key, value in filters.items())]


def make_world(servers: int, multiplier: int, seed: int = 1) -> ConsulWorld:
    world = ConsulWorld(
        "abcde"[:servers], servers, multiplier=multiplier, seed=seed, supervisor_s=90.0
    )
    world.run(100.0)
    return world


@pytest.mark.parametrize(("servers", "multiplier"), [(3, 1), (5, 1), (3, 5)])
def test_a_killed_leader_is_replaced_as_soon_as_measured(servers: int, multiplier: int) -> None:
    """If this fails, elections take more or less time than with real raft."""
    real = [
        float(row["elected_s"])
        for row in read_rows("raft_kills", servers=str(servers), multiplier=str(multiplier))
    ]
    world, waits = make_world(servers, multiplier), []
    for _ in range(150):
        leader = world.cluster.leader
        assert leader is not None
        killed_ns = world.kernel.now
        leader.process.kill()
        # It stays down until another server leads.
        world.run(200.0)
        elected = next(
            event for event in world.events("leader-elected") if event.time_ns > killed_ns
        )
        waits.append(to_seconds(elected.time_ns - killed_ns))
    assert len(real) > 40
    assert mean(waits) == pytest.approx(mean(real), rel=0.08)


@pytest.mark.parametrize("multiplier", [1, 5])
def test_an_isolated_leader_steps_down_after_its_lease(multiplier: int) -> None:
    """If this fails, an isolated leader serves old data for longer or shorter than measured.

    That server also returns with a newer term and forces an election, as in all 186 measured
    trials.
    """
    real = read_rows("raft_cuts", multiplier=str(multiplier), cut="leader")
    step_down_s = [float(row["stepped_down_s"]) for row in real]
    world, waits = make_world(3, multiplier), []
    for _ in range(20):
        leader = world.cluster.leader
        assert leader is not None
        cut_ns = world.kernel.now
        world.isolate(leader.host)
        world.run(45.0)
        lost = [event for event in world.events("leader-lost") if event.time_ns > cut_ns]
        waits.append(to_seconds(lost[0].time_ns - cut_ns))
        world.isolate(leader.host, -1)
        world.run(100.0)
        later_losses = [
            event for event in world.events("leader-lost") if event.time_ns > lost[-1].time_ns
        ]
        assert [dict(event.fields)["reason"] for event in later_losses] == ["newer-term"]
    assert {row["disturbed"] for row in real} == {"1"}
    assert median(waits) == pytest.approx(median(step_down_s), abs=0.05)
    assert min(step_down_s) - 0.05 < min(waits) and max(waits) < max(step_down_s) + 0.05


@pytest.mark.parametrize("cut", ["leader", "follower"])
@pytest.mark.parametrize(("version", "pre_vote"), [("1.20.1", "0"), ("1.20.2", "1")])
def test_a_pre_vote_protects_the_leader(version: str, pre_vote: str, cut: str) -> None:
    """If this fails, a returning server deposes the leader in other releases than measured."""
    for seed, row in enumerate(read_rows("raft_pre_vote", pre_vote=pre_vote, cut=cut)):
        world = ConsulWorld("abc", 3, version=version, multiplier=1, seed=seed)
        world.run(100.0)
        first_leader = world.cluster.leader.host
        host = first_leader if cut == "leader" else min({*"abc"} - {first_leader})
        world.isolate(host)
        world.run(float(row["cut_s"]))

        losses = len(world.events("leader-lost"))
        world.isolate(host, -1)
        world.run(60.0)  # autopilot may have removed the server, which then rejoins by gossip
        assert (len(world.events("leader-lost")) > losses) == (row["disturbed"] == "1")
        assert world.cluster.leader is not None


@pytest.mark.parametrize(("down_s", "lost"), [(5.0, False), (30.0, True)])
def test_a_restarted_server_deposes_the_leader(down_s: float, lost: bool) -> None:
    """If this fails, a 2015 server's downtime has no effect on whether it deposes the leader.

    Later releases bound the backoff, and never deposed the leader in the measurements.
    """
    real = [
        int(row["disturbed"])
        for row in read_rows("raft_restarts", multiplier="1")
        if row["run"] != "capped" and abs(float(row["down_s"]) - down_s) < 3
    ]
    assert mean(real) > 0.9 if lost else mean(real) == 0.0
    assert not any(int(row["disturbed"]) for row in read_rows("raft_restarts", run="capped"))
    for era, expected in (("2015", lost), ("new", False)):
        world = ConsulWorld("abc", 3, era=era, multiplier=1, supervisor_s=down_s)  # type: ignore[arg-type]
        world.run(100.0)
        follower = next(
            server for server in world.cluster.servers.values() if server.role != "leader"
        )
        follower.process.kill()
        world.run(down_s + 20.0)
        assert bool(world.events("leader-lost")) == expected


@pytest.mark.parametrize(
    ("multiplier", "loss_pct", "hours"), [(1, 10, 1.0), (1, 20, 3.0), (1, 30, 0.5), (5, 30, 3.0)]
)
def test_packet_loss_deposes_the_leader_as_often_as_measured(
    multiplier: int, loss_pct: int, hours: float
) -> None:
    """If this fails, a lossy link between servers deposes the leader too rarely or too often.

    The tolerance is a factor of two, plus three standard errors.
    """
    measured = read_rows(
        "raft_loss", lossy="all", multiplier=str(multiplier), loss_pct=str(loss_pct)
    )
    real_h = sum(float(row["hours"]) for row in measured)
    real = sum(int(row["leader_losses"]) for row in measured)
    world = make_world(3, multiplier)
    for first, second in combinations("abc", 2):
        world.network.route(first, second).loss.add(loss_pct / 100)
    world.run(hours * 3600)
    lost = len(world.events("leader-lost"))
    if not real:
        assert lost <= 3
        return
    slack = 1 + 3 * (1 / real + 1 / max(lost, 1)) ** 0.5
    assert 1 / (2 * slack) < (lost / hours) / (real / real_h) < 2 * slack


def test_a_paused_member_is_declared_failed_as_in_serf() -> None:
    """If this fails, a member is declared failed after a short pause, or not after a long one."""
    measured = read_rows("serf_stops")
    for stopped_s, p_failed in ((4.0, 0.0), (8.0, 1.0)):
        real = [
            int(row["declared_failed"]) for row in measured if float(row["stopped_s"]) == stopped_s
        ]
        assert mean(real) == p_failed
        world = ConsulWorld("abcdefg", 3, era="new")
        for _ in range(30):
            world.run(100.0)
            world.processes["g"].hang()
            world.run(stopped_s)
            world.processes["g"].end_hang()
        share = len(world.events("EventMemberFailed")) / 30
        assert abs(share - p_failed) <= 0.1
