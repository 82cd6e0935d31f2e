"""Every output of an assessment has the same figures, fatal faults and steps."""

import json
import re
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple
from unittest.mock import Mock

import pytest
from markupsafe import Markup

import sengu
from sengu.experiments.advice import cached_plan
from sengu.experiments.cli import main
from sengu.experiments.commands.board.routes import ROUTES
from sengu.experiments.commands.board.simulator import Simulator
from sengu.experiments.commands.board.state import BoardState
from sengu.experiments.commands.review import appendix
from sengu.experiments.estimate.annual_study import estimate_year
from sengu.experiments.outcomes.trial_summary import summarise
from sengu.experiments.text.advice.brief_findings import name_findings
from sengu.experiments.text.outcomes.annual_rows import list_annual_rows
from sengu.experiments.text.outcomes.fault_table import list_lines, select_harmful
from sengu.experiments.workers.pool import InlineExecutor
from sengu.sim.process_lock import PROCESS_LOCK
from tests.support.claim_audit import small_design
from tests.support.parameters import seeds_by_tier

pytestmark = pytest.mark.usefixtures("few_trials")

PROFILE = """\
faults:
  crash: {fault: down, on: hosts, mtbf: 1y, mttr: 20min}
  isolation: {fault: isolate, on: hosts, mtbf: 5y, mttr: 10min}
"""
WORDS = ["shop.yaml", "--profile", "rates.yaml", "--workers", "1"]
METRICS = {
    "downtime": "downtime_min_per_year",
    "split-brain risk": "split_brain_risk",
    "lost writes": "writes_lost_per_year",
}
UNITS = {"ms": 1 / 60_000, "s": 1 / 60, "min": 1, "h": 60, "days": 1440, "%": 0.01}
UNITS |= {"million": 1e6, "billion": 1e9}
"""The factors from a printed unit to that of JSON."""


class Outputs(NamedTuple):
    """The answers for one design. ``board`` has the last message of each route."""

    answer: Any
    document: dict[str, Any]
    screen: str
    faults: str
    html: str
    board: dict[str, Any]


def flatten(text: object) -> str:
    return " ".join(str(text).split())


def read_page(html: str) -> str:
    return flatten(Markup(re.sub(r"</(td|th|dt|dd)>", " ", html)).striptags())


def ask_board() -> dict[str, Any]:
    simulator = Simulator(1, lambda *count, **options: InlineExecutor())
    text = Path("shop.yaml").read_text()
    board = BoardState("shop", text, Path("shop.yaml"), "rates.yaml", simulator=simulator)
    body = {"text": text, "rates": {}, "prices": [0, 0], "sent": 0}

    answers = {}
    for route in ("faults", "year", "findings", "steps"):
        messages: list[Any] = []
        with PROCESS_LOCK:
            ROUTES[f"/{route}"](board, body, messages.append)
        answers[route] = messages[-1]
    return answers


def collect_outputs(run: Callable[..., str]) -> Outputs:
    return Outputs(
        answer=sengu.assess("shop.yaml", "rates.yaml", workers=1),
        document=json.loads(run(*WORDS, "--json")),
        screen=run(*WORDS),
        faults=flatten(run("faults", *WORDS, "--all")),
        html=sengu.review("shop.yaml", "rates.yaml", workers=1).read_text("utf-8"),
        board=ask_board(),
    )


@pytest.mark.parametrize("seed", seeds_by_tier([0, 1, 2, 3, 4, 5, 6, 7, 8], merge=1, nightly=5))
def test_all_outputs_agree(seed: int, tmp_path: Path, capsys, monkeypatch) -> None:
    """A script, a notebook, a review and the board would each give another answer."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("COLUMNS", "400")
    monkeypatch.setattr(appendix, "render_downtime_figures", lambda review: ())
    # As for a user, the commands share their trials.
    monkeypatch.delenv("SENGU_NO_CACHE", raising=False)
    monkeypatch.setenv("SENGU_CACHE_DIR", str(tmp_path / "cache"))
    Path("shop.yaml").write_text(json.dumps(small_design(seed)))
    Path("rates.yaml").write_text(PROFILE)

    def run(*words: str) -> str:
        capsys.readouterr()
        assert main(list(words)) == 0
        return capsys.readouterr().out

    search = Mock(wraps=cached_plan.search_plan)
    monkeypatch.setattr(cached_plan, "search_plan", search)
    outputs = collect_outputs(run)
    assert search.call_count == 2, "only the board searches again; the commands share one plan"

    assert outputs.document == json.loads(json.dumps(outputs.answer.json()))
    assert str(outputs.answer) == "\n".join(map(str.rstrip, outputs.screen.splitlines()))

    check_figures(outputs)
    check_faults(outputs)
    check_findings(outputs)
    check_steps(outputs)


def check_figures(outputs: Outputs) -> None:
    """Compare the annual figures, now and with the steps. Only the screen's are quick ones."""
    (point,) = outputs.document["estimate"]["points"]
    years = list(filter(None, [point, outputs.document["with_steps"]]))
    (board_now,) = outputs.board["year"]["columns"]
    board_steps = {label: cells for label, *cells in outputs.board["steps"]["year"]}
    sheet = read_page(outputs.html.partition('<section id="year">')[2].partition("</table>")[0])
    slide = outputs.answer.frame
    for text in slide["text"]:
        assert flatten(text) in sheet

    full_rows = {}
    if outputs.answer.steps:
        assert "with the changes (quick estimate)" in outputs.screen
        changed = sengu.Design.of("shop.yaml", outputs.answer.steps[-1]["set"])
        full_year = estimate_year(changed.spec, sengu.profile("rates.yaml").spec)
        full_point = run_like_slide(slide, changed)
        full_rows = {label: [flatten(cell)] for label, cell in list_annual_rows([full_year])}

    for label, metric in METRICS.items():
        (line,) = re.findall(rf"(?m)^  {label}  +(.*)$", outputs.screen)
        cells = [flatten(cell) for cell in re.split(r"  +", line.strip())]
        assert " ".join([label, *cells]) in outputs.faults

        passed_on = [cells[0], *full_rows.get(label, ())]
        on_slide = slide["text"][slide["metric"] == metric].tolist()
        if on_slide:
            assert_is_rounded(on_slide[0], point["metrics"][metric])
        elif point["metrics"][metric]["estimate"]:
            notes = outputs.answer.scorecard.notes
            (tied,) = (note for note in notes if note.startswith("No clear difference"))
            assert f"{label} " in tied
        if outputs.answer.steps:
            if on_slide:
                assert_is_rounded(on_slide[-1], full_point["metrics"][metric])
            assert [flatten(cell) for cell in board_steps[label]] == passed_on

        for cell, year in zip(cells, years, strict=True):
            assert_is_rounded(cell, year["metrics"][metric])
        assert_is_rounded(board_now[label][0], point["metrics"][metric])


