"""Each statement of the advice that something does not happen must withstand a search for it.

The statements are read from the printed text. The search uses `inject`, `check` and annual
estimates with another seed, and none of the rules that made them.
"""

import re
import shlex
from collections.abc import Iterator, Sequence
from itertools import product
from pathlib import Path
from string import ascii_uppercase
from typing import Final

import sengu
from sengu.experiments.advice.plan import AdvicePlan
from sengu.experiments.assessment.differences.violations import list_violations
from sengu.experiments.assessment.findings.finding import Finding
from sengu.experiments.assessment.incidents.harm_groups import METRIC_OF_HARM
from sengu.experiments.commands.base.before_after import BeforeAfter
from sengu.experiments.commands.faults.answer import Faults
from sengu.experiments.display.rendering import render_text
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.annual_study import estimate_year
from sengu.experiments.text.advice.brief_changes import format_advice
from sengu.experiments.text.advice.error_line import count_error_needs
from sengu.experiments.text.advice.remaining import describe_residual
from sengu.experiments.text.outcomes.outcome_table import OutcomeTable
from sengu.models.base.changes import is_voter, merge_settings
from sengu.models.base.override import format_names
from tests.support import claim_audit
from tests.validation.campaign.cases import Disagreement

_OTHER_SEED: Final = 77

_SLOW_S: Final = 360.0
"""A failover of over five minutes must be mentioned. This leaves a margin for chance."""

_CRASHES: Final = 24
"""The trials of a plain crash, against a cost that is said to have no rate."""


def check_denials(faults: Faults, path: Path) -> int:
    """Check the advice as the first screen prints it; return the number of denials."""
    plan = faults._plan
    verdict, findings = faults._analysis
    errors = plan.residual.errors if plan.residual else plan.errors
    parts = [
        *format_advice(plan, verdict),
        *(text for error in errors for text in count_error_needs([error])),
        *(describe_residual(plan.residual, with_verdict=False) if plan.residual else ()),
    ]
    text = " ".join(render_text(parts).split())
    table = BeforeAfter(faults._evaluator, verdict, findings).tabulate(plan)

    denials = [
        *_check_unreduced(text, faults, path),
        *_check_other_losses(table, path, plan),
        *_check_rates(text, faults, path),
        *_check_needs(text, path, plan.settings),
    ]
    refuted = [f"“{words}”, but {refutation}" for words, refutation in denials if refutation]
    if refuted:
        raise Disagreement("a denial is false", "; ".join(refuted))
    return len(denials)


def _check_unreduced(text: str, faults: Faults, path: Path) -> Iterator[tuple[str, str]]:
    """Yield each finding that no step is said to reduce, and any evidence that the steps do."""
    match = re.search(r"No step reduces ([^.]+)", text)
    for letter in re.findall(r"[A-Z]", match[1] if match else ""):
        finding = faults._plan.findings[ascii_uppercase.index(letter)]
        refute = _find_annual_gain if finding.annual else _find_trial_gain
        yield f"No step reduces {letter}", refute(finding, faults, path)


def _find_annual_gain(finding: Finding, faults: Faults, path: Path) -> str:
    """Describe a gain on a finding's faults that leaves less than half of the finding's harm."""
    harm = METRIC_OF_HARM[finding.harm]
    groups = [group for group in finding.groups if group.harm == finding.harm]
    causes = {group.source.cause for group in groups}

    def estimate(settings: Sequence[str]) -> YearlyTotal:
        design = sengu.Design.of(path, settings).spec
        year = estimate_year(design, faults._evaluator.profile, _OTHER_SEED)
        return year.restrict_to(fault for fault in year.faults if fault.source.cause in causes)

    before = estimate(())
    after = estimate(faults._plan.settings)
    is_halved = after.mean_of(harm) < sum(group.amount for group in groups) / 2
    if is_halved and after.reduction(harm, before).is_significantly_positive:
        amounts = f"from {before.mean_of(harm):.0f} to {after.mean_of(harm):.0f}"
        return f"{harm.column} falls {amounts} a year"
    return ""


def _find_trial_gain(finding: Finding, faults: Faults, path: Path) -> str:
    """Describe the gain if the steps halve the harm of a finding's fault in every trial."""
    if finding.harm == "lost redundancy":
        return ""  # `inject` has no such figure.

    amounts = []
    for settings in ((), faults._plan.settings):
        moves = finding.placement.settings(sengu.Design.of(path, settings).spec)
        placed = merge_settings(*settings, *moves)
        orders = finding.outcome.mode.orders
        trials = _inject(path, placed, orders, finding.outcome.seeds)
        amounts.append([harms[finding.harm] for harms in trials])

    before, after = amounts
    is_halved = bool(before and after) and max(after) < min(before) / 2
    return f"its trials fall from {before} to {after}" if is_halved else ""


