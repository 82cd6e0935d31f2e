"""The `Design` and `Profile` classes: loading, overrides and display in Jupyter.

An override changes the document, not the object, so a value from Python is validated exactly like
one from a file or from ``--set``, with the same errors.
"""

import json
import warnings
from collections.abc import Iterator, Mapping, Sequence
from html import escape
from inspect import getsource
from pathlib import Path
from textwrap import dedent
from typing import Any, ClassVar, Final, Self, cast

lazy from matplotlib.axes import Axes

from sengu.experiments.api.argument_types import Script
from sengu.experiments.api.arguments import (
    ArgumentError,
    ArgumentTypeError,
    as_list,
    expose_to_python,
    to_builtin,
)
from sengu.experiments.api.distributions import convert_distributions
from sengu.experiments.cache.keys import hash_design, hash_spec
from sengu.experiments.display.progress import print_status_once
from sengu.experiments.display.rendering import render_html_table
from sengu.experiments.phrases import pluralise
from sengu.experiments.spec.catalogue import Document, find, is_path
from sengu.experiments.spec.completion import Assumption, assumption_comments, format_assumptions
from sengu.experiments.spec.contents import is_stream
from sengu.experiments.spec.draft_location import suggest_directory
from sengu.experiments.spec.errors import SpecError
from sengu.experiments.spec.load import read_spec
from sengu.experiments.spec.loose_ends import (
    find_misplaced_names,
    find_unpublished_names,
    find_unused_parts,
)
from sengu.experiments.spec.overrides import is_replaced, read_override
from sengu.experiments.spec.positions import Place, locate, root_place
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.spec.shipped import Kind, shipped
from sengu.experiments.text.provenance import report_provenance
from sengu.models.application.routes import list_routes
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base import local_shell
from sengu.models.base.attribute_hints import hint_attributes
from sengu.models.base.spec.base import FieldError, StrictModel
from sengu.models.base.spec.quantities import printable
from sengu.models.base.spec.remarks import user_stacklevel, warn_once
from sengu.models.base.spec.shapes import known_keys
from sengu.models.base.tracebacks import shorten_refusals
from sengu.models.base.unlisted import unlisted
from sengu.models.script.code import Code, code_warnings, format_script_args, use_code
from sengu.sim.distributions import distribution_from_mapping, distribution_to_text
from sengu.sim.process_lock import Exclusive, exclusive
lazy from sengu.experiments.api.configs import read_deployment
lazy from sengu.experiments.api.scenes import draw_design
lazy from sengu.experiments.config_files.assembly.deployment import Deployment
lazy from sengu.experiments.config_files.assembly.reading import read_configs
lazy from sengu.experiments.config_files.inputs.drafts.build import draft_yaml
lazy from sengu.experiments.estimate.analysis.sweep.grid import label
lazy from sengu.experiments.estimate.size_limit import MAX_HOSTS
lazy from sengu.experiments.figures.drawings.html import drawing_html
lazy from sengu.experiments.figures.drawings.slide import plot_drawing
lazy from sengu.experiments.figures.picture import Picture, make_target, to_picture
lazy from sengu.experiments.figures.profile import plot_profile
lazy from sengu.experiments.simulation.trials.quiet_minute import failure_without_faults
lazy from sengu.experiments.simulation.trials.trial import list_targets
lazy from sengu.experiments.spec.resolved import resolved_yaml
lazy from sengu.experiments.spec.rewriting.editing import apply_settings, format_document

_MAX_CHANGES_LENGTH: Final = 80
"""Heuristic: a caption only counts the changes if their list has more characters."""

_VALUE_HINTS: Final = {
    "get to_dict items keys": "spec has the values as attributes, and yaml shows them all",
    "update replace copy": "set(path, value) returns a changed copy",
    "save to_yaml dump": "yaml is the text of its file",
}
_DESIGN_HINTS: Final = {"plot draw show": "figure() draws the design"}
_PROFILE_HINTS: Final = {
    "plot draw show": "figure() draws the distributions",
    "frame df to_frame faults": "spec.faults has each fault, and Jupyter displays them as a table",
    "scale scaled multiply": "set('scale', 10) makes every fault ten times as frequent",
    "short_yaml": "yaml has every setting, with the changes; text is the file as it was read",
}


