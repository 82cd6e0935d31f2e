"""The result of `sengu.tune`: the recommended timeouts, as text and as JSON."""

import re
import warnings
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

lazy from matplotlib.axes import Axes
lazy from rich.table import Table

from sengu.experiments.api.answer import ExitStatus, Rows
from sengu.experiments.api.arguments import (
    ArgumentError,
    as_list,
    parse_pairs,
    read_choice,
    read_integer,
    read_workers,
)
from sengu.experiments.api.configs import check_design
from sengu.experiments.api.designs import Design, Profile
from sengu.experiments.commands.base.design_input import DesignInput
from sengu.experiments.commands.base.variations import read_variations
from sengu.experiments.commands.tune.choices import (
    BEST,
    CURRENT,
    UnreachableRate,
    estimate_unreachable_rate,
    select_choices,
)
from sengu.experiments.commands.tune.measuring import CandidateEvaluator, Measured
from sengu.experiments.commands.tune.patch import (
    Patch,
    build_patch,
    collect_edits,
    commands,
    find_timeout_edits,
    wrap_long_command,
)
from sengu.experiments.commands.tune.search import (
    TuningGoal,
    find_extreme_settings,
    search_timeouts,
)
from sengu.experiments.commands.tune.timeouts import (
    TunableOption,
    Values,
    find_option,
    format_settings,
    list_timeouts,
)
from sengu.experiments.commands.tune.wording import (
    build_choice_table,
    choose_master_term,
    describe_baseline,
    describe_result,
    describe_values,
)
from sengu.experiments.config_files.assembly.instructions import list_steps
from sengu.experiments.config_files.base.instructions import Step
from sengu.experiments.display.progress import emit, show_progress
from sengu.experiments.estimate.analysis.sweep.grid import read_variation
from sengu.experiments.estimate.decisions.priorities import NO_PRIORITIES
from sengu.experiments.estimate.size_limit import refuse_large_design
from sengu.experiments.results.metrics import (
    DOWNTIME,
    FAILOVERS_NEEDLESS,
    SPLIT_BRAIN,
    WRITES_LOST,
    Metric,
)
from sengu.experiments.spec.errors import SpecError
from sengu.experiments.text.advice.report import indent_steps
from sengu.experiments.text.estimates.annual_table import bound_columns
from sengu.experiments.text.estimates.assumed_rates import describe_mistakes, describe_rates
from sengu.experiments.workers.worker_map import worker_map
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.local_shell import quote
from sengu.models.base.spec.quantities import format_value
lazy from sengu.experiments.commands.tune.figure import plot_choices
lazy from sengu.experiments.figures.picture import Picture, make_target, to_picture

if TYPE_CHECKING:
    from sengu.experiments.commands.tune.question import Bounds

_YEARLY_METRICS: Final = (DOWNTIME, SPLIT_BRAIN, FAILOVERS_NEEDLESS, WRITES_LOST)

BOUNDS: Final = {"needless-failovers": FAILOVERS_NEEDLESS, "writes-lost": WRITES_LOST}
"""The metrics that ``at_most`` can limit, by their name on the command line."""


_BOUND: Final = re.compile(r"([0-9]+(?:\.[0-9]*)?|\.[0-9]+)(?:/(year|y|month))?")

AS_IT_IS: Final = (
    "These values suit the design as it is. After the steps of `sengu FILE`, others may be better."
)


