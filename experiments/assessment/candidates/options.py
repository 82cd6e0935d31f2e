"""Changes of single options, derived from the blocks of a design's programs.

The specs supply the types, defaults, tuning ranges and safeguards,
and `System.facts` excludes the keys that an operator cannot choose.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import Final, Literal, NamedTuple, get_args, get_origin

from sengu.experiments.config_files.assembly.instructions import PACKAGES, find_renderer
from sengu.experiments.phrases import join_words
from sengu.models.base.override import parse_override
from sengu.models.base.spec.base import StrictModel
from sengu.models.base.spec.blocks import iter_blocks
from sengu.models.base.spec.cache import cache_per_design
from sengu.models.base.spec.quantities import file_key
from sengu.models.base.system import ChangeKind, ProposedChange
from sengu.models.consul.spec import DEREGISTER_SCRIPT, REGISTER_SCRIPT
from sengu.sim.clock import NS_PER_S, format_duration, parse_duration
lazy from sengu.models.assembly.design.design import DesignSpec

SHORT_TIMER_NS: Final = 5 * NS_PER_S
"""Heuristic: the value proposed for a slow timer. `sengu tune` searches for the best one."""

_YES_NO: Final = {True: "yes", False: "no"}
_SWITCHES: Final[Mapping[str, object]] = {"yes": True, "no": False}

_MODELLED_SCRIPTS: Final = (DEREGISTER_SCRIPT, REGISTER_SCRIPT)
"""The hooks that sengu adds to publish a name. They stand for scripts that have other names."""

_FACTS: Final = ("version", "start-at-boot", "kill-mode", "raft-prevote-disabled")
"""The keys that describe the installation or its release, and are never proposed."""

Options = Mapping[str, object]
"""New values for some keys of one block."""


class OptionBlock(NamedTuple):
    """A block of a program, with the names of the fields that an operator can choose."""

    path: str
    spec: StrictModel
    fields: tuple[str, ...]
    version: str = ""
    routes_clients: bool = False

    def propose(self, choices: Iterable[Options]) -> Iterator[ProposedChange]:
        """Yield a change for each choice of options, without those that are set already."""
        current = {file_key(name): self._format(name) for name in self.fields}
        for choice in choices:
            options = {key: value for key, value in choice.items() if current.get(key) != value}
            if options:
                settings = tuple(f"{self.path}.{key}={value}" for key, value in options.items())
                price = "it turns off a safeguard" if self._weakens(options) else ""
                kind = max(self._choose_kind(key, value) for key, value in options.items())
                text = self._describe_change(options)
                yield ProposedChange(text, settings, price=price, kind=kind)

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

    def list_fullest_safeguards(self) -> Iterator[Options]:
        """Yield each safeguard once. Of the variants that share a key, the first longest wins."""
        used_keys: set[str] = set()
        for safeguard in sorted(self.spec.safeguards, key=len, reverse=True):
            if used_keys.isdisjoint(safeguard):
                used_keys.update(safeguard)
                yield safeguard

    def list_timers(self) -> Iterator[Options]:
        """Yield a usual value for each slow timer, and for each that is below its tuning range.

        Timers count if they are tunable, or if the design overrides them.
        """
        for name in self.fields:
            if not self._is_duration(name):
                continue

            value_ns = getattr(self.spec, name)
            default = type(self.spec).model_fields[name].default
            if name in self.spec.tunable:
                low_ns, high_ns = map(parse_duration, self.spec.tunable[name])
                usual_ns = min(max(SHORT_TIMER_NS, low_ns), high_ns)
            elif value_ns != default:
                low_ns = 0
                usual_ns = default if isinstance(default, int) else SHORT_TIMER_NS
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

    def _choose_kind(self, key: str, value: object) -> ChangeKind:
        """Return the kind of one option's change. Any number counts as a timer, such as retries."""
        if self.routes_clients:
            return ChangeKind.CLIENT
        if key in self.spec.write_guards:
            return ChangeKind.WRITE_GUARD

        is_number = str(value)[:1].isdigit()
        return ChangeKind.TIMER if is_number else ChangeKind.PROTECTION

    def _describe_value(self, name: str) -> str:
        key = file_key(name)
        value = getattr(self.spec, name)
        if value is None:
            # A block is absent; the default of any other option depends on the version.
            kinds = get_args(type(self.spec).model_fields[name].annotation)
            is_block = any(hasattr(kind, "model_fields") for kind in kinds)
            return f"no {key}" if is_block else key
        if not isinstance(value, int | str) or value in _MODELLED_SCRIPTS:
            return ""

        if key in ("min", "max"):
            _, _, block_name = self.path.rpartition(".")
            key = f"{block_name}.{key}"
        return f"{key}: {self._format(name)}"

    def _describe_change(self, options: Options) -> str:
        """Return the sentence for some options, in the real program's names and units."""
        section, _, _ = self.path.partition(".")
        renderer = find_renderer(section)
        values = {key: _SWITCHES.get(str(value), value) for key, value in options.items()}
        phrases = [renderer.phrase(key, value, self.version) for key, value in values.items()]
        words = join_words(phrases)

        only_clears_flags = all(key in renderer.flags and not on for key, on in values.items())
        if only_clears_flags:
            return f"Remove {words} from {self.path}"
        return f"Set {words} in {self.path}"

    def _format(self, name: str) -> str:
        value = getattr(self.spec, name)
        return format_duration(value) if self._is_duration(name) else _format_value(value)

    def _is_duration(self, name: str) -> bool:
        """Return whether a field is a duration: an integer that is written with a unit."""
        if not isinstance(getattr(self.spec, name), int):
            return False
        serialised = self.spec.model_dump(mode="json", include={name}).get(name)
        return isinstance(serialised, str)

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
        guarded = {*safeguard for safeguard in self.spec.safeguards}
        return any(value in ("no", "0") and key in guarded for key, value in options.items())


