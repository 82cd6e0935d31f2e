"""The answers of `sengu.faults`: the FMEA table, its changes, and the yearly cost by fault."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Sequence
from functools import cached_property, partial
from typing import TYPE_CHECKING, Any

from sengu.experiments.api.answer import ExitStatus, Rows
from sengu.experiments.api.argument_types import DesignLike, ProfileLike
from sengu.experiments.api.arguments import read_duration, read_integer, read_workers
from sengu.experiments.api.design_input import choose_profile
from sengu.experiments.api.designs import Design, Profile
from sengu.experiments.api.display import Verbatim, format_paragraph
from sengu.experiments.api.planning import build_study
from sengu.experiments.api.progress import emit, show_progress
from sengu.experiments.fmea.annual.estimate import YearlyFault, YearlyTotal
from sengu.experiments.fmea.annual.estimator import estimate_year
from sengu.experiments.fmea.annual.table import describe_year, yearly_row, yearly_table
from sengu.experiments.fmea.changes import OUTAGE, Change, change_headline, changes
from sengu.experiments.fmea.clauses import hosts_of_masters, struck_hosts
from sengu.experiments.fmea.contrast import contrast_designs
from sengu.experiments.fmea.failure_modes import (
    REPAIRED_NS,
    STOP_ALL,
    possible_faults,
    possible_pairs,
)
from sengu.experiments.fmea.findings import (
    SHOWN,
    Finding,
    describe_failover,
    rank_findings,
)
from sengu.experiments.fmea.survey import FaultOutcome, survey_faults, worse_together
from sengu.experiments.fmea.table import (
    alike,
    change_table,
    command,
    design_words,
    fault_table,
    finding_lines,
    row_of,
    table_so_far,
)
from sengu.experiments.fmea.wording import describe_stale_connections, headline
from sengu.experiments.spec.catalogue import split_overrides
from sengu.experiments.spec.phrases import first_of, join_words
from sengu.experiments.study.analysis.sweep import label
from sengu.experiments.study.worker_map import worker_map
from sengu.sim.clock import NS_PER_S

if TYPE_CHECKING:
    from matplotlib.axes import Axes
    from rich.table import Table

    from sengu.experiments.figures.picture import Picture
    from sengu.experiments.results.statistics.interval import Interval
    from sengu.experiments.study.execution import Execution
    from sengu.models.assembly.design.design import DesignSpec

TRIALS = 8
TRIALS_OF_PAIRS = 2
"""At how many moments a fault is tried. Pairs are many."""

MOST_TRIALS = 1_000_000

MOST_COMMANDS = 3
"""Chosen: the rows for which the command that draws them is printed; ``--json`` has all."""


def analyse_design(
    chosen: Design,
    *,
    pairs: bool = False,
    lasts: str = "30min",
    trials: int | None = None,
    seed: int = 0,
    workers: int = 0,
    dask: str | None = None,
    called: Sequence[str] = (),
    at_first: Callable[[str], object] | None = emit,
) -> Faults:
    """Inject each single fault of a design, or each pair, and return the FMEA table.

    ``called``: the design as a command's words, with the ``--set`` that it needs. ``at_first``
    gets the failover time as soon as it is known; it is the first sentence of the result, too.
    """
    so_far, lasts_ns = list[FaultOutcome](), read_duration("lasts", lasts)
    chosen.require_service()
    if trials is None:
        trials = TRIALS_OF_PAIRS if pairs else TRIALS
    number = read_integer("trials", trials, 1, MOST_TRIALS)
    single = possible_faults(chosen.spec, lasts_ns)
    double = possible_pairs(chosen.spec, lasts_ns) if pairs else ()
    deaths = {f"down {host}" for host in hosts_of_masters(chosen.spec)}

    def known(one: FaultOutcome) -> None:
        so_far.append(one)
        if (
            at_first
            and not pairs
            and one.fault in deaths
            and deaths <= {other.fault for other in so_far}
        ):
            at_first(describe_failover(so_far, chosen.spec))

    with show_progress(0) as progress:
        if not pairs:
            progress.show(lambda: table_so_far(so_far))
        found = survey_faults(
            chosen.spec,
            (*sorted(single, key=lambda one: one.name not in deaths), *double),
            trials=number,
            seed=read_integer("seed", seed),
            workers=read_workers(workers),
            dask=dask,
            on_progress=progress.make_counter(number * (len(single) + len(double))),
            on_outcome=known,
        )
    if pairs:
        alone = [one for one in found if len(one.parts) == 1]
        found = worse_together((one for one in found if len(one.parts) > 1), alone)
    words = called or [chosen.name]
    return Faults(chosen, found, words, tried=len(double) or len(single))


def answered(
    of: DesignLike,
    against: DesignLike | None,
    max_down: str | None,
    settings: Sequence[str],
    **how: Any,
) -> Faults | FaultChanges:
    """Return the FMEA table of a design, or its differences from that of ``against``."""
    limit_s = None if max_down is None else read_duration("max_down", max_down) / NS_PER_S
    now, before = Design.of(of, settings), None if against is None else Design.of(against)
    called = design_words(now.word, settings)
    if before is None:
        found: Faults | FaultChanges = analyse_design(now, called=called, **how)
    else:
        if before.name == now.name and settings:
            now = now.named(f"{now.name}, {label(settings)}")
        after = analyse_design(now, called=called, at_first=None, **how)
        found = after.against(analyse_design(before, called=[before.word], at_first=None, **how))
    if limit_s is not None:
        found.ending = _check_limit(found, limit_s, str(max_down))
    return found


def _check_limit(found: Faults | FaultChanges, limit_s: float, limit: str) -> ExitStatus:
    """Exit code 1 if a fault does more harm than that: which ones, and what harm."""
    if isinstance(found, Faults):
        over = {one.fault: OUTAGE for one in found.found if one.exceeds(limit_s)}
    else:
        over = {one.fault: one.exceeds(limit_s) for one in found.worse}
    # No design serves its users while all its servers are stopped on purpose.
    over = {fault: harm for fault, harm in over.items() if not fault.startswith(STOP_ALL)}
    why = []
    for kind in filter(None, dict.fromkeys(over.values())):
        named = [fault for fault, harm in over.items() if harm == kind]
        why.append(f"{kind.format(limit=limit)} after {first_of(named)}")
    return ExitStatus(1 if why else 0, tuple(why))


def single_faults(design: DesignSpec, trials: int, seed: int, how: Execution) -> list[FaultOutcome]:
    """Return the outcome of each single fault of a design, each tried so many times."""
    possible = possible_faults(design, REPAIRED_NS)
    with show_progress(0) as progress:
        return survey_faults(
            design,
            possible,
            trials=trials,
            seed=seed,
            workers=how.workers,
            dask=how.dask,
            on_progress=progress.make_counter(len(possible) * trials),
        )


def estimate_yearly_faults(
    of: DesignLike,
    profile: ProfileLike,
    settings: Sequence[str],
    seed: int,
    workers: int,
    dask: str | None,
) -> YearlyFaults:
    """Estimate the yearly cost of each fault of a profile."""
    for_design, for_profile = split_overrides(settings)
    chosen, under = Design.of(of, for_design), Profile.of(profile, for_profile)
    chosen.require_service()
    first, processes = read_integer("seed", seed), read_workers(workers)
    build_study(chosen, under, years=1)  # reports faults that do not fit the design
    with worker_map(processes if dask else 1, dask) as map_over:
        (year,) = map_over(partial(estimate_year, profile=under.spec, seed=first), [chosen.spec])
    return YearlyFaults(chosen, under, year)


class YearlyFaults(Rows):
    """The yearly cost of each fault: its rate times the mean harm of one incident.

    Attributes:
        design, profile: what was tried, and how often things fail.
        found: the faults, that with most downtime first.
        year: their total.
        rows: the same as plain values, each mean with its 95 % confidence interval.
    """

    def __init__(
        self, chosen: Design, profile: Profile, found: YearlyTotal | Sequence[YearlyFault]
    ) -> None:
        self.design, self.profile = chosen, profile
        self.year = found if isinstance(found, YearlyTotal) else YearlyTotal(tuple(found))
        self.found = self.year.faults

    @property
    def rows(self) -> list[dict[str, Any]]:
        return [yearly_row(self.year, fault) for fault in self.found]

    @property
    def downtime(self) -> Interval:
        """The annual downtime of all faults in minutes, with its sampling error."""
        return self.year.interval_of("down_s").scaled(1 / 60)

    def parts(self) -> Iterable[Table | str]:
        """Yield the most harmful faults, and the totals."""
        yield yearly_table(self.year, f"Annual cost of each fault of {self.design.name}")
        yield from describe_year(self.year, self.profile.name)

    def remarks(self) -> Iterable[str]:
        return self.design.remarks()

    def __repr__(self) -> str:
        return f"<{len(self.found)} faults of {self.design.name} under {self.profile.name}>"


class Faults(Rows):
    """The FMEA table of a design: the consequences of each fault.

    Attributes:
        design: what was tried.
        found: the faults, the worst first; of pairs, those that do more harm than each alone.
        tried: how many there were.
        rows: the same as plain values: how long users are not served (median and worst of the
            trials, s), how long two masters accept writes, acknowledged writes that are lost, how
            service and the protection against the next failure return, and the command that draws
            the worst trial.
    """

    def __init__(
        self,
        chosen: Design,
        found: Sequence[FaultOutcome],
        called: Sequence[str],
        tried: int,
        assumed: Collection[str] = (),
    ) -> None:
        self.design = chosen
        self.tried = tried
        self._assumed = chosen.spec.assumed_hosts | {*assumed}
        self.found = tuple(found)
        self._called = called

    @cached_property
    def rows(self) -> list[dict[str, Any]]:
        return [row_of(one) | {"command": command(one, self._called)} for one in self.found]

    @cached_property
    def findings(self) -> list[Finding]:
        """The harms with their causes, ranked under the default profile for the design's sites."""
        return rank_findings(self.design.spec, choose_profile(self.design, None).spec, self.found)

    @property
    def harmful(self) -> list[FaultOutcome]:
        """The faults that users notice, or after which an operator must do more than repair."""
        return [one for one in self.found if not one.harmless]

    @property
    def commands(self) -> list[str]:
        """For each row of the table the command that draws its worst trial."""
        of_fault = {str(row["fault"]): str(row["command"]) for row in self.rows}
        return [of_fault[group[0].fault] for some in self._by_owner for group in alike(some)]

    @property
    def _by_owner(self) -> tuple[list[FaultOutcome], list[FaultOutcome]]:
        """The harmful faults, and those of them that strike an assumed host alone."""
        own, assumed = list[FaultOutcome](), list[FaultOutcome]()
        spec = self.design.spec
        for outcome in self.harmful:
            is_assumed = struck_hosts(outcome, spec) <= self._assumed
            (assumed if is_assumed else own).append(outcome)
        return own, assumed

    def figure(
        self, *, ax: Axes | None = None, size: str | tuple[float, float] = "slide"
    ) -> Picture:
        """The faults that do harm against their consequences; NotDrawable if none does any.

        ``ax`` and ``size`` are those of :meth:`sengu.Results.figure`.
        """
        from sengu.experiments.commands.faults.figure import plot_faults
        from sengu.experiments.figures.picture import picture_on, place_of

        place = place_of(ax, size)
        on = place.axes()
        plot_faults(self.harmful, on, design=self.design.name, grow=place.grows)
        return picture_on(on, on.get_title(loc="left"))

    def against(self, before: Faults) -> FaultChanges:
        """Compare with the table of another design, which was tried in the same way."""
        return FaultChanges(self, before)

    def parts(self) -> Iterable[Table | str]:
        """The failover time, the worst findings, and the table."""
        if self.tried == len(self.found):
            yield from filter(None, [describe_failover(self.found, self.design.spec)])
            for number, finding in enumerate(self.findings[:SHOWN], 1):
                yield from finding_lines(number, finding)
        yield from self.table_parts()

    def table_parts(self) -> Iterable[Table | str]:
        """The table of harmful faults, and the number of harmless ones."""
        harmful, spec = self.harmful, self.design.spec
        own, assumed = self._by_owner
        if harmful:
            # Without any of one's own, the table of the others is enough.
            title = f"\n{headline(own or assumed, self.design.name)}."
            yield fault_table(own, title) if own else title
            if assumed:
                hosts = join_words(sorted(self._assumed))
                yield fault_table(assumed, f"\nNo file names {hosts}: these are assumed.")
            masters = sorted({one.copies for one in self.design.spec.programs() if one.copies})
            if masters:
                leader = hosts_of_masters(spec).get(masters[0], "master")
                are = f"{leader} is" if len(masters) == 1 else "masters are"
                yield f"When a fault strikes, the {are} on {join_words(masters)}."
            if waiting := describe_stale_connections(harmful, assumed=spec.provenance is not None):
                yield waiting
        others = f"{self.tried - len(harmful)} {'other ' if harmful else ''}"
        if self.tried == len(self.found):
            yield f"{others}faults do no harm."
        else:
            yield (
                f"{others}pairs of faults do no more harm than each fault alone. Short faults, and "
                "those during a failover, were not tried: --find searches them."
            )

    def printed(self) -> Iterable[Table | str]:
        return [*self.parts(), *_drawn_by(self.commands)]

    def remarks(self) -> Iterable[str]:
        return self.design.remarks()

    def __repr__(self) -> str:
        return f"<{self.tried} faults of {self.design.name}>"


