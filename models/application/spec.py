"""Options of an application: its data stores, calls, time-outs and connection pools."""

from __future__ import annotations

from typing import Any, ClassVar, Final, Literal, get_args

from pydantic import ConfigDict, Field, TypeAdapter, ValidationError, model_validator

from sengu.models.application.clients import CLIENTS, ClientName
from sengu.models.base.spec.base import (
    FieldError,
    Name,
    PerSecond,
    PositiveDuration,
    StrictModel,
    YesNo,
)
from sengu.models.base.spec.quantities import file_key
from sengu.sim.clock import FOREVER_NS, YEAR_NS, from_seconds
from sengu.sim.grid import Grid, Growing, Regular

Mover = Literal["keepalived", "vip-manager", "address"]
"""What moves an address between hosts; each has its block in a design."""

Resolver = Literal[
    "consul",
    "system",
    "sentinel",
    "cluster",
    "router",
    "proxysql",
    "hosts",
    "first-host",
    Mover,
    "endpoint",
    "fixed",
]
"""Who is asked for an address: the Consul agent's DNS, the C library (hosts file, then dnsmasq),
the Sentinels, the nodes of a cluster, a MySQL Router or ProxySQL, each server in turn, whoever has
a moving address, the store's endpoint, or nobody (the configuration names the first master)."""

TCP_GIVES_UP_NS: Final = from_seconds(924.6)
"""When Linux drops a connection whose packets nobody acknowledges: ``tcp_retries2`` 15."""

_SHORT_LIFETIME_NS: Final = from_seconds(1)
"""Assumed: connections that live at most this long are averaged instead of being replaced."""

Runtime = Literal["libc", "go", "jvm", "nginx", "pool"]

_BY_NAME: Final = ("system", "endpoint")
"""Who gives answers that a runtime keeps."""


class BufferSpec(StrictModel):
    """Requests that wait in an instance while a store cannot be reached, instead of failing."""

    kind: ClassVar[str] = "buffer"
    size: int = Field(ge=1)
    """How many requests wait in one instance at most."""
    timeout: PositiveDuration
    """How long a request waits; then it fails, late."""


class ReadsSpec(StrictModel):
    """Reads that an instance sends to replicas, on connections of their own.

    They have the timeouts of the store's writes.
    """

    kind: ClassVar[str] = "reads"
    rate: PerSecond = Field(gt=0)
    """Reads of one instance."""
    haproxy: Name | None = None
    """The `listen` section of HAProxy that leads to the replicas. Default: any replica that has its
    port open, or the master if there is none"""


def _client_or_timeouts(schema: dict[str, Any]) -> None:
    """Say in a JSON schema that a client stands for the timeouts."""
    timeouts = [file_key(name) for name in ("connect_timeout", "read_timeout", "retry_interval")]
    schema["required"] = [key for key in schema["required"] if key not in timeouts]
    schema["anyOf"] = [{"required": ["client"]}, {"required": timeouts}]


def _between_requests(values: dict[str, Any]) -> str:
    """Return the time between two writes, as most clients connect when a request needs it."""
    rate = values.get("write-rate", values.get("write_rate"))
    try:
        return f"{1000.0 / TypeAdapter(PerSecond).validate_python(rate):.6f}ms"
    except (ValidationError, ZeroDivisionError):
        # The message will be about the rate.
        return "1s"


