"""The effective options of a running HAProxy. It reports few, so the others are observed."""

import csv
import re
import socket
import threading
import time
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from tests.validation.advice.running import RefusedError, wait_until
from tests.validation.advice.trial import A


class Backend:
    """A server that passes every check until it is told to fail, and records them."""

    def __init__(self) -> None:
        self.checks: list[tuple[float, str]] = []
        self.status = 200
        self._listeners = [socket.create_server((A, port)) for port in (8008, 9200, 5432)]

    def __enter__(self) -> Backend:
        for listener in self._listeners[:2]:
            threading.Thread(target=self._answer, args=(listener,), daemon=True).start()
        return self

    def __exit__(self, *error: object) -> None:
        for listener in self._listeners:
            listener.shutdown(socket.SHUT_RDWR)
            listener.close()

    def _answer(self, listener: socket.socket) -> None:
        with suppress(OSError):
            while True:
                with listener.accept()[0] as connection, suppress(ConnectionError):
                    request = connection.recv(1024).decode()
                    self.checks.append((time.monotonic(), request))
                    connection.sendall(f"HTTP/1.0 {self.status} -\r\n\r\n".encode())


class HaproxyOptions(NamedTuple):
    """The options of the first server of the backend ``db``."""

    control: Path
    backend: Backend

    def _ask(self, command: str) -> str:
        with socket.socket(socket.AF_UNIX) as connection:
            connection.connect(str(self.control))
            connection.sendall(f"{command}\n".encode())
            return connection.makefile().read()

    def _read_stat(self, column: str) -> str:
        rows = csv.DictReader(self._ask("show stat").splitlines())
        return next(row[column] for row in rows if row["svname"] == "db1")

    def get(self, key: str, /) -> str | None:
        """Return the value of an option, by its key in a design; None if it is not observed."""
        checks = self.backend.checks
        if key in ("rise", "fall"):
            return self._read_stat(f"check_{key}")
        if key == "uri":
            with suppress(RefusedError):
                wait_until(lambda: bool(checks), "a check", 3)
            return checks[0][1].split()[1] if checks else None
        if key == "inter":
            with suppress(RefusedError):
                wait_until(lambda: len(checks) > 1, "two checks", 12)
                return f"{checks[1][0] - checks[0][0]:.0f}s"
            return "over 12s"
        if key not in ("timeout-server", "on-marked-down"):
            return None
        with socket.create_connection(("127.0.0.1", 5000)) as client:
            self._ask("set server db/db2 state maint")
            client.sendall(b"x")
            wait_until(lambda: self._read_stat("scur") == "1", "a session")
            if key == "timeout-server":  # The time left, in whole seconds, of the response.
                time.sleep(0.05)  # In the first millisecond, nothing would be rounded off.
                left = re.findall(r"rex=(\w+)", self._ask("show sess all").partition("res=")[2])[0]
                return re.sub(r"(\d+)s$", lambda match: f"{int(match[1]) + 1}s", left)
            self.backend.status = 503
            wait_until(lambda: self._read_stat("status") == "DOWN", "the server is down", 20)
            time.sleep(0.5)
            return "shutdown-sessions" if self._read_stat("scur") == "0" else "sessions stay"
