"""Interpret HAProxy's backends: which data store they route to, and which servers pass the check.

A port proves little: PostgreSQL, a pooler or a Galera check script can listen on any port. A
backend therefore belongs to the store whose protocol its check speaks, or whose servers it lists.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property
from itertools import product
from typing import TYPE_CHECKING, Final, Literal

from sengu.experiments.config_files.base.addresses import Address, address_of
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.hosts import dns_name, host_of
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.programs.haproxy.defaults import (
    is_fragment,
    merge_sections,
    pair_with_defaults,
)
from sengu.experiments.spec.credentials import strip_credentials

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.deployment import Deployment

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
_PATRONI_PARAMETER: Final = re.compile(r"(?:lag|replication_state|tag_[\w-]+)=")
"""The query parameters of Patroni's health checks ("Patroni REST API")."""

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
        return self._word(1)

    def _word(self, index: int) -> str:
        """Return a word of the line; empty if the line is too short."""
        words = self.line.words
        return words[index] if index < len(words) else ""

    @property
    def _target(self) -> str:
        """The address as it is written: the last word before the options."""
        keyword = self.line.words[0]
        return self._word(_FIRST_OPTION[keyword] - 1)

    @property
    def service_name(self) -> str:
        """The Consul name that stands for the server's changing address; empty if it has none."""
        _, _, address = self._target.rpartition("@")  # drop a prefix such as ipv4@
        name = dns_name(host_of(address))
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

        first, dash, last = self._word(2).partition("-")
        if first.isdecimal() and not dash:
            count = int(first)
        elif first.isdecimal() and last.isdecimal():
            count = int(last) - int(first) + 1
        else:
            count = 1
        return min(max(count, 0), _MAX_TEMPLATE_SERVERS)

    def option(self, *names: str) -> Directive | None:
        """Return whichever of ``names`` is in effect, with its value and position, or None."""
        for line in (self.line, *self.above):
            words = line.words
            first_option = _FIRST_OPTION[words[0]]
            for index in reversed(range(first_option, len(words))):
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
        for line in (self.line, *self.above):
            words = line.words
            first_option = _FIRST_OPTION[words[0]]
            for index in range(first_option, len(words)):
                is_value = words[index - 1] in _WITH_VALUE
                if is_placeholder(words[index]) and not is_value:
                    return False
        return True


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
        has_known_defaults: whether all the ``defaults`` that it inherits were read.
        consul_domains: the DNS domains that Consul serves.
    """

    section: Directive
    defaults: Directive | None
    store: str | None = None
    proxy: str = ""
    is_other_cluster: bool = False
    has_known_defaults: bool = True
    consul_domains: tuple[str, ...] = ("consul",)

    @property
    def name(self) -> str:
        """The section header, such as ``backend db``."""
        return " ".join(self.section.words[:2])

    def setting(self, *words: str) -> Directive | None:
        """Return the directive that starts with these words, from the section or its defaults."""
        line = self.section.last(*words)
        if line is None and self.defaults is not None:
            return self.defaults.last(*words)
        return line

    @property
    def mode(self) -> str:
        """The protocol: ``http``, or by default ``tcp``."""
        line = self.setting("mode")
        return line.value if line else "tcp"

    @cached_property
    def servers(self) -> tuple[ServerLine, ...]:
        """The servers, in file order."""
        servers = []
        defaults = list(self.defaults.each("default-server")) if self.defaults else []

        for line in self.section.inside:
            keyword = line.words[0]
            if keyword == "default-server":
                defaults.append(line)
            elif keyword in ("server", "server-template") and len(line.words) > 2:
                nearest_first = tuple(reversed(defaults))
                servers.append(ServerLine(line, nearest_first, self.consul_domains))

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
        options = list(self.defaults.each("option")) if self.defaults else []
        options += self.section.each("option")

        for line in reversed(options):
            if len(line.words) > 1 and line.words[1] in _KINDS:
                return self._parse_check(line, kind=line.words[1])
            if is_placeholder(line.value):
                return Check(line, "connect", request="", passes="unknown")

        return Check(self.section, "connect", request="", passes="anyone")

    @property
    def discards_request(self) -> Directive | None:
        """The section's ``http-check`` rule that leaves an inherited check without its request.

        Since 2.2, any rule starts a new rule set (``proxy_parse_httpcheck`` in ``src/tcpcheck.c``).
        """
        own = self.section
        is_inherited = self.setting("option", "httpchk") and not own.last("option", "httpchk")
        if not is_inherited or own.last("http-check", "send"):
            return None
        return own.last("http-check", "expect") or own.last("http-check", "connect")

    def _parse_check(self, option: Directive, kind: str) -> Check:
        if kind == "httpchk":
            return self._parse_http_check(option)
        if kind == "tcp-check":
            return self._parse_tcp_check(option)
        if kind == "external-check":
            return Check(option, kind, request="", passes="unknown")
        return Check(option, kind, request="", passes="anyone")

    def _parse_http_check(self, option: Directive) -> Check:
        """Parse ``option httpchk``, or the URI of ``http-check send``."""
        if self.discards_request and self.discards_request.words[1] == "connect":
            return Check(self.discards_request, "connect", request="", passes="anyone")

        merged = merge_sections(self.defaults, self.section)
        line, path = _find_http_path(merged, option)
        if is_placeholder(path):
            return Check(line, "httpchk", request="", passes="unknown")

        path = _drop_secrets(path)
        nearest = self.section if self.section.last("http-check", "expect") else merged
        expects = nearest.each("http-check", "expect")
        expectations = [entry.words[2:] for entry in expects if entry.words[2:]]
        for words in expectations:
            # A custom script, or the role that Patroni reports at `/patroni`.
            requires_string = "string" in words and "!" not in words
            role = _LEADER.search(words[-1]) if requires_string else None
            if role:
                return Check(line, "httpchk", request=f"{path} with '{role[0]}'", passes="leader")

        if path == "/" and self.store != "postgresql":
            return Check(line, "httpchk", request=path, passes="unknown")

        expects_error = any(_expects_error_status(words) for words in expectations)
        passes = _passing_roles(path, expects_error=expects_error)
        return Check(line, "httpchk", request=path, passes=passes)

    def _parse_tcp_check(self, option: Directive) -> Check:
        """Parse ``option tcp-check``, which may query the role of Redis or a path of Patroni."""
        for line in self._find_lines("tcp-check"):
            action = line.words[1]

            role = _ROLE.search(line.value)
            if action == "expect" and role:
                names_master = role[1] == "master"
                is_negated = "!" in line.words
                passes: Passes = "leader" if names_master != is_negated else "readers"
                return Check(line, "tcp-check", request=role[0], passes=passes)

            request = _REQUEST.match(line.value)
            if action == "send" and request:
                path = _drop_secrets(request[1])
                return Check(line, "tcp-check", request=path, passes=_passing_roles(path))

        return Check(option, "tcp-check", request="", passes="anyone")

    def _find_lines(self, *words: str) -> list[Directive]:
        """Return the section's lines that start with these words, or else those in ``defaults``."""
        for section in (self.section, self.defaults):
            if section is None:
                continue
            lines = [line for line in section.each(*words) if len(line.words) > len(words)]
            if lines:
                return lines
        return []

    def port(self, server: ServerLine) -> str:
        """Return the port on which a server is checked."""
        if self._port:
            return self._port
        option = server.option("port")
        return option.value if option else server.address.port

    @cached_property
    def _port(self) -> str:
        """The check port that a ``connect`` line sets for all servers, if any."""
        word = "http-check" if self.check.kind == "httpchk" else "tcp-check"
        for line in reversed(self._find_lines(word, "connect")):
            if "port" in line.words[:-1]:
                return _word_after("port", line)
        return ""

    @property
    def separate_check_ports(self) -> set[str]:
        """The check ports that differ from the servers' own ports."""
        ports = set()
        for server in self.servers:
            check_port = self.port(server)
            if check_port != server.address.port:
                ports.add(check_port)
        return ports


