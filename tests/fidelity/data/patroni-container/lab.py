"""Real Patroni: what follows a kill of Patroni, or a stalled fsync of its only etcd.

Run as root in a network namespace of its own:
    unshare -n python lab.py MODE DIR ETCD PATRONI PG_BIN
MODE is host, container (Patroni is PID 1 of a PID namespace), container-restart, etcd-stall or etcd-stall-v2.
For a stall, strace delays etcd's fdatasync.
"""
import os, shutil, signal, subprocess, sys, time
import psycopg

mode, work, etcd_bin, patroni_bin, pg_bin = sys.argv[1:]
subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
shutil.rmtree(work, ignore_errors=True); os.makedirs(work); shutil.chown(work, "postgres")
log = open(f"{work}/log", "a")
started = []

def spawn(command):
    started.append(subprocess.Popen(command, stdout=log, stderr=log, cwd=work))
    return started[-1]

def start(n):
    with open(f"{work}/{n}.yml", "w") as file:
        file.write(f"""
scope: lab
name: n{n}
restapi: {{listen: "127.0.0.1:800{n}", connect_address: "127.0.0.1:800{n}"}}
{"etcd" if mode.endswith("v2") else "etcd3"}: {{host: "127.0.0.1:2379"}}
bootstrap:
  dcs: {{ttl: 30, loop_wait: 10, retry_timeout: 10, postgresql: {{use_pg_rewind: true, parameters: {{wal_log_hints: "on", shared_buffers: 16MB}}}}}}
postgresql:
  listen: "127.0.0.1:543{n}"
  connect_address: "127.0.0.1:543{n}"
  data_dir: {work}/d{n}
  bin_dir: {pg_bin}
  pgpass: {work}/pgpass{n}
  pg_hba: ["host all all 127.0.0.1/32 trust", "host replication all 127.0.0.1/32 trust"]
  parameters: {{unix_socket_directories: ""}}
  authentication: {{superuser: {{username: postgres}}, replication: {{username: rep, password: x}}}}
watchdog: {{mode: "off"}}
""")
    box = ["unshare", "--pid", "--fork", "--mount-proc"] if mode.startswith("container") else []
    user = ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups", "env", f"HOME={work}"]
    return spawn([*box, *user, patroni_bin, f"{work}/{n}.yml"])

def query(n, sql):
    try:
        with psycopg.connect(f"host=127.0.0.1 port=543{n} user=postgres connect_timeout=2", autocommit=True) as c:
            c.execute(sql)
        return True
    except psycopg.Error:
        return False

def child(pid):
    """Return the first child of a process that this script started."""
    return int(subprocess.check_output(["ps", "-o", "pid=", "--ppid", str(pid)]).split()[0])

try:
    etcd = spawn([etcd_bin, "--data-dir", f"{work}/etcd", "--enable-v2=true"]); time.sleep(2)
    first = start(1)
    while not query(1, "create table t (x int)"): time.sleep(0.5)
    start(2)
    while not query(2, "select * from t"): time.sleep(0.5)
    time.sleep(12)

    length = 50
    if mode == "host":
        first.kill()
    elif mode.startswith("etcd-stall"):
        stall = spawn(["strace", "-f", "-qq", "-o", "/dev/null", "-p", str(etcd.pid), "-e", "trace=fdatasync,fsync",
                       "-e", "inject=fdatasync,fsync:delay_enter=60s"])
        length = 100
    else:
        os.kill(child(child(first.pid)), signal.SIGKILL)  # Patroni's worker, below its PID 1
        first.wait()
        if mode == "container-restart":
            time.sleep(0.1); start(1)

    begin, last = time.time(), None
    while (now := time.time() - begin) < length:
        if mode.startswith("etcd-stall") and now > 60 and stall.poll() is None:
            stall.terminate()
        writable = [n for n in (1, 2) if query(n, "insert into t values (1)")]
        if writable != last: print(f"{mode} {now:5.1f} s writable: {writable}", flush=True)
        last = writable; time.sleep(0.25)
finally:
    for process in reversed(started):
        if process.poll() is None:
            os.kill(child(process.pid) if process.args[0] == "unshare" else process.pid, signal.SIGTERM)
        try: process.wait(20)
        except subprocess.TimeoutExpired: process.kill()
    if mode == "host":
        subprocess.run(["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups",
                        f"{pg_bin}/pg_ctl", "-D", f"{work}/d1", "stop", "-m", "immediate"], stdout=log, stderr=log, cwd=work)
