"""Faults that are skipped by symmetry must have the consequences that simulating them gives."""

from collections import defaultdict
from collections.abc import Sequence
from copy import deepcopy

from sengu.experiments.outcomes.consequences import Consequences, simulate_consequences
from sengu.experiments.outcomes.failure_modes import REPAIRED_NS, FailureMode, possible_faults
from sengu.experiments.outcomes.survey import AFTER_NS, survey_faults
from sengu.experiments.outcomes.symmetry import equivalence_key
from sengu.experiments.simulation.trials.trial import TrialConfig
from sengu.experiments.spec.symmetry import MANY_SHARDS, HostSymmetry
from sengu.models.assembly.design.design import DesignSpec
from tests.support.generated_designs import Block
from tests.validation.campaign.cases import Case, Disagreement, Figures
from tests.validation.campaign.restored import one_of_each_kind
from tests.validation.campaign.sampling import CONFIRMING_TRIALS, describe_difference


def check_symmetry(case: Case) -> Figures:
    """Compare the faults that a survey derives from other faults with their own simulation."""
    design = case.load(_add_twins(case)).spec
    symmetry = HostSymmetry(design, shards=True)
    classes = defaultdict[object, list[FailureMode]](list)
    for fault in possible_faults(design, REPAIRED_NS):
        classes[equivalence_key(symmetry, fault)].append(fault)
    simulated = {fault: members[0] for members in classes.values() for fault in members}
    twins = [fault for fault, first in simulated.items() if fault is not first]
    # With several stores or applications, a survey simulates a fault in a part of the design.
    reduced = [*simulated] if max(len(design.stores), len(design.applications)) > 1 else []
    faults = [*one_of_each_kind(case, twins), *one_of_each_kind(case, reduced)]
    for fault in faults:
        pair = [*dict.fromkeys([simulated[fault], fault])]
        if find_difference(design, pair, case.seed, 1) and (
            difference := find_difference(design, pair, case.seed, CONFIRMING_TRIALS)
        ):
            raise Disagreement("a skipped fault differs", difference)
    return {"trials": len(faults)}


def _add_twins(case: Case) -> Block:
    """Scale the design out, so that it has hosts that may be interchangeable.

    Each application gets two more hosts, and a Redis Cluster gets many shards. Every fourth design
    also gets an unrelated service. The new names sort before or after the old ones.
    """
    design, prefix = deepcopy(case.document), "az"[case.seed % 2]
    hosts = design["hosts"]
    sites = sorted({*hosts.values()})
    for name, application in design["applications"].items():
        twins = [f"{prefix}-{name}{number}" for number in (1, 2)]
        hosts |= dict.fromkeys(twins, sites[0])
        instances = application["instances"]
        application["instances"] = [*twins, *instances] if case.seed % 3 else [*instances, *twins]
    for name, cluster in design.get("redis-cluster", {}).items():
        nodes = [f"{name}-node{number}" for number in range(MANY_SHARDS)]
        hosts |= dict.fromkeys(nodes, sites[0])
        cluster["shards"] = [[nodes[index - 1], node] for index, node in enumerate(nodes)]
    if case.seed % 4 == 0:
        hosts |= {"blog1": sites[0], "blog2": sites[-1]}
        design.setdefault("redis", {})["pages"] = {"master": "blog1"}
        use = {"pages": {"resolver": "fixed"}}
        design["applications"]["blog"] = {"instances": ["blog1", "blog2"], "stores": use}
    return design


def find_difference(
    design: DesignSpec, faults: Sequence[FailureMode], seed: int, trials: int
) -> str:
    """Describe how the survey's result for the last fault differs from its own trials, if so."""
    fault = faults[-1]
    outcomes = survey_faults(design, faults, trials=trials, seed=seed, workers=1)
    derived = next(outcome for outcome in outcomes if outcome.fault == fault.name).trials
    until_ns = fault.end_ns + AFTER_NS + max(trial.extension_ns for trial in derived)
    own = [
        simulate_consequences(
            TrialConfig(design, fault.script, until_ns, seed + number), passes=fault.passes
        )
        for number in range(trials)
    ]
    difference = describe_difference([*map(_read_harms, derived)], [*map(_read_harms, own)])
    return difference and f"{fault.name}, by way of {faults[0].name}: {difference}"


def _read_harms(trial: Consequences) -> dict[str, float]:
    return {
        "downtime": trial.total_downtime_s,
        "split brain": trial.split_brain_s,
        "lost writes": trial.writes_lost,
        "need for an operator, in %": 100.0 * (trial.service == "by a person"),
    }