def _find_http_path(section: Directive, option: Directive) -> tuple[Directive, str]:
    """Return the line that sets the path of an HTTP check, and the path. The later line wins."""
    for line in reversed(section.inside):
        if line.words[:2] == ("http-check", "send") and "uri" in line.words[:-1]:
            return line, _word_after("uri", line)

        # `httpchk METHOD URI VERSION`, `httpchk URI` or `httpchk`
        arguments = line.words[2:]
        if line == option and arguments:
            return option, arguments[:2][-1]
    return option, "/"


def _drop_secrets(uri: str) -> str:
    """Return a URI without credentials, headers, and parameters that Patroni does not know."""
    target = re.split(r"\s|\\[rn]", uri, maxsplit=1)[0]
    if "://" in target:
        target = strip_credentials(target)

    path, _, query = target.partition("?")
    parameters = [pair for pair in query.split("&") if _PATRONI_PARAMETER.match(pair)]
    return f"{path}?{'&'.join(parameters)}" if parameters else path


def _word_after(keyword: str, line: Directive) -> str:
    return line.words[line.words.index(keyword) + 1]


def _expects_error_status(words: tuple[str, ...]) -> bool:
    """Return whether the arguments of ``expect`` are like ``status 503`` or ``! status 200``."""
    if "status" not in words:
        return False
    is_negated = "!" in words
    names_error = words[-1].startswith("5")
    return names_error != is_negated


