"""Project rules that no linter provides, checked on our own source (after TigerBeetle's tidy).

A rule is a function from parsed source files to complaints. Every rule runs twice: on the
repository, where it must report nothing, and on the bad and good snippets at the end of this file,
so that a rule that no longer detects anything is noticed.
"""

import ast
import json
import re
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from functools import cache
from pathlib import Path

import pytest

from tests.support.paths import ROOT

PACKAGES = ("sim", "models", "experiments")
TOOLS = ("tests/validation", "tests/benchmarks", "docs/writers")
"""Directories that are not installed, but follow the same rules as the packages."""
TEXT_DIRECTORIES = (*PACKAGES, "tests", "docs", "notebooks")
TEXT_SUFFIXES = {".py", ".md", ".yaml", ".toml", ".ipynb"}

MAX_FUNCTION_LINES = 80
MAX_MODULE_LINES = 1000
MIN_DOCSTRING_WORDS = 4
BANNED_NAMES = {"util", "utils", "helper", "helpers", "common", "misc", "manager", "managers"}
NO_EFFECT = {"VrrpInstanceSpec": {"state"}, "VipManagerSpec": {"retry_num", "retry_after"}}
"""Options that the real program ignores too; the reference says so."""
METRIC_BY_NAME = re.compile(
    r"\.(mean_of|interval_of|estimate_of|rate_range_of|intervals_by_cause|reduction)"
    r"\((f?[\"']|[A-Z_]+\.harm)"
)
MIGRATION_PACKAGE = "experiments/migration/"
OTHER_PROGRAMS = ("models/", "experiments/config_files/", "experiments/spec/assumptions.py")
"""Code that names the versions of the simulated programs."""
OWN_VERSION = re.compile(r"(?<![\w.])0\\?\.(\d+\.\d+(?!\.?\d)|\[)|\b[Ff]ormats? \d+(?![\d-])")
"""A release of sengu, also in a regular expression, or the number of a study format."""
RANDOM_MODULE = "sim/streams.py"
SIMULATED_TIME_PACKAGES = ("sim/", "models/")

UNIT = re.compile(
    r"(^p_.*|(^|.*_)(s|ms|us|ns|seconds|milliseconds|minutes|hours|days|years|bytes|share|ratio"
    r"|factor|per_(ns|ms|s|min|minute|hour|day|year)))$"
)
WITHOUT_UNIT = {
    "shape": "Weibull and gamma shapes are pure numbers",
    "scale": "the key of a profile; a factor on its rates",
    "log_sd": "the deviation of a logarithm is a pure number",
    "weight": "a share before it is normalised",
    "events": "a count",
    "confidence": "a probability, by its standard name in statistics",
    "availability": "a fraction, by its standard name",
    "estimate": "an interval has the unit of its metric, which it names",
    "low": "as estimate",
    "standard_error": "as estimate",
    "unseen": "as estimate",
    "year_variance": "the square of an estimate's unit",
    "z": "a number of standard errors",
    "effective": "the effective sample size, in incidents",
    "high": "as estimate",
    "writes_lost": "a count of writes; the name says so",
    "writes_lost_before": "as writes_lost",
    "writes_missed": "as writes_lost",
    "needless_failovers": "as writes_lost",
}

# Projects whose own trackers may be cited, with the name just before: "redis issue 12865".
UPSTREAM = re.compile(
    r"redis|valkey|sentinel|redis-py|jedis|mysql|mysqlfailover|mariadb|consul|consul-template|serf"
    r"|patroni|hikaricp|memberlist|raft|dnsmasq|glibc|linux|jepsen|simpy|numpy|pandas|scipy|pydantic"
)
ISSUE = re.compile(r"\bissue\s*#?\d+", re.IGNORECASE)
TEST_MODULE = re.compile(r"tests(\.\w+)*\.test_\w+")
LEFTOVER_MARKER = re.compile(r"\b(TODO|FIXME|XXX)\b")
"""An escape, a character class, or the start or the end of a group."""

