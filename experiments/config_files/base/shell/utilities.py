"""Emulate the utilities that scripts use to write files, and unwrap commands such as ``sudo``.

Sources: POSIX.1-2017, "Utilities" (cat, cp, cut, echo, expr, printf, sed, tee); GNU coreutils (seq)
and gettext (envsubst); the references of ``docker exec``, ``kubectl exec`` and ssh(1).
"""

import posixpath
import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.gaps import attach_gap
from sengu.experiments.config_files.base.shell.expansion import (
    MAX_WORDS,
    compile_pattern,
    is_known,
    unescape,
)
from sengu.experiments.config_files.base.shell.files import (
    Span,
    Text,
    first_gap,
    join_lines,
    lines_at,
    taint_lines,
)
from sengu.experiments.config_files.base.shell.sed import sed
from sengu.experiments.spec.errors import Mark

if TYPE_CHECKING:
    from sengu.experiments.config_files.base.shell.interpreter import Shell


@dataclass(frozen=True)
class Command:
    """A command that a script starts, with its words expanded.

    Attributes:
        spans: its words with their positions.
        stdin: what is piped or redirected into it.
        host: the container, pod or host of ``docker exec``, ``kubectl exec`` or ``ssh``.
        directory: its working directory.
        variables: the shell's variables when the command starts.
        is_output_used: whether a variable, a file or another command gets its output, other than
            in the test of a loop that waits.
        tested_files: the files, missing so far, whose existence decides whether it runs.
    """

    spans: tuple[Span, ...]
    stdin: Text = ()
    host: str = ""
    directory: str = "/"
    variables: Mapping[str, str] = field(default_factory=dict)
    is_output_used: bool = False
    tested_files: tuple[str, ...] = ()

    @property
    def name(self) -> str:
        """The base name of the executable."""
        return posixpath.basename(self.spans[0].text)

    @property
    def mark(self) -> Mark:
        """The position of the command in the user's files."""
        return self.spans[0].mark

    @property
    def arguments(self) -> list[str]:
        """The words after the executable."""
        return [span.text for span in self.spans[1:]]

    @property
    def operands(self) -> list[str]:
        """The arguments that are not options."""
        return [word for word in self.arguments if not word.startswith("-")]

    def option(self, *names: str) -> str:
        """Return the value of ``-h HOST``, ``-hHOST``, ``--host HOST`` or ``--host=HOST``."""
        words = self.arguments
        for word, next_word in zip(words, [*words[1:], ""], strict=False):
            for name in names:
                if word == name:
                    return next_word
                prefix = name if len(name) == 2 else f"{name}="
                if word.startswith(prefix):
                    return word.removeprefix(prefix)
        return ""


# These patterns match a command line in which each word ends in NUL.
# Any number of options; format() takes the letters of the short ones that have a value.
_OPTIONS: Final = (
    r"(?:(?:-[{}]|--(?:user|env|workdir|namespace|container|index|file))\0[^\0]*\0|-[^\0]*\0)*"
)
# The words before a wrapped command: `sudo`, `gosu USER`, `docker exec CONTAINER`, `ssh HOST`,
# `NAME=value` and the like.
_WRAPPER: Final = re.compile(
    r"(?:[^\0]*/)?(?:"
    rf"(?:exec|nohup|env|sudo|time|command|tini|dumb-init|setsid|winpty)\0{_OPTIONS.format('u')}"
    rf"|(?:gosu|su-exec|timeout|chroot)\0{_OPTIONS.format('s')}[^\0]*\0"
    rf"|(?:(?:docker|podman)(?:[\0-]compose)?|kubectl|oc)\0{_OPTIONS.format('fnp')}exec\0"
    rf"{_OPTIONS.format('uewnc')}(?P<inside>[^\0]+)\0{_OPTIONS.format('nc')}"
    rf"|ssh\0{_OPTIONS.format('iopl')}(?:[^\0@]*@)?(?P<remote>[^\0]+)\0"
    r")|\w+=[^\0]*\0"
)


def unwrap(spans: Sequence[Span]) -> tuple[Sequence[Span], str]:
    """Strip ``sudo``, ``exec``, ``docker exec`` and the like; also return the host, if any."""
    host = ""
    while match := _WRAPPER.match("".join(f"{span.text}\0" for span in spans)):
        wrapper_length = match[0].count("\0")
        spans = spans[wrapper_length:]
        host = match["inside"] or match["remote"] or host

        is_remote_script = match["remote"] and spans and " " in spans[0].text
        if is_remote_script:
            mark = spans[0].mark
            spans = [Span("sh", mark), Span("-c", mark), *spans]
    return spans, host


def _echo(shell: Shell, command: Command) -> Text:
    words = command.arguments
    gap = command.mark.gap
    if words and re.fullmatch(r"-[neE]+", words[0]):
        flags, *words = words
        if "n" in flags and gap is None:
            gap = shell.make_gap("echo -n", hides_lines=True)

    text = unescape(" ".join(words))
    return lines_at(text, attach_gap(command.mark, gap))


def format_values(pattern: str, values: Sequence[str]) -> str | None:
    """Return the output of ``printf``; None if its format is not implemented."""
    if re.search(r"%[^sdb]", pattern):
        return None

    *prefixes, ending = re.split(r"%[sdb]", unescape(pattern))
    text = ""
    # The format is repeated until all values are used.
    for start in range(0, max(len(values), 1), max(len(prefixes), 1)):
        remaining = iter(values[start:])
        text += "".join(prefix + next(remaining, "") for prefix in prefixes) + ending
    return text


