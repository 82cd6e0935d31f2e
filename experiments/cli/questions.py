"""Commands generated from the public functions that have the ``@question`` decorator.

To add a command, write its package and list its function in `QUESTIONS`.
"""

import inspect
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, contextmanager
from dataclasses import replace
from pathlib import Path
from typing import Annotated, Any, Final, get_args

import typer

from sengu.experiments.api.answer import ExitStatus
from sengu.experiments.api.argument_types import Output, Role
from sengu.experiments.cli.advanced_options import add_engine_option, add_execution_options
from sengu.experiments.cli.cache_option import add_cache_option
from sengu.experiments.cli.completion import complete_design, complete_profile
from sengu.experiments.cli.errors import UsageError
from sengu.experiments.cli.options import (
    REPEATABLE,
    AsJson,
    build_profile_option,
    is_given,
    refuse_repeated_paths,
)
from sengu.experiments.cli.output import show, show_json
from sengu.experiments.cli.output_files import report_cancelled_files, reserve_stdout
from sengu.experiments.cli.reporting import print_note, stream_output
from sengu.experiments.cli.scripts import add_script_option
from sengu.experiments.cli.shared_options import REQUIRED_COMPANIONS, SHARED
from sengu.experiments.commands.base.question import (
    Argument,
    FileOption,
    Question,
    ViewOption,
    get_usage,
)
from sengu.experiments.commands.board.question import board
from sengu.experiments.commands.check.question import check
from sengu.experiments.commands.draft.question import design
from sengu.experiments.commands.faults.question import faults
from sengu.experiments.commands.incidents.question import incidents, replay, shrink
from sengu.experiments.commands.inject.question import inject
from sengu.experiments.commands.learn.question import learn
from sengu.experiments.commands.overview.question import look
from sengu.experiments.commands.plan.question import plan
from sengu.experiments.commands.plot.question import plot
from sengu.experiments.commands.resume.question import resume
from sengu.experiments.commands.review.question import review
from sengu.experiments.commands.run.question import compare, run
from sengu.experiments.commands.sensitivity.question import sensitivity
from sengu.experiments.commands.sweep.question import sweep
from sengu.experiments.commands.tune.question import tune
from sengu.experiments.display.progress import Part, emit
from sengu.experiments.text.provenance import add_provenance, collect_provenance
from sengu.models.base.local_shell import join, quote
lazy from sengu.experiments.api.answer import Answer
lazy from sengu.experiments.api.arguments import ArgumentError, as_list, report_write_errors
lazy from sengu.experiments.api.designs import Design, draft_document
lazy from sengu.experiments.api.spellings import read_config_option
lazy from sengu.experiments.commands.base.design_input import DesignInput, is_design
lazy from sengu.experiments.commands.base.outputs import guard_outputs
lazy from sengu.experiments.results.atomic_write import atomic_write
lazy from sengu.experiments.spec.draft_location import suggest_directory

QUESTIONS: Final[tuple[Question, ...]] = tuple(
    vars(function)["question"]
    for function in (
        *(look, faults, tune, compare, plan, board, review, learn, check, design),
        *(run, sweep, sensitivity, inject, resume, incidents, replay, shrink, plot),
    )
)

_EXTRA_OPTIONS: Final[Mapping[str, Sequence[Callable[..., Callable[..., None]]]]] = {
    "run": (add_engine_option, add_execution_options),
    "resume": (add_execution_options,),
}
"""Decorators that add command-line options which the public function does not have."""

_CONFIG_OPTIONS: Final = ("sites", "places", "versions", "clients")
"""The parameters that describe configuration files."""

_DRAFT_NAME: Final = "from-files.yaml"
"""The name, in printed commands, of a design that was drafted from configuration files."""

_COMPLETERS: Final[Mapping[Role | None, Callable[[str], list[str]]]] = {
    Role.DESIGN: complete_design,
    Role.PROFILE: complete_profile,
}

_DESIGNS_HELP: Final = "One or more designs: YAML files, or names from `sengu list`."


def register(app: typer.Typer, questions: Iterable[Question]) -> None:
    """Add a command for each question to ``app``."""
    for question in questions:
        command = _build_command(question)
        extra_options = _EXTRA_OPTIONS.get(question.name, ())
        for add_options in (*extra_options, add_script_option, add_cache_option):
            command = add_options(command)
        app.command(name=question.name, help=question.text)(command)


