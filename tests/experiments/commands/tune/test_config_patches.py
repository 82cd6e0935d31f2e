"""Patching timeouts into configuration files must change nothing else."""

import subprocess
from pathlib import Path

import pytest

from sengu.experiments.commands.tune.patch import (
    Patch,
    build_patch,
    collect_edits,
    commands,
    find_timeout_edits,
)
from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.assembly.reading import parse_configs, read_configs
from sengu.experiments.config_files.base.edits import format_like
from tests.support.machine import require_program

PATRONI = """\
scope: shop
name: db1
postgresql: {connect_address: "192.0.2.11:5432"}
bootstrap:
  dcs:
    # Wie lange? f\xfcr alle
    "ttl": '30'   # seconds
    retry_timeout: 10
"""
HAPROXY = """\
listen primary
    option httpchk GET /primary
    default-server inter 3000 fall 3  # as in the manual
    server db1 192.0.2.11:5432 check port 8008
    server db2 192.0.2.12:5432 check port 8008 inter 5s
listen replicas
    option httpchk GET /replica
    server db2 192.0.2.12:5432 check port 8008
"""
SENTINEL = """\
sentinel monitor shop 192.0.2.11 6379 2
sentinel down-after-milliseconds shop 30000
"""
KEEPALIVED = """\
vrrp_script alive {
    script "/usr/bin/pgrep haproxy"
    interval 2
}
vrrp_instance one
{
    virtual_router_id 51
    virtual_ipaddress { 192.0.2.100 }
    track_script { alive }
}
"""
MONITOR = "exec mysqlfailover --master=me@db1 --slaves=me@db2\n"


def apply_patch(folder: Path, files: dict[str, str], changes: dict[str, str]) -> Patch:
    """Write the files, apply the patch for these changes, and return it."""
    for name, text in files.items():
        (folder / name).write_bytes(text.encode("latin-1"))
    configs = [*read_configs(str(folder / name)) for name in files]
    deployment = Deployment(configs)
    patch = build_patch(
        edit
        for path, value in changes.items()
        for edit in find_timeout_edits(deployment, path.split("."), value)
    )
    if patch.text:
        require_program("patch")
        subprocess.run(
            ["patch", "-p0", "--binary"], input=patch.text, cwd=patch.folder, check=True,
            capture_output=True,
        )  # fmt: skip
    return patch


def list_changed_lines(folder: Path, name: str, before: str) -> list[str]:
    """Return the lines that are new in a file."""
    after = (folder / name).read_bytes().decode("latin-1")
    old, new = before.splitlines(keepends=True), after.splitlines(keepends=True)
    assert len(new) >= len(old)
    return [line.strip() for line in new if line not in old]


CASES = {
    "patroni.yml": (
        PATRONI,
        {"patroni.shop.ttl": "20s", "patroni.shop.loop-wait": "5s"},
        ["loop_wait: 5", "\"ttl\": '20'   # seconds"],
    ),
    "haproxy.cfg": (
        HAPROXY,
        {"haproxy.proxy.listen.primary.inter": "1s", "haproxy.proxy.listen.replicas.inter": "1s"},
        [
            "default-server inter 1000 fall 3  # as in the manual",
            "server db2 192.0.2.12:5432 check port 8008 inter 1s",
            "default-server inter 1s",
        ],
    ),
    "sentinel.conf": (
        SENTINEL,
        {"sentinel.shop.down-after-milliseconds": "5s", "sentinel.shop.failover-timeout": "1min"},
        ["sentinel failover-timeout shop 60000", "sentinel down-after-milliseconds shop 5000"],
    ),
    "redis.conf": (
        "cluster-enabled yes\ncluster-node-timeout 15000\n",
        {"redis-cluster.cache.cluster-node-timeout": "5s"},
        ["cluster-node-timeout 5000"],
    ),
    "keepalived.conf": (
        KEEPALIVED,
        {
            "keepalived.address.track-script.alive.interval": "1s",
            "keepalived.address.advert-int": "2s",
        },
        ["interval 1", "advert_int 2"],
    ),
    "monitor.sh": (
        MONITOR,
        {"mysqlfailover.monitor.interval": "5s"},
        ["exec mysqlfailover --interval=5 --master=me@db1 --slaves=me@db2"],
    ),
}  # fmt: skip


