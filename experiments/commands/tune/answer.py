"""The values to set for time-outs, as people read them."""

from __future__ import annotations

import re
import warnings
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cached_property
from pathlib import Path
from shlex import quote
from typing import TYPE_CHECKING, Any, Final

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
from sengu.experiments.api.design_input import DesignInput
from sengu.experiments.api.designs import Design, Profile
from sengu.experiments.api.progress import emit, show_progress
from sengu.experiments.commands.tune.choices import (
    BEST,
    TODAY,
    Silences,
    silences_of,
    with_rivals_measured,
    worth_a_look,
)
from sengu.experiments.commands.tune.measuring import Bench, Measured
from sengu.experiments.commands.tune.patch import (
    Patch,
    commands,
    edits_for,
    edits_of,
    for_people,
    patch_of,
)
from sengu.experiments.commands.tune.search import Goal, ends_of, searched
from sengu.experiments.commands.tune.time_outs import (
    TimeOut,
    Values,
    settings_of,
    time_out_at,
    time_outs_of,
)
from sengu.experiments.commands.tune.wording import (
    choice_table,
    describe_baseline,
    describe_result,
    leader_of,
)
from sengu.experiments.study.analysis.assumed_rates import describe_rates
from sengu.experiments.study.analysis.sweep import read_variation
from sengu.experiments.study.worker_map import worker_map
from sengu.models.base.files.errors import SpecError
from sengu.models.base.spec.quantities import format_value

if TYPE_CHECKING:
    from matplotlib.axes import Axes
    from rich.table import Table

    from sengu.experiments.commands.tune.question import Bounds
    from sengu.experiments.figures.picture import Picture
    from sengu.models.assembly.design.design import DesignSpec

_RANGED: Final = {
    "downtime_s_per_year": "class_down_s",
    "unserved_s_per_year": "down_s",
    "split_brain_s_per_year": "split_brain_s",
    "failovers_needless_per_year": "needless_failovers",
    "writes_lost_per_year": "writes_lost",
}
"""Numbers of a year, with the attribute that has them."""

BOUNDS: Final = {"needless-failovers": "needless_failovers", "writes-lost": "writes_lost"}
"""What ``at_most`` can bound, with the attribute that has it."""


_BOUND: Final = re.compile(r"([0-9]+(?:\.[0-9]*)?|\.[0-9]+)(?:/(year|y|month))?")


def tuned(
    given: DesignInput,
    profile: Profile,
    vary: str | Sequence[str],
    keep: str | Sequence[str],
    at_most: Bounds | None,
    seed: int,
    workers: int,
) -> Tuning:
    """Search the timeouts; the current ones are printed as soon as they are measured."""
    chosen = given.design
    time_outs = _varied(given, as_list(vary), as_list(keep))
    bounds = dict(_bounds(at_most))
    today = tuple(one.today for one in time_outs)
    built, first = _Builder(chosen, time_outs), read_integer("seed", seed)
    with show_progress(0) as progress, worker_map(read_workers(workers)) as map_over:
        bench = Bench(
            chosen.spec, built, profile.spec, today, first, map_over, progress.make_counter
        )
        bench.find_sensitive(ends_of(bench, time_outs))
        (usual,) = bench.measured([today])
        emit(describe_baseline(usual, leader_of(chosen.spec)))
        goal = Goal(usual, bounds)
        best, found = searched(bench, time_outs, goal)
        tried = with_rivals_measured(bench, best, found)
        choices = worth_a_look(bench, best, tried)
        silences = silences_of(chosen.spec, bench, choices, goal)
    causes = [silences.cause] if silences else []
    rates = [*describe_rates(chosen.spec, profile.name, profile.spec, causes)]
    keeps = not goal.excess(best)
    return Tuning(given, time_outs, choices, tried, silences, keeps_bounds=keeps, rates=rates)


def _bounds(at_most: Bounds | None) -> Iterator[tuple[str, float]]:
    """The yearly harms that have an upper bound, each with its bound."""
    for what, most in parse_pairs("at_most", at_most or (), "needless-failovers=1/year"):
        read = _BOUND.fullmatch(most.replace(" ", ""))
        if read is None:
            raise ArgumentError("at_most", f"expected WHAT=NUMBER/year, got {format_value(most)}")
        times = 12 if read[2] == "month" else 1
        yield BOUNDS[read_choice("at_most", what, tuple(BOUNDS))], float(read[1]) * times


