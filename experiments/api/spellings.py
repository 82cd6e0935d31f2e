"""The command line's spellings of option values, such as ``5%``, which Python accepts too."""

from collections.abc import Callable, Iterable, Mapping
from typing import Any, Final

from sengu.experiments.api.argument_types import ArgumentType, Role
from sengu.experiments.api.arguments import ArgumentError, parse_pairs, read_choice
from sengu.models.base.spec.quantities import format_value
lazy from sengu.models.application.clients import CLIENTS


def read_option(name: str, kind: ArgumentType, value: Any) -> Any:
    """Convert text to the value that an argument takes; raises ArgumentError.

    Any other value is returned unchanged.
    """
    if name in CONFIG_OPTIONS:
        return read_config_option(name, value)
    if not isinstance(value, str):
        return value

    if kind.role is Role.SHARE:
        return read_share(name, value)
    if kind.scalar in (int, float):
        return _read_number(name, kind.scalar, value)

    is_source = kind.role in (Role.DESIGN, Role.PROFILE)
    return [value] if value and kind.is_multiple and not is_source else value


def read_share(name: str, value: float | str) -> float:
    """Return ``5%``, ``0.05`` or ``0,05`` as a fraction; raise ArgumentError for other text."""
    if not isinstance(value, str):
        return value

    text = value.strip()[:60]
    try:
        number = float(text.removesuffix("%").replace(",", "."))
    except ValueError:
        raise ArgumentError(name, f"expected a percentage such as 5%, got '{text}'") from None

    # A number above 1, such as 99.95, is a percentage even without the sign.
    return number / 100.0 if text.endswith("%") or number > 1 else number


def _read_number(name: str, scalar: type, text: str) -> Any:
    try:
        return scalar(text)
    except ValueError:
        expected = "a whole number" if scalar is int else "a number"
        raise ArgumentError(name, f"expected {expected}, got {format_value(text)}") from None


def read_config_option(name: str, value: Any) -> Any:
    """Parse one text, or several, of an option in `CONFIG_OPTIONS`; a dict is already parsed."""
    if value is None or isinstance(value, Mapping):
        return value
    return CONFIG_OPTIONS[name]([value] if isinstance(value, str) else list(value))


def _parse_clients(names: Iterable[str]) -> list[str]:
    return [read_choice("clients", name, tuple(CLIENTS)) for name in names]


def _parse_versions(texts: list[str]) -> dict[str, str]:
    """Parse ``PROGRAM=VERSION`` into a mapping from program to version."""
    return {name.lower(): version for name, version in parse_pairs("versions", texts, "redis=7.0")}


def _parse_places(texts: list[str]) -> dict[str, list[str]]:
    """Parse ``PROGRAM=HOST,HOST`` into a mapping from program to hosts."""
    places: dict[str, list[str]] = {}
    for program, hosts in parse_pairs("places", texts, "haproxy=lb1,lb2"):
        places.setdefault(program, []).extend(host.strip() for host in hosts.split(","))
    return places


def _parse_sites(texts: list[str]) -> dict[str, str]:
    """Parse ``SITE=HOST,HOST`` into a mapping from host to site."""
    pairs = parse_pairs("sites", texts, "east=db1,db2")
    return {host: site for site, hosts in pairs for host in hosts.split(",")}


CONFIG_OPTIONS: Final[Mapping[str, Callable[[list[str]], Any]]] = {
    "sites": _parse_sites,
    "places": _parse_places,
    "versions": _parse_versions,
    "clients": _parse_clients,
}
"""The parser of each option that describes configuration files."""
