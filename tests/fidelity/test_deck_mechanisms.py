"""Test behaviour that emerges from the talk's design (``deck-redis``), against closed forms.

No model hard-codes this behaviour. It must follow from the 30 s check interval, the 2:1 placement
of the Sentinels, and Consul's catalogue.
"""

from collections import Counter
from statistics import mean

import pytest

from sengu.experiments.simulation.trials.event_log import EventLog
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.sim.clock import NS_PER_S
from sengu.sim.metering import StateMeter
from tests.support.shipped_specs import design_of

NO_SUPERVISOR = "redis.foo.restart=null"


def run_faults(
    *faults: str, until_s: int, replication: int, design: str = "deck-redis", sets: tuple[str, ...]
) -> Trial:
    spec = design_of(design, sets)
    script = parse_script(spec, faults)
    return run_trial(TrialConfig(spec, script, until_s * NS_PER_S, replication=replication))


def get_log(finished: Trial) -> EventLog:
    return EventLog(finished.world.trace.records, finished.fault_ns)


# ------------------------------------------------------------------ (a) publication delay

PUBLICATIONS = 400


@pytest.fixture(scope="module")
def crashes() -> list[tuple[float, float, float]]:
    """Seconds from each crash to the promotion, the new DNS record and the old one's removal."""
    rows = []
    for replication in range(PUBLICATIONS):
        finished = run_faults(
            "kill redis@a01 at 1s", until_s=50, replication=replication, sets=(NO_SUPERVISOR,)
        )
        log = get_log(finished)
        promoted = log.first("role", entity="redis@a02", role="master")
        published = log.first("synced", entity="consul@a02", status="passing")
        removed = log.first("synced", entity="consul@a01", status="critical")
        assert promoted and published and removed
        rows.append((promoted.at_s, published.at_s, removed.at_s))
    return rows


@pytest.mark.slow
def test_the_name_follows_up_to_one_check_interval_after_the_promotion(
    crashes: list[tuple[float, float, float]],
) -> None:
    """If this fails, a 30 s check does not leave the name wrong or empty for U(0, 30 s)."""
    waits = [published - promoted for promoted, published, _ in crashes]
    assert mean(waits) == pytest.approx(15, abs=3 * 30 / (12 * PUBLICATIONS) ** 0.5 + 0.3)
    assert 0 <= min(waits) < 1
    assert 29 < max(waits) < 31
    # A promotion at 6 s gives a mean publication at 21.0 s; here the promotion is slightly earlier.
    promoted_s = mean(row[0] for row in crashes)
    assert mean(row[1] for row in crashes) == pytest.approx(21 + promoted_s - 6, abs=1.6)


@pytest.mark.slow
def test_the_name_is_empty_in_two_of_three_crashes(
    crashes: list[tuple[float, float, float]],
) -> None:
    """If this fails, two unsynchronised checks do not run in random order."""
    empty = mean(removed < published for _, published, removed in crashes)
    promoted_s = mean(row[0] for row in crashes)
    # For 6 s, 1 - (30 - 6)^2 / (2 x 30^2) = 0.68. In the other 0.32, both addresses are listed.
    expected = 1 - (30 - promoted_s) ** 2 / 1800
    three_sigma = 3 * (0.68 * 0.32 / PUBLICATIONS) ** 0.5
    assert empty == pytest.approx(expected, abs=three_sigma)
    assert 1 - empty == pytest.approx(0.32, abs=three_sigma + 0.02)


# ------------------------------------------------------------------ (b) the name flaps


def _measure_dns_answers(replication: int) -> Counter[tuple[str, ...]]:
    """Return the total duration of each DNS answer while both masters can reach Consul."""
    spec = design_of("deck-redis")
    script = parse_script(spec, ("cut a01-a02 at 1s",))
    durations: Counter[tuple[str, ...]] = Counter()

    def attach(new_trial: Trial) -> None:
        consul, designed = new_trial.world.consul, new_trial.config.design.consul
        assert consul is not None and designed is not None
        name = designed.format_dns_name("foo-redis")
        meter = StateMeter(
            new_trial.world.kernel,
            "test/answers",
            lambda: consul.dns.answer(name, "admin01").addresses,
            initial=(),
        )
        settled_ns = new_trial.start_ns + 200 * NS_PER_S

        def add_interval(answer: tuple[str, ...], start_ns: int, end_ns: int) -> None:
            durations[answer] += max(0, end_ns - max(start_ns, settled_ns))

        meter.listen(add_interval)

    run_trial(TrialConfig(spec, script, 3800 * NS_PER_S, replication=replication), attach)
    return durations


