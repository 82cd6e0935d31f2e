"""Read whether Docker restarts the crashed container of a Compose service.

Sources: the Compose specification, ``restart`` and ``deploy.restart_policy``; Docker's manual,
"Start containers automatically". Without a policy, a container stays stopped.
"""

from typing import Final

from sengu.experiments.config_files.assembly.config import RestartPolicy
from sengu.experiments.config_files.base.containers import Container
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.base.values import to_duration

_FIRST_DELAY: Final = "100ms"
"""The delay of Docker's first restart (``docker run``, "Restart policies")."""

_SUPERVISORS: Final = r"supervisord|runsv(?:dir)?|s6-svscan|systemd|mysqld_safe|mariadbd-safe"
"""Programs that restart a crashed server inside its container."""

_SWARM_KEYS: Final = ("placement", "update_config", "rollback_config", "endpoint_mode")
"""The keys of ``deploy`` that only ``docker stack deploy`` uses, which restarts by default."""


def read_restart_policy(container: Container) -> RestartPolicy | None:
    """Return the restart policy of a service; None if something else decides."""
    if any(container.find_commands(_SUPERVISORS)):
        return None

    service = container.service
    if policy := service.at("deploy", "restart_policy"):
        delay = to_duration(policy.text("delay"), "s") or _FIRST_DELAY
        return _read_condition(policy.last("condition") or policy, delay)
    if any(_has_content(service.at("deploy", key)) for key in _SWARM_KEYS):
        return None
    if line := service.last("restart"):
        return _read_condition(line, _FIRST_DELAY)
    return RestartPolicy(delay=None, line=Directive((), service.mark))


def _has_content(line: Directive | None) -> bool:
    """Return whether a key is set; ``docker compose config`` adds an empty ``placement``."""
    return line is not None and bool(line.value or line.inside)


def _read_condition(line: Directive, delay: str) -> RestartPolicy | None:
    """Return the policy of ``restart`` or ``condition``; None if its value is unknown."""
    if is_placeholder(line.value):
        return None

    stays_stopped = line.value in ("no", "false", "none")
    return RestartPolicy(delay=None if stays_stopped else delay, line=line)