def run_like_slide(slide: Any, changed: sengu.Design) -> dict[str, Any]:
    """Return a design's point of `run`; in whole years, if a column of the slide needs them."""
    count = re.search(r"from (\d+) years", " ".join(slide["section"]))
    results = sengu.run(changed, "rates.yaml", years=count and int(count[1]), workers=1)
    (point,) = results.json()["points"]
    return point


def assert_is_rounded(text: str, mean: dict[str, float]) -> None:
    is_bound = text.startswith("at most")
    assert is_bound == mean.get("undersampled", False), text
    value = mean["high" if is_bound else "estimate"]
    if text.startswith("all data of"):  # The cell has the frequency instead.
        assert value > 0
    elif text.startswith("none"):
        assert value == 0
    else:
        parts = re.findall(r"([\d,.]+) ?([a-z%]*)", flatten(text).partition("(")[0])
        amount = sum(float(number.replace(",", "")) * UNITS.get(unit, 1) for number, unit in parts)
        assert amount == pytest.approx(value, rel=0.06), text


def check_faults(outputs: Outputs) -> None:
    """Compare the table of faults, the verdict on it, and what gets worse or stays fatal."""
    page = read_page(outputs.html)
    faults = sengu.faults("shop.yaml", "rates.yaml", workers=1)
    assert faults.rows == outputs.document["outcomes"]

    harmful = select_harmful(faults._table)
    for line in list_lines(harmful, faults.design.spec):
        assert flatten(f"{line.label} {line.text}") in page
        assert flatten(f"{line.label} {line.text}") in outputs.faults

    fatal = {
        case.name
        for case in harmful
        if case.outcome.mode.fault.sort != "process" and summarise(case.outcome).is_lasting
    }
    on_board = {row["fault"]: row["cells"][0]["harms"] for row in outputs.board["faults"]["rows"]}
    for name in fatal:
        assert {"down", "split-brain"} & {style for style, _ in on_board[name]}, name

    verdict = faults._analysis.verdict
    assert outputs.board["findings"]["verdict"] == verdict.summary
    assert flatten(verdict.simulated) in outputs.faults and flatten(verdict.text) in page

    for block in re.findall(r"(?m)^(?:Worse|Remaining|Fatal)  +(.*(?:\n   +.*)*)", outputs.screen):
        for statement in block.splitlines():
            if "The findings do not cover" not in statement:
                assert flatten(statement) in page
                assert flatten(statement) in flatten(" ".join(outputs.board["steps"]["remarks"]))


def check_findings(outputs: Outputs) -> None:
    """Compare the first findings, and their letters."""
    page = read_page(outputs.html)
    findings = outputs.answer.findings[:3]
    headings = [finding.heading for finding in findings]
    assert [finding["heading"] for finding in outputs.board["findings"]["findings"]] == headings

    for letter, finding in zip(name_findings([1, 2, 3]), findings, strict=False):
        assert flatten(finding.heading) in outputs.faults
        annual = finding.annual
        fault = f"{annual.faults}: {annual.cost}." if annual else finding.heading[1:]
        assert flatten(fault) in page

        (summary,) = re.findall(rf"(?m)^{letter}  (.*)$", outputs.screen)
        assert flatten(f"{letter} {finding.harm} {summary.removesuffix('.')}") in page
        assert flatten(f"Finding {letter}: {summary}") in page or not outputs.answer.steps


def check_steps(outputs: Outputs) -> None:
    """Compare the steps, their order, and which of them are the main ones."""
    steps = outputs.answer.steps
    marks = [step["is_main"] for step in steps]
    on_screen = re.findall(r"(?m)^\d+(\*?) +([A-Z].*)", outputs.screen)
    assert [bool(star) for star, _ in on_screen] == [mark and len(steps) > 1 for mark in marks]

    on_board = outputs.board["steps"]["steps"]
    assert [list(step["settings"]) for step in on_board] == [step["set"] for step in steps]
    assert [step["is_main"] for step in on_board] == marks

    on_page = re.findall(r'</a></th>\s*<td><span class="(main)?">(.*?)</span>', outputs.html)
    for (_, text), (_, line) in zip(on_page, on_screen, strict=True):
        assert line.startswith(read_page(text))
    assert all(flatten(step["change"]) in read_page(outputs.html) for step in steps)
    assert [bool(mark) for mark, _ in on_page] == marks
    assert all(flatten(step["change"]) in outputs.faults for step in steps)