Function = ast.FunctionDef | ast.AsyncFunctionDef
FUNCTION = (ast.FunctionDef, ast.AsyncFunctionDef)


@dataclass(frozen=True)
class Source:
    path: str
    text: str

    @property
    def tree(self) -> ast.Module:
        return _parse(self.text)

    @property
    def nodes(self) -> Sequence[ast.AST]:
        return _walk(self.text)

    def at(self, node: ast.AST, complaint: str) -> str:
        return f"{self.path}:{getattr(node, 'lineno', 1)} {complaint}"

    def matches(self, pattern: re.Pattern[str]) -> Iterator[tuple[int, re.Match[str]]]:
        for match in pattern.finditer(self.text):
            yield self.text.count("\n", 0, match.start()) + 1, match


Rule = Callable[[Sequence[Source]], Iterator[str]]


@cache
def _parse(text: str) -> ast.Module:
    return ast.parse(text)


@cache
def _walk(text: str) -> Sequence[ast.AST]:
    return [*ast.walk(_parse(text))]


def _read_text(file: Path) -> str:
    text = file.read_text(encoding="utf-8")
    if file.suffix != ".ipynb":
        return text
    return "\n".join("".join(cell["source"]) for cell in json.loads(text)["cells"])


@cache
def read_repository(*, text: bool = False) -> tuple[Source, ...]:
    """Return all modules except tests or, with ``text``, all text files except this one."""
    directories = TEXT_DIRECTORIES if text else (*PACKAGES, *TOOLS)
    suffixes = TEXT_SUFFIXES if text else {".py"}
    files = [*(ROOT / directory).rglob("*") for directory in directories]
    files += [*ROOT.glob("*.md"), *ROOT.glob("*.toml"), ROOT / "Makefile"] if text else []
    selected = (
        file
        for file in sorted(files)
        if (file.suffix in suffixes or file.name == "Makefile")
        and file != Path(__file__)
        and ".ipynb_checkpoints" not in file.parts
    )
    return tuple(Source(file.relative_to(ROOT).as_posix(), _read_text(file)) for file in selected)


# ------------------------------------------------------------------ reading classes


def _last_name(node: ast.expr) -> str:
    """Return `b` for `b`, `a.b`, `b(...)` and `b[...]`, and an empty string otherwise."""
    match node:
        case ast.Name(id=name) | ast.Attribute(attr=name):
            return name
        case ast.Call(func=inner) | ast.Subscript(value=inner):
            return _last_name(inner)
    return ""


def _classes(sources: Sequence[Source]) -> Iterator[tuple[Source, ast.ClassDef]]:
    for source in sources:
        for node in source.nodes:
            if isinstance(node, ast.ClassDef):
                yield source, node


def _find_ancestors(sources: Sequence[Source]) -> dict[str, set[str]]:
    """Return the names of each class's direct and indirect bases, within our own source.

    Classes of the same name are treated as one.
    """
    direct: dict[str, set[str]] = {}
    for _, cls in _classes(sources):
        direct.setdefault(cls.name, set()).update(_last_name(base) for base in cls.bases)
    transitive: dict[str, set[str]] = {}
    for name, bases in direct.items():
        visited: set[str] = set()
        pending = set(bases)
        while pending:
            base = pending.pop()
            if base not in visited:
                visited.add(base)
                pending |= direct.get(base, set())
        transitive[name] = visited
    return transitive


def _decorators(node: Function | ast.ClassDef) -> set[str]:
    return {_last_name(decorator) for decorator in node.decorator_list}


def _fields(cls: ast.ClassDef) -> Iterator[tuple[str, ast.AnnAssign]]:
    for node in cls.body:
        match node:
            case ast.AnnAssign(target=ast.Name(id=name), annotation=annotation):
                if not name.startswith("_") and _last_name(annotation) != "ClassVar":
                    yield name, node


# ------------------------------------------------------------------ the rules


