"""The sentences of a comparison repeat the rows of its outcome table."""

import pytest

import sengu
from sengu.experiments.assessment.analysis import find_weaknesses, judge_design
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.table.trials import DesignTrials
from sengu.experiments.commands.base.fault_trials import tabulate_outcomes
from sengu.experiments.text.outcomes.comparison import list_differing_lines, warn_of_threshold
from sengu.experiments.text.outcomes.outcome_table import OutcomeTable

TWO_SITES = """
hosts: {app1: fra, app2: ber, db1: fra, db2: ber, w: office}
postgresql: {orders: [db1, db2]}
patroni: [orders]
etcd: [db1, db2, w]
applications: {shop: {instances: [app1, app2], stores: [orders]}}
"""


def tabulate(trials: int = 1, **texts: str) -> OutcomeTable:
    """Return the outcome table of some designs."""
    columns = {}
    for name, text in texts.items():
        design = sengu.design(text)
        outcomes = sengu.faults(design, trials=trials, workers=1).outcomes
        evaluator = FixEvaluator(design, map, outcomes, has_fixed_trials=True)
        verdict = judge_design(evaluator, outcomes, find_weaknesses(evaluator, outcomes))
        columns[name] = DesignTrials(evaluator, verdict.survival)
    return tabulate_outcomes(columns)


@pytest.mark.slow
def test_a_comparison_says_which_design_recovers() -> None:
    """A single site would look as good as two, since the annual numbers are equal."""
    one_site = TWO_SITES.replace("ber", "fra").replace("office", "fra")
    lost, *_ = list_differing_lines(tabulate(two=TWO_SITES, one=one_site))

    assert lost.startswith("site fra is lost: with “two”, ")
    assert lost.endswith(" s; with “one”, worse: down.")
    assert not [*list_differing_lines(tabulate(a=one_site, b=one_site))]


def test_surviving_by_split_brain_is_not_best() -> None:
    """Users would move a Sentinel to the branch, and lose orders whenever the link fails."""
    design = (
        "hosts: {{hq1: head, hq2: head, br1: branch, br2: branch, app1: head, app2: branch}}\n"
        "redis: {{orders: [hq1, br1]}}\nsentinel: {{orders: [{}]}}\n"
        "applications: {{books: {{instances: [app1, app2], stores: [orders]}}}}\n"
    )
    table = tabulate(old=design.format("hq1, hq2, br1"), new=design.format("hq1, br1, br2"))
    (cut,) = (line for line in list_differing_lines(table) if "branch-head is cut: " in line)

    old, new = cut.split("; with “new”, ")
    assert "two masters" not in old
    assert new.startswith("trade-off: two masters")


@pytest.mark.slow
def test_the_downtime_threshold_does_not_favour_more_servers() -> None:
    """More servers would look better only because one of 21 is below the threshold."""
    design = (
        "hosts: {{db1: fra, db2: fra, 'app[1-{0}]': fra}}\npostgresql: {{shop: [db1, db2]}}\n"
        "applications: {{web: {{instances: 'app[1-{0}]', stores: [shop]}}}}\n"
        "haproxy: {{local: {{hosts: 'app[1-{0}]', "
        "listen: {{shop: {{on-marked-down: shutdown-sessions}}}}}}}}\n"
    )
    (warning,) = warn_of_threshold(tabulate(few=design.format(10), many=design.format(21)))
    assert "10 % with “few”, which counts as downtime. With “many”, their share is too" in warning


def test_a_random_leader_does_not_distinguish_designs() -> None:
    """A fourth Consul server would look better, as the first one leads less often."""
    design = (
        "hosts: {{adl: [c1, c2, c3, c4, pay1, pay2, shop1]}}\n"
        "consul: {{servers: [{}], services: {{pay: {{of: pay, http-check: {{interval: 10s}}}}}}}}\n"
        "applications:\n  pay: {{instances: [pay1, pay2], traffic: internal}}\n"
        "  shop: {{instances: [shop1], calls: {{pay: {{resolver: consul}}}}}}\n"
    )
    table = tabulate(3, three=design.format("c1, c2, c3"), four=design.format("c1, c2, c3, c4"))
    assert not [*list_differing_lines(table)]
