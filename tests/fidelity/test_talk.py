"""Test that the simulator reproduces the failures in kenjiskywalker's talk (YAPC::Asia 2015).

No model hard-codes these failures. Each test injects the faults of one scenario in ``talk/``, and
asserts what the talk reports or what follows from its design. The commands are those listed in
``docs/reference/talk-failures.md``.
"""

import re
import shlex
from dataclasses import replace
from statistics import mean, median

import pytest

from sengu.experiments.simulation.trials.event_log import EventLog
from sengu.experiments.simulation.trials.trial import Trial, run_trial
from tests.fidelity.talk import mysql, names, network, redis
from tests.fidelity.talk.failure import Command, Failure, run_trials
from tests.support.paths import ROOT

COMMAND_PATTERN = re.compile(r"^```sh\n(sengu inject .*?)\n```$", re.MULTILINE | re.DOTALL)


def run_once(command: Command, replication: int = 0) -> tuple[Trial, EventLog]:
    """Run one replication of a command."""
    finished = run_trial(command.make_config(replication))
    return finished, EventLog(finished.world.trace.records, finished.fault_ns)


def get_name_states(finished: Trial, store: str) -> set[str]:
    """Return the final states of the names of a store's master."""
    return {name.state for name in finished.world.service.published if name.store.name == store}


def test_two_hosts_have_no_symmetric_majority() -> None:
    """If this fails, one of two Sentinels promotes alone, or a 1:2 placement does not help."""
    assert redis.count_survivals(redis.ONE_EACH, 20) == 0
    assert redis.count_survivals(redis.ONE_AND_TWO, 20) == 20
    assert redis.count_survivals(redis.NEVER_MOVED, 10) == 0


def test_the_check_script_does_not_prevent_publishing_two_masters() -> None:
    """If this fails, condition 1 of the check prevents two masters from being published."""
    shares = redis.measure_dns_answers(redis.HOUR_OF_SPLIT_BRAIN, 1).shares()
    assert shares["a01", "a02"] == pytest.approx(1 / 3, abs=0.02)
    assert shares.get((), 0.0) == 0.0
    yielding = redis.measure_dns_answers(redis.make_split_brain("yield"), 1).shares()
    assert yielding == {("a01",): pytest.approx(1.0)}


def test_only_names_in_the_hosts_file_resolve_while_consul_is_down() -> None:
    """If this fails, hosts files do not help, or they also contain the tagged name."""
    by_hosts = names.measure_connect_delays(names.BY_HOSTS, 5, "a1@a01", "mysql@db01")
    assert by_hosts == pytest.approx([1.0] * 5, abs=0.05)
    for command, application, server in (
        (names.BY_CONSUL, "web1@web01", "mysql@db01"),
        (names.BY_HOSTS, "a1@a01", "redis@a01"),
    ):
        # Consul returns 145 s after the restart, and holds an election.
        assert 145 < mean(names.measure_connect_delays(command, 5, application, server)) < 150


def test_all_load_goes_to_the_first_hosts_entry_and_then_to_the_next() -> None:
    """If this fails, the load is spread over all lines of a name."""
    healthy = run_trial(Command("deck-names", (), "60s").make_config())
    after_fault, _ = run_once(names.FIRST_LINE)
    assert names.compute_load_shares(healthy.world, "foo-app") == [1.0, 0.0, 0.0]
    assert names.compute_load_shares(after_fault.world, "foo-app") == [0.0, 1.0, 0.0]


@pytest.mark.slow
def test_a_lossy_detour_causes_false_failovers() -> None:
    """If this fails, a lossy VPN does not harm a system whose components are healthy."""
    false: dict[int, list[int]] = {10: [], 30: []}
    for p, counts in false.items():
        for finished, _ in run_trials(network.make_detour(p), 8):
            assert finished.recorder.failovers.true_count == 0
            counts.append(finished.recorder.failovers.false_count)
    assert sum(false[10]) == 0
    assert mean(false[30]) >= 0.3


@pytest.mark.slow
def test_a_busy_disk_on_the_consul_leader_leaves_the_name_wrong() -> None:
    """If this fails, it does not matter which host runs the monitor and the Consul leader."""
    for busy in (True, False):
        lost, wrong_names, detected = mysql.count_name_failures(
            mysql.BUSY if busy else mysql.QUIET, 20
        )
        assert lost == wrong_names
        assert (2 <= wrong_names <= 14) if busy else wrong_names == 0
        assert len(detected) >= 18
    # A slow disk alone neither starts a failover nor deposes the leader.
    assert mysql.count_name_failures(mysql.BUSY_ONLY, 5) == (0, 0, [])