def _printf(shell: Shell, command: Command) -> Text | None:
    pattern, *values = command.arguments or [""]
    text = format_values(pattern, values)
    if text is None:
        return None

    lacks_newline = not text.endswith("\n") and "\n" not in text.strip()
    gap = command.mark.gap
    if lacks_newline and gap is None:
        gap = shell.make_gap("printf without a final newline", hides_lines=True)
    return lines_at(text, attach_gap(command.mark, gap))


def _tee(shell: Shell, command: Command) -> Text:
    appends = "-a" in command.arguments or "--append" in command.arguments
    for file in command.operands:
        shell.write(file, command.stdin, append=appends)
    return command.stdin


def _copy(shell: Shell, command: Command) -> Text:
    *sources, target = map(shell.path, command.operands or [""])
    keeps_target = any(flag in command.arguments for flag in ("-n", "--no-clobber", "-u"))
    shell.inspected.update(sources)
    if keeps_target:
        shell.inspected.add(target)

    for source in sources:
        text = shell.files.get(shell.files.find(source))
        if text is None:
            _copy_directory(shell, source, target)
            continue

        if not shell.gap:
            text = taint_lines(text, command.mark.gap)
        if keeps_target and shell.files.get(target):
            gap = shell.make_gap("cp onto an existing file", hides_lines=True)
            text = taint_lines(text, gap)

        name = posixpath.basename(source)
        is_file = "." in posixpath.basename(target).removesuffix(".d") or "." not in name
        into_directory = len(sources) > 1 or command.operands[-1].endswith("/") or not is_file
        destination = posixpath.join(target, name) if into_directory else target
        shell.write(destination, text)
    return ()


def _copy_directory(shell: Shell, source: str, target: str) -> None:
    """Mount a directory's real files at ``target``, and copy its in-memory files there."""
    shell.files.mounts += [(target, real) for real in shell.files.real_paths(source)]
    for path, lines in list(shell.files.written.items()):
        if path.startswith(f"{source}/"):
            shell.write(target + path.removeprefix(source), lines)


def _remove(shell: Shell, command: Command) -> Text:
    for operand in command.operands:
        path = shell.path(operand)
        if shell.files.get(path):
            shell.write(path, ())
    return ()


def _envsubst(shell: Shell, command: Command) -> Text:
    variable = re.compile(r"\$(?:\{(\w+)\}|(\w+))")
    selected = {"".join(groups) for groups in variable.findall(" ".join(command.operands))}

    def value(match: re.Match[str]) -> str:
        name = match[1] or match[2]
        is_selected = not selected or name in selected
        return command.variables.get(name, match[0]) if is_selected else match[0]

    lines: list[Span] = []
    for text, mark in command.stdin:
        gaps = (shell.variable_gap("".join(groups)) for groups in variable.findall(text))
        gap = next(filter(None, gaps), None)
        substituted = variable.sub(value, text)
        lines += lines_at(substituted, attach_gap(mark, gap))
    return tuple(lines)


def _seq(shell: Shell, command: Command) -> Text | None:
    if not command.operands or not all(re.fullmatch(r"\d{1,9}", word) for word in command.operands):
        return None

    *leading, last = map(int, command.operands)
    first = leading[0] if leading else 1
    step = leading[1] if len(leading) > 1 else 1
    numbers = range(first, last + 1, step or 1)[:MAX_WORDS]
    return tuple(Span(str(number), command.mark) for number in numbers)


def _filter(shell: Shell, command: Command) -> Text | None:
    """Evaluate the filters that extract a pod's number from its name, for one line of input."""
    text = join_lines(command.stdin)
    if len(command.stdin) != 1 or not is_known(text):
        return None

    words = " ".join(command.arguments)
    fields = text.split(command.option("-d", "-F") or None)
    # cut -f2, awk '{print $NF}'
    column = re.search(r"(?:-f ?|(?:^| )\{ *print \$)(NF|[1-9])(?: *;? *\}$|$| -)", words)
    pattern = compile_pattern("".join(command.operands[:1]))

    match command.name:
        case "cut" | "awk" if column:
            output = fields[-1:] if column[1] == "NF" else fields[int(column[1]) - 1 :][:1]
        case "rev":
            output = [text[::-1]]
        case "tr" if re.fullmatch(r"-(?:dc|cd) (?:\[?0-9\]?|\[:digit:\])", words):
            output = [re.sub(r"\D", "", text)]
        case "grep" if pattern and re.search(r"-\w*o", words):
            output = [match[0] for match in pattern.finditer(text[:MAX_WORDS]) if match[0]]
        case _:
            return None

    mark = attach_gap(command.mark, first_gap(command.stdin))
    return lines_at("\n".join(output), mark)


def _expr(shell: Shell, command: Command) -> Text | None:
    number = shell.expander.evaluate_arithmetic(" ".join(command.arguments))
    return None if number is None else lines_at(str(number), command.mark)


def _hostname(shell: Shell, command: Command) -> Text:
    return lines_at(shell.expander.expand_word("$HOSTNAME"), command.mark)


def _dirname(shell: Shell, command: Command) -> Text:
    path = command.operands[0] if command.operands else ""
    return lines_at(posixpath.dirname(path) or ".", command.mark)


UTILITIES: Final[Mapping[str, Callable[[Shell, Command], Text | None]]] = {
    "cat": lambda shell, command: shell.read(command.operands, command.stdin),
    "echo": _echo,
    "printf": _printf,
    "tee": _tee,
    **dict.fromkeys(("cp", "mv", "ln"), _copy),
    "rm": _remove,
    "envsubst": _envsubst,
    "sed": sed,
    "seq": _seq,
    **dict.fromkeys(("cut", "awk", "rev", "tr", "grep"), _filter),
    "hostname": _hostname,
    "expr": _expr,
    "pwd": lambda shell, command: lines_at(shell.directory, command.mark),
    "dirname": _dirname,
}
"""The evaluator of each utility. It returns the output, or None if that is unknown."""
