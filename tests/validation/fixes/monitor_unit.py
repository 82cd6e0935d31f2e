"""Follow the printed steps for mysqlfailover's unit on the real program, through a failover.

The tool never has a terminal. `Unit` stands in for systemd, and obeys ``Type=`` and ``Restart=``.
It needs ``mysqlfailover`` 1.6.5, and ``mysqld`` and ``mysql`` of MySQL 5.7.
"""

import json
import os
import re
import shlex
import signal
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Final

import sengu
from sengu.experiments.api.configs import read_deployment
from sengu.experiments.config_files.assembly.instructions import list_steps
from sengu.experiments.config_files.base.instructions import format_steps
from sengu.models.mysqlfailover.system import MYSQLFAILOVER, propose_force, propose_forced_restart
from tests.validation.advice.running import RefusedError, require_own_network, run, wait_until
from tests.validation.plans.printed import Instruction, parse_plan

NEEDS: Final = ("unshare", "ip", "ping", "mysqlfailover", "mysqld", "mysql")

_COMMAND: Final = "mysqlfailover --master=tool:x@db1:3306 --slaves=tool:x@db2:3306 --interval=5"
_DETACHED: Final = f"""[Service]
Type=forking
PIDFile=WORK/failover.pid
ExecStart={_COMMAND} --daemon=start --pidfile=WORK/failover.pid --log=WORK/failover.log
"""
_CONSOLE: Final = f"[Service]\nExecStart={_COMMAND} --log=WORK/failover.log\n"

_PORTS: Final = {"db1": 33571, "db2": 33572}
_TIMEOUT_S: Final = 90


def query(host: str, statements: str) -> str:
    """Return what a server answers."""
    address = ("-h127.0.0.1", f"-P{_PORTS[host]}")
    return run("mysql", "--no-defaults", "-uroot", *address, "-Be", statements)


def _answers(host: str) -> bool:
    try:
        return bool(query(host, "SELECT 1"))
    except RefusedError:
        return False


@contextmanager
def run_servers(work: Path) -> Iterator[dict[str, subprocess.Popen[bytes]]]:
    """Run db1 and its replica db2."""
    servers = {}
    for number, (host, port) in enumerate(_PORTS.items(), 1):
        command = shlex.split(
            f"mysqld --no-defaults --user=root --datadir={work / host} --innodb-log-file-size=4M"
        )
        run(*command, "--initialize-insecure")
        options = shlex.split(
            f"--bind-address=127.0.0.1 --port={port} --socket=socket --server-id={number} "
            "--log-bin=bin --relay-log=relay --gtid-mode=ON --enforce-gtid-consistency "
            "--log-slave-updates --master-info-repository=TABLE --report-host=127.0.0.1 "
            f"--report-port={port} --skip-ssl --performance-schema=OFF --log-error=error.log"
        )
        servers[host] = subprocess.Popen([*command, *options])

    try:
        wait_until(lambda: all(map(_answers, _PORTS)), "the servers", _TIMEOUT_S)
        query("db1", "GRANT ALL ON *.* TO tool@'%' IDENTIFIED BY 'x' WITH GRANT OPTION")
        query(
            "db2",
            f"CHANGE MASTER TO MASTER_HOST='127.0.0.1', MASTER_PORT={_PORTS['db1']}, "
            "MASTER_USER='tool', MASTER_PASSWORD='x', MASTER_AUTO_POSITION=1; START SLAVE",
        )
        replicate("first")
        yield servers
    finally:
        for server in servers.values():
            server.kill()
            server.wait()


def replicate(name: str) -> None:
    """Write on the master, and wait for the write on the replica."""
    query("db1", f"CREATE DATABASE {name}")
    wait_until(lambda: name in query("db2", "SHOW DATABASES"), "the replication")