def _build_command(question: Question) -> Callable[..., None]:
    """Build the function that typer calls, with a parameter for each argument of the question."""
    arguments = [argument for argument in question.arguments if argument.name != "as_json"]
    subject, *options = arguments

    def command(*, context: typer.Context, as_json: bool = False, **raw: Any) -> None:
        passed = [option for option in options if is_given(context, option.name)]
        files: Any = raw[subject.name] or []
        outputs = {
            file: path for file in question.writes if (path := raw[_name_file_parameter(file)])
        }
        _check_options(options, passed, raw)
        for file in outputs:
            _check_file_option(file, files, passed)
        # For an omitted optional argument, the question chooses the value.
        values: dict[str, Any] = {
            option.name: None for option in options if option.type.is_optional
        }
        values |= {option.name: raw[option.name] for option in passed}
        if question.without_name:
            values["as_json"] = as_json
        paths = [*outputs.values(), *_list_own_outputs(question, values)]
        with (
            _guard_files(outputs),
            reserve_stdout(paths, as_json=as_json),
            report_cancelled_files(paths),
            _reword_argument_errors(options),
            collect_provenance() as provenance,
        ):
            if subject.takes_configs:
                files = _load_design(files, {name: raw[name] or [] for name in _CONFIG_OPTIONS})
            with stream_output(silent=as_json) as printed:
                subjects = files if subject.is_variadic else [files]
                answer = question.run_command(*subjects, **values)
                views = (view.attribute for view in question.prints if raw[view.attribute])
                if as_json:
                    show_json(add_provenance(answer.json(), provenance))
                elif not question.without_name:  # That command prints its answer as it goes.
                    _print_answer(answer, next(views, "printed"), printed)
                _write_files(answer, outputs)
        code, reasons = ExitStatus() if answer is None else answer.ending
        if code or not as_json:
            for line in reasons:
                print_note(line)
        if code:
            raise typer.Exit(code)

    parameters = [
        _make_keyword_parameter("context", typer.Context, inspect.Parameter.empty),
        *map(_build_parameter, arguments),
        *(
            _make_keyword_parameter(name, SHARED[name], None)
            for name in _CONFIG_OPTIONS
            if subject.takes_configs
        ),
        *map(_build_file_parameter, question.writes),
        *map(_build_view_parameter, question.prints),
        _make_keyword_parameter("as_json", AsJson, False),
    ]
    command.__signature__ = inspect.Signature(parameters)  # type: ignore[attr-defined]
    return command


def _load_design(files: list[str], config_options: Mapping[str, list[str]]) -> object:
    """Return the name of a design, or a design drafted from configuration files."""
    argv = [*files]
    for name, values in config_options.items():
        argv += (f"{get_usage(name).partition(' ')[0]}={value}" for value in values)
    if len(argv) == 1:
        return files[0]
    parsed = {name: read_config_option(name, values) for name, values in config_options.items()}
    deployment = DesignInput.of(files, **parsed).deployment
    assert deployment is not None  # these options are rejected with a design
    draft = quote(str(suggest_directory(files) / _DRAFT_NAME))
    print_note(f"to see what was assumed, run: sengu design {join(argv)} > {draft}")
    document = draft_document(deployment, _DRAFT_NAME, _DRAFT_NAME)
    return Design(replace(document, draft_arguments=tuple(argv)), name="design")


def _print_answer(answer: Answer, view: str, printed: Sequence[Part]) -> None:
    """Print a view of the answer, omitting the parts that were already printed."""
    if printed:
        parts = [*getattr(answer, view)()]
        rest = [part for part in parts if part not in printed]
        # Put a blank line after the early output, unless the remaining parts continue it.
        show(["", *rest] if rest and len(rest) == len(parts) else rest)
    else:
        for part in getattr(answer, view)():  # A later part may take long to simulate.
            emit(part)
    for line in answer.remarks():
        print_note(line)


def _build_parameter(argument: Argument) -> inspect.Parameter:
    """Translate an argument of a question into the parameter that typer reads."""
    role, scalar = argument.type.role, argument.type.scalar
    is_required = argument.default is inspect.Parameter.empty
    default = None if argument.is_multiple and not is_required else argument.default
    if default is not None and not is_required and (scalar is Path or role is Role.SHARE):
        default = Path(default) if scalar is Path else f"{default:.0%}"
    kind: Any = list[str] if argument.is_multiple or argument.takes_configs else scalar
    if argument.is_positional:
        positional = typer.Argument(
            metavar=argument.metavar or ("FILE" if argument.is_variadic else "DESIGN"),
            help=argument.help_text or _DESIGNS_HELP,
            autocompletion=_COMPLETERS.get(role),
        )
        return _make_keyword_parameter(argument.name, Annotated[kind, positional], default)
    if not argument.has_own_usage and (shared := _find_shared_option(argument)):
        is_optional = type(None) in get_args(get_args(shared)[0])
        return _make_keyword_parameter(argument.name, shared, None if is_optional else default)
    option = typer.Option(
        argument.flag,
        metavar=argument.metavar or {int: "N", float: "NUMBER"}.get(scalar),
        help=f"{argument.help_text} {REPEATABLE}" if argument.is_multiple else argument.help_text,
        autocompletion=_COMPLETERS.get(role),
    )
    return _make_keyword_parameter(
        argument.name, Annotated[kind if is_required else kind | None, option], default
    )