def tune_timeouts(
    design_input: DesignInput,
    profile: Profile,
    vary: str | Sequence[str] | Mapping[str, Sequence[object]],
    keep: str | Sequence[str],
    at_most: Bounds | None,
    seed: int,
    workers: int,
) -> Tuning:
    """Search for the best timeouts; the result for the current values is printed first."""
    design = design_input.design
    refuse_large_design(design.name, design.spec)
    design.require_service().require_constraints()
    timeouts = _select_timeouts(design_input, _list_varied(vary), as_list(keep))
    bounds = dict(_parse_bounds(at_most))
    current_values = tuple(timeout.today for timeout in timeouts)
    builder, first_seed = _DesignBuilder(design, timeouts), read_integer("seed", seed)
    with show_progress(0) as progress, worker_map(read_workers(workers)) as map_over:
        evaluator = CandidateEvaluator(
            design.spec,
            builder,
            profile.spec,
            current_values,
            first_seed,
            map_over,
            progress.make_counter,
        )
        evaluator.find_sensitive(find_extreme_settings(evaluator, timeouts))
        (baseline,) = evaluator.measure([current_values])
        emit(describe_baseline(baseline, choose_master_term(design.spec)))
        goal = TuningGoal(baseline, bounds)
        best, tried = search_timeouts(evaluator, timeouts, goal)
        choices = select_choices(evaluator, best, tried)
        unreachable_rate = estimate_unreachable_rate(design.spec, evaluator, choices, goal)
    causes = [unreachable_rate.cause] if unreachable_rate else []
    rates = [*describe_rates(design.spec, profile.name, profile.spec, causes)]
    rates += describe_mistakes([profile.spec])
    if baseline.priorities != NO_PRIORITIES and not bounds:
        rates.append(f"Chosen by the priorities {baseline.priorities.text}.")
    within_bounds = not goal.excess(best)
    return Tuning(
        design_input,
        timeouts,
        choices,
        tried,
        unreachable_rate,
        keeps_bounds=within_bounds,
        rates=rates,
    )


def _parse_bounds(at_most: Bounds | None) -> Iterator[tuple[Metric, float]]:
    """Yield each bounded metric with its maximum per year."""
    for metric, limit in parse_pairs("at_most", at_most or (), "needless-failovers=1/year"):
        match = _BOUND.fullmatch(limit.replace(" ", ""))
        if match is None:
            raise ArgumentError("at_most", f"expected WHAT=NUMBER/year, got {format_value(limit)}")
        periods_per_year = 12 if match[2] == "month" else 1
        yield (
            BOUNDS[read_choice("at_most", metric, tuple(BOUNDS))],
            float(match[1]) * periods_per_year,
        )


class _DesignBuilder:
    """A factory for copies of a design with other timeout values.

    Values are invalid if a program rejects or adjusts them, if they break a constraint of the
    design, or if they cause a new finding in `sengu check`.
    """

    def __init__(self, design: Design, timeouts: Sequence[TunableOption]) -> None:
        self.design, self.timeouts = design, timeouts
        self.baseline_findings = self._list_findings(design)

    def __call__(self, values: Values) -> DesignSpec | None:
        """Return the design with these values, or None if they are invalid."""
        settings = format_settings(self.timeouts, values) or self._noop_override
        try:
            with warnings.catch_warnings():
                warnings.simplefilter("error")
                candidate = Design.of(self.design, settings)
        except SpecError, UserWarning:
            return None

        constraints = self.design.spec.constraints
        if constraints and any(constraints.list_broken(self.design.spec, candidate.spec)):
            return None
        return candidate.spec if self._list_findings(candidate) <= self.baseline_findings else None

    @property
    def _noop_override(self) -> list[str]:
        """An override that repeats a current value, so that the design is validated again."""
        pairs = (
            (timeout.paths[0], timeout.today)
            for timeout in self.timeouts
            if "," not in timeout.today
        )
        return [f"{'.'.join(path)}={value}" for path, value in pairs][:1]

    def _list_findings(self, design: Design) -> set[str]:
        return {finding.rule.name for finding in check_design(design)}


def _is_editable(design_input: DesignInput, timeout: TunableOption) -> bool:
    """Return whether the timeout can be set in the user's configuration files."""
    if design_input.deployment is None or timeout.system == "patroni":
        return True
    return any(
        find_timeout_edits(design_input.deployment, path, timeout.tried[0])
        for path in timeout.paths
    )


def _list_varied(vary: str | Sequence[str] | Mapping[str, Sequence[object]]) -> list[str]:
    """Return each name to vary, with its candidates if it has any, as ``--vary`` takes them."""
    if isinstance(vary, Mapping):
        variations = read_variations(vary) if vary else []
        return [f"{variation.path}={','.join(variation.values)}" for variation in variations]

    entries = as_list(vary)
    if not all(isinstance(entry, str) for entry in entries):
        raise ArgumentError("vary", "expected a name, a list of names, or a dict of candidates")
    return entries


