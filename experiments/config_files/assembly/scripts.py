"""Read setup scripts: the files they write, the containers they run, and their commands.

Source: the ``docker run`` reference.
"""

import contextlib
import os
import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Final

from sengu.experiments.config_files.assembly.compose import read_compose
from sengu.experiments.config_files.assembly.config import Config
from sengu.experiments.config_files.assembly.container_supervision import CREATOR
from sengu.experiments.config_files.assembly.parsing import Parser, parse_lines
from sengu.experiments.config_files.assembly.processes import CONFIG_NAME, configs_from_commands
from sengu.experiments.config_files.assembly.programs import PROGRAMS
from sengu.experiments.config_files.assembly.text import read_text_or_empty
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.shell.expansion import is_known
from sengu.experiments.config_files.base.shell.files import Files, lines_at
from sengu.experiments.config_files.base.shell.interpreter import Shell
from sengu.experiments.config_files.base.shell.utilities import Command
from sengu.experiments.spec.errors import Mark, SpecError

_EXECUTABLES: Final = [*program.started_as for program in PROGRAMS]
_RELEVANT: Final = re.compile("|".join(("mysql", "maria", "redis", *_EXECUTABLES)), re.IGNORECASE)
_HOME: Final = "/repository/scripts"

_KEYS: Final = {
    "-e": "environment",
    "--env": "environment",
    "-v": "volumes",
    "--volume": "volumes",
    "-h": "hostname",
    "--hostname": "hostname",
    "--name": "container_name",
    "--env-file": "env_file",
    "--entrypoint": "entrypoint",
    "--ip": "ipv4_address",
    "--mount": "volumes",
    "--restart": "restart",
}
"""The key of a Compose service for each option of ``docker run``."""

_SWITCH: Final = re.compile(
    r"-[ditPq]+|--(?:rm|detach|privileged|init|tty|interactive|read-only|publish-all|quiet|replace"
    r"|no-\w+|oom-kill-disable|sig-proxy)"
)

_ENGINES: Final = ("docker", "podman", "docker_container", "podman_container")
"""The commands that create containers. Ansible's modules are emulated as the last two."""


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

    is_recipe = line[:1].isspace()
    return line.lstrip("\t").lstrip("@") if is_recipe else ""


def _extract_inline_scripts(vagrantfile: str) -> Iterator[str]:
    """Yield the lines inside Ruby here-documents, and an empty string for every other line."""
    delimiter = ""
    for line in vagrantfile.split("\n"):
        if not delimiter:
            if opening := re.match(r"[^#]*<<[-~]?['\"]?([A-Z_]\w*)", line):
                delimiter = opening[1]
            yield ""
        elif line.strip() == delimiter:
            delimiter = ""
            yield ""
        else:
            yield re.sub(r"#\{[^}]*\}", "${value}", line)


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
    mounts = []
    if directory.name not in ("", ".."):
        mounts.append((os.path.dirname(_HOME), str(directory.parent)))
        mounts.append((_HOME, str(directory.parent)))
    mounts.append((_HOME, str(directory)))

    script_path = f"{_HOME}/{Path(name).name}"
    variables = {"PWD": _HOME, "0": script_path, "BASH_SOURCE": script_path}
    shell = Shell(variables, Files(read_text_or_empty, mounts), _HOME)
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
    for call in shell.commands:
        if call.name not in _ENGINES:
            continue

        command = call
        if call.arguments[:1] == ["container"]:
            command = replace(call, spans=(call.spans[0], *call.spans[2:]))
        for entry in _docker_run_to_service(command):
            services[entry.words[0]] = entry

        if command.arguments[:1] == ["update"] and (policy := command.option("--restart")):
            line = Directive(("restart", policy), command.mark)
            for name in services.keys() & command.operands:
                services[name] = replace(services[name], inside=(*services[name].inside, line))

        # Drop containers that only bootstrap.
        if command.arguments[:1] in (["kill"], ["stop"], ["rm"]):
            for name in command.operands:
                if re.search("boot|init|seed|te?mp", name):
                    services.pop(name, None)

    if not services:
        return []

    entries = tuple(services.values())
    mark = entries[0].mark
    section = Directive(("services",), mark, entries)
    document = Directive((), mark, (section,))
    return read_compose([document], files=shell.files.written, overrides=())


def _docker_run_to_service(command: Command) -> Iterator[Directive]:
    """Convert a ``docker run`` command that has a container name to a Compose service."""
    name = command.option("--name")
    creates_container = command.arguments[:1] in (["run"], ["create"])
    if not creates_container or not name or not is_known(name):
        return

    spans = list(command.spans[2:])
    lines = [Directive((CREATOR, command.name), command.mark)]
    while len(spans) > 1 and spans[0].text.startswith("-"):
        word, mark = spans.pop(0)
        option, equals, value = word.partition("=")
        is_switch = _SWITCH.fullmatch(word) or spans[0].text.startswith("--")
        if not equals and not is_switch:
            value = spans.pop(0).text
        lines += _option_to_keys(option, value, mark)

    # The options are followed by the image, and then by its command.
    for position, span in enumerate(spans):
        key = "image" if position == 0 else "command"
        lines.append(Directive((key, span.text), span.mark))
    yield Directive((name,), command.mark, tuple(lines))


def _option_to_keys(option: str, value: str, mark: Mark) -> Sequence[Directive]:
    if option not in _KEYS:
        return []

    if option == "--mount":
        paths = re.findall(r"\b(?:source|src|target|dst|destination)=([^,]*)", value)
        value = ":".join(paths)

    line = Directive((_KEYS[option], value), mark)
    if option == "--ip":
        network = Directive(("net",), mark, (line,))
        return [Directive(("networks",), mark, (network,))]
    return [line]
