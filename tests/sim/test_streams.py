"""Named random streams: independence, reproducibility and uniformity."""

import math
import os
import pickle
import subprocess
import sys
from collections import Counter
from itertools import permutations

import numpy as np
import pytest

from sengu.sim.streams import BLOCK, Stream, Streams, _generator

PROGRAM = """
from sengu.sim.streams import Streams
streams = Streams(7, 3)
first = streams.stream("host", "a01", "crash")
print(first.key.hex(), [first.uniform() for _ in range(20)], first.between(0, 10**9))
print(first.shuffled("abcdef"), first.shuffled_at(5, range(20)), first.uniform_at(9))
"""


def draws(stream: Stream, count: int) -> list[float]:
    """Return the next `count` uniform numbers of `stream`."""
    return [stream.uniform() for _ in range(count)]


def test_the_same_name_gives_the_same_stream() -> None:
    """If this fails, two users of one stream would each restart it, and get the same draws."""
    streams = Streams(1, 0)
    assert streams.stream("host", "a01") is streams.stream("host", "a01")


def test_every_part_of_the_name_matters() -> None:
    """If this fails, two components would draw the same numbers and fail together."""
    names = [("a", "b"), ("ab",), ("a/b",), ("b", "a"), ("a", "b", ""), ("", "a", "b"), ("1",)]
    streams = [Streams(s, r) for s in (0, 1, 11, -1) for r in (0, 1, 11)]
    keys = [replication.stream(*name).key for replication in streams for name in names]
    assert len(set(keys)) == len(keys)


def test_a_stream_needs_a_name() -> None:
    """If this fails, unrelated callers could share an unnamed stream by accident."""
    with pytest.raises(ValueError, match="name"):
        Streams(1, 0).stream()


def test_streams_are_independent_of_each_other() -> None:
    """If this fails, adding a host to a design would change the faults of the others."""
    alone = draws(Streams(1, 0).stream("host", "b"), 600)
    crowd = Streams(1, 0)
    interleaved: list[float] = []
    for number in range(600):
        crowd.stream("host", f"x{number}").uniform()
        interleaved.append(crowd.stream("host", "b").uniform())
    assert interleaved == alone


def test_indexed_draws_do_not_advance_the_stream() -> None:
    """If this fails, a tick that the fast engine skips would shift later draws."""
    plain, indexed = Streams(1, 0).stream("a"), Streams(1, 0).stream("a")
    values = []
    for index in range(300):
        indexed.uniform_at(index)
        indexed.shuffled_at(index, range(7))
        values.append(indexed.uniform())
    assert values == draws(plain, 300)
    assert indexed.uniform_at(5) == plain.uniform_at(5)


def test_block_size_does_not_affect_the_numbers() -> None:
    """If this fails, a change of block size would change the results of every study."""
    stream = Streams(1, 0).stream("a")
    philox = np.random.Philox(key=int.from_bytes(stream.key, "little"))
    assert draws(stream, 1000) == np.random.Generator(philox).random(1000).tolist()


