#!/usr/bin/env python3
"""Measure the writes lost in a planned failover of three real Redis servers and Sentinels, with or without fencing.

OUTSIDE=$(readlink /proc/self/ns/net) unshare -n python3 fenced.py fenced /usr/bin/redis-server FOLDER
"""

import os
import socket
import subprocess
import sys
import threading
import time

MODE, EXE, FOLDER = sys.argv[1:4]
if os.readlink("/proc/self/ns/net") == os.environ["OUTSIDE"] or [n for _, n in socket.if_nameindex()] != ["lo"]:
    sys.exit("run this script in its own network namespace")
subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
SERVERS, SENTINELS = (7001, 7002, 7003), (27001, 27002, 27003)
running, acks, errors, over = [], [], [], threading.Event()


def start(port, conf, *more):
    home = f"{FOLDER}/{port}"
    os.makedirs(home, exist_ok=True)
    with open(f"{home}/conf", "w") as file:
        file.write(f"port {port}\nbind 127.0.0.1\ndir {home}\n{conf}\n")
    log = open(f"{home}/log", "w")
    running.append(subprocess.Popen(["redis-server", f"{home}/conf", *more], executable=EXE, stdout=log))


def encode_command(*words):
    return f"*{len(words)}\r\n".encode() + b"".join(f"${len(one)}\r\n{one}\r\n".encode() for one in words)


def ask(port, *words):
    with socket.create_connection(("127.0.0.1", port), 1) as link:
        link.sendall(encode_command(*words))
        time.sleep(0.003)
        return link.recv(65536).decode()


def get_master_port():
    return int(ask(27002, "SENTINEL", "get-master-addr-by-name", "shop").split("\r\n")[4])


def write():
    """Write 20 times a second; after a lost connection or a read-only error, ask a Sentinel for the master."""
    link = None
    for number in range(10**6):
        if over.is_set():
            return
        begun = time.time()
        try:
            if link is None:
                link = socket.create_connection(("127.0.0.1", get_master_port()), 1)
            link.sendall(encode_command("SADD", "written", str(number)))
            answer = link.recv(100).decode()
            if answer.startswith(":"):
                acks.append((time.time(), number))
            else:
                errors.append(answer.split(" ")[0] or "closed")
                link = None if answer.startswith("-READONLY") or not answer else link
        except OSError as error:
            errors.append(type(error).__name__)
            link = None
        time.sleep(max(0.005, begun + 0.05 - time.time()))


try:
    for port in SERVERS:
        start(port, 'save ""' + ("" if port == 7001 else "\nreplicaof 127.0.0.1 7001"))
    time.sleep(2)
    for port in SENTINELS:
        start(port, "sentinel monitor shop 127.0.0.1 7001 2", "--sentinel")
    time.sleep(14)
    client = threading.Thread(target=write)
    client.start()
    time.sleep(3)
    if MODE == "fenced":
        ask(7001, "CONFIG", "SET", "min-replicas-to-write", "100")
    ask(27001, "SENTINEL", "FAILOVER", "shop")
    promoted = []
    while not promoted:
        promoted = [one for one in SERVERS[1:] if "\r\nmaster\r\n" in ask(one, "ROLE")]
    if MODE == "fenced":
        ask(7001, "REPLICAOF", "127.0.0.1", str(promoted[0]))
        ask(7001, "CLIENT", "KILL", "TYPE", "normal")
        ask(7001, "CONFIG", "SET", "min-replicas-to-write", "0")
    time.sleep(20)
    over.set()
    client.join()
    lost = sum(ask(get_master_port(), "SISMEMBER", "written", str(number)).startswith(":0") for _, number in acks)
    times = [at for at, _ in acks]
    gap = max(b - a for a, b in zip(times, times[1:]))
    print(f"{MODE}: {gap:.1f} s without writes, {lost} of {len(acks)} acknowledged writes lost, errors: {sorted({*errors})}")
finally:
    over.set()
    for one in running:
        one.terminate()
        one.wait()
