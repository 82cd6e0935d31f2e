#!/usr/bin/env python3
"""Inject faults into real Patroni clusters with vip-manager, while a client writes through the virtual IP.

The cluster is that of ../patroni-real/lab.py, without HAProxy. Each host also runs vip-manager, which watches the local
etcd member. Each trial prints a row of trials.csv; README.md defines the columns.

    lab.py --group 0 --rounds 3 --work FOLDER --vip-manager PROGRAM >> trials.csv     # as root, on Debian 12
"""

import argparse
import asyncio
import contextlib
import os
import random
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parent.parent / "patroni-real"))
import lab as cluster
from lab import NODES, Connection, Lab, ServerError, http, sh

ADDRESS = "10.77.0.99"
FAULTS = ["power", "patroni-killed", "cut", "vip-killed", "vip-stopped", "etcd-killed"]
COLUMNS = ["version", "fault", "group", "trial", "etcd_leader_hit", "old_last_write", "key_gone", "key_taken",
           "first_write", "old_address_gone", "new_address", "vip_old_last_write", "vip_new_first_write", "gap_direct",
           "gap_vip", "lost_vip", "late_max"]  # fmt: skip
# PostgreSQL must also listen on the virtual IP, which is added later.
cluster.PATRONI = cluster.PATRONI.replace('listen: "{ip}:5432"', 'listen: "0.0.0.0:5432"').replace(
    "- local all all trust", "- local all all trust\n    - host all,replication all 127.0.0.1/32 trust"
)


