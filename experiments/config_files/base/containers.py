"""A container's image, commands and environment, from which a program derives its settings."""

import posixpath
import re
import shlex
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Final, Literal, NamedTuple

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.shell.files import Files, Span, Text, is_below, lines_at
from sengu.experiments.config_files.base.shell.interpreter import BlindWrite, Shell
from sengu.experiments.config_files.base.shell.utilities import Command
from sengu.experiments.spec.errors import Mark

ENTRYPOINT: Final = "entrypoint"
"""A placeholder for the image's entrypoint, which receives any command that starts with a dash."""

_LAUNCHER: Final = re.compile(r".*(?:\.sh|entrypoint|wait.*|python[\d.]*|service|systemctl|ize)")
"""Wrapper commands, which start the program given in their arguments."""

_QUOTED: Final = re.compile(r"""\\.|"(?>\\.|[^"\\])*+"|'[^']*'""", re.DOTALL)
"""An escaped character, or a string in single or double quotes."""


Frequency = Literal["each start", "each pod", "once"]
"""The frequency of a start-up step. A restarted container keeps its pod, whose init containers do
not run again.
"""


class Mount(NamedTuple):
    """A file system in a container.

    Attributes:
        target: the directory or file at which it is mounted.
        source: a name that is the same in all containers that share it.
        is_temporary: whether its content is lost when the pod is replaced.
    """

    target: str
    mark: Mark
    source: str = ""
    is_read_only: bool = False
    is_temporary: bool = False


