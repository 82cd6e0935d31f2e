"""A sweep's table, conclusion and title agree, on generated estimates and without a simulation.

The checks read only what is printed, as a user would.
"""

import re
from itertools import product
from random import Random

import pytest

from sengu.experiments.commands.sweep.main_table import format_main_table
from sengu.experiments.estimate.analysis.sweep.judging import judge_sweep
from sengu.experiments.estimate.analysis.sweep.metrics import FAILOVER_OUTAGE, name_briefly
from sengu.experiments.estimate.decisions.recommendation import recommend
from sengu.experiments.results.metrics import (
    DOWNTIME,
    FAILOVERS_FALSE,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    WRITES_LOST,
)
from sengu.experiments.study.spec_json import parse_point_name
from tests.support.given_sweeps import given_sweep, list_sentences, title_of_sweep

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
ROW = r"(?:\[x=\d, y=\d\]|(?:x=)?\d)(?: \((?:current|first)\))?"

NAMES = "|".join(map(name_briefly, (*LEVELS, FAILOVER_OUTAGE)))

one_or_two_settings = pytest.mark.parametrize("names", [None, GRID], ids=["one", "two"])


def generate(seed, names):
    random = Random(seed)
    names = names or [f"x={value}" for value in range(1, random.choice([3, 4, 4, 6, 9]))]
    is_flat = random.random() < 0.1
    means = {}
    for metric, level in LEVELS.items():
        factors = random.choice([[1], [1, 1.03, 0.9], [0.2, 1, 1, 1.3, 9], [0, 1, 3]])
        means[metric] = [level * random.choice([1, 1.03] if is_flat else factors) for _ in names]

    parameters = list(parse_point_name(names[0]))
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
    names = [name.partition(" (")[0].strip("[]") for name in re.findall(ROW, text)]
    return [name if "=" in name else f"x={name}" for name in names]


class PrintedTable:
    """The printed estimate of each row and metric, and the cells that have a mark."""

    def __init__(self, record, sweep):
        table, *lines = format_main_table(record, sweep)
        self.reference = record.reference.name
        self.has_rates = sweep.settings == ["x"] and len(sweep.names) > 1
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

    def reference_of(self, row):
        """Return the row with which the legend says that a row is compared."""
        if not self.has_rates:
            return self.reference
        return f"{self.reference.partition(',')[0]},{row.partition(',')[2]}"

    def split_marks(self, row):
        """Return the metrics in which a row is marked as lower, and as higher."""
        lower, higher = set(), set()
        for name in {name for own, name in self.marked if own == row}:
            rows = (self.reference_of(row), row)
            before, after = (read_amount(self.cells[each, name]) for each in rows)
            assert before != after, "a mark between equal numbers"
            (higher if after > before else lower).add(name)
        return lower, higher

    def check_quotes(self, row, text):
        """Check the numbers of each clause, and return the metrics that they are about."""
        quotes = re.findall(r"([a-z][a-z -]+) from (.+?) to ([^;]+)", text.removesuffix("."))
        for name, before, after in quotes:
            assert self.cells[self.reference_of(row), name].startswith(before)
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
        text = "\n".join(list_sentences(sweep))
        texts.append(text)

        check_fatal_hosts(text, table, sweep)
        check_bound(text, table, sweep)
        check_step(text, table)
        if re.match("Keep|Choose|Prefer", text):
            check_ranking(text, table, sweep)
        assert not (table.marked and "No row differs" in text)

    for kind in (
        "Choose",
        "Weighted harm",
        "no value is clearly better",
        "No value is clearly best",
        "can leave users down",
        "Unclear",
        "instead of",
        "No row",
    ):
        assert any(kind in text for text in texts), kind


def read_step(text, table):
    """Return the row that a text describes, and its reference; None if it describes none."""
    step = re.search(rf"({ROW}) instead of ({ROW})(?:, with y[= ](\d))?", text)
    if step is None:
        return None
    rate = f", y={step[3]}" if table.has_rates else ""
    return [name + rate for name in read_rows(f"{step[1]} {step[2]}")]


def check_step(text, table):
    """Check that the described row has all its marks, with the numbers of the table."""
    step = read_step(text, table)
    if step is None:
        assert not table.marked, text
        return

    row, reference = step
    assert reference == table.reference_of(row), text
    sides = dict(re.findall(r"(Better|Worse): (.*)", text))
    quoted = tuple(table.check_quotes(row, sides.get(side, "")) for side in ("Better", "Worse"))
    assert quoted == table.split_marks(row), text


