"""Evaluate Ansible's templates and expressions in Jinja's sandbox.

An undefined value becomes a placeholder, and a condition on it is evaluated both ways.

Source: Ansible's "Templating (Jinja2)" (``trim_blocks``) and "Conditionals".
"""

import ast
import contextlib
import re
from collections import ChainMap
from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace
from functools import cache, wraps
from itertools import chain, product, repeat
from typing import Any, Final, NamedTuple

from jinja2 import ChainableUndefined, FunctionLoader, Template, TemplateError, Undefined, nodes

from sengu.experiments.config_files.assembly.ansible.filters import FILTERS, TESTS, is_true
from sengu.experiments.config_files.assembly.ansible.sandbox import (
    MAX_SIZE,
    BoundedEnvironment,
    Budget,
    Instrumenter,
    LimitExceeded,
)
from sengu.experiments.config_files.base.gaps import attach_gap, unevaluated_gap
from sengu.experiments.config_files.base.shell.files import Span, Text, lines_at, taint_lines
from sengu.experiments.spec.errors import Mark
from sengu.experiments.spec.gap import Gap

_LINE: Final = re.compile("\x1e(\\d+)\x1f")
"""A line-number marker. It is unambiguous because the input has no control characters."""

_EXPRESSION: Final = re.compile(r"\{\{-?((?:(?!\{\{|\}\}).)*?)-?\}\}\n?", re.DOTALL)
"""A template that is a single ``{{ expression }}``."""

_FAILURES: Final = (
    TemplateError,
    ArithmeticError,
    LookupError,
    TypeError,
    ValueError,
    SyntaxError,
    RecursionError,
    AttributeError,
    re.error,
)
_INTERFACE: Final = re.compile(r"(ansible_)?(?:(?:eth|en[ops]|bond)\d\w*|(?(1)<\w+>|(?!)))")
"""The name of a network interface's fact. Each interface is assumed to have the host's address."""

_AT_RUN_TIME: Final = "defined, but known only at run time"
_SECRET: Final = re.compile("(?i)pass|secret|token|user")
REMEDY: Final = "pass the files as they are on the hosts"


class UncertainValue(NamedTuple):
    """A variable that was set under a condition that is known only at run time."""

    value: Any
    gap: Gap


