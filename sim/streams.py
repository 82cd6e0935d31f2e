"""Named random number streams.

A stream is named by its purpose, such as ("host", "a01", "crash"). Its key is a hash of the seed,
the replication and that name. Its draws therefore do not depend on the order of a file, on
unrelated hosts, on the engine or on the number of workers, and two designs that share a host see
the same faults on it.

This is the only module that uses numpy.random. Philox is counter-based, so its whole state is a key
and a counter, and one generator can serve all streams. Setting its state takes 2 us, whereas
creating a generator takes at least 13 us, and most streams need only a few draws. A draw from a
fetched block takes 0.04 us.

Importing numpy takes as long as the first draws of 30,000 streams in pure Python. numpy is
therefore used only if it is loaded already, or after a stream has served 256 numbers.
"""

import random
import sys
from collections.abc import Callable, Sequence
from functools import cache
from hashlib import blake2b
from math import factorial
from random import Random
from types import ModuleType
from typing import Any, Final

lazy from numpy.random import Generator, Philox, default_rng

from sengu.sim.checkpoint import AppendOnly

type ArrayGenerator = Generator


KEY_BYTES: Final = 16
FIRST_BLOCK: Final = 16
"""Size of a stream's first block. Most streams need only a few draws in a one-year run."""
BLOCK: Final = 256
MAX_SHUFFLED: Final = 20

# Generator.random returns multiples of 2**-53, including 0. We replace 0 with half a step.
_HALF_STEP: Final = 2.0**-54
_INDEX_BYTES: Final = 8

# Philox-4x64 has a two-word key and produces four words for each counter value.
_WORD_BITS: Final = 64
_WORD: Final = (1 << _WORD_BITS) - 1
_WORDS_PER_BLOCK: Final = 4

# Constants of Philox-4x64-10: J. Salmon et al., "Parallel random numbers: as easy as 1, 2, 3" (SC
# 2011), as in numpy's ``philox.h``.
_ROUNDS: Final = 10
_FACTORS: Final = (0xD2E7470EE14C6C93, 0xCA5A826395121157)
_KEY_STEPS: Final = (0x9E3779B97F4A7C15, 0xBB67AE8584CAA73B)


def _philox_python(key: int, drawn: int) -> list[float]:
    """Return the next four numbers after ``drawn`` draws, without using numpy."""
    low, high = key & _WORD, key >> _WORD_BITS
    # The counter is incremented before use.
    a, b, c, d = drawn // _WORDS_PER_BLOCK + 1, 0, 0, 0
    for _ in range(_ROUNDS):
        product_a, product_c = _FACTORS[0] * a, _FACTORS[1] * c
        a, b = product_c >> _WORD_BITS ^ b ^ low, product_c & _WORD
        c, d = product_a >> _WORD_BITS ^ d ^ high, product_a & _WORD
        low, high = (low + _KEY_STEPS[0]) & _WORD, (high + _KEY_STEPS[1]) & _WORD
    # Use the upper 53 bits of each word, as ``Generator.random`` does.
    return [(word >> 11) * 2.0**-53 for word in (a, b, c, d)]


@cache
def _generator() -> tuple[Philox, Generator]:
    """Return the shared generator. Only one kernel runs at a time in a process."""
    philox = Philox(key=0)
    return philox, Generator(philox)


