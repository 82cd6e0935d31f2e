"""Follow the control flow of a shell script, and record its commands instead of running them.

Where a condition is known only at run time, both branches are followed, and a loop runs once.
tree-sitter-bash gives the structure; words are expanded from their source text, because its trees
miss some expansions in here-documents.
"""

from __future__ import annotations

import contextlib
import fnmatch
import posixpath
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cache, lru_cache
from itertools import takewhile
from typing import TYPE_CHECKING, Final

from sengu.models.base.files.errors import Mark
from sengu.models.base.files.shell.conditions import both, either, evaluate, negated
from sengu.models.base.files.shell.expansion import Expander, is_known
from sengu.models.base.files.shell.files import Files, Span, Text, joined, lines_at
from sengu.models.base.files.shell.utilities import UTILITIES, Command, unwrap

if TYPE_CHECKING:
    from tree_sitter import Node, Parser

_MOST_STEPS: Final = 20_000
_MOST_LINES: Final = 20_000
_MOST_DEPTH: Final = 12
_SHELLS: Final = ("sh", "bash", "ash", "dash", "zsh", "su", "source", ".", "eval")
_LOOKUP: Final = re.compile(
    r"\s*(?:getent\s+\w+|dig(?:\s+\+\w+)*|nslookup|host|ping(?:\s+-\w\s*\d*)*"
    r"|(?:sudo\s+)?docker\s+inspect(?:\s+(?:-f|--format)[ =](?:'[^']*'|\"[^\"]*\"))?)\s+([^\s|]+)"
)
"""Commands that resolve a name. The name stands for its address."""


class _Leave(Exception):
    """``exit``, ``return``, ``break`` or ``continue``."""


@cache
def _parser() -> Parser:
    import tree_sitter_bash
    from tree_sitter import Language, Parser

    return Parser(Language(tree_sitter_bash.language()))


@lru_cache(maxsize=64)
def _parse(source: str) -> Node:
    return _parser().parse(f"{source}\n".encode(errors="replace")).root_node


def _source(node: Node | None) -> str:
    return ((node and node.text) or b"").decode(errors="replace")


