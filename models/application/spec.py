"""Options of an application: its data stores, calls, timeouts and connection pools."""

import re
from collections.abc import Mapping
from typing import Annotated, Any, ClassVar, Final, Literal, get_args

from pydantic import (
    BeforeValidator,
    ConfigDict,
    Field,
    TypeAdapter,
    ValidationError,
    model_validator,
)

from sengu.models.application.clients import CLIENTS, ClientName
from sengu.models.application.http_clients import HTTP_CLIENTS, HttpClient, HttpClientName
from sengu.models.base.spec.base import (
    DURATION_OR_NONE_SCHEMA,
    FieldError,
    Name,
    PerSecond,
    PositiveDuration,
    StrictModel,
    YesNo,
)
from sengu.models.base.spec.quantities import file_key, format_value
from sengu.sim.clock import FOREVER_NS, YEAR_NS, format_duration, from_seconds
from sengu.sim.grid import Grid, Growing, Regular

VipProvider = Literal["keepalived", "vip-manager", "address"]
"""The programs that move a virtual IP between hosts. Each has its own design block."""


def _explain_name_resolvers(value: object) -> object:
    """Reject a guess at a resolver for names, whose closest spelling has another meaning."""
    is_guess = isinstance(value, str) and re.search("hosts?.?file|.hosts|dns|names", value)
    if is_guess and value not in get_args(Resolver):
        raise ValueError(
            f"unknown resolver {format_value(value)}; write consul-template for a hosts file that "
            "is generated from Consul, system for a hand-written one, or consul for Consul's DNS"
        )
    return value


_NAME_HINT: Final = BeforeValidator(_explain_name_resolvers)

Resolver = Literal[
    "consul",
    "consul-template",
    "system",
    "sentinel",
    "cluster",
    "router",
    "proxysql",
    "hosts",
    "first-host",
    VipProvider,
    "endpoint",
    "fixed",
]
"""The ways in which a client finds a master; see :attr:`StoreUseSpec.resolver`."""

TCP_DEFAULT_TIMEOUT_NS: Final = from_seconds(924.6)
"""The time after which Linux drops a connection with unacknowledged data (``tcp_retries2`` 15)."""


def _read_timeout(value: object) -> object:
    """Read `none` as the duration that stands for no timeout."""
    return format_duration(TCP_DEFAULT_TIMEOUT_NS) if value == "none" else value


ReadTimeout = Annotated[PositiveDuration, BeforeValidator(_read_timeout), DURATION_OR_NONE_SCHEMA]
"""A read timeout, or `none`."""

SYN_TIMEOUT_NS: Final = from_seconds(131)
"""The time after which Linux gives up on a connection attempt (``tcp_syn_retries`` 6)."""

_PATIENCE_NS: Final = from_seconds(30)
"""Heuristic: without a timeout, a request that waits this long counts as failed."""

_SHORT_LIFETIME_NS: Final = from_seconds(1)
"""The longest lifetime that is modelled as one connection per request (an assumption)."""

Runtime = Literal["libc", "go", "jvm", "nginx", "pool"]

_CACHED_RESOLVERS: Final = ("consul-template", "system", "endpoint")
"""The resolvers whose answers a language runtime caches."""

_NAME_RESOLVERS: Final = ("consul-template", "consul", "system")
"""The resolvers that return the addresses of an application's instances."""

_RESOLVERS_WITH_LOOKUP: Final = (*_NAME_RESOLVERS, *get_args(VipProvider))
"""The resolvers that take a ``lookup``: a host name, or the name of a virtual IP."""

_ANY_CLIENT: Final = HttpClient()


class BufferSpec(StrictModel):
    """A buffer in which requests wait while a store is unreachable, instead of failing."""

    kind: ClassVar[str] = "buffer"
    size: int = Field(ge=1)
    """The maximum number of waiting requests per instance."""
    timeout: PositiveDuration
    """Maximum time that a request waits before it fails."""


