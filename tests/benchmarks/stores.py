"""A service in three zones with any number of data stores and hosts."""

from typing import Any


def build_service(stores: int, hosts: int = 0) -> dict[str, Any]:
    """Return a design with Redis under Sentinel and MySQL under mysqlfailover, alternately.

    Each store has two hosts of its own, and a monitor on one of the first three web servers. More
    web servers bring the design to ``hosts``.
    """
    webs = [f"web{number + 1}" for number in range(max(3, hosts - 2 * stores))]
    sites = {web: f"z{number % 3 + 1}" for number, web in enumerate(webs)}
    blocks: dict[str, dict[str, Any]] = {"hosts": sites}
    names = [f"s{number + 1}" for number in range(stores)]
    for number, name in enumerate(names):
        first, second, third = f"{name}a", f"{name}b", webs[(number + 2) % 3]
        sites |= {first: f"z{number % 3 + 1}", second: f"z{(number + 1) % 3 + 1}"}
        store, manager = ("mysql", "mysqlfailover") if number % 2 else ("redis", "sentinel")
        sentinels = {f"{name}x": first, f"{name}y": second, f"{name}z": third}
        monitor = {"of": name, "host": third} if number % 2 else {"processes": sentinels}
        blocks.setdefault(store, {})[name] = {"master": first, "replicas": [second]}
        blocks.setdefault(manager, {})[name] = monitor
    return blocks | {"applications": {"web": {"instances": webs, "stores": names}}}