class JinjaRenderer:
    """A Jinja environment that caches compiled templates; ``include`` loads included files.

    Attributes:
        undefined: the names of the placeholders that were printed or tested.
        undefined_conditions: the tested variables that are neither facts nor defined in any file.
        truth_values: the sequence of truth values that placeholders evaluate to.
        work: a measure of the time spent; compiling counts as twenty evaluations.
        gaps: the gaps (unevaluated constructs) in the values read since the caller cleared this
            list.
        mark: the position of the current task.
        oversized_template: the first template that exceeded a limit.
    """

    def __init__(self, include: Callable[[str, str], str]) -> None:
        self.undefined: dict[str, None] = {}
        self.undefined_conditions: set[str] = set()
        self.file = ""
        self.truth_values: Iterator[bool] = repeat(False)
        self.work = 0
        self.gaps: list[Gap] = []
        self.mark = Mark("", 1, 1)
        self.oversized_template = ""
        self.reads_os = False

        self._budget = Budget()
        self.environment = BoundedEnvironment(
            trim_blocks=True,
            keep_trailing_newline=True,
            optimized=False,
            loader=FunctionLoader(lambda name: include(name, self.file)),
            cache_size=0,
            undefined=_make_placeholder_class(self),
            finalize=lambda value: "" if value is None else self._budget.measure(value),
            extensions=["jinja2.ext.loopcontrols", "jinja2.ext.do"],
        )
        self.environment.budget = self._budget
        self._install_functions()
        self._compiled = cache(self._compile)

    def _install_functions(self) -> None:
        """Add Ansible's filters and tests, and put them and Jinja's own under the budget."""
        filters: dict[str, Any] = self.environment.filters
        tests: dict[str, Any] = self.environment.tests
        del filters["random"]
        del self.environment.globals["lipsum"]

        for table, ansible_functions in ((filters, FILTERS), (tests, TESTS)):
            for name, function in (table | ansible_functions).items():
                limited = self._budget.with_limits(name, function)
                table[name] = _propagate_undefined(limited)

        # These receive undefined values too.
        filters["default"] = filters["d"] = self._apply_default
        filters["ternary"] = FILTERS["ternary"]
        filters["_measure"] = self._budget.measure
        filters["_iterate"] = self._budget.iterate
        tests["defined"] = lambda value: not self._is_missing(value)
        tests["undefined"] = self._is_missing

    def _apply_default(self, value: Any, default: Any = "", boolean: bool = False) -> Any:
        if not isinstance(value, Undefined):
            return default if boolean and not value else value
        self._record_runtime_value(value, str(default))
        return default

    def _is_missing(self, value: Any) -> bool:
        if isinstance(value, Undefined):
            self._record_runtime_value(value, "")
        return _is_undefined(value)

    def _record_runtime_value(self, value: Undefined, replacement: str) -> None:
        """Record a gap if an undefined value may be a fact or a lookup that Ansible would know."""
        name = str(value._undefined_name)
        owner = value._undefined_obj
        is_in_facts = isinstance(owner, Scope) and "os_family" in owner
        is_fact = name.startswith("ansible_") or is_in_facts
        may_be_known = is_fact or _is_set_at_run_time(value) or value._undefined_hint

        if may_be_known and not _SECRET.search(name):
            gap = unevaluated_gap(f"{name}, which is known only at run time", self.mark, REMEDY)
            self.gaps.append(replace(gap, value=replacement))

    def runtime_placeholder(self, name: str) -> Undefined:
        """Return a placeholder for a value that exists only while Ansible runs."""
        return self.environment.undefined(_AT_RUN_TIME, name=name)

    def evaluate(self, text: str, scope: Scope, *, marked: bool = False) -> Any:
        """Render a template. A template that is a single expression returns its native value."""
        try:
            if self.oversized_template:
                raise LimitExceeded
            return self._budget.measure(self._evaluate(text, scope, marked=marked))
        except LimitExceeded, MemoryError:
            self.oversized_template = self.oversized_template or text
            raise OverflowError from None

    def _evaluate(self, text: str, scope: Scope, *, marked: bool) -> Any:
        self.work += 1
        expression = None if marked else _EXPRESSION.fullmatch(text)
        if expression and expression[1].strip() in scope:
            return scope[expression[1].strip()]

        source = f"{{% set result = {expression[1]} %}}" if expression else text
        template = self._compiled(source, marked)
        values: Any = ChainMap(scope, {"vars": scope}, self.environment.globals)  # type: ignore[arg-type]
        context = template.new_context(values, shared=True)

        parts = []
        length = 0
        for part in template.root_render_func(context):
            parts.append(part)
            length += len(part)
            if length > MAX_SIZE:
                raise LimitExceeded

        value = context.vars["result"] if expression else "".join(parts)
        may_be_literal = isinstance(value, str) and value.lstrip().startswith(("[", "{"))
        if may_be_literal and not marked:
            with contextlib.suppress(*_FAILURES):
                return ast.literal_eval(value.strip())
        return [*value] if isinstance(value, Iterator | range | tuple) else value

    def _compile(self, text: str, marked: bool) -> Template:
        self.work += 20
        environment = self.environment
        if header := re.match("#jinja2:.*", text):  # options for this template
            strips = re.search(r"(?i)lstrip_blocks *: *[\"']?true", header[0]) is not None
            if re.search(r"_string|trim_blocks\W+[Ff]", header[0]):
                raise ValueError("unsupported template options")
            environment = environment.overlay(lstrip_blocks=strips)
            text = "{# #}" + text[header.end() :]

        text = re.sub(r"\.iter(items|keys|values)\(", r".\1(", text)  # Python 2
        tree = environment.parse(text)

        # An unknown filter or test yields a placeholder.
        for node in tree.find_all((nodes.Filter, nodes.Test)):
            known: Any = environment.tests if isinstance(node, nodes.Test) else environment.filters
            name = node.name.rpartition(".")[2]
            node.name = name
            known.setdefault(name, lambda *_, _name=name, **__: self.runtime_placeholder(_name))

        if marked:
            for data in tree.find_all(nodes.TemplateData):
                parts = enumerate(data.data.split("\n"), data.lineno)
                data.data = "\n".join(f"\x1e{number}\x1f{part}" for number, part in parts)

        instrumented = Instrumenter().visit(tree).set_environment(environment)
        return environment.from_string(instrumented)


