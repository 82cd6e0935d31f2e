"""Changes of single options, derived from the blocks of a design's programs.

The specs supply the types, defaults, tuning ranges and safeguards,
and `System.facts` excludes the keys that an operator cannot choose.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Final, Literal, NamedTuple, get_args, get_origin

from sengu.experiments.spec.phrases import join_words
from sengu.models.assembly.instructions import PACKAGES, find_renderer
from sengu.models.base.override import parse_override
from sengu.models.base.spec.blocks import iter_blocks
from sengu.models.base.spec.cache import cache_per_design
from sengu.models.base.spec.quantities import file_key
from sengu.models.base.system import ProposedChange
from sengu.models.consul.spec import DEREGISTER_SCRIPT, REGISTER_SCRIPT
from sengu.sim.clock import NS_PER_S, format_duration, parse_duration

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec
    from sengu.models.base.spec.base import StrictModel

SHORT_TIMER_NS: Final = 5 * NS_PER_S
"""Heuristic: the value proposed for a slow timer. `sengu tune` searches for the best one."""

_YES_NO: Final = {True: "yes", False: "no"}
_SWITCHES: Final[Mapping[str, object]] = {"yes": True, "no": False}

_MODELLED_SCRIPTS: Final = (DEREGISTER_SCRIPT, REGISTER_SCRIPT)
"""The hooks that sengu adds to publish a name. They stand for scripts that have other names."""

Options = Mapping[str, object]
"""New values for some keys of one block."""


class OptionBlock(NamedTuple):
    """A block of a program, with the names of the fields that an operator can choose."""

    path: str
    spec: StrictModel
    fields: tuple[str, ...]
    version: str = ""

    def propose(self, choices: Iterable[Options]) -> Iterator[ProposedChange]:
        """Yield a change for each choice of options, without those that are set already."""
        current = {file_key(name): self._format(name) for name in self.fields}
        for choice in choices:
            options = {key: value for key, value in choice.items() if current.get(key) != value}
            if options:
                settings = tuple(f"{self.path}.{key}={value}" for key, value in options.items())
                price = "it turns off a safeguard" if self._weakens(options) else ""
                yield ProposedChange(self._describe_change(options), settings, price=price)

    def list_defaults(self) -> Iterator[Options]:
        """Yield the default of each boolean, integer or enum option that the design overrides."""
        for name in self.fields:
            default = type(self.spec).model_fields[name].default
            if isinstance(default, int | str) and self._is_plain(name):
                yield {file_key(name): _format_value(default)}

    def list_toggles(self) -> Iterator[Options]:
        """Yield each yes-or-no option that is off, turned on."""
        return (
            {file_key(name): "yes"} for name in self.fields if getattr(self.spec, name) is False
        )

    def list_timers(self) -> Iterator[Options]:
        """Yield a usual value for each slow timer, and for each that is below its tuning range.

        Timers count if they are tunable, or if the design overrides them.
        """
        for name in filter(self._is_duration, self.fields):
            value_ns, default = getattr(self.spec, name), type(self.spec).model_fields[name].default
            if name in self.spec.tunable:
                low_ns, high_ns = map(parse_duration, self.spec.tunable[name])
                usual_ns = min(max(SHORT_TIMER_NS, low_ns), high_ns)
            elif value_ns != default:
                low_ns, usual_ns = 0, default if isinstance(default, int) else SHORT_TIMER_NS
            else:
                continue
            if 0 < value_ns < low_ns:
                yield {file_key(name): format_duration(2 * low_ns)}
            elif value_ns and value_ns >= 2 * usual_ns:
                yield {file_key(name): format_duration(usual_ns)}

    def describe(self, key: str, *, overridden: bool) -> str:
        """Return an option with its value, such as ``quorum: 3``; "" if it cannot be a cause.

        A switch at its default, or without one, is never a cause. With ``overridden``, no default
        is.
        """
        fields = type(self.spec).model_fields
        name = {file_key(name): name for name in fields}.get(key)
        if name is None or key == "lookup":  # A lookup changes together with the resolver.
            return ""
        value = getattr(self.spec, name)
        field = fields[name]
        is_default = value == field.default or (field.is_required() and isinstance(value, str))
        if is_default and (overridden or isinstance(value, bool | str)):
            return ""
        return self._describe_value(name)

    def _describe_value(self, name: str) -> str:
        key = file_key(name)
        value = getattr(self.spec, name)
        if value is None:
            # A block is absent; the default of any other option depends on the version.
            kinds = get_args(type(self.spec).model_fields[name].annotation)
            return f"no {key}" if any(hasattr(kind, "model_fields") for kind in kinds) else key
        if not isinstance(value, int | str) or value in _MODELLED_SCRIPTS:
            return ""
        parent = f"{self.path.rpartition('.')[2]}." if key in ("min", "max") else ""
        return f"{parent}{key}: {self._format(name)}"

    def _describe_change(self, options: Options) -> str:
        """Return the sentence for some options, in the real program's names and units."""
        renderer = find_renderer(self.path.partition(".")[0])
        values = {key: _SWITCHES.get(str(value), value) for key, value in options.items()}
        words = join_words([renderer.phrase(*option, self.version) for option in values.items()])
        if all(key in renderer.flags and not value for key, value in values.items()):
            return f"Remove {words} from {self.path}"
        return f"Set {words} in {self.path}"

    def _format(self, name: str) -> str:
        value = getattr(self.spec, name)
        return format_duration(value) if self._is_duration(name) else _format_value(value)

    def _is_duration(self, name: str) -> bool:
        """Return whether a field is a duration: an integer that is written with a unit."""
        return isinstance(getattr(self.spec, name), int) and isinstance(
            self.spec.model_dump(mode="json", include={name}).get(name), str
        )

    def _is_plain(self, name: str) -> bool:
        """Return whether a field is a boolean, a count or an enum."""
        field = type(self.spec).model_fields[name]
        if isinstance(getattr(self.spec, name), int):
            return not self._is_duration(name)
        if get_origin(field.annotation) is Literal:
            return True
        is_enum = any(get_origin(part) is Literal for part in get_args(field.annotation))
        return is_enum and isinstance(field.default, bool)

    def _weakens(self, options: Options) -> bool:
        """Return whether some options turn off a safeguard."""
        guarded = {key for safeguard in self.spec.safeguards for key in safeguard}
        return any(value in ("no", "0") and key in guarded for key, value in options.items())


