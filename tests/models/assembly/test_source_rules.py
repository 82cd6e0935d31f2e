"""The tables that map the decision logic of the real programs to the models."""

import pytest

from tests.validation.real_programs.source_rules import VERSIONS, read_rules


@pytest.mark.parametrize("program", VERSIONS)
def test_each_function_is_modelled_or_explained(program: str) -> None:
    """If this fails, a table names code that no longer exists, or omits a rule without a reason."""
    rules = read_rules(program)
    assert len({(rule.file, rule.function) for rule in rules}) == len(rules) > 20
    assert [rule.function for rule in rules if rule.model and not rule.exists] == []
    assert [rule.function for rule in rules if not rule.model and not rule.remark] == []
