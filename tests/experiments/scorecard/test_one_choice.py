"""The headline follows from the rows, and names the choice of JSON and of ``best``.

The estimates are generated, and the checks read only what is printed.
"""

import re
from dataclasses import replace
from itertools import product

from hypothesis import Phase, given, settings
from hypothesis import strategies as st

from sengu.experiments.estimate.conclusion.judging import conclude
from sengu.experiments.estimate.decisions.priorities import NO_PRIORITIES
from sengu.experiments.results.metrics import (
    DOWNTIME,
    FAILOVERS_FALSE,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    WRITES_LOST,
)
from sengu.experiments.scorecard.plain_values import conclusion_to_json
from tests.support.given_sweeps import (
    GivenEstimates,
    compare_points,
    given_sweep,
    scorecard_of,
    title_of_sweep,
)

LEVELS = {
    DOWNTIME: 10.0,
    SPLIT_BRAIN: 200.0,
    SPLIT_BRAIN_RISK: 0.08,
    WRITES_LOST: 5000.0,
    FAILOVERS_FALSE: 0.5,
}
"""Downtime is in minutes, and split brain in seconds."""

METRIC = "downtime|split-brain risk|split brain|lost writes|false failovers"
PANELS = [(DOWNTIME, SPLIT_BRAIN), (WRITES_LOST,)]
VERDICT = re.compile(r"(Keep|Choose|Change|Set) (?:“(d\d)”|the x (?:at|to) (\d))")

factors = st.sampled_from([0, 0.2, 0.5, 0.9, 1, 1, 1, 1.03, 1.12, 1.5, 4])
means = st.fixed_dictionaries(
    {metric: factors.map(level.__mul__) for metric, level in LEVELS.items()}
)
rows = st.tuples(means, st.sampled_from([False, False, False, True]))
"""The means of a design, and whether it never fails over."""

many_examples = settings(max_examples=200, phases=[Phase.generate])
"""Shrinking would take minutes, and each failure prints the text that is wrong."""

errors = st.sampled_from([0.02, 0.1, 0.3])


def build(designs, error, **options):
    by_metric = {metric: [own[metric] for own, _ in designs.values()] for metric in LEVELS}
    fatal = [name for name, (_, is_fatal) in designs.items() if is_fatal]
    return given_sweep(list(designs), by_metric, error=error, staying_down=fatal, **options)


def read_choice(text):
    """Return the label that a headline chooses; None if it makes no choice."""
    verdict = VERDICT.match(text)
    return verdict and (verdict[2] or verdict[3])


def is_written(number, cell):
    """Return whether a cell has a number, which is in seconds if it is under a minute."""
    return cell.text.startswith(number) or number == f"{60 * cell.value:.2g}"


def check_claims(scorecard):
    """Check that one column has every difference that the headline claims, with its numbers."""
    text = scorecard.headline
    columns = scorecard.grid.columns
    reference = next(index for index, column in enumerate(columns) if column.is_reference)
    assert "perhaps" not in text

    # Without today's value, a headline that argues against a rival counts from its own choice.
    chosen = next((index for index, column in enumerate(columns) if column.is_chosen), reference)
    start = chosen if re.match(r"Set [^:;]*(: with|; )", text) else reference
    claims = [
        (name, "better" if word in ("less", "fewer") else "worse", "", "")
        for word, name in re.findall(rf"\b(less|fewer|more) ({METRIC})", text)
    ]
    levels = r"(?: from (\S+)[^;,]*? to ([\d.,]*\d|none))?"
    for name, verb, before, after in re.findall(rf"({METRIC}) (fall|rise)s?{levels}", text):
        claims.append((name, "better" if verb == "fall" else "worse", before, after))

    for verb, name, before, after in re.findall(rf"(cut|raise) (?:the )?({METRIC}){levels}", text):
        claims.append((name, "better" if verb == "cut" else "worse", before, after))

    def is_supported(column, name, mark, before, after):
        own = [row.cells for row in scorecard.grid.rows if row.label.lower() == name]
        return any(
            (cells[column].mark == mark or start != reference)
            and is_written(before, cells[start])
            and is_written(after, cells[column])
            for cells in own
        )

    supporting = [all(is_supported(n, *claim) for claim in claims) for n in range(len(columns))]
    assert any(supporting), str(scorecard)
    assert not any(row.cells[reference].mark for row in scorecard.grid.rows)
    for row in scorecard.grid.rows:
        assert all(cell.text != row.cells[reference].text for cell in row.cells if cell.mark), row


