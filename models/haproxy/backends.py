"""The sections of HAProxy that have servers: whose these are, and which of them a check lets pass.

A port says little: PostgreSQL, a pooler and a script of Galera can all stand behind any number. So
a section belongs to the data store that its check speaks to, or to that whose servers it lists.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property
from typing import TYPE_CHECKING, Final, Literal

from sengu.models.base.files.addresses import Address, address_of
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.placeholders import is_placeholder

if TYPE_CHECKING:
    from sengu.models.assembly.configs.config import Config
    from sengu.models.assembly.configs.deployment import Deployment

Passes = Literal["leader", "readers", "anyone", "unknown"]
"""Which servers a check finds up: the leader alone, those that may be read from, each that runs; or
what a script decides."""

_KINDS: Final = (
    "httpchk",
    "tcp-check",
    "redis-check",
    "mysql-check",
    "pgsql-check",
    "external-check",
    "smtpchk",
    "ldap-check",
    "spop-check",
    "ssl-hello-chk",
)
_SPEAKS: Final[dict[str, str]] = {
    "redis-check": "redis",
    "mysql-check": "mysql",
    "pgsql-check": "postgresql",
}
_OPTIONS: Final = {"server": 3, "server-template": 4, "default-server": 1}
"""Where the options begin in such a line."""

_WITH_VALUE: Final = (
    *("port", "inter", "fastinter", "downinter", "rise", "fall", "on-marked-down", "on-error"),
    *("weight", "maxconn", "minconn", "maxqueue", "slowstart", "cookie", "addr", "source"),
    *("init-addr", "init-state", "resolvers", "ca-file", "crt", "verify", "verifyhost", "sni"),
    "check-sni",
)
"""Options with a value behind them."""

_MOST: Final = 1000
"""Servers of one template: what a slip of the finger adds would fill the memory."""

_ROLE: Final = re.compile(r"role:([\w-]+)")
_REQUEST: Final = re.compile(r"(?:GET|HEAD|OPTIONS) (/\S*)")

_LEADER: Final = re.compile("(?<!standby.)leader|master|primary|read-write")
_READERS: Final = re.compile("replica|read-only|sync|quorum|standby.leader")
_ANYONE: Final = re.compile(
    "health|/(patroni|liveness|readiness|cluster|history|config|metrics|failsafe)"
)
_OF_PATRONI: Final = re.compile(
    "[A-Z]*/(master|primary|read-write|leader|standby[_-]leader|replica|read-only(-sync|-quorum)?"
    "|a?sync(hronous)?|quorum)/?"
)
"""Patroni looks for such words anywhere in the path (``patroni/api.py``, ``do_GET``)."""


@dataclass(frozen=True)
class ServerLine:
    """A ``server`` or ``server-template``, and the ``default-server`` lines that hold for it.

    These add up: each changes what the lines above it have set, for the servers below it
    (``src/server.c``: a new server copies the settings that its section has by then).

    Attributes:
        line: where it stands.
        above: the ``default-server`` lines, the nearest first.
    """

    line: Directive
    above: tuple[Directive, ...]

    @property
    def name(self) -> str:
        """Its name in HAProxy."""
        return (*self.line.words, "")[1]

    @property
    def address(self) -> Address:
        """The address of the server."""
        return address_of((*self.line.words, "", "", "")[_OPTIONS[self.line.words[0]] - 1])

    @property
    def count(self) -> int:
        """How many servers the line stands for: a template has a number or a range, ``1-3``."""
        if self.line.words[0] == "server":
            return 1
        first, dash, last = (*self.line.words, "")[2].partition("-")
        if not (first.isdecimal() and (last.isdecimal() or not dash)):
            return 1
        count = int(last) - int(first) + 1 if dash else int(first)
        return min(max(count, 0), _MOST)

    def option(self, *names: str) -> Directive | None:
        """The first of these options that holds, with its value and the line that sets it."""
        for line in (self.line, *self.above):
            words = line.words
            for place in reversed(range(_OPTIONS[words[0]], len(words))):
                if words[place] in names:
                    return Directive(words[place : place + 2], line.mark)
        return None

    @property
    def checked(self) -> bool:
        """Whether HAProxy looks if it lives."""
        found = self.option("check", "no-check")
        return found is not None and found.words[0] == "check"

    @property
    def is_disabled(self) -> bool:
        """Whether it starts in maintenance, as a slot that the runtime API fills later."""
        found = self.option("disabled", "enabled")
        return found is not None and found.words[0] == "disabled"

    @property
    def has_all(self) -> bool:
        """Whether all its options are there; a placeholder may stand for further ones."""
        return not any(
            is_placeholder(word) and line.words[place - 1] not in _WITH_VALUE
            for line in (self.line, *self.above)
            for place, word in enumerate(line.words)
            if place >= _OPTIONS[line.words[0]]
        )


@dataclass(frozen=True)
class Check:
    """The health check of a backend section.

    Attributes:
        line: that says it.
        kind: the option, such as ``httpchk``; ``connect`` if there is none.
        asks: the path of a page, or the role that Redis must have; else empty.
        passes: who answers as wanted.
    """

    line: Directive
    kind: str
    asks: str
    passes: Passes


@dataclass(frozen=True)
class Backend:
    """A ``backend`` or ``listen`` section, with the ``defaults`` that hold for it.

    Attributes:
        store: the data store whose servers are behind it; None if it is of something else.
        proxy: the proxy or pooler whose instances are behind it instead.
    """

    section: Directive
    defaults: Directive | None
    store: str | None = None
    proxy: str = ""

    @property
    def name(self) -> str:
        """As the file says it: ``backend db``."""
        return " ".join(self.section.words[:2])

    def setting(self, *words: str) -> Directive | None:
        """The setting that begins with these words, of the section or its defaults."""
        own = self.section.last(*words)
        return own or (self.defaults.last(*words) if self.defaults else None)

    @property
    def mode(self) -> str:
        """Its protocol: ``http``, or anything (``tcp``, the default)."""
        found = self.setting("mode")
        return found.value if found else "tcp"

    @cached_property
    def servers(self) -> tuple[ServerLine, ...]:
        """All servers, in their order."""
        found = []
        above = tuple(self.defaults.each("default-server")) if self.defaults else ()
        for line in self.section.inside:
            if line.words[0] == "default-server":
                above = (*above, line)
            elif len(line.words) > 2 and line.words[0] in ("server", "server-template"):
                found.append(ServerLine(line, above[::-1]))
        return tuple(found)

    @property
    def checked(self) -> tuple[ServerLine, ...]:
        """The servers that HAProxy looks at."""
        return tuple(server for server in self.servers if server.checked)

    @property
    def count(self) -> int:
        """How many servers there are."""
        return sum(server.count for server in self.servers)

    @cached_property
    def check(self) -> Check:
        """Its health check. Of several options for this, the last one counts."""
        for above in (self.section, self.defaults):
            for line in reversed(above.inside if above else ()):
                if line.words[0] == "option" and line.words[1:2] and line.words[1] in _KINDS:
                    return self._asked(line, line.words[1])
                if line.words[0] == "option" and is_placeholder(line.value):
                    return Check(line, "connect", "", "unknown")
        return Check(self.section, "connect", "", "anyone")

    def _asked(self, option: Directive, kind: str) -> Check:
        if kind == "httpchk":
            return self._page(option)
        if kind == "tcp-check":
            return self._dialogue(option)
        return Check(option, kind, "", "unknown" if kind == "external-check" else "anyone")

    def _page(self, option: Directive) -> Check:
        """``option httpchk``, or the page of ``http-check send``."""
        # `httpchk URI` or `httpchk METHOD URI VERSION`
        line, path = option, (*option.words[2:4], "/")[len(option.words) > 3]
        sent = self.setting("http-check", "send")
        if sent is not None and "uri" in sent.words[:-1]:
            line, path = sent, sent.words[sent.words.index("uri") + 1]
        wanted = [entry.words[2:] for entry in self._lines("http-check", "expect")]
        refused = any(
            ("!" in words) != words[-1].startswith("5") for words in wanted if "status" in words
        )
        if is_placeholder(path):
            return Check(line, "httpchk", "", "unknown")
        for words in wanted:
            # A script of one's own, or the role that Patroni reports at `/patroni`.
            if "string" in words and "!" not in words and (role := _LEADER.search(words[-1])):
                return Check(line, "httpchk", f"{path} with '{role[0]}'", "leader")
        if path == "/" and self.store != "postgresql":
            return Check(line, "httpchk", path, "unknown")
        return Check(line, "httpchk", path, _passes(path, refused=refused))

    def _dialogue(self, option: Directive) -> Check:
        """``option tcp-check``: it may ask a Redis for its role, or Patroni for a page."""
        for line in self._lines("tcp-check"):
            if line.words[1] == "expect" and (role := _ROLE.search(line.value)):
                leads = (role[1] == "master") != ("!" in line.words)
                return Check(line, "tcp-check", role[0], "leader" if leads else "readers")
            if line.words[1] == "send" and (page := _REQUEST.match(line.value)):
                return Check(line, "tcp-check", page[1], _passes(page[1]))
        return Check(option, "tcp-check", "", "anyone")

    def _lines(self, *words: str) -> list[Directive]:
        """All lines that begin so; those of ``defaults`` count if the section has none."""
        own = [line for line in self.section.each(*words) if len(line.words) > len(words)]
        return own or ([*self.defaults.each(*words)] if self.defaults else [])

    def port(self, server: ServerLine) -> str:
        """At which port a server is checked."""
        given = None if self._port else server.option("port")
        return self._port or (given.value if given else server.address.port)

    @cached_property
    def _port(self) -> str:
        """That of a line about all servers, if there is one."""
        word = "http-check" if self.check.kind == "httpchk" else "tcp-check"
        for line in reversed(self._lines(word, "connect")):
            if "port" in line.words[:-1]:
                return line.words[line.words.index("port") + 1]
        return ""

    @property
    def asked_elsewhere(self) -> set[str]:
        """The ports of its checks, where these are not those of the servers."""
        ports = ((self.port(server), server.address.port) for server in self.servers)
        return {asked for asked, own in ports if asked != own}


def _passes(path: str, *, refused: bool = False) -> Passes:
    """The roles that pass a check of Patroni's REST API, by the expected status."""
    word = path.partition("?")[0]
    if word == "/" or _LEADER.search(word):
        return "readers" if refused else "leader"
    if _READERS.search(word):
        return "leader" if refused else "readers"
    return "anyone" if _ANYONE.search(word) and not refused else "unknown"


