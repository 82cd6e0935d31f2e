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
from sengu.experiments.study.analysis.sweep_conclusion import conclude
from sengu.experiments.study.analysis.sweep_judging import judge_sweep
from sengu.experiments.study.analysis.sweep_record import choose_default_metrics
from tests.support.given_sweeps import given_sweep

LEVELS = {
    DOWNTIME: 10.0,
    SPLIT_BRAIN: 200.0,
    SPLIT_BRAIN_RISK: 0.08,
    WRITES_LOST: 5000.0,
    FAILOVERS_FALSE: 0.5,
}
HARMS = ("downtime", "split brain", "split-brain risk", "lost writes")
UNITS = {"ms": 0.001, "s": 1, "min": 60, "h": 3600, "million": 1e6}
WEIGHTS = {"downtime": 1, "split brain": 1, "lost writes": 0.06}
SEEDS = range(300)


def generate(seed, names=None):
    random = Random(seed)
    names = names or [f"x={value}" for value in range(1, random.choice([3, 4, 4, 6, 9]))]
    means = {}
    for metric, level in LEVELS.items():
        factors = random.choice([[1], [1, 1.03, 0.9], [0.2, 1, 1, 1.3, 9], [0, 1, 3]])
        means[metric] = [level * random.choice(factors) for _ in names]

    return given_sweep(
        names,
        means,
        error=random.choice([0.02, 0.1, 0.5]),
        staying_down=[name for name in names if random.random() < 0.1],
        current=random.choice([{}, {"x": "1"}, {"x": "2"}]),
        settings=random.choice([[], ["x", "y"], ["x", "y"]]),
    )


def read_amount(text):
    if text.startswith("none seen"):
        return 0.0
    number, _, unit = text.partition(" ")
    return float(number.replace(",", "")) * UNITS.get(unit, 1)


def read_table(record, sweep):
    """Return the printed estimate of each value and metric, and the cells that have a mark."""
    table, *lines = format_main_table(record, sweep)
    labels, *columns = table.columns
    values = [str(label).split()[0] for label in labels.cells]
    texts = {column.header: [cell.split("\n")[0] for cell in column.cells] for column in columns}
    for line in lines:
        if match := re.fullmatch(r"(False failovers|Outage per failover).*, by row: (.*)", line):
            texts[match[1].lower()] = match[2].split(", ")

    cells = {
        (value, name): text
        for name, column in texts.items()
        for value, text in zip(values, column, strict=True)
    }
    marked = {key for key, text in cells.items() if text.endswith(" *")}
    return {key: text.removesuffix(" *") for key, text in cells.items()}, marked


def read_statements(paragraphs):
    """Return each statement about some values, with the indented lines below it."""
    statements = []
    for paragraph in paragraphs:
        if paragraph.startswith(" "):
            statements[-1] += paragraph
        else:
            statements.append(paragraph)
    return [text for text in statements if text.startswith("x=")]


def read_subjects(statement):
    subject = re.match(r"x=(.*?) (is|are|has|have) ", statement)[1]
    return re.findall(r"\d+", subject)


def split_marks(cells, marked, value, reference):
    """Return the metrics in which the table shows a value as clearly lower, and as higher."""
    lower, higher = set(), set()
    for name in {name for own, name in marked if own == value}:
        before, after = (cells[each, name] for each in (reference, value))
        if name == "outage per failover":
            is_higher = after.startswith("over")
        else:
            assert before != after, "a mark between equal numbers"
            is_higher = read_amount(after) > read_amount(before)
        (higher if is_higher else lower).add(name)
    return lower, higher


@pytest.mark.parametrize("seeds", [SEEDS[start::3] for start in range(3)])
def test_the_conclusion_follows_from_the_table(seeds):
    """A sentence would contradict the numbers or the marks above it."""
    kinds = set()
    for seed in seeds:
        sweep = generate(seed)
        record = judge_sweep(sweep)
        cells, marked = read_table(record, sweep)
        paragraphs = conclude(record)
        reference = record.reference.values["x"]

        for statement in read_statements(paragraphs):
            kinds |= check_statement(statement, cells, marked, reference)
        check_bound(" ".join(paragraphs), sweep, marked, reference)
        if marked:
            check_completeness(paragraphs, cells, marked, reference)

    assert kinds == {"trade-off", "better", "worse", "gains and costs", "not clearly"}


