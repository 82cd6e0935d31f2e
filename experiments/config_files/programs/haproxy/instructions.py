"""The text of a change for HAProxy: lines for its ``listen`` sections."""

from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, Any, ClassVar, Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.instructions import (
    BlockChange,
    MissingTextError,
    Path,
    Renderer,
    Step,
    require,
    warn,
)
from sengu.experiments.config_files.programs.haproxy.reader import backends
from sengu.models.base.spec.sourced import as_name

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment

AUTH_WARNING: Final = "if Redis has a password and the check sends no AUTH, every server fails it"
CHECK_WARNING: Final = "HAProxy stops using every server that does not answer {}"

_CHECK: Final = ("check", "uri", "expect")
_CLUSTERCHECK: Final = "https://github.com/olafz/percona-clustercheck"
_LOGIN: Final = (r"tcp-check send AUTH\ PASSWORD\r\n", "tcp-check expect string +OK")

# Source: "default-server" and "option httpchk" in ``doc/configuration.txt`` of 2.6.
_ABOVE_SERVERS: Final = (
    "as a further line directly above the first server line; remove these options from the "
    "server lines"
)
_ONLY_CHECK: Final = (
    "in place of any other option, tcp-check or http-check line that defines a check"
)

# The usual ports of Patroni's REST API, and of clustercheck.
_PATRONI_PORT: Final = 8008
_CLUSTERCHECK_PORT: Final = 9200


class _HaproxyRenderer(Renderer):
    """HAProxy, which reads a duration without a suffix as milliseconds."""

    file = "haproxy.cfg"
    unit = ""
    # Open connections stay with the old process, which runs no checks (``src/check.c``).
    activation = "needs a restart: after a reload, open connections keep the old settings"
    joining = "HAProxy runs on {hosts} with the same file, and each application uses its local one"
    title = "HAProxy"
    first_releases: ClassVar = {"init-state": "3.1"}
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

        listen = path[1]
        key = path[-1]
        sections = []
        server_options = []
        for backend in backends(deployment):
            if as_name(backend.section.words[1]) != listen:
                continue
            sections.append(backend.section)
            for server in backend.servers:
                if option := server.option(key):
                    server_options.append(option)

        if server_options and key not in _CHECK:
            return server_options
        return sections

    def write(self, change: BlockChange) -> Iterator[Step]:
        listens, shared = change.split("listen")
        if shared.values:
            yield self.edit(shared, self.format_lines(shared), "defaults and the other sections")

        names = dict.fromkeys(path[1] for path in listens)
        for listen in names:
            values = {path: value for path, value in listens.items() if path[1] == listen}
            check, server = change._replace(values=values).split(*_CHECK)
            if check:
                yield from self._write_check(change._replace(values=check), listen)
            if server.values:
                line = f"default-server {' '.join(self.format_lines(server))}"
                yield self.edit(server, (line,), f"the section {listen}", position=_ABOVE_SERVERS)

    def _write_check(self, change: BlockChange, listen: str) -> Iterator[Step]:
        section: Any = change.new.listen[listen]
        place = f"the check of the section {listen}"

        if section.check == "tcp-check":
            yield warn(AUTH_WARNING, "if Redis has a password, the check must send AUTH first")
            yield self.edit(change, format_role_check(section.expect), place, position=_ONLY_CHECK)
            yield Step(f"with a password, the check begins with: {' and '.join(_LOGIN)}")
        elif section.check == "httpchk":
            yield from self._write_http_check(change, section, place)
        elif section.check == "connect":
            yield require(
                f"{place} of {self.file} only connects: neither it nor defaults has an option, "
                "tcp-check or http-check line that defines a check"
            )
        else:
            raise MissingTextError(section.check)

    def _write_http_check(self, change: BlockChange, section: Any, place: str) -> Iterator[Step]:
        is_store = section.of in change.design.stores
        is_patroni = section.of in change.design.patroni

        lines = [f"option httpchk GET {section.uri}"]
        request = section.uri
        if is_store:
            port = _PATRONI_PORT if is_patroni else _CLUSTERCHECK_PORT
            lines.append(f"http-check connect port {port}")
            request = f"{section.uri} on port {port}"

        precaution = f"make sure that every server answers {request} before HAProxy checks it"
        yield warn(CHECK_WARNING.format(request), precaution)
        if section.of in change.design.galera:
            yield require("each node serves clustercheck", _CLUSTERCHECK)
        elif is_store and not is_patroni:
            yield require(f"each server answers {request} with 200 if it is writable")
        yield self.edit(change, tuple(lines), place, position=_ONLY_CHECK)
        if is_store:  # ``doc/configuration.txt`` of 2.1 has no such rule.
            yield Step(f"before HAProxy 2.2, replace the last line by port {port} on each server")


def format_role_check(role: str = "role:master", *, logs_in: bool = False) -> tuple[str, ...]:
    """Return the lines of a check that asks Redis for its role."""
    login = _LOGIN if logs_in else ()
    return (
        "option tcp-check",
        *login,
        r"tcp-check send info\ replication\r\n",
        f"tcp-check expect string {role}",
    )


RENDERER: Final = _HaproxyRenderer()