class Shell:
    """The state of a shell: its variables, its files, and the commands that it has started."""

    def __init__(self, variables: Mapping[str, str], files: Files, folder: str = "/") -> None:
        self.variables = {name: [value] for name, value in variables.items()}
        self.files = files
        self.folder: str = folder
        self.commands: list[Command] = []
        self.expander: Expander = Expander(self.variables, self._substitution)
        self._functions: dict[str, tuple[Node, Text]] = {}
        self._script: Text = ()
        self._mark = Mark("", 1, 1)
        self._stdin: Text = ()
        self._stdout: list[Span] = []
        self._host = ""
        self._steps = self._depth = self._doubt = 0

    def path(self, word: str) -> str:
        """Return the absolute path of a word."""
        return posixpath.normpath(posixpath.join(self.folder, word))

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
            self.files.written[path] = (*(before or ()), *text)[:_MOST_LINES]

    def run(self, script: Text, arguments: Sequence[str] | None = None) -> None:
        """Evaluate a script; without ``arguments`` it has those of its caller."""
        self._enter(_parse(joined(script)), script, arguments)

    def _enter(self, node: Node, script: Text, arguments: Sequence[str] | None) -> bool | None:
        if self._depth >= _MOST_DEPTH or not script:
            return None
        before = self._script, self.variables.get("@"), self._doubt
        self._script, self._depth, self._doubt = script, self._depth + 1, 0
        self.variables |= {} if arguments is None else {"@": [*arguments]}
        with contextlib.suppress(_Leave, RecursionError):
            self._node(node)
        self.variables.pop("@", None)
        self.variables |= {} if before[1] is None else {"@": before[1]}
        self._script, self._depth, self._doubt = before[0], self._depth - 1, before[2]
        return None

    def _captured(self, action: Callable[[], bool | None], stdin: Text) -> tuple[bool | None, Text]:
        before, self._stdin, self._stdout = (self._stdin, self._stdout), stdin, []
        try:
            return action(), tuple(self._stdout[:_MOST_LINES])
        finally:
            self._stdin, self._stdout = before

    def _substitution(self, source: str) -> str:
        if lookup := _LOOKUP.match(source):
            return self.expander.word(lookup[1])
        if re.match(r"\s*hostname\s+-[iI]", source):
            return self.expander.word("$HOSTNAME")
        folder, mark = self.folder, self._mark
        _, output = self._captured(lambda: self.run(lines_at(source, mark)), ())
        self.folder, self._mark = folder, mark
        return joined(output) if output else "${output}"

    def _node(self, node: Node) -> bool | None:
        """Evaluate a statement; return whether it succeeds, or None if that is unknown."""
        self._steps += 1 + len(self._stdout) // 1000
        if self._steps > _MOST_STEPS:
            raise _Leave("exit")
        self._mark = self._mark_of(node)
        method = getattr(self, f"_on_{node.type}", None)
        return method(node) if method else self._sequence(node.named_children)

    def _mark_of(self, node: Node) -> Mark:
        return self._script[min(node.start_point.row, len(self._script) - 1)].mark

    def _sequence(self, nodes: Sequence[Node]) -> bool | None:
        return [None, *(self._node(node) for node in nodes if node.type != "comment")][-1]

    def _provided(self, condition: bool | None, *nodes: Node) -> bool | None:
        """Evaluate statements unless the condition is false."""
        self._doubt += condition is None
        try:
            return None if condition is False else self._sequence(nodes)
        finally:
            self._doubt -= condition is None

    def _on_list(
        self, node: Node, last: Callable[[Node], bool | None] | None = None
    ) -> bool | None:
        first, *_, second = node.named_children
        is_and = any(child.type == "&&" for child in node.children)
        left = self._node(first)
        reached = left if is_and else negated(left)
        right = last(second) if last and reached is not False else self._provided(reached, second)
        return (both if is_and else either)(left, right)

    def _on_negated_command(self, node: Node) -> bool | None:
        return negated(self._sequence(node.named_children))

    def _on_pipeline(self, node: Node, stdin: Text | None = None) -> None:
        text = self._stdin if stdin is None else stdin
        for child in node.named_children:
            _, text = self._captured(lambda child=child: self._node(child), text)  # type: ignore[misc]
        self._stdout += text

    def _on_if_statement(self, node: Node) -> None:
        reached: bool | None = True
        for clause in (node, *(n for n in node.named_children if n.type.endswith("_clause"))):
            own = [child for child in clause.children if not child.type.endswith("_clause")]
            then = next((place for place, child in enumerate(own) if child.type == "then"), 0)
            tests, body = ([n for n in part if n.is_named] for part in (own[:then], own[then:]))
            holds = self._provided(reached, *tests) if then else True
            self._provided(both(reached, holds), *body)
            reached = both(reached, negated(holds))

    def _on_case_statement(self, node: Node) -> None:
        value = self._operand(node.child_by_field_name("value"))
        for item in (child for child in node.named_children if child.type == "case_item"):
            patterns = item.children_by_field_name("value")
            fits = any(fnmatch.fnmatchcase(value, self._operand(pattern)) for pattern in patterns)
            body = (child for child in item.named_children if child not in patterns)
            self._provided(fits if is_known(value) else None, *body)
            if fits and is_known(value):
                return

    def _loop(self, node: Node, rounds: Iterator[bool | None]) -> None:
        for holds in rounds:
            try:
                self._provided(holds, *node.children_by_field_name("body"))
            except _Leave as leave:
                if leave.args[0] == "break":
                    return
                if leave.args[0] != "continue":
                    raise
            if not holds:
                return

    def _on_for_statement(self, node: Node) -> None:
        def rounds() -> Iterator[bool]:
            for span in self._spans(node.children_by_field_name("value")):
                self.variables[_source(node.child_by_field_name("variable"))] = [span.text]
                yield True

        self._loop(node, rounds())

    def _on_c_style_for_statement(self, node: Node) -> None:
        def part(name: str) -> int | None:
            return self.expander.arithmetic(_source(node.child_by_field_name(name)))

        def rounds() -> Iterator[bool | None]:
            part("initializer")
            while True:
                yield None if (holds := part("condition")) is None else bool(holds)
                part("update")

        self._loop(node, rounds())

    def _on_while_statement(self, node: Node) -> None:
        """A loop that does not count waits for something, and runs once."""
        tests = [child for child in node.children_by_field_name("condition") if child.is_named]
        counts = any(re.search(r"-[lg][te]\b|\(\(", _source(test)) for test in tests)

        def rounds() -> Iterator[bool | None]:
            for _ in range(100):
                holds = self._sequence(tests) if counts or self._sequence(tests) is False else None
                yield negated(holds) if node.children[0].type == "until" else holds

        self._loop(node, rounds())

    def _on_function_definition(self, node: Node) -> None:
        if body := node.child_by_field_name("body"):
            self._functions[_source(node.child_by_field_name("name"))] = body, self._script

    def _on_compound_statement(self, node: Node) -> bool | None:
        if not _source(node).startswith("(("):
            return self._sequence(node.named_children)
        return None if (n := self.expander.arithmetic(_source(node)[2:-2])) is None else bool(n)

    def _on_variable_assignment(self, node: Node) -> None:
        name, value = _source(node.child_by_field_name("name")), node.child_by_field_name("value")
        before = self.variables.get(name, []) if node.children[1].type == "+=" else []
        if value is not None and value.type == "array":
            self.variables[name] = [*before, *(s.text for s in self._spans(value.named_children))]
        else:
            if re.search(rf"\$\{{?{re.escape(name)}\b(?!:?[-=?])", _source(value)):
                self.variables.setdefault(name, [""])  # a list that begins empty
            self.variables[name] = ["".join(before) + self.expander.word(_source(value))]

    def _operand(self, node: Node | None) -> str:
        self.expander.in_condition = True
        try:
            return self.expander.word(_source(node))
        finally:
            self.expander.in_condition = False

    def _on_test_command(self, node: Node) -> bool | None:
        def operands(above: Node) -> Iterator[str]:
            for child in above.children:
                if child.type.endswith("ary_expression"):
                    yield from operands(child)
                elif child.type not in ("[", "]", "[[", "]]"):
                    yield _source(child) if child.type == "regex" else self._operand(child)

        return self._test([*operands(node)])

    def _test(self, words: Sequence[str]) -> bool | None:
        return evaluate(words, lambda file: bool(self.files.get(self.path(file))), self.variables)

    def _on_redirected_statement(self, node: Node, body: Node | None = None) -> bool | None:
        body = body or node.child_by_field_name("body")
        if body is not None and body.type == "list":  # the grammar binds a redirection too loosely
            return self._on_list(body, lambda last: self._on_redirected_statement(node, last))
        redirects = [child for child in node.named_children if child.type.endswith("_redirect")]
        if body is not None and body.type == "command":
            return self._on_command(body, redirects)
        return self._redirected(lambda: self._node(body) if body else None, redirects)

    def _redirected(self, action: Callable[[], bool | None], redirects: list[Node]) -> bool | None:
        inner = [child for redirect in redirects for child in redirect.named_children]
        stdin, target, sign = self._stdin, "", ""
        for redirect in (*redirects, *(n for n in inner if n.type == "file_redirect")):
            file = self.expander.word(_source(redirect.child_by_field_name("destination")))
            if redirect.type == "heredoc_redirect":
                stdin = self._here_document(redirect)
            elif redirect.type == "herestring_redirect":
                stdin = lines_at(self.expander.word(_source(redirect.children[-1])), self._mark)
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
        self._stdout += () if target or pipelines else output
        self._sequence([n for above in redirects for n in above.children_by_field_name("right")])
        return result

    def _here_document(self, node: Node) -> Text:
        parts = {child.type: child for child in node.children}
        body = parts.get("heredoc_body")
        if body is None:
            return ()
        # The grammar ends it at any line that begins with the delimiter.
        delimiter = _source(parts.get("heredoc_start")).strip("'\"\\")
        rest = self._script[body.start_point.row :]
        lines = takewhile(lambda line: line.text.strip() != delimiter, rest)
        is_quoted = re.search(r"['\"\\]", _source(parts.get("heredoc_start")))
        expand = str if is_quoted else self.expander.text
        return tuple(
            line
            for text, mark in lines
            for line in lines_at(expand(text.lstrip("\t") if "<<-" in parts else text), mark)
        )

    def _spans(self, nodes: Sequence[Node]) -> list[Span]:
        words = ((node, self.expander.words(_source(node))) for node in nodes)
        spans = [
            Span(match, self._mark_of(node))
            for node, own in words
            for word in own
            for match in (self._glob(word) if node.type in ("word", "concatenation") else [word])
        ]
        self._steps += len(spans) // 10
        return spans

    def _glob(self, word: str) -> list[str]:
        folder, name = posixpath.split(word)
        paths = self.files.within(self.path(folder)) if "*" in name and (folder or name[1:]) else []
        names = fnmatch.filter(map(posixpath.basename, paths), name)
        return [posixpath.join(folder, match) for match in names] or [word]

    def _on_command(self, node: Node, redirects: Sequence[Node] = ()) -> bool | None:
        self._sequence([child for child in node.children if child.type == "variable_assignment"])
        words = [*node.children_by_field_name("name"), *node.children_by_field_name("argument")]
        for redirect in redirects:  # the grammar takes words after a file for further files
            words += redirect.children_by_field_name("argument")
            words += redirect.children_by_field_name("destination")[1:]
        spans = self._spans(words)
        every = [*node.children_by_field_name("redirect"), *redirects]
        return self._redirected(lambda: self.call(spans), every) if every else self.call(spans)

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
        if words[0].text == "exec" and not self._doubt and self._depth:
            raise _Leave("exit")
        return None

    def _builtin(self, command: Command) -> bool:
        """Evaluate a builtin that changes the shell's state; return whether it is one."""
        match command.name, command.arguments:
            case "exit" | "return" | "break" | "continue", codes:
                # A script that gives up lacks something that its real environment has.
                if self._depth and not self._doubt and codes in ([], ["0"]):
                    raise _Leave(command.name)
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
        spans, script = command.spans, None
        if command.name.startswith("wait"):  # wait-for-it.sh: its arguments say what it starts
            return False
        if command.name in _SHELLS:
            flags = (
                place for place, span in enumerate(spans) if re.fullmatch(r"-\w*c\w*", span[0])
            )
            start = 0 if command.name == "eval" else next(flags, None)
            spans = tuple(span for span in spans[(start or 0) + 1 :] if span.text[:1] != "-")
            if command.name == "eval" and spans:
                spans = (Span(" ".join(command.arguments), command.mark),)
            if start is not None or not spans:
                script = lines_at(*spans[0]) if spans else command.stdin
        if script is None:
            path = self.files.find(self.path(spans[0].text))
            script = self.files.get(path)
            if not script or not (spans is not command.spans or _is_shell(path, script[0].text)):
                return False
            self.variables.setdefault("0", [path])
        is_sourced = command.name in ("source", ".", "eval")
        before = self._host, self.folder
        self._host = command.host
        self.run(script, None if is_sourced else [span.text for span in spans[1:]])
        self._host, self.folder = before[0], self.folder if is_sourced else before[1]
        return True


def _is_shell(path: str, first_line: str) -> bool:
    return path.endswith(".sh") or re.match(r"#!.*sh\b", first_line) is not None
