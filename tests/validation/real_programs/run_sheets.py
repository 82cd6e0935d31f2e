"""Runbooks from ``sengu plan``, executed verbatim on real servers.

``tests/fidelity/data/run-sheets`` has the script that executes them, and the results. Each runbook
is saved there, so that a test can find commands that were never run.
"""

import csv
import json
import os
import shutil
import subprocess
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, Final, NamedTuple

import sengu
from sengu.experiments.commands.plan.answer import Plan
from tests.validation.comparison import Figure
from tests.validation.report import Fact, Report

DATA: Final = Path(__file__).parents[2] / "fidelity" / "data" / "run-sheets"
TABLE: Final = DATA / "rounds.csv"
ADVICE_TABLE: Final = DATA / "advice.csv"
_MEASURED: Final = DATA.parent / "planned-real"
_TIMEOUT_S: Final = 900


class Round(NamedTuple):
    """A runbook to execute: its lab setup (``stands.py``), its design, and the planned work."""

    test_bed: str
    design: Path
    options: Mapping[str, Any]

    def plan(self, trials: int = 8) -> Plan:
        """Return sengu's plan."""
        return sengu.plan(str(self.design), trials=trials, **self.options)


_DBS: Final = ("db1", "db2", "db3")
_PATRONI: Final = _MEASURED / "patroni.yaml"
# A lab host is silent for 8 to 18 s.
_LB_BOOTS: Final = ("hosts.lb1.boot={law: uniform, low: 8s, high: 18s}",)
_OWN_NAMES: Final = (
    *(f"hosts.{host}.boot={{law: uniform, low: 8s, high: 18s}}" for host in _DBS),
    *(
        f"applications.app.stores.redis.{option}"
        for option in ("read-timeout=1s", "retry-interval=50ms")
    ),
)

ROUNDS: Final[dict[str, Round]] = {
    "patroni-reboots": Round("patroni", _PATRONI, {"hosts": (*_DBS, "lb1"), "settings": _LB_BOOTS}),
    "patroni-upgrade": Round("patroni", _PATRONI, {"upgrade": "patroni"}),
    "patroni-upgrade-postgresql": Round("patroni", _PATRONI, {"upgrade": "postgresql"}),
    "postgresql-reboots": Round("postgresql", DATA / "postgresql.yaml", {"hosts": _DBS}),
    "mysql-reboots": Round("mysql", DATA / "mysql.yaml", {"hosts": _DBS}),
    "mysql-address-reboots": Round("mysql-address", DATA / "mysql-address.yaml", {"hosts": _DBS}),
    "redis-own-names-reboots": Round(
        "own-names", DATA / "own-names", {"hosts": _DBS, "settings": _OWN_NAMES}
    ),
    "redis-sentinel-reboots": Round("redis", _MEASURED / "redis.yaml", {"hosts": _DBS}),
    "redis-cluster-reboots": Round("redis-cluster", DATA / "redis-cluster.yaml", {"hosts": _DBS}),
    "redis-cluster-upgrade": Round(
        "redis-cluster", DATA / "redis-cluster.yaml", {"upgrade": "redis"}
    ),
    "haproxy-reboots": Round("balancers", DATA / "balancers.yaml", {"hosts": ("lb1", "lb2")}),
    "haproxy-upgrade": Round("balancers", DATA / "balancers.yaml", {"upgrade": "haproxy"}),
    "keepalived-upgrade": Round("balancers", DATA / "balancers.yaml", {"upgrade": "keepalived"}),
    "consul-reboots": Round("consul", DATA / "consul.yaml", {"hosts": _DBS}),
    "consul-upgrade": Round("consul", DATA / "consul.yaml", {"hosts": _DBS, "upgrade": "consul"}),
}


ADVICE: Final = ("sentinel", "watchdog", "semi-sync")
"""Recommendations of sengu that need a second step (``advice.py``)."""

COLUMNS: Final = ("round", "foretold_s", "measured_s", "writes_lost", "took_s")


def validate_run_sheets() -> list[Report]:
    """Execute each runbook and recommendation, and write the tables.

    ``SENGU_SHEETS`` may select some by name, separated by spaces; the other rows are kept.
    """
    title = "Runbooks, executed on real servers"
    if os.geteuid() or shutil.which("mmdebstrap") is None:
        reason = "not tried: this needs root on Debian, and mmdebstrap"
        return [Report(title, facts=[Fact(reason, holds=False)])]
    cache = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache")) / "sengu-hosts"
    if not (cache / "image" / "opt" / "next" / "consul_1.7.3_all.deb").exists():
        subprocess.run([DATA / "image.sh", cache], check=True, stdout=subprocess.DEVNULL)
    selected = os.environ.get("SENGU_SHEETS", "").split() or [*ROUNDS, *ADVICE]
    figures, facts = [], []
    for name in selected:
        if name in ADVICE:
            trials = _run_script(cache, "advice.py", name)
            _replace_rows(ADVICE_TABLE, ("advice", "whole", "works"), name, trials)
            holds = [trial["works"] for trial in trials] == [False, True]
            facts.append(Fact(f"{name}: works only if the advice is applied in full", holds))
            continue
        plan = ROUNDS[name].plan()
        (DATA / f"{name}.md").write_text(plan.sheet(), encoding="utf-8")
        steps = _run_script(cache, "follow.py", ROUNDS[name].test_bed, DATA / f"{name}.md")
        _replace_rows(TABLE, COLUMNS, name, [{"round": name, **step} for step in steps[-1:]])
        if not steps:
            facts.append(Fact(f"{name}: aborted", holds=False))
            continue
        spread_s = max(step.at_worst_s - step.writes_stop_s for step in plan.steps)
        allowed_s = max(1.5, 0.2 * plan.writes_stop_s, spread_s)
        figures.append(Figure(name, steps[-1]["measured_s"], plan.writes_stop_s, allowed_s))
        lost = steps[-1]["writes_lost"]
        facts.append(Fact(f"{name}: {lost} writes lost", lost == plan.writes_lost))
    return [Report(title, figures=figures, facts=facts)]


def _run_script(cache: Path, script: str, *words: str | Path) -> list[dict[str, Any]]:
    """Run a lab script and return its JSON lines; return an empty list if it failed."""
    command = [sys.executable, DATA / script, *words, "--work", cache]
    done = subprocess.run(
        command, stdout=subprocess.PIPE, text=True, timeout=_TIMEOUT_S, check=False
    )
    return [] if done.returncode else [json.loads(line) for line in done.stdout.splitlines()]


def _replace_rows(
    table: Path, columns: Sequence[str], name: str, new: list[dict[str, Any]]
) -> None:
    """Replace the rows that have this name in the first column."""
    lines = table.read_text(encoding="utf-8").splitlines() if table.exists() else []
    rows = [*(row for row in csv.DictReader(lines) if row[columns[0]] != name), *new]
    with table.open("w", encoding="utf-8", newline="") as file:
        writer = csv.DictWriter(file, columns, lineterminator="\n", extrasaction="ignore")
        writer.writeheader()
        writer.writerows(sorted(rows, key=lambda row: [*ROUNDS, *ADVICE].index(row[columns[0]])))
