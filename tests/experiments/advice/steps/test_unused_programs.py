"""No step concerns a program that no client uses after the steps."""

import pytest

import sengu
from sengu.experiments.advice.steps.step import make_steps
from sengu.experiments.advice.steps.unused_programs import drop_unused_steps
from sengu.experiments.assessment.candidates.errors import list_error_fixes, list_remaining_errors
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.text.advice.error_line import count_error_needs
from sengu.models.base.system import ProposedChange

CART = sengu.design("""
hosts: {a: east, b: west, c: north, spare: east, web: west}
redis: {cart: [a, b]}
sentinel: {cart: [a, b, c]}
consul:
  servers: [a, b, spare]
  services: {cart: {check: {interval: 30s, script: role-only}}}
applications: {shop: {instances: [web], stores: {cart: {resolver: consul}}}}
""")
LEAVE_CONSUL = "applications.shop.stores.cart.resolver=sentinel"
PERSIST = "redis.cart.appendonly=yes"


@pytest.mark.parametrize(
    ("setting", "fixed_rules"),
    [
        ("consul.services.cart.check.interval=5s", ()),
        ("consul.servers=[a, b, c]", ("majority-at-one-site",)),
        ("hosts.spare.site=north", ("majority-at-one-site",)),
    ],
)
@pytest.mark.parametrize("last", [LEAVE_CONSUL, PERSIST])
def test_a_step_goes_with_the_last_client_of_its_program(setting, fixed_rules, last) -> None:
    """If this fails, an operator moves a Consul server that nothing asks any more."""
    evaluator = FixEvaluator(CART, map)
    changes = [ProposedChange("Set it", (each,)) for each in (setting, last)]
    first, second = make_steps(evaluator, changes)

    steps = drop_unused_steps(evaluator, (first._replace(fixed_rules=fixed_rules), second))
    assert steps[-1].settings == ((last,) if last == LEAVE_CONSUL else (setting, last))


def test_the_error_of_an_unused_program_gets_no_fix() -> None:
    """If this fails, that error gets a step, or the screen says that sengu knows no fix."""
    evaluator = FixEvaluator(CART, map)
    assert list_error_fixes(evaluator)
    assert not list_error_fixes(evaluator, (LEAVE_CONSUL,))

    (need,) = count_error_needs(list_remaining_errors(evaluator, (LEAVE_CONSUL,)))
    assert need.endswith("needs only the removal of a program that no client uses any more.")
