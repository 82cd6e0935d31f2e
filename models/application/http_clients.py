"""Default settings of well-known HTTP clients: the values behind ``client`` in a call.

All were measured with three addresses for one name (``tests/fidelity/data/hosts-real``). None
limits the duration of a whole request unless the program sets a timeout.
"""

from collections.abc import Mapping
from typing import TYPE_CHECKING, Final, Literal, NamedTuple

from sengu.models.application.clients import SYN_TIMEOUT
from sengu.sim.clock import NS_PER_S


class HttpClient(NamedTuple):
    """The default settings of an HTTP client, and how it moves to the next address.

    Attributes:
        values: the defaults for the options of ``CallSpec``.
        connect_option: its setting for ``connect-timeout``, with the time as ``{s}`` or ``{ms}``.
        per_address: how much of the remaining connect timeout one address gets. With "all", each
            address has a timeout of its own.
        dials_in_background: whether a connection attempt continues after its request timed out.
        fail_timeout_ns: for how long it skips an address after a failure. Such a client also tries
            the next address after a read timeout.
    """

    values: Mapping[str, object] = frozendict()
    connect_option: str = "a connect timeout of {s} s"
    per_address: Literal["all", "half", "equal part"] = "all"
    dials_in_background: bool = False
    fail_timeout_ns: int = 0


HTTP_CLIENTS: Final[dict[str, HttpClient]] = {
    # The command curl 7.88, lib/connect.c: USETIME gives an address half of the remaining time if
    # another follows; lib/connect.h: DEFAULT_CONNECT_TIMEOUT.
    "curl": HttpClient(
        {"tries-next-address": True, "connect-timeout": "300s"},
        connect_option="--connect-timeout {s}",
        per_address="half",
    ),
    # Python 3.11, socket.py: create_connection applies its timeout, by default none, to each
    # address. urllib/request.py, do_open: "Connection: close".
    "urllib": HttpClient(
        {"tries-next-address": True, "connect-timeout": SYN_TIMEOUT},
        connect_option="urlopen(url, timeout={s})",
    ),
    # Ruby 3.1, net/http.rb: open_timeout, which Socket.tcp applies to each address. Net::HTTP.start
    # with a block closes its connection.
    "net-http": HttpClient(
        {"tries-next-address": True, "connect-timeout": "60s"},
        connect_option="open_timeout = {s}",
    ),
    # Node.js 20, lib/net.js: autoSelectFamily is on, and autoSelectFamilyAttemptTimeout applies to
    # each address but the last. lib/_http_agent.js: globalAgent has keepAlive.
    "node": HttpClient(
        {"tries-next-address": True, "connect-timeout": "250ms", "keep-alive": True},
        connect_option="autoSelectFamilyAttemptTimeout: {ms}",
    ),
    # Go 1.26, net/http/transport.go: DefaultTransport has a Dialer.Timeout and reuses connections;
    # getConn detaches the dial from its request. net/dial.go: partialDeadline.
    "go": HttpClient(
        {"tries-next-address": True, "connect-timeout": "30s", "keep-alive": True, "runtime": "go"},
        connect_option="Dialer.Timeout = {s} * time.Second",
        per_address="equal part",
        dials_in_background=True,
    ),
    # OpenJDK 17, HttpURLConnection: InetSocketAddress holds only the first address of a name.
    # sun/net/www/http/HttpClient.java: http.keepAlive is true.
    "java": HttpClient(
        {"connect-timeout": SYN_TIMEOUT, "keep-alive": True, "runtime": "jvm"},
        connect_option="setConnectTimeout({ms})",
    ),
    # nginx 1.22, ngx_http_proxy_module: proxy_connect_timeout, proxy_read_timeout, and
    # proxy_next_upstream "error timeout". ngx_http_upstream_round_robin.c: max_fails 1 and
    # fail_timeout 10 s, which is compared in whole seconds and so lasts up to 11 s.
    "nginx": HttpClient(
        {
            "tries-next-address": True,
            "connect-timeout": "60s",
            "read-timeout": "60s",
            "runtime": "nginx",
        },
        connect_option="proxy_connect_timeout {s}s",
        fail_timeout_ns=11 * NS_PER_S,
    ),
}
"""The known HTTP clients, by their names in a design."""

if TYPE_CHECKING:
    HttpClientName = str
else:
    HttpClientName = Literal[tuple(HTTP_CLIENTS)]