class FaultChanges(Rows):
    """The faults whose consequences a change of a design makes better or worse.

    Attributes:
        now, before: the faults of both designs.
        worse: the faults with any consequence that is worse; each has ``fault``, ``now``,
            ``before``, and is ``mixed`` if another consequence is better.
        better: the faults of which nothing is worse.
    """

    def __init__(self, now: Faults, before: Faults) -> None:
        self.now, self.before = now, before
        every = changes((before.design.spec, before.found), (now.design.spec, now.found))
        self.worse: list[Change] = [one for one in every if one.direction > 0]
        self.better: list[Change] = [one for one in every if one.direction < 0]

    @property
    def commands(self) -> list[str]:
        """For each fault that is worse now the command that draws its worst trial."""
        of_fault = {row["fault"]: str(row["command"]) for row in self.now.rows}
        return [of_fault[one.now.fault] for one in self.worse if one.now is not None]

    @property
    def rows(self) -> list[dict[str, Any]]:
        """A row a fault: ``change`` is worse or better, and ``mixed`` whether it is both.

        The old values begin with ``before_``; a design that has no such thing has no values.
        """
        new = {row["fault"]: row for row in self.now.rows}
        old = {row["fault"]: row for row in self.before.rows}
        return [
            {"fault": one.fault, "change": word, "mixed": one.mixed}
            | (new[one.now.fault] if one.now is not None else {})
            | {
                f"before_{key}": value
                for key, value in (old[one.before.fault] if one.before is not None else {}).items()
            }
            for word, several in (("worse", self.worse), ("better", self.better))
            for one in several
        ]

    def figure(
        self, *, ax: Axes | None = None, size: str | tuple[float, float] = "slide"
    ) -> Picture:
        """The faults as they are now: :meth:`Faults.figure`."""
        return self.now.figure(ax=ax, size=size)

    def printed(self) -> Iterable[Table | str]:
        return [*self.parts(), *_drawn_by(self.commands)]

    def remarks(self) -> Iterable[str]:
        return self.now.remarks()

    def parts(self) -> Iterable[Table | str]:
        """A headline, and a table each of the faults that are worse, mixed and better."""
        every = [*self.worse, *self.better]
        yield from format_paragraph(self._apart())
        yield f"{change_headline(every, self.now.design.name, self.before.design.name)}."
        mixed = [one for one in self.worse if one.mixed]
        after = [one for one in self.worse if one.only_after]
        worse = [one for one in self.worse if not (one.mixed or one.only_after)]
        for title, several in (
            ("\nworse", worse),
            ("\nmixed: something is worse, something better", mixed),
            ("\nas harmful as before, but an operator must act before the next", after),
            ("\nbetter", self.better),
        ):
            if several:
                yield change_table(several, title)

    def _apart(self) -> list[str]:
        """The opening sentences of `sengu compare`, if single faults distinguish the designs."""
        both = {one.design.name: one for one in (self.before, self.now)}
        single = all(one.tried == len(one.found) for one in both.values())
        if len(both) < 2 or not single:
            return []
        designs = {name: one.design.spec for name, one in both.items()}
        said = contrast_designs(designs, {name: one.found for name, one in both.items()})
        return [one.text for one in said if one.differ]

    def __repr__(self) -> str:
        return f"<{len(self.worse)} faults are worse, {len(self.better)} better>"


def _drawn_by(commands: Sequence[str]) -> Iterable[str]:
    """The commands that draw the worst trials, to be copied."""
    if commands:
        more = " (--json has a command for each row)" * (len(commands) > MOST_COMMANDS)
        lines = "\n".join(commands[:MOST_COMMANDS])
        yield Verbatim(f"\nThe first rows as timelines{more}:\n\n{lines}")
