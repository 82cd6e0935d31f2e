"""Measure how a real Patroni cluster recovers from the loss of etcd's majority.

Writes a directory for each trial with the programs' logs, and then trials.csv. Finished trials are
reused. tests/fidelity/data/lost-majority/README.md has the method and the columns.
"""

import argparse
import asyncio
import csv
import itertools
import json
import os
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, contextmanager, suppress
from pathlib import Path
from typing import Final, NamedTuple

from sengu.models.haproxy.spec import HaproxySpec
from sengu.sim.streams import Streams
from tests.support.shipped_specs import design_of
from tests.validation.chains.__main__ import UNSHARE, read_truth
from tests.validation.chains.cluster import NO_ANSWER, Client, ServerError, wait_until
from tests.validation.chains.hosts import POLL_S, WORK, Hosts, Program, send
from tests.validation.chains.network import require_own_namespaces, run
from tests.validation.chains.patroni import Patroni, _connect_locally, _find_bin_dir
from tests.validation.chains.truth import Ack, Observations

_MODULE: Final = "tests.validation.lost_majority"
_DESIGN: Final = Path(__file__).parents[1] / "fidelity/data/lost-majority/design.yaml"
_PROGRAMS: Final = ("unshare", "ip", "nft", "patroni", "etcd", "etcdctl")
_CLIENT_PORT, _PEER_PORT = 2379, 2380
_WRITE_INTERVAL_S: Final = 0.1
_MIN_OUTAGE_S: Final = 90.0
_STOP_TIMEOUT_S: Final = 20.0
_WATCH_S: Final = 120.0

# Each step follows a random pause of up to one ttl, so that it meets Patroni's timers at any phase.
_PAUSE_S: Final = 30.0


class Scenario(NamedTuple):
    """The host that survives, and how the others return.

    ``join_delay_s`` is the time from ``member add`` to the start of that member. For ``cut_s``
    after their return, the lost hosts reach only each other.
    """

    survivor: str
    keeps_old_data: bool = False
    join_delay_s: float = 0.0
    cut_s: float = 0.0


SCENARIOS: Final = {
    "primary-lost": Scenario("pg2"),
    "standby-lost": Scenario("pg1"),
    "old-data": Scenario("pg2", keeps_old_data=True),
    "old-data-cut": Scenario("pg2", keeps_old_data=True, cut_s=60.0),
    "slow-join": Scenario("pg2", join_delay_s=30.0),
}


class EtcdOperator:
    """The manual steps on etcd's members."""

    def __init__(self, hosts: Hosts, survivor: str) -> None:
        self.hosts = hosts
        self.survivor = survivor
        self.members = [survivor]

    async def force_new_cluster(self) -> float:
        """Restart the survivor as the only member; return the Unix time when it listens again."""
        process = f"etcd@{self.survivor}"
        with self.hosts.holding(process):
            await self._stop(process)
            self._configure(self.survivor, {"force-new-cluster": True})
            self.hosts.start(self.hosts.programs[process])

        while True:
            with suppress(ConnectionRefusedError), closing(await self._connect(self.survivor)):
                # A later restart must not drop the other members again.
                self._configure(self.survivor, {"force-new-cluster": False})
                return time.time()
            await asyncio.sleep(POLL_S)

    async def add_member(self, host: str) -> None:
        """Empty a member's data, add it to the cluster, and configure it to join."""
        shutil.rmtree(WORK / host / f"{host}.etcd")
        # etcd refuses the request until its members have been connected for some seconds.
        await wait_until(f"member add {host}", lambda: self._request_member(host))

        self.members.append(host)
        peers = ",".join(f"{name}={self._url(name, _PEER_PORT)}" for name in self.members)
        self._configure(host, {"initial-cluster": peers, "initial-cluster-state": "existing"})

    async def wait_for_health(self, host: str) -> None:
        """Wait until a member has a leader, and answers a read."""

        async def is_healthy() -> bool:
            with closing(await self._connect(host)) as client:
                client.writer.write(b"GET /health HTTP/1.0\r\n\r\n")
                return b'"health":"true"' in await client.reader.read()

        await wait_until(f"etcd on {host}", is_healthy)

    async def _stop(self, process: str) -> None:
        """Send SIGTERM, and then SIGKILL, since a member without a leader may never exit."""
        deadline_s = time.time() + _STOP_TIMEOUT_S
        send(self.hosts.pids(process), signal.SIGTERM)
        while pids := self.hosts.pids(process):
            if time.time() > deadline_s:
                send(pids, signal.SIGKILL)
            await asyncio.sleep(POLL_S)

    async def _request_member(self, host: str) -> bool:
        endpoints = f"--endpoints {self._url(self.survivor, _CLIENT_PORT)}"
        command = f"etcdctl {endpoints} member add {host} --peer-urls {self._url(host, _PEER_PORT)}"
        program = Program(f"add-{host}", self.survivor, command, restart=None)

        # As a program it does not block the writers, as ``run_on`` would.
        self.hosts.start(program)
        while self.hosts.pids(program.process):
            await asyncio.sleep(POLL_S)
        log = WORK / self.survivor / f"{program.name}.log"
        return "added to cluster" in log.read_text(encoding="utf-8")

    async def _connect(self, host: str) -> Client:
        network = self.hosts.network
        return Client(await network.connect(host, network.addresses[host], _CLIENT_PORT))

    def _configure(self, host: str, options: dict[str, object]) -> None:
        current = json.loads((WORK / host / "etcd.yml").read_text(encoding="utf-8"))
        self.hosts.write(host, "etcd.yml", json.dumps(current | options, indent=2))

    def _url(self, host: str, port: int) -> str:
        return f"http://{self.hosts.network.addresses[host]}:{port}"