def find_long_functions(sources: Sequence[Source]) -> Iterator[str]:
    for source in sources:
        for node in source.nodes:
            if isinstance(node, FUNCTION):
                lines = (node.end_lineno or node.lineno) - node.lineno + 1
                if lines > MAX_FUNCTION_LINES:
                    yield source.at(node, f"{node.name} has {lines} lines")


def find_long_modules(sources: Sequence[Source]) -> Iterator[str]:
    for source in sources:
        lines = len(source.text.splitlines())
        if lines > MAX_MODULE_LINES:
            yield f"{source.path}:{lines} the module has {lines} lines"


def _find_imports(node: ast.AST) -> set[str]:
    """Return the dotted names that a node imports; `from a import b` gives `a` and `a.b`."""
    match node:
        case ast.Import(names=names):
            return {alias.name for alias in names}
        case ast.ImportFrom(module=str(module), names=names, level=0):
            return {module} | {f"{module}.{alias.name}" for alias in names}
        case ast.Attribute():
            return {ast.unparse(node)}
    return set()


def find_stray_randomness(sources: Sequence[Source]) -> Iterator[str]:
    banned = re.compile(r"(random|(np|numpy)\.random)(\..*)?$")
    for source in sources:
        if source.path == RANDOM_MODULE:
            continue
        for node in source.nodes:
            if isinstance(node, ast.Attribute):
                uses = {ast.unparse(node)} if node.attr == "random" else set()
                uses &= {"np.random", "numpy.random"}
            else:
                uses = {name for name in _find_imports(node) if banned.match(name)}
            if uses:
                yield source.at(node, f"{min(uses)} outside {RANDOM_MODULE}")


def find_wall_clock_calls(sources: Sequence[Source]) -> Iterator[str]:
    banned = re.compile(
        r"(time\.(time|time_ns|monotonic|monotonic_ns|perf_counter|perf_counter_ns|sleep)"
        r"|(datetime\.)?(datetime\.(now|utcnow|today)|date\.today))$"
    )
    for source in sources:
        if not source.path.startswith(SIMULATED_TIME_PACKAGES):
            continue
        for node in source.nodes:
            for name in sorted(_find_imports(node)):
                if banned.match(name):
                    yield source.at(node, f"{name} in a package that has simulated time only")


def _is_documented(node: ast.Module | ast.ClassDef | Function) -> bool:
    return bool((ast.get_docstring(node) or "").strip())


def find_missing_docstrings(sources: Sequence[Source]) -> Iterator[str]:
    for source in sources:
        if len((ast.get_docstring(source.tree) or "").split()) < MIN_DOCSTRING_WORDS:
            yield source.at(source.tree, "the module does not say why it exists")
        for node in source.tree.body:
            if not isinstance(node, (*FUNCTION, ast.ClassDef)) or node.name.startswith("_"):
                continue
            if not _is_documented(node) and "overload" not in _decorators(node):
                yield source.at(node, f"{node.name} has no docstring")
    yield from _find_undocumented_methods(sources)


def _find_undocumented_methods(sources: Sequence[Source]) -> Iterator[str]:
    """Yield public methods without a docstring, except overrides of documented methods."""
    ancestors = _find_ancestors(sources)
    documented: dict[str, set[str]] = {}
    for _, cls in _classes(sources):
        methods = (node for node in cls.body if isinstance(node, FUNCTION))
        documented.setdefault(cls.name, set()).update(m.name for m in methods if _is_documented(m))
    for source, cls in _classes(sources):
        inherited = set().union(*(documented.get(base, set()) for base in ancestors[cls.name]))
        for node in cls.body if not cls.name.startswith("_") else ():
            if not isinstance(node, FUNCTION) or node.name.startswith("_") or _is_documented(node):
                continue
            excused = _decorators(node) & {"overload", "override", "setter", "deleter"}
            if not excused and node.name not in inherited:
                yield source.at(node, f"{cls.name}.{node.name} has no docstring")


