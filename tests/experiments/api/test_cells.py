"""Cells of a notebook: while they simulate, after an interruption, and as people guess them."""

from __future__ import annotations

import signal
import sys
from collections.abc import Iterator
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import IPython
import pytest

import sengu
from sengu.experiments.api import progress

SHORT: Any = {"horizon": "5d", "workers": 1}
ARGUMENTS: Any = {"designs": "deck-redis", "profiles": "cloud-2015", "years": 6, **SHORT}


class Interrupting(progress.Progress):
    """Somebody presses the stop button once the first chunk is there."""

    kept = 0

    def finished(self, runs: int) -> None:
        super().finished(runs)
        type(self).kept = self.done
        signal.raise_signal(signal.SIGINT)


@pytest.fixture(autouse=True)
def handler_of_a_terminal() -> Iterator[None]:
    """What a kernel has, whatever the suite was started by."""
    before = signal.signal(signal.SIGINT, signal.default_int_handler)
    yield
    signal.signal(signal.SIGINT, before)


@pytest.mark.parametrize("out", [None, "results"])
def test_an_interrupted_cell_goes_on(
    out: str | None, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """What was simulated for an hour would be lost."""
    arguments = {**ARGUMENTS, "out": out and tmp_path / out}
    monkeypatch.setattr(sys, "ps1", "In : ", raising=False)
    with monkeypatch.context() as patch:
        patch.setattr(progress, "Progress", Interrupting)
        with pytest.raises(KeyboardInterrupt) as interrupted:
            sengu.run(**arguments)
    assert 0 < Interrupting.kept < 6
    assert len(interrupted.traceback) == 3
    assert interrupted.value.__notes__ == [
        f"{Interrupting.kept} runs are kept: the same call goes on with them"
    ]
    begun = []
    monkeypatch.setattr(progress.Progress, "finished", lambda self, runs: begun.append(runs))
    # Another study leaves it alone.
    sengu.run("deck-redis", "clean-lab", years=1, **SHORT)
    begun.clear()
    results = sengu.run(**arguments)
    assert begun[0] == Interrupting.kept and sum(begun) == 6
    assert results.tables.runs.equals(sengu.run(**ARGUMENTS).tables.runs)


def test_a_cell_tells_how_long_it_will_take(monkeypatch: pytest.MonkeyPatch) -> None:
    """It would be silent for minutes."""
    shown: list[Any] = []
    monkeypatch.setattr(progress, "_WARM_UP_S", 0.0)
    monkeypatch.setattr(IPython, "get_ipython", lambda: SimpleNamespace(kernel=None))
    monkeypatch.setattr(
        IPython.display.DisplayHandle, "display", lambda self, data, raw: shown.append(data)
    )
    monkeypatch.setattr(
        IPython.display.DisplayHandle, "update", lambda self, data, raw: shown.append(data)
    )
    sengu.run(**ARGUMENTS)
    texts = [data.get("text/plain", "") for data in shown]
    assert texts[0] == "0 of 6 runs, estimating"
    assert "of 6 runs, about " in texts[-2] and texts[-2].endswith(" left")
    # Nothing of it stays in the notebook.
    assert shown[-1] == {}


def test_python_goes_on_with_a_study_of_the_shell(tmp_path: Path) -> None:
    """The advice was `sengu resume` and `--force`, which are no Python."""
    results = sengu.run(**ARGUMENTS, out=tmp_path)
    assert sengu.resume(tmp_path).tables.runs.equals(results.tables.runs)
    with pytest.raises(sengu.StudyRefused) as refused:
        sengu.run(**{**ARGUMENTS, "seed": 9}, out=tmp_path)
    assert "--" not in str(refused.value) and "force=True" in str(refused.value)


@pytest.fixture(scope="module")
def results() -> sengu.Results:
    """A study with a few incidents."""
    return sengu.run(**{**ARGUMENTS, "horizon": "60d", "years": 2})


def test_an_incident_is_an_id_a_row_or_a_place_among_the_worst(results: sengu.Results) -> None:
    """Only the id worked, and the others ended in an error of pandas."""
    worst = results.incidents()
    identity = worst["id"][1]
    for given in (
        identity,
        1,
        worst["id"].index[1],
        worst.iloc[1],
        worst.iloc[1:],
        dict(worst.iloc[1]),
    ):
        assert results.replay(given).incident["id"] == identity
    assert results.replay().incident["id"] == worst["id"][0]
    with pytest.raises(ValueError, match="incident: must be from 0 to"):
        results.replay(len(worst))
    with pytest.raises(sengu.IncidentError, match=r"see `results\.incidents\(\)`"):
        results.replay("nothing of this kind")


@pytest.mark.parametrize(
    ("name", "told"),
    [
        ("plot", "figure('ccdf') is a picture"),
        ("df", "tables.runs, tables.incidents and others are data frames"),
        ("to_frame", "tables.runs"),
        ("to_csv", "results.tables.incidents.to_csv('incidents.csv')"),
    ],
)
def test_what_other_libraries_have_is_pointed_to(
    results: sengu.Results, name: str, told: str
) -> None:
    """An AttributeError alone leaves a reader with the documentation."""
    with pytest.raises(AttributeError) as caught:
        getattr(results, name)
    assert told in str(caught.value)


def test_a_picture_takes_one_design_as_text(results: sengu.Results) -> None:
    """It was taken letter by letter: no design 'd'."""
    assert results.figure("ccdf", designs="deck-redis")
    with pytest.raises(ValueError, match="by: expected one of stage, cause"):
        results.figure("waterfall", by="causes")
    with pytest.raises(ValueError, match="did you mean 'ccdf'"):
        results.figure("cdf")
