"""The text of a change for the real program: the lines to write, and the commands to run.

Each system has an ``instructions.py`` with its :class:`Renderer`, which is the only place that
knows how the program spells an option and its value. ``models/assembly/instructions.py`` registers
them, and finds what differs between two designs. Words in capitals, such as ``ADDRESS``, stand for
values that a design does not have.
"""

from __future__ import annotations

import json
import re
import textwrap
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pkgutil import resolve_name
from typing import TYPE_CHECKING, Any, ClassVar, Final, NamedTuple

from sengu.sim.clock import NS_PER_S, parse_duration

if TYPE_CHECKING:
    from sengu.models.assembly.configs.deployment import Deployment

Path = tuple[str, ...]
"""The keys that lead from a block of a design to a value."""

Values = Mapping[Path, Any]
"""New values, as in a design in JSON: a duration is a string with a unit."""

_DURATION: Final = re.compile(r"\d+(\.\d+)?(ns|us|ms|s|min|h|d|y)")
_UNITS_NS: Final = {"h": 3600 * NS_PER_S, "s": NS_PER_S, "ms": NS_PER_S // 1000}


class Step(NamedTuple):
    """One step of a change.

    Attributes:
        text: where the lines go or, without lines, what to do or to know.
        lines: the lines to write into ``file``, or the shell commands to run.
        file: the usual name of the file; empty for commands.
        is_risk: whether the text states a harm that the change can do to a healthy system. It is
            printed wherever the change is recommended, even without the other steps.
    """

    text: str
    lines: tuple[str, ...] = ()
    file: str = ""
    is_risk: bool = False

    @property
    def comment(self) -> str:
        """The text as it is printed above the lines, without the comment sign."""
        return self.text + ":" * bool(self.lines)

    def to_json(self) -> dict[str, object]:
        """Convert to JSON data."""
        return {"text": self.text, "file": self.file, "lines": [*self.lines]}


class BlockChange(NamedTuple):
    """What changes in one block of a design.

    Attributes:
        name: the name of the block; empty for Consul and etcd.
        values: the values that change.
        version: the version of its program; empty if it is unknown.
        hosts: the hosts of its programs after the change.
        added, removed: the hosts that gain or lose a program.
        old, new: the block's spec before and after the change. ``old`` is None for a new block.
        design: the design after the change.
        deployment: the configuration files from which the design was drafted, if any.
    """

    name: str
    values: Values
    version: str = ""
    hosts: tuple[str, ...] = ()
    added: tuple[str, ...] = ()
    removed: tuple[str, ...] = ()
    old: Any = None
    new: Any = None
    design: Any = None
    deployment: Deployment | None = None

    @property
    def is_new(self) -> bool:
        """Whether the change adds the whole block."""
        return self.old is None and self.new is not None

    @property
    def where(self) -> str:
        """The hosts, as a phrase."""
        return f"on {', '.join(self.hosts) or 'each host'}"

    def split(self, *keys: str) -> tuple[Values, BlockChange]:
        """Return the values whose path has one of these keys, and the change without them."""
        taken = {path: value for path, value in self.values.items() if {*path} & {*keys}}
        others = {path: value for path, value in self.values.items() if path not in taken}
        return taken, self._replace(values=others)


class MissingTextError(ValueError):
    """A value of a design has no text for the real program."""


class Renderer:
    """The syntax of a program's options, and the steps that change them.

    Attributes:
        file: the usual name of its configuration file.
        flags: the options that have no value: their presence turns them on.
        line: the format of a line in that file.
        separator: the separator between the words of a name.
        switch: its words for off and on.
        unit: the unit of a duration, ``s`` or ``ms``; empty if the program needs a suffix.
        units: the options that have another unit.
        has_fractions: whether a duration may have decimals.
        activation: what makes the program use a changed file.
        members: the keys that list its hosts, for which ``joining`` and ``leaving`` are the text.
        joining, leaving: the preconditions of adding or removing the programs on ``{hosts}``.
        by_host: the option for each key that maps hosts to their values.
        advice: the text for each key that is no option of the program, with its ``{value}``.
        risks: for each timeout, the harm of a shorter ``{value}`` that no simulation shows.
    """

    file: ClassVar[str] = ""
    flags: ClassVar[tuple[str, ...]] = ()
    line: ClassVar[str] = "{name} {value}"
    separator: ClassVar[str] = "-"
    switch: ClassVar[tuple[str, str]] = ("false", "true")
    unit: ClassVar[str] = "s"
    units: ClassVar[Mapping[str, str]] = {}
    has_fractions: ClassVar[bool] = False
    activation: ClassVar[str] = "restart them one at a time"
    members: ClassVar[tuple[str, ...]] = ("hosts",)
    joining: ClassVar[str] = "run it on {hosts}, with the same configuration"
    leaving: ClassVar[str] = "then stop it on {hosts}"
    by_host: ClassVar[Mapping[str, str]] = {}
    advice: ClassVar[Mapping[str, str]] = {}
    risks: ClassVar[Mapping[str, str]] = {}

    def name(self, path: Path, version: str = "") -> str:
        """Return the name of an option in a version of the program."""
        return path[-1].replace("-", self.separator)

    def value(self, path: Path, value: object) -> str:
        """Return a value in the program's syntax. Raises MissingTextError if it has none."""
        if isinstance(value, bool):
            return self.switch[value]
        if not isinstance(value, int | float | str):
            raise MissingTextError(path[-1])
        value_ns = read_duration(value)
        if value_ns is None:
            return str(value)
        unit = self.units.get(path[-1], self.unit)
        if not unit:
            return format_with_suffix(value_ns)
        if value_ns % _UNITS_NS[unit] and not self.has_fractions:
            raise MissingTextError(f"{value} is not a whole number of {unit}")
        return f"{value_ns / _UNITS_NS[unit]:.15g}"

    def spell(self, change: BlockChange) -> dict[str, str]:
        """Return the names and values of a change in the program's syntax."""
        return {
            self.name(path, change.version): self.value(path, value)
            for path, value in change.values.items()
        }

    def phrase(self, key: str, value: object, version: str = "") -> str:
        """Return an option and its value for a sentence, such as ``ttl to 20``.

        Typed as it reads, the value is right. A key that is no option is put in words.
        """
        if key in self.advice:
            return phrase_in_words(key, value)
        name = self.name((key,), version)
        return name if key in self.flags else f"{name} to {self.value((key,), value)}"

    def find_version(self, deployment: Deployment) -> str:
        """Return the version that some files imply, if it affects the text."""
        return ""

    def steps(self, change: BlockChange) -> Iterator[Step]:
        """Yield all steps of a change: members, options, and what is no option."""
        yield from self.change_members(change)
        _, change = change.split(*self.members, "version")
        described, change = change.split(*self.advice)
        own, options = change.split(*self.by_host)
        if options.values:
            yield from self.apply(options)
        for (key, host), value in own.items():
            values: Values = {(self.by_host[key],): value}
            yield from self.apply(change._replace(values=values, hosts=(host,)))
        for path, value in described.items():
            key = next(key for key in reversed(path) if key in self.advice)
            word = ("off", "on")[value] if isinstance(value, bool) else value
            yield Step(self.advice[key].format(value=word))

    def change_members(self, change: BlockChange) -> Iterator[Step]:
        """Yield the steps that add and remove programs."""
        for text, hosts in ((self.joining, change.added), (self.leaving, change.removed)):
            if hosts:
                yield Step(text.format(hosts=", ".join(hosts), name=change.name))

    def apply(self, change: BlockChange) -> Iterator[Step]:
        """Yield the steps that set some options, both at once and permanently."""
        yield from self.commands(change)
        yield from self.write(change)

    def commands(self, change: BlockChange) -> Iterable[Step]:
        """Return the steps that set some options in the running program, if it has any."""
        return ()

    def write(self, change: BlockChange) -> Iterator[Step]:
        """Yield the steps that set some options in the program's file."""
        if self.file:
            activation = f", then {self.activation}" * bool(self.activation)
            verb = "merge into" if self.file.endswith(".json") else "in"
            text = f"{verb} {self.file} {change.where}{activation}"
            yield Step(text, self.format_lines(change), self.file)

    def format_lines(self, change: BlockChange) -> tuple[str, ...]:
        """Return a line of the program's file for each value."""
        options = self.spell(change).items()
        return tuple(self.line.format(name=name, value=value) for name, value in options)


def read_duration(value: object) -> int | None:
    """Return a duration of a design in ns; None for any other value."""
    return parse_duration(value) if isinstance(value, str) and _DURATION.fullmatch(value) else None


def phrase_in_words(key: str, value: object) -> str:
    """Return a key of a design and its value in words that no program would take for its own."""
    if (value_ns := read_duration(value)) is not None:
        return f"the {key.replace('-', ' ')} to {value_ns / NS_PER_S:g} seconds"
    return f"{key} to {('no', 'yes')[value] if isinstance(value, bool) else value}"


def format_with_suffix(value_ns: int) -> str:
    """Format a duration in ``h``, ``s`` or ``ms``, which Go, HAProxy and PostgreSQL all accept."""
    for unit, unit_ns in _UNITS_NS.items():
        if value_ns % unit_ns == 0 and (value_ns or unit == "s"):
            return f"{value_ns // unit_ns}{unit}"
    raise MissingTextError(f"{value_ns} ns is not a whole number of ms")


def nest(values: Iterable[tuple[Sequence[str], object]]) -> dict[str, Any]:
    """Build nested mappings from values and their paths."""
    root: dict[str, Any] = {}
    for (*parents, key), value in values:
        node = root
        for parent in parents:
            node = node.setdefault(parent, {})
        node[key] = value
    return root


def format_yaml(mapping: Mapping[str, Any]) -> tuple[str, ...]:
    """Format nested mappings as lines of YAML. The values are text already."""
    lines: list[str] = []
    for key, value in mapping.items():
        if isinstance(value, dict):
            lines += [f"{key}:", *(f"  {line}" for line in format_yaml(value))]
        else:
            lines.append(f"{key}: {value}")
    return tuple(lines)


def format_json(mapping: Mapping[str, Any]) -> tuple[str, ...]:
    """Format a JSON object, with a line for each of its entries."""
    entries = [f"{json.dumps(key)}: {json.dumps(value)}" for key, value in mapping.items()]
    if len(entries) == 1:
        return (f"{{{entries[0]}}}",)
    return ("{", *(f"  {entry}," for entry in entries[:-1]), f"  {entries[-1]}", "}")


def to_json_value(text: str) -> object:
    """Return a spelled value as a number or a Boolean if it is one."""
    return json.loads(text) if text.isdecimal() or text in ("true", "false") else text


def load_renderer(package: str) -> Renderer:
    """Return the renderer of a system's package."""
    renderer: Renderer = resolve_name(f"sengu.models.{package}.instructions:RENDERER")
    return renderer


def warn(text: str) -> Step:
    """Return a warning that a change can stop a healthy system."""
    return Step(f"warning: {text}", is_risk=True)


def describe_risks(steps: Iterable[Step]) -> str:
    """Return the warnings among some steps as sentences; empty if there are none."""
    return " ".join(f"{step.text[0].upper()}{step.text[1:]}." for step in steps if step.is_risk)


def format_steps(steps: Iterable[Step], columns: int = 0) -> list[str]:
    """Format steps as lines below their comments, which are wrapped if ``columns`` is given."""
    lines = []
    for step in steps:
        wrapped = [step.comment] * bool(step.text)
        if columns and step.text:
            wrapped = textwrap.wrap(
                step.comment, columns - 2, break_long_words=False, break_on_hyphens=False
            )
        lines += [*(f"# {line}" for line in wrapped), *step.lines]
    return lines
