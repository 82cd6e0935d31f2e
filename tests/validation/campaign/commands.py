"""No main command may end in an internal error, or hide one."""

import re
import shlex
from contextlib import chdir, redirect_stderr, redirect_stdout
from io import StringIO
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

from sengu.experiments.cli import main
from tests.validation.campaign.cases import Case, Disagreement, Figures
from tests.validation.campaign.paired import choose_alternative

_STUDY: Final = "--profile profile.yaml --workers 1"
_QUICK: Final = (
    "check design.yaml",
    "show design.yaml",
    "inject design.yaml --fault 'down {host} at 60s for 5min' --timeline trial.png --workers 1",
)
_SLOW: Final = (
    f"design.yaml {_STUDY}",
    "faults design.yaml --against alternative.yaml --workers 1",
    f"run design.yaml {_STUDY} --slo 99.95%",
    f"compare design.yaml alternative.yaml {_STUDY}",
    f"sweep design.yaml {_STUDY} --vary applications.web.restart=1s,1min",
    f"review design.yaml alternative.yaml {_STUDY}",
    f"tune design.yaml {_STUDY}",
    "plan design.yaml --repeat 1 --workers 1",
    "faults design.yaml --find split-brain --budget 100 --workers 1",
    f"run design.yaml {_STUDY} --years 10 --all",
)
"""Each design gets one of these in turn, or all if the case is thorough."""

_SLOWEST: Final = "faults design.yaml --workers 1"
"""Only for a thorough case: it ranks the fixes of ``sengu FILE`` under a whole profile."""

_MAY_REFUSE: Final = ("tune", "plan")
_HIDDEN_ERROR: Final = re.compile(r"internal error|Traceback|failed with \w+Error|runs? failed")


def check_commands(case: Case) -> Figures:
    """Run commands on the design. Those in `_MAY_REFUSE` may find nothing to work on."""
    design = case.load()
    slow = [*_SLOW, _SLOWEST] if case.thorough else [_SLOW[case.seed % len(_SLOW)]]
    hosts = sorted(design.spec.hosts)
    host, refused = hosts[case.seed % len(hosts)], {}
    with TemporaryDirectory() as directory, chdir(directory):
        Path("design.yaml").write_text(design.text)
        Path("alternative.yaml").write_text(choose_alternative(case).text)
        Path("profile.yaml").write_text(case.short_profile().text)
        for command in (template.format(host=host) for template in (*_QUICK, *slow)):
            code, output = _run(command)
            if match := _HIDDEN_ERROR.search(output):
                details = f"sengu {command}: {output[max(0, match.start() - 100) :][:300]}"
                raise Disagreement("a command reports an error", details)
            if code == 2:
                refused[command] = output.strip().splitlines()[-1]
                if not command.startswith(_MAY_REFUSE):
                    raise Disagreement("a command refuses a valid design", str(refused))
    return {"commands": slow, "refused": refused}


def _run(command: str) -> tuple[int, str]:
    output = StringIO()
    try:
        with redirect_stdout(output), redirect_stderr(output):
            return main(shlex.split(command)), output.getvalue()
    except Exception as error:
        error.add_note(f"sengu {command}")
        raise