@cache_per_design
def list_option_blocks(design: DesignSpec) -> list[OptionBlock]:
    """Return the blocks of a design's programs."""
    # Facts are the keys that an operator cannot choose.
    facts_by_section: dict[str, set[str]] = {}
    client_sections = set()
    for program in design.programs():
        section = file_key(str(program.place[0]))
        facts = facts_by_section.setdefault(section, {*_FACTS})
        facts.update(program.system.facts)
        if program.system.routes_clients:
            client_sections.add(section)

    blocks = []
    for path, spec in iter_blocks(design):
        if not path:
            continue
        section = path[0]
        if section in facts_by_section and section in PACKAGES:
            block = OptionBlock(
                path=".".join(path),
                spec=spec,
                fields=_list_options(path, spec, facts_by_section[section]),
                version=str(getattr(spec, "version", "")),
                routes_clients=section in client_sections,
            )
            blocks.append(block)
    return blocks


def describe_option(design: DesignSpec, setting: str, *, overridden: bool) -> str:
    """Return the present value of the option that a setting changes; see `OptionBlock.describe`."""
    override = parse_override(setting)
    path = override.parent
    key = override.key
    parent, _, option = path.rpartition(".")
    for block in list_option_blocks(design):
        if block.path == path:
            return block.describe(key, overridden=overridden)

        # The setting may instead be one entry of an option that has a number for each host.
        by_host = getattr(block.spec, option.replace("-", "_"), None)
        if block.path == parent and isinstance(by_host, dict) and type(by_host.get(key)) is int:
            return f"{option}.{key}: {by_host[key]}"
    return ""


def _list_options(path: tuple[str, ...], block: StrictModel, facts: set[str]) -> tuple[str, ...]:
    """Return the fields that an operator can choose; none if the block lies inside a fact."""
    nested_keys = path[2:]
    if not facts.isdisjoint(nested_keys):
        return ()
    return tuple(name for name in type(block).model_fields if file_key(name) not in facts)


def _format_value(value: object) -> str:
    return _YES_NO[value] if isinstance(value, bool) else str(value)
