"""Fencing and the other hook actions, with mysqlfailover and with Orchestrator."""

from dataclasses import replace

import pytest

from sengu.experiments.assessment.candidates.changes import proposed_changes
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.experiments.spec.errors import SpecError
from sengu.experiments.spec.load import parse_spec
from sengu.experiments.study.serialization import from_json, to_json
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import from_seconds
from tests.support.parameters import one_in
from tests.support.prompt_operator import AT_ONCE
from tests.support.short_trials import downtime_s, parse_design, run_faults
from tests.validation.consistency.engines import compare_engines, make_stressed_run

SERVERS = """
hosts: {a: east, w1: east, b: west, mon: west, w2: west}
mysql: {db: {master: a, slaves: [b], io-thread-lag: 2ms, sql-thread-lag: 2ms, crash-recovery: 1s}}
applications: {app: [w1, w2]}
"""
MONITORED = f"{SERVERS}mysqlfailover:\n  m:\n    host: mon\n    daemon: yes\n"
READ_ONLY_SERVERS = SERVERS.replace("slaves: [b]", "slaves: [b], read-only: yes")
ORCHESTRATED = f"{READ_ONLY_SERVERS}orchestrator: {{db: [mon]}}\n"
WITH_ADDRESS = MONITORED.replace(
    "[w1, w2]}", "{instances: [w1, w2], stores: {db: {resolver: address}}}}\naddress: {vip: [a, b]}"
)
MANAGERS = {
    "mysqlfailover": (MONITORED, "mysqlfailover.m", "exec-before"),
    "orchestrator": (ORCHESTRATED, "orchestrator.db", "pre-failover-processes"),
}
PARTITION = "partition a,w1 at 60s for 30min"
RESTART = "restart mysql@a at 60s after 60s"
both_managers = pytest.mark.parametrize("manager", MANAGERS)


def run_fenced(manager: str, fault: str, action: str, *options: str) -> Trial:
    """Run a fault for 25 min, with one action before the promotion and these fencing options."""
    design, block, hook = MANAGERS[manager]
    sets = f"{block}.{hook}={action}", *(f"{block}.fencing.{option}" for option in options)
    return run_faults(design, fault, until_s=1500, sets=sets)


def split_brain_s(trial: Trial) -> float:
    return trial.class_seconds().get("split-brain", 0.0)


def writers(trial: Trial) -> str:
    """Return the hosts of the servers that accept writes at the end."""
    return "".join(server.process.host.name for server in trial.world.stores["db"].writable_masters)


@both_managers
def test_out_of_band_power_control_works_in_a_partition(manager: str) -> None:
    """If this fails, the standard cure for split brain would not cure it."""
    trial = run_fenced(manager, PARTITION, "power-off-old-master", "power-control=out-of-band")
    assert (writers(trial), split_brain_s(trial)) == ("b", 0)
    assert trial.world.hosts["a"].down


@both_managers
@pytest.mark.parametrize("action", ["power-off-old-master", "set-old-master-read-only"])
def test_unreachable_target_gives_split_brain_or_no_failover(manager: str, action: str) -> None:
    """If this fails, fencing would work without a path, or `on-failure` would be ignored."""
    continued = run_fenced(manager, PARTITION, action, "on-failure=continue")
    assert writers(continued) == "ab"
    assert continued.world.managers["db"].fencing_gap.text.startswith(f"{action} fails")
    aborted = run_fenced(manager, PARTITION, action, "on-failure=abort")
    assert (writers(aborted), split_brain_s(aborted)) == ("a", 0)
    assert "aborted" in aborted.world.managers["db"].obstacle.text


@pytest.mark.parametrize(("manager", "writing"), [("mysqlfailover", "ab"), ("orchestrator", "a")])
def test_each_program_has_its_own_answer_to_a_failed_hook(manager: str, writing: str) -> None:
    """Mysqlfailover ignores exit codes, whereas Orchestrator aborts the recovery."""
    assert writers(run_fenced(manager, PARTITION, "power-off-old-master")) == writing


