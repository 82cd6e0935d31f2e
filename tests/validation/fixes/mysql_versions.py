"""Start real servers of MySQL and MariaDB with every line that is printed for their version.

Run ``python -m tests.validation.fixes.mysql_versions PATH_OF_MYSQLD ...``, which updates
``mysql_versions.csv``. Each server runs in a network namespace of its own.
"""

import csv
import json
import re
import shutil
import sys
import tempfile
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Final, NamedTuple

from sengu import Design
from sengu.experiments.config_files.assembly.instructions import list_steps
from sengu.experiments.config_files.base.instructions import Step
from tests.validation.advice.mysql_trials import MONITOR
from tests.validation.advice.running import RefusedError, require_own_network, run, run_server
from tests.validation.advice.trial import A, B, C
from tests.validation.fixes.deployments import GTIDS, ORCHESTRATOR, Files, mysql_pair
from tests.validation.fixes.editing import apply_steps
from tests.validation.fixes.kinds import Fix, list_fixes
from tests.validation.fixes.table import run_isolated

TABLE: Final = Path(__file__).with_suffix(".csv")

_GROUP: Final = f"""[mysqld]
server_id = 1
log_bin = binlog
plugin_load_add = group_replication.so
group_replication_group_seeds = {A}:33061,{B}:33061,{C}:33061
group_replication_start_on_boot = OFF
{GTIDS}"""
_GALERA: Final = f"""[mysqld]
binlog_format = ROW
wsrep_on = ON
wsrep_provider = /usr/lib/galera/libgalera_smm.so
wsrep_node_address = {A}
wsrep_cluster_address = gcomm://{A},{B},{C}
"""

_FOR_MYSQL: Final = "this is for MySQL"
_NEEDS: Final = re.compile(r"needs MySQL ([\d.]+) or later")
_CONDITION: Final = re.compile(r"(since|before) MySQL ([\d.]+), ")
_OTHER_PLUGINS: Final = re.compile(r"if the plugins in use say (\w+)")
_STATEMENT: Final = re.compile(r"CHANGE (?:MASTER|REPLICATION SOURCE) TO .+|MASTER_USE_GTID = \w+")
_SWITCHED_ON: Final = re.compile(r"afterwards, (.+) are on for every server")


class Release(NamedTuple):
    """A real server: ``mysql`` or ``mariadb``, and its version."""

    program: str
    version: str

    def predates(self, release: str) -> bool:
        """Return whether it lacks what a release of MySQL added."""
        own, other = ([*map(int, each.split("."))] for each in (self.version, release))
        return self.program == "mariadb" or own < other


class Trial(NamedTuple):
    """One start of a server: its file, the lines added to it, and the statements that it runs."""

    file: str
    lines: tuple[str, ...]
    statements: tuple[str, ...]


def _list_deployments(release: Release) -> dict[str, dict[str, str]]:
    """Return files that this release accepts, for each kind of deployment."""
    is_mariadb = release.program == "mariadb"
    gtids = "" if is_mariadb else GTIDS
    deployments = {
        "pair": mysql_pair(),
        "orchestrator": {**mysql_pair(gtids), "orchestrator.conf.json": ORCHESTRATOR},
    }

    plugins = [("master", "slave")] if release.predates("9.0") else []
    if not release.predates("8.0.26"):
        plugins.append(("source", "replica"))
    for sides in plugins:  # Each server has only the plugin of its role.
        files = mysql_pair()
        for name, side in zip(files, sides, strict=True):
            if not is_mariadb:
                files[name] += f"plugin_load_add = semisync_{side}.so\n"
            files[name] += f"rpl_semi_sync_{side}_enabled = ON\n"
        deployments[f"semi-sync {sides[0]}"] = files

    if is_mariadb:
        return deployments | {"galera": {"my.cnf": _GALERA}}
    tables = ""
    if release.predates("8.0"):
        tables = "master_info_repository = TABLE\nrelay_log_info_repository = TABLE\n"
        deployments["mysqlfailover"] = {**mysql_pair(GTIDS + tables), "monitor.sh": MONITOR}
    return deployments | {"group": {"my.cnf": _GROUP + tables}}


def _list_texts(fix: Fix) -> Iterator[tuple[Step, ...]]:
    """Yield the text of a fix for the files, for their saved draft, and from `sengu tune`."""
    yield fix.steps
    yield list_steps(fix.before.spec, fix.after.spec)
    if fix.change.overrides[0].key == "slave-net-timeout":
        tuned = Design.of(fix.before, fix.change.settings[:1])
        yield list_steps(fix.before.spec, tuned.spec, with_commands=True)


