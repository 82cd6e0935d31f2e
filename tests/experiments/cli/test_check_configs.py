"""``sengu check`` on real-world files, as servers and editors save them."""

import json
from pathlib import Path

import pytest

from sengu.experiments.cli import main
from sengu.experiments.config_files.assembly.text import MAX_BYTES

SECRET = "hunter2"
SENTINEL = f"""\
# Wächter
sentinel monitor shop 192.0.2.11 6379 2
sentinel auth-pass shop {SECRET}
sentinel myid 0a
sentinel known-sentinel shop 192.0.2.12 26379 0b
"""
FOUND = "sentinel.conf:2: error: No failover once one host is lost"


@pytest.fixture(autouse=True)
def _use_temporary_directory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def run_check(capsys: pytest.CaptureFixture[str], *words: str) -> tuple[int, str, str]:
    """Run ``sengu check``, verify that no password is printed, and return its code and output."""
    code = main(["check", *words])
    out, err = capsys.readouterr()
    assert SECRET not in out + err
    return code, out.partition("\n\n")[2] if out.startswith("Read as: ") else out, err


@pytest.mark.parametrize(
    ("encoding", "end"),
    [
        ("utf-8", "\n"),
        ("utf-8-sig", "\r\n"),
        ("utf-16", "\r\n"),
        ("latin-1", "\n"),
        ("utf-8", "\r"),
    ],
)
def test_any_encoding_and_line_ending_is_read(
    encoding: str, end: str, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a file from Windows, or with an old comment, would be refused or misread."""
    Path("sentinel.conf").write_bytes(SENTINEL.replace("\n", end).encode(encoding))
    code, out, _ = run_check(capsys, "sentinel.conf")
    assert (code, out.startswith(FOUND)) == (1, True)


def test_a_correct_file_has_no_findings(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, a check in CI could never pass."""
    others = "sentinel known-sentinel shop 192.0.2.13 26379 0c\nsentinel known-replica shop b 6379"
    Path("watch").write_text(f"{SENTINEL}{others}\n")
    code, out, _ = run_check(capsys, "watch")
    assert (code, out) == (0, "no findings in watch (Redis Sentinel)\n")


def test_designs_and_configs_are_checked_together(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, designs and configuration files in one directory could not be checked
    together.
    """
    Path("sentinel.conf").write_text(SENTINEL)
    code, out, _ = run_check(capsys, "patroni-3-hosts", "sentinel.conf")
    assert code == 1
    assert out.startswith("design patroni-3-hosts")
    assert FOUND in out


def test_a_design_prints_its_findings(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, a weak design would be reported as correct."""
    title = "error: No failover once one host is lost"
    code, out, err = run_check(capsys, "sentinel-2-hosts")
    assert (code, out.startswith("design sentinel-2-hosts"), title in out) == (1, True, True)
    assert err == "sengu: to see the impact of these findings: sengu faults sentinel-2-hosts\n"
    code, out, _ = run_check(capsys, "sentinel-2-hosts", "--ignore", "too-few-sentinels-left")
    assert title not in out


def test_notices_fail_a_build_only_if_asked(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, a deliberate trade-off would block every pull request."""
    Path("patroni.yml").write_text("scope: a\nname: b\nwatchdog: {mode: off}\n")
    code, out, _ = run_check(capsys, "patroni.yml")
    assert (code, "1 notice in" in out) == (0, True)
    assert run_check(capsys, "patroni.yml", "--strict")[0] == 1


def test_findings_are_printed_as_json_and_annotations(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, other programs could not parse the findings, or GitHub would not show them."""
    Path("sentinel.conf").write_text(SENTINEL)
    code, out, _ = run_check(capsys, "sentinel.conf", "--json")
    (row,) = json.loads(out)["findings"]
    assert (code, row["file"], row["line"], row["level"]) == (1, "sentinel.conf", 2, "error")
    code, out, _ = run_check(capsys, "sentinel.conf", "--github")
    assert code == 1
    assert out.startswith("::error file=sentinel.conf,line=2,title=No failover once one host is")


def test_a_rule_can_be_ignored(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, a team that accepts one finding could no longer use the check."""
    Path("sentinel.conf").write_text(SENTINEL)
    code, _, _ = run_check(capsys, "sentinel.conf", "--ignore", "too-few-sentinels-left")
    assert code == 0


def test_included_files_are_read(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, a setting in an included file would count as missing; a file elsewhere would
    go unnoticed.
    """
    Path("shop.conf").write_text(SENTINEL)
    Path("sentinel.conf").write_text(
        "sentinel resolve-hostnames no\ninclude /nowhere/shop.conf\ninclude /nowhere/other.conf\n"
    )
    code, out, err = run_check(capsys, "sentinel.conf")
    assert (code, out.startswith("shop.conf:2: error: No failover")) == (1, True)
    assert "sengu: sentinel.conf:3: not read: /nowhere/other.conf, which was not found\n" in err


@pytest.mark.filterwarnings("default")
def test_an_invalid_value_is_reported(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, a template would silently be checked with a default value."""
    for value, note in {
        "${TTL}": "note: patroni.yml:3: 'ttl' is not a time; using its default",
        "'{{ ttl }}'": "patroni.yml:3: a template, so its variables are assumed",
    }.items():
        Path("patroni.yml").write_text(
            f"bootstrap:\n dcs:\n  ttl: {value}\n  loop_wait: 5\nscope: a\n"
            "postgresql: {use_pg_rewind: true}\nwatchdog: {mode: required}\n"
        )
        _, out, err = run_check(capsys, "patroni.yml")
        assert out.startswith("inconclusive: sengu had to guess the value of ttl")
        assert (err.count("patroni.yml:3:"), err.startswith(f"sengu: {note}")) == (1, True)


@pytest.mark.parametrize(
    ("name", "text", "message"),
    [
        ("redis.conf", f'appendonly no\nrequirepass "{SECRET}', "2:1: a quote is never closed"),
        ("patroni.yml", f"scope: a\nrestapi: *{SECRET}\n", "2:10: not valid YAML here"),
        ("patroni.yml", "scope:\u00a0a\nttl: 3", "1:7: a no-break space (U+00A0) is not allowed"),
        ("patroni.yml", f"scope: a\npostgresql:\n\tpassword: {SECRET}", "3:1: not valid YAML here"),
        (
            "consul.json",
            f'{{"datacenter": "a", "encrypt": "{SECRET}',
            "1:32: not valid HCL or JSON",
        ),
        (
            "keepalived.conf",
            f"vrrp_instance a {{\nauth_pass {SECRET}\n",
            "1:1: the { of this block",
        ),
    ],
)
def test_errors_do_not_quote_the_file(
    name: str, text: str, message: str, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a password would reach a build log, or the error would have no position."""
    Path(name).write_text(text)
    code, out, err = run_check(capsys, name)
    assert (code, out) == (2, "")
    assert err.startswith(f"{name}:{message}")


def test_a_huge_file_is_refused_at_once(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, a log given by mistake would be read for minutes."""
    with Path("redis.conf").open("wb") as file:
        file.truncate(MAX_BYTES + 1)
    code, _, err = run_check(capsys, "redis.conf")
    assert (code, err) == (
        2,
        "redis.conf: the file has 10,000,001 bytes; the limit is 10,000,000\n",
    )


def test_an_invalid_file_hides_no_other_findings(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, one unclosed quote would hide the findings in all other files."""
    Path("sentinel.conf").write_text(SENTINEL)
    Path("redis.conf").write_text('requirepass "a\n')
    Path("other.conf").write_text("sentinel monitor shop\n")
    code, out, err = run_check(capsys, "redis.conf", "other.conf", "sentinel.conf")
    assert (code, FOUND in out) == (2, True)
    assert "other.conf:1: error: Redis rejects this line" in out
    assert err.startswith("redis.conf:1:1: a quote is never closed")


def test_an_empty_directory_is_reported(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, the error would claim that there is no design of that name."""
    Path("redis").mkdir()
    code, _, err = run_check(capsys, "redis/")
    assert (code, err) == (2, "redis/: this directory has no readable file\n")


def test_directories_supply_files_and_sites(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, users would have to name each copied file and its site."""
    for site, host in (("dc-a", "db1"), ("dc-a", "db2"), ("dc-b", "db3")):
        folder = Path(site, host, "etc")
        folder.mkdir(parents=True)
        (folder / "hostname").write_text(host, encoding="utf-8")
        text = "[galera]\nwsrep_cluster_address = gcomm://db1,db2,db3\n"
        (folder / "my.cnf").write_text(text, encoding="utf-8")
    code, out, _ = run_check(capsys, "dc-a", "dc-b")
    assert (code, "Galera: 3 - 2 at dc-a = 1 < 2" in out) == (1, True)


def test_the_last_line_says_what_to_do_next(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, the suggested command would refuse the user's files."""
    for text, last in {
        SENTINEL: "to see what each failure does: sengu a.conf --version=redis=7.0",
        "vrrp_script a {\n}": "keepalived alone cannot be simulated; "
        "add a configuration file for Redis",
    }.items():
        Path("a.conf").write_text(text)
        words = ["--version", "redis=7.0"] if text == SENTINEL else []
        _, _, err = run_check(capsys, "a.conf", *words)
        assert err.splitlines()[-1].startswith(f"sengu: {last}")


def test_a_configuration_file_is_not_a_design(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, simulating `patroni.yml` directly would report 18 missing keys."""
    Path("patroni.yml").write_text("scope: shop\nname: db1\nbootstrap: {dcs: {ttl: 30}}\n")
    assert main(["faults", "patroni.yml"]) == 2
    message = "patroni.yml: is a configuration file of Patroni, not a design; to convert it, run: "
    assert capsys.readouterr().err == f"{message}sengu design patroni.yml > my-design.yaml\n"


@pytest.mark.slow
def test_a_profile_without_store_faults_is_reported(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, a year without PostgreSQL crashes would be mistaken for the design's
    downtime.
    """
    noted = "PostgreSQL never crashes in patroni-3-hosts: no fault of cloud-2015 kills it"
    for profile, count in {"cloud-2015": 1, "cloud-2026": 0, "no-faults": 0}.items():
        main(["run", "patroni-3-hosts", "--profile", profile, "--years", "1", "--horizon", "1d"])
        assert capsys.readouterr().err.count(noted) == count


def test_an_unknown_file_is_skipped(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, `sengu check config/*` would fail whenever the directory also holds notes."""
    Path("sentinel.conf").write_text(SENTINEL)
    Path("safe.env").write_text("DATABASE_URL=postgres://db1/shop?tcp_user_timeout=30000")
    Path("notes.txt").write_text("Buy milk")
    Path("package.json").write_text('{"name": "shop"}')
    for known, expected in {"safe.env": 0, "sentinel.conf": 1}.items():
        code, out, err = run_check(capsys, "notes.txt", known, "package.json")
        assert (code, known in out) == (expected, True)
        assert [line.partition(":")[0] for line in err.splitlines()[:2]] == [
            "notes.txt",
            "./package.json",
        ]
    assert run_check(capsys, "notes.txt", "package.json")[0] == 2


def test_a_client_library_can_be_specified(capsys: pytest.CaptureFixture[str]) -> None:
    """Most URLs do not name their client library, and each library has its own options."""
    Path("a.env").write_text(f"A=postgres://a:{SECRET}@db1/shop\nB=redis://r1/0\n")
    _, out, _ = run_check(capsys, "a.env")
    assert out.count("of an unknown client") == 2
    code, out, err = run_check(capsys, "a.env", "--client", "node-postgres", "--client", "go-redis")
    assert (code, out.count("warning: ")) == (1, 1)
    assert "node-postgres, query_timeout not set: up to 15 min" in out
    assert "query_timeout=30000" in out
    assert err.endswith("sengu a.env --client=node-postgres --client=go-redis\n")
    assert "did you mean 'sequelize'?" in run_check(capsys, "a.env", "--client", "sequelise")[2]
    assert main(["design", "a.env", "--client", "go-redis"]) == 0
    assert "client: go-redis" in capsys.readouterr().out


def test_a_url_needs_no_file(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, a URL as the argument would be rejected as an unknown design."""
    url = f"postgresql://shop:{SECRET}@db1,db2/shop"
    code, out, err = run_check(capsys, url, "--client", "pgx")
    assert code == 1
    assert "Write instead: target_session_attrs=read-write in the URL" in out
    assert err == "sengu: to see what each failure does: sengu URL --client=pgx\n"
    assert main(["design", url]) == 0
    assert SECRET not in "".join(capsys.readouterr())
    code, _, err = run_check(capsys, f"ftp://a:{SECRET}@files")
    assert (code, err.startswith("URL: belongs to no supported")) == (2, True)


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (["design", "a.conf", "--version", "nonsense=3"], "--version: expected one of redis, "),
        (["design", "a.conf", "--version", "redis=new"], "redis=new: expected a number"),
        (
            ["check", "a.conf", "--version", "patroni=3"],
            "patroni=3: none of these files belongs to patroni",
        ),
        (["a.conf", "--client", "jedis"], "--client: these files contain no data store URL"),
        (
            ["design", "a.conf", "--site", "mars=10.9.*"],
            "--site mars=10.9.*: the pattern matches no host",
        ),
        (["design", "--template", "mysql", "--site", "a=b"], "cannot be combined with other"),
        *(
            ([*command, "sentinel-3-hosts", *message], "applies to configuration files")
            for command in (["check"], ["tune"], [])
            for message in (["--version", "redis=5"], ["--site", "a=b"], ["--client", "jedis"])
        ),
        (["sentinel-3-hosts", "--out", "b.yaml"], "--out: applies to configuration files"),
    ],
)
def test_an_option_without_effect_is_refused(
    words: list[str], message: str, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a typo would silently give the result for another version or site."""
    Path("a.conf").write_text(SENTINEL)
    assert main(words) == 2
    assert message in capsys.readouterr().err


def test_version_applies_to_every_kind_of_redis(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, a cluster, or a Redis without Sentinels, would be simulated as another
    version.
    """
    Path("a.conf").write_text("port 6379\nappendonly yes\n")
    node = f"{1:040x} 192.0.2.1:6379@16379 master - 0 0 1 connected 0-16383\n"
    Path("nodes.txt").write_text(node)
    for files in (["a.conf"], ["a.conf", "nodes.txt"]):
        main(["design", *files, "--version", "redis=5.0.9"])
        assert "version: 5.0.9" in capsys.readouterr().out
        main(["design", *files, "--version", "valkey=8.0.1"])
        assert "version: valkey-8.0.1" in capsys.readouterr().out


def test_a_role_with_only_a_monitor_says_what_to_pass(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, the user would not learn that Orchestrator's settings went unchecked."""
    Path("role").mkdir()
    Path("role/inventory").write_text("[managers]\nadmin1\n")
    Path("role/site.yml").write_text(
        "- hosts: managers\n  tasks:\n    - service: {name: orchestrator, state: started}\n"
    )
    code, _, err = run_check(capsys, "role")
    assert (code, "such as Orchestrator, pass the rendered file" in err) == (2, True)


@pytest.mark.parametrize(
    ("third", "options", "code"),
    [
        ("b", [], 1),
        ("b", ["--ignore", "too-few-sentinels-left"], 0),
        ("c", [], 0),
        ("c", ["--strict"], 1),
    ],
)
def test_an_error_in_a_design_fails_the_check(
    third: str, options: list[str], code: int, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, CI would pass a design that cannot fail over, or reject a mere warning."""
    Path("shop.yaml").write_text(
        "hosts: [a, b, c]\nredis: {shop: [a, b]}\napplications: {web: [c]}\n"
        f"sentinel: {{shop: {{processes: [a, b, {third}]}}}}\n"
    )
    status, out, err = run_check(capsys, "shop.yaml", *options)
    assert status == code and ": warning: " in out
    assert ("only with --strict" in err) == (code == 0)
