"""Split brain and lost writes are reported for each data store."""

import json
import re
from pathlib import Path

import pytest

import sengu
from sengu.experiments.results.checksums import COMPLETE

TWO_STORES = """
hosts: {a: east, b: west, c: west, d: east, web: west}
redis: {sessions: [a, b], carts: {master: d}}
sentinel: {sessions: [a, b, c]}
applications: {shop: {instances: [web], stores: [sessions, carts]}}
"""
OFTEN = """
title: Sites that lose each other every other day
faults:
  cut: {fault: cut, on: site-paths, every: 1d, lasts: 10min, source: assumed}
"""


@pytest.fixture(name="stored_study", scope="module")
def _stored_study(tmp_path_factory: pytest.TempPathFactory) -> Path:
    place = tmp_path_factory.mktemp("stores")
    (place / "two.yaml").write_text(TWO_STORES)
    (place / "often.yaml").write_text(OFTEN)
    stored_study = place / "kept"
    sengu.run(
        place / "two.yaml", place / "often.yaml", years=2, horizon="8d", out=stored_study, workers=1
    )
    return stored_study


def test_per_store_metrics_add_up_to_the_total(stored_study: Path) -> None:
    """If this fails, lost writes would be attributed to the wrong store, or to none."""
    results = sengu.open_study(stored_study)
    runs, stores = results.tables.runs, results.tables.stores
    by_store = stores.groupby("store")[["split_brain_s", "writes_lost"]].sum()
    assert by_store["writes_lost"].sum() == pytest.approx(runs["writes_lost"].sum())
    assert by_store.loc["sessions", "split_brain_s"] == pytest.approx(runs["split_brain_s"].sum())
    assert runs["split_brain_s"].sum() > 0 == by_store.loc["carts", "split_brain_s"]
    assert re.search(r"\n    sessions \d.*, carts none seen", str(results))


def test_years_without_the_stores_table_do_not_count_as_harmless(stored_study: Path) -> None:
    """If this fails, years from an earlier version would count as if no store had lost a write."""
    complete = stored_study / COMPLETE
    document = json.loads(complete.read_text())
    del document["tables"], document["checksum"]
    complete.write_text(json.dumps(document))
    assert sengu.open_study(stored_study).tables.stores.empty
