"""Follow the control flow of a shell script: conditions, loops, functions and assignments.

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
from functools import cache, lru_cache, partial
from typing import TYPE_CHECKING, Final

from sengu.models.base.files.errors import Mark
from sengu.models.base.files.shell.conditions import both, either, evaluate, negated
from sengu.models.base.files.shell.expansion import Expander, is_known
from sengu.models.base.files.shell.files import Files, Span, Text, joined, lines_at

if TYPE_CHECKING:
    from tree_sitter import Node, Parser

_MOST_STEPS: Final = 20_000
MOST_LINES: Final = 20_000
_MOST_DEPTH: Final = 12
_LOOKUP: Final = re.compile(
    r"\s*(?:getent\s+\w+|dig(?:\s+\+\w+)*|nslookup|host|ping(?:\s+-\w\s*\d*)*"
    r"|(?:sudo\s+)?docker\s+inspect(?:\s+(?:-f|--format)[ =](?:'[^']*'|\"[^\"]*\"))?)\s+([^\s|]+)"
)
"""Commands that resolve a name. The name stands for its address."""

_OWN_ADDRESS: Final = re.compile(r"\s*hostname\s+-[iI]")
_COMPARES_NUMBERS: Final = re.compile(r"-[lg][te]\b|\(\(")


class Leave(Exception):
    """``exit``, ``return``, ``break`` or ``continue``."""


@cache
def _parser() -> Parser:
    import tree_sitter_bash
    from tree_sitter import Language, Parser

    return Parser(Language(tree_sitter_bash.language()))


@lru_cache(maxsize=64)
def _parse(source: str) -> Node:
    return _parser().parse(f"{source}\n".encode(errors="replace")).root_node


def source_of(node: Node | None) -> str:
    """Return the source text of a node; empty if there is no node."""
    return ((node and node.text) or b"").decode(errors="replace")


def _truth(number: int | None) -> bool | None:
    return None if number is None else bool(number)


class ControlFlow:
    """The base of ``Shell``: variables, conditions, loops and functions.

    A method ``_on_TYPE`` evaluates the syntax nodes of that type.
    """

    def __init__(self, variables: Mapping[str, str], files: Files, folder: str = "/") -> None:
        self.variables = {name: [value] for name, value in variables.items()}
        self.files = files
        self.folder: str = folder
        self.expander: Expander = Expander(self.variables, self._substitution)
        self._functions: dict[str, tuple[Node, Text]] = {}
        self._script: Text = ()
        self._mark = Mark("", 1, 1)
        self._stdin: Text = ()
        self._stdout: list[Span] = []
        self._steps = self._depth = 0
        self._uncertain_branches = 0  # enclosing branches whose condition is unknown

    def path(self, word: str) -> str:
        """Return the absolute path of a word."""
        return posixpath.normpath(posixpath.join(self.folder, word))

    def run(self, script: Text, arguments: Sequence[str] | None = None) -> None:
        """Evaluate a script; without ``arguments`` it has those of its caller."""
        self._enter(_parse(joined(script)), script, arguments)

    def _enter(self, node: Node, script: Text, arguments: Sequence[str] | None) -> bool | None:
        """Evaluate a script or the body of a function, then restore the caller's state."""
        if self._depth >= _MOST_DEPTH or not script:
            return None
        outer_script, outer_branches = self._script, self._uncertain_branches
        outer_arguments = self.variables.get("@")
        self._script, self._uncertain_branches = script, 0
        self._depth += 1
        if arguments is not None:
            self.variables["@"] = [*arguments]
        with contextlib.suppress(Leave, RecursionError):
            self._node(node)
        self.variables.pop("@", None)
        if outer_arguments is not None:
            self.variables["@"] = outer_arguments
        self._script, self._uncertain_branches = outer_script, outer_branches
        self._depth -= 1
        return None

    def _captured(self, action: Callable[[], bool | None], stdin: Text) -> tuple[bool | None, Text]:
        """Call ``action`` with this input; return its result and its output."""
        before = self._stdin, self._stdout
        self._stdin, self._stdout = stdin, []
        try:
            return action(), tuple(self._stdout[:MOST_LINES])
        finally:
            self._stdin, self._stdout = before

    def _substitution(self, source: str) -> str:
        """Return the output of ``$(source)``."""
        if lookup := _LOOKUP.match(source):
            return self.expander.word(lookup[1])
        if _OWN_ADDRESS.match(source):
            return self.expander.word("$HOSTNAME")
        folder, mark = self.folder, self._mark
        _, output = self._captured(lambda: self.run(lines_at(source, mark)), ())
        self.folder, self._mark = folder, mark
        return joined(output) if output else "${output}"

    def _node(self, node: Node) -> bool | None:
        """Evaluate a statement; return whether it succeeds, or None if that is unknown."""
        self._steps += 1 + len(self._stdout) // 1000
        if self._steps > _MOST_STEPS:
            raise Leave("exit")
        self._mark = self._mark_of(node)
        method = getattr(self, f"_on_{node.type}", None)
        return method(node) if method else self._sequence(node.named_children)

    def _mark_of(self, node: Node) -> Mark:
        return self._script[min(node.start_point.row, len(self._script) - 1)].mark

    def _sequence(self, nodes: Sequence[Node]) -> bool | None:
        result = None
        for node in nodes:
            if node.type != "comment":
                result = self._node(node)
        return result

    def _run_unless_false(self, condition: bool | None, *nodes: Node) -> bool | None:
        """Evaluate statements unless the condition is false."""
        if condition is not None:
            return self._sequence(nodes) if condition else None
        self._uncertain_branches += 1
        try:
            return self._sequence(nodes)
        finally:
            self._uncertain_branches -= 1

    def _on_list(
        self, node: Node, last: Callable[[Node], bool | None] | None = None
    ) -> bool | None:
        """Evaluate ``a && b`` or ``a || b``; ``last`` evaluates a redirected ``b``."""
        first, *_, second = node.named_children
        is_and = any(child.type == "&&" for child in node.children)
        left = self._node(first)
        reached = left if is_and else negated(left)
        if last and reached is not False:
            right = last(second)
        else:
            right = self._run_unless_false(reached, second)
        return both(left, right) if is_and else either(left, right)

    def _on_negated_command(self, node: Node) -> bool | None:
        return negated(self._sequence(node.named_children))

    def _on_pipeline(self, node: Node, stdin: Text | None = None) -> None:
        text = self._stdin if stdin is None else stdin
        for child in node.named_children:
            _, text = self._captured(partial(self._node, child), text)
        self._stdout += text

    def _on_if_statement(self, node: Node) -> None:
        reached: bool | None = True
        else_clauses = [child for child in node.named_children if child.type.endswith("_clause")]
        for clause in (node, *else_clauses):
            parts = [child for child in clause.children if not child.type.endswith("_clause")]
            then = next((place for place, part in enumerate(parts) if part.type == "then"), 0)
            tests = [part for part in parts[:then] if part.is_named]
            body = [part for part in parts[then:] if part.is_named]
            holds = self._run_unless_false(reached, *tests) if then else True
            self._run_unless_false(both(reached, holds), *body)
            reached = both(reached, negated(holds))

    def _on_case_statement(self, node: Node) -> None:
        value = self._operand(node.child_by_field_name("value"))
        for item in (child for child in node.named_children if child.type == "case_item"):
            patterns = item.children_by_field_name("value")
            fits = any(fnmatch.fnmatchcase(value, self._operand(pattern)) for pattern in patterns)
            body = (child for child in item.named_children if child not in patterns)
            self._run_unless_false(fits if is_known(value) else None, *body)
            if fits and is_known(value):
                return

    def _loop(self, node: Node, rounds: Iterator[bool | None]) -> None:
        for holds in rounds:
            try:
                self._run_unless_false(holds, *node.children_by_field_name("body"))
            except Leave as leave:
                if leave.args[0] == "break":
                    return
                if leave.args[0] != "continue":
                    raise
            if not holds:
                return

    def _on_for_statement(self, node: Node) -> None:
        def rounds() -> Iterator[bool]:
            for span in self._spans(node.children_by_field_name("value")):
                self.variables[source_of(node.child_by_field_name("variable"))] = [span.text]
                yield True

        self._loop(node, rounds())

    def _on_c_style_for_statement(self, node: Node) -> None:
        def part(name: str) -> int | None:
            return self.expander.arithmetic(source_of(node.child_by_field_name(name)))

        def rounds() -> Iterator[bool | None]:
            part("initializer")
            while True:
                yield _truth(part("condition"))
                part("update")

        self._loop(node, rounds())

    def _on_while_statement(self, node: Node) -> None:
        """A loop that does not count waits for something, and runs once."""
        tests = [child for child in node.children_by_field_name("condition") if child.is_named]
        counts = any(_COMPARES_NUMBERS.search(source_of(test)) for test in tests)

        def rounds() -> Iterator[bool | None]:
            for _ in range(100):
                is_decidable = counts or self._sequence(tests) is False
                holds = self._sequence(tests) if is_decidable else None
                yield negated(holds) if node.children[0].type == "until" else holds

        self._loop(node, rounds())

    def _on_function_definition(self, node: Node) -> None:
        if body := node.child_by_field_name("body"):
            self._functions[source_of(node.child_by_field_name("name"))] = body, self._script

    def _on_compound_statement(self, node: Node) -> bool | None:
        if not source_of(node).startswith("(("):
            return self._sequence(node.named_children)
        return _truth(self.expander.arithmetic(source_of(node)[2:-2]))

    def _on_variable_assignment(self, node: Node) -> None:
        name, value = source_of(node.child_by_field_name("name")), node.child_by_field_name("value")
        before = self.variables.get(name, []) if node.children[1].type == "+=" else []
        if value is not None and value.type == "array":
            items = [span.text for span in self._spans(value.named_children)]
            self.variables[name] = before + items
        else:
            itself_without_default = rf"\$\{{?{re.escape(name)}\b(?!:?[-=?])"
            if re.search(itself_without_default, source_of(value)):
                self.variables.setdefault(name, [""])  # a list that begins empty
            self.variables[name] = ["".join(before) + self.expander.word(source_of(value))]

    def _operand(self, node: Node | None) -> str:
        """Expand a word of a condition, where an unset variable is empty."""
        self.expander.in_condition = True
        try:
            return self.expander.word(source_of(node))
        finally:
            self.expander.in_condition = False

    def _on_test_command(self, node: Node) -> bool | None:
        def operands(above: Node) -> Iterator[str]:
            for child in above.children:
                if child.type.endswith("ary_expression"):
                    yield from operands(child)
                elif child.type not in ("[", "]", "[[", "]]"):
                    yield source_of(child) if child.type == "regex" else self._operand(child)

        return self._test([*operands(node)])

    def _test(self, words: Sequence[str]) -> bool | None:
        return evaluate(words, lambda file: bool(self.files.get(self.path(file))), self.variables)

    def _spans(self, nodes: Sequence[Node]) -> list[Span]:
        """Expand words and their wildcards."""
        spans: list[Span] = []
        for node in nodes:
            is_unquoted = node.type in ("word", "concatenation")
            for word in self.expander.words(source_of(node)):
                matches = self._glob(word) if is_unquoted else [word]
                spans += [Span(match, self._mark_of(node)) for match in matches]
        self._steps += len(spans) // 10
        return spans

    def _glob(self, word: str) -> list[str]:
        folder, name = posixpath.split(word)
        if "*" not in name or word == "*":
            return [word]
        paths = self.files.within(self.path(folder))
        names = fnmatch.filter(map(posixpath.basename, paths), name)
        return [posixpath.join(folder, match) for match in names] or [word]