def check_statement(statement, cells, marked, reference):
    subjects = read_subjects(statement)
    expected = {
        "better": (True, False),
        "worse": (False, True),
        "gains and costs": (True, True),
        "trade-off": (True, True),
        "not clearly": (False, False),
    }
    kinds = {kind for kind in expected if kind in statement}
    for kind, value in product(kinds, subjects):
        lower, higher = split_marks(cells, marked, value, reference)
        assert (bool(lower), bool(higher)) == expected[kind], statement
    if "trade-off" in kinds:
        assert "Worse: " in statement

    quoted = re.search(r"With (\d+):", statement)
    value = quoted[1] if quoted else subjects[0]
    lower, higher = split_marks(cells, marked, value, reference)
    for side, clauses in re.findall(r"(Better|Worse|better|worse)[^:]*: (.*?)\.(?= |$)", statement):
        for name, before, after in re.findall(r"([a-z][a-z -]+) from (.+?) to ([^;]+)", clauses):
            assert name in (lower if side.lower() == "better" else higher), statement
            assert cells[reference, name].startswith(before)
            assert cells[value, name] == after
    return kinds


def check_bound(text, sweep, marked, reference):
    if bound := re.search(r"owntime changes by under ([\d,]+) %", text):
        assert not any(name == "downtime" for _, name in marked)
        downtimes = {each.design: each.numbers[DOWNTIME.number] for each in sweep.summaries}
        level = downtimes[f"x={reference}"].estimate
        for downtime in downtimes.values():
            assert abs(downtime.estimate - level) <= level * read_amount(bound[1]) / 100


def check_completeness(paragraphs, cells, marked, reference):
    """Check that every value is accounted for, and that the largest rise is named."""
    text = " ".join(paragraphs)
    values = {value for value, _ in cells}
    named = {value for each in read_statements(paragraphs) for value in read_subjects(each)}
    assert values - {reference} <= named or text.startswith("All values of x are tied"), text

    rises = {
        (value, name): weight * (read_amount(text) - read_amount(cells[reference, name]))
        for (value, name), text in cells.items()
        if (weight := WEIGHTS.get(name)) and (value, name) in marked
    }
    if rises and max(rises.values()) > 0:
        # Printed numbers are rounded.
        largest = [key for key, rise in rises.items() if rise > 0.85 * max(rises.values())]
        assert any(re.search(f"{name} from [^;]* to {cells[v, name]}", text) for v, name in largest)


def test_the_title_follows_from_the_table():
    """A title would claim a fall or a rise that the table does not mark."""
    claims = 0
    for seed in SEEDS:
        sweep = generate(seed)
        record = judge_sweep(sweep)
        cells, marked = read_table(record, sweep)
        title = render_title(record, choose_default_metrics(record), {"x": "x"}, "x").text
        assert len(title.split()) <= 14

        if subject := re.search(r"x (?:to )?(\d+) (cuts|raises|stops)", title):
            claims += 1
            lower, higher = split_marks(cells, marked, subject[1], record.reference.values["x"])
            for clause in title.split(", but "):
                names = {name for name in (*HARMS, "false failovers") if name in clause}
                assert names <= (lower if "cuts" in clause else higher), title
            if "stops" in title:
                assert "outage per failover" in higher
        else:
            assert not any(name == "downtime" for _, name in marked), title

    assert claims > len(SEEDS) / 2


def test_a_claim_about_two_settings_holds_on_every_line():
    """A title would say "cuts" above a line that rises, or a conclusion lack its condition."""
    names = [f"x={x}, y={y}" for x, y in product((1, 2, 3), (1, 2))]
    claims = 0
    for seed in SEEDS:
        sweep = generate(seed, names)
        record = judge_sweep(sweep)
        paragraphs = conclude(record)
        if record.main_lines:
            assert re.search(r"\(with [xy]=\d\)", paragraphs[0])

        title = render_title(record, [DOWNTIME], {"x": "x", "y": "y"}, "x").text
        if claim := re.search(r"([xy]) to (\d) (cuts|raises) downtime", title):
            claims += 1
            name, value, verb = claim.groups()
            for line in record.lines[name]:
                (end,) = (point for point in line.points if point.values[name] == value)
                before = line.reference.estimates[DOWNTIME].estimate
                assert (end.estimates[DOWNTIME].estimate < before) == (verb == "cuts"), title

    assert claims > 20
