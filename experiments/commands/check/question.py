"""`sengu.check` and ``sengu check``: lint configuration files and designs."""

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from sengu.experiments.commands.base.question import ViewOption, question
lazy from sengu.experiments.api.design_types import DesignLike
lazy from sengu.experiments.commands.check.answer import Checked, check_files
lazy from sengu.experiments.display.terminal import print_to_stderr


def _run_command(*files: str, **options: Any) -> Checked:
    """Print the error of each unreadable file, and check the other files."""
    return check_files(files, **options, on_error=lambda error: print_to_stderr(str(error)))


@question(
    command=_run_command,
    examples=("sengu check sentinel.conf redis.conf", "sengu check patroni.yml haproxy.cfg"),
    also=("lint", "verify", "validate"),
    typed={"ignore": "--ignore RULE"},
    prints=(
        ViewOption("--github", "Print the findings as GitHub Actions annotations.", "for_github"),
    ),
)
def check(
    *files: DesignLike,
    sites: Mapping[str, str] | None = None,
    versions: Mapping[str, str] | None = None,
    ignore: Iterable[str] = (),
    clients: Iterable[str] = (),
    places: Mapping[str, Sequence[str]] | None = None,
    strict: bool = False,
) -> Checked:
    """Find settings that contradict each other, before they cause an outage.

    Pass the configuration files of programs that work together, from all hosts if you can:
    redis.conf, sentinel.conf, patroni.yml, haproxy.cfg, keepalived.conf, my.cnf, and those of
    Consul and consul-template. Design and profile files are checked too. ``-`` reads standard
    input, such as the output of ``helm template`` or ``docker compose config``.

    The exit code is 1 for any error, and for warnings in configuration files. With ``--strict``,
    every finding counts. The exit code is 2 if a file is invalid or unreadable. Files of unknown
    programs are listed and skipped.

    Args:
        files: configuration files or their directories, designs or profiles (YAML files, or names
            from ``sengu list``), or a database URL.
        sites: the site of each host: ``{"10.1.*": "east"}``.
        versions: the versions that you run: ``{"redis": "3.0.6"}``.
        ignore: a rule to skip.
        clients: the client library, such as ``"node-postgres"``, for URLs that do not specify it.
        places: where a program runs, if the files do not say: ``{"haproxy": ["lb1", "lb2"]}``.
        strict: also exit with 1 for notices, and for warnings in designs.

    Raises SpecError for a file that cannot be read, or belongs to no supported program.
    """
    return check_files(
        files,
        sites=sites,
        versions=versions,
        ignore=ignore,
        clients=clients,
        places=places,
        strict=strict,
    )
