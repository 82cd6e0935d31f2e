"""A comparison or a sweep answers the same after `resume`, and takes an SLO as `run` does."""

import json
from contextlib import contextmanager
from pathlib import Path

import pytest

import sengu
from sengu.experiments.cli import main
from sengu.experiments.estimate import context
from sengu.experiments.study import storage
from tests.support.few_trials import one_trial_each

WEB = """\
hosts: {a: east, b: %s}
applications: {web: {instances: [a, b], calls: [api]}, api: {instances: [a, b]}}
"""
RARE = """\
faults:
  host-crash: {fault: down, on: hosts, mtbf: 2y, lasts: 10min}
  zone-cut: {fault: cut, on: site-paths, mtbf: 2y, lasts: 20min}
"""
OPTIONS = ["--profile", "rare.yaml", "--workers", "1"]
COMPARE = ["compare", "apart.yaml", "together.yaml", *OPTIONS]
SWEEP = ["sweep", "apart.yaml", "--vary", "hosts.b=east,west", *OPTIONS]
METHODS = pytest.mark.parametrize("method", [[], ["--years", "4"]], ids=["annual", "years"])


@pytest.fixture(autouse=True)
def _files(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("apart.yaml").write_text(WEB % "west", encoding="utf-8")
    Path("together.yaml").write_text(WEB % "east", encoding="utf-8")
    Path("rare.yaml").write_text(RARE, encoding="utf-8")
    with one_trial_each():
        yield


@METHODS
def test_a_reopened_comparison_has_its_scorecard(method, capsys):
    """If this fails, a saved comparison would lose its decision and its single faults."""
    assert main([*COMPARE, *method, "--out", "saved"]) == 0
    printed = capsys.readouterr().out

    assert main(["resume", "saved", "--workers", "1"]) == 0
    assert capsys.readouterr().out == printed
    assert "scorecard" in sengu.open_study("saved").json()


def test_a_reopened_run_of_two_designs_is_no_comparison(capsys):
    """If this fails, `resume` would print something other than the study's own command."""
    assert main(["run", *COMPARE[1:], "--out", "saved"]) == 0
    printed = capsys.readouterr().out

    assert main(["resume", "saved", "--workers", "1"]) == 0
    assert capsys.readouterr().out == printed


class Killed(BaseException):
    """Ends a command at once, as a signal would."""


@METHODS
@pytest.mark.parametrize("module", [context, storage], ids=["context", "spec"])
def test_a_sweep_that_is_killed_after_a_first_file_ends_the_same(method, module, capsys):
    """If this fails, a resumed sweep would forget today's value, and reverse its marks."""
    command = [*SWEEP, *method]
    assert main([*command, "--out", "whole"]) == 0
    printed = capsys.readouterr().out
    replace_file = module.atomic_replace

    @contextmanager
    def replace_and_die(path, **options):
        with replace_file(path, **options) as temporary:
            yield temporary
        raise Killed

    with pytest.MonkeyPatch.context() as patch, pytest.raises(Killed):
        patch.setattr(module, "atomic_replace", replace_and_die)
        main([*command, "--out", "killed"])

    has_begun = Path("killed/spec.json").exists()
    assert has_begun == (module is storage)
    resume = ["resume", "killed", "--workers", "1"]
    assert main(resume if has_begun else [*command, "--out", "killed"]) == 0
    assert capsys.readouterr().out == printed


@pytest.mark.parametrize("command", [COMPARE, SWEEP], ids=["compare", "sweep"])
def test_alternatives_are_judged_by_an_slo(command, capsys):
    """If this fails, choosing a design and checking its SLO would need two studies."""
    # A crash of 10 min misses a month of 99.99 %, and no year misses 99 %.
    assert main([*command, "--slo", "99.99%"]) == 1
    printed = " ".join(capsys.readouterr().out.split())
    assert "SLO of 99.99 % a month" in printed
    assert "the only site (east) is lost, users are down until it is repaired; the SLO" in printed

    assert main([*command, "--slo", "99%", "--per", "year", "--json"]) == 0
    points = json.loads(capsys.readouterr().out)["points"]
    assert [point["slo"]["answer"] for point in points] == ["yes", "yes"]

    assert main([*command, "--slo", "101%"]) == 2


def test_a_swept_value_is_a_key_of_the_estimates():
    """If this fails, a user would have to spell a point's name to read its downtime."""
    crashes = "profile.faults.host-crash"
    single = sengu.sweep("apart.yaml", "rare.yaml", {"profile.scale": [1, 3]}, years=2, workers=1)
    assert single.downtime[3] == single.downtime["scale=3"] != single.downtime[1]
    with pytest.raises(KeyError, match="no 2; choose from 'scale=1', 'scale=3'"):
        single.downtime[2]

    vary = {f"{crashes}.lasts": ["5min", "1h"], f"{crashes}.together": [False, True]}
    pairs = sengu.sweep("apart.yaml", "rare.yaml", vary, years=2, workers=1).downtime
    assert pairs["1h", False] == pairs["host-crash.lasts=1h, host-crash.together=no"]
    assert len(pairs) == 4
    with pytest.raises(KeyError):
        pairs["1h"]