class Unit:
    """mysqlfailover's systemd unit, and the process that it runs."""

    def __init__(self, text: str, work: Path) -> None:
        self.text = text.replace("WORK", str(work))
        self.options = dict(re.findall(r"(\w+)=(.*)", self.text))
        self.log = work / "failover.log"
        self.pid_file = work / "failover.pid"
        self.log.touch()

    def start(self) -> None:
        """Start the tool, and wait for a daemon's first report."""
        command = self.options["ExecStart"]
        for host, port in _PORTS.items():
            command = command.replace(f"{host}:3306", f"127.0.0.1:{port}")

        self.log.write_text("")
        self.process = subprocess.Popen(
            shlex.split(command),
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            start_new_session=True,
        )
        if self.options.get("Type") == "forking":
            self.process.wait(_TIMEOUT_S)
        if "--daemon" in command:
            self.wait_for("Health Status")

    def wait_for(self, words: str) -> None:
        """Wait until the tool has logged some words."""
        wait_until(lambda: words in self.log.read_text(), f"'{words}' in the log", _TIMEOUT_S)

    def end(self, number: int) -> None:
        """Send a signal to the tool."""
        if self.pid_file.exists():
            os.kill(int(self.pid_file.read_text()), number)
        self.process.send_signal(number)
        self.process.wait(_TIMEOUT_S)

    def follow(self, instruction: Instruction) -> None:
        """Carry out a printed instruction. Raises RefusedError for lines that it cannot place."""
        if "(systemctl edit mysqlfailover)" in instruction.text:
            self.options |= dict(line.split("=", 1) for line in instruction.lines[1:])
        elif "needs a restart: end it with SIGKILL, delete any pid file" in instruction.text:
            words = shlex.split(" ".join([self.options["ExecStart"], *instruction.lines]))
            last_values = {word.partition("=")[0]: word for word in words}
            self.options["ExecStart"] = shlex.join(last_values.values())

            self.end(signal.SIGKILL)
            self.pid_file.unlink(missing_ok=True)
            self.start()
        elif instruction.lines:
            raise RefusedError(instruction.text)


def print_step(unit: Unit, work: Path, trial: str) -> list[Instruction]:
    """Return what sengu prints for the unit: its step for the daemon, or for a supervisor."""
    file = work / "files" / "mysqlfailover.service"
    file.parent.mkdir()
    file.write_text(unit.text)

    design = sengu.parse_design(sengu.draft(file.parent))
    propose = propose_force if trial == "daemon" else propose_forced_restart
    *_, change = propose(design.spec, MYSQLFAILOVER)
    after = design.apply_change(change.settings).spec

    lines = format_steps(list_steps(design.spec, after, read_deployment([file.parent])))
    return parse_plan("\n     ".join([f"1  {change.text}.", *lines]))


def run_trial(trial: str, text: str, work: Path) -> dict[str, object]:
    """Follow a step, restart the tool as a reboot would, and let the master and its heir crash."""
    unit = Unit(text, work)
    with run_servers(work) as servers:
        unit.start()
        results: dict[str, object] = {}
        if "--daemon" not in text:
            results["exit code of the console"] = unit.process.wait(_TIMEOUT_S)

        for instruction in print_step(unit, work, trial):
            unit.follow(instruction)
        replicate("after_step")

        unit.end(signal.SIGTERM)
        unit.start()
        replicate("after_restart")

        servers["db1"].kill()
        unit.wait_for("Failover complete")
        results["promoted"] = not query("db2", "SHOW SLAVE STATUS")

        servers["db2"].kill()
        results["exit code without a candidate"] = unit.process.wait(_TIMEOUT_S)
        results["Restart="] = unit.options.get("Restart", "no")
    return results


TRIALS: Final = {
    "daemon": _DETACHED,
    "supervisor of a daemon": _DETACHED,
    "supervisor of a console": _CONSOLE,
}

if __name__ == "__main__":
    require_own_network()
    outcomes = {}
    for name, unit_text in TRIALS.items():
        with tempfile.TemporaryDirectory() as directory:
            outcomes[name] = run_trial(name, unit_text, Path(directory))
    print(json.dumps(outcomes, indent=1))