def find_undocumented_tests(sources: Sequence[Source]) -> Iterator[str]:
    for source in sources:
        if not source.path.startswith("tests/") or not source.path.endswith(".py"):
            continue
        for node in source.nodes:
            if not isinstance(node, FUNCTION) or not node.name.startswith("test_"):
                continue
            if not _is_documented(node):
                yield source.at(node, f"{node.name} does not say what would be broken")


def find_imported_tests(sources: Sequence[Source]) -> Iterator[str]:
    for source in sources:
        for node in source.nodes if source.path.endswith(".py") else ():
            if isinstance(node, (ast.Import, ast.ImportFrom)):
                for name in sorted(filter(TEST_MODULE.fullmatch, _find_imports(node))):
                    yield source.at(node, f"imports {name}: move what is shared to tests/support")


def _make_program_pattern() -> re.Pattern[str]:
    """Return a pattern for the names of simulated programs, which are exempt from the rule."""
    return re.compile("|".join(path.parent.name for path in ROOT.glob("models/*/system.py")))


def find_banned_names(sources: Sequence[Source]) -> Iterator[str]:
    programs = _make_program_pattern()
    for source in sources:
        own_name = programs.sub("", source.path.removesuffix(".py"))
        for word in sorted({*re.split("[/_]", own_name)} & BANNED_NAMES):
            yield f"{source.path}:1 '{word}' does not describe the module's contents"


def _is_float(annotation: ast.expr) -> bool:
    match annotation:
        case ast.Name(id="float"):
            return True
        case ast.BinOp(left=left, right=right):
            return _is_float(left) or _is_float(right)
        case ast.Subscript(value=outer, slice=ast.Tuple(elts=[first, *_])):
            return _last_name(outer) == "Annotated" and _is_float(first)
        case ast.Subscript(value=outer, slice=inner):
            return _last_name(outer) in {"Optional", "Final"} and _is_float(inner)
    return False


def find_floats_without_unit(sources: Sequence[Source]) -> Iterator[str]:
    ancestors = _find_ancestors(sources)
    for source, cls in _classes(sources):
        specified = bool(ancestors[cls.name] & {"BaseModel", "StrictModel"})
        if cls.name.startswith("_") or not (specified or "dataclass" in _decorators(cls)):
            continue
        for name, node in _fields(cls):
            if _is_float(node.annotation) and name not in WITHOUT_UNIT and not UNIT.match(name):
                yield source.at(node, f"{cls.name}.{name} is a float without a unit in its name")


def _is_tag(node: ast.AnnAssign) -> bool:
    """Return whether a field is the single-valued discriminator of a pydantic union."""
    match node.annotation:
        case ast.Subscript(value=outer, slice=ast.Constant()):
            return _last_name(outer) == "Literal"
    return False


def _find_names_read(node: ast.AST) -> Iterator[str]:
    """Yield the attribute names read under `node`; validation does not count as use."""
    if isinstance(node, FUNCTION) and _decorators(node) & {"field_validator", "model_validator"}:
        return
    if isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Load):
        yield node.attr
    elif isinstance(node, ast.MatchClass):
        yield from node.kwd_attrs
    for child in ast.iter_child_nodes(node):
        yield from _find_names_read(child)


def find_unread_options(sources: Sequence[Source]) -> Iterator[str]:
    """Yield options that nothing reads; only modules with access to the spec are searched."""
    ancestors = _find_ancestors(sources)
    specs = [
        (source, cls) for source, cls in _classes(sources) if "StrictModel" in ancestors[cls.name]
    ]
    read = {source.path: {*_find_names_read(source.tree)} for source in sources}
    words = {source.path: {*re.findall(r"\w+", source.text)} for source in sources}
    aliases = {
        target.id: ast.unparse(node.value)
        for source, _ in specs
        for node in source.tree.body
        if isinstance(node, ast.Assign)
        for target in node.targets
        if isinstance(target, ast.Name)
    }
    # Models get the design from their `Infrastructure`, without naming its type.
    holders: dict[str, set[str]] = {"DesignSpec": {"design"}}
    for _, cls in specs:
        for name, node in _fields(cls):
            annotation = ast.unparse(node.annotation)
            for word in re.findall(r"\w+", aliases.get(annotation, annotation)):
                holders.setdefault(word, set()).add(name)
    for source, cls in specs:
        family = {cls.name, *(name for name, bases in ancestors.items() if cls.name in bases)}
        accessors = {*holders.get(name, ()) for name in family}
        directory = source.path.rpartition("/")[0]
        in_scope = [
            p for p in read if p.startswith(directory) or words[p] & family or read[p] & accessors
        ]
        used_names = {*read[path] for path in in_scope} | NO_EFFECT.get(cls.name, set())
        for name, node in _fields(cls):
            if name not in used_names and not _is_tag(node) and not source.path.startswith("sim/"):
                yield source.at(node, f"nothing reads the option {cls.name}.{name}")


