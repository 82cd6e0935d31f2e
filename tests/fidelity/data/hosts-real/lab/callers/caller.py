"""Usage: caller.py urllib|first|curl TIMEOUT [CURL_OPTION]...

"first" connects only to the first address. Reads "ID URL" lines, and prints "ID SECONDS RESULT".
"""

import os
import socket
import subprocess
import sys
import threading
import time
import urllib.request

import guard  # noqa: F401

kind, timeout, *options = sys.argv[1:]


def with_curl(url):
    command = ["curl", "-q", "-sS", "--max-time", timeout, *options, "-w", " %{time_total}", url]
    done = subprocess.run(command, capture_output=True, text=True, stdin=subprocess.DEVNULL)
    body, _, seconds = done.stdout.rpartition(" ")
    return float(seconds), f"error {done.stderr.strip()}" if done.returncode else body


def with_urllib(url):
    start = time.monotonic()
    try:
        if kind == "first":
            name = url.split("/")[2]
            url = url.replace(name, socket.gethostbyname(name))
        with urllib.request.urlopen(url, timeout=float(timeout)) as reply:
            body = reply.read().decode()
    except OSError as error:
        body = f"error {error}"
    return time.monotonic() - start, body


def send(number, url):
    seconds, body = with_curl(url) if kind == "curl" else with_urllib(url)
    os.write(1, f"{number} {seconds:.4f} {body}\n".encode())


for line in sys.stdin:
    threading.Thread(target=send, args=line.split()).start()
