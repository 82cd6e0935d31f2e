"""What the commands of a check's script answer on a Redis server in each state.

The replies are those of redis-cli 8.8.0 with its output in a pipe, where each line of INFO ends in
a carriage return. ``redis_info.toml`` has the sections that do not depend on the role.
"""

import getopt
import re
import tomllib
from collections.abc import Sequence
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Final, NamedTuple

from sengu.experiments.config_files.base.shell.expansion import is_known
from sengu.experiments.config_files.base.shell.filters import Result


class RoleReplies(NamedTuple):
    """The reply to ROLE, and the first fields of INFO replication; both are empty if it is dead."""

    role: str
    replication: str


def _replica(link: str, state: str, age: str) -> RoleReplies:
    return RoleReplies(
        role=f"slave\n192.0.2.1\n6379\n{state}\n1400\n",
        replication=f"role:slave master_host:192.0.2.1 master_port:6379 master_link_status:{link} "
        f"master_last_io_seconds_ago:{age} master_sync_in_progress:0 slave_read_repl_offset:1400 "
        "slave_repl_offset:1400 slave_priority:100 slave_read_only:1 replica_announced:1 "
        "connected_slaves:0",
    )


MASTER: Final = RoleReplies(
    role="master\n1400\n192.0.2.2\n6379\n1400\n",
    replication="role:master connected_slaves:1 "
    "slave0:ip=192.0.2.2,port=6379,state=online,offset=1400,lag=0",
)
LONE_MASTER: Final = RoleReplies("master\n1400\n\n", "role:master connected_slaves:0")
REPLICA: Final = _replica("up", "connected", "1")
ORPHANED_REPLICA: Final = _replica("down", "connect", "-1 master_link_down_since_seconds:9")
DEAD: Final = RoleReplies("", "")

_CLIENTS: Final = ("redis-cli", "valkey-cli", "keydb-cli")
_LONG_OPTIONS: Final = (
    *("raw", "no-auth-warning", "tls", "insecure"),
    *("user=", "pass=", "cacert=", "cacertdir=", "cert=", "key=", "sni="),
)
_LOOPBACK: Final = re.compile(r"localhost|127\.[\d.]+|::1|0\.0\.0\.0")
_DEFAULT_PORT: Final = "6379"
_REFUSED: Final = "Could not connect to Redis at 127.0.0.1:6379: Connection refused\n"


@cache
def _read_sections() -> dict[str, str]:
    return tomllib.loads(Path(__file__).with_name("redis_info.toml").read_text(encoding="utf-8"))


class LocalServer(NamedTuple):
    """The names and addresses of a check's own host, and its service's port if that is known."""

    hosts: tuple[str, ...] = ()
    port: str = ""


@dataclass
class RedisStub:
    """Answers the commands that ask about the local Redis server.

    Attributes:
        listed: the number of addresses that Consul's DNS has for the master's name.
        was_asked: whether a script has called the client.
    """

    server: LocalServer
    state: RoleReplies
    listed: int = 1
    was_asked: bool = False

    def answer(self, name: str, arguments: Sequence[str]) -> Result | None:
        """Return the result of a command; None if it is unknown."""
        line = " ".join(arguments)
        if name in _CLIENTS:
            self.was_asked = True
            return self._answer_client(arguments)
        if name in ("host", "dig") and re.search(r"\.service\.", line):
            return self._answer_lookup(name, arguments)

        finds_process = name in ("pgrep", "pidof") and re.search("(?:redis|valkey)-server$", line)
        port = self.server.port or _DEFAULT_PORT
        opens_port = name == "nc" and re.search(rf"-\w*z.* (?:{_LOOPBACK.pattern}) {port}$", line)
        is_dead = self.state == DEAD
        if finds_process:
            return Result("", 1) if is_dead else Result("700\n")
        return Result("", int(is_dead)) if opens_port else None

    def _answer_lookup(self, name: str, arguments: Sequence[str]) -> Result | None:
        addresses = [f"192.0.2.{number + 1}" for number in range(self.listed)]
        if name == "host":
            return Result("".join(f"name.consul has address {address}\n" for address in addresses))
        if "+short" in arguments:
            return Result("".join(f"{address}\n" for address in addresses))
        return None

    def _answer_client(self, arguments: Sequence[str]) -> Result | None:
        # A placeholder that is not the value of an option stands for options, such as a password.
        words = [
            word
            for previous, word in zip(["", *arguments], arguments, strict=False)
            if is_known(word) or _takes_value(previous) or word is arguments[-1]
        ]
        try:
            options, request = getopt.getopt(words, "a:ceh:n:p:s:t:2", _LONG_OPTIONS)
        except getopt.GetoptError:
            return None

        command, *sections = [word.lower() for word in request] or [""]
        if command != "ping" and not self._is_local(dict(options)):
            return None
        if self.state == DEAD:
            return Result("", 1, _REFUSED)

        match command, sections:
            case "ping", []:
                return Result("PONG\n")
            case "role", []:
                return Result(self.state.role)
            case "info", _:
                return self._answer_info(sections)
        return None

    def _is_local(self, options: dict[str, str]) -> bool:
        """Return whether the client connects to the service's own server; a placeholder does."""
        host = options.get("-h", "localhost")
        port = options.get("-p", _DEFAULT_PORT)
        is_own_host = _LOOPBACK.fullmatch(host) or host in self.server.hosts or not is_known(host)
        is_own_port = port == self.server.port if self.server.port else port != "26379"
        return "-s" in options or bool(is_own_host and (is_own_port or not is_known(port)))

    def _answer_info(self, names: Sequence[str]) -> Result | None:
        sections = dict(_read_sections())
        sections["replication"] = f"{self.state.replication} {sections['replication']}"
        if not set(names) <= {*sections, "default", "all"}:
            return None

        texts = []
        for name, fields in sections.items():
            if not names or {name, "default", "all"}.intersection(names):
                lines = [f"# {name.title()}", *fields.split()]
                texts.append("".join(f"{line}\r\n" for line in lines))
        return Result("\r\n".join(texts))


def _takes_value(option: str) -> bool:
    return bool(re.fullmatch("-[ahnpst]", option)) or f"{option[2:]}=" in _LONG_OPTIONS