class ReadsSpec(StrictModel):
    """Reads that an instance sends to replicas, on separate connections.

    They use the same timeouts as the writes.
    """

    kind: ClassVar[str] = "reads"
    rate: PerSecond = Field(gt=0)
    """The read rate of one instance."""
    haproxy: Name | None = None
    """The HAProxy `listen` section that routes to the replicas. Default: any replica whose port is
    open, or the master if there is none
    """


def _require_client_or_timeouts(schema: dict[str, Any]) -> None:
    """Make the timeouts optional in the JSON schema if a client is named."""
    timeouts = [file_key(name) for name in ("connect_timeout", "read_timeout", "retry_interval")]
    schema["required"] = [key for key in schema["required"] if key not in timeouts]
    schema["anyOf"] = [{"required": ["client"]}, {"required": timeouts}]


def _request_interval(values: dict[str, Any]) -> str:
    """Return the time between two writes. Most clients connect on demand."""
    rate = values.get("write-rate", values.get("write_rate"))
    try:
        rate_per_s = TypeAdapter(PerSecond).validate_python(rate)
        return f"{1000.0 / rate_per_s:.6f}ms"
    except ValidationError, ZeroDivisionError:
        # The rate's own validator reports the error.
        return "1s"


def _fill_in(values: dict[str, Any], defaults: Mapping[str, object]) -> dict[str, Any]:
    """Return the values of a block, with the defaults of the options that it does not set."""
    explicit = {file_key(key) for key in values}
    missing = {key: value for key, value in defaults.items() if key not in explicit}
    return values | missing


