"""Follow the control flow of a shell script: conditions, loops, functions and assignments.

Where a condition is known only at run time, both branches are followed, a loop runs once, and
whatever they assign or write carries a gap. tree-sitter-bash parses the structure. Words are
expanded from their source text, because the syntax tree misses some expansions in here-documents.
"""

import contextlib
import fnmatch
import posixpath
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cache, lru_cache, partial
from itertools import pairwise
from typing import Final

lazy import tree_sitter_bash
lazy from tree_sitter import Language, Node, Parser

from sengu.experiments.config_files.base.gaps import attach_gap, unevaluated_gap
from sengu.experiments.config_files.base.shell.conditions import (
    evaluate,
    logical_and,
    logical_not,
    logical_or,
)
from sengu.experiments.config_files.base.shell.expansion import Expander, is_known
from sengu.experiments.config_files.base.shell.files import (
    SCRIPT_REMEDY,
    Files,
    Span,
    Text,
    first_gap,
    join_lines,
    lines_at,
)
from sengu.experiments.config_files.base.shell.probes import (
    is_action,
    unknown_option,
    uses_tested_file,
)
from sengu.experiments.spec.errors import Mark
from sengu.experiments.spec.gap import Gap

_MAX_STEPS: Final = 20_000
MAX_LINES: Final = 20_000
_MAX_DEPTH: Final = 12
_MAX_WHILE_ITERATIONS: Final = 100

_LOOKUP: Final = re.compile(
    r"\s*(?:getent\s+\w+|dig(?:\s+\+\w+)*|nslookup|host|ping(?:\s+-\w\s*\d*)*"
    r"|(?:sudo\s+)?docker\s+inspect(?:\s+(?:-f|--format)[ =](?:'[^']*'|\"[^\"]*\"))?)\s+([^\s|]+)"
)
"""Commands that resolve a host name. The name is used in place of its address."""

_OWN_ADDRESS: Final = re.compile(r"\s*hostname\s+-[iI]")
_ACCUMULATES: Final = re.compile(
    r"\b(?:read|getopts|shift|expr|let)\b|\(\(|\+=|>>|\b(\w+)=\S*\$\{?\1\b"
)
"""Signs that the result of a loop depends on the number of iterations."""

_COMPARES_NUMBERS: Final = re.compile(r"-[lg][te]\b|\(\(")


class Jump(Exception):
    """Raised to unwind the evaluation on ``exit``, ``return``, ``break`` or ``continue``."""


@cache
def _parser() -> Parser:
    return Parser(Language(tree_sitter_bash.language()))


@lru_cache(maxsize=64)
def parse_script(source: str) -> Node:
    """Return the syntax tree of a script."""
    return _parser().parse(f"{source}\n".encode(errors="replace")).root_node


def node_text(node: Node | None) -> str:
    """Return the source text of a node; empty if there is no node."""
    if node is None or node.text is None:
        return ""
    return node.text.decode(errors="replace")


def field_text(node: Node, field: str) -> str:
    """Return the source text of a node's field; empty if it has no such field."""
    return node_text(node.child_by_field_name(field))


def _to_bool(number: int | None) -> bool | None:
    return None if number is None else bool(number)


