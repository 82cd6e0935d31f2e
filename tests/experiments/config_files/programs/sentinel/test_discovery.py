"""Sentinels that never join the others, and masters that share Sentinels."""

from pathlib import Path

import pytest

import sengu
from tests.support.deployments import design_of, rules, write

RULE = "sentinels-disagree"


def sentinel(
    number: int, master: int, peers: tuple[int, ...] = (), replica: int = 0, epoch: int = 0
) -> dict[str, str]:
    lines = [f"announce-ip 192.0.2.{number}", f"monitor shop 192.0.2.{master} 6379 2"]
    lines += [f"myid {number:040}", f"config-epoch shop {epoch}"]
    lines += [f"known-sentinel shop 192.0.2.{peer} 26379 {peer:040}" for peer in peers]
    if replica:
        lines.append(f"known-replica shop 192.0.2.{replica} 6379")
    return {f"n{number}/sentinel.conf": "".join(f"sentinel {line}\n" for line in lines)}


PAIR = sentinel(2, 2, (3,), replica=3) | sentinel(3, 2, (2,), replica=3)
FAILED_OVER = sentinel(2, 2, (1, 3), epoch=1) | sentinel(3, 2, (1, 2), epoch=1)


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        (PAIR | sentinel(1, 19), [("n1", "error")]),
        (PAIR | sentinel(4, 19, epoch=7), [("n4", "error")]),
        (PAIR | sentinel(4, 19, (5,)) | sentinel(5, 19, (4,)), [("n4", "error")]),
        (sentinel(1, 19) | sentinel(2, 2) | sentinel(3, 2), [("n1", "error")]),
        (sentinel(2, 2) | sentinel(3, 2) | sentinel(4, 19), [("n4", "error")]),
        (PAIR | sentinel(7, 7, (8,), replica=8), [("n7", "warning")]),
        (PAIR | sentinel(1, 2), []),
        (FAILED_OVER | sentinel(1, 1, (2, 3)), []),
        (FAILED_OVER | sentinel(1, 1), []),
    ],
)
def test_the_odd_file_is_reported(
    tmp_path: Path, files: dict[str, str], expected: list[tuple[str, str]]
) -> None:
    """If this fails, a stray passes, a good file is blamed, or the stray's master is drafted."""
    rows = [row for row in sengu.check(write(tmp_path, files)).rows() if row["rule"] == RULE]
    assert [(Path(row["file"]).parent.name, row["level"]) for row in rows] == expected
    assert (RULE in sengu.draft(tmp_path)) == bool(expected)
    assert design_of(tmp_path).redis["shop"].master == "192.0.2.2"


@pytest.mark.parametrize(("others", "needs_both"), [(PAIR, True), (PAIR | sentinel(4, 2), False)])
def test_the_consequence(tmp_path: Path, others: dict[str, str], needs_both: bool) -> None:
    """If this fails, the finding misstates how many Sentinels may still fail."""
    rows = sengu.check(write(tmp_path, others | sentinel(1, 19))).rows()
    (values,) = (row["values"] for row in rows if row["rule"] == RULE)
    assert ("needs both" in values) == needs_both


@pytest.mark.parametrize(("hosts", "is_shared"), [("a, b, c", True), ("c, d, e", False)])
def test_shared_sentinels_in_a_design(tmp_path: Path, hosts: str, is_shared: bool) -> None:
    """If this fails, a design is silent about elections that the simulation keeps apart."""
    design = f"""
hosts: {{east: [a, b, c, d, e]}}
redis: {{shop: [a, b], cart: [d, e]}}
sentinel:
  shop: {{processes: [a, b, c], quorum: 2}}
  cart: {{processes: [{hosts}], quorum: 2}}
applications: {{web: {{instances: [c], stores: [shop, cart]}}}}
"""
    write(tmp_path, {"design.yaml": design})
    assert ("masters-share-sentinels" in rules(tmp_path / "design.yaml")) == is_shared
