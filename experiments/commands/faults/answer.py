"""The results of `sengu.faults`: the FMEA table, changes to it, and the annual cost by fault."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from contextlib import contextmanager
from functools import cached_property
from typing import TYPE_CHECKING, Any, NamedTuple

from sengu.experiments.annual.estimate import YearlyFault, YearlyTotal
from sengu.experiments.annual.summary import summarise_stores
from sengu.experiments.api.annual_results import AnnualResults, PointNumbers
from sengu.experiments.api.annual_table import remark_on_year, yearly_row, yearly_table
from sengu.experiments.api.answer import ExitStatus, Rows
from sengu.experiments.api.argument_types import DesignLike, ProfileLike
from sengu.experiments.api.arguments import read_duration, read_integer, read_workers
from sengu.experiments.api.design_input import choose_profile
from sengu.experiments.api.designs import Design, Profile, list_arguments
from sengu.experiments.api.display import Verbatim, format_paragraph
from sengu.experiments.api.latent_faults import describe_latent_faults
from sengu.experiments.api.planning import StudyRequest, build_study
from sengu.experiments.api.progress import (
    emit,
    is_command_line,
    print_status,
    show_annual_progress,
    show_progress,
)
from sengu.experiments.api.year_table import read_year, year_table
from sengu.experiments.fixes.causes import find_causes
from sengu.experiments.fixes.export import export_fixes, export_steps
from sengu.experiments.fixes.plan import Plan, attach_fixes, plan_changes
from sengu.experiments.fixes.proposals import format_command
from sengu.experiments.fixes.report import format_changes
from sengu.experiments.fmea.analysis import Analysis, analyse, estimate_baseline, find_weaknesses
from sengu.experiments.fmea.changes import OUTAGE, Change, change_headline, find_changes
from sengu.experiments.fmea.clauses import affects_only, hosts_of_masters
from sengu.experiments.fmea.contrast import contrast_designs
from sengu.experiments.fmea.evaluator import FixEvaluator
from sengu.experiments.fmea.failure_modes import (
    PROFILE_ONLY,
    REPAIRED_NS,
    STOP_ALL,
    possible_faults,
    possible_pairs,
)
from sengu.experiments.fmea.fault import lose_host
from sengu.experiments.fmea.findings import SHOWN, Finding
from sengu.experiments.fmea.harm_rules import harms_of
from sengu.experiments.fmea.safeguards import describe_safeguards
from sengu.experiments.fmea.source_table import format_sources
from sengu.experiments.fmea.survey import (
    FaultOutcome,
    select_compounding_pairs,
    sort_worst_first,
    survey_faults,
)
from sengu.experiments.fmea.table import (
    change_table,
    command,
    design_arguments,
    fault_table,
    finding_command,
    format_findings,
    group_equal_outcomes,
    partial_table,
    row_of,
    select_shown,
    short_table,
)
from sengu.experiments.fmea.weaknesses import list_weaknesses
from sengu.experiments.fmea.wording import headline
from sengu.experiments.results.estimates import uptime_numbers
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN_RISK, WRITES_LOST
from sengu.experiments.spec.catalogue import split_overrides
from sengu.experiments.spec.phrases import join_first, join_words
from sengu.experiments.study.analysis.assumed_rates import describe_mistakes, describe_profile_guess
from sengu.experiments.study.analysis.sweep import label
from sengu.experiments.study.annual_study import estimate_year
from sengu.experiments.study.frequent_faults import describe_frequent_faults
from sengu.experiments.study.size_limit import refuse_large_design
from sengu.experiments.study.worker_map import worker_map
from sengu.models.base.aliases import aliases, unlisted
from sengu.sim.clock import NS_PER_S

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.axes import Axes
    from rich.table import Table

    from sengu.experiments.figures.picture import Picture
    from sengu.experiments.spec.profile import ProfileSpec
    from sengu.experiments.study.execution import Execution
    from sengu.models.assembly.design.design import DesignSpec

TRIALS = 8
TRIALS_OF_PAIRS = 2
"""The default number of trials of each fault. Pairs get fewer, since there are many."""

MOST_TRIALS = 1_000_000

MAX_ROWS = 8
"""Heuristic: the number of table rows that are printed without ``--all``."""


MAX_COMMANDS = 3
"""Heuristic: the number of replay commands that ``--all`` prints; ``--json`` has one per row."""


class TableOptions(NamedTuple):
    """The arguments of `analyse_design` on which the findings of a table depend.

    ``exempt`` are the fault kinds that neither fail a gate nor count in a comparison.
    """

    lasts_ns: int = REPAIRED_NS
    profile: ProfileSpec | None = None
    is_gate: bool = False
    workers: int = 1
    exempt: Collection[str] = PROFILE_ONLY
    no_fixes: bool = False


def analyse_design(
    design: Design,
    *,
    pairs: bool = False,
    lasts: str = "30min",
    trials: int | None = None,
    seed: int = 0,
    workers: int = 0,
    dask: str | None = None,
    called: Sequence[str] = (),
    profile: ProfileSpec | None = None,
    is_gate: bool = False,
    exempt: Collection[str] = PROFILE_ONLY,
    no_fixes: bool = False,
) -> Faults:
    """Inject each single fault of a design, or each pair, and return the FMEA table.

    ``called`` lists the command-line arguments that select the design, including any ``--set``.
    ``profile`` replaces the design's default profile. A CI gate makes no annual estimate.
    """
    outcomes_so_far, lasts_ns = list[FaultOutcome](), read_duration("lasts", lasts)
    design.require_service()
    if trials is None:
        trials = TRIALS_OF_PAIRS if pairs else TRIALS
    trials = read_integer("trials", trials, 1, MOST_TRIALS)
    profile = profile or choose_profile(design, None).spec
    single = possible_faults(design.spec, lasts_ns, profile)
    double = possible_pairs(design.spec, lasts_ns) if pairs else ()
    master_host_faults = {*map(lose_host, hosts_of_masters(design.spec))}
    with _keep_partial_table(outcomes_so_far), show_progress(0) as progress:
        if not pairs:
            progress.show(lambda: partial_table(outcomes_so_far))
        outcomes = survey_faults(
            design.spec,
            (*sorted(single, key=lambda mode: mode.fault not in master_host_faults), *double),
            trials=trials,
            seed=read_integer("seed", seed),
            workers=read_workers(workers),
            dask=dask,
            on_progress=progress.make_counter(trials * (len(single) + len(double))),
            on_outcome=outcomes_so_far.append,
        )
    if pairs:
        alone = [outcome for outcome in outcomes if len(outcome.parts) == 1]
        outcomes = select_compounding_pairs(
            (pair for pair in outcomes if len(pair.parts) > 1), alone
        )
    tried = len(double) or len(single)
    options = TableOptions(lasts_ns, profile, is_gate, read_workers(workers), exempt, no_fixes)
    return Faults(design, outcomes, called or [design.name], tried, options=options)


@contextmanager
def _keep_partial_table(outcomes: Sequence[FaultOutcome]) -> Iterator[None]:
    """Print the worst faults so far if the ``with`` block is interrupted."""
    try:
        yield
    except KeyboardInterrupt:
        if table := partial_table(outcomes):
            emit(table)
        raise


def tabulate_faults(
    of: DesignLike,
    settings: Sequence[str],
    profile: ProfileLike | None,
    against: DesignLike | None,
    max_down: str | None,
    **options: Any,
) -> Faults | FaultChanges:
    """Return the FMEA table of a design, or how it differs from the table of ``against``."""
    limit_s = None if max_down is None else read_duration("max_down", max_down) / NS_PER_S
    now, before = Design.of(of, settings), None if against is None else Design.of(against)
    called = design_arguments(now.word, settings)
    # Both tables need the same rows.
    rates = choose_profile(now, profile).spec
    asked = {spec.fault for spec in rates.faults.values()} if profile else set()
    options |= {"profile": rates, "is_gate": limit_s is not None, "exempt": {*PROFILE_ONLY} - asked}
    if before is None:
        # A gate, pairs and the rows in Python need no annual estimate.
        if is_command_line() and limit_s is None and not options["pairs"]:
            refuse_large_design(now.name, now.spec)
        result: Faults | FaultChanges = analyse_design(now, called=called, **options)
    else:
        if before.name == now.name and settings:
            now = now.named(f"{now.name}, {label(settings)}")
        after = analyse_design(now, called=called, **options)
        result = after.against(analyse_design(before, called=[before.word], **options))
    if limit_s is not None:
        exempt = {STOP_ALL, *PROFILE_ONLY} - asked
        result.ending = _check_limit(result, limit_s, str(max_down), exempt)
    return result


def _check_limit(
    result: Faults | FaultChanges, limit_s: float, limit: str, exempt: Collection[str]
) -> ExitStatus:
    """Return the exit status: code 1 and a list of reasons if any fault exceeds the limit.

    Fault kinds in ``exempt`` do not count. No design serves its users while all its servers are
    stopped on purpose, for example.
    """
    if isinstance(result, Faults):
        harms = [(each.fault, each, OUTAGE) for each in result.outcomes if each.exceeds(limit_s)]
    else:
        harms = [(each.fault, each.now, each.exceeds(limit_s)) for each in result.worse if each.now]
    violations = {
        fault: harm for fault, outcome, harm in harms if outcome.mode.fault.kind not in exempt
    }
    reasons = []
    for kind in filter(None, dict.fromkeys(violations.values())):
        faults = [fault for fault, harm in violations.items() if harm == kind]
        reasons.append(f"{kind.format(limit=limit)} after {join_first(faults)}")
    return ExitStatus(1 if reasons else 0, tuple(reasons))


def single_faults(
    design: DesignSpec,
    trials: int,
    seed: int,
    execution: Execution,
    profile: ProfileSpec | None = None,
) -> list[FaultOutcome]:
    """Simulate each single fault of a design ``trials`` times, and return the outcomes."""
    possible = possible_faults(design, REPAIRED_NS, profile)
    with show_progress(0) as progress:
        return survey_faults(
            design,
            possible,
            trials=trials,
            seed=seed,
            workers=execution.workers,
            dask=execution.dask,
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
    """Estimate the annual cost of each fault of a profile."""
    for_design, for_profile = split_overrides(settings)
    design, rates = Design.of(of, for_design), Profile.of(profile, for_profile)
    refuse_large_design(design.name, design.spec)
    design.require_service()
    first, processes = read_integer("seed", seed), read_workers(workers)
    (point,) = build_study(
        design, rates, StudyRequest(years=1)
    ).points  # reports faults that do not fit
    for warning in describe_frequent_faults(point):
        print_status(f"note: {warning}")
    with show_annual_progress() as progress, worker_map(processes, dask) as map_over:
        year = estimate_year(
            design.spec, rates.spec, first, on_progress=progress, map_over=map_over
        )
    return YearlyFaults(design, rates, year)


@aliases(found="outcomes")
class YearlyFaults(Rows, AnnualResults):
    """The annual cost of each fault: its rate times the mean harm of one incident.

    Attributes:
        design, profile: the design and its failure rates.
        outcomes: the faults, in descending order of downtime.
        year: the total over all faults.
        rows: ``outcomes`` as plain values, with a 95 % confidence interval for each mean.
    """

    def __init__(
        self, chosen: Design, profile: Profile, found: YearlyTotal | Sequence[YearlyFault]
    ) -> None:
        self.design, self.profile = chosen, profile
        self.year = found if isinstance(found, YearlyTotal) else YearlyTotal(tuple(found))
        self.outcomes = self.year.faults

    @property
    def rows(self) -> list[dict[str, Any]]:
        return [yearly_row(self.year, fault) for fault in self.outcomes]

    @property
    def frame(self) -> pd.DataFrame:
        """The rows; downtime_min_per_year is each fault's part of the printed downtime."""
        minutes = [fault.mean_of("down_s") / 60 for fault in self.outcomes]
        frame = super().frame.assign(downtime_min_per_year=minutes)
        rows = self.rows
        for end in ("low", "high"):
            bounds = [row[f"unserved_s_per_year_{end}"] / 60 for row in rows]
            frame[f"downtime_min_per_year_{end}"] = bounds
        return frame

    def _list_points(self) -> list[PointNumbers]:
        downtime = self.year.interval_of("down_s").scaled(1 / 60)
        numbers = {
            DOWNTIME.number: downtime,
            SPLIT_BRAIN_RISK.number: self.year.risk(),
            WRITES_LOST.number: self.year.interval_of("writes_lost"),
        }
        numbers |= uptime_numbers(downtime)
        stores = summarise_stores(self.year)
        return [PointNumbers(self.design.name, self.profile.name, numbers, stores)]

    def parts(self) -> Iterable[Table | str]:
        """Yield the most harmful faults, and the totals."""
        yield yearly_table(self.year, f"Annual cost of each fault of {self.design.name}")
        yield year_table(self.profile.name, {self.design.name: read_year(self.year)})
        yield from remark_on_year(self.year)
        arguments = list_arguments(self.design, self.profile)
        yield from describe_latent_faults(self.design.spec, self.profile.spec, arguments)
        yield from describe_mistakes([self.profile.spec])

    def everything(self) -> Iterable[Table | str]:
        """Return the output of ``--all``, which is the same as the default output."""
        return self.printed()

    def remarks(self) -> Iterable[str]:
        return self.design.remarks()

    def __repr__(self) -> str:
        return f"<{len(self.outcomes)} faults of {self.design.name} under {self.profile.name}>"


