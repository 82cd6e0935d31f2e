"""The result of `sengu improve`, as text and JSON."""

from __future__ import annotations

import json
import re
import warnings
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

from ruamel.yaml import YAML

from sengu.experiments.api.answer import Rows
from sengu.experiments.api.arguments import read_integer, read_workers
from sengu.experiments.api.designs import Design, Profile, apply_change
from sengu.experiments.api.display import format_paragraph
from sengu.experiments.api.outputs import require_replaceable
from sengu.experiments.api.prices import Prices, list_paid_hosts
from sengu.experiments.api.progress import emit, show_progress
from sengu.experiments.commands.improve.search import Search, SearchResult
from sengu.experiments.commands.improve.variant import Variant
from sengu.experiments.commands.improve.wording import (
    annual_saving,
    describe_baseline,
    describe_costs,
    describe_dominated,
    describe_fix,
    describe_price,
    describe_rejected,
    describe_result,
    describe_unranked,
    describe_year,
    improvement_table,
)
from sengu.experiments.config_files.assembly.instructions import list_steps
from sengu.experiments.config_files.base.errors import SpecError
from sengu.experiments.config_files.base.instructions import Step
from sengu.experiments.fixes.advice import plan_changes
from sengu.experiments.fixes.plan import Plan
from sengu.experiments.fixes.separate.remedies import RemedySearch, complete_findings, verify_causes
from sengu.experiments.fixes.text.proposals import (
    format_command,
)
from sengu.experiments.fixes.text.report import format_changes, indent_steps
from sengu.experiments.fmea.analysis import analyse, find_weaknesses
from sengu.experiments.fmea.differences.annual_effect import AnnualEffect
from sengu.experiments.fmea.differences.evaluator import BASELINE, QUICK, THOROUGH, FixEvaluator
from sengu.experiments.fmea.differences.remedy import Remedy
from sengu.experiments.fmea.findings.finding import SHOWN, Finding
from sengu.experiments.fmea.tables.replay_commands import design_arguments
from sengu.experiments.fmea.trials.failure_modes import REPAIRED_NS, possible_faults
from sengu.experiments.fmea.trials.survey import sort_worst_first
from sengu.experiments.results.atomic_write import atomic_write
from sengu.experiments.results.metrics import (
    CLASS_DOWN,
    DOWNTIME,
    FAILOVERS_NEEDLESS,
    SPLIT_BRAIN,
    WRITES_LOST,
    Metric,
)
from sengu.experiments.study.analysis.assumed_rates import describe_mistakes, describe_rates
from sengu.experiments.study.size_limit import refuse_large_design
from sengu.experiments.study.worker_map import worker_map
from sengu.models.base.local_shell import join
from sengu.models.base.system import ProposedChange

if TYPE_CHECKING:
    from rich.table import Table

    from sengu.models.assembly.design.design import DesignSpec

MAX_SHOWN = 8
"""The number of changes that are printed; ``rows`` contains all of them."""


def find_improvements(
    design: Design,
    profile: Profile,
    prices: Prices,
    seed: int,
    workers: int,
    settings: Sequence[str] = (),
) -> Improvements:
    """Evaluate design changes. The main causes and the first fix are printed early.

    ``settings`` are the overrides that ``design`` already has, for the printed command.
    """
    refuse_large_design(design.name, design.spec)
    design.require_service()
    root_seed = read_integer("seed", seed)
    so_far = list[Variant]()

    def on_result(variant: Variant) -> None:
        if not variant.changes and variant.is_rough:
            emit(describe_baseline(variant))
        elif not variant.is_rough and (not variant.changes or variant.reduced_harms(so_far[0])):
            so_far.append(variant)
            if variant.changes:
                progress.show(lambda: improvement_table(so_far[0], so_far[1:], prices))

    def compute_benefit(variant: Variant, baseline: Variant) -> float:
        reduction_s = AnnualEffect(baseline, variant).net_gain_s
        return annual_saving(prices, variant, baseline) if any(prices[:2]) else reduction_s

    def build(settings: Sequence[str]) -> DesignSpec | None:
        result = build_changed_design(design, settings)
        return None if result is None else result.spec

    with worker_map(read_workers(workers)) as map_over:
        evaluator = FixEvaluator(design, map_over, seed=root_seed, profile=profile.spec)
        fixes = _Fixes(evaluator)
        with show_progress(0) as progress:
            search = Search(
                evaluator, build, on_result, progress.make_counter, has_prices=all(prices[:2])
            )
            result = search.run(compute_benefit, fixes.list_remedies())
        plan = fixes.make_plan()
        result = search.add_steps(result, plan, compute_benefit)
        helpful = [_add_regressions(variant, evaluator) for variant in result.helpful]
    helpful.sort(key=lambda variant: variant.is_trade_off(result.baseline))
    return Improvements(
        design,
        profile,
        result._replace(helpful=helpful),
        prices,
        fixes.findings,
        plan,
        settings,
    )