@dataclass(frozen=True)
class Container:
    """A service of a Compose file, or a container of a pod.

    Attributes:
        service: its entry in the file.
        image: the name of its image, without registry and tag, such as ``bitnami/redis``.
        variables: its environment, each variable with its value and position.
        files: its file system: mounts, the files of its image, and files that its commands write.
        directory: its working directory.
        start: its entrypoint and command, if they differ from those in ``service``.
        mounts: its file systems, as far as they are declared.
        before: the other steps of each start, such as init containers.
    """

    service: Directive
    image: str
    variables: Mapping[str, Directive]
    files: Files = field(default_factory=Files)
    directory: str = "/"
    start: Sequence[Span] = ()
    mounts: Sequence[Mount] = ()
    before: Sequence[Container] = ()

    @property
    def mark(self) -> Mark:
        """The position of the service."""
        return self.service.mark

    @property
    def extra_hosts(self) -> tuple[str, ...]:
        """The names in Compose's ``extra_hosts``, which is a list or a mapping."""
        listed = (re.split("[:=]", entry)[0] for entry in self.service.values("extra_hosts"))
        mapped = (line.words[0] for line in self.service.inside_of("extra_hosts"))
        return (*listed, *mapped)

    @property
    def variable_defaults(self) -> tuple[str, ...]:
        """The texts that stand in for unset variables in its command and environment."""
        lines = [*self.service.each("entrypoint"), *self.service.each("command")]
        lines += self.variables.values()
        return tuple(text for line in lines for text in line.mark.defaults)

    @cached_property
    def _shell(self) -> Shell:
        values = {name: line.value for name, line in self.variables.items()}
        return Shell(values, self.files, self.directory)

    @cached_property
    def commands(self) -> list[Command]:
        """The commands that the container runs, including those in its scripts."""
        words = [*self.start] or start_command(self.service, "entrypoint", "command", "args")
        if words and words[0].text.startswith("-"):
            words.insert(0, Span(ENTRYPOINT, words[0].mark))

        shell = self._shell
        shell.call(words)
        if any(command.name == "supervisord" for command in shell.commands):
            self._run_supervised_programs()
        start_commands = list(shell.commands)

        self._run_init_scripts()
        init_commands = shell.commands[len(start_commands) :]
        service_name = "".join(self.service.words[:1])
        return start_commands + [replace(command, host=service_name) for command in init_commands]

    def _run_supervised_programs(self) -> None:
        """Evaluate each ``command=`` line in supervisord's files."""
        for path in self.files.paths():
            if "supervisor" not in path:
                continue
            for text, mark in self.files.get(path) or ():
                if program := re.fullmatch(r"\s*command\s*=(.*)", text):
                    self._shell.run(lines_at(program[1], mark))

    def _run_init_scripts(self) -> None:
        """Evaluate what docker-entrypoint.sh of docker-library/mysql runs at the first start."""
        shell = self._shell
        for path in self.files.list_directory("/docker-entrypoint-initdb.d"):
            if path.endswith(".sh"):
                shell.call([Span("sh", self.mark), Span(path, self.mark)])
            elif path.endswith(".sql") and (sql := self.files.get(path)):
                client = Span("mysql", sql[0].mark)
                shell.commands.append(Command(spans=(client,), stdin=sql))

    def written_files(self) -> dict[str, Text]:
        """Return the container's in-memory files after its commands have been evaluated."""
        _ = self.commands
        return self.files.written

    @property
    def blind_writes(self) -> list[BlindWrite]:
        """The writes that each start makes, whatever the file held before."""
        _ = self.commands
        return self._shell.blind_writes

    def find_mount(self, path: str) -> Mount | None:
        """Return the innermost mount that has this path; the later of two at one target."""
        around = [mount for mount in self.mounts if is_below(path, mount.target)]
        return max(reversed(around), key=lambda mount: len(mount.target), default=None)

    def locate(self, path: str) -> str:
        """Return a name of a file that is the same in all containers that share its volume."""
        mount = self.find_mount(path)
        if mount is None or not mount.source:
            return path
        return posixpath.normpath(f"{mount.source}/{path.removeprefix(mount.target)}")

    def find_commands(self, executable: str) -> Iterator[Command]:
        """Yield the commands whose executable matches a pattern."""
        for command in self.commands:
            if command.host:
                continue

            spans = command.spans if _LAUNCHER.fullmatch(command.name) else command.spans[:1]
            for index, span in enumerate(spans):
                if re.fullmatch(rf"(?:.*/)?(?:{executable})", span.text):
                    yield replace(command, spans=command.spans[index:])
                    break

    def flags(self, executable: str) -> Iterator[Directive]:
        """Yield the ``--name=value`` flags of an executable, or else those of the entrypoint."""
        commands = list(self.find_commands(executable))
        if not commands:
            commands = list(self.find_commands(r".*entrypoint(?:\.sh)?"))
        argument_lists = [command.spans[1:] for command in commands]
        arguments = max(reversed(argument_lists), key=len, default=())

        for index, (word, mark) in enumerate(arguments):
            is_long_flag = re.match(r"--\w|-\w\w+-", word)
            if not is_long_flag:
                continue

            name, equals, value = word.lstrip("-").partition("=")
            next_word = arguments[index + 1].text if index + 1 < len(arguments) else ""
            if not equals and not next_word.startswith("-"):
                value = next_word
            value = value.strip("\"'")
            yield Directive((name, value) if value else (name,), mark)

    def setting(self, variable: str, *words: str, default: str = "") -> list[Directive]:
        """Convert an environment variable to a directive of ``words`` and the variable's value.

        The list is empty if the variable is unset and has no ``default``.
        """
        line = self.variables.get(variable)
        value = line.value if line and line.value else default
        if not value:
            return []

        mark = line.mark if line else self.mark
        return [Directive((*words, value), mark)]


def start_command(entry: Directive, *keys: str) -> list[Span]:
    """Return the words of the start command that is stored under ``keys``.

    A single string is split into words, unless it is a script for ``sh -c``.
    """
    words: list[Span] = []
    for key in keys:
        lines = [*entry.each(key)]
        is_script = bool(words) and re.fullmatch(r"-\w*c", words[-1].text)
        for line in lines:
            is_whole = len(lines) > 1 and not re.match(r"--[\w-]+ ", line.value)
            parts = [line.value] if is_script or is_whole else _split(line.value)
            words += (Span(word, line.mark) for word in parts)
    return words


def _split(text: str) -> list[str]:
    """Split a command as Compose does (``Parse`` of mattn/go-shellwords)."""
    joined = text.replace("\\\n", " ")
    try:
        return shlex.split(_QUOTED.sub(_unescape_expansions, joined))
    except ValueError:
        return text.split()


def _unescape_expansions(quoted: re.Match[str]) -> str:
    """Remove the backslash before a dollar or backtick in double quotes, which `shlex` keeps."""
    if not quoted[0].startswith('"'):
        return quoted[0]
    return re.sub(r"(\\\\)|\\([$`])", r"\1\2", quoted[0])
