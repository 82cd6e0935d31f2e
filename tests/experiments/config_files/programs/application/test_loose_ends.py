"""`check` shows each client's path, names that nothing publishes, and parts that nothing uses."""

import json
from pathlib import Path

import pytest

import sengu
from sengu.experiments.api.configs import check_design
from sengu.experiments.assessment.differences.violations import count_violations
from sengu.experiments.cli import main
from sengu.experiments.commands.base.client_paths import describe_paths
from sengu.experiments.config_files.programs.application.path_rules import LOOSE_END_RULES
from sengu.experiments.spec.loose_ends import find_unread_part
from tests.support.short_trials import downtime_s, run_faults

HOSTS = "hosts: [a, b, c, w]\n"
REDIS = "redis: {db: [a, b]}\nsentinel: {db: [a, b, c]}\n"
MYSQL = "mysql: {db: [a, b]}\nmysqlfailover: {monitor: c}\n"
PUBLISHED = MYSQL.replace("[a, b]", "{master: a, slaves: [b], published: {master-name: m}}")
GROUP = "group-replication: {db: [a, b, c]}\n"
PATRONI = "postgresql: {db: [a, b, c]}\npatroni: [db]\n"
CONSUL = "consul: [b, c, w]\n"
SERVICE = "consul: {servers: [b, c, w], services: [db]}\n"
NAMES = "names: {}\n"
TEMPLATE = "names: {consul-template: {}}\n"
PROXY = "haproxy: {lb: [c, w]}\n"


def write(blocks: str, use: str = "{}") -> str:
    return f"{HOSTS}{blocks}applications: {{web: {{instances: [w], stores: {{db: {use}}}}}}}\n"


def find_loose_ends(text: str) -> list[tuple[str, int, str]]:
    findings = check_design(sengu.parse_design(text))
    return [
        (finding.rule.level, finding.breach.mark.line, finding.breach.values)
        for finding in findings
        if finding.rule.name in LOOSE_END_RULES
    ]


@pytest.mark.parametrize(
    ("text", "path"),
    [
        (write(REDIS), "by asking the Sentinels (assumed)"),
        (write(PATRONI, "hosts"), "by trying each server until one accepts writes"),
        (write(PATRONI + CONSUL, "hosts"), "accepts writes, without Consul or /etc/hosts"),
        (write(GROUP + "mysql-router: {db: [w]}\n", "router"), "through MySQL Router"),
        (write(PATRONI + PROXY), "through HAProxy, on its own host or else on the first (assumed)"),
        (
            write(PATRONI + PROXY + "keepalived: {front: [c, w]}\n"),
            "through HAProxy at the virtual IP front, which keepalived moves (assumed)",
        ),
        (
            write(REDIS + "hosts-file: {entries: {db: [a]}}\n", "system"),
            "by the name db in a hand-written /etc/hosts",
        ),
        (
            write(REDIS + CONSUL + NAMES, "{resolver: system, lookup: main.db.service.consul}"),
            "by the name main.db.service.consul in Consul's DNS, through dnsmasq",
        ),
    ],
)
def test_a_connected_design_has_a_path_and_no_loose_end(text: str, path: str) -> None:
    """If this fails, users cannot see how their design was understood, or get a false alarm."""
    (line,) = describe_paths(sengu.parse_design(text))
    assert line.startswith("web finds db ")
    assert line.endswith(path)
    assert find_loose_ends(text) == []


def test_applications_with_one_path_share_a_line() -> None:
    """If this fails, the paths of a large design fill the first screen."""
    design = sengu.parse_design(f"{HOSTS}{REDIS}applications: {{web: [w], jobs: [c]}}")
    assert describe_paths(design) == ["web and jobs find db by asking the Sentinels (assumed)"]


def test_no_shipped_design_has_a_loose_end() -> None:
    """If this fails, an example teaches a mistake, or a rule gives a false alarm."""
    assert [name for name in sengu.designs() if find_loose_ends(sengu.design(name).text)] == []


@pytest.mark.parametrize(
    ("text", "line", "part"),
    [
        (write(REDIS + SERVICE), 4, "Consul"),
        (
            write(REDIS + SERVICE + TEMPLATE, "consul"),
            5,
            "the hosts file that consul-template writes",
        ),
        (write(REDIS + SERVICE + PATRONI.replace("db", "pg")), 4, "the Consul service db"),
        (
            write(PUBLISHED + CONSUL + "postgresql: [w]\npatroni: [postgresql]\n", "hosts"),
            2,
            "the name m",
        ),
        (
            write(REDIS + "hosts-file: {entries: {db: [a]}}\n", "sentinel"),
            4,
            "the line of db in the hand-written hosts file",
        ),
        (write(PATRONI + PROXY, "hosts"), 4, "HAProxy's section db"),
        (write(GROUP + "mysql-router: {db: [w]}\n", "hosts"), 3, "the MySQL Router of db"),
        (write(MYSQL + "proxysql: {db: [w]}\n", "hosts"), 4, "the ProxySQL of db"),
        (write(PATRONI + "vip-manager: {ip: [a, b, c]}\n", "hosts"), 4, "the virtual IP ip"),
        (write(REDIS + "keepalived: {ip: [a, b]}\n"), 4, "the virtual IP ip"),
    ],
)
def test_an_unused_part_is_a_warning(text: str, line: int, part: str) -> None:
    """If this fails, a design silently bypasses its own name service, proxy or virtual IP."""
    assert find_loose_ends(text) == [("warning", line, f"no client uses {part}")]
    assert "no-client-uses-it" not in count_violations(sengu.parse_design(text).spec)
    assert find_loose_ends(f"{text}provenance: {{}}") == [
        ("notice", line, f"no client uses {part}")
    ]


