"""What `sengu faults` says in a sentence is what its table says, whatever was found."""

from __future__ import annotations

import random
import re
from pathlib import Path

from sengu.experiments.api.designs import Design
from sengu.experiments.commands.faults.answer import FaultChanges, Faults, analyse_design
from sengu.experiments.fmea.consequences import RETURNS, Consequences
from sengu.experiments.fmea.survey import FaultOutcome
from sengu.experiments.fmea.table import change_table, fault_table
from sengu.experiments.fmea.wording import headline

TABLES = 200
PAIR = """\
hosts: {db1: east, db2: east, app: east}
mysql: {orders: {master: db1, slaves: [db2]}}
applications: {shop: {instances: [app], stores: [orders]}}
"""
PERSON, REPAIRED = "until an operator acts", "until repaired"


def consequences(draw: random.Random) -> Consequences:
    """Anything that may follow from a fault in one trial."""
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


def findings(draw: random.Random) -> list[FaultOutcome]:
    """Up to eight faults; no two are of a kind, so that each has a row."""
    chosen = draw.sample(range(12), draw.randint(0, 8))
    return [
        FaultOutcome(f"kind{one} a", (f"kind{one} a at 60s",), "5min", 0,
                tuple(consequences(draw) for _ in range(draw.randint(1, 4))))
        for one in chosen
    ]  # fmt: skip


def printed(table: object) -> list[tuple[str, ...]]:
    """The rows of a table as they are printed."""
    columns = [[str(cell) for cell in column.cells] for column in table.columns]  # type: ignore[attr-defined]
    return list(zip(*columns, strict=True))


def number(text: str, words: str) -> int:
    """The number before some words of a sentence; 0 if they are not in it."""
    found = re.search(rf"(\d+) (?:single faults? lasts? )?{words}", text)
    return int(found[1]) if found else 0


def test_the_headline_counts_what_the_table_says() -> None:
    """A design would be said to recover without a person, above rows that wait for one."""
    draw = random.Random(1)
    for _ in range(TABLES):
        found = [one for one in findings(draw) if not one.harmless]
        said, rows = headline(found, "d"), printed(fault_table(found, "")) if found else []
        returns = [row[-1] for row in rows]
        by_hand = returns.count("by an operator")
        repaired = sum("after repair" in one for one in returns)
        assert (number(said, PERSON), number(said, REPAIRED)) == (by_hand, repaired), (said, rows)
        recovers = "by itself" in said or "goes on" in said or "no single fault" in said
        assert recovers == (not by_hand and not repaired), (said, rows)
        if "within" in said:
            longest = max(waits(cell)[1] for row in rows for cell in row[1:3])
            assert wait(said.partition("within ")[2].partition(";")[0]) == longest


def test_faults_of_assumed_hosts_count_where_no_other_host_is(tmp_path: Path) -> None:
    """A my.cnf names no host: 'no single fault does harm' would stand above a table of them."""
    written = tmp_path / "pair.yaml"
    written.write_text(f"{PAIR}provenance: {{assumed-hosts: [db1, db2, app]}}\n")
    found = analyse_design(Design.of(written), trials=1, workers=1)
    said = [part.strip() for part in found.parts() if isinstance(part, str)]
    assert len(found.harmful) > 1
    assert f"{headline(found.harmful, 'pair')}." in said


Wait = tuple[int, float]
"""How long somebody waits: for a time, for the repair (and then s more), or for a person."""


def waits(cell: str) -> tuple[Wait, Wait]:
    """The usual and the longest wait of a cell."""
    words, _, usually = cell.replace(" (+ ", " + ").partition(" (usually ")
    usual, varies, worst = words.rpartition("up to ")
    if usually:
        usual = usually.removesuffix(")")
    return wait(usual.rstrip(", ") if varies or usually else worst), wait(worst)


def wait(text: str) -> Wait:
    """A wait as it is printed."""
    if text.startswith((PERSON, REPAIRED)):
        after = text.partition(" + ")[2].rstrip(")")
        return (2 if text.startswith(PERSON) else 1), wait(after)[1]
    value, _, unit = text.partition(" ")
    return 0, float(value) * {"s": 1, "min": 60, "h": 3600}[unit] if unit else 0.0


def harder(returns: str) -> tuple[int, bool]:
    """How much people must do for service, and whether they must act at all."""
    words = ["by itself", "after repair", "by an operator"]
    rank = max([words.index(one) for one in words if one in returns], default=0)
    return rank, rank == 2 or "unprotected" in returns


def moves(now: tuple[str, ...], before: tuple[str, ...]) -> set[int]:
    """What a reader sees in two rows: 1 where something is clearly worse now, -1 where better."""
    pairs: list[tuple[Wait, Wait]] = []
    for new, old in zip(now[1:3], before[1:3], strict=True):
        pairs += zip(waits(new), waits(old or new), strict=True)
    new_lost, old_lost = (int(cell.replace(",", "").replace("-", "0"))
                          for cell in (now[3], before[3] or now[3]))  # fmt: skip
    pairs.append(((0, new_lost), (0, old_lost)))
    people = zip(harder(now[4]), harder(before[4] or now[4]), strict=True)
    pairs += [((new, 0.0), (old, 0.0)) for new, old in people]
    return {
        1 if new > old else -1
        for new, old in pairs
        if new[0] != old[0] or abs(new[1] - old[1]) > max(2.0, 0.1 * new[1], 0.1 * old[1])
    }


def test_a_change_is_called_what_its_rows_say() -> None:
    """A pull request would pass that makes a design worse in one of the columns."""
    draw, design = random.Random(2), Design.of("deck-redis")
    for _ in range(TABLES):
        before, now = (Faults(design, findings(draw), ["d"], tried=12) for _ in range(2))
        changed = FaultChanges(now, before)
        for one in (*changed.worse, *changed.better):
            rows = printed(change_table([one], ""))
            assert moves(*rows) == ({1, -1} if one.mixed else {one.direction}), rows
