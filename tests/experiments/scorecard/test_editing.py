"""The user chooses the rows and the labels of a scorecard's figure."""

import pytest

import sengu
from tests.support.figure_texts import read_texts, read_title, require_slide

SHOP = {
    "hosts": {"a": "east", "b": "west", "c": "west", "w": "west"},
    "redis": {"shop": {"master": "a", "replicas": ["b"]}},
    "sentinel": {"shop": {"processes": ["a", "b", "c"]}},
    "applications": {"web": ["w"]},
}
CRASHES = {"faults": {"crash": {"fault": "down", "on": "hosts", "mtbf": "1y", "mttr": "20min"}}}


@pytest.fixture(scope="module")
def sweep():
    return sengu.sweep(SHOP, CRASHES, {"sentinel.shop.quorum": [2, 3]}, precision=0.5, workers=1)


def draw(sweep, **options):
    return [" ".join(text.split()) for text in read_texts(sweep.figure(**options).figure)]


def test_rows_are_chosen_and_ordered(sweep):
    """A slide could not show the fault that its audience asks about."""
    texts = draw(sweep, rows=["downtime", "down w", "hang a for 10s", "writes-lost"])
    labels = ["Downtime a year", "Host w dies", "The Redis master's host hangs for 10s"]
    assert [text for text in texts if text in labels] == labels
    assert texts.index("Lost writes a year") > texts.index(labels[-1])
    assert "The Redis master's host dies" not in texts

    # Both faults were simulated for this figure.
    assert texts.count("down") == 2 and texts.count("10 s") == 2


def test_a_headline_names_no_row_that_was_dropped(sweep):
    """An edited slide would give a reason that it does not show."""
    assert "lost writes" in sweep.scorecard.headline
    title = read_title(sweep.figure(rows="down a").figure)
    assert title == "Keep the quorum at 2: 3 has no failover"


def test_labels_replace_any_column_or_row(sweep):
    """A slide would need editing by hand."""
    labels = {3: "All $three$", "quorum=2": "Majority", "downtime": "Outage", "down a": "Crash"}
    figure = sweep.figure(labels=labels | {"All other faults": "Rest"}).figure
    require_slide(figure, values=["Majority", "Outage", "Crash", "Rest"])
    assert not {"Downtime a year", "3"} & set(read_texts(figure))


def test_intervals_are_drawn_on_request(sweep):
    """A slide would be crowded by default, or could not show its uncertainty at all."""
    for intervals in (False, True):
        figure = sweep.figure(intervals=intervals).figure
        assert any(each.get_gid() == "ci" for each in figure.axes[0].collections) == intervals
        assert ("Lines: 95 % CI." in " ".join(read_texts(figure))) == intervals


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"rows": ["downtme"]}, "rows: .*downtime"),
        ({"rows": ["down x"]}, "rows: .*'x'"),
        ({"rows": ["explode a"]}, "rows: .*explode"),
        ({"rows": []}, "rows: expected metrics and faults"),
        ({"rows": ["needs"]}, "rows: name at least one"),
        ({"rows": 3}, "rows: a scorecard takes the names"),
        ({"rows": ["split-brain-risk:cart"]}, "rows: this study has no estimate"),
        ({"labels": {"Downtme": "x"}}, "labels: no column or row 'Downtme'"),
        ({"labels": ["x"]}, "labels: expected a dict"),
        ({"kind": "ccdf", "labels": {"2": "x"}}, "labels: applies only to scorecard"),
    ],
)
def test_a_wrong_edit_is_refused(sweep, options, message):
    """A misspelt row or label would be ignored."""
    with pytest.raises(ValueError, match=message):
        sweep.figure(**options)
