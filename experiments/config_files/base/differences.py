"""Configuration drift: options whose values differ between the servers of one group.

A design has one value for all servers. It gets the master's, or else the commonest one, and each
difference is reported.
"""

from collections import Counter
from collections.abc import Callable, Collection, Sequence
from typing import Final, NamedTuple

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.findings import Level
from sengu.experiments.spec.errors import Mark
from sengu.models.base.spec.host_ranges import natural_key
from sengu.models.base.spec.sourced import Sourced

_MAX_NAMED: Final = 4
"""Heuristic: further servers with the same value are counted, not named."""


class ServerSettings(NamedTuple):
    """The directives of one server.

    Attributes:
        host: its name; empty if it is unknown.
        mark: the position at which to report an omitted option.
        is_complete: whether an omitted option is known to have its default.
        exempt: the design keys that are not compared, because they depend on its role.
        decides: the design keys for which its value is used, even in place of the master's.
    """

    host: str
    mark: Mark
    lines: Sequence[Directive]
    is_complete: bool
    is_master: bool = False
    exempt: Collection[str] = ()
    decides: Collection[str] = ()


class Setting(NamedTuple):
    """A server's normalised ``value`` of an option, and its ``text`` in messages.

    ``line`` is None for a default. ``drafted`` is the value to write into a design, if any.
    """

    server: ServerSettings
    value: object
    text: str
    line: Directive | None = None
    drafted: Sourced | None = None

    @property
    def mark(self) -> Mark:
        """The position of the line, or else of the file."""
        return (self.line or self.server).mark


class Consequence(NamedTuple):
    """Known facts about a difference in one option: its harm, severity, fix and source."""

    harm: str = ""
    level: Level = "notice"
    instead: str = "the same value on all servers"
    source: str = ""
    is_decisive: bool = False


class Difference(NamedTuple):
    """An option with several values, of which ``chosen`` is simulated.

    ``package`` is that of its program, and ``key`` is its name in a design.
    """

    name: str
    settings: Sequence[Setting]
    chosen: Setting
    consequence: Consequence
    package: str
    key: str

    @property
    def others(self) -> list[Setting]:
        """The settings that are not simulated."""
        return [setting for setting in self.settings if setting.value != self.chosen.value]


def choose_setting(key: str, settings: Sequence[Setting]) -> Setting:
    """Return the master's setting, or else the commonest; host names break a tie."""
    counts = Counter(setting.value for setting in settings)
    first = min(
        settings,
        key=lambda setting: (
            key not in setting.server.decides,
            not setting.server.is_master,
            -counts[setting.value],
            natural_key(setting.server.host or setting.mark.source),
        ),
    )

    # Prefer a line that states this value to a default.
    for candidate in (first, *settings):
        if candidate.line and candidate.value == first.value:
            return candidate
    return first


def describe_settings(settings: Sequence[Setting], label: Callable[[str], str] = str) -> str:
    """List each value with its servers and lines; ``label`` shortens the name of a file."""
    by_value: dict[object, list[Setting]] = {}
    for setting in settings:
        by_value.setdefault(setting.value, []).append(setting)

    parts = []
    for equal in by_value.values():
        places = [*dict.fromkeys(_describe_place(setting, label) for setting in equal)]
        if len(places) > _MAX_NAMED:
            places[_MAX_NAMED:] = [f"{len(places) - _MAX_NAMED} more"]
        parts.append(f"{equal[0].text} {' and '.join(places)}")
    return ", ".join(parts)


def _describe_place(setting: Setting, label: Callable[[str], str]) -> str:
    file = label(setting.mark.source)
    host = setting.server.host
    if setting.line is None:
        return f"on {host} ({file}, default)" if host else f"in {file} (default)"

    place = f"{file}:{setting.mark.line}"
    return f"on {host} ({place})" if host else f"in {place}"
