"""System descriptor for HAProxy: labels, timeline lanes and proposed changes."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.models.base.changes import propose_local_proxies, propose_supervisor
from sengu.models.base.evidence import Evidence, Level
from sengu.models.base.fault_coverage import FaultCoverage
from sengu.models.base.system import HALTED, ChangeKind, Fields, ProposedChange, System

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


def check_connect_timeout[Time: (int, float)](
    inter: Time, timeout_connect: Time, *, timeout_check: object
) -> Time:
    """Return the connect timeout of a health check.

    ``timeout_check`` is truthy if ``timeout check`` is set. Source: ``src/check.c``, and ``timeout
    check`` in the manual.
    """
    return min(inter, timeout_connect) if timeout_check else inter


def _label_server_state(event: str, fields: Fields) -> str:
    """Label an event with its section and server, as the log does."""
    section, _, server = str(fields["server"]).rpartition("/")
    return f"{section}/{server.rpartition('@')[2]} {event}"


def propose_session_shutdown(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose closing the sessions of a failed server, so that clients find the new master."""
    for name, proxy in design.haproxy.items():
        for listen, section in proxy.listen.items():
            if section.on_marked_down is None and section.of in design.stores:
                path = f"haproxy.{name}.listen.{listen}.on-marked-down=shutdown-sessions"
                yield ProposedChange(
                    f"Set on-marked-down shutdown-sessions in HAProxy {listen}",
                    (path,),
                    kind=ChangeKind.CLIENT,
                )


def propose_writer_check(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose a check that only writable servers pass, for a store whose checks pass on all.

    A replica answers PING, and a Galera node accepts logins even when it refuses queries.
    """
    for name, proxy in design.haproxy.items():
        asked = {section.of for section in proxy.listen.values() if section.question}
        for listen, section in proxy.listen.items():
            if section.of in asked or section.of not in design.stores:
                continue
            if section.of in design.galera:
                text = f"Use clustercheck in HAProxy {listen} (option httpchk, port 9200)"
                options = ["check=httpchk", "uri=/"]
            else:
                text = f"Let only the master pass the check of HAProxy {listen}"
                uri = "/primary" if section.of in design.patroni else "/master"
                options = ["check=httpchk", f"uri={uri}"]
                if section.of in design.redis:
                    options = ["check=tcp-check", "expect=role:master"]
                if section.on_marked_down is None:
                    text += ", and close the sessions of a server that fails it"
                    options.append("on-marked-down=shutdown-sessions")
            path = f"haproxy.{name}.listen.{listen}"
            yield ProposedChange(
                text,
                tuple(f"{path}.{option}" for option in options),
                labels=("a role check in HAProxy",),
                kind=ChangeKind.CLIENT,
            )


def propose_http_check(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose an HTTP check of an application, since a hung one still accepts connections."""
    for name, proxy in design.haproxy.items():
        for listen, section in proxy.listen.items():
            if section.check == "connect" and section.of in design.applications:
                path = f"haproxy.{name}.listen.{listen}"
                text = f"Check {section.of} with an HTTP request in HAProxy {listen}"
                yield ProposedChange(
                    text,
                    (f"{path}.check=httpchk", f"{path}.uri=/"),
                    labels=("an HTTP check",),
                    kind=ChangeKind.CLIENT,
                )


HAPROXY: Final = System(
    singular="HAProxy",
    plural="HAProxies",
    letter="H",
    role="HAProxy, through which applications connect",
    name="haproxy",
    routes_clients=True,
    evidence=Evidence(
        "HAProxy",
        Level.FITTED,
        "Timers follow the source code. Health checks were compared with 2.6.12.",
    ),
    faults=FaultCoverage(
        unmodelled="loss delay slow latent",
        harmless="fsync stall",
        reason="It accesses no file after start-up (HAProxy 2.6 Management Guide, section 2).",
    ),
    omits=(
        "HTTP, queues, maxconn, stick tables and agent checks are left out: HAProxy "
        "forwards connections to the servers that pass its health checks."
    ),
    process="haproxy",
    selector="haproxy",
    host_selector="haproxy-hosts",
    health_command=(
        "for h in <hosts>; do ssh $h 'echo show stat | socat - /run/haproxy/admin.sock "
        "| grep BACKEND | cut -d, -f1,18'; done   # UP, for each section on each host"
    ),
    upgrade="reload",
    # Source: "Stopping and restarting HAProxy" in HAProxy's management guide.
    upgrade_note=(
        "A reload drops no connections: open connections stay with the old process until they "
        "end, or until hard-stop-after expires."
    ),
    lanes={
        "haproxy": {
            "servers up": "nominal",
            "no server": "failed",
            **HALTED,
        }
    },
    marks={"UP": _label_server_state, "DOWN": _label_server_state},
    changes=(
        propose_writer_check,
        propose_http_check,
        propose_session_shutdown,
        propose_local_proxies,
        propose_supervisor,
    ),
)
