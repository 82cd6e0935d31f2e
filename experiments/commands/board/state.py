"""The state of a board: the design file, its unsaved variants, the profile and the prices."""

import warnings
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from difflib import unified_diff
from functools import lru_cache
from io import StringIO
from itertools import count
from pathlib import Path
from typing import Final

from sengu.experiments.api.design_types import ProfileLike
from sengu.experiments.api.designs import Design, Profile, parse_design
from sengu.experiments.commands.base.prices import NO_PRICES, Prices
from sengu.experiments.commands.board.sessions import SharedSession
from sengu.experiments.commands.board.simulator import Simulator
from sengu.experiments.results.atomic_write import atomic_write
from sengu.experiments.spec.errors import SpecError
from sengu.experiments.spec.site_kinds import KINDS, infer_site_kind
from sengu.sim.encoding import decode_text

_CACHED_DESIGNS: Final = 32
"""Heuristic: the parser's cache size. Edits and *Undo* parse the same texts repeatedly."""


@dataclass
class BoardState:
    """The state that persists between requests.

    Attributes:
        text: the last text that the page sent; it may be invalid. Empty until a design is chosen.
        profile: the failure profile; None selects the one that matches the design's sites.
        owns_file: whether ``file`` holds this design, and may be overwritten without asking.
        settings: overrides of the profile.
        design_settings: the overrides of the design that ``text`` already contains.
    """

    name: str
    text: str
    file: Path
    profile: ProfileLike | None = None
    owns_file: bool = True
    simulator: Simulator = field(default_factory=Simulator)
    settings: Sequence[str] = ()
    prices: Prices = NO_PRICES
    design_settings: Sequence[str] = ()

    def __post_init__(self) -> None:
        self.parse = lru_cache(_CACHED_DESIGNS)(self._parse)
        self._load_profile = lru_cache(lambda kind: Profile.of(kind or self.profile, self.settings))
        self.saved = self._read_file() if self.owns_file else None
        self._opened = self.saved
        self.begin(self.text)

    def begin(self, text: str) -> None:
        """Start the session with its original design."""
        prices = [self.prices.format_argument(price) if price else "" for price in self.prices[:2]]
        self.text = self.original = text
        self.session = SharedSession(text, prices)

    def _parse(self, text: str) -> tuple[Design, list[str]]:
        """Return the design and its warnings, which the page shows; raises SpecError."""
        with warnings.catch_warnings(record=True, action="always") as caught:
            design = parse_design(text, self.name)
        return design, [*dict.fromkeys(str(warning.message) for warning in caught)]

    def design(self, text: str) -> Design:
        """Parse a design from its text; raise SpecError if it is invalid."""
        return self.parse(text)[0]

    def select_site_kind(self, design: Design) -> str | None:
        """Return the kind of site, as a key of `KINDS`; None if the user chose a profile.

        Unless the design states the kind, it is inferred from the design as first opened, so that
        adding a site called "office" does not change the failure rates.
        """
        if self.profile is not None:
            return None
        return design.spec.network.sites or infer_site_kind(self.design(self.original).spec).kind

    def select_profile(self, design: Design) -> Profile:
        """Return the fault profile of a design."""
        kind = self.select_site_kind(design)
        return self._load_profile(kind and KINDS[kind].profile)

    def save_drafts(self) -> Iterator[Path]:
        """Write each unsaved variant to a new file next to the design file, and yield the paths.

        The original is the last of them, if its file has been replaced.
        """
        on_disk = self._read_file()
        texts = [text for text in (self.text, *self.session.list_texts()) if text != self.original]
        if self._opened and on_disk != self._opened:
            texts.append(self.original)

        names = (f"{self.file.stem}-unsaved{f'-{n}' * (n > 1)}.yaml" for n in count(1))
        unused = (path for path in map(self.file.with_name, names) if not path.exists())
        for text in dict.fromkeys(texts):
            if text.strip() and text != on_disk:
                _write_file(path := next(unused), text)
                yield path

    def save(
        self, text: str, history: Sequence[str] = (), *, overwrite: bool = False
    ) -> dict[str, str]:
        """Write the file, or report a conflict unless ``overwrite`` is set.

        It is a conflict if the file has changed on disk, or has a saved variant that is not in the
        ``history`` of this one.
        """
        on_disk = self._read_file()
        conflict = ""
        if on_disk != self.saved:
            conflict = f"{self.file} has changed on disk, or contains another design."
        elif on_disk not in (self._opened, self.original, text, *history):
            conflict = f"{self.file} contains another variant, which you have saved."

        if conflict and not overwrite:
            return {"conflict": conflict, "diff": self.diff(on_disk or "", text)}

        try:
            _write_file(self.file, text)
        except OSError as error:
            reason = str(error.strerror).lower()
            return {"error": f"{self.file} was not saved: {reason}. Export the YAML instead."}
        self.saved = text
        return {"saved": str(self.file)}

    def name_file(self, text: str, export: str) -> str:
        """Return the name of the design file if it gives a text, or else that of its ``export``.

        The original is the file as it was opened, with the ``design_settings``.
        """
        on_disk = self._read_file()
        is_original = text == self.original and on_disk is not None and on_disk == self._opened
        has_file = text == on_disk or (is_original and bool(self.design_settings))
        return self.file.name if has_file else export

    def load_with_settings(self, text: str, export: str) -> Design:
        """Return a design under the name of its file, with each override that it still follows."""
        design = self.design(text)
        kept = []
        for setting in self.design_settings:
            with suppress(SpecError):  # An edit has removed what it sets.
                if design.apply_change([setting]).spec == design.spec:
                    kept.append(setting)

        return design.apply_change(kept).named(self.name_file(text, export))

    def diff(self, old: str, new: str) -> str:
        """Return the unified diff between two versions of the file."""
        name, ending = self.file.name, "\n\\ No newline at end of file\n"
        lines = unified_diff([*StringIO(old)], [*StringIO(new)], name, name)
        return "".join(line if line.endswith("\n") else line + ending for line in lines)

    def _read_file(self) -> str | None:
        if not self.file.is_file():
            return None
        text = decode_text(self.file.read_bytes(), errors="replace")
        return text.replace("\r\n", "\n")


def _write_file(path: Path, text: str) -> None:
    """Write atomically, preserving the line endings."""
    old_text = decode_text(path.read_bytes(), errors="replace") if path.is_file() else ""
    newline = "\r\n" if "\r\n" in old_text else "\n"
    with atomic_write(path) as temporary:
        temporary.write_text(text.replace("\r\n", "\n"), encoding="utf-8", newline=newline)
