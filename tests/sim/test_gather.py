"""Cached reads of many entities."""

from sengu.sim.engine import Kernel
from sengu.sim.gather import gather
from sengu.sim.state import Entity, state


class Client(Entity):
    load: int = state(0)


def test_a_change_reads_only_its_group_again() -> None:
    """If this fails, a failover costs the square of the clients, or their order is lost."""
    kernel = Kernel()
    clients = [Client(kernel, f"client/{number}") for number in range(103)]
    reads = []

    def read(client: Client) -> int:
        reads.append(client)
        return client.load

    read_loads = gather(kernel, "loads", clients, read)
    read_loads()
    reads.clear()
    clients[42].load = 1
    assert read_loads() == tuple(client.load for client in clients)
    assert reads == clients[40:50]
