"""Change keepalived's ``advert_int`` on a running pair, in the advised order and in a naive one.

The order is the one that ``sengu tune`` prints. Each of the two hosts is a network namespace nested
in that of the trials.
"""

import signal
import subprocess
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Final

from tests.validation.advice.keepalived_trials import address_file
from tests.validation.advice.running import RefusedError, run, wait_until

_OBSERVE_S: Final = 10.0
"""Longer than three advertisements, after which the backup takes over."""


class _Host:
    """A host with keepalived and its configuration file."""

    def __init__(self, directory: Path, name: str, namespace_pid: int, priority: int) -> None:
        self.file, self.priority = directory / f"{name}.conf", priority
        self.nsenter = ("nsenter", f"--target={namespace_pid}", "--net")
        self.process: subprocess.Popen[bytes] | None = None

    def write(self, interval_s: int) -> None:
        self.file.write_text(address_file(self.priority, f"advert_int {interval_s}"))

    def start(self) -> None:
        pids = (f"--pid={self.file}.pid", f"--vrrp_pid={self.file}.vrrp")
        command = (
            *self.nsenter,
            "keepalived",
            "--dont-fork",
            "--vrrp",
            *pids,
            "-f",
            str(self.file),
        )
        self.process = subprocess.Popen(command, stderr=subprocess.DEVNULL)

    def reload(self) -> None:
        assert self.process
        self.process.send_signal(signal.SIGHUP)

    def stop(self) -> None:
        if self.process:
            self.process.terminate()
            self.process.wait(10)
            self.process = None

    @property
    def has_address(self) -> bool:
        return "192.0.2.100/" in run(*self.nsenter, "ip", "address", "show", "dev", "eth0")


def check_single_address_holder(directory: Path) -> None:
    """Check that one host holds the address in the advised order, and both after a naive reload."""
    with _two_hosts(directory) as (first, other):
        for host in (first, other):
            host.write(3)
            host.start()
        wait_until(
            lambda: first.has_address and not other.has_address, "one host has the address", 30
        )
        first.write(1)
        first.reload()
        if (True, True) not in _sample_holders(first, other):
            raise RefusedError(
                "hosts with different advert_int values did not both take the address"
            )
        other.write(1)
        other.reload()
        wait_until(
            lambda: first.has_address and not other.has_address,
            "one host has the address again",
            30,
        )
        other.stop()
        first.write(2)
        other.write(2)
        first.reload()
        holders = _sample_holders(first, other)
        other.start()
        if (holders := holders | _sample_holders(first, other)) != {(True, False)}:
            raise RefusedError(f"expected only the first host to hold the address, saw {holders}")


def _sample_holders(first: _Host, other: _Host) -> set[tuple[bool, bool]]:
    """Poll both hosts, and return the observed combinations of who holds the address."""
    deadline, holders = time.monotonic() + _OBSERVE_S, set()
    while time.monotonic() < deadline:
        holders.add((first.has_address, other.has_address))
        time.sleep(0.1)
    return holders


@contextmanager
def _two_hosts(directory: Path) -> Iterator[tuple[_Host, _Host]]:
    with ExitStack() as stack:
        pids = []
        for _ in range(2):
            namespace = subprocess.Popen(["unshare", "--net", "sleep", "600"])
            stack.callback(namespace.wait)
            stack.callback(namespace.terminate)
            pids.append(namespace.pid)
        time.sleep(0.5)  # wait until both have entered their own namespaces
        run("ip", "link", "add", "end1", "type", "veth", "peer", "name", "end2")
        hosts = []
        for number, pid in enumerate(pids, 1):
            run("ip", "link", "set", f"end{number}", "netns", str(pid), "name", "eth0")
            host = _Host(directory, f"host{number}", pid, 102 - number)
            run(*host.nsenter, "ip", "address", "add", f"192.0.2.{number}/24", "dev", "eth0")
            run(*host.nsenter, "ip", "link", "set", "eth0", "up")
            stack.callback(host.stop)
            hosts.append(host)
        yield hosts[0], hosts[1]
