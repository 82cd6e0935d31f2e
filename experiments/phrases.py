"""Formatting of lists, counts and sentences."""

from collections.abc import Sequence
from typing import Final

QUOTED: Final = "“{}”"
"""The format of a design's name in a sentence, since a name may be any words."""


def join_words(words: Sequence[str], last_word: str = "and") -> str:
    """Join words as ``a``, ``a and b`` or ``a, b and c``; an empty list gives an empty string."""
    return f" {last_word} ".join(filter(None, (", ".join(words[:-1]), *words[-1:])))


def pluralise(number: int, noun: str) -> str:
    """Format a count with its noun: ``1 fault``, ``2 faults``."""
    ending = "" if number == 1 else "s"
    return f"{number:,} {noun}{ending}"


def join_first(words: Sequence[str], limit: int = 3) -> str:
    """Join the first ``limit`` words and count the rest: ``a, b, c and 4 more``."""
    more = f" and {len(words) - limit} more" if len(words) > limit else ""
    return ", ".join(words[:limit]) + more


def capitalise_first(text: str) -> str:
    """Capitalise the first letter; unlike ``str.capitalize``, leave the rest unchanged."""
    return text[:1].upper() + text[1:]


def lowercase_first(text: str) -> str:
    """Make a sentence a clause: only its first letter changes."""
    return text[:1].lower() + text[1:]


def abbreviate(name: str, limit: int = 40) -> str:
    """Replace the middle of a long name by an ellipsis; names often differ only at their end."""
    half = limit // 2
    return name if len(name) <= limit else f"{name[:half]}…{name[1 - half :]}"


def name_steps(numbers: Sequence[int]) -> str:
    """Name some steps: ``step 4``, ``steps 1 and 2``."""
    return f"{'step' if len(numbers) == 1 else 'steps'} {format_numbers(numbers)}"


def format_numbers(numbers: Sequence[int]) -> str:
    """Format ascending numbers: ``4 to 7`` if they are consecutive, or else ``1, 3 and 4``."""
    first, last = numbers[0], numbers[-1]
    if len(numbers) > 2 and last - first == len(numbers) - 1:
        return f"{first} to {last}"
    return join_words([str(number) for number in numbers])
