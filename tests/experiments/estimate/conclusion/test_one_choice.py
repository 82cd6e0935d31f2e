"""The title, the text, JSON and ``best`` name one choice, and count from one reference.

The estimates are generated, and the checks read only what is printed.
"""

import re
from dataclasses import replace
from itertools import product

import pytest
from hypothesis import Phase, given, settings
from hypothesis import strategies as st

from sengu.experiments.estimate.conclusion.judging import conclude
from sengu.experiments.estimate.decisions.materiality import weigh
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN, SPLIT_BRAIN_RISK, WRITES_LOST
from sengu.experiments.text.conclusion.plain_values import conclusion_to_json
from sengu.experiments.text.conclusion.text import write_conclusion
from tests.support.given_sweeps import GivenEstimates, given_sweep, title_of_sweep

LEVELS = {DOWNTIME: 10.0, SPLIT_BRAIN: 200.0, SPLIT_BRAIN_RISK: 0.08, WRITES_LOST: 5000.0}
"""Downtime is in minutes, and split brain in seconds."""

FACTORS = {
    DOWNTIME: {"s": 1 / 60, "min": 1, "h": 60},
    SPLIT_BRAIN: {"s": 1, "min": 60, "h": 3600},
    SPLIT_BRAIN_RISK: {"%": 0.01},
    WRITES_LOST: {"": 1},
}
METRICS = {metric.name: metric for metric in LEVELS}
AMOUNT = r"(\d[\d,]*(?:\.\d+)?)(?: (s|min|h|%)(?!\w))?"
CLAUSE = re.compile(
    rf"(?:(cuts|raises) )?({'|'.join(METRICS)}) from {AMOUNT} to {AMOUNT}",
    re.IGNORECASE,
)
PANELS = [(), (DOWNTIME, SPLIT_BRAIN), (WRITES_LOST,)]
VERDICT = re.compile(r"(Keep|Choose|Prefer) (?:“(d\d)”|x[= ](\d))")
WARNING = "can leave users down"

factors = st.sampled_from([0.2, 0.5, 0.9, 1, 1, 1, 1.03, 1.12, 1.5, 4])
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


def check_clauses(text, reference, others):
    """Check that all clauses lead from the reference to one design, in their verbs' direction."""
    candidates = list(others)
    for verb, name, start, start_unit, end, unit in CLAUSE.findall(text):
        metric = METRICS[name.lower()]
        before = float(start.replace(",", "")) * FACTORS[metric][start_unit or unit]
        after = float(end.replace(",", "")) * FACTORS[metric][unit]
        assert before == pytest.approx(reference[metric], rel=0.05), text
        if verb:
            assert (after > before) == (verb == "raises"), text
        candidates = [own for own in candidates if after == pytest.approx(own[metric], rel=0.05)]
    assert candidates, text


def read_choice(text):
    """Return the verb and the name with which a text opens; None if it makes no choice."""
    verdict = VERDICT.match(text)
    return verdict and (verdict[1], verdict[2] or f"x={verdict[3]}")


def check_one_choice(points):
    """Check that all renderings name the same choice, as firmly; return that name, if any."""
    conclusion = conclude(points)
    text = write_conclusion(conclusion)
    document = conclusion_to_json(conclusion)
    titles = [title_of_sweep(points, metrics).text for metrics in PANELS]

    (choice,) = {read_choice(each) for each in (text, document["text"], *titles)}
    if choice is None:
        assert conclusion.best is None and document["choice"] is None, text
        return None

    verb, name = choice
    assert document["choice"].partition(", ")[0] == name, text
    assert document["best"] == conclusion.best
    if conclusion.best:
        assert verb != "Prefer" and conclusion.best.partition(", ")[0] == name, text
    else:
        assert verb != "Choose", text

    for title in titles:
        for reservation in ("trade-off", "clearly better", "in a tie"):
            assert not (reservation in title and conclusion.best), title
        assert ("trade-off" in title) == ("trade-off" in text.partition(". ")[0]), title
    return name


