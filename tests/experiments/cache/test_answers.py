"""A repeated question is answered without a search, and never with a stale or partial answer."""

from pathlib import Path

import pytest

import sengu
from sengu.experiments.advice import cached_plan, plan
from sengu.experiments.cache.keys import hash_value
from sengu.experiments.cli import main
from sengu.experiments.commands.assess import request
from sengu.experiments.commands.base.cache_keys import describe_arguments
from sengu.experiments.estimate.annual import estimator
from sengu.experiments.estimate.annual.estimator import FULL
from tests.support.few_trials import one_trial_each

DESIGN = """
hosts: [a, b, c]
redis: {kv: [a, b]}
sentinel: {kv: [a, b, c]}
applications: {web: [c]}
"""
PROFILE = "faults: {crash: {fault: down, on: [a, b], mtbf: 1y, lasts: 5min}}"
LOOK = "design.yaml --profile rates.yaml"


def test_one_search_serves_all_later_commands(tmp_path, monkeypatch, capsys):
    """A repeat would search again, differ from the first answer, or keep an interrupted search."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("COLUMNS", "100")
    Path("design.yaml").write_text(DESIGN)
    Path("rates.yaml").write_text(PROFILE)

    def run(command, code=0):
        with one_trial_each(), monkeypatch.context() as patch:
            patch.setattr(estimator, "FULL", FULL)  # A smaller sample confirms no step.
            assert main([*command.split(), "--workers", "1"]) == code
        return capsys.readouterr().out

    def interrupt(*arguments):
        raise KeyboardInterrupt

    with monkeypatch.context() as patch:
        patch.setattr(plan, "_start_pass", interrupt)
        partial = run(LOOK, code=130)
    assert "After the steps, a year has" in partial and "with the changes" not in partial

    first = run(LOOK)
    assert "with the changes" in first

    monkeypatch.setattr(cached_plan, "search_plan", lambda *_: pytest.fail("it searched again"))
    with monkeypatch.context() as patch:
        patch.setattr(request, "analyse_design", lambda *_, **__: pytest.fail("it simulated"))
        assert run(LOOK) == first
        run(f"{LOOK} --save saved.yaml")
        monkeypatch.setenv("COLUMNS", "70")
        narrow = run(LOOK)
    assert "down-after-milliseconds: 5s" in Path("saved.yaml").read_text()

    assert narrow != first
    assert sorted(narrow.split()) == sorted(first.split())
    run(f"review {LOOK} --out page.html")
    assert "down-after-milliseconds to 5000" in Path("page.html").read_text(encoding="utf-8")


def test_every_argument_is_in_a_key_unless_it_is_ignored():
    """A new option, or an edit that only moves a cited line, would get the old answer."""

    def make_key(text=DESIGN, **options):
        arguments = {"design": sengu.parse_design(text), **options}
        return hash_value(describe_arguments(arguments, ignored=["workers"]))

    assert make_key(workers=2) == make_key()
    assert make_key(seeds=range(1, 9)) != make_key(seeds=range(8))
    assert make_key(f"# A comment{DESIGN}") != make_key()