def _excludes(step: Step, release: Release, files: Iterable[str]) -> bool:
    """Return whether a step says that its whole text is not for this server."""
    if needed := _NEEDS.search(step.text):
        return release.predates(needed[1])
    if plugin := _OTHER_PLUGINS.match(step.text):
        return any(f"semisync_{plugin[1]}" in text for text in files)
    return step.text.startswith(_FOR_MYSQL) and release.program == "mariadb"


def _applies(step: Step, release: Release) -> bool:
    """Return whether a step is for all releases, or for those that include this one."""
    condition = _CONDITION.search(step.text)
    return condition is None or release.predates(condition[2]) == (condition[1] == "before")


def _list_statements(steps: Iterable[Step]) -> Iterator[str]:
    for step in steps:
        yield from (line[10:-1] for line in step.lines if line.startswith('mysql -e "'))
        for statement in _STATEMENT.findall(step.text):
            yield statement if statement.startswith("CHANGE") else f"CHANGE MASTER TO {statement}"


def _list_switches(steps: Iterable[Step]) -> Iterator[str]:
    """Yield a line for each option that a step names without one. All files have ``log_bin``."""
    for step in steps:
        if switched := _SWITCHED_ON.match(step.text):
            names = re.split(", | and ", switched[1])
            yield from (f"{name} = ON" for name in names if name != "log_bin")


def _list_additions(
    files: Files, fix: Fix, steps: tuple[Step, ...]
) -> Iterator[tuple[str, list[str]]]:
    """Yield each server's file, and the lines that it gets. Equal servers get an equal file."""
    if fix.files is None:  # It follows another fix, whose lines the files lack.
        return

    for name, edited in apply_steps(files.texts, steps).items():
        if not name.endswith("my.cnf"):
            continue

        text = files.texts[name]
        earlier = fix.files.texts[name].removeprefix(text).splitlines()
        added = [line for line in earlier if line.startswith("plugin_load")]
        added += [*edited.removeprefix(text).splitlines(), *_list_switches(steps)]
        yield re.sub(r"(server_id = |report_host = db)2", r"\g<1>1", text), added


def list_trials(release: Release) -> list[Trial]:
    """Return the starts that cover every printed line, with and without ``--version``.

    Fixes share a start only if they load the same plugins, so that a missing one shows.
    """
    deployments = {
        f"{name} {bool(versions)}": Files(texts, versions, release.predates("8.0.26"))
        for name, texts in _list_deployments(release).items()
        for versions in ({release.program: release.version}, {})
    }

    lines: dict[tuple[str, tuple[str, ...]], dict[str, None]] = {}
    statements: dict[str, None] = {}
    for name, files in deployments.items():
        for fix in list_fixes([name], deployments):
            for printed in _list_texts(fix):
                steps = tuple(step for step in printed if _applies(step, release))
                if any(_excludes(step, release, files.texts.values()) for step in steps):
                    continue

                statements |= dict.fromkeys(_list_statements(steps))
                for text, added in _list_additions(files, fix, steps):
                    plugins = tuple(line for line in added if line.startswith("plugin_load"))
                    lines.setdefault((text, plugins), {}).update(dict.fromkeys(added))

    first, *others = (Trial(file, tuple(added), ()) for (file, _), added in lines.items())
    return [first._replace(statements=tuple(statements)), *_split_provider_options(others)]


def _split_provider_options(trials: Iterable[Trial]) -> Iterator[Trial]:
    """Give each ``wsrep_provider_options`` its own start, since only the last one counts."""
    for trial in trials:
        own = [line for line in trial.lines if line.startswith("wsrep_provider_options")]
        yield from (trial._replace(lines=(line,)) for line in own)
        if others := tuple(line for line in trial.lines if line not in own):
            yield trial._replace(lines=others)


def list_printed(trials: Iterable[Trial]) -> set[str]:
    """Return the lines and statements of some trials."""
    return {line for trial in trials for line in (*trial.lines, *trial.statements)}


