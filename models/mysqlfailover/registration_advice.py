"""The proposal to repeat the new master's registration until Consul accepts it.

A monitor that is cut off from the master may be cut off from Consul's leader too. If it then fences
that master and cannot publish the new one, clients have neither.
"""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.models.base.fencing.names import FENCING_ACTIONS
from sengu.models.base.system import ChangeKind, ProposedChange, System

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

REGISTER: Final = "register-master-db.sh"
"""Consul's `REGISTER_SCRIPT`; importing its spec would slow down the start of `sengu check`."""

_RETRY: Final = "5s"
"""Heuristic: far more than the script's three commits need, and little beside a failover."""


def list_retry_settings(design: DesignSpec, name: str) -> tuple[str, ...]:
    """Return the setting that a monitor needs once it fences; none unless it registers once."""
    monitor = design.mysqlfailover[name]
    if REGISTER not in monitor.actions or monitor.register_retry is not None:
        return ()
    return (f"mysqlfailover.{name}.register-retry={_RETRY}",)


def list_missing_retry(design: DesignSpec, name: str) -> tuple[str, ...]:
    """Return that setting if the monitor fences already."""
    fences = design.mysqlfailover[name].actions & {*FENCING_ACTIONS}
    return list_retry_settings(design, name) if fences else ()


def add_retry(change: ProposedChange, settings: tuple[str, ...]) -> ProposedChange:
    """Return a change with these settings of the retry, if any, which its sentence then names."""
    if not settings:
        return change

    words = ", with a hook that retries the registration in Consul"
    return change._replace(
        text=change.text + words,
        brief=change.brief and change.brief + words,
        settings=(*change.settings, *settings),
    )


def propose_register_retry(design: DesignSpec, system: System) -> Iterator[ProposedChange]:
    """Propose the retry alone, for each monitor that fences without it."""
    for name, monitor in design.mysqlfailover.items():
        if settings := list_missing_retry(design, name):
            yield ProposedChange(
                text=f"Repeat the registration of a new master of {monitor.of} on each Consul "
                "server, until one accepts it",
                brief=f"Retry registering a new master of {monitor.of} on each Consul server",
                settings=settings,
                labels=("a hook that retries",),
                kind=ChangeKind.PROTECTION,
            )