def find_metrics_by_name(sources: Sequence[Source]) -> Iterator[str]:
    """Estimates also take a metric's name, so mypy would not notice a wrong one."""
    for source in sources:
        if not source.path.startswith("experiments/"):
            continue
        for line, match in source.matches(METRIC_BY_NAME):
            yield f"{source.path}:{line} {match[0]}: pass the Metric"


def _reads_format(node: ast.AST) -> bool:
    match node:
        case ast.Subscript(slice=ast.Constant("format")):
            return isinstance(node.ctx, ast.Load)
        case ast.Call(func=ast.Attribute(attr="get"), args=[ast.Constant("format"), *_]):
            return True
        case ast.Compare():
            return any(_last_name(side) == "FORMAT" for side in (node.left, *node.comparators))
    return False


def find_old_versions(sources: Sequence[Source]) -> Iterator[str]:
    """One package converts what earlier versions stored, so that the rest sees today's format."""
    for source in sources:
        is_installed = source.path.partition("/")[0] in PACKAGES
        if not is_installed or source.path.startswith((MIGRATION_PACKAGE, *OTHER_PROGRAMS)):
            continue
        for line, match in source.matches(OWN_VERSION):
            yield f"{source.path}:{line} '{match[0]}' belongs in {MIGRATION_PACKAGE}"
        for node in filter(_reads_format, source.nodes):
            yield source.at(node, f"only {MIGRATION_PACKAGE} asks for a study's format")


def find_leftover_markers(sources: Sequence[Source]) -> Iterator[str]:
    for source in sources:
        for line, match in source.matches(LEFTOVER_MARKER):
            yield f"{source.path}:{line} {match[0]}: finish it, or document the limitation"


def find_issue_numbers(sources: Sequence[Source]) -> Iterator[str]:
    for source in sources:
        for line, match in source.matches(ISSUE):
            before = re.split(r"[\s(/`\[]+", source.text[: match.start()].rstrip())[-1].lower()
            if not UPSTREAM.fullmatch(before):
                yield f"{source.path}:{line} '{match[0]}' means nothing to a reader of this file"


# ------------------------------------------------------------------ over the repository


def assert_clean(rule: Rule, sources: Sequence[Source]) -> None:
    complaints = list(rule(sources))
    assert not complaints, "\n" + "\n".join(complaints)


@pytest.mark.parametrize("directory", [*PACKAGES, *TOOLS])
def test_every_directory_is_read(directory: str) -> None:
    """If this fails, the rules below check no files and pass vacuously."""
    assert any(source.path.startswith(f"{directory}/") for source in read_repository())


def test_metrics_are_passed_as_records() -> None:
    """If this fails, a misspelt name or a wrong unit is found only at run time."""
    assert_clean(find_metrics_by_name, read_repository())


def test_only_the_migration_knows_old_versions() -> None:
    """If this fails, a change to the stored format would have to be followed through the source."""
    assert_clean(find_old_versions, read_repository())


def test_functions_fit_on_a_screen() -> None:
    """If this fails, a function is too long to read and test as one unit."""
    assert_clean(find_long_functions, read_repository())


