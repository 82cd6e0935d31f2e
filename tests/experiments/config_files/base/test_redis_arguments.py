"""Quoted arguments in Redis's files are read as Redis reads them."""

import pytest

from sengu.experiments.config_files.base.formats.lines import split_arguments
from sengu.experiments.spec.errors import Mark, SpecError

MARK = Mark("redis.conf", 1, 1)


def test_the_pieces_of_an_argument_are_joined():
    """A password with a quoted part would be read as several arguments."""
    assert split_arguments('requirepass a"b"', MARK) == ["requirepass", "ab"]
    assert split_arguments("requirepass a\"b\"'c'", MARK, is_strict=False)[1] == "abc"


@pytest.mark.parametrize("value", ['"ab"cd', "'ab'cd", "a\"b\"'c'", '""x', '"a""b"', '"a"#'])
def test_text_after_a_closing_quote_is_refused(value):
    """A line with which Redis does not start would pass."""
    with pytest.raises(SpecError, match="followed by a space"):
        split_arguments(f"requirepass {value}", MARK)


@pytest.mark.parametrize("value", ['"a" "b"', r'"a\"b"', "${PW:-'a'}", "{{ pw | default('a') }}"])
def test_escaped_quotes_and_templates_are_accepted(value):
    """A file that Redis reads once it is rendered would be refused."""
    assert split_arguments(f"requirepass {value}", MARK)


@pytest.mark.parametrize("line", ['requirepass a"b', "requirepass a'b", 'requirepass "a""b'])
def test_an_unclosed_quote_inside_an_argument_is_refused(line):
    """A line with which Redis does not start would be accepted."""
    with pytest.raises(SpecError, match="never closed"):
        split_arguments(line, MARK)
