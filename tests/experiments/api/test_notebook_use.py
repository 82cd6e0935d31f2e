"""Notebook output: errors, hints, and numbers and timelines that agree with the frames."""

import pickle

import pytest
from scipy import stats

import sengu
from sengu.experiments.results.statistics.interval import PROBABILITY, Interval
from sengu.models.base.errors import SenguError
from sengu.models.base.tracebacks import shorten_refusals
from tests.support.figure_texts import read_texts, read_title

SMALL = {"hosts": ["a", "b"], "redis": {"shop": ["a"]}, "applications": {"web": ["b"]}}
SHOP = """
hosts: {web1: east, db1: east, ops: east, web2: west, db2: west}
mysql: {db: {master: db1, replicas: [db2]}}
mysqlfailover: {db: {host: ops, pings: 3}}
consul: {servers: [db1, db2, ops]}
hosts-file: {entries: {api: [db1, db2]}}
applications:
  web: {instances: [web1, web2], stores: {db: hosts}, calls: [api]}
  api: {instances: [db1, db2], traffic: internal}
scripts: {watchdog: ops}
"""


def watchdog(host):
    yield host.timeout(70)
    host.log("hello")


@pytest.fixture(scope="module")
def trials():
    """The first host of the API dies with the master, which returns as a second master."""
    design = sengu.design(SHOP, scripts=watchdog)
    return sengu.inject(design, "down db1 at 60s for 10min", until="20min")


@pytest.mark.parametrize("rows", [4, 8])
def test_a_timeline_has_its_main_blocker_and_its_script(trials, rows):
    """The picture would not show why users wait, or what the user's own code did."""
    texts = read_texts(trials.figure(rows=rows).figure)
    assert {"api1@db1", "watchdog@ops", "hello"} <= set(texts)


def test_a_title_agrees_with_the_column_recovered(trials):
    """A split brain would be called "not recovered", although the frame says otherwise."""
    assert trials.frame["recovered"].all()
    assert read_title(trials.figure().figure).endswith("two masters remain")


def test_code_that_no_host_runs_gives_a_warning():
    """A user would believe that the script has no effect."""
    with pytest.warns(UserWarning, match='"scripts": {"watchdog": "a"}') as caught:
        sengu.design(SMALL, scripts=watchdog)
    assert caught[0].filename == __file__


def test_a_wrong_attribute_gets_a_hint(trials):
    """A habit from another library would end without a way forward."""
    guesses = [
        (trials, "plot", "figure"),
        (trials, "events", "trace"),
        (sengu.design(SMALL).figure(), "savefig", r"save\("),
        (sengu.profile("two-regions"), "frame", "spec.faults"),
    ]
    for owner, name, hint in guesses:
        with pytest.raises(AttributeError, match=f"have no '{name}': {hint}"):
            getattr(owner, name)


@pytest.mark.parametrize(
    ("path", "value"), [("fautls", 1), ("faults.host-crash.mtbf", stats.pareto(2)), (1, 1)]
)
def test_a_mistake_shows_only_the_users_line(path, value):
    """The message would be buried under eighty lines of sengu's code."""
    with pytest.raises((SenguError, TypeError, ValueError)) as caught:
        sengu.profile("two-regions").set(path, value)
    call, message = caught.value._render_traceback_()
    assert call.endswith(".set(path, value)") and message.endswith(str(caught.value))
    assert type(pickle.loads(pickle.dumps(caught.value))) is caught.type


def test_a_bug_keeps_its_traceback():
    """A user could not report where sengu failed."""
    with pytest.raises(ValueError, match="literal") as caught, shorten_refusals():
        int("x")
    assert not hasattr(caught.value, "_render_traceback_")


@pytest.mark.parametrize(
    ("numbers", "unit", "text"),
    [
        ((133.9, 126.4, 147.9), "min/year", "134 min/year (95 % CI 126 to 148)"),
        ((12.3, 10.1, 15.2), "", "12 (95 % CI 10 to 15)"),
        ((0.0, 0.0, 3.14), "", "0 (95 % CI 0 to 3.1)"),
        ((0.9907, 0.9882, 0.9947), PROBABILITY, "99.07 % (95 % CI 98.8 to 99.47 %)"),
        ((0.223, 0.218, 0.25), PROBABILITY, "22.3 % (95 % CI 21.8 to 25 %)"),
    ],
)
def test_an_interval_differs_from_its_estimate(numbers, unit, text):
    """An estimate would seem to lie on its own bound."""
    assert str(Interval(*numbers, "", 100, 100, unit=unit)) == text


def test_drawn_percentiles_are_those_of_the_years():
    """The p99 on a slide could not be reproduced from `.years`."""
    lasts = stats.lognorm(1.5, scale=600)
    crash = {"fault": "down", "on": ["a"], "mtbf": "1y", "lasts": lasts}
    results = sengu.run(SMALL, {"faults": {"crash": crash}}, workers=1)
    minutes = results.years["total_downtime_s"] / 60
    ax = results.figure("ccdf").figure.axes[0]
    (p99,) = (line.get_xdata()[0] for line in ax.lines if line.get_marker() == "^")
    assert minutes.quantile(0.99, "lower") - 1e-6 <= p99 <= minutes.quantile(0.99, "higher") + 1e-6