@aliases(found="outcomes")
@unlisted("table_parts")
class Faults(Rows):
    """The FMEA table of a design: the consequences of each fault.

    Attributes:
        design: the design that was simulated.
        outcomes: the outcome of each fault, worst first. A pair of faults is included only if it is
            worse than each of its faults alone.
        tried: the number of faults or pairs that were simulated.
        rows: ``outcomes`` as plain values: the downtime in seconds (median and worst trial), the
            duration of any split brain, the acknowledged writes lost, how service and redundancy
            recover, and the command that replays the worst trial.
    """

    def __init__(
        self,
        chosen: Design,
        found: Sequence[FaultOutcome],
        called: Sequence[str],
        tried: int,
        assumed: Collection[str] = (),
        *,
        lasts_ns: int = REPAIRED_NS,
        options: TableOptions | None = None,
    ) -> None:
        self.design = chosen
        self.tried = tried
        self._assumed = chosen.spec.assumed_hosts | {*assumed}
        self.outcomes = tuple(found)
        self._called, self._options = called, options or TableOptions(lasts_ns)

    @cached_property
    def rows(self) -> list[dict[str, Any]]:
        return [
            row_of(outcome) | {"command": command(outcome, self._called)}
            for outcome in self.outcomes
        ]

    @property
    def findings(self) -> list[Finding]:
        """The findings, ranked by annual cost under the default profile; three include fixes."""
        return [*self._fixed, *self._analysis.findings[len(self._fixed) :]]

    @cached_property
    def _year(self) -> YearlyTotal | None:
        if self._options.is_gate:
            return None
        with show_annual_progress() as progress:
            return estimate_baseline(self._evaluator, progress)

    @cached_property
    def _analysis(self) -> Analysis:
        evaluator, outcomes = self._evaluator, self.outcomes
        if self._has_pairs:
            weaknesses = list_weaknesses(self.design.spec, evaluator.profile, outcomes)
            return analyse(evaluator, outcomes, weaknesses, None)
        with self._evaluator.use_workers(self._options.workers):
            weaknesses = find_weaknesses(evaluator, outcomes)
            return find_causes(evaluator, outcomes, weaknesses, self._year)

    @cached_property
    def _fixed(self) -> list[Finding]:
        """The findings for which changes were tried."""
        plan = self._plan
        with self._evaluator.use_workers(self._options.workers):
            return [*attach_fixes(self._evaluator, plan)]

    @cached_property
    def _plan(self) -> Plan:
        if self._has_pairs or self._options.no_fixes:
            return Plan()
        findings = self._analysis.findings
        with self._evaluator.use_workers(self._options.workers):
            return plan_changes(self._evaluator, findings, self._year)

    def _change_parts(self, *, everything: bool) -> Iterable[Table | str]:
        line = format_command(self._plan, self.design, self._called)
        return format_changes(self._plan, line, everything=everything)

    @cached_property
    def _evaluator(self) -> FixEvaluator:
        lasts_ns, profile, *_ = self._options
        return FixEvaluator(self.design, map, self.outcomes, lasts_ns=lasts_ns, profile=profile)

    def json(self) -> object:
        """Return the rows, each with its ``fixes`` and ``steps``.

        ``fixes`` are those of the findings that include the fault. Each recommended change is
        among the ``steps`` of its example's row, or else of the first row.
        """
        fixes = export_fixes(self._plan, self._fixed)
        faults = [row["fault"] for row in self.rows]
        with self._evaluator.use_workers(self._options.workers):
            steps = export_steps(self._evaluator, self._plan, faults)
        return [
            row | {"fixes": fixes[row["fault"]], "steps": steps[row["fault"]]} for row in self.rows
        ]

    @property
    def harmful(self) -> list[FaultOutcome]:
        """The faults that users notice, or that need operator action beyond the repair."""
        return [outcome for outcome in self.outcomes if not outcome.harmless]

    @property
    def commands(self) -> list[str]:
        """The command that replays the worst trial of each row of the table."""
        groups = (group for outcomes in self._by_origin for group in group_equal_outcomes(outcomes))
        return [command(group[0], self._called) for group in groups]

    @property
    def _compared(self) -> list[FaultOutcome]:
        """The outcomes that `against` compares; scripts fail if one of them becomes worse."""
        return [each for each in self.outcomes if each.mode.fault.kind not in self._options.exempt]

    @property
    def _has_pairs(self) -> bool:
        return self.tried != len(self.outcomes)

    @property
    def _by_origin(self) -> tuple[list[FaultOutcome], list[FaultOutcome]]:
        """The harmful faults in two lists; the second has those that affect only assumed hosts."""
        stated, assumed = list[FaultOutcome](), list[FaultOutcome]()
        for outcome in self.harmful:
            is_assumed = affects_only(outcome, self._assumed, self.design.spec)
            (assumed if is_assumed else stated).append(outcome)
        return stated, assumed

    def figure(
        self,
        *,
        ax: Axes | None = None,
        size: str | tuple[float, float] = "slide",
        title: str = "",
        subtitle: str | None = None,
        footnote: str | None = None,
    ) -> Picture:
        """Draw the harmful faults and their consequences; raises NotDrawable if there are none.

        The arguments are the same as for :meth:`sengu.Results.figure`.
        """
        from sengu.experiments.commands.faults.figure import plot_faults
        from sengu.experiments.figures.picture import make_target, to_picture

        place = make_target(ax, size, subtitle, footnote, title)
        axes = place.axes()
        plot_faults(self.harmful, axes, design=self.design.name, grow=place.is_resizable)
        return to_picture(axes, axes.get_title(loc="left"))

    def against(self, before: Faults) -> FaultChanges:
        """Compare this table with that of another design simulated with the same options."""
        return FaultChanges(self, before)

    def parts(self) -> Iterable[Table | str]:
        """Yield the verdict, the sources, the first findings, the worst faults and the changes."""
        if not self._has_pairs:
            yield from self._finding_parts(everything=False)
        elif self.outcomes:
            yield f"{headline(self.outcomes, self.design.name)}."
        if groups := self._select_rows():
            count, noun = sum(map(len, groups)), "pairs" if self._has_pairs else "faults"
            yield short_table(
                groups, f"\nThe worst {count} of {self.tried} {noun} (--all has more)"
            )
        if self._has_pairs:
            yield self._describe_harmless()
        else:
            yield from self._change_parts(everything=False)

    def _select_rows(self) -> list[list[FaultOutcome]]:
        """Group the faults by outcome and return the worst groups.

        Groups that contain a printed finding are selected first.
        """
        outcomes = self._by_origin[0] or self.harmful
        groups = group_equal_outcomes(sort_worst_first(filter(harms_of, outcomes)))
        findings = [] if self._has_pairs else self._analysis.findings[:SHOWN]
        printed = {finding.fault for finding in findings}
        rows = sorted(
            groups, key=lambda group: printed.isdisjoint(each.mode.fault for each in group)
        )
        return [group for group in groups if group in rows[:MAX_ROWS]]

    def _finding_parts(self, *, everything: bool) -> Iterable[Table | str]:
        verdict, findings = self._analysis
        yield verdict.text
        yield from verdict.table.parts()
        yield from describe_safeguards(self._evaluator)
        yield ""
        if self._year:
            profile = choose_profile(self.design, None)
            yield from describe_profile_guess([self.design.spec])
            yield f"An average year under {profile.name}, without operator mistakes:"
            shown = select_shown(findings, everything=everything)
            yield from format_sources(self._year, profile.spec, shown)
        yield from format_findings(
            findings, self._called, is_rated=bool(self._year), everything=everything
        )

    def table_parts(self) -> Iterable[Table | str]:
        """Yield the full table of harmful faults, and the number of harmless ones."""
        stated, assumed = self._by_origin
        if self.harmful:
            # If only assumed hosts have harmful faults, their table is enough.
            title = f"\n{headline(stated or assumed, self.design.name)}."
            yield fault_table(stated, title) if stated else title
            if assumed:
                hosts = join_words(sorted(self._assumed))
                yield fault_table(assumed, f"\nAssumed hosts, not mentioned in any file: {hosts}.")
            if masters := hosts_of_masters(self.design.spec):
                subject = f"{masters[min(masters)]} is" if len(masters) == 1 else "masters are"
                yield f"Before each fault, the {subject} on {join_words(sorted(masters))}."
        yield self._describe_harmless()

    def _describe_harmless(self) -> str:
        count = f"{self.tried - len(self.harmful)} {'other ' if self.harmful else ''}"
        if not self._has_pairs:
            return f"{count}faults do no harm."
        return (
            f"{count}pairs of faults do no more harm than each fault alone. Short faults, and "
            "faults during a failover, were not tried; use --find to search for them."
        )

    def printed(self) -> Iterable[Table | str]:
        yield from self.parts()
        if (
            not self._has_pairs
            and (findings := self._analysis.findings)
            and findings[0].reason
            and not findings[0].is_pair
        ):
            yield Verbatim(f"Replay 1: {finding_command(findings[0], self._called)}")
        elif self._has_pairs and self.outcomes:
            yield Verbatim(f"Replay: {command(self.outcomes[0], self._called)}")

    def everything(self) -> Iterable[Table | str]:
        """Yield the output of ``--all``: every finding, the lines of the fixes, the full table."""
        if not self._has_pairs:
            yield from self._finding_parts(everything=True)
        yield from self.table_parts()
        yield from self._change_parts(everything=True)
        yield from _list_commands(self.commands)

    def remarks(self) -> Iterable[str]:
        return self.design.remarks()

    def __repr__(self) -> str:
        return f"<{self.tried} faults of {self.design.name}>"


