"""Evaluate a shell script, and record its commands instead of running them.

This module has the simple commands and redirections; ``control_flow.py`` has the other statements.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from itertools import takewhile
from typing import TYPE_CHECKING, Final

from sengu.models.base.files.shell.control_flow import MOST_LINES, ControlFlow, Leave, source_of
from sengu.models.base.files.shell.expansion import is_known
from sengu.models.base.files.shell.files import Files, Span, Text, lines_at
from sengu.models.base.files.shell.utilities import UTILITIES, Command, unwrap

if TYPE_CHECKING:
    from tree_sitter import Node

_SHELLS: Final = ("sh", "bash", "ash", "dash", "zsh", "su", "source", ".", "eval")
_FLAG_C: Final = re.compile(r"-\w*c\w*")
"""``-c``, also among other flags: ``bash -ec``."""


class Shell(ControlFlow):
    """The state of a shell: its variables, its files, and the commands that it has started."""

    def __init__(self, variables: Mapping[str, str], files: Files, folder: str = "/") -> None:
        super().__init__(variables, files, folder)
        self.commands: list[Command] = []
        self._host = ""

    def read(self, files: Sequence[str], stdin: Text = ()) -> Text | None:
        """Return the lines of these files, or else standard input; None if all are missing."""
        texts = [self.files.get(self.files.find(self.path(file))) for file in files]
        if files and all(text is None for text in texts):
            return None
        return tuple(line for text in texts or [stdin] for line in text or ())

    def write(self, file: str, text: Text, *, append: bool = False) -> None:
        """Write a file of the in-memory file system."""
        if not (path := self.path(file)).startswith("/dev/"):
            before = self.files.get(path) if append else None
            self._steps += len(text) // 10
            self.files.written[path] = (*(before or ()), *text)[:MOST_LINES]

    def _on_redirected_statement(self, node: Node, body: Node | None = None) -> bool | None:
        body = body or node.child_by_field_name("body")
        if body is not None and body.type == "list":  # the grammar binds a redirection too loosely
            return self._on_list(body, lambda last: self._on_redirected_statement(node, last))
        redirects = [child for child in node.named_children if child.type.endswith("_redirect")]
        if body is not None and body.type == "command":
            return self._on_command(body, redirects)
        return self._redirected(lambda: self._node(body) if body else None, redirects)

    def _redirected(self, action: Callable[[], bool | None], redirects: list[Node]) -> bool | None:
        """Call ``action`` with its input and output redirected."""
        inner = [child for redirect in redirects for child in redirect.named_children]
        stdin, target, sign = self._stdin, "", ""
        for redirect in (*redirects, *(child for child in inner if child.type == "file_redirect")):
            file = self.expander.word(source_of(redirect.child_by_field_name("destination")))
            if redirect.type == "heredoc_redirect":
                stdin = self._here_document(redirect)
            elif redirect.type == "herestring_redirect":
                stdin = lines_at(self.expander.word(source_of(redirect.children[-1])), self._mark)
            elif (kind := redirect.children[0].type) == "<":
                stdin = self.read([file]) or ()
            elif kind in (">", ">>", "&>", ">&"):
                target, sign = "/dev/fd" if kind == ">&" else file, kind
        result, output = self._captured(action, stdin)
        if target:
            self.write(target, output, append=sign == ">>")
        pipelines = [child for child in inner if child.type == "pipeline"]
        for pipeline in pipelines:
            self._on_pipeline(pipeline, output)
        if not target and not pipelines:
            self._stdout += output
        for redirect in redirects:  # what follows `<<EOF &&`
            self._sequence(redirect.children_by_field_name("right"))
        return result

    def _here_document(self, node: Node) -> Text:
        parts = {child.type: child for child in node.children}
        body = parts.get("heredoc_body")
        if body is None:
            return ()
        # The grammar ends it at any line that begins with the delimiter.
        delimiter = source_of(parts.get("heredoc_start")).strip("'\"\\")
        rest = self._script[body.start_point.row :]
        lines = takewhile(lambda line: line.text.strip() != delimiter, rest)
        is_quoted = re.search(r"['\"\\]", source_of(parts.get("heredoc_start")))
        expand = str if is_quoted else self.expander.text
        return tuple(
            line
            for text, mark in lines
            for line in lines_at(expand(text.lstrip("\t") if "<<-" in parts else text), mark)
        )

    def _on_command(self, node: Node, redirects: Sequence[Node] = ()) -> bool | None:
        self._sequence([child for child in node.children if child.type == "variable_assignment"])
        words = [*node.children_by_field_name("name"), *node.children_by_field_name("argument")]
        for redirect in redirects:  # the grammar takes words after a file for further files
            words += redirect.children_by_field_name("argument")
            words += redirect.children_by_field_name("destination")[1:]
        spans = self._spans(words)
        all_redirects = [*node.children_by_field_name("redirect"), *redirects]
        return (
            self._redirected(lambda: self.call(spans), all_redirects)
            if all_redirects
            else self.call(spans)
        )

    def call(self, words: Sequence[Span]) -> bool | None:
        """Evaluate a command whose words are expanded."""
        spans, host = unwrap(words)
        if not spans:
            return None
        command = Command(tuple(spans), self._stdin, host or self._host, self.folder)
        if command.name in self._functions:
            return self._enter(*self._functions[command.name], command.arguments)
        if command.name in ("test", "true", "false", ":"):
            return self._test(command.arguments) if command.arguments else command.name != "false"
        if self._builtin(command):
            return None
        values = {name: " ".join(values) for name, values in self.variables.items()}
        command = replace(command, variables=values)
        if command.name in UTILITIES:
            output = UTILITIES[command.name](self, command)
            self._stdout += lines_at("${output}", command.mark) if output is None else output
        elif not self._start_script(command):
            self.commands.append(command)
        if words[0].text == "exec" and not self._uncertain_branches and self._depth:
            raise Leave("exit")
        return None

    def _builtin(self, command: Command) -> bool:
        """Evaluate a builtin that changes the shell's state; return whether it is one."""
        match command.name, command.arguments:
            case "exit" | "return" | "break" | "continue", codes:
                # A script that gives up lacks something that its real environment has.
                if self._depth and not self._uncertain_branches and codes in ([], ["0"]):
                    raise Leave(command.name)
            case "cd", [*_, folder]:
                self.folder = self.path(folder) if is_known(folder) else self.folder
            case "set", ["--", *arguments]:
                self.variables["@"] = arguments
            case "shift", _ if "@" in self.variables:
                self.variables["@"] = self.variables["@"][1:]
            case "read", _:
                self.variables |= {name: [f"${{{name}}}"] for name in command.operands}
            case "let", [expression]:
                self.expander.arithmetic(expression)
            case _:
                return False
        return True

    def _start_script(self, command: Command) -> bool:
        """Evaluate ``sh -c``, ``source`` or a script among the files; return whether it is one."""
        if command.name.startswith("wait"):  # wait-for-it.sh: its arguments say what it starts
            return False
        is_shell = command.name in _SHELLS
        spans, script = _shell_operands(command) if is_shell else (command.spans, None)
        if script is None:
            path = self.files.find(self.path(spans[0].text))
            script = self.files.get(path)
            if not script or not (is_shell or _is_shell_script(path, script[0].text)):
                return False
            self.variables.setdefault("0", [path])
        is_sourced = command.name in ("source", ".", "eval")
        outer_host, outer_folder = self._host, self.folder
        self._host = command.host
        self.run(script, None if is_sourced else [span.text for span in spans[1:]])
        self._host = outer_host
        if not is_sourced:
            self.folder = outer_folder
        return True


def _shell_operands(command: Command) -> tuple[tuple[Span, ...], Text | None]:
    """Return the operands of a shell, and its script; None if the first operand names the file."""
    flags = (place for place, span in enumerate(command.spans) if _FLAG_C.fullmatch(span.text))
    inline_at = 0 if command.name == "eval" else next(flags, None)
    words = command.spans[(inline_at or 0) + 1 :]
    operands = tuple(span for span in words if not span.text.startswith("-"))
    if not operands:
        return (), command.stdin
    if command.name == "eval":
        operands = (Span(" ".join(command.arguments), command.mark),)
    return operands, None if inline_at is None else lines_at(*operands[0])


def _is_shell_script(path: str, first_line: str) -> bool:
    return path.endswith(".sh") or re.match(r"#!.*sh\b", first_line) is not None
