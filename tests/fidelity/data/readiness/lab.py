#!/usr/bin/env python3
"""Measure a partition of the README's design behind HAProxy. Prints one CSV row per trial.

    lab.py --master b --check ready --trials 8

Run it as root, on Debian 12 with haproxy, redis-server and python3-redis. Runs can be parallel.
Each host is a network namespace. The sites are two bridges with one link between them, and HAProxy
reaches both instances over a third bridge.
"""

import argparse
import itertools
import json
import os
import random
import socket
import subprocess
import sys
import tempfile
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import redis
import redis.sentinel

PREFIX = "readiness-"
SITES = {"a": "east", "b": "west", "c": "west"}
BACK = {"a": "10.81.0.1", "b": "10.81.0.2", "c": "10.81.0.3"}
FRONT = {"a": "10.81.1.1", "b": "10.81.1.2", "lb": "10.81.1.9"}
CUT_S, OBSERVED_S, REQUESTS_PER_S = 60, 100, 20
HAPROXY = """global
    log stdout format raw daemon notice
defaults
    mode http
    timeout connect 5s
    timeout client 30s
    timeout server 30s
frontend users
    bind 127.0.0.1:8000
    use_backend web-any if {{ nbsrv(web) eq 0 }}
    default_backend web
backend web
    log global
    balance roundrobin
    option httpchk GET /{check}
    default-server check inter 2s fall 3 rise 2
    server a 10.81.1.1:8080
    server b 10.81.1.2:8080
backend web-any
    balance roundrobin
    server a 10.81.1.1:8080 check
    server b 10.81.1.2:8080 check
"""


def sh(command: str) -> str:
    return subprocess.run(command.split(), text=True, check=True, capture_output=True).stdout


def require_namespace() -> None:
    if not sh(f"ip netns identify {os.getpid()}").startswith(PREFIX):
        sys.exit("not in a network namespace of this lab")


def connect() -> redis.Redis:
    timeouts = {"socket_timeout": 1, "socket_connect_timeout": 1}
    sentinels = [(address, 26379) for address in BACK.values()]
    return redis.sentinel.Sentinel(sentinels, **timeouts).master_for("shop")


def serve() -> None:
    """Run an instance: /live needs nothing, /ready writes a key, and other paths are saved."""
    master = connect()

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            status = 200
            try:
                if self.path == "/ready":
                    master.set("ready", 1)
                elif self.path != "/live":
                    master.rpush("writes", self.path[1:])
            except redis.RedisError:
                status = 503
            try:
                self.send_response(status)
                self.send_header("Content-Length", "0")
                self.end_headers()
            except OSError:
                pass

        def log_message(self, *_: object) -> None:
            pass

    ThreadingHTTPServer.request_queue_size = 128
    ThreadingHTTPServer(("", 8080), Handler).serve_forever()


def send_requests() -> None:
    """Send requests at a fixed rate until standard input ends; print [number, sent, ok] of each."""
    results, threads, done = [], [], threading.Event()

    def request(number: int) -> None:
        sent, ok = time.time(), False
        try:
            with socket.create_connection(("127.0.0.1", 8000), 10) as connection:
                connection.sendall(f"GET /{number} HTTP/1.0\r\n\r\n".encode())
                ok = b" 200 " in connection.recv(20)
        except OSError:
            pass
        results.append((number, sent, ok))

    threading.Thread(target=lambda: (sys.stdin.read(), done.set()), daemon=True).start()
    start = time.time()
    for number in itertools.count():
        if done.wait(max(0.0, start + number / REQUESTS_PER_S - time.time())):
            break
        threads.append(threading.Thread(target=request, args=(number,)))
        threads[-1].start()
    for thread in threads:
        thread.join()
    print(json.dumps(sorted(results)))


def print_writes() -> None:
    print(json.dumps([int(number) for number in connect().lrange("writes", 0, -1)]))


ROLES = {"serve": serve, "send": send_requests, "writes": print_writes}