class Server:
    """An installed server, with an empty database that is copied for each start."""

    def __init__(self, mysqld: Path, directory: Path) -> None:
        self.mysqld = mysqld
        self.directory = directory
        self.release = find_release(mysqld)

        prefix = mysqld.resolve().parents[1]
        self.client = str(prefix / "bin" / "mysql")
        self.options = ["--user=root", "--innodb-buffer-pool-size=16M"]
        empty = ("--no-defaults", f"--datadir={directory}/empty", *self.options)
        if self.release.program == "mariadb":
            run(str(prefix / "bin" / "mariadb-install-db"), *empty)
        else:
            messages = next(prefix.glob("share/**/english/errmsg.sys")).parents[1]
            self.options += [f"--lc-messages-dir={messages}", f"--plugin-dir={prefix}/lib/plugin"]
            self.options += ["--loose-mysqlx=OFF", "--performance-schema=OFF"]
            run(str(mysqld), *empty, "--initialize-insecure")

    def query(self, sql: str) -> str:
        """Return the output of some statements; raise RefusedError if one fails."""
        return run(self.client, "--no-defaults", f"--socket={self.directory}/socket", "-NBe", sql)

    def try_start(self, trial: Trial) -> None:
        """Start with a trial's lines, and run its statements; raise RefusedError for any fault."""
        file, data = self.directory / "my.cnf", self.directory / "data"
        file.write_text(trial.file + "".join(f"{line}\n" for line in trial.lines))
        shutil.rmtree(data, ignore_errors=True)
        shutil.copytree(self.directory / "empty", data)

        command = [str(self.mysqld), f"--defaults-file={file}", f"--datadir={data}", *self.options]
        command.append(f"--socket={self.directory}/socket")
        if "wsrep_on" in trial.file:
            command.append("--wsrep-new-cluster")
        with run_server(*command, directory=self.directory, ready="ready for connections"):
            self._check_values(trial.lines)
            for statement in trial.statements:
                self._run_on_replica(statement)

    def _check_values(self, lines: Iterable[str]) -> None:
        """Compare each variable with its last line. Some options are not variables."""
        rows = (row.partition("\t") for row in self.query("SHOW GLOBAL VARIABLES").splitlines())
        variables = {name: value for name, _, value in rows}
        wanted = dict(line.split(" = ") for line in lines)
        if wanted.get("super_read_only") == "ON":
            wanted["read_only"] = "ON"

        for name, value in wanted.items():
            effective = variables.get(name, value)
            if name == "wsrep_provider_options":
                is_right = value.strip('"').replace("=", " = ") in effective
            else:
                is_right = effective == value
            if not is_right:
                raise RefusedError(f"{name} is {effective}, not {value}")

    def _run_on_replica(self, statement: str) -> None:
        if self.release.predates("8.0.26"):
            self.query(f"STOP SLAVE; CHANGE MASTER TO MASTER_HOST = '{B}'")
        else:
            self.query(f"STOP REPLICA; CHANGE REPLICATION SOURCE TO SOURCE_HOST = '{B}'")
        self.query(statement)


def find_release(mysqld: Path) -> Release:
    """Return the program and version of an executable."""
    banner = run(str(mysqld), "--version")
    (version,) = re.findall(r"Ver (\d+\.\d+\.\d+)", banner)
    return Release("mariadb" if "MariaDB" in banner else "mysql", version)


def try_server(mysqld: Path) -> list[str]:
    """Return the lines and statements that a server accepted; raise RefusedError if it fails."""
    with tempfile.TemporaryDirectory() as directory:
        server = Server(mysqld, Path(directory))
        trials = list_trials(server.release)
        for trial in trials:
            try:
                server.try_start(trial)
            except RefusedError as error:
                logged = re.findall(r"\[ERROR.*", (server.directory / "log").read_text())
                raise RefusedError(f"{trial}: {' / '.join(logged) or error}") from None
    return sorted(list_printed(trials))


def read_table() -> dict[Release, set[str]]:
    """Return the lines and statements that each real server has accepted."""
    accepted: dict[Release, set[str]] = {}
    with TABLE.open(encoding="utf-8", newline="") as file:
        for row in csv.DictReader(file):
            accepted.setdefault(Release(row["program"], row["version"]), set()).add(row["accepted"])
    return accepted


def main(servers: Iterable[str]) -> None:
    """Try some servers, and replace their rows in the table."""
    accepted = read_table() if TABLE.exists() else {}
    for mysqld in servers:
        lines = json.loads(run_isolated(__spec__.name, "--isolated", mysqld))
        accepted[find_release(Path(mysqld))] = set(lines)

    with TABLE.open("w", encoding="utf-8", newline="") as file:
        writer = csv.writer(file, lineterminator="\n")
        writer.writerow(("program", "version", "accepted"))
        writer.writerows(sorted((*key, line) for key, lines in accepted.items() for line in lines))


if __name__ == "__main__":
    if sys.argv[1] == "--isolated":
        require_own_network()
        print(json.dumps(try_server(Path(sys.argv[2]))))
    else:
        main(sys.argv[1:])
