"""The `question` decorator, which exposes one function both in Python and as a command.

`import sengu` exports the function, and the command of the same name is generated from it: the
docstring is the help, the parameters are the options, ``Args`` describes the options, and the
returned `Answer` is printed. Its module imports the implementation lazily, so that
``sengu --help`` stays quick.
"""

import inspect
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from difflib import get_close_matches
from functools import wraps
from pathlib import Path
from typing import Any, Final, NamedTuple

from sengu.experiments.api.argument_types import (
    ArgumentType,
    Output,
    Role,
    analyse_annotation,
    read_signature,
)
from sengu.experiments.phrases import capitalise_first
lazy from sengu.experiments.api.arguments import (
    ArgumentTypeError,
    as_list,
    expose_to_python,
    to_builtin,
)
lazy from sengu.experiments.api.designs import name_designs
lazy from sengu.experiments.api.spellings import read_option
lazy from sengu.experiments.commands.base.outputs import guard_outputs
lazy from sengu.experiments.spec.shipped import shipped
lazy from sengu.models.base.overwrite_guard import protect_input
lazy from sengu.models.script.code import available_files
lazy from sengu.sim.process_lock import PROCESS_LOCK
lazy from sengu.sim.suggestions import did_you_mean

_COMMON_USAGE: Final[Mapping[str, str]] = {
    "settings": "--set PATH=VALUE",
    "sites": "--site SITE=HOSTS",
    "places": "--place PROGRAM=HOSTS",
    "versions": "--version PROGRAM=VERSION",
    "clients": "--client NAME",
    "trials": "--repeat N",
    "metrics": "--metric NAME",
}
"""The syntax of the shared options that are not named after their parameter."""

FILES: Final = "FILE..."
"""The label in the help for the default command, which has no name."""

_ARGS: Final = re.compile(r"\n\nArgs:\n(.*?)(?=\n\n\S|\Z)", re.DOTALL)
_ARGUMENT: Final = re.compile(r"^ {4}(\w+): (.*(?:\n {8}.*)*)", re.MULTILINE)


class FileOption(NamedTuple):
    """An option that writes a part of the answer to a file or directory.

    Attributes:
        typed: its syntax, such as ``--out FILE``.
        help_text: its help text.
        attribute: the attribute of the answer to write: text, bytes, or an object with ``save``.
            For a directory, a method that takes its path.
        kind: the kind of path.
        of_files: whether it applies only to configuration files, and not to a design.
        excludes: the flags that it cannot be combined with, each with what to do instead.
    """

    typed: str
    help_text: str
    attribute: str
    kind: Output = Output.FILE
    of_files: bool = False
    excludes: Mapping[str, str] = frozendict()

    @property
    def flag(self) -> str:
        """The flag, such as ``--out``."""
        return self.typed.partition(" ")[0]

    @property
    def name(self) -> str:
        """The flag without its dashes."""
        return self.flag.removeprefix("--")


class ViewOption(NamedTuple):
    """A flag that prints another view of the answer.

    Attributes:
        flag: such as ``--all``.
        help_text: its help text.
        attribute: the method of the answer that returns the parts to print.
    """

    flag: str
    help_text: str
    attribute: str


_FOREIGN_ARGUMENTS: Final = {
    **dict.fromkeys(("n_jobs", "n_workers", "jobs", "processes"), "workers"),
    **dict.fromkeys(("random_state", "random_seed", "rng"), "seed"),
}
"""The names that scikit-learn, SciPy and Dask have for two common arguments."""


class Argument(NamedTuple):
    """A parameter of a public function, and its form on the command line.

    Attributes:
        flag: such as ``--host``; empty for a positional argument.
        help_text: its help text, from ``Args`` in the docstring.
        default: the function's default; ``inspect.Parameter.empty`` if it is required.
        type: its analysed annotation.
        is_variadic: whether the function takes it as ``*args``.
        has_own_usage: whether the function declares its own syntax instead of a shared option's.
        takes_configs: whether the command also accepts configuration files in its place.
    """

    name: str
    flag: str
    metavar: str
    help_text: str
    default: Any
    type: ArgumentType
    is_variadic: bool
    has_own_usage: bool
    takes_configs: bool

    @property
    def is_positional(self) -> bool:
        """Whether it is passed without a flag."""
        return not self.flag

    @property
    def is_multiple(self) -> bool:
        """Whether it takes several values."""
        return self.is_variadic or self.type.is_multiple


