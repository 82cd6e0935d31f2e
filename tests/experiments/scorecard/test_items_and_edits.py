"""The items of a scorecard name what they count, and a sweep knows today's value and its limits."""

import pytest

import sengu
from sengu.experiments.commands.base.current_values import EFFECTIVE_VALUES, find_current
from sengu.experiments.commands.base.variations import read_variations
from sengu.experiments.scorecard.fault_names import name_item
from sengu.experiments.study.plan import StudyPoint
from sengu.models.base.spec.base import StrictModel
from tests.support.figure_texts import read_texts
from tests.support.made_up_trials import TWO

ALONE = {"hosts": ["db", "w"], "redis": {"shop": ["db"]}, "applications": {"web": ["w"]}}


def crash(host, mttr, **fields):
    return {"fault": "down", "on": [host], "mtbf": "1y", "mttr": mttr, **fields}


def sweep_boot(faults, design=ALONE):
    vary = {"hosts.db.boot": ["1min", "10min"]}
    return sengu.sweep(design, {"faults": faults}, vary, precision=0.3, workers=1)


def test_the_fault_that_makes_most_of_the_rest_is_named():
    """The largest number on the slide would have no name."""
    rows = sweep_boot({"db": crash("db", "5min"), "web": crash("w", "2h")}).scorecard.grid.rows
    assert [(row.label, row.note) for row in rows if row.kind == "item"] == [
        ("Host db dies", ""),
        ("All other faults", "mostly: host w dies"),
    ]


def test_an_item_that_is_zero_everywhere_is_omitted():
    """A slide would spend a row on "All other faults 0 min"."""
    rows = sweep_boot({"db": crash("db", "5min")}).scorecard.grid.rows
    assert [row.label for row in rows if row.kind == "item"] == ["Host db dies"]


def test_a_sweep_reads_the_constraints_of_its_design():
    """The headline would say "Change" of a setting that the file freezes."""
    design = ALONE | {"constraints": {"keep": ["hosts"]}}
    sweep = sweep_boot({"db": crash("db", "5min")}, design)
    assert sweep.scorecard.headline.startswith("A constraint keeps") and sweep.best is None


@pytest.mark.parametrize(
    ("cause", "target", "per_year", "name"),
    [
        ("region-outage", "west", 1 / 340, "site west is lost for a day"),
        ("zone-cut", "east-west", 1 / 4, "the link east-west is cut"),
        ("zone-cut", "east-west", 1 / 40, "the link east-west is cut for minutes"),
    ],
)
def test_an_item_with_another_frequency_has_another_name(cause, target, per_year, name):
    """One page would lose the same site once in 100 years, and once in 340."""
    inputs = StudyPoint("d", TWO.spec, "p", sengu.profile("two-regions").spec)
    assert name_item(cause, target, inputs, per_year) == name


@pytest.mark.parametrize(
    ("store", "path", "values", "current"),
    [
        ({"version": "8.0"}, "replica-net-timeout", ["10s", "60s", "1h"], "60s"),
        ({"version": "5.6"}, "slave-net-timeout", ["10s", "60s", "1h"], "1h"),
        ({"version": "8.0"}, "replica-net-timeout", ["10s", "30s"], None),
        ({"version": "5.7"}, "sync-binlog", ["0", "1"], "1"),
    ],
)
def test_the_default_of_the_version_is_todays_value(store, path, values, current):
    """A headline would advise the value that the design has already."""
    design = sengu.design({
        "hosts": ["a", "b"],
        "mysql": {"db": {"master": "a", "replicas": ["b"], **store}},
        "applications": {"web": ["a"]},
    })  # fmt: skip
    path = f"mysql.db.{path}"
    found = find_current(design, sengu.profile("no-faults"), read_variations({path: values}), [])
    assert found.get(path) == current


@pytest.mark.parametrize(
    ("version", "option", "values", "current"),
    [
        ("8.0", "consistency", ["EVENTUAL", "BEFORE_ON_PRIMARY_FAILOVER"], "EVENTUAL"),
        (
            "8.4",
            "consistency",
            ["EVENTUAL", "BEFORE_ON_PRIMARY_FAILOVER"],
            "BEFORE_ON_PRIMARY_FAILOVER",
        ),
        ("8.0", "exit-state-action", ["OFFLINE_MODE", "READ_ONLY"], "READ_ONLY"),
        ("8.4", "exit-state-action", ["OFFLINE_MODE", "READ_ONLY"], "OFFLINE_MODE"),
    ],
)
def test_a_group_has_the_defaults_of_its_version(version, option, values, current):
    """A sweep of Group Replication would have no current value, and advise that very value."""
    design = sengu.design({
        "hosts": ["a", "b", "c"],
        "group-replication": {"db": {"members": ["a", "b", "c"], "version": version}},
        "applications": {"web": ["a"]},
    })  # fmt: skip
    path = f"group-replication.db.group-replication-{option}"
    found = find_current(design, sengu.profile("no-faults"), read_variations({path: values}), [])
    assert found.get(path) == current


def test_each_effective_value_names_an_option_and_a_property():
    """A renamed property would make every value of its option pass for the default."""
    sengu.design("deck-full")
    classes = [StrictModel]
    for model in classes:
        classes += model.__subclasses__()

    for option, effective in EFFECTIVE_VALUES.items():
        assert any(option in model.model_fields for model in classes), option
        assert any(isinstance(vars(model).get(effective), property) for model in classes), effective


def test_labels_keep_the_kind_of_the_figure():
    """Renaming a distribution would silently draw a scorecard instead."""
    mtbf = {"distribution": "weibull", "shape": 1, "mean": "90d"}
    rates = {"faults": {"crash": crash("db", "30min", mtbf=mtbf)}}
    vary = {"profile.faults.crash.mtbf.shape": [0.5, 3]}
    sweep = sengu.sweep(ALONE, rates, vary, precision=0.3, workers=1)

    for kind in (None, "nines", "curve"):
        plain = sweep.figure(kind).figure
        renamed = sweep.figure(kind, labels={0.5: "Early", 3: "Wear-out"}).figure
        assert len(renamed.axes) == len(plain.axes)
        assert "Wear-out" in " ".join(read_texts(renamed))

    with pytest.raises(ValueError, match=r"no swept value '7'; choose from 0\.5, 3"):
        sweep.figure(labels={7: "Late"})