@pytest.mark.slow
def test_a_ten_second_outage_sometimes_triggers_a_failover() -> None:
    """If this fails, a mysqld that restarts at once is never declared dead; 15 % is expected."""
    n = 120
    verdicts = mysql.measure_detection_times(mysql.SHORT_OUTAGE, n)
    three_sigma = 3 * (0.16 * 0.84 / n) ** 0.5
    assert len(verdicts) / n == pytest.approx(0.16, abs=three_sigma)
    assert min(verdicts) > 8.9
    shorter = replace(mysql.SHORT_OUTAGE, faults=("down mysql@db01 at 60s for 5s",))
    assert mysql.measure_detection_times(shorter, 30) == []


@pytest.mark.slow
def test_the_same_failures_end_differently_over_the_vpn() -> None:
    """If this fails, the same faults do no more harm on a lossy VPN than on a clean network."""
    clean = [finished for finished, _ in run_trials(network.CLEAN, 4)]
    assert [finished.recorder.failovers.true_count for finished in clean] == [2] * 4
    assert sum(finished.recorder.failovers.false_count for finished in clean) == 0
    lossy_trials = [finished for finished, _ in run_trials(network.LOSSY_VPN, 8)]
    assert sum(finished.recorder.failovers.false_count for finished in lossy_trials) >= 2
    down = [
        mean(finished.class_seconds()["down"] for finished in group)
        for group in (clean, lossy_trials)
    ]
    assert down[1] > 2 * down[0]


@pytest.mark.slow
def test_the_name_is_updated_at_the_next_check_of_the_new_master() -> None:
    """If this fails, the name is not empty as often as two independent checks imply."""
    n = 150
    rows = redis.measure_publication_times(n)
    lags = [published - promoted for promoted, published, _ in rows]
    assert mean(lags) == pytest.approx(15, abs=3 * 30 / (12 * n) ** 0.5)
    assert max(lags) < 30.5
    empty = mean(removed < published for _, published, removed in rows)
    promoted_s = mean(row[0] for row in rows)
    assert empty == pytest.approx(1 - (30 - promoted_s) ** 2 / 1800, abs=0.12)


def test_the_name_flaps_in_a_cycle_of_three_intervals() -> None:
    """If this fails, two masters do not alternate in a 90 s cycle of equal thirds."""
    answers = redis.measure_dns_answers(redis.HOUR_OF_SPLIT_BRAIN, 1)
    assert sum(answers.seconds.values()) / answers.starts["a01",] == pytest.approx(90, abs=1.5)
    for hosts in (("a01",), ("a02",), ("a01", "a02")):
        assert answers.shares()[hosts] == pytest.approx(0.33, abs=0.025)


def test_a_split_brain_outlasts_the_partition_that_caused_it() -> None:
    """If this fails, the side with two Sentinels waits, or the old master steps down by itself."""
    for finished, log in run_trials(redis.CUT, 8):
        assert log.first("+promoted-slave") is not None
        demoted = log.first("+convert-to-slave")
        assert demoted is not None and demoted.at_s > 45
        assert 45 < finished.class_seconds()["split-brain"] < 60
        assert finished.recorder.writes_lost > 1000


def test_a_stale_sentinel_entry_can_block_the_next_election() -> None:
    """If this fails, SENTINEL RESET is unnecessary after a move. The talk gives no frequency."""
    n = 30
    assert n // 5 <= n - redis.count_survivals(redis.WITHOUT_RESET, n) < n
    assert redis.count_survivals(redis.WITH_RESET, 10) == 10


@pytest.mark.slow
def test_detection_takes_minutes_for_dropped_packets_and_seconds_for_refused_ones() -> None:
    """If this fails, the monitor reacts alike to dropped and to refused packets."""
    killed = mysql.measure_detection_times(mysql.KILLED, 60)
    assert mean(killed) == pytest.approx(28.4, abs=3.5)
    assert min(killed) > 9 and max(killed) < 40
    silent = mysql.measure_detection_times(mysql.SILENT, 8)
    assert len(silent) == 8 and min(silent) > 10 * 60
    refused = {
        s: len(mysql.measure_detection_times(mysql.make_outage(s, "path"), 60)) / 60
        for s in (10, 30)
    }
    # A reset ends the connection that is open for 3 s of each 18 s cycle. The real tool then failed
    # over after 10 s (cut-reset in data/mysqlfailover-failovers).
    assert refused[10] == pytest.approx(1 / 6, abs=0.1)
    assert refused[30] == pytest.approx(0.67 + 1 / 6, abs=0.1)


def test_a_false_failover_moves_the_name_but_not_the_writes() -> None:
    """If this fails, the old master is fenced, or the name is missing for long."""
    seen = 0
    for finished, log in run_trials(mysql.FALSE_FAILOVER, 6):
        before, deregistered = log.first("exec-before"), log.first("deregister-node")
        back, after = log.first("register-node"), log.first("failover-complete")
        if before is None:
            continue
        assert deregistered and back and after
        seen += 1
        assert before.at_s < deregistered.at_s < back.at_s < after.at_s
        assert back.at_s - deregistered.at_s < 1
        targets = {
            pool.write_target for instance in finished.world.instances for pool in instance.pools
        }
        assert [server.address for server in targets if server is not None] == ["mysql@db01"]
    assert seen >= 3


