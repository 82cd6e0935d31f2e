"""Represent a connection as a directive, like all other settings.

Each option keeps both the name that the driver uses and its spelling in the file.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import replace
from typing import Final, Literal, NamedTuple, cast

from sengu.models.application.config.connections.drivers import (
    DRIVERS,
    POOLS,
    find_driver_name,
    find_driver_names,
)
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.errors import Mark

Form = Literal["URL", "words", "OPTIONS", "connect_args", "yaml", "ini"]
"""The syntax for additional driver options: a URL, a libpq string, a Django or SQLAlchemy dict, or
separate settings.
"""

HOST_VARIABLE: Final = "host-variable"
"""The keyword of a connection that is known only by a variable such as ``PGHOST``."""

READER: Final = "reader"
"""The marker inside a connection whose name says that it is for reads only."""


class Setting(NamedTuple):
    """An option in a file; ``prefix`` is the text before its value, such as ``maxLifetime=``."""

    name: str
    prefix: str
    value: str
    mark: Mark


def connection(
    driver: str,
    client: str,
    form: Form,
    hosts: Iterable[str],
    settings: Iterable[Setting],
    mark: Mark,
) -> Directive:
    """Build the directive of a connection, keeping only the relevant settings.

    If the client is unknown, the settings of every driver that supports the URL scheme are kept.
    """
    candidate_drivers = find_driver_names(driver) if driver.endswith("://") else ()
    relevant = {name for reader in (driver, *candidate_drivers) for name in DRIVERS[reader].options}
    relevant.update(POOLS.get(client, {}))
    inside = [
        Directive((setting.name, setting.prefix, setting.value), setting.mark)
        for setting in settings
        if setting.name in relevant and setting.value
    ]
    host_list = Directive(("hosts", *filter(None, hosts)), mark)
    return Directive(("connection", driver, client, form), mark, (host_list, *inside))


def extend_connection(
    directive: Directive,
    drivers: Mapping[str, str],
    client: str,
    form: Form,
    settings: Iterable[Setting],
) -> Directive:
    """Add settings to a connection; ``drivers`` maps generic URL schemes to drivers."""
    driver = drivers.get(directive.words[1], directive.words[1])
    markers = [line for line in directive.inside[1:] if len(line.words) == 1]
    existing = [
        Setting(line.words[0], line.words[1], line.value, line.mark)
        for line in directive.inside[1:]
        if line not in markers
    ]
    hosts = directive.inside[0].words[1:]
    new = connection(driver, client, form, hosts, [*existing, *settings], directive.mark)
    return Directive((directive.words[0], *new.words[1:]), new.mark, (*new.inside, *markers))


def assign_client(client: str, root: Directive) -> Directive:
    """Assign a client library to the connections that do not specify one.

    Options that the client's driver does not understand are dropped.
    """

    def assign(directive: Directive) -> Directive:
        _, url, current_client, form = directive.words
        reader = (
            None if current_client or not url.endswith("://") else find_driver_name(url, client)
        )
        return (
            directive
            if reader is None
            else extend_connection(directive, {url: reader}, client, cast(Form, form), ())
        )

    return replace(root, inside=tuple(map(assign, root.inside)))