@many_examples
@given(st.data(), st.integers(2, 4), st.integers(1, 2), errors)
def test_a_comparison_names_one_choice(data, count, profiles, error):
    """A slide would name another design than the text, or call a trade-off the best."""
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
    """A slide would keep a value that the text leaves open, or a failure rate would be best."""
    suffixes = [f", y={rate}" for rate in range(rates)] if rates > 1 else [""]
    names = [f"x={x}{suffix}" for x, suffix in product(range(values), suffixes)]
    sweep = build(
        {name: data.draw(rows) for name in names},
        error,
        settings=["x"] if is_setting else [],
        current={"x": "1", "y": "1"} if is_current else {},
    )

    choice = check_one_choice(sweep)
    assert is_setting or choice is None
    assert choice or not is_setting or rates > 1


def describe_designs(designs, error):
    """Return the text, and the title of each kind of figure."""
    points = build(designs, error)
    return write_conclusion(conclude(points)), [title_of_sweep(points, each) for each in PANELS]


@many_examples
@given(st.lists(rows, min_size=2, max_size=5), errors, st.randoms(use_true_random=False))
def test_a_comparison_counts_from_the_first_design(generated, error, random):
    """A slide would count from another design than today's, or depend on the order of the rest."""
    designs = {f"d{number}": row for number, row in enumerate(generated)}
    (reference, _), *others = generated
    conclusion, titles = describe_designs(designs, error)

    for text in (conclusion, *(f"{title.text}. {title.subtitle}" for title in titles)):
        check_clauses(text, reference, [own for own, _ in others])
        assert "Keep" not in text

    fatal = [name for name, (_, is_fatal) in designs.items() if is_fatal]
    for title in titles:
        if len(fatal) < len(designs) and any(f"“{design}”" in title.text for design in fatal):
            assert WARNING in title.text, title
        assert not ("Unclear" in conclusion and "Cost: none" in title.subtitle), title

    first, *rest = designs.items()
    random.shuffle(rest)
    assert describe_designs(dict([first, *rest]), error) == (conclusion, titles)


@many_examples
@given(st.lists(rows, min_size=2, max_size=5), errors)
def test_a_design_that_loses_a_failover_leads_only_if_it_is_recommended(generated, error):
    """A quorum that stops all failovers would get the headline of a trade-off."""
    designs = {f"d{number}": row for number, row in enumerate(generated)}
    advice = conclude(build(designs, error)).main.advice
    safe = [name for name in advice.contenders if designs["d0"][1] or not designs[name][1]]
    if not advice.design:
        assert designs["d0"][1] or not designs[advice.lead.leader][1]

    def weigh_design(name):
        return sum(weigh(metric, mean) for metric, mean in designs[name][0].items())

    leader = advice.lead.leader
    for rival in safe:
        is_trade_off = advice.decisive.get((leader, rival)) and advice.decisive[rival, leader]
        if is_trade_off and rival not in advice.lead.choices:
            assert weigh_design(leader) <= weigh_design(rival)


@many_examples
@given(st.data(), st.integers(2, 4), st.integers(1, 2), errors, st.booleans())
def test_a_sweep_counts_from_its_reference_at_the_same_rate(data, values, rates, error, is_current):
    """A title would count from another row or rate, or keep a value that is not in use."""
    suffixes = [f", y={rate}" for rate in range(rates)] if rates > 1 else [""]
    names = [f"x={x}{suffix}" for x, suffix in product(range(values), suffixes)]
    designs = {name: data.draw(rows) for name in names}
    options = {"settings": ["x"], "current": {"x": "0"} if is_current else {}}
    sweep = build(designs, error, **options)

    conclusion = write_conclusion(conclude(sweep))
    titles = [title_of_sweep(sweep, metrics) for metrics in ([], [DOWNTIME, SPLIT_BRAIN])]
    for text in (conclusion, *(f"{title.text}. {title.subtitle}" for title in titles)):
        rate = re.search(r"\), with y[= ](\d)", text)
        suffix = f", y={rate[1]}" if rate else suffixes[0]
        reference, *others = (designs[f"x={x}{suffix}"][0] for x in range(values))
        check_clauses(re.sub(r"[^;:]* with y \d\.$", "", text), reference, others)
        assert is_current or not re.search("Keep|current", text), text
        assert is_current or not CLAUSE.search(text) or "first" in text, text

    default = titles[0].text
    if rates > 1:
        assert re.search("at every|depends on", default), default

    order = [*names[:rates], *data.draw(st.permutations(names[rates:]))]
    by_name = {summary.design: summary for summary in sweep.summaries}
    reordered = replace(sweep, summaries=[by_name[name] for name in order])
    assert title_of_sweep(reordered) == titles[0]
