"""No output contains a password: a marker stands in every option that can hold one."""

import json
import re
import tempfile
from pathlib import Path

import pyarrow.parquet as pq
import pytest

from sengu.experiments.api.configs import read_deployment
from sengu.experiments.cli import main
from sengu.experiments.cli.errors import report_bug
from sengu.experiments.commands.base.prices import NO_PRICES
from sengu.experiments.commands.board.routes import ROUTES
from sengu.experiments.commands.board.server import open_board
from sengu.experiments.commands.board.simulator import Simulator
from sengu.experiments.commands.tune.patch import apply_edits
from sengu.experiments.config_files.assembly.programs import PROGRAMS
from sengu.experiments.config_files.base.edits import Edit
from sengu.experiments.config_files.programs.sentinel import passwords
from sengu.experiments.spec.errors import Mark
from sengu.experiments.workers.pool import InlineExecutor
from sengu.sim.process_lock import PROCESS_LOCK
from tests.support.deployments import write

pytestmark = pytest.mark.filterwarnings("ignore:.*could be part of a password")

MARKER = "zqxj"
UNESCAPED = [
    "{0}@{0}?{0}",
    "{0}@{0}/{0}",
    "{0}@{0},{0}",
    "{0}@{0}:1,{0}",
    "{0}@{0} {0}",
    "{0}@{0}'{0}",
    "{0}:{0}",
    "{0}={0}&{0}",
    "{0}#{0}",
    "{0}${0}",
    '{0}"{0}',
]
"""Passwords with the characters that end a word or a part of a URL."""

PARTS_OF_OTHER_FILES = (
    "MySQL's replication", "Group Replication", "Galera", "names from Consul", "PgBouncer",
)  # fmt: skip
"""Programs whose settings the readers of MySQL, Consul and applications parse."""

WITHOUT_SECRETS = (
    "garbd", "template of a hosts file", "dnsmasq", "/etc/hosts", "resolv.conf",
    "systemd-resolved", "kubectl",
)  # fmt: skip

PROFILE = "faults: {crash: {fault: down, on: redis-hosts, mtbf: 1y, lasts: 10min}}\n"


def read_deployments() -> dict[str, dict[str, str]]:
    """Return the files of each deployment, by name."""
    text = Path(__file__).with_name("secret_deployments.txt").read_text(encoding="utf-8")
    deployments: dict[str, dict[str, str]] = {}
    for section in re.split(r"(?m)^=== ", text)[1:]:
        path, _, content = section.partition("\n")
        deployment, _, name = path.partition("/")
        deployments.setdefault(deployment, {})[name] = content
    return deployments


DEPLOYMENTS = read_deployments()