class Question(NamedTuple):
    """A public function, with the metadata from which its command is generated.

    Attributes:
        function: the undecorated function; its errors are worded for the command line.
        command: what the command calls with the same arguments; usually ``function`` itself.
        examples: commands for the help.
        also: other names that users may type, for "did you mean" suggestions.
        typed: the syntax of parameters, such as ``--host HOST``. A parameter whose syntax has no
            flag is positional.
        outputs: the parameters that name a file which the function itself writes.
        writes: options that write a part of the answer.
        prints: options that print another view of the answer.
        without_name: whether this is the default command, which takes files in place of a command
            name.
        files_optional: whether its first argument, ``*files``, may be empty.
        takes_configs: whether the command drafts its design if it is given configuration files.
    """

    function: Callable[..., Any]
    command: Callable[..., Any]
    examples: Sequence[str]
    also: Sequence[str]
    typed: Mapping[str, str]
    outputs: Mapping[str, Output]
    writes: Sequence[FileOption]
    prints: Sequence[ViewOption]
    without_name: bool
    files_optional: bool
    takes_configs: bool

    @property
    def name(self) -> str:
        """The name of the function, and of the command."""
        return FILES if self.without_name else self.function.__name__

    @property
    def text(self) -> str:
        """The help text: the docstring up to ``Args``, and the examples."""
        description = _ARGS.split(inspect.getdoc(self.function) or "")[0]
        return "\n\n".join((description, *(f"* `{example}`" for example in self.examples)))

    @property
    def arguments(self) -> list[Argument]:
        """The command's parameters, in order; ``--script`` is added separately."""
        documented = _ARGS.search(inspect.getdoc(self.function) or "")
        meanings = dict(_ARGUMENT.findall(documented[1] if documented else ""))
        parameters = read_signature(self.function).parameters.values()
        arguments = (
            self._build_argument(parameter, meanings.get(parameter.name, ""), is_first=index == 0)
            for index, parameter in enumerate(parameters)
            if not inspect.isfunction(parameter.default)  # A callback has no command-line form.
        )
        return [argument for argument in arguments if argument.type.role is not Role.SCRIPT]

    def _build_argument(
        self, parameter: inspect.Parameter, help_text: str, *, is_first: bool
    ) -> Argument:
        name = parameter.name
        usage = self.typed.get(name, "" if is_first else get_usage(name))
        if usage.startswith("-"):
            flag, _, metavar = usage.partition(" ")
        else:
            flag = ""
            metavar = usage
        plain_text = " ".join(help_text.replace("``", "").split())
        return Argument(
            name=name,
            flag=flag,
            metavar=metavar,
            help_text=capitalise_first(plain_text),
            default=None if is_first and self.files_optional else parameter.default,
            type=analyse_annotation(parameter.annotation, self.function),
            is_variadic=parameter.kind is parameter.VAR_POSITIONAL,
            has_own_usage=name in self.typed,
            takes_configs=is_first and self.takes_configs,
        )

    def ask(self, *args: Any, **kwargs: Any) -> Any:
        """Answer a Python caller."""
        return self._call(self.function, args, kwargs)

    def run_command(self, *args: Any, **kwargs: Any) -> Any:
        """Answer the command line."""
        return self._call(self.command, args, kwargs)

    def _call(
        self, function: Callable[..., Any], args: Sequence[Any], kwargs: Mapping[str, Any]
    ) -> Any:
        """Read the arguments, and call a function with the process lock and overwrite guard."""
        try:
            bound = read_signature(self.function).bind(*args, **kwargs)
        except TypeError as error:
            known = list(read_signature(self.function).parameters)
            problem = str(error)
            if unknown := next((name for name in kwargs if name not in known), None):
                hint = _suggest_argument(unknown, known, self.arguments)
                problem = f"got an unexpected keyword argument '{unknown}'{hint}"
            raise ArgumentTypeError(f"{self.function.__name__}() {problem}") from None
        for argument in self.arguments:
            name = argument.name
            if name in bound.arguments:
                bound.arguments[name] = read_option(name, argument.type, bound.arguments[name])
        bound.apply_defaults()
        self._name_designs(bound.arguments)
        values = {name: as_list(value) for name, value in bound.arguments.items()}
        targets = [
            (name, Path(path), kind)
            for name, kind in self.outputs.items()
            for path in filter(None, values[name])
        ]
        with PROCESS_LOCK, guard_outputs(targets):
            for path in self._list_inputs(values):
                protect_input(path)
            return function(*bound.args, **bound.kwargs)

    def _name_designs(self, arguments: dict[str, Any]) -> None:
        """Replace a mapping from names to designs by a list of designs with those names."""
        if isinstance(arguments.get("designs"), Mapping):
            arguments["designs"] = name_designs(arguments["designs"])

    def _list_inputs(self, values: Mapping[str, Sequence[Any]]) -> Iterator[Path]:
        """Yield the input files, including scripts and the sources of `Design` objects."""
        yield from map(Path, available_files())
        for argument in self.arguments:
            if argument.is_positional or argument.type.role in (Role.DESIGN, Role.PROFILE):
                for value in values[argument.name]:
                    source = getattr(value, "file", value)
                    if isinstance(source, Path) or (isinstance(source, str) and _is_path(source)):
                        yield Path(source)