class _Builder:
    """Makes designs with other values, if the programs take them as they are.

    That is if nothing is wrong or corrected, and `sengu check` finds nothing that it does not find
    with today's values.
    """

    def __init__(self, chosen: Design, time_outs: Sequence[TimeOut]) -> None:
        self.chosen, self.time_outs = chosen, time_outs
        self.found = self._found(chosen)

    def __call__(self, values: Values) -> DesignSpec | None:
        """The design with these values, or None."""
        settings = settings_of(self.time_outs, values) or self._as_it_is
        try:
            with warnings.catch_warnings():
                warnings.simplefilter("error")
                made = Design.of(self.chosen, settings)
        except (SpecError, UserWarning):
            return None
        return made.spec if self._found(made) <= self.found else None

    @property
    def _as_it_is(self) -> list[str]:
        """One of today's values, set anew: so the program's word on them is heard."""
        pairs = ((one.paths[0], one.today) for one in self.time_outs if "," not in one.today)
        return [f"{'.'.join(path)}={value}" for path, value in pairs][:1]

    def _found(self, made: Design) -> set[str]:
        return {one.rule.name for one in check_design(made)}


def _is_written(given: DesignInput, time_out: TimeOut) -> bool:
    """Whether there is a place for other values: what is assumed has none."""
    if given.deployment is None or time_out.system == "patroni":
        return True
    return any(edits_of(given.deployment, path, time_out.tried[0]) for path in time_out.paths)


def _varied(given: DesignInput, vary: Sequence[str], keep: Sequence[str]) -> list[TimeOut]:
    """The time-outs that may change; raises ArgumentError for a name that none has."""
    found = [one for one in time_outs_of(given.design.spec) if _is_written(given, one)]
    names = tuple(name for one in found for name in one.names)
    wanted: list[TimeOut] = []
    for text in vary:
        name, equals, _ = text.partition("=")
        tried = _values(text) if equals else ()
        if name.replace("_", "-") in names:
            name = read_choice("vary", name, names)
        named = [one._replace(tried=tried or one.tried) for one in found if name in one.names]
        other = None if named else time_out_at(given.design.spec, name, tried)
        if not named and (other is None or not tried):
            read_choice("vary", name, names)
        wanted += named or filter(None, [other])
    kept = {read_choice("keep", one, names) for one in keep}
    varied = [one for one in wanted or found if not kept & {*one.names}]
    if not varied:
        raise ArgumentError("", "there is no time-out to choose")
    return varied


def _values(text: str) -> tuple[str, ...]:
    try:
        return read_variation(text).values
    except ValueError as error:
        raise ArgumentError("vary", str(error)) from None


