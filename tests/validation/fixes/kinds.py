"""Enumerate every kind of fix from the code that proposes it, and take it on a round trip.

A kind is an option that the generic generator changes, or a proposal of a system together with the
keys that it sets.
"""

import warnings
from collections.abc import Iterable, Iterator, Mapping
from functools import partial
from typing import Any, Final, NamedTuple, get_args

from ruamel.yaml import YAML

from sengu import Design, SpecError
from sengu.experiments.assessment.candidates.options import OptionBlock, list_option_blocks
from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.assembly.instructions import PACKAGES, list_steps
from sengu.experiments.config_files.base.instructions import AFTERWARDS, Step
from sengu.experiments.config_files.inputs.drafts.build import draft_yaml
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.spec.quantities import file_key
from sengu.models.base.spec.shapes import get_shape
from sengu.models.base.system import ProposedChange
from tests.validation.advice.trial import parse_files
from tests.validation.fixes.deployments import DEPLOYMENTS, DESIGNS, Files
from tests.validation.fixes.editing import apply_steps

SAME: Final = "the simulated design"
NO_SETTING: Final = "no setting"
NOT_READ: Final = "not read by sengu"
PARTLY_READ: Final = "the simulated design, but for its structural changes"
NO_FILES: Final = "no files"
RESULTS: Final = (SAME, PARTLY_READ, NO_SETTING, NOT_READ, NO_FILES)

STRUCTURAL: Final = (
    *("exec-fail-check", "gtid-mode", "raft-enabled"),
    *("master-connect-retry", "master-retry-count"),
)
"""The keys for which a fix that has lines states a target, because no line alone sets them."""

_SLOW: Final = ("2min", "10min", "60s", "40s", "20s", "12s", "10s", "2s", "200ms", "4h")
"""Durations that the generator may want to change, one of which a design accepts."""


class Fix(NamedTuple):
    """An example of one kind of fix.

    Attributes:
        kind: its name, without the names of the example's hosts and stores.
        source: the deployment or design that it is applied to.
        before, after: the design without and with the fix.
        files: the files of ``before``; None if there are none.
    """

    kind: str
    source: str
    change: ProposedChange
    before: Design
    after: Design
    files: Files | None

    @property
    def steps(self) -> tuple[Step, ...]:
        """The steps that are printed."""
        return _list_steps(self.files, self.before, self.after)

    @property
    def form(self) -> str:
        """Whether the fix is only lines of files, or also states what must be true afterwards."""
        is_structural = any(step.text.startswith(AFTERWARDS) for step in self.steps)
        return "structural change" if is_structural else "setting"

    @property
    def lines(self) -> list[str]:
        """The printed lines and commands, without the comments."""
        return [*step.lines for step in self.steps]

    @property
    def values(self) -> dict[str, Any]:
        """The simulated values that the fix changes, by their paths."""
        before, after = _list_values(self.before), _list_values(self.after)
        return {path: value for path, value in after.items() if before.get(path) != value}

    def omit(self, setting: str) -> Fix | None:
        """Return the fix without one setting; None if that is invalid, or changes nothing."""
        after = _change(self.before, *(own for own in self.change.settings if own != setting))
        return self._replace(after=after) if after and after.spec != self.after.spec else None


class _Unbuilt(Design):
    """A design that is validated, but never simulated, so no world is built for it."""

    def _check_buildable(self) -> None:
        pass


def _parse(files: Files) -> Deployment:
    return Deployment(parse_files(files.texts), {}, files.versions)


def _read(files: Files) -> Design:
    return _Unbuilt.of(YAML(typ="safe").load(draft_yaml(_parse(files))))


def _list_steps(files: Files | None, before: Design, after: Design) -> tuple[Step, ...]:
    return list_steps(before.spec, after.spec, _parse(files) if files else None)


def _edit(files: Files, before: Design, after: Design) -> Files:
    steps = _list_steps(files, before, after)
    return files._replace(texts=apply_steps(files.texts, steps, has_old_names=files.has_old_names))


def _change(design: Design, *settings: str) -> Design | None:
    try:
        return _Unbuilt.of(design, settings)
    except SpecError:
        return None


def list_fixes(
    sources: Iterable[str] = (*DEPLOYMENTS, *DESIGNS),
    deployments: Mapping[str, Files] = DEPLOYMENTS,
) -> list[Fix]:
    """Return an example of each kind of fix, from the first deployment or design that has one."""
    seen: set[str] = set()
    fixes: list[Fix] = []
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        for source in sources:
            files = deployments.get(source)
            design = _read(files) if files else _Unbuilt.of(*DESIGNS[source])
            own = [*_list_proposals(source, design, files, seen)]
            tried = set(seen)
            for block in list_option_blocks(design.spec):
                for name in filter(partial(is_changeable, block), block.fields):
                    if (kind := name_option(block, name)) not in tried:
                        tried.add(kind)
                        own += _break_and_fix(source, design, files, block, name, seen)
            # A bad option, or a fix, may be what another proposal looks for.
            for fix in [*own]:
                own += _list_proposals(source, fix.before, fix.files, seen)
            fixes += own
        for fix in [*fixes]:
            fixes += _list_proposals(f"{fix.source}, after a fix", fix.after, None, seen)
    return fixes


def is_changeable(block: OptionBlock, name: str) -> bool:
    """Return whether the generic generator may change an option: a switch, a count or a time."""
    return bool(_list_other_values(block, name))