class VipLab(Lab):
    def __init__(self, group: int, work: Path, program: str, version: str) -> None:
        self.vip_program, self.vip_version = program, version
        self.vip: dict[str, subprocess.Popen] = {}
        self.address_changes: list[tuple[float, str, bool]] = []  # time, host, and whether it gained the address
        super().__init__("default", group, work, "patroni", 0)

    def reset_record(self) -> None:
        super().reset_record()
        self.address_changes = []

    def spawn(self, name: str, *words: str, log: str, user: str = "postgres") -> subprocess.Popen | None:
        if words[0] == "haproxy":
            return None
        return super().spawn(name, *words, log=log, user=user)

    def start_vip(self, name: str) -> None:
        options = (
            f"--ip {ADDRESS} --netmask 24 --interface eth0 --trigger-key /service/pg/leader --trigger-value {name} "
            f"--dcs-type etcd --dcs-endpoints http://{NODES[name]}:2379"
        )
        self.vip[name] = self.spawn(name, self.vip_program, *options.split(), log="vip.log", user="root")

    # --- continuous monitors

    async def watch_address(self, name: str) -> None:
        words = ["ip", "netns", "exec", self.host(name), "ip", "-o", "monitor", "address"]
        process = await asyncio.create_subprocess_exec(*words, stdout=asyncio.subprocess.PIPE)
        while line := (await process.stdout.readline()).decode():
            if f" {ADDRESS}/" in line:
                self.address_changes.append((time.time(), name, not line.startswith("Deleted")))

    async def write_to(self, path: str, host: str) -> None:
        """Insert one row every 50 ms, sequentially, with a 1 s timeout; reconnect after any error."""
        connection = None
        while True:
            started = time.time()
            self.last_n += 1
            n = self.last_n
            try:
                if connection is None:
                    connection = await asyncio.wait_for(Connection.open(host, 5432), 1)
                sql = f"INSERT INTO written VALUES ({n}) RETURNING current_setting('data_directory')"
                node = Path((await asyncio.wait_for(connection.query(sql), 1))[0]).parent.name
                self.acks.append((time.time(), path, node, n))
            except (OSError, EOFError, TimeoutError, ServerError):
                if connection:
                    connection.close()
                connection = None
                await asyncio.sleep(0.1)
            await asyncio.sleep(max(0.005, started + 0.05 - time.time()))

    # --- one trial

    def power_off(self, name: str) -> float:
        """Simulate a power failure: isolate the host, then kill its processes."""
        began = self.silence(name)
        pids = sh(f"ip netns pids {self.host(name)}").split()
        for pid in map(int, pids):
            with contextlib.suppress(ProcessLookupError, FileNotFoundError):  # the process may have exited
                if b"monitor" not in Path(f"/proc/{pid}/cmdline").read_bytes():
                    os.kill(pid, 9)
        with contextlib.suppress(subprocess.CalledProcessError):
            sh(f"ip -n {self.host(name)} addr del {ADDRESS}/24 dev eth0")
        return began

    def power_on(self, name: str) -> None:
        (self.work / name / "pg" / "postmaster.pid").unlink(missing_ok=True)
        self.reconnect(name)
        self.start_etcd(name)
        self.start_patroni(name)
        self.start_vip(name)

    async def trial(self, fault: str, number: int) -> dict:
        leader = await self.wait_for_health()
        await self.wait_until(lambda: any(path == "vip" for _, path, *_ in self.acks[-50:]), 30)
        others = [name for name in NODES if name != leader]
        await self.move_etcd(leader if random.random() < 0.5 else random.choice(others))
        self.reset_record()
        await asyncio.sleep(random.uniform(3, 3 + self.loop_wait))
        hit = (await self.etcd_members())[0] == leader

        def has_failed_over() -> bool:
            return any(path == "vip" and node != leader and at < time.time() - 3 for at, path, node, _ in self.acks)

        def is_old_leader_idle() -> bool:
            return not any(node == leader and at > time.time() - 3 for at, _, node, _ in self.acks[-600:])

        if fault == "power":
            t0 = self.power_off(leader)
            await self.wait_until(has_failed_over, 90)
            self.power_on(leader)
        elif fault == "patroni-killed":
            os.kill(self.patroni[leader].pid, 9)
            t0 = time.time()
            await self.wait_until(has_failed_over, 90)
            await asyncio.sleep(random.uniform(0, self.loop_wait))
            self.start_patroni(leader)
        elif fault == "cut":
            t0 = self.cut(leader)
            await self.wait_until(lambda: has_failed_over() and is_old_leader_idle(), 90)
            self.heal_partition()
        elif fault == "etcd-killed":  # the only member that the leader's vip-manager watches; then the leader moves
            os.kill(self.etcd[leader].pid, 9)
            t0 = time.time()
            await asyncio.sleep(20)
            with contextlib.suppress(OSError, TimeoutError):
                await http(NODES[leader], 8008, "POST", "/switchover", {"leader": leader}, patience=60)
            await asyncio.sleep(30)
            self.start_etcd(leader)
            await asyncio.sleep(20)
        else:  # vip-manager exits, and then the leader moves
            t0 = time.time()
            os.kill(self.vip[leader].pid, signal.SIGKILL if fault == "vip-killed" else signal.SIGTERM)
            await asyncio.sleep(3)
            await http(NODES[leader], 8008, "POST", "/switchover", {"leader": leader}, patience=60)
            await asyncio.sleep(30)
            self.start_vip(leader)
            await asyncio.sleep(5)
        final = await self.wait_for_health()
        await asyncio.sleep(2)
        kept = {int(n) for n in await self.ask(final, f"SELECT n FROM written WHERE n >= {self.first_n}")}
        return {"version": self.vip_version, "fault": fault, "group": self.group, "trial": number,
                "etcd_leader_hit": int(hit)} | self.compute_times(t0, leader, kept)  # fmt: skip

    def compute_times(self, t0: float, leader: str, kept: set[int]) -> dict:
        """Return the time columns of a row, in seconds since the fault."""

        def first(times: list[float]) -> float | str:
            return round(min(times) - t0, 3) if times else ""

        def last(times: list[float]) -> float | str:
            return round(max(times) - t0, 3) if times else ""

        def gap(path: str) -> float:
            times = [at for at, on, _, _ in self.acks if on == path]
            return round(max(b - a for a, b in zip(times, times[1:]) if b > t0), 3)

        after = [ack for ack in self.acks if ack[0] > t0]
        keys = [(at, kind, value) for (_, kind), (at, value) in sorted(self.keys.items()) if at > t0]
        return {
            "old_last_write": last([at for at, path, node, _ in after if path == "direct" and node == leader]),
            "key_gone": first([at for at, kind, _ in keys if kind == "DELETE"]),
            "key_taken": first([at for at, kind, value in keys if kind == "PUT" and value != leader]),
            "first_write": first([at for at, path, node, _ in after if path == "direct" and node != leader]),
            "old_address_gone": first([at for at, node, has in self.address_changes if at > t0 and node == leader and not has]),
            "new_address": first([at for at, node, has in self.address_changes if at > t0 and node != leader and has]),
            "vip_old_last_write": last([at for at, path, node, _ in after if path == "vip" and node == leader]),
            "vip_new_first_write": first([at for at, path, node, _ in after if path == "vip" and node != leader]),
            "gap_direct": gap("direct"),
            "gap_vip": gap("vip"),
            "lost_vip": sum(path == "vip" and n not in kept for _, path, _, n in self.acks),
            "late_max": round(max(self.late), 3),
        }

    async def run(self, rounds: int, faults: list[str]) -> None:
        leader = await self.wait_for_health(120)
        await self.ask(leader, "CREATE TABLE written (n bigint PRIMARY KEY)")
        tasks = [self.monitor_timer_lag(), self.write_to("vip", ADDRESS)]
        for name, address in NODES.items():
            tasks += [self.watch_address(name), self.watch_key(address), self.write_to("direct", address)]
        running = [asyncio.create_task(task) for task in tasks]
        await asyncio.sleep(1)
        for name in NODES:
            self.start_vip(name)
        for number in range(rounds):
            for fault in random.sample(faults, len(faults)):
                row = await self.trial(fault, number)
                print(",".join(str(row[column]) for column in COLUMNS), flush=True)
        for task in running:
            task.cancel()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--group", type=int, default=0, help="a number that is unique among parallel clusters")
    parser.add_argument("--rounds", type=int, default=1, help="number of rounds; each injects every fault once")
    parser.add_argument("--faults", nargs="+", choices=FAULTS, default=FAULTS)
    parser.add_argument("--vip-manager", default="vip-manager", help="the program to run")
    parser.add_argument("--version", required=True, help="the version of vip-manager, for the first column")
    parser.add_argument("--work", type=Path, required=True, help="a directory for data and logs")
    args = parser.parse_args()
    args.work.mkdir(parents=True, exist_ok=True)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    lab = VipLab(args.group, args.work.resolve(), args.vip_manager, args.version)
    try:
        lab.build()
        lab.enter()
        asyncio.run(lab.run(args.rounds, args.faults))
    finally:
        lab.destroy()
        for name in NODES:
            shutil.rmtree(lab.work / name / "pg", ignore_errors=True)


if __name__ == "__main__":
    main()
