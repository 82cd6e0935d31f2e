"""An outage lasts "until an operator acts" if one can end it, and else "until it is repaired"."""

import pytest

import sengu
from sengu.experiments.advice.plan import AdvicePlan
from sengu.experiments.assessment.assess import assess_causes
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.commands.base.before_after import BeforeAfter
from sengu.experiments.commands.faults.answer import Faults, TableOptions
from sengu.experiments.outcomes.clauses import describe_outage
from sengu.experiments.outcomes.failure_modes import parse_failure_mode
from sengu.experiments.outcomes.operator_trials import attend_outcomes
from sengu.experiments.outcomes.survey import survey_with
from sengu.experiments.text.advice.brief_outlook import list_outlook

PAIR = sengu.parse_design("""
hosts: {a: east, b: west, c: west, w: north}
redis: {shop: {master: a, replicas: [b], min-replicas-to-write: 1}}
sentinel: {shop: [a, c, w]}
applications: {web: [w]}
""")
PROFILE = sengu.profile("two-regions").spec
NO_OPERATORS = PROFILE.model_copy(update={"people": None})
WOULD_WAIT = "operator.disaster-recovery=no"
OPERATOR, REPAIR = "until an operator acts", "until it is repaired"


def inject(design, fault):
    return survey_with(map, design.spec, [parse_failure_mode(design.spec, fault)], range(1))


@pytest.mark.parametrize(
    ("fault", "settings", "profile", "ending"),
    [
        ("down west", [], PROFILE, OPERATOR),
        ("hang redis@b", [], PROFILE, OPERATOR),
        ("down west", [WOULD_WAIT], PROFILE, REPAIR),
        ("down west", ["operator.on-call=no"], PROFILE, REPAIR),
        ("down west", [], NO_OPERATORS, REPAIR),
        ("isolate b", [], PROFILE, REPAIR),
        ("down w", [], PROFILE, REPAIR),
    ],
)
def test_an_outage_ends_with_whatever_comes_first(fault, settings, profile, ending):
    """A reader would buy a site against half an hour, or count on an operator who must wait."""
    design = sengu.Design.of(PAIR, settings)
    (outcome,) = attend_outcomes(map, design.spec, profile, inject(design, fault))
    assert describe_outage(outcome).endswith(ending)


def test_without_that_trial_no_ending_is_claimed():
    """A cost of a step would last until the repair, although an operator ends it."""
    (outcome,) = inject(PAIR, "down west")
    assert describe_outage(outcome).endswith("until it is repaired or worked around")


@pytest.mark.parametrize("is_ended", [True, False])
def test_every_view_names_the_same_ending(is_ended):
    """A finding, the figure and the screen would disagree on how long users are down."""
    design = sengu.Design.of(PAIR, [] if is_ended else [WOULD_WAIT])
    outcomes = inject(design, "down west")
    evaluator = FixEvaluator(design, map, outcomes, profile=PROFILE, has_fixed_trials=True)

    verdict, findings = assess_causes(evaluator, None, verified=0)
    (finding,) = [each for each in findings if each.fault.name == "down west"]
    assert finding.effect.endswith(OPERATOR if is_ended else REPAIR)

    outlook = BeforeAfter(evaluator, verdict, findings).summarise()
    lines = [line for _, values in list_outlook(outlook, AdvicePlan(), ()) for line in values]
    (loss,) = [line for line in lines if "west is lost" in line]
    assert (OPERATOR in loss) == is_ended

    options = TableOptions(profile=PROFILE, has_fixed_trials=True)
    picture = Faults(design, outcomes, (), 1, options=options).figure(rows=20)
    (ax,) = picture.figure.axes
    row = [label.get_text() for label in ax.get_yticklabels()].index("down west")
    (cell,) = [text for text in ax.texts if text.get_position() == (0.5, row)]
    assert " ".join(cell.get_text().split()).startswith(OPERATOR if is_ended else "until repaired")
