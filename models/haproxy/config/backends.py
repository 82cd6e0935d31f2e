"""Interpret HAProxy's backends: which data store they route to, and which servers pass the check.

A port proves little: PostgreSQL, a pooler or a Galera check script can listen on any port. A
backend therefore belongs to the store whose protocol its check speaks, or whose servers it lists.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property
from typing import TYPE_CHECKING, Final, Literal

from sengu.models.base.files.addresses import Address, address_of
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.hosts import dns_name, host_of
from sengu.models.base.files.placeholders import is_placeholder

if TYPE_CHECKING:
    from sengu.models.assembly.configs.config import Config
    from sengu.models.assembly.configs.deployment import Deployment

Passes = Literal["leader", "readers", "anyone", "unknown"]
"""The servers that pass a check: the leader, readable replicas, any running server, or those that a
script chooses.
"""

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
_PROTOCOL_CHECKS: Final[dict[str, str]] = {
    "redis-check": "redis",
    "mysql-check": "mysql",
    "pgsql-check": "postgresql",
}
_FIRST_OPTION: Final = {"server": 3, "server-template": 4, "default-server": 1}
"""The index of the first option in each kind of line."""

_WITH_VALUE: Final = (
    *("port", "inter", "fastinter", "downinter", "rise", "fall", "on-marked-down", "on-error"),
    *("weight", "maxconn", "minconn", "maxqueue", "slowstart", "cookie", "addr", "source"),
    *("init-addr", "init-state", "resolvers", "ca-file", "crt", "verify", "verifyhost", "sni"),
    "check-sni",
)
"""Server options that take a value."""

_MAX_TEMPLATE_SERVERS: Final = 1000
"""The limit for one ``server-template``, so that a typo cannot exhaust the memory."""

SERVICE_NAME: Final = re.compile(r"([^.]+)\.(?:service|query)\.")
"""The part of a Consul name that selects a service or a prepared query, before its domain."""

_ROLE: Final = re.compile(r"role:([\w-]+)")
_REQUEST: Final = re.compile(r"(?:GET|HEAD|OPTIONS) (/\S*)")

_LEADER: Final = re.compile("(?<!standby.)leader|master|primary|read-write")
_READERS: Final = re.compile("replica|read-only|sync|quorum|standby.leader")
_ANYONE: Final = re.compile(
    "health|/(patroni|liveness|readiness|cluster|history|config|metrics|failsafe)"
)
_PATRONI_PATH: Final = re.compile(
    "[A-Z]*/(master|primary|read-write|leader|standby[_-]leader|replica|read-only(-sync|-quorum)?"
    "|a?sync(hronous)?|quorum)/?"
)
"""Patroni matches these words anywhere in the path (``patroni/api.py``, ``do_GET``)."""


@dataclass(frozen=True)
class ServerLine:
    """A ``server`` or ``server-template``, with the ``default-server`` lines that apply.

    Those lines accumulate: a new server copies the settings that its section has at that point
    (``src/server.c``).

    Attributes:
        line: the directive.
        above: the ``default-server`` lines, the nearest first.
        consul_domains: the DNS domains that Consul serves.
    """

    line: Directive
    above: tuple[Directive, ...]
    consul_domains: tuple[str, ...] = ("consul",)

    @property
    def name(self) -> str:
        """The server's name in HAProxy."""
        return (*self.line.words, "")[1]

    @property
    def _target(self) -> str:
        return (*self.line.words, "", "", "")[_FIRST_OPTION[self.line.words[0]] - 1]

    @property
    def service_name(self) -> str:
        """The Consul name that stands for the server's changing address; empty if it has none."""
        name = dns_name(host_of(self._target.rpartition("@")[2]))
        is_consul = any(name.endswith(f".{domain}") for domain in self.consul_domains)
        return name if is_consul and SERVICE_NAME.search(name) else ""

    @property
    def address(self) -> Address:
        """The address of the server. The name of a service is not a host."""
        address = address_of(self._target)
        return address._replace(host="") if self.service_name else address

    @property
    def server_count(self) -> int:
        """The number of servers; a template has a count or a range such as ``1-3``."""
        if self.line.words[0] == "server":
            return 1
        first, dash, last = (*self.line.words, "")[2].partition("-")
        if not (first.isdecimal() and (last.isdecimal() or not dash)):
            return 1
        count = int(last) - int(first) + 1 if dash else int(first)
        return min(max(count, 0), _MAX_TEMPLATE_SERVERS)

    def option(self, *names: str) -> Directive | None:
        """Return whichever of ``names`` is in effect, with its value and position, or None."""
        for line in (self.line, *self.above):
            words = line.words
            for index in reversed(range(_FIRST_OPTION[words[0]], len(words))):
                if words[index] in names:
                    return Directive(words[index : index + 2], line.mark)
        return None

    @property
    def has_health_check(self) -> bool:
        """Whether HAProxy checks its health."""
        option = self.option("check", "no-check")
        return option is not None and option.words[0] == "check"

    @property
    def is_disabled(self) -> bool:
        """Whether the server starts in maintenance, as a slot that the runtime API fills later."""
        option = self.option("disabled", "enabled")
        return option is not None and option.words[0] == "disabled"

    @property
    def has_known_options(self) -> bool:
        """Whether all the server's options are known; a placeholder may expand to more."""
        return not any(
            is_placeholder(word) and line.words[index - 1] not in _WITH_VALUE
            for line in (self.line, *self.above)
            for index, word in enumerate(line.words)
            if index >= _FIRST_OPTION[line.words[0]]
        )