def test_mysqlfailover_exits_at_the_second_failure() -> None:
    """If this fails, mysqlfailover finds a candidate although none was set up."""
    for finished, log in run_trials(mysql.TWO_FAILURES, 6):
        assert log.first("failover-complete") is not None
        end = log.first("exit")
        assert end is not None and end.words["reason"] == "no-candidate-found"
        assert 309 < end.at_s < 340
        assert not finished.world.managers["foo-db"].programs[0].process.running


def test_hooks_without_a_leader_leave_the_name_wrong() -> None:
    """If this fails, a name that the hooks could not change repairs itself."""
    for finished, log in run_trials(mysql.NO_LEADER, 6):
        assert log.first("failover-complete") is not None
        assert log.first("leader-elected") is not None
        assert get_name_states(finished, "foo-db") == {"wrong"}
    finished, _ = run_once(mysql.WITH_LEADER)
    assert get_name_states(finished, "foo-db") == {"right"}


def test_each_failover_restarts_dnsmasq_on_every_host() -> None:
    """If this fails, several catalogue changes cause a single restart, or none on some hosts."""
    for command, host, expected_restarts in (
        (names.FAILOVER, "", 3),
        (names.HANGING_HOST, "b02", 2),
    ):
        finished, _ = run_once(command)
        name_components = finished.world.names
        assert name_components is not None
        restarts = {
            name: dns.restarts for name, dns in name_components.dnsmasqs.items() if name != host
        }
        assert set(restarts.values()) == {expected_restarts}


def test_backends_are_overloaded_in_turn_and_never_recover() -> None:
    """If this fails, an overloaded backend keeps its load, or the load is spread."""
    overloaded, periods_s = names.measure_overload(names.OVERLOAD, 3)
    assert overloaded > 0.97
    assert 5 < mean(periods_s) < 30
    assert names.measure_overload(names.OVERLOAD_SPREAD, 1)[0] == 0


def test_packet_loss_a_pause_and_a_slow_disk_affect_consul_differently() -> None:
    """If this fails, packet loss, a pause and a slow disk have the same effect on Consul."""
    lossy = [log for _, log in run_trials(names.make_lossy_link(30), 3)]
    assert min(len(log.find_all("leader-lost")) for log in lossy) >= 15
    # A result of the simulation: packet loss alone never gets a member declared failed.
    assert not any(log.find_all("EventMemberFailed") for log in lossy)
    hung = Command("deck-redis", ("hang admin01 at 60s for 20s",), "3min", seed=1)
    for _, log in run_trials(hung, 4):
        failed = log.first("EventMemberFailed", node="admin01")
        back = log.first("EventMemberJoin", node="admin01")
        assert failed and back and failed.at_s < 20 <= back.at_s
    slow_disk = Command(
        "deck-redis",
        ("starve admin01 at 60s for 5min by 10 fsync 1500ms", "kill redis@a01 at 90s"),
        "7min",
        (redis.NO_SUPERVISOR,),
    )
    slow = [
        bool(log.first("leader-lost", reason="slow-fsync")) for _, log in run_trials(slow_disk, 20)
    ]
    assert 1 <= sum(slow) <= 15


def test_every_layer_reacts_to_a_partition_independently() -> None:
    """If this fails, a layer does not notice the partition, or all layers react at once."""
    logs = [log for _, log in run_trials(network.CUT, 10)]

    def first_s(event: str) -> float:
        return median(network.find_first_times(logs, event))

    assert first_s("disconnected") < first_s("+odown") < 6
    assert first_s("+promoted-slave") < 8 and first_s("rendered") < 10
    assert first_s("master-may-be-down") > 9 and first_s("failover-complete") > 20
    assert first_s("+convert-to-slave") > 45 and first_s("EventMemberJoin") > 45


FAILURES = (*redis.FAILURES, *names.FAILURES, *mysql.FAILURES, *network.FAILURES)
DOCUMENTED_COMMANDS = COMMAND_PATTERN.findall(
    (ROOT / "docs/reference/talk-failures.md").read_text(encoding="utf-8")
)


@pytest.mark.parametrize(
    ("failure", "listed"),
    [*zip(FAILURES, DOCUMENTED_COMMANDS, strict=True)],
    ids=[failure.name for failure in FAILURES],
)
def test_each_documented_command_reproduces_its_failure(failure: Failure, listed: str) -> None:
    """If this fails, a command in the docs does not reproduce its failure."""
    words = shlex.split(listed.replace("\\\n", " "))
    seed = int(words[-1]) if words[-2] == "--seed" else 0
    assert words == replace(failure.command, seed=seed).argv()
    assert failure.is_reproduced(seed), (
        f"try --seed {next(filter(failure.is_reproduced, range(100)), None)}"
    )
