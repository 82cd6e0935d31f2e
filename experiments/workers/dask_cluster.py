"""A Dask distributed executor, on an existing cluster or on a new local one.

The cluster runs chunks like a process pool. Dask replaces a worker that dies and retries its
chunks; after repeated deaths the study ends, and its finished chunks are saved. Workers must have
the same sengu source as this process.
"""

import logging
import pickle
import re
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import BrokenExecutor, Executor, Future
from contextlib import contextmanager
from functools import partial
from importlib import import_module
from typing import Any, Final

from sengu.experiments.errors import StudyRefused
from sengu.experiments.simulation.recording.garbage import collect_between_runs, freeze_modules
from sengu.experiments.version import source_digest
from sengu.experiments.workers.pool import block_signals, pack_call, run_call
from sengu.experiments.workers.safe_path import safe_path

LOCAL: Final = "local"
_ADDRESS: Final = re.compile(r"((tcp|tls|ucx|wss?)://)?[^\s/]+:\d{1,5}/?")
_TIMEOUT_S: Final = 10.0
"""Heuristic: the timeout for a scheduler's reply."""

_WORLD_LOCK: Final = threading.Lock()

_QUIET: Final = {
    "distributed.worker.profile.enabled": False,
    "distributed.admin.tick.interval": "1s",
    "distributed.admin.system-monitor.interval": "10s",
}
"""Settings for a local cluster that disable measurements used only by the dashboard.

By default a worker samples its stack a hundred times a second. With that sampling and a memory
limit, a study takes 9 % more CPU than on a process pool. Without them it takes 2.6 % more (six
rounds of 60 years on two slow cores), of which 1 % is heartbeats; each chunk adds about 15 ms.
"""


_LOGGERS: Final = ("distributed", "distributed.client", "tornado", "tornado.application", "asyncio")
"""The loggers of Dask and its dependencies that have their own levels."""


class ClusterLost(BrokenExecutor):
    """Raised if the scheduler is unreachable, or a chunk repeatedly kills workers."""


@contextmanager
def dask_executor(address: str, workers: int) -> Iterator[tuple[Executor, int]]:
    """Yield an executor on the scheduler at ``address``, and its total number of threads.

    "local" starts a cluster of ``workers`` processes for the duration of the block. Raises
    StudyRefused if Dask is not installed or the scheduler cannot be reached.
    """
    try:
        distributed: Any = import_module("distributed")
    except ImportError:
        raise StudyRefused("--dask: Dask is not installed; run pip install 'sengu[dask]'") from None
    if address != LOCAL and not _ADDRESS.fullmatch(str(address)):
        # Dask would report this only after half a minute, with a traceback.
        raise StudyRefused(
            f"--dask {address}: expected an address such as tcp://10.0.0.5:8786, or local"
        )
    _silence_logs()
    # A local cluster may replace a worker at any time.
    with safe_path(), _connect(distributed, address, workers) as client:
        yield _prepare_executor(client, address)


@contextmanager
def _connect(distributed: Any, address: str, workers: int) -> Iterator[Any]:
    """Yield a client of the cluster, which is started and closed here if it is local."""
    cluster = None
    try:
        with block_signals():
            if address == LOCAL:
                with import_module("dask").config.set(_QUIET):
                    cluster = distributed.LocalCluster(
                        n_workers=workers,
                        threads_per_worker=1,
                        # Use any free port: Dask warns if the default one is taken.
                        dashboard_address="127.0.0.1:0",
                        memory_limit=0,
                    )
            client = distributed.Client(
                cluster or address, timeout=_TIMEOUT_S, set_as_default=False
            )
    except (OSError, ValueError, ImportError) as error:
        if cluster is not None:
            cluster.close()
        raise StudyRefused(
            f"--dask {address}: cannot reach the scheduler: {_summarise_error(error)}"
        ) from None
    try:
        yield client
    finally:
        client.close()
        if cluster is not None:
            cluster.close()


def _silence_logs() -> None:
    """Silence the logs of Dask and its dependencies; sengu reports errors in one line."""
    for name in _LOGGERS:
        logging.getLogger(name).setLevel(logging.CRITICAL)


def _prepare_executor(client: Any, address: str) -> tuple[Executor, int]:
    try:
        client.wait_for_workers(1, timeout=_TIMEOUT_S)
        threads = sum(client.nthreads().values())
        client.run(freeze_modules)
        if address == LOCAL:
            # Leave the workers of an existing cluster alone: they also run other jobs.
            client.run(collect_between_runs)
            client.run(_silence_logs)
    except (OSError, TimeoutError) as error:
        raise StudyRefused(
            f"--dask {address}: the cluster has no workers: {_summarise_error(error)}"
        ) from None
    return DaskExecutor(client), max(1, threads)


class DaskExecutor(Executor):
    """An executor on a Dask client. Unlike in a pool, submitted work cannot be cancelled."""

    def __init__(self, client: Any) -> None:
        # Without pure=False, Dask would deduplicate two submissions of one chunk.
        self._executor = client.get_executor(pure=False)
        self._digest = source_digest()

    def submit[**P, T](self, fn: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> Future[T]:
        """Run ``fn`` on a worker that has the same source."""
        future: Future[T] = Future()
        # Whether a worker has started is unknown here, so the future cannot be cancelled.
        future.set_running_or_notify_cancel()
        try:
            remote = self._executor.submit(
                run_if_same_source, self._digest, pickle.dumps(pack_call(fn, *args, **kwargs))
            )
        except RuntimeError as error:
            raise ClusterLost(
                f"lost the connection to the Dask scheduler: {_summarise_error(error)}"
            ) from None
        remote.add_done_callback(partial(_copy_outcome, future))
        return future


def _copy_outcome[T](future: Future[T], remote: Future[T]) -> None:
    if remote.cancelled():
        future.set_exception(ClusterLost("lost the connection to the Dask scheduler"))
        return
    error = remote.exception()
    if error is None:
        future.set_result(remote.result())
    elif type(error).__name__ == "KilledWorker":
        future.set_exception(ClusterLost("Dask workers were killed repeatedly; see their logs"))
    elif type(error).__module__.startswith("distributed."):
        future.set_exception(
            ClusterLost(f"lost the connection to the Dask cluster: {_summarise_error(error)}")
        )
    else:
        future.set_exception(error)


def run_if_same_source(digest: str, pickled: bytes) -> Any:
    """Run the pickled call if this process has the same source; else raise StudyRefused.

    The call is pickled in advance, because the scheduler would otherwise unpickle each chunk's
    designs.
    """
    if source_digest() != digest:
        raise StudyRefused(
            f"--dask: a worker has a different sengu version: source {source_digest()}, "
            f"expected {digest}"
        )
    # A worker may have several threads, but only one world can run in a process at a time.
    with _WORLD_LOCK:
        return run_call(pickled)


def _summarise_error(error: BaseException) -> str:
    return " ".join(str(error).split())[:200] or type(error).__name__
