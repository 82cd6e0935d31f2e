"""The text of a readiness check: the application's page, and HAProxy's backends.

Source: ``option httpchk``, ``option tcp-check``, ``timeout check``, ``use_backend`` and ``nbsrv``
in ``doc/configuration.txt`` of HAProxy 2.6.
"""

from collections.abc import Iterator
from typing import Final

from sengu.experiments.config_files.base.instructions import (
    BlockChange,
    Step,
    format_with_suffix,
    name_address,
    require,
    warn,
)

_FILE: Final = "haproxy.cfg"
_PAGE: Final = "/ready"
_INDENT: Final = "    "
_BACKEND: Final = "BACKEND"
_FALLBACK: Final = f"{_BACKEND}-any"

# An old ``http-check send`` or a later ``option httpchk`` would request its own page, and an old
# ``http-check expect`` would fail a ready instance.
_OLD_LINES: Final = (
    "Remove its old check: option httpchk or any other option that defines one, every http-check, "
    "tcp-check and timeout check line, and track, addr, port, inter, fastinter, downinter, fall "
    "and rise of its servers and default-server. Keep its other lines, and the servers' names and "
    "other options"
)

_NEEDS_HOST: Final = (
    "if the old check sent a Host header, or the servers need one: below option httpchk, which by "
    "itself sends HTTP/1.0 without it"
)
_SEND_HOST: Final = f"http-check send meth GET uri {_PAGE} ver HTTP/1.1 hdr Host HOST_NAME"


def write_readiness_check(change: BlockChange) -> Iterator[Step]:
    """Yield the page of a new check, and everything that HAProxy needs to use it."""
    old = change.old.readiness_check
    if old is None:
        yield from _describe_page(change)

    name = change.name
    text = (
        f"if HAProxy is in front of {name}: in {_FILE}, in place of its backend, whose name is "
        f"{_BACKEND} here (a listen section stays one). {_OLD_LINES}"
    )
    yield Step(text, _format_checked_backend(change), _FILE)
    yield Step(_NEEDS_HOST, (_SEND_HOST,))

    had_fallback = old is not None and old.fail_open
    if change.new.readiness_check.fail_open and not had_fallback:
        yield from _write_fallback(change)
    elif had_fallback and not change.new.readiness_check.fail_open:
        yield require(f"no frontend of {name} uses {_FALLBACK}")

    text = f"HAProxy needs a restart for {name}. On each of its hosts, check the file before that"
    yield Step(text, (f"haproxy -c -f /etc/haproxy/{_FILE}",))


def describe_backends(change: BlockChange) -> Iterator[Step]:
    """Yield the server lines that the new instances need if a readiness check exists already."""
    check = change.old.readiness_check
    if check is None:
        return

    backends = f"the backend of {change.name} has"
    if check.fail_open:
        backends = f"the backend of {change.name} and its fallback ({_FALLBACK}) both have"
    hosts = ", ".join(change.added)
    yield require(f"in HAProxy, {backends} a server line for {hosts}, with the others' check")


def _write_fallback(change: BlockChange) -> Iterator[Step]:
    """Yield the backend that has every running instance, ready or not, and the rule that uses it.

    ``option tcp-check`` without rules only connects. It overrides a check in ``defaults``.
    """
    name = change.name
    lines = _format_backend(_FALLBACK, "option tcp-check", *_format_servers(change, "check"))
    text = f"at the end of {_FILE}, with the lines and options that the backend of {name} kept"
    yield Step(f"{text}, except bind and the other rules of a frontend", lines, _FILE)

    rule = f"use_backend {_FALLBACK} if {{ nbsrv({_BACKEND}) eq 0 }}"
    place = f"in the frontend of {name}; if a use_backend rule selects {_BACKEND}"
    yield Step(f"{place}, above that rule and with its condition too", (rule,), _FILE)


def _describe_page(change: BlockChange) -> Iterator[Step]:
    stores = " and ".join([*change.new.stores, *change.new.calls])
    text = (
        f"{change.name} serves {_PAGE}, which writes to {stores} through the connections that "
        "requests use, and returns 503 if that fails. Its load balancer checks that page"
    )
    if change.new.readiness_check.fail_open:
        text += ", and uses all instances while none is ready"
    else:
        yield warn(
            "an instance that does not serve the check gets no requests",
            f"deploy {_PAGE} on every instance before the load balancer checks it",
        )
    yield require(f"{text}. The instances that stay ready can bear all the load")


def _format_checked_backend(change: BlockChange) -> tuple[str, ...]:
    """Return the backend that requests the page.

    The timing is on each server line, because ``default-server`` has no effect below them. The
    timeout overrides any that the backend would inherit.
    """
    check = change.new.readiness_check
    interval = format_with_suffix(check.interval)
    timing = f"check inter {interval} fall {check.fall} rise {check.rise}"
    options = (f"option httpchk GET {_PAGE}", f"timeout check {interval}")
    return _format_backend(_BACKEND, *options, *_format_servers(change, timing))


def _format_backend(name: str, *lines: str) -> tuple[str, ...]:
    return (f"backend {name}", *(_INDENT + line for line in lines))


def _format_servers(change: BlockChange, options: str) -> Iterator[str]:
    for instance, host in change.new.instances.items():
        yield f"server {instance} {name_address(host)}:PORT {options}"