class _Fixes:
    """The steps of `sengu FILE`, and the findings with the fixes of a more thorough search."""

    def __init__(self, evaluator: FixEvaluator) -> None:
        self._evaluator = evaluator
        self._ranked: list[Finding] = []
        self.findings: list[Finding] = []

    def list_remedies(self) -> Iterator[Remedy]:
        """Yield the alternative fixes of each finding."""
        evaluator = self._evaluator
        faults = possible_faults(evaluator.design.spec, REPAIRED_NS, evaluator.profile)
        outcomes = sort_worst_first(evaluator.replay(BASELINE, faults).values())
        (year,) = evaluator.estimate_years(())
        _, self._ranked = analyse(evaluator, outcomes, find_weaknesses(evaluator, outcomes), year)
        evaluator.budget = THOROUGH
        for finding in complete_findings(self._ranked[: THOROUGH.findings], evaluator):
            yield from self._list_alternatives(finding)

    def make_plan(self) -> Plan:
        """Return the same steps as the other commands; call it after `list_remedies`."""
        evaluator = self._evaluator
        evaluator.budget = QUICK
        (year,) = evaluator.estimate_years(())
        verified = verify_causes(self._ranked[:SHOWN], evaluator)
        return plan_changes(evaluator, [*verified, *self._ranked[SHOWN:]], year)

    def _list_alternatives(self, finding: Finding) -> Iterator[Remedy]:
        earlier = [each.remedy.change for each in self.findings if each.remedy]
        self.findings.append(finding)
        if finding.remedy:
            if not earlier:
                emit(f"A first fix: {describe_fix(finding)}")
            yield finding.remedy
        if finding.reason and (finding.annual or finding.is_flaw):
            yield from _drop_extensions(RemedySearch(finding, self._evaluator, earlier))


def _drop_extensions(remedies: Iterable[Remedy]) -> Iterator[Remedy]:
    """Yield the remedies of a finding, except those that only add settings to a better one."""
    better: list[set[str]] = []
    for remedy in remedies:
        if not any(settings < {*remedy.change.settings} for settings in better):
            better.append({*remedy.change.settings})
            yield remedy


def _add_regressions(variant: Variant, evaluator: FixEvaluator) -> Variant:
    regressions = evaluator.regressions(ProposedChange(variant.text, variant.settings))
    return replace(variant, regressions=tuple(regressions))


def build_changed_design(design: Design, settings: Sequence[str]) -> Design | None:
    """Return the design with these settings, and without hosts that are left idle.

    Returns None if the result is invalid.
    """
    try:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")  # already reported for the unchanged design
            result = apply_change(design, settings)
            idle = list_paid_hosts(design.spec) - list_paid_hosts(result.spec)
            if idle:
                hosts = YAML(typ="safe").load(result.yaml)["hosts"]
                remaining = {name: host for name, host in hosts.items() if name not in idle}
                result = apply_change(result, [f"hosts={json.dumps(remaining)}"])
    except SpecError:
        return None
    return result


