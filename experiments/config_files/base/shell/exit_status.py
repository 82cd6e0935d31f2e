"""Find the exit status of a shell script, given what its external commands answer.

``Shell`` reads set-up scripts, and assumes that their commands succeed. A health check is the
opposite case: only its status matters, so this evaluation is exact or gives up. Each outcome of an
unknown condition is followed separately, and the result is the set of statuses on all these paths.

Source: the Bash Reference Manual, "Shell Commands", "Redirections" and "The Set Builtin".
"""

import posixpath
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from fnmatch import fnmatchcase
from functools import partial
from glob import escape
from itertools import takewhile
from typing import Final, NamedTuple

lazy from tree_sitter import Node

from sengu.experiments.config_files.base.shell.brackets import BracketTest
from sengu.experiments.config_files.base.shell.control_flow import (
    Jump,
    field_text,
    node_text,
    parse_script,
)
from sengu.experiments.config_files.base.shell.expansion import (
    Expander,
    compile_pattern,
    is_known,
    split_words,
    unescape,
)
from sengu.experiments.config_files.base.shell.files import Span, Text, join_lines, lines_at
from sengu.experiments.config_files.base.shell.filters import Result, apply_filter
from sengu.experiments.config_files.base.shell.utilities import format_values, unwrap
from sengu.experiments.spec.errors import Mark

Status = int | None
"""An exit status; None if it is known only at run time."""

External = Callable[[str, Sequence[str]], Result | None]
"""A function that returns the result of a command, by its name and arguments; None if unknown."""

UNKNOWN: Final = "${output}"
"""The placeholder for output that is known only at run time."""

_MAX_PATHS: Final = 64
_MAX_STEPS: Final = 1000

_CHANGES_THE_SHELL: Final = re.compile(
    r"\.|source|eval|trap|alias|shopt|getopts|mapfile|readarray|let|kill|builtin"
)
_SUCCEEDS: Final = re.compile(r"cat|cd|date|dirname|basename|hostname|logger|mkdir|rm|sleep|touch")
"""Heuristic: commands that are taken to succeed, unless the script tests them."""

_UNSUPPORTED_WORD: Final = re.compile(r"[<>]\(|\$\{\w+:?\?|\$\{?PIPESTATUS")
_SHELL_OPTIONS: Final = {"e": "errexit", "u": "nounset", "x": "xtrace", "f": "noglob"}


class ExitStatuses(NamedTuple):
    """The statuses with which a script can end, and the first line whose effect is unknown."""

    statuses: frozenset[Status]
    unknown: Mark | None


def find_exit_statuses(
    command: Text, scripts: Mapping[str, Text], external: External
) -> ExitStatuses:
    """Evaluate a command line, which may start one of the ``scripts``, keyed by base name."""
    statuses: set[Status] = set()
    unknown = None
    pending: list[list[bool]] = [[]]
    for _ in range(_MAX_PATHS):
        given = pending.pop()
        path = _Path(scripts, external, [*given])
        statuses.add(path.find_status(command))
        unknown = unknown or path.unknown

        forks = range(len(given), len(path.choices))
        pending += ([*path.choices[:fork], False] for fork in forks)
        if not pending:
            return ExitStatuses(frozenset(statuses), unknown)
    return ExitStatuses(frozenset({None}), unknown)


class _UnsupportedError(Exception):
    """The script has a construct whose effect on later commands is unknown."""


class _Stage(NamedTuple):
    """One command of a pipeline, with its redirections."""

    node: Node
    redirects: tuple[Node, ...] = ()


@dataclass
class _Pipeline:
    """A pipeline in a list, with the operator before it: ``&&``, ``||`` or nothing."""

    operator: str = ""
    is_negated: bool = False
    stages: list[_Stage] = field(default_factory=list)


