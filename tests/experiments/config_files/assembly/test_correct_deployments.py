"""Property: an unrelated service, a split file or other quoting changes no error and no store."""

import json
from dataclasses import dataclass, replace
from pathlib import Path
from random import Random

import pytest

import sengu
from tests.support.deployments import design_of, write

PASSWORDS = ("s3cret", "two words", r"tr0ub\4dor", "grün #1", "a\\n b", "it's", 'a"b', "pa$$word")
UNRELATED_OPTIONS = (
    ["requirepass", "other-1"],
    ["protected-mode", "yes"],
    ["rename-command", "CONFIG", ""],
    ["save", ""],
    ["min-replicas-to-write", "2"],
)
PROXY_DEFAULTS = [
    "mode tcp",
    "timeout connect 3s",
    "timeout server 40s",
    "timeout check 2s",
    "default-server check inter 1s",
    "default-server fall 2 on-marked-down shutdown-sessions",
]
LAYOUTS = ("addresses", "wildcards", "compose")

Lines = list[list[str]]


def list_spellings(word: str) -> list[str]:
    """Return the ways to write a word in a file of Redis."""
    escaped = word.replace("\\", "\\\\").replace('"', '\\"')
    hexadecimal = "".join(f"\\x{byte:02x}" for byte in word.encode())
    spellings = [f'"{escaped}"', f'"{hexadecimal}"', "'" + word.replace("'", "\\'") + "'"]
    if word and not set(word) & set(" '\""):
        spellings.append(word)
    return spellings


@dataclass
class Repository:
    """Three Redis servers and Sentinels behind HAProxy; ``random`` varies how they are written."""

    layout: str
    password: str
    auth_pass: str
    random: Random | None = None

    def address(self, name: str) -> str:
        if self.layout == "compose":
            return name
        return f"192.0.2.{1 if name.startswith('r') else 9}{name[-1]}"

    def list_servers(self) -> dict[str, Lines]:
        common = [["appendonly", "yes"]]
        common += [[option, self.password] for option in ("requirepass", "masterauth")]
        # Only the last line moves to an included file, where Redis could not rewrite its role.
        replica = [["replicaof", self.address("r1"), "6379"], *common]
        servers = {"r1": common, "r2": replica, "r3": replica}
        if self.random:
            options = [["maxmemory", "1gb"], *self.random.sample(UNRELATED_OPTIONS, 2)]
            name = self.random.choice(["cache", "tasks"])
            servers[f"{name}1"] = options
            if self.random.random() < 0.5:
                servers[f"{name}2"] = [*options, ["replicaof", f"{name}1", "6379"]]
        return servers

    def format_lines(self, lines: Lines) -> str:
        text = ""
        for *words, value in lines:
            spellings = list_spellings(value)
            spelled = self.random.choice(spellings) if self.random else spellings[0]
            text += f"{' '.join(words)} {spelled}\n"
        return text

    def write_file(self, path: Path, lines: Lines) -> None:
        if self.random and self.random.random() < 0.5:
            part = f"{path.stem}-more.conf"
            write(path.parent, {part: self.format_lines(lines[-1:])})
            text = f"{self.format_lines(lines[:-1])}include {part}\n"
        else:
            text = self.format_lines(lines)
        write(path.parent, {path.name: text})

    def write_proxy(self, directory: Path) -> None:
        listen = "listen redis\n bind :6380\n option tcp-check\n"
        listen += " tcp-check expect string role:master\n"
        for name in ("r1", "r2", "r3"):
            listen += f" server {name} {self.address(name)}:6379\n"

        lines = ["defaults base", *PROXY_DEFAULTS, ""]
        first, second = "haproxy.cfg", ""
        if self.random:
            lines.insert(self.random.randrange(1, len(lines)), "defaults db from base")
            first, second = self.random.choice(
                [
                    ("haproxy.cfg", ""),
                    ("haproxy.cfg", "backends.cfg"),
                    ("haproxy.cfg", "conf.d/redis.cfg"),
                    ("conf.d/00-base.cfg", "conf.d/10-redis.cfg"),
                ]
            )

        head = "global\n daemon\n" + "\n".join(lines)
        write(directory, {first: head, second: listen} if second else {first: head + listen})

    def write_all(self, directory: Path) -> Path:
        services: dict[str, object] = {}
        for name, lines in self.list_servers().items():
            if self.layout == "compose":
                words = [word for key, *values in lines for word in (f"--{key}", *values)]
                command = ["redis-server", *(word.replace("$", "$$") for word in words)]
                services[name] = {"image": "redis:7.2", "command": command}
            else:
                address = self.address(name) if self.layout == "addresses" else "0.0.0.0"
                self.write_file(directory / name / "redis.conf", [["bind", address], *lines])

        for name in ("s1", "s2", "s3"):
            lines = [
                ["sentinel resolve-hostnames", "yes"],
                ["sentinel monitor shop", self.address("r1"), "6379", "2"],
                ["sentinel auth-pass shop", self.auth_pass],
            ]
            self.write_file(directory / name / "sentinel.conf", lines)
            services[name] = {
                "image": "redis:7.2",
                "command": "redis-sentinel /etc/s/sentinel.conf",
                "volumes": [f"./{name}:/etc/s"],
            }

        if self.layout == "compose":
            write(directory, {"compose.yaml": json.dumps({"services": services}, indent=2)})
        self.write_proxy(directory / "lb")
        return directory


def list_errors(directory: Path) -> set[str]:
    findings = sengu.check(directory)
    return {finding.rule.name for finding in findings if finding.rule.level == "error"}


@pytest.mark.parametrize("layout", LAYOUTS)
@pytest.mark.parametrize("seed", range(len(PASSWORDS)))
def test_a_variant_is_read_like_the_original(tmp_path: Path, layout: str, seed: int) -> None:
    """If this fails, correct files get an error, or a draft with other servers or settings."""
    password = PASSWORDS[seed % len(PASSWORDS)]
    repository = Repository(layout, password, auth_pass=password)
    original = repository.write_all(tmp_path / "original")
    variant = replace(repository, random=Random(f"{layout} {seed}")).write_all(tmp_path / "variant")
    assert list_errors(variant) == set()

    expected = design_of(original)
    drafted = design_of(variant)
    assert len(expected.redis["shop"].replicas) == 2
    assert drafted.redis == expected.redis
    assert drafted.sentinel == expected.sentinel
    assert drafted.haproxy == expected.haproxy


@pytest.mark.parametrize("layout", LAYOUTS)
@pytest.mark.parametrize("seed", range(4))
def test_a_variant_hides_no_error(tmp_path: Path, layout: str, seed: int) -> None:
    """If this fails, the first property holds only because nothing counts as proven."""
    repository = Repository(layout, PASSWORDS[seed], auth_pass="words", random=Random(seed))
    assert list_errors(repository.write_all(tmp_path)) == {"sentinel-cannot-log-in"}
