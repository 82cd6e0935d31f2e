"""Compare the options of a group's servers, and merge them into the values of one design block."""

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING

from sengu.experiments.config_files.base.differences import (
    Consequence,
    Difference,
    ServerSettings,
    Setting,
    choose_setting,
    describe_settings,
)
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.hosts import own_aliases
from sengu.experiments.config_files.base.options import Options
from sengu.models.base.spec.sourced import Sourced, as_name
lazy from sengu.experiments.config_files.assembly.config import Config
lazy from sengu.experiments.config_files.base.option_values import format_value, parse_value

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.draft import Draft


def server_settings(
    draft: Draft,
    config: Config,
    lines: Iterable[Directive],
    *,
    host: str = "",
    is_main: bool = True,
) -> ServerSettings:
    """Return ``lines`` as the settings of the server that reads a file.

    Only a main file that was read completely has the default for what it omits.
    """
    if not host:
        names = (*config.hosts[:1], *map(draft.machine, own_aliases(config)))
        name = next(filter(None, names), "") or draft.find_host_for_file(config)
        if name:
            host = as_name(draft.machines.name(name))

    is_complete = is_main and config.is_complete
    return ServerSettings(host, config.root.mark, list(lines), is_complete)


def merge_options(
    draft: Draft,
    table: Options,
    servers: Sequence[ServerSettings],
    *,
    exempt: Collection[str] = (),
    defaults: Callable[[], Mapping[str, object]] = dict,
    consequences: Mapping[str, Consequence] | None = None,
    normalisers: Mapping[str, Callable[[str], object]] | None = None,
) -> dict[str, Sourced]:
    """Return the design options of a group, and report those in which its servers differ.

    The keys in ``exempt`` are meant to differ. ``defaults`` returns the defaults that depend on the
    version; it is called only if the files differ, because it loads a spec. ``normalisers`` convert
    the texts that have several spellings to values that can be compared.
    """
    variants = {tuple(line.words for line in server.lines) for server in servers}
    if len(variants) < 2:
        lines = (line for server in reversed(servers) for line in server.lines)
        return draft.options(table, lines)

    drafted = [(server, draft.convert(table, server.lines)) for server in servers]
    merged: dict[str, Sourced] = {}
    for _, values in drafted:
        for key, value in values.items():
            merged.setdefault(key, value)

    normalisers = normalisers or {}
    consequences = consequences or {}
    compared_keys = [key for key in merged if key not in exempt]
    for key in compared_keys:
        settings = list(_list_settings(table, key, drafted, defaults()))
        if not settings:
            continue
        if normalise := normalisers.get(key):
            settings = [
                setting._replace(value=normalise(str(setting.value))) for setting in settings
            ]

        name = next((setting.line.words[0] for setting in settings if setting.line), key)
        chosen = choose(draft, key, settings, name, consequences.get(key), package=table.package)
        if chosen.drafted:
            merged[key] = chosen.drafted
        else:
            del merged[key]
    return merged


def choose(
    draft: Draft,
    key: str,
    settings: Sequence[Setting],
    name: str = "",
    consequence: Consequence | None = None,
    *,
    package: str,
) -> Setting:
    """Return the setting to simulate. If others differ, the reading is inconclusive."""
    chosen = choose_setting(key, settings)
    consequence = consequence or Consequence()
    difference = Difference(name or key, settings, chosen, consequence, package, key)

    if difference.others:
        draft.differences.append(difference)
        others = describe_settings(difference.others, draft.label)
        guesses = draft.decisive if difference.consequence.is_decisive else draft.uncertain
        guesses.append(f"that {difference.name} is {chosen.text} everywhere, but it is {others}")
    return chosen


def _list_settings(
    table: Options,
    key: str,
    drafted: Iterable[tuple[ServerSettings, Mapping[str, Sourced]]],
    defaults: Mapping[str, object],
) -> Iterator[Setting]:
    """Yield the setting of each server whose value is known."""
    spec = table.spec
    field = key.replace("-", "_")
    names = {name for name, option in table.items() if option.key == key}

    for server, values in drafted:
        if key in server.exempt:
            continue

        line = next((line for line in reversed(server.lines) if line.words[0] in names), None)
        if key in values:
            sourced = values[key]
            value = parse_value(spec, field, sourced.value)
            text = str(sourced.value) or '""'
            yield Setting(server, value, text, line, sourced)
        elif line is None and server.is_complete:
            info = spec.model_fields[field]
            spec_default = None if info.is_required() else info.default
            value = defaults.get(key, spec_default)
            yield Setting(server, value, format_value(spec, field, value))
