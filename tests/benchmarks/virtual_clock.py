"""Run a command line as if every worker had a core of its own. Linux only.

Run with ``python -P tests/benchmarks/virtual_clock.py REPORT.json ARGUMENTS``; ``PYTHONPATH``
selects the checkout, from 0.16.0 on. ``parallel.py`` does both.

The workers and the dispatcher are real, but only one process computes at a time. Each reply is then
withheld until its CPU time has passed on a virtual clock, which is the parent's CPU time plus these
waits. The result therefore needs neither many cores nor an idle machine.

It omits what real cores share, such as memory bandwidth, so it is a best case. On the other hand,
workers save the cache by the real clock, and so a few percent too often. Only `ProcessMap` is
covered; whole years and Dask use other pools.
"""

import json
import os
import resource
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from multiprocessing.connection import Connection
from multiprocessing.process import BaseProcess
from pathlib import Path
from types import SimpleNamespace
from typing import Any, Final, NamedTuple

lazy from sengu.experiments import cli
lazy from sengu.experiments.cache import session
lazy from sengu.experiments.workers import process_map

_LATENCY_S: Final = 0.0001
"""Heuristic: the time to wake a worker, and then its parent."""

_POLL_S: Final = 0.0005


class VirtualUsage(NamedTuple):
    """What a command has cost.

    Attributes:
        wall_s: the virtual wall time.
        cpu_s: the CPU time of all processes.
        parent_s: that of the parent, which no further worker shortens.
        memory_bytes: the parent's peak, plus the workers' proportional set size at their end.
    """

    wall_s: float
    cpu_s: float
    parent_s: float
    memory_bytes: int


def list_descendants(pid: int) -> Iterator[int]:
    """Yield the processes that the main thread of a process has started, recursively."""
    with suppress(OSError):
        for child in map(int, Path(f"/proc/{pid}/task/{pid}/children").read_text().split()):
            yield child
            yield from list_descendants(child)


def is_working(pid: int) -> bool:
    """Return whether the main thread of a process is runnable, or waits for the disk."""
    _, _, fields = Path(f"/proc/{pid}/stat").read_text().rpartition(") ")
    return fields[0] in "RD"


def read_cpu_s(pid: int) -> float:
    """Return the CPU time of another process; the clock's id is that of clock_getcpuclockid(3)."""
    return time.clock_gettime((~pid << 3) | 2)


def read_memory_bytes(pid: int) -> int:
    """Return the memory of a process, with its share of the pages that it shares."""
    lines = Path(f"/proc/{pid}/smaps_rollup").read_text().splitlines()
    return sum(1024 * int(line.split()[1]) for line in lines if line.startswith("Pss:"))


def _await_descendants() -> None:
    """Wait until every process that this one has started is idle; they may start further ones."""
    while working := list(filter(is_working, list_descendants(os.getpid()))):
        while any(map(is_working, working)):
            time.sleep(_POLL_S)


def _read_exited_cpu_s() -> float:
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime


class VirtualClock:
    """The parent's clock, and the time at which each worker's reply is due."""

    def __init__(self) -> None:
        self._overhead_s = 0.0
        self._waited_s = 0.0
        self._booted_s = 0.0
        self._due_s: dict[Connection, float] = {}
        self._cpu_s_by_pid: dict[int, float] = {}
        self._workers_bytes = 0

    @property
    def parent_s(self) -> float:
        """The CPU time of this process, without that of the measurement."""
        return time.process_time() - self._overhead_s

    def now(self) -> float:
        """Return the virtual time."""
        return self.parent_s + self._waited_s

    def on_start(self, process: BaseProcess) -> None:
        """Let a new process import its modules."""
        self._booted_s = self.now() + self._run_workers()

    def on_send(self, connection: Connection) -> None:
        """Let a worker do its task, and note when the reply is due."""
        start_s = max(self.now(), self._due_s.get(connection, self._booted_s))
        self._due_s[connection] = start_s + self._run_workers() + _LATENCY_S

    def wait(self, connections: Sequence[Connection], timeout: float | None = None) -> list[Any]:
        """Return the connections whose replies are due; without a timeout, wait for the first."""
        now_s = self.now()
        if timeout is None:
            first_s = max(now_s, min(self._due_s[connection] for connection in connections))
            self._waited_s += first_s - now_s
            now_s = first_s
        return [connection for connection in connections if self._due_s[connection] <= now_s]

    @contextmanager
    def stopping_workers(self) -> Iterator[None]:
        """Read the workers' memory before they exit, and then wait for the mean time of an exit."""
        with self._measuring():
            pids = list(list_descendants(os.getpid()))
            self._workers_bytes = max(self._workers_bytes, sum(map(read_memory_bytes, pids)))
            before_s = _read_exited_cpu_s() + sum(map(read_cpu_s, pids))

        yield

        with self._measuring():
            remaining = list(list_descendants(os.getpid()))
            after_s = _read_exited_cpu_s() + sum(map(read_cpu_s, remaining))
        self._waited_s += max(0.0, after_s - before_s) / max(1, len(pids) - len(remaining))

    def read_usage(self) -> VirtualUsage:
        """Return the cost so far; the workers must have exited."""
        parent_bytes = 1024 * resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
        return VirtualUsage(
            wall_s=self.now(),
            cpu_s=self.parent_s + _read_exited_cpu_s(),
            parent_s=self.parent_s,
            memory_bytes=parent_bytes + self._workers_bytes,
        )

    def _run_workers(self) -> float:
        """Wait until all other processes are idle, and return the CPU time that they have used."""
        with self._measuring():
            _await_descendants()
            cpu_s_by_pid = {pid: read_cpu_s(pid) for pid in list_descendants(os.getpid())}
            before_s = sum(self._cpu_s_by_pid.get(pid, 0.0) for pid in cpu_s_by_pid)
            self._cpu_s_by_pid = cpu_s_by_pid
        return sum(cpu_s_by_pid.values()) - before_s

    @contextmanager
    def _measuring(self) -> Iterator[None]:
        began_s = time.process_time()
        yield
        self._overhead_s += time.process_time() - began_s


def _call_after(owner: type, name: str, callback: Callable[[Any], None]) -> None:
    """Make a method pass its object to ``callback`` before it returns."""
    method = getattr(owner, name)

    def call_both(self: object, *arguments: object) -> None:
        method(self, *arguments)
        callback(self)

    setattr(owner, name, call_both)


def install(clock: VirtualClock) -> None:
    """Make the parallel map and the cache of this process run on a virtual clock."""
    stop = process_map.ProcessMap.stop

    def stop_on_clock(self: process_map.ProcessMap) -> None:
        with clock.stopping_workers():
            stop(self)

    _call_after(BaseProcess, "start", clock.on_start)
    _call_after(Connection, "send_bytes", clock.on_send)
    setattr(process_map.ProcessMap, "stop", stop_on_clock)  # noqa: B010  (mypy forbids assigning)

    virtual_time = SimpleNamespace(monotonic=clock.now)
    vars(process_map).update(wait=clock.wait, time=virtual_time)
    vars(session).update(time=virtual_time)


def main() -> int:
    """Run the command line, and write its `VirtualUsage` to the report."""
    report = Path(sys.argv.pop(1))

    # The command sets these itself, but only after the imports below.
    os.environ.setdefault("PYDANTIC_DISABLE_PLUGINS", "__all__")
    os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")

    clock = VirtualClock()
    install(clock)
    code = cli.main()
    report.write_text(json.dumps(clock.read_usage()._asdict()))
    return code


if __name__ == "__main__":
    sys.exit(main())
