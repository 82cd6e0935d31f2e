"""Patroni end to end: which server is primary after a fault, when, and with what data loss."""

import pytest

from sengu.experiments.simulation.trials.trial import Trial
from sengu.experiments.spec.catalogue import load_design
from sengu.models.patroni.patroni import Patroni
from sengu.sim.clock import from_seconds
from tests.support.patroni_trials import PatroniTrial, cluster_of

ISOLATE_PRIMARY = "isolate a at 0s for 60s"
ETCD_GONE = ("kill etcd@b at 0s", "kill etcd@c at 0s")


def test_isolated_primary_is_replaced_when_its_key_expires() -> None:
    """The failover follows Patroni's order: demote, key expires, key acquired."""
    result = PatroniTrial(ISOLATE_PRIMARY)
    stops, key_ends = result.at("shutdown", "postgresql@a"), result.at("lease-expired", "etcd")
    assert 10 < stops < 21 < key_ends < 34
    assert key_ends < result.at("acquired-lock") < key_ends + 3
    assert result.writes_to == [result.new_primary]
    assert result.store.lost_writes == 0


@pytest.mark.parametrize("replication", range(4))
def test_unresponsive_primary_is_polled_before_its_key_is_taken(replication: int) -> None:
    """If this fails, replicas with skipped cycles forget the old leader and promote 2 s early."""
    result = PatroniTrial(ISOLATE_PRIMARY, until_s=45.0, replication=replication)
    waits_s = result.at("acquired-lock") - result.at("lease-expired", "etcd")
    assert 2.0 < waits_s < 2.5


def test_killed_patroni_leaves_two_primaries() -> None:
    """As in reality, PostgreSQL keeps running when its Patroni is killed."""
    result = PatroniTrial("kill patroni@a at 0s", sets=("restart=1h",))
    assert result.writes_to == ["a", result.new_primary]


def test_a_watchdog_stops_a_primary_without_patroni() -> None:
    """If this fails, the watchdog would fire too late, or never."""
    watchdog = "watchdog={device: /dev/watchdog}"
    result = PatroniTrial("kill patroni@a at 0s", sets=("restart=1h", watchdog))
    assert 15 < result.at("watchdog-resets-host") <= 25
    assert result.store.lost_writes == 0


def test_quick_patroni_restart_causes_no_failover() -> None:
    """If this fails, every restart of Patroni would cost a failover."""
    result = PatroniTrial("restart patroni@a at 0s after 100ms")
    assert result.writes_to == ["a"]
    assert not result.log.find_all("demoting-self") and not result.log.find_all("acquired-lock")


@pytest.mark.parametrize("failsafe", ["yes", "no"])
def test_failsafe_mode_outlives_the_loss_of_etcd(failsafe: str) -> None:
    """If this fails, ``failsafe_mode`` would not keep the primary running without etcd."""

    def without_supervisors(trial: Trial) -> None:
        for member in ("etcd@b", "etcd@c"):
            trial.world.processes[member].enabled = False

    sets = (f"failsafe-mode={failsafe}",)
    result = PatroniTrial(*ETCD_GONE, sets=sets, prepare=without_supervisors)
    assert result.writes_to == (["a"] if failsafe == "yes" else [])


def test_pause_prevents_failover() -> None:
    """If this fails, ``patronictl pause`` would not prevent a failover."""
    result = PatroniTrial(ISOLATE_PRIMARY, sets=("pause=yes",))
    assert not result.log.find_all("acquired-lock") and not result.log.find_all("demoting-self")
    assert result.writes_to == ["a"]


@pytest.mark.parametrize("tags", ["nofailover: yes", "failover-priority: 0"])
def test_a_nofailover_member_is_never_promoted(tags: str) -> None:
    """If this fails, a replica tagged as not promotable would be promoted."""
    winners = {
        PatroniTrial(ISOLATE_PRIMARY, sets=(f"tags={{b: {{{tags}}}}}",), replication=n).new_primary
        for n in range(4)
    }
    assert winners == {"c"}


def test_a_higher_priority_wins() -> None:
    """If this fails, ``failover_priority`` would not break a tie."""
    sets = ("tags={c: {failover-priority: 2}}",)
    assert {
        PatroniTrial(ISOLATE_PRIMARY, sets=sets, replication=n).new_primary for n in range(4)
    } == {"c"}


def test_crashed_primary_is_restarted_or_replaced() -> None:
    """``primary_start_timeout`` decides between a restart and a failover."""
    crash = "kill postgresql@a at 0s"
    assert PatroniTrial(crash).writes_to == ["a"]
    replaced = PatroniTrial(crash, sets=("primary-start-timeout=0s",))
    assert replaced.writes_to == [replaced.new_primary] != ["a"]


