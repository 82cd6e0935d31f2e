"""A sweep's table, conclusion and title agree, on generated estimates and without a simulation.

The checks read only what is printed, as a user would.
"""

import re
from itertools import product
from random import Random

import pytest

from sengu.experiments.commands.sweep.main_table import format_main_table
from sengu.experiments.figures.sweep_title import render_title
from sengu.experiments.results.metrics import (
    DOWNTIME,
    FAILOVERS_FALSE,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    WRITES_LOST,
)
from sengu.experiments.results.swept_values import parse_swept_values
from sengu.experiments.study.analysis.sweep.conclusion import conclude
from sengu.experiments.study.analysis.sweep.judging import judge_sweep
from sengu.experiments.study.analysis.sweep.metrics import FAILOVER_OUTAGE, name_briefly
from sengu.experiments.study.analysis.sweep.record import choose_default_metrics
from tests.support.given_sweeps import given_sweep

LEVELS = {
    DOWNTIME: 10.0,
    SPLIT_BRAIN: 200.0,
    SPLIT_BRAIN_RISK: 0.08,
    WRITES_LOST: 5000.0,
    FAILOVERS_FALSE: 0.5,
}
UNITS = {"ms": 0.001, "s": 1, "min": 60, "h": 3600, "million": 1e6}
WEIGHTS_S = {DOWNTIME: 60, SPLIT_BRAIN: 1, WRITES_LOST: 0.06}
SEEDS = range(300)
GRID = [f"x={x}, y={y}" for x, y in product((1, 2, 3), (1, 2))]
ROW = r"(?:\[x=\d, y=\d\]|(?:x=)?\d)(?: \(current\))?"

one_or_two_settings = pytest.mark.parametrize("names", [None, GRID], ids=["one", "two"])


def generate(seed, names):
    random = Random(seed)
    names = names or [f"x={value}" for value in range(1, random.choice([3, 4, 4, 6, 9]))]
    is_flat = random.random() < 0.1
    means = {}
    for metric, level in LEVELS.items():
        factors = random.choice([[1], [1, 1.03, 0.9], [0.2, 1, 1, 1.3, 9], [0, 1, 3]])
        means[metric] = [level * random.choice([1, 1.03] if is_flat else factors) for _ in names]

    parameters = list(parse_swept_values(names[0]))
    return given_sweep(
        names,
        means,
        error=random.choice([0.02, 0.1, 0.5]),
        staying_down=[name for name in names if random.random() < 0.1],
        other_fatal_hosts={name: ["d"] for name in names if random.random() < 0.2},
        current=random.choice([{}, {"x": "1"}, dict.fromkeys(parameters, "2")]),
        settings=random.choice([[], ["x"], parameters, parameters]),
    )


def read_amount(text):
    if text.startswith("none seen"):
        return 0.0
    number, _, unit = text.removeprefix("over ").partition(" ")
    return float(number.replace(",", "")) * UNITS.get(unit, 1)


def read_rows(text):
    """Return the full names of the rows in a phrase."""
    names = [name.removesuffix(" (current)").strip("[]") for name in re.findall(ROW, text)]
    return [name if "=" in name else f"x={name}" for name in names]