@unlisted("is_addressable")
@unlisted("cache_key", "error_at", "kind", "model", "of", "overrides", "whole", "word", "written")
class Loaded[M: StrictModel](Exclusive):
    """A loaded design or profile: its document, and the overrides applied to it.

    Attributes:
        name: its name in result tables.
        spec: the validated, frozen spec, with all defaults filled in.
        written: the completed document and its assumptions.
    """

    kind: ClassVar[Kind]
    model: ClassVar[type[StrictModel]]
    name: str
    spec: M

    def __init__(
        self, document: Document, overrides: Sequence[str] = (), name: str | None = None
    ) -> None:
        if not isinstance(document, Document):
            raise ArgumentTypeError(f"to load a {self.kind}, call sengu.{self.kind}(source)")
        self.name = document.name if name is None else name
        self._document = document
        self._overrides = tuple(overrides)
        spec, self.written = read_spec(
            document.root(), self.model, overrides, folder=document.folder
        )
        self.spec = cast(M, spec)
        self._check_buildable()

    @classmethod
    def of(cls, source: object, settings: Sequence[str] = ()) -> Self:
        """Load from a name, a path or an object, and apply overrides as ``--set`` does.

        The overrides do not change the name. Raises SpecError.
        """
        if not isinstance(source, cls):
            try:
                return cls(_find_document(cls.kind, source), settings)
            except SpecError:
                if cls.kind == "design" and not isinstance(source, Mapping):
                    _reject_configuration_file(source)
                raise
        if not settings:
            return source
        return cls(source._document, [*source._overrides, *settings], source.name)

    def error_at(self, path: Sequence[str | int], message: str) -> SpecError:
        """Return an error that points to where a key was set, in the file or in an override."""
        return locate(self.whole(), path).mark.error(message)

    def whole(self) -> Place:
        """Return the completed document, with the source location of every value."""
        return root_place(self.written.document, self.model)

    def _check_buildable(self) -> None:
        """Raise SpecError for an error that appears only when the simulation is built."""

    @expose_to_python
    def set(
        self, path: str | Mapping[str, object], value: object = ..., *, name: str | None = None
    ) -> Self:
        """Return a copy with one value changed, or with several.

        Args:
            path: a path as for ``--set``, such as ``sentinel.foo.quorum``; or a mapping from paths
                to values, which are validated together.
            value: a string in file syntax (``"5s"``), a ``timedelta``, a number, a bool, None, or a
                list or dict of these. A distribution may also be a frozen one of ``scipy.stats``,
                in seconds, or a Series of Timedeltas.
            name: the copy's name in tables; by default, the old name followed by the changes.

        Raises SpecError if a path does not exist or a value is invalid.
        """
        if isinstance(path, Mapping) != (value is ...):
            raise ArgumentTypeError(
                "set() takes a path and a value, or one mapping from paths to values"
            )
        pairs = path.items() if isinstance(path, Mapping) else [(path, value)]
        changes = [(key, to_builtin(new)) for key, new in pairs]
        overrides = [_format_override(*change) for change in changes]
        changed = self._copy(overrides, self.name if name is None else name)

        if name is None and changes:
            changed.name += ", " + label([_describe_override(*change) for change in changes])
        return changed

    def named(self, name: str) -> Self:
        """Return a copy with another name; names must be unique within a study."""
        return self._copy((), name)

    def _copy(self, overrides: Sequence[str], name: str) -> Self:
        return type(self)(self._document, [*self._overrides, *overrides], name)

    @property
    def assumptions(self) -> tuple[Assumption, ...]:
        """The values that sengu assumed: each with a ``path``, a ``value`` and a ``reason``."""
        return self.written.assumptions

    @property
    def overrides(self) -> list[str]:
        """The overrides that the user made, as ``--set`` takes them."""
        return list(self._overrides)

    @property
    def text(self) -> str:
        """The YAML that was read, without later changes."""
        return self._document.text

    @property
    def word(self) -> str:
        """The argument that selects this spec on the command line: a path or a shipped name."""
        return self._document.reference

    @property
    def file(self) -> Path | None:
        """The source file; None for a shipped spec, a string or a dict."""
        return Path(self.word) if self._document.folder and is_path(self.word) else None

    @property
    def is_addressable(self) -> bool:
        """Whether a command line can select the document, unlike a dict, a string or a pipe."""
        if self._document.is_shipped:
            return True
        if self._document.deployment is not None:
            # The command line has said how to save a draft of several arguments under that word.
            return bool(self._document.draft_arguments) or Path(self.word).exists()
        return self.file is not None and self.file.is_file()

    @property
    def title(self) -> str:
        """The title from the file."""
        return str(getattr(self.spec, "title", ""))

    @property
    def yaml(self) -> str:
        """The whole file, with every default filled in and every assumption marked."""
        return resolved_yaml(self.spec, assumption_comments(self.assumptions), ranges=True)

    @property
    def cache_key(self) -> object:
        """All that can change a result; answers cite the text, and changes build on it."""
        return self._hash_spec(), self.name, self.word, self.text, self._overrides

    def _hash_spec(self) -> object:
        return hash_spec(self.spec, omit=())

    def __eq__(self, other: object) -> bool:
        if not isinstance(other, Loaded):
            return NotImplemented
        return self.name == other.name and self.spec == other.spec

    def __hash__(self) -> int:
        return hash((self.kind, self.name))

    def __repr__(self) -> str:
        return f"<{self.kind} {self.name}: {self.title}>"


