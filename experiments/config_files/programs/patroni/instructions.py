"""The text of a change for Patroni, whose cluster-wide settings live in the DCS.

A running cluster ignores ``bootstrap.dcs``, and the ``postgresql`` section of ``patroni.yml``
overrides the DCS. Source: ``docs/patroni_configuration.rst``.
"""

import shlex
from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, ClassVar, Final

from sengu.experiments.config_files.base.differences import Difference
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.instructions import (
    BlockChange,
    Path,
    Renderer,
    Step,
    format_yaml,
    nest,
    require,
    warn,
)
from sengu.experiments.config_files.base.places import FilePlace
from sengu.experiments.config_files.programs.patroni.dynamic import CLUSTER_WIDE, is_member_file
from sengu.experiments.config_files.programs.patroni.reader import PATRONI_FILES
from sengu.experiments.config_files.programs.postgresql.instructions import PostgresqlRenderer
from sengu.models.patroni.system import PATRONICTL
from sengu.models.patroni.versions import RELEASES, RELOADS_WATCHDOG

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment

DYNAMIC_FILE: Final = "the dynamic configuration"
DEVICE_WARNING: Final = (
    "unless postgres can open the watchdog device on every host, also after a reboot, the healthy "
    "primary demotes itself at once and none is promoted"
)
RELOAD_WARNING: Final = "before 4.1.6, the watchdog needs a restart of Patroni, in pause mode"

_DEVICE_PRECAUTION: Final = (
    "make sure that postgres can open the watchdog device on every host, also after a reboot"
)
_MANUAL: Final = "https://github.com/patroni/patroni/blob/master/docs"

_SAYS_PRIMARY: Final = RELEASES.since("3.0.0")
"""``primary_start_timeout`` was ``master_start_timeout`` (``patroni/config.py``)."""


def _list_local_files(change: BlockChange) -> list[Directive]:
    """Return the members' own files, without the output of ``patronictl show-config``."""
    configs = change.deployment.of(PATRONI_FILES) if change.deployment else []
    return [config.root for config in configs if is_member_file(config)]


class _YamlRenderer(Renderer):
    """The options of ``patroni.yml`` and of the DCS, whose names are dotted paths."""

    file = "patroni.yml"

    def format_lines(self, change: BlockChange) -> tuple[str, ...]:
        options = [(name.split("."), value) for name, value in self.spell(change).items()]
        return format_yaml(nest(options))

    def locate(self, change: BlockChange, path: Path) -> Iterable[FilePlace]:
        files = _list_local_files(change)
        if path[0] == "tags":
            files = [file for file in files if file.text("name") == path[1]]

        keys = self.name(path).split(".")
        lines = {file.mark.source: file.at(*keys) for file in files}
        is_local_only = path[0] in ("tags", "watchdog")

        places = []
        for source, line in lines.items():
            if line:
                places.append(FilePlace(line.mark.source, line.mark.line))
            elif is_local_only:
                places.append(FilePlace(source))
        return places

    def write(self, change: BlockChange) -> Iterator[Step]:
        """Yield each value for the members' files that override it, and else for the DCS."""
        dynamic = {}
        note = ""
        for path, value in change.values.items():
            may_be_local = self.name(path).startswith("postgresql.")
            own = change._replace(values={path: value})
            places = [*self.locate(own, path)] if may_be_local else []
            if places:
                yield self.edit(own, self.format_lines(own))

            if len(places) < len(change.hosts):
                dynamic[path] = value
            if may_be_local and len(_list_local_files(change)) < len(change.hosts):
                note = "; a value in a member's patroni.yml overrides it"

        if dynamic:
            owner = "the operator's manifest, if any, or " if change.design.kubernetes else ""
            text = f"in {DYNAMIC_FILE} ({owner}patronictl edit-config), not in bootstrap.dcs"
            lines = self.format_lines(change._replace(values=dynamic))
            yield Step(f"{text}; needs no restart{note}", lines, DYNAMIC_FILE)