def test_modules_stay_below_the_line_limit() -> None:
    """If this fails, a file has grown beyond one idea and should be split."""
    assert_clean(find_long_modules, read_repository())


def test_randomness_comes_from_keyed_streams_only() -> None:
    """If this fails, results depend on the order of draws: pairing and resuming are broken."""
    assert_clean(find_stray_randomness, read_repository())


def test_simulation_packages_never_read_the_wall_clock() -> None:
    """If this fails, a run may differ from machine to machine and cannot be replayed."""
    assert_clean(find_wall_clock_calls, read_repository())


def test_public_names_have_docstrings() -> None:
    """If this fails, a reader has to open other files to learn what something is for."""
    assert_clean(find_missing_docstrings, read_repository())


def test_every_test_has_a_docstring() -> None:
    """If this fails, a test does not say which behaviour it protects."""
    assert_clean(find_undocumented_tests, read_repository(text=True))


def test_no_test_module_is_imported() -> None:
    """If this fails, a test file cannot be changed or deleted without breaking another."""
    assert_clean(find_imported_tests, read_repository(text=True))


def test_modules_have_no_catch_all_names() -> None:
    """If this fails, a module has a catch-all name and will collect unrelated code."""
    assert_clean(find_banned_names, read_repository())


def test_float_names_have_a_unit() -> None:
    """If this fails, seconds can be mistaken for milliseconds, or a rate for a probability."""
    assert_clean(find_floats_without_unit, read_repository())


def test_every_option_is_read() -> None:
    """If this fails, a design can set an option that changes nothing, and nobody would know."""
    assert_clean(find_unread_options, read_repository())


def test_no_markers_of_unfinished_work_remain() -> None:
    """If this fails, unfinished work is about to be shipped as if it were finished."""
    assert_clean(find_leftover_markers, read_repository(text=True))


def test_text_cites_no_internal_issue_numbers() -> None:
    """If this fails, a sentence can only be understood with a tracker that readers do not have."""
    assert_clean(find_issue_numbers, read_repository(text=True))


# ------------------------------------------------------------------ the rules on snippets

DOC = '"""Why this module is here."""\n'
SPEC = "class A(StrictModel):\n    quorum: int\n"

