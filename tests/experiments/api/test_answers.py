"""Behaviour common to all answers: safe CSV export, and announcements."""

import csv
from io import StringIO
from typing import Any

import pytest

from sengu.experiments.api.answer import Rows
from sengu.experiments.display.progress import announce, send_output_to


def test_a_name_never_becomes_a_formula() -> None:
    """If this fails, a spreadsheet would evaluate a host name as a formula, or read a negative
    number as text.
    """
    names = ["=1+1", "+x", "-2+3", "@a", "db1", "-", "-1.5"]

    class Hosts(Rows):
        @property
        def rows(self) -> list[dict[str, Any]]:
            return [{"host": name, "change_s": -1.5, "count": 2} for name in names]

        def parts(self) -> list[str]:
            return []

    _, *rows = csv.reader(StringIO(Hosts().csv()))
    assert [row[0] for row in rows] == ["'=1+1", "'+x", "'-2+3", "'@a", "db1", "-", "-1.5"]
    assert {tuple(row[1:]) for row in rows} == {("-1.5", "2")}


def test_announcement_goes_to_stderr_with_json(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, a caller of `sengu board --no-browser --json` would never learn the
    address.
    """
    with send_output_to(None):
        announce("at one address")
    announce("at another")
    assert capsys.readouterr() == ("", "sengu: at one address\nsengu: at another\n")
