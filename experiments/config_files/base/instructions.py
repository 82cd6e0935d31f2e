"""The text of a change for the real program: its target state, and the warnings that go with it.

A setting is the line that the program's file must contain. A structural change is what must be true
afterwards, with a link to the program's own procedure; sengu has no procedures of its own.

Each system has an ``instructions.py`` with its :class:`Renderer`, which is the only place that
knows how the program spells an option and its value. ``assembly/instructions.py`` registers
them, and finds what differs between two designs. Words in capitals, such as ``PORT``, stand for
values that a design does not have.
"""

import json
import re
import textwrap
from collections.abc import Generator, Iterable, Iterator, Mapping, Sequence
from importlib.util import find_spec
from pathlib import PurePath
from pkgutil import resolve_name
from typing import TYPE_CHECKING, Any, ClassVar, Final, NamedTuple

from sengu.experiments.config_files.base.places import FilePlace, find_places, format_places
from sengu.experiments.config_files.base.targets import HostState, Target
from sengu.sim.clock import NS_PER_S, parse_duration
lazy from sengu.experiments.config_files.base.differences import Difference
lazy from sengu.experiments.config_files.base.directives import Directive
lazy from sengu.models.base.spec.releases import Releases

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment
    from sengu.experiments.config_files.base.programs import ConfiguredProgram

Path = tuple[str, ...]
"""The keys that lead from a block of a design to a value."""

Values = Mapping[Path, Any]
"""New values, as in a design in JSON: a duration is a string with a unit."""

AFTERWARDS: Final = "afterwards, "
"""The beginning of a step that describes a structural change."""

_WARNING: Final = "warning: "

