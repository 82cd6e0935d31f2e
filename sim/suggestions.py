"""The "did you mean" hint for a misspelt name."""

import difflib
from collections.abc import Iterable


def nearest(word: str, known: Iterable[str]) -> str | None:
    """Return the closest match for `word` among `known`, or None if none is close."""
    # Truncate the word: difflib is quadratic, and would take minutes on a megabyte.
    folded = {name.lower().replace("_", "-"): name for name in known}
    word = word[:80].lower().replace("_", "-")
    near = difflib.get_close_matches(word, list(folded), n=3)
    # Prefer transposed letters, the most common typo, which difflib scores low.
    near.sort(key=lambda name: sorted(name) != sorted(word))
    return folded[near[0]] if near else None


def did_you_mean(word: str, known: Iterable[str]) -> str:
    """Return a hint such as `; did you mean 'quorum'?`, or an empty string if nothing is close."""
    near = nearest(word, known)
    return f"; did you mean {near!r}?" if near else ""
