"""``sengu list``, ``show`` and ``schema``: inspect designs and profiles without simulating."""

import os
import sys
import textwrap
from collections.abc import Iterator, Mapping, Sequence
from io import TextIOWrapper
from pathlib import Path
from typing import Annotated

import typer

from sengu.experiments.cli import output
from sengu.experiments.cli.completion import complete_design
from sengu.experiments.cli.errors import UsageError
from sengu.experiments.cli.options import Overrides, Profile, refuse_repeated_paths
from sengu.experiments.cli.output import show_json, use_utf_8_if_redirected
from sengu.experiments.commands.base.edited_file import (
    edit_design,
    format_full_design,
    has_byte_order_mark,
    relocate,
)
lazy from sengu.experiments.api.arguments import read_choice
lazy from sengu.experiments.commands.check.documents import describe_document, document_of, kind_of
lazy from sengu.experiments.commands.review.assumptions import list_operator_tasks
lazy from sengu.experiments.config_files.inputs.drafts.build import templates
lazy from sengu.experiments.display.rendering import Verbatim, width
lazy from sengu.experiments.simulation.world.faults import resolve_targets
lazy from sengu.experiments.spec.catalogue import (
    Document,
    find,
    load_design,
    load_profile,
    split_overrides,
)
lazy from sengu.experiments.spec.completion import assumption_comments
lazy from sengu.experiments.spec.json_schema import editor_schema
lazy from sengu.experiments.spec.load import read_spec
lazy from sengu.experiments.spec.profile import FaultSpec, PeopleSpec, ProfileSpec
lazy from sengu.experiments.spec.provenance import find_provenance
lazy from sengu.experiments.spec.rewriting.source import BYTE_ORDER_MARK, detect_newline
lazy from sengu.experiments.spec.shipped import shipped
lazy from sengu.experiments.study.spec_json import SPEC, study_from_document
lazy from sengu.experiments.study.storage import read_document
lazy from sengu.models.assembly.design.design import DesignSpec
lazy from sengu.sim.distributions import distribution_to_text

_Short = Annotated[
    bool,
    typer.Option("--short", help="Print the file as it was written, with only the edits of --set."),
]


def register(app: typer.Typer) -> None:
    """Add the commands to ``app``."""
    app.command(name="list")(list_shipped)
    app.command(name="show")(show)
    app.command(name="schema")(schema)


def list_shipped() -> None:
    """List the designs and profiles that come with sengu.

    A design describes which programs run on which hosts. A profile gives failure rates, repair
    times and on-call staff. Other commands take these names, or the paths of your own YAML files.

    Example: `sengu list`
    """
    designs = {name: load_design(name)[1].title for name in shipped("design")}
    profiles = {name: load_profile(name)[1].title for name in shipped("profile")}
    output.show(["designs: which programs run on which hosts (deck-* are from the case study)"])
    _print_titles(designs)
    output.show(["", "profiles: how often things fail, and how long repairs take"])
    _print_titles(profiles)
    next_steps = (
        "",
        "To simulate one of these designs:",
        Verbatim("  sengu patroni-3-sites --profile own-rooms"),
        f"To write your own, edit a template ({', '.join(templates())}):",
        Verbatim("  sengu design --template redis-sentinel > my-design.yaml"),
        Verbatim("  sengu my-design.yaml"),
    )
    output.show(next_steps)


def _print_titles(titles: Mapping[str, str]) -> None:
    longest = max(map(len, titles))
    for name, title in titles.items():
        line = f"  {name:{longest}}  {title}"
        typer.echo(textwrap.fill(line, width(), subsequent_indent=" " * (longest + 4)))


def show(
    design: Annotated[
        str,
        typer.Argument(
            metavar="DESIGN",
            autocompletion=complete_design,
            help="A design or profile (a YAML file, or see `sengu list`), or a results directory.",
        ),
    ],
    profile: Profile = "",
    overrides: Overrides = None,
    short: _Short = False,
) -> None:
    """Print a design with every default filled in and every assumption marked.

    The output is itself a design file, which you can save, edit and run. With `--profile`, trailing
    comments list each fault with its targets, its rate and the source of that rate.

    For a results directory, the command prints the designs and profiles that were run. For a
    profile, it prints the profile's file.

    Example: `sengu show deck-redis --profile cloud-2015 > my-design.yaml`
    """
    use_utf_8_if_redirected()
    if design not in shipped("design") and os.path.isfile(os.path.join(design, SPEC)):
        if overrides or short:
            flag = "--set" if overrides else "--short"
            raise UsageError(f"{flag} applies to a design, but {design} is a results directory")
        typer.echo("\n---\n".join(_format_study(Path(design), profile)))
        return
    document = document_of(design)
    if kind_of(document) == "profile":
        if overrides or profile:
            raise UsageError(f"{design} is a profile: leave out --set and --profile")
        _show_profile(design, document, short=short)
        return
    refuse_repeated_paths("--set", overrides or [])
    for_design, for_profile = split_overrides(overrides or [])
    if for_profile and not profile:
        raise UsageError("--set profile.KEY=VALUE requires --profile")
    document = find("design", design)
    spec, completed = read_spec(document.root(), DesignSpec, for_design, folder=document.folder)
    appendix = [*_format_profile(*load_profile(profile, for_profile), spec)] if profile else []
    if short and (edited := edit_design(document, for_design)) is not None:
        _print_file(document, edited, appendix)
        return
    lines = format_full_design(document.name, spec, assumption_comments(completed.assumptions))
    typer.echo("\n".join([*lines, *appendix]))


