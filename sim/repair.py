"""A repair crew: operators who are paged and work on one job at a time."""

from collections.abc import Callable, Mapping
from typing import Final, NamedTuple

from sengu.sim.distributions import Distribution, Fixed
from sengu.sim.engine import Kernel, ScheduledCall
from sengu.sim.state import Entity, hidden
from sengu.sim.streams import Stream
from sengu.sim.trace import Trace


def job_kind(job_name: str) -> str:
    """Return the kind of a job: its name up to the first ``/``."""
    return job_name.partition("/")[0]


class _Job(NamedTuple):
    name: str
    done: Callable[[], object]
    wanted: Callable[[], object]
    again: bool
    needs_page: bool


class Crew(Entity):
    """A crew of ``people`` operators who take jobs first come, first served.

    ``acknowledge`` is the distribution of an idle operator's response time, and ``fix`` that of the
    repair time. After a repair, the operator takes the oldest waiting job without further delay.
    ``fix_of`` overrides ``fix`` for a kind of job (see `job_kind`). Draws are keyed by crew and job
    name, so they do not depend on the queue. A job whose cause has disappeared is dropped at once.

    ``busy`` is the number of operators at work, and ``queue`` has the jobs that wait.
    ``pages`` counts the calls, and ``fixes`` the completed jobs. The trace events are ``page``,
    ``acknowledged``, and then ``fixed`` or, if the cause has disappeared, ``found-well``.
    """

    people: Final[int]
    acknowledge: Final[Distribution]
    fix: Final[Distribution]
    fix_of: Final[Mapping[str, Distribution]]
    trace: Final[Trace]
    busy: int = hidden(0)
    pages: int = hidden(0)
    fixes: int = hidden(0)
    queue: tuple[_Job, ...] = hidden(())
    open_jobs: frozenset[str] = hidden(frozenset())
    in_progress: Mapping[str, tuple[_Job, ScheduledCall]] = hidden(frozendict())

    def __init__(
        self,
        kernel: Kernel,
        path: str,
        people: int,
        acknowledge: Distribution,
        fix: Distribution,
        trace: Trace,
        fix_of: Mapping[str, Distribution] = frozendict(),
    ) -> None:
        """Create the crew. Raises ValueError if ``people`` is less than 1."""
        super().__init__(kernel, path)
        if people < 1:
            raise ValueError(f"{path}: a crew needs at least one operator, not {people}")
        self.people = people
        self.acknowledge = acknowledge
        self.fix = fix
        self.fix_of = fix_of
        self.trace = trace

    def call(
        self,
        job_name: str,
        done: Callable[[], object],
        *,
        wanted: Callable[[], object] = lambda: True,
        again: bool = False,
        is_involved: bool = False,
    ) -> None:
        """Page the crew, and call ``done`` when the job is fixed.

        The job is dropped if ``wanted()`` is false when it is acknowledged. An operator who
        ``is_involved`` in the incident needs no page. ``again`` marks a retry by such an operator,
        which is neither traced nor counted. Raises ValueError if a job of this name is open,
        because the two would share their draws.
        """
        if job_name in self.open_jobs:
            raise ValueError(f"{self.path}: job {job_name} is already open")
        self.open_jobs |= {job_name}
        job = _Job(job_name, done, wanted, again, needs_page=not (again or is_involved))
        if job.needs_page:
            self.pages += 1
            self._record("page", job)
        if self.busy < self.people:
            self.busy += 1
            self._assign(job)
        else:
            self.queue = (*self.queue, job)

    def _assign(self, job: _Job) -> None:
        """Assign a job to an idle operator."""
        distribution = self.acknowledge if job.needs_page else Fixed(0.0)
        self._call_after(distribution, "acknowledge", job, lambda: self._on_acknowledged(job))

    def _on_acknowledged(self, job: _Job) -> None:
        self._record("acknowledged", job)
        if not job.wanted():
            self._record("found-well", job)
            self._release(job)
            return
        fix_time, _ = self.repair_time_source(job.name)
        end = self._call_after(fix_time, "fix", job, lambda: self._on_fixed(job))
        self.in_progress = frozendict({**self.in_progress, job.name: (job, end)})

    def repair_time_source(self, job_name: str) -> tuple[Distribution, Stream]:
        """Return the distribution and the stream of a job's repair time."""
        distribution = self.fix_of.get(job_kind(job_name), self.fix)
        return distribution, self.kernel.stream(f"{self.path}/{job_name}", "fix")

    def withdraw(self, job_name: str) -> None:
        """Stop work on a job whose cause has disappeared.

        This has no effect before the job is acknowledged; ``wanted`` covers that case.
        """
        if job_name in self.in_progress:
            job, end = self.in_progress[job_name]
            end.cancel()
            self._record("found-well", job)
            self._release(job)

    def _on_fixed(self, job: _Job) -> None:
        self._record("fixed", job)
        self.fixes += not job.again
        self._release(job)
        job.done()

    def _release(self, job: _Job) -> None:
        self.open_jobs -= {job.name}
        others = {name: work for name, work in self.in_progress.items() if name != job.name}
        self.in_progress = frozendict(others)
        # Take the next job before `done` can page again, so that no job jumps the queue.
        if self.queue:
            next_job, *rest = self.queue
            self.queue = tuple(rest)
            # This operator is already working, so there is no response time.
            self._call_after(
                Fixed(0.0), "acknowledge", next_job, lambda: self._on_acknowledged(next_job)
            )
        else:
            self.busy -= 1

    def _call_after(
        self, distribution: Distribution, purpose: str, job: _Job, call: Callable[[], object]
    ) -> ScheduledCall:
        name = f"{self.path}/{job.name}"
        wait_ns = distribution.sample_ns(self.kernel.stream(name, purpose))
        return self.kernel.call_at(self.kernel.now + wait_ns, self.kernel.claim_rank(name), call)

    def _record(self, event: str, job: _Job) -> None:
        if not job.again:
            self.trace.add(self.kernel.now, self.path, event, job=job.name)
