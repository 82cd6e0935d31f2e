"""``sengu FILE --save``: its preconditions, and the command that the screen suggests."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path

from sengu.experiments.api.arguments import ArgumentError


def require_one_result(*, designs: int, profiles: int, no_fixes: bool) -> None:
    """Raise ArgumentError unless the command leads to exactly one changed design."""
    if no_fixes:
        raise ArgumentError("save", "writes the changes that --no-fixes skips; leave one out")
    if designs != 1:
        raise ArgumentError("save", f"needs one design, but the input has {designs}")
    if profiles > 1:
        raise ArgumentError("save", "the changes depend on the profile, so give only one")


def protect_draft(save: Path | None, *drafts: Path) -> None:
    """Raise ArgumentError if the changed design would replace a draft."""
    if save is not None and any(save.resolve() == draft.resolve() for draft in drafts):
        raise ArgumentError("save", f"{save} is the draft of these files; choose another file")


def list_draft_options(
    *,
    sites: Mapping[str, str],
    versions: Mapping[str, str],
    clients: Sequence[str],
    places: Mapping[str, Sequence[str]],
    out: Path | None,
) -> list[str]:
    """Return the options that draft the same design again."""
    words = []
    for site in dict.fromkeys(sites.values()):
        members = [host for host in sites if sites[host] == site]
        words += ["--site", f"{site}={','.join(members)}"]
    for program, hosts in places.items():
        words += ["--place", f"{program}={','.join(hosts)}"]
    for program, version in versions.items():
        words += ["--version", f"{program}={version}"]
    for client in clients:
        words += ["--client", client]
    if out is not None:
        words += ["--out", str(out)]
    return words
