"""`Reporter`: how a computation, which prints nothing, tells its caller how far it is."""

from collections.abc import Callable
from contextlib import AbstractContextManager, nullcontext
from typing import Final


class Reporter:
    """Receives the progress of a long computation. This base class ignores it."""

    def expect_stages(self, *names: str) -> None:
        """Note the stages that may follow, in their order."""

    def stage(self, name: str) -> AbstractContextManager[None]:
        """Return the context of a stage, which consists of many phases."""
        return nullcontext()

    def phase(self, label: str) -> AbstractContextManager[Callable[[float], None]]:
        """Return the context of a phase; it yields a callback that takes the share that is done."""
        return nullcontext(lambda share: None)


SILENT: Final = Reporter()
