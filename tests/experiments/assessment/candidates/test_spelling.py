"""Neither the spelling of a setting nor a name hides a fix."""

import re

import pytest

import sengu
from sengu.experiments.api.designs import Design, parse_design
from sengu.experiments.assessment.candidates.changes import (
    candidate_fixes,
    guessed_fixes,
    proposed_changes,
)
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Scenario
from sengu.experiments.cli import main
from sengu.experiments.outcomes.placements import Placement
from sengu.experiments.spec.overrides import read_value
from sengu.experiments.spec.shipped import shipped
from sengu.models.base.override import parse_override, quote_name

DESIGNS = {
    "lone": "redis: {DB: [A]}",
    "unwatched": "redis: {DB: [A, B]}",
    "sentinel": "redis: {DB: [A, B]}\nsentinel: {DB: [A, B, C]}",
    "one sentinel": "redis: {DB: [A, B]}\nsentinel: {DB: [A]}",
    "mysql": "mysql: {DB: [A, B]}",
    "mysqlfailover": "mysql: {DB: [A, B]}\nmysqlfailover: {m: {host: A}}\nconsul: [A, B, C]",
    "orchestrator": "mysql: {DB: [A, B]}\norchestrator: {DB: [A]}",
    "patroni": "postgresql: {DB: [A, B]}\npatroni: [DB]\netcd: [A, B, C]",
    "galera": "galera: {DB: [A, B]}",
}
NAMES = {
    "plain": "a b c w east west db",
    "dotted": "a.x b.x c.x w.x dc1.fra dc2.fra my.db",
    "numeric": "007 1 1e3 null 8 9 db",
}


def build(design, names="plain"):
    text = "hosts: {A: EAST, B: WEST, C: WEST, W: EAST}\napplications: {web: [W]}\n"
    table = dict(zip(["A", "B", "C", "W", "EAST", "WEST", "DB"], NAMES[names].split(), strict=True))
    return parse_design(
        re.sub("[A-Z]+", lambda word: f'"{table[word[0]]}"', text + DESIGNS[design])
    )


def list_valid(design):
    evaluator = FixEvaluator(design, map)
    changes = proposed_changes(design.spec)
    return [evaluator.variants.build(Scenario(change.settings)) is not None for change in changes]


@pytest.mark.parametrize("names", ["dotted", "numeric"])
@pytest.mark.parametrize("design", DESIGNS)
def test_names_invalidate_no_candidate(design, names):
    """A site named dc1.fra would get two more sites instead of one more host."""
    assert list_valid(build(design, names)) == list_valid(build(design))


def test_a_master_can_move_to_a_numbered_host():
    """The faults after a failover would not be examined."""
    evaluator = FixEvaluator(build("sentinel", "numeric"), map)
    assert evaluator.variants.require(Scenario((), Placement("db", "1"))).redis["db"].master == "1"


@pytest.mark.parametrize(
    "name", ["a", "007", "1.", "1e-3", "0x1F", "0o7", "True", "no", "10.0.0.1"]
)
def test_a_quoted_name_is_read_back(name):
    """A host would become a number."""
    assert read_value(f"host={quote_name(name)}") == name


@pytest.mark.parametrize("name", shipped("design"))
def test_every_candidate_is_parsable(name):
    """It would be skipped silently, as if it were inapplicable."""
    design = Design.of(name)
    for change in (*candidate_fixes(design.spec, ()), *guessed_fixes(design.spec)):
        for setting in change.settings:
            assert all(parse_override(setting).keys)
            assert read_value(setting) != ""


@pytest.mark.parametrize(
    ("own", "fix"),
    [
        ("redis.db.min_replicas_to_write=0", "redis.db.min-replicas-to-write=1"),
        ("redis.db.min-slaves-to-write=0", "redis.db.min-replicas-to-write=1"),
        ("redis.db.replicas.0=c", "redis.db.replicas=[c, b]"),
    ],
)
def test_a_fix_replaces_an_override_of_the_user(own, fix):
    """The very setting that causes a finding would have no fix."""
    design = build("sentinel")
    evaluator = FixEvaluator(Design.of(design, [own]), map)
    assert evaluator.variants.build(Scenario((fix,))) == Design.of(design, [fix]).spec


def test_the_last_spelling_wins_in_python():
    """A repeated `set` would raise, or the name would not be as typed."""
    design = build("sentinel", "dotted").set("redis.my.db.min-slaves-to-write", 0)
    design = design.set("redis.my.db.min_replicas_to_write", 1)
    assert design.spec.redis["my.db"].min_replicas_to_write == 1
    assert "min_replicas_to_write=1" in design.name


def test_two_spellings_are_refused_as_arguments(capsys):
    """One of two values would be ignored silently."""
    old, new = "redis.db.min-slaves-to-write", "redis.db.min-replicas-to-write"
    assert main(["show", "deck-full", "--set", f"{old}=1", "--set", f"{new}=2"]) == 2
    assert "is given twice" in capsys.readouterr().err
    with pytest.raises(ValueError, match="is also given"):
        sengu.sweep(
            build("sentinel"), profile="two-regions", vary={new: [0, 1]}, settings=[f"{old}=2"]
        )
