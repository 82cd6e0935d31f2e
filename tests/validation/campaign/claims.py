"""Each finding, step, fix and cost must be true when its words are typed into `sengu inject`.

The words are read back by a grammar of their own, so a sentence that names another fault than the
simulated one is caught. ``denials.py`` checks the statements that something does not happen.
"""

import re
import shlex
from collections.abc import Mapping, Sequence
from itertools import product
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

import sengu
from sengu.experiments.advice.steps.example import StepExample
from sengu.experiments.assessment.differences.regressions import Regression
from sengu.experiments.assessment.findings.finding import SHOWN
from sengu.experiments.outcomes.clauses import describe_effect, describe_targets
from sengu.experiments.outcomes.placements import Placement
from sengu.experiments.text.outcomes import replay_commands
from sengu.models.base.changes import merge_settings
from tests.support import claim_audit
from tests.support.generated_designs import to_yaml
from tests.validation.campaign.cases import Case, Disagreement, Figures
from tests.validation.campaign.denials import check_denials
from tests.validation.campaign.findings import check_causes
from tests.validation.campaign.negations import count_unidentified

_TARGET: Final = r"(?:the \w+'s (?:host|pod) \(|host |pod |the site )?([\w@.-]+)\)?"
_LASTING: Final = "at {at}s for 30min"

_FAULTS: Final = {
    f"{_TARGET} (?:dies|is lost)": f"down {{0}} {_LASTING}",
    f"{_TARGET} crashes": "kill {0} at {at}s",
    f"a backend of {_TARGET} crashes": "kill-backend {0} at {at}s",
    f"{_TARGET} hangs": f"hang {{0}} {_LASTING}",
    f"{_TARGET} is isolated": f"isolate {{0}} {_LASTING}",
    f"{_TARGET} is partitioned from the rest": f"partition {{0}} {_LASTING}",
    f"{_TARGET} and {_TARGET} are partitioned": f"cut {{0}}-{{1}} {_LASTING}",
    f"the disk of {_TARGET} is slow": f"slow {{0}} {_LASTING} fsync 3s",
    f"the disk of {_TARGET} stalls": f"disk-stall {{0}} {_LASTING}",
    f"the disk of {_TARGET} is full": f"disk-full {{0}} {_LASTING}",
    f"{_TARGET} accepts no logins": f"logins {{0}} {_LASTING}",
    f"{_TARGET} is restarted": "restart {0} at {at}s after 5s",
    f"{_TARGET} is restarted within 1 s at a bad moment": "restart {0} at {at}s after 1s",
    f"the node of {_TARGET} is drained": "drain {0} at {at}s for 2min",
    f"the pod {_TARGET} is deleted": "evict {0} at {at}s for 2min",
}
"""The command that a reader would type for each clause. Operations on whole stores are left out."""

_Claim = tuple[str, str, list[Sequence[str]], range]
"""A fault, its effect, the overrides under which it may be meant, and the seeds of its trials."""

_UNITS_S: Final = {"s": 1, "min": 60, "h": 3600}
_LASTING_S: Final = 300.0
"""A harm that lasts until the repair, or to the end of the trial, is at least this long."""


def _claim_cost(cost: Regression, settings: tuple[str, ...]) -> _Claim:
    effect = describe_effect(cost.outcome, cost.harm)
    return describe_targets(cost.roles), effect, [settings], cost.outcome.seeds


def check_claims(case: Case) -> Figures:
    """Replay what `sengu faults` prints about its first findings."""
    with TemporaryDirectory() as directory:
        path = Path(directory, "design.yaml")
        path.write_text(to_yaml(case.document))
        faults, counts = sengu.faults(path, workers=1), {"claims": 0, "skipped": 0}
        claims: list[_Claim] = []
        for finding in faults.findings[:SHOWN]:
            check_causes(finding, faults.design)
            when = finding.when.partition("hen ")[2]
            claims.append((when, finding.effect, [finding.settings], finding.outcome.seeds))
        earlier: tuple[str, ...] = ()
        for step in faults._plan.steps:
            if step.example:
                _check_example(step.example, path, earlier, step.settings)
                counts["claims"] += 1
            for cost in step.remedy.main_costs:
                settings = _place(path, step.settings, cost.placement)
                claims.append(_claim_cost(cost, settings))
            earlier = step.settings
        if residual := faults._plan.residual:
            for cost in (remaining.regression for remaining in residual.costs[:2]):
                settings = _place(path, earlier, cost.placement)
                claims.append(_claim_cost(cost, settings))
        for when, effect, variants, seeds in claims:
            if not (orders := _read_fault(when)):
                counts["skipped"] += 1
                continue
            counts["claims"] += 1
            worst = [_replay_worst(path, settings, orders, seeds) for settings in variants]
            if not any(_is_true(effect, harms) for harms in worst):
                raise Disagreement("a claim does not replay", f"{when}, {effect}: {worst}")
        if faults._year:
            counts["unexplained"] = count_unidentified(faults._analysis, faults._year)
        counts["denials"] = check_denials(faults, path)
    return counts


