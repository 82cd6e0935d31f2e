"""Table of each design's compliance with an SLO, such as 99.95 %."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.api.arguments import ArgumentError
from sengu.experiments.api.display import Renderable
from sengu.experiments.fmea.failure_modes import REPAIRED_NS, possible_faults
from sengu.experiments.fmea.findings import finding_of
from sengu.experiments.fmea.survey import survey_faults
from sengu.experiments.fmea.wording import fault_row
from sengu.experiments.results.formatting import format_elapsed
from sengu.experiments.study.analysis.promise import Promise, allowed_s, percent

if TYPE_CHECKING:
    import pandas as pd
    from rich.table import Table

    from sengu.experiments.study.execution import Execution
    from sengu.experiments.study.plan import Study

NOT_SURE: Final = 3
"""The exit code of an answer that more years would give. 2 is for what the user can put right."""


class Asked(NamedTuple):
    """An availability that was asked about, and the share of months that may break it."""

    share: float
    at_most: float


def asked_of(promise: float | None, at_most: float) -> Asked | None:
    """What was asked, if anything; raises ArgumentError for what is no share between 0 and 1."""
    if promise is None:
        return None
    require_shares(promise, at_most)
    return Asked(promise, at_most)


def require_shares(promise: float, at_most: float) -> None:
    """Raise ArgumentError unless both lie between 0 and 1."""
    for name, value in (("promise", promise), ("at_most", at_most)):
        if not 0 < value < 1:
            told = f"expected a share between 0 % and 100 %, such as 99.95%, not {100 * value:g} %"
            raise ArgumentError(name, told)


def exit_code_of(found: Sequence[Promise]) -> int:
    """0 if all designs keep a promise, 1 if one breaks it too often, `NOT_SURE` if that is open."""
    answers = {one.answer for one in found}
    if "no" in answers:
        return 1
    return NOT_SURE if "not sure yet" in answers else 0


def add_site_losses(said: list[str], asked: Asked, study: Study, how: Execution) -> None:
    """Add what the loss of a site does to the promise: most years do not have one."""
    allowed = format_elapsed(allowed_s("month", asked.share))
    designs = {point.design_name: point.design for point in study.points}
    for name, design in designs.items():
        lost = [f"down {site}" for site in design.sites]
        possible = [one for one in possible_faults(design, REPAIRED_NS) if one.name in lost]
        found = survey_faults(design, possible, trials=1, seed=study.seed, workers=how.workers)
        whose = f"With {name}: " if len(designs) > 1 else ""
        for outcome in found:
            if fault_row(outcome).is_lasting and (finding := finding_of(outcome, design)):
                said.append(f"{whose}{finding.when}, {finding.effect}; the SLO allows {allowed}.")


class Promises(Renderable, list[Promise]):
    """A list of what became of a promise, one for each design under each profile.

    It shows itself as a table; ``frame`` is the same as a data frame, and each one's ``text`` says
    it in a sentence.
    """

    @property
    def frame(self) -> pd.DataFrame:
        """A row for each design and profile.

        Columns: design, profile, share (that was promised), at_most (the share of months that may
        break it), answer (yes, no or not sure yet), chance (that a month breaks it), low and high
        (its 95 % interval), seen (months that broke it), periods (of so many), years_needed (to be
        sure; missing if that is so, or nobody knows).
        """
        import pandas as pd

        rows = [
            {
                **{name: getattr(one, name) for name in ("design", "profile", "share", "at_most")},
                "answer": one.answer,
                "chance": one.months.share,
                "low": one.months.low,
                "high": one.months.high,
                "seen": one.months.seen,
                "periods": one.months.periods,
                "years_needed": one.years_needed,
            }
            for one in self
        ]
        return pd.DataFrame(rows).astype({"years_needed": "float64"})

    def parts(self) -> Iterable[Table | str]:
        from rich import box
        from rich.table import Table

        share, at_most = self[0].share, percent(self[0].at_most)
        allowed = format_elapsed(allowed_s("month", share))
        title = f"{percent(share)} a month: may {at_most} of the months break it?"
        table = Table(box=box.SIMPLE_HEAD, title=title)
        profiles = {one.profile for one in self}
        for head in ("", "answer", "months that break it", "a credit comes", ""):
            table.add_column(head)
        for one in self:
            name = one.design if len(profiles) == 1 else f"{one.design} under {one.profile}"
            needed = f"\n(about {one.years_needed:,} years)" if one.years_needed else ""
            cells = (f"{one.answer}{needed}", one.rate, one.credit, one.worst)
            table.add_row(name, *cells)
        yield table
        yield f"A month breaks the SLO with more than {allowed} of downtime."

    def __repr__(self) -> str:
        answers = ", ".join(f"{one.design}: {one.answer}" for one in self)
        return f"<promise of {percent(self[0].share)}: {answers}>"