def _select_timeouts(
    design_input: DesignInput, vary: Sequence[str], keep: Sequence[str]
) -> list[TunableOption]:
    """Return the timeouts to vary; raise ArgumentError for an unknown name."""
    available = [
        timeout
        for timeout in list_timeouts(design_input.design.spec)
        if _is_editable(design_input, timeout)
    ]
    names = tuple(name for timeout in available for name in timeout.names)
    selected: list[TunableOption] = []
    for text in vary:
        name, equals, _ = text.partition("=")
        tried = _parse_values(text) if equals else ()
        if name.replace("_", "-") in names:
            name = read_choice("vary", name, names)
        named = [
            timeout._replace(tried=tried or timeout.tried)
            for timeout in available
            if name in timeout.names
        ]
        other = None if named else find_option(design_input.design.spec, name, tried)
        if not named and (other is None or not tried):
            read_choice("vary", name, names)
        selected += named or filter(None, [other])
    fixed = {read_choice("keep", timeout, names) for timeout in keep}
    varied = [timeout for timeout in selected or available if not fixed & {*timeout.names}]
    if not varied:
        raise ArgumentError("", "there is no timeout to tune")

    free = [timeout for timeout in varied if not _is_kept(design_input.design.spec, timeout)]
    if not free or (selected and free != varied):
        kept = next(timeout for timeout in varied if timeout not in free)
        raise ArgumentError("", f"the design's constraints keep {kept.names[0]} as it is")
    return free


def _is_kept(design: DesignSpec, timeout: TunableOption) -> bool:
    """Return whether a constraint forbids every other value of a timeout."""
    constraints = design.constraints
    return constraints is not None and any(
        constraints.keeps(design, path) for path in timeout.paths
    )


def _parse_values(text: str) -> tuple[str, ...]:
    try:
        return read_variation(text).values
    except ValueError as error:
        raise ArgumentError("vary", str(error)) from None


