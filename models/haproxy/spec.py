"""Options of HAProxy, named as in its configuration file, with the defaults of 2.6.

Source: HAProxy 2.6, ``doc/configuration.txt`` and ``include/haproxy/defaults.h``.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, ClassVar, Final, Literal

from pydantic import Field, model_validator

from sengu.models.base.spec.base import (
    FieldError,
    Name,
    PositiveDuration,
    StartAtBoot,
    StrictModel,
    SupervisorDelay,
)
from sengu.models.base.spec.blocks import Place, find_earlier_block, listed, require_server
from sengu.models.base.spec.health_checks import CheckOption
from sengu.models.base.system import PlacedProgram
from sengu.models.haproxy.system import HAPROXY
from sengu.sim.clock import from_seconds

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

REQUEST_OPTIONS: Final[dict[CheckOption, str]] = {"tcp-check": "expect", "httpchk": "uri"}
"""The checks that send a request, each with the option that specifies it."""


class ListenSpec(StrictModel):
    """One `listen` section: a port, the servers behind it, and how they are checked."""

    kind: ClassVar[str] = "listen"
    units: ClassVar[Mapping[str, str]] = dict.fromkeys(
        ("inter", "fastinter", "downinter", "slowstart"), "ms"
    )
    short_form: ClassVar[tuple[str, ...] | None] = ("of",)
    tunable: ClassVar[Mapping[str, tuple[str, str]]] = {
        "inter": ("1s", "10s"),
        "fall": ("1", "5"),
    }
    of: Name
    """The data store or application whose servers are behind this port."""
    check: CheckOption = "connect"
    """The type of health check. `connect` only opens a connection, like a bare `check` in
    haproxy.cfg. `redis-check` sends PING. `mysql-check` and `pgsql-check` log in. `tcp-check` asks
    Redis for its role. `httpchk` requests a URL from an application, from Patroni, or from a
    script next to a database, where `/master` and `/slave` report the role.
    """
    expect: Literal["role:master", "role:slave"] | None = None
    """The string that `tcp-check` expects in the reply to `info replication`."""
    uri: str | None = Field(default=None, pattern=r"^/\S*$")
    """The path that `httpchk` requests, such as `/primary`."""
    inter: PositiveDuration = from_seconds(2)
    """The time from the end of one check to the start of the next. It is also the connect timeout
    of a check and, without `timeout-check`, the timeout of the whole check.
    """
    fastinter: PositiveDuration | None = None
    """The interval while a server is going up or down. Default: `inter`"""
    downinter: PositiveDuration | None = None
    """The interval while a server is down. Default: `inter`"""
    fall: int = Field(default=3, ge=1)
    """The number of consecutive failed checks that mark a server down."""
    rise: int = Field(default=2, ge=1)
    """The number of consecutive successful checks that mark a server up again."""
    init_state: Literal["fully-up", "up", "down", "fully-down"] = "up"
    """The state of a server when HAProxy starts: `up` until one check fails, or `down` until one
    passes. With the prefix `fully-`, the state changes only after `fall` or `rise` checks. Requires
    HAProxy 3.1 or later.
    """
    on_marked_down: Literal["shutdown-sessions"] | None = None
    """Close the connections to a server that is marked down. Default: they stay open"""
    backup: tuple[Name, ...] = ()
    """The hosts of backup servers, which are used one at a time while all others are down."""
    slowstart: PositiveDuration | None = None
    """The time over which a recovered server ramps up to its full share of new connections."""

    @model_validator(mode="after")
    def _validate_request(self) -> ListenSpec:
        for option, key in REQUEST_OPTIONS.items():
            is_set = getattr(self, key) is not None
            if is_set and self.check != option:
                raise FieldError((key,), f"'{key}' applies to check '{option}', not '{self.check}'")
            if not is_set and self.check == option:
                raise FieldError(("check",), f"check '{option}' needs '{key}'")
        return self

    @property
    def question(self) -> str:
        """The request that the check sends; empty if it only connects."""
        return self.expect or self.uri or ""


_SUPPORTED_BLOCKS: Final = {
    "redis-check": "redis",
    "tcp-check": "redis",
    "mysql-check": "mysql group_replication galera",
    "pgsql-check": "postgresql",
}
"""The blocks whose servers support each check. Checks not listed work with any server."""


class HaproxySpec(StrictModel):
    """HAProxy, with the same configuration on each of its hosts.

    Defaults are those of HAProxy 2.6.
    """

    kind: ClassVar[str] = "haproxy"
    units: ClassVar[Mapping[str, str]] = dict.fromkeys(
        ("timeout-connect", "timeout-server", "timeout-check"), "ms"
    )
    short_form: ClassVar[tuple[str, ...] | None] = ("hosts",)
    hosts: tuple[Name, ...] = Field(min_length=1, examples=[["a", "b"]])
    """The hosts that run HAProxy: dedicated hosts, or the clients' own."""
    timeout_connect: PositiveDuration
    """The timeout for connecting to a server."""
    timeout_server: PositiveDuration
    """Maximum time that a server may be unresponsive before its connection is closed."""
    timeout_check: PositiveDuration | None = None
    """The timeout for the reply to a check, once connected. Default: the rest of `inter`"""
    retries: int = Field(default=3, ge=0)
    """The number of connection retries to the same server."""
    listen: dict[Name, ListenSpec] = Field(min_length=1)
    """The ports to which clients connect."""
    restart: SupervisorDelay = None
    start_at_boot: StartAtBoot = "always"

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield each of its processes with the host that runs it."""
        backends = " and ".join(section.of for section in self.listen.values())
        for index, host in enumerate(self.hosts):
            text = f"HAProxy {name}, routes to {backends}"
            yield PlacedProgram(HAPROXY, ("hosts", index), "haproxy", host, text)

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError unless each section routes to servers that support its check."""
        name, proxies = str(place[-1]), design.haproxy
        for index, host in enumerate(self.hosts):
            other = find_earlier_block(
                host, index, name, {key: proxy.hosts for key, proxy in proxies.items()}
            )
            if other:
                raise FieldError(
                    (*place, "hosts", index), f"'{host}' already runs the HAProxy '{other}'"
                )
        hosts_of: dict[str, tuple[str, ...]] = {}
        block_of: dict[str, str] = {}
        for program in design.programs():
            if program.system.stores_data or program.place[0] == "applications":
                hosts_of[program.group] = (*hosts_of.get(program.group, ()), program.host)
                block_of[program.group] = str(program.place[0])
        names = [*proxy.listen for proxy in proxies.values()]
        for listen, section in self.listen.items():
            section_place = (*place, "listen", listen)
            if section.of not in hosts_of:
                known = listed(hosts_of)
                raise FieldError(
                    (*section_place, "of"),
                    f"unknown data store or application '{section.of}'; choose from {known}",
                )
            block = block_of[section.of]
            supported = _SUPPORTED_BLOCKS.get(section.check, block)
            if block not in supported.split():
                text = f"check '{section.check}' needs {supported.split()[0]}, "
                text += f"but '{section.of}' is in the block {block}"
                raise FieldError((*section_place, "check"), text)
            for index, host in enumerate(section.backup):
                require_server(host, hosts_of[section.of], (*section_place, "backup", index))
            if names.count(listen) > 1:
                raise FieldError(section_place, f"two listen sections are called '{listen}'")
