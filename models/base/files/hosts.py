"""Parse host names and IP addresses as configuration files write them."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

if TYPE_CHECKING:
    from sengu.models.assembly.configs.config import Config
    from sengu.models.base.files.directives import Directive

_BLANK: Final = re.compile(r"(?=.*x)[x\d]+(?:\.[x\d]+)+", re.IGNORECASE)
"""An address that is not filled in: it may be that of any host."""

_ADDRESS: Final = re.compile(r"[0-9.]+|[0-9a-fA-F]*:[0-9a-fA-F:.]*")
_LOCAL: Final = re.compile(r"(?<![\w.-])(localhost|127(\.\d+){1,3}|::1)(?![\w.-])", re.IGNORECASE)
_ANY: Final = ("", "0.0.0.0", "*", "::", "::*")


_SITE: Final = re.compile(
    r"(?:server)?(?:room|raum)|site|standort|dc|data-?cent(?:er|re)|rz|az|zone|region|office",
    re.IGNORECASE,
)


def names_site(folder: str) -> bool:
    """Whether a folder is named after a site, not a host: ``room-a``, ``dc1``, ``rz_west``."""
    words = re.findall(r"[a-z-]*[a-z]", folder.lower())
    return any(_SITE.fullmatch(part) for word in words for part in (word, *word.split("-")))


def is_local(word: str) -> bool:
    """Whether a host is the loopback, also as the default of a variable."""
    return _LOCAL.search(word) is not None


def names_nobody(host: str) -> bool:
    """Whether a host identifies no machine: the loopback, a wildcard address, or empty."""
    return host in _ANY or _LOCAL.fullmatch(host) is not None


def host_of(word: str) -> str:
    """The host of ``http://10.0.0.1:2379``, ``[::1]:5432`` or ``10.0.0.1``."""
    address = word.strip(" '\"").split("://")[-1].split("/")[0]
    if found := re.fullmatch(r"\[(.*)\](?::.*)?", address):
        return found[1]
    host, colon, _ = address.rpartition(":")
    return host if colon and ":" not in host else address


def is_address(word: str) -> bool:
    """Whether it is an IP address, and no name."""
    return _ADDRESS.fullmatch(word) is not None


class HostAliases(NamedTuple):
    """The names and addresses that a file uses for one machine.

    Attributes:
        addresses: by which others reach it.
        names: of which two machines can have the same one.
        file: the machine's own file, if it is that.
    """

    addresses: tuple[str, ...]
    names: tuple[str, ...] = ()
    file: str = ""


def calls(config: Config) -> Iterator[HostAliases]:
    """Yield the aliases of the machine of each server in a configuration."""
    program = config.program
    for above in program.machines(config.root) if program.addresses else ():
        yield host_aliases(
            (word for keys in program.addresses for word in _said(above, keys)),
            (*(word for keys in program.names for word in _said(above, keys)[-1:]), *config.hosts),
            config.name,
        )


def host_in_path(path: str) -> tuple[str, ...]:
    """Return the folder above ``etc``: in a copy of several hosts' files it is called as the host.

    None for a path that has no such folder.
    """
    found = re.search(r"([^/\\]+)[/\\]etc[/\\]", path)
    return (found[1],) if found else ()


def _said(above: Directive, keys: Sequence[str]) -> tuple[str, ...]:
    """The values of the last key, which may have several words: ``sentinel announce-ip``."""
    section, words = above.at(*keys[:-1]), keys[-1].split()
    line = section.last(*words) if section else None
    return line.words[len(words) :] if line else ()


def host_aliases(
    addresses: Iterable[str], names: Iterable[str] = (), file: str = ""
) -> HostAliases:
    """The aliases of a machine, without generic ones such as localhost."""
    hosts = (host_of(part.lstrip("-")) for word in addresses for part in word.split(","))
    reached = dict.fromkeys(
        host for host in hosts if not (names_nobody(host) or _BLANK.fullmatch(host))
    )
    return HostAliases(tuple(reached), tuple(name for name in names if name), file)
