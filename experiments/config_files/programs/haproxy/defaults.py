"""Find the ``defaults`` that each section of HAProxy inherits, also from an earlier file.

Sources: HAProxy 2.6, section 4 of the configuration manual, and ``-f`` in the management guide.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import PurePath
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.config_files.base.directives import Directive

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config

_PROXIES: Final = ("frontend", "backend", "listen")
_HTTP_CHECK: Final = ("option", "httpchk")
_HTTP_RULES: Final = (("http-check", "connect"), ("http-check", "send"), ("http-check", "expect"))


class Defaults(NamedTuple):
    """A ``defaults`` section, which begins with the lines that it inherits.

    ``is_known`` is false if any of them may be in a file that was not read.
    """

    section: Directive | None
    is_known: bool


def pair_with_defaults(
    root: Directive, *, is_fragment: bool = False
) -> Iterator[tuple[Directive, Defaults]]:
    """Yield each proxy with the defaults that it names after ``from``, or else the latest ones."""
    missing = Defaults(None, is_known=False)
    latest = Defaults(None, is_known=not is_fragment)
    named: dict[str, Defaults] = {}

    for section in root.inside:
        keyword, *arguments = section.words
        parent = None
        if arguments[-2:-1] == ["from"]:
            parent = named.get(arguments[-1], missing)
            arguments = arguments[:-2]

        if keyword == "defaults":
            latest = _inherit(section, parent)
            named["".join(arguments)] = latest
        elif keyword in _PROXIES:
            yield section, parent or latest


def _inherit(section: Directive, parent: Defaults | None) -> Defaults:
    if parent is None:
        return Defaults(section, is_known=True)

    return Defaults(merge_sections(parent.section, section), parent.is_known)


def merge_sections(parent: Directive | None, section: Directive) -> Directive:
    """Return a section that begins with the lines that it inherits.

    A section that defines an HTTP request inherits no path and no ``http-check`` rule (2.6.0,
    ``proxy_parse_httpchk_opt`` and ``proxy_parse_httpcheck`` in ``src/tcpcheck.c``).
    """
    has_request = section.last(*_HTTP_CHECK) or section.last("http-check", "send")

    defaults = parent.inside if parent else ()
    inherited = []
    for line in defaults:
        if has_request and line.words[:2] == _HTTP_CHECK:
            inherited.append(replace(line, words=_HTTP_CHECK))
        elif not (has_request and line.words[:2] in _HTTP_RULES):
            inherited.append(line)
    return replace(section, inside=(*inherited, *section.inside))


def is_fragment(config: Config, others: Sequence[Config] = ()) -> bool:
    """Return whether a file may continue another one, which has its ``defaults``."""
    if config.has_unread_settings:
        return True
    if config.instance or config.root.last("global"):
        return False
    return _is_drop_in(config) or any(other.root.last("defaults") for other in others)


def sort_parts(files: Sequence[Config]) -> list[Config]:
    """Return a directory's files in the order of loading; empty unless one HAProxy loads them all.

    Heuristic: files are parts if no proxy is in two of them, and some cannot stand alone. Outside
    a directory such as ``conf.d``, the one with ``global`` or ``defaults`` comes first.
    """
    counts = Counter(name for file in files for name in _list_proxies(file))
    main_files = [file for file in files if file.root.last("global") and _list_proxies(file)]
    are_variants = len(main_files) > 1 or any(count > 1 for count in counts.values())
    if are_variants or all(map(_stands_alone, files)):
        return []

    def rank(file: Config) -> tuple[int, str]:
        if _is_drop_in(file) or PurePath(file.name).name[:1].isdecimal():
            return 3, file.name
        if file.root.last("global"):
            return 0, file.name
        return (1 if file.root.last("defaults") else 2), file.name

    return sorted(files, key=rank)


def _list_proxies(config: Config) -> set[tuple[str, ...]]:
    return {section.words[:2] for section in config.root.inside if section.words[0] in _PROXIES}


def _stands_alone(config: Config) -> bool:
    pairs = list(pair_with_defaults(config.root, is_fragment=True))
    has_own_defaults = all(defaults.is_known for _, defaults in pairs)
    return bool(pairs) and has_own_defaults and not _is_drop_in(config)


def _is_drop_in(config: Config) -> bool:
    return PurePath(config.name).parent.suffix == ".d"