@dataclass(frozen=True)
class Check:
    """The health check of a backend.

    Attributes:
        line: the directive that defines it.
        kind: the option, such as ``httpchk``; ``connect`` if there is none.
        request: the HTTP path, or the role that Redis must have; otherwise empty.
        passes: the servers that pass it.
    """

    line: Directive
    kind: str
    request: str
    passes: Passes


@dataclass(frozen=True)
class Backend:
    """A ``backend`` or ``listen`` section, with the ``defaults`` that apply.

    Attributes:
        store: the kind of data store behind it, if any.
        proxy: the proxy or pooler behind it, if it routes to one instead of a data store.
        is_other_cluster: whether its servers are a second cluster, which no file configures.
        consul_domains: the DNS domains that Consul serves.
    """

    section: Directive
    defaults: Directive | None
    store: str | None = None
    proxy: str = ""
    is_other_cluster: bool = False
    consul_domains: tuple[str, ...] = ("consul",)

    @property
    def name(self) -> str:
        """The section header, such as ``backend db``."""
        return " ".join(self.section.words[:2])

    def setting(self, *words: str) -> Directive | None:
        """Return the directive that starts with these words, from the section or its defaults."""
        line = self.section.last(*words)
        return line or (self.defaults.last(*words) if self.defaults else None)

    @property
    def mode(self) -> str:
        """The protocol: ``http``, or by default ``tcp``."""
        line = self.setting("mode")
        return line.value if line else "tcp"

    @cached_property
    def servers(self) -> tuple[ServerLine, ...]:
        """The servers, in file order."""
        servers = []
        defaults = tuple(self.defaults.each("default-server")) if self.defaults else ()
        for line in self.section.inside:
            if line.words[0] == "default-server":
                defaults = (*defaults, line)
            elif len(line.words) > 2 and line.words[0] in ("server", "server-template"):
                servers.append(ServerLine(line, defaults[::-1], self.consul_domains))
        return tuple(servers)

    @property
    def checked_servers(self) -> tuple[ServerLine, ...]:
        """The servers with a health check."""
        return tuple(server for server in self.servers if server.has_health_check)

    @property
    def server_count(self) -> int:
        """The number of servers."""
        return sum(server.server_count for server in self.servers)

    @cached_property
    def check(self) -> Check:
        """The health check; the last of several options wins."""
        for section in (self.section, self.defaults):
            for line in reversed(section.inside if section else ()):
                if line.words[0] == "option" and line.words[1:2] and line.words[1] in _KINDS:
                    return self._parse_check(line, line.words[1])
                if line.words[0] == "option" and is_placeholder(line.value):
                    return Check(line, "connect", "", "unknown")
        return Check(self.section, "connect", "", "anyone")

    def _parse_check(self, option: Directive, kind: str) -> Check:
        if kind == "httpchk":
            return self._parse_http_check(option)
        if kind == "tcp-check":
            return self._parse_tcp_check(option)
        return Check(option, kind, "", "unknown" if kind == "external-check" else "anyone")

    def _parse_http_check(self, option: Directive) -> Check:
        """Parse ``option httpchk``, or the URI of ``http-check send``."""
        # `httpchk URI` or `httpchk METHOD URI VERSION`
        line, path = option, (*option.words[2:4], "/")[len(option.words) > 3]
        sent = self.setting("http-check", "send")
        if sent is not None and "uri" in sent.words[:-1]:
            line, path = sent, sent.words[sent.words.index("uri") + 1]
        expectations = [entry.words[2:] for entry in self._find_lines("http-check", "expect")]
        expects_error = any(
            ("!" in words) != words[-1].startswith("5")
            for words in expectations
            if "status" in words
        )
        if is_placeholder(path):
            return Check(line, "httpchk", "", "unknown")
        for words in expectations:
            # A custom script, or the role that Patroni reports at `/patroni`.
            if "string" in words and "!" not in words and (role := _LEADER.search(words[-1])):
                return Check(line, "httpchk", f"{path} with '{role[0]}'", "leader")
        if path == "/" and self.store != "postgresql":
            return Check(line, "httpchk", path, "unknown")
        return Check(line, "httpchk", path, _passing_roles(path, expects_error=expects_error))

    def _parse_tcp_check(self, option: Directive) -> Check:
        """Parse ``option tcp-check``, which may query the role of Redis or a path of Patroni."""
        for line in self._find_lines("tcp-check"):
            if line.words[1] == "expect" and (role := _ROLE.search(line.value)):
                is_leader = (role[1] == "master") != ("!" in line.words)
                return Check(line, "tcp-check", role[0], "leader" if is_leader else "readers")
            if line.words[1] == "send" and (page := _REQUEST.match(line.value)):
                return Check(line, "tcp-check", page[1], _passing_roles(page[1]))
        return Check(option, "tcp-check", "", "anyone")

    def _find_lines(self, *words: str) -> list[Directive]:
        """Return the section's lines that start with these words, or else those in ``defaults``."""
        lines = [line for line in self.section.each(*words) if len(line.words) > len(words)]
        return lines or ([*self.defaults.each(*words)] if self.defaults else [])

    def port(self, server: ServerLine) -> str:
        """Return the port on which a server is checked."""
        option = None if self._port else server.option("port")
        return self._port or (option.value if option else server.address.port)

    @cached_property
    def _port(self) -> str:
        """The check port that a ``connect`` line sets for all servers, if any."""
        word = "http-check" if self.check.kind == "httpchk" else "tcp-check"
        for line in reversed(self._find_lines(word, "connect")):
            if "port" in line.words[:-1]:
                return line.words[line.words.index("port") + 1]
        return ""

    @property
    def separate_check_ports(self) -> set[str]:
        """The check ports that differ from the servers' own ports."""
        ports = ((self.port(server), server.address.port) for server in self.servers)
        return {check_port for check_port, server_port in ports if check_port != server_port}


