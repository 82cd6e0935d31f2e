"""The lab's network: a namespace for each host, and a bridge that drops the packets of a fault."""

import asyncio
import ctypes
import os
import socket
import subprocess
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Final, NamedTuple

SUBNET: Final = "10.77.0"
_CLONE_NEWNET: Final = 0x40000000
_LIBC: Final = ctypes.CDLL(None, use_errno=True)

Streams = tuple[asyncio.StreamReader, asyncio.StreamWriter]


class Drop(NamedTuple):
    """Packets from one host to another are dropped with this probability."""

    source: str
    target: str
    p_loss: float = 1.0


def run(command: str, stdin: str | None = None) -> None:
    """Run a command; raises CalledProcessError if it fails."""
    subprocess.run(command.split(), input=stdin, text=True, check=True)


def require_own_namespaces() -> None:
    """Exit unless this is PID 1, with its own /proc mount and an empty network."""
    if Path("/proc/self").resolve().name != "1" or [name for _, name in socket.if_nameindex()] != [
        "lo"
    ]:
        raise SystemExit("this starts servers; run it with `python -m tests.validation.chains`")


class Network:
    """Hosts on one bridge. ARP entries are static, so a silent host never becomes unreachable."""

    def __init__(self, hosts: Iterable[str]) -> None:
        self._numbers = {host: number for number, host in enumerate(hosts, start=1)}
        self.addresses = {host: f"{SUBNET}.{number}" for host, number in self._numbers.items()}
        self.hosts_at = {address: host for host, address in self.addresses.items()}
        self._drops: list[Drop] = []

    def build(self) -> None:
        """Make the bridge, and plug in each host."""
        run("ip -batch -", "link add br0 type bridge\nlink set br0 up\n")
        for host in self.addresses:
            self.plug(host)

    def plug(self, host: str) -> None:
        """Give a host a new namespace, without any connections."""
        port = self._port(host)
        cable = f"link add {port} type veth peer name eth0 address {self._mac(host)} netns {host}"
        run("ip -batch -", f"netns add {host}\n{cable}\nlink set {port} master br0 up\n")
        lines = [f"addr add {self.addresses[host]}/24 dev eth0", "link set eth0 up"]
        lines += [
            f"neigh replace {address} lladdr {self._mac(other)} dev eth0 nud permanent"
            for other, address in self.addresses.items()
            if other != host
        ]
        run(f"ip -n {host} -batch -", "\n".join([*lines, "link set lo up\n"]))

    def unplug(self, host: str) -> None:
        """Remove a host's link and namespace, so that it does not even send a reset."""
        run("ip -batch -", f"link del {self._port(host)}\nnetns del {host}\n")

    def around(self, host: str) -> list[Drop]:
        """Return the drops between a host and all others."""
        others = [other for other in self.addresses if other != host]
        return [Drop(*ends) for other in others for ends in ((host, other), (other, host))]

    @contextmanager
    def dropping(self, drops: list[Drop]) -> Iterator[None]:
        """Drop these packets for a while; faults may overlap."""
        self._drops += drops
        self._apply_filter()
        yield
        for drop in drops:
            self._drops.remove(drop)
        self._apply_filter()

    def pids(self, host: str) -> list[int]:
        """Return the processes in a host's namespace."""
        pids_in_namespace = []
        for process in Path("/proc").glob("[0-9]*"):
            with suppress(OSError):
                if (process / "ns/net").samefile(f"/run/netns/{host}"):
                    pids_in_namespace.append(int(process.name))
        return pids_in_namespace

    async def connect(self, host: str, address: str, port: int) -> Streams:
        """Open a TCP connection from a host."""
        with enter_host(host):
            end = socket.socket()
        try:
            end.setblocking(False)
            await asyncio.get_running_loop().sock_connect(end, (address, port))
        except BaseException:
            end.close()
            raise
        return await asyncio.open_connection(sock=end)

    def udp_socket(self, host: str) -> socket.socket:
        """Return a non-blocking UDP socket on a host."""
        with enter_host(host):
            return socket.socket(type=socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)

    def _port(self, host: str) -> str:
        return f"port{self._numbers[host]}"

    def _mac(self, host: str) -> str:
        return f"02:00:00:00:00:{self._numbers[host]:02x}"

    def _apply_filter(self) -> None:
        rules = "".join(
            f"ip saddr {self.addresses[source]} ip daddr {self.addresses[target]} "
            f"numgen random mod 1000 <= {max(0, round(1000 * p_loss) - 1)} drop\n"
            for source, target, p_loss in self._drops
        )
        chain = f"chain forward {{\ntype filter hook forward priority 0;\n{rules}}}"
        run("nft -f -", f"flush ruleset\ntable bridge lab {{\n{chain}\n}}\n")


@contextmanager
def enter_host(host: str) -> Iterator[None]:
    """Move the calling thread into a host's network namespace."""
    with open("/proc/thread-self/ns/net", "rb") as home, open(f"/run/netns/{host}", "rb") as target:
        _enter(target.fileno())
        try:
            yield
        finally:
            _enter(home.fileno())


def _enter(namespace: int) -> None:
    if _LIBC.setns(namespace, _CLONE_NEWNET):
        raise SystemExit(f"setns: {os.strerror(ctypes.get_errno())}")
