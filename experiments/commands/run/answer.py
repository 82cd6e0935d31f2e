"""The results of a study: its tables as data frames, its numbers with intervals, its figures."""

from __future__ import annotations

import warnings
from collections.abc import Iterable, Mapping, Sequence
from functools import cached_property
from pathlib import Path
from shlex import quote
from typing import TYPE_CHECKING, Any, Final, NoReturn, Union

from sengu.experiments.api.answer import Answer, ExitStatus
from sengu.experiments.api.argument_types import Script
from sengu.experiments.api.arguments import (
    ArgumentError,
    as_list,
    expose_to_python,
    read_choice,
    read_duration,
    read_integer,
)
from sengu.experiments.api.designs import load_scripts
from sengu.experiments.api.display import Renderable, Verbatim, format_notes, format_paragraph
from sengu.experiments.api.studies import continue_study, derive_exit_status
from sengu.experiments.commands.compare.answer import Comparison
from sengu.experiments.commands.run.data_frames import plain_tables, with_varied
from sengu.experiments.commands.run.headline import headline
from sengu.experiments.commands.run.promises import Asked, Promises, exit_code_of, require_shares
from sengu.experiments.figures.metrics_table import metrics_table
from sengu.experiments.results.metrics import DOWNTIME, HARM_COLUMNS, SPLIT_BRAIN_RISK, WRITES_LOST
from sengu.experiments.results.summary import DesignSummary, summarise_stored
from sengu.experiments.results.summary_table import render_summary, to_json
from sengu.experiments.results.tables import Tables
from sengu.experiments.study.analysis.assumed_rates import points_of, rates_of
from sengu.experiments.study.analysis.loads import read_balances, render_balances
from sengu.experiments.study.analysis.periods import (
    CHANCE_COLUMNS,
    NOT_STORED,
    PERIODS,
    by_period,
    chances,
    downtime_column,
)
from sengu.experiments.study.analysis.promise import AT_MOST, Promise, promises_of
from sengu.experiments.study.analysis.stages import stuck_clients
from sengu.experiments.study.analysis.sweep import render_sweep
from sengu.experiments.study.analysis.sweep_metrics import with_sweep_numbers
from sengu.experiments.study.decision import Decision
from sengu.experiments.study.execution import Execution, end_study
from sengu.experiments.study.result import StudyResult, provenance_of
from sengu.experiments.study.storage import failed_in, read_document, require_complete, stopping_in
from sengu.models.base.spec.remarks import user_stacklevel
from sengu.sim.clock import NS_PER_S

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.axes import Axes
    from rich.table import Table

    from sengu.experiments.commands.incidents.replaying import Replay
    from sengu.experiments.commands.incidents.shrinking import Shrunk
    from sengu.experiments.figures.picture import Picture


IncidentLike = Union[str, int, Mapping[str, Any], "pd.Series[Any]", "pd.DataFrame"]
"""What stands for an incident: its id, its place among the worst, or its row."""

_ELSEWHERE: Final = {
    "plot draw chart hist": ": figure('ccdf') is a picture, and help(results.figure) lists others",
    "df data frame to_frame dataframe to_pandas runs causes stages to_csv to_excel to_parquet": (
        ": tables.runs, tables.incidents and others are data frames, "
        "as in results.tables.incidents.to_csv('incidents.csv')"
    ),
    "save": ": with out='results' a study is kept; figure('ccdf').save('ccdf.png') keeps a picture",
}
"""Names that people try, and what does it."""


