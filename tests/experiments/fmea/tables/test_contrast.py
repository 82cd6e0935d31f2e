"""The faults that distinguish designs are ranked by the severity of the difference."""

from types import SimpleNamespace

from sengu.experiments.api.designs import parse_design
from sengu.experiments.fmea.tables.contrast import contrast_designs, list_remarks
from tests.support.single_faults import make_outcome, make_trial

DESIGN = parse_design("""
hosts: [a, b, c, d]
redis: {kv: [a, b]}
mysql: {orders: [c, d]}
applications: {web: [a]}
""").spec

BRIEF = make_trial(unserved_s=10, serving="by itself")
LASTING = make_trial(unserved_s=1800, serving="after repair")
ERASED = make_trial(lost=500, erased=("kv",))


def test_a_total_loss_and_a_new_lasting_outage_come_first():
    """Faults of hosts would crowd out the crashes that decide between two designs."""
    trials = {
        "down a": ([LASTING] * 3, [BRIEF] * 3),
        "hang b": ([LASTING] * 3, [BRIEF] * 3),
        "isolate d": ([LASTING] * 3, [BRIEF] * 3),
        "logins mysql@c": ([BRIEF] * 3, [LASTING] * 3),
        "kill mysql@c": ([BRIEF] * 3, [BRIEF, BRIEF, LASTING]),
        "restart redis@b": ([ERASED] * 3, [make_trial()] * 3),
        "kill redis@a": ([ERASED] * 3, [BRIEF] * 3),
    }
    outcomes = {
        "old": [make_outcome(fault, *old) for fault, (old, _) in trials.items()],
        "new": [make_outcome(fault, *new) for fault, (_, new) in trials.items()],
    }

    contrasts = contrast_designs(dict.fromkeys(outcomes, DESIGN), outcomes)
    faults = [contrast.outcomes[0].fault for contrast in contrasts]
    assert faults == ["kill redis@a", "kill mysql@c", "down a"]
    assert "all data is lost" in contrasts[0].text


def test_a_sentence_has_the_difference_that_equal_columns_hide():
    """Two designs would look alike, although one loses its redundancy."""
    trials = {"old": make_trial(), "new": make_trial(protection="by a person")}
    outcomes = {name: [make_outcome("hang a", *[trial] * 3)] for name, trial in trials.items()}
    contrasts = contrast_designs(dict.fromkeys(outcomes, DESIGN), outcomes)

    equal = SimpleNamespace(rows=[SimpleNamespace(differs=False)])
    (remark,) = list_remarks(contrasts, equal)
    assert "with “new”, redundancy stays lost until an operator acts" in remark

    unequal = SimpleNamespace(rows=[SimpleNamespace(differs=True)])
    assert list_remarks(contrasts, unequal) == []