class _PatroniRenderer(_YamlRenderer):
    """Patroni, whose durations are integers (``_safe_copy_dynamic_configuration``)."""

    saves_commands = True
    host_settings = ("watchdog",)
    title = "Patroni"
    renamed_in = _SAYS_PRIMARY.first[0]
    releases = RELEASES
    # Source: ``patroni/config.py`` of 2.1.7 and 3.0.0.
    first_releases: ClassVar = {"failsafe-mode": "3.0.0"}
    risks: ClassVar = {
        "ttl": "a primary whose Patroni lags by {value} under load is replaced",
        "retry-timeout": "a DCS that answers later than {value} under load demotes the primary",
        "primary-start-timeout": "a crash recovery that takes longer than {value} is abandoned",
    }

    def name(self, path: Path, version: str = "") -> str:
        # The path of a tag has the host in second place.
        keys = path[::2] if path[0] == "tags" else path
        is_old = version and not _SAYS_PRIMARY.applies_to(version)
        return self.old_name(path) if is_old else ".".join(keys).replace("-", "_")

    def old_name(self, path: Path) -> str:
        return self.name(path).replace("primary_", "master_")

    def list_drift_warnings(self, difference: Difference, deployment: Deployment) -> Iterator[str]:
        yield from super().list_drift_warnings(difference, deployment)
        if any(setting.value == "required" for setting in difference.settings):
            yield f"in mode required, {DEVICE_WARNING}"
        if difference.key in ("mode", "safety-margin"):
            yield RELOAD_WARNING
        if self.name((difference.key,)) in CLUSTER_WIDE:
            yield "a running cluster ignores bootstrap.dcs, so use patronictl edit-config"

    def change_members(self, change: BlockChange) -> Iterator[Step]:
        """Yield only a new version: the members are those of the PostgreSQL block."""
        if ("version",) in change.values:
            link = f"{_MANUAL}/installation.rst#upgrading"
            yield require(f"every member runs Patroni {change.version}", link)

    def commands(self, change: BlockChange) -> Iterator[Step]:
        words = []
        for name, value in self.spell(change).items():
            words += ["-s", f"{name}={value}"]

        # patronictl needs a file to find the cluster (``CONFIG_FILE_PATH`` in ``ctl.py``).
        command = f"{PATRONICTL} edit-config {shlex.join(words)}"
        yield Step("on a Patroni host, using its configuration file", (command,))

        if change.design and change.design.kubernetes:
            yield Step("if an operator manages the cluster, set the same in its manifest")

    def write(self, change: BlockChange) -> Iterator[Step]:
        tags, others = change.split("tags")
        watchdog, dynamic = others.split("watchdog")

        if watchdog and change.old and change.old.watchdog == change.new.watchdog:
            state = f"postgres can open a watchdog device on {', '.join(change.added)}"
            yield require(f"{state}, also after a reboot", f"{_MANUAL}/watchdog.rst")
        elif watchdog:
            if change.new.watchdog.mode == "required":
                yield warn(DEVICE_WARNING, _DEVICE_PRECAUTION)
            if self.predates(change, *RELOADS_WATCHDOG.first) is not False:
                yield warn(RELOAD_WARNING)
            yield require("every host has a watchdog device", f"{_MANUAL}/watchdog.rst")
            own = change._replace(values=watchdog)
            yield self.edit(own, self.format_lines(own))

        for path, value in tags.items():
            own = change._replace(values={path: value}, hosts=path[1:2])
            yield self.edit(own, self.format_lines(own))

        if "quorum" in dynamic.values.values():
            yield Step("every member must run Patroni 4.0.0 or later")
        yield from super().write(dynamic)


class _ServerRenderer(_YamlRenderer, PostgresqlRenderer):
    """PostgreSQL under Patroni, which overwrites ``postgresql.conf``."""

    switch = ('"off"', '"on"')  # In YAML, a bare on is true.
    joining = (
        "Patroni runs a replica on {hosts}, with the others' configuration, but its own name and "
        "addresses"
    )
    leaving = "{hosts} is no longer a member"
    procedure = f"{_MANUAL}/replica_bootstrap.rst"

    def change_members(self, change: BlockChange) -> Iterator[Step]:
        """Yield the members, each of which is a Patroni with its server."""
        patroni = change._replace(path=f"patroni.{change.name}")
        for step in super().change_members(change):
            yield step._replace(targets=step.targets | patroni.member_targets)

    def name(self, path: Path, version: str = "") -> str:
        return f"postgresql.parameters.{super().name(path)}"

    def value(self, path: Path, value: object) -> str:
        return f'"{value}"' if value in ("on", "off") else super().value(path, value)


RENDERER: Final = _PatroniRenderer()
SERVERS: Final = _ServerRenderer()