def check_fatal_hosts(text, table, sweep):
    """Check that the warnings cover exactly the rows and hosts that stay down."""
    named = set()
    for subject, hosts in re.findall(r"With (.*), users are still down .* host (.*) dies\.", text):
        values = re.findall(r"(?<=\[)[^]]+|[xy]=\d", subject)
        rows = [row for row in table.rows if not values or any(value in row for value in values)]
        named.update(product(rows, hosts.split(" or ")))
    if cost := re.search(r"Cost: users still down .* if host (.*) is lost", text):
        row, _ = read_step(text, table)
        for host in cost[1].split(" or "):  # The same values are fatal at other rates too.
            same = [each for each in table.rows if table.has_rates and each[:3] == row[:3]]
            rows = [each for each in same if host in sweep.outages.list_fatal_hosts(each)]
            named.update(product([row, *rows], [host]))

    fatal = {(row, host) for row in table.rows for host in sweep.outages.list_fatal_hosts(row)}
    assert named == fatal, text


def check_bound(text, table, sweep):
    if bound := re.search(r"downtime changes by under ([\d,]+) %", text):
        assert not any(name == "downtime" for _, name in table.marked)
        downtimes = {each.design: each.numbers[DOWNTIME.number] for each in sweep.summaries}
        for row, downtime in downtimes.items():
            level = downtimes[table.reference_of(row)].estimate
            assert abs(downtime.estimate - level) <= level * read_amount(bound[1]) / 100


def check_ranking(text, table, sweep):
    """Check the choice against a comparison of the rows with the same rates."""
    step = read_step(text, table)
    rate = step[0].partition(", ")[2] if step and table.has_rates else ""
    if table.has_rates and not step:
        rate = table.reference.partition(", ")[2]

    points = [each.point for each in sweep.summaries if rate in each.design]
    reference = table.reference_of(points[0][0])
    points.sort(key=lambda point: point[0] != reference)
    unsafe = sweep.list_unsafe([design for design, _ in points])
    advice = recommend(sweep.estimates, points, unsafe=unsafe)

    headline = text.partition("\n")[0]
    choice = read_rows(headline)[0] + (f", {rate}" if rate else "")
    assert choice in advice.lead.choices, text
    if not rate:
        assert choice == advice.lead.leader, text
        assert not advice.design or not re.search("Prefer|trade-off|clearly be", text), text
        assert advice.design or not text.startswith("Choose"), text
        assert advice.is_tie or "clearly better" not in headline, text

    if lighter := re.search(r"Weighted harm is lower with (.*) than with (.*)\.", text):
        harms_s = {
            each.design.removesuffix(f", {rate}"): sum(
                w * each.numbers[metric.number].estimate for metric, w in WEIGHTS_S.items()
            )
            for each in sweep.summaries
        }
        (lower,), (higher,) = map(read_rows, lighter.groups())
        assert harms_s[lower] < harms_s[higher], text
        assert "Weights:" in text

    fatal = {row: set(sweep.outages.list_fatal_hosts(row)) for row in table.rows}
    if fatal[choice] - set.intersection(*fatal.values()):
        assert "leave users down" in headline, text


@one_or_two_settings
def test_the_title_follows_from_the_table(names):
    """A title would claim what the table does not mark, or speak of a metric that is not drawn."""
    claims = 0
    for seed in SEEDS:
        sweep = generate(seed, names)
        table = PrintedTable(judge_sweep(sweep), sweep)

        for metrics in ([], [DOWNTIME], [WRITES_LOST, SPLIT_BRAIN]):
            title = title_of_sweep(sweep, metrics)
            assert not metrics or read_metrics(title.text) <= set(map(name_briefly, metrics)), title

            if title.points:
                claims += 1
                check_claim(title, table)

    assert claims > len(SEEDS) / 2


def read_metrics(text):
    names = map(name_briefly, (*LEVELS, FAILOVER_OUTAGE))
    return {name for name in names if name in text.lower()}


def check_claim(title, table):
    """Check the direction of the title and of its subtitle against the marks of their row."""
    (row,) = (name for name in title.points if table.reference_of(name) != name)
    assert title.points == {row, table.reference_of(row)}
    lower, higher = table.split_marks(row)

    assert set(re.findall(rf"cuts (?:the )?({NAMES})", title.text)) <= lower, title
    assert set(re.findall(rf"raises (?:the )?({NAMES})", title.text)) <= higher, title

    for line in title.subtitle.splitlines():
        facts = re.sub(r"perhaps.*|[^;:]* with y \d\.$", "", line)
        if line.startswith("Gain"):
            assert read_metrics(facts) <= lower, title
        elif re.match("Cost|Further cost", line):
            assert read_metrics(facts) <= higher, title

    text = f"{title.text}. {title.subtitle}"
    named = read_metrics(text) | ({"outage per failover"} if "still down" in text else set())
    assert all(named & side for side in (lower, higher) if side), title
