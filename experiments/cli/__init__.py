"""The `sengu` command line: parses arguments, calls the public functions, prints their answers.

Most commands are generated from questions (`commands/base/question.py`). Each command imports its
dependencies lazily, so ``--help`` never waits for pandas. A user error prints one line
on stderr and exits with code 2. Exit code 1 means that the command ran and found a problem. Any
other exception is a bug.
"""

import errno
import os
import signal
import sys
from collections.abc import Mapping, Sequence
from typing import Annotated, Final

import typer

from sengu.experiments.cli import demo, design_commands, questions
from sengu.experiments.cli.command_group import CommandGroup, PlainHelpCommand
from sengu.experiments.cli.errors import (
    flush_stderr,
    prepare_streams,
    report_bug,
    report_error,
    report_os_error,
)
from sengu.experiments.commands.base.question import FILES
from sengu.experiments.simulation.recording.garbage import collect_between_runs
from sengu.models.base.local_shell import expand_wildcards
lazy from sengu.experiments.version import program_version

PANELS: Final[Mapping[str, Sequence[str]]] = {
    "Get started": ("demo", "design", FILES, "list", "show"),
    "Core": ("check", "faults", "inject", "run", "compare", "sweep", "plot", "review"),
}
"""The groups of commands that ``sengu --help`` describes, in order."""

OTHER_COMMANDS: Final[Mapping[str, Sequence[str]]] = {
    "Change a design": ("tune", "sensitivity", "board", "plan"),
    "Estimate your failure rates": ("learn",),
    "Inspect stored results": ("resume", "incidents", "replay", "shrink"),
    "Advanced": ("schema",),
}
"""The groups of commands that it only names."""


def _list_other_commands() -> str:
    """Return the end of the help, in Markdown."""
    groups = [f"* {group}: `{'`, `'.join(names)}`" for group, names in OTHER_COMMANDS.items()]
    return "\n\n".join(["More commands, each with its own `--help`:", *groups])


def application(only: str = "") -> typer.Typer:
    """Build the Typer application; to start faster, register only the command ``only``, if any."""
    app = typer.Typer(
        name="sengu",
        cls=CommandGroup,
        rich_markup_mode="markdown",
        context_settings={"help_option_names": ["--help", "-h"]},
        epilog=_list_other_commands(),
    )
    app.callback()(sengu)
    selected = [question for question in questions.QUESTIONS if question.name == only]
    questions.register(app, selected or questions.QUESTIONS)
    if not selected:
        demo.register(app)
        design_commands.register(app)
    panels = {name: panel for panel, names in PANELS.items() for name in names}
    for command in app.registered_commands:
        command.cls = PlainHelpCommand
        command.rich_help_panel = panels.get(str(command.name))
        command.hidden = command.name not in panels

    order = [*panels, *(name for names in OTHER_COMMANDS.values() for name in names)]
    app.registered_commands.sort(key=lambda command: order.index(str(command.name)))
    return app


def _print_version(requested: bool) -> None:
    if requested:
        typer.echo(f"sengu {program_version()}")
        raise typer.Exit


def sengu(
    version: Annotated[
        bool,
        typer.Option(
            "--version", callback=_print_version, is_eager=True, help="Print the version."
        ),
    ] = False,
) -> None:
    """Simulate a high-availability design before it is built: downtime, split brain, lost writes.

    A design is a short YAML file that says which programs run on which hosts.

    1. Copy an example: `sengu design --template redis-sentinel > my-design.yaml`
    2. Edit it, then see how it fails: `sengu my-design.yaml`

    If the system already exists, pass its files: `sengu patroni.yml haproxy.cfg`
    """


def main(arguments: Sequence[str] | None = None) -> int:
    """Run a command line (``sys.argv`` by default) and return its exit code."""
    if arguments is None:
        # The command owns this process, so it may tune the garbage collector as a worker does.
        collect_between_runs()
        # Otherwise pydantic scans all installed packages for plugins.
        os.environ.setdefault("PYDANTIC_DISABLE_PLUGINS", "__all__")
        # Processes do the parallel work; BLAS threads would only compete with them.
        os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")
    argv = [*expand_wildcards(sys.argv[1:] if arguments is None else arguments)]
    prepare_streams()
    try:
        code = _run_command(argv)
        sys.stdout.flush()
        return code
    except OSError as error:
        return report_os_error(error)
    except Exception as error:
        if arguments is not None:
            raise  # A Python caller needs the traceback.
        return report_bug(error, argv)
    finally:
        if arguments is None:
            # Another Ctrl-C while Python shuts down would replace the exit code.
            signal.signal(signal.SIGINT, signal.SIG_IGN)
        flush_stderr()


def _run_command(argv: Sequence[str]) -> int:
    """Run the command and return its exit code; raises OSError if the output cannot be written."""
    try:
        result = typer.main.get_command(application(*argv[:1])).main(
            args=[*argv], prog_name="sengu", standalone_mode=False
        )
    except typer.Exit as stop:
        return stop.exit_code
    except SystemExit as stop:
        if not stop.code:  # after shell completion
            return 0
        # Typer exits on a broken pipe, even outside its standalone mode.
        raise BrokenPipeError(errno.EPIPE, os.strerror(errno.EPIPE)) from None
    except KeyboardInterrupt:
        result = 130
    except OSError:
        raise
    except Exception as error:
        code = report_error(error)
        if code is None:
            raise
        return code
    if result == 130:
        typer.echo("sengu: interrupted", err=True)
    return result if isinstance(result, int) else 0