def _flatten(node: Node) -> Iterator[str | _Stage]:
    """Yield the operators and commands of a list, in order.

    The grammar binds a redirection too loosely and ``!`` too tightly, so its nesting is not used.
    """
    if not node.is_named:
        yield node.type
    elif node.type in ("list", "pipeline", "negated_command"):
        for child in node.children:
            if child.type != "comment":
                yield from _flatten(child)
    elif node.type == "redirected_statement" and (body := node.child_by_field_name("body")):
        *earlier, last = _flatten(body)
        assert isinstance(last, _Stage)
        redirects = [child for child in node.named_children if child != body]
        yield from earlier
        yield _Stage(last.node, (*last.redirects, *redirects))
    else:
        yield _Stage(node)


def _list_pipelines(node: Node) -> list[_Pipeline]:
    pipelines = [_Pipeline()]
    for part in _flatten(node):
        if isinstance(part, _Stage):
            pipelines[-1].stages.append(part)
        elif part in ("&&", "||"):
            pipelines.append(_Pipeline(part))
        elif part == "!":
            pipelines[-1].is_negated ^= True
        elif part != "|":
            raise _UnsupportedError
    return pipelines


@dataclass
class _Context:
    """What a subshell copies from its parent.

    ``is_tested`` says that the status is a condition, so that ``set -e`` does not apply.
    """

    script: Text = ()
    variables: dict[str, list[str]] = field(default_factory=dict)
    exported: frozenset[str] = frozenset()
    functions: Mapping[str, Node] = field(default_factory=dict)
    options: frozenset[str] = frozenset()
    status: Status = 0
    is_tested: bool = False


@dataclass
class _Streams:
    """The remaining input of a command, and the lists that collect its output and its errors."""

    stdin: list[str]
    stdout: list[str]
    stderr: list[str]


