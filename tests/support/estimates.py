"""Remove estimates of run time from a command's output: only a slow machine prints them."""

import re
import subprocess
from typing import Final

_ESTIMATE: Final = re.compile(
    r"^sengu: (([\d,]+ runs|annual estimate), about .*|about .* left)\n", re.MULTILINE
)


def drop_estimates(text: str) -> str:
    """Return the text without its lines about the remaining time."""
    return _ESTIMATE.sub("", text)


class Command(subprocess.Popen[str]):
    """A process whose standard error is returned without estimates of run time."""

    def communicate(
        self, input: str | None = None, timeout: float | None = None
    ) -> tuple[str, str]:
        output, errors = super().communicate(input, timeout)
        return output, drop_estimates(errors)
