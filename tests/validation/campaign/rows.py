"""The rows of the campaign, and how one design is checked and shrunk."""

import os
import traceback
import warnings
from collections.abc import Callable, Mapping
from contextlib import nullcontext, suppress
from dataclasses import replace
from typing import Final, NamedTuple

import sengu
from tests.support.few_trials import one_trial_each
from tests.support.generated_designs import Block, generate_document, to_yaml
from tests.support.shrinking import cpu_limit, shrink_document
from tests.validation.campaign.accuracy import check_accuracy, generate_core_document
from tests.validation.campaign.annual import check_annual
from tests.validation.campaign.cases import Case, Disagreement, Figures, forget_incidents
from tests.validation.campaign.claims import check_claims
from tests.validation.campaign.clients import check_clients
from tests.validation.campaign.commands import check_commands
from tests.validation.campaign.findings import check_agreement, check_findings
from tests.validation.campaign.invariance import check_rewritten, check_workers
from tests.validation.campaign.paired import check_paired
from tests.validation.campaign.parts import check_parts
from tests.validation.campaign.restored import check_restored
from tests.validation.campaign.seeds import check_seeds, generate_uneven_document
from tests.validation.campaign.symmetry import check_symmetry
from tests.validation.campaign.weighted import check_weighted

MAX_CPU_S: Final = 900.0
"""The CPU time after which a check is considered not to terminate."""


class Row(NamedTuple):
    """A row of the campaign's table.

    Attributes:
        check: raises Disagreement if a shortcut is wrong.
        small_samples: the check holds at any sample size, and so uses the smallest.
        designs: the default number of designs.
        stores: the default number of data stores in each; None leaves it to the generator.
        entangles: odd seeds give designs with shared hosts, fencing and watchdogs.
        generator: replaces the usual one.
    """

    check: Callable[[Case], Figures]
    small_samples: bool = False
    designs: int = 300
    stores: int | None = None
    entangles: bool = False
    generator: Callable[[int, int | None], Block] | None = None

    def generate(self, seed: int, stores: int | None = None) -> Block:
        """Return the design of a seed."""
        if self.generator:
            return self.generator(seed, stores or self.stores)
        entangled = self.entangles and seed % 2 == 1
        return generate_document(seed, stores=stores or self.stores, entangled=entangled)


ROWS: Final[Mapping[str, Row]] = {
    "restored": Row(check_restored),
    "symmetry": Row(check_symmetry),
    "parts": Row(check_parts, stores=3, entangles=True),
    "weighted": Row(check_weighted),
    "clients": Row(check_clients),
    "annual": Row(check_annual, designs=40, entangles=True),
    "accuracy": Row(check_accuracy, designs=30, generator=generate_core_document),
    "seeds": Row(check_seeds, designs=6, stores=1, generator=generate_uneven_document),
    "paired": Row(check_paired, small_samples=True),
    "rewritten": Row(check_rewritten, small_samples=True),
    "workers": Row(check_workers, designs=40, stores=2, entangles=True),
    "claims": Row(check_claims, small_samples=True),
    "findings": Row(check_findings, designs=30, stores=1),
    "agreement": Row(check_agreement, small_samples=True, designs=30, stores=1),
    "commands": Row(check_commands, small_samples=True),
}


class Result(NamedTuple):
    """The result of one row for one design; ``problem`` is empty if the check passed."""

    row: str
    seed: int
    cpu_s: float
    problem: str
    details: str
    figures: Figures


def run_check(row: str, case: Case) -> Result:
    """Check one design. An exception is a problem too."""
    check, small_samples, *_ = ROWS[row]
    samples = one_trial_each() if small_samples and not case.thorough else nullcontext()
    began_s, problem, details, figures = _cpu_time_s(), "", "", {}
    try:
        with cpu_limit(MAX_CPU_S), samples, warnings.catch_warnings():
            warnings.simplefilter("ignore")
            figures = check(case)
    except Disagreement as error:
        problem, details, figures = error.kind, error.details, error.figures
    except Exception as error:
        last = traceback.extract_tb(error.__traceback__)[-1]
        problem, details = f"{type(error).__name__} in {last.name}", traceback.format_exc(-8)
    forget_incidents()
    return Result(row, case.seed, round(_cpu_time_s() - began_s, 2), problem, details, figures)


def describe_failure(result: Result, case: Case, shrink_s: float) -> str:
    """Return a failure's seed and details, with the smallest design that ``shrink_s`` finds."""
    smallest = result

    def still_fails(document: Block) -> bool:
        nonlocal smallest
        with suppress(sengu.SpecError), warnings.catch_warnings(action="ignore"):
            case.load(document)
            again = run_check(result.row, replace(case, document=document))
            smallest = again if again.problem == result.problem else smallest
            return smallest is again
        return False

    document = shrink_document(case.document, still_fails, shrink_s)
    heading = f"{result.row}, seed {result.seed}: {smallest.problem}"
    return f"{heading}: {smallest.details}\n{to_yaml(document)}"


def _cpu_time_s() -> float:
    """Return the CPU time of this process and its finished workers."""
    return sum(os.times()[:4])