class Trial:
    """One scenario on a new cluster. ``name`` seeds the pauses; ``at_s`` has Unix times."""

    def __init__(self, scenario: Scenario, name: str) -> None:
        design = design_of(str(_DESIGN))
        (store,) = design.stores
        # The writers connect to the servers directly, so HAProxy runs on no host.
        unused = HaproxySpec.model_construct(
            hosts=(), listen={}, timeout_connect=0, timeout_server=0
        )
        design = design.model_copy(update={"haproxy": {"unused": unused}})

        self.scenario = scenario
        self.survivor = scenario.survivor
        self.lost = [host for host in design.hosts if host != scenario.survivor]
        self.hosts = Hosts(design, Streams(0, 0).stream("lab", name))
        self.cluster = Patroni(design, store, self.hosts)
        self.operator = EtcdOperator(self.hosts, scenario.survivor)
        self.acks: list[Ack] = []
        self.at_s: dict[str, float] = {}
        self._numbers = itertools.count()

    async def run(self) -> dict[str, object]:
        """Set up the cluster, lose and recover the majority, and return the trial's row."""
        self.hosts.network.build()
        async with asyncio.TaskGroup() as group:
            tasks = [group.create_task(self.hosts.supervise())]
            await self.cluster.set_up()
            tasks += [group.create_task(self._write(server)) for server in self.cluster.servers]
            patroni_pids = self.hosts.pids(f"patroni@{self.survivor}")

            await asyncio.sleep(1)
            await self.hosts.pause(_PAUSE_S)
            with self._losing_hosts():
                await asyncio.sleep(_MIN_OUTAGE_S)
                await self.hosts.pause(_PAUSE_S)
                await self._rebuild()
                await self.hosts.pause(_PAUSE_S)

            if self.scenario.cut_s:
                with self.hosts.network.dropping(self.hosts.network.around(self.survivor)):
                    await asyncio.sleep(self.scenario.cut_s)
            if not self.scenario.keeps_old_data:
                await self._rejoin()
            await asyncio.sleep(_WATCH_S)

            row = await self._summarize()
            is_restarted = self.hosts.pids(f"patroni@{self.survivor}") != patroni_pids
            for task in tasks:
                task.cancel()
        return row | {"patroni_restarted": int(is_restarted)}

    @contextmanager
    def _losing_hosts(self) -> Iterator[None]:
        with ExitStack() as stack:
            self.at_s["loss"] = time.time()
            for host in self.lost:
                stack.enter_context(self.hosts.powered_off(host, boot_s=0.0))
            yield
        self.at_s["return"] = time.time()

    async def _rebuild(self) -> None:
        async def accepts_writes() -> bool:
            return self.acks[-1].at_s > self.at_s["t0"]

        self.hosts.late_s = 0.0
        self.at_s["t0"] = await self.operator.force_new_cluster()
        await self.operator.wait_for_health(self.survivor)
        self.at_s["healthy"] = time.time()
        await wait_until("a write", accepts_writes)

    async def _rejoin(self) -> None:
        """Add the members one at a time. Meanwhile, Patroni starts as at any boot."""
        for host in self.lost:
            del self.hosts.due_s[f"etcd@{host}"]

        for host in self.hosts.draws.shuffled(self.lost):
            await self.operator.add_member(host)
            await asyncio.sleep(self.scenario.join_delay_s)
            self.hosts.start(self.hosts.programs[f"etcd@{host}"])
            await self.operator.wait_for_health(host)

    async def _write(self, server: str) -> None:
        """Offer numbered writes to a server, whatever its role."""
        while True:
            await asyncio.sleep(_WRITE_INTERVAL_S)
            with (
                suppress(ServerError, *NO_ANSWER),
                closing(await _connect_locally(server)) as client,
            ):
                for number in self._numbers:
                    with suppress(ServerError):
                        await client.query(f"INSERT INTO written VALUES ({number})")
                        self.acks.append(Ack(time.time(), number, server, server))
                    await asyncio.sleep(_WRITE_INTERVAL_S)

    async def _summarize(self) -> dict[str, object]:
        loss_s, t0_s, return_s = (self.at_s[step] for step in ("loss", "t0", "return"))
        end_s = time.time()
        acks = [*self.acks]
        before = [ack for ack in acks if ack.at_s < t0_s]
        after = [ack for ack in acks if ack.at_s >= t0_s]

        servers = self.cluster.servers
        times_s = {name: [ack.at_s for ack in acks if ack.server == name] for name in servers}
        stored = {name: await self.cluster.numbers(name) for name in servers}
        primaries = await self.cluster.masters()
        observations = Observations(end_s, servers, acks, times_s, stored, primaries)
        lost = observations.lost
        since_return_s = [return_s, *(ack.at_s for ack in acks if ack.at_s > return_s), end_s]
        gaps_s = [later - earlier for earlier, later in itertools.pairwise(since_return_s)]

        return {
            "t0_s": round(t0_s - loss_s, 1),
            "last_write_s": round(before[-1].at_s - loss_s, 1),
            "etcd_healthy_s": round(self.at_s["healthy"] - t0_s, 1),
            "first_write_s": round(after[0].at_s - t0_s, 1),
            "accepted_by": "+".join(dict.fromkeys(ack.server for ack in after)),
            "longest_gap_s": round(max(gaps_s), 1),
            "split_brain_s": observations.outcome.two_masters_s,
            "lost_before_t0": sum(ack.at_s < t0_s for ack in lost),
            "lost_after_t0": sum(ack.at_s >= t0_s for ack in lost),
            "primaries": "+".join(primaries),
            "streaming": sum([await self.cluster.count_replicas(name) for name in primaries]),
            "late_s": round(self.hosts.late_s, 2),
        }