class PrintedTable:
    """The printed estimate of each row and metric, and the cells that have a mark."""

    def __init__(self, record, sweep):
        table, *lines = format_main_table(record, sweep)
        self.reference = record.reference.name
        self.rows = []
        cells = {}

        condition = ""
        for label, *texts in zip(*(column.cells for column in table.columns), strict=True):
            words = str(label).split()
            if words[0] == "with":
                condition = f", {words[1]}"
                continue
            self.rows.append(f"x={words[0]}{condition}")
            for column, text in zip(table.columns[1:], texts, strict=True):
                cells[self.rows[-1], column.header] = text.split("\n")[0]

        for line in lines:
            if side := re.fullmatch(r"(False failovers|Outage per failover).*by row: (.*)", line):
                for row, text in zip(self.rows, re.split("[,;] ", side[2]), strict=True):
                    cells[row, side[1].lower()] = text

        self.marked = {key for key, text in cells.items() if text.endswith(" *")}
        self.cells = {key: text.removesuffix(" *") for key, text in cells.items()}

    def split_marks(self, row):
        """Return the metrics in which a row is marked as lower, and as higher."""
        lower, higher = set(), set()
        for name in {name for own, name in self.marked if own == row}:
            before, after = (read_amount(self.cells[each, name]) for each in (self.reference, row))
            assert before != after, "a mark between equal numbers"
            (higher if after > before else lower).add(name)
        return lower, higher

    def check_quotes(self, row, text):
        """Check the numbers of each clause, and return the metrics that they are about."""
        quotes = re.findall(r"([a-z][a-z -]+) from (.+?) to ([^;]+)", text.removesuffix("."))
        for name, before, after in quotes:
            assert self.cells[self.reference, name].startswith(before)
            assert self.cells[row, name] == after
        return {name for name, _, _ in quotes}


@one_or_two_settings
def test_the_conclusion_follows_from_the_table(names):
    """A sentence would contradict the numbers or the marks above it, or omit a cost."""
    texts = []
    for seed in SEEDS:
        sweep = generate(seed, names)
        record = judge_sweep(sweep)
        table = PrintedTable(record, sweep)
        text = "\n".join(conclude(record))
        texts.append(text)

        check_fatal_hosts(text, table, sweep)
        check_bound(text, table, sweep)
        if "Weights:" in text:
            check_ranking(text, table, sweep)
        elif table.marked:
            subject, clauses = re.search(r"(.* instead of .*?): (.*)", text).groups()
            row, reference = read_rows(subject)
            assert reference == table.reference
            assert table.check_quotes(row, clauses) == set.union(*table.split_marks(row))
        assert not (table.marked and "No row differs" in text)

    for kind in ("the least", "lead, and", "All values", "runner-up", "instead of", "No row"):
        assert any(kind in text for text in texts), kind


def check_fatal_hosts(text, table, sweep):
    """Check that the warnings cover exactly the rows and hosts that stay down."""
    named = set()
    for line in text.splitlines():
        warning = re.fullmatch(r"With (.*), users are still down .* host (.*) dies\.", line)
        if not warning:
            continue
        if warning[1] == "any of these values":
            assert text.endswith(line)
        else:
            assert all("still down" in earlier for earlier in text.split(line)[0].splitlines())
        values = re.findall(r"(?<=\[)[^]]+|[xy]=\d", warning[1])
        rows = [row for row in table.rows if not values or any(value in row for value in values)]
        named.update(product(rows, warning[2].split(" or ")))

    fatal = {(row, host) for row in table.rows for host in sweep.outages.list_fatal_hosts(row)}
    assert named == fatal, text


def check_bound(text, table, sweep):
    if bound := re.search(r"downtime changes by under ([\d,]+) %", text):
        assert not any(name == "downtime" for _, name in table.marked)
        downtimes = {each.design: each.numbers[DOWNTIME.number] for each in sweep.summaries}
        level = downtimes[table.reference].estimate
        for downtime in downtimes.values():
            assert abs(downtime.estimate - level) <= level * read_amount(bound[1]) / 100


