"""The input files of ``sengu FILE``, and the design that is drafted from them."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from itertools import chain, count
from pathlib import Path
from shlex import quote
from tempfile import mkdtemp
from uuid import uuid4

from sengu.experiments.api.arguments import report_write_errors
from sengu.experiments.api.designs import Design
from sengu.experiments.api.progress import print_status
from sengu.experiments.commands.check.documents import document_of, kind_of
from sengu.experiments.commands.review.differences import list_differences
from sengu.experiments.results.atomic_write import atomic_write
from sengu.experiments.spec.configs.drafts.build import describe_site_source, draft_yaml
from sengu.experiments.spec.configs.file_set import FileSet, read_files
from sengu.experiments.spec.draft_location import DRAFT_NAME, TEMPORARY_PREFIX, append_source_note
from sengu.models.assembly.configs.deployment import Deployment
from sengu.models.assembly.configs.reading import ForeignFileError
from sengu.models.base.files.errors import SpecError


def read_all(words: Sequence[str]) -> FileSet:
    """Read files and directories.

    If there are configuration files, earlier drafts are ignored; only designs that the user wrote
    are kept. Raises SpecError if a file cannot be read, or if all files belong to other programs.
    """
    file_set = read_files(words).require_readable()
    for word in [*file_set.designs] if file_set.configs else ():
        try:
            kind_of(document_of(word))
            if is_drafted(word):
                file_set.designs.remove(word)
        except ForeignFileError as error:
            file_set.skipped.append(error)
            file_set.designs.remove(word)
    return file_set


def is_drafted(word: str) -> bool:
    """Return whether a file is an earlier draft that sengu wrote."""
    path = Path(word)
    return (
        path.name.startswith(DRAFT_NAME)
        and path.is_file()
        and path.read_text(encoding="utf-8", errors="replace").startswith("# Made from ")
    )


def write_draft(
    deployment: Deployment, out: Path | None, arguments: Sequence[str]
) -> tuple[str, Design]:
    """Draft a design and save it; return its path and the design."""
    text = draft_yaml(deployment)
    preferred = out or _choose_directory(arguments) / f"{DRAFT_NAME}.yaml"
    if out is None:
        text = append_source_note(text, Path(deployment.configs[0].name).parent, preferred.parent)
    path = out or _unused_path(preferred, text)
    with report_write_errors("out", path), atomic_write(path) as temporary:
        temporary.write_text(text, encoding="utf-8")
    print_status(f"{path}: the design made from these files; its assumptions are listed at the top")
    design = Design(replace(document_of(str(path)), deployment=deployment)).require_service()
    if out is None and path != preferred:
        print_status(_describe_conflict(preferred, design))
    if source := describe_site_source(deployment):
        print_status(source)
    hosts = sorted(
        {program.host for program in design.spec.programs() if program.system.stores_data}
    )
    if len(design.spec.sites) == 1 and len(hosts) > 1:
        example = f"--site east={hosts[0]} --site west={hosts[1]}"
        print_status(f"if the hosts are at several sites, add: {example}")
    return str(path), design


def _choose_directory(arguments: Sequence[str]) -> Path:
    """Return the current directory or, if it is an input or read-only, a temporary directory.

    A draft must not be saved among the inputs, because Patroni reads all YAML files in its
    directory.
    """
    if any(Path.cwd().is_relative_to(Path(word).resolve()) for word in arguments):
        reason = "this directory is an input"
    elif not _is_writable(Path()):
        reason = "this directory is read-only"
    else:
        return Path()
    print_status(f"{reason}, so the draft goes to a temporary one; to save it: --out FILE")
    return Path(mkdtemp(prefix=TEMPORARY_PREFIX))


def _is_writable(directory: Path) -> bool:
    """Try to create a file, since `os.access` ignores the access control lists of Windows."""
    probe = directory / f".{TEMPORARY_PREFIX}{uuid4().hex}"
    try:
        probe.touch(exist_ok=False)
    except OSError:
        return False
    probe.unlink()
    return True


def _unused_path(first: Path, text: str) -> Path:
    """Return a path that is unused or has the same text, so that edits are never overwritten."""
    others = (first.with_stem(f"{first.stem}-{number}") for number in count(2))
    return next(
        path
        for path in chain([first], others)
        if not path.exists() or path.read_text(encoding="utf-8", errors="replace") == text
    )


def _describe_conflict(first: Path, design: Design) -> str:
    """Explain why an existing draft was not replaced, and how to replace it."""
    try:
        changes = list_differences(Design(document_of(str(first))).spec, design.spec)
    except SpecError:
        changes = []  # the existing draft is invalid
    examples = ", ".join([*changes[:3], *(["and more"] if len(changes) > 3 else [])])
    detail = f"; the new one has {examples}" if changes else ""
    return f"{first} was not overwritten{detail}. To replace it: --out {quote(str(first))}"
