"""System record of HAProxy: labels and timeline lanes, and proposed changes."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final, TypeVar

from sengu.models.base.changes import propose_local_proxies, propose_supervisor
from sengu.models.base.evidence import Evidence, Level
from sengu.models.base.system import HALTED, Fields, ProposedChange, System
from sengu.models.haproxy.log_lines import HAPROXY_LOG

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


_Time = TypeVar("_Time", int, float)


def connects_for(inter: _Time, timeout_connect: _Time, *, timeout_check: object) -> _Time:
    """Return how long a health check waits for a connection; ``timeout_check``: whether one is set.

    Source: ``src/check.c``; manual, ``timeout check``.
    """
    return min(inter, timeout_connect) if timeout_check else inter


def _marked(event: str, fields: Fields) -> str:
    """Say which server of which section is marked, as the log does."""
    section, _, server = str(fields["server"]).rpartition("/")
    return f"{section}/{server.rpartition('@')[2]} {event}"


def sessions_end(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Close the connections to a server that goes down, so that clients look for the new master."""
    for name, proxy in design.haproxy.items():
        for listen, section in proxy.listen.items():
            if section.on_marked_down is None and section.of in design.stores:
                path = f"haproxy.{name}.listen.{listen}.on-marked-down=shutdown-sessions"
                yield ProposedChange(
                    f"Set on-marked-down shutdown-sessions in HAProxy {listen}", (path,)
                )


def asks_for_synced(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Ask clustercheck what a Galera node is worth: a login succeeds if it refuses everything."""
    for name, proxy in design.haproxy.items():
        for listen, section in proxy.listen.items():
            if section.of in design.galera and section.check != "httpchk":
                path = f"haproxy.{name}.listen.{listen}"
                settings = (f"{path}.check=httpchk", f"{path}.uri=/")
                text = f"Let HAProxy {listen} ask clustercheck (option httpchk, port 9200)"
                yield ProposedChange(text, settings)


HAPROXY: Final = System(
    singular="HAProxy",
    plural="HAProxies",
    letter="H",
    role="HAProxy, through which applications connect",
    name="haproxy",
    evidence=Evidence(
        "HAProxy", Level.FITTED, "Timers from the source; health checks are compared with 2.6.12."
    ),
    omits=(
        "HTTP, queues, maxconn, stick tables and agent checks are left out: HAProxy "
        "passes connections on to servers that its health checks find up."
    ),
    process="haproxy",
    selector="haproxy",
    host_selector="haproxy-hosts",
    shows_health=(
        "for h in <hosts>; do ssh $h 'echo show stat | socat - /run/haproxy/admin.sock "
        "| grep BACKEND | cut -d, -f1,18'; done   # UP, for each section on each host"
    ),
    upgrade="reload",
    # "Stopping and restarting HAProxy" in its management guide.
    upgrade_note=(
        "A reload drops no connection: those that are open stay with the old process until they "
        "end, or until hard-stop-after."
    ),
    lanes={
        "haproxy": {
            "servers up": "nominal",
            "no server": "failed",
            **HALTED,
        }
    },
    marks={"UP": _marked, "DOWN": _marked},
    log=HAPROXY_LOG,
    changes=(asks_for_synced, sessions_end, propose_local_proxies, propose_supervisor),
    decides={"publish": (("haproxy", "inter"),)},
)