@unlisted(
    "apply_change",
    "command_arguments",
    "deployment",
    "draft_arguments",
    "remarks",
    "require_constraints",
    "require_service",
)
@hint_attributes("designs", _VALUE_HINTS | _DESIGN_HINTS)
class Design(Loaded[DesignSpec]):
    """A design: hosts, the programs on them, and their settings.

    `set` returns a copy with settings changed, and `named` one with another name. `short_yaml`
    is the changed file, `yaml` shows every setting, and `assumptions` those that the file omits.
    """

    kind = "design"
    model = DesignSpec

    @classmethod
    def of(cls, source: object, settings: Sequence[str] = ()) -> Self:
        """Load a design, or draft one from a configuration directory or a Kubernetes manifest."""
        is_named = isinstance(source, (str, Path))
        if isinstance(source, (str, Path)) and _is_directory(source):
            source = cls._draft(source)
        try:
            design = super().of(source, settings)
        except _IsManifestError:
            design = super().of(cls._draft(str(source)), settings)
        except SpecError as error:
            _suggest_profile_prefix(error)
            raise
        report_provenance(design.spec.provenance if is_named else None)
        if is_named and design.spec.provenance is None:
            _report_loose_ends(design)
        return design

    @property
    def read_as(self) -> str:
        """The "Read as" summary of ``spec.provenance``; empty unless the design was drafted."""
        return self.spec.provenance.summary_line if self.spec.provenance else ""

    @property
    def deployment(self) -> Deployment | None:
        """The configuration files from which this process drafted the design, if any."""
        return cast("Deployment | None", self._document.deployment)

    @property
    def draft_arguments(self) -> tuple[str, ...]:
        """The arguments of ``sengu design`` that give this draft; none if it has a file."""
        if self.deployment is None or self.file is not None:
            return ()
        return self._document.draft_arguments or (self.word,)

    def command_arguments(self) -> list[str] | None:
        """Return the command-line arguments that select this design, with its changes and scripts.

        Returns None if there are none: the design is a dict or a string, or a script is a function.
        """
        codes = (script.code for script in self.spec.scripts.values())
        files = [code.file for code in codes if code]
        if not self.is_addressable or not all(Path(file).is_file() for file in files):
            return None

        arguments = [self.word]
        for change in self.overrides:
            arguments += ["--set", change]
        return [*arguments, *format_script_args(files)]

    def apply_change(self, settings: Sequence[str]) -> Self:
        """Return the design with a proposed change, which may replace overrides of the user's.

        The design's warnings are not repeated. Raises SpecError.
        """
        if not settings:
            return self
        kept = [text for text in self._overrides if not is_replaced(text, settings, DesignSpec)]
        with warnings.catch_warnings(action="ignore"):
            return type(self)(self._document, [*kept, *settings], self.name)

    def _hash_spec(self) -> object:
        return hash_design(self.spec), self.spec.constraints, self.spec.priorities

    @property
    def short_yaml(self) -> str:
        """The YAML that was read, with the changes made by `set`; comments and order are kept."""
        text = self.text if self._document.has_lines else format_document(self._document.root())
        return apply_settings(text, self.overrides) if self.overrides else text

    @property
    def overrides(self) -> list[str]:
        """The overrides that the user made; sengu's own pin the scripts."""
        return [change for change in self._overrides if change not in self._script_pins]

    @property
    def _script_pins(self) -> tuple[str, ...]:
        """The overrides that name each script by digest, so that a copy runs the same code."""
        codes = ((name, script.code) for name, script in self.spec.scripts.items())
        return tuple(f"scripts.{name}.code={code.digest}" for name, code in codes if code)

    @classmethod
    def _draft(cls, source: str | Path) -> Self:
        path = Path(source)
        name = path.name if path.is_dir() else path.stem
        return cls(draft_document(read_deployment([source]), name, str(source)))

    def _check_buildable(self) -> None:
        if not all(script.has_code for script in self.spec.scripts.values()):
            return  # Without its code, the design can be inspected but not run.
        self._overrides += self._script_pins
        if len(self.spec.hosts) > MAX_HOSTS:
            return  # Building may take quadratic time, and most commands refuse this design.
        try:
            list_targets(self.spec)  # This builds a world, unless an earlier command has.
        except ValueError as error:
            raise SpecError(self._document.label, 0, 0, str(error)) from None

    def require_service(self) -> Self:
        """Return this design; raise SpecError if its service is down even without faults."""
        if failure := failure_without_faults(self.spec):
            message = f"{self.name} is down without any fault: {failure.reason}"
            raise self.error_at(failure.path, message)
        return self

    def require_constraints(self) -> Self:
        """Return this design; raise SpecError if a path in ``keep`` can protect nothing."""
        try:
            if self.spec.constraints is not None:
                self.spec.constraints.check_protection(self.spec)
        except FieldError as error:
            raise self.error_at(error.path, str(error)) from None
        return self

    def remarks(self) -> Iterator[str]:
        """Yield a note on the assumed defaults, and one for each value that is not simulated."""
        if assumed := describe_assumptions(self):
            yield f"note: defaults assumed for {self.name}: {assumed}"
        yield from (f"note: {text}" for text in dict.fromkeys(self.spec.fixed_failover_notes))

    def figure(
        self,
        *,
        ax: Axes | None = None,
        size: str | tuple[float, float] = "slide",
        title: str = "",
        subtitle: str | None = None,
        footnote: str | None = None,
    ) -> Picture:
        """Draw the sites, hosts and programs: ``design.figure().save("design.png")``.

        The arguments are as in :meth:`sengu.Results.figure`.
        """
        axes = make_target(ax, size, subtitle, footnote, title).axes()
        plot_drawing(draw_design(self.spec), axes, title=get_display_title(self), name=self.name)
        return to_picture(axes, f"the design {self.name}")

    def _repr_html_(self) -> str:
        """Render the topology diagram of the review page."""
        assumed = describe_assumptions(self)
        note = f"<p><small>Assumed: {escape(assumed)}</small></p>" if assumed else ""
        heading = ": ".join(dict.fromkeys((self.name, get_display_title(self))))
        return drawing_html(heading, draw_design(self.spec)) + note