class Results(Answer):
    """The results of a study.

    Attributes:
        directory: where its tables are; a temporary one goes with this object.
        failed: how many runs did not finish. They are rows of ``tables.runs`` and count nowhere
            else.
        notes: what of the designs and profiles may not be meant, a sentence each.
    """

    def __init__(
        self,
        stored: StudyResult,
        notes: Sequence[str] = (),
        asked: Asked | None = None,
        lost: Sequence[str] = (),
    ) -> None:
        self._stored, self._asked, self._lost = stored, asked, tuple(lost)
        self.notes = tuple(notes)
        self.directory = stored.directory
        self.failed = stored.failed

    if not TYPE_CHECKING:

        def __getattr__(self, name: str) -> NoReturn:
            """Say where to find what other libraries have under this name."""
            hint = next((told for names, told in _ELSEWHERE.items() if name in names.split()), "")
            raise AttributeError(f"results have no '{name}'{hint}", name=name, obj=self)

    @cached_property
    def tables(self) -> Tables:
        """The tables, each a data frame: ``tables.runs`` has a row a run, ``tables.incidents``, ...

        ``help(results.tables)`` explains every column. Numbers are plain ``float64`` and ``int64``.
        Of a sweep, each table has a column for each varied value (times in s). With
        ``tables.incidents.groupby("month")`` incidents are told month by month; see also `by`.
        """
        return plain_tables(self._stored.tables)

    def by(self, period: str = "month") -> pd.DataFrame:
        """The harm of each month, a row for each, also for those without an incident.

        Columns: design, profile, replication, month (in its run, from 1), downtime_s,
        split_brain_s, writes_lost, unserved_s (the headline downtime), and those of a sweep.

        Args:
            period: year, quarter, month, week or day. A month is a twelfth of a year. What is left
                over at the end of a run counts nowhere.

        Raises ValueError for another period, or one that is longer than the runs.
        """
        return with_varied(self._by(period), list(dict.fromkeys(self.tables.runs["design"])))

    def exceeds(
        self, amount: str | float, *, per: str = "month", metric: str = "downtime"
    ) -> pd.DataFrame:
        """The probability that a month has more downtime than this, as an SLO asks.

        A row for each design and profile: chance (0 to 1), low and high (its 95 % interval), seen
        (how many such months), periods (of so many).

        Args:
            amount: a time such as ``"30min"``; of writes-lost a number.
            per: year, quarter, month, week or day.
            metric: downtime, split-brain or writes-lost.

        Raises ValueError for anything else.
        """
        read_choice("metric", metric, [*HARM_COLUMNS])
        column = HARM_COLUMNS[metric]
        if metric == WRITES_LOST.word:
            if isinstance(amount, str):
                raise ArgumentError("amount", f"expected a number of writes, got '{amount[:60]}'")
            more_than = float(amount)
        else:
            more_than = read_duration("amount", amount, least_ns=0) / NS_PER_S
        periods = self._by(per)
        if column == DOWNTIME.column and downtime_column(periods) != column:
            warnings.warn(NOT_STORED, stacklevel=user_stacklevel())
            column = downtime_column(periods)
        return chances(periods, column, more_than, per)

    def promise(self, share: float, *, at_most: float = AT_MOST) -> Promises:
        """How often a month breaks a promise such as 0.9995, and whether that is seldom enough.

        A list that shows itself as a table; each has ``answer``, ``text``, ``months``, ``causes``
        and more, and ``frame`` is all of it as a data frame.

        Args:
            share: of the time in which users are to be served.
            at_most: the share of months that may break it.

        Raises ValueError for a share that is not between 0 and 1, or if no run is as long as a
        month.
        """
        require_shares(share, at_most)
        return Promises(promises_of(self._stored, share, at_most))

    @cached_property
    def promised(self) -> Sequence[Promise]:
        """The verdict on the SLO that was asked about, if any."""
        return (
            []
            if self._asked is None
            else self.promise(self._asked.share, at_most=self._asked.at_most)
        )

    @cached_property
    def ending(self) -> ExitStatus:  # type: ignore[override]
        """Exit code 1 if runs have failed, a goal was not reached, or a promise is broken."""
        found = derive_exit_status(self._stored)
        return found._replace(exit_code=found.exit_code or exit_code_of(self.promised))

    def _by(self, period: str) -> pd.DataFrame:
        read_choice("period", period, list(PERIODS))
        tables = self.tables
        found = by_period(tables.runs, tables.incidents, period)
        if found.empty:
            raise ArgumentError("period", f"no run is as long as a {period}")
        return found

    def split_brain_risk(self, longer_than: str | None = None) -> pd.DataFrame:
        """The probability of a year in which an incident has a long split brain.

        A row for each design and profile: chance (0 to 1), low and high (its 95 % CI; ``high`` is
        the upper bound if none was seen), seen (how many such years), periods (of so many).

        Args:
            longer_than: a time such as ``"5min"``; None: that of the study's ``long_split_brain``.
        """
        import pandas as pd

        limit_s = self._stored.long_split_brain_s
        if longer_than is not None:
            limit_s = read_duration("longer_than", longer_than, least_ns=0) / NS_PER_S
        rows = [
            (one.design, one.profile, risk.estimate, risk.low, risk.high, risk.events, risk.n)
            for one in summarise_stored(self.directory, limit_s)
            if (risk := one.numbers.get(SPLIT_BRAIN_RISK.number))
        ]
        return pd.DataFrame(rows, columns=[*CHANCE_COLUMNS])

    def summary(self) -> Summary:
        """The headline numbers of each design, with 95 % intervals."""
        return Summary(self._stored.summaries(), self.notes)

    def overview(self) -> Overview:
        """The main numbers of each design, a row a design: for many of them, such as a sweep's."""
        return Overview(with_sweep_numbers(self.directory, self._stored.summaries()))

    def compare(self) -> Comparison:
        """The designs against each other, year by year under the same bad luck.

        Raises ValueError if there is only one.
        """

        return Comparison.of(self._stored, self.notes)

    @cached_property
    def decisions(self) -> tuple[str, ...]:
        """Which design is better, by how much and how sure that is, if the study was to decide it.

        A sentence for each pair of designs; empty for a study without ``decide``.
        """
        stopping = self._stored.stopping
        if stopping is None or not isinstance(stopping.precision, Decision):
            return ()
        try:
            return self.compare().decisions
        except ValueError as error:
            return (f"Not decided: {error}.",)

    def adjusted(self) -> pd.DataFrame:
        """The means with what was drawn taken out, as ``sengu adjust`` prints them.

        A row for each design and metric, and for each design less the first of its profile: the
        mean and its bounds as simulated (``plain``) and ``adjusted``, in the metric's unit.
        """
        import pandas as pd

        from sengu.experiments.commands.run.adjusted import adjusted_row
        from sengu.experiments.study.analysis.adjusted_means import adjusted_means

        return pd.DataFrame([adjusted_row(one) for one in adjusted_means(self.directory)])

    def incidents(self, worst: int | None = None, *, by: str = "downtime_s") -> pd.DataFrame:
        """The incidents, the worst first.

        Args:
            worst: how many; None: all.
            by: the column of ``tables.incidents`` that they are ordered by, such as
                ``unserved_s`` (the headline downtime) or ``writes_lost``; those in which it is 0
                are left out.

        Raises ValueError for another column.
        """
        table = self.tables.incidents
        numbers = [str(name) for name in table.select_dtypes("number").columns]
        if by not in numbers:
            raise ValueError(f"by: expected one of {', '.join(numbers)}; got '{str(by)[:60]}'")
        struck = table[table[by] > 0].sort_values(by, ascending=False, kind="stable")
        if worst is not None:
            struck = struck.head(read_integer("worst", worst, 1))
        return struck.reset_index(drop=True)

    @expose_to_python
    def replay(self, incident: IncidentLike = 0) -> Replay:
        """The events of an incident, second by second; see :func:`sengu.replay`.

        Args:
            incident: its id, its row of ``tables.incidents``, or its number in :meth:`incidents`,
                in which 0 is the worst.
        """
        from sengu.experiments.commands.incidents.question import replay

        return replay(self.directory, self._identity(incident))

    @expose_to_python
    def shrink(self, incident: IncidentLike = 0, *, keep: str | None = None) -> Shrunk:
        """The fewest faults that still cause an incident, which is given as for :meth:`replay`.

        See :func:`sengu.shrink`.
        """
        from sengu.experiments.commands.incidents.question import shrink

        return shrink(self.directory, self._identity(incident), keep=keep)

    def _identity(self, incident: IncidentLike) -> str:
        """The id of an incident, or of the first of several."""
        if isinstance(incident, str):
            return incident
        if hasattr(incident, "__index__"):
            worst = self.incidents()["id"]
            return str(worst[read_integer("incident", incident, 0, len(worst) - 1)])
        found = incident["id"]
        return found if isinstance(found, str) else str(found.iloc[0])

    @expose_to_python
    def figure(
        self,
        kind: str,
        *,
        designs: str | Sequence[str] = (),
        profile: str | None = None,
        by: str | None = None,
        metric: str | None = None,
        incident: IncidentLike | None = None,
        ax: Axes | None = None,
        size: str | tuple[float, float] = "slide",
        rows: int | None = None,
        title: str = "",
        xlabel: str = "",
        ylabel: str | Sequence[str] = (),
    ) -> Picture:
        """A figure of the study, as ``sengu plot KIND`` draws it.

        Args:
            kind: nines, ccdf, waterfall, timeline, tornado, curve, heat, pareto, paired,
                convergence, names or load. ``sengu plot --help`` tells what each shows.
            designs: the names of those to draw; none: all.
            profile: its name; none: all.
            by: of waterfall: cut the downtime by "stage" or by "cause". Of curve: the varied value
                on the x-axis.
            metric: of curve, heat, paired and convergence: downtime, split-brain, writes-lost, ...
                A curve takes two for a trade-off: "detection-time,false-failovers".
            incident: of timeline and names, as for :meth:`replay`; none: the worst.
            ax: axes of yours to draw on, as in seaborn; what was on them is removed.
            size: "slide", "document" (160 mm wide, with small letters), another such as
                "120x80mm", or (width, height) in inches. A figure grows if its rows need it; a
                slide stays 16:9.
            rows: of timeline: the most rows; by default eight.
            title: replaces the generated title.
            xlabel: replaces the label of the x-axis.
            ylabel: replaces the label of the y-axis; a list has one for each panel.

        Raises ValueError for an unknown kind, and NotDrawable (a ValueError) if the study lacks
        what the figure needs.
        """
        from sengu.experiments.commands.run.figures import KINDS, figure_of
        from sengu.experiments.figures.picture import Picture, place_of
        from sengu.experiments.figures.stored_study import Choice

        read_choice("kind", kind, list(KINDS))
        identity = None if incident is None else self._identity(incident)
        threshold_s = self._stored.long_split_brain_s
        rows = None if rows is None else read_integer("rows", rows, 1, 1000)
        selection = tuple(as_list(designs)), profile, by, metric, identity, threshold_s, rows
        choice = Choice(*selection, title, xlabel, tuple(as_list(ylabel)))
        place = place_of(ax, size)
        return Picture(figure_of(kind, self.directory, choice, place), KINDS[kind].line)

    def __repr__(self) -> str:
        summaries = self._stored.summaries()
        names = ", ".join(dict.fromkeys(one.design for one in summaries))
        runs = sum(one.runs for one in summaries)
        failed = f", {self.failed} failed" if self.failed else ""
        return f"<results of {names}: {runs} runs{failed}>"

    @property
    def _stores(self) -> list[str]:
        """The data stores of all designs."""
        return [
            *dict.fromkeys(name for one in points_of(self._stored) for name in one.design.stores)
        ]

    def parts(self) -> Iterable[Table | str]:
        """The numbers that decide; `summary` has the others."""
        summaries, points = self._stored.summaries(), points_of(self._stored)
        return [
            *format_paragraph([*(one.text for one in self.promised), *self._lost]),
            *format_paragraph(self.decisions),
            *headline(summaries, rates_of(self._stored), self._stores),
            *stuck_clients(self.directory, summaries, points),
            *render_balances(read_balances(self.directory, summaries), points),
            *format_notes(self.notes),
        ]

    def printed(self) -> Iterable[Table | str]:
        yield from self.parts()
        kept = f"sengu resume {quote(str(self.directory))} " if self._stored.scratch is None else ""
        yield Verbatim(f"All numbers: {kept}--all")

    def every_number(self) -> Iterable[Table | str]:
        """The output of ``--all``."""
        yield from format_paragraph([*(one.text for one in self.promised), *self._lost])
        yield from format_paragraph(self.decisions)
        yield from self.summary().parts()

    def json(self) -> object:
        """Which study it is, what was decided and promised, and all numbers."""
        told: dict[str, object] = {**provenance_of(self._stored), "failed": self.failed}
        if self.decisions:
            told["decisions"] = [*self.decisions]
        if self.promised:
            told["promise"] = [one.to_json() for one in self.promised]
        return told | {"summaries": to_json(self._stored.summaries())}


