"""Test the order of a Sentinel's log lines and replies around a slow configuration flush.

The order was not measured. It follows ``sentinel.c`` of Redis 7.0, and the docstrings cite the
functions. Each fsync takes 0.3 s, and a flush needs three fsyncs.
"""

from itertools import pairwise

import pytest

from sengu.experiments.simulation.trials.event_log import EventLog
from sengu.experiments.simulation.trials.trial import Trial
from sengu.models.sentinel.sentinel import Sentinel
from sengu.sim.clock import NS_PER_S
from sengu.sim.watch import Watch
from tests.support.sentinel_worlds import log_of, only, trial

FLUSH_S = 3 * (0.3 + 0.25e-3)
SLOW_DISKS = tuple(f"slow {host} at 59s fsync 300ms" for host in "abc")


@pytest.fixture(scope="module")
def master_changes() -> list[tuple[str, float]]:
    """Each Sentinel with the time at which it began to report another master."""
    return []


@pytest.fixture(scope="module")
def log(master_changes: list[tuple[str, float]]) -> EventLog:
    """A failover of Sentinels with slow disks."""

    def listen(new_trial: Trial) -> None:
        for sentinel in new_trial.world.managers["foo"].group.members:
            _watch_answer(sentinel, new_trial, master_changes)

    return log_of(trial(*SLOW_DISKS, "kill redis@a at 60s", until_s=90, attach=(listen,)))


def _watch_answer(
    sentinel: Sentinel, trial_run: Trial, master_changes: list[tuple[str, float]]
) -> None:
    def on_change(_: str) -> None:
        at_s = (sentinel.kernel.now - trial_run.fault_ns) / NS_PER_S
        master_changes.append((sentinel.name, at_s))

    Watch(
        sentinel.kernel,
        f"test/{sentinel.name}/answer",
        lambda: sentinel.reported_master,
        on_change,
        initial=sentinel.reported_master,
    )


def test_a_voter_logs_the_epoch_and_the_vote_after_a_flush_each(log: EventLog) -> None:
    """If this fails, the log is ahead of the state on disk (``sentinelVoteLeader``)."""
    leader = only(log.first("+elected-leader")).entity
    votes = [event for event in log.find_all("+vote-for-leader") if event.entity != leader]
    assert votes
    for vote in votes:
        epoch = only(log.first("+new-epoch", entity=vote.entity))
        assert vote.at_s == pytest.approx(epoch.at_s + FLUSH_S, abs=1e-3)


def test_the_promotion_is_logged_and_answered_after_the_flush(
    log: EventLog, master_changes: list[tuple[str, float]]
) -> None:
    """If this fails, clients see the new master before the flush.

    Source: ``sentinelRefreshInstanceInfo``.
    """
    promoted = only(log.first("+promoted-slave"))
    reported_s = min(at_s for name, at_s in master_changes if name == promoted.entity)
    assert reported_s == pytest.approx(promoted.at_s, abs=1e-6)
    followed = [
        event for event in log.find_all("+switch-master") if event.entity != promoted.entity
    ]
    assert followed and all(event.at_s > promoted.at_s for event in followed)


def test_others_log_the_switch_before_the_flush_and_answer_after_it(
    log: EventLog, master_changes: list[tuple[str, float]]
) -> None:
    """If this fails, a follower blocks for more than one flush.

    Source: ``sentinelProcessHelloMessage``.
    """
    leader = only(log.first("+promoted-slave")).entity
    for switch in log.find_all("+switch-master"):
        if switch.entity != leader:
            reported_s = min(at_s for name, at_s in master_changes if name == switch.entity)
            assert reported_s == pytest.approx(switch.at_s + FLUSH_S, abs=1e-3)


def test_each_discovered_instance_is_flushed() -> None:
    """If this fails, the disk does not slow a Sentinel's rediscovery after a RESET.

    ``sentinelRefreshInstanceInfo`` and the hellos flush once for each new record.
    """
    finished = trial(*SLOW_DISKS, until_s=62)
    kernel, group = finished.world.kernel, finished.world.managers["foo"].group
    sentinel, reset_ns = group.members[0], kernel.now
    sentinel.reset()
    kernel.run_until(reset_ns + 20 * NS_PER_S)
    after = EventLog(finished.world.trace.records, reset_ns)
    names = ("+slave", "+sentinel")
    discovered_s = sorted(
        event.at_s for name in names for event in after.find_all(name, entity=sentinel.name)
    )
    assert len(discovered_s) == 4
    assert all(late - early > FLUSH_S - 1e-3 for early, late in pairwise(discovered_s))
