"""Proposed changes for calls: address fallback, its timeouts, health checks and DNS caching.

The client options were tried on the real clients (``tests/fidelity/data/hosts-real``).
"""

from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING, Final

from sengu.models.application.driver_options import JVM_PROPERTIES, format_call_timeout
from sengu.models.base.changes import remove_static_name, require_consul
from sengu.models.base.override import quote_name
from sengu.models.base.system import ChangeKind, ProposedChange, System
from sengu.sim.clock import NS_PER_S
lazy from sengu.models.application.spec import CallSpec

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

_MAX_READ_TIMEOUT_S: Final = 5
"""Heuristic: the read timeout for nginx, unless its clients give up too early for that."""

_TEMPLATE: Final = "names.consul-template={restart: 100ms}"
_NAMES: Final = (
    "names={consul-template: {restart: 100ms}, dnsmasq: {init: systemd, restart: 100ms}}"
)


def propose_next_address(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose that callers try each address of a name, and give up on a silent one quickly."""
    resolver = design.names.resolver if design.names else design.hosts_file
    resolver_path = "names.resolver" if design.names else "hosts-file"
    reads_first_line_only = resolver is not None and not resolver.multi

    for path, name, callee, call in _calls_by_name(design):
        if call.client == "java":
            continue  # HttpURLConnection has no such option

        # `overrides` change the design; `options` are the same changes in the client's own words.
        overrides = []
        options = []
        if not call.tries_next_address:
            overrides.append(f"{path}.tries-next-address=yes")

        addresses = len(design.applications[callee].instances)
        timeouts_s = _advised_timeouts(call, addresses)
        for key, seconds in timeouts_s.items():
            overrides.append(f"{path}.{key}={seconds}s")
            options.append(format_call_timeout(call, key, seconds * NS_PER_S))

        # Go reads all lines of the hosts file itself.
        uses_libc = call.resolver == "system" and call.runtime != "go"
        if uses_libc and reads_first_line_only:
            overrides.append(f"{resolver_path}.multi=yes")
            options.append("multi on in /etc/host.conf")

        if addresses < 2 or not overrides:
            continue

        text = f"Make {name} try the next address of {callee} if it cannot connect"
        if call.library.fail_timeout_ns:
            text += " or gets no reply"
        if options:
            text += f", with {' and '.join(options)}"
        yield ProposedChange(
            text,
            tuple(overrides),
            price=_describe_price(call, timeouts_s),
            labels=("retries at the next address",),
            kind=ChangeKind.CLIENT,
        )


def _describe_price(call: CallSpec, timeouts_s: Mapping[str, int]) -> str:
    """Return the harm of trying the next address that no simulated fault shows."""
    if call.library.fail_timeout_ns:
        # With max_fails=1, one timeout marks a server as failed (ngx_http_upstream_round_robin.c).
        read_s = timeouts_s.get("read-timeout", call.read_timeout // NS_PER_S)
        return (
            f"one request that takes longer than {read_s} s is sent to each instance in turn and "
            "marks them all as failed, so other requests fail for up to 10 s (max_fails, "
            "fail_timeout)"
        )

    price = "a silent host delays new connections, and a hung instance is not skipped"
    connect_s = timeouts_s.get("connect-timeout")
    if call.client == "urllib" and connect_s:
        # socket.create_connection leaves the timeout on the socket.
        price += f"; the timeout also limits reads, so a reply that takes over {connect_s} s fails"
    return price


def propose_generated_names(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose replacing hand-written lines of the hosts file with health-checked ones."""
    removals = {}
    for _, _, callee, call in _calls_by_name(design):
        has_several_instances = len(design.applications[callee].instances) > 1
        if call.resolver == "system" and has_several_instances:
            removals[callee] = remove_static_name(design, callee)

    for callee, removal in removals.items():
        if not removal:
            continue

        check = f"{{name: {quote_name(callee)}, interval: 5s, timeout: 2s, latency: 10ms}}"
        service = f"consul.services.{callee}={{of: {quote_name(callee)}, http-check: {check}}}"
        text = (
            f"Generate the lines for {callee} in the hosts file with consul-template, "
            "from an HTTP check every 5 s with a timeout of 2 s"
        )

        new_blocks = []
        if not design.generates_hosts_file:
            new_blocks.append(_TEMPLATE if design.names else _NAMES)
        change = ProposedChange(
            text,
            (service, *new_blocks, *removal),
            labels=("a generated hosts file",),
            further_options=("restart",) if new_blocks else (),
            changes_topology=bool(new_blocks),
            kind=ChangeKind.CLIENT,
        )
        yield from require_consul(design, change)


def propose_no_dns_cache(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose that a JVM looks up the name of a called application for each connection."""
    for path, name, _, call in _calls_by_name(design):
        if call.runtime == "jvm":
            text = f"Set {' and '.join(JVM_PROPERTIES)} in the java.security of {name}"
            yield ProposedChange(
                text, (f"{path}.runtime=libc",), labels=("no DNS cache",), kind=ChangeKind.CLIENT
            )


def _calls_by_name(design: DesignSpec) -> Iterator[tuple[str, str, str, CallSpec]]:
    """Yield the path, caller, callee and spec of each call that looks up a name."""
    for name, application in design.applications.items():
        for callee, call in application.calls.items():
            if call.is_by_name:
                yield f"applications.{name}.calls.{callee}", name, callee, call


def _advised_timeouts(call: CallSpec, addresses: int) -> dict[str, int]:
    """Return the timeouts to shorten, in seconds, by their keys in the design.

    A silent address should cost 1 s, or the 2 s that are Go's minimum. curl needs more than 4 s
    in all, or it fails at the second address.
    """
    client = call.library
    timeouts_s = {}

    connect_s = {"all": 1, "half": 6, "equal part": 2 * addresses}[client.per_address]
    is_too_long = call.connect_timeout > connect_s * NS_PER_S
    is_unknown_client = not (client.values or call.tries_next_address)
    # An assumed timeout is stated too, because the result depends on it.
    is_assumed = is_unknown_client and call.connect_timeout == NS_PER_S
    if is_too_long or is_assumed:
        timeouts_s["connect-timeout"] = connect_s

    half_deadline_s = call.deadline_ns // 2 // NS_PER_S
    read_s = max(min(_MAX_READ_TIMEOUT_S, half_deadline_s), 1)
    if client.fail_timeout_ns and call.read_timeout > read_s * NS_PER_S:
        timeouts_s["read-timeout"] = read_s
    return timeouts_s
