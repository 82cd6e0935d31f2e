"""The text of a readiness check: the application's page, and HAProxy's backends.

Source: ``option httpchk``, ``timeout check``, ``use_backend`` and ``nbsrv`` in
``doc/configuration.txt`` of HAProxy 2.6.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Final

from sengu.experiments.config_files.base.instructions import (
    BlockChange,
    Step,
    format_with_suffix,
    require,
    warn,
)

_FILE: Final = "haproxy.cfg"
_PAGE: Final = "/ready"
_INDENT: Final = "    "


def write_readiness_check(change: BlockChange) -> Iterator[Step]:
    """Yield the page of a new check, and everything that HAProxy needs to use it."""
    old = change.old.readiness_check
    if old is None:
        yield from _describe_page(change)

    name = change.name
    fails_open = change.new.readiness_check.fail_open
    lines = _format_checked_backend(change)
    others = "keep its name and its other options"
    if fails_open:
        lines += _format_fallback_backend(change)
        others += f", and copy those to {_name_fallback(name)}"

    place = f"if HAProxy is in front of {name}: in {_FILE}, in place of its backend"
    yield Step(f"{place} ({others}); needs a restart of HAProxy", lines, _FILE)

    rule = f"use_backend {_name_fallback(name)} if {{ nbsrv({name}) eq 0 }}"
    if fails_open:
        place = f"in the frontend of {name}; if a use_backend rule selects {name}"
        yield Step(f"{place}, above that rule and with its condition too", (rule,), _FILE)
    elif old and old.fail_open:
        yield require(f"no frontend uses {_name_fallback(name)}")


def describe_backends(change: BlockChange) -> Iterator[Step]:
    """Yield the server lines that the new instances need if a readiness check exists already."""
    check = change.old.readiness_check
    if check is None:
        return

    backends = f"the backend {change.name} has"
    if check.fail_open:
        backends = f"the backends {change.name} and {_name_fallback(change.name)} both have"
    hosts = ", ".join(change.added)
    yield require(f"in HAProxy, {backends} a server line for {hosts}, with the others' check")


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


def _name_fallback(application: str) -> str:
    return f"{application}-any"


def _format_checked_backend(change: BlockChange) -> tuple[str, ...]:
    """Return the backend that requests the page.

    The timing is on each server line, because ``default-server`` has no effect below them. The
    timeout overrides any that the backend would inherit.
    """
    check = change.new.readiness_check
    interval = format_with_suffix(check.interval)
    timing = f"check inter {interval} fall {check.fall} rise {check.rise}"
    options = (f"option httpchk GET {_PAGE}", f"timeout check {interval}")
    return _format_backend(change.name, *options, *_format_servers(change, timing))


def _format_fallback_backend(change: BlockChange) -> tuple[str, ...]:
    """Return the backend that has every running instance, ready or not."""
    return _format_backend(_name_fallback(change.name), *_format_servers(change, "check"))


def _format_backend(name: str, *lines: str) -> tuple[str, ...]:
    return (f"backend {name}", *(_INDENT + line for line in lines))


def _format_servers(change: BlockChange, options: str) -> Iterator[str]:
    for instance, host in change.new.instances.items():
        address = "ADDRESS_" + re.sub(r"\W", "_", host).upper()
        yield f"server {instance} {address}:PORT {options}"
