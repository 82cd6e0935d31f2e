"""Every output of a comparison has the same scorecard, whose incidents are those of `faults`."""

import re
from html import unescape

import pytest

import sengu
from sengu.experiments.cli import main
from tests.support.figure_texts import read_texts, read_title, require_slide
from tests.support.generated_designs import generate_document
from tests.support.injected_cells import check_incidents
from tests.support.paths import ROOT

SHOP = {
    "hosts": {"a": "east", "b": "west", "c": "west", "w": "west"},
    "redis": {"shop": {"master": "a", "replicas": ["b"]}},
    "sentinel": {"shop": {"processes": ["a", "b", "c"], "down-after-milliseconds": "30s"}},
    "applications": {"web": ["w"]},
}
CRASHES = {"faults": {"crash": {"fault": "down", "on": "hosts", "mtbf": "1y", "mttr": "20min"}}}
SHORT = {"years": 1, "horizon": "1min", "workers": 1}
TIMEOUT = "sentinel.shop.down-after-milliseconds"
FASTER = {
    "sentinel": ("down-after-milliseconds", ["2s", "40s"]),
    "mysqlfailover": ("interval", ["5s", "60s"]),
    "patroni": ("ttl", ["30s", "90s"]),
}
"""A timer of each manager that the generated designs have."""


def list_words(text):
    return re.findall(r"[\w.,%'-]*\w|%", text)


def read_html(html):
    return " ".join(unescape(re.sub(r"<[^>]*>", " ", html)).split())


def list_texts(scorecard):
    """Return the label of each row, and the text and the remarks of each cell, from JSON."""
    texts = [column["label"] for column in scorecard["columns"]]
    for row in scorecard["rows"]:
        texts.append(row["label"])
        texts += [*(cell["text"], *cell["remarks"]) for cell in row["cells"]]
    return list(filter(None, texts))


def check_renderers(results):
    """Check the terminal, Jupyter and the figure against JSON."""
    scorecard = results.json()["scorecard"]
    headline = scorecard["headline"]
    texts = list_texts(scorecard)

    # A terminal wraps the cells of a row side by side, so only its words can be compared.
    terminal = str(results)
    assert headline in " ".join(terminal.split())
    assert set(list_words(" ".join(texts))) <= set(list_words(terminal))

    html = read_html(results._repr_html_())
    assert all(text in html for text in (headline, *texts))

    figure = results.figure().figure
    assert read_title(figure) == headline
    require_slide(figure, values=texts)

    cells = [*row["cells"] for row in scorecard["rows"]]
    assert list(results.scorecard.frame["text"]) == [cell["text"] for cell in cells]
    shown = list_words(" ".join([*texts, *(row["section"] for row in scorecard["rows"])]))
    assert all(number in shown for number in re.findall(r"\b\d[\d,.]*\b", headline))


@pytest.mark.parametrize(("seed", "system"), list(enumerate(FASTER)))
@pytest.mark.slow
def test_all_renderers_agree_on_generated_designs(seed, system):
    """A slide would show other rows or numbers than the terminal, or than `sengu faults`."""
    design = sengu.design(generate_document(seed + 11, stores=1, systems=[system]))
    (name,) = getattr(design.spec, system)
    key, values = FASTER[system]
    path = f"{system}.{name}.{key}"
    sweep = sengu.sweep(design, CRASHES, {path: values}, precision=0.5, workers=1)

    check_renderers(sweep)
    names = sweep.frame["design"]
    check_incidents(sweep, {n: design.set(path, v) for n, v in zip(names, values, strict=True)})


def test_all_renderers_agree_on_a_quorum():
    """A lasting outage, or a year without an estimate, would differ between the outputs."""
    path = "sentinel.shop.quorum"
    sweep = sengu.sweep(SHOP, CRASHES, {path: [2, 3]}, years=1, workers=1)
    check_renderers(sweep)
    check_incidents(sweep, {f"quorum={n}": sengu.design(SHOP).set(path, n) for n in (2, 3)})


@pytest.fixture(scope="module")
def designs():
    today = sengu.design(SHOP | {"title": "today"})
    changed = today.set({TIMEOUT: "5s", "hosts.c": "north", "title": "<b>$fast$</b>"})
    return {"shop": today, "fast": changed}


@pytest.mark.slow
def test_a_comparison_its_study_and_its_page_have_one_scorecard(designs, tmp_path):
    """A page or a saved study would choose by other rows, or hide what the designs differ in."""
    comparison = sengu.compare(designs, CRASHES, out=tmp_path / "study", workers=1)
    check_renderers(comparison)
    check_incidents(comparison, designs)

    scorecard = comparison.scorecard.json()
    assert sengu.open_study(tmp_path / "study").scorecard.json() == scorecard
    assert "down-after-milliseconds 5s" in scorecard["columns"][1]["notes"]
    assert main(["plot", "scorecard", str(tmp_path / "study"), "--out", f"{tmp_path}/a.svg"]) == 0

    html = sengu.review(designs, CRASHES, out=tmp_path / "page.html", workers=1).read_text("utf-8")
    assert "<b>$fast$" not in html
    page = read_html(html)
    assert all(text in page for text in (scorecard["headline"], *list_texts(scorecard)))


def test_a_run_has_only_the_annual_rows(designs):
    """`run` would wait for single faults that nobody asked for."""
    results = sengu.run(designs, CRASHES, precision=0.5, workers=1)
    assert not results.scorecard.frame["fault"].any()
    assert "Downtime a year" in read_texts(results.figure().figure)


def test_a_sweep_of_the_profile_has_no_incidents():
    """Equal incidents would fill the slide."""
    sweep = sengu.sweep(SHOP, CRASHES, {"profile.faults.crash.mtbf": ["1y", "9y"]}, **SHORT)
    assert not sweep.scorecard.frame["fault"].any()


@pytest.mark.slow
def test_a_sweep_shows_the_failover_of_its_own_store():
    """A timer of Redis would be judged by the failover of MySQL."""
    vary = {"sentinel.cache.down-after-milliseconds": ["5s", "60s"]}
    sweep = sengu.sweep(ROOT / "notebooks" / "baseline.yaml", "no-faults", vary, **SHORT)
    assert sweep.scorecard.grid.rows[0].label.startswith("The Redis master's host")
