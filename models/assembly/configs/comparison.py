"""Compare the options of a group's servers, and merge them into the values of one design block."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING

from sengu.models.base.files.differences import (
    Consequence,
    Difference,
    ServerSettings,
    Setting,
    choose_setting,
    describe_settings,
)
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.hosts import own_aliases
from sengu.models.base.files.options import Options
from sengu.models.base.files.sourced import Sourced, as_name

if TYPE_CHECKING:
    from sengu.models.assembly.configs.config import Config
    from sengu.models.assembly.configs.draft import Draft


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
        host = name and as_name(draft.machines.name(name))
    return ServerSettings(host, config.root.mark, [*lines], is_main and config.is_complete)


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
    if len({tuple(line.words for line in server.lines) for server in servers}) < 2:
        return draft.options(table, (line for server in servers[::-1] for line in server.lines))
    drafted = [(server, draft.convert(table, server.lines)) for server in servers]
    merged: dict[str, Sourced] = {}
    for _, values in drafted:
        merged |= {key: value for key, value in values.items() if key not in merged}
    for key in [key for key in merged if key not in exempt]:
        if settings := [*_list_settings(table, key, drafted, defaults())]:
            if normalise := (normalisers or {}).get(key):
                settings = [each._replace(value=normalise(str(each.value))) for each in settings]
            name = next((each.line.words[0] for each in settings if each.line), key)
            consequence = (consequences or {}).get(key)
            chosen = choose(draft, key, settings, name, consequence, package=table.package)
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
    difference = Difference(
        name or key, settings, chosen, consequence or Consequence(), package, key
    )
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
    from sengu.models.base.files.option_values import format_value, parse_value

    spec, field = table.spec, key.replace("-", "_")
    names = {name for name, option in table.items() if option.key == key}
    for server, values in drafted:
        if key in server.exempt:
            continue
        line = next((line for line in reversed(server.lines) if line.words[0] in names), None)
        if key in values:
            value = parse_value(spec, field, values[key].value)
            yield Setting(server, value, str(values[key].value) or '""', line, values[key])
        elif line is None and server.is_complete:
            info = spec.model_fields[field]
            value = defaults.get(key, None if info.is_required() else info.default)
            yield Setting(server, value, format_value(spec, field, value))