class Tuning(Rows):
    """The recommended values of the time-outs.

    Attributes:
        design: what was tuned.
        time_outs: what was varied.
        choices: by name (today, best, fastest, calmest) what is worth a look.
        silences: how often a master falls silent, and from when on other values are better.
        keeps_bounds: whether the best values keep the bounds that were given.
        rates: the kind of sites and links that the rates assume, and the rate that decides.
    """

    def __init__(
        self,
        subject: DesignInput,
        time_outs: Sequence[TimeOut],
        choices: Mapping[str, Measured],
        tried: Sequence[Measured],
        silences: Silences | None,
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
        """The results with the best values."""
        return self.choices.get(BEST, self.choices[TODAY])

    @property
    def _said(self) -> list[str]:
        leader = leader_of(self.design.spec)
        return describe_result(self.time_outs, self.choices, self.silences, leader)

    @property
    def settings(self) -> list[str]:
        """The best values as ``--set`` takes them; empty if the current ones are best."""
        return settings_of(self.time_outs, self.best.values)

    @property
    def _changes(self) -> dict[tuple[str, ...], str]:
        pairs = zip(self.time_outs, self.best.values, strict=True)
        return {path: value for one, value in pairs if value != one.today for path in one.paths}

    @cached_property
    def patch(self) -> Patch | None:
        """The best values as a patch for the files; None if it was a design that was tuned."""
        if self._deployment is None:
            return None
        return patch_of(edits_for(self._deployment, self._changes))

    @property
    def patch_text(self) -> bytes:
        """The patch as a file has it."""
        return b"" if self.patch is None else self.patch.text

    @property
    def steps(self) -> list[str]:
        """The commands that apply the values to a running system, with comments."""
        return [*commands(self._changes, self._deployment)]

    @property
    def commands(self) -> list[str]:
        """The commands for running programs that do not reread their files."""
        return [line for line in self.steps if not line.startswith("#")]

    @property
    def rows(self) -> list[dict[str, Any]]:
        """A row for each choice: its values, what they bring, and what chance may make of it."""
        return [self._row(name, found) for name, found in self.choices.items()]

    def _row(self, name: str, found: Measured) -> dict[str, object]:
        row: dict[str, object] = {"choice": name}
        for one, value in zip(self.time_outs, found.values, strict=True):
            row[f"{one.system}.{one.key}"] = value
        row |= {
            "wait_median_s": round(found.wait_s, 3),
            "wait_p90_s": round(found.long_wait_s, 3),
            "downtime_s_per_year": round(found.mean_of("class_down_s"), 3),
            "unserved_s_per_year": round(found.mean_of("down_s"), 3),
            "split_brain_s_per_year": round(found.mean_of("split_brain_s"), 3),
            "failovers_needless_per_year": round(found.mean_of("needless_failovers"), 4),
            "writes_lost_per_year": round(found.mean_of("writes_lost"), 1),
        }
        for number, what in _RANGED.items():
            mean = found.interval_of(what)
            for end, bound in (("low", mean.low), ("high", mean.high)):
                row[f"{number}_{end}"] = round(bound or 0.0, 4)
        return row

    def json(self) -> object:
        """The settings, the steps that apply them, and the rows."""
        typed = {"commands": self.commands, "steps": self.steps}
        return {"set": self.settings, **typed, "choices": self.rows}

    def next_steps(self, written: Mapping[str, Path]) -> Iterator[str]:
        others = {option: place for option, place in written.items() if option != "patch"}
        yield from super().next_steps(others)
        if "patch" in written and self.patch is not None:
            yield from _describe_file(self.patch, written["patch"])

    def figure(
        self, *, ax: Axes | None = None, size: str | tuple[float, float] = "slide"
    ) -> Picture:
        """The wait after a death against needless failovers, a point a choice.

        ``ax`` and ``size`` are those of :meth:`sengu.Results.figure`.
        """
        from sengu.experiments.commands.tune.figure import plot_choices
        from sengu.experiments.figures.picture import picture_on, place_of

        title, *_ = self._said
        on = place_of(ax, size).axes()
        plot_choices(self.choices, self._tried, on, title=title.rstrip("."))
        return picture_on(on, title)

    def parts(self) -> Iterable[Table | str]:
        """The values, what they change, the table of what else is worth a look, what to write."""
        if not self.keeps_bounds:
            yield "No values that were tried keep the bound. These come nearest:"
        yield from self._said
        yield from self.rates
        yield choice_table(self.time_outs, self.choices)
        if self.patch is not None and self._changes:
            yield "\n".join(["In your files:", *(f"  {line}" for line in self.patch.changes)])
            if self.patch.by_hand:
                yield "\n".join(["By hand:", *(f"  {line}" for line in self.patch.by_hand)])
            if self.steps:
                typed = (f"  {for_people(one)}" for one in self.steps)
                yield "\n".join(["Where it runs already:", *typed])

    def __repr__(self) -> str:
        return f"<time-outs of {self.design.name}: {', '.join(self.settings) or 'as today'}>"


def _describe_file(patch: Patch, place: Path) -> Iterator[str]:
    if not patch.text:
        yield f"{place}: empty, as there is nothing to change"
        return
    where = "" if patch.folder == Path() else f" -d {quote(str(patch.folder))}"
    yield f"to put the values into your files: patch -p0{where} < {quote(str(place))}"
    if patch.shows_secrets:
        yield f"{place}: a line that changes has a password in it; keep the patch to yourself"