@cache_per_design
def list_option_blocks(design: DesignSpec) -> list[OptionBlock]:
    """Return the blocks of a design's programs."""
    facts: dict[str, set[str]] = {}
    for program in design.programs():
        facts.setdefault(file_key(str(program.place[0])), {"version"}).update(program.system.facts)
    return [
        OptionBlock(
            ".".join(path),
            block,
            _list_options(path, block, facts[path[0]]),
            str(getattr(block, "version", "")),
        )
        for path, block in iter_blocks(design)
        if path and path[0] in facts and path[0] in PACKAGES
    ]


def describe_option(design: DesignSpec, setting: str, *, overridden: bool) -> str:
    """Return the present value of the option that a setting changes; see `OptionBlock.describe`."""
    override = parse_override(setting)
    path = override.parent
    key = override.key
    parent, _, option = path.rpartition(".")
    for block in list_option_blocks(design):
        if block.path == path:
            return block.describe(key, overridden=overridden)
        by_host = getattr(block.spec, option.replace("-", "_"), None)
        if block.path == parent and isinstance(by_host, dict) and type(by_host.get(key)) is int:
            return f"{option}.{key}: {by_host[key]}"
    return ""


def _list_options(path: tuple[str, ...], block: StrictModel, facts: set[str]) -> tuple[str, ...]:
    names = type(block).model_fields if facts.isdisjoint(path[2:]) else ()
    return tuple(name for name in names if file_key(name) not in facts)


def _format_value(value: object) -> str:
    return _YES_NO[value] if isinstance(value, bool) else str(value)