def _suggest_argument(name: str, known: Sequence[str], arguments: Sequence[Argument]) -> str:
    """Return a hint for an unknown argument, which may be a flag, or another library's name."""
    by_flag = {argument.flag: argument.name for argument in arguments}
    own = by_flag.get(f"--{name.replace('_', '-')}") or _FOREIGN_ARGUMENTS.get(name)
    if name in ("fault", "faults") and "vary" in known and "faults" not in known:
        return "; to sweep one fault, call inject(design, fault, vary={path: values})"
    if own is None and "vary" in known and not get_close_matches(name, known, cutoff=0.8):
        return "; to vary a setting, pass vary={path: values}"
    return f"; did you mean '{own}'?" if own in known else did_you_mean(name, known)


def _is_path(word: str) -> bool:
    return word not in (*shipped("design"), *shipped("profile"))


def get_usage(parameter: str) -> str:
    """Return the default syntax of a parameter, such as ``--max-time`` or ``--repeat N``."""
    return _COMMON_USAGE.get(parameter, f"--{parameter.replace('_', '-')}")


def question[**P, T](
    *,
    examples: Sequence[str],
    command: Callable[..., Any] | None = None,
    also: Sequence[str] = (),
    typed: Mapping[str, str] | None = None,
    outputs: Mapping[str, Output] | None = None,
    writes: Sequence[FileOption] = (),
    prints: Sequence[ViewOption] = (),
    without_name: bool = False,
    files_optional: bool = False,
    takes_configs: bool = False,
) -> Callable[[Callable[P, T]], Callable[P, T]]:
    """Declare a function as public and as a command; the arguments are those of `Question`."""

    def decorate(function: Callable[P, T]) -> Callable[P, T]:
        declared = Question(
            function,
            command=command or function,
            examples=examples,
            also=also,
            typed=typed or {},
            outputs=outputs or {},
            writes=writes,
            prints=prints,
            without_name=without_name,
            files_optional=files_optional,
            takes_configs=takes_configs,
        )

        @wraps(function)
        def call(*args: P.args, **kwargs: P.kwargs) -> T:
            answer: T = expose_to_python(declared.ask)(*to_builtin(args), **to_builtin(kwargs))
            return answer

        vars(call)["question"] = declared
        return call

    return decorate
