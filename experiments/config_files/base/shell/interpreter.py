"""Evaluate a shell script, and record its commands instead of running them.

This module has the simple commands and redirections; ``control_flow.py`` has the other statements.
"""

import re
from collections.abc import Callable, Mapping, Sequence
from contextlib import nullcontext
from dataclasses import replace
from itertools import takewhile
from typing import Final, NamedTuple

lazy from tree_sitter import Node

from sengu.experiments.config_files.base.gaps import attach_gap
from sengu.experiments.config_files.base.shell.control_flow import (
    MAX_LINES,
    ControlFlow,
    Jump,
    field_text,
    node_text,
)
from sengu.experiments.config_files.base.shell.expansion import is_known
from sengu.experiments.config_files.base.shell.files import (
    Files,
    Span,
    Text,
    first_gap,
    is_below,
    lines_at,
    taint_lines,
)
from sengu.experiments.config_files.base.shell.utilities import UTILITIES, Command, unwrap
from sengu.experiments.spec.errors import Mark
from sengu.experiments.spec.gap import Gap

_SHELLS: Final = ("sh", "bash", "ash", "dash", "zsh", "su", "source", ".", "eval")
_FLAG_C: Final = re.compile(r"-\w*c\w*")
"""``-c``, also among other flags: ``bash -ec``."""

