"""The text of a change for an application: the options of its drivers and HTTP clients."""

from collections.abc import Iterator
from typing import Any, ClassVar, Final

from sengu.experiments.config_files.base.instructions import (
    BlockChange,
    MissingTextError,
    Renderer,
    Step,
    phrase_in_words,
    read_duration,
    require,
)
from sengu.experiments.config_files.programs.application.readiness import (
    describe_backends,
    write_readiness_check,
)
from sengu.models.application.clients import CLIENTS
from sengu.models.application.driver import Driver
from sengu.models.application.driver_options import (
    JVM_PROPERTIES,
    find_driver,
    find_role_option,
    find_timeout_option,
    format_amounts,
    format_call_timeout,
)

_RESOLVERS: Final = {
    "sentinel": "use their Sentinel mode, with the addresses of all Sentinels and the "
    "name under which they monitor {store}",
    "hosts": "list all servers of {store} in the connection string, with {role}",
    "address": "connect to the virtual IP {lookup}",
    "consul": "connect to {lookup}; the resolver must forward the domain consul to the local agent",
}

_BEHAVIOUR: Final = {
    ("leaves-on-read-only", True): "close the connection after a read-only error",
    ("leaves-on-read-only", False): "keep the connection after a read-only error",
    ("keeps-slots", True): "do not refresh the topology",
    ("keeps-slots", False): "refresh the topology; in Lettuce, with "
    "ClusterTopologyRefreshOptions",  # Source: redis/lettuce, discussion 2814.
    ("tries-next-address", True): "try each address of the name until one accepts the connection",
    ("runtime", "libc"): "look the name up for each new connection. nginx does so only with a "
    "variable in proxy_pass and a resolver with a short valid=, which ignores /etc/hosts",
}
"""The values that describe what a client does, whatever its options are called."""


class _ApplicationRenderer(Renderer):
    members = ("instances",)
    joining = "{name} runs on {hosts}, and its load balancer sends requests there"
    leaving = "the load balancer no longer uses the instance on {hosts}"
    risks: ClassVar = {
        "read-timeout": "a query or request that takes longer than {value} fails",
        "max-lifetime": "each connection is opened again after {value}, which loads the server",
    }

    def phrase(self, key: str, value: object, version: str = "") -> str:
        return phrase_in_words(key, value)

    def change_members(self, change: BlockChange) -> Iterator[Step]:
        yield from super().change_members(change)
        if change.added and not change.is_new:
            yield from describe_backends(change)

    def write(self, change: BlockChange) -> Iterator[Step]:
        check, change = change.split("readiness-check")
        if check:
            yield from write_readiness_check(change)

        # A new instance takes a share of the load, which needs no setting.
        rates = {path for path in change.values if path[-1].endswith("rate")}
        options = {path: value for path, value in change.values.items() if path not in rates}
        for (kind, target, key), value in options.items():
            if kind not in ("stores", "calls"):
                raise MissingTextError(key)

            old = getattr(change.old, kind)[target]
            new = getattr(change.new, kind)[target]
            driver = find_driver(change.design, target, new.client) if kind == "stores" else None

            if key in ("resolver", "lookup"):
                if new.resolver not in _RESOLVERS:
                    raise MissingTextError(f"the resolver {new.resolver}")

                role = find_role_option(driver)
                state = _RESOLVERS[new.resolver].format(store=target, role=role, lookup=new.lookup)
                yield require(f"the clients of {change.name} {state}")
            elif old.resolver != new.resolver and _follows_resolver(key, new):
                continue
            elif key == "retry-interval" and rates and new.client:
                continue  # The library's default follows the load of an instance.
            elif key == "runtime" and old.runtime == "jvm":
                text = f"in java.security of {change.name}'s JVM; needs a restart; -D has no effect"
                yield Step(text, JVM_PROPERTIES, "java.security")
            elif (key, value) in _BEHAVIOUR:
                yield require(f"the clients of {target} in {change.name} {_BEHAVIOUR[key, value]}")
            else:
                value_ns = read_duration(value)
                if value_ns is None:
                    raise MissingTextError(key)

                where = f"in {change.name}, for {target}"
                if kind == "calls" and new.library.values:
                    yield _set_call_timeout(where, new, key, value_ns)
                else:
                    yield _set_driver_timeout(where, driver, key, value_ns)


def _follows_resolver(key: str, use: Any) -> bool:
    """Return whether the client library changes an option by itself with another resolver."""
    client = CLIENTS.get(use.client)
    return key == "runtime" or (client is not None and key in client.sentinel_overrides)


def _set_call_timeout(where: str, call: Any, key: str, value_ns: int) -> Step:
    line = format_call_timeout(call, key, value_ns)
    if call.runtime == "nginx":
        line += ";"
    return Step(where, (line,), "the application")


def _set_driver_timeout(where: str, driver: Driver | None, key: str, value_ns: int) -> Step:
    """Return the driver's option for a timeout or, if it is unknown, the time in both units."""
    amounts = format_amounts(value_ns)

    if driver is not None:
        for name, option in driver.options.items():
            if option.key == key:
                text = f"{where}, in the connection's options; needs new connections"
                line = f"{name}={amounts[option.unit]}"
                return Step(text, (line,), "the application")

        # The driver's sample code is written for 30 s.
        is_set_in_code = find_timeout_option(driver) == (driver.code, key)
        if is_set_in_code and amounts["s"] == "30":
            return Step(f"{where}, {driver.code_location}", (driver.code,), "the application")

    time = f"{amounts['s']} if its unit is seconds, or {amounts['ms']} if it is milliseconds"
    return Step(f"{where}, set the client's {key.replace('-', ' ')}: {time}")


RENDERER: Final = _ApplicationRenderer()
