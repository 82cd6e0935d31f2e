"""mysqlfailover under a supervisor: the policies that restart it, and the steps that add one."""

import json
import shutil
from pathlib import Path

import pytest

import sengu
from sengu.experiments.api.configs import read_deployment
from sengu.experiments.config_files.assembly.instructions import list_steps
from sengu.experiments.config_files.assembly.rules.systemd import nobody_restarts_it
from sengu.experiments.config_files.base.instructions import list_precautions
from sengu.models.mysqlfailover.system import MYSQLFAILOVER, propose_forced_restart
from tests.support.deployments import design_of, write
from tests.validation.fixes import monitor_unit
from tests.validation.fixes.table import run_isolated

COMMAND = "mysqlfailover --master=u@db1 --slaves=u@db2 --log=/var/log/failover.log"
DAEMON = f"{COMMAND} --daemon=nodetach --force"


def write_unit(folder: Path, command: str, lines: str = "") -> Path:
    return write(folder, {"mysqlfailover.service": f"[Service]\nExecStart={command}\n{lines}\n"})


@pytest.mark.parametrize(
    ("lines", "restarts"),
    [
        ("Restart=always", True),
        ("Restart=on-failure", False),
        ("Restart=on-abnormal", False),
        ("Restart=on-success", False),
        ("Restart=on-failure\nRestartForceExitStatus=0", True),
        ("Restart=always\nRestartPreventExitStatus=SUCCESS", False),
        ("", False),
    ],
)
def test_only_always_restarts_the_daemon(lines: str, restarts: bool, tmp_path: Path) -> None:
    """If this fails, a monitor that has exited for good would be simulated as running."""
    folder = write_unit(tmp_path, DAEMON, lines)
    advised = [breach.instead for breach in nobody_restarts_it.look(read_deployment([folder]))]

    assert (design_of(folder).mysqlfailover["monitor"].restart is not None) == restarts
    assert advised == ([] if restarts else ["Restart=always"])


@pytest.mark.parametrize(("policy", "restarts"), [("always", True), ("on-failure", False)])
def test_only_always_restarts_its_container(policy: str, restarts: bool, tmp_path: Path) -> None:
    """If this fails, an engine would seem to restart a container that has exited with 0."""
    folder = write_unit(tmp_path, f"docker run --restart {policy} mysql-utilities {DAEMON}")
    assert (design_of(folder).mysqlfailover["monitor"].restart is not None) == restarts


@pytest.mark.parametrize(
    ("options", "precautions"),
    [
        ("", ["its command needs --log too"]),
        ("--master-fail-retry=10", ["its command needs --log too"]),
        ("--daemon=start", ["remove any Type=forking from its unit, and end it with SIGKILL"]),
        ("--daemon=nodetach", []),
    ],
)
def test_a_supervisor_gets_a_daemon_in_the_foreground(options, precautions, tmp_path) -> None:
    """If this fails, the supervised tool would die without a terminal, or at a stale pid file."""
    before = sengu.parse_design(sengu.draft(write_unit(tmp_path, f"{COMMAND} {options}")))
    (change,) = propose_forced_restart(before.spec, MYSQLFAILOVER)
    after = before.apply_change(change.settings).spec

    monitor = after.mysqlfailover["monitor"]
    assert (monitor.daemon, monitor.force) == ("nodetach", True)
    assert list_precautions(list_steps(before.spec, after)) == precautions


@pytest.mark.slow
def test_the_real_tool_fails_over_after_the_printed_steps() -> None:
    """If this fails, whoever follows a step is left without a failover."""
    if missing := [name for name in monitor_unit.NEEDS if not shutil.which(name)]:
        pytest.skip(f"needs {', '.join(missing)}")

    failed_over = {"promoted": True, "exit code without a candidate": 0}
    supervised = failed_over | {"Restart=": "always"}
    assert json.loads(run_isolated(monitor_unit.__name__)) == {
        "daemon": failed_over | {"Restart=": "no"},
        "supervisor of a daemon": supervised,
        "supervisor of a console": supervised | {"exit code of the console": 1},
    }
