"""The public exceptions, and the declarations from which commands are generated."""

import inspect
import pickle
import re

import pytest
import typer

import sengu
from sengu.experiments.api.argument_types import Output
from sengu.experiments.cli import application, main
from sengu.experiments.cli.errors import report_error
from sengu.experiments.cli.questions import QUESTIONS


def test_public_errors_share_a_base_class() -> None:
    """If this fails, `except sengu.SenguError` would miss one of them."""
    names = [getattr(sengu, name) for name in sengu.__all__]
    errors = [name for name in names if inspect.isclass(name) and issubclass(name, Exception)]
    assert len(errors) >= 7
    assert all(issubclass(error, sengu.SenguError) for error in errors)


def test_an_argument_error_can_be_pickled() -> None:
    """If this fails, an invalid argument would break the user's process pool."""
    with pytest.raises(sengu.ArgumentError) as caught:
        sengu.run("deck-redis", "cloud-2015", years=0)
    copy = pickle.loads(pickle.dumps(caught.value))
    assert isinstance(copy, ValueError)
    assert (str(copy), vars(copy)["argument"]) == (str(caught.value), "years")


@pytest.mark.parametrize(
    ("error", "exit_code"),
    [
        (sengu.SpecError("a.yaml", 1, 1, "wrong"), 2),
        (sengu.ArgumentError("years", "wrong"), 2),
        (sengu.IncidentError("wrong"), 2),
        (sengu.NotReproduced("wrong"), 1),
        (sengu.StudyError("wrong"), 1),
        (sengu.StudyRefused("wrong"), 2),
        (ValueError("a bug"), None),
    ],
)
def test_each_error_has_its_exit_code(error: Exception, exit_code: int | None) -> None:
    """If this fails, a script could not distinguish its own mistake from a study that failed."""
    assert report_error(error) == exit_code


def test_outputs_are_declared_as_their_help_describes_them() -> None:
    """If this fails, a wrong suffix would be rejected only after the work, or a directory would be
    treated as a file.
    """
    for question in QUESTIONS:
        for option in question.writes:
            is_directory = option.kind is Output.FOLDER
            assert is_directory == option.typed.endswith(" DIR"), option
            assert (option.kind is Output.PICTURE) == (".png" in option.help_text), option
        files = {argument.name for argument in question.arguments if argument.metavar == "FILE"}
        assert files == {*question.outputs}, question.name


def test_help_names_every_command_and_begins_with_the_first_steps(
    capsys: pytest.CaptureFixture[str],
) -> None:
    """If this fails, a new command would be hidden, or a newcomer would begin with the rare
    ones.
    """
    assert main(["--help"]) == 0
    text = capsys.readouterr().out
    commands = vars(typer.main.get_command(application()))["commands"]
    assert set(commands) <= set(re.findall(r"[\w.]+", text))
    assert text.index("Get started") < text.index("Core") < text.index("More commands")


def test_help_shows_no_python_syntax(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, command-line users would see `<list[str]>` or `:func:run`."""
    for name in ["", *vars(typer.main.get_command(application()))["commands"]]:
        assert main([*name.split(), "--help"]) == 0
        text = " ".join(capsys.readouterr().out.split())
        leak = r"<(bool|str|int|float|path|list)|:(func|class|meth):|\bNone\b|\bPython takes"
        assert not re.search(leak, text), (name, re.search(leak, text))
