"""Measure how long writes to a real Redis Cluster block during a CLUSTER FAILOVER.

Like ``elections.py``, this script creates its own network namespace.
"""

import argparse
import shutil
import socket
import threading
import time
from pathlib import Path

from elections import FIRST_PORT, nodes_conf, start_node, enter_own_network

MASTERS = 3
WRITERS = 8


def send_command(link: socket.socket, command: str) -> bytes:
    """Send one command, and return the reply."""
    link.sendall(f"{command}\r\n".encode())
    return link.recv(200)


def connect(node: int) -> socket.socket:
    """Connect to a node, with a timeout longer than any expected pause."""
    return socket.create_connection(("127.0.0.1", FIRST_PORT + node), timeout=20)


def write(number: int, key: str, waits: list[float]) -> None:
    """Write every 10 ms until the master replies MOVED, and record the longest wait."""
    link, longest, answer = connect(0), 0.0, b""
    time.sleep(number / 1000)
    while not answer.startswith(b"-MOVED"):
        begun = time.monotonic()
        answer = send_command(link, f"SET {key} 1")
        longest = max(longest, time.monotonic() - begun)
        time.sleep(0.01)
    waits.append(longest)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--server", default="redis-server")
    parser.add_argument("--work", type=Path, required=True, help="a scratch directory; its contents are deleted")
    args = parser.parse_args()
    enter_own_network()
    shutil.rmtree(args.work, ignore_errors=True)
    processes = []
    try:
        for node in range(MASTERS + 1):
            conf = nodes_conf(node, MASTERS, 1)
            processes.append(start_node(args.server, args.work / str(node), node, conf, 5000))
        time.sleep(5)
        keys = (f"k{number}" for number in range(100))
        key = next(one for one in keys if send_command(connect(0), f"SET {one} 1").startswith(b"+OK"))
        waits: list[float] = []
        writers = [threading.Thread(target=write, args=(number, key, waits)) for number in range(WRITERS)]
        for writer in writers:
            writer.start()
        time.sleep(1)
        send_command(connect(MASTERS), "CLUSTER FAILOVER")
        for writer in writers:
            writer.join()
        print("longest waits, s:", *(f"{wait:.3f}" for wait in sorted(waits)))
    finally:
        for process in processes:
            process.kill()
        for process in processes:
            process.wait()


if __name__ == "__main__":
    main()
