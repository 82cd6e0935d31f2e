"""An assessment is a value for Python, JSON and a CI job."""

import json
import re
import subprocess
import sys
from pathlib import Path
from unittest.mock import Mock

import pytest

import sengu
from sengu.experiments.cli import main
from sengu.experiments.errors import RunFailed
from sengu.sim.engine import Kernel
from tests.support.claim_audit import small_design
from tests.support.figure_texts import read_texts
from tests.support.parameters import seeds_by_tier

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


@pytest.mark.parametrize("option", ["--json", "--figure=plan.png", "--slo=99%"])
def test_one_answer_needs_one_design(option: str, capsys) -> None:
    """A script would get the last of several designs, without a word."""
    assert main(["sentinel-2-hosts", *WORDS, option]) == 2
    assert f"{option.partition('=')[0]} needs one design and one profile" in capsys.readouterr().err


def read_screen(capsys, *words: str) -> list[str]:
    capsys.readouterr()
    main(list(words))
    return [line.rstrip() for line in capsys.readouterr().out.splitlines()]


@pytest.mark.filterwarnings("ignore:Patroni .* is older than any version")
@pytest.mark.parametrize("seed", seeds_by_tier(range(11, 17), merge=2, nightly=4))
def test_the_text_is_the_whole_screen_at_any_width(seed: int, capsys, monkeypatch) -> None:
    """A notebook would miss the design's errors, or keep the width at which it was made."""
    monkeypatch.delenv("SENGU_NO_CACHE", raising=False)
    monkeypatch.setenv("SENGU_CACHE_DIR", "cache")
    Path("shop.yaml").write_text(json.dumps(small_design(seed)))
    answer = sengu.assess("shop.yaml", "crashes.yaml", workers=1, no_fixes=True)

    for columns in ("60", "160"):
        monkeypatch.setenv("COLUMNS", columns)
        assert str(answer).splitlines() == read_screen(capsys, *WORDS, "--no-fixes")


def test_the_text_of_configuration_files_is_their_screen(capsys, monkeypatch) -> None:
    """A notebook would not say how the files were read, or what is wrong with them."""
    Path("sentinel.conf").write_text("sentinel monitor shop 127.0.0.1 6379 2\n")
    answer = sengu.assess("sentinel.conf", "crashes.yaml", workers=1, no_fixes=True)

    for columns in ("70", "160"):
        monkeypatch.setenv("COLUMNS", columns)
        screen = read_screen(capsys, "sentinel.conf", *WORDS[1:], "--no-fixes")
        lines = str(answer).splitlines()
        assert lines == screen[: len(lines)]
        # The rest are the commands for the draft, which Python does not save.
        rest = flatten(" ".join(screen[len(lines) :]))
        assert rest.startswith("Every fault: sengu faults my-design.yaml")


def test_the_display_has_the_errors() -> None:
    """A step would be "for the error", which a notebook never shows."""
    answer = sengu.assess("sentinel-2-hosts", "crashes.yaml", workers=1, no_fixes=True)
    assert all(error["rule"] in answer._repr_html_() for error in answer.errors)


@pytest.mark.parametrize("is_fallback", [False, True])
def test_only_the_scorecard_simulates_further(is_fallback: bool, monkeypatch) -> None:
    """Reading a member would repeat the annual estimate, also if that needs whole years."""
    if is_fallback:
        Path("shop.yaml").write_text(
            DESIGN + "operator: {swaps: {every: 365d, takes: 1s, stores: [shop]}}"
        )
    answer = sengu.assess("shop.yaml", "crashes.yaml", workers=1)
    assert bool(answer.year.fallback) == is_fallback

    with monkeypatch.context() as patch:
        patch.setattr(Kernel, "run_until", Mock(side_effect=AssertionError("a simulation")))
        assert answer.estimate.frame["downtime_min_per_year"].item() > 0
        assert answer.json()["steps"] and str(answer) and answer._repr_html_()
        assert len(answer.outcomes.frame) and answer.improved != answer.design
        with pytest.raises((AssertionError, RunFailed), match="a simulation"):
            answer.figure()

    downtime = answer.frame.query("metric == 'downtime_min_per_year'")
    assert downtime["design"].tolist() == ["shop", "shop-improved"]


def test_the_slide_has_the_figures_of_run(capsys) -> None:
    """The slide of a plan would disagree with the next slide, of `compare`."""
    answer = sengu.assess("shop.yaml", "crashes.yaml", workers=1)
    compared = sengu.run([answer.design, answer.improved], "crashes.yaml", workers=1).frame

    downtime = answer.frame.query("metric == 'downtime_min_per_year'")
    assert downtime["value"].tolist() == pytest.approx(compared["downtime_min_per_year"].tolist())
    assert answer.scorecard.headline.startswith("Make 2 changes: downtime falls from ")
    assert answer.scorecard.headline in read_texts(answer.figure().figure)

    assert main([*WORDS, "--figure", "plan.svg"]) == 0
    assert "Make 2 changes" in Path("plan.svg").read_text()


def test_a_design_without_steps_has_a_slide() -> None:
    """`--figure` would fail after `--no-fixes`, or for a sound design."""
    answer = sengu.assess("shop.yaml", "crashes.yaml", workers=1, no_fixes=True)
    assert set(answer.frame["design"]) == {"shop"}
    assert "Downtime a year" in read_texts(answer.figure().figure)


def test_an_slo_is_a_row_of_the_scorecard(capsys) -> None:
    """The verdict would not say whether the steps suffice, or which period it judges."""
    screen = flatten(" ".join(read_screen(capsys, *WORDS, "--slo", "99.9999%", "--per", "year")))
    assert re.search(r"SLO of 99.9999 % a year missed; .* Make 2 changes", screen)
    assert re.search(r"99.9999 % a year with shop .* The mean availability is 99\.9", screen)


def test_a_missed_month_explains_a_high_mean() -> None:
    """A mean of 99.999 % beside "not met" would look like a mistake."""
    results = sengu.run("shop.yaml", "crashes.yaml", workers=1, slo=0.99999)
    (verdict,) = results.slo_results
    assert verdict.answer == "no" and verdict.availability == results.frame["availability"].item()
    assert verdict.text.endswith("but the SLO judges each month alone.")


@pytest.mark.parametrize(("options", "message"), [
    (["--per", "year"], "--per requires --slo"),
    (["--slo", "99%", "--per", "week"], "--per: "),
])  # fmt: skip
def test_a_wrong_period_is_refused(options: list[str], message: str, capsys) -> None:
    """An annual SLO would silently be judged by months."""
    for command in ([], ["run"], ["review"]):
        assert main([*command, *WORDS, *options]) == 2
        assert message in capsys.readouterr().err


def test_the_first_screen_loads_no_data_frames() -> None:
    """A repeated `sengu FILE` would spend a tenth of its time on importing pandas."""
    module = "sengu.experiments.commands.overview.session"
    code = f"import sys, {module}; sys.exit('pandas' in sys.modules)"
    subprocess.run([sys.executable, "-c", code], check=True)