class Improvements(Rows):
    """The recommended changes to a design.

    Attributes:
        design, profile: the design and its failure rates.
        found: the raw result of the search.
        rates: the kind of sites and links that the rates assume, and the dominant rate.
        designs: the design with each helpful change, the best first, for :func:`sengu.compare`.
        rows: the annual harm and the costs of each helpful change, as plain values.
    """

    def __init__(
        self,
        chosen: Design,
        profile: Profile,
        found: SearchResult,
        prices: Prices,
        findings: Sequence[Finding] = (),
        plan: Plan | None = None,
        settings: Sequence[str] = (),
    ) -> None:
        self._plan = plan or Plan()
        self._arguments = chosen.command_arguments()
        if chosen.draft_arguments:  # The command saves the draft first.
            self._arguments = self._arguments or design_arguments(chosen.word, settings)
        self._findings = findings
        self.design, self.profile, self.found, self._prices = chosen, profile, found, prices
        designs = [build_changed_design(chosen, variant.settings) for variant in found.helpful]
        names = (f"{chosen.name}-{number}" for number in range(1, len(designs) + 1))
        self.designs = tuple(
            result.named(name) for result, name in zip(designs, names, strict=True) if result
        )

    @property
    def rates(self) -> list[str]:
        """The kind of sites and links that the rates assume, and the dominant rate."""
        costly = self.found.baseline.downtime_by_cause
        return [
            *describe_rates(self.design.spec, self.profile.name, self.profile.spec, costly),
            *describe_mistakes([self.profile.spec]),
        ]

    @property
    def rows(self) -> list[dict[str, Any]]:
        """A row for each change that helps."""
        return [self._row(variant) for variant in self.found.helpful]

    def _harm_columns(self, variant: Variant, key: str, harm: Metric) -> dict[str, float]:
        less = variant.reduction(harm, self.found.baseline)
        low, high = (less.estimate if end is None else end for end in (less.low, less.high))
        seconds = {
            "per_year": variant.mean_of(harm),
            **{"less": less.estimate, "less_low": low, "less_high": high},
        }
        return {f"{key}_min_{name}": round(value / 60, 3) for name, value in seconds.items()}

    def _list_steps(self, variant: Variant) -> tuple[Step, ...]:
        return list_steps(self.design.spec, variant.design, self.design.deployment)

    def _row(self, variant: Variant) -> dict[str, object]:
        return {
            "change": variant.text,
            "set": list(variant.settings),
            "apply": [step.to_json() for step in self._list_steps(variant)],
            **self._harm_columns(variant, "downtime", CLASS_DOWN),
            **self._harm_columns(variant, "unserved", DOWNTIME),
            "split_brain_s_per_year": round(variant.mean_of(SPLIT_BRAIN), 3),
            "writes_lost_per_year": round(variant.mean_of(WRITES_LOST), 2),
            "failovers_needless_per_year": round(variant.mean_of(FAILOVERS_NEEDLESS), 3),
            "recommended": not variant.is_trade_off(self.found.baseline),
            "steps": self._count_steps(variant),
            "hosts": variant.hosts,
            "write_ms_more": variant.added_latency_ns / 1e6,
            "costs": [*describe_costs(variant, self.found.baseline)],
            "saves_per_year": round(annual_saving(self._prices, variant, self.found.baseline), 2),
        }

    def remarks(self) -> Iterable[str]:
        return self.design.remarks()

    def next_steps(self, written: Mapping[str, Path]) -> Iterator[str]:
        # In a comparison, --set would change both designs.
        if self.designs and self._arguments and "--set" not in self._arguments:
            first = _design_path(self.designs[0], written["out"])
            words = ["sengu", "compare", self.design.word, str(first)]
            under = ["--profile", self.profile.word]
            yield f"to compare: {join([*words, *under, '--decide', 'downtime'])}"

    def write(self, directory: Path | str) -> list[Path]:
        """Write each design into a directory, and return the files."""
        folder = Path(directory)
        folder.mkdir(parents=True, exist_ok=True)
        files = []
        for design, variant in zip(self.designs, self.found.helpful, strict=True):
            files.append(_design_path(design, folder))
            require_replaceable("out", files[-1], f"# {variant.text}.")
            with atomic_write(files[-1]) as temporary:
                temporary.write_text(f"# {variant.text}.\n{design.yaml}", encoding="utf-8")
        return files

    def parts(self) -> Iterable[Table | str]:
        """Yield the helpful changes (best first), the redundant ones, the rates and a table."""
        baseline, helpful = self.found.baseline, self.found.helpful[:MAX_SHOWN]
        ranked = {variant.settings for variant in (*self.found.helpful, *self.found.dominated)}
        unranked = {
            finding.remedy.change.settings: describe_unranked(finding)
            for finding in reversed(self._findings)
            if finding.remedy and finding.remedy.change.settings not in ranked
            if not {*finding.remedy.change.settings} <= {*self._plan.settings}
        }
        advised = [{*settings} for settings in (*ranked, *unranked)]
        ineffective = [
            variant
            for variant in self.found.ineffective
            if not any(settings.issuperset(variant.settings) for settings in advised)
        ]
        rejected = describe_rejected(ineffective, self.found.moved, baseline)
        yield describe_year(baseline)
        yield from self._step_parts()
        if not helpful:
            yield "None of the simulated changes improves the annual figures enough."
            yield from (*unranked.values(), *rejected, *self.rates)
            return
        for number, variant in enumerate(helpful, start=1):
            price = describe_price(variant, baseline, self._prices)
            count = self._count_steps(variant)
            name = f"Steps 1 to {count}" if count > 1 else variant.text
            yield f"{number}. {describe_result(variant, baseline, name)}{price}"
            if not count:
                yield from indent_steps(self._list_steps(variant), 3)
        if self.found.dominated:
            yield describe_dominated(self.found.dominated, baseline)
        yield from unranked.values()
        yield from format_paragraph(["", *self.rates])
        yield improvement_table(baseline, helpful, self._prices)
        yield from rejected

    def _count_steps(self, variant: Variant) -> int:
        """Return how many of the recommended steps a change consists of; 0 for an alternative."""
        steps = enumerate(self._plan.steps, 1)
        counts = {frozenset(step.settings): count for count, step in steps}
        return counts.get(frozenset(variant.settings), 0)

    def _step_parts(self) -> Iterator[Table | str]:
        if self._plan.steps:
            steps = Plan(self._plan.steps, self._plan.effect)  # This command prints no findings.
            command = format_command(steps, self.design, self._arguments) if self._arguments else ""
            yield from format_changes(steps, command, everything=True)
            yield ""
            yield "The steps so far and their alternatives, each against the unchanged design"

    def __repr__(self) -> str:
        return f"<{len(self.found.helpful)} changes that help {self.design.name}>"


def _design_path(design: Design, folder: Path) -> Path:
    name = re.sub(r"[^\w.-]+", "-", design.name)
    return folder / f"{name}.yaml"