class StoreUseSpec(StrictModel):
    """An instance's pool of persistent connections to the master of a data store.

    Timeouts vary between clients and often determine the outcome, so set your own. `client` applies
    the defaults of a known client library; explicit options override them.
    """

    short_form: ClassVar[tuple[str, ...] | None] = ("resolver",)
    model_config = ConfigDict(json_schema_extra=_require_client_or_timeouts)
    kind: ClassVar[str] = "store"
    resolver: Annotated[Resolver, _NAME_HINT]
    """The method by which the client finds the master. `consul-template` reads a hosts file that is
    generated from Consul; it stands for `system`, and implies `names` and whatever publishes the
    name. `consul` queries the DNS of the local Consul agent. `system` uses the C library's
    resolver, and needs `names` or `hosts-file`. `sentinel`
    asks the Sentinels, and `cluster` the nodes of a `redis-cluster`. `router` and `proxysql`
    connect to the local `mysql-router` or `proxysql` instance if there is one, and otherwise to the
    first instance. `hosts` tries each server until one accepts writes, like libpq's
    `target_session_attrs=read-write` and pgjdbc's `targetServerType=primary`. `first-host` uses the
    first server in name order that responds, whatever its role, like Connector/J with
    `failOverReadOnly=false`. `keepalived`, `vip-manager` and `address` connect to a virtual IP, and
    `endpoint` to the store's managed address. `fixed` always uses the initial master.
    """
    lookup: str | None = Field(default=None, pattern=r"^[A-Za-z0-9][A-Za-z0-9_.-]*$")
    """The name to look up. A plain name such as `shop-db-master` is
    read from the hosts file; `shop-db-master.node.dc1.consul` and any name with a tag are resolved
    by Consul. With `keepalived`, `vip-manager` and `address`, this is the name of the virtual IP.
    Default: the name of the store's service, MySQL's `published` name, or the only address
    """
    runtime: Runtime = "libc"
    """The language runtime, which determines how DNS answers are cached for the resolvers `system`
    and `endpoint`. The values are the same as for calls. For a JVM with
    `networkaddress.cache.ttl=-1`, use `nginx`. Default: from `client`, or a lookup for each
    connection
    """
    keeps_slots: YesNo = False
    """Whether a client with resolver `cluster` fetches the slot map only at start-up, like lettuce
    before 7.0 without topology refresh. Such a client finds a new master only when the old master
    returns and sends a redirect.
    """
    haproxy: Name | None = None
    """The HAProxy `listen` section to connect to, instead of the servers. Resolver `fixed` uses the
    local HAProxy if there is one, and otherwise the first HAProxy. `keepalived` and `vip-manager`
    use the HAProxy on the host that holds the virtual IP.
    """
    write_rate: PerSecond = Field(gt=0)
    """The write rate of one instance."""
    connect_timeout: PositiveDuration
    """The timeout of a connection attempt. Default: from `client`, or `1s` (assumed)"""
    read_timeout: ReadTimeout
    """Time that the client waits for a reply before it drops the connection. `none` or `924600ms`
    means that it has no such timeout. Default: from `client`, or `1s` (assumed)
    """
    tcp_user_timeout: PositiveDuration = TCP_DEFAULT_TIMEOUT_NS
    """Maximum time that packets may stay unacknowledged before Linux drops the connection. This
    timeout does not apply to a hung process, because its host still acknowledges packets. Default:
    `924600ms`, as in Linux
    """
    retry_interval: PositiveDuration
    """The time between two connection attempts. Default: from `client`, or `1s` (assumed)"""
    retry_factor: float = Field(default=1.0, ge=1.0, le=100.0)
    """The factor by which the retry interval grows after each failure (exponential backoff)."""
    longest_retry_interval: PositiveDuration | None = None
    """The maximum retry interval with exponential backoff. Default: unlimited"""
    connects_on_demand: YesNo = False
    """Whether the client retries only when a request needs a connection, even if the retry interval
    is shorter.
    """
    client: ClientName | None = None
    """The client library. It supplies the defaults for timeouts, for retries, and for the options
    from `pool-size` to `leaves-on-read-only`. The application model card lists the libraries.
    """
    pool_size: int = Field(default=1, ge=1)
    """The maximum number of connections per instance. Once all are blocked on an unresponsive
    server, no request is served. A size of 1 models a pool whose connections all block at once.
    Default: from `client`, or 1
    """
    min_idle: int = Field(default=1, ge=1)
    """The number of idle connections that stay open. Requests try each of them before opening a new
    one.
    """
    pipeline: int = Field(default=1, ge=1)
    """The number of concurrent requests per connection before the pool opens another connection."""
    newest_first: YesNo = False
    """Whether the pool reuses the most recently returned connection (LIFO). Otherwise even a single
    worker cycles through all open connections.
    """
    validation_timeout: PositiveDuration | None = None
    """The timeout for validating a connection that has been idle for 0.5 s. Of the known clients,
    only `hikaricp` validates connections. Default: no validation
    """
    notices_closed: YesNo = True
    """Whether the client notices immediately when the server closes its idle connections. Otherwise
    each closed connection fails one request, as with `psycopg`.
    """
    connects_in_turn: YesNo = False
    """Whether the pool opens connections one at a time, instead of one for each waiting request."""
    workers: int | None = Field(default=None, ge=1)
    """The maximum number of concurrent requests per instance, that is, its number of threads or
    processes. Default: unlimited
    """
    request_time: PositiveDuration = from_seconds(0.005)
    """Time for which a request occupies a connection. It matters only for `validation-timeout`,
    because busy connections are not validated. Default: 5 ms (assumed)
    """
    max_lifetime: PositiveDuration | None = None
    """The age at which a connection is replaced; the new one may reach another server. With `1s` or
    less, requests are spread over all servers behind the name or proxy. Default: from `client`, or
    unlimited
    """
    passes_silent_hosts: YesNo = True
    """Whether a client with resolver `hosts` tries the next host after `connect-timeout`. `asyncpg`
    does not, because a single timeout covers all hosts.
    """
    leaves_on_read_only: YesNo = False
    """Whether the client drops its connection after a read-only error and looks up the master
    again. `node-postgres` does this (`pool.query`), as does `redis-py` with resolver `sentinel`.
    """
    reads: ReadsSpec | None = None
    """The reads that are sent to replicas. Without this block, all requests go to the master."""
    buffer: BufferSpec | None = None
    """A buffer in which requests wait while the store is unreachable. Without it, they fail at
    once.
    """

    @model_validator(mode="before")
    @classmethod
    def _apply_client_defaults(cls, values: Any) -> Any:
        """Fill in the options that are not set from the defaults of the client library."""
        if not isinstance(values, dict) or str(values.get("client")) not in CLIENTS:
            return values

        client = CLIENTS[values["client"]]
        defaults = {"retry-interval": _request_interval(values), **client.values}
        if values.get("resolver") == "sentinel":
            defaults |= client.sentinel_overrides
        if values.get("resolver") in _CACHED_RESOLVERS and client.is_jvm:
            defaults["runtime"] = "jvm"
        return _fill_in(values, defaults)

    def split_among(self, parts: int) -> StoreUseSpec:
        """Return the spec for one of ``parts`` servers that share the requests equally."""
        if parts == 1:
            return self

        reads = self.reads
        if reads is not None:
            reads = reads.model_copy(update={"rate": reads.rate / parts})
        return self.model_copy(update={"write_rate": self.write_rate / parts, "reads": reads})

    def for_shard(self, shards: int) -> StoreUseSpec:
        """Return the spec for the connection to one shard of a cluster with ``shards`` shards.

        Clients follow the MOVED reply of a server that has lost its slots.
        """
        return self.split_among(shards).model_copy(update={"leaves_on_read_only": True})

    def attempt_times(self, first_ns: int, trying_ns: int) -> Grid:
        """Return the times of connection attempts that fail at once, starting at ``first_ns``.

        ``trying_ns`` is the time already spent retrying at ``first_ns``. With exponential backoff,
        it determines the length of the next wait.
        """
        growth = self.retry_factor
        if growth == 1.0:
            return Regular(first_ns, self.retry_interval)

        longest_ns = self.longest_retry_interval or YEAR_NS
        wait_ns = self.retry_interval + int((growth - 1.0) * trying_ns)
        min_wait_ns = self.request_interval_ns if self.connects_on_demand else 0
        return Growing(first_ns, min(wait_ns, longest_ns), growth, longest_ns, min_wait_ns)

    @property
    def answer_timeout_ns(self) -> int:
        """The reply timeout while the server's host still acknowledges packets, in ns."""
        return FOREVER_NS if self.read_timeout == TCP_DEFAULT_TIMEOUT_NS else self.read_timeout

    @property
    def request_interval_ns(self) -> int:
        """The time between two writes, in ns."""
        return from_seconds(1.0 / self.write_rate)

    @property
    def spreads_requests(self) -> bool:
        """Whether each request may go to a different server.

        `django` and `pdo` connect for each request, and ProxySQL picks a writer for each
        transaction. Connections with a short lifetime are treated the same way.
        """
        is_short_lived = self.max_lifetime is not None and self.max_lifetime <= _SHORT_LIFETIME_NS
        return is_short_lived or self.resolver == "proxysql"

    @property
    def leaves_on_loading(self) -> bool:
        """Whether the client leaves a Redis server that is loading, once another is the master."""
        return self.client is not None and CLIENTS[self.client].leaves_on_loading

    @property
    def subscribes_to(self) -> Literal["none", "one", "all"]:
        """The Sentinels from which the client receives ``+switch-master``."""
        if self.client is None or self.resolver != "sentinel":
            return "none"
        return CLIENTS[self.client].subscribes_to

    @property
    def concurrent_attempts(self) -> int:
        """The number of connections that the pool opens concurrently."""
        if self.connects_in_turn:
            return 1
        return min(self.pool_size, self.workers or self.pool_size)

    def next_attempt_ns(self, takes_ns: int) -> int:
        """Return the time between two connection attempts, if the first fails after ``takes_ns``.

        If the client connects on demand, the next request is already waiting.
        """
        if self.client is not None and "retry-interval" not in CLIENTS[self.client].values:
            return max(self.retry_interval, takes_ns)
        return self.retry_interval + takes_ns

    def first_retry_ns(self, reason: str) -> int:
        """Return the time from losing the connections to opening a new one, in ns.

        A known client connects as soon as a request needs a connection; ``retry-interval`` applies
        only between failed attempts.
        """
        if self.client is None:
            return self.retry_interval
        if reason == "timeout":
            return 1  # other requests are already waiting

        closed_unnoticed = reason == "closed" and not self.notices_closed
        failed_requests = self.min_idle if closed_unnoticed else 1
        # On average, the first request arrives half an interval later.
        return int((failed_requests - 0.5) * self.request_interval_ns)

    @model_validator(mode="after")
    def _validate_resolver(self) -> StoreUseSpec:
        if self.keeps_slots and self.resolver != "cluster":
            raise FieldError(("keeps_slots",), f"resolver '{self.resolver}' has no slot map")
        if self.lookup and self.resolver not in _RESOLVERS_WITH_LOOKUP:
            raise FieldError(("lookup",), f"resolver '{self.resolver}' does not look up a name")

        if self.resolver not in _CACHED_RESOLVERS and self.runtime != "libc":
            message = f"runtime does not apply to resolver '{self.resolver}'"
            if self.resolver == "consul":
                message += "; write resolver: system, and lookup: NAME.service.consul"
            raise FieldError(("runtime",), message)

        if self.haproxy and self.resolver not in ("fixed", *get_args(VipProvider)):
            raise FieldError(("resolver",), "haproxy needs resolver 'fixed' or a virtual IP")
        return self