class FaultChanges(Rows):
    """The faults whose consequences become better or worse after a change to the design.

    Attributes:
        now, before: the tables of the changed design and of the original design.
        worse: the faults with any worse consequence. Each has ``fault``, ``now`` and ``before``,
            and is ``mixed`` if another consequence is better.
        better: the changed faults that have no worse consequence.
    """

    def __init__(self, now: Faults, before: Faults) -> None:
        self.now, self.before = now, before
        changed = find_changes(*((each.design.spec, each._compared) for each in (before, now)))
        self.worse: list[Change] = [change for change in changed if change.direction > 0]
        self.better: list[Change] = [change for change in changed if change.direction < 0]

    @property
    def commands(self) -> list[str]:
        """The command that replays the worst trial of each fault that is worse now."""
        by_fault = {row["fault"]: str(row["command"]) for row in self.now.rows}
        return [by_fault[change.now.fault] for change in self.worse if change.now is not None]

    @property
    def rows(self) -> list[dict[str, Any]]:
        """One row for each fault whose consequences changed.

        ``change`` is "worse" or "better". ``mixed`` is true if some consequences are worse and
        others better. The old values have the prefix ``before_``. If a fault does not exist in one
        design, that design's values are omitted.
        """
        new = {row["fault"]: row for row in self.now.rows}
        old = {row["fault"]: row for row in self.before.rows}
        return [
            {"fault": change.fault, "change": direction, "mixed": change.mixed}
            | (new[change.now.fault] if change.now else {})
            | {
                f"before_{key}": value
                for key, value in (old[change.before.fault] if change.before else {}).items()
            }
            for direction, group in (("worse", self.worse), ("better", self.better))
            for change in group
        ]

    def figure(
        self,
        *,
        ax: Axes | None = None,
        size: str | tuple[float, float] = "slide",
        title: str = "",
        subtitle: str | None = None,
        footnote: str | None = None,
    ) -> Picture:
        """Draw the faults of the changed design; see :meth:`Faults.figure`."""
        return self.now.figure(ax=ax, size=size, title=title, subtitle=subtitle, footnote=footnote)

    def printed(self) -> Iterable[Table | str]:
        return [*self.parts(), *_list_commands(self.commands)]

    def everything(self) -> Iterable[Table | str]:
        """Return the output of ``--all``, which is the same as the default output."""
        return self.printed()

    def remarks(self) -> Iterable[str]:
        return self.now.remarks()

    def parts(self) -> Iterable[Table | str]:
        """Yield a headline, then separate tables of the worse, mixed and better faults."""
        yield from format_paragraph(self._describe_contrast())
        names = self.now.design.name, self.before.design.name
        yield f"{change_headline([*self.worse, *self.better], *names)}."
        mixed = [change for change in self.worse if change.mixed]
        unprotected = [change for change in self.worse if change.only_after]
        worse = [change for change in self.worse if not (change.mixed or change.only_after)]
        for title, group in (
            ("\nworse", worse),
            ("\nmixed: something is worse, something better", mixed),
            ("\nas harmful as before, but an operator must act before the next fault", unprotected),
            ("\nbetter", self.better),
        ):
            if group:
                yield change_table(group, title)

    def _describe_contrast(self) -> list[str]:
        """Return sentences on the single faults whose results differ most."""
        tables = {table.design.name: table for table in (self.before, self.now)}
        if len(tables) < 2 or any(table.tried != len(table.outcomes) for table in tables.values()):
            return []
        designs = {name: table.design.spec for name, table in tables.items()}
        sentences = contrast_designs(
            designs, {name: table.outcomes for name, table in tables.items()}
        )
        return [sentence.text for sentence in sentences if sentence.differ]

    def __repr__(self) -> str:
        return f"<{len(self.worse)} faults are worse, {len(self.better)} better>"


def _list_commands(commands: Sequence[str]) -> Iterable[str]:
    """Yield the first replay commands, ready to copy."""
    if commands:
        more = " (--json has a command for each row)" if len(commands) > MAX_COMMANDS else ""
        lines = "\n".join(commands[:MAX_COMMANDS])
        yield Verbatim(f"\nTo see a timeline for each of the first rows{more}, run:\n\n{lines}")