def _philox_numpy(key: int, drawn: int, size: int) -> list[float]:
    """Return the next ``size`` numbers after ``drawn`` draws; ``drawn`` is a multiple of 4."""
    state: Any = {
        "bit_generator": "Philox",
        "state": {
            "counter": (drawn // _WORDS_PER_BLOCK, 0, 0, 0),
            "key": (key & _WORD, key >> _WORD_BITS),
        },
        "buffer": (0,) * _WORDS_PER_BLOCK,
        "buffer_pos": _WORDS_PER_BLOCK,
        "has_uint32": 0,
        "uinteger": 0,
    }
    philox, generator = _generator()
    philox.state = state
    numbers: list[float] = generator.random(size).tolist()
    return numbers


class Stream:
    """A random stream with sequential and indexed draws.

    Sequential draws (`uniform`, `between`, `choice`, `shuffled`, `next_ordinal`) advance the
    stream. Indexed draws (`digest_at`, `uniform_at`, `shuffled_at`) depend only on the key, the
    salt and the index, so skipping a tick does not shift them.
    """

    __slots__ = ("_block", "_branches", "_drawn", "_key", "_ordinal", "salt")

    _key: Final[bytes]

    def __init__(self, key: bytes, branches: tuple[int, ...] = (), salt: bytes = b"") -> None:
        """Create a stream, after these `branch` calls; the key must have 16 bytes (ValueError)."""
        if len(key) != KEY_BYTES:
            raise ValueError(f"a stream's key must have {KEY_BYTES} bytes, not {len(key)}")
        self._key = key
        self.salt = salt
        self._branches = branches
        self._drawn = 0
        self._block: list[float] = []
        self._ordinal = 0

    @property
    def key(self) -> bytes:
        """The 128-bit key."""
        return self._key

    def uniform(self) -> float:
        """Return the next uniform number, strictly between 0 and 1."""
        if not self._block:
            self._refill()
        return self._block.pop() or _HALF_STEP

    def put(self, uniform: float) -> None:
        """Insert ``uniform`` as the next number, ahead of the regular sequence."""
        self._block.append(uniform)

    def discard(self, uniform: float) -> None:
        """Remove a number inserted by `put`, unless it has already been drawn."""
        if self._block and self._block[-1] == uniform:
            self._block.pop()

    def _refill(self) -> None:
        # Hash here, not in `branch`: most streams are not used between two branches.
        sequence = self._key
        for number in self._branches:
            name = number.to_bytes(_INDEX_BYTES, "little")
            sequence = blake2b(name, key=sequence, digest_size=KEY_BYTES).digest()
        key = int.from_bytes(sequence, "little")
        if self._drawn < BLOCK and "numpy" not in sys.modules:
            self._block = _philox_python(key, self._drawn)
        else:
            size = BLOCK if self._drawn else FIRST_BLOCK
            self._block = _philox_numpy(key, self._drawn, size)
        self._drawn += len(self._block)
        # Reverse the block so that pop() yields the generator's order, whatever the block size.
        self._block.reverse()

    def between(self, low: int, high: int) -> int:
        """Return a uniform integer in [low, high), from one uniform number.

        Raises ValueError if the range is empty. Each integer's probability is within 2**-53 of
        1 / (high - low).
        """
        if high <= low:
            raise ValueError(f"the range [{low}, {high}) is empty")
        # In a wide range, the product may round up to the range's length.
        return min(low + int(self.uniform() * (high - low)), high - 1)

    def choice[T](self, items: Sequence[T]) -> T:
        """Return a uniformly chosen item. Raises ValueError if there are none."""
        if not items:
            raise ValueError("cannot choose from an empty sequence")
        return items[self.between(0, len(items))]

    def shuffled[T](self, items: Sequence[T]) -> tuple[T, ...]:
        """Return `items` in random order (Fisher-Yates, which consumes n - 1 numbers)."""
        order = list(items)
        for last in range(len(order) - 1, 0, -1):
            other = self.between(0, last + 1)
            order[last], order[other] = order[other], order[last]
        return tuple(order)

    def generator(self) -> ArrayGenerator:
        """Return a NumPy generator with this stream's key, for draws of whole arrays."""
        return default_rng(int.from_bytes(self.key))

    def branch(self, number: int) -> None:
        """Switch to another sequence. Indexed draws are unaffected.

        `number` is from 0 to 2**64 - 1. Branching twice gives yet another sequence.
        """
        self._branches += (number,)
        self._drawn = 0
        self._block = []

    def next_ordinal(self) -> int:
        """Return 0, 1, 2, ... on successive calls: the position in a replayed trace."""
        ordinal = self._ordinal
        self._ordinal += 1
        return ordinal

    def digest_at(self, index: int) -> bytes:
        """Return 64 random bytes for `index`. Raises ValueError unless 0 <= index < 2**64."""
        try:
            name = index.to_bytes(_INDEX_BYTES, "little")
        except OverflowError:
            raise ValueError(f"an index must be from 0 to 2**64 - 1, not {index}") from None
        return blake2b(name, key=self._key, salt=self.salt).digest()

    def uniform_at(self, index: int) -> float:
        """Return the uniform number of `index`, strictly between 0 and 1 (52 bits)."""
        bits = int.from_bytes(self.digest_at(index)[-8:], "little") >> 12
        # The midpoint of one of 2**52 cells is never 0 and, unlike with 53 bits, never rounds to 1.
        return (bits + 0.5) * 2.0**-52

    def pop_inserted_or_uniform_at(self, index: int) -> float:
        """Return the number inserted by `put` if there is one, or else `uniform_at(index)`."""
        return self._block.pop() if self._block else self.uniform_at(index)

    def shuffled_at[T](self, index: int, items: Sequence[T]) -> list[T]:
        """Return `items` in the random order for `index`.

        The Fisher-Yates choices are the mixed-radix digits of the 512-bit digest, so each order's
        probability is within 2**-512 of 1 / n!. Raises ValueError for more than 20 items.
        """
        if len(items) > MAX_SHUFFLED:
            raise ValueError(f"at most {MAX_SHUFFLED} items can be shuffled, not {len(items)}")
        # Reduce modulo n! first: higher digits are unused, and big integers are slow to divide.
        number = int.from_bytes(self.digest_at(index), "little") % factorial(len(items))
        order = list(items)
        for last in range(len(order) - 1, 0, -1):
            other = number % (last + 1)
            number //= last + 1
            order[last], order[other] = order[other], order[last]
        return order


_BITS: Final = 32
"""The number of random bits taken from each uniform number."""


class StreamRandom(Random):
    """A ``random.Random`` that takes its numbers from ``draw``, for user scripts."""

    def __init__(self, draw: Callable[[], float]) -> None:
        super().__init__(0)
        self._draw = draw

    def random(self) -> float:
        """Return the next uniform number."""
        return self._draw()

    # Derive integers from `random`, as Python does for subclasses without `getrandbits`.
    _randbelow = Random._randbelow_without_getrandbits  # type: ignore[attr-defined]

    def getrandbits(self, k: int) -> int:
        """Return an integer with ``k`` random bits."""
        number = 0
        for _ in range(0, k, _BITS):
            number = number << _BITS | int(self.random() * (1 << _BITS))
        return number & ((1 << k) - 1)


def random_module(stream: StreamRandom) -> ModuleType:
    """Return a copy of the ``random`` module that draws from ``stream``.

    New generators without an explicit seed are also seeded from ``stream``.
    """

    class SeededRandom(Random):
        def __init__(self, seed: Any = None) -> None:
            super().__init__(stream.getrandbits(64) if seed is None else seed)

    module = ModuleType("random")
    functions = {name: getattr(stream, name) for name in random.__all__ if hasattr(stream, name)}
    vars(module).update(vars(random), **functions, Random=SeededRandom)
    return module


class Streams:
    """The streams of one replication, created on first use."""

    __slots__ = ("_branches", "_prefix", "_salt", "_streams", "replication", "seed")

    _streams: AppendOnly[dict[tuple[str, ...], Stream]]

    def __init__(self, seed: int, replication: int) -> None:
        """Create the streams for one replication of a study."""
        self.seed = seed
        self.replication = replication
        self._prefix = _encode_name((str(seed), str(replication)))
        self._streams = {}
        self._branches: tuple[int, ...] = ()
        self._salt = b""

    def stream(self, *path: str) -> Stream:
        """Return the stream named by `path`. The same path always gives the same object.

        ("a", "b"), ("a/b",) and ("ab",) are different names. Raises ValueError for an empty path,
        because an unnamed stream could be shared by accident.
        """
        stream = self._streams.get(path)
        if stream is None:
            if not path:
                raise ValueError("a stream needs a name that identifies its purpose")
            # The personalisation separates these hashes from others and versions the encoding.
            name = self._prefix + _encode_name(path)
            key = blake2b(name, digest_size=KEY_BYTES, person=b"sengu-stream-1").digest()
            stream = self._streams[path] = Stream(key, self._branches, self._salt)
        return stream

    def branch(self, number: int) -> None:
        """Switch every stream, including those created later, to another sequence."""
        self._branches = (*self._branches, number)
        for stream in self._streams.values():
            stream.branch(number)

    def redraw(self, number: int) -> None:
        """Call `branch`, and change all indexed draws too. No event may be scheduled.

        A draw that is indexed by a count, such as that of a host's boots, would otherwise be the
        same in every incident that starts from one checkpoint.
        """
        self.branch(number)
        self._salt = number.to_bytes(_INDEX_BYTES, "little")
        for stream in self._streams.values():
            stream.salt = self._salt


def _encode_name(parts: tuple[str, ...]) -> bytes:
    """Encode the parts of a name. A length prefix makes the encoding unambiguous."""
    encoded = b""
    for part in parts:
        data = part.encode()
        encoded += len(data).to_bytes(_INDEX_BYTES, "little") + data
    return encoded
