"""An assessment is a value for Python, JSON and a CI job."""

import json
from pathlib import Path

import pytest

import sengu
from sengu.experiments.cli import main

pytestmark = pytest.mark.usefixtures("few_trials")

DESIGN = """\
hosts: [a, b, c]
redis: {shop: {master: a, replicas: [b], appendonly: yes}}
sentinel: {shop: {processes: [a, b, c], down-after-milliseconds: 50s}}
applications: {web: {instances: [b, c], stores: [shop]}}
"""
CRASHES = "faults: {crash: {fault: down, on: hosts, mtbf: 1y, mttr: 20min}}\n"
WORDS = ["shop.yaml", "--profile", "crashes.yaml", "--workers", "1"]


@pytest.fixture(autouse=True)
def files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("shop.yaml").write_text(DESIGN)
    Path("crashes.yaml").write_text(CRASHES)


def flatten(text: object) -> str:
    return " ".join(str(text).split())


def test_the_answer_is_a_value() -> None:
    """A notebook could read the screen, but not use its figures or its improved design."""
    answer = sengu.assess("shop.yaml", "crashes.yaml", workers=1)
    assert "an average year has" in flatten(answer) and answer.errors == []
    assert "placement" in answer.outcomes.frame

    assert answer.improved.spec == sengu.Design.of("shop.yaml", answer.steps[-1]["set"]).spec
    assert "down-after-milliseconds: 5s" in answer.improved.short_yaml

    with_steps = answer.json()["with_steps"]["metrics"]["downtime_min_per_year"]
    assert with_steps["estimate"] < answer.estimate.frame["downtime_min_per_year"].item()


def test_configuration_files_are_assessed() -> None:
    """Python would need a design file first."""
    Path("sentinel.conf").write_text("sentinel monitor shop 127.0.0.1 6379 2\n")
    answer = sengu.assess("sentinel.conf", "crashes.yaml", workers=1, no_fixes=True)

    assert answer.findings and answer.design.deployment is not None
    assert answer.steps == [] and answer.json()["with_steps"] is None


def test_the_errors_are_those_of_check() -> None:
    """A script would take a design for correct that `sengu check` rejects."""
    answer = sengu.assess("sentinel-2-hosts", "crashes.yaml", workers=1, no_fixes=True)
    checked = flatten(sengu.check("sentinel-2-hosts"))
    assert answer.errors and all(error["rule"] in checked for error in answer.errors)


@pytest.mark.parametrize(("slo", "code"), [("90%", 0), ("99.9999%", 1)])
def test_an_slo_decides_the_exit_code(slo: str, code: int, capsys) -> None:
    """A CI job would need a second command, and a second wait, for its SLO."""
    assert main([*WORDS, "--no-fixes", "--slo", slo]) == code
    assert slo.removesuffix("%") in capsys.readouterr().out

    assert main([*WORDS, "--no-fixes", "--slo", slo, "--json"]) == code
    assert {"estimate", "errors", "findings", "outcomes", "steps", "with_steps"} <= set(
        json.loads(capsys.readouterr().out)
    )


def test_json_needs_one_design(capsys) -> None:
    """A script would get the last of several designs, without a word."""
    assert main(["sentinel-2-hosts", *WORDS, "--json"]) == 2
    assert "--json needs one design and one profile" in capsys.readouterr().err
