#!/usr/bin/env python3
"""Measure which host holds a keepalived address, and which one a client reaches. Prints one CSV row per trial.

Two hosts and a client each have a network namespace, connected by a bridge in another namespace.

    lab.py --group a --rounds 8      # as root, on Debian 12 with keepalived and nftables; groups can run in parallel
"""

import argparse
import contextlib
import ctypes
import os
import random
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

ADDRESS = "10.79.0.100"
PRIORITIES = {"a": 101, "b": 100}
CONFIGURATION = """vrrp_instance VI {{
 state BACKUP
 interface eth0
 virtual_router_id 51
 priority {priority}
 advert_int 1
 virtual_ipaddress {{ {address}/24 }}
}}
"""
SERVER = """import socket, sys
server = socket.create_server(('0.0.0.0', 7000))
while True:
    client = server.accept()[0]
    client.send(sys.argv[1].encode())
    client.close()
"""
COLUMNS = "fault,taken,moved,undone,back,unanswered"


def sh(command: str, check: bool = True) -> str:
    return subprocess.run(command, shell=True, text=True, check=check, capture_output=True).stdout


class Lab:
    def __init__(self, group: str) -> None:
        self.group = group
        self.spaces = {host: f"ka-{group}-{host}" for host in "abc"}
        self.switch = f"ka-{group}-s"
        self.work = Path(tempfile.mkdtemp())
        self.log: list[tuple[float, str, str]] = []
        self.answers: list[tuple[float, str]] = []
        self.running: dict[str, subprocess.Popen] = {}

    def build(self) -> None:
        sh(f"ip netns add {self.switch}; ip -n {self.switch} link add br0 type bridge; ip -n {self.switch} link set br0 up")
        for number, (host, space) in enumerate(self.spaces.items(), 1):
            sh(f"ip netns add {space}")
            sh(f"ip link add port-{host} netns {self.switch} type veth peer name eth0 netns {space}")
            sh(f"ip -n {self.switch} link set port-{host} master br0 up")
            sh(f"ip -n {space} addr add 10.79.0.{number}/24 dev eth0; ip -n {space} link set eth0 up; ip -n {space} link set lo up")

    def destroy(self) -> None:
        for space in [*self.spaces.values(), self.switch]:
            for pid in sh(f"ip netns pids {space}", check=False).split():
                if int(pid) != os.getpid():
                    with contextlib.suppress(ProcessLookupError):
                        os.kill(int(pid), signal.SIGKILL)
            sh(f"ip netns del {space}", check=False)

    def start(self, host: str) -> None:
        file = self.work / f"{host}.conf"
        file.write_text(CONFIGURATION.format(priority=PRIORITIES[host], address=ADDRESS))
        pids = f"-p {self.work}/{host}.pid -r {self.work}/{host}.vrrp.pid"
        command = f"ip netns exec {self.spaces[host]} keepalived -n -l -D -P -f {file} {pids}"
        process = subprocess.Popen(command.split(), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.running[host] = process

        def read() -> None:
            for line in process.stdout or ():
                self.log.append((time.time(), host, line))

        threading.Thread(target=read, daemon=True).start()

    def kill(self, host: str) -> None:
        for pid in sh(f"ip netns pids {self.spaces[host]}").split():
            if b"keepalived" in Path(f"/proc/{pid}/cmdline").read_bytes():
                os.kill(int(pid), signal.SIGKILL)

    def poll_address(self) -> None:
        with open(f"/run/netns/{self.spaces['c']}") as file:
            ctypes.CDLL(None).setns(file.fileno(), 0x40000000)
        while True:
            sent, who = time.time(), ""
            with contextlib.suppress(OSError), socket.create_connection((ADDRESS, 7000), 0.3) as connection:
                who = connection.recv(1).decode()
            self.answers.append((sent, who))
            time.sleep(max(0.0, sent + 0.1 - time.time()))

    def filter_adverts(self, dropped: bool) -> None:
        for host in "ab":
            nft = f"ip netns exec {self.spaces[host]} nft"
            if dropped:
                chain = "'{ type filter hook input priority 0; }'"
                sh(f"{nft} add table ip f; {nft} add chain ip f i {chain}; {nft} add rule ip f i ip protocol 112 drop")
            else:
                sh(f"{nft} delete table ip f")

    def trial(self, fault: str) -> str:
        time.sleep(random.uniform(7, 9))
        began = time.time()
        if fault == "silent":
            sh(f"ip -n {self.switch} link set port-a nomaster")
        elif fault == "adverts-cut":
            self.filter_adverts(dropped=True)
        elif fault == "killed":
            self.kill("a")
        else:
            self.running["a"].terminate()
        time.sleep(8)
        undone = time.time()
        if fault == "silent":
            sh(f"ip -n {self.switch} link set port-a master br0")
        elif fault == "adverts-cut":
            self.filter_adverts(dropped=False)
        else:
            self.start("a")
        while time.time() < undone + 70 and (time.time() < undone + 8 or self.answers[-1][1] != "a"):
            time.sleep(0.2)
        taken = next((at for at, host, line in self.log if at > began and host == "b" and "Entering MASTER" in line), None)
        moved = next((at for at, who in self.answers if at > began and who == "b"), None)
        back = next((at for at, who in self.answers if at > undone and who == "a"), None)
        silent = sum(0.1 if who else 0.3 for at, who in self.answers if at > undone and not who)
        times = [f"{at - began:.2f}" if at else "" for at in (taken, moved, undone, back)]
        return ",".join([fault, *times, f"{silent:.1f}"])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--group", default="a")
    parser.add_argument("--rounds", type=int, default=1)
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    lab = Lab(args.group)
    try:
        lab.build()
        for host in PRIORITIES:
            lab.start(host)
            command = ["ip", "netns", "exec", lab.spaces[host], sys.executable, "-c", SERVER, host]
            subprocess.Popen(command)
        threading.Thread(target=lab.poll_address, daemon=True).start()
        print(COLUMNS, flush=True)
        for _ in range(args.rounds):
            for fault in random.sample(["silent", "adverts-cut", "killed", "stopped"], 4):
                print(lab.trial(fault), flush=True)
    finally:
        lab.destroy()


if __name__ == "__main__":
    main()