class _Path:
    """One evaluation of a script. A method ``_on_TYPE`` evaluates the syntax nodes of that type.

    Attributes:
        choices: the outcome of each unknown condition, in order; further ones are true.
        unknown: the first line whose effect is unknown.
    """

    def __init__(
        self, scripts: Mapping[str, Text], external: External, choices: list[bool]
    ) -> None:
        self.choices = choices
        self.unknown: Mark | None = None

        self._scripts = scripts
        self._external = external
        self._context = _Context()
        self._streams = _Streams([], [], [])
        self._shadowed: dict[str, list[str] | None] = {}
        self._mark = Mark("", 1, 1)
        self._choices_made = 0
        self._steps = 0
        self._substitution_status: Status = 0

    def find_status(self, command: Text) -> Status:
        """Return the exit status of a command line."""
        try:
            return self._run_shell(command, (), ())
        except _UnsupportedError, RecursionError:
            self.unknown = self._mark
            return None

    # Unknown results -----------------------------------------------------------------------------

    def _note_unknown(self) -> None:
        self.unknown = self.unknown or self._mark

    def _choose(self) -> bool:
        """Return the outcome of an unknown condition on this path."""
        self._note_unknown()
        if self._choices_made == len(self.choices):
            self.choices.append(True)
        self._choices_made += 1
        return self.choices[self._choices_made - 1]

    def _succeeds(self, status: Status) -> bool:
        """Return whether a status is 0, and keep that outcome for ``$?``."""
        if status is None and self._choose():
            status = 0
        self._context.status = status
        return status == 0

    # Shells and words ----------------------------------------------------------------------------

    def _run_shell(self, script: Text, arguments: Sequence[str], flags: Sequence[str]) -> Status:
        """Evaluate a script in a new shell, which inherits only the exported variables."""
        outer = self._context
        variables = {
            name: value for name, value in outer.variables.items() if name in outer.exported
        }

        def run() -> Status:
            self._context = _Context(script, variables | {"@": [*arguments]}, outer.exported)
            self._set_options(flags)
            return self._run_source(script)

        return self._run_subshell(run)

    def _run_source(self, script: Text) -> Status:
        self._context.script = script
        root = parse_script(join_lines(script))
        if root.has_error:
            broken = next((child for child in root.children if child.has_error), root)
            self._move_to(broken)
            raise _UnsupportedError
        return self._run_all(root.children)

    def _run_subshell(self, run: Callable[[], Status]) -> Status:
        outer = self._context
        self._context = replace(outer, variables=dict(outer.variables))
        try:
            return run()
        except Jump:
            return self._context.status
        finally:
            self._context = outer

    @contextmanager
    def _using(self, streams: _Streams) -> Iterator[None]:
        outer = self._streams
        self._streams = streams
        try:
            yield
        finally:
            self._streams = outer

    def _substitute_command(self, source: str) -> str:
        """Return the output of ``$(source)``, which does not inherit ``set -e``."""
        mark = self._mark

        def run() -> Status:
            self._context.options -= {"errexit"}
            return self._run_source(lines_at(source, mark))

        output: list[str] = []
        with self._using(replace(self._streams, stdout=output)):
            self._substitution_status = self._run_subshell(run)
        return "".join(output).rstrip("\n")

    def _expand[T](self, expand: Callable[[Expander], T], source: str) -> T:
        """Apply an expansion to ``source``, unless the expander would only approximate it."""
        context = self._context
        positions = map(int, re.findall(r"\$\{?(\d)(?!:?[-+])", re.sub("'[^']*'", "", source)))
        lacks_argument = max(positions, default=0) > len(context.variables["@"])
        is_fatal = lacks_argument and "nounset" in context.options
        splits_differently = "IFS" in context.variables and source.startswith("$")
        if is_fatal or splits_differently or _UNSUPPORTED_WORD.search(source):
            raise _UnsupportedError

        context.variables["?"] = [UNKNOWN if context.status is None else str(context.status)]
        expander = Expander(context.variables, self._substitute_command)
        expanded = expand(expander)
        if expander.gap or "$(" in str(expanded):
            raise _UnsupportedError
        return expanded

    def _expand_word(self, source: str) -> str:
        return self._expand(lambda expander: expander.expand_word(source), source)

    def _expand_words(self, source: str) -> list[str]:
        return self._expand(lambda expander: expander.expand_words(source), source)

    def _expand_pattern(self, source: str, quote: Callable[[str], str]) -> str:
        return self._expand(lambda expander: expander.expand_pattern(source, quote), source)

    def _expand_nodes(self, nodes: Sequence[Node]) -> list[str]:
        return [*self._expand_words(node_text(node)) for node in nodes]

    # Lists and pipelines -------------------------------------------------------------------------

    def _move_to(self, node: Node) -> None:
        script = self._context.script
        self._mark = script[min(node.start_point.row, len(script) - 1)].mark
        self._steps += 1
        if self._steps > _MAX_STEPS:
            raise _UnsupportedError

    def _run_all(self, nodes: Sequence[Node]) -> Status:
        """Evaluate the statements among these nodes; the status is 0 if there are none."""
        status: Status = 0
        for node in nodes:
            if node.type in ("&", ";&", ";;&"):
                raise _UnsupportedError
            if node.is_named and node.type != "comment":
                status = self._run_list(node)
        return status

    def _run_list(self, node: Node) -> Status:
        self._move_to(node)
        context = self._context
        pipelines = _list_pipelines(node)
        for pipeline in pipelines:
            if pipeline.operator and self._succeeds(context.status) != (pipeline.operator == "&&"):
                continue

            with self._testing(pipeline.is_negated or pipeline is not pipelines[-1]):
                context.status = self._run_pipeline(pipeline.stages)
                if pipeline.is_negated:
                    context.status = int(self._succeeds(context.status))
                self._exit_on_error(pipeline.stages)
        return context.status

    @contextmanager
    def _testing(self, is_tested: bool = True) -> Iterator[None]:
        context = self._context
        was_tested = context.is_tested
        context.is_tested = was_tested or is_tested
        try:
            yield
        finally:
            context.is_tested = was_tested

    def _exit_on_error(self, stages: Sequence[_Stage]) -> None:
        """Apply ``set -e``. In a compound command, it has been applied to the inner commands."""
        context = self._context
        node = stages[0].node
        is_compound = node.type.endswith("_statement") and not node_text(node).startswith("((")
        if context.is_tested or (is_compound and len(stages) == 1):
            return
        if "errexit" in context.options and not self._succeeds(context.status):
            raise Jump("exit")

    def _run_pipeline(self, stages: Sequence[_Stage]) -> Status:
        if len(stages) == 1:
            return self._run_stage(stages[0])

        statuses = []
        output = self._streams.stdin
        for stage in stages:
            streams = _Streams(output, [], self._streams.stderr)
            with self._using(streams):
                statuses.append(self._run_subshell(partial(self._run_stage, stage)))
            output = streams.stdout
        self._streams.stdout += output

        if "pipefail" in self._context.options:
            return next((status for status in reversed(statuses) if status != 0), 0)
        return statuses[-1]

    def _run_stage(self, stage: _Stage) -> Status:
        node = stage.node
        self._move_to(node)
        redirects = [*node.children_by_field_name("redirect"), *stage.redirects]
        if node.type == "command":
            return self._run_command(node, redirects)

        method: Callable[[Node], Status] | None = getattr(self, f"_on_{node.type}", None)
        if method is None:
            raise _UnsupportedError
        with self._using(self._redirect(redirects)):
            return method(node)

    def _redirect(self, redirects: Sequence[Node]) -> _Streams:
        """Return the streams after these redirections. What a file contains is unknown."""
        streams = replace(self._streams)
        for redirect in redirects:
            match split_words(node_text(redirect).replace(">", "> ").replace("> > ", "> "))[:2]:
                case _ if redirect.type == "herestring_redirect":
                    streams.stdin = [self._expand_word(node_text(redirect.children[-1])), "\n"]
                case _ if redirect.type != "file_redirect":
                    raise _UnsupportedError
                case ["2>", "&1"]:
                    streams.stderr = streams.stdout
                case [">" | "1>", "&2" | "/dev/stderr"]:
                    streams.stdout = streams.stderr
                case [_, target] if target.startswith(("&", "/dev/std", "/dev/tcp", "/dev/fd")):
                    raise _UnsupportedError
                case [">" | "1>", _]:
                    streams.stdout = []
                case ["2>", _]:
                    streams.stderr = []
                case ["&>", _]:
                    streams.stdout = streams.stderr = []
                case _:
                    raise _UnsupportedError
        return streams

    # Compound commands ---------------------------------------------------------------------------

    def _passes(self, condition: Sequence[Node]) -> bool:
        with self._testing():
            return self._succeeds(self._run_all(condition))

    def _on_if_statement(self, node: Node) -> Status:
        clauses = [child for child in node.children if child.type.endswith("_clause")]
        for clause in (node, *clauses):
            parts = [child for child in clause.children if child not in clauses]
            then = next((index for index, part in enumerate(parts) if part.type == "then"), 0)
            if not then or self._passes(parts[:then]):
                return self._run_all(parts[then:])
        return 0

    def _on_case_statement(self, node: Node) -> Status:
        value = self._expand_word(field_text(node, "value"))
        for item in (child for child in node.children if child.type == "case_item"):
            # The grammar splits some patterns into several nodes.
            end = next(index for index, part in enumerate(item.children) if part.type == ")")
            head = node_text(item).encode()[: item.children[end].start_byte - item.start_byte]
            sources = split_words(head.decode().removeprefix("("), separators="| \t\n")
            if any(self._matches(value, source) for source in sources):
                return self._run_all(item.children[end:])
        return 0

    def _matches(self, value: str, source: str) -> bool:
        pattern = self._expand_pattern(source, escape)
        if "[:" in pattern or "[^" in pattern or "(" in source:
            raise _UnsupportedError
        if pattern != "*" and not is_known(value + pattern):
            return self._choose()
        return fnmatchcase(value, pattern)

    def _run_loop(self, node: Node, iterations: Iterator[object]) -> Status:
        status: Status = 0
        body = node.child_by_field_name("body")
        for _ in iterations:
            try:
                status = self._run_all(body.children if body else ())
            except Jump as jump:
                status = 0
                if jump.args[0] == "break":
                    break
                if jump.args[0] != "continue":
                    raise
        return status

    def _on_for_statement(self, node: Node) -> Status:
        values = self._expand_nodes(node.children_by_field_name("value"))
        has_word_list = any(child.type == "in" for child in node.children)
        if not has_word_list or not all(map(is_known, values)):
            raise _UnsupportedError

        def iterations() -> Iterator[str]:
            for value in values:
                self._assign(field_text(node, "variable"), value)
                yield value

        return self._run_loop(node, iterations())

    def _on_while_statement(self, node: Node) -> Status:
        condition = node.children_by_field_name("condition")
        is_until = node.children[0].type == "until"
        return self._run_loop(node, iter(lambda: self._passes(condition), is_until))

    def _on_subshell(self, node: Node) -> Status:
        return self._run_subshell(lambda: self._run_all(node.children))

    def _on_compound_statement(self, node: Node) -> Status:
        source = node_text(node)
        if not source.startswith("(("):
            return self._run_all(node.children)

        number = self._expand(lambda expander: expander.evaluate_arithmetic(source[2:-2]), source)
        has_postfix = re.search(r"\w(?:\+\+|--)", source)  # whose value is the old one
        if number is None or has_postfix:
            self._note_unknown()
            return None
        return int(number == 0)

    def _on_test_command(self, node: Node) -> Status:
        if node_text(node).startswith("(("):
            return self._on_compound_statement(node)

        opening, *sources, _ = split_words(node_text(node))
        if opening == "[":
            return self._test([*self._expand_words(source) for source in sources])
        if opening != "[[":
            raise _UnsupportedError

        test = BracketTest(self._expand_word, self._matches, self._search, self._choose)
        return test.find_status(sources)

    def _test(self, words: Sequence[str]) -> Status:
        return BracketTest.for_expanded_words(self._choose).find_status(words)

    def _search(self, value: str, source: str) -> bool:
        """Evaluate ``value =~ source``."""
        pattern = self._expand_pattern(source, re.escape)
        compiled = compile_pattern(pattern) if is_known(value + pattern) else None
        if compiled is None:
            self._context.variables.pop("BASH_REMATCH", None)
            return self._choose()

        match = re.search(compiled.pattern, value, re.DOTALL)
        self._context.variables["BASH_REMATCH"] = [match[0], *match.groups("")] if match else []
        return match is not None

    def _on_function_definition(self, node: Node) -> Status:
        body = node.child_by_field_name("body")
        if body is None:
            raise _UnsupportedError
        self._context.functions = {**self._context.functions, field_text(node, "name"): body}
        return 0

    # Variables -----------------------------------------------------------------------------------

    def _assign(self, name: str, value: str) -> None:
        self._context.variables[name] = [value]

    def _on_variable_assignment(self, node: Node) -> Status:
        name = field_text(node, "name")
        value = node.child_by_field_name("value")
        variables = self._context.variables
        previous = variables.get(name, []) if node.children[1].type == "+=" else []
        if "[" in name:
            raise _UnsupportedError

        self._substitution_status = 0
        if value is not None and value.type == "array":
            variables[name] = previous + self._expand_nodes(value.named_children)
        else:
            self._assign(name, "".join(previous) + self._expand_word(node_text(value)))
        return self._substitution_status

    def _on_variable_assignments(self, node: Node) -> Status:
        return self._run_all(node.children)

    def _on_declaration_command(self, node: Node) -> Status:
        """Evaluate ``local`` or the like, which hides the status of a command substitution."""
        keyword = node.children[0].type
        variables = self._context.variables
        for child in node.named_children:
            name = node_text(child.child_by_field_name("name") or child)
            if name in ("-r", "-a"):
                continue
            if not name.isidentifier():
                raise _UnsupportedError

            if keyword == "export":
                self._context.exported |= {name}
            elif keyword != "readonly":
                self._shadowed.setdefault(name, variables.get(name))

            if child.type == "variable_assignment":
                self._on_variable_assignment(child)
            elif keyword == "local":
                variables[name] = []
        return 0

    def _on_unset_command(self, node: Node) -> Status:
        for name in map(node_text, node.named_children):
            self._context.variables[name] = []
        return 0

    # Simple commands -----------------------------------------------------------------------------

    def _run_command(self, node: Node, redirects: Sequence[Node]) -> Status:
        nodes = [*node.children_by_field_name("name"), *node.children_by_field_name("argument")]
        for redirect in redirects:  # the grammar parses later words as more files
            nodes += redirect.children_by_field_name("destination")[1:]
        words = self._expand_nodes(nodes)
        assignments = [child for child in node.children if child.type == "variable_assignment"]

        context = self._context
        names = [field_text(assignment, "name") for assignment in assignments]
        outer_values = {name: context.variables.get(name) for name in names}
        outer_exported = context.exported
        for assignment in assignments:
            self._on_variable_assignment(assignment)
        context.exported |= set(names)

        if words == ["exec"] and redirects:
            raise _UnsupportedError
        with self._using(self._redirect(redirects)):
            status = self._call(words) if words else 0

        if assignments:
            self._restore(outer_values)
            context.exported = outer_exported
        return status

    def _restore(self, values: Mapping[str, list[str] | None]) -> None:
        for name, value in values.items():
            self._context.variables.pop(name, None)
            if value is not None:
                self._context.variables[name] = value

    def _call(self, words: Sequence[str]) -> Status:
        context = self._context
        match words:
            case [name, *arguments] if name in context.functions:
                return self._call_function(context.functions[name], arguments)
            case ["exit" | "return" as keyword, *codes]:
                context.status = _read_status(codes[0]) if codes else context.status
                raise Jump(keyword)
            case ["break" | "continue" as keyword]:
                raise Jump(keyword)
            case ["exec", *command] if command:
                context.status = self._call(command)
                raise Jump("exit")
            case ["set", *flags]:
                self._set_options(flags)
                return 0
            case ["shift"] if context.variables["@"]:
                context.variables["@"] = context.variables["@"][1:]
                return 0
            case ["test", *operands] | ["[", *operands, "]"]:
                return self._test(operands)
            case ["read", "-r", *names] | ["read", *names]:
                return self._read(names)
            case [name, *_] if name in ("shift", "break", "continue"):
                raise _UnsupportedError
        return self._start(words)

    def _call_function(self, body: Node, arguments: Sequence[str]) -> Status:
        context = self._context
        outer_script = context.script
        outer_shadowed = self._shadowed
        self._shadowed = {"@": context.variables["@"]}
        context.variables["@"] = [*arguments]
        try:
            return self._run_stage(_Stage(body))
        except Jump as jump:
            if jump.args[0] != "return":
                raise
            return context.status
        finally:
            self._restore(self._shadowed)
            self._shadowed = outer_shadowed
            context.script = outer_script

    def _set_options(self, flags: Sequence[str]) -> None:
        words = iter(flags)
        for flag in words:
            if not re.fullmatch(r"[-+][eufx]*o?", flag):
                raise _UnsupportedError

            names = {_SHELL_OPTIONS.get(letter) or next(words, "") for letter in flag[1:]}
            if not names <= {*_SHELL_OPTIONS.values(), "pipefail", "errtrace"}:
                raise _UnsupportedError
            if flag.startswith("-"):
                self._context.options |= names
            else:
                self._context.options -= names

    def _read(self, names: Sequence[str]) -> Status:
        """Evaluate ``read``, with the default separators or a single other one."""
        text = "".join(self._streams.stdin)
        separator = "".join(self._context.variables.get("IFS", " "))
        are_names = names and all(name.isidentifier() for name in names)
        if not are_names or not is_known(text) or len(separator) > 1:
            raise _UnsupportedError

        line, newline, rest = text.partition("\n")
        self._streams.stdin[:] = [rest]
        if separator == " ":
            values = re.split("[ \t]+", line.strip(" \t"), maxsplit=len(names) - 1)
        else:
            values = line.split(separator or "\n", len(names) - 1)
        if len(names) == 1:
            values = [line.strip(" \t") if separator == " " else line]

        for index, name in enumerate(names):
            self._assign(name, values[index] if index < len(values) else "")
        return 0 if newline else 1

    def _start(self, words: Sequence[str]) -> Status:
        """Evaluate a program: a shell, a script, a utility or an external command."""
        if words[0] in ("which", "type", "hash") or list(words[:2]) == ["command", "-v"]:
            words = ["echo", words[-1]]  # the programs that a script needs are installed

        spans, host = unwrap([Span(word, self._mark) for word in words])
        wrapper = words[: len(words) - len(spans)]
        sets_variables = any(re.match(r"\w+=", word) for word in wrapper)
        is_remote = host and not {"docker", "podman"} & set(map(posixpath.basename, wrapper))
        if not spans or sets_variables or is_remote or _CHANGES_THE_SHELL.fullmatch(spans[0].text):
            raise _UnsupportedError

        name = posixpath.basename(spans[0].text)
        arguments = [span.text for span in spans[1:]]
        if name in ("sh", "bash", "dash", "ash"):
            return self._start_shell(arguments)
        if name in self._scripts:
            return self._start_script(self._scripts[name], arguments)

        result = self._find_result(name, arguments)
        if result is None:
            succeeds = _SUCCEEDS.fullmatch(name) and not self._context.is_tested
            result = Result(f"{UNKNOWN}\n", 0 if succeeds else None)
        if result.status is None:
            self._note_unknown()
        self._streams.stderr.append(result.errors)
        self._streams.stdout.append(result.output)
        return result.status

    def _start_shell(self, arguments: Sequence[str]) -> Status:
        flags = list(takewhile(lambda word: word.startswith("-") or word == "pipefail", arguments))
        if len(flags) == len(arguments):
            raise _UnsupportedError

        operand, *rest = arguments[len(flags) :]
        if any("c" in flag for flag in flags):
            other_flags = [flag.replace("c", "") for flag in flags]
            return self._run_shell(lines_at(operand, self._mark), rest[1:], other_flags)

        script = self._scripts.get(posixpath.basename(operand))
        if script is None:
            raise _UnsupportedError
        return self._run_shell(script, rest, flags)

    def _start_script(self, script: Text, arguments: Sequence[str]) -> Status:
        first_line = script[0].text
        shebang = re.fullmatch(r"#!\s*(?:\S*/env\s+)?(?:\S*/)?(?:ba|da|a)?sh\b(.*)", first_line)
        if shebang is None and first_line.startswith("#!"):
            self._mark = script[0].mark
            raise _UnsupportedError
        return self._run_shell(script, arguments, shebang[1].split() if shebang else ())

    def _find_result(self, name: str, arguments: Sequence[str]) -> Result | None:
        match name, arguments:
            case "true" | ":" | "false", _:
                return Result("", int(name == "false"))
            case "echo", [flags, *words] if re.fullmatch("-[ne]+", flags):
                text = unescape(" ".join(words)) if "e" in flags else " ".join(words)
                return Result(text if "n" in flags else f"{text}\n")
            case "echo", _:
                return Result(" ".join(arguments) + "\n")
            case "printf", ["-v", *_]:
                raise _UnsupportedError
            case "printf", [pattern, *values]:
                formatted = format_values(pattern, values)
                return Result(UNKNOWN if formatted is None else formatted)

        text = "".join(self._streams.stdin)
        if is_known(" ".join((text, *arguments))) and (
            result := apply_filter(name, arguments, text)
        ):
            self._streams.stdin.clear()
            return result
        if name.endswith("grep") and name != "pgrep":
            return Result(UNKNOWN, int(not self._choose()))
        return self._external(name, arguments)


def _read_status(word: str) -> Status:
    return int(word) % 256 if re.fullmatch(r"-?[0-9]{1,9}", word) else None
