"""Count the work of a command with one worker: ``python -m tests.benchmarks.work FILE ...``.

The counts are the same on every machine. The command starts with an empty cache.
"""

import json
import os
import sys
from collections import Counter
from collections.abc import Callable, Sequence
from contextlib import redirect_stdout
from pkgutil import resolve_name
from tempfile import TemporaryDirectory
from typing import Any, Final

COUNTED: Final = {
    "sengu.experiments.estimate.annual.incidents:_run_incident": "simulations",
    "sengu.experiments.outcomes.survey:_run_trial": "simulations",
    "sengu.experiments.simulation.world.building:build_world": "worlds",
}
"""Each function whose calls are counted, and the name of its count."""


def count_calls(function: Callable[..., Any], counts: Counter[str], name: str) -> None:
    """Replace a function by one that counts, in each module of sengu that has imported it."""

    def counted(*args: Any, **kwargs: Any) -> Any:
        counts[name] += 1
        return function(*args, **kwargs)

    for module_name, module in list(sys.modules.items()):
        if module_name.startswith("sengu.") and vars(module).get(function.__name__) is function:
            setattr(module, function.__name__, counted)


def count_work(arguments: Sequence[str]) -> Counter[str]:
    """Run a command in this process, and print its report on standard error."""
    counts = Counter[str]()
    for path, name in COUNTED.items():
        count_calls(resolve_name(path), counts, name)

    main = resolve_name("sengu.experiments.cli:main")
    with TemporaryDirectory(ignore_cleanup_errors=True) as cache, redirect_stdout(sys.stderr):
        os.environ.update(SENGU_NO_CACHE="0", SENGU_CACHE_DIR=cache)
        if main([*arguments, "--workers", "1"]):
            raise SystemExit("the command failed")
    return counts


if __name__ == "__main__":
    print(json.dumps(count_work(sys.argv[1:])))
