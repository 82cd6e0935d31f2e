"""Run all trials inside the network namespace, and print each result as a line of JSON."""

import json
import tempfile
from collections.abc import Callable, Iterator, Mapping
from functools import partial
from pathlib import Path
from typing import Final

from tests.validation.advice.programs import submit_files
from tests.validation.advice.proofs import PROOFS
from tests.validation.advice.running import RefusedError, require_own_network
from tests.validation.advice.trial import NO_PROGRAM
from tests.validation.advice.trials import TRIALS
from tests.validation.advice.tuned import REFUSED, TUNED

ACCEPTED: Final = "taken"
WORKS: Final = "does what it says"
REJECTED: Final = "refused, as it must be"
TESTED_ELSEWHERE: Final = "tried apart: "
MISSING: Final = "not tried: the program is missing"


def run_trials(root: Path) -> Iterator[dict[str, str]]:
    """Yield the result of each trial."""
    for name, trial in TRIALS.items():
        if trial.tried == NO_PROGRAM:
            continue
        remedy = trial.breaches(trial.files)[name.partition(",")[0]].instead
        files = trial.files, trial.followed
        yield {"trial": name, "remedy": remedy} | _submit(root / name, *files, trial.tried)
    for name, tuned in TUNED.items():
        values = ", ".join(f"{path.split('.')[-1]} {value}" for path, value in tuned.values.items())
        files = tuned.files, tuned.followed
        row = {"trial": f"tune, {name}", "remedy": values}
        yield row | _submit(root / name, *files, tuned.tried)
    for number, (name, proof) in enumerate(PROOFS.items()):
        directory = root / f"beside{number}"  # HAProxy needs a path without spaces
        directory.mkdir()
        programs, result = _attempt(partial(proof, directory))
        yield {"trial": "beside", "remedy": name, "by": programs, "result": result or WORKS}
    for name, text in REFUSED.items():
        _, result = _attempt(partial(submit_files, root / "refused", {}, {name: text}))
        verdict = REJECTED if result.startswith("refused") else "taken, though it is wrong"
        yield {"trial": "refused", "remedy": name, "by": "", "result": verdict}


def _submit(
    directory: Path, before: Mapping[str, str], after: Mapping[str, str], tried: str
) -> dict[str, str]:
    if tried:
        return {"by": "", "result": f"{TESTED_ELSEWHERE}{tried}"}
    programs, result = _attempt(partial(submit_files, directory, before, after))
    return {"by": programs, "result": result or (ACCEPTED if programs else MISSING)}


def _attempt(action: Callable[[], str | None]) -> tuple[str, str]:
    """Return the programs that accepted the files, and the error if there was one."""
    try:
        return action() or "", ""
    except FileNotFoundError:
        return "", MISSING
    except RefusedError as error:
        return "", f"refused: {error}"


if __name__ == "__main__":
    require_own_network()
    with tempfile.TemporaryDirectory() as work:
        for row in run_trials(Path(work)):
            print(json.dumps(row), flush=True)