class CallSpec(StrictModel):
    """Requests to another application.

    `client` applies the defaults of a known HTTP client; explicit options override them.
    """

    kind: ClassVar[str] = "call"
    short_form: ClassVar[tuple[str, ...] | None] = ("resolver",)
    resolver: Annotated[
        Literal["consul", "consul-template", "system", "fixed", VipProvider], _NAME_HINT
    ]
    """The method by which the caller finds the backends; the values are the same as for a store.
    `fixed` needs `haproxy`.
    """
    haproxy: Name | None = None
    """The HAProxy `listen` section to call. Resolver `fixed` uses the local HAProxy if there is
    one, and otherwise the first HAProxy. With a virtual IP, calls go to the HAProxy on the host
    that holds the address.
    """
    lookup: str | None = Field(default=None, pattern=r"^[A-Za-z0-9][A-Za-z0-9_.-]*$")
    """The name to look up, or the name of the virtual IP. Default: the name of the application's
    service, or the only address
    """
    request_rate: PerSecond = Field(gt=0)
    """The request rate of one calling instance."""
    client: HttpClientName | None = None
    """The HTTP client. If it looks up a name, it supplies the defaults for the options below. The
    application model card lists them.
    """
    runtime: Runtime = "libc"
    """The language runtime, which determines when the name is looked up again: for each connection
    (`libc`), after 5 s for the hosts file (`go`), after 30 s (`jvm`), or only after a restart
    (`nginx`). Without `client`, `go` and `nginx` also supply their timeouts, and `pool` is `libc`
    with `keep-alive`. Default: from `client`, or `libc`
    """
    tries_next_address: YesNo = False
    """Whether the caller tries the next address after a refusal or a `connect-timeout`. A hung
    instance still accepts connections, so only `nginx` gets past it. Default: from `client`, or no
    """
    keep_alive: YesNo = False
    """Whether connections are reused. Requests then stay with an instance for as long as it
    answers, even if the name no longer lists it. Default: from `client`, or no
    """
    timeout: PositiveDuration | None = None
    """The timeout of a whole request, including all connection attempts; for `nginx`, that of its
    own clients. Default: none, and a request that waits for 30 s counts as failed (assumed)
    """
    connect_timeout: PositiveDuration = from_seconds(1)
    """Time by which an address that does not respond delays a new connection. `go` divides this
    time among the addresses, and `curl` gives each half of what is left. Default: from `client`, or
    `1s` (assumed)
    """
    read_timeout: ReadTimeout = TCP_DEFAULT_TIMEOUT_NS
    """Time that `nginx` waits for a reply before it tries the next address. With other clients, a
    request to a hung instance fails whatever this value. Default: from `client`, or none
    """

    @model_validator(mode="before")
    @classmethod
    def _apply_client_defaults(cls, values: Any) -> Any:
        """Fill in the options that are not set from the defaults of the client or the runtime."""
        if not isinstance(values, dict) or values.get("resolver") not in _NAME_RESOLVERS:
            return values

        runtime = str(values.get("runtime"))
        if runtime == "pool":
            values = _fill_in(values, {"keep-alive": True})

        client = str(values.get("client"))
        if client in HTTP_CLIENTS:
            return _fill_in(values, HTTP_CLIENTS[client].values)

        defaults = HTTP_CLIENTS.get(runtime, _ANY_CLIENT).values
        timeouts = {key: value for key, value in defaults.items() if "timeout" in key}
        return _fill_in(values, timeouts)

    @property
    def library(self) -> HttpClient:
        """The HTTP client, which the runtimes `go` and `nginx` imply."""
        return HTTP_CLIENTS.get(self.client or self.runtime, _ANY_CLIENT)

    @property
    def is_by_name(self) -> bool:
        """Whether the caller looks up the instances, rather than one proxy or virtual IP."""
        return self.resolver in _NAME_RESOLVERS

    @property
    def connect_limit_ns(self) -> int:
        """The connect timeout, or the request's timeout if that is shorter, in ns."""
        return min(self.connect_timeout, self.timeout or FOREVER_NS)

    @property
    def deadline_ns(self) -> int:
        """The delay from which a request fails, in ns."""
        return self.timeout or _PATIENCE_NS

    @model_validator(mode="after")
    def _validate_resolver(self) -> CallSpec:
        if self.resolver == "fixed" and self.haproxy is None:
            message = "resolver 'fixed' needs haproxy; for a hosts file, use resolver 'system'"
            raise FieldError(("resolver",), message)
        if self.is_by_name and self.haproxy:
            message = "a call through haproxy needs resolver 'fixed' or a virtual IP"
            raise FieldError(("resolver",), message)

        lookup_options = {"runtime": self.runtime != "libc", "keep_alive": self.keep_alive}
        for name, is_set in lookup_options.items():
            if is_set and not self.is_by_name:
                message = "applies only to the resolvers 'system' and 'consul'"
                raise FieldError((name,), f"{file_key(name)} {message}, not '{self.resolver}'")
        return self