def _passing_roles(path: str, *, expects_error: bool = False) -> Passes:
    """Return the roles that pass a check of Patroni's REST API, given the expected status."""
    word = path.partition("?")[0]
    if word == "/" or _LEADER.search(word):
        return "readers" if expects_error else "leader"
    if _READERS.search(word):
        return "leader" if expects_error else "readers"
    if _ANYONE.search(word) and not expects_error:
        return "anyone"
    return "unknown"


def iter_backends(config: Config, others: Sequence[Config] = ()) -> Iterator[Backend]:
    """Yield each reachable backend with its ``defaults``; ``others`` are all of HAProxy's files."""
    targets = _list_route_targets(config.root)
    proxies = pair_with_defaults(config.root, is_fragment=is_fragment(config, others))

    for section, defaults in proxies:
        keyword = section.words[0]
        if keyword == "listen" or (keyword == "backend" and _is_reachable(section, targets)):
            yield Backend(section, defaults.section, has_known_defaults=defaults.is_known)


def _list_route_targets(root: Directive) -> set[str]:
    """Return the backends that ``default_backend`` and ``use_backend`` lines name."""
    targets = set()
    for section in root.inside:
        for line in section.inside:
            if line.words[0] in ("default_backend", "use_backend") and len(line.words) > 1:
                targets.add(line.words[1])
    return targets


def _is_reachable(backend: Directive, targets: set[str]) -> bool:
    """Return whether a frontend names this backend, or chooses one dynamically."""
    # Without any frontend, the file is a part of the configuration.
    if not targets or len(backend.words) < 2:
        return True

    is_dynamic = any("%[" in target for target in targets)
    return is_dynamic or backend.words[1] in targets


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
    may_be_pooler = _is_on_database_host(backend, deployment)
    labels = [" ".join(server.line.words[1:3]).lower() for server in backend.servers]

    for name, pattern in _PROXIES.items():
        if name == "PgBouncer" and (may_be_pooler or backend.check.passes != "anyone"):
            continue
        if all(re.search(pattern, label) for label in labels):
            return name
    return ""


def _is_on_database_host(backend: Backend, deployment: Deployment) -> bool:
    for addresses in deployment.listening.values():
        for address, server in product(addresses, backend.servers):
            if server.address.has_same_host(address, deployment.machines):
                return True
    return False


def detect_store(backend: Backend, apis: set[str], deployment: Deployment) -> str | None:
    """Infer a backend's kind of store from its check, or else from its servers.

    ``apis`` are the ports of Patroni's REST API.
    """
    check = backend.check
    if check.kind in _PROTOCOL_CHECKS:
        return _PROTOCOL_CHECKS[check.kind]

    check_ports = backend.separate_check_ports
    if backend.mode == "http" and not check_ports:
        return None  # a web service

    if role := _ROLE.fullmatch(check.request):
        # KeyDB has more roles, such as `active-replica`, in which every server accepts writes.
        return "redis" if role[1] in ("master", "slave") else None

    path, _, _ = check.request.partition("?")
    asks_patroni_port = check.request and check_ports & apis
    if _PATRONI_PATH.fullmatch(path) or asks_patroni_port:
        return "postgresql"

    for store, addresses in deployment.listening.items():
        for server, address in product(backend.servers, addresses):
            if server.address.may_match(address, deployment.machines):
                return store
    return None