def test_two_masters_make_the_name_flap_in_three_equal_phases() -> None:
    """If this fails, the check's guard against two masters empties the name, or has no effect."""
    for replication in range(6):
        durations = _measure_dns_answers(replication)
        total = sum(durations.values())
        for answer in (("a01",), ("a02",), ("a01", "a02")):
            assert durations[answer] / total == pytest.approx(1 / 3, abs=0.05), durations


# ------------------------------------------------------------------ (c) two hosts


@pytest.mark.parametrize(
    ("fault", "masters"),
    [
        ("cut east-west at 1s", ["redis@a01", "redis@a02"]),
        ("cut a01-a02 at 1s", ["redis@a01", "redis@a02"]),
        ("down a02 at 1s", ["redis@a01"]),
        ("down a01 at 1s", ["redis@a02"]),
    ],
)
def test_only_the_side_with_two_sentinels_promotes(fault: str, masters: list[str]) -> None:
    """If this fails, the side with two of three Sentinels does not promote, or the other does.

    These Sentinels notice every silent master; those of the talk miss one failover in ten.
    """
    version_7 = ("sentinel.foo.version=7.0",)
    for replication in range(25):
        finished = run_faults(fault, until_s=60, replication=replication, sets=version_7)
        accepting = [server.address for server in finished.world.service.accepting_masters]
        assert accepting == masters


# ------------------------------------------------------------------ (d) Sentinels never forget

SECOND_LOSSES = 40
FIRST_LOSS, SECOND_LOSS = "down redis@a01 at 1s for 60s", "down a02 at 1000s"


def _simulate_second_loss(replication: int, design: str, reset: str = "") -> tuple[bool, list[str]]:
    """Lose the master, let it return, move a Sentinel, and lose the new master's host.

    Return whether there is a master 2 minutes later, and which Sentinels lost an election.
    """
    move = f"operator.move-sentinels={{after: 30s, reset: {reset}}}"
    finished = run_faults(
        FIRST_LOSS,
        SECOND_LOSS,
        until_s=1120,
        replication=replication,
        design=design,
        sets=(move,) if reset else (),
    )
    failed = get_log(finished).find_all("-failover-abort-not-elected")
    return bool(finished.world.service.accepting_masters), [event.entity for event in failed]


@pytest.mark.slow
def test_without_reset_the_stopped_sentinel_still_counts() -> None:
    """If this fails, moving a Sentinel without SENTINEL RESET is harmless at the next failure.

    Two Sentinels remain. One remembers the stopped Sentinel, so it counts 4 and needs 3 votes. The
    moved one counts 3 and needs 2. The outcome depends on which of them starts the election.
    """
    outcomes = [_simulate_second_loss(n, "deck-redis", "no") for n in range(SECOND_LOSSES)]
    lost = [failed for survived, failed in outcomes if not survived]
    assert len(lost) >= SECOND_LOSSES // 5
    assert all(set(failed) == {"s1@a01"} for failed in lost)
    assert all(not failed for survived, failed in outcomes if survived)


@pytest.mark.slow
def test_with_reset_the_next_loss_is_survived() -> None:
    """If this fails, SENTINEL RESET does not make the others forget the stopped Sentinel."""
    outcomes = [_simulate_second_loss(n, "deck-redis", "yes") for n in range(SECOND_LOSSES)]
    assert all(survived and not failed for survived, failed in outcomes)


def test_without_moving_a_sentinel_the_next_loss_is_not_survived() -> None:
    """If this fails, a single Sentinel on the replica's host promotes despite a quorum of 2."""
    outcomes = [
        _simulate_second_loss(n, "deck-redis-never-moved") for n in range(SECOND_LOSSES // 4)
    ]
    assert all(not survived and not failed for survived, failed in outcomes)