class ReadinessCheckSpec(StrictModel):
    """A health check of the users' load balancer that needs the instance's data stores and calls.

    Defaults are those of HAProxy 2.6.
    """

    kind: ClassVar[str] = "readiness-check"
    interval: PositiveDuration = from_seconds(2)
    """The time from the end of one check to the start of the next, and the timeout of a check."""
    fall: int = Field(default=3, ge=1)
    """The number of consecutive failed checks after which an instance gets no requests."""
    rise: int = Field(default=2, ge=1)
    """The number of consecutive successful checks after which it gets requests again."""
    fail_open: YesNo = False
    """Whether all instances get requests while none is ready, as with AWS's Application Load
    Balancer. Otherwise every request fails, as with HAProxy's status 503.
    """


class ApplicationSpec(StrictModel):
    """An application, its instances and its dependencies."""

    kind: ClassVar[str] = "application"
    other_names: ClassVar[Mapping[str, str]] = {
        "resolver": "each store and call has its own, as in stores: {db: consul-template}"
    }
    instances: dict[Name, Name] = Field(min_length=1, examples=[["a", "b"]])
    """The hosts that run an instance. An application that is called by others can have only one
    instance per host.
    """
    traffic: Literal["public", "internal"] = "public"
    """The source of the requests. A `public` instance gets an equal share of the requests while its
    host can reach the public network. An `internal` instance gets the requests that its callers
    send to it; without callers, it is a background job. An instance without requests writes
    nothing.
    """
    stores: dict[Name, StoreUseSpec] = Field(default={})
    """The data stores that the application writes to. Every request needs all of them."""
    calls: dict[Name, CallSpec] = Field(default={})
    """The other applications that this one calls."""
    capacity: PerSecond | None = Field(default=None, gt=0)
    """The maximum rate at which one instance can serve requests from other applications. Above this
    rate, all requests queue. Default: unlimited
    """
    readiness_check: ReadinessCheckSpec | None = None
    """A check that routes users away from an instance that cannot write to its stores. Default: an
    instance gets requests whenever it is running and reachable
    """

    @model_validator(mode="after")
    def _validate_readiness_check(self) -> ApplicationSpec:
        if self.readiness_check is not None and self.traffic == "internal":
            message = "readiness-check needs traffic 'public'; internal requests come from callers"
            raise FieldError(("readiness_check",), message)
        return self
