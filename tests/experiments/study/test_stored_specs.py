"""A stored study gets more years after a shipped profile has gained a value."""

import json
from pathlib import Path

import pytest

import sengu
from sengu.experiments.results.checksums import COMPLETE, digest
from sengu.experiments.study.spec_json import SPEC, encode_document

FELT_FROM = "profile.faults.live-migration.felt-from"


def _run(years: int, out: Path | None, *settings: str) -> sengu.Results:
    return sengu.run(
        "sentinel-2-hosts",
        "evidence-2026",
        years=years,
        horizon="20d",
        workers=1,
        out=out,
        settings=settings,
    )


@pytest.fixture
def stored(tmp_path: Path) -> Path:
    """A study from a release whose profile had no `felt-from`."""
    _run(1, tmp_path, f"{FELT_FROM}=null")
    document = json.loads((tmp_path / SPEC).read_text())
    del document["profiles"]["evidence-2026"]["faults"]["live-migration"]["felt-from"]
    _save_as_release(tmp_path, document)
    return tmp_path


def _save_as_release(directory: Path, document: dict) -> None:
    content = encode_document(document | {"source": "0" * 12})
    (directory / SPEC).write_bytes(content)
    marker = {"runs": 1, "failed": 0, "spec": digest(content), "years": 1}
    (directory / COMPLETE).write_text(json.dumps(marker))


def test_the_same_command_continues_with_the_stored_profile(stored: Path) -> None:
    """If this fails, after an upgrade, the only advice would be to delete the stored years."""
    with pytest.warns(UserWarning, match="continuing with the stored design .*felt-from"):
        continued = _run(2, stored).tables.runs
    assert continued.equals(_run(2, None, f"{FELT_FROM}=null").tables.runs)


@pytest.mark.parametrize("setting", [f"{FELT_FROM}=1s", "profile.people.crew=7"])
def test_a_value_that_the_user_sets_is_never_dropped(stored: Path, setting: str) -> None:
    """If this fails, a what-if would silently be answered with the years of another profile."""
    with pytest.raises(sengu.StudyRefused, match="contains another complete study"):
        _run(2, stored, setting)


def test_a_shipped_value_that_was_unset_stays_unset(tmp_path: Path) -> None:
    """If this fails, a released program that runs a shipped design again would be refused."""
    study = {"profile": "clean-lab", "horizon": "20d", "workers": 1, "out": tmp_path}
    sengu.run("patroni-3-hosts", years=1, settings=["applications.app.restart=null"], **study)
    _save_as_release(tmp_path, json.loads((tmp_path / SPEC).read_text()))
    with pytest.warns(UserWarning, match="continuing with the stored design .*restart"):
        assert len(sengu.run("patroni-3-hosts", years=2, **study).tables.runs) == 2
