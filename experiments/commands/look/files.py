"""The files that are looked at, and the design that is drafted from them."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import chain, count
from pathlib import Path
from shlex import quote
from tempfile import mkdtemp

from sengu.experiments.api.arguments import writing_to
from sengu.experiments.api.designs import Design
from sengu.experiments.api.progress import print_status
from sengu.experiments.commands.check.documents import document_of, kind_of
from sengu.experiments.commands.review.differences import differences
from sengu.experiments.results.atomic_write import atomic_write
from sengu.experiments.spec.configs.drafts.every import drafted, sited
from sengu.experiments.spec.configs.folders import FileSet, read_files
from sengu.experiments.spec.draft_location import DRAFT_NAME, TEMPORARY_PREFIX, with_source_note
from sengu.models.assembly.configs.deployment import Deployment
from sengu.models.assembly.configs.reading import ForeignFileError
from sengu.models.base.files.errors import SpecError


def read_all(words: Sequence[str]) -> FileSet:
    """Read files and folders; beside configurations, keep only designs that the user wrote.

    Raises SpecError if a file cannot be read, or if all are of other programs.
    """
    read = read_files(words).require_readable()
    for word in [*read.designs] if read.configs else ():
        try:
            kind_of(document_of(word))
            if is_drafted(word):
                read.designs.remove(word)
        except ForeignFileError as error:
            read.skipped.append(error)
            read.designs.remove(word)
    return read


def is_drafted(word: str) -> bool:
    """Whether sengu has made a file from others: an earlier design of these."""
    path = Path(word)
    return (
        path.name.startswith(DRAFT_NAME)
        and path.is_file()
        and path.read_text(encoding="utf-8", errors="replace").startswith("# Made from ")
    )


def written_design(
    deployment: Deployment, out: Path | None, given: Sequence[str]
) -> tuple[str, Design]:
    """Write the design that is made of the files; return where, and the design."""
    text = drafted(deployment)
    first = out or _choose_folder(given) / f"{DRAFT_NAME}.yaml"
    if out is None:
        text = with_source_note(text, Path(deployment.configs[0].name).parent, first.parent)
    place = out or _free_place(first, text)
    with writing_to("out", place), atomic_write(place) as beside:
        beside.write_text(text, encoding="utf-8")
    print_status(
        f"{place}: the design made from these files; its assumptions are listed at the top"
    )
    design = Design(document_of(str(place))).require_service()
    if out is None and place != first:
        print_status(_beside(first, design))
    if source := sited(deployment):
        print_status(source)
    hosts = sorted(
        {program.host for program in design.spec.programs() if program.system.stores_data}
    )
    if len(design.spec.sites) == 1 and len(hosts) > 1:
        example = f"--site east={hosts[0]} --site west={hosts[1]}"
        print_status(f"if hosts stand at several sites, say so: {example}")
    return str(place), design


def _choose_folder(given: Sequence[str]) -> Path:
    """Return the current folder, unless it is an input: Patroni reads each YAML file there."""
    if not any(Path.cwd().is_relative_to(Path(word).resolve()) for word in given):
        return Path()
    print_status(
        "this folder is an input, so the draft goes to a temporary one; --out FILE keeps it"
    )
    return Path(mkdtemp(prefix=TEMPORARY_PREFIX))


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
    try:
        found = differences(Design(document_of(str(first))).spec, design.spec)
    except SpecError:
        found = []  # that one has no answer to give
    some = ", ".join([*found[:3], *(["and more"] if len(found) > 3 else [])])
    has = f"; the new one has {some}" if found else ""
    return f"{first} is kept as it was{has}. To replace it: --out {quote(str(first))}"
