"""The processes on which an evaluator simulates; they can be replaced while it lives."""

from collections.abc import Iterator
from contextlib import contextmanager

from sengu.experiments.simulation.maps import MapInOrder, count_local_workers
from sengu.experiments.workers.worker_map import worker_map


class Workers:
    """Holds the map that the parts of an evaluator share."""

    def __init__(self, map_over: MapInOrder) -> None:
        self.map_over = map_over

    @property
    def local_count(self) -> int:
        """The number of processes on this machine."""
        return count_local_workers(self.map_over)

    @contextmanager
    def start(self, count: int, dask: str | None = None) -> Iterator[None]:
        """Simulate on a new `worker_map` during the block."""
        with worker_map(count, dask) as map_over, self.borrow(map_over):
            yield

    @contextmanager
    def borrow(self, map_over: MapInOrder) -> Iterator[None]:
        """Simulate on the caller's map during the block."""
        previous = self.map_over
        self.map_over = map_over
        try:
            yield
        finally:
            self.map_over = previous
