"""The table of faults and designs that opens a comparison."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from sengu.experiments.api.progress import emit
from sengu.experiments.commands.compare.commits import describe_commit_latency
from sengu.experiments.commands.compare.survival import Resilience
from sengu.experiments.commands.faults.answer import TRIALS, single_faults
from sengu.experiments.fmea.contrast import contrast_designs, list_contrast_rows
from sengu.experiments.fmea.failure_modes import REPAIRED_NS
from sengu.experiments.fmea.harm_cells import describe_trials, summarise_harms
from sengu.experiments.results.number_table import compact_table

if TYPE_CHECKING:
    from rich.table import Table

    from sengu.experiments.study.execution import Execution
    from sengu.experiments.study.plan import Study


@dataclass
class FaultContrast:
    """Single-fault differences between designs: as sentences for JSON, and as printed parts."""

    sentences: list[str] = field(default_factory=list)
    parts: list[Table | str] = field(default_factory=list)
    resilience: dict[str, Resilience] = field(default_factory=dict)

    def simulate(self, study: Study, execution: Execution) -> None:
        """Simulate the single faults of a study's designs, and print the result at once."""
        designs = {point.design_name: point.design for point in study.points}
        outcomes = {
            name: single_faults(design, TRIALS, study.seed, execution)
            for name, design in designs.items()
        }
        self.resilience = {name: Resilience.of(designs[name], outcomes[name]) for name in designs}

        contrasts = contrast_designs(designs, outcomes)
        commits = list(describe_commit_latency(designs))
        self.sentences = [contrast.text for contrast in contrasts] + commits

        rows = []
        for fault, design_outcomes in list_contrast_rows(designs, outcomes, contrasts):
            cells = [summarise_harms(outcome) for outcome in design_outcomes]
            rows.append([fault, *cells])
        if rows:
            headings = [describe_trials(list(designs.values()), REPAIRED_NS), *designs]
            self.parts.append(compact_table(headings, *rows, text_columns=None))

        self.parts += (contrast.text for contrast in contrasts if not contrast.outcomes)
        self.parts += commits
        emit(*self.parts)