class Scope(Mapping[str, Any]):
    """Layers of variables, highest precedence first. Templates in them are evaluated on access."""

    def __init__(self, renderer: JinjaRenderer, *layers: dict[str, Any]) -> None:
        self._renderer = renderer
        self._values = ChainMap(*layers)
        self._known: dict[str, Any] = {}
        self._gaps: dict[str, list[Gap]] = {}

    def __getitem__(self, name: str) -> Any:
        if name in self._known:
            self._renderer.gaps += self._gaps.get(name, ())[:3]
        elif name not in self._values and (fact := _INTERFACE.fullmatch(str(name))):
            prefix = fact[1] or ""
            return {"ipv4": self[f"{prefix}default_ipv4"]}
        else:
            value = self._values[name]
            gaps = self._renderer.gaps
            first_gap = len(gaps)
            if isinstance(value, UncertainValue):
                gaps.append(replace(value.gap, value=str(value.value)))
                value = value.value

            self._known[name] = self._renderer.environment.undefined(name=name)  # breaks cycles
            self._known[name] = value if name in ("groups", "hostvars") else self.value(value)
            self._gaps[name] = gaps[first_gap:]

        if name in ("os_family", "ansible_os_family"):
            self._renderer.reads_os = True

        return self._known[name]

    def __contains__(self, name: object) -> bool:
        return name in self._values or bool("ansible_" in str(name) and _INTERFACE.match(str(name)))

    def __iter__(self) -> Iterator[str]:
        return iter(self._values)

    def __len__(self) -> int:
        return len(self._values)

    def value(self, raw: Any) -> Any:
        """Evaluate the templates in a value, replacing any that fail with a placeholder."""
        try:
            if isinstance(raw, dict):
                return {self.value(key): self.value(item) for key, item in raw.items()}
            if isinstance(raw, list):
                return [*map(self.value, raw)]
            is_template = isinstance(raw, str) and ("{{" in raw or "{%" in raw)
            return self._renderer.evaluate(raw, self) if is_template else raw
        except _FAILURES:
            return self._renderer.runtime_placeholder("value")

    def evaluate_condition(self, condition: object) -> bool | None:
        """Evaluate a ``when`` condition; return None if the result depends on unknown values."""
        renderer = self._renderer
        text = str(self.value(condition))

        # Try each truth value of the first three unknowns, until the condition is met.
        for answers in product((True, False), repeat=3):
            renderer.undefined = {}
            renderer.truth_values = chain(answers, repeat(True))
            result = self.value(f"{{{{ {text} }}}}")
            is_met = is_true(result) if str(result).lower() in ("no", "false") else bool(result)
            if is_met or not renderer.undefined:
                break

        renderer.truth_values = repeat(False)
        if re.fullmatch(r"<\w+>", text) or (is_met and renderer.undefined):
            return None
        return is_met

    def render(self, template: str, file: str) -> tuple[Text, Text, list[str]]:
        """Render a template twice, treating unknown conditions first as false and then as true.

        Return both results, and the names of the undefined variables.
        """
        renderer = self._renderer
        renderer.undefined = {}
        renderer.file = file
        self._known = {}
        first_gap = len(renderer.gaps)

        if_false = self._render_variant(template, file, answer=False)
        if_true = if_false
        if renderer.undefined:
            if_true = self._render_variant(template, file, answer=True)
        renderer.truth_values = repeat(False)

        # A line that the other variant lacks depends on an unknown condition.
        undefined = list(renderer.undefined)
        subject = f"a condition on {', '.join(undefined[:3])}"
        gap = unevaluated_gap(subject, Mark(file, 1, 1), REMEDY)
        in_other_variant = set(if_true)
        certain = tuple(
            line if line in in_other_variant else taint_lines((line,), gap)[0] for line in if_false
        )

        for gap in renderer.gaps[first_gap:][:20]:
            certain = taint_lines_with_value(certain, gap)
        return certain, if_true, undefined

    def _render_variant(self, template: str, file: str, *, answer: bool) -> Text:
        """Render a template with one answer to all unknown conditions, or return it as it is."""
        self._renderer.truth_values = repeat(answer)
        try:
            marked_text = self._renderer.evaluate(template, self, marked=True)
            return _extract_lines(marked_text, file)
        except _FAILURES:
            mark = Mark(file, 1, 1)
            gap = unevaluated_gap("a template that fails to render", mark, REMEDY, hides_lines=True)
            return taint_lines(lines_at(template, mark, numbered=True), gap)