def _passing_roles(path: str, *, expects_error: bool = False) -> Passes:
    """Return the roles that pass a check of Patroni's REST API, given the expected status."""
    word = path.partition("?")[0]
    if word == "/" or _LEADER.search(word):
        return "readers" if expects_error else "leader"
    if _READERS.search(word):
        return "leader" if expects_error else "readers"
    return "anyone" if _ANYONE.search(word) and not expects_error else "unknown"


def iter_backends(config: Config) -> Iterator[Backend]:
    """Yield each reachable backend, with the ``defaults`` that it names or else follows."""
    last_defaults: Directive | None = None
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
            last_defaults = section
        elif (
            section.words[0] == "listen"
            or (
                section.words[0] == "backend"
                # Without any frontend, the file is a part of the configuration.
                and (
                    not reached
                    or section.words[1:2] == ()
                    or _is_reachable(reached, section.words[1])
                )
            )
        ):
            defaults_name = section.words[3] if section.words[2:3] == ("from",) else ""
            yield Backend(section, named.get(defaults_name, last_defaults))


def _is_reachable(reached: set[str], name: str) -> bool:
    """Return whether a frontend names this backend, or chooses one dynamically."""
    return name in reached or any("%[" in rule for rule in reached)


_PROXIES: Final = {
    "ProxySQL": "proxy.?sql|:6033$",
    "MySQL Router": "mysql.?router|:644[67]$",
    "MaxScale": "maxscale",
    "PgBouncer": "bouncer",
    "Pgpool": "pgpool",
}
"""Patterns that identify a server as another proxy, by its name or its default port."""


def detect_proxy(backend: Backend, deployment: Deployment) -> str:
    """Return the proxy that all servers run, ignoring poolers on the database hosts."""
    database_addresses = (
        address for addresses in deployment.listening.values() for address in addresses
    )
    is_local = any(
        server.address.has_same_host(address, deployment.machines)
        for address in database_addresses
        for server in backend.servers
    )
    words = [" ".join(server.line.words[1:3]).lower() for server in backend.servers]
    for name, pattern in _PROXIES.items():
        is_pooler = name == "PgBouncer" and (is_local or backend.check.passes != "anyone")
        if not is_pooler and all(re.search(pattern, word) for word in words):
            return name
    return ""


def detect_store(backend: Backend, apis: set[str], deployment: Deployment) -> str | None:
    """Infer a backend's kind of store from its check, or else from its servers.

    ``apis`` are the ports of Patroni's REST API.
    """
    check, servers = backend.check, backend.servers
    if check.kind in _PROTOCOL_CHECKS:
        return _PROTOCOL_CHECKS[check.kind]
    check_ports = backend.separate_check_ports
    if backend.mode == "http" and not check_ports:
        return None  # a web service
    if role := _ROLE.fullmatch(check.request):
        # KeyDB has more roles, such as `active-replica`, in which every server accepts writes.
        return "redis" if role[1] in ("master", "slave") else None
    if _PATRONI_PATH.fullmatch(check.request.partition("?")[0]):
        return "postgresql"
    if check.request and check_ports & apis:
        return "postgresql"
    for store, addresses in deployment.listening.items():
        if any(
            server.address.may_match(address, deployment.machines)
            for server in servers
            for address in addresses
        ):
            return store
    return None
