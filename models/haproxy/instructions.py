"""The text of a change for HAProxy: lines for its ``listen`` sections."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, ClassVar, Final

from sengu.models.base.instructions import (
    BlockChange,
    MissingTextError,
    Path,
    Renderer,
    Step,
)

_CHECK: Final = ("check", "uri", "expect")
_LOGIN: Final = (r"tcp-check send AUTH\ PASSWORD\r\n", "tcp-check expect string +OK")


class _HaproxyRenderer(Renderer):
    """HAProxy, which reads a duration without a suffix as milliseconds."""

    file = "haproxy.cfg"
    unit = ""
    joining = "run HAProxy on {hosts} with the same file; connect each application to its local one"
    advice: ClassVar = {"backup": "give the new server lines the keyword backup"}
    risks: ClassVar = {
        "timeout-server": "a query that takes {value}, or a connection idle for as long, is cut",
        "timeout-connect": "a server that accepts later than {value} under load is retried",
        "timeout-check": "a server that answers later than {value} under load fails its check",
        "inter": "without timeout check, a server that answers later than {value} fails its check",
    }

    def name(self, path: Path, version: str = "") -> str:
        return path[-1].replace("timeout-", "timeout ")

    def write(self, change: BlockChange) -> Iterator[Step]:
        listens, shared = change.split("listen")
        then = f"of {self.file} {change.where}, then reload HAProxy"
        if shared.values:
            text = f"in defaults, and in each section that sets it, {then}"
            yield Step(text, self.format_lines(shared), self.file)
        for listen in dict.fromkeys(path[1] for path in listens):
            own = {path: value for path, value in listens.items() if path[1] == listen}
            check, server = change._replace(values=own).split(*_CHECK)
            if check:
                text = f"in place of the check's options in the section {listen} {then}"
                yield from self._write_check(change.new.listen[listen], change.design, text)
            if server.values:
                text = (
                    f"above the servers, whose own values must go, in the section {listen} {then}"
                )
                words = " ".join(self.format_lines(server))
                yield Step(text, (f"default-server {words}",), self.file)

    def _write_check(self, section: Any, design: Any, text: str) -> Iterator[Step]:
        if section.check == "tcp-check":
            yield Step(text, format_role_check(section.expect), self.file)
            yield Step(f"if Redis has a password, first: {', then '.join(_LOGIN)}")
        elif section.check == "httpchk":
            # The usual ports of Patroni's REST API, and of clustercheck.
            number = 8008 if section.of in design.patroni else 9200
            port = [f"default-server port {number}"] * (section.of in design.stores)
            if section.of in design.galera:
                yield Step("first serve clustercheck on port 9200 of each node, or all fail")
            elif port and section.of not in design.patroni:
                yield Step(f"serve {section.uri} on each server's port 9200: 200 if it is writable")
            yield Step(text, (f"option httpchk GET {section.uri}", *port), self.file)
        elif section.check == "connect":
            yield Step(f"use no option {text}")
        else:
            raise MissingTextError(section.check)


def format_role_check(role: str = "role:master", *, logs_in: bool = False) -> tuple[str, ...]:
    """Return the lines of a check that asks Redis for its role."""
    question = r"tcp-check send info\ replication\r\n", f"tcp-check expect string {role}"
    return ("option tcp-check", *_LOGIN * logs_in, *question)


RENDERER: Final = _HaproxyRenderer()
