"""The table of sources adds up, and names the main source of each harm."""

from sengu.experiments.commands.review.charts import list_source_bars
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.text.outcomes.source_table import format_shares, list_share_rows
from tests.support.single_faults import year_with


def year_of(**causes):
    """Return an estimate with these means for each cause."""
    faults = ((cause, year_with(**means).faults[0]) for cause, means in causes.items())
    return YearlyTotal(
        tuple(fault._replace(source=fault.source._replace(cause=cause)) for cause, fault in faults)
    )


def test_each_share_is_rounded_by_itself():
    """Equal sources would have different shares, or a row another share than its finding."""
    assert format_shares([1, 1, 1, 0.001, 0]) == ["33 %", "33 %", "33 %", "< 1 %", "-"]
    assert format_shares([74.8, 25.2]) == ["75 %", "25 %"]


def test_the_main_source_of_each_harm_has_a_row():
    """All lost writes would come from "other faults", or the page would have other rows."""
    outages = {
        f"cut{n}": {"total_downtime_s": total_downtime_s}
        for n, total_downtime_s in enumerate((40, 25, 20, 10, 5))
    }
    year = year_of(**outages, restart={"writes_lost": 50})
    assert (rows := list_share_rows(year)) == [
        ("Where it comes from", "downtime", "lost writes"),
        ("cut0", "40 %", "-"),
        ("cut1", "25 %", "-"),
        ("cut2", "20 %", "-"),
        ("restart", "-", "100 %"),
        ("all other faults", "15 %", "-"),
    ]
    bars = list_source_bars([year]).items()
    assert [(label, *(bar.text for (bar,) in cells.values())) for label, cells in bars] == rows[1:]


def test_the_other_faults_are_not_the_largest_row():
    """Most of the downtime would come from faults that the table does not name."""
    times_s = (16, 14, 13, 12, 11, 10, 9, 8, 7)
    year = year_of(
        **{
            f"cut{n}": {"total_downtime_s": total_downtime_s}
            for n, total_downtime_s in enumerate(times_s)
        }
    )
    assert list_share_rows(year)[-2:] == [("cut6", "9 %"), ("all other faults", "15 %")]


def test_the_bars_of_each_design_add_up_to_its_downtime():
    """A cause that only one design has would be missing from the comparison."""
    many = year_of(**{f"cut{n}": {"total_downtime_s": 10 - n} for n in range(6)})
    bars = list_source_bars(
        [many, year_of(own={"total_downtime_s": 40}, cut5={"total_downtime_s": 3})]
    )
    seconds = [[int(bar.text.split()[0]) for bar in cells["downtime"]] for cells in bars.values()]
    assert next(iter(bars)) == "own" and [*map(sum, zip(*seconds, strict=True))] == [45, 43]


def test_a_design_without_harm_has_no_table():
    """A profile without faults would end in a division by zero."""
    assert list_share_rows(year_of()) == [] and list_source_bars([year_of()]) == {}