def _find_shared_option(argument: Argument) -> Any:
    if argument.type.role is Role.PROFILE:
        return build_profile_option(
            multiple=argument.is_multiple, optional=argument.type.is_optional
        )
    return SHARED.get(argument.name)


def _build_file_parameter(file: FileOption) -> inspect.Parameter:
    option = typer.Option(file.flag, metavar=file.typed.partition(" ")[2], help=file.help_text)
    return _make_keyword_parameter(_name_file_parameter(file), Annotated[Path | None, option], None)


def _build_view_parameter(view: ViewOption) -> inspect.Parameter:
    return _make_keyword_parameter(
        view.attribute, Annotated[bool, typer.Option(view.flag, help=view.help_text)], False
    )


def _name_file_parameter(file: FileOption) -> str:
    """Return the parameter name of a file option, with a suffix that avoids name clashes."""
    return f"{file.name.replace('-', '_')}_file"


def _make_keyword_parameter(name: str, annotation: Any, default: Any) -> inspect.Parameter:
    kind = inspect.Parameter.KEYWORD_ONLY
    return inspect.Parameter(name, kind, default=default, annotation=annotation)


def _check_options(
    options: Sequence[Argument], passed: Sequence[Argument], raw: Mapping[str, Any]
) -> None:
    """Raise UsageError if an option lacks a required companion option, or repeats a path."""
    flags = {option.name: option.flag for option in options}
    names = {option.name for option in passed}
    for option in passed:
        needed = [name for name in REQUIRED_COMPANIONS.get(option.name, ()) if name in flags]
        if needed and not option.has_own_usage and names.isdisjoint(needed):
            companions = " or ".join(flags[name] for name in needed)
            raise UsageError(f"{option.flag} requires {companions}")
        if option.name == "settings" or option.type.role is Role.VARIATIONS:
            refuse_repeated_paths(option.flag, raw[option.name])


def _check_file_option(file: FileOption, inputs: Any, passed: Sequence[Argument]) -> None:
    """Raise UsageError if a file option does not apply to these inputs and options."""
    for option in passed:
        if remedy := file.excludes.get(option.flag):
            raise UsageError(f"{file.flag} cannot be combined with {option.flag}; {remedy}")

    if file.of_files:
        sources = as_list(inputs)
        if not Path(sources[0]).is_dir() and is_design(sources):
            raise UsageError(f"{file.flag} applies to configuration files, not to a design")


def _list_own_outputs(question: Question, values: Mapping[str, Any]) -> list[Path]:
    """Return the files that the question's function writes itself; an option may name several."""
    named = (path for name in question.outputs for path in as_list(values.get(name)))
    return [Path(path) for path in named if path]


def _guard_files(outputs: Mapping[FileOption, Path]) -> AbstractContextManager[None]:
    return guard_outputs([(file.name, path, file.kind) for file, path in outputs.items()])


def _write_files(answer: Answer, outputs: Mapping[FileOption, Path]) -> None:
    """Write the requested files, and print the next steps."""
    if outputs and answer.has_files:
        for file, path in outputs.items():
            with report_write_errors(file.name, path):
                _write_file(answer, file, path)
        for line in answer.next_steps({file.name: path for file, path in outputs.items()}):
            print_note(line)


def _write_file(answer: Answer, file: FileOption, path: Path) -> None:
    member = getattr(answer, file.attribute)
    if file.kind is Output.FOLDER:
        member(path)
        return
    content = member() if callable(member) else member
    if hasattr(content, "save"):
        content.save(path)
        return
    with atomic_write(path) as temporary:
        temporary.write_bytes(content.encode() if isinstance(content, str) else content)


@contextmanager
def _reword_argument_errors(options: Sequence[Argument]) -> Iterator[None]:
    """Reword an ArgumentError raised in the ``with`` block to use command-line flags."""
    try:
        yield
    except ArgumentError as error:
        flags = {option.name: option.flag for option in options}
        if error.argument not in flags:
            raise
        reason = (
            error.why.replace(error.other, flags.get(error.other, "")) if error.other else error.why
        )
        raise UsageError(f"{flags[error.argument]}: {reason}") from None
