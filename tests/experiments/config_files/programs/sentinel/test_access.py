"""Passwords are compared in every role, and an old Sentinel must not bind loopback first."""

from hashlib import sha256
from pathlib import Path

import pytest

import sengu
from tests.support.deployments import rules, write

REPLICA = "master-cannot-log-in"
SENTINEL = "sentinel-cannot-log-in"
PEERS = "sentinel-passwords-differ"

REQUIRES = "requirepass s3cret\n"
SENDS = "masterauth s3cret\n"
BOTH = REQUIRES + SENDS
OTHER = BOTH.replace("s3cret", "s3cret2")
REWRITTEN = f"{BOTH}user default on #{sha256(b's3cret').hexdigest()} ~* &* +@all\n"
AUTH = "sentinel auth-pass shop s3cret\n"
WRONG = AUTH.replace("s3cret", "s3cret2")


def group(
    servers: list[str], sentinel: str | None, name: str = "shop", port: int = 6379
) -> dict[str, str]:
    files = {}
    for number, lines in enumerate(servers, 1):
        role = f"replicaof 192.0.2.11 {port}\n" if number > 1 else ""
        common = f"bind 192.0.2.1{number}\nport {port}\nappendonly yes\n"
        files[f"r{number}/{name}.conf"] = common + role + lines
        if sentinel is not None:
            monitor = f"sentinel monitor {name} 192.0.2.11 {port} 2\n"
            files[f"r{number}/sentinel-{name}.conf"] = monitor + sentinel.replace("?", str(number))
    return files


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        (group([BOTH] * 3, AUTH), set()),
        (group([""] * 3, AUTH), set()),
        (group([REQUIRES, SENDS, SENDS], AUTH), {REPLICA}),
        (group([BOTH, SENDS, SENDS], AUTH), {REPLICA}),
        (group([REQUIRES, BOTH, BOTH], AUTH), {REPLICA}),
        (group([SENDS] * 3, ""), {REPLICA}),
        (group([BOTH, BOTH, OTHER], AUTH), {REPLICA, SENTINEL}),
        (group([BOTH, BOTH, f"{SENDS}replica-priority 0"], AUTH), set()),
        (group([BOTH] * 3, WRONG), {SENTINEL}),
        (group([REWRITTEN] * 3, WRONG), {SENTINEL}),
        (group([BOTH] * 3, f"{WRONG}sentinel auth-user shop watcher"), set()),
        (group([f"{BOTH}user default on >s3cret >s3cret2 +@all"] * 3, WRONG), set()),
        (group([f"{REQUIRES}masteruser copy\nmasterauth s3cret2"] * 3, AUTH), set()),
        (group([f"{REQUIRES}primaryauth s3cret"] * 3, AUTH), set()),
        (group([BOTH] * 3, "sentinel auth-pass shop $SECRET"), set()),
        (group([BOTH] * 3, "sentinel auth-pass shop {{ secret }}"), set()),
        (group([BOTH, BOTH, "include /missing/secrets.conf"], AUTH), set()),
        (group([BOTH] * 3, AUTH) | group([""] * 3, "", "cart", 6380), set()),
        (group([BOTH] * 3, WRONG) | group([""] * 3, "", "cart", 6380), {SENTINEL}),
        (group([BOTH] * 3, AUTH) | {"cache/redis.conf": "bind 192.0.2.99\nappendonly yes"}, set()),
        (group([REQUIRES, SENDS], None), set()),
        (group([REQUIRES, OTHER], None), {REPLICA}),
        (group([""] * 3, "requirepass s3cret?"), {PEERS}),
        (group([""] * 3, REQUIRES), set()),
    ],
)
def test_passwords(tmp_path: Path, files: dict[str, str], expected: set[str]) -> None:
    """If this fails, a login that fails is missed, a working one is reported, or a secret leaks."""
    findings = sengu.check(write(tmp_path, files))
    assert {finding.rule.name for finding in findings} & {REPLICA, SENTINEL, PEERS} == expected
    assert "s3cret" not in f"{findings.json()} {sengu.draft(tmp_path)}"


def test_an_image_may_set_the_password(tmp_path: Path) -> None:
    """If this fails, a password in a container's environment counts as missing."""
    compose = """services:
  r1:
    image: bitnami/redis:7.2
    environment: [REDIS_REPLICATION_MODE=master, REDIS_PASSWORD=s3cret]
  r2: {image: "redis:7.2", command: redis-server --replicaof r1 6379 --masterauth s3cret}
"""
    assert REPLICA not in rules(write(tmp_path, {"compose.yaml": compose}))


@pytest.mark.parametrize(
    ("addresses", "version", "fails"),
    [
        ("127.0.0.1 192.0.2.1?", "6.2.6", True),
        ("::1 192.0.2.1?", "5.0", True),
        ("192.0.2.1? 127.0.0.1", "6.2.6", False),
        ("127.0.0.1 192.0.2.1?", "7.0.15", False),
        ("127.0.0.1 192.0.2.1?", "", False),
    ],
)
def test_the_first_address(tmp_path: Path, addresses: str, version: str, fails: bool) -> None:
    """If this fails, Sentinels that reach no other host "survive", or working ones do not."""
    write(tmp_path, group([""] * 3, f"bind {addresses}"))
    draft = sengu.draft(tmp_path, versions={"redis": version} if version else {})
    assert ("[loopback-bound-first]" in draft) == fails
