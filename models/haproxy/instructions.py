"""The text of a change for HAProxy: lines for its ``listen`` sections."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, Any, ClassVar, Final

from sengu.models.base.files.sourced import as_name
from sengu.models.base.instructions import (
    BlockChange,
    MissingTextError,
    Path,
    Renderer,
    Step,
    require,
    warn,
)
from sengu.models.haproxy.config import backends

if TYPE_CHECKING:
    from sengu.models.assembly.configs.deployment import Deployment
    from sengu.models.base.files.directives import Directive

_CHECK: Final = ("check", "uri", "expect")
_CLUSTERCHECK: Final = "https://github.com/olafz/percona-clustercheck"
_LOGIN: Final = (r"tcp-check send AUTH\ PASSWORD\r\n", "tcp-check expect string +OK")


class _HaproxyRenderer(Renderer):
    """HAProxy, which reads a duration without a suffix as milliseconds."""

    file = "haproxy.cfg"
    unit = ""
    # Open connections stay with the old process, which runs no checks (``src/check.c``).
    activation = "needs a restart: after a reload, open connections keep the old settings"
    joining = "HAProxy runs on {hosts} with the same file, and each application uses its local one"
    advice: ClassVar = {"backup": "the new server lines have the keyword backup"}
    risks: ClassVar = {
        "timeout-server": "a query that takes {value}, or a connection idle for as long, is cut",
        "timeout-connect": "a server that accepts later than {value} under load is retried",
        "timeout-check": "a server that answers later than {value} under load fails its check",
        "inter": "without timeout check, a server that answers later than {value} fails its check",
    }

    def name(self, path: Path, version: str = "") -> str:
        return path[-1].replace("timeout-", "timeout ")

    def list_sections(
        self, change: BlockChange, deployment: Deployment, path: Path
    ) -> Iterable[Directive]:
        if path[0] != "listen":
            return super().list_sections(change, deployment, path)
        sections = (backend.section for backend in backends(deployment))
        return (section for section in sections if as_name(section.words[1]) == path[1])

    def write(self, change: BlockChange) -> Iterator[Step]:
        listens, shared = change.split("listen")
        if shared.values:
            yield self.edit(shared, self.format_lines(shared), "defaults and the other sections")
        for listen in dict.fromkeys(path[1] for path in listens):
            own = {path: value for path, value in listens.items() if path[1] == listen}
            check, server = change._replace(values=own).split(*_CHECK)
            if check:
                yield from self._write_check(change._replace(values=check), listen)
            if server.values:
                line = f"default-server {' '.join(self.format_lines(server))}"
                yield Step("default-server applies only to the servers below it")
                yield self.edit(server, (line,), f"the section {listen}")

    def _write_check(self, change: BlockChange, listen: str) -> Iterator[Step]:
        section: Any = change.new.listen[listen]
        design, place = change.design, f"the check of the section {listen}"
        if section.check == "tcp-check":
            yield warn("if Redis has a password and the check sends no AUTH, every server fails it")
            yield self.edit(change, format_role_check(section.expect), place)
            yield Step(f"with a password, the check begins with: {' and '.join(_LOGIN)}")
        elif section.check == "httpchk":
            # The usual ports of Patroni's REST API, and of clustercheck.
            number = 8008 if section.of in design.patroni else 9200
            port = [f"default-server port {number}"] * (section.of in design.stores)
            asked = section.uri + f" on port {number}" * bool(port)
            yield warn(f"HAProxy stops using every server that does not answer {asked}")
            if section.of in design.galera:
                yield require("each node serves clustercheck", _CLUSTERCHECK)
            elif port and section.of not in design.patroni:
                yield require(f"each server answers {asked} with 200 if it is writable")
            yield self.edit(change, (f"option httpchk GET {section.uri}", *port), place)
        elif section.check == "connect":
            yield require(f"{place} of {self.file} has no option line")
        else:
            raise MissingTextError(section.check)


def format_role_check(role: str = "role:master", *, logs_in: bool = False) -> tuple[str, ...]:
    """Return the lines of a check that asks Redis for its role."""
    question = r"tcp-check send info\ replication\r\n", f"tcp-check expect string {role}"
    return ("option tcp-check", *_LOGIN * logs_in, *question)


RENDERER: Final = _HaproxyRenderer()