def _suggest_profile_prefix(error: SpecError) -> None:
    """Raise a SpecError with a hint if an override of a design has a path of a profile."""
    path = error.file.removeprefix("--set ")
    profile_keys = {*known_keys((ProfileSpec,))} - {*known_keys((DesignSpec,))}
    if path != error.file and path.partition(".")[0] in profile_keys:
        message = f"this is a setting of the profile; write profile.{path}"
        raise SpecError(error.file, error.line, error.column, message) from None


def draft_document(deployment: Deployment, name: str, label: str) -> Document:
    """Draft a design from configuration files, which the document keeps for the text of fixes."""
    return Document(name, label, draft_yaml(deployment), None, deployment=deployment)


def list_arguments(design: Design, profile: Profile) -> tuple[str, ...]:
    """Return the command-line arguments that select both; none if one is a dict or a string."""
    arguments = design.command_arguments()
    if arguments is None or not profile.is_addressable:
        return ()
    source, *options = arguments
    flag, word, *changes = list_profile_arguments(profile)
    return source, flag, word, *options, *changes


def list_profile_arguments(profile: Profile) -> list[str]:
    """Return the command-line options that select a profile, with its changes."""
    words = ["--profile", profile.word]
    for setting in profile.overrides:
        words += ["--set", f"profile.{setting}"]
    return words


