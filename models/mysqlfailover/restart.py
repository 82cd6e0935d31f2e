"""An operator's restart of mysqlfailover: with SIGKILL, and then once with ``--force``.

SIGTERM makes a detached daemon stop the replicas (``shutdown.py``). After either signal the tool
may stay registered, so it would start in ``fail`` mode without ``--force``. SIGKILL leaves the pid
file, and ``--daemon=start`` exits if it finds one (``start`` in ``common/daemon.py`` of 1.6.5). The
advice and the runbooks both take their text from here, and `MysqlFailover.kill_for_restart`
simulates it.
"""

from typing import Final

lazy from sengu.models.mysqlfailover.spec import MysqlFailoverSpec

SIGNAL: Final = "SIGKILL"
FORCE: Final = "--force"
_PID_FILE: Final = "--pidfile, or else failover_daemon.pid in the directory where it was started"
INSTRUCTION: Final = (
    f"end it with {SIGNAL}, delete any pid file ({_PID_FILE}), and start it once with {FORCE} and "
    "the current master as --master"
)

_UNIT: Final = "mysqlfailover"


def list_stop_commands(host: str, spec: MysqlFailoverSpec, new_roles: str = "") -> tuple[str, ...]:
    """Return the commands that end the tool and prepare its next start.

    ``new_roles`` says how the command line must change after a change of master.
    """
    # Stopping the unit in the same session cancels the supervisor's restart.
    commands = [f"ssh {host} 'systemctl kill {_UNIT} --signal={SIGNAL}; systemctl stop {_UNIT}'"]
    if spec.is_detached:
        commands.append(f"ssh {host} rm -f PID_FILE   # its {_PID_FILE}")

    edits = []
    if not spec.force:
        edits.append(f"add {FORCE}")
    if new_roles:
        edits.append(new_roles)
    if edits:
        commands.append(_edit_unit(host, "; ".join(edits)))
    return tuple(commands)


def start_command(host: str) -> str:
    """Return the command that starts the tool."""
    return f"ssh {host} systemctl start {_UNIT}"


def list_final_commands(host: str, spec: MysqlFailoverSpec) -> tuple[str, ...]:
    """Return the commands that follow the start. They do not affect the running tool."""
    return () if spec.force else (_edit_unit(host, f"remove {FORCE} again"),)


def _edit_unit(host: str, instruction: str) -> str:
    return f"ssh -t {host} systemctl edit {_UNIT} --full   # {instruction}"
