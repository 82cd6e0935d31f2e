"""Patroni's settings from the environment variables of a container, including Spilo's."""

import re
from collections.abc import Iterator, Mapping
from typing import Final

from sengu.experiments.config_files.base.containers import Container
from sengu.experiments.config_files.base.directives import Directive, with_mark
from sengu.experiments.config_files.base.formats.mappings import read_yaml
from sengu.experiments.spec.errors import Mark

_WHOLE_FILE: Final = ("PATRONI_CONFIGURATION", "SPILO_CONFIGURATION")
"""Variables that hold a whole patroni.yml."""

_OTHER_PROGRAMS: Final = "haproxy|etcd|confd|consul|pgbouncer|psql|patronictl"
"""Other programs, whose containers often have Patroni's variables too."""

_LIST_PUNCTUATION: Final = re.compile(r"[\s'\"\[\]]+")


def read_container(container: Container) -> Iterator[Directive]:
    """Yield the settings in a container's variables, each a whole file or a single setting."""
    variables = container.variables
    for name in _WHOLE_FILE:
        if name in variables:
            yield variables[name]
    if "PATRONI_CONFIGURATION" in variables:
        return

    image = container.image.split("/")[-1]
    runs_other = any(container.find_commands(_OTHER_PROGRAMS)) or re.match(_OTHER_PROGRAMS, image)
    starts = list(container.find_commands(r"patroni(?:\.py)?"))
    if runs_other and not starts:
        return

    for command in starts:  # the entrypoint may export more variables
        exported = {}
        for name, value in command.variables.items():
            origin = variables.get(name, command)
            exported[name] = Directive((name, value), origin.mark)
        variables = exported

    if root := _variables_to_config(variables, container.service.mark):
        yield root


_SPILO_DEFAULTS: Final = """bootstrap:
  dcs: {maximum_lag_on_failover: 33554432, postgresql: {use_pg_rewind: true}}
restapi: {listen: ':8008'}"""
_SPILO_VARIABLE: Final = re.compile("SCOPE|(?:ETCD3?|CONSUL|ZOOKEEPER|EXHIBITOR)_(?:HOSTS?|URL)")
"""Spilo's variables that are equivalent to Patroni's once ``PATRONI_`` is prepended."""


def spilo_settings(container: Container) -> Iterator[Directive]:
    """Yield Spilo's defaults and variables (configure_spilo.py, ``get_dcs_config``)."""
    names = " ".join((container.image, *container.variables))
    if not re.search("spilo|DCS_ENABLE_KUB", names, re.IGNORECASE):
        return

    yield with_mark(read_yaml(_SPILO_DEFAULTS, ""), container.mark)

    variables = {
        f"PATRONI_{name}": line
        for name, line in container.variables.items()
        if _SPILO_VARIABLE.fullmatch(name)
    }
    if use_kubernetes := container.variables.get("DCS_ENABLE_KUBERNETES_API"):
        variables["PATRONI_KUBERNETES_USE_ENDPOINTS"] = use_kubernetes

    if root := _variables_to_config(variables, container.mark):
        yield root


def _variables_to_config(variables: Mapping[str, Directive], mark: Mark) -> Directive | None:
    """Convert variables such as ``PATRONI_ETCD3_HOSTS`` to the sections of ``patroni.yml``."""
    sections: dict[str, list[Directive]] = {}
    top: list[Directive] = []
    for name, line in variables.items():
        section, _, key = name.removeprefix("PATRONI_").lower().partition("_")
        if not name.startswith("PATRONI_") or not line.value or "password" in key:
            continue

        value = line.value
        if key in ("hosts", "partner_addrs"):
            value = _LIST_PUNCTUATION.sub("", value)

        if key:
            sections.setdefault(section, []).append(Directive((key, value), line.mark))
        elif section in ("name", "scope", "namespace"):
            top.append(Directive((section, value), line.mark))

    for section, lines in sections.items():
        top.append(Directive((section,), lines[0].mark, tuple(lines)))
    return Directive((), mark, tuple(top)) if top else None
