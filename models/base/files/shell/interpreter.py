"""Evaluate a shell script, and record its commands instead of running them.

This module has the simple commands and redirections; ``control_flow.py`` has the other statements.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from itertools import takewhile
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.models.base.files.errors import Mark
from sengu.models.base.files.gaps import Gap, attach_gap
from sengu.models.base.files.shell.control_flow import MAX_LINES, ControlFlow, Jump, node_text
from sengu.models.base.files.shell.expansion import is_known
from sengu.models.base.files.shell.files import (
    Files,
    Span,
    Text,
    first_gap,
    is_below,
    lines_at,
    taint_lines,
)
from sengu.models.base.files.shell.utilities import UTILITIES, Command, unwrap

if TYPE_CHECKING:
    from tree_sitter import Node

_SHELLS: Final = ("sh", "bash", "ash", "dash", "zsh", "su", "source", ".", "eval")
_FLAG_C: Final = re.compile(r"-\w*c\w*")
"""``-c``, also among other flags: ``bash -ec``."""

_READ_ONLY_COMMANDS: Final = re.compile(
    r"ch(?:mod|own|grp)|ls|stat|touch|mkdir|diff|head|tail|wc|sha\d+sum|md5sum|log\w*|wait.*"
    r"|docker.*|podman|kubectl|scp|systemctl|supervisor\w+|.*entrypoint.*|.*\.sh|(?:redis|valkey"
    r"|keydb|mysql|maria|patroni|postgres|psql|etcd|consul|haproxy|keepalived|proxysql|orchestrator"
    r"|garbd|pgbouncer|dnsmasq|vip-manager).*"
)
"""Commands that leave the settings in a file unchanged. Any other may edit its operands."""


class BlindWrite(NamedTuple):
    """An unconditional write to a file that the script has neither read nor tested."""

    path: str
    mark: Mark
    lines: Text
    appends: bool


class Shell(ControlFlow):
    """The state of a shell: its variables, its files, and the commands that it has started."""

    def __init__(self, variables: Mapping[str, str], files: Files, directory: str = "/") -> None:
        super().__init__(variables, files, directory)
        self.commands: list[Command] = []
        self.blind_writes: list[BlindWrite] = []
        self._host = ""
        self._unknown_outputs: list[Gap] = []

    def read(self, files: Sequence[str], stdin: Text = ()) -> Text | None:
        """Return the lines of these files, or else standard input; None if all are missing."""
        self.inspected.update(map(self.path, files))
        texts = [self.files.get(self.files.find(self.path(file))) for file in files]
        if files and all(text is None for text in texts):
            return None
        return tuple(line for text in texts or [stdin] for line in text or ())

    def write(self, file: str, text: Text, *, append: bool = False) -> None:
        """Write a file of the in-memory file system."""
        if (path := self.path(file)).startswith("/dev/"):
            return
        if not (self.gap or any(is_below(path, other) for other in self.inspected)):
            self.blind_writes.append(BlindWrite(path, self._mark, text, append))

        old_lines = self.files.get(path) or ()
        self._steps += len(text) // 10
        if append:
            text = (*old_lines, *taint_lines(text, self.gap))
        elif self.gap:
            text = taint_changed_lines(old_lines, text, self.gap)
        self.files.written[path] = text[:MAX_LINES]

    def variable_gap(self, name: str) -> Gap | None:
        """Return the gap that applies when a child process reads a variable, if any."""
        if name in self.variables and name not in self._exported:
            return self.make_gap(f"{name}, which is not exported")
        return self.expander.gaps.get(name)

    def _on_redirected_statement(self, node: Node, body: Node | None = None) -> bool | None:
        body = body or node.child_by_field_name("body")
        if body is not None and body.type == "list":  # the grammar binds a redirection too loosely
            return self._on_list(body, lambda last: self._on_redirected_statement(node, last))
        redirects = [child for child in node.named_children if child.type.endswith("_redirect")]
        if body is not None and body.type == "command":
            return self._on_command(body, redirects)
        return self._run_redirected(lambda: self._evaluate_node(body) if body else None, redirects)

    def _run_redirected(
        self, action: Callable[[], bool | None], redirects: list[Node]
    ) -> bool | None:
        """Call ``action`` with its input and output redirected."""
        inner = [child for redirect in redirects for child in redirect.named_children]
        stdin, target, sign = self._stdin, "", ""
        is_exec = any(re.match(r"exec *\d?>", node_text(node.parent)) for node in redirects)
        for redirect in (*redirects, *(child for child in inner if child.type == "file_redirect")):
            file = self.expander.expand_word(node_text(redirect.child_by_field_name("destination")))
            if redirect.type == "heredoc_redirect":
                stdin = self._read_here_document(redirect)
            elif redirect.type == "herestring_redirect":
                self.expander.gap = None
                word = self.expander.expand_word(node_text(redirect.children[-1]))
                stdin = lines_at(word, attach_gap(self._mark, self.expander.gap))
            elif (kind := _redirect_operator(redirect)) == "<":
                stdin = self.read([file]) or ()
            elif kind in (">", ">|", ">>", "&>", "&>>", ">&"):
                target, sign = "/dev/fd" if kind == ">&" else file, kind
        outer, self._unknown_outputs = self._unknown_outputs, []
        result, output = self._capture_output(action, stdin)
        unknown_outputs, self._unknown_outputs = self._unknown_outputs, outer
        self._unknown_outputs += [] if target else unknown_outputs[:1]
        if target:
            self.write(target, output, append=sign.endswith(">>"))
            if is_exec:
                unknown_outputs.append(self.make_gap("exec with a redirection", hides_lines=True))
            for gap in unknown_outputs[:1]:
                self.files.taint(self.path(target), gap)
        pipelines = [child for child in inner if child.type == "pipeline"]
        for pipeline in pipelines:
            self._on_pipeline(pipeline, output)
        if not target and not pipelines:
            self._stdout += output
        for redirect in redirects:  # what follows `<<EOF &&`
            self._evaluate_sequence(redirect.children_by_field_name("right"))
        return result

    def _read_here_document(self, node: Node) -> Text:
        parts = {child.type: child for child in node.children}
        body = parts.get("heredoc_body")
        if body is None:
            return ()
        # The grammar wrongly ends a here-document at any line that begins with the delimiter.
        delimiter = node_text(parts.get("heredoc_start")).strip("'\"\\")
        rest = self._script[body.start_point.row :]
        lines = takewhile(lambda line: line.text.strip() != delimiter, rest)
        is_quoted = re.search(r"['\"\\]", node_text(parts.get("heredoc_start")))
        expand = str if is_quoted else self.expander.expand_text
        body_lines: list[Span] = []
        for text, mark in lines:
            self.expander.gap = None
            expanded = expand(text.lstrip("\t") if "<<-" in parts else text)
            body_lines += lines_at(expanded, attach_gap(mark, self.expander.gap))
        return tuple(body_lines)

    def _on_command(self, node: Node, redirects: Sequence[Node] = ()) -> bool | None:
        assignments = [child for child in node.children if child.type == "variable_assignment"]
        if not assignments:
            return self._run_command(node, redirects, ())
        with self.subshell():  # NAME=value applies to this command only
            result = self._run_command(node, redirects, assignments)
            unknown = {
                name: value for name, value in self.variables.items() if value == [f"${{{name}}}"]
            }
        self.variables |= unknown  # IFS=, read a b
        return result

    def _run_command(
        self, node: Node, redirects: Sequence[Node], assignments: Sequence[Node]
    ) -> bool | None:
        words = [*node.children_by_field_name("name"), *node.children_by_field_name("argument")]
        for redirect in redirects:  # the grammar parses later words as more files
            words += redirect.children_by_field_name("argument")
            words += redirect.children_by_field_name("destination")[1:]
        spans = self._expand_words(words)
        self._evaluate_sequence(assignments)
        self._exported |= {node_text(child.child_by_field_name("name")) for child in assignments}
        all_redirects = [*node.children_by_field_name("redirect"), *redirects]
        return (
            self._run_redirected(lambda: self.call(spans), all_redirects)
            if all_redirects
            else self.call(spans)
        )

    def call(self, words: Sequence[Span]) -> bool | None:
        """Evaluate a command whose words are already expanded."""
        spans, host = unwrap(words)
        if not spans:
            return None
        for word in words[: len(words) - len(spans)]:  # env NAME=value
            if (variable := re.fullmatch(r"(\w+)=(.*)", word.text)) and not host:
                self.assign(variable[1], [variable[2]], word.mark.gap)
                self._exported.add(variable[1])
        command = Command(tuple(spans), self._stdin, host or self._host, self.directory)
        if command.name in self._functions:
            self._propagate_gap(command.spans[1:])
            return self._enter(*self._functions[command.name], command.arguments)
        if command.name in ("test", "true", "false", ":"):
            return self._test(command.arguments) if command.arguments else command.name != "false"
        if self._try_builtin(command):
            return None
        values = {name: " ".join(values) for name, values in self.variables.items()}
        command = replace(command, variables=values)
        if command.name in UTILITIES:
            self._run_utility(command)
        elif not self._try_script(command):
            self._record(command)
        if words[0].text == "exec":
            self._jump("exit")
        return None

    def _propagate_gap(self, arguments: Sequence[Span]) -> None:
        """Propagate the gap of a call's arguments to the positional parameters."""
        gap = first_gap(arguments)
        self.expander.gaps.pop("@", None)
        self.expander.gaps |= {"@": gap} if gap else {}

    def _run_utility(self, command: Command) -> None:
        first, *others = command.spans
        gap = first_gap(reversed(command.spans))
        command = replace(command, spans=(Span(first.text, attach_gap(first.mark, gap)), *others))
        output = UTILITIES[command.name](self, command)
        if output is None:
            self._record_unknown_output(command)
            output = lines_at("${output}", command.mark)
        self._stdout += output

    def _record(self, command: Command) -> None:
        """Record a command that is not evaluated."""
        self.commands.append(command)
        if command.name in ("source", "."):
            self.expander.unset_gap = self.make_gap("a sourced file that was not found")
            return
        gap = self._record_unknown_output(command)
        if not (command.host or _READ_ONLY_COMMANDS.fullmatch(command.name)):
            for path in map(self.path, command.operands):
                if self.files.get(path):
                    self.files.taint(path, gap)

    def _substitute_command(self, source: str) -> str:
        # Unknown output becomes a placeholder here, and reaches no redirection outside.
        outer, self._unknown_outputs = self._unknown_outputs, []
        text = super()._substitute_command(source)
        self._unknown_outputs = outer
        return text

    def _record_unknown_output(self, command: Command) -> Gap:
        """Record that the output of a command is unknown, and return the gap."""
        gap = self.make_gap(f"the command {command.name}", hides_lines=True)
        self._unknown_outputs.append(gap)
        if command.name == "awk" and "inplace" in command.operands:
            self.files.taint(self.path(command.operands[-1]), gap)
        return gap

    def _jump(self, keyword: str) -> None:
        """Leave a script, function or loop. If the condition is unknown, continue with a gap."""
        if self._depth and not self._uncertain_branches:
            raise Jump(keyword)
        if self._branch_gap:
            self._jump_gaps.setdefault(keyword, self._branch_gap)

    def _try_builtin(self, command: Command) -> bool:
        """Evaluate a builtin that changes the shell's state; return False for any other command."""
        match command.name, command.arguments:
            case "exit" | "return" | "break" | "continue", codes:
                # Ignore an exit with an error status, which is probably caused by something that
                # exists only in the script's real environment.
                if codes in ([], ["0"]) or command.name != "exit":
                    self._jump(command.name)
            case "cd", [*_, directory]:
                self.directory = self.path(directory) if is_known(directory) else self.directory
            case "set", ["--", *arguments]:
                self.assign("@", arguments, first_gap(command.spans))
            case "set", ["-a" | "+a" as flag] | ["-o" | "+o" as flag, "allexport"]:
                self._exports_all = flag.startswith("-")
            case "shift", count if "@" in self.variables:
                first = int(count[0][:9]) if count and count[0].isdecimal() else 1
                self.assign("@", self.variables["@"][first:], self.expander.gaps.get("@"))
            case ("read" | "mapfile" | "readarray" | "getopts", _) | ("printf", ["-v", *_]):
                self.variables |= {name: [f"${{{name}}}"] for name in command.operands}
            case "let", expressions:
                for expression in expressions:
                    self._calculate(expression)
            case _:
                return False
        return True

    def _try_script(self, command: Command) -> bool:
        """Evaluate ``sh -c``, ``source`` or a known script; return False for any other command."""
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
        outer_host, self._host = self._host, command.host
        script = taint_lines(script, None if self.gap else first_gap(spans[:1]))
        if is_sourced:
            self.run(script)
        else:
            with self.subshell():
                names = [name for name in self.variables if name[0].isalpha()]
                self.expander.gaps = {
                    name: gap for name in names if (gap := self.variable_gap(name))
                }
                self._propagate_gap(spans[1:])
                self.run(script, [span.text for span in spans[1:]])
        self._host = outer_host
        return True


def taint_changed_lines(old_lines: Text, new_lines: Text, gap: Gap) -> Text:
    """Attach a gap to the lines of a file that may or may not have been overwritten.

    Changed lines carry the gap. If lines were only removed, all the others carry it.
    """
    old = {line.text: line for line in old_lines}
    if {line.text for line in new_lines} < old.keys():
        return taint_lines(new_lines, replace(gap, hides_lines=True))
    return tuple(old.get(line.text) or taint_lines((line,), gap)[0] for line in new_lines)


def _redirect_operator(redirect: Node) -> str:
    """Return the operator of a redirection; ``1>`` is the same as ``>``."""
    return redirect.children[node_text(redirect.children[0]) == "1"].type


def _shell_operands(command: Command) -> tuple[tuple[Span, ...], Text | None]:
    """Return a shell's operands and its inline script. The script is None if it is in a file."""
    flags = (index for index, span in enumerate(command.spans) if _FLAG_C.fullmatch(span.text))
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
