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
                section = change.new.listen[listen]
                lines = _format_check(section, is_galera=section.of in change.design.galera)
                text = f"in place of the check's options in the section {listen} {then}"
                yield Step(text, lines, self.file) if lines else Step(f"use no option {text}")
            if server.values:
                text = (
                    f"above the servers, whose own values must go, in the section {listen} {then}"
                )
                words = " ".join(self.format_lines(server))
                yield Step(text, (f"default-server {words}",), self.file)


def _format_check(section: Any, *, is_galera: bool) -> tuple[str, ...]:
    if section.check == "httpchk":
        port = ["default-server port 9200"] * is_galera  # that of clustercheck
        return (f"option httpchk GET {section.uri}", *port)
    if section.check != "connect":
        raise MissingTextError(section.check)
    return ()


RENDERER: Final = _HaproxyRenderer()