@pytest.mark.parametrize("name", CASES)
@pytest.mark.parametrize("end", ["\n", "\r\n"])
def test_only_the_values_change(tmp_path: Path, name: str, end: str) -> None:
    """If this fails, the user's comments, quotes, units, line endings or encoding would be lost."""
    text, changes, expected = CASES[name]
    before = text.replace("\n", end)
    assert not apply_patch(tmp_path, {name: before}, changes).by_hand
    assert list_changed_lines(tmp_path, name, before) == expected
    after = (tmp_path / name).read_bytes()
    assert after.count(end.encode()) == after.count(b"\n")


def test_a_file_may_lack_a_final_newline(tmp_path: Path) -> None:
    """If this fails, `patch` would refuse the last hunk, or add a newline."""
    apply_patch(
        tmp_path, {"s.conf": SENTINEL.rstrip()}, {"sentinel.shop.down-after-milliseconds": "5s"}
    )
    assert (tmp_path / "s.conf").read_text(encoding="utf-8").endswith(" shop 5000")


@pytest.mark.parametrize("variable", ["{{ patroni_ttl }}", "${TTL:-30}", "$TTL", "@TTL@"])
def test_placeholders_are_preserved(tmp_path: Path, variable: str) -> None:
    """If this fails, a template that all hosts share would lose its variable."""
    text = PATRONI.replace("'30'", f"'{variable}'")
    patch = apply_patch(tmp_path, {"patroni.yml.j2": text}, {"patroni.shop.ttl": "20s"})
    assert not patch.text
    assert patch.by_hand == (f"{tmp_path / 'patroni.yml.j2'}:7: ttl: 20",)


def test_values_keep_the_unit_of_the_file() -> None:
    """If this fails, a minute would become a millisecond."""
    assert format_like("1min", "30s", "ms") == "60s"
    assert format_like("1500ms", "3s", "ms") == "1500ms"
    assert format_like("20s", "3000", "ms") == "20000"
    assert format_like("5", "3", "ms") == "5"
    assert format_like("90s", "1m", "ms") == "90s"
    with pytest.raises(ValueError, match="whole number"):
        format_like("1500ms", "3", "s")


def test_running_programs_need_commands() -> None:
    """Patroni and Sentinel keep their old values, whatever their files say."""
    values = {
        ("patroni", "pg", "ttl"): "20s",
        ("patroni", "pg", "loop-wait"): "5s",
        ("sentinel", "shop", "down-after-milliseconds"): "5s",
        ("redis-cluster", "cache", "cluster-node-timeout"): "5s",
    }
    assert [*commands(values)] == [
        "# on a Patroni host, using its configuration file:",
        "patronictl -c /etc/patroni/config.yml edit-config -s ttl=20 -s loop_wait=5",
        "# on the host of each Sentinel:",
        "redis-cli -p 26379 sentinel set shop down-after-milliseconds 5000",
        "# on any host:",
        "redis-cli --cluster call NODE:6379 CONFIG SET cluster-node-timeout 5000",
    ]


KNOWN = """\
port 5000
sentinel myid aa
sentinel monitor my_shop 192.0.2.11 6379 2
sentinel known-sentinel my_shop 192.0.2.12 26379 bb
sentinel known-sentinel my_shop 192.0.2.13 26380 cc
"""


def list_sentinel_commands(**texts: str) -> list[str]:
    """Return the commands that change an option on all Sentinels of these files."""
    configs = [*parse_configs(text, name) for name, text in texts.items()]
    values = {("sentinel", "my_shop", "parallel-syncs"): "2"}
    return [line.removeprefix("redis-cli ") for line in commands(values, Deployment(configs))]


def test_every_sentinel_gets_the_command() -> None:
    """If this fails, one Sentinel would wait 5 s and the others 30 s, so the failover would take as
    long as before.
    """
    setting = "sentinel set my_shop parallel-syncs 2"
    others = [f"-h 192.0.2.12 -p 26379 {setting}", f"-h 192.0.2.13 -p 26380 {setting}"]
    assert list_sentinel_commands(a=KNOWN) == [*others, "# on the host of a:", f"-p 5000 {setting}"]
    assert list_sentinel_commands(a=f"requirepass x\nbind 192.0.2.11\n{KNOWN}") == [
        *(line.replace(" sentinel", " --askpass sentinel", 1) for line in others),
        f"-h 192.0.2.11 -p 5000 --askpass {setting}",
    ]
    second = KNOWN.replace("aa", "bb").replace("192.0.2.12 26379 bb", "192.0.2.11 5000 aa")
    assert sorted(list_sentinel_commands(a=KNOWN, b=second)) == sorted(
        [*others, f"-h 192.0.2.11 -p 5000 {setting}"]
    )