def taint_lines_with_value(lines: Text, gap: Gap) -> Text:
    """Attach a gap to the lines that contain its value, or to every line if none contains it."""
    word = re.compile(rf"(?<![\w.]){re.escape(gap.value)}(?![\w.])")
    uses = {line for line in lines if gap.value and word.search(line.text)}
    return tuple(
        Span(line.text, attach_gap(line.mark, gap)) if line in uses or not uses else line
        for line in lines
    )


def _is_set_at_run_time(value: object) -> bool:
    return isinstance(value, Undefined) and value._undefined_hint == _AT_RUN_TIME


def _is_undefined(value: object) -> bool:
    return isinstance(value, Undefined) and not _is_set_at_run_time(value)


def _make_placeholder_class(renderer: JinjaRenderer) -> type[Undefined]:
    """Build the ``Undefined`` subclass, which reports each use to the renderer."""

    class Placeholder(ChainableUndefined):
        unsafe_callable = alters_data = False  # checked by the sandbox before a call

        def __str__(self) -> str:
            name = re.sub(r"\W+", "_", str(self._undefined_name))
            renderer.undefined[name] = None
            return f"<{name}>"

        def __bool__(self) -> bool:
            name = str(self)[1:-1]
            is_fact = re.search("ansible|distribution", name)
            if not is_fact and not _is_set_at_run_time(self):
                renderer.undefined_conditions.add(name)
            return next(renderer.truth_values)

        def __iter__(self) -> Iterator[Any]:
            subject = f"a loop over {str(self)[1:-1]}"
            renderer.gaps.append(unevaluated_gap(subject, renderer.mark, REMEDY))
            return iter(())

    for name in ("eq", "lt", "le", "gt", "ge", "contains"):
        setattr(Placeholder, f"__{name}__", lambda self, other: bool(self))
    for name in ("call", "round", "add", "radd", "sub", "mul", "rmul", "truediv", "floordiv"):
        setattr(Placeholder, f"__{name}__", lambda self, *_, **__: self)
    return Placeholder


def _propagate_undefined(function: Callable[..., Any]) -> Callable[..., Any]:
    """Wrap a filter or test so that its result is undefined if any argument is undefined."""

    @wraps(function)
    def call(*arguments: Any, **kwargs: Any) -> Any:
        unknown = [value for value in arguments if isinstance(value, Undefined)]
        return unknown[0] if unknown else function(*arguments, **kwargs)

    return call


def _extract_lines(marked: str, file: str) -> Text:
    """Remove the line markers. Each line takes the number of the last marker before its text."""
    lines = []
    number = 1
    for line in marked.split("\n"):
        start = re.match(rf"(?:\s(?<![\x1e\x1f])|{_LINE.pattern})*", line)
        if start and start[1]:
            number = int(start[1])
        lines.append(Span(_LINE.sub("", line), Mark(file, number, 1)))
    return tuple(lines)