@pytest.fixture(autouse=True)
def _keep_every_output(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Send all files to `out`, also the cache and temporary ones."""
    out = tmp_path / "out"
    out.mkdir()
    monkeypatch.chdir(out)
    monkeypatch.delenv("SENGU_NO_CACHE", raising=False)
    monkeypatch.setenv("SENGU_CACHE_DIR", str(out / "cache"))
    monkeypatch.setattr(tempfile, "tempdir", str(out))


def write_deployment(name: str, password: str = MARKER) -> str:
    """Write a deployment beside the working directory, and return its path."""
    files = {file: text.replace("MARKER", password) for file, text in DEPLOYMENTS[name].items()}
    return str(write(Path("..", name), files))


def find_leaks(text: str) -> list[str]:
    return [line for line in text.splitlines() if MARKER in line.lower()]


def list_leaking_files() -> list[Path]:
    """Return the output files that contain the marker. Parquet files are compressed."""
    files = [path for path in Path().rglob("*") if path.is_file()]
    tables = [path for path in files if path.suffix == ".parquet"]
    return [
        *(path for path in files if MARKER.encode() in path.read_bytes().lower()),
        *(path for path in tables if MARKER in str(pq.read_table(path).to_pydict())),
    ]


def test_every_reader_has_a_deployment() -> None:
    """If this fails, a reader could print passwords, and no test here would notice."""
    deployments = [read_deployment([write_deployment(name)]) for name in DEPLOYMENTS]
    read = {config.program for deployment in deployments for config in deployment.configs_as_given}
    missing = {program.name for program in PROGRAMS if program not in read}
    assert missing == {*PARTS_OF_OTHER_FILES, *WITHOUT_SECRETS}


@pytest.mark.parametrize("name", DEPLOYMENTS)
def test_findings_and_drafts_have_no_password(
    name: str, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a password would reach a build log, or a design that users share."""
    directory = write_deployment(name)
    assert main(["check", directory]) in (0, 1)
    assert main(["check", directory, "--json"]) in (0, 1)
    assert main(["check", directory, "--github"]) in (0, 1)
    assert main(["design", directory]) == 0
    assert not find_leaks("".join(capsys.readouterr()))


@pytest.mark.parametrize("name", DEPLOYMENTS)
def test_no_part_of_an_unescaped_password_is_printed(
    name: str, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, part of a password would become a host, or be quoted in a syntax error."""
    for shape in UNESCAPED:
        directory = write_deployment(name, shape.format(MARKER))
        main(["check", directory])
        main(["design", directory])
        output = "".join(capsys.readouterr())
        assert not find_leaks(output), shape
        assert "internal error" not in output


@pytest.mark.parametrize(
    ("line", "hosts"),
    [
        ("URL=redis://:p@zqxj?x@192.0.2.11:6379/0", ["192.0.2.11"]),
        ("URL=postgres://shop:a/b@zqxj,c@db1,db2/shop?connect_timeout=3", ["db1", "db2"]),
        ("URL=postgres://db1/shop?user=me@example.com", ["db1"]),
        ("URL=postgres://shop:zqxj@db1/shop ADMIN=me@example.com", ["db1"]),
        ("mysqlfailover --master=me:a@zqxj,b@db1 --slaves=me:a@zqxj,b@db2", ["db1", "db2"]),
        ("mysqlfailover --master=me@db1 --slaves=a:zqxj@db2,b:zqxj@db3", ["db1", "db2", "db3"]),
        ("mysqlfailover --master=me@db1 --slaves=me:zqxj@east,me@west", ["db1", "east", "west"]),
        ("mysqlfailover --master=me@db1 --slaves=a@east:3306,b@west", ["db1", "east", "west"]),
    ],
)
def test_credentials_end_at_the_last_at_sign(line: str, hosts: list[str]) -> None:
    """If this fails, servers would be lost together with the password."""
    Path("start.sh").write_text(f"{line}\n")
    (config,) = read_deployment(["start.sh"]).configs
    lists = [entry for entry in config.root.everywhere() if entry.words]
    words = [*entry.words[1:] for entry in lists if entry.words[0] in ("hosts", "master", "slaves")]
    assert [word.partition(":")[0] for word in words] == hosts


@pytest.mark.parametrize(
    "line",
    [
        'mysql_variables={monitor_password="zqxj", monitor_read_only_interval=1500}',
        'admin_variables={admin_credentials="admin:zqxj"}',
        '{"encrypt": "zqxj", "interval": "10s"}',
        '"check": {"args": ["redis-cli", "-a", "zqxj", "ping"], "interval": "10s"}',
        '"check": {"script": "/opt/check.sh zqxj", "interval": "10s"}',
        '"check": {"http": "http://localhost/health?key=zqxj", "interval": "10s"}',
        '"check": {"header": {"X-Key": ["zqxj"]}, "interval": "10s"}',
        '{"MySQLTopologyPassword": "zqxj", "InstancePollSeconds": 5}',
        'vrrp_script alive { script "/opt/check.sh zqxj" interval 2 }',
        "vrrp_instance one { advert_int 1 authentication { auth_pass zqxj } }",
        "server r1 192.0.2.11:6379 check inter 1s agent-send zqxj",
        "dcs: {ttl: 30, standby_cluster: {password: zqxj}}",
        "redis-server --cluster-node-timeout 5000 --masterauth zqxj",
        "wsrep_provider_options = evs.suspect_timeout=PT5S;socket.ssl_password=zqxj",
    ],
)
def test_a_timeout_beside_a_secret_is_not_patched(line: str) -> None:
    """If this fails, a patch would repeat the secret, because it shares a line with a timeout."""
    edit = Edit(Mark("file", 1, 1), str.upper, "a timeout")
    assert apply_edits([line], [edit]) == ([line], [edit])


def test_simulations_save_no_password(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, a draft, patch, study, page, runbook or the cache would hold a password."""
    directory = write_deployment("sentinel")
    Path("crashes.yaml").write_text(PROFILE)
    common = ["--profile", "crashes.yaml", "--workers", "1"]
    timeouts = ["--vary", "down-after-milliseconds=2s,5s"]
    redis_files = [f"{directory}/redis.conf", f"{directory}/sentinel.conf"]
    commands = [
        [directory, *common, "--all", "--no-fixes"],
        ["run", directory, *common, "--years", "2", "--out", "study", "--json"],
        ["review", directory, *common, "--no-fixes"],
        ["tune", *redis_files, *common, *timeouts, "--patch", "tune.patch"],
        ["plan", directory, "--out", "runbook.md"],
    ]
    for words in commands:
        assert main(words) in (0, 1), capsys.readouterr().err

    assert not find_leaks("".join(capsys.readouterr()))
    assert not list_leaking_files()
    for name in ("my-design.yaml", "review.html", "tune.patch", "runbook.md", "study/spec.json"):
        assert Path(name).stat().st_size
    assert any(Path("cache").iterdir())


@pytest.mark.parametrize("name", ["sentinel", "patroni"])
def test_the_board_shows_no_password(name: str) -> None:
    """If this fails, a password would be on a screen that the whole team looks at."""
    board = open_board([write_deployment(name)], None, (), NO_PRICES)
    board.simulator = Simulator(1, lambda *count, **options: InlineExecutor())
    text = board.original
    body = {"text": text, "before": text, "rates": {}, "prices": ["", ""], "sent": 0}

    messages: list[object] = []
    with PROCESS_LOCK:
        for route in ("/open", "/view", "/faults"):
            ROUTES[route](board, body, messages.append)

    assert "192.0.2.11" in json.dumps(messages)
    assert not find_leaks(json.dumps(messages, indent=1))


def test_an_internal_error_of_a_reader_quotes_no_password(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, users would be asked to publish a traceback that contains their password."""
    monkeypatch.setattr(passwords, "is_placeholder", int)
    url = f"redis://:a/{MARKER} {MARKER}@192.0.2.11"

    words = ["check", write_deployment("sentinel"), url]
    with pytest.raises(ValueError, match=MARKER) as raised:
        main(words)
    report_bug(raised.value, words)

    output = "".join(capsys.readouterr())
    assert "internal error (ValueError)" in output
    assert not find_leaks(output)
    (report,) = Path().glob("sengu-error-*.txt")
    assert "passwords.py" in report.read_text(encoding="utf-8")
    assert not list_leaking_files()
