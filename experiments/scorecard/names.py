"""The names of a scorecard's designs, settings, values and conditions."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from sengu.experiments.estimate.analysis.sweep.labels import label_name
from sengu.experiments.estimate.conclusion.record import Choice, ComparedOption
from sengu.experiments.phrases import join_words
from sengu.experiments.text.parameter_names import (
    name_as_noun,
    name_failure_pattern,
    name_value,
    shorten_name,
    spell_value,
)

MAX_TITLE: Final = 40
"""Heuristic: a longer title describes a design instead of naming it, and fits no headline."""


@dataclass(frozen=True)
class Names:
    """The vocabulary of one comparison or sweep.

    Attributes:
        words: the name of each swept parameter, such as ``Sentinel quorum``.
        titles: the title of each design that has its own, by name.
        subject: the name of a sweep's design.
        baseline: what the unchanged design is called.
    """

    words: Mapping[str, str] = frozendict()
    titles: Mapping[str, str] = frozendict()
    subject: str = ""
    baseline: str = "today"

    def label(self, option: ComparedOption) -> str:
        """Return the heading of a column: a design's title, or the swept values."""
        if option.values:
            labels = [spell_value(label) for label in option.values.values()]
            return " / ".join(labels)

        titles = self.titles.values()
        are_names = len(set(titles)) == len(titles) and all(len(t) <= MAX_TITLE for t in titles)
        return (self.titles.get(option.name) if are_names else "") or label_name(option.name)

    def name(self, option: ComparedOption) -> str:
        """Name an option in a sentence that has named its settings already."""
        if not option.values:
            return f"“{self.label(option)}”"
        return " and ".join(_quote(spell_value(label)) for label in option.values.values())

    def name_fully(self, option: ComparedOption, keys: Sequence[str] = ()) -> str:
        """Name an option with its settings, or only with ``keys``: ``check interval 10 s``."""
        names = []
        for key in keys or option.values:
            value = option.values[key]
            pattern = name_failure_pattern(key, value)
            names.append(pattern or name_value(self._shorten(key), spell_value(value)))
        return join_words(names) or self.name(option)

    def name_setting(self, key: str) -> str:
        """Name a parameter as a noun: ``the quorum``."""
        return name_as_noun(self._shorten(key))

    def name_bare(self, key: str) -> str:
        """Name a parameter without its article: ``quorum``."""
        return name_as_noun(self._shorten(key), with_article=False)

    def assign(self, option: ComparedOption, preposition: str, keys: Sequence[str] = ()) -> str:
        """Name each setting, or only ``keys``, before its value: ``the quorum to 2``."""
        values = {key: _quote(spell_value(option.values[key])) for key in keys or option.values}
        return join_words([f"{self.name_setting(k)} {preposition} {v}" for k, v in values.items()])

    def name_condition(self, choice: Choice) -> str:
        """Name the condition of a choice: ``under cloud-2015``, ``with failure rates × 10``."""
        rates = [
            name_value(self.words[key], spell_value(value)) for key, value in choice.rates.items()
        ]
        return f"with {join_words(rates)}" if rates else f"under {label_name(choice.profile)}"

    def _shorten(self, key: str) -> str:
        """Return a parameter's name without its program, unless another then has the same."""
        names = [shorten_name(name) for name in self.words.values()]
        name = shorten_name(self.words[key])
        return name if names.count(name) == 1 else self.words[key]


def _quote(label: str) -> str:
    """Quote a value whose own commas would be ambiguous in a sentence."""
    return f"“{label}”" if ", " in label else label