def describe_assumptions(design: Design) -> str:
    """Return the assumed times and rates of a design on one line."""
    return format_assumptions(design.assumptions)


def get_display_title(design: Design) -> str:
    """Return the title in a design's file, with any later changes; without one, its name."""
    return design.name if _is_untitled(design) else _append_changes(design.title, design.overrides)


def list_titles(designs: Mapping[str, Design]) -> dict[str, str]:
    """Return the titles that files give some designs, except those that were changed or renamed."""
    return {
        name: design.title
        for name, design in designs.items()
        if name == design._document.name and not (_is_untitled(design) or design.overrides)
    }


def caption_design(design: Design, settings: Sequence[str]) -> str:
    """Return a caption for a changed or untitled design; empty if the title in its file will do."""
    titles = [setting for setting in settings if setting.startswith("title=")]
    retitled = Design.of(design, titles)
    if _is_untitled(retitled):
        return _append_changes(design.name, settings)

    changes = [*design.overrides, *settings]
    if not changes:
        return ""

    title = _append_changes(retitled.title, changes)
    is_renamed = design.name.partition(", ")[0] != design._document.name
    return f"{design.name} ({title})" if is_renamed else title


def _is_untitled(design: Design) -> bool:
    return any(assumption.path == ("title",) for assumption in design.assumptions)


def _append_changes(title: str, overrides: Sequence[str]) -> str:
    """Return a title with the overrides that came after it: ``Shop, with quorum=1``."""
    changes: dict[str, str] = {}
    for override in overrides:
        path = read_override(override, DesignSpec).path
        if path == "title":
            changes.clear()
        else:
            changes[path] = override
    listed = label([*changes.values()])
    has_mapping = any("={" in override for override in changes.values())
    if has_mapping or len(listed) > _MAX_CHANGES_LENGTH:
        listed = pluralise(len(changes), "change")
    return f"{title}, with {listed}" if changes else title


@hint_attributes("profiles", _VALUE_HINTS | _PROFILE_HINTS)
class Profile(Loaded[ProfileSpec]):
    """A failure profile: fault rates, repair times and on-call staff. See :class:`Loaded`."""

    kind = "profile"
    model = ProfileSpec

    def figure(
        self,
        *,
        ax: Axes | None = None,
        size: str | tuple[float, float] = "slide",
        title: str = "",
        subtitle: str | None = None,
        footnote: str | None = None,
    ) -> Picture:
        """Draw the distributions of the time between faults, and of their duration.

        The arguments are as in :meth:`sengu.Results.figure`. Raises NotDrawable without faults.
        """
        target = make_target(ax, size, subtitle, footnote, title)
        axes = plot_profile(self.spec, target.axes(), name=self.name, grow=target.is_resizable)
        return to_picture(axes, f"the profile {self.name}")

    def _repr_html_(self) -> str:
        rows: list[tuple[str, ...]] = []
        for cause, fault in self.spec.scaled_faults.items():
            targets = fault.on if isinstance(fault.on, str) else ", ".join(fault.on)
            rows.append(
                (
                    cause,
                    fault.summary,
                    targets,
                    fault.frequency_text,
                    fault.duration_text or "at once",
                )
            )
        for cause, planned in self.spec.planned.items():
            rows.append((cause, "planned work", planned.summary, "-", "-"))
        people = self.spec.people
        note = "nobody on call" if people is None else f"a crew of {people.crew}"
        headers = ("cause", "fault", "targets", "frequency", "duration")
        return render_html_table(headers, rows, title=f"{self.name}: {self.title}", note=note)


