"""Represent a connection as a directive, like all other settings.

Each option keeps both the name that the driver uses and its spelling in the file.
"""

from collections.abc import Iterable, Mapping
from dataclasses import replace
from typing import Final, Literal, NamedTuple, cast

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.spec.errors import Mark
from sengu.models.application.drivers import (
    DRIVERS,
    POOLS,
    find_driver_name,
    find_driver_names,
)

Form = Literal["URL", "words", "OPTIONS", "connect_args", "yaml", "ini"]
"""The syntax for additional driver options: a URL, a libpq string, a Django or SQLAlchemy dict, or
separate settings.
"""

HOST_VARIABLE: Final = "host-variable"
"""The keyword of a connection that is known only by a variable such as ``PGHOST``."""

READER: Final = "reader"
"""The marker inside a connection whose name says that it is for reads only."""


class ClientSetting(NamedTuple):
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
    settings: Iterable[ClientSetting],
    mark: Mark,
) -> Directive:
    """Build the directive of a connection, keeping only the relevant settings.

    If the client is unknown, the settings of every driver that supports the URL scheme are kept.
    """
    relevant = set(DRIVERS[driver].options)
    relevant.update(POOLS.get(client, {}))
    if driver.endswith("://"):
        for candidate in find_driver_names(driver):
            relevant.update(DRIVERS[candidate].options)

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
    settings: Iterable[ClientSetting],
) -> Directive:
    """Add settings to a connection; ``drivers`` maps generic URL schemes to drivers."""
    keyword, old_driver, *_ = directive.words
    host_list, *lines = directive.inside

    markers = []
    existing = []
    for line in lines:
        if len(line.words) == 1:
            markers.append(line)
        else:
            name, prefix, *_ = line.words
            existing.append(ClientSetting(name, prefix, line.value, line.mark))

    driver = drivers.get(old_driver, old_driver)
    hosts = host_list.words[1:]
    new = connection(driver, client, form, hosts, [*existing, *settings], directive.mark)
    return Directive((keyword, *new.words[1:]), new.mark, (*new.inside, *markers))


def assign_client(client: str, root: Directive) -> Directive:
    """Assign a client library to the connections that do not specify one.

    Options that the client's driver does not understand are dropped.
    """

    def assign(directive: Directive) -> Directive:
        _, scheme, current_client, form = directive.words
        if current_client or not scheme.endswith("://"):
            return directive

        driver = find_driver_name(scheme, client)
        if driver is None:
            return directive
        return extend_connection(directive, {scheme: driver}, client, cast(Form, form), settings=())

    return replace(root, inside=tuple(map(assign, root.inside)))