def test_numbers_are_the_same_before_numpy_is_loaded(monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, a result would depend on what its process had drawn before."""
    stream = Streams(1, 0).stream("a")
    philox = np.random.Philox(key=int.from_bytes(stream.key, "little"))
    _generator.cache_clear()
    with monkeypatch.context() as patch:
        patch.delitem(sys.modules, "numpy")
        first = draws(stream, BLOCK)
    assert not _generator.cache_info().currsize
    assert first + draws(stream, 100) == np.random.Generator(philox).random(BLOCK + 100).tolist()


def test_the_numbers_are_pinned() -> None:
    """If this fails, results recorded with an earlier version could no longer be replayed."""
    stream = Streams(20150601, 0).stream("host", "a01", "crash")
    assert stream.key.hex() == "b3bdf4a63153395ef01c39d57676a8e3"
    assert draws(stream, 2) == [0.21804991346532976, 0.46272268438203545]
    assert stream.shuffled_at(0, range(5)) == [3, 4, 1, 0, 2]
    assert stream.uniform_at(1) == 0.6887769053491796


@pytest.mark.parametrize("hash_seed", ["0", "1", "4242"])
def test_the_hash_seed_of_python_does_not_matter(hash_seed: str) -> None:
    """If this fails, each process of a study would draw different numbers."""
    environment = {**os.environ, "PYTHONHASHSEED": hash_seed}
    reference = {**os.environ, "PYTHONHASHSEED": "99"}
    command = [sys.executable, "-c", PROGRAM]
    first = subprocess.run(command, env=environment, capture_output=True, check=True)
    second = subprocess.run(command, env=reference, capture_output=True, check=True)
    assert first.stdout == second.stdout != b""


def test_a_stream_continues_after_pickling() -> None:
    """If this fails, a world sent to a worker would repeat or skip draws."""
    stream = Streams(1, 0).stream("a")
    draws(stream, 5)
    copy: Stream = pickle.loads(pickle.dumps(stream))
    assert draws(copy, 300) == draws(stream, 300)


def test_neighbouring_streams_are_uncorrelated() -> None:
    """If this fails, hosts a01 and a02, or replications 1 and 2, would have correlated faults."""
    size = 20_000
    names = [Streams(1, 0).stream("host", f"a{number:02}", "crash") for number in range(6)]
    replications = [Streams(1, number).stream("host", "a00", "crash") for number in range(1, 6)]
    table = np.corrcoef([draws(stream, size) for stream in names + replications])
    off_diagonal = table[np.triu_indices_from(table, k=1)]
    # 55 pairs: the largest of them exceeds 4 standard errors once in 290 seeds.
    assert np.abs(off_diagonal).max() < 4 / math.sqrt(size)


def test_first_draws_of_neighbours_are_uniform() -> None:
    """If this fails, the first draw, the only one of most streams, would be biased across hosts."""
    streams = Streams(1, 0)
    first = [streams.stream("host", str(number)).uniform() for number in range(5000)]
    indexed = [streams.stream("one").uniform_at(number) for number in range(5000)]
    for values in (first, indexed):
        # Kolmogorov's 0.1 % point.
        gaps = np.abs(np.sort(values) - (np.arange(5000) + 0.5) / 5000)
        assert gaps.max() < 1.95 / math.sqrt(5000)


def test_a_uniform_is_never_0_or_1(monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, a logarithm of 0 would stop a study once in 2**53 draws."""
    stream = Streams(1, 0).stream("a")
    monkeypatch.setattr(stream, "_block", [0.0])
    assert 0 < stream.uniform() < 1e-15


@pytest.mark.parametrize("byte", [b"\x00", b"\xff"])
def test_an_indexed_uniform_is_never_0_or_1(byte: bytes, monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, the most extreme digest would give an impossible probability."""
    monkeypatch.setattr(Stream, "digest_at", lambda self, index: byte * 64)
    assert 0 < Streams(1, 0).stream("a").uniform_at(0) < 1


def test_between_is_uniform() -> None:
    """If this fails, a random delay would favour, or never reach, one end of its range."""
    stream = Streams(1, 0).stream("a")
    counts = Counter(stream.between(-3, 4) for _ in range(14_000))
    assert sorted(counts) == [-3, -2, -1, 0, 1, 2, 3]
    # Chi square with 6 degrees of freedom: 22.5 is its 0.1 % point.
    assert sum((count - 2000) ** 2 / 2000 for count in counts.values()) < 22.5


def test_between_excludes_its_upper_bound(monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, a draw over a range of centuries could hit the excluded end."""
    stream = Streams(1, 0).stream("a")
    monkeypatch.setattr(stream, "_block", [1 - 2**-53])
    assert stream.between(0, 2**62) < 2**62


def test_an_empty_range_is_rejected() -> None:
    """If this fails, an empty list of candidates would cause an IndexError far from its origin."""
    stream = Streams(1, 0).stream("a")
    with pytest.raises(ValueError, match="the range \\[3, 3\\) is empty"):
        stream.between(3, 3)
    with pytest.raises(ValueError, match="empty sequence"):
        stream.choice([])
    assert stream.shuffled([]) == ()


def test_choice_and_shuffled_are_fair() -> None:
    """If this fails, the first entry of a list would be favoured as leader or victim."""
    stream = Streams(1, 0).stream("a")
    chosen = Counter(stream.choice("abc") for _ in range(6000))
    orders = Counter(stream.shuffled("abc") for _ in range(6000))
    assert set(orders) == set(permutations("abc"))
    # 0.1 % points of chi square with 2 and with 5 degrees of freedom.
    assert sum((count - 2000) ** 2 / 2000 for count in chosen.values()) < 13.8
    assert sum((count - 1000) ** 2 / 1000 for count in orders.values()) < 20.5


def test_indexed_shuffles_are_uniform() -> None:
    """If this fails, the same gossip partner or election candidate would tend to come first."""
    stream = Streams(1, 0).stream("a")
    orders = Counter(tuple(stream.shuffled_at(index, range(4))) for index in range(24_000))
    assert set(orders) == set(permutations(range(4)))
    # 0.1 % point of chi square with 23 degrees of freedom.
    assert sum((count - 1000) ** 2 / 1000 for count in orders.values()) < 49.7
    assert sorted(stream.shuffled_at(0, range(20))) == list(range(20))
    assert stream.shuffled_at(0, ()) == []


def test_indexes_and_sizes_have_limits() -> None:
    """If this fails, a negative index would wrap around, or a long shuffle would be biased."""
    stream = Streams(1, 0).stream("a")
    with pytest.raises(ValueError, match="index"):
        stream.digest_at(-1)
    with pytest.raises(ValueError, match="index"):
        stream.uniform_at(2**64)
    with pytest.raises(ValueError, match="at most 20 items can be shuffled, not 21"):
        stream.shuffled_at(0, range(21))
    with pytest.raises(ValueError, match="16 bytes"):
        Stream(b"short")


def test_ordinals_are_independent_of_the_draws() -> None:
    """If this fails, a replayed trace would skip or repeat values."""
    stream = Streams(1, 0).stream("a")
    stream.uniform()
    assert [stream.next_ordinal() for _ in range(3)] == [0, 1, 2]
    assert stream.uniform() == draws(Streams(1, 0).stream("a"), 2)[1]


def test_a_redraw_changes_indexed_draws_too() -> None:
    """If this fails, every incident from one checkpoint has the same boots, orders and run IDs."""

    def drawn(number: int) -> tuple[float, float, float]:
        streams = Streams(1, 2)
        existing = streams.stream("host", "boots")
        streams.redraw(number)
        return existing.uniform(), existing.uniform_at(1), streams.stream("later").uniform_at(1)

    assert drawn(1) == drawn(1)
    assert len({*drawn(1), *drawn(2), Streams(1, 2).stream("later").uniform_at(1)}) == 7


def test_a_branch_changes_only_sequential_draws() -> None:
    """If this fails, two branches of a run would be identical, or known ticks would move."""

    def drawn(*branches: int) -> tuple[list[float], float, float]:
        streams = Streams(1, 2)
        existing = streams.stream("host", "crash")
        before = existing.uniform()
        assert before == Streams(1, 2).stream("host", "crash").uniform()
        for number in branches:
            streams.branch(number)
        later = streams.stream("host", "repair")
        return [existing.uniform(), later.uniform()], existing.uniform_at(7), later.uniform_at(7)

    futures = [drawn(), drawn(1), drawn(2), drawn(1, 1), drawn(1, 2)]
    numbers = [*sequence for sequence, *_ in futures]
    assert len(set(numbers)) == len(numbers)
    assert len({indexed for _, *indexed in map(list, futures) for indexed in [tuple(indexed)]}) == 1
    assert drawn(1, 2) == drawn(1, 2)


def test_an_inserted_number_is_drawn_next_and_shifts_nothing() -> None:
    """If this fails, an inserted draw would shift the later ones, or be drawn too late."""
    usual = draws(Streams(1, 0).stream("host", "b"), 40)
    stream = Streams(1, 0).stream("host", "b")
    served = []
    for number in range(40):
        stream.put(0.25)
        if number % 2:
            stream.discard(0.25)
        else:
            assert stream.uniform() == 0.25
        served.append(stream.uniform())
    assert served == usual
    stream.discard(0.25)
    assert stream.uniform() != 0.25