_READ_ONLY_COMMANDS: Final = re.compile(
    r"ch(?:mod|own|grp)|ls|stat|touch|mkdir|diff|head|tail|wc|sha\d+sum|md5sum|log\w*|wait.*"
    r"|docker.*|podman.*|kubectl|scp|systemctl|supervisor\w+|.*entrypoint.*|.*\.sh|(?:redis|valkey"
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
        if not files:
            return tuple(stdin)

        paths = [self.path(file) for file in files]
        self.inspected.update(paths)
        texts = [self.files.get(self.files.find(path)) for path in paths]
        existing = [text for text in texts if text is not None]
        if not existing:
            return None
        return tuple(line for text in existing for line in text)

    def write(self, file: str, text: Text, *, append: bool = False) -> None:
        """Write a file of the in-memory file system."""
        path = self.path(file)
        if path.startswith("/dev/"):
            return

        is_blind = not self.gap and not any(is_below(path, other) for other in self.inspected)
        if is_blind:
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
        inner = [*redirect.named_children for redirect in redirects]
        inner_redirects = [child for child in inner if child.type == "file_redirect"]
        stdin, target, appends = self._resolve_redirects(redirects + inner_redirects)

        outer_unknown_outputs = self._unknown_outputs
        self._unknown_outputs = []
        is_stored = bool(target) and not self.path(target).startswith("/dev/")
        with self._using_output(is_stored=True) if is_stored else nullcontext():
            result, output = self._capture_output(action, stdin)
        gap = self._unknown_outputs[0] if self._unknown_outputs else None
        self._unknown_outputs = outer_unknown_outputs

        if target:
            self.write(target, output, append=appends)
            is_exec = any(re.match(r"exec *\d?>", node_text(node.parent)) for node in redirects)
            if is_exec and gap is None:
                gap = self.make_gap("exec with a redirection", hides_lines=True)
            if gap:
                self.files.taint(self.path(target), gap)
        elif gap:
            self._unknown_outputs.append(gap)

        pipelines = [child for child in inner if child.type == "pipeline"]
        for pipeline in pipelines:
            self._on_pipeline(pipeline, output)
        if not target and not pipelines:
            self._stdout += output

        for redirect in redirects:  # what follows `<<EOF &&`
            self._evaluate_sequence(redirect.children_by_field_name("right"))
        return result

    def _resolve_redirects(self, redirects: Sequence[Node]) -> tuple[Text, str, bool]:
        """Return the input, the output file (empty if none), and whether to append to it."""
        stdin = self._stdin
        target = ""
        appends = False

        for redirect in redirects:
            file = self.expander.expand_word(field_text(redirect, "destination"))
            if redirect.type == "heredoc_redirect":
                stdin = self._read_here_document(redirect)
            elif redirect.type == "herestring_redirect":
                self.expander.gap = None
                word = self.expander.expand_word(node_text(redirect.children[-1]))
                stdin = lines_at(word, attach_gap(self._mark, self.expander.gap))
            elif (kind := _redirect_operator(redirect)) == "<":
                stdin = self.read([file]) or ()
            elif kind in (">", ">|", ">>", "&>", "&>>", ">&"):
                target = "/dev/fd" if kind == ">&" else file
                appends = kind.endswith(">>")

        return stdin, target, appends

    def _read_here_document(self, node: Node) -> Text:
        parts = {child.type: child for child in node.children}
        body = parts.get("heredoc_body")
        if body is None:
            return ()

        opening = node_text(parts.get("heredoc_start"))
        delimiter = opening.strip("'\"\\")
        is_quoted = re.search(r"['\"\\]", opening)

        # The grammar wrongly ends a here-document at any line that begins with the delimiter.
        rest = self._script[body.start_point.row :]
        lines = takewhile(lambda line: line.text.strip() != delimiter, rest)

        body_lines: list[Span] = []
        for line in lines:
            self.expander.gap = None
            text = line.text.lstrip("\t") if "<<-" in parts else line.text
            if not is_quoted:
                text = self.expander.expand_text(text)
            body_lines += lines_at(text, attach_gap(line.mark, self.expander.gap))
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
        self._exported.update(field_text(child, "name") for child in assignments)

        all_redirects = [*node.children_by_field_name("redirect"), *redirects]
        if all_redirects:
            return self._run_redirected(lambda: self.call(spans), all_redirects)
        return self.call(spans)

    def call(self, words: Sequence[Span]) -> bool | None:
        """Evaluate a command whose words are already expanded."""
        spans, host = unwrap(words)
        if not spans:
            return None
        if not host:
            wrapper_words = words[: len(words) - len(spans)]
            self._export_assignments(wrapper_words)

        command = Command(
            spans=tuple(spans),
            stdin=self._stdin,
            host=host or self._host,
            directory=self.directory,
            is_output_used=self._is_output_used,
            tested_files=(*self._branch_files, *self._exit_files),
        )
        if command.name in self._functions:
            self._propagate_gap(command.spans[1:])
            body, script = self._functions[command.name]
            return self._enter(body, script, command.arguments)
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

    def _export_assignments(self, words: Sequence[Span]) -> None:
        """Set and export the variables of ``env NAME=value``."""
        for word in words:
            if assignment := re.fullmatch(r"(\w+)=(.*)", word.text):
                name, value = assignment.groups()
                self.assign(name, [value], word.mark.gap)
                self._exported.add(name)

    def _propagate_gap(self, arguments: Sequence[Span]) -> None:
        """Propagate the gap of a call's arguments to the positional parameters."""
        gap = first_gap(arguments)
        self.expander.gaps.pop("@", None)
        if gap:
            self.expander.gaps["@"] = gap

    def _run_utility(self, command: Command) -> None:
        first, *others = command.spans
        gap = first_gap(reversed(command.spans))
        executable = Span(first.text, attach_gap(first.mark, gap))
        command = replace(command, spans=(executable, *others))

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
        may_edit_operands = not command.host and not _READ_ONLY_COMMANDS.fullmatch(command.name)
        if may_edit_operands:
            for path in map(self.path, command.operands):
                if self.files.get(path):
                    self.files.taint(path, gap)

    def _substitute_command(self, source: str) -> str:
        # Unknown output becomes a placeholder here, and reaches no redirection outside.
        outer = self._unknown_outputs
        self._unknown_outputs = []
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
        if keyword in ("exit", "return"):
            self._exit_files = tuple({*self._exit_files, *self._branch_files})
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
                if is_known(directory):
                    self.directory = self.path(directory)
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

        if not self.gap:
            script = taint_lines(script, first_gap(spans[:1]))

        outer_host = self._host
        self._host = command.host
        if command.name in ("source", ".", "eval"):
            self.run(script)
        else:
            self._run_child_shell(script, arguments=spans[1:])
        self._host = outer_host
        return True

    def _run_child_shell(self, script: Text, arguments: Sequence[Span]) -> None:
        """Evaluate a script as a child process, in which unexported variables are uncertain."""
        with self.subshell():
            gaps = {}
            for name in self.variables:
                if name[0].isalpha() and (gap := self.variable_gap(name)):
                    gaps[name] = gap
            self.expander.gaps = gaps

            self._propagate_gap(arguments)
            self.run(script, [span.text for span in arguments])


def taint_changed_lines(old_lines: Text, new_lines: Text, gap: Gap) -> Text:
    """Attach a gap to the lines of a file that may or may not have been overwritten.

    Changed lines carry the gap. If lines were only removed, all the others carry it.
    """
    old = {line.text: line for line in old_lines}
    has_only_removals = {line.text for line in new_lines} < old.keys()
    if has_only_removals:
        return taint_lines(new_lines, replace(gap, hides_lines=True))

    return tuple(old.get(line.text, line) for line in taint_lines(new_lines, gap))


def _redirect_operator(redirect: Node) -> str:
    """Return the operator of a redirection; ``1>`` is the same as ``>``."""
    names_stdout = node_text(redirect.children[0]) == "1"
    return redirect.children[1 if names_stdout else 0].type


def _shell_operands(command: Command) -> tuple[tuple[Span, ...], Text | None]:
    """Return a shell's operands and its inline script. The script is None if it is in a file."""
    flags = (index for index, span in enumerate(command.spans) if _FLAG_C.fullmatch(span.text))
    inline_at = 0 if command.name == "eval" else next(flags, None)
    words = command.spans[(inline_at or 0) + 1 :]
    operands = tuple(span for span in words if not span.text.startswith("-"))
    if not operands:
        return (), command.stdin
    if inline_at is None:
        return operands, None

    if command.name == "eval":
        operands = (Span(" ".join(command.arguments), command.mark),)
    script = operands[0]
    return operands, lines_at(script.text, script.mark)


def _is_shell_script(path: str, first_line: str) -> bool:
    return path.endswith(".sh") or re.match(r"#!.*sh\b", first_line) is not None
