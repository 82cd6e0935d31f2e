"""Designs that differ in the order of hosts are different designs if a hosts file follows it."""

from functools import partial

import pytest

import sengu
from sengu.experiments.commands.base import studies
from sengu.experiments.commands.base.planning import StudyRequest, build_varied_study
from sengu.experiments.estimate import annual_tables
from sengu.experiments.estimate.annual import estimator
from sengu.experiments.study.spec_json import describe_changes, study_to_document
from sengu.experiments.text.design_differences import list_differences

FAR_FIRST = """\
hosts: {w: east, near: east, far: west}
consul:
  servers: [w]
  services: {api: {of: api, http-check: {name: api, interval: 10s}}}
names: {consul-template: {order: as-listed}}
applications:
  web: {instances: [w], calls: {api: {resolver: consul-template}}}
  api:
    instances: [far, near]
    traffic: internal
"""
NEAR_FIRST = FAR_FIRST.replace("[far, near]", "[near, far]")
CUTS = {"faults": {"cut": {"fault": "cut", "on": "site-paths", "mtbf": "10y", "lasts": "5min"}}}
INSTANCES = "applications.api.instances"
ORDERS = {INSTANCES: ["[near,far]", "[far,near]"]}


@pytest.fixture(autouse=True)
def small_sample(monkeypatch):
    effort = estimator.Effort(0.5, 200, min_occupancy=0.05)
    monkeypatch.setattr(estimator, "ROUGH", effort)
    monkeypatch.setattr(estimator, "FULL", effort)


@pytest.mark.parametrize("order", ["as-listed", "by-name", "shuffled"])
def test_the_order_of_instances_counts_where_it_is_read(order) -> None:
    """Different designs would share an estimate, or equal ones would be simulated twice."""
    far, near = (sengu.design(text.replace("as-listed", order)) for text in (FAR_FIRST, NEAR_FIRST))
    assert (far.spec != near.spec) == (order == "as-listed")
    assert bool(list_differences(far.spec, near.spec)) == (order == "as-listed")


def test_the_order_of_other_keys_does_not_count() -> None:
    """Sorting a file would make it another design."""
    text = FAR_FIRST.replace("w: east, near: east", "near: east, w: east")
    text = text.replace("name: api, interval: 10s", "interval: 10s, name: api")
    assert sengu.design(text) == sengu.design(FAR_FIRST)


@pytest.mark.parametrize(
    ("before", "after"),
    [
        (" [far, near]", " [near, far]"),
        ("\n    # slow\n    - far\n    - near", "\n    - near\n    # slow\n    - far"),
        (" {api1: far, api2: near}", " {api2: near, api1: far}"),
        ("\n      - far  # slow\n      - near", "\n      - near\n      - far  # slow"),
        (
            "\n      api1: far  # slow\n      api2: near",
            "\n      api2: near\n      api1: far  # slow",
        ),
    ],
)
def test_a_new_order_is_written_to_the_file(before, after) -> None:
    """`show --short` would print the old order, or give a comment to another host."""
    design = sengu.design(FAR_FIRST.replace(" [far, near]", before))
    changed = design.set(INSTANCES, ["near", "far"])
    assert changed.short_yaml == FAR_FIRST.replace(" [far, near]", after)


def test_a_directory_is_not_reused_for_another_order(tmp_path) -> None:
    """`--out` would answer with the figures of the file before it was edited."""
    far, near = (
        build_varied_study(text, CUTS, [("shop", [])], StudyRequest())
        for text in (FAR_FIRST, NEAR_FIRST)
    )
    assert not describe_changes(study_to_document(far), far, tmp_path)
    changes = describe_changes(study_to_document(far), near, tmp_path)
    assert changes == "the order of api in shop: was far, near, now near, far"


def test_each_order_has_its_own_estimate(tmp_path) -> None:
    """A sweep of the order would report no effect, or take the wrong row as the current one."""
    sweep = sengu.sweep(FAR_FIRST, CUTS, ORDERS, workers=1, out=tmp_path)
    downtime = sweep.frame.set_index("instances")["downtime_min_per_year"]
    assert downtime["[near,far]"] == 0 < downtime["[far,near]"]
    assert [column.label for column in sweep.scorecard.grid.columns if "today" in column.notes] == [
        "far, near"
    ]

    reopened = sengu.open_study(tmp_path)
    assert reopened.frame.equals(sweep.frame)
    assert "Warning" not in str(reopened)


def test_a_stored_shared_table_opens_whole_with_a_warning(tmp_path, monkeypatch) -> None:
    """A study of sengu 0.13.0 would be overwritten, or its wrong tie would be believed."""
    with monkeypatch.context() as patch:
        as_released = partial(annual_tables.group_points, design_key=dict)
        for module in (studies, annual_tables):
            patch.setattr(module, "group_points", as_released)
        saved = sengu.sweep(FAR_FIRST, CUTS, ORDERS, workers=1, out=tmp_path)
    (table,) = (tmp_path / "annual").iterdir()
    content = table.read_bytes()

    monkeypatch.delattr(estimator, "Integration")
    reopened = sengu.open_study(tmp_path)
    assert reopened.frame.equals(saved.frame)
    assert table.read_bytes() == content

    warning = "figures of instances=[far,near] were computed with the order of hosts of"
    assert warning in " ".join(str(reopened).split())
    assert warning in " ".join(reopened.json()["notes"])
    assert warning in reopened.conclusion
    assert "no effect" not in str(saved)
