"""A paired difference must be the difference of the two separate estimates, and no less precise."""

from collections.abc import Iterator
from contextlib import suppress
from copy import deepcopy
from math import hypot, isclose
from typing import Final

import sengu
from tests.support.generated_designs import Block, generate_document
from tests.validation.campaign.cases import Case, Disagreement, Figures, run_afresh

_METRICS: Final = {
    "downtime_min_per_year": "downtime",
    "writes_lost_per_year": "writes_lost",
    "split_brain_risk": "split_brain_risk",
}
"""The attribute of each metric of `Results.differences`."""

_MANAGERS: Final = ("mysqlfailover", "orchestrator", "sentinel", "patroni")
_SLACK: Final = 1.02
"""The intervals of the estimates are asymmetric, and can be combined in slightly different ways."""


def check_paired(case: Case) -> Figures:
    """Compare the design with an alternative, together and separately."""
    designs, profile = [case.load(), choose_alternative(case)], case.short_profile()
    together = run_afresh(designs, profile, case.seed)
    alone = designs[case.seed % 2]
    separate = run_afresh([alone], profile, case.seed)
    for attribute in _METRICS.values():
        joint, own = getattr(together, attribute)[alone.name], getattr(separate, attribute)
        if (joint.estimate, joint.low, joint.high) != (own.estimate, own.low, own.high):
            raise Disagreement("another design changes an estimate", f"{joint}, but alone {own}")

    differences = together.differences().set_index("metric")
    for metric, attribute in _METRICS.items():
        row = differences.loc[metric].to_dict()
        paired = row["difference"], row["difference_low"], row["difference_high"]
        estimates = getattr(together, attribute)
        _check_difference(metric, paired, estimates[row["design"]], estimates[row["reference"]])
    return {"trials": len(_METRICS)}


def _check_difference(
    label: str, paired: tuple[float, float, float], other: sengu.Interval, reference: sengu.Interval
) -> None:
    difference, low, high = paired
    expected = other.estimate - reference.estimate
    details = f"{label}: {difference:.5g} ({low:.5g} to {high:.5g}) between {other} and {reference}"
    if not isclose(difference, expected, rel_tol=1e-6, abs_tol=1e-9):
        raise Disagreement("a difference is not that of the estimates", details)
    if other.high is None or reference.high is None:
        return
    below = hypot(other.estimate - (other.low or 0.0), reference.high - reference.estimate)
    above = hypot(other.high - other.estimate, reference.estimate - (reference.low or 0.0))
    if high - low > _SLACK * (below + above) + 1e-9:
        raise Disagreement("pairing loses precision", f"{details}; unpaired: {below + above:.5g}")


def choose_alternative(case: Case) -> sengu.Design:
    """Return a design that a user might compare with the case's."""
    for document in case.shuffled("alternative", [*_list_alternatives(case)]):
        with suppress(sengu.SpecError):
            return case.load(document, "alternative")
    raise AssertionError("the generator's design is invalid")


def _list_alternatives(case: Case) -> Iterator[Block]:
    """Yield another design, slower restarts, and the design without each failover manager."""
    yield generate_document(case.seed + 1, stores=1)
    slower = deepcopy(case.document)
    for application in slower["applications"].values():
        application["restart"] = "1min"
    yield slower
    for manager in (key for key in _MANAGERS if key in case.document):
        yield {key: block for key, block in case.document.items() if key != manager}