def _check_other_losses(
    table: OutcomeTable, path: Path, plan: AdvicePlan
) -> Iterator[tuple[str, str]]:
    """Yield each loss that the row "any other host" covers, and any harm that it hides."""
    for line in table.lines:
        if not line.label.startswith("any other"):
            continue

        for fault in filter(None, (row.faults[-1] for row in line.rows)):
            # A row that rests on a few trials can miss a rare outcome, but not a usual one.
            order = f"{fault.name} at 60s for 30min"
            trials = _inject(path, plan.settings, [order], range(_OTHER_SEED, _OTHER_SEED + 3))
            least_s = min(max(harms["outage"], harms["split brain"]) for harms in trials)
            yield line.label, f"{fault.name} gives {trials[0]}" if least_s >= _SLOW_S else ""


def _check_rates(text: str, faults: Faults, path: Path) -> Iterator[tuple[str, str]]:
    """Yield each restart whose outage is said to have no rate, and a rated crash that does it."""
    pattern = r"when (\S+) on (\S+) is restarted within 1 s[^,]*\(no rate\), nobody can write until"
    for match in re.finditer(pattern, text):
        target = f"{match[1]}@{match[2]}"
        assert faults._plan.effect is not None
        year = faults._plan.effect.after
        causes = [each.source.cause for each in year.faults if each.source.target == target]
        kinds = {faults._evaluator.profile.faults[cause].fault for cause in causes}

        crashes = []
        if "kill" in kinds:
            order = f"kill {target} at 60s"
            crashes = _inject(path, faults._plan.settings, [order], range(_CRASHES))
        lasting = sum(harms["outage"] >= _SLOW_S for harms in crashes)
        yield match[0], f"{lasting} of {_CRASHES} plain crashes do that" if lasting else ""


def _check_needs(text: str, path: Path, settings: Sequence[str]) -> Iterator[tuple[str, str]]:
    """Yield each error that is said to need a purchase, and a move of a voter that ends it."""
    pattern = r"([\w-]+) needs (?:\d+ more hosts?|a \w+ site|another site)"
    for match in re.finditer(pattern, text):
        design = sengu.Design.of(path, settings)
        cures = (move for move in _list_voter_moves(design) if _ends_error(design, move, match[1]))
        yield match[0], next(cures, "")


def _list_voter_moves(design: sengu.Design) -> Iterator[str]:
    """Yield each setting that moves one voter without data to a host that has none of its group."""
    groups: dict[tuple[str | int, ...], dict[str | int, str]] = {}
    for program in design.spec.programs():
        if program.text and is_voter(program.system) and not program.system.stores_data:
            groups.setdefault(program.place[:-1], {})[program.place[-1]] = program.host

    for place, hosts in groups.items():
        path = ".".join(map(str, place))
        spare = [name for name, host in design.spec.hosts.items() if not host.pod]
        for key, host in product(hosts, spare):
            if host in hosts.values():
                continue
            if isinstance(key, str):
                yield f"{path}.{key}={host}"
            else:
                yield f"{path}={format_names((hosts | {key: host}).values())}"


def _ends_error(design: sengu.Design, setting: str, rule: str) -> bool:
    """Return whether a setting removes every error of a rule, and adds no other."""
    try:
        changed = sengu.Design.of(design, [setting])
    except sengu.SpecError:
        return False

    def list_errors(each: sengu.Design) -> set[tuple[str, str]]:
        rules = (violation.rule for violation in list_violations(each.spec))
        return {(broken.name, broken.title) for broken in rules if broken.level == "error"}

    left = list_errors(changed)
    return left < list_errors(design) and all(name != rule for name, _ in left)


def _inject(
    path: Path, settings: Sequence[str], orders: Sequence[str], seeds: range
) -> list[dict[str, float]]:
    """Return the harms of each trial; nothing if `inject` refuses the faults."""
    words = ["sengu", "inject", str(path), "--until", "41min"]
    for order in orders:
        words += ["--fault", order]
    commands = (shlex.join([*words, "--seed", str(seed)]) for seed in seeds)
    trials = (claim_audit.replay_command(command, *settings) for command in commands)
    return [harms for harms in trials if harms]
