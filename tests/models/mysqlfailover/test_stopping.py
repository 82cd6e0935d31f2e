"""Stopping mysqlfailover: what SIGTERM does, and how operators avoid it."""

from pathlib import Path

import pytest
import yaml

import sengu
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.experiments.simulation.world.patch_days import build_maintenance
from sengu.experiments.simulation.world.planned_rounds import CAREFUL, CARELESS, Round
from sengu.models.mysqlfailover.tool import MysqlFailover
from sengu.sim.clock import from_seconds
from tests.support.short_trials import parse_design, run_faults

PAIR = """
hosts: [db1, db2, mon, web]
mysql: {db: {master: db1, slaves: [db2], version: "5.7"}}
mysqlfailover: {monitor: {host: mon, version: 1.6.5, daemon: yes}}
applications: {web: {instances: [web], stores: [db]}}
"""
MONITOR = "mysqlfailover.monitor"
OLD = (f"{MONITOR}.version=1.5.3", 'mysql.db.version="5.6"')
SIGTERM = "down monitor@mon at 60s for 3s"
SEEDS = range(12)


def get_tool(trial: Trial) -> MysqlFailover:
    """Return the only monitor."""
    (tool,) = trial.world.managers["db"].programs
    return tool


def describe_state(trial: Trial) -> str:
    """Return what keeps the pair from failing over safely."""
    tool = get_tool(trial)
    if not tool.servers["db2"].sql_running:
        return "replication stopped"
    return "safe" if tool.process.alive and tool.mode == "auto" else "no failover"


@pytest.mark.parametrize(
    ("sets", "harm"),
    [
        ((), "replication stopped"),
        ((f"{MONITOR}.force=yes",), "replication stopped"),
        ((f"{MONITOR}.daemon=nodetach",), "no failover"),
        ((f"{MONITOR}.daemon=no",), "no failover"),
        (OLD, "no failover"),
    ],
)
def test_sigterm_harms_unless_the_tool_is_awake(sets: tuple[str, ...], harm: str) -> None:
    """If this fails, `systemctl restart` looks safe, or does the harm of another mode."""
    trials = [run_faults(PAIR, SIGTERM, until_s=90, sets=sets, replication=n) for n in SEEDS]
    states = [describe_state(trial) for trial in trials]
    assert set(states) <= {harm, "safe"}
    assert states.count(harm) > len(states) / 2


def test_a_restart_does_not_repair_the_stopped_replica() -> None:
    """If this fails, the replica gets past the DELETE, and the next failover loses nothing."""
    faults = SIGTERM, "restart mysql@db2 at 70s after 1s", "down mysql@db1 at 160s"
    trials = [run_faults(PAIR, *faults, until_s=300, replication=n) for n in range(4)]
    assert max(trial.writes_lost for trial in trials) == pytest.approx(100 * 50, rel=0.02)


@pytest.mark.parametrize("target", ["mon", "monitor@mon"])
@pytest.mark.parametrize("daemon", ["yes", "nodetach"])
def test_only_a_careful_round_leaves_the_pair_safe(target: str, daemon: str) -> None:
    """If this fails, the runbook's simulation sends SIGTERM, or starts the tool without --force."""
    design = parse_design(PAIR, (f"{MONITOR}.daemon={daemon}",))
    work = build_maintenance((target,), None)

    def run_round(policy, replication: int) -> str:
        config = TrialConfig(design, (), from_seconds(400), 0, replication)
        trial = run_trial(config, lambda trial: Round(trial.world, work, policy).begin())
        return describe_state(trial)

    assert {run_round(CAREFUL, number) for number in range(4)} == {"safe"}
    assert {run_round(CARELESS, number) for number in range(4)} != {"safe"}


def test_force_applies_to_one_start() -> None:
    """If this fails, one restart by an operator protects the tool from all its later crashes."""
    design = parse_design(PAIR)
    script = parse_script(design, ("restart monitor@mon at 60s after 1s",))

    def restart(trial: Trial) -> None:
        get_tool(trial).restart_with("db1", ("db2",))

    trial = run_trial(TrialConfig(design, script, from_seconds(90)), restart)
    assert get_tool(trial).mode == "fail"


@pytest.mark.parametrize("work", [{"upgrade": "mysqlfailover"}, {"hosts": ["mon"]}, {}])
def test_a_runbook_kills_the_tool_and_forces_one_start(work: dict) -> None:
    """If this fails, a printed command sends SIGTERM to the tool, or leaves it in fail mode."""
    plan = sengu.plan(sengu.Design.of(yaml.safe_load(PAIR)), trials=1, **work)
    steps = [" ".join(step.commands) for step in plan.steps]
    on_monitor = [text for text in steps if " mon " in text]
    assert on_monitor

    for text in on_monitor:
        commands = text[text.index(" mon ") :]
        assert commands.startswith(" mon 'systemctl kill mysqlfailover --signal=SIGKILL;")
        starts = ("systemctl start", "systemctl restart", "systemctl reboot")
        start = max(map(commands.find, starts))
        assert commands.index("add --force") < start < commands.index("remove --force")


@pytest.mark.parametrize("daemon", ["yes", "nodetach"])
def test_a_runbook_deletes_the_pid_file_of_a_detached_daemon(daemon: str) -> None:
    """If this fails, --daemon=start would exit, and leave the master without a monitor."""
    design = sengu.Design.of(yaml.safe_load(PAIR), [f"{MONITOR}.daemon={daemon}"])
    plan = sengu.plan(design, trials=1, upgrade="mysqlfailover")
    text = " ".join(command for step in plan.steps for command in step.commands)

    while_stopped = text[text.index("SIGKILL") : text.index("add --force")]
    assert ("ssh mon rm -f PID_FILE" in while_stopped) == (daemon == "yes")


@pytest.mark.parametrize(("action", "daemon"), [("start", True), ("nodetach", "nodetach")])
def test_a_draft_knows_whether_the_daemon_detaches(
    tmp_path: Path, action: str, daemon: object
) -> None:
    """If this fails, a daemon in the foreground is simulated as if it stopped replication."""
    command = f"mysqlfailover --master=u@db1 --slaves=u@db2 --daemon={action} --log=/tmp/log\n"
    (tmp_path / "start.sh").write_text(command)
    (monitor,) = sengu.Design.of(tmp_path).spec.mysqlfailover.values()
    assert monitor.daemon == daemon
