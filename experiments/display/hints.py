"""Reword the command-line hints in printed results for Python: ``--years`` becomes ``years=``."""

import json
import re
from typing import Final

from sengu.models.base import local_shell

_WORD: Final = (
    r"""(?:'[^']*'|"(?:\\.|[^"\\])*"|[^\s,;()'"]|(?<=\S),(?=\S))+?(?=\.?(?:\s|$)|[;)]|,\s)"""
)
"""A shell word, without the punctuation that follows it in a sentence."""

_HINT: Final = re.compile(
    rf"""(?P<command>^[ ]{{4}}.*|\bsengu[ ]\w+[ ].*)
    |(?<![\w-])(?:
        (?P<settings>--set\s+{_WORD}(?:\s+--set\s+{_WORD})*)
        |--(?P<valued>profile|until)[ ](?P<value>{_WORD})
        |--seed[ ](?P<seed>\d+)
        |--(?P<argument>years|incidents|find|budget|depth|threshold)(?![\w-])
        |--(?:json|all)(?![\w-])
    )""",
    re.VERBOSE | re.MULTILINE,
)
"""The options that results suggest. Whole commands, sengu's or a real program's, stay unchanged."""


def reword_hints(text: str) -> str:
    """Replace each suggested option by the Python that has the same effect."""
    return _HINT.sub(_reword, text)


def _reword(hint: re.Match[str]) -> str:
    if hint["command"]:
        return hint[0]
    if hint["settings"]:
        settings = local_shell.split(hint["settings"])[1::2]
        owner = "profile" if settings[0].startswith("profile.") else "design"
        pairs = (setting.removeprefix("profile.").partition("=")[::2] for setting in settings)
        return owner + "".join(f".set({_quote(path)}, {_quote(value)})" for path, value in pairs)
    if hint["seed"]:
        return f"seed={hint['seed']}"
    if hint["valued"]:
        return f"{hint['valued']}={_quote(*local_shell.split(hint['value']))}"
    return f"{hint['argument']}=" if hint["argument"] else ".json()"


def _quote(text: str) -> str:
    return json.dumps(text, ensure_ascii=False)
