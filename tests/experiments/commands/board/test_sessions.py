"""The sessions of several browser tabs are merged, so that none loses the work of another."""

from copy import deepcopy
from typing import Any

import pytest

from sengu.experiments.commands.board.sessions import SharedSession


class Page:
    """A browser tab, which sends its whole session after each action."""

    def __init__(self, shared: SharedSession, name: str) -> None:
        self._shared = shared
        self._name = name
        self.session = deepcopy(shared.open(name))

    def send(self) -> None:
        self._shared.update(self._name, deepcopy(self.session), 0)

    def edit(self, **fields: Any) -> None:
        self.session["variants"][1] |= fields
        self.send()

    def discard(self) -> None:
        self.session["discarded"].append(self.session["variants"].pop(1))
        self.send()


@pytest.fixture
def shared() -> SharedSession:
    """A session with one variant besides the original."""
    shared = SharedSession("original", ["", ""])
    page = Page(shared, "earlier")
    page.session["variants"].append({"id": "v", "name": "", "text": "variant"})
    page.send()
    return shared


def test_an_outdated_tab_changes_nothing(shared: SharedSession) -> None:
    """If this fails, a click in an older tab undoes the edits, rates and prices of another."""
    first, second = Page(shared, "first"), Page(shared, "second")
    first.session |= {"rates": {"crash": "1y"}, "prices": ["5", ""]}
    first.edit(text="edited")
    second.session["prices"][1] = "7"
    second.edit(name="mine", summary="drawn again")

    merged = shared.open("third")
    assert [(each["name"], each["text"]) for each in merged["variants"][1:]] == [("mine", "edited")]
    assert (merged["rates"], merged["prices"]) == ({"crash": "1y"}, ["5", "7"])


def test_two_edits_of_one_variant_give_two_variants(shared: SharedSession) -> None:
    """If this fails, the later edit replaces the earlier one, or each edit adds a variant."""
    first, second = Page(shared, "first"), Page(shared, "second")
    for number in (1, 2):
        first.edit(text=f"first {number}")
        second.edit(text=f"second {number}")
    assert [*shared.list_texts()] == ["original", "first 2", "second 2"]


def test_only_the_discarded_text_is_discarded(shared: SharedSession) -> None:
    """If this fails, a discarded variant returns, or takes another tab's edit with it."""
    first, second, third = (Page(shared, name) for name in "123")
    first.edit(text="edited")
    second.discard()
    assert [*shared.list_texts()] == ["original", "edited"]

    first.discard()
    third.send()
    assert [*shared.list_texts()] == ["original"]

    first.session["variants"].append(first.session["discarded"].pop())
    first.send()
    assert [*shared.list_texts()] == ["original", "edited"]
    assert not shared.open("fourth")["discarded"]