def check_one_choice(points):
    """Check that all renderings name the same choice; return its label, if there is one."""
    builder = compare_points(points)
    scorecard = builder.scorecard
    conclusion = builder.conclusion
    document = conclusion_to_json(conclusion)
    check_claims(scorecard)

    choice = read_choice(scorecard.headline)
    assert [column.label for column in scorecard.grid.columns if column.is_chosen] == (
        [choice] if choice else []
    )
    assert document["best"] == conclusion.best
    if conclusion.outcome == "tie":
        assert not scorecard.headline.startswith(("Change", "Choose")), scorecard.headline
    for metrics in PANELS:
        title = title_of_sweep(points, metrics)
        assert read_choice(title) == choice, title
        assert set(re.findall(METRIC, title)) <= {metric.name for metric in metrics}, title

    if choice:
        assert document["choice"].partition(", ")[0].removeprefix("x=") == choice
        if conclusion.leader.leaves_users_down:
            assert "users stay down" in " ".join(scorecard.cautions), str(scorecard)
    else:
        assert not conclusion.best, str(scorecard)
    return choice


@many_examples
@given(st.data(), st.integers(2, 4), st.integers(1, 2), errors)
def test_a_comparison_names_one_choice(data, count, profiles, error):
    """A slide would name another design than JSON, or claim what its rows do not show."""
    summaries = []
    fatal = {f"d{number}": data.draw(rows)[1] for number in range(count)}
    for profile in range(profiles):
        points = build({name: (data.draw(means), fatal[name]) for name in fatal}, error)
        summaries += [replace(summary, profile=f"p{profile}") for summary in points.summaries]

    points = replace(points, estimates=GivenEstimates(summaries), summaries=summaries)
    assert check_one_choice(points) or profiles > 1


@many_examples
@given(st.data(), st.integers(2, 4), st.integers(1, 2), errors, st.booleans(), st.booleans())
def test_a_sweep_names_one_choice(data, values, rates, error, is_current, is_setting):
    """A slide would keep a value that is not in use, or a failure rate would be best."""
    suffixes = [f", y={rate}" for rate in range(rates)] if rates > 1 else [""]
    names = [f"x={x}{suffix}" for x, suffix in product(range(values), suffixes)]
    sweep = build(
        {name: data.draw(rows) for name in names},
        error,
        settings=["x"] if is_setting else [],
        current={"x": "1", "y": "1"} if is_current else {},
    )

    assert is_setting or check_one_choice(sweep) is None
    assert is_current or not re.search("Keep|Change|today", str(scorecard_of(sweep)))
    check_one_choice(sweep)


@many_examples
@given(st.lists(rows, min_size=2, max_size=5), errors, st.randoms(use_true_random=False))
def test_the_order_of_the_alternatives_does_not_count(generated, error, random):
    """Two reviews of the same designs would choose differently."""
    first, *rest = [(f"d{number}", row) for number, row in enumerate(generated)]
    headline = title_of_sweep(build(dict([first, *rest]), error))

    random.shuffle(rest)
    shuffled = title_of_sweep(build(dict([first, *rest]), error))
    assert shuffled == headline


@many_examples
@given(st.lists(rows, min_size=2, max_size=5), errors, st.randoms(use_true_random=False))
def test_the_order_of_the_values_does_not_count_without_todays(generated, error, random):
    """The first value of a sweep would be protected as if it were in use."""
    values = [(f"x={number}", row) for number, row in enumerate(generated)]
    choices = set()
    for _ in range(2):
        builder = compare_points(build(dict(values), error, settings=["x"]))
        conclusion = builder.conclusion
        choice = read_choice(builder.scorecard.headline)
        choices.add((choice, conclusion.leader.name, conclusion.best, conclusion.outcome))
        random.shuffle(values)
    assert len(choices) == 1


@many_examples
@given(st.lists(rows, min_size=2, max_size=5), errors)
def test_a_design_that_loses_a_failover_never_leads(generated, error):
    """A quorum that stops all failovers would get the headline of a trade-off."""
    designs = {f"d{number}": row for number, row in enumerate(generated)}
    advice = conclude(build(designs, error)).main.advice
    safe = [name for name in advice.contenders if designs["d0"][1] or not designs[name][1]]
    assert designs["d0"][1] or not designs[advice.lead.leader][1]

    def weigh_design(name):
        return sum(NO_PRIORITIES.weigh(metric, mean) for metric, mean in designs[name][0].items())

    leader = advice.lead.leader
    for rival in safe:
        is_trade_off = advice.decisive.get((leader, rival)) and advice.decisive[rival, leader]
        if is_trade_off and rival not in advice.lead.choices:
            assert weigh_design(leader) <= weigh_design(rival)