@expose_to_python
def open_study(directory: Path | str, *, scripts: Script | Sequence[Script] = ()) -> Results:
    """The results of a study that was kept, by ``out`` or by ``sengu run --out``.

    ``scripts``: the code of its scripts, as for :func:`design`; only incidents that are simulated
    again need it. Raises StudyRefused if there is no study, or it is not complete.
    """
    load_scripts(scripts)
    place = Path(directory)
    return Results(StudyResult(place, require_complete(place)))


def resumed(
    place: Path, how: Execution, asked: Asked | None, long_split_brain_s: float, *, as_is: bool
) -> Results:
    """Go on with a study, or show it again if it is complete."""
    document, failed, ended = read_document(place), failed_in(place), stopping_in(place)
    more_time = how.max_time_s is not None
    if more_time and "precision" not in document:
        neither = "is for --precision or --decide, and this study has neither"
        raise ArgumentError("max_time", neither)
    ran_out = ended is not None and ended.limit == "time"
    if failed is not None and not (ran_out and more_time and not as_is):
        unread = ", so that --max-time changes nothing" if more_time and not ran_out else ""
        stored = StudyResult(place, failed)
        stored.long_split_brain_s = long_split_brain_s
        found = Results(stored, asked=asked)
        # How it ended was told when it did.
        there = f"{place}: is complete already{unread}"
        found.ending = ExitStatus(exit_code_of(found.promised), (there,))
        return found
    stored = end_study(place) if as_is else continue_study(place, how)
    stored.long_split_brain_s = long_split_brain_s
    return Results(stored, asked=asked)


