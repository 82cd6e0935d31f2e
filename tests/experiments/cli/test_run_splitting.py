"""Output and error messages of ``sengu run --estimator splitting``."""

from __future__ import annotations

import json

import pytest

import sengu
from sengu.experiments.cli import main
from sengu.experiments.cli.advanced_options import SPLITS
from sengu.experiments.study.estimators.splitting.study import SplittingConfig

COMMAND = ("run", "deck-redis", "--profile", "clean-lab", "--estimator", "splitting")
SMALL = ("--years", "4", "--horizon", "300d", "--splits", "2,3", "--workers", "1")


def test_the_table_is_readable(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, lines would overflow the terminal, or a metric would lack its unit."""
    assert main([*COMMAND, *SMALL, "--metric", "split-brain"]) == 0
    printed = capsys.readouterr().out
    assert "split brain, s/run, under clean-lab, split 2 x 3" in printed
    assert "95 % CI" in printed and "(rough, " in printed
    assert max(map(len, printed.splitlines())) <= 100


@pytest.mark.slow
def test_json_and_python_agree(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, Python and the command line would give different results."""
    assert main([*COMMAND, *SMALL, "--json"]) == 0
    document = json.loads(capsys.readouterr().out)
    (row,) = document["rows"]
    assert (document["seed"], document["estimator"], row["roots"]) == (0, "splitting", 4)
    assert row["low"] <= row["estimate"] <= row["high"] and row["branches"] > 4
    frame = sengu.splitting("deck-redis", "clean-lab", years=4, splits=[2, 3], horizon="300d").frame
    assert frame.loc[0, "estimate"] == row["estimate"] and frame.loc[0, "z"] == row["z"]


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (
            ("--incidents", "5"),
            "--incidents has no effect with --estimator splitting; leave it",
        ),
        (("--precision", "5%"), "--precision has no effect"),
        (("--metric", "pages"), "splitting estimates downtime or split-brain; got 'pages'"),
        (("--splits", "1,0"), "--splits: must be at least 1, not 0"),
        (("--splits", "eight"), "positive whole numbers, for example 1,8,8; got 'eight'"),
        (("--splits", "1000,1000"), "a product of at most 100,000"),
        (("--estimator", "splittng"), "did you mean 'splitting'?"),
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


def test_python_refuses_what_the_command_refuses() -> None:
    """If this fails, an invalid argument would end in a traceback from deep inside the
    estimator.
    """
    for bad in (
        {"metric": "pages"},
        {"splits": ()},
        {"splits": 3},
        {"splits": [1000] * 3},
        {"years": 0},
    ):
        with pytest.raises(ValueError, match=f"^({'|'.join(bad)}): "):
            sengu.splitting("deck-redis", "clean-lab", **bad)  # type: ignore[arg-type]


def test_splits_are_rejected_for_whole_years(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, users would believe that splitting had been used."""
    assert main(["run", "deck-redis", "--profile", "clean-lab", "--splits", "1,2"]) == 2
    assert "--splits has no effect with --estimator years" in capsys.readouterr().err


def test_python_and_the_command_have_the_same_default_splits() -> None:
    """If this fails, Python and the command line would give different results by default."""
    assert ",".join(map(str, SplittingConfig.splits)) == SPLITS
