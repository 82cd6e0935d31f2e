"""Random numbers: draws belong to named things.

A stream is named by what it is for: ("host", "a01", "crash"). Its key is a hash of the study's
seed, the replication and that name, and of nothing else. So the order of the entries in a file,
an unrelated host, the engine and the number of workers change nobody else's draws, and two
designs that share a host see the same failures of that host.

This is the only module that touches numpy.random. Philox is a counter-based generator: a key and a
counter are all its state. So one generator serves all streams, set to the stream's own key and
place whenever it fetches a block: 2 us, where a generator of its own costs 13 us and more, and most
streams of a run serve a few draws only. A draw out of a block costs 0.04 us.

To load numpy takes as long as the first draws of 30,000 streams in plain Python. So it is loaded
when one has served 256 numbers: who only checks a design need not wait for it.
"""

import random
from collections.abc import Callable, Sequence
from functools import cache
from hashlib import blake2b
from math import factorial
from random import Random
from types import ModuleType
from typing import TYPE_CHECKING, Any, Final, TypeVar

if TYPE_CHECKING:
    from numpy.random import Generator, Philox

T = TypeVar("T")

KEY_BYTES: Final = 16
FIRST_BLOCK: Final = 16
"""Most streams of a one-year run serve a handful of draws: the first block is small."""
BLOCK: Final = 256
MOST_SHUFFLED: Final = 20

# Generator.random gives multiples of 2**-53 from 0 up; 0 itself becomes half a step.
_HALF_STEP: Final = 2.0**-54
_INDEX_BYTES: Final = 8

# Philox-4x64: two words of key, and four numbers at each value of the counter.
_WORD_BITS: Final = 64
_WORD: Final = (1 << _WORD_BITS) - 1
_AT_A_COUNT: Final = 4

# Of Philox-4x64 with 10 rounds: J. Salmon et al., "Parallel random numbers: as easy as 1, 2, 3"
# (SC 2011), as in ``philox.h`` of numpy.
_ROUNDS: Final = 10
_FACTORS: Final = (0xD2E7470EE14C6C93, 0xCA5A826395121157)
_KEY_STEPS: Final = (0x9E3779B97F4A7C15, 0xBB67AE8584CAA73B)


def _four_numbers(key: int, drawn: int) -> list[float]:
    """Return the next four numbers of a key's sequence after ``drawn`` ones, without numpy."""
    low, high = key & _WORD, key >> _WORD_BITS
    # The counter is raised before it is used.
    a, b, c, d = drawn // _AT_A_COUNT + 1, 0, 0, 0
    for _ in range(_ROUNDS):
        one, other = _FACTORS[0] * a, _FACTORS[1] * c
        a, b = other >> _WORD_BITS ^ b ^ low, other & _WORD
        c, d = one >> _WORD_BITS ^ d ^ high, one & _WORD
        low, high = (low + _KEY_STEPS[0]) & _WORD, (high + _KEY_STEPS[1]) & _WORD
    # The upper 53 bits of each word, as ``Generator.random`` takes them.
    return [(word >> 11) * 2.0**-53 for word in (a, b, c, d)]


@cache
def _generator() -> "tuple[Philox, Generator]":
    """Return the generator of this process. One kernel runs at a time, so one is enough."""
    from numpy.random import Generator, Philox

    philox = Philox(key=0)
    return philox, Generator(philox)


