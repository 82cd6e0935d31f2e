"""``sengu run --estimator incident``: what it prints, and how it refuses."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator

import pytest

from sengu.experiments.cli import main
from sengu.experiments.cli.advanced_options import INCIDENTS
from sengu.experiments.commands.run import rare_events
from sengu.experiments.results.formatting import format_range
from sengu.experiments.study.estimators.importance_sampling import study
from sengu.experiments.study.estimators.importance_sampling.study import (
    IncidentOrder,
    IncidentStudy,
    Map,
)

WORDS = ("run", "deck-redis", "--profile", "clean-lab", "--estimator", "incident")
SMALL = ("--incidents", "1", "--workers", "1")


@pytest.fixture(scope="module", autouse=True)
def each_study_once() -> Iterator[None]:
    """What differs in its printing alone is simulated once."""
    simulated, kept = rare_events.run_incident_study, dict[str, IncidentStudy]()

    def once(
        order: IncidentOrder, map_over: Map, progress: Callable[[int], object]
    ) -> IncidentStudy:
        key = repr(order)
        if key not in kept:
            kept[key] = simulated(order, map_over, progress)
        return kept[key]

    with pytest.MonkeyPatch.context() as patch:
        # Half of what a real study has at the least: only its printing is tried here.
        patch.setattr(study, "_LEAST_STREAMS", 16)
        patch.setattr(rare_events, "run_incident_study", once)
        yield


@pytest.mark.slow
def test_the_table_and_json_tell_the_same_study(capsys: pytest.CaptureFixture[str]) -> None:
    """Columns that run over the edge, or a mean in another unit than its label says."""
    assert main([*WORDS, *SMALL]) == 0
    printed = capsys.readouterr().out
    assert "downtime, min/year, under clean-lab, one incident at a time" in printed
    assert "512" in printed and "95 % interval" in printed
    assert max(map(len, printed.splitlines())) <= 100

    assert main([*WORDS, *SMALL, "--json"]) == 0
    whole = json.loads(capsys.readouterr().out)
    (row,) = whole["rows"]
    assert (whole["seed"], whole["estimator"]) == (0, "incident")
    assert row["metric"] == "downtime, min/year" and row["incidents"] == 512
    assert 0.1 < row["estimate"] < 50 and row["low"] < row["estimate"] < row["high"]
    assert format_range(row["low"], row["high"]) in printed
    assert row["seen"] >= row["effective"] > 1 and row["states"] >= 1


@pytest.mark.parametrize(
    ("words", "complaint"),
    [
        (("--years", "5"), "--years has no effect with --estimator incident; leave it out"),
        (("--out", "x"), "--out has no effect"),
        (("--precision", "5%"), "--precision has no effect"),
        (("--metric", "page"), "got 'page'; did you mean 'pages'?"),
        (
            ("--metric", "pages", "--metric", "downtime"),
            "takes one metric; run downtime separately",
        ),
        (("--incidents", "0"), "--incidents"),
        (("--estimator", "incidnet"), "did you mean 'incident'?"),
        (("--profile", "no-faults"), "no fault of the profile strikes anything"),
    ],
)
def test_what_cannot_be_done_is_told(
    words: tuple[str, ...], complaint: str, capsys: pytest.CaptureFixture[str]
) -> None:
    """A traceback, or an option that silently does nothing."""
    at = WORDS.index(words[0]) if words[0] in WORDS else len(WORDS)
    assert main([*WORDS[:at], *WORDS[at + 2 :], *words]) == 2
    printed = capsys.readouterr()
    assert complaint in " ".join(printed.err.split()) and not printed.out


def test_python_and_the_command_simulate_equally_many() -> None:
    """Two answers to one question."""
    assert IncidentOrder.incidents == INCIDENTS


def test_incidents_mean_nothing_to_years(capsys: pytest.CaptureFixture[str]) -> None:
    """A user who believes that rare events were forced."""
    assert main(["run", "deck-redis", "--profile", "clean-lab", "--incidents", "10"]) == 2
    assert "--incidents has no effect with --estimator years" in capsys.readouterr().err
