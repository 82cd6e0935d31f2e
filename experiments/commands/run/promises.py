"""Table of each design's compliance with an SLO, such as 99.95 %."""

from collections.abc import Iterable, Sequence
from numbers import Real
from typing import Final, NamedTuple, cast

lazy import pandas as pd
lazy from rich import box
lazy from rich.table import Table

from sengu.experiments.api.arguments import ArgumentError, ArgumentTypeError, read_choice
from sengu.experiments.display.rendering import Renderable
from sengu.experiments.estimate.analysis.promise import (
    PERIODS_A_YEAR,
    Promise,
    error_budget_s,
    format_exact_percent,
)
from sengu.experiments.results.formatting import format_elapsed
lazy from sengu.experiments.commands.run.data_frames import SweptValues, add_swept_columns

EXIT_UNDECIDED: Final = 3
"""The exit code of an undecided SLO; 2 is reserved for usage errors."""


class SloRequest(NamedTuple):
    """A requested availability SLO, its period, and the share of periods that may miss it."""

    share: float
    at_most: float
    per: str = "month"


def read_slo(share: float | None, at_most: float, per: str) -> SloRequest | None:
    """Return the requested SLO, if any; raises ArgumentError for an invalid share or period."""
    period = read_choice("per", per, list(PERIODS_A_YEAR))
    if share is None:
        return None

    require_shares(share, at_most)
    return SloRequest(share, at_most, period)


def require_shares(promise: float, at_most: float) -> None:
    """Raise ArgumentError unless both shares are strictly between 0 and 1."""
    for name, value in (("slo", promise), ("at_most", at_most)):
        if not isinstance(cast("object", value), Real):
            raise ArgumentTypeError(f"{name}: expected a share such as 0.9995, not {value!r:.60}")
        if not 0 < value < 1:
            message = (
                f"expected a share between 0 % and 100 %, such as 99.95%, not {100 * value:g} %"
            )
            if 1 < value < 100:
                message += f"; did you mean {value / 100:.10g}?"
            raise ArgumentError(name, message)


def derive_slo_exit_code(verdicts: Sequence[Promise]) -> int:
    """Return 0 if every design meets the SLO, 1 if any misses it, or `EXIT_UNDECIDED`."""
    answers = {verdict.answer for verdict in verdicts}
    if "no" in answers:
        return 1
    return EXIT_UNDECIDED if "not sure yet" in answers else 0


class Promises(Renderable, list[Promise]):
    """The verdicts on an SLO, one per design and profile.

    The list prints as a table. ``frame`` returns it as a data frame, and each item's ``text``
    states the verdict in words.
    """

    def __init__(self, verdicts: Iterable[Promise], values: SweptValues) -> None:
        super().__init__(verdicts)
        self._values = values

    @property
    def frame(self) -> pd.DataFrame:
        """A data frame with one row per design and profile.

        Columns: design, profile, share (the SLO), at_most (the share of months that may miss it),
        answer (yes, no or not sure yet), chance (the probability that a month misses the SLO), low
        and high (the 95 % CI of chance), seen (months that missed the SLO), periods (all months),
        years_needed (the years needed for a verdict; missing if already decided or unknown), and
        uncertain_rate (the fault whose uncertain rate prevents a verdict, if any). For an annual
        SLO, read years for months.
        """
        rows = [
            {
                "design": verdict.design,
                "profile": verdict.profile,
                **verdict.to_row(),
            }
            for verdict in self
        ]
        return add_swept_columns(
            pd.DataFrame(rows).astype({"years_needed": "float64"}), self._values
        )

    def parts(self) -> Iterable[Table | str]:
        first = self[0]  # All verdicts are on the same SLO.
        period = first.per
        slo = format_exact_percent(first.share)
        at_most = format_exact_percent(first.at_most)
        title = (
            f"{period.capitalize()}ly SLO of {slo}, which may be missed in {at_most} of {period}s"
        )

        table = Table(box=box.SIMPLE_HEAD, title=title)
        for heading in ("", "met", "missed in", "frequency", "main cause"):
            table.add_column(heading)

        profiles = {verdict.profile for verdict in self}
        for verdict in self:
            name = verdict.design
            if len(profiles) > 1:
                name += f" under {verdict.profile}"
            answer: str = verdict.answer
            if verdict.to_count:
                answer += f"\n(uncertain rate of {verdict.to_count})"
            elif verdict.years_needed:
                answer += f"\n(about {verdict.years_needed:,} years)"
            table.add_row(name, answer, verdict.rate, verdict.credit, verdict.worst)
        yield table

        budget = format_elapsed(error_budget_s(period, first.share))
        yield f"A {period} misses the SLO if it has more than {budget} of downtime."

    def __repr__(self) -> str:
        answers = ", ".join(f"{verdict.design}: {verdict.answer}" for verdict in self)
        return f"<SLO of {format_exact_percent(self[0].share)}: {answers}>"
