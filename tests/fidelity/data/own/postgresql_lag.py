"""Measure how far a real PostgreSQL streaming replica lags when its primary's host dies.

    postgresql_lag.py --bin /usr/lib/postgresql/15/bin --work FOLDER --load steady bulk --trials 10

Requires root. The two hosts are network namespaces, joined by an isolated veth pair. An application on the replica's
host writes 1,000 rows a second; with ``bulk``, another client fills a table at the same time. ``write_lag`` in
``pg_stat_replication`` is sampled ten times a second. Then the link is cut, the primary is killed, the replica is
promoted, and the acknowledged rows that it lacks are counted.
"""
import argparse, asyncio, contextlib, csv, os, random, shutil, signal, subprocess, sys, time
from pathlib import Path
sys.path.insert(0, str(Path(__file__).parents[1] / "patroni-real"))
from lab import Connection

HOSTS = {"lag-primary": "10.98.0.1", "lag-standby": "10.98.0.2"}
CLIENTS, RATE, SECONDS = 20, 1000, 4
CONF = """
listen_addresses = '*'
unix_socket_directories = ''
port = 5432
max_connections = 50
max_wal_size = '4GB'
hot_standby = on
wal_receiver_timeout = 2s
"""

def sh(text):
    return subprocess.run(text, shell=True, check=True, capture_output=True, text=True).stdout

def run_on_host(host, text, user="postgres"):
    return sh(f"ip netns exec {host} setpriv --reuid {user} --regid {user} --clear-groups {text}")

def create_network():
    for host in HOSTS:
        sh(f"ip netns add {host} && ip -n {host} link set lo up")
    sh("ip link add lag0 netns lag-primary type veth peer name lag1 netns lag-standby")
    for number, (host, address) in enumerate(HOSTS.items()):
        sh(f"ip -n {host} addr add {address}/24 dev lag{number} && ip -n {host} link set lag{number} up")

def prepare(args):
    shutil.rmtree(args.work, ignore_errors=True)
    args.work.mkdir(parents=True)
    shutil.chown(args.work, "postgres", "postgres")
    one, two = args.work / "one", args.work / "two"
    run_on_host("lag-primary", f"{args.bin}/initdb -D {one} -A trust -k")
    (one / "postgresql.conf").open("a").write(CONF)
    (one / "pg_hba.conf").write_text("host all all 10.98.0.0/24 trust\nhost replication all 10.98.0.0/24 trust\n")
    start(args, "lag-primary", one)
    psql(args, "lag-primary", "CREATE TABLE t (n int primary key)")
    psql(args, "lag-primary", "CREATE TABLE big (n int, text text)")
    run_on_host("lag-standby", f"{args.bin}/pg_basebackup -h 10.98.0.1 -D {two} -R -c fast")
    stop(args, "lag-primary", one)

def start(args, host, folder):
    run_on_host(host, f"{args.bin}/pg_ctl -w -D {folder} -l {folder}.log start")

def stop(args, host, folder, mode="fast"):
    run_on_host(host, f"{args.bin}/pg_ctl -w -m {mode} -D {folder} stop")

def psql(args, host, text):
    return run_on_host(host, f'{args.bin}/psql -h {HOSTS[host]} -qAtc "{text}"').split()

async def write(acks, numbers, until):
    """Insert rows as one client on the replica's host."""
    connection = await Connection.open("10.98.0.1", 5432)
    while time.time() < until:
        await asyncio.sleep(random.expovariate(RATE / CLIENTS))
        number = next(numbers)
        await connection.query(f"INSERT INTO t VALUES ({number})")
        acks.append((time.time(), number))

async def trial(args, load):
    for name in ("one", "two"):
        sh(f"rm -rf {args.work}/run-{name} && cp -a {args.work}/{name} {args.work}/run-{name}")
    sh("ip -n lag-primary link set lag0 up")
    one, two = args.work / "run-one", args.work / "run-two"
    start(args, "lag-primary", one)
    start(args, "lag-standby", two)
    while not psql(args, "lag-primary", "SELECT 1 FROM pg_stat_replication WHERE state = 'streaming'"):
        await asyncio.sleep(0.1)
    acks, numbers, lags = [], iter(range(1, 10**9)), []
    monitor = await Connection.open("10.98.0.1", 5432)
    tasks = [asyncio.create_task(write(acks, numbers, time.time() + 60)) for _ in range(CLIENTS)]
    if load == "bulk":
        filler = await Connection.open("10.98.0.1", 5432)
        rows = "INSERT INTO big SELECT n, repeat(md5(n::text), 8) FROM generate_series(1, 20000000) n"
        tasks.append(asyncio.create_task(filler.query(rows)))
    await asyncio.sleep(1)
    until = time.time() + SECONDS + random.random()
    while time.time() < until:
        await asyncio.sleep(0.1)
        text = "SELECT extract(epoch FROM write_lag) * 1000 FROM pg_stat_replication WHERE write_lag IS NOT NULL"
        lags += map(float, await monitor.query(text))
    sh("ip -n lag-primary link set lag0 down")
    leader = int((one / "postmaster.pid").read_text().split()[0])
    for pid in [*sh(f"pgrep -P {leader}").split(), leader]:
        with contextlib.suppress(ProcessLookupError):
            os.kill(int(pid), signal.SIGKILL)
    for task in tasks:
        task.cancel()
    await asyncio.gather(*tasks, return_exceptions=True)
    run_on_host("lag-standby", f"{args.bin}/pg_ctl -w -D {two} promote")
    stored = {*map(int, psql(args, "lag-standby", "SELECT n FROM t"))}
    stop(args, "lag-standby", two, "immediate")
    lost = [at for at, number in acks if number not in stored]
    behind_ms = 1000 * (acks[-1][0] - min(lost)) if lost else 0.0
    return acks, lost, behind_ms, lags

def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--bin", required=True)
    parser.add_argument("--work", type=Path, required=True)
    parser.add_argument("--load", nargs="+", default=["steady"])
    parser.add_argument("--trials", type=int, default=10)
    parser.add_argument("--out", type=Path, required=True)
    args = parser.parse_args()
    if os.environ.get("LAG_INSIDE") != "1":
        create_network()
        try:
            # The application runs on the replica's host.
            os.environ["LAG_INSIDE"] = "1"
            subprocess.run(["ip", "netns", "exec", "lag-standby", sys.executable, *sys.argv], check=True)
        finally:
            for host in HOSTS:
                sh(f"ip netns del {host}")
        return
    prepare(args)
    with args.out.open("a", newline="") as file:
        rows = csv.writer(file)
        rows.writerow(["load", "trial", "writes_per_s", "lost", "behind_ms", "write_lag_ms"])
        for number in range(args.trials):
            for load in args.load:
                acks, lost, behind_ms, lags = asyncio.run(trial(args, load))
                rate = len(acks) / (acks[-1][0] - acks[0][0])
                rows.writerow([load, number, round(rate), len(lost), round(behind_ms, 2), " ".join(f"{one:.3g}" for one in lags)])
                file.flush()
                print(load, number, round(rate), len(lost), round(behind_ms, 2), sorted(lags)[len(lags) // 2], max(lags), flush=True)

main()
