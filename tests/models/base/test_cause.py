"""Causes are identified by their keys, whatever their wording."""

import ast

from sengu.experiments.simulation.trials.master_terms import master_cause
from sengu.models.base.stores.cause import Cause
from tests.support.paths import ROOT


def test_a_mechanism_depends_only_on_keys():
    """If this fails, a change of wording can change how findings are grouped."""
    cause = Cause("{} is down", ("a",), key="down")
    assert cause.mechanism == Cause("{} has died", ("b",), key="down").mechanism
    assert cause.mechanism != cause._replace(key="hung").mechanism


def test_a_cluster_of_peers_has_its_own_terms():
    """If this fails, a finding speaks of a master that Galera does not have."""
    full = master_cause("the $master on {} is full${not_replaced}", ("a",), key="full")
    cause = Cause("writes fail: {}", (full,), key="failure")
    assert cause.text == "writes fail: the master on a is full, and is not replaced"
    assert cause.for_peers().text == "writes fail: the node on a is full"
    assert cause.for_peers().mechanism == ("failure", "peer/full")


def test_every_cause_has_a_key():
    """If this fails, unrelated causes without a key count as one mechanism."""
    for file in (*ROOT.glob("models/**/*.py"), *ROOT.glob("experiments/**/*.py")):
        text = file.read_text(encoding="utf-8")
        if "stores.cause import" not in text or "Cause(" not in text:
            continue
        for node in ast.walk(ast.parse(text)):
            if isinstance(node, ast.Call) and getattr(node.func, "id", "") == "Cause":
                keywords = {keyword.arg for keyword in node.keywords}
                assert "key" in keywords, f"{file}:{node.lineno}"
