"""``review --include`` calls only the reviewed design "today"."""

from collections.abc import Iterator
from pathlib import Path

import pytest

import sengu
from sengu.experiments.cli import main
from sengu.experiments.commands.base.studies import build_execution
from sengu.experiments.commands.review import appendix
from sengu.experiments.commands.review.included import IncludedStudy, read_included
from sengu.models.base.local_shell import split
from tests.support.few_trials import one_trial_each
from tests.support.page_text import read_part, read_text

DESIGN = """\
hosts: [a, b, c]
redis: {shop: [a, b]}
sentinel: {shop: [a, b, c]}
applications: {web: [c]}
"""
RATES = "faults: {crash: {fault: down, on: [a], mtbf: 1y, mttr: 20min}}"
QUORUM = "sentinel.shop.quorum"
TIMEOUT = "sentinel.shop.down-after-milliseconds"
FASTER = f"{TIMEOUT}: was 30s, now 5s"


@pytest.fixture(scope="module", autouse=True)
def _studies(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """Save some studies of one design in the working directory."""
    with pytest.MonkeyPatch.context() as patch, one_trial_each():
        patch.chdir(tmp_path_factory.mktemp("studies"))
        patch.setattr(appendix, "render_downtime_figures", lambda review: ())
        Path("shop.yaml").write_text(DESIGN)
        Path("slow.yaml").write_text(sengu.design("shop.yaml").set(TIMEOUT, "60s").short_yaml)
        Path("rates.yaml").write_text(RATES)

        sweeps = {
            "quorum": {QUORUM: [2, 3]},
            "named": {TIMEOUT: {"quick": "1s", "patient": "60s"}},
            "scale": {"profile.scale": [1, 10]},
        }
        for name, vary in sweeps.items():
            sengu.sweep("shop.yaml", "rates.yaml", vary, workers=1, out=name)
        sengu.compare(["shop.yaml", "slow.yaml"], "rates.yaml", workers=1, out="compared")
        yield


def include(name: str, *designs: sengu.Design, rates: sengu.Profile | None = None) -> IncludedStudy:
    by_name = {design.name: design for design in designs}
    profiles = [rates or sengu.profile("rates.yaml")]
    return read_included(Path(name), by_name, profiles, build_execution(1, None, None))


def has_today(study: IncludedStudy) -> bool:
    return "today" in str([study.scorecard.json(), study.scorecard.cautions])


@pytest.mark.parametrize(("name", "edits", "differences"), [
    ("quorum", {}, []),
    ("named", {}, []),
    ("scale", {}, []),
    ("compared", {}, []),
    ("quorum", {"title": "Shop", "constraints": {"new-sites": 0}, TIMEOUT: 30_000}, []),
    ("quorum", {TIMEOUT: 5000}, [FASTER]),
    ("scale", {TIMEOUT: 5000}, [FASTER]),
    ("compared", {TIMEOUT: 5000}, [FASTER]),
    ("quorum", {QUORUM: 3}, [f"{QUORUM}: was 2, now 3"]),
    ("quorum", {QUORUM: 1}, [f"{QUORUM}: was 2, now 1"]),
    ("quorum", {"constraints": {"keep": [QUORUM]}}, [f"constraints.keep: now has {QUORUM}"]),
    ("named", {TIMEOUT: "1s"}, [f"{TIMEOUT}: was none of the swept values, now quick"]),
])  # fmt: skip
def test_only_an_edit_that_matters_outdates_a_study(name, edits, differences) -> None:
    """An earlier design would be shown as today's, or a new title would discard a study."""
    study = include(name, sengu.design("shop.yaml").set(edits, name="shop"))
    assert list(study.differences) == differences
    assert bool(study.command) == bool(differences)
    assert not (differences and has_today(study))


def test_an_edited_profile_outdates_a_study_and_another_is_named() -> None:
    """Today's design would have two annual downtimes, without a reason."""
    design = sengu.design("shop.yaml")
    edited = sengu.profile("rates.yaml").set("faults.crash.mtbf", "30d", name="rates")
    (difference,) = include("quorum", design, rates=edited).differences
    assert difference.startswith("profile.faults.crash.")

    other = include("quorum", design, rates=sengu.profile("cloud-2015"))
    assert (other.scope, other.differences, has_today(other)) == ("under rates", (), True)


def test_a_study_of_the_second_design_is_neither_outdated_nor_today() -> None:
    """A page would have two designs called "today"."""
    study = include("quorum", sengu.design("slow.yaml"), sengu.design("shop.yaml"))
    assert (study.scope, study.differences, has_today(study)) == ("of “shop”", (), False)


def test_a_sweep_of_a_removed_program_has_no_command() -> None:
    """The printed command would fail."""
    design = sengu.parse_design(DESIGN.replace("sentinel: {shop: [a, b, c]}\n", ""))
    study = include("quorum", design)
    assert study.differences[0].startswith("sentinel.shop: was ") and not study.command


def test_the_command_has_named_values_and_the_other_designs() -> None:
    """A study stores only their names, which no command accepts."""
    design = sengu.design("shop.yaml").set(QUORUM, 3, name="shop")
    assert f"--vary {TIMEOUT}=1s,60s --out named" in include("named", design).command
    assert " slow.yaml --profile rates.yaml " in include("compared", design).command


def test_the_printed_command_renews_an_outdated_study(capsys) -> None:
    """The sheet would give the advice for an earlier design, and the user no way to update it."""
    sengu.sweep("shop.yaml", "rates.yaml", {QUORUM: [2, 3]}, workers=1, out="my study")
    headline = sengu.open_study("my study").scorecard.headline
    Path("edited.yaml").write_text(sengu.design("shop.yaml").set(TIMEOUT, 5000).short_yaml)

    words = ["review", "edited.yaml", "--profile", "rates.yaml", "--include", "my study"]
    assert main([*words, "--no-fixes", "--workers", "1"]) == 0
    html = Path("review.html").read_text("utf-8")
    sheet = read_text(html.partition('<div id="sheet"')[2].partition("</figure>")[0])
    section = read_text(read_part(html, "study-1"))
    assert "Outdated" in sheet and read_text(headline) not in sheet
    assert FASTER in section and read_text(headline) in section and "today" not in section

    with pytest.warns(UserWarning, match="my study is outdated"):
        sengu.review("edited.yaml", "rates.yaml", include=["my study"], no_fixes=True, workers=1)

    (command,) = (line for line in capsys.readouterr().out.splitlines() if "sengu sweep" in line)
    assert main([*split(command)[1:], "--workers", "1"]) == 0
    renewed = include("my study", sengu.design("edited.yaml"))
    assert not renewed.differences and has_today(renewed)