def sections_of(config: Config) -> Iterator[Backend]:
    """Each with the ``defaults`` above it, or those that it names."""
    above: Directive | None = None
    named = {
        defaults.words[1]: defaults
        for defaults in config.root.each("defaults")
        if len(defaults.words) > 1
    }
    reached = {
        line.words[1]
        for section in config.root.inside
        for line in section.inside
        if line.words[0] in ("default_backend", "use_backend") and len(line.words) > 1
    }
    for section in config.root.inside:
        if section.words[0] == "defaults":
            above = section
        elif (
            section.words[0] == "listen"
            or (
                section.words[0] == "backend"
                # Without any frontend, the file is a part of the configuration.
                and (not reached or section.words[1:2] == () or _leads(reached, section.words[1]))
            )
        ):
            wanted = section.words[3] if section.words[2:3] == ("from",) else ""
            yield Backend(section, named.get(wanted, above))


def _leads(reached: set[str], name: str) -> bool:
    """Whether a frontend names this backend, or one that it finds out when a client comes."""
    return name in reached or any("%[" in rule for rule in reached)


_PROXIES: Final = {
    "ProxySQL": "proxy.?sql|:6033$",
    "MySQL Router": "mysql.?router|:644[67]$",
    "MaxScale": "maxscale",
    "PgBouncer": "bouncer",
    "Pgpool": "pgpool",
}
"""Patterns of the servers that are other proxies: their names, or their default ports."""


