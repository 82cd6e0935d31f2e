"""The page's session, as all browser tabs share it: its variants, rates and prices.

A tab sends its whole session after each action. Only what it has changed since its previous message
is stored (a three-way merge), so a tab that is out of date cannot undo the work of another.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Final
from uuid import uuid4

Json = dict[str, Any]

_CONTENT: Final = ("text", "past", "future", "draft", "error", "edits", "summary", "against")
"""The fields of a variant that an edit changes together. ``draft`` is typed, but not valid."""


@dataclass
class _Tab:
    """The last session that a tab has seen or sent.

    ``copies`` has the stored id of each variant that the tab edited after another tab did.
    """

    session: Json
    sent_at: float = 0.0
    copies: dict[str, str] = field(default_factory=dict)

    def find_key(self, variant: Json) -> str:
        """Return the id under which one of its variants is stored."""
        own: str = variant["id"]
        return self.copies.get(own, own)


class SharedSession:
    """The merged sessions of all tabs. It begins with the original design and its prices."""

    def __init__(self, original: str, prices: Sequence[str]) -> None:
        first = {"id": "original", "name": "Original", "text": original, "past": [], "future": []}
        self._variants: dict[str, Json] = {"original": first}
        self._discarded: dict[str, Json] = {}
        self._selection = {"active": "original", "baseline": "original"}
        self._rates: Json = {}
        self._prices = [*prices]
        self._tabs: dict[str, _Tab] = {}

    def open(self, tab: str) -> Json:
        """Return the session for a page that has just been loaded."""
        positions = {key: index for index, key in enumerate(self._variants)}
        session = {
            "variants": [*self._variants.values()],
            "discarded": [*self._discarded.values()],
            "rates": {**self._rates},
            "prices": [*self._prices],
            **{role: positions.get(key, 0) for role, key in self._selection.items()},
        }
        self._tabs[tab] = _Tab(session)
        return session

    def update(self, tab_id: str, session: Json, sent_at: float) -> None:
        """Store the changes of a tab, unless a later message of it has already arrived."""
        tab = self._tabs[tab_id]
        if sent_at < tab.sent_at:
            return

        known = {each["id"]: each for each in tab.session["variants"]}
        for variant in session["variants"]:
            if variant != known.get(variant["id"]):
                self._store(tab, variant, known.get(variant["id"]))

        for variant in session["discarded"]:
            if variant not in tab.session["discarded"]:
                self._discard(tab, variant, known.get(variant["id"]))

        for path, value in session["rates"].items():
            if value != tab.session["rates"].get(path):
                self._rates[path] = value
        for index, price in enumerate(session["prices"]):
            if price != tab.session["prices"][index]:
                self._prices[index] = price

        for role in self._selection:
            self._selection[role] = tab.find_key(session["variants"][session[role]])
        tab.session = session
        tab.sent_at = sent_at

    def list_texts(self) -> Iterator[str]:
        """Yield the text of each variant, and any text that was typed over it."""
        for variant in self._variants.values():
            yield variant["text"]
            if variant.get("draft"):
                yield variant["draft"]

    def _store(self, tab: _Tab, variant: Json, known: Json | None) -> None:
        """Store a new or changed variant; as a copy, if another tab has edited it meanwhile."""
        key = tab.find_key(variant)
        stored = self._variants.get(key)
        if stored is None:
            self._discarded.pop(key, None)
            self._variants[key] = variant | {"id": key}
            return

        is_edited = known is None or not _has_same_text(variant, known)
        is_current = any(each and _has_same_text(stored, each) for each in (known, variant))
        if is_edited and not is_current:
            key = tab.copies[variant["id"]] = str(uuid4())
            self._variants[key] = variant | {"id": key}
            return

        changes = {name: variant.get(name) for name in _CONTENT} if is_current else {}
        if known and variant["name"] != known["name"]:
            changes["name"] = variant["name"]
        self._variants[key] = stored | changes

    def _discard(self, tab: _Tab, variant: Json, known: Json | None) -> None:
        """Discard a variant, unless another tab has edited it meanwhile."""
        key = tab.find_key(variant)
        stored = self._variants.get(key)
        if stored is None or _has_same_text(stored, known or variant):
            self._variants.pop(key, None)
            self._discarded[key] = variant | {"id": key}


def _has_same_text(variant: Mapping[str, Any], other: Mapping[str, Any]) -> bool:
    return variant["text"] == other["text"] and variant.get("draft") == other.get("draft")
