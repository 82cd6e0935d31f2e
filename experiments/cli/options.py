"""Common option types, and the parsing and checking of their values.

An option that takes one value is rejected if it is given twice, because the intent is ambiguous.
"""

import inspect
from collections.abc import Callable, Mapping, Sequence
from functools import wraps
from typing import Annotated, Any, Final

import typer

from sengu.experiments.cli.completion import complete_profile
from sengu.experiments.cli.errors import UsageError
lazy from sengu.experiments.spec.catalogue import read_path
lazy from sengu.models.base.override import parse_override

MORE_OPTIONS_PANEL: Final = "More options"
"""The title of the help panel for rarely needed options."""

REPEATABLE: Final = "Can be repeated."

_PROFILE: Final = "Failure rates and repair times: a name from `sengu list`, or a YAML file."
_DEFAULT_PROFILE: Final = (
    "Default: the profile that matches your sites (cloud zones, on-premises, regions or offices)."
)
_SET: Final = (
    "Override a value of the design, such as sentinel.foo.quorum=3, or of the profile, such as "
    f"profile.people.crew=2. {REPEATABLE}"
)

Profile = Annotated[
    str,
    typer.Option("--profile", metavar="PROFILE", help=_PROFILE, autocompletion=complete_profile),
]
Seed = Annotated[
    int,
    typer.Option(
        "--seed", metavar="N", min=0, help="Random seed: the same seed gives the same numbers."
    ),
]
Overrides = Annotated[list[str] | None, typer.Option("--set", metavar="PATH=VALUE", help=_SET)]
AsJson = Annotated[bool, typer.Option("--json", help="Print JSON.")]
WorkersOption = Annotated[
    int,
    typer.Option(
        "--workers",
        metavar="N",
        min=0,
        max=1024,
        help="Worker processes; 0 means one for each CPU.",
        rich_help_panel=MORE_OPTIONS_PANEL,
    ),
]


def build_profile_option(*, multiple: bool, optional: bool) -> Any:
    """Build ``--profile``; if it is ``optional``, the command chooses a default."""
    option = typer.Option(
        "--profile",
        metavar="PROFILE",
        help=" ".join([_PROFILE, *[REPEATABLE] * multiple, *[_DEFAULT_PROFILE] * optional]),
        show_default=not optional,
        autocompletion=complete_profile,
    )
    repeated = list[str] | None if optional else list[str]
    return Annotated[repeated if multiple else str, option]


def is_given(context: typer.Context, option: str) -> bool:
    """Return whether an option was given on the command line."""
    source = context.get_parameter_source(option)
    return source is not None and source.name == "COMMANDLINE"


def extend_options(
    command: Callable[..., None],
    wrapper: Callable[..., None],
    added: Mapping[str, tuple[Any, Any]],
) -> Callable[..., None]:
    """Give ``wrapper`` the signature of ``command`` plus the options in ``added``.

    ``added`` maps the name of each new option to its annotation and default.
    """
    original = inspect.signature(command)
    kind = inspect.Parameter.KEYWORD_ONLY
    extra = [
        inspect.Parameter(name, kind, default=default, annotation=annotation)
        for name, (annotation, default) in added.items()
    ]
    extended = wraps(command)(wrapper)
    signature = original.replace(parameters=[*original.parameters.values(), *extra])
    extended.__signature__ = signature  # type: ignore[attr-defined]
    extended.__annotations__ = {
        name: parameter.annotation for name, parameter in signature.parameters.items()
    }
    return extended


def refuse_repeated_options(command: Any, parent: Any, argv: Sequence[str]) -> None:
    """Raise UsageError if an option that takes one value is given more than once."""
    context = command.context_class(command, info_name=command.name, parent=parent)
    parsed = command.make_parser(context).parse_args(args=[*argv])[2]
    for option in parsed:
        is_single = option.param_type_name == "option" and not option.multiple
        if is_single and not option.is_flag and parsed.count(option) > 1:
            raise UsageError(
                f"{command.name} {option.opts[0]} is given {parsed.count(option)} times, "
                "but takes one value"
            )


def refuse_repeated_paths(option: str, texts: Sequence[str]) -> None:
    """Raise UsageError if two ``path=value`` arguments of ``option`` have the same path."""
    if len(texts) < 2:
        return
    values: dict[str, str] = {}
    for text in texts:
        typed = parse_override(text)
        path = read_path(text)
        if path in values:
            raise UsageError(
                f"{option} {typed.path[:200]} is given twice ({values[path][:60]} and "
                f"{typed.value[:60]}); remove one"
            )
        values[path] = typed.value
