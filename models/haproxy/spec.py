"""Options of HAProxy, by the names of its configuration file; defaults are those of 2.6.

Source: HAProxy 2.6, ``doc/configuration.txt`` and ``include/haproxy/defaults.h``.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, ClassVar, Final, Literal

from pydantic import Field, model_validator

from sengu.models.base.spec.base import (
    FieldError,
    Name,
    PositiveDuration,
    StrictModel,
    SupervisorDelay,
)
from sengu.models.base.spec.blocks import Place, earlier_block_on, listed, require_server
from sengu.models.base.system import PlacedProgram
from sengu.models.haproxy.system import HAPROXY
from sengu.sim.clock import from_seconds

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

CheckOption = Literal[
    "connect", "redis-check", "mysql-check", "pgsql-check", "tcp-check", "httpchk"
]

ASKS: Final[dict[CheckOption, str]] = {"tcp-check": "expect", "httpchk": "uri"}
"""The checks that ask something, each with the option that says what."""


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
    """The data store or the application whose servers stand behind this port."""
    check: CheckOption = "connect"
    """What a check does: only connect, as `check` alone does in a file of HAProxy; PING a Redis
    (`redis-check`); log in at a database (`mysql-check`, `pgsql-check`); ask a Redis for its role
    (`tcp-check`); or ask for a page (`httpchk`): of an application, of Patroni, or of a script
    beside a database, where `/master` and `/slave` tell the role."""
    expect: Literal["role:master", "role:slave"] | None = None
    """The answer that `tcp-check` expects of `info replication`."""
    uri: str | None = Field(default=None, pattern=r"^/\S*$")
    """The page that `httpchk` asks for, such as `/primary`."""
    inter: PositiveDuration = from_seconds(2)
    """Time from the end of a check to the next one; also how long an attempt to connect may take,
    and a whole check without `timeout-check`."""
    fastinter: PositiveDuration | None = None
    """The same while a server goes up or down. Default: `inter`"""
    downinter: PositiveDuration | None = None
    """The same while it is down. Default: `inter`"""
    fall: int = Field(default=3, ge=1)
    """After how many failed checks in a row a server is down."""
    rise: int = Field(default=2, ge=1)
    """After how many good checks in a row it is up again."""
    init_state: Literal["fully-up", "up", "down", "fully-down"] = "up"
    """What a server counts as when HAProxy has started: `up` until one check fails, or `down` until
    one passes; with `fully-`, until `fall` or `rise` of them have. Since HAProxy 3.1"""
    on_marked_down: Literal["shutdown-sessions"] | None = None
    """What happens to the connections to a server that goes down. Default: they stay"""
    backup: tuple[Name, ...] = ()
    """The hosts of servers that are used only while all others are down, and then one at a time."""
    slowstart: PositiveDuration | None = None
    """How long a server that has come up again gets fewer new connections than the others."""

    @model_validator(mode="after")
    def _asks_for_something(self) -> ListenSpec:
        for option, key in ASKS.items():
            given = getattr(self, key) is not None
            if given and self.check != option:
                raise FieldError(
                    (key,), f"'{key}' is for check '{option}', and this is '{self.check}'"
                )
            if not given and self.check == option:
                raise FieldError(("check",), f"check '{option}' needs '{key}'")
        return self

    @property
    def question(self) -> str:
        """The request that the check sends; empty if it only connects."""
        return self.expect or self.uri or ""


_ASKED: Final = {
    "redis-check": "redis",
    "tcp-check": "redis",
    "mysql-check": "mysql group_replication galera",
    "pgsql-check": "postgresql",
}
"""The blocks whose servers understand a health check; all others suit everybody."""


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
    """Where it runs: on hosts of its own, or on those of its clients."""
    timeout_connect: PositiveDuration
    """How long an attempt to connect to a server may take."""
    timeout_server: PositiveDuration
    """How long a server may be silent before its connection is closed."""
    timeout_check: PositiveDuration | None = None
    """How long a server that has accepted the connection of a check may take to answer. Default:
    what is left of `inter`"""
    retries: int = Field(default=3, ge=0)
    """How often a connection is tried again at the same server."""
    listen: dict[Name, ListenSpec] = Field(min_length=1)
    """The ports to which clients connect."""
    restart: SupervisorDelay = None

    def programs(self, name: str, hosts: Iterable[str]) -> Iterator[PlacedProgram]:
        """Yield its programs, each with its host."""
        behind = " and ".join(section.of for section in self.listen.values())
        for number, host in enumerate(self.hosts):
            text = f"HAProxy {name}, leads to {behind}"
            yield PlacedProgram(HAPROXY, ("hosts", number), "haproxy", host, text)

    def check_references(self, design: DesignSpec, place: Place) -> None:
        """Raise FieldError unless each section leads to something that understands its checks."""
        name, proxies = str(place[-1]), design.haproxy
        for number, host in enumerate(self.hosts):
            other = earlier_block_on(
                host, number, name, {key: one.hosts for key, one in proxies.items()}
            )
            if other:
                raise FieldError(
                    (*place, "hosts", number), f"'{host}' has the HAProxy '{other}' already"
                )
        behind: dict[str, tuple[str, ...]] = {}
        block_of: dict[str, str] = {}
        for program in design.programs():
            if program.system.stores_data or program.place[0] == "applications":
                behind[program.group] = (*behind.get(program.group, ()), program.host)
                block_of[program.group] = str(program.place[0])
        names = [listen for proxy in proxies.values() for listen in proxy.listen]
        for listen, section in self.listen.items():
            here = (*place, "listen", listen)
            if section.of not in behind:
                known = listed(behind)
                raise FieldError(
                    (*here, "of"), f"nothing is called '{section.of}'; there is {known}"
                )
            block = block_of[section.of]
            asked = _ASKED.get(section.check, block)
            if block not in asked.split():
                text = f"check '{section.check}' asks {asked.split()[0]}, "
                text += f"and '{section.of}' is one of {block}"
                raise FieldError((*here, "check"), text)
            for number, host in enumerate(section.backup):
                require_server(host, behind[section.of], (*here, "backup", number))
            if names.count(listen) > 1:
                raise FieldError(here, f"two are called '{listen}'")