def name_option(block: OptionBlock, name: str) -> str:
    """Name the kind of an option. Its spelling in an older version is another kind."""
    program = block.path.partition(".")[0]
    section = f" {block.spec.kind}" * (block.spec.kind not in ("", program))
    is_old = program in ("redis", "mysql") and block.version.startswith(("4.", "5."))
    has_term = any(word in name for word in ("replica", "slave", "master"))
    return f"{program}{section}: {file_key(name)}" + " (old name)" * (is_old and has_term)


def _list_proposals(
    source: str, design: Design, files: Files | None, seen: set[str]
) -> Iterator[Fix]:
    used = {program.system for program in design.spec.programs()}
    for system in (system for system in SYSTEMS if system in used):
        for propose in system.changes:
            for change in propose(design.spec, system):
                keys = map(_name_key, change.settings)
                function = getattr(propose, "__name__", "").removeprefix("propose_")
                kind = f"{system.name}: {function} ({', '.join(dict.fromkeys(keys))})"
                kind += f" for {source.partition(',')[0]}" * (function == "next_address")
                if kind not in seen and (after := _change(design, *change.settings)):
                    seen.add(kind)
                    yield Fix(kind, source, change, design, after, files)


def _name_key(setting: str) -> str:
    """Return the last key of a setting that is no name; with its value, if that picks the text."""
    keys, _, value = setting.partition("=")
    path = keys.split(".")
    if path[-1] in ("on-failure", "resolver", "synchronous-mode"):
        return f"{path[-1]}={value}"
    named = ("processes", "replica-priorities", "weights", "external-nodes", "services")
    if path[-2:-1] and path[-2] in named:
        return path[-2]
    return path[0] if value.startswith("{") and len(path) == 2 else path[-1]


def _break_and_fix(
    source: str, design: Design, files: Files | None, block: OptionBlock, name: str, seen: set[str]
) -> list[Fix]:
    """Give an option a value that the generator changes, in the files too, and return its fix."""
    key = file_key(name)
    for value in (None, *_list_other_values(block, name)):
        before = design if value is None else _change(design, f"{block.path}.{key}={value}")
        if before is None:
            continue
        own = next(other for other in list_option_blocks(before.spec) if other.path == block.path)
        own = own._replace(fields=(name,))
        safeguards = (choice for choice in own.spec.safeguards if key in choice)
        choices = (*own.list_defaults(), *own.list_toggles(), *own.list_timers(), *safeguards)
        for change in own.propose(choices):
            if after := _change(before, *change.settings):
                seen.add(kind := name_option(block, name))
                return [
                    Fix(kind, source, change, before, after, files and _edit(files, design, before))
                ]
    return []


def _list_other_values(block: OptionBlock, name: str) -> tuple[object, ...]:
    field = type(block.spec).model_fields[name]
    value, shape = getattr(block.spec, name), get_shape(field.annotation)
    words = tuple(word for part in shape for word in get_args(part) if isinstance(word, str | int))
    if isinstance(value, bool) and isinstance(field.default, bool):
        return ("no" if value else "yes",)
    if "duration" in str(field.metadata) + str(field.annotation):
        return _SLOW
    if not isinstance(field.default, int | str):
        return ()
    return words or ((value + 1,) if isinstance(value, int) else ())


def _list_values(design: Design) -> dict[str, Any]:
    """Return the effective value of each key of a design's programs."""

    def walk(node: Mapping[str, Any], parent: str) -> Iterator[tuple[str, Any]]:
        for key, value in node.items():
            if isinstance(value, dict) and key != "restart":
                yield from walk(value, f"{parent}{key}.")
            else:
                yield parent + key, value

    data = design.spec.model_dump(mode="json", by_alias=True)
    return dict(walk({block: data[block] for block in PACKAGES if data[block]}, ""))


def _normalise(design: Design) -> dict[str, Any]:
    """Return the values of a design, with one spelling for those that mean the same."""
    values = _list_values(design)
    for path, value in [*values.items()]:
        if value == "source":
            values[path] = "master"
        elif path.startswith("mysql.") and path.endswith(".super-read-only") and value:
            values |= {path: False, path.replace("super-", ""): True}
        elif path.startswith("consul.services") and path.endswith("service-ttl") and not value:
            values[path] = values["consul.dns-config.service-ttl"]
    return values


def run_round_trip(fix: Fix) -> str:
    """Apply a fix's text to its files, read them, and compare the design with the simulated one.

    Returns one of this module's results, or else the values that differ.
    """
    if not fix.lines and not any(step.text.startswith("remove") for step in fix.steps):
        return NO_SETTING
    if fix.files is None:
        return NO_FILES
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        before = _normalise(_read(fix.files))
        read = _normalise(_read(_edit(fix.files, fix.before, fix.after)))
    simulated = _normalise(fix.after)
    if read == before:
        return NOT_READ
    # Where a proxy runs is assumed anew for each draft.
    paths = (path for path in {*read, *simulated} if not path.endswith(".hosts"))
    wrong = {path for path in paths if read.get(path) != simulated.get(path)}
    is_new = fix.before.spec.model_fields_set != fix.after.spec.model_fields_set
    if is_new:  # The files of a new program do not say where it runs, or how clients find it.
        placement = ("processes", "restart", "applications")
        wrong = {path for path in wrong if not {*path.split(".")} & {*placement}}
    if wrong and all(path.endswith(STRUCTURAL) for path in wrong):
        return PARTLY_READ
    differences = (f"{path}: {read.get(path)}, not {simulated.get(path)}" for path in sorted(wrong))
    return "; ".join(differences) or SAME
