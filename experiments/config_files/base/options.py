"""Map the options of a configuration file to the keys of a design.

The spec defines each option's name, type and unit. An `Options` table adds the spelling that the
file uses, and converts in both directions.
"""

from collections.abc import Callable, Collection, Iterator, Mapping
from functools import cached_property
from pkgutil import resolve_name
from typing import Any, Final, NamedTuple

from sengu.experiments.config_files.base.directives import Directive
from sengu.models.base.spec.quantities import file_key
from sengu.models.base.spec.sourced import Sourced
from sengu.sim.clock import parse_duration, to_seconds
lazy from sengu.experiments.config_files.base.option_values import (
    accepts,
    is_scalar,
    make_converter,
    parse_value,
)
lazy from sengu.models.base.spec.base import StrictModel
lazy from sengu.models.base.spec.shapes import unit_of

Read = Callable[[Directive], Any]
"""Converts a directive to its value in a design; None if it has no usable value."""


class Option(NamedTuple):
    """An option's key in a design, its converter, and the unit of a bare number."""

    key: str
    read: Read
    unit: str


_DESIGN_ONLY: Final = ("version", "restart", "start_at_boot", "kill_mode")
"""Keys of a design that have no option in the program's file."""


class Options(Mapping[str, Option]):
    """The scalar options of a spec, by their names in the file.

    The spec is imported on first access, so linting imports no specs, and a draft imports only the
    specs of the programs that it uses.

    Args:
        spec: the package and class of the spec, such as ``etcd.EtcdSpec``. A bare number is a
            duration in seconds, unless the spec's ``units`` say otherwise.
        separator: the separator between the words of a name.
        synonyms: words that other versions use, such as ``slave`` for ``replica``.
        exclude: fields that the file lacks, or that are read elsewhere.
        converters: custom converters for options with a special syntax.
    """

    def __init__(
        self,
        spec: str,
        *,
        separator: str = "-",
        synonyms: Mapping[str, str] | None = None,
        exclude: Collection[str] = (),
        **converters: Read,
    ) -> None:
        self._spec = spec
        self._separator = separator
        self._synonyms = synonyms or {}
        self._exclude = (*_DESIGN_ONLY, *exclude)
        self._converters = converters

    def __getitem__(self, name: str) -> Option:
        return self._table[name]

    def __iter__(self) -> Iterator[str]:
        yield from self._table

    def __len__(self) -> int:
        return len(self._table)

    @property
    def package(self) -> str:
        """The program's package in ``models``."""
        return self._spec.partition(".")[0]

    @property
    def spec(self) -> type[StrictModel]:
        """The spec class whose fields are the options."""
        directory, name = self._spec.split(".")
        model: type[StrictModel] = resolve_name(f"sengu.models.{directory}.spec:{name}")
        return model

    def default_spec(self, version: Sourced | None) -> Any:
        """Return a spec without its required fields, whose properties give a version's defaults."""
        fields: dict[str, Any] = {}
        if version and accepts(self.spec, "version", version.value):
            fields["version"] = parse_value(self.spec, "version", version.value)
        return self.spec.model_construct(**fields)

    @cached_property
    def _table(self) -> dict[str, Option]:
        spec = self.spec
        table = {}
        for name, field in spec.model_fields.items():
            if name in self._exclude:
                continue
            if name not in self._converters and not is_scalar(field.annotation):
                continue

            key = file_key(name)
            unit = unit_of(key, (spec,)) or "s"
            read = self._converters.get(name) or make_converter(spec, name, unit)
            for spelling in self._spellings(name):
                table[spelling] = Option(key=key, read=read, unit=unit)
        return table

    def _spellings(self, name: str) -> list[str]:
        """Return a field's name and its synonym, as the file writes them."""
        synonym = name
        for word, replacement in self._synonyms.items():
            synonym = synonym.replace(word, replacement)
        return [spelling.replace("_", self._separator) for spelling in (name, synonym)]


def file_options(options: Options, spec: StrictModel) -> Iterator[tuple[str, tuple[str, ...]]]:
    """Yield the options that a spec sets, each as its design key and its words in the file."""
    values = spec.model_dump(mode="json", by_alias=True, exclude_unset=True)
    # In reverse, so that the first spelling of each key wins.
    names = {option.key: (name, option.unit) for name, option in reversed([*options.items()])}

    for key, (name, unit) in names.items():
        if values.get(key) is not None:
            value = _format_value(values[key], unit)
            yield key, (name, value) if value else (name,)


def _format_value(value: Any, unit: str) -> str:
    """Format a duration as a bare number, and a switch as ``true`` or ``false``."""
    if isinstance(value, bool):
        return str(value).lower()
    try:
        value_s = to_seconds(parse_duration(str(value)))
    except ValueError:
        return str(value)

    number = value_s * 1000 if unit == "ms" else value_s
    return f"{number:.15g}"
