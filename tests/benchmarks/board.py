"""Measure the CPU time from an edit on the board to its first finding, without the browser.

``python -m tests.benchmarks.board [DESIGN ...]`` moves each host in turn to another site.
"""

import sys
import time
from collections.abc import Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from statistics import median
from typing import Any, Final

import sengu
from sengu.experiments.commands.board.routes import ROUTES
from sengu.experiments.commands.board.simulator import OutdatedError, Simulator
from sengu.experiments.commands.board.state import BoardState
from sengu.experiments.workers.pool import InlineExecutor
from sengu.sim.process_lock import PROCESS_LOCK

DESIGNS: Final = ("redis-cluster-3-hosts", "patroni-3-sites", "galera-haproxy", "deck-full")


def stop_at_first_finding(table: Mapping[str, Any]) -> None:
    """Abandon the request as soon as the page would show a finding."""
    if table.get("findings") or any(row["finding"] for row in table["rows"]):
        raise OutdatedError


def time_edit(board: BoardState, edit: Mapping[str, object]) -> float:
    """Send the two requests that the page sends for an edit, and return their CPU seconds."""
    body = {"text": board.original, "before": board.original, "rates": {}, "sent": 0}
    start_s = time.process_time()
    with PROCESS_LOCK, suppress(OutdatedError):
        ROUTES["/view"](board, body | {"edit": edit}, lambda view: body.update(text=view["text"]))
        ROUTES["/faults"](board, body, stop_at_first_finding)
    return time.process_time() - start_s


def time_moves(name: str) -> Iterator[float]:
    """Yield the CPU seconds for the move of each host."""
    design = sengu.design(name)
    simulator = Simulator(pool=lambda *count, **options: InlineExecutor())
    board = BoardState(name, design.text, Path("unused.yaml"), simulator=simulator)
    time_edit(board, {"settings": []})  # Opening the board loads the modules and the profile.
    for host, spec in design.spec.hosts.items():
        site = next((site for site in design.spec.sites if site != spec.site), "other")
        yield time_edit(board, {"host": host, "site": site})


def main() -> None:
    """Print the median and the worst time for each design."""
    for name in sys.argv[1:] or DESIGNS:
        times_s = [*time_moves(name)]
        print(f"{name}: median {median(times_s):.2f} s, worst {max(times_s):.2f} s", flush=True)


if __name__ == "__main__":
    main()
