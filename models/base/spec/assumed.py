"""Assumed defaults, shared by design files and imported configuration files."""

from typing import Final

BOOT: Final = "2min"
NETWORK: Final = {"within-site": "0.25ms", "between-sites": "5ms"}
RATE: Final = "50/s"
TIMEOUTS: Final = {"connect-timeout": "1s", "read-timeout": "1s", "retry-interval": "1s"}

RESTART_DELAY: Final = "100ms"
"""The restart delay of Debian's units for Redis, HAProxy and Patroni. They set ``Restart=always``
or ``on-failure`` without ``RestartSec``, which defaults to 100 ms (systemd.service(5)).
"""

PAGE: Final = {"interval": "10s", "latency": "10ms"}
"""The assumed settings of Consul's HTTP check of an application."""

PROXY_TIMEOUTS: Final = {"timeout-connect": "5s", "timeout-server": "1min"}
"""The assumed proxy timeouts. HAProxy's own default is to wait forever."""
