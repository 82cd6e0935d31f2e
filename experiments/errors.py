"""Errors of a whole study, as opposed to the failure of one of its runs.

StudyError
    StudyRefused    nothing was started: the directory or its study cannot be used
    RunFailed       a run failed in a study that stops at the first failure
"""

from pathlib import Path

from sengu.models.base.errors import SenguError
from sengu.models.base.local_shell import quote


class StudyError(SenguError):
    """Raised if a study cannot be finished; its finished runs are saved."""

    exit_code = 1


class StudyRefused(StudyError):
    """Raised if a directory cannot be used, or a study cannot be resumed."""

    exit_code = 2


class RunFailed(StudyError):
    """Raised if a run fails in a study that stops at the first failure."""


def describe_choices(directory: Path) -> str:
    """Say what can be done with a complete study, the destructive choice last."""
    return (
        f"run `sengu resume {quote(str(directory))}` to see it, choose another directory to "
        "simulate again, or use --force to delete and replace it"
    )