def proxy_of(backend: Backend, deployment: Deployment) -> str:
    """Return the proxy that all servers are; not one that leads to the database on its own host."""
    own = (address for addresses in deployment.listening.values() for address in addresses)
    is_local = any(
        server.address.is_host_of(address, deployment.machines)
        for address in own
        for server in backend.servers
    )
    words = [" ".join(server.line.words[1:3]).lower() for server in backend.servers]
    for name, pattern in _PROXIES.items():
        is_pooler = name == "PgBouncer" and (is_local or backend.check.passes != "anyone")
        if not is_pooler and all(re.search(pattern, word) for word in words):
            return name
    return ""


def store_of(backend: Backend, apis: set[str], deployment: Deployment) -> str | None:
    """By the check, then by the servers; ``apis`` are the ports of Patroni's REST API."""
    check, servers = backend.check, backend.servers
    if check.kind in _SPEAKS:
        return _SPEAKS[check.kind]
    elsewhere = backend.asked_elsewhere
    if backend.mode == "http" and not elsewhere:
        return None  # a web service
    if role := _ROLE.fullmatch(check.asks):
        # KeyDB has others, such as `active-replica`: there each server takes writes.
        return "redis" if role[1] in ("master", "slave") else None
    if _OF_PATRONI.fullmatch(check.asks.partition("?")[0]):
        return "postgresql"
    if check.asks and elsewhere & apis:
        return "postgresql"
    for store, addresses in deployment.listening.items():
        if any(
            server.address.may_be(address, deployment.machines)
            for server in servers
            for address in addresses
        ):
            return store
    return None
