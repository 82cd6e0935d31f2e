"""Readers for the configuration of consul-template, and for its templates of a hosts file."""

import re
from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from sengu.experiments.config_files.base.directives import Directive, with_mark
from sengu.experiments.config_files.base.formats.hcl import read_hcl
from sengu.experiments.config_files.base.formats.lines import numbered_lines
from sengu.experiments.config_files.base.hosts import host_of
from sengu.experiments.config_files.base.known_options import KnownOptions
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.base.programs import ConfiguredProgram, name_pattern
from sengu.experiments.spec.errors import Mark

CONSUL_TEMPLATE_FILES: Final = ConfiguredProgram(
    "consul-template",
    read_hcl,
    name_pattern(
        "template|source|destination|contents|consul|vault|wait|kill_signal|reload_signal"
    ),
    started_as=("consul-template",),
    known_options=KnownOptions("programs/consul_template"),
    versions=("consul-template",),
)

_KEY: Final = re.compile(
    r"^[ \t]*\{\{-?[ \t]*key(?:OrDefault)?[ \t]+\"([^\"]+)\"[^}]*\}\}[ \t]+([\w.-]+)", re.MULTILINE
)
"""A hosts line whose address is the value of a Consul key."""

_VARIABLES: Final = r"(?:\$\w*\s*(?:,\s*\$\w+\s*)?:=\s*)?"
_LOOP: Final = re.compile(
    rf"\{{\{{-?\s*(?:(?:range|with)\s+)?{_VARIABLES}\(?"
    r"(?:(nodes)|service\s+(?:\"(?:[\w-]+\.)?([\w-]+)[^\"]*\"|(?:\$\w+)?\.Name))[^}]*\}\}\s*"
    # After `with` or an assignment, a second tag loops over the result.
    rf"(?:\{{\{{-?\s*range\s+{_VARIABLES}(?:\.|\$\w+)\s*-?\}}\}}\s*)?"
    r"\{\{-?\s*(?:\$\w+)?\.(?:Node)?Address\s*-?\}\}[ \t]+[\w{]"
)
"""A loop that writes a hosts line for each node, or for each selected instance of a service."""

_SERVICE_ARGUMENTS: Final = re.compile(
    r'service\s+(?:"([^"]*)"|(?:\$\w+)?\.Name)(?:\s+["`]([^"`]*)["`])?'
)

_LINE_END: Final = re.compile(r"[\n#]|\{\{-?\s*(?:end|else)\b")
_HOST_NAME: Final = re.compile(r"(?:\{\{[^}]*\}\}|\S)+")

_OWN_NAME: Final = re.compile(r"\.(?:Node|ID)\b")
"""The fields that give each instance a host name of its own."""

_HOST: Final = re.compile(r"[\w.:-]+")
_ADDRESS_FLAG: Final = re.compile(r"""\s--?consul(?:-addr)?[= ]+["']?([^\s"']+)""")
_ADDRESS_VARIABLE: Final = re.compile(r"""\bCONSUL_HTTP_ADDR=["']?([^\s"']+)""")


class AgentAddress(NamedTuple):
    """The host of the agent that consul-template queries, and the line that names it."""

    host: str
    line: Directive


def find_agent_address(
    roots: Sequence[Directive], units: Sequence[Directive]
) -> AgentAddress | None:
    """Return the agent in one host's files and systemd units; None for the default or a socket.

    The flag overrides the files (``cli.go`` of 0.42.1), and these override the variable
    (``Finalize`` in ``config/consul.go``). Old versions write ``consul = "ADDRESS"``.
    """
    settings = list(_search_units(units, "environment", _ADDRESS_VARIABLE))
    for root in roots:
        for block in root.each("consul"):
            line = block.last("address") or block
            if line.value:
                settings.append((line.value, line))
    settings += _search_units(units, "execstart", _ADDRESS_FLAG)
    if not settings:
        return None

    address, line = settings[-1]
    host = host_of(address)
    if address.startswith("unix:") or is_placeholder(address) or not _HOST.fullmatch(host):
        return None
    return AgentAddress(host, line)


def _search_units(
    units: Sequence[Directive], option: str, pattern: re.Pattern[str]
) -> Iterator[tuple[str, Directive]]:
    for unit in units:
        for line in unit.section("service").each(option):
            if match := pattern.search(line.value):
                yield match[1], line


def list_inline_loops(root: Directive) -> Iterator[Directive]:
    """Yield the loops of the hosts templates that a configuration has in ``contents``."""
    for template in root.each("template"):
        contents = template.last("contents")
        if contents is None:
            continue

        unescaped = contents.value.replace('\\"', '"').replace("\\n", "\n")
        parsed = _read_template(unescaped, contents.mark.source)
        for loop in parsed.each("service"):
            yield with_mark(loop, contents.mark)


def _read_template(text: str, name: str) -> Directive:
    """Parse a template into ``key KEY HOSTNAME``, ``service NAME`` and ``node *`` directives.

    The name ``*`` means a loop over all services or nodes. A loop has its ``filter`` inside,
    unless each instance gets a name of its own.
    """
    lines = []
    for mark, line in numbered_lines(text, name):
        if match := _KEY.match(line):
            key, host_name = match.groups()
            lines.append(Directive(("key", key, host_name), mark))

    for match in _LOOP.finditer(text):
        line_number = text.count("\n", 0, match.start()) + 1
        mark = Mark(name, line_number, 1)
        nodes, service = match.groups()
        kind = "node" if nodes else "service"

        statuses = _read_filter(match)
        inside = (Directive(("filter", statuses), mark),) if statuses else ()
        lines.append(Directive((kind, service or "*"), mark, inside))

    return Directive((), Mark(name, 1, 1), tuple(lines))


def _read_filter(loop: re.Match[str]) -> str:
    """Return the statuses of ``service "NAME|STATUSES"``, or of ``service "NAME" "STATUSES"``.

    Source: ``serviceFunc`` in ``template/funcs.go`` of 0.42.1, which joins its arguments with "|".
    """
    arguments = _SERVICE_ARGUMENTS.search(loop[0])
    if arguments is None:
        return ""

    # The match ends with the first character of the host names.
    after_address = loop.string[loop.end() - 1 :]
    rest_of_line = _LINE_END.split(after_address, maxsplit=1)[0]
    host_names = _HOST_NAME.findall(rest_of_line)
    if all(_OWN_NAME.search(name) for name in host_names):
        return ""

    service, statuses = arguments.groups(default="")
    if not statuses:
        _, _, statuses = service.partition("|")
    return "".join(statuses.split())


HOSTS_TEMPLATES: Final = ConfiguredProgram(
    "template of a hosts file",
    _read_template,
    re.compile(f"{_KEY.pattern}|{_LOOP.pattern}", re.MULTILINE),
    known_options=KnownOptions("programs/consul_template"),
)
