"""Tracebacks for Jupyter: a mistake in the input shows the user's lines and the message.

IPython prints what an exception's ``_render_traceback_`` returns, if it has that method.
"""

import traceback
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from types import FrameType
from typing import Final

_CHECKING_PACKAGES: Final = ("sengu.experiments.api.", "sengu.experiments.commands.")
"""The packages that check arguments."""


def render_briefly(error: BaseException) -> list[str]:
    """Return the user's lines that led into sengu, and the message with its notes."""
    frames = []
    for frame, line in traceback.walk_tb(error.__traceback__):
        package, _, _ = _get_module(frame).partition(".")
        if package == "sengu":
            break
        if package not in ("IPython", "contextlib"):
            frames.append((frame, line))

    calls = [f"line {call.lineno}: {call.line}" for call in traceback.StackSummary.extract(frames)]
    return [*calls, f"{type(error).__name__}: {error}", *getattr(error, "__notes__", ())]


def shorten(error: BaseException) -> None:
    """Make Jupyter show a built-in error without sengu's frames."""
    vars(error)["_render_traceback_"] = partial(render_briefly, error)


@contextmanager
def shorten_refusals() -> Iterator[None]:
    """Shorten the traceback of a built-in error that a check raised. A bug keeps its frames."""
    try:
        yield
    except (TypeError, ValueError) as error:
        *_, (frame, _) = traceback.walk_tb(error.__traceback__)
        statement = traceback.extract_tb(error.__traceback__)[-1].line or ""
        if _get_module(frame).startswith(_CHECKING_PACKAGES) and statement.startswith("raise "):
            shorten(error)
        raise


def _get_module(frame: FrameType) -> str:
    return str(frame.f_globals.get("__name__", ""))
