"""Read setup scripts: the files they write, the containers they run, and their commands.

Source: the ``docker run`` reference.
"""

from __future__ import annotations

import contextlib
import os
import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Final

from sengu.models.assembly.configs.compose import read_compose
from sengu.models.assembly.configs.config import Config
from sengu.models.assembly.configs.parsing import Parser, parse_lines
from sengu.models.assembly.configs.processes import CONFIG_NAME, configs_from_commands
from sengu.models.assembly.configs.programs import PROGRAMS
from sengu.models.assembly.configs.text import read_text_or_empty
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.errors import Mark, SpecError
from sengu.models.base.files.shell.expansion import is_known
from sengu.models.base.files.shell.files import Files, lines_at
from sengu.models.base.files.shell.interpreter import Shell
from sengu.models.base.files.shell.utilities import Command

_RELEVANT: Final = re.compile(
    "|".join(("mysql", "maria", "redis", *(name for p in PROGRAMS for name in p.started_as))), re.I
)
_HOME: Final = "/repository/scripts"

_KEYS: Final = {
    **dict.fromkeys(("-e", "--env"), "environment"),
    **dict.fromkeys(("-v", "--volume"), "volumes"),
    **dict.fromkeys(("-h", "--hostname"), "hostname"),
    **{"--name": "container_name", "--env-file": "env_file", "--entrypoint": "entrypoint"},
    **{"--ip": "ipv4_address", "--mount": "volumes"},
}
"""The key of a Compose service for each option of ``docker run``."""

_SWITCH: Final = re.compile(r"-[ditP]+|--(?:rm|detach|privileged|init|tty|interactive|read-only)")


def is_script(text: str, name: str) -> bool:
    """Return whether a file is a shell script, or a Makefile or Vagrantfile that may hold one."""
    has_name = name.endswith((".sh", ".bash", "Vagrantfile")) or _is_makefile(name)
    return has_name or re.match(r"#!.*sh\b", text) is not None


def _is_makefile(name: str) -> bool:
    return Path(name).name.lower() == "makefile"


def _makefile_line_to_shell(line: str) -> str:
    """Translate a Makefile's recipe or variable to shell. Any other line becomes empty."""
    line = re.sub(r"\$(\$)|\$\((\w+)\)", lambda match: match[1] or f"${{{match[2]}}}", line)
    if variable := re.fullmatch(r"(\w+)\s*[:?]?=\s*([^\"']*?)\s*", line):
        return f'{variable[1]}="{variable[2]}"'
    return line.lstrip("\t").lstrip("@") if line[:1].isspace() else ""


def _extract_inline_scripts(vagrantfile: str) -> Iterator[str]:
    """Yield the lines inside Ruby here-documents, and an empty string for every other line."""
    delimiter = ""
    for line in vagrantfile.split("\n"):
        if delimiter and line.strip() != delimiter:
            yield re.sub(r"#\{[^}]*\}", "${value}", line)
        else:
            opening = None if delimiter else re.match(r"[^#]*<<[-~]?['\"]?([A-Z_]\w*)", line)
            delimiter = opening[1] if opening else ""
            yield ""


def read_script(text: str, name: str, parse: Parser) -> list[Config]:
    """Evaluate a script, and return the configurations that it creates.

    The script is assumed to run from its own directory, or from the parent directory.
    """
    if not _RELEVANT.search(text):
        return []
    if _is_makefile(name):
        text = "\n".join(map(_makefile_line_to_shell, text.split("\n")))
    elif name.endswith("Vagrantfile"):
        text = "\n".join(_extract_inline_scripts(text))
    directory = Path(name).parent
    mounts = [(_HOME, str(directory))]
    if directory.name not in ("", ".."):
        mounts[:0] = [(path, str(directory.parent)) for path in (os.path.dirname(_HOME), _HOME)]
    script_path = f"{_HOME}/{Path(name).name}"
    shell = Shell(
        {"PWD": _HOME, "0": script_path, "BASH_SOURCE": script_path},
        Files(read_text_or_empty, mounts),
        _HOME,
    )
    shell.run(lines_at(text, Mark(name, 1, 1), numbered=True))
    return _collect_configs(shell, parse)


def _collect_configs(shell: Shell, parse: Parser) -> list[Config]:
    """Return the configurations of the containers, files and commands of an evaluated script."""
    configs = [*read_docker_runs(shell), *configs_from_commands(shell.commands)]
    for path, lines in shell.files.written.items():
        if CONFIG_NAME.search(path) or path.startswith("/etc/") or path.endswith(".service"):
            with contextlib.suppress(SpecError):
                configs += parse_lines(lines, path, parse)
    return configs


def read_docker_runs(shell: Shell) -> list[Config]:
    """Read the ``docker run`` commands as the services of one Compose file."""
    services: dict[str, Directive] = {}
    for command in (command for command in shell.commands if command.name in ("docker", "podman")):
        services |= {entry.words[0]: entry for entry in _docker_run_to_service(command)}
        if command.arguments[:1] in (
            ["kill"],
            ["stop"],
            ["rm"],
        ):  # drop containers that only bootstrap
            helpers = {name for name in command.operands if re.search("boot|init|seed|te?mp", name)}
            services = {name: entry for name, entry in services.items() if name not in helpers}
    if not services:
        return []
    mark = next(iter(services.values())).mark
    document = Directive((), mark, (Directive(("services",), mark, (*services.values(),)),))
    return read_compose([document], files=shell.files.written, overrides=())


def _docker_run_to_service(command: Command) -> Iterator[Directive]:
    """Convert a ``docker run`` command that has a container name to a Compose service."""
    name, spans = command.option("--name"), [*command.spans[2:]]
    if command.arguments[:1] not in (["run"], ["create"]) or not name or not is_known(name):
        return
    lines: list[Directive] = []
    while len(spans) > 1 and spans[0].text.startswith("-"):
        word, mark = spans.pop(0)
        option, equals, value = word.partition("=")
        value = value if equals or _SWITCH.fullmatch(word) else spans.pop(0).text
        lines += _option_to_keys(option, value, mark)
    lines += (Directive(("command" if n else "image", s.text), s.mark) for n, s in enumerate(spans))
    yield Directive((name,), command.mark, tuple(lines))


def _option_to_keys(option: str, value: str, mark: Mark) -> Sequence[Directive]:
    if option == "--mount":
        value = ":".join(re.findall(r"\b(?:source|src|target|dst|destination)=([^,]*)", value))
    line = Directive((_KEYS.get(option, option), value), mark)
    if option == "--ip":
        line = Directive(("networks",), mark, (replace(line, words=("net",), inside=(line,)),))
    return [line] * (option in _KEYS)
