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
from sengu.models.haproxy.config.reader import backends

if TYPE_CHECKING:
    from sengu.models.assembly.configs.deployment import Deployment
    from sengu.models.base.files.directives import Directive

AUTH_WARNING: Final = "if Redis has a password and the check sends no AUTH, every server fails it"
CHECK_WARNING: Final = "HAProxy stops using every server that does not answer {}"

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
        own = [each for each in backends(deployment) if as_name(each.section.words[1]) == path[1]]
        options = [server.option(path[-1]) for backend in own for server in backend.servers]
        if any(options) and path[-1] not in _CHECK:
            return filter(None, options)
        return (backend.section for backend in own)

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
            yield warn(AUTH_WARNING)
            yield self.edit(change, format_role_check(section.expect), place)
            yield Step(f"with a password, the check begins with: {' and '.join(_LOGIN)}")
        elif section.check == "httpchk":
            # The usual ports of Patroni's REST API, and of clustercheck.
            number = 8008 if section.of in design.patroni else 9200
            port = [f"default-server port {number}"] if section.of in design.stores else []
            asked = f"{section.uri} on port {number}" if port else section.uri
            yield warn(CHECK_WARNING.format(asked))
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
    return ("option tcp-check", *(_LOGIN if logs_in else ()), *question)


RENDERER: Final = _HaproxyRenderer()
