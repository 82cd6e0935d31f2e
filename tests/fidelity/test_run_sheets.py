"""Test that each runbook had its predicted impact on real servers (``data/run-sheets``)."""

import csv
import re
from pathlib import Path
from typing import Final

import pytest

from docs.writers.markdown import fill
from tests.support.parameters import one_in
from tests.validation.real_programs.run_sheets import DATA, ROUNDS, TABLE

PAGE: Final = Path(__file__).parent / "data/run-sheets/README.md"
HOST_PATTERN: Final = re.compile(r"\b(db|lb)\d\b")


def extract_commands(runbook: str) -> set[str]:
    """Return the commands of a runbook, without host names."""
    return {
        HOST_PATTERN.sub("HOST", command)
        for command in re.findall(r"(?m)^- (?:\[ \] )?`(.+?)`", runbook)
    }


@pytest.mark.parametrize("name", one_in(3, ROUNDS))
def test_each_command_was_run_on_a_real_server(name: str) -> None:
    """If this fails, a runbook has untested commands; run the validation `run-sheets`."""
    followed = (DATA / f"{name}.md").read_text(encoding="utf-8")
    assert extract_commands(ROUNDS[name].plan(trials=1).sheet()) == extract_commands(followed)


def test_the_impact_was_as_predicted() -> None:
    """If this fails, the data contain a rollout with a longer outage, or with lost writes."""
    rows = [*csv.DictReader(TABLE.read_text(encoding="utf-8").splitlines())]
    assert {row["round"] for row in rows} == {*ROUNDS}
    for row in rows:
        predicted_s, measured_s = float(row["foretold_s"]), float(row["measured_s"])
        assert measured_s <= max(predicted_s + 1.5, 1.3 * predicted_s), row
        assert row["writes_lost"] == "0"


def format_table() -> str:
    """Return the predicted and measured impact, as Markdown."""
    _, *rows = csv.reader(TABLE.read_text(encoding="utf-8").splitlines())
    lines = [["runbook", "predicted", "measured", "writes lost", "duration"], ["---"] * 5]
    lines += [[f"[`{name}`]({name}.md)", *cells] for name, *cells in rows]
    return "\n".join(f"| {' | '.join(cells)} |" for cells in lines)


def test_the_page_shows_the_measured_impact() -> None:
    """If this fails, the docs do not show the last measured rollout.

    ``python -m tests.fidelity.test_run_sheets`` regenerates the page.
    """
    page = PAGE.read_text(encoding="utf-8")
    assert fill(page, {"run-sheets": format_table()}) == page


if __name__ == "__main__":
    page = PAGE.read_text(encoding="utf-8")
    PAGE.write_text(fill(page, {"run-sheets": format_table()}), encoding="utf-8")
