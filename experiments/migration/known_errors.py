"""Warnings about figures that an earlier version stored wrongly, or did not store."""

import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any, Final

from sengu.experiments.phrases import join_words

MONTHS_LACK_DOWNTIME: Final = (
    "This study was saved by an earlier version, so its monthly figures exclude downtime "
    "during a split brain."
)

INCIDENTS_LACK_DOWNTIME: Final = (
    '"at least" marks a lower bound: an earlier version did not store the downtime during a '
    "split brain. sengu replay ID reports it."
)


def describe_wrongly_shared(groups: Iterable[Mapping[str, object]]) -> Iterator[str]:
    """Yield a warning for each annual table that serves designs with different orders of hosts.

    A group has the designs that share a table, by name; see `restore_groups`.
    """
    for designs in groups:
        first, *others = designs
        names = [name for name in others if designs[name] != designs[first]]
        if names:
            yield (
                f"Warning: the stored figures of {join_words(names)} were computed with the order "
                f"of hosts of {first}, so they cannot show whether the order has an "
                "effect. Repeat the study in a new directory."
            )


def ignores_shuffles(document: Mapping[str, Any]) -> bool:
    """Return whether a study is from before 0.9.0; it keeps the load intervals that it had."""
    return bool(re.match(r"0\.[0-8]\.", str(document["version"])))


def describe_narrow_intervals(
    document: Mapping[str, Any], list_shuffled: Callable[[], Sequence[str]]
) -> list[str]:
    """Return a warning if a study has load intervals that are known to be too narrow.

    ``list_shuffled`` returns the designs whose loads were measured with shuffled hosts lines.
    """
    names = list_shuffled() if ignores_shuffles(document) else ()
    if not names:
        return []
    return [
        f"The load intervals of {join_words(names)} may be much too narrow: before 0.9.0, sengu "
        "did not allow for how few shuffled orders of hosts lines a study tries."
    ]