@exclusive
def design(
    source: str | Path | Mapping[str, Any] | Design,
    name: str | None = None,
    *,
    scripts: Script | Sequence[Script] = (),
) -> Design:
    """Load a design by name (``"deck-redis"``), or from a YAML file, a dict or YAML text.

    A multi-line string is YAML text. Any other string is a path if it contains a separator or ends
    in ``.yaml``. Omitted values are assumed, and listed in ``assumptions``. ``name`` is the
    design's name in tables. Raises SpecError, with the position, if the design does not exist or is
    invalid.

    ``scripts`` supplies the code of the scripts named in the design: functions with those names,
    or paths of files that define them. Functions are copied as source text, so they must do their
    own imports and can refer only to each other. Warns if no host runs any of that code.
    """
    codes = load_scripts(scripts)
    with use_code(codes), shorten_refusals():
        loaded = Design.of(source)

    if codes and not any(script.code in codes for script in loaded.spec.scripts.values()):
        function = next((name for code in codes for name in code.functions), "NAME")
        example = json.dumps({function: next(iter(loaded.spec.hosts))}, ensure_ascii=False)
        warnings.warn(
            f'no host runs the code in scripts=; add "scripts": {example} to the design',
            stacklevel=user_stacklevel(),
        )
    return loaded if name is None else loaded.named(name)


def name_designs(sources: Mapping[str, Any]) -> Mapping[str, Any] | list[Design]:
    """Load a mapping from names to designs. The dict of a single design is returned unchanged."""

    def is_design(source: object) -> bool:
        if isinstance(source, Mapping):
            return "hosts" in source
        return isinstance(source, Design | str | Path)

    if not sources or "hosts" in sources or not all(map(is_design, sources.values())):
        return sources
    return [Design.of(source).named(name) for name, source in sources.items()]


def load_scripts(scripts: Script | Sequence[Script]) -> list[Code]:
    """Load the code of script files and functions, and warn about likely mistakes."""
    codes = [*_load_codes(as_list(scripts))]
    for remark in code_warnings(codes):
        warnings.warn(remark, UserWarning, stacklevel=user_stacklevel())
    return codes


def _load_codes(scripts: Sequence[Script]) -> Iterator[Code]:
    functions = [script for script in scripts if callable(script)]
    yield from (Code.read(Path(script)) for script in scripts if not callable(script))
    if functions:
        text = "\n\n".join(dedent(getsource(function)) for function in functions)
        yield Code.from_text(text, f"<{functions[0].__name__}>")


@exclusive
def profile(source: str | Path | Mapping[str, Any] | Profile, name: str | None = None) -> Profile:
    """Load a profile by name (``"cloud-2015"``), or from a YAML file or a dict.

    In a dict, a distribution may be a frozen one of ``scipy.stats``, in seconds, or a Series of
    Timedeltas. ``name`` is the profile's name in tables. Raises SpecError if the profile does not
    exist or is invalid, and ArgumentError for a SciPy distribution that sengu cannot represent.
    """
    with shorten_refusals():
        loaded = Profile.of(source)
    return loaded if name is None else loaded.named(name)


@exclusive
def parse_design(text: str, name: str = "design") -> Design:
    """Parse a design from YAML text; errors use ``name`` as the file name."""
    return Design(Document(name, name, _require_text(text, "design"), None))


@exclusive
def parse_profile(text: str, name: str = "profile") -> Profile:
    """Parse a profile from YAML text; errors use ``name`` as the file name."""
    return Profile(Document(name, name, _require_text(text, "profile"), None, kind="profile"))


