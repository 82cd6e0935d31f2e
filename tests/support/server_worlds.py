"""The common base of the small database worlds, and random action sequences for them."""

from collections.abc import Callable, Mapping, Sequence

from hypothesis import strategies as st

from sengu.models.base.hosts.process import Process
from sengu.sim.clock import from_seconds
from sengu.sim.engine import Kernel
from sengu.sim.network import Network
from sengu.sim.state import Entity, state

COMMON = ("kill", "power", "isolate", "heal", "hang", "proceed", "write", "quiet")
"""The actions that apply to any kind of server."""

Acts = Mapping[str, tuple[object, Callable[[], object]]]
"""For each action by name: whether it is possible now, and the function that performs it."""

Story = list[tuple[str, int, float]]
"""A sequence of steps: the action, the index of its server, and the seconds to run afterwards."""


class Clients(Entity):
    """Clients connected to one server, writing at a rate that a test sets."""

    rate_per_s: float = state(0.0)


class ServerWorld:
    """Servers on separate hosts, each with its own clients."""

    kernel: Kernel
    network: Network
    clients: dict[str, Clients]

    def run(self, seconds: float) -> None:
        """Advance the simulation."""
        self.kernel.run_until(self.kernel.now + from_seconds(seconds))

    def write(self, name: str, rate_per_s: float) -> None:
        """Set the write rate of one server's clients."""
        self.clients[name].rate_per_s = rate_per_s
        self.kernel.settle()

    def isolate(self, name: str, by: int = 1) -> None:
        """Drop all packets to and from a host; ``by=-1`` undoes that."""
        for path in self.network.host_fault_paths(name):
            path.dropping += by


def stories(acts: Sequence[str]) -> st.SearchStrategy[Story]:
    """Return a strategy for sequences of up to 25 actions on three servers."""
    step = st.tuples(st.sampled_from(acts), st.integers(0, 2), st.floats(0.0, 90.0))
    return st.lists(step, max_size=25)


def make_common_actions(world: ServerWorld, name: str, process: Process) -> Acts:
    """Return the actions on the process, the host and the clients of a server."""
    host = process.host

    def power_cycle() -> None:
        host.power_off()
        host.power_on()

    cut_off = all(path.dropping for path in world.network.host_fault_paths(name))
    return {
        "kill": (process.alive, process.kill),
        "power": (not host.down, power_cycle),
        "isolate": (True, lambda: world.isolate(name)),
        "heal": (cut_off, lambda: world.isolate(name, -1)),
        "hang": (process.alive and not process.hung, process.hang),
        "proceed": (process.hung > 0, process.end_hang),
        "write": (True, lambda: world.write(name, 50.0)),
        "quiet": (True, lambda: world.write(name, 0.0)),
    }
