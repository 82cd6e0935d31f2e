"""The names and units that drivers and HTTP clients give their options."""

from typing import TYPE_CHECKING, Any, Final

from sengu.models.application.driver import KERNEL, READ_TIMEOUT_KEYS, Driver
from sengu.models.application.drivers import DRIVERS, find_driver_name
from sengu.sim.clock import NS_PER_S

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

JVM_PROPERTIES: Final = ("networkaddress.cache.ttl=0", "networkaddress.cache.negative.ttl=0")
"""Security properties, which ``-D`` does not set ("Networking Properties", "Address Cache")."""


def find_driver(design: DesignSpec, store: str, client: str | None) -> Driver | None:
    """Return the driver that a client library uses for a store, or None if it is unknown.

    The options depend on the kind of store: HikariCP's ``socketTimeout=30`` is 30 s with
    PostgreSQL, and 30 ms with MySQL.
    """
    if not client:
        return None

    if store in design.postgresql:
        kind = "postgresql"
    elif store in design.redis or store in design.redis_cluster:
        kind = "redis"
    else:
        kind = "mysql"

    name = find_driver_name(kind, client)
    return DRIVERS.get(name) if name else None


def find_timeout_option(driver: Driver | None) -> tuple[str, str]:
    """Return the client's setting that drops an unresponsive host after 30 s, and its design key.

    Both are empty if the client has no such option.
    """
    if driver is None:
        return "a TCP user timeout of 30 seconds", "tcp-user-timeout"

    for option, value in driver.advised.items():
        key = driver.options[option].key
        if key in READ_TIMEOUT_KEYS:
            return f"{option}={value}", key

    if not driver.code or driver.code == KERNEL:
        return "", ""
    key = "tcp-user-timeout" if "tcp_user" in driver.code else "read-timeout"
    return driver.code, key


def find_connect_option(driver: Driver | None) -> tuple[str, str]:
    """Return the client's advised connect timeout, as its setting and as a duration; or nothing."""
    if driver is None:
        return "a connect timeout of 5 seconds", "5s"

    for name, value in driver.advised.items():
        option = driver.options[name]
        if option.key == "connect-timeout":
            return f"{name}={value}", f"{value}{option.unit}"
    return "", ""


def find_role_option(driver: Driver | None) -> str:
    """Return the setting that selects the primary among several hosts; libpq's by default."""
    if driver is None:
        return "target_session_attrs=read-write"
    return "=".join(driver.role) if driver.role else ""


def format_call_timeout(call: Any, key: str, value_ns: int) -> str:
    """Return the setting of an HTTP client's connect timeout, or of nginx's read timeout."""
    option = call.library.connect_option if key == "connect-timeout" else "proxy_read_timeout {s}s"
    return option.format(**format_amounts(value_ns))


def format_amounts(value_ns: int) -> dict[str, str]:
    """Return a duration as a bare number, in each of the units ``s`` and ``ms``."""
    return {"s": f"{value_ns / NS_PER_S:g}", "ms": str(value_ns * 1000 // NS_PER_S)}
