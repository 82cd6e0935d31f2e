"""The sentences of `sengu faults` agree with its table, for any outcomes."""

import random
import re
from dataclasses import replace
from pathlib import Path

import sengu
from sengu.experiments.api.designs import Design
from sengu.experiments.assessment.differences.changes import find_changes
from sengu.experiments.display.rendering import render_text
from sengu.experiments.outcomes.consequences import RETURNS, Consequences
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.text.outcomes.fault_table import describe_outcome, format_all
from sengu.experiments.text.outcomes.headline import headline
from tests.support.single_faults import make_outcome

TABLES = 200
PAIR = """\
hosts: {db1: east, db2: east, app: east}
mysql: {orders: {master: db1, slaves: [db2]}}
applications: {shop: {instances: [app], stores: [orders]}}
"""


def random_consequences(draw: random.Random) -> Consequences:
    """Draw arbitrary consequences for one trial."""
    serving, one_master, protection = draw.choices(RETURNS, weights=(3, 3, 1, 1), k=3)
    times = [0.2, 1.0, 9.0, 27.0, 33.0, 80.0, 100.0, 960.0, 1830.0, 2400.0]
    return Consequences(
        total_downtime_s=0.0 if serving == "never gone" else draw.choice(times),
        split_brain_s=0.0 if one_master == "never gone" else draw.choice(times),
        writes_lost=draw.choice([0.0, 0.0, 0.4, 3.0, 900.0, 90_542.0]),
        serving=serving,
        one_master=one_master,
        protection=protection,
        mended=draw.random() < 0.3,
        after_repair_s=draw.choice([0.0, 5.0, 65.0, 900.0]) if serving == "after repair" else 0.0,
    )


def random_outcomes(draw: random.Random) -> list[FaultOutcome]:
    """Draw up to eight faults of different kinds, so that each has its own row."""
    chosen = draw.sample(range(12), draw.randint(0, 8))
    return [
        make_outcome(
            f"kind{index} a", *(random_consequences(draw) for _ in range(draw.randint(1, 4)))
        )
        for index in chosen
    ]


def number(text: str, words: str) -> int:
    """Return the number that precedes some words in a sentence; 0 if they are absent."""
    result = re.search(rf"(\d+) (?:single faults? lasts? )?{words}", text)
    return int(result[1]) if result else 0


def test_the_headline_counts_what_the_table_says() -> None:
    """The headline would claim automatic recovery above rows that need an operator."""
    draw = random.Random(1)
    for _ in range(TABLES):
        harmful = [outcome for outcome in random_outcomes(draw) if not outcome.harmless]
        text = headline(harmful, "d")
        cells = [describe_outcome(outcome) for outcome in harmful]

        manual = sum("needs an operator" in cell for cell in cells)
        repaired = sum(outcome.service == "after repair" for outcome in harmful)
        assert number(text, "until an operator acts") == manual, (text, cells)
        assert number(text, "until repaired") == repaired, (text, cells)

        recovers = "by itself" in text or "keeps serving" in text or "no single fault" in text
        assert recovers == (not manual and not repaired), (text, cells)


def test_assumed_hosts_count_if_there_are_no_others(tmp_path: Path) -> None:
    """A my.cnf names no host: its faults would be omitted, or pass for those of known hosts."""
    written = tmp_path / "pair.yaml"
    written.write_text(f"{PAIR}provenance: {{assumed-hosts: [db1, db2, app]}}\n")
    table = sengu.faults(written, trials=1, workers=1)._table

    _, _, assumed = render_text(format_all(table)).partition("Assumed hosts, not mentioned")
    assert "db1 dies" in assumed


def test_every_changed_row_shows_its_difference() -> None:
    """A row would be called better or worse, or fail a pull request, beside two equal cells."""
    draw = random.Random(2)
    design = Design.of("deck-redis").spec
    for _ in range(TABLES):
        before = random_outcomes(draw)
        similar = [
            replace(old, trials=(*old.trials[1:], random_consequences(draw))) for old in before
        ]
        for now in (random_outcomes(draw), similar):
            for change in find_changes((design, before), (design, now)):
                if change.before and change.now:
                    judged = change.difference.quantities
                    old, new = (describe_outcome(each, judged) for each in change[1:3])
                    assert old != new, judged