def test_changing_advert_int_needs_a_procedure() -> None:
    """If this fails, two hosts would hold the address between the first reload and the second."""
    values = {("keepalived", "address", "advert-int"): "1s"}
    assert "stop keepalived on the hosts without the address" in "".join(commands(values))
    files = parse_configs(f"global_defs {{\n vrrp_version 3\n}}\n{KEEPALIVED}", "keepalived.conf")
    assert not [*commands(values, Deployment(files))]


FLOW = "bootstrap:\n  dcs: {loop_wait: 10}\npostgresql: {listen: '*:5432'}\n"
JSON = '{\n  "loop_wait": 10,\n  "ttl": 30\n}\n'
SHARED = "defaults\n  default-server inter 5s\n"
ONE_OWN = HAPROXY.replace("inter 3000 ", "").replace(" inter 5s", "")
ONE_OWN = ONE_OWN.replace("5432 check", "5432 check inter 5s", 1)
TWO_PAIRS = f"{KEEPALIVED}vrrp_instance MAIL {{\n  advert_int 5\n"
TWO_PAIRS += "  virtual_ipaddress { 198.51.100.9 }\n}\n"
UNUSUAL = {
    "braces": ("patroni.yml", FLOW, "patroni.shop.ttl", "20s", ["dcs: {ttl: 20, loop_wait: 10}"]),
    "JSON": ("p.json", JSON, "patroni.shop.retry-timeout", "5s", ['"retry_timeout": 5,']),
    "a server with its own value": (
        "haproxy.cfg", ONE_OWN, "haproxy.proxy.listen.primary.inter", "1min",
        [
            "default-server inter 60s fall 3  # as in the manual",
            "server db1 192.0.2.11:5432 check inter 60s port 8008",
        ],
    ),
    "a shared default": (
        "haproxy.cfg", SHARED + HAPROXY, "haproxy.proxy.listen.replicas.inter", "1s",
        ["default-server inter 1s"],
    ),
    "another address": (
        "keepalived.conf", TWO_PAIRS, "keepalived.address.advert-int", "2s", ["advert_int 2"],
    ),
    "a quorum": (
        "sentinel.conf", SENTINEL, "sentinel.shop.quorum", "3",
        ["sentinel monitor shop 192.0.2.11 6379 3"],
    ),
    "an existing option": (
        "monitor.sh", MONITOR.replace("r -", "r --interval=15 -"), "mysqlfailover.monitor.interval",
        "5s", ["exec mysqlfailover --interval=5 --master=me@db1 --slaves=me@db2"],
    ),
}  # fmt: skip


@pytest.mark.parametrize("name", UNUSUAL)
def test_unusual_files_are_patched_correctly(tmp_path: Path, name: str) -> None:
    """If this fails, the patch would apply, but the program would ignore it or fail to start."""
    file, text, path, value, expected = UNUSUAL[name]
    assert not apply_patch(tmp_path, {file: text}, {path: value}).by_hand
    assert list_changed_lines(tmp_path, file, text) == expected
    # The file now has the value, so a second patch is empty.
    after = Deployment(read_configs(str(tmp_path / file)))
    assert not build_patch(find_timeout_edits(after, path.split("."), value)).text


UNPATCHABLE = {
    "a comment that Sentinel parses as values": (
        "sentinel.conf", f"{SENTINEL.rstrip()} # half a minute\n",
        "sentinel.shop.down-after-milliseconds", "5s",
    ),
    "a fraction for whole seconds": (
        "keepalived.conf", KEEPALIVED, "keepalived.address.track-script.alive.interval", "500ms",
    ),
    "an option with another name in the file": (
        "haproxy.cfg", HAPROXY, "haproxy.proxy.timeout-connect", "5s",
    ),
    "a value without a program": ("haproxy.cfg", HAPROXY, "redis.shop.appendonly", "yes"),
}  # fmt: skip


