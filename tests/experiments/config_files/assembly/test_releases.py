"""A release is checked and simulated with its own defaults and behaviour."""

import json
from pathlib import Path

import pytest

import sengu
from sengu.experiments.api.configs import check_design
from tests.support.deployments import design_of, rules, write
from tests.support.short_trials import run_faults

pytestmark = pytest.mark.filterwarnings("ignore:Valkey .* is newer")

SENTINEL = "sentinel monitor m r1 6379 2\nsentinel down-after-milliseconds m 5000\n"


def sentinels(folder: Path, image: str, options: str = "", statement: str = "") -> Path:
    services = {}
    for number in (1, 2, 3):
        role = "" if number == 1 else "--slaveof r1 6379"
        server = {"command": f"redis-server --appendonly yes {options} {role}"}
        sentinel = {
            "command": "redis-sentinel /etc/sentinel.conf",
            "volumes": ["./sentinel.conf:/etc/sentinel.conf"],
        }
        services[f"r{number}"] = {"image": image, "restart": "always", **server}
        services[f"s{number}"] = {"image": image, "restart": "always", **sentinel}

    is_old = image.startswith(("redis:5", "redis:6.0"))
    names = "" if is_old else "sentinel resolve-hostnames yes\n"
    compose = json.dumps({"services": services}, indent=1)
    return write(folder, {"compose.yaml": compose, "sentinel.conf": names + SENTINEL + statement})


@pytest.mark.parametrize(
    ("image", "version"),
    [
        ("redis:5.0", "5.0"),
        ("redis:6.0-alpine", "6.0"),
        ("redis:5", "5.0"),
        ("redis:7", "7.4"),
        ("valkey/valkey:8.0", "valkey-8.0"),
    ],
)
def test_a_short_tag_means_the_last_release(image: str, version: str, tmp_path: Path) -> None:
    """If this fails, an old series is simulated as 7.0."""
    design = design_of(sentinels(tmp_path, image))
    assert (design.redis["m"].version, design.sentinel["m"].version) == (version, version)


@pytest.mark.parametrize(("tag", "fails_over"), [("5.0", False), ("5.0.14", False), ("6.2", True)])
def test_an_old_series_promotes_no_restarted_replica(tag, fails_over, tmp_path: Path) -> None:
    """If this fails, an outage that lasts until the master returns is shown as minutes."""
    design = sengu.parse_design(sengu.draft(sentinels(tmp_path, f"redis:{tag}")))
    faults = ["down r1 at 60s", "down r2 at 60s for 5s", "down r3 at 60s for 5s"]
    trial = sengu.inject(design, faults, until="30min").frame.iloc[0]
    assert (trial["total_downtime_s"] < 1200) == fails_over


@pytest.mark.parametrize(
    ("options", "is_writable"),
    [
        ("--replica-read-only no", True),
        ("--slave-read-only no", True),
        ("--replica-read-only yes --slave-read-only NO", True),
        ("--slave-read-only no --replica-read-only yes", False),
    ],
)
def test_a_writable_replica_is_reported(options: str, is_writable: bool, tmp_path: Path) -> None:
    """If this fails, writes that vanish without an error get "no findings"."""
    folder = sentinels(tmp_path, "redis:7.4", options)
    doubts = str(design_of(folder).provenance.decisive)

    assert ("replica-accepts-writes" in rules(folder)) == is_writable
    assert ("no client writes to a replica" in doubts) == is_writable


@pytest.mark.parametrize(
    ("version", "is_warned"),
    [("9.0.3", False), ("9.1.0", True), ("9.1.3", True), ("9.1.4", False), ("9.1", False)],
)
def test_valkey_with_stale_down_reports(version: str, is_warned: bool, tmp_path: Path) -> None:
    """If this fails, a release in which one Sentinel replaces a healthy master gets no warning."""
    folder = sentinels(tmp_path / "tagged", f"valkey/valkey:{version}")
    of_design = check_design(sengu.parse_design(sengu.draft(folder)))
    plain = write(tmp_path / "plain", {"sentinel.conf": SENTINEL})
    by_option = sengu.check(plain, versions={"valkey": version})

    for findings in (sengu.check(folder), of_design, by_option):
        assert ("stale-down-reports" in {each.rule.name for each in findings}) == is_warned


@pytest.mark.parametrize(
    ("image", "options", "size_mb"),
    [
        ("valkey/valkey:7.2.5", "", 1),
        ("valkey/valkey:8.0.1", "", 10),
        ("valkey/valkey:8.0.1", "--repl-backlog-size 1mb", 1),
    ],
)
def test_valkey_8_has_a_larger_backlog(image, options, size_mb, tmp_path: Path) -> None:
    """If this fails, a replica that could continue is simulated with a full resync."""
    design = design_of(sentinels(tmp_path, image, options))
    assert design.redis["m"].server_on("r2").repl_backlog_size == size_mb << 20


