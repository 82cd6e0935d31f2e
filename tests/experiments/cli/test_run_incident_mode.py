"""Output and error messages of ``sengu run --estimator incident``."""

from __future__ import annotations

import json

import pytest

from sengu.experiments.cli import main
from sengu.experiments.cli.advanced_options import INCIDENTS
from sengu.experiments.results.formatting import format_range
from sengu.experiments.study.estimators.incident_mode import IncidentConfig

COMMAND = ("run", "deck-redis", "--profile", "clean-lab", "--estimator", "incident")
SMALL = ("--incidents", "200", "--workers", "1")


@pytest.mark.slow
def test_the_table_and_json_agree(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, lines would overflow the terminal, or the mean's unit would not match its
    label.
    """
    assert main([*COMMAND, *SMALL]) == 0
    printed = capsys.readouterr().out
    assert "downtime, min/year, under clean-lab, one incident at a time" in printed
    assert "95 % CI" in printed
    assert max(map(len, printed.splitlines())) <= 100

    assert main([*COMMAND, *SMALL, "--json"]) == 0
    document = json.loads(capsys.readouterr().out)
    (row,) = document["rows"]
    assert (document["seed"], document["estimator"]) == (0, "incident")
    assert row["metric"] == "downtime, min/year" and row["incidents"] >= 200
    assert 0.1 < row["estimate"] < 50 and row["low"] < row["estimate"] < row["high"]
    assert format_range(row["low"], row["high"]) in printed
    assert row["seen"] >= row["effective"] > 1 and row["states"] >= 1


@pytest.mark.parametrize(
    ("arguments", "message"),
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
        (("--profile", "no-faults"), "no fault of the profile affects anything"),
    ],
)
def test_invalid_options_are_reported(
    arguments: tuple[str, ...], message: str, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, an invalid option would cause a traceback, or be silently ignored."""
    index = COMMAND.index(arguments[0]) if arguments[0] in COMMAND else len(COMMAND)
    assert main([*COMMAND[:index], *COMMAND[index + 2 :], *arguments]) == 2
    printed = capsys.readouterr()
    assert message in " ".join(printed.err.split()) and not printed.out


def test_python_and_the_command_have_the_same_default() -> None:
    """If this fails, Python and the command line would give different results by default."""
    assert IncidentConfig.incidents == INCIDENTS


def test_incidents_are_rejected_for_whole_years(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, users would believe that rare events had been forced."""
    assert main(["run", "deck-redis", "--profile", "clean-lab", "--incidents", "10"]) == 2
    assert "--incidents has no effect with --estimator years" in capsys.readouterr().err
