"""The waits of a simulated thread."""

from sengu.models.base.hosts.host import Host
from sengu.models.base.hosts.process import Process
from sengu.models.base.hosts.thread import Thread, Wait, Work
from sengu.sim.clock import NS_PER_S
from sengu.sim.distributions import Fixed
from sengu.sim.engine import Kernel, compute_rank
from sengu.sim.state import Entity, state
from sengu.sim.trace import Trace
from sengu.sim.watch import Watch


class Door(Entity):
    open: bool = state(False)


def path_before(other: str) -> str:
    """Return a path whose reactions run before those of ``other``."""
    return next(path for path in map(str, range(1000)) if compute_rank(path) < compute_rank(other))


def test_an_abandoned_condition_does_not_end_a_sleep() -> None:
    """If this fails, a condition that turns true just as the thread starts to sleep would
    wake it.
    """
    kernel = Kernel()
    host = Host(kernel, "admin", Trace(), 0)
    process = Process(kernel, "tool@admin", host, supervisor=None, boot=Fixed(0.0))
    process.start()
    door = Door(kernel, "door")
    woken: list[int] = []
    thread = Thread("thread", process, lambda reason: None)

    def wait_for_door() -> Work[None]:
        yield Wait(condition=lambda: door.open)

    def sleep() -> Work[None]:
        yield Wait(kernel.now + NS_PER_S)
        woken.append(kernel.now)

    earlier = path_before("thread/condition")
    Watch(kernel, earlier, lambda: door.open, lambda _: thread.run(sleep()), initial=False)
    thread.run(wait_for_door())
    kernel.settle()
    rank = kernel.claim_rank("wind")
    kernel.call_at(5, rank, lambda: setattr(door, "open", True))
    kernel.run_until(2 * NS_PER_S)
    assert woken == [NS_PER_S + 5]