@pytest.mark.parametrize("tag", ["nofailover: yes", "failover-priority: 0"])
def test_unpromotable_member_is_the_last_choice_of_synchronous_standby(tag: str) -> None:
    """If this fails, all promotable replicas lack the last writes, so no failover is possible."""
    sets = ("synchronous-mode=yes", f"tags={{b: {{{tag}}}}}")
    away, later = "down c at 10s for 1min", "down a at 5min"
    result = PatroniTrial(away, later, sets=sets, until_s=400.0)
    assert result.new_primary == "c" and result.writes_to == ["c"]


def test_strict_synchronous_mode_refuses_to_write_alone() -> None:
    """A primary without standbys acknowledges no writes, since a failover could lose them."""
    standbys = ("kill patroni@b at 0s", "kill patroni@c at 0s")
    standbys += ("isolate b at 0s for 20min", "isolate c at 0s for 20min")
    sets = ("synchronous-mode=yes", "synchronous-mode-strict=yes")
    assert PatroniTrial(*standbys, sets=sets, until_s=5).writes_to == []


def test_a_switchover_loses_nothing() -> None:
    """If this fails, a planned switchover would lose writes or take too long."""

    def switch_over(trial: Trial) -> None:
        old = cluster_of(trial).patronis["a"]
        rank = trial.world.kernel.claim_rank("test")
        trial.world.kernel.call_at(trial.start_ns, rank, lambda: old.requests.switch_over("c"))

    result = PatroniTrial(prepare=switch_over)
    assert result.writes_to == ["c"] and result.store.lost_writes == 0
    assert result.at("promoted", "patroni@c") < 5


def test_an_old_primary_returns_only_if_it_may_be_rewound() -> None:
    """If this fails, ``use_pg_rewind`` would make no difference."""
    parted = ("cut a-b at 0s for 60s", "cut a-c at 0s for 60s")

    def is_in_sync(rewinds: str) -> bool:
        result = PatroniTrial(*parted, sets=(f"postgresql.use-pg-rewind={rewinds}",), until_s=180)
        assert result.store.lost_writes > 0
        (primary,) = result.store.writable_masters
        servers = result.store.servers
        return servers["postgresql@a"] in servers[primary.address].streaming_standbys

    assert is_in_sync("yes")
    assert not is_in_sync("no")


def test_rest_api_reports_the_leader() -> None:
    """If this fails, a proxy would send writes to the wrong server."""
    codes: dict[str, list[int | None]] = {}

    def ask(patroni: Patroni) -> list[int | None]:
        pages = ("/primary", "/replica", "/read-only", "/health", "/sync")
        return [patroni.api.status_code(page) for page in pages]

    result = PatroniTrial(ISOLATE_PRIMARY)
    for host, patroni in result.cluster.patronis.items():
        codes[host] = ask(patroni)
    leader, follower = [200, 503, 200, 200, 503], [503, 200, 200, 200, 503]
    assert codes == {host: leader if host == result.new_primary else follower for host in "abc"}


@pytest.mark.parametrize(
    ("written", "in_force"),
    [
        (("20s", "10s", "10s"), (20, 1, 9)),
        (("30s", "20s", "10s"), (30, 10, 10)),
        (("10s", "1s", "3s"), (20, 1, 3)),
    ],
)
def test_timers_are_corrected_as_patroni_does(
    written: tuple[str, str, str], in_force: tuple[int, int, int]
) -> None:
    """If this fails, a run would use timer values that a real Patroni 4.1 would have corrected."""
    names = ("ttl", "loop-wait", "retry-timeout")
    sets = [f"patroni.pg.{name}={value}" for name, value in zip(names, written, strict=True)]
    with pytest.warns(UserWarning, match="loop-wait"):
        _, design = load_design("patroni-3-hosts", sets)
    assert design.patroni["pg"].timers == tuple(from_seconds(value) for value in in_force)


@pytest.mark.parametrize(("version", "least_s"), [("3.0", 10.0), ("4.1", 20.0)])
def test_a_replica_renews_its_key(version: str, least_s: float) -> None:
    """An unresponsive synchronous standby blocks writes for the expected time.

    The ttl is 30 s, and a 3.0 replica renews its key only in every other 10 s cycle.
    """
    ended_s = [
        PatroniTrial(
            "isolate b at 0s for 60s",
            sets=(f"version={version}",),
            until_s=40.0,
            replication=replication,
        ).at("lease-expired", "etcd")
        for replication in range(8)
    ]
    assert least_s < min(ended_s) < least_s + 10


def test_only_patroni_starts_its_server() -> None:
    """If this fails, a restart of PostgreSQL would cause a split brain that Patroni prevents."""
    for replication in range(8):
        result = PatroniTrial("restart postgresql@a at 0s after 5s", replication=replication)
        assert all(second != "split-brain" for second, _, _ in result.trial.classes)
