"""The families of models with exact solutions, and their validation."""

from concurrent.futures import Executor
from dataclasses import dataclass, field
from typing import Final

from rich.console import Group, RenderableType
from rich.table import Table

from sengu.experiments.workers.pool import process_pool
from tests.validation.exact import (
    embedded_control,
    k_of_n,
    latent,
    machine_repair,
    raft,
    rare,
    renewal,
    standby,
    two_state,
    workstation_cluster,
)
from tests.validation.exact.model import WITHIN_STANDARD_ERRORS, Family, Model, Row
from tests.validation.report import Fact, Report


@dataclass(frozen=True)
class ExactReport(Report):
    """A report whose rows compare estimates with exact values."""

    rows: list[Row] = field(default_factory=list)

    @property
    def missed(self) -> list[str]:
        """Descriptions of the rows and checks that failed."""
        outliers = [row.sentence() for row in self.rows if not row.holds()]
        return outliers + [fact.text for fact in self.facts if not fact.holds]

    def render(self) -> RenderableType:
        """Return the report as a table and lines."""
        facts = [f"  {'ok  ' if fact.holds else 'MISS'}  {fact.text}" for fact in self.facts]
        return Group(f"[bold]{self.title}[/bold]", _make_table(self.rows), *facts, "")


def exact_report(title: str, rows: list[Row]) -> ExactReport:
    """Return the report of a family, with checks that summarise its rows."""
    judged = [row for row in rows if row.judged]
    largest = max(abs(row.z) for row in judged)
    passed = sum(row.holds() for row in judged)
    close = sum(row.is_close for row in judged)
    facts = [
        Fact(
            f"{passed} of {len(judged)} within {WITHIN_STANDARD_ERRORS:g} standard errors "
            f"(largest |z| {largest:.2f}), {close} within 1 %",
            passed == len(judged),
        )
    ]
    for row in rows:
        if row.first_z is not None:
            name = row.name.strip()
            text = f"{name}: outlier in the first sample (z {row.first_z:+.2f}), judged by a second"
            facts.append(Fact(text, row.holds()))
    printed = [row for row in rows if row.printed]
    if printed:
        mismatches = [row.name for row in printed if not row.matches_published]
        text = f"{len(printed) - len(mismatches)} of {len(printed)} published figures match"
        facts.append(Fact(text + "".join(f"; not {name}" for name in mismatches), not mismatches))
    return ExactReport(title, facts=facts, rows=rows)


def _format_verdict(row: Row) -> str:
    if not row.judged:
        return "-"
    return "ok" if row.holds() else "MISS"


def _format_note(row: Row) -> str:
    notes = [] if row.matches_published else ["differs"]
    return ", ".join(notes if row.first_z is None else [*notes, "2nd sample"])


def _make_table(rows: list[Row]) -> Table:
    table = Table(box=None, pad_edge=False, padding=(0, 1), header_style="")
    table.add_column("figure", no_wrap=True)
    for name in ("exact", "sengu", "std. error", "z", "error"):
        table.add_column(name, justify="right", no_wrap=True)
    table.add_column("", no_wrap=True)
    table.add_column("published", justify="right", no_wrap=True)
    table.add_column("", no_wrap=True)
    for row in rows:
        table.add_row(
            f"{row.name} [{row.unit}]".replace("[", r"\[") if row.unit else row.name,
            f"{row.exact:.7g}",
            f"{row.estimate:.7g}",
            f"{row.standard_error:.2g}" if row.judged else "few events",
            f"{row.z:+.2f}" if row.judged else "-",
            f"{100 * row.off_share:+.2f} %",
            _format_verdict(row),
            row.printed or "-",
            _format_note(row),
        )
    return table


FAMILIES: Final[dict[str, Family]] = {
    "two-state": two_state.FAMILY,
    "renewal": renewal.FAMILY,
    "latent": latent.FAMILY,
    "standby": standby.FAMILY,
    "k-of-n": k_of_n.FAMILY,
    "machine-repair": machine_repair.FAMILY,
    "raft": raft.FAMILY,
    "workstation-cluster": workstation_cluster.FAMILY,
    "embedded-control": embedded_control.FAMILY,
    "rare": rare.FAMILY,
}
"""All families, in the order of the report."""

_SECOND_SAMPLE: Final = 1 << 40
"""The seed offset of a second sample; larger than any seed that a user would pass."""


def validate_exact(*, seed: int = 0, workers: int = 1) -> list[Report]:
    """Run every model in full and return one report per family."""
    if workers <= 1:
        return [_make_report(family, seed, None) for family in FAMILIES.values()]
    with process_pool(workers) as pool:
        return [_make_report(family, seed, pool) for family in FAMILIES.values()]


def _make_report(family: Family, seed: int, pool: Executor | None) -> Report:
    rows = [*judge_model(model, seed, pool) for model in family.models]
    return exact_report(family.title, rows)


def judge_model(model: Model, seed: int, pool: Executor | None = None) -> list[Row]:
    """Return the rows of a full sample; outliers are judged on a second, independent sample.

    With about 150 rows, every third run has one beyond three standard errors by chance. A real
    error shows again in a sample twice as large.
    """
    rows = model.rows(model.sample(seed=seed, pool=pool))
    if all(row.holds() for row in rows):
        return rows
    second = model.rows(model.sample(2 * model.replications, seed=seed + _SECOND_SAMPLE, pool=pool))
    return [
        row if row.holds() else other._replace(first_z=row.z)
        for row, other in zip(rows, second, strict=True)
    ]
