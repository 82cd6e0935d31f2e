"""Supervision: whether a program restarts, whether it starts at boot, and what dies with it.

The readers of systemd units, containers and pods each fill this record. The draft, the lint rules
and the printed steps read nothing else about a supervisor.
"""

from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Final, Literal, Self

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.spec.errors import Mark
from sengu.experiments.spec.gap import Gap
from sengu.models.base.spec.assumed import RESTART_DELAY

if TYPE_CHECKING:
    from sengu.models.base.spec.base import BootPolicy

Syntax = Literal["unit", "compose", "deploy", "docker run", "ansible", "pod"]
"""The source of a policy: ``Restart=``, Compose's ``restart`` or ``deploy.restart_policy``,
``--restart``, an Ansible module for containers, or a manifest.
"""

EXITS_WITH_ZERO: Final = ("mysqlfailover",)
"""The programs that exit with 0 after an error, so that ``on-failure`` does not restart them.

Source: ``auto_failover_as_daemon`` in ``rpl_admin.py`` of MySQL Utilities 1.6.5.
"""


@dataclass(frozen=True)
class Supervision:
    """The supervision settings of one program.

    Attributes:
        program: the executable, such as ``redis-server``.
        syntax: the kind of file or command that holds the policy.
        line: the policy, or the unit or service if it has none.
        policy: the policy in a message, such as ``Restart=always``.
        delay: the time from a crash to the restart; None if the program stays down.
        delay_line: the line that sets this delay, if any.
        is_assumed: whether the files leave the delay open, so that it is the usual one.
        is_swarm: whether Swarm runs the container, and so honours a delay.
        is_podman: whether Podman is known to run the container.
        start_at_boot: the boots after which the program starts.
        boot_line: the line that keeps it from starting at boot, unless that is ``line``.
        kill_line: the line because of which its children die with it; None if they survive.
        gaps: the guesses that were made.
    """

    program: str
    syntax: Syntax
    line: Directive
    policy: str
    delay: str | None = None
    delay_line: Directive | None = None
    is_assumed: bool = False
    is_swarm: bool = False
    is_podman: bool = False
    start_at_boot: BootPolicy = "always"
    boot_line: Directive | None = None
    kill_line: Directive | None = None
    gaps: tuple[Gap, ...] = ()

    @property
    def is_certain(self) -> bool:
        """Whether the reading is conclusive."""
        return all(gap.is_minor for gap in self.gaps)

    def assume_restart(self) -> Self:
        """Return a copy in which the program restarts after the usual delay."""
        return replace(self, delay=RESTART_DELAY, delay_line=None, is_assumed=True)

    def guess(self, text: str, mark: Mark, *, is_minor: bool = True) -> Self:
        """Return a copy that states one more guess."""
        gap = Gap(text, f"{mark.source}:{mark.line}", is_minor=is_minor)
        return self if gap in self.gaps else replace(self, gaps=(*self.gaps, gap))

    def guess_restart(self, line: Directive) -> Self:
        """Return a copy for a policy that is not understood, which never counts as no restart."""
        text = f"that {self.program} restarts at once after a crash"
        return self.assume_restart().guess(text, line.mark, is_minor=False)


def supervise_pod(program: str, mark: Mark, *, is_main_process: bool = False) -> Supervision:
    """Return the supervision of a program in a pod, whose kubelet restarts every container."""
    line = Directive((), mark)
    kill_line = line if is_main_process else None
    supervision = Supervision(program, "pod", line, "restarted in its pod", kill_line=kill_line)
    return supervision.assume_restart()
