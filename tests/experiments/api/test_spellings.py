"""A value that is spelled as on the command line means the same in Python."""

from pathlib import Path

import pytest

import sengu
from sengu.experiments.api.argument_types import Role
from sengu.experiments.api.spellings import read_option
from sengu.experiments.cli.questions import QUESTIONS

SHOP = sengu.parse_design("""
hosts: [a, b, c, web]
redis: {shop: [a, b]}
sentinel: {shop: [a, b, c]}
applications: {web: [web]}
""")
CRASHES = {"faults": {"crash": {"fault": "down", "on": ["a"], "mtbf": "4y", "mttr": "1h"}}}


@pytest.mark.parametrize("question", QUESTIONS, ids=lambda question: question.name)
def test_each_option_reads_text(question):
    """If this fails, text would reach a function as a share, a number or a list of letters."""
    for argument in question.arguments:
        name = argument.name
        kind = argument.type
        if kind.role is Role.SHARE:
            assert read_option(name, kind, "20%") == 0.2
        elif kind.scalar in (int, float):
            assert read_option(name, kind, "20") == 20
        elif name == "settings":
            assert read_option(name, kind, "a.b=1") == ["a.b=1"]


def test_a_study_takes_the_values_of_the_command_line():
    """If this fails, `precision="20%"` would end in a bare TypeError."""
    setting = "sentinel.shop.down-after-milliseconds=5s"
    spelled = sengu.run(SHOP, CRASHES, precision="20%", seed="3", settings=setting, workers="1")
    plain = sengu.run(SHOP, CRASHES, precision=0.2, seed=3, settings=[setting], workers=1)
    assert spelled.json() == plain.json()

    verdicts = spelled.check_slo("99.5%", at_most="5%").frame
    assert verdicts.equals(plain.check_slo(0.995, at_most=0.05).frame)


def test_the_options_of_files_take_the_values_of_the_command_line(tmp_path: Path):
    """If this fails, a copied `--site` or `--version` would end in an AttributeError."""
    file = tmp_path / "sentinel.conf"
    file.write_text("sentinel monitor shop a 6379 2\nsentinel known-replica shop b 6379\n")
    spelled = {"sites": ["east=a,c", "west=b"], "versions": "redis=6.2", "places": "sentinel=a,b,c"}
    plain = {
        "sites": {"a": "east", "c": "east", "b": "west"},
        "versions": {"redis": "6.2"},
        "places": {"sentinel": ["a", "b", "c"]},
    }
    assert sengu.draft(file, **spelled) == sengu.draft(file, **plain)
    assert sengu.check(file, **spelled).rows() == sengu.check(file, **plain).rows()


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"precision": "fine"}, "precision: expected a percentage such as 5%, got 'fine'"),
        ({"years": "many"}, "years: expected a whole number, got 'many'"),
        ({"set": "a.b=1"}, "did you mean 'settings'"),
    ],
)
def test_a_wrong_spelling_is_explained(options, message):
    """If this fails, the error would not name the argument."""
    with pytest.raises((ValueError, TypeError), match=message):
        sengu.run(SHOP, CRASHES, **options)
