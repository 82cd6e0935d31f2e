"""Swept lists and distributions have readable labels."""

import pytest

from sengu.experiments.estimate.analysis.sweep.labels import label_values
from sengu.experiments.text.parameter_names import name_swept

RANDOM = '{"distribution": "exponential", "mean": "90d"}'
WEAR = '{"distribution": "weibull", "shape": 3.0, "scale": "14.4w"}'
OFTEN = "{law: exponential, mean: 30d}"


@pytest.mark.parametrize(
    ("texts", "labels"),
    [
        (["007", "7.0", "no"], ["007", "7.0", "no"]),
        (['["db2", "db1"]', "[db1,db2]", "[]"], ["db2, db1", "db1, db2", "none"]),
        (["{s1: a, s2: [b, c]}", "{reset: yes}"], ["s1: a, s2: (b, c)", "reset: yes"]),
        ([RANDOM, WEAR], ["exponential", "Weibull, shape 3"]),
        ([RANDOM, OFTEN], ["exponential, mean 90d", "exponential, mean 30d"]),
        (["1y", OFTEN], ["1y", "exponential, mean 30d"]),
        (
            ["{law: uniform, low: 1s, high: 5s}", "{law: uniform, low: 2s, high: 4s}"],
            ["uniform(1s to 5s)", "uniform(2s to 4s)"],
        ),
        (["[a]", "a"], ["[a]", "a"]),
        (["[a", "{b"], ["[a", "{b"]),
    ],
)
def test_labels_are_short_and_distinct(texts, labels):
    """A tick would show JSON, or two values would share a label."""
    assert list(label_values(texts).values()) == labels


@pytest.mark.parametrize(
    ("other", "name"), [(WEAR, "crash distribution"), (OFTEN, "MTBF of crash")]
)
def test_a_title_names_what_differs(other, name):
    """A title would say that the MTBF hardly matters, although only the shape was varied."""
    points = [{"design": text, "values": {"crash.mtbf": text}} for text in (RANDOM, other)]
    document = {"points": points, "designs": {point["design"]: {} for point in points}}
    assert name_swept(document, ["crash.mtbf"]) == {"crash.mtbf": name}
