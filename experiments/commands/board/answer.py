"""The result of a board session."""

from collections.abc import Iterable
from pathlib import Path

from sengu.experiments.api.answer import Answer


class Board(Answer):
    """The result of a board session.

    Attributes:
        text: the design that the page showed last.
        kept: the file to which unsaved changes were written; None if there were none.
        variants: the files to which any other unsaved variants were written.
    """

    def __init__(self, text: str, kept: Path | None, *variants: Path) -> None:
        self.text, self.kept, self.variants = text, kept, variants

    def parts(self) -> Iterable[str]:
        """Yield the names of the files with unsaved changes, if there are any."""
        if self.kept is None:
            yield "The board is closed. There were no unsaved changes."
        else:
            files = ", ".join(map(str, (self.kept, *self.variants)))
            yield f"The board is closed. Unsaved changes are in {files}"

    def json(self) -> object:
        variants = [*map(str, self.variants)]
        return {"text": self.text, "kept": self.kept and str(self.kept), "variants": variants}
