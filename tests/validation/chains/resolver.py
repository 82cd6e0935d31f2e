"""Name resolution on the lab's hosts: glibc lookups, DNS queries, and a probe of both."""

import asyncio
import ctypes
import os
import socket
import struct
from collections.abc import Callable
from pathlib import Path
from typing import Final

from sengu.models.resolver.spec import ResolverSpec
from sengu.sim.clock import NS_PER_S
from tests.validation.chains.hosts import WORK
from tests.validation.chains.network import Network, enter_host, run

CONSUL_DNS_PORT: Final = 8600
DNSMASQ_PORT: Final = 53

_PROBE_S: Final = 0.25
_ANSWER_S: Final = 0.5
_CLONE_FS: Final = 0x200
_STATUSES: Final = {0: "empty", 3: "nxdomain"}
_TYPE_A: Final = 1

Event = dict[str, object]
"""An event in the format of ``sengu inject --json``."""


def install_resolver_files(spec: ResolverSpec) -> None:
    """Overlay /etc in the trial's mount namespace, and configure glibc there.

    /etc/hosts becomes a link to ``hosts`` in the working directory of the thread that opens it.
    So each host has its own file, which consul-template can replace by a rename.
    """
    upper, work = WORK.parent / "etc-upper", WORK.parent / "etc-work"
    upper.mkdir()
    work.mkdir()
    (upper / "hosts").symlink_to("/proc/thread-self/cwd/hosts")
    options = f"timeout:{spec.timeout // NS_PER_S} attempts:{spec.attempts}"
    (upper / "resolv.conf").write_text(f"nameserver 127.0.0.1\noptions {options}\n")
    (upper / "nsswitch.conf").write_text(f"passwd: files\ngroup: files\nhosts: {spec.hosts}\n")
    (upper / "host.conf").write_text(f"multi {'on' if spec.multi else 'off'}\n")
    run(f"mount -t overlay overlay -o lowerdir=/etc,upperdir={upper},workdir={work} /etc")


async def look_up(host: str, name: str) -> str:
    """Return the first address that ``getaddrinfo`` gives on a host; raises OSError if none."""

    def in_thread() -> str:
        if ctypes.CDLL(None).unshare(_CLONE_FS):
            raise SystemExit("unshare failed: cannot give a thread its own working directory")
        os.chdir(WORK / host)
        with enter_host(host):
            return str(socket.getaddrinfo(name, 0, socket.AF_INET, socket.SOCK_STREAM)[0][4][0])

    return await asyncio.to_thread(in_thread)


def read_hosts_file(host: str, name: str) -> list[str]:
    """Return the addresses of a name in a host's hosts file, from the top."""
    lines = map(str.split, Path(WORK, host, "hosts").read_text(encoding="utf-8").splitlines())
    return [words[0] for words in lines if name in words[1:]]


async def ask_consul(
    network: Network, host: str, name: str, port: int = CONSUL_DNS_PORT
) -> tuple[str, list[str]]:
    """Query the Consul agent of a host, or its cache; return the status and sorted addresses."""
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    query = struct.pack(">6H", 1, 0x100, 1, 0, 0, 0) + labels + struct.pack(">BHH", 0, _TYPE_A, 1)
    with network.udp_socket(host) as connection:
        connection.connect(("127.0.0.1", port))
        try:
            connection.send(query)
            async with asyncio.timeout(_ANSWER_S):
                packet = await asyncio.get_running_loop().sock_recv(connection, 4096)
        except TimeoutError:
            return "timeout", []
        except ConnectionRefusedError:
            return "refused", []
    return parse_answer(packet, len(query))


def parse_answer(packet: bytes, offset: int) -> tuple[str, list[str]]:
    """Return the status and sorted A records of a response; its answers start at ``offset``."""
    flags, _, count = struct.unpack(">HHH", packet[2:8])
    addresses = []
    for _ in range(count):
        # Skip the name, which ends with an empty label or with a two-byte pointer.
        while 0 < packet[offset] < 0xC0:
            offset += packet[offset] + 1
        offset += 2 if packet[offset] else 1
        kind, _, _, size = struct.unpack(">HHIH", packet[offset : offset + 10])
        if kind == _TYPE_A:
            addresses.append(socket.inet_ntoa(packet[offset + 10 : offset + 14]))
        offset += 10 + size
    return "noerror" if addresses else _STATUSES.get(flags & 15, "servfail"), sorted(addresses)


async def probe_name(
    network: Network,
    host: str,
    name: str,
    port: int,
    now_s: Callable[[], float],
    events: list[Event],
) -> None:
    """Append an event whenever a name changes in a host's DNS or hosts file."""
    previous: dict[str, Event] = {}

    def record(time_s: float, entity: str, event: str, addresses: list[str], **more: str) -> None:
        hosts = ",".join(network.hosts_at[address] for address in addresses)
        fields: Event = {"name": name, **more, "addresses": hosts}
        if previous.get(event, fields) != fields:
            events.append({"time_s": time_s, "entity": entity, "event": event, **fields})
        previous[event] = fields

    while True:
        time_s = now_s()
        record(time_s, f"hosts@{host}", "hosts-entry", read_hosts_file(host, name))
        status, addresses = await ask_consul(network, host, name, port)
        by_host = sorted(addresses, key=network.hosts_at.__getitem__)
        record(time_s, f"consul@{host}", "dns-answer", by_host, status=status)
        await asyncio.sleep(time_s + _PROBE_S - now_s())