def _show_profile(word: str, document: Document, *, short: bool) -> None:
    """Print a profile's file; raise SpecError if it is invalid."""
    describe_document(word)
    if short:
        _print_file(document, relocate(document.text, document.folder))
    else:
        typer.echo(document.text.rstrip("\n"))


def _format_study(directory: Path, profile: str) -> Iterator[str]:
    """Yield each design of a study as YAML, followed by all its profiles or only ``profile``."""
    points = study_from_document(read_document(directory), directory).points
    if profile:
        read_choice("profile", profile, list(dict.fromkeys(point.profile_name for point in points)))
        points = tuple(point for point in points if point.profile_name == profile)
    while points:
        name, design = points[0].design_name, points[0].design
        matching = [
            point for point in points if (point.design_name, point.design) == (name, design)
        ]
        points = tuple(point for point in points if point not in matching)
        lines = list(format_full_design(name, design))
        for point in matching:
            lines += _format_profile(point.profile_name, point.profile, design)
        yield "\n".join(lines)


def _print_file(document: Document, text: str, appendix: Sequence[str] = ()) -> None:
    """Print a version of a document exactly as it is, followed by the lines of ``appendix``."""
    newline = detect_newline(text)
    is_terminal = sys.stdout.isatty()
    if (appendix or is_terminal) and not text.endswith(("\n", "\r")):
        text += newline
    text += "".join(f"{line}\n" for line in appendix).replace("\n", newline)

    if not is_terminal:
        if has_byte_order_mark(document):
            text = BYTE_ORDER_MARK + text
        if isinstance(sys.stdout, TextIOWrapper):
            sys.stdout.reconfigure(newline="")  # Windows would write "\r\n" as "\r\r\n".
    typer.echo(text, nl=False)


def _format_profile(name: str, profile: ProfileSpec, design: DesignSpec) -> Iterator[str]:
    """Yield YAML comments that describe how a profile's faults apply to a design."""
    yield f"\n# profile {name}: {profile.title}"
    yield from (f"# {line}" for line in textwrap.wrap(profile.description, 96))
    for cause, fault in profile.faults.items():
        lines = _format_fault(cause, fault, design, profile.scale)
        yield from (f"# {line}".rstrip() for line in lines)
    for cause, planned in profile.planned.items():
        yield "#"
        yield f"# {cause}: planned work {planned.summary}"
        yield f"#   source: {planned.source}"
    if profile.people is not None:
        yield from (f"# {line}".rstrip() for line in _format_operators(profile.people))


def _format_fault(cause: str, fault: FaultSpec, design: DesignSpec, scale: float) -> Iterator[str]:
    yield ""
    for part in fault.scale_rate(scale).split(design.sites):
        yield f"{cause}: {part.summary}"
        targets = resolve_targets(part, design)
        together = ", all at once" if part.together and len(targets) > 1 else ""
        affected = f"{', '.join(targets)}{together}" if targets else "nothing in this design"
        yield f"  affects {affected}"
        yield f"  {', '.join(filter(None, (part.frequency_text, part.duration_text)))}"
    yield f"  source: {find_provenance(cause, fault, scale).source}"


def _format_operators(people: PeopleSpec) -> Iterator[str]:
    yield ""
    yield f"people: a crew of {people.crew}"
    yield from (
        f"  {task}: {distribution_to_text(distribution)}"
        for task, distribution in list_operator_tasks(people).items()
    )
    yield f"  source: {find_provenance('people', people).source}"


def schema(
    kind: Annotated[str, typer.Argument(help="The kind of file.", metavar="design|profile")] = (
        "design"
    ),
) -> None:
    """Print the JSON Schema of design or profile files.

    Editors use the schema to complete keys and mark mistakes.

    Example: `sengu schema design > design.schema.json`
    """
    models: dict[str, type[DesignSpec | ProfileSpec]] = {
        "design": DesignSpec,
        "profile": ProfileSpec,
    }
    if kind not in models:
        raise UsageError(f"schema: expected design or profile, got '{kind[:60]}'")
    show_json(editor_schema(models[kind]))