@pytest.mark.parametrize(
    ("fault", "option"), [("down east at 60s", "p-failure=0"), ("down a at 60s", "p-failure=1")]
)
def test_even_out_of_band_power_control_can_fail(fault: str, option: str) -> None:
    """If this fails, aborting would cost nothing when a site loses power or the agent is broken."""
    options = "power-control=out-of-band", option
    assert writers(run_fenced("orchestrator", fault, "power-off-old-master", *options)) == ""


def test_powering_off_delays_the_promotion() -> None:
    """If this fails, fencing would look free."""
    plain = run_faults(MONITORED, RESTART, until_s=1500)
    fenced = run_fenced("mysqlfailover", RESTART, "power-off-old-master", "power-off-time=12s")
    assert downtime_s(fenced) - downtime_s(plain) == pytest.approx(12, abs=1.1)
    assert (writers(plain), writers(fenced)) == ("ab", "b")


def test_read_only_over_the_network_needs_a_server_that_answers() -> None:
    """A hung master is fenced if it resumes in time; a crashed one restarts writable."""
    action = "set-old-master-read-only"
    assert writers(run_fenced("mysqlfailover", RESTART, action)) == "ab"
    trial = run_fenced("orchestrator", "hang mysql@a at 60s for 100s", action, "timeout=2min")
    assert (writers(trial), trial.writes_lost < 1) == ("b", True)


def test_servers_that_start_read_only_need_the_hook() -> None:
    """If this fails, the old master would return writable, or the new one stay read-only."""
    hook = "mysqlfailover.m.exec-after=make-new-master-writable"
    trial = run_faults(MONITORED, RESTART, until_s=600, sets=("mysql.db.read-only=yes", hook))
    assert (writers(trial), split_brain_s(trial)) == ("b", 0)
    assert downtime_s(trial) < 45


def test_the_hook_moves_the_address() -> None:
    """If this fails, clients of a virtual IP would never reach the new master."""
    sets = ("mysqlfailover.m.exec-after=move-address",)
    assert downtime_s(run_faults(WITH_ADDRESS, "down mysql@a at 60s", until_s=600, sets=sets)) < 45


def run_attended(text: str, fault: str, *sets: str) -> Trial:
    """Run a fault for two hours, with an operator on call."""
    design = parse_design(text, sets)
    script, until_ns = parse_script(design, (fault,)), from_seconds(7200)
    return run_trial(TrialConfig(design, script, until_ns, people=AT_ONCE))


def test_an_operator_restores_an_address_that_a_reboot_removed() -> None:
    """If this fails, one reboot would cause an outage for the rest of the year."""
    sets = ("mysqlfailover.m.exec-after=move-address", "hosts.a.boot=1s")
    assert downtime_s(run_attended(WITH_ADDRESS, "down a at 60s for 1s", *sets)) < 600


@both_managers
def test_an_operator_brings_the_fenced_host_back_as_a_replica(manager: str) -> None:
    """If this fails, a fenced host would stay off, return as a master, or stay read-only."""
    design, block, hook = MANAGERS[manager]
    trial = run_attended(design, RESTART, f"{block}.{hook}=power-off-old-master")
    old, new = trial.world.stores["db"].servers.values()
    assert (old.master, old.read_only) == (new, old.spec.starts_read_only)
    assert split_brain_s(trial) == 0
    assert trial.world.managers["db"].is_protected


def test_a_check_script_replaces_the_retries() -> None:
    """If this fails, `exec-fail-check` would be ignored, or its healthy cycles not be skipped."""
    sets = ("mysqlfailover.m.exec-fail-check=query-master",)
    plain = run_faults(MONITORED, "down mysql@a at 1h", until_s=3700)
    checked = run_faults(MONITORED, "down mysql@a at 1h", until_s=3700, sets=sets)
    assert writers(checked) == "b"
    assert downtime_s(checked) < 15 + 9 + 2
    assert len(checked.world.trace.records) < len(plain.world.trace.records) + 10


