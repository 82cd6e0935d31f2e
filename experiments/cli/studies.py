"""What a command says beside its answer, and how it ends early."""

from __future__ import annotations

import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from shlex import join

import typer

from sengu.experiments.api.progress import Part, heard_by, overheard
from sengu.experiments.cli.errors import Stopped
from sengu.experiments.cli.output import show
from sengu.experiments.study.interruption import Terminated


def tell(line: str) -> None:
    """Say something beside the result: on stderr, so that it is not taken for a part of it."""
    typer.echo(f"sengu: {line}", err=True)


@contextmanager
def read_along(*, silent: bool = False) -> Iterator[list[Part]]:
    """In the block, print what is told early, and say in one line what ends it.

    Yields the parts that were printed; with ``silent`` only the result is wanted.
    """

    def at_once(said: Part) -> None:
        show([said])
        sys.stdout.flush()  # for who reads it through a pipe

    with endings_told(), heard_by(None if silent else at_once), overheard() as early:
        yield early


@contextmanager
def endings_told() -> Iterator[None]:
    """Whatever ends a study early is told in one line, with how to go on if it is kept."""
    from sengu.experiments.study.errors import StudyError, StudyRefused

    try:
        yield
    except StudyRefused:
        raise
    except StudyError as error:
        raise Stopped(f"{error}{_how_to_go_on(error)}", 1) from None
    except Terminated as end:
        raise Stopped(f"terminated{_how_to_go_on(end)}", end.exit_code) from None
    except KeyboardInterrupt as end:
        raise Stopped(f"interrupted{_how_to_go_on(end)}", 130) from None


def _how_to_go_on(end: BaseException) -> str:
    from sengu.experiments.study.chunk_files import runs_in
    from sengu.experiments.study.storage import is_unfinished
    from sengu.models.script.code import given_files, option_for

    place: Path | None = getattr(end, "place", None)
    if place is None or not is_unfinished(place):
        return ""
    again = join(["sengu", "resume", str(place), *option_for(given_files())])
    return f"; {runs_in(place)} runs are kept, and `{again}` goes on"
