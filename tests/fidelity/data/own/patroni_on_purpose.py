"""Inject additional faults into real Patroni clusters, using the setup of ../patroni-real/lab.py.

patroni_on_purpose.py --patroni PROGRAM --work FOLDER --faults disk-full no-rewind
"""
import argparse, asyncio, contextlib, gzip, json, os, random, shutil, signal, subprocess, sys, time
from pathlib import Path
sys.path.insert(0, str(Path(__file__).parents[1] / "patroni-real"))
import lab
from lab import NODES, Lab, sh

class ExtraFaultsLab(Lab):
    def build(self):
        for name in NODES:
            pg = self.work / name / "pg"
            pg.mkdir(parents=True)
            sh(f"mount -t tmpfs -o size=220m,mode=0700 tmpfs {pg}")
            shutil.chown(pg, "postgres", "postgres"); shutil.chown(pg.parent, "postgres", "postgres")
        real = Path.mkdir
        Path.mkdir = lambda self, *a, **k: real(self, *a, **{**k, "exist_ok": True})
        super().build()

    async def inject_fault(self, record):
        fault, leader, limit = record["fault"], record["leader"], 150
        pg = self.work / leader / "pg"
        def writes_resumed():
            return any(path == "proxy" and t0 + 1 < at < time.time() - 3 for at, path, _, _ in self.acks)
        if fault == "backend-killed":
            connection = await lab.Connection.open(NODES[leader], 5432)
            pid = int((await connection.query("SELECT pg_backend_pid()"))[0])
            os.kill(pid, 9)
            t0 = time.time()
            await self.wait_until(writes_resumed, limit)
            return t0
        if fault in ("paused-without-etcd", "paused-postgres-killed", "failsafe-dead-replica", "no-rewind"):
            return await self.inject_special_fault(record)
        # disk-full
        with contextlib.suppress(OSError), open(pg / "filler", "wb", buffering=0) as file:
            while True:
                file.write(b"x" * 65536)
        with contextlib.suppress(OSError), open(pg / "filler2", "wb", buffering=0) as file:
            while True:
                file.write(b"x" * 512)
        t0 = time.time()
        record["switched"] = []
        if fault == "disk-full":  # a busy database soon needs a new WAL segment
            for _ in range(60):
                try:
                    await self.ask(leader, "SELECT pg_switch_wal()")
                    await self.ask(leader, "CREATE TABLE IF NOT EXISTS x (n int)")
                    record["switched"].append(time.time() - t0)
                except Exception as error:
                    record["switched"].append([time.time() - t0, repr(error)])
                    if not isinstance(error, lab.ServerError) or str(error) == "57P03":
                        break
                await asyncio.sleep(0.1)
        await asyncio.sleep(120)
        for name in ("filler", "filler2"):
            (pg / name).unlink(missing_ok=True)
        record["returned"] = time.time()
        return t0

def find_etcd_pids(self, names):
    found = []
    for name in names:
        for pid in sh(f"ip netns pids {self.host(name)}").split():
            with contextlib.suppress(OSError):
                if Path(f"/proc/{pid}/comm").read_text().strip() == "etcd":
                    found.append(int(pid))
    return found

async def patch_config(self, leader, change):
    # lab.http reads until the end, which is all that PATCH /config needs
    await lab.http(NODES[leader], 8008, "PATCH", "/config", change, patience=10)
    await asyncio.sleep(self.loop_wait + 2)

async def get_status_codes(self, page):
    codes = {}
    for name, address in NODES.items():
        try:
            reader, writer = await asyncio.wait_for(asyncio.open_connection(address, 8008), 2)
            writer.write(f"GET /{page} HTTP/1.0\r\n\r\n".encode())
            codes[name] = int((await asyncio.wait_for(reader.readline(), 4)).split()[1])
            writer.transport.abort()
        except Exception as error:
            codes[name] = type(error).__name__
    return codes

async def inject_special_fault(self, record):
    fault, leader = record["fault"], record["leader"]
    others = [name for name in NODES if name != leader]
    if fault == "paused-without-etcd":
        await patch_config(self, leader, {"pause": True})
        stopped = find_etcd_pids(self, NODES)
        for pid in stopped: os.kill(pid, 19)
        t0 = time.time()
        await asyncio.sleep(75)
        record["primary"] = await get_status_codes(self, "primary")
        for pid in stopped: os.kill(pid, 18)
        await asyncio.sleep(15)
        await patch_config(self, leader, {"pause": None})
    elif fault == "paused-postgres-killed":
        await patch_config(self, leader, {"pause": True})
        os.kill(int((self.work / leader / "pg" / "postmaster.pid").read_text().split()[0]), 9)
        t0 = time.time()
        await asyncio.sleep(60)
        record["primary"] = await get_status_codes(self, "primary")
        record["returned"] = time.time()
        await patch_config(self, others[0], {"pause": None})
    elif fault == "failsafe-dead-replica":
        await patch_config(self, leader, {"failsafe_mode": True})
        gone = others[0]
        self.silence(gone)
        await asyncio.sleep(60)  # until its member key has expired, and the leader has updated the DCS
        stopped = find_etcd_pids(self, [leader, others[1]])
        for pid in stopped: os.kill(pid, 19)
        t0 = time.time()
        await asyncio.sleep(60)
        record["primary"] = await get_status_codes(self, "primary")
        for pid in stopped: os.kill(pid, 18)
        await asyncio.sleep(5)
        self.reconnect(gone)
        await asyncio.sleep(15)
        await patch_config(self, leader, {"failsafe_mode": None})
    else:
        await patch_config(self, leader, {"postgresql": {"use_pg_rewind": False}})
        t0 = self.cut(leader)
        await asyncio.sleep(60)
        record["returned"] = self.heal_partition()
        await asyncio.sleep(60)
        codes = await get_status_codes(self, "primary")
        new = next(name for name, code in codes.items() if code == 200)
        record["streaming"] = await self.ask(new, "SELECT application_name FROM pg_stat_replication WHERE state = 'streaming'")
        await patch_config(self, new, {"postgresql": {"use_pg_rewind": True}})
        with contextlib.suppress(Exception):
            await lab.http(NODES[leader], 8008, "POST", "/reinitialize", {"force": True}, patience=10)
        await asyncio.sleep(20)
    return t0

ExtraFaultsLab.inject_special_fault = inject_special_fault
parser = argparse.ArgumentParser()
parser.add_argument("--group", type=int, default=0); parser.add_argument("--rounds", type=int, default=1)
parser.add_argument("--faults", nargs="+"); parser.add_argument("--patroni", default="patroni"); parser.add_argument("--work", type=Path)
args = parser.parse_args()
args.work.mkdir(parents=True, exist_ok=True)
signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
one = ExtraFaultsLab("default", args.group, args.work.resolve(), args.patroni, etcd_down=7)
try:
    one.build(); one.enter(); asyncio.run(one.run(args.rounds, args.faults))
finally:
    one.destroy(); time.sleep(1)
    for name in NODES:
        subprocess.run(["umount", one.work / name / "pg"])