@pytest.mark.parametrize(
    ("lines", "message"),
    [
        ("exec-before: fence.sh", "unknown action 'fence.sh'; the actions are power-off"),
        ("exec-after: [move-address]", "move-address has no address to move"),
        ("fencing: {on-failure: abort}", "abort has no effect unless exec-before has"),
        ("fence: yes", "fencing is a hook action"),
    ],
)
def test_a_hook_that_can_never_work_is_an_error_at_its_line(lines: str, message: str) -> None:
    """If this fails, a design would seem to be protected by a hook that does nothing."""
    with pytest.raises(SpecError, match=f"design.yaml:9:.*{message}"):
        parse_spec(f"{MONITORED}    {lines}\n", "design.yaml", DesignSpec)


@pytest.mark.parametrize(
    ("design", "sets", "message"),
    [
        (MONITORED, ("m.host=a", "m.exec-before=power-off-old-master"), "the hook itself runs"),
        (ORCHESTRATED, ("db.pre-failover-processes=fence.sh",), "unknown action 'fence.sh'"),
    ],
    ids=["own host", "unknown"],
)
def test_an_action_in_the_wrong_place_is_refused(
    design: str, sets: tuple[str, ...], message: str
) -> None:
    """If this fails, a hook that ends or breaks every failover would be accepted."""
    block = "mysqlfailover" if design is MONITORED else "orchestrator"
    with pytest.raises(SpecError, match=message):
        parse_design(design, tuple(f"{block}.{setting}" for setting in sets))


def test_an_address_that_nothing_moves_gets_a_warning_and_a_fix() -> None:
    """If this fails, `check` would pass a design whose clients never follow a failover."""
    with pytest.warns(UserWarning, match="nothing moves the address 'vip'"):
        design = parse_spec(WITH_ADDRESS, "design.yaml", DesignSpec)
    settings = [change.settings for change in proposed_changes(design)]
    assert ("mysqlfailover.m.exec-after=move-address",) in settings


PUBLISHED = (
    "consul=[mon]",
    "mysql.db.published={master-name: db-master}",
    "mysqlfailover.m.exec-after=register-master-db.sh",
)


def test_a_published_name_is_registered_from_the_start() -> None:
    """If this fails, clients could not reconnect after a restart of the master."""
    trial = run_faults(MONITORED, "restart mysql@a at 60s after 1s", until_s=300, sets=PUBLISHED)
    assert downtime_s(trial) < 10


@pytest.mark.parametrize(
    ("design", "sets"), [(MONITORED, PUBLISHED), (ORCHESTRATED, ())], ids=[*MANAGERS]
)
def test_the_proposed_fencing_is_valid_and_can_be_stored(
    design: str, sets: tuple[str, ...]
) -> None:
    """If this fails, a fix would be refused by `--set`, or a study with it be unreadable."""
    changes = proposed_changes(parse_design(design, sets))
    hooks = [change for change in changes if "-master" in " ".join(change.settings)]
    assert any("power-off-old-master" in change.settings[0] for change in hooks)
    for change in hooks:
        changed = parse_design(design, (*sets, *change.settings))
        assert from_json(to_json(changed), DesignSpec) == changed


ALL_ACTIONS = {
    "mysqlfailover": (
        "mysql.db.read-only=yes",
        "mysqlfailover.m.exec-fail-check=query-master",
        "mysqlfailover.m.exec-before=[set-old-master-read-only, power-off-old-master]",
        "mysqlfailover.m.exec-after=make-new-master-writable",
        "network.unreachable-hosts=reported",
    ),
    "orchestrator": (
        "orchestrator.db.pre-failover-processes=power-off-old-master",
        "orchestrator.db.post-failover-processes=set-old-master-read-only",
        "mysql.db.rpl-semi-sync-master-enabled=master",
        "mysql.db.rpl-semi-sync-slave-enabled=yes",
        "mysql.db.rpl-semi-sync-master-timeout=infinite",
    ),
}


@both_managers
@pytest.mark.parametrize("replication", one_in(8, range(8)))
def test_the_engines_agree_under_many_faults(manager: str, replication: int) -> None:
    """If this fails, skipping idle cycles would change what a hook does."""
    run = make_stressed_run(
        "deck-mysql", "cloud-2015", replication, factor=6000.0, horizon_s=2400.0
    )
    design = parse_design(MANAGERS[manager][0], ALL_ACTIONS[manager])
    assert compare_engines(replace(run, design=design)).difference is None