def _place(path: Path, settings: Sequence[str], placement: Placement) -> tuple[str, ...]:
    return merge_settings(*settings, *placement.settings(sengu.Design.of(path, settings).spec))


def _check_example(
    example: StepExample, path: Path, before: Sequence[str], after: Sequence[str]
) -> None:
    """Replay the trial of a step without and with it, and compare both sides of each arrow."""
    changes = re.findall(r"(downtime|split brain|lost writes) ([^;]+) -> ([^;]+)[;.]", example.text)
    trials = (example.before.outcome, before), (example.after, after)
    for side, (outcome, settings) in enumerate(trials):
        placed = _place(path, settings, example.before.placement)
        harms = claim_audit.replay_command(replay_commands.command(outcome, [str(path)]), *placed)
        for label, *texts in changes:
            harm = "outage" if label == "downtime" else label
            if not (harms and _is_amount(texts[side], harms[harm])):
                raise Disagreement("a step does not replay", f"{example.text} {placed}: {harms}")


def _is_amount(text: str, amount: float) -> bool:
    """Return whether one side of an arrow describes some seconds or writes."""
    if match := re.match(r"([\d.]+) (s|min|h)\b", text):
        unit_s = _UNITS_S[match[2]]
        return abs(float(match[1]) * unit_s - amount) <= unit_s
    if re.fullmatch(r"[\d,]+", text):
        return abs(float(text.replace(",", "")) - amount) <= 1 + 0.05 * amount
    return (text == "none") == (amount < 0.5)


def _read_fault(clause: str) -> list[str]:
    """Return the commands that a clause may mean; none if it is not about one host or process."""
    clause = re.sub(r"the process on (\S+)", r"\1@\1", clause).replace(" on ", "@")
    moments_s = (60, 61.9, 63.8) if clause.endswith("moment") else (60,)
    for pattern, order in _FAULTS.items():
        if match := re.fullmatch(pattern, clause):
            return [order.format(*match.groups(), at=at_s) for at_s in moments_s]
    return []


def _replay_worst(
    path: Path, settings: Sequence[str], orders: Sequence[str], seeds: range
) -> dict[str, float]:
    """Return the greatest amount of each harm; nothing if `inject` refuses the fault."""
    worst: dict[str, float] = {}
    for order, seed in product(orders, seeds):
        words = ["sengu", "inject", str(path), "--fault", order, "--seed", str(seed)]
        command = shlex.join([*words, "--until", "41min"])
        harms = claim_audit.replay_command(command, *settings) or {}
        worst = {harm: max(amount, worst.get(harm, 0.0)) for harm, amount in harms.items()}
    return worst


def _is_true(effect: str, harms: Mapping[str, float]) -> bool:
    """Return whether everything that a clause says about the worst trial has happened."""
    if not harms:
        return False
    down_s, split_s, lost = harms["outage"], harms["split brain"], harms["lost writes"]
    facts = {
        "(are down|nobody can write)( for .* the repair)? until": down_s >= _LASTING_S,
        "no request fails": down_s < 1,
        "two masters .*(until|for)": split_s >= 0.5,
        "two masters [^,]* until": split_s >= _LASTING_S,
        "only one master": split_s < 0.5,
        "no write is lost": lost < 1,
        "writes are lost|loses its writes|all data is lost": lost >= 1,
    }
    if wait := re.search(r"users wait (?:.*up to )?([\d.]+) (s|min|h)", effect):
        unit_s = _UNITS_S[wait[2]]
        facts["users wait"] = abs(float(wait[1]) * unit_s - down_s) <= unit_s
    return all(is_true for words, is_true in facts.items() if re.search(words, effect))
