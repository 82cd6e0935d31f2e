"""The sentences of `sengu faults` agree with its table, for any outcomes."""

from __future__ import annotations

import random
import re
from pathlib import Path

from sengu.experiments.api.designs import Design
from sengu.experiments.commands.faults.answer import FaultChanges, Faults, analyse_design
from sengu.experiments.fmea.tables.fault_table import change_table, fault_table
from sengu.experiments.fmea.tables.headline import headline
from sengu.experiments.fmea.trials.consequences import RETURNS, Consequences
from sengu.experiments.fmea.trials.survey import FaultOutcome
from tests.support.single_faults import make_outcome

TABLES = 200
PAIR = """\
hosts: {db1: east, db2: east, app: east}
mysql: {orders: {master: db1, slaves: [db2]}}
applications: {shop: {instances: [app], stores: [orders]}}
"""
PERSON, REPAIRED = "until an operator acts", "until repaired"


def random_consequences(draw: random.Random) -> Consequences:
    """Draw arbitrary consequences for one trial."""
    serving, one_master, protection = draw.choices(RETURNS, weights=(3, 3, 1, 1), k=3)
    times = [0.2, 1.0, 9.0, 27.0, 33.0, 80.0, 100.0, 960.0, 1830.0, 2400.0]
    return Consequences(
        unserved_s=0.0 if serving == "never gone" else draw.choice(times),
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


def printed(table: object) -> list[tuple[str, ...]]:
    """Return the rows of a table as they are printed."""
    columns = [[str(cell) for cell in column.cells] for column in table.columns]  # type: ignore[attr-defined]
    return list(zip(*columns, strict=True))


def number(text: str, words: str) -> int:
    """Return the number that precedes some words in a sentence; 0 if they are absent."""
    result = re.search(rf"(\d+) (?:single faults? lasts? )?{words}", text)
    return int(result[1]) if result else 0


def test_the_headline_counts_what_the_table_says() -> None:
    """The headline would claim automatic recovery above rows that need an operator."""
    draw = random.Random(1)
    for _ in range(TABLES):
        result = [outcome for outcome in random_outcomes(draw) if not outcome.harmless]
        text, rows = headline(result, "d"), printed(fault_table(result, "")) if result else []
        returns = [row[-1] for row in rows]
        manual = returns.count("by an operator")
        repaired = sum("after repair" in cell for cell in returns)
        assert (number(text, PERSON), number(text, REPAIRED)) == (manual, repaired), (text, rows)
        recovers = "by itself" in text or "keeps serving" in text or "no single fault" in text
        assert recovers == (not manual and not repaired), (text, rows)
        if "within" in text:
            longest = max(waits(cell)[1] for row in rows for cell in row[1:3])
            assert wait(text.partition("within ")[2].partition(";")[0]) == longest


def test_assumed_hosts_count_if_there_are_no_others(tmp_path: Path) -> None:
    """A my.cnf names no host: "no single fault does harm" would head a table of harm."""
    written = tmp_path / "pair.yaml"
    written.write_text(f"{PAIR}provenance: {{assumed-hosts: [db1, db2, app]}}\n")
    result = analyse_design(Design.of(written), trials=1, workers=1)
    text = [part.strip() for part in result.table_parts() if isinstance(part, str)]
    assert len(result.harmful) > 1
    assert f"{headline(result.harmful, 'pair')}." in text


Wait = tuple[int, float]
"""A duration: how it ends (by itself, by repair, by an operator), and its seconds."""


def waits(cell: str) -> tuple[Wait, Wait]:
    """Parse the median and the longest duration of a cell."""
    words, _, usually = cell.replace(" (+ ", " + ").partition(" (usually ")
    usual, varies, worst = words.rpartition("up to ")
    if usually:
        usual = usually.removesuffix(")")
    return wait(usual.rstrip(", ") if varies or usually else worst), wait(worst)


def wait(text: str) -> Wait:
    """Parse a printed duration."""
    if text.startswith((PERSON, REPAIRED)):
        after = text.partition(" + ")[2].rstrip(")")
        return (2 if text.startswith(PERSON) else 1), wait(after)[1]
    value, _, unit = text.partition(" ")
    return 0, float(value) * {"s": 1, "min": 60, "h": 3600}[unit] if unit else 0.0


def recovery_rank(returns: str) -> tuple[int, bool]:
    """Return the rank of a recovery, and whether an operator must act."""
    words = ["by itself", "after repair", "by an operator"]
    rank = max([words.index(word) for word in words if word in returns], default=0)
    return rank, rank == 2 or "unprotected" in returns


def visible_changes(now: tuple[str, ...], before: tuple[str, ...]) -> set[int]:
    """Return the changes between two rows: 1 for a clearly worse cell, -1 for a better one."""
    pairs: list[tuple[Wait, Wait]] = []
    for new, old in zip(now[1:3], before[1:3], strict=True):
        pairs += zip(waits(new), waits(old or new), strict=True)
    new_lost, old_lost = (int(cell.replace(",", "").replace("-", "0"))
                          for cell in (now[3], before[3] or now[3]))  # fmt: skip
    pairs.append(((0, new_lost), (0, old_lost)))
    people = zip(recovery_rank(now[4]), recovery_rank(before[4] or now[4]), strict=True)
    pairs += [((new, 0.0), (old, 0.0)) for new, old in people]
    return {
        1 if new > old else -1
        for new, old in pairs
        if new[0] != old[0] or abs(new[1] - old[1]) > max(2.0, 0.1 * new[1], 0.1 * old[1])
    }


def test_the_direction_of_a_change_matches_its_rows() -> None:
    """A pull request would pass that makes a design worse in one of the columns."""
    draw, design = random.Random(2), Design.of("deck-redis")
    for _ in range(TABLES):
        before, now = (Faults(design, random_outcomes(draw), ["d"], tried=12) for _ in range(2))
        changed = FaultChanges(now, before)
        for change in (*changed.worse, *changed.better):
            rows = printed(change_table([change], ""))
            assert visible_changes(*rows) == ({1, -1} if change.mixed else {change.direction}), rows
