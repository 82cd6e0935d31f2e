"""The description of a database driver: its options, and the timeouts that prevent hangs."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Final, Literal

Store = Literal["postgresql", "redis", "mysql"]


@dataclass(frozen=True)
class Option:
    """An option of a driver or a pool.

    Attributes:
        unit: the unit of a bare number, ``s`` or ``ms``; empty if the option is not a duration.
        key: the corresponding key of a store in a design, if any.
        min_ms: the shortest value that is accepted and useful.
    """

    unit: str = ""
    key: str = ""
    min_ms: int = 100


CONNECT_S: Final = Option("s", "connect-timeout")
CONNECT_MS: Final = Option("ms", "connect-timeout")
READ_S: Final = Option("s", "read-timeout")
READ_MS: Final = Option("ms", "read-timeout")
TCP_MS: Final = Option("ms", "tcp-user-timeout")

READ_TIMEOUT_KEYS: Final = ("read-timeout", "tcp-user-timeout")
"""The design keys that limit the wait for a silent host."""


@dataclass(frozen=True)
class Driver:
    """A database driver, or a generic one that is known only by its URL scheme.

    The recommended settings limit the wait for an unresponsive server. All were tested with the
    real clients: ``tests/fidelity/data/clients-advised``.

    Attributes:
        store: the kind of data store.
        similar_client: the simulated client with the same timeouts.
        source: the URL of the documentation for the driver's options.
        options: the relevant options that a file or URL can set, by name.
        advised: the recommended values of these options.
        code: the setting to recommend if none of these options limits the wait.
        code_location: where to put ``code``, and the versions that support it.
        default_timeouts: the driver's defaults, where they differ from those of ``similar_client``.
        role: the option and value that select the primary among several hosts.
        clients: the clients that support ``advised``, if the URL does not identify a client.
        skips_silent_since: the first version that skips a silent host; empty if every version does,
            and ``never`` if one timeout covers all hosts.
        writes_to_first_host: whether the driver allows writes only on the first host.
    """

    store: Store
    similar_client: str
    source: str
    options: Mapping[str, Option] = field(default_factory=dict)
    advised: Mapping[str, str] = field(default_factory=dict)
    code: str = ""
    code_location: str = ""
    default_timeouts: Mapping[str, str] = field(default_factory=dict)
    role: tuple[str, str] | None = None
    clients: str = ""
    skips_silent_since: str = ""
    writes_to_first_host: bool = False


KERNEL: Final = "net.ipv4.tcp_retries2 = 8"
"""The sysctl that makes Linux drop a connection to a silent host after 100 s instead of 15 min."""

KERNEL_DOCS: Final = "https://docs.kernel.org/networking/ip-sysctl.html"


def driver_without_timeout(
    store: Store,
    client: str,
    options: Mapping[str, Option] | None = None,
) -> Driver:
    """Build the driver of a client that has no read timeout and relies on the TCP timeout."""
    return Driver(
        store=store,
        similar_client=client,
        source=KERNEL_DOCS,
        options=options or {},
        code=KERNEL,
        code_location="in the sysctl settings of the application's host or container, which "
        f"limits the wait to 2 min ({client} has no such option)",
    )