def _require_text(text: object, kind: Kind) -> str:
    if not isinstance(text, str):
        actual = type(text).__name__
        raise ArgumentTypeError(f"parse_{kind} takes the text of a YAML file, not {actual}")
    return text


def designs() -> tuple[str, ...]:
    """Return the names of the shipped designs."""
    return shipped("design")


def profiles() -> tuple[str, ...]:
    """Return the names of the shipped profiles."""
    return shipped("profile")


def _find_document(kind: Kind, source: object) -> Document:
    if isinstance(source, Mapping):
        return Document(kind, kind, format_yaml_value(source), None, has_lines=False, kind=kind)
    if isinstance(source, str) and "\n" in source:
        return Document(kind, kind, source, None, kind=kind)
    if not isinstance(source, (str, Path)):
        message = f"expected a name, a path or a {kind}, not {type(source).__name__}"
        raise SpecError(kind, 0, 0, message)
    word = str(source)
    if isinstance(source, Path) and not is_path(word):
        # A Path is always a file, even if the same string would be a shipped name.
        word = f"./{word}"
    return find(kind, word)


def _is_directory(source: str | Path) -> bool:
    """Return whether the source is a directory, and not also the name of a shipped design."""
    is_text = isinstance(source, str) and "\n" in source
    return not is_text and str(source) not in shipped("design") and Path(source).is_dir()


class _IsManifestError(Exception):
    """Raised if a file that was given as a design is a Kubernetes manifest."""


def _reject_configuration_file(source: object) -> None:
    """Raise a helpful error if a configuration file was given as a design."""
    try:
        is_file = Path(str(source)).is_file() or is_stream(str(source))
        configs = read_configs(str(source)) if is_file else []
    except SpecError, OSError, ValueError:
        return
    if any(config.pod_set for config in configs):
        raise _IsManifestError
    if configs:
        program = configs[0].program.name
        message = f"is a configuration file of {program}, not a design; to convert it, run: "
        draft = suggest_directory([str(source)]) / "my-design.yaml"
        command = f"sengu design {local_shell.quote(str(source))} > {local_shell.quote(str(draft))}"
        raise SpecError(str(source), 0, 0, message + command) from None


def _format_override(path: object, value: object) -> str:
    if not isinstance(path, str):
        raise ArgumentTypeError(f"path must be a string such as sentinel.foo.quorum, not {path!r}")
    if "=" in path:
        raise ArgumentError(
            "", f"'{printable(path[:60])}': a path cannot contain '='; pass the value separately"
        )
    return f"{path}={format_yaml_value(value, path)}"


def _describe_override(path: str, value: object) -> str:
    """Return an override for a name: a series or a SciPy distribution is only summarised."""
    converted = convert_distributions(value, path)
    if isinstance(converted, dict) and not isinstance(value, dict):
        return f"{path}={distribution_to_text(distribution_from_mapping(converted))}"
    return _format_override(path, value)


def format_yaml_value(value: object, path: str = "") -> str:
    """Format the value at a path as YAML; raise ValueError if a spec file cannot represent it."""
    value = convert_distributions(to_builtin(value), path)
    if isinstance(value, str):
        return value
    if isinstance(value, bool):
        return "yes" if value else "no"
    try:
        return json.dumps(value, allow_nan=False, ensure_ascii=False)
    except TypeError, ValueError:
        kind = type(value).__name__
        raise ArgumentError(
            "", f"value must be a string, number, bool or timedelta, not {kind}"
        ) from None


def _report_loose_ends(design: Design) -> None:
    """Warn of wrong names and, if sengu chose a client's path, print what is bypassed."""
    wrong_names = *find_unpublished_names(design.spec), *find_misplaced_names(design.spec)
    for path, problem, instead in wrong_names:
        warn_once(str(design.error_at(path, f"{problem}. Write {instead}")))

    assumed = {assumption.path for assumption in design.assumptions}
    if any((*route.path, "resolver") in assumed for route in list_routes(design.spec)):
        for path, problem, instead in find_unused_parts(design.spec):
            print_status_once(f"note: {design.error_at(path, f'{problem}. Write {instead}')}")