def read_versions() -> dict[str, str]:
    """Return the versions of the three programs."""
    programs = {"patroni": ("patroni", 1), "etcd": ("etcd", 2)}
    programs["postgresql"] = (f"{_find_bin_dir()}/postgres", 2)
    return {
        name: subprocess.check_output([program, "--version"], text=True).split()[word]
        for name, (program, word) in programs.items()
    }


def run_trial(scenario: str, out: Path) -> None:
    """Run a trial as PID 1 of its own namespaces, and write its row and logs to ``out``."""
    require_own_namespaces()
    run("mount -t tmpfs lab /run")
    versions = read_versions()

    trial = Trial(SCENARIOS[scenario], f"{versions['patroni']}/{out.name}")
    try:
        row = {"scenario": scenario, **versions, **asyncio.run(trial.run())}
    finally:
        trial.hosts.save_files(out)
        timeline = {"steps": trial.at_s, "acks": trial.acks}
        (out / "timeline.json").write_text(json.dumps(timeline), encoding="utf-8")
    (out / "truth.json").write_text(json.dumps(row), encoding="utf-8")


def measure(scenario: str, out: Path) -> dict[str, object] | None:
    """Return the row of a trial, reusing the one in ``out``; None if the trial fails."""
    if read_truth(out) is None:
        out.mkdir(parents=True, exist_ok=True)
        python = [sys.executable, "-m", _MODULE, scenario, "--out", str(out), "--inside"]
        with (out / "lab.log").open("w") as log:
            command = [*UNSHARE.split(), *python]
            subprocess.run(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, check=False)

    row = read_truth(out)
    if row is None:
        print(f"{out.name}: the lab failed, see {out / 'lab.log'}", file=sys.stderr)
    return row


def main() -> int:
    """Measure the scenarios; return 1 if a trial fails."""
    parser = argparse.ArgumentParser(prog=f"python -m {_MODULE}", description=__doc__)
    parser.add_argument("scenarios", nargs="+", choices=SCENARIOS)
    parser.add_argument("--out", type=Path, required=True, help="a directory for the results")
    parser.add_argument("--runs", type=int, default=5, help="trials of each scenario")
    parser.add_argument("--jobs", type=int, default=3, help="clusters to run in parallel")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    arguments = parser.parse_args()

    if missing := [program for program in _PROGRAMS if shutil.which(program) is None]:
        parser.error(f"not on the PATH: {', '.join(missing)}")
    if os.geteuid():
        parser.error("must run as root to create network namespaces")
    if arguments.inside:
        run_trial(arguments.scenarios[0], arguments.out)
        return 0

    with ThreadPoolExecutor(arguments.jobs) as pool:
        trials = [
            pool.submit(measure, scenario, arguments.out / f"{scenario}-{number + 1}")
            for scenario in dict.fromkeys(arguments.scenarios)
            for number in range(arguments.runs)
        ]
    rows = [row for trial in trials if (row := trial.result()) is not None]

    if rows:
        with (arguments.out / "trials.csv").open("w", newline="", encoding="utf-8") as file:
            table = csv.DictWriter(file, rows[0], lineterminator="\n")
            table.writeheader()
            table.writerows(rows)
    return 0 if len(rows) == len(trials) else 1


if __name__ == "__main__":
    sys.exit(main())