def test_valkey_8_renames_the_reboot_period(tmp_path: Path) -> None:
    """If this fails, the name in Valkey's own file is listed as not simulated."""
    statement = "sentinel primary-reboot-down-after-period m 1000\n"
    design = design_of(sentinels(tmp_path, "valkey/valkey:8.0.1", statement=statement))

    assert design.sentinel["m"].master_reboot_down_after_period == 10**9
    assert "reboot" not in str(design.provenance.not_simulated)


@pytest.mark.parametrize(
    ("image", "options", "expected"),
    [
        ("mariadb:11.8", "", (0, "after_commit")),
        (
            "mariadb",
            "--sync-binlog=1 --rpl-semi-sync-master-wait-point=AFTER_SYNC",
            (1, "after_sync"),
        ),
        ("mysql:5.7", "--plugin-load=semisync_master.so", (1, "after_sync")),
    ],
)
def test_mariadb_has_its_own_defaults(image, options, expected, tmp_path: Path) -> None:
    """If this fails, MariaDB is simulated with the safer defaults of MySQL."""
    flags = f"--log-bin --rpl-semi-sync-master-enabled=1 {options}"
    services = {
        "db1": {"image": image, "command": f"--server-id=1 {flags}"},
        "db2": {"image": image, "command": f"--server-id=2 --read-only=1 {flags}"},
    }
    folder = write(tmp_path, {"compose.yaml": json.dumps({"services": services})})
    mysql = design_of(folder).mysql["mysql"]
    assert (mysql.commits_per_sync, mysql.semi_sync) == expected


MYSQL = "hosts: [a, b, c]\napplications: {{web: [c]}}\n{}"
REPLICATION = "mysql: {{db: {{master: a, slaves: [b], version: {}}}}}"
GROUP = "group-replication: {{db: {{members: [a, b, c], version: {}}}}}"


def parse_version(block: str, release: str) -> str:
    design = sengu.parse_design(MYSQL.format(block.format(release))).spec
    return (design.mysql or design.group_replication)["db"].version


@pytest.mark.parametrize("release", ["5.6.51", "5.7.44-log", "8.0.36", "8.4.5"])
def test_a_patch_release_of_mysql_is_its_series(release: str) -> None:
    """If this fails, the version that a server reports is refused."""
    assert parse_version(REPLICATION, release) == release[:3]


@pytest.mark.parametrize(
    ("block", "release", "simulated"),
    [
        (REPLICATION, "5.5.62", "5.6"),
        (REPLICATION, "8.0.20", "8.0.26"),
        (REPLICATION, "8.2.0", "8.4"),
        (REPLICATION, "9.4", "8.4"),
        (GROUP, "9.4", "8.4"),
        (GROUP, "5.7.44", "8.0"),
    ],
)
def test_another_release_of_mysql_names_the_simulated_one(block, release, simulated) -> None:
    """If this fails, a user takes the results for those of their own release."""
    with pytest.warns(UserWarning, match=f"MySQL {release} is simulated as {simulated}"):
        assert parse_version(block, release) == simulated[:3]


@pytest.mark.parametrize(
    ("text", "hint"),
    [("7.1", "such as 5.7"), ("5.8", "such as 5.7"), ("latest", "such as"), ("10.11", "MariaDB")],
)
def test_a_number_that_is_no_release_of_mysql_is_refused(text: str, hint: str) -> None:
    """If this fails, a typo is simulated as some version."""
    with pytest.raises(sengu.SpecError, match=hint):
        parse_version(REPLICATION, text)


PATRONI_ON_CONSUL = """
hosts: [db1, db2, c1, c2, c3, w]
postgresql: {pg: {primary: db1, replicas: [db2]}}
patroni: {pg: {}}
consul: {version: 1.22.7, servers: [c1, c2, c3]}
applications: {web: [w]}
"""


@pytest.mark.parametrize(
    ("change", "deposes"),
    [("version=1.20.1", True), ("version=1.20.2", False), ("raft-prevote-disabled=yes", True)],
)
def test_a_returning_consul_server_deposes_no_leader(change: str, deposes: bool) -> None:
    """If this fails, current releases get elections, and outages, that they do not have."""
    faults = ("isolate c3 at 60s for 60s",)
    trial = run_faults(PATRONI_ON_CONSUL, *faults, until_s=300, sets=(f"consul.{change}",))
    records = [record for record in trial.world.trace.records if record.event == "leader-lost"]
    reasons = {dict(record.fields)["reason"] for record in records}
    assert ("newer-term" in reasons) == deposes
