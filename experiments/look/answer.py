"""``sengu FILE...``: what some files allow, in the order of interest.

What contradicts itself is there in a second. Then comes what happens when each part fails, and last
how long a year is down, so that whoever has seen enough may stop.
"""

from __future__ import annotations

import sys
from itertools import chain, count
from pathlib import Path
from shlex import join, quote
from typing import TYPE_CHECKING, Annotated, Final

import typer

from sengu.experiments.cli.errors import Problem
from sengu.experiments.cli.file_options import Clients, Sites, Versions, known_clients, pairs
from sengu.experiments.cli.options import FittingProfile, Workers, is_given
from sengu.experiments.cli.output import require_writable, show, write_text
from sengu.experiments.cli.scripts import takes_scripts, words_of_scripts
from sengu.experiments.cli.studies import read_along, tell

if TYPE_CHECKING:
    from sengu.experiments.api.configs import Findings
    from sengu.experiments.api.designs import Design, Profile
    from sengu.models.configs.deployment import Deployment
    from sengu.models.configs.reading import Config

NAME: Final = "FILE..."
"""The command is called by no name, but by the files that it is given."""

DRAFTED: Final = "my-design"
YEARS: Final = 100

CAPACITY: Final = (
    "Whether what is left can carry the load is not simulated: only a load test tells."
)

_HELP = f"""See in a minute what your files say of failures.

Give it the configuration files of programs that work together, or a design. It prints settings that
contradict each other, what happens when each part fails, and how long users are down in a year. Of
configuration files it makes a design first, and writes it beside them as {DRAFTED}.yaml.

* `sengu patroni.yml haproxy.cfg`

* `sengu my-design.yaml`
"""


def register(app: typer.Typer) -> None:
    """Add the command to ``app``."""
    app.command(name=NAME, help=_HELP)(takes_scripts(look))


def look(
    context: typer.Context,
    files: Annotated[
        list[str],
        typer.Argument(metavar="FILE", help="Configuration files, or a design."),
    ],
    sites: Sites = None,
    versions: Versions = None,
    clients: Clients = None,
    out: Annotated[
        Path | None, typer.Option("--out", metavar="FILE", help="Where to write the design.")
    ] = None,
    profile: FittingProfile = "evidence-2026",
    workers: Workers = 0,
) -> None:
    """Print findings, faults and a year of what the files describe."""
    from sengu.experiments.api.configs import require_use
    from sengu.experiments.api.given import profile_for
    from sengu.experiments.configs.drafts.every import assumed_hosts, files_of
    from sengu.models.configs.deployment import Deployment
    from sengu.models.configs.reading import read_by

    require_writable("--out", out)
    known_clients("--client", clients)
    files = [file for word in files for file in files_of(word)]
    read, unread = _read(files)
    configs = read_by((config for found in read.values() for config in found), clients or [])
    if configs:  # who names a whole folder did not mean what sengu has put there
        read = {word: found for word, found in read.items() if found or not _is_drafted(word)}
    sites_of, versions_of = pairs("--site", sites), pairs("--version", versions)
    require_use(configs, sites_of, versions_of, clients or [])
    if out is not None and not configs:
        raise Problem("--out: is for configuration files, and this is a design")
    designs = {word: _own(word) for word, found in read.items() if not found}
    assumed, notices = frozenset[str](), None
    if configs:
        deployment = Deployment(configs, sites_of, versions_of, unread)
        _tell_left_out(deployment)
        notices = _find(deployment, sites_of, versions_of)
        place, design = _drafted(deployment, out)
        designs[place] = design
        assumed = assumed_hosts(deployment)
    for word, chosen in designs.items():
        if chosen is not None:
            # With the files themselves, the values come as a patch for them.
            under = profile_for(chosen, profile if is_given(context, "profile") else None)
            _simulate(word, chosen, under, workers, files if configs else [word], assumed)
    if notices is not None:
        from sengu.experiments.check.answer import findings_told

        show(["", *findings_told(notices, configs)])


def _read(files: list[str]) -> tuple[dict[str, list[Config]], list[str]]:
    """The configurations in each file, and what is said of those of other programs.

    Raises ForeignFileError if there is nothing else.
    """
    from sengu.experiments.check.documents import document_of, kind_of
    from sengu.experiments.configs.drafts.every import configs_in
    from sengu.models.configs.reading import ForeignFileError, left_out_of

    read: dict[str, list[Config]] = {}
    foreign: list[ForeignFileError] = []
    for word in files:
        try:
            read[word] = configs_in(word)
        except ForeignFileError as error:
            foreign.append(error)
    if not read:
        raise foreign[0]
    if any(read.values()):
        for word in [word for word, found in read.items() if not found]:
            try:
                kind_of(document_of(word))
            except ForeignFileError as error:
                foreign.append(error)
                del read[word]
    return read, left_out_of(foreign)


def _is_drafted(word: str) -> bool:
    """Whether sengu has made a file from others: an earlier design of these."""
    path = Path(word)
    return (
        path.name.startswith(DRAFTED)
        and path.is_file()
        and path.read_text(encoding="utf-8", errors="replace").startswith("# Made from ")
    )