class StoreUseSpec(StrictModel):
    """An instance's pool of persistent connections to the master of a data store.

    Timeouts differ from client to client, and the outcome depends on them: write those of yours.
    `client` takes those of a well-known one, but for the values that are given beside it.
    """

    short_form: ClassVar[tuple[str, ...] | None] = ("resolver",)
    model_config = ConfigDict(json_schema_extra=_client_or_timeouts)
    kind: ClassVar[str] = "store"
    resolver: Resolver
    """Who is asked for the master's address: the DNS of the host's Consul agent (`consul`), the C
    library (`system`, needs `names`), the Sentinels (`sentinel`), the nodes of a `redis-cluster`
    (`cluster`), the `mysql-router` or `proxysql` on its host, or else the first one (`router`,
    `proxysql`), each server in turn whether it takes writes (`hosts`, as libpq's
    `target_session_attrs=read-write` and pgjdbc's `targetServerType=primary`), the first server
    by name that answers, whatever its role (`first-host`, as Connector/J with
    `failOverReadOnly=false`), the host that has an address of `keepalived`, `vip-manager` or your
    own scripts (`address`), the store's own address (`endpoint`), or
    nobody (`fixed`: always the first master)."""
    lookup: str | None = Field(default=None, pattern=r"^[A-Za-z0-9][A-Za-z0-9_.-]*$")
    """The name that is looked up; required for MySQL. `shop-db-master` is read from the hosts file;
    `shop-db-master.node.dc1.consul`, and each name with a tag, goes to Consul. With `keepalived`,
    `vip-manager` and `address`, the name of the address. Default: the name of the store's service,
    or the only address"""
    runtime: Runtime = "libc"
    """When the name of a `system` or an `endpoint` is looked up again, as for calls. `nginx` also
    stands for a JVM with `networkaddress.cache.ttl=-1`. Default: that of `client`, or for each
    connection"""
    keeps_slots: YesNo = False
    """With resolver `cluster`: ask for the slots once, at the start, as lettuce before 7.0 does
    unless topology refresh is on. Then it finds a new master only when the old one is back and
    sends it on"""
    haproxy: Name | None = None
    """The `listen` section of HAProxy that it connects to instead of the servers. With resolver
    `fixed` it is that on its own host, or else the first one; with `keepalived` and
    `vip-manager`, that on the host which has the address."""
    write_rate: PerSecond = Field(gt=0)
    """Writes of one instance."""
    connect_timeout: PositiveDuration
    """How long an attempt to connect waits for an answer. Default: that of `client`, or
    `1s`, assumed"""
    read_timeout: PositiveDuration
    """How long the store may be silent before the connection is dropped. Default: that of
    `client`, or `1s`, assumed. `924600ms` says that the client has no such time-out"""
    tcp_user_timeout: PositiveDuration = TCP_GIVES_UP_NS
    """How long a host may leave packets without a word that they arrived, until Linux drops the
    connection. A program that hangs is no such case: its host still acknowledges them. Default:
    that of Linux, `924600ms`"""
    retry_interval: PositiveDuration
    """Time between two attempts to connect. Default: that of `client`, or
    `1s`, assumed"""
    retry_factor: float = Field(default=1.0, ge=1.0, le=100.0)
    """By what factor each further wait is longer than the one before, as of a client that backs
    off"""
    longest_retry_interval: PositiveDuration | None = None
    """Where `retry-factor` ends. Default: it does not"""
    connects_on_demand: YesNo = False
    """Try again only when a request needs a connection, however short the wait would be"""
    client: ClientName | None = None
    """Whose defaults hold where no value is given, for all options from here to
    `leaves-on-read-only`, and for the three above. They stand in the page about
    applications"""
    pool_size: int = Field(default=1, ge=1)
    """How many connections an instance opens at most. When requests that wait for a silent server
    have them all, no other is served. Default: that of `client`, or 1, which stands for a pool
    whose connections all hang at once"""
    min_idle: int = Field(default=1, ge=1)
    """How many connections are open though nobody needs them. Requests try each of these before a
    new one is opened"""
    pipeline: int = Field(default=1, ge=1)
    """How many requests a connection carries at a time, before the pool opens another"""
    newest_first: YesNo = False
    """Take the connection that was given back last. Otherwise a single worker tries all that are
    open, one after the other"""
    validation_timeout: PositiveDuration | None = None
    """How long the pool waits for an answer when it tries a connection that was idle for 0.5 s.
    Default: it does not try. Only `hikaricp` does"""
    notices_closed: YesNo = True
    """Notice at once when the server closes connections that nobody uses. Otherwise each of them
    costs a request an error, as with `psycopg`"""
    connects_in_turn: YesNo = False
    """Open one connection after the other, and not one for each request that needs it."""
    workers: int | None = Field(default=None, ge=1)
    """How many requests an instance has under way at most: its threads or processes. Default: as
    many as there are"""
    request_time: PositiveDuration = from_seconds(0.005)
    """How long a request has a connection. It matters for `validation-timeout` only: connections in
    steady use are not tried. Default: 5 ms, an assumption"""
    max_lifetime: PositiveDuration | None = None
    """How old a connection gets until it is replaced by a new one, which may lead to another
    server. Default: that of `client`, or for ever"""
    passes_silent_hosts: YesNo = True
    """With resolver `hosts`, go on to the next host when one is silent for `connect-timeout`.
    `asyncpg` has one time-out for all of them, and does not"""
    leaves_on_read_only: YesNo = False
    """Drop the connection when the server says that it is read-only, and look for the master.
    `node-postgres` does (`pool.query`), and `redis-py` with resolver `sentinel`"""
    reads: ReadsSpec | None = None
    """Reads from replicas. Without it, an instance only writes, or reads where it writes."""
    buffer: BufferSpec | None = None
    """Let requests wait while the store cannot be reached; without it they fail at once."""

    @model_validator(mode="before")
    @classmethod
    def _as_its_client(cls, values: Any) -> Any:
        """Take what is not given from the client."""
        if not isinstance(values, dict) or str(values.get("client")) not in CLIENTS:
            return values
        client = CLIENTS[values["client"]]
        own = {"retry-interval": _between_requests(values), **client.values}
        if values.get("resolver") == "sentinel":
            own |= client.asking_sentinels
        if values.get("resolver") in _BY_NAME and client.on_a_jvm:
            own["runtime"] = "jvm"
        given = {file_key(key) for key in values}
        return values | {key: value for key, value in own.items() if key not in given}

    def part_of(self, parts: int) -> StoreUseSpec:
        """Return the use of one of so many servers that share the requests."""
        reads = self.reads
        if reads is not None:
            reads = reads.model_copy(update={"rate": reads.rate / parts})
        return self.model_copy(update={"write_rate": self.write_rate / parts, "reads": reads})

    def of_shards(self, shards: int) -> StoreUseSpec:
        """Return how one of so many shards is used.

        A client follows MOVED, which a server says that has lost its slots.
        """
        return self.part_of(shards).model_copy(update={"leaves_on_read_only": True})

    def attempts(self, first_ns: int, trying_ns: int) -> Grid:
        """Return when it tries to connect while attempts fail at once: first at ``first_ns``.

        ``trying_ns``: for how long it has tried by then. Waits that grow by a factor add up, so
        that tells how long the next one is.
        """
        growth, longest_ns = self.retry_factor, self.longest_retry_interval or YEAR_NS
        if growth == 1.0:
            return Regular(first_ns, self.retry_interval)
        wait_ns = self.retry_interval + int((growth - 1.0) * trying_ns)
        least_ns = self.request_interval_ns if self.connects_on_demand else 0
        return Growing(first_ns, min(wait_ns, longest_ns), growth, longest_ns, least_ns)

    @property
    def answer_timeout_ns(self) -> int:
        """How long it waits for an answer while packets arrive, ns."""
        return FOREVER_NS if self.read_timeout == TCP_GIVES_UP_NS else self.read_timeout

    @property
    def request_interval_ns(self) -> int:
        """The time between two writes, ns."""
        return from_seconds(1.0 / self.write_rate)

    @property
    def spreads_requests(self) -> bool:
        """Whether each request may go to another server.

        `django` and `pdo` connect for each, and ProxySQL picks a writer for each transaction.
        """
        connects_anew = self.max_lifetime is not None and self.max_lifetime <= _SHORT_LIFETIME_NS
        return connects_anew or self.resolver == "proxysql"

    @property
    def attempts_at_once(self) -> int:
        """How many connections it opens at the same time."""
        return 1 if self.connects_in_turn else min(self.pool_size, self.workers or self.pool_size)

    def next_attempt_ns(self, takes_ns: int) -> int:
        """Return the time from one attempt to connect, which fails after ``takes_ns``, to the next.

        Where requests connect, the next one waits already.
        """
        if self.client is not None and "retry-interval" not in CLIENTS[self.client].values:
            return max(self.retry_interval, takes_ns)
        return self.retry_interval + takes_ns

    def first_retry_ns(self, reason: str) -> int:
        """Return how long after a pool has lost its connections it opens another, ns.

        A known client connects for the next request that finds none; ``retry-interval`` lies
        between attempts that fail.
        """
        if self.client is None:
            return self.retry_interval
        if reason == "timeout":
            return 1  # other requests wait already
        found_broken = 1 if self.notices_closed or reason != "closed" else self.min_idle
        # The first request comes half an interval later, on average.
        return int((found_broken - 0.5) * self.request_interval_ns)

    @model_validator(mode="after")
    def _looked_up_somewhere(self) -> StoreUseSpec:
        if self.keeps_slots and self.resolver != "cluster":
            raise FieldError(("keeps_slots",), f"resolver '{self.resolver}' knows no slots")
        if self.lookup and self.resolver in (
            "sentinel",
            "cluster",
            "router",
            "proxysql",
            "hosts",
            "first-host",
            "endpoint",
            "fixed",
        ):
            raise FieldError(("lookup",), f"resolver '{self.resolver}' looks no name up")
        if self.resolver not in _BY_NAME and self.runtime != "libc":
            raise FieldError(
                ("runtime",), f"a runtime keeps no answer of resolver '{self.resolver}'"
            )
        if self.haproxy and self.resolver not in ("fixed", *get_args(Mover)):
            raise FieldError(
                ("resolver",), "a HAProxy is found by resolver 'fixed' or 'keepalived'"
            )
        return self