def _numbers(key: int, drawn: int, size: int) -> list[float]:
    """Return the next numbers of a key's sequence after ``drawn`` ones (a multiple of 4)."""
    place: Any = {
        "bit_generator": "Philox",
        "state": {
            "counter": (drawn // _AT_A_COUNT, 0, 0, 0),
            "key": (key & _WORD, key >> _WORD_BITS),
        },
        "buffer": (0,) * _AT_A_COUNT,
        "buffer_pos": _AT_A_COUNT,
        "has_uint32": 0,
        "uinteger": 0,
    }
    philox, generator = _generator()
    philox.state = place
    numbers: list[float] = generator.random(size).tolist()
    return numbers


class Stream:
    """The draws of one named thing: a sequence, and apart from it draws by index.

    Sequence draws (`uniform`, `between`, `choice`, `shuffled`, `ordinal`) advance the stream.
    Indexed draws (`digest_at`, `uniform_at`, `shuffled_at`) depend on the key and the index
    only: a tick that is slept through shifts nothing.
    """

    __slots__ = ("_block", "_drawn", "_key", "_ordinal", "_sequence")

    def __init__(self, key: bytes) -> None:
        """Make the stream of a 16-byte key; raises ValueError for another length."""
        if len(key) != KEY_BYTES:
            raise ValueError(f"a stream's key is {KEY_BYTES} bytes, not {len(key)}")
        self._key = key
        self._sequence = key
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
        """Serve ``uniform`` next, and then go on with the sequence."""
        self._block.append(uniform)

    def discard(self, uniform: float) -> None:
        """Forget a number that was put, if it has not been served."""
        if self._block and self._block[-1] == uniform:
            self._block.pop()

    def _refill(self) -> None:
        key = int.from_bytes(self._sequence, "little")
        if self._drawn < BLOCK and not _generator.cache_info().currsize:
            self._block = _four_numbers(key, self._drawn)
        else:
            size = BLOCK if self._drawn else FIRST_BLOCK
            self._block = _numbers(key, self._drawn, size)
        self._drawn += len(self._block)
        # Reversed, so that pop() from the end serves the numbers in the generator's order and
        # the sizes of the blocks stay invisible.
        self._block.reverse()

    def between(self, low: int, high: int) -> int:
        """Return a uniform integer in [low, high), from one uniform number.

        Raises ValueError if the range is empty. Each integer's probability is within 2**-53 of
        1 / (high - low).
        """
        if high <= low:
            raise ValueError(f"no integer from {low} to below {high}")
        # For a wide range the product may round up to its length.
        return min(low + int(self.uniform() * (high - low)), high - 1)

    def choice(self, items: Sequence[T]) -> T:
        """Return one of `items`, each as likely; raises ValueError if there are none."""
        if not items:
            raise ValueError("cannot choose from nothing")
        return items[self.between(0, len(items))]

    def shuffled(self, items: Sequence[T]) -> tuple[T, ...]:
        """Return `items` in a uniformly drawn order (Fisher-Yates, one number an item but one)."""
        order = list(items)
        for last in range(len(order) - 1, 0, -1):
            other = self.between(0, last + 1)
            order[last], order[other] = order[other], order[last]
        return tuple(order)

    def branch(self, number: int) -> None:
        """Serve the numbers of another sequence from now on; what is drawn by index stays.

        Branches of branches differ, too. `number` is 0 to 2**64 - 1.
        """
        name = number.to_bytes(_INDEX_BYTES, "little")
        self._sequence = blake2b(name, key=self._sequence, digest_size=KEY_BYTES).digest()
        self._drawn = 0
        self._block = []

    def ordinal(self) -> int:
        """Return 0, 1, 2, ... at successive calls: which draw this is, for a replayed trace."""
        ordinal = self._ordinal
        self._ordinal += 1
        return ordinal

    def digest_at(self, index: int) -> bytes:
        """Return the 64 random bytes of `index` (0 to 2**64 - 1), else raise ValueError."""
        try:
            name = index.to_bytes(_INDEX_BYTES, "little")
        except OverflowError:
            raise ValueError(f"an index is 0 to 2**64 - 1, not {index}") from None
        return blake2b(name, key=self._key).digest()

    def uniform_at(self, index: int) -> float:
        """Return the uniform number of `index`, strictly between 0 and 1 (52 bits)."""
        bits = int.from_bytes(self.digest_at(index)[-8:], "little") >> 12
        # The middle of each of 2**52 cells: never 0 and, unlike with 53 bits, never rounded to 1.
        return (bits + 0.5) * 2.0**-52

    def shuffled_at(self, index: int, items: Sequence[T]) -> list[T]:
        """Return `items` in the order that belongs to `index`.

        Fisher-Yates whose choices are the mixed-radix digits of the 512-bit digest: each
        order's probability is within 2**-512 of 1 / n!. Raises ValueError for more than 20 items.
        """
        if len(items) > MOST_SHUFFLED:
            raise ValueError(f"at most {MOST_SHUFFLED} items can be shuffled, not {len(items)}")
        # Digits beyond those of n! choose nothing, and long numbers are slow to divide.
        number = int.from_bytes(self.digest_at(index), "little") % factorial(len(items))
        order = list(items)
        for last in range(len(order) - 1, 0, -1):
            other = number % (last + 1)
            number //= last + 1
            order[last], order[other] = order[other], order[last]
        return order


_BITS: Final = 32
"""So many of a uniform number are random, and more."""


class StreamRandom(Random):
    """Python's ``random`` with numbers from ``draw``, for code that people write."""

    def __init__(self, draw: Callable[[], float]) -> None:
        super().__init__(0)
        self._draw = draw

    def random(self) -> float:
        """Return the next uniform number."""
        return self._draw()

    # As Python does it for who only has `random`, also beside `getrandbits`.
    _randbelow = Random._randbelow_without_getrandbits  # type: ignore[attr-defined]

    def getrandbits(self, k: int) -> int:
        """Return a whole number of so many random bits."""
        number = 0
        for _ in range(0, k, _BITS):
            number = number << _BITS | int(self.random() * (1 << _BITS))
        return number & ((1 << k) - 1)


def random_module(stream: StreamRandom) -> ModuleType:
    """Return Python's module with the numbers of a stream, also for generators without a seed."""

    class SeededRandom(Random):
        def __init__(self, seed: Any = None) -> None:
            super().__init__(stream.getrandbits(64) if seed is None else seed)

    module = ModuleType("random")
    drawn = {name: getattr(stream, name) for name in random.__all__ if hasattr(stream, name)}
    vars(module).update(vars(random), **drawn, Random=SeededRandom)
    return module


class Streams:
    """All streams of one replication, made on demand and kept by name."""

    __slots__ = ("_branches", "_key", "_streams", "replication", "seed")

    def __init__(self, seed: int, replication: int) -> None:
        """Open the streams of replication number `replication` of the study seeded `seed`."""
        self.seed = seed
        self.replication = replication
        # The operator field sets these hashes apart from any other use, and numbers the encoding.
        self._key = blake2b(digest_size=KEY_BYTES, person=b"sengu-stream-1")
        _add(self._key, (str(seed), str(replication)))
        self._streams: dict[tuple[str, ...], Stream] = {}
        self._branches: tuple[int, ...] = ()

    def stream(self, *path: str) -> Stream:
        """Return the stream named by `path`; the same path gives the same object.

        Parts are taken apart from each other: ("a", "b") is not ("a/b",) nor ("ab",). Raises
        ValueError if there is no part, as a nameless stream would be shared by accident.
        """
        known = self._streams.get(path)
        if known is None:
            if not path:
                raise ValueError("a stream needs a name: what the draws are for")
            key = self._key.copy()
            _add(key, path)
            known = Stream(key.digest())
            for number in self._branches:
                known.branch(number)
            self._streams[path] = known
        return known

    def branch(self, number: int) -> None:
        """Have every stream, also those to come, serve another sequence from now on."""
        self._branches = (*self._branches, number)
        for known in self._streams.values():
            known.branch(number)


def _add(key: blake2b, parts: tuple[str, ...]) -> None:
    """Add the parts of a name to a hash."""
    for part in parts:
        data = part.encode()
        # Preceded by its length, so no two lists of parts give the same bytes.
        key.update(len(data).to_bytes(_INDEX_BYTES, "little") + data)
