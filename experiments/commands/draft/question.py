"""``sengu design``: draft a design from configuration files. In Python, use `sengu.draft`."""

from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path

from sengu.experiments.commands.base.question import question
lazy from sengu.experiments.api.arguments import ArgumentError
lazy from sengu.experiments.api.configs import draft
lazy from sengu.experiments.commands.draft.answer import Drafted, load_template


@question(
    examples=(
        "sengu design sentinel.conf redis.conf > my-design.yaml",
        "sengu design --template redis-sentinel > my-design.yaml",
    ),
    also=("draft", "import", "new", "init"),
    typed={"files": "[FILE]", "template": "--template NAME"},
    files_optional=True,
)
def design(
    *files: str | Path,
    template: str | None = None,
    sites: Mapping[str, str] | None = None,
    versions: Mapping[str, str] | None = None,
    clients: Iterable[str] = (),
    places: Mapping[str, Sequence[str]] | None = None,
) -> Drafted:
    """Write a design file, from a template or from configuration files.

    The design goes to standard output. Each value cites its file and line. Assumptions are listed
    at the top: replace them with your own values. One host's files are enough to begin with.

    Args:
        files: configuration files.
        template: instead of reading files, print an example to edit: consul, mysql, patroni or
            redis-sentinel.
        sites, versions, clients, places: as for :func:`check`.
    """
    if bool(files) == bool(template):
        raise ArgumentError("", "design: specify either configuration files or --template")
    if template is None:
        return Drafted(
            draft(*files, sites=sites, versions=versions, clients=clients, places=places)
        )
    if sites or versions or clients or places:
        raise ArgumentError("template", "cannot be combined with other options")
    return load_template(template)