@pytest.mark.parametrize(
    ("blocks", "use", "problem"),
    [
        (MYSQL + CONSUL + NAMES, "{lookup: m}", "nothing publishes that name"),
        (MYSQL + CONSUL, "{lookup: db.service.consul}", "nothing publishes that name"),
        (PUBLISHED + CONSUL, "{resolver: consul, lookup: m}", "nothing publishes that name"),
        (PUBLISHED + CONSUL, "{}", "no hook moves it to a new master"),
        (MYSQL + CONSUL + NAMES, "{lookup: a}", "nothing moves it to a new master"),
        (REDIS + SERVICE, "{lookup: x.db.service.consul}", "the service has no tag x"),
        (REDIS + CONSUL + "names: [c]\n", "system", "no consul-template runs on w"),
        (
            REDIS + "consul: {servers: [b, c, w], external-nodes: {m: a}}\n" + NAMES,
            "{lookup: m}",
            "nothing moves it to a new master",
        ),
    ],
)
def test_an_unpublished_name_is_an_error(blocks: str, use: str, problem: str) -> None:
    """If this fails, `check` accepts clients that never find a new master, or its fix is vain."""
    text = write(blocks, use)
    ((level, line, values),) = find_loose_ends(text)
    assert (level, line, values.partition(", but ")[2]) == ("error", text.count("\n"), problem)
    assert downtime_s(run_faults(text, "down a at 60s", until_s=1500)) == pytest.approx(1440)
    fixed = write(blocks.replace("names: [c]", "names: [c, w]"), "consul-template")
    assert find_loose_ends(fixed) == []
    assert downtime_s(run_faults(fixed, "down a at 60s", until_s=1500)) < 1000  # TCP times out


def test_check_prints_the_path_and_what_to_write(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, the first message does not lead to the right form, or JSON has no path."""
    (file := tmp_path / "shop.yaml").write_text(write(REDIS + SERVICE))
    assert main(["check", str(file)]) == 0
    out = capsys.readouterr().out
    assert "\n    web finds db by asking the Sentinels (assumed)\n" in out
    assert "no client uses Consul. Write stores: {db: consul-template} for a generated" in out
    assert main(["check", str(file), "--json"]) == 0
    (row,) = json.loads(capsys.readouterr().out)["paths"]
    assert (row["target"], row["resolver"], row["assumed"]) == ("db", "sentinel", True)


def test_other_commands_report_an_unpublished_name_and_run(tmp_path: Path) -> None:
    """If this fails, a user waits for a year of downtime without being told why."""
    (file := tmp_path / "shop.yaml").write_text(write(MYSQL + CONSUL + NAMES, "{lookup: m}"))
    with pytest.warns(UserWarning, match=r"shop.yaml:6:\d+: web looks up m .* consul-template"):
        assert sengu.inject(file, "down a at 10s", until="20s")


@pytest.mark.parametrize(
    ("use", "setting", "is_unread"),
    [
        ("{}", "consul.services.db.check.interval", True),
        ("{}", "sentinel.db.quorum", False),
        ("consul", "consul.services.db.check.interval", False),
        ("consul", "names.consul-template.order", True),
        ("consul", "names.dnsmasq.version", False),
    ],
)
def test_a_setting_of_an_unused_part_is_unread(use: str, setting: str, is_unread: bool) -> None:
    """If this fails, a sweep calls hourly health checks harmless, or ignores a real effect."""
    design = sengu.parse_design(write(REDIS + SERVICE + TEMPLATE, use)).spec
    assert bool(find_unread_part(design, setting)) == is_unread


def test_a_sweep_says_that_nothing_reads_a_setting() -> None:
    """If this fails, the conclusion is that the setting hardly matters."""
    design = sengu.parse_design(write(REDIS + SERVICE))
    text = str(
        sengu.sweep(design, "no-faults", {"consul.services.db.check.interval": ["5s", "1h"]})
    )
    assert "Nothing reads interval: no client uses Consul." in " ".join(text.split())
    assert "Conclusion" not in text


@pytest.mark.parametrize(
    ("blocks", "use"),
    [
        (MYSQL + "consul: {servers: [b, c, w], external-nodes: {db-master: HOST}}\n", "consul"),
        (
            "redis: {db: {master: a, replicas: [b], published: db-master}}\n"
            "sentinel: {db: [a, b, c]}\n"
            "consul: {servers: [b, c, w], external-nodes: {db-master: HOST}}\n",
            "{resolver: consul, lookup: db-master.node.consul}",
        ),
    ],
)
def test_a_master_name_on_a_replica_is_an_error(tmp_path: Path, blocks: str, use: str) -> None:
    """If this fails, `check` accepts clients that write to a replica when they reconnect."""
    assert find_loose_ends(write(blocks.replace("HOST", "a"), use)) == []

    text = write(blocks.replace("HOST", "b"), use)
    ((level, line, values),) = find_loose_ends(text)
    assert (level, line) == ("error", text.count("\n") - 1)
    assert values.endswith("points to b, a replica of db")

    (file := tmp_path / "shop.yaml").write_text(text)
    with pytest.warns(UserWarning, match="Write db-master: a"):
        sengu.design(file)