class CallSpec(StrictModel):
    """Requests to another application."""

    kind: ClassVar[str] = "call"
    short_form: ClassVar[tuple[str, ...] | None] = ("resolver",)
    resolver: Literal["consul", "system", "fixed", Mover]
    """Who is asked for the addresses, as for a store; `fixed` is for `haproxy`."""
    haproxy: Name | None = None
    """The `listen` section of HAProxy that it asks. With resolver `fixed` it is that on its own
    host, or else the first one; with an address that moves, that on the host which has it."""
    lookup: str | None = Field(default=None, pattern=r"^[A-Za-z0-9][A-Za-z0-9_.-]*$")
    """The name that is looked up, or that of the address. Default: the name of the application's
    service, or the only address"""
    request_rate: PerSecond = Field(gt=0)
    """Requests of one calling instance."""
    runtime: Runtime = "libc"
    """When `system` is asked again: for each connection (`libc`), when a connection breaks
    (`pool`), after 5 s (`go`), after 30 s (`jvm`), or never until the next start (`nginx`)."""
    tries_next_address: YesNo = False
    """Go on to the next address if the first one refuses or is silent."""

    @model_validator(mode="after")
    def _asks_somebody(self) -> CallSpec:
        by_name = self.resolver in ("consul", "system")
        if self.resolver == "fixed" and self.haproxy is None:
            message = "resolver 'fixed' needs haproxy; for a hosts file, use resolver 'system'"
            raise FieldError(("resolver",), message)
        if by_name and self.haproxy:
            message = "a call through haproxy needs resolver 'fixed' or a virtual IP"
            raise FieldError(("resolver",), message)
        return self

    @model_validator(mode="after")
    def _caches_what_the_library_says(self) -> CallSpec:
        if self.resolver != "system" and self.runtime != "libc":
            raise FieldError(
                ("runtime",), f"a runtime caches what resolver 'system' says, not '{self.resolver}'"
            )
        return self


class ApplicationSpec(StrictModel):
    """An application, its instances, and what it depends on."""

    kind: ClassVar[str] = "application"
    instances: dict[Name, Name] = Field(min_length=1, examples=[["a", "b"]])
    """The host of each instance; one a host if another application calls it."""
    traffic: Literal["public", "internal"] = "public"
    """Whether requests come from outside: an instance of a `public` application is asked only while
    its host reaches the public network."""
    stores: dict[Name, StoreUseSpec] = Field(default={})
    """The data stores that it writes to, each of them for every request."""
    calls: dict[Name, CallSpec] = Field(default={})
    """The applications that it calls."""
    capacity: PerSecond | None = Field(default=None, gt=0)
    """How many requests one instance serves when others call it; with more, all of them wait.
    Default: unlimited"""