BAD: list[tuple[Rule, str, str]] = [
    (find_long_functions, "sim/a.py", "def f():\n" + "    x = 1\n" * MAX_FUNCTION_LINES),
    (
        find_long_functions,
        "sim/a.py",
        "class A:\n  async def f():\n" + "    1\n" * MAX_FUNCTION_LINES,
    ),
    (find_long_modules, "sim/a.py", "x = 1\n" * (MAX_MODULE_LINES + 1)),
    (find_stray_randomness, "sim/a.py", "import random"),
    (find_stray_randomness, "models/a.py", "from random import choice"),
    (find_stray_randomness, "models/a.py", "def f():\n    import numpy.random as r"),
    (find_stray_randomness, "experiments/a.py", "from numpy import random"),
    (find_stray_randomness, "experiments/a.py", "from numpy.random import default_rng"),
    (find_stray_randomness, "experiments/a.py", "rng = np.random.default_rng()"),
    (find_stray_randomness, "experiments/a.py", "def f(rng: numpy.random.Generator): ..."),
    (find_wall_clock_calls, "sim/a.py", "now = time.time()"),
    (find_wall_clock_calls, "sim/a.py", "from time import time_ns"),
    (find_wall_clock_calls, "models/a.py", "now = datetime.now()"),
    (find_wall_clock_calls, "models/a.py", "now = datetime.datetime.now(tz)"),
    (find_missing_docstrings, "sim/a.py", "x = 1"),
    (find_missing_docstrings, "sim/a.py", '"""Laws."""'),
    (find_missing_docstrings, "sim/a.py", DOC + "def f(): ..."),
    (find_missing_docstrings, "sim/a.py", DOC + "class A: ..."),
    (find_missing_docstrings, "sim/a.py", DOC + 'class A:\n    "A."\n    def f(self): ...'),
    (find_missing_docstrings, "sim/a.py", DOC + 'class A(B):\n    "A."\n    def f(self): ...'),
    (find_undocumented_tests, "tests/sim/test_a.py", "def test_a(): ..."),
    (find_undocumented_tests, "tests/sim/test_a.py", "class TestA:\n    def test_a(self): ..."),
    (find_imported_tests, "tests/sim/test_a.py", "from tests.sim.test_b import build"),
    (find_imported_tests, "tests/sim/test_a.py", "from tests.sim import test_b"),
    (find_banned_names, "sim/utils.py", ""),
    (find_banned_names, "models/redis/redis_helpers.py", ""),
    (find_banned_names, "experiments/common/tables.py", ""),
    (find_floats_without_unit, "sim/a.py", "@dataclass\nclass A:\n    delay: float"),
    (
        find_floats_without_unit,
        "sim/a.py",
        "@dataclass(frozen=True)\nclass A:\n    rate: float | None",
    ),
    (
        find_floats_without_unit,
        "models/a.py",
        "class A(StrictModel):\n    x: Annotated[float, Ge(0)]",
    ),
    (find_floats_without_unit, "models/a.py", "class A(BaseModel): ...\nclass B(A):\n    y: float"),
    (find_unread_options, "models/a.py", SPEC),
    (find_unread_options, "models/a.py", SPEC + "class B(A):\n    prio: int\nA().quorum"),
    (find_unread_options, "models/a.py", SPEC + "def f(a):\n    a.quorum = 1"),
    (
        find_unread_options,
        "models/a.py",
        SPEC + "    @field_validator('q')\n    def f(a): a.quorum",
    ),
    (find_metrics_by_name, "experiments/a.py", 'year.mean_of("total_downtime_s")'),
    (find_old_versions, "experiments/a.py", "# Before 0.11.0, a study had no name."),
    (find_old_versions, "experiments/a.py", "# Tables of format 6 have one part."),
    (find_old_versions, "experiments/a.py", r're.match(r"0\.[0-8]", version)'),
    (find_old_versions, "experiments/a.py", 'is_new = document["format"] > 6'),
    (find_old_versions, "experiments/a.py", 'number = document.get("format", 1)'),
    (find_old_versions, "experiments/a.py", "is_old = number < FORMAT"),
    (find_leftover_markers, "docs/a.md", "a\nTODO: b"),
    (find_leftover_markers, "sim/a.py", "x = 1  # FIXME later"),
    (find_leftover_markers, "sim/a.py", "x = 'XXX'"),
    (find_issue_numbers, "docs/a.md", "as said in issue 12"),
    (find_issue_numbers, "docs/a.md", "Issue #12 asks for it"),
    (find_issue_numbers, "sim/a.py", "# see the issue12 of ours"),
    (find_issue_numbers, "docs/a.md", "unlike redis, issue 12 says"),
]

OVERRIDE = (
    'class A:\n    "A."\n    def f(self): "F."\nclass B(A):\n    "B."\n    def f(self): ...\n'
    'class C(B):\n    "C."\n    def f(self): ...\n    def __len__(self): ...\n'
)

