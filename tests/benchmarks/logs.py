"""``python -m tests.benchmarks.logs``: throughput and memory of the log reader.

Reads three logs of 150 MB: a PostgreSQL statement log, HAProxy traffic, and an application log.
"""

from __future__ import annotations

import time
from datetime import UTC, datetime, timedelta
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

from sengu.experiments.commands.explain.log_merge import read_logs
from tests.benchmarks.memory import read_peak_mb

SIZE_BYTES: Final = 150_000_000
START: Final = datetime(2026, 1, 1, tzinfo=UTC)

LINES: Final = {
    "PostgreSQL": (
        "{0:%Y-%m-%d %H:%M:%S.000} UTC [102] shop@shop LOG:  duration: 0.41 ms  statement: "
        "INSERT INTO orders (n, cart) VALUES ({1}, '"
        + '{{"sku": "A-1001", "quantity": 1}}, ' * 8
        + "')"
    ),
    "HAProxy": (
        "{0:%Y-%m-%dT%H:%M:%S.000000}+00:00 lb1 haproxy[58]: 10.0.0.7:{1} [x] shop shop/db1 "
        "1/0/12 {1} -- 12/12/11/11/0 0/0"
    ),
    "application": (
        "{0:%Y-%m-%d %H:%M:%S},000 INFO [exec-7] com.shop.OrderController: order {1} saved in 9 ms"
    ),
}
"""A line template for each log, with placeholders for the time and a sequence number."""


def main() -> int:
    """Run the benchmark and print the results. Always returns 0."""
    with TemporaryDirectory(prefix="sengu-logs-") as directory:
        before_mb = read_peak_mb()
        for name, line in LINES.items():
            file = write_log(Path(directory, f"{name}.log"), line)
            started_s = time.process_time()
            logs = read_logs([file])
            elapsed_s = time.process_time() - started_s
            speed = logs.size_bytes / 1e6 / elapsed_s
            print(f"{name:12} {speed:4.0f} MB/s, {read_peak_mb() - before_mb:3.0f} MB more memory")
    return 0


def write_log(file: Path, line: str) -> Path:
    """Write a log with 500 lines per second."""
    with file.open("w", encoding="utf-8") as out:
        number = 0
        while out.tell() < SIZE_BYTES:
            at = START + timedelta(seconds=number // 500)
            out.write("".join(f"{line.format(at, number + offset)}\n" for offset in range(500)))
            number += 500
    return file


if __name__ == "__main__":
    raise SystemExit(main())