class Summary(Renderable):
    """The headline numbers of designs, as `sengu run` prints them.

    Attributes:
        designs: the summary of each point: ``numbers`` by metric, each an ``Interval``.
        notes: as those of the results.
    """

    def __init__(self, designs: list[DesignSummary], notes: Sequence[str] = ()) -> None:
        self.designs = designs
        self.notes = tuple(notes)

    @property
    def frame(self) -> pd.DataFrame:
        """A row for each number, with its 95 % interval.

        Columns: design, profile, runs (that finished), period (year or run), metric (such as
        ``unserved_minutes_per_year``), estimate, low, high, events, thin (too few for a mean),
        p_any_high (of what was never seen: it happens in at most this share of the periods), text,
        and one for each value that a sweep has varied (times in s).
        """
        table = metrics_table(self.designs)
        return with_varied(table, list(dict.fromkeys(table["design"])))

    def of(self, design: str, profile: str | None = None) -> DesignSummary:
        """The summary of one design (under one profile); raises ValueError if there is none."""
        for one in self.designs:
            if one.design == design and profile in (None, one.profile):
                return one
        known = ", ".join(dict.fromkeys(one.design for one in self.designs))
        under = "" if profile is None else f" under '{str(profile)[:60]}'"
        raise ValueError(f"no design '{str(design)[:60]}'{under}; there are {known}")

    def parts(self) -> Iterable[Table | str]:
        return [render_summary(self.designs), *format_notes(self.notes)]

    def __repr__(self) -> str:
        return f"<summary of {', '.join(one.design for one in self.designs)}>"


class Overview(Summary):
    """The same in a few columns, a row a design, as `sengu sweep` prints them."""

    def parts(self) -> Iterable[Table | str]:
        found: list[Table | str] = []
        for profile in dict.fromkeys(one.profile for one in self.designs):
            shown = [one for one in self.designs if one.profile == profile]
            runs = "/".join(str(number) for number in sorted({one.runs for one in shown}))
            found.append(render_sweep(shown, f"under {profile}, {runs} runs a point"))
        return found
