"""Repair by people: a crew that is paged, each of whom does one job at a time."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from types import MappingProxyType
from typing import Final, NamedTuple

from sengu.sim.distributions import Distribution, Fixed
from sengu.sim.engine import Kernel, ScheduledCall
from sengu.sim.state import Entity, hidden
from sengu.sim.streams import Stream
from sengu.sim.trace import Trace


def kind_of(job_name: str) -> str:
    """Return the kind of a job: its name up to the first ``/``."""
    return job_name.partition("/")[0]


class _Job(NamedTuple):
    name: str
    done: Callable[[], object]
    wanted: Callable[[], object]
    again: bool


class Crew(Entity):
    """A repair crew of ``people`` operators, who take jobs first come, first served.

    An operator who is free takes the time ``acknowledge`` (gets up, logs in), then ``fix``, and
    goes on with the job that has waited longest, without ``acknowledge``. ``fix_of`` may have
    another distribution for a kind of job, which is its name up to a ``/``. Both times are drawn
    from streams keyed by the crew and the job's name, so that the place in the queue changes
    nobody's draws. A job whose cause has gone by itself is left at once.

    ``busy`` and ``waiting`` count people and jobs; ``pages`` counts calls, ``fixes`` the jobs done.

    Traces ``page``, ``acknowledged`` and ``fixed`` (or ``found-well``), each with ``job``.
    """

    people: Final[int]
    acknowledge: Final[Distribution]
    fix: Final[Distribution]
    fix_of: Final[Mapping[str, Distribution]]
    trace: Final[Trace]
    busy: int = hidden(0)
    waiting: int = hidden(0)
    pages: int = hidden(0)
    fixes: int = hidden(0)
    queue: tuple[_Job, ...] = hidden(())
    open_jobs: frozenset[str] = hidden(frozenset())
    at_work: Mapping[str, tuple[_Job, ScheduledCall]] = hidden(MappingProxyType({}))

    def __init__(
        self,
        kernel: Kernel,
        path: str,
        people: int,
        acknowledge: Distribution,
        fix: Distribution,
        trace: Trace,
        fix_of: Mapping[str, Distribution] = MappingProxyType({}),
    ) -> None:
        """Assemble the crew; raises ValueError for a crew of nobody."""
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
    ) -> None:
        """Page the crew; ``done`` is called when the job is fixed.

        A job that is not ``wanted`` any more when somebody acknowledges it is dropped. ``again``:
        somebody who has tried before looks once more, and nobody is paged.
        Raises ValueError if a job of this name is open: its draws would be shared.
        """
        if job_name in self.open_jobs:
            raise ValueError(f"{self.path}: job {job_name} is open already")
        self.open_jobs |= {job_name}
        job = _Job(job_name, done, wanted, again)
        self.pages += not again
        self._record("page", job)
        if self.busy < self.people:
            self.busy += 1
            self._take(job)
        else:
            self.queue = (*self.queue, job)
            self.waiting += 1

    def _take(self, job: _Job) -> None:
        """Somebody who was free gets up for it, or is up already."""
        law = Fixed(0.0) if job.again else self.acknowledge
        self._after(law, "acknowledge", job, lambda: self._acknowledged(job))

    def _acknowledged(self, job: _Job) -> None:
        self._record("acknowledged", job)
        if not job.wanted():
            self._record("found-well", job)
            self._leave(job)
            return
        takes, _ = self.length_of(job.name)
        end = self._after(takes, "fix", job, lambda: self._fixed(job))
        self.at_work = MappingProxyType({**self.at_work, job.name: (job, end)})

    def length_of(self, job_name: str) -> tuple[Distribution, Stream]:
        """The distribution of how long such a job takes to fix, and the stream of its next draw."""
        law = self.fix_of.get(kind_of(job_name), self.fix)
        return law, self.kernel.stream(f"{self.path}/{job_name}", "fix")

    def withdraw(self, job_name: str) -> None:
        """The cause of a job is gone: whoever is fixing it stops.

        No effect if nobody is: whoever is on the way finds out by ``wanted``.
        """
        if job_name in self.at_work:
            job, end = self.at_work[job_name]
            end.cancel()
            self._record("found-well", job)
            self._leave(job)

    def _fixed(self, job: _Job) -> None:
        self._record("fixed", job)
        self.fixes += not job.again
        self._leave(job)
        job.done()

    def _leave(self, job: _Job) -> None:
        self.open_jobs -= {job.name}
        others = {name: work for name, work in self.at_work.items() if name != job.name}
        self.at_work = MappingProxyType(others)
        # The next job is taken before `done` may page again: nobody jumps the queue.
        if self.queue:
            following, *rest = self.queue
            self.queue = tuple(rest)
            self.waiting -= 1
            # This person is at work already.
            self._after(Fixed(0.0), "acknowledge", following, lambda: self._acknowledged(following))
        else:
            self.busy -= 1

    def _after(
        self, law: Distribution, purpose: str, job: _Job, call: Callable[[], object]
    ) -> ScheduledCall:
        name = f"{self.path}/{job.name}"
        wait_ns = law.sample_ns(self.kernel.stream(name, purpose))
        self.kernel.controls.drawn(f"{self.path}/{kind_of(job.name)}/{purpose}", law, wait_ns)
        return self.kernel.call_at(self.kernel.now + wait_ns, self.kernel.claim_rank(name), call)

    def _record(self, event: str, job: _Job) -> None:
        if not job.again:
            self.trace.add(self.kernel.now, self.path, event, job=job.name)