@pytest.mark.parametrize("name", UNPATCHABLE)
def test_unpatchable_changes_are_left_to_the_operator(tmp_path: Path, name: str) -> None:
    """If this fails, the change would be written wrongly, or silently dropped."""
    file, text, path, value = UNPATCHABLE[name]
    (tmp_path / file).write_text(text)
    deployment = Deployment(read_configs(str(tmp_path / file)))
    patch = build_patch(collect_edits(deployment, {tuple(path.split(".")): value}))
    assert not patch.text
    assert len(patch.by_hand) == 1


@pytest.mark.parametrize(
    "secret", ["sentinel auth-pass shop s3cret", "user peers on >s3cret +@all", "# ask for s3cret"]
)
def test_a_patch_has_no_context(tmp_path: Path, secret: str) -> None:
    """Users share patches, and any line beside the change may hold a secret."""
    text = SENTINEL.replace("\n", f"\n{secret}\n", 1)
    patch = apply_patch(tmp_path, {"s.conf": text}, {"sentinel.shop.down-after-milliseconds": "5s"})
    assert patch.text.splitlines()[2:] == [
        b"@@ -3,1 +3,1 @@",
        b"-sentinel down-after-milliseconds shop 30000",
        b"+sentinel down-after-milliseconds shop 5000",
    ]
    assert list_changed_lines(tmp_path, "s.conf", text) == [
        "sentinel down-after-milliseconds shop 5000"
    ]


def test_an_insertion_finds_its_place_in_a_changed_file(tmp_path: Path) -> None:
    """If this fails, an option could land above `sentinel monitor`, which Sentinel refuses."""
    require_program("patch")
    file = tmp_path / "s.conf"
    file.write_text(SENTINEL)
    deployment = Deployment(read_configs(str(file)))
    path = ("sentinel", "shop", "failover-timeout")
    patch = build_patch(find_timeout_edits(deployment, path, "1min"))

    file.write_text(f"port 26379\ndir /tmp\n{SENTINEL}")
    subprocess.run(["patch", "-sp0"], input=patch.text, cwd=patch.folder, check=True)
    assert file.read_text().splitlines()[2:4] == [
        "sentinel monitor shop 192.0.2.11 6379 2",
        "sentinel failover-timeout shop 60000",
    ]


@pytest.mark.parametrize(
    "option",
    [
        "--candidates=me:s3cret@db2",
        "--candidates='me:s3cret word@db2'",
        "--rpl-user=rpl:s3cret",
        "--disc me:s3cret",
        "--exec-before='/opt/fence.sh s3cret'",
        "# the password is s3cret",
    ],
)
def test_a_line_with_a_secret_is_edited_manually(tmp_path: Path, option: str) -> None:
    """A patch repeats each line that it changes."""
    text = MONITOR.replace("\n", f" {option}\n")
    patch = apply_patch(tmp_path, {"monitor.sh": text}, {"mysqlfailover.monitor.interval": "5s"})
    assert not patch.text
    assert patch.by_hand == (f"{tmp_path / 'monitor.sh'}:1: --interval=5",)


def test_a_line_is_inserted_beside_a_secret(tmp_path: Path) -> None:
    """If this fails, the patch would quote a command with a password, or lose the new option."""
    text = KEEPALIVED.replace("pgrep haproxy", "redis-cli -a s3cret ping")
    changes = {
        "keepalived.address.track-script.alive.fall": "3",
        "keepalived.address.advert-int": "2s",
    }
    patch = apply_patch(tmp_path, {"k.conf": text}, changes)
    assert b"s3cret" not in patch.text
    assert (tmp_path / "k.conf").read_text().splitlines()[1] == "    fall 3"
    assert list_changed_lines(tmp_path, "k.conf", text) == ["fall 3", "advert_int 2"]


def test_a_name_is_no_secret(tmp_path: Path) -> None:
    """If this fails, users whose master is called `auth` would get no patch."""
    text = SENTINEL.replace("shop", "auth")
    patch = apply_patch(tmp_path, {"s.conf": text}, {"sentinel.auth.down-after-milliseconds": "5s"})
    assert patch.text and not patch.by_hand
