"""A single-valued option that is given twice is rejected."""

import pytest

from sengu.experiments.cli import main

STUDY = ["deck-redis", "--profile", "no-faults", "--years", "1", "--horizon", "1d"]
QUORUM = "sentinel.foo.quorum"
CASES = [
    (
        ["faults", "deck-redis", "--profile", "x", "--profile", "y"],
        "faults --profile is given 2 times, but takes one value",
    ),
    (["run", *STUDY, "--seed=1", "--seed", "2"], "run --seed is given 2 times"),
    (["run", *STUDY, "--years", "2", "--years", "3"], "run --years is given 3 times"),
    (
        ["inject", "deck-redis", "--until", "1s", "--until", "2s"],
        "inject --until is given 2",
    ),
    (["plot", "ccdf", "x", "--profile", "a", "--profile", "b"], "plot --profile is given 2 times"),
    (
        ["run", *STUDY, "--set", f"{QUORUM}=1", "--set", f"{QUORUM}=2"],
        f"--set {QUORUM} is given twice (1 and 2); remove one",
    ),
    (
        ["show", "deck-redis", "--set", f"{QUORUM}=1", "--set", f"{QUORUM} =2"],
        f"--set {QUORUM}",
    ),
    (
        ["inject", "deck-redis", "--fault", "x", "--set", f"{QUORUM}=1", "--set", f"{QUORUM}=2"],
        f"--set {QUORUM} is given twice",
    ),
    (
        ["sweep", *STUDY, "--vary", f"{QUORUM}=1,2", "--vary", f"{QUORUM}=1,3"],
        f"--vary {QUORUM} is given twice (1,2 and 1,3)",
    ),
    (
        ["sweep", *STUDY, "--vary", f"{QUORUM}=1,2", "--set", f"{QUORUM}=1"],
        f"--set: {QUORUM} is also given with --vary; remove one of the two",
    ),
    (
        ["sensitivity", *STUDY, "--vary", f"{QUORUM}=1,2", "--vary", f"{QUORUM}=1,3"],
        f"--vary {QUORUM} is given twice",
    ),
    (
        ["review", *STUDY, "--sensitivity", f"{QUORUM}=1,2", "--sensitivity", f"{QUORUM}=1,3"],
        f"--sensitivity {QUORUM} is given twice",
    ),
]


@pytest.mark.parametrize(
    ("words", "message"), CASES, ids=[" ".join(case[0])[-60:] for case in CASES]
)
def test_repeated_option_is_rejected(
    words: list[str], message: str, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, the first of two values would be dropped silently."""
    assert main(words) == 2
    captured = capsys.readouterr()
    assert captured.out == "" and captured.err.count("\n") == 1
    assert captured.err.startswith(f"sengu: {message}")


def test_the_base_of_a_sensitivity_can_be_set(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, a sensitivity analysis could start only from the shipped values."""
    words = [*STUDY, "--workers", "1", "--vary", f"{QUORUM}=1,3", "--set", f"{QUORUM}=2"]
    assert main(["sensitivity", *words]) == 0
    assert capsys.readouterr().err == ""