_DURATION: Final = re.compile(r"\d+(\.\d+)?(ns|us|ms|s|min|h|d|y)")
_UNITS_NS: Final = {"h": 3600 * NS_PER_S, "s": NS_PER_S, "ms": NS_PER_S // 1000}


class Step(NamedTuple):
    """One part of a change: some lines, a target state, or a warning.

    Attributes:
        text: where the lines go or, without lines, what to do or to know.
        lines: the lines to write into ``file``, or the shell commands to run.
        file: the name of the file; empty for commands.
        is_risk: whether the text states a harm that the change can do to a healthy system. It is
            printed wherever the change is recommended, even without the other steps.
        precaution: what an operator must do to avoid that harm. The first screen prints only this,
            so it is a whole sentence, without the capital and the full stop.
        is_limit: the text states an intended refusal of writes.
        targets: the hosts, programs and registrations that the text asks for.
    """

    text: str
    lines: tuple[str, ...] = ()
    file: str = ""
    is_risk: bool = False
    precaution: str = ""
    is_limit: bool = False
    targets: frozenset[Target] = frozenset()

    @property
    def comment(self) -> str:
        """The text as it is printed above the lines, without the comment sign."""
        return f"{self.text}:" if self.lines else self.text

    @property
    def statement(self) -> str:
        """The text for a place that has its own label for warnings."""
        return self.text.removeprefix(_WARNING)

    def to_json(self) -> dict[str, object]:
        """Convert to JSON data."""
        return {"text": self.text, "file": self.file, "lines": [*self.lines]}


class BlockChange(NamedTuple):
    """The changes to one block of a design.

    Attributes:
        name: the name of the block; empty for Consul and etcd.
        values: the values that change.
        version: the version of its program; empty if it is unknown.
        hosts: the hosts of its programs after the change.
        added, removed: the hosts that gain or lose a program.
        old, new: the block's spec before and after the change. ``old`` is None for a new block.
        design: the design after the change.
        deployment: the configuration files from which the design was drafted, if any.
        program: the reader of this block's files, if there is a deployment.
        with_commands: whether to include the commands of `sengu tune`.
        path: the path of the block in the design, such as ``redis.cache``.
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
    program: ConfiguredProgram | None = None
    with_commands: bool = False
    path: str = ""

    @property
    def is_new(self) -> bool:
        """Whether the change adds the whole block."""
        return self.old is None and self.new is not None

    @property
    def states_version(self) -> bool:
        """Whether the block has a ``version`` of its own, not the default."""
        return self.new is not None and "version" in self.new.model_fields_set

    @property
    def where(self) -> str:
        """The hosts, as a phrase."""
        return f"on {', '.join(self.hosts) or 'each host'}"

    @property
    def member_targets(self) -> frozenset[Target]:
        """The targets of a text that names the hosts that gain and lose a program."""
        return HostState.RUNS.on(self.path, self.added) | HostState.STOPPED.on(
            self.path, self.removed
        )

    def split(self, *keys: str) -> tuple[Values, BlockChange]:
        """Return the values whose path has one of these keys, and the change without them."""
        taken = {path: value for path, value in self.values.items() if {*path} & {*keys}}
        others = {path: value for path, value in self.values.items() if path not in taken}
        return taken, self._replace(values=others)


class MissingTextError(ValueError):
    """A value of a design has no text for the real program."""


class Renderer:
    """The syntax of a program's options, and the text that changes them.

    Attributes:
        file: the usual name of its configuration file.
        section: the part of that file to which its options belong.
        flags: the options that have no value: their presence turns them on.
        line: the format of a line in that file.
        separator: the separator between the words of a name.
        switch: its words for off and on.
        unit: the unit of a duration, ``s`` or ``ms``; empty if the program needs a suffix.
        units: the options that have another unit.
        has_fractions: whether a duration may have decimals.
        activation: when a changed file takes effect, or why editing it is not enough. Each has its
            evidence in ``tests/validation/fixes/README.md``.
        overrides_file: whether editing the file and restarting the program is not enough.
        saves_commands: whether the effect of its `commands` survives a restart.
        members: the keys that list its hosts, for which ``joining`` and ``leaving`` are the text.
        joining, leaving: what is true once programs are added or removed on ``{hosts}``.
        procedure: the link to the program's own procedure for that.
        by_host: the option for each key that maps hosts to their values.
        host_settings: the keys that a copy of its configuration does not bring to a new host.
        advice: the target state for each key that is no real option, with its ``{value}``, and
            the last ``{key}`` of its path.
        warnings: for each option, how turning it on can stop a healthy system. A lint rule that
            advises the option prints the same text.
        precautions: the precaution for each of these warnings.
        supervisor: the target state on which a restart delay in its systemd unit depends.
        risks: for each timeout, the harm of a shorter ``{value}`` that no simulation shows.
        title: the name of the program, for ``first_releases``.
        first_releases: the first release that has each option, unless all supported ones have it.
        renamed_in: the release that gave some options their present names; see `old_name`.
        releases: the releases that a design's ``version`` can name.
    """

    file: ClassVar[str] = ""
    section: ClassVar[str] = ""
    flags: ClassVar[tuple[str, ...]] = ()
    line: ClassVar[str] = "{name} {value}"
    separator: ClassVar[str] = "-"
    switch: ClassVar[tuple[str, str]] = ("false", "true")
    unit: ClassVar[str] = "s"
    units: ClassVar[Mapping[str, str]] = {}
    has_fractions: ClassVar[bool] = False
    activation: ClassVar[str] = "applies at the next start"
    overrides_file: ClassVar[bool] = False
    saves_commands: ClassVar[bool] = False
    members: ClassVar[tuple[str, ...]] = ("hosts",)
    joining: ClassVar[str] = "it runs on {hosts}, with the same configuration"
    leaving: ClassVar[str] = "it no longer runs on {hosts}"
    procedure: ClassVar[str] = ""
    by_host: ClassVar[Mapping[str, str]] = {}
    host_settings: ClassVar[tuple[str, ...]] = ()
    advice: ClassVar[Mapping[str, str]] = {}
    warnings: ClassVar[Mapping[str, str]] = {}
    precautions: ClassVar[Mapping[str, str]] = {}
    supervisor: ClassVar[Step | None] = None
    risks: ClassVar[Mapping[str, str]] = {}
    title: ClassVar[str] = ""
    first_releases: ClassVar[Mapping[str, str]] = {}
    renamed_in: ClassVar[str] = ""
    releases: ClassVar[Releases | None] = None

    def name(self, path: Path, version: str = "") -> str:
        """Return the name of an option in a version of the program."""
        return path[-1].replace("-", self.separator)

    def old_name(self, path: Path) -> str:
        """Return the name of an option before the release ``renamed_in``."""
        return self.name(path)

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

    def predates(self, change: BlockChange, release: str) -> bool | None:
        """Return whether the real program is older than a release; None if that is unknown."""
        if self.releases is None or not change.states_version:
            return None

        if change.deployment and change.program:  # A draft may have assumed its version.
            answers = (change.deployment.older(name, release) for name in change.program.versions)
            if all(answer is None for answer in answers):
                return None
        return not self.releases.since(release).applies_to(change.version)

    def steps(self, change: BlockChange) -> Iterator[Step]:
        """Yield all steps of a change: warnings, members, options, and other requirements."""
        for path, value in change.values.items():
            if value and path[-1] in self.warnings:
                yield self.warn_about(path[-1])
        yield from self.change_members(change)
        _, change = change.split(*self.members, "version")
        change = yield from self._check_releases(change)
        described, change = change.split(*self.advice)
        own, options = change.split(*self.by_host)
        parts = [options] if options.values else []
        for (key, host), value in own.items():
            values: Values = {(self.by_host[key],): value}
            parts.append(change._replace(values=values, hosts=(host,)))
        for part in parts:
            yield from self.list_other_names(part)
            yield from self.apply(part)
        for path, value in described.items():
            key = next(key for key in reversed(path) if key in self.advice)
            word = ("off", "on")[value] if isinstance(value, bool) else value
            yield require(self.advice[key].format(value=word, key=path[-1]))

    def warn_about(self, key: str) -> Step:
        """Return the warning for turning an option on."""
        return warn(self.warnings[key], self.precautions[key])

    def _check_releases(self, change: BlockChange) -> Generator[Step, None, BlockChange]:
        """Yield the release that each newer option needs; return the change without those too new.

        A line for such an option would keep the program from starting, or be ignored.
        """
        supported = {}
        for path, value in change.values.items():
            release = self.first_releases.get(path[-1])
            is_too_new = self.predates(change, release) if release and value is not None else False
            name = self.name(path, change.version)
            needed = f"{self.title} {release} or later"
            if is_too_new:
                yield require(
                    f"{needed} runs {change.where}, with {name} set to {self.value(path, value)}",
                    precaution=f"upgrade to {needed} first, because yours has no {name}",
                )
                continue

            supported[path] = value
            if is_too_new is None:
                yield Step(f"{name} needs {needed}")
        return change._replace(values=supported)

    def list_other_names(self, change: BlockChange) -> Iterator[Step]:
        """Yield the names that older releases need in the next lines, if the release is unknown."""
        if not self.renamed_in or self.predates(change, self.renamed_in) is not None:
            return

        names = {self.name(path, change.version): self.old_name(path) for path in change.values}
        pairs = [f"{old} for {new}" for new, old in names.items() if old != new]
        if pairs:
            yield Step(f"before {self.title} {self.renamed_in}, write {' and '.join(pairs)} below")

    def list_drift_warnings(self, difference: Difference, deployment: Deployment) -> Iterator[str]:
        """Yield the warnings for giving all servers one of the values that an option has now."""
        key = difference.key
        if key in self.warnings:
            yield self.warnings[key]
        timeouts = {
            each.value: each.text for each in difference.settings if isinstance(each.value, int)
        }
        if key in self.risks and timeouts:
            yield self.risks[key].format(value=timeouts[min(timeouts)])
        if self.overrides_file and key != "restart":
            yield self.activation

    def change_members(self, change: BlockChange) -> Iterator[Step]:
        """Yield what is true once programs are added and removed."""
        states, replaced = [], {*change.added} & {*change.removed}
        sides = (self.joining, change.added, "new"), (self.leaving, change.removed, "old")
        for text, hosts, age in sides:
            if names := [f"the {age} {host}" if host in replaced else host for host in hosts]:
                states.append(text.format(hosts=", ".join(names), name=change.name))
        if states:
            yield require("; ".join(states), self.procedure, targets=change.member_targets)

    def apply(self, change: BlockChange) -> Iterator[Step]:
        """Yield the steps that set some options."""
        if change.with_commands:
            yield from self.commands(change)
        if not (change.with_commands and self.saves_commands):
            yield from self.write(change)

    def commands(self, change: BlockChange) -> Iterable[Step]:
        """Return the commands with which `sengu tune` sets timeouts in the running program."""
        return ()

    def write(self, change: BlockChange) -> Iterator[Step]:
        """Yield the lines that the program's file must contain."""
        yield self.edit(change, self.format_lines(change), self.section)

    def edit(
        self, change: BlockChange, lines: tuple[str, ...], section: str = "", *, position: str = ""
    ) -> Step:
        """Return some lines below their place: the user's files, or else the usual one.

        They replace any other value of their options, unless ``position`` says where they go.
        """
        places = [*self.locate(change, path) for path in change.values]
        names = {place.file for place in places}
        where = format_places(places) or self.file
        if change.deployment and any(map(change.deployment.is_manifest, names)):
            where, names = f"{self.file}, which {where} generates,", set()
        if not names or len(names) < len(change.hosts) or change.added:
            where += f" {change.where}"
        if section:
            where = f"{section} of {where}"
        file = PurePath(min(names)).name if names else self.file
        if position:
            where += f", {position}"
        elif not (places and all(place.is_insertion for place in places)):
            where += ", in place of any other value"
        return Step(f"in {where}; {self.activation}", lines, file)

    def locate(self, change: BlockChange, path: Path) -> Iterable[FilePlace]:
        """Return the places in the user's files that decide an option; none without files."""
        if change.deployment is None or change.program is None:
            return ()
        return find_places(self.list_sections(change, change.deployment, path), self.name(path))

    def list_sections(
        self, change: BlockChange, deployment: Deployment, path: Path
    ) -> Iterable[Directive]:
        """Return the files, or their sections, to which an option belongs."""
        return (config.root for config in deployment.configs if config.program is change.program)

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


def name_address(host: str) -> str:
    """Return the placeholder for the address of a host, such as ``ADDRESS_WEB1``."""
    return "ADDRESS_" + re.sub(r"\W", "_", host).upper()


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


def has_renderer(package: str) -> bool:
    """Return whether a name is that of a system's package with a renderer."""
    system = f"sengu.experiments.config_files.programs.{package}"

    # `find_spec` raises if the parent of a module is missing.
    modules = (system, f"{system}.instructions")
    return all(find_spec(module) for module in modules)


def load_renderer(package: str) -> Renderer:
    """Return the renderer of a system's package."""
    renderer: Renderer = resolve_name(
        f"sengu.experiments.config_files.programs.{package}.instructions:RENDERER"
    )
    return renderer


def require(
    state: str,
    procedure: str = "",
    *,
    precaution: str = "",
    targets: frozenset[Target] = frozenset(),
) -> Step:
    """Return what must be true after a structural change, with the link to its procedure."""
    text = f"{state}. See {procedure}" if procedure else state
    return Step(AFTERWARDS + text, precaution=precaution, targets=targets)


def warn(text: str, precaution: str = "") -> Step:
    """Return a warning that a change can stop a healthy system, unless an operator takes care."""
    return Step(_WARNING + text, is_risk=True, precaution=precaution or text)


def warn_of_side_effect(text: str) -> Step:
    """Return a warning about a harm that no precaution avoids."""
    return Step(_WARNING + text, is_risk=True)


def caution(harm: str) -> Step:
    """Return a harm of a change that the models leave out."""
    return Step(f"not simulated: {harm}", is_risk=True)


def list_precautions(steps: Iterable[Step]) -> list[str]:
    """Return the distinct precautions among some steps."""
    return list(dict.fromkeys(step.precaution for step in steps if step.precaution))


def describe_risks(steps: Iterable[Step]) -> str:
    """Return the warnings among some steps as sentences; empty if there are none."""
    harms: dict[str, list[str]] = {}
    for step in steps:
        if step.is_risk:
            label, _, harm = step.text.partition(": ")
            harms.setdefault(label.capitalize(), []).append(harm)
    return " ".join(f"{label}: {'; '.join(each)}." for label, each in harms.items())


def format_steps(steps: Iterable[Step], columns: int = 0) -> list[str]:
    """Format steps as lines below their comments, which are wrapped if ``columns`` is given."""
    lines = []
    for step in steps:
        wrapped = [step.comment] if step.text else []
        if columns and step.text:
            wrapped = textwrap.wrap(
                step.comment, columns - 2, break_long_words=False, break_on_hyphens=False
            )
        lines += [*(f"# {line}" for line in wrapped), *step.lines]
    return lines