def _tell_left_out(deployment: Deployment) -> None:
    """What the answers below do not know comes before them."""
    from sengu.experiments.configs.drafts.every import left_out
    from sengu.models.files.errors import SpecError

    try:
        found = left_out(deployment)
    except SpecError:
        return  # told once the findings are
    if found:
        typer.echo("Not simulated, so what follows does not know of it:")
        for line in found:
            typer.echo(f"  {line}")
        typer.echo()


def _find(
    deployment: Deployment, sites: dict[str, str], versions: dict[str, str]
) -> Findings | None:
    """Print what is wrong, and return what can wait until the answer is there, if anything does."""
    from sengu.experiments.api.configs import Findings, check_configs
    from sengu.experiments.check.answer import findings_told

    found = check_configs(deployment.configs, sites, versions)
    wrong = Findings([one for one in found if one.rule.level != "notice"])
    notices = Findings([one for one in found if one.rule.level == "notice"])
    if wrong:
        show(findings_told(wrong, deployment.configs))
    for config in deployment.configs:
        for line in config.unread:
            tell(line)
    return notices if notices or not wrong else None


def _own(word: str) -> Design | None:
    """The design that a word names, its weak points told; None for a profile."""
    from sengu.experiments.api.configs import check_design
    from sengu.experiments.check.documents import described
    from sengu.experiments.configs.reports import as_lines

    said, design = described(word)
    typer.echo(said)
    if design is None:
        tell(f"to simulate it: sengu run DESIGN --profile {quote(word)}")
        return None
    for finding in check_design(design):
        typer.echo(as_lines(finding))
    return design


def _drafted(deployment: Deployment, out: Path | None) -> tuple[str, Design]:
    """Write the design that is made of the files; return where, and the design."""
    from sengu.experiments.api.designs import Design
    from sengu.experiments.configs.drafts.every import drafted, sited

    text = drafted(deployment)
    first = Path(deployment.configs[0].name).parent / f"{DRAFTED}.yaml"
    place = out or _free_place(first, text)
    write_text("--out", place, lambda: text)
    tell(f"{place}: the design made of them; what no file says is assumed, and stands on top")
    design = Design.of(place).require_service()
    if out is None and place != first:
        tell(_beside(first, design))
    if told := sited(deployment):
        tell(told)
    hosts = sorted({one.host for one in design.spec.programs() if one.system.stores_data})
    if len(design.spec.sites) == 1 and len(hosts) > 1:
        example = f"--site east={hosts[0]} --site west={hosts[1]}"
        tell(f"if hosts stand at several sites, say so: {example}")
    return str(place), design


def _free_place(first: Path, text: str) -> Path:
    """Where the design goes: what somebody may have changed since is never written over."""
    others = (first.with_stem(f"{first.stem}-{number}") for number in count(2))
    return next(
        place
        for place in chain([first], others)
        if not place.exists() or place.read_text(encoding="utf-8", errors="replace") == text
    )


def _beside(first: Path, design: Design) -> str:
    """Why the design did not go to the first place, and how to put it there."""
    from sengu.experiments.api.designs import Design
    from sengu.experiments.review.differences import differences
    from sengu.models.files.errors import SpecError

    try:
        found = differences(Design.of(first).spec, design.spec)
    except SpecError:
        found = []  # that one has no answer to give
    some = ", ".join([*found[:3], *(["and more"] if len(found) > 3 else [])])
    has = f"; the new one has {some}" if found else ""
    return f"{first} is kept as it was{has}. To replace it: --out {quote(str(first))}"


def _simulate(
    word: str,
    chosen: Design,
    profile: Profile,
    workers: int,
    given: list[str],
    assumed: frozenset[str],
) -> None:
    """Print what happens when each part fails, and how long a year is down.

    ``given``: what the user has typed for it. ``assumed``: hosts that no file names.
    """
    from sengu.experiments.api.studies import execution, studied
    from sengu.experiments.faults.answer import surveyed
    from sengu.experiments.run.answer import Results
    from sengu.experiments.tune.time_outs import time_outs_of

    # Who reads it through a pipe gets each part as soon as it is known.
    sys.stdout.flush()
    with read_along() as early:
        show([""])
        called = [word, *words_of_scripts()]
        found = surveyed(chosen, workers=workers, called=called, assumed=assumed)
        show([CAPACITY])
        show(one for one in found.parts() if one not in early)
        sys.stdout.flush()
        result, notes = studied(chosen, profile, execution(workers), years=YEARS)
        show(["", *Results(result, notes).parts()])
    show(["", "Go on with"])
    for command in found.commands[:1]:
        typer.echo(
            f"  {command}\n      the first line of the faults as a picture, second by second"
        )
    if time_outs_of(chosen.spec):
        typer.echo(f"  sengu tune {join(given)}\n      which time-outs to set")
    typer.echo(
        f"  sengu review {join([word, *words_of_scripts()])} --profile {quote(profile.word)}"
    )
    typer.echo("      all of it as a page to send around")
    again = join(["sengu", "run", word, *words_of_scripts(), "--profile", profile.word])
    typer.echo(f"  {again} --set PATH=VALUE\n      a year with a rate of your own")
