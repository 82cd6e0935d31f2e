"""The logs that `sengu inject --logs` writes, in each format, are read back by `sengu explain`."""

from __future__ import annotations

from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest

import sengu
from sengu.experiments.simulation.logs.folder import LogLayout, write_logs
from sengu.experiments.simulation.logs.formats import FORMS, Form, Zone
from sengu.experiments.simulation.logs.listener import Listener
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script, run_trial
from sengu.sim.clock import NS_PER_S

SERVERS = ["db1", "db2", "db3"]
HOSTS = [*SERVERS, "lb1", "web1"]
SYSTEMS: dict[str, dict[str, Any]] = {
    "patroni": {"postgresql": {"pg": SERVERS}, "patroni": {"pg": {}}, "etcd": SERVERS},
    "sentinel": {"redis": {"cart": SERVERS}, "sentinel": {"cart": SERVERS}},
    "galera": {"galera": {"db": SERVERS}},
    "group": {"group-replication": {"db": SERVERS}},
    "mysqlfailover": {"mysql": {"db": SERVERS[:2]}, "mysqlfailover": {"monitor": "db3"}},
    "orchestrator": {"mysql": {"db": SERVERS}, "orchestrator": {"db": ["lb1"]}},
}


def explain_fault(
    directory: Path, system: str, fault: str, form: Form
) -> tuple[dict[str, Any], float]:
    """Return the report on a simulated fault, and the true length of its outage."""
    common = {"hosts": HOSTS, "haproxy": ["lb1"], "applications": {"shop": "web1"}}
    spec, listener = sengu.design(common | SYSTEMS[system]).spec, Listener()
    order = TrialConfig(spec, parse_script(spec, (fault,)), 400 * NS_PER_S)
    trial = run_trial(order, listener.attach)
    zones = dict.fromkeys(HOSTS, Zone(1.0, " CET"))
    layout = LogLayout(datetime(2026, 3, 1, 2, tzinfo=UTC), form=form, before_s=600.0, zones=zones)
    write_logs(trial, listener, directory, layout)
    (row,) = sengu.explain(directory).rows
    return row, trial.class_seconds()["down"]


@pytest.mark.parametrize("form", FORMS)
@pytest.mark.parametrize(("verb", "kind"), [("hang", "program hung"), ("down", "host lost")])
def test_every_format_distinguishes_a_hang_from_a_crash(
    tmp_path: Path, form: Form, verb: str, kind: str
) -> None:
    """Containers have no kernel or systemd lines, so the programs' own logs must show the fault."""
    row, down_s = explain_fault(tmp_path, "sentinel", f"{verb} db1 at 60s for 130s", form)
    assert (row["kind"], row["where"]) == (kind, ["db1"])
    assert down_s / 2 < row["down_s"] <= down_s


@pytest.mark.parametrize("system", SYSTEMS)
def test_a_lost_primary_is_found_in_every_system(tmp_path: Path, system: str) -> None:
    """If this fails, a drill with `sengu inject --logs` would have no answer."""
    row, down_s = explain_fault(tmp_path, system, "down db1 at 60s for 130s", "syslog")
    assert (row["kind"], row["where"]) == ("host lost", ["db1"])
    assert row["down_s"] <= down_s