GOOD: list[tuple[Rule, str, str]] = [
    (find_old_versions, MIGRATION_PACKAGE + "a.py", 'document["format"] > 6  # since 0.8.0'),
    (find_old_versions, "models/a.py", "# Consul 0.5.2"),
    (find_old_versions, "experiments/a.py", '{"format": FORMAT}  # 0.5 s, 10.0.0.1, 0.0.0.0'),
    (find_old_versions, "experiments/a.py", "# Use the format 2026-01-31."),
    (find_long_functions, "sim/a.py", "def f():\n" + "    x = 1\n" * (MAX_FUNCTION_LINES - 1)),
    (find_long_modules, "sim/a.py", "x = 1\n" * MAX_MODULE_LINES),
    (find_stray_randomness, RANDOM_MODULE, "import random\nx = np.random.Philox(1)"),
    (find_stray_randomness, "models/a.py", "from sengu.sim import x\nx = self.random.draw()"),
    (find_wall_clock_calls, "experiments/a.py", "now = time.time()"),
    (find_wall_clock_calls, "sim/a.py", "now = kernel.time.now()"),
    (find_missing_docstrings, "sim/a.py", DOC + "def _f(): ...\nclass _A:\n    def f(self): ..."),
    (find_missing_docstrings, "sim/a.py", DOC + OVERRIDE),
    (
        find_undocumented_tests,
        "tests/a.py",
        "def build(): ...\ndef test_a(): 'If this fails, no A.'",
    ),
    (find_imported_tests, "tests/sim/test_a.py", "from tests.support.paths import TESTS"),
    (find_banned_names, "models/commonality.py", ""),
    (find_floats_without_unit, "sim/a.py", "@dataclass\nclass A:\n    delay_s: float\n    n: int"),
    (
        find_floats_without_unit,
        "sim/a.py",
        "@dataclass\nclass A:\n    p_loss: float\n    shape: float",
    ),
    (
        find_floats_without_unit,
        "sim/a.py",
        "@dataclass\nclass A:\n    crashes_per_year: float | None",
    ),
    (find_floats_without_unit, "sim/a.py", "class A:\n    x: float\n"),
    (find_unread_options, "models/a.py", SPEC + "def f(a):\n    return a.quorum"),
    (find_unread_options, "models/a.py", SPEC + "match x:\n    case A(quorum=q): ..."),
    (
        find_unread_options,
        "models/a.py",
        "class A(StrictModel):\n    kind: Literal['a']\n    _x: int",
    ),
    (find_unread_options, "models/a.py", "class A(StrictModel):\n    kind: ClassVar[str] = ''"),
    (find_metrics_by_name, "experiments/a.py", "year.mean_of(DOWNTIME)"),
    (find_leftover_markers, "docs/a.md", "methodology, todos"),
    (find_issue_numbers, "docs/a.md", "a tissue 3 cm wide; the issue of 12 hosts"),
    (find_issue_numbers, "docs/a.md", "as in redis issue 12865 and (hashicorp/consul issue #1)"),
]


@pytest.mark.parametrize(("rule", "path", "text"), BAD)
def test_a_rule_rejects_bad_source(rule: Rule, path: str, text: str) -> None:
    """If this fails, a rule no longer detects the violation that it was written for."""
    assert list(rule([Source(path, text)]))


@pytest.mark.parametrize(("rule", "path", "text"), GOOD)
def test_a_rule_accepts_good_source(rule: Rule, path: str, text: str) -> None:
    """If this fails, a rule rejects valid code, and contributors will work around it."""
    assert not list(rule([Source(path, text)]))


def test_an_option_of_the_same_name_elsewhere_does_not_count_as_read() -> None:
    """If this fails, an unread `interval` passes because another system has the same option."""
    spec, other = Source("models/a/spec.py", SPEC), Source("models/b/b.py", "b.quorum")
    assert list(find_unread_options([spec, other]))
    user = Source("experiments/simulation/world/a.py", "def f(a: A): return a.quorum")
    assert not list(find_unread_options([spec, other, user]))


def test_every_rule_is_tested() -> None:
    """If this fails, a rule was added without a bad and a good snippet."""
    in_file = {
        rule
        for rule in globals().values()
        if getattr(rule, "__annotations__", {}).get("return") == Iterator[str]
        and not rule.__name__.startswith("_")
    }
    assert in_file == {rule for rule, _, _ in BAD} == {rule for rule, _, _ in GOOD}


def test_no_two_public_classes_of_experiments_share_a_name() -> None:
    """If this fails, a reader must look up the import to know what `Plan` or `Step` means."""
    sources = (path.read_text("utf-8") for path in (ROOT / "experiments").rglob("*.py"))
    names = Counter(name for text in sources for name in re.findall(r"(?m)^class ([A-Z]\w*)", text))
    assert [name for name, count in names.items() if count > 1] == []
