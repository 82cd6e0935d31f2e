"""Use in a notebook: progress, interruption, and hints for guessed names."""

import signal
import sys
from collections.abc import Iterator
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import IPython
import pytest

import sengu
from sengu.experiments.display import progress
from sengu.experiments.display.hints import reword_hints

SHORT: Any = {"horizon": "5d", "workers": 1}
ARGUMENTS: Any = {"designs": "deck-redis", "profile": "cloud-2015", "years": 6, **SHORT}


class Interrupting(progress.Progress):
    """Simulates pressing the stop button after the first chunk."""

    saved = 0

    def finished(self, runs: int) -> None:
        super().finished(runs)
        type(self).saved = self.done
        signal.raise_signal(signal.SIGINT)


@pytest.fixture(autouse=True)
def default_sigint_handler() -> Iterator[None]:
    """Install the SIGINT handler of a Jupyter kernel, however the suite was started."""
    previous = signal.signal(signal.SIGINT, signal.default_int_handler)
    yield
    signal.signal(signal.SIGINT, previous)


@pytest.mark.parametrize("out", [None, "results"])
def test_interrupted_cell_resumes(
    out: str | None, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, an hour of simulation would be lost."""
    arguments = {**ARGUMENTS, "out": out and tmp_path / out}
    monkeypatch.setattr(sys, "ps1", "In : ", raising=False)
    with monkeypatch.context() as patch:
        patch.setattr(progress, "Progress", Interrupting)
        with pytest.raises(KeyboardInterrupt) as interrupted:
            sengu.run(**arguments)
    assert 0 < Interrupting.saved < 6
    assert len(interrupted.traceback) == 3
    assert interrupted.value.__notes__ == [
        f"{Interrupting.saved} runs are saved; repeat the call to resume"
    ]
    reported = []
    monkeypatch.setattr(progress.Progress, "finished", lambda self, runs: reported.append(runs))
    # A different study does not discard the saved runs.
    sengu.run("deck-redis", "clean-lab", years=1, **SHORT)
    reported.clear()
    results = sengu.run(**arguments)
    assert reported[0] == Interrupting.saved and sum(reported) == 6
    assert results.tables.runs.equals(sengu.run(**ARGUMENTS).tables.runs)


def test_cell_shows_a_time_estimate(monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, a cell would be silent for minutes."""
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
    # The bar is removed at the end.
    assert shown[-1] == {}


def test_python_resumes_a_stored_study(tmp_path: Path) -> None:
    """If this fails, an error would suggest `sengu resume` and `--force` to a Python caller."""
    results = sengu.run(**ARGUMENTS, out=tmp_path)
    assert sengu.resume(tmp_path).tables.runs.equals(results.tables.runs)
    with pytest.raises(sengu.StudyRefused) as refused:
        sengu.run(**{**ARGUMENTS, "seed": 9}, out=tmp_path)
    assert "--" not in str(refused.value) and "force=True" in str(refused.value)


@pytest.fixture(scope="module")
def results() -> sengu.Results:
    """A study with a few incidents."""
    return sengu.run(**{**ARGUMENTS, "horizon": "60d", "years": 2})


def test_incident_is_selected_by_id_row_or_rank(results: sengu.Results) -> None:
    """If this fails, only an id would work, and a row or rank would raise a pandas error."""
    worst = results.incidents()
    identity = worst["id"][1]
    for selector in (
        identity,
        1,
        worst["id"].index[1],
        worst.iloc[1],
        worst.iloc[1:],
        dict(worst.iloc[1]),
    ):
        assert results.replay(selector).incident["id"] == identity
    assert results.replay().incident["id"] == worst["id"][0]
    with pytest.raises(ValueError, match="incident: must be from 0 to"):
        results.replay(len(worst))
    with pytest.raises(sengu.IncidentError, match=r"see `results\.incidents\(\)`"):
        results.replay("nothing of this kind")


@pytest.mark.parametrize(
    ("name", "hint"),
    [
        ("plot", "figure('ccdf') draws a figure"),
        ("df", "frame has a row for each design"),
        ("runs", "tables.runs"),
        ("to_csv", "results.frame.to_csv('designs.csv')"),
    ],
)
def test_pandas_style_attributes_give_a_hint(results: sengu.Results, name: str, hint: str) -> None:
    """If this fails, a bare AttributeError would send the user to the documentation."""
    with pytest.raises(AttributeError) as caught:
        getattr(results, name)
    assert hint in str(caught.value)


def test_figure_accepts_one_design_as_a_string(results: sengu.Results) -> None:
    """If this fails, the name would be iterated letter by letter: no design 'd'."""
    assert results.figure("ccdf", designs="deck-redis")
    with pytest.raises(ValueError, match="by: expected one of cause, fault, stage"):
        results.figure("waterfall", by="causes")
    with pytest.raises(ValueError, match="did you mean 'ccdf'"):
        results.figure("cdf")


def test_str_returns_the_text_in_a_kernel(monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, `print(results)` would display fragments and print nothing."""
    trials = sengu.inject("sentinel-3-hosts", "down a at 60s", workers=1)
    in_script = str(trials)
    monkeypatch.setattr("rich.console._is_jupyter", lambda: True)
    assert str(trials) == in_script != ""


@pytest.mark.parametrize(
    ("hint", "python"),
    [
        (
            "Your rate: --set profile.faults.a.mtbf=1y",
            'Your rate: profile.set("faults.a.mtbf", "1y")',
        ),
        ("If so: --set a.b=yes, and likewise.", 'If so: design.set("a.b", "yes"), and likewise.'),
        ("(--set a=0.5 --set\n 'b=[c, d]').", '(design.set("a", "0.5").set("b", "[c, d]")).'),
        ("For a WAN: --profile two-regions.", 'For a WAN: profile="two-regions".'),
        ("Without --years, use --json.", "Without years=, use .json()."),
        ("Run sengu inject a --until 5m --set a=b", None),
        ("     patronictl edit-config --set ttl=20", None),
        ("mysqlfailover's --ping has no effect", None),
    ],
)
def test_hints_name_python_arguments(hint: str, python: str | None) -> None:
    """If this fails, a notebook would suggest an option, or garble a command."""
    assert reword_hints(hint) == (python or hint)