class Tuning(Rows):
    """The recommended timeouts.

    Attributes:
        design: the design that was tuned.
        time_outs: the timeouts that were varied.
        choices: the reported candidates, by name: today (the current values), best, fastest, and
            calmest (few needless failovers).
        silences: how often a master is briefly unreachable, and the rate at which other values win.
        keeps_bounds: whether the best values meet the requested bounds.
        rates: notes on the assumed kinds of sites and links, and on the decisive fault rate.
    """

    def __init__(
        self,
        subject: DesignInput,
        time_outs: Sequence[TunableOption],
        choices: Mapping[str, Measured],
        tried: Sequence[Measured],
        silences: UnreachableRate | None,
        *,
        keeps_bounds: bool,
        rates: Sequence[str] = (),
    ) -> None:
        self.design, self._deployment = subject.design, subject.deployment
        self.time_outs, self.choices, self.silences = time_outs, choices, silences
        self._tried, self.keeps_bounds = tuple(tried), keeps_bounds
        self.ending = ExitStatus(0 if keeps_bounds else 1)
        self.rates = tuple(rates)

    @property
    def best(self) -> Measured:
        """The results for the best values."""
        return self.choices.get(BEST, self.choices[CURRENT])

    @property
    def _summary(self) -> list[str]:
        master_term = choose_master_term(self.design.spec)
        return describe_result(self.time_outs, self.choices, self.silences, master_term)

    @property
    def settings(self) -> list[str]:
        """The best values as ``--set`` arguments; empty if the current values are best."""
        return format_settings(self.time_outs, self.best.values)

    @property
    def _changes(self) -> dict[tuple[str, ...], str]:
        pairs = zip(self.time_outs, self.best.values, strict=True)
        return {
            path: value
            for timeout, value in pairs
            if value != timeout.today
            for path in timeout.paths
        }

    @cached_property
    def patch(self) -> Patch | None:
        """The best values as a patch for the files; None if the input was a design."""
        if self._deployment is None:
            return None
        return build_patch(collect_edits(self._deployment, self._changes))

    @property
    def patch_text(self) -> bytes:
        """The content of the patch file."""
        return b"" if self.patch is None else self.patch.text

    @property
    def steps(self) -> list[str]:
        """The commands that apply the values to a running system, with comments."""
        return [*commands(self._changes, self._deployment)]

    @property
    def commands(self) -> list[str]:
        """The commands that apply the values at runtime, for programs that do not reload files."""
        return [line for line in self.steps if not line.startswith("#")]

    @property
    def rows(self) -> list[dict[str, Any]]:
        """One row per choice: its values and its results.

        ``_low`` and ``_high`` are the 95 % confidence interval of a mean. ``_rates_low`` and
        ``_rates_high`` also allow for uncertain failure rates.
        """
        return [self._build_row(name, result) for name, result in self.choices.items()]

    def _build_row(self, name: str, result: Measured) -> dict[str, object]:
        row: dict[str, object] = {"choice": name}
        for timeout, value in zip(self.time_outs, result.values, strict=True):
            row[f"{timeout.system}.{timeout.key}"] = value
        row |= {
            "wait_median_s": round(result.wait_s, 3),
            "wait_p90_s": round(result.long_wait_s, 3),
        }
        for metric in _YEARLY_METRICS:
            columns = {metric.number: result.mean_of(metric)}
            columns |= bound_columns(result, metric, metric.number)
            row |= {name: round(value / metric.scale, 4) for name, value in columns.items()}
        return row

    def json(self) -> object:
        """Return the settings, the steps that apply them, and the rows."""
        instructions = {"commands": self.commands, "steps": self.steps}
        apply = [step.to_json() for step in self._list_design_steps()]
        return {"set": self.settings, **instructions, "apply": apply, "choices": self.rows}

    def _list_design_steps(self) -> tuple[Step, ...]:
        """Return the lines and commands for the best values, without reference to any file."""
        tuned = Design.of(self.design, self.settings).spec
        return list_steps(self.design.spec, tuned, with_commands=True)

    def next_steps(self, written: Mapping[str, Path]) -> Iterator[str]:
        others = {option: path for option, path in written.items() if option != "patch"}
        yield from super().next_steps(others)
        if "patch" in written and self.patch is not None:
            yield from _describe_patch_file(self.patch, written["patch"])

    def figure(
        self,
        *,
        ax: Axes | None = None,
        size: str | tuple[float, float] = "slide",
        title: str = "",
        subtitle: str | None = None,
        footnote: str | None = None,
    ) -> Picture:
        """Plot the trade-off between outage length and needless failovers.

        The outage is the one that follows the failure of a master's host.
        The arguments are as in :meth:`sengu.Results.figure`.
        """
        advice, *_ = self._summary
        kind = "Current" if self.best is self.choices[CURRENT] else "Best"
        values = f"{kind} values: {describe_values(self.time_outs, self.best)}."

        axes = make_target(ax, size, subtitle, footnote, title).axes()
        options = [timeout.paths[0][-1] for timeout in self.time_outs]
        plot_choices(self.choices, self._tried, axes, source=values, options=options)
        return to_picture(axes, advice)

    def parts(self) -> Iterable[Table | str]:
        """Yield the summary, the table of alternatives, and the changes to make."""
        if not self.keeps_bounds:
            yield "None of the tried values meets the bound. These come closest:"
        yield from self._summary
        yield from self.rates
        yield AS_IT_IS
        yield build_choice_table(self.time_outs, self.choices)
        if self.patch is not None and self._changes:
            if self.patch.changes:
                yield "\n".join(["In your files:", *(f"  {line}" for line in self.patch.changes)])
            if self.patch.by_hand:
                yield "\n".join(["Edit manually:", *(f"  {line}" for line in self.patch.by_hand)])
            if self.steps:
                lines = (f"  {wrap_long_command(step)}" for step in self.steps)
                yield "\n".join(["On a running system:", *lines])
        elif self._changes:
            yield "To apply the best values:"
            yield from indent_steps(self._list_design_steps(), 2)

    def __repr__(self) -> str:
        return f"<timeouts of {self.design.name}: {', '.join(self.settings) or 'unchanged'}>"


def _describe_patch_file(patch: Patch, path: Path) -> Iterator[str]:
    if not patch.text:
        reason = "every change is manual" if patch.by_hand else "there is nothing to change"
        yield f"{path} is empty, because {reason}"
        return
    directory_option = "" if patch.folder == Path() else f" -d {quote(str(patch.folder))}"
    yield f"apply the patch with: patch -p0{directory_option} < {quote(str(path))}"
