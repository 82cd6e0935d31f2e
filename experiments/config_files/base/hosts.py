"""Parse host names and IP addresses as they appear in configuration files."""

import re
from collections.abc import Iterable, Iterator, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.spec.credentials import strip_credentials
lazy from sengu.experiments.config_files.base.directives import Directive

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config

_PLACEHOLDER_ADDRESS: Final = re.compile(r"(?=.*x)[x\d]+(?:\.[x\d]+)+", re.IGNORECASE)
"""A placeholder address such as ``10.0.x.x``."""

_ADDRESS: Final = re.compile(r"[0-9.]+|[0-9a-fA-F]*:[0-9a-fA-F:.]*")
_LOCAL: Final = re.compile(r"(?<![\w.-])(localhost|127(\.\d+){1,3}|::1)(?![\w.-])", re.IGNORECASE)
_ANY: Final = ("", "0.0.0.0", "*", "::", "::*")


_SITE: Final = re.compile(
    r"(?:server)?(?:room|raum)|site|standort|dc|data-?cent(?:er|re)|rz|az|zone|region|office",
    re.IGNORECASE,
)


def is_site_name(directory: str) -> bool:
    """Return whether a directory is named after a site, such as ``room-a`` or ``dc1``."""
    words = re.findall(r"[a-z-]*[a-z]", directory.lower())
    return any(_SITE.fullmatch(part) for word in words for part in (word, *word.split("-")))


def is_local(text: str) -> bool:
    """Return whether a word contains a loopback address, even as a variable's default."""
    return _LOCAL.search(text) is not None


def is_generic_host(host: str) -> bool:
    """Return whether a host is a loopback address, a wildcard address or empty."""
    return host in _ANY or _LOCAL.fullmatch(host) is not None


def host_of(text: str) -> str:
    """Return the host of ``http://10.0.0.1:2379``, ``[::1]:5432`` or ``10.0.0.1``."""
    address = strip_credentials(text.strip(" '\"")).split("://")[-1].split("/")[0]
    if match := re.fullmatch(r"\[(.*)\](?::.*)?", address):
        return match[1]
    host, colon, _ = address.rpartition(":")
    return host if colon and ":" not in host else address


def dns_name(text: str) -> str:
    """Return a name as resolvers compare it: in lower case, and without a final dot."""
    return text.lower().removesuffix(".")


def is_address(text: str) -> bool:
    """Return whether a word is an IP address rather than a name."""
    return _ADDRESS.fullmatch(text) is not None


class HostAliases(NamedTuple):
    """The names and addresses that a file uses for one machine.

    Attributes:
        addresses: the addresses at which others reach it.
        names: labels, which need not be unique.
        file: the name of the file, if it is the machine's own configuration.
    """

    addresses: tuple[str, ...]
    names: tuple[str, ...] = ()
    file: str = ""


def own_aliases(config: Config) -> Iterator[HostAliases]:
    """Yield the host aliases of each server that a configuration describes."""
    program = config.program
    if not program.addresses:
        return

    for section in program.machines(config.root):
        addresses: list[str] = []
        if not config.hides_announced and (line := announced_line(config)):
            addresses.append(line.value)
        for keys in program.addresses:
            addresses += _values_at(section, keys)

        names: list[str] = []
        for keys in program.names:
            names += _values_at(section, keys)[-1:]
        names += config.hosts

        yield host_aliases(addresses, names, file=config.name)


def announced_line(config: Config) -> Directive | None:
    """Return the line with the address that a process announces; None if there is none."""
    lines = (config.root.last(*words) for words in config.program.announces)
    return next((line for line in lines if line), None)


def host_in_path(path: str) -> tuple[str, ...]:
    """Infer the host from a path such as ``db1/etc/my.cnf``: the directory above ``etc``.

    The result is empty if the path has no such directory.
    """
    match = re.search(r"([^/\\]+)[/\\]etc[/\\]", path)
    return (match[1],) if match else ()


def _values_at(root: Directive, keys: Sequence[str]) -> tuple[str, ...]:
    """Return the values at a path of keys. The last key may have two words."""
    section = root.at(*keys[:-1])
    if section is None:
        return ()

    words = keys[-1].split()
    line = section.last(*words)
    return line.words[len(words) :] if line else ()


def host_aliases(
    addresses: Iterable[str], names: Iterable[str] = (), file: str = ""
) -> HostAliases:
    """Return the aliases of a machine, without generic ones such as localhost."""
    hosts = []
    for word in addresses:
        for part in strip_credentials(word).split(","):
            host = host_of(part.lstrip("-"))
            if not is_generic_host(host) and not _PLACEHOLDER_ADDRESS.fullmatch(host):
                hosts.append(host)

    return HostAliases(
        addresses=tuple(dict.fromkeys(hosts)),
        names=tuple(name for name in names if name),
        file=file,
    )