class Lab:
    def __init__(self, work: Path) -> None:
        self.work = work
        self.spaces = {name: f"{PREFIX}{os.getpid()}-{name}" for name in (*SITES, "lb", "switch")}
        self.switch = f"ip -n {self.spaces['switch']}"
        self.processes: list[subprocess.Popen] = []

    def build(self) -> None:
        for space in self.spaces.values():
            sh(f"ip netns add {space}")
            sh(f"ip -n {space} link set lo up")
        for bridge in ("east", "west", "front"):
            sh(f"{self.switch} link add {bridge} up type bridge")
        sh(f"{self.switch} link add to-west master east up type veth peer name to-east")
        sh(f"{self.switch} link set to-east master west up")
        for host, address in FRONT.items():
            self.attach(host, "front", "eth1", address)
        for host, address in BACK.items():
            self.attach(host, SITES[host], "eth0", address)
        # Sites are routed networks: a partition drops packets, and causes no ARP failure.
        for host, other in itertools.permutations(BACK, 2):
            entry = f"{BACK[other]} lladdr {mac_of(BACK[other])} dev eth0 nud permanent"
            sh(f"ip -n {self.spaces[host]} neigh replace {entry}")

    def attach(self, host: str, bridge: str, device: str, address: str) -> None:
        space = self.spaces[host]
        peer = f"name {device} address {mac_of(address)} netns {space}"
        sh(f"{self.switch} link add {host}-{device} master {bridge} up type veth peer {peer}")
        sh(f"ip -n {space} addr add {address}/24 dev {device}")
        sh(f"ip -n {space} link set {device} up")

    def start(self, host: str, command: str, **pipes: int) -> subprocess.Popen:
        words = f"ip netns exec {self.spaces[host]} {command}".split()
        streams = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL} | pipes
        self.processes.append(subprocess.Popen(words, cwd=self.work, text=True, **streams))
        return self.processes[-1]

    def start_role(self, host: str, role: str, **pipes: int) -> subprocess.Popen:
        return self.start(host, f"{sys.executable} {Path(__file__).resolve()} --role {role}", **pipes)

    def destroy(self) -> None:
        for process in self.processes:
            process.kill()
            process.wait()
        for space in self.spaces.values():
            subprocess.run(["ip", "netns", "del", space], check=False)

    def start_servers(self, master: str) -> None:
        for host in "ab":
            source = "" if host == master else f"--replicaof {BACK[master]} 6379"
            self.start(host, f"redis-server --protected-mode no --dbfilename {host}.rdb {source}")
            self.start_role(host, "serve")
        time.sleep(8)
        for host in SITES:
            (self.work / f"{host}.conf").write_text(f"sentinel monitor shop {BACK[master]} 6379 2\n")
            self.start(host, f"redis-server {host}.conf --sentinel")
            time.sleep(random.uniform(0, 1))
        time.sleep(5)

    def trial(self, master: str, check: str) -> str:
        self.start_servers(master)
        (self.work / "haproxy.cfg").write_text(HAPROXY.format(check=check))
        proxy = self.start("lb", "haproxy -db -f haproxy.cfg", stdout=subprocess.PIPE)
        log: list[tuple[float, str]] = []
        reader = lambda: log.extend((time.time(), line) for line in proxy.stdout)
        threading.Thread(target=reader, daemon=True).start()
        time.sleep(2)
        users = self.start_role("lb", "send", stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        time.sleep(random.uniform(8, 10))
        sh(f"{self.switch} link set to-west nomaster")
        began = time.time()
        time.sleep(CUT_S)
        sh(f"{self.switch} link set to-west master east")
        time.sleep(began + OBSERVED_S - time.time())
        requests = json.loads(users.communicate("")[0])
        saved = {*json.loads(self.start_role("c", "writes", stdout=subprocess.PIPE).communicate()[0])}

        failed = [sent for _, sent, ok in requests if not ok and sent > began - 1]
        gaps = (later - earlier for earlier, later in itertools.pairwise(failed))
        down_s = sum(gap for gap in gaps if gap < 1)
        lost = sum(ok and number not in saved for number, _, ok in requests)
        removed_s, returned_s = (
            next((f"{at - began:.1f}" for at, line in log if at > began and word in line), "")
            for word in (" is DOWN", " is UP")
        )
        return f"{master},{check},{down_s:.1f},{lost},{removed_s},{returned_s},{len(failed)}"


def mac_of(address: str) -> str:
    return "02:00:" + ":".join(f"{int(part):02x}" for part in address.split("."))


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("--master", choices="ab", default="b")
    parser.add_argument("--check", choices=("live", "ready"), default="ready")
    parser.add_argument("--trials", type=int, default=8)
    parser.add_argument("--role", choices=ROLES, help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.role:
        require_namespace()
        return ROLES[options.role]()
    print("master,check,down_s,writes_lost,removed_s,returned_s,failed_requests", flush=True)
    for _ in range(options.trials):
        with tempfile.TemporaryDirectory() as work:
            lab = Lab(Path(work))
            try:
                lab.build()
                print(lab.trial(options.master, options.check), flush=True)
            finally:
                lab.destroy()


if __name__ == "__main__":
    main()
