"""A parallel map, on local processes or on a Dask cluster. Every map yields in order."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial

from sengu.experiments.errors import StudyError
from sengu.experiments.simulation.maps import MapInOrder
from sengu.experiments.workers.command_scope import share_workers
from sengu.experiments.workers.dask_cluster import ClusterLost, dask_executor
from sengu.experiments.workers.pool import map_in_order
from sengu.experiments.workers.process_map import ProcessMap


@contextmanager
def worker_map(
    workers: int,
    dask: str | None = None,
    *,
    long: bool = False,
    on_progress: Callable[[float], object] = lambda items: None,
) -> Iterator[MapInOrder]:
    """Yield a map function that uses ``workers`` processes, or Dask as in `Execution`.

    ``long`` means that each item takes longer than starting a process. Local processes then report
    to ``on_progress``, as in `ProcessMap.map_in_pool`. Raises StudyError if a worker was killed or
    the cluster is lost, and StudyRefused if Dask is unavailable.
    """
    if dask is not None:
        with dask_executor(dask, workers) as (cluster, _):
            try:
                yield partial(map_in_order, cluster)
            except ClusterLost as error:
                raise StudyError(str(error)) from None
    elif workers == 1:
        yield map
    else:
        with share_workers() as maps:
            shared = maps.setdefault(workers, ProcessMap(workers))
            try:
                yield partial(shared.map_in_pool, on_progress=on_progress) if long else shared
            except BaseException:
                shared.stop()  # A message may be half sent.
                raise