class ControlFlow:
    """The base of ``Shell``: variables, conditions, loops and functions.

    A method ``_on_TYPE`` evaluates the syntax nodes of that type.
    """

    def __init__(self, variables: Mapping[str, str], files: Files, directory: str = "/") -> None:
        self.variables = {name: [value] for name, value in variables.items()}
        self.files = files
        self.directory: str = directory
        self.inspected: set[str] = set()  # the files and directories that were read or tested
        self.expander: Expander = Expander(self.variables, self._substitute_command)

        self._functions: dict[str, tuple[Node, Text]] = {}
        self._script: Text = ()
        self._mark = Mark("", 1, 1)
        self._stdin: Text = ()
        self._stdout: list[Span] = []
        self._steps = 0
        self._depth = 0

        self._uncertain_branches = 0  # enclosing branches whose condition is unknown
        self._branch_gap: Gap | None = None
        self._jump_gaps: dict[str, Gap] = {}  # by keyword: an earlier jump may have been taken
        self._condition_gap: Gap | None = None  # the gap of the last condition's variables

        self._is_output_used = False
        self._is_in_loop_test = False
        self._missing_files: list[str] = []  # every file that a test did not find
        self._branch_files: tuple[str, ...] = ()  # those that the enclosing conditions tested
        self._exit_files: tuple[str, ...] = ()  # those on which an earlier exit depends

        self._exported = {*variables}
        self._exports_all = False
        self._locals: dict[str, tuple[list[str] | None, Gap | None]] = {}

    @property
    def gap(self) -> Gap | None:
        """The gap of the current statement, if the statement may or may not run."""
        return self._branch_gap or next(iter(self._jump_gaps.values()), None)

    def make_gap(self, subject: str, *, hides_lines: bool = False) -> Gap:
        """Return the gap for a construct in the current statement that is not evaluated."""
        return unevaluated_gap(subject, self._mark, SCRIPT_REMEDY, hides_lines=hides_lines)

    def assign(self, name: str, values: list[str], gap: Gap | None = None) -> None:
        """Set a variable; it is uncertain if ``gap`` is given or the statement may not run."""
        if gap is None and self.gap:
            # If the value stays the same, it does not matter whether the statement runs.
            is_same = self.variables.get(name) == values
            gap = self.expander.gaps.get(name) if is_same else self.gap

        self.variables[name] = values
        self.expander.gaps.pop(name, None)
        if gap:
            self.expander.gaps[name] = replace(gap, value=" ".join(values))
        if self._exports_all:
            self._exported.add(name)

    def export(self, name: str) -> None:
        """Make a variable visible to child processes."""
        self._exported.add(name)

    @contextlib.contextmanager
    def subshell(self) -> Iterator[None]:
        """Restore the variables and the working directory after the ``with`` block."""
        variables = dict(self.variables)
        gaps = dict(self.expander.gaps)
        directory = self.directory
        exported = set(self._exported)
        jump_gaps = dict(self._jump_gaps)

        try:
            yield
        finally:
            self.variables.clear()
            self.variables.update(variables)
            self.expander.gaps = gaps
            self.directory = directory
            self._exported = exported
            self._jump_gaps = jump_gaps

    @contextlib.contextmanager
    def _using_output(self, *, is_stored: bool = False) -> Iterator[None]:
        """Note that the commands' output is used; in a loop's test, only if it ``is_stored``."""
        was_used = self._is_output_used
        self._is_output_used = was_used or is_stored or not self._is_in_loop_test
        try:
            yield
        finally:
            self._is_output_used = was_used

    @contextlib.contextmanager
    def _depending_on_files(self, files: Sequence[str]) -> Iterator[None]:
        """Note that the commands run only if a test of these files has a certain result."""
        outer_files = self._branch_files
        self._branch_files = (*outer_files, *files)
        try:
            yield
        finally:
            self._branch_files = outer_files

    def path(self, word: str) -> str:
        """Return the absolute path of a word."""
        return posixpath.normpath(posixpath.join(self.directory, word))

    def run(self, script: Text, arguments: Sequence[str] | None = None) -> None:
        """Evaluate a script. If ``arguments`` is None, it inherits its caller's arguments."""
        self._enter(parse_script(join_lines(script)), script, arguments)

    def _enter(self, node: Node, script: Text, arguments: Sequence[str] | None) -> bool | None:
        """Evaluate a script or the body of a function, then restore the caller's state."""
        if self._depth >= _MAX_DEPTH or not script:
            return None

        outer_script = self._script
        outer_branches = self._uncertain_branches
        outer_arguments = self.variables.get("@")
        outer_locals = self._locals
        outer_jumps = dict(self._jump_gaps)

        self._script = script
        self._uncertain_branches = 0
        self._locals = {}
        self._depth += 1
        if arguments is not None:
            self.variables["@"] = [*arguments]

        with contextlib.suppress(Jump, RecursionError):
            self._evaluate_node(node)

        self.variables.pop("@", None)
        if outer_arguments is not None:
            self.variables["@"] = outer_arguments
        self._restore_shadowed_variables()
        self._script = outer_script
        self._uncertain_branches = outer_branches
        self._locals = outer_locals
        self._jump_gaps = outer_jumps
        self._depth -= 1
        return None

    def _restore_shadowed_variables(self) -> None:
        """Give each local variable the value and gap that it had before its declaration."""
        for name, (values, gap) in self._locals.items():
            self.variables.pop(name, None)
            self.expander.gaps.pop(name, None)
            if values is not None:
                self.variables[name] = values
            if gap:
                self.expander.gaps[name] = gap

    def _capture_output(
        self, action: Callable[[], bool | None], stdin: Text
    ) -> tuple[bool | None, Text]:
        """Call ``action`` with this input; return its result and its output."""
        outer_stdin = self._stdin
        outer_stdout = self._stdout
        self._stdin = stdin
        self._stdout = []

        try:
            result = action()
            return result, tuple(self._stdout[:MAX_LINES])
        finally:
            self._stdin = outer_stdin
            self._stdout = outer_stdout

    def _substitute_command(self, source: str) -> str:
        """Return the output of ``$(source)``."""
        if lookup := _LOOKUP.match(source):
            return self.expander.expand_word(lookup[1])
        if _OWN_ADDRESS.match(source):
            return self.expander.expand_word("$HOSTNAME")

        mark = self._mark
        outer_gap = self.expander.gap
        with self.subshell(), self._using_output():
            _, output = self._capture_output(lambda: self.run(lines_at(source, mark)), ())
        self._mark = self.expander.mark = mark

        gap = first_gap(output)
        self.expander.gap = gap if gap and not gap.hides_lines else outer_gap
        return join_lines(output) if output else "${output}"

    def _evaluate_node(self, node: Node) -> bool | None:
        """Evaluate a statement; return whether it succeeds, or None if that is unknown."""
        self._steps += 1 + len(self._stdout) // 1000
        if self._steps > _MAX_STEPS:
            self._taint_all("the rest of a script that takes too many steps")
            raise Jump("exit")

        self._mark = self.expander.mark = self._node_mark(node)
        if node.type == "ERROR":
            self._jump_gaps["exit"] = self.make_gap("shell syntax that sengu cannot parse")

        method = getattr(self, f"_on_{node.type}", None)
        return method(node) if method else self._evaluate_sequence(node.named_children)

    def _taint_all(self, subject: str) -> None:
        gap = self.make_gap(subject, hides_lines=True)
        for path in self.files.paths():
            self.files.taint(path, gap)

    def _on_subshell(self, node: Node) -> bool | None:
        with self.subshell():
            return self._evaluate_sequence(node.named_children)

    def _on_declaration_command(self, node: Node) -> None:
        """Evaluate ``local``, ``declare``, ``readonly`` or ``export``."""
        keyword = node.children[0].type
        option = unknown_option(node)
        source = node_text(node)
        is_local = keyword in ("local", "declare", "typeset") and " -g" not in source
        is_exported = keyword == "export" or " -x" in source

        for child in node.named_children:
            name = node_text(child.child_by_field_name("name") or child)
            if is_local:
                previous = self.variables.get(name), self.expander.gaps.get(name)
                self._locals.setdefault(name, previous)
            if is_exported:
                self._exported.add(name)

            if child.type == "variable_assignment":
                self._on_variable_assignment(child)
            elif not re.fullmatch(r"-?\w+", name):  # export $(cat .env)
                self.expander.unset_gap = self.make_gap(f"{keyword} with a computed name")
            if option:
                self.expander.gaps[name] = self.make_gap(f"{keyword} {option}")

    def _on_unset_command(self, node: Node) -> None:
        for name in map(node_text, node.named_children):
            self.assign(name, [])

    def _node_mark(self, node: Node) -> Mark:
        row = min(node.start_point.row, len(self._script) - 1)
        return self._script[row].mark

    def _evaluate_sequence(self, nodes: Sequence[Node]) -> bool | None:
        result = None
        for node in nodes:
            if node.type != "comment":
                result = self._evaluate_node(node)
        return result

    def _run_unless_false(
        self, condition: bool | None, *nodes: Node, gap: Gap | None = None
    ) -> bool | None:
        """Evaluate statements unless the condition is false, attaching ``gap`` to their effects."""
        if condition is False:
            return None

        outer_gap = self._branch_gap
        self._branch_gap = outer_gap or gap
        if condition is None:
            self._uncertain_branches += 1

        try:
            return self._evaluate_sequence(nodes)
        finally:
            if condition is None:
                self._uncertain_branches -= 1
            self._branch_gap = outer_gap

    def _find_condition_gap(self, condition: bool | None, test: Node, *body: Node) -> Gap | None:
        """Return the gap of a branch whose condition was just evaluated."""
        gap = self._condition_gap
        self._condition_gap = None
        if condition is not None:
            return gap

        body_text = " ".join(node_text(statement) for statement in body)
        if uses_tested_file(node_text(test), body_text):
            return None

        subject = "a condition that is known only at run time"
        gap = unevaluated_gap(subject, self._node_mark(test), SCRIPT_REMEDY)
        return replace(gap, is_condition=True)

    def _on_list(
        self, node: Node, last: Callable[[Node], bool | None] | None = None
    ) -> bool | None:
        """Evaluate ``a && b`` or ``a || b``; ``last`` evaluates a redirected ``b``."""
        first, *_, second = node.named_children
        is_and = any(child.type == "&&" for child in node.children)
        files_before = len(self._missing_files)
        left = self._evaluate_node(first)
        reached = left if is_and else logical_not(left)

        statement = node
        if last and node.parent:
            statement = node.parent  # includes the redirection
        gap = self._find_condition_gap(reached, first, second, *statement.named_children[1:])
        if is_and and is_action(first):
            gap = None  # the script expects an action to succeed

        with self._depending_on_files(self._missing_files[files_before:]):
            if last and reached is not False:
                outer_gap = self._branch_gap
                self._branch_gap = outer_gap or gap
                try:
                    right = last(second)
                finally:
                    self._branch_gap = outer_gap
            else:
                right = self._run_unless_false(reached, second, gap=gap)
        return logical_and(left, right) if is_and else logical_or(left, right)

    def _on_negated_command(self, node: Node) -> bool | None:
        return logical_not(self._evaluate_sequence(node.named_children))

    def _on_pipeline(self, node: Node, stdin: Text | None = None) -> None:
        text = self._stdin if stdin is None else stdin
        for child in node.named_children:
            with self.subshell(), self._using_output():
                _, text = self._capture_output(partial(self._evaluate_node, child), text)
        self._stdout += text

    def _on_if_statement(self, node: Node) -> None:
        reached: bool | None = True
        gap = None
        test = node
        tested_files: list[str] = []
        else_clauses = [child for child in node.named_children if child.type.endswith("_clause")]

        for clause in (node, *else_clauses):
            parts = [child for child in clause.children if not child.type.endswith("_clause")]
            then = next((index for index, part in enumerate(parts) if part.type == "then"), 0)
            tests = [part for part in parts[:then] if part.is_named]
            body = [part for part in parts[then:] if part.is_named]

            files_before = len(self._missing_files)
            condition = self._run_unless_false(reached, *tests) if then else True
            tested_files += self._missing_files[files_before:]
            if tests:
                test = tests[-1]

            is_taken = logical_and(reached, condition)
            gap = self._find_condition_gap(is_taken, test, *body) or gap
            with self._depending_on_files(tested_files):
                self._run_unless_false(is_taken, *body, gap=gap)
            reached = logical_and(reached, logical_not(condition))

    def _on_case_statement(self, node: Node) -> None:
        value = self._expand_operand(node.child_by_field_name("value"))
        gap = self._find_condition_gap(is_known(value) or None, node)
        if ";&" in node_text(node):
            gap = self.make_gap("a case that falls through", hides_lines=True)

        items = [child for child in node.named_children if child.type == "case_item"]
        for item in items:
            patterns = item.children_by_field_name("value")
            matches = any(
                fnmatch.fnmatchcase(value, self._expand_operand(pattern)) for pattern in patterns
            )
            is_taken = matches if is_known(value) else None

            body = (child for child in item.named_children if child not in patterns)
            self._run_unless_false(is_taken, *body, gap=gap)
            if is_taken:
                return

    def _run_loop(
        self, node: Node, conditions: Iterator[bool | None], *, is_polling: bool = False
    ) -> None:
        """Run a loop's body once per condition. A polling loop (``is_polling``) causes no gap."""
        for condition in conditions:
            gap = None if is_polling else self._find_condition_gap(condition, node)
            try:
                self._run_unless_false(condition, *node.children_by_field_name("body"), gap=gap)
            except Jump as jump:
                keyword = jump.args[0]
                if keyword == "break":
                    break
                if keyword != "continue":
                    raise

            self._jump_gaps.pop("continue", None)
            if not condition:
                break
        self._jump_gaps.pop("break", None)

    def _on_for_statement(self, node: Node) -> None:
        def iterations() -> Iterator[bool | None]:
            name = field_text(node, "variable")
            spans = self._expand_words(node.children_by_field_name("value"))
            has_word_list = any(child.type == "in" for child in node.children)
            if not has_word_list:
                spans = [Span(word, self._mark) for word in self.variables.get("@", ())]

            for span in spans:
                self.assign(name, [span.text], span.mark.gap)
                if not is_known(span.text):
                    self._condition_gap = self.make_gap("a loop over a list known only at run time")
                yield True

        self._run_loop(node, iterations())

    def _on_c_style_for_statement(self, node: Node) -> None:
        def part(name: str) -> int | None:
            return self.expander.evaluate_arithmetic(field_text(node, name))

        def iterations() -> Iterator[bool | None]:
            part("initializer")
            while True:
                yield _to_bool(part("condition"))
                part("update")

        self._run_loop(node, iterations())

    def _on_while_statement(self, node: Node) -> None:
        """Evaluate ``while`` or ``until``. A polling loop is evaluated only once."""
        tests = [child for child in node.children_by_field_name("condition") if child.is_named]
        is_counting = any(_COMPARES_NUMBERS.search(node_text(test)) for test in tests)
        is_until = node.children[0].type == "until"

        def evaluate_tests() -> bool | None:
            was_in_test = self._is_in_loop_test
            self._is_in_loop_test = True
            try:
                return self._evaluate_sequence(tests)
            finally:
                self._is_in_loop_test = was_in_test

        def iterations() -> Iterator[bool | None]:
            for _ in range(_MAX_WHILE_ITERATIONS):
                is_decidable = is_counting or evaluate_tests() is False
                condition = evaluate_tests() if is_decidable else None
                yield logical_not(condition) if is_until else condition

        is_polling = not is_counting and not _ACCUMULATES.search(node_text(node))
        self._run_loop(node, iterations(), is_polling=is_polling)

    def _on_function_definition(self, node: Node) -> None:
        if body := node.child_by_field_name("body"):
            name = field_text(node, "name")
            self._functions[name] = (body, self._script)

    def _on_compound_statement(self, node: Node) -> bool | None:
        if not node_text(node).startswith("(("):
            return self._evaluate_sequence(node.named_children)
        return _to_bool(self._calculate(node_text(node)[2:-2]))

    def _calculate(self, source: str) -> int | None:
        """Evaluate arithmetic as a statement, whose assignments may be uncertain."""
        previous = dict(self.variables)
        self.expander.take_gap()
        number = self.expander.evaluate_arithmetic(source)
        gap = self.expander.take_gap()
        self._condition_gap = gap

        for name, values in [*self.variables.items()]:
            if values != previous.get(name):
                self.assign(name, values, gap or self.gap)
        return number

    def _on_variable_assignment(self, node: Node) -> None:
        name = field_text(node, "name")
        value = node.child_by_field_name("value")
        appends = node.children[1].type == "+="
        previous = self.variables.get(name, []) if appends else []
        self.expander.gap = self.expander.gaps.get(name) if previous else None

        if value is not None and value.type == "array":
            with self._using_output(is_stored=True):
                spans = self._expand_words(value.named_children)
            self.assign(name, previous + [span.text for span in spans], first_gap(spans))
        else:
            itself_without_default = rf"\$\{{?{re.escape(name)}\b(?!:?[-=?])"
            if re.search(itself_without_default, node_text(value)):
                self.variables.setdefault(name, [""])  # a list that begins empty
            with self._using_output(is_stored=True):
                text = "".join(previous) + self.expander.expand_word(node_text(value))
            self.assign(name, [text], self.expander.gap)

        if "[" in name:
            array = name.partition("[")[0]
            self.expander.gaps[array] = self.make_gap("an assignment to an array item")

    def _expand_operand(self, node: Node | None) -> str:
        """Expand a word of a condition, where an unset variable is empty."""
        self.expander.in_condition = True
        self.expander.take_gap()
        try:
            return self.expander.expand_word(node_text(node))
        finally:
            self.expander.in_condition = False
            self._condition_gap = self.expander.take_gap() or self._condition_gap

    def _on_test_command(self, node: Node) -> bool | None:
        def operands(parent: Node) -> Iterator[str]:
            for child in parent.children:
                if child.type.endswith("ary_expression"):
                    yield from operands(child)
                elif child.type not in ("[", "]", "[[", "]]"):
                    yield node_text(child) if child.type == "regex" else self._expand_operand(child)

        return self._test([*operands(node)])

    def _test(self, words: Sequence[str]) -> bool | None:
        tested = [path for flag, path in pairwise(words) if re.fullmatch("-[defrsw]", flag)]
        self.inspected.update(map(self.path, tested))
        self._missing_files += (self.path(file) for file in tested if not self._has_content(file))
        return evaluate(words, self._has_content, self.variables)

    def _has_content(self, file: str) -> bool:
        return bool(self.files.get(self.path(file)))

    def _expand_words(self, nodes: Sequence[Node]) -> list[Span]:
        """Expand words and their wildcards."""
        spans: list[Span] = []
        for node in nodes:
            source = node_text(node)
            self.expander.gap = None
            words = self.expander.expand_words(source)

            custom_separators = "".join(self.variables.get("IFS", ())).strip()
            if custom_separators and source.startswith("$"):
                self.expander.gap = self.make_gap("word splitting with IFS")
            mark = attach_gap(self._node_mark(node), self.gap or self.expander.gap)

            is_unquoted = node.type in ("word", "concatenation")
            for word in words:
                matches = self._glob(word) if is_unquoted else [word]
                spans += [Span(match, mark) for match in matches]

        self._steps += len(spans) // 10
        return spans

    def _glob(self, word: str) -> list[str]:
        directory, name = posixpath.split(word)
        if "*" not in name or word == "*":
            return [word]

        paths = self.files.list_directory(self.path(directory))
        names = fnmatch.filter(map(posixpath.basename, paths), name)
        return [posixpath.join(directory, match) for match in names] or [word]