def check_ranking(text, table, sweep):
    """Check the leading row, and that the compared row has all its gains and costs."""
    rate = re.search(r"\(with (y=\d)\)", text)
    assert bool(rate) == (sweep.settings != sweep.names)
    harms_s = {
        each.design: sum(
            w * each.numbers[metric.number].estimate for metric, w in WEIGHTS_S.items()
        )
        for each in sweep.summaries
        if not rate or rate[1] in each.design
    }

    leaders = re.search(r"(.*?)(?: and \d more)? (has the least|lead,)", text)
    lowest = read_rows(leaders[1]) if leaders else list(harms_s)
    if leaders:
        least_s = sorted(harms_s.values())[: len(lowest)]
        assert [harms_s[row] for row in lowest] == pytest.approx(least_s), text

        unnamed = re.search(r" and (\d) more lead,", text)
        count = len(lowest) + (int(unnamed[1]) if unnamed else 0)
        others = sorted((row for row in harms_s if row not in lowest), key=harms_s.get)
        lowest = [*lowest, *others][:count]
        fatal = {row: set(sweep.outages.list_fatal_hosts(row)) for row in table.rows}
        is_fatal = any(fatal[row] - set.intersection(*fatal.values()) for row in lowest)
        assert ("leave users down" in text) == is_fatal, text

    marked_s = {row: harm_s for row, harm_s in harms_s.items() if any(table.split_marks(row))}
    least = [row for row in marked_s if marked_s[row] == pytest.approx(min(marked_s.values()))]
    heading = re.search(r"(?m)^(Compared with|The runner-up is|With) (.*):$", text)
    row = lowest[0] if heading[1] == "Compared with" else read_rows(heading[2])[0]
    assert row in marked_s and row in (*lowest, *least), text
    sides = dict(re.findall(r"(Better|Worse): (.*)", text))
    quoted = tuple(table.check_quotes(row, sides.get(side, "")) for side in ("Better", "Worse"))
    assert quoted == table.split_marks(row), text


@one_or_two_settings
def test_the_title_follows_from_the_table(names):
    """A title would claim what a line does not show, or speak of a metric that is not drawn."""
    claims = 0
    for seed in SEEDS:
        sweep = generate(seed, names)
        record = judge_sweep(sweep)
        table = PrintedTable(record, sweep)

        for metrics in (choose_default_metrics(record), [DOWNTIME], [WRITES_LOST, SPLIT_BRAIN]):
            title = render_title(record, metrics, {"x": "x", "y": "y"}, "x")
            assert len(title.text.split()) <= 14
            assert read_metrics(title.text) <= set(map(name_briefly, metrics)), title
            assert re.fullmatch(r"(Compared with (the current value, )?\d\.)?", title.condition)

            if re.search("cuts|raises", title.text):
                claims += 1
                check_claim(title, table)
            elif not names and not any(map(record.leaves_users_down, record.points)):
                assert not any(name == name_briefly(metrics[0]) for _, name in table.marked), title

    assert claims > len(SEEDS) / 2


def test_the_default_title_names_the_row_of_the_conclusion():
    """A slide would praise one value, and the text beside it another."""
    claims = 0
    for seed in SEEDS:
        record = judge_sweep(generate(seed, None))
        title = render_title(record, choose_default_metrics(record), {"x": "x"}, "x")
        if value := re.search(r"x(?: to | |=)(\d) ", title.text):
            claims += 1
            described = rf"With (x=)?{value[1]} instead|runner-up is {value[1]}|{value[1]} has the"
            assert re.search(described, " ".join(conclude(record))), title

    assert claims > len(SEEDS) / 2


def read_metrics(text):
    names = map(name_briefly, (*LEVELS, FAILOVER_OUTAGE))
    return {name for name in names if name in text.lower()}


def check_claim(title, table):
    """Check each clause on every line, and on the reference's line against the marks too."""
    parameter, value = re.search(r"([xy])(?: to | |=)(\d) ", title.text).groups()
    old = f"{parameter}={title.condition[-2]}"
    starts = [row for row in table.rows if old in row]
    assert table.reference in starts

    for start, clause in product(starts, title.text.split(", but ")):
        end = start.replace(old, f"{parameter}={value}")
        for name in read_metrics(clause):
            before, after = (read_amount(table.cells[row, name]) for row in (start, end))
            assert after < before if "cuts" in clause else after > before, title
            assert start != table.reference or (end, name) in table.marked, title
