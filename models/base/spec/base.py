"""The strict base class of all specs, and field types with units.

The types parse the notation of design files (`30s`, `100/s`, `50%`) and reject ambiguous values,
such as a number without a unit. Python code passes the parsed values instead: nanoseconds, events
per second or a `Distribution`.
"""

from collections.abc import Mapping
from typing import Annotated, ClassVar, Final, Literal

from pydantic import (
    AfterValidator,
    BaseModel,
    BeforeValidator,
    ConfigDict,
    Field,
    PlainSerializer,
    PlainValidator,
    WithJsonSchema,
)

from sengu.models.base.spec.quantities import (
    NAME_PATTERN,
    check_bounded,
    check_positive,
    file_key,
    read_distribution,
    read_duration,
    read_name,
    read_probability,
    read_rate,
    read_yes_no,
)
from sengu.sim.clock import format_duration
from sengu.sim.distributions import Distribution

_RATE_PATTERN: Final = r"^\s*[0-9.]+([eE][-+]?[0-9]+)?\s*/\s*[0-9.]*\s*(y|w|d|h|min|s|ms|us|ns)\s*$"
_DURATION: Final = r"^\s*([0-9]+(\.[0-9]+)?\s*(y|w|d|h|min|s|ms|us|ns)\s*)+$"


class FieldError(ValueError):
    """A validation error that points to a specific location in the file.

    `path` leads from the model that raises it to the value, by keys (or field names) and list
    indices. If the file lacks part of the path, the error points to the deepest part that exists.
    """

    def __init__(self, path: tuple[str | int, ...], message: str) -> None:
        super().__init__(message)
        self.path = path


class StrictModel(BaseModel):
    """Base class of all specs: frozen, with kebab-case keys and no unknown keys or coercion.

    `kind` identifies the spec in error messages: `sentinel` gives "in sentinel 'foo'". If it is
    empty, errors use the spec's key in its parent.
    """

    model_config = ConfigDict(
        frozen=True,
        defer_build=True,
        extra="forbid",
        strict=True,
        alias_generator=file_key,
        populate_by_name=True,
        allow_inf_nan=False,
    )
    kind: ClassVar[str] = ""
    other_names: ClassVar[Mapping[str, str]] = {}
    """Alternative spellings of keys, each mapped to the real key or to an explanation."""
    unknown_key_hint: ClassVar[str] = ""
    """The hint shown instead of the list of valid keys if an unknown key has no close match."""
    missing_key_hint: ClassVar[str] = ""
    """The hint shown if a required key is missing."""
    units: ClassVar[Mapping[str, str]] = {}
    """The keys that accept a bare number, each with the unit that the real program uses."""
    short_form: ClassVar[tuple[str, ...] | None] = None
    """The keys of the spec's shorthand, in which `{a: east}` stands for `{a: {site: east}}`.

    If the shorthand is a list, the first key takes the first value and the last key takes the rest.
    The tuple is empty if a name alone is enough, and None if the spec has no shorthand.
    """
    conflicting_keys: ClassVar[Mapping[str, tuple[str, ...]]] = {}
    """For each key, the alternative keys that are dropped when it is overridden."""
    tunable: ClassVar[Mapping[str, tuple[str, str]]] = {}
    """The timeouts that `sengu tune` optimises, each with the minimum and maximum to try.

    A combination is feasible if the validators accept it without a warning.
    """
    tunable_values: ClassVar[Mapping[str, tuple[str, ...]]] = {}
    """The only values to try for some tunable fields; other values are equivalent to one of these.
    """
    hypothetical: ClassVar[Mapping[str, str]] = {}
    """The fields of which only the default exists, each with the program that lacks the option."""
    write_guards: ClassVar[tuple[str, ...]] = ()
    """The keys that decide whether a server without its peers refuses writes."""

    safeguards: ClassVar[tuple[Mapping[str, str], ...]] = ()
    """The safeguards: groups of settings that protect data or redundancy, as a file has them.

    Groups that share a key are variants of one safeguard. The recipe sets the first longest variant
    of each safeguard, and the later searches try every variant. Turning one off is a last resort.
    """


def _text_schema(title: str, pattern: str, *examples: str) -> WithJsonSchema:
    schema = {"title": title, "type": "string", "pattern": pattern}
    return WithJsonSchema({**schema, "examples": list(examples)})


_DURATION_TEXT: Final = PlainSerializer(format_duration, return_type=str, when_used="json")

Duration = Annotated[
    int,
    BeforeValidator(read_duration),
    AfterValidator(check_bounded),
    _DURATION_TEXT,
    _text_schema("duration", _DURATION, "30s", "5min", "4h"),
]
"""A non-negative duration in nanoseconds, written with a unit in files."""

PositiveDuration = Annotated[Duration, AfterValidator(check_positive)]
"""A positive duration in nanoseconds, written with a unit in files."""

NEVER: Final = "never"

DURATION_OR_NEVER_SCHEMA: Final = _text_schema(
    "duration or never", f"{_DURATION}|^{NEVER}$", "30d", NEVER
)

DURATION_OR_NONE_SCHEMA: Final = _text_schema(
    "duration or none", f"{_DURATION}|^none$", "5s", "none"
)

PerSecond = Annotated[
    float,
    BeforeValidator(read_rate),
    PlainSerializer(lambda rate: f"{rate!r}/s", return_type=str, when_used="json"),
    _text_schema("rate", _RATE_PATTERN, "100/s", "3/min"),
]
"""A non-negative rate in events per second, written as `100/s` in files."""

Probability = Annotated[
    float,
    BeforeValidator(read_probability),
    WithJsonSchema(
        {
            "title": "probability",
            "examples": [0.5, "50%"],
            "anyOf": [
                {"type": "number", "minimum": 0, "maximum": 1},
                {"type": "string", "pattern": r"^[0-9]{1,3}(\.[0-9]+)?\s*%$"},
            ],
        }
    ),
]
"""A probability between 0 and 1, written as `0.5` or `50%` in files."""

RELEASE_SCHEMA: Final = WithJsonSchema(
    {"title": "version", "type": "string", "examples": ["3.2.2"], "pattern": r"^v?[0-9][0-9.]*$"}
)

_YES_NO_SCHEMA: Final = WithJsonSchema(
    {"title": "yes or no", "enum": ["yes", "no", "on", "off", True, False]}
)
YesNo = Annotated[bool, BeforeValidator(read_yes_no), _YES_NO_SCHEMA]
"""A Boolean option of a real system, written as yes, no, on or off."""

Name = Annotated[str, BeforeValidator(read_name), _text_schema("name", NAME_PATTERN, "a01")]
"""A name of letters, digits and `_.-` that begins with a letter or digit."""

DistributionField = Annotated[
    Distribution,
    PlainValidator(read_distribution),
    # repr() is exact, unlike distribution_to_text. Resolved specs are compared as text.
    PlainSerializer(repr, return_type=str, when_used="json"),
    WithJsonSchema(
        {
            "title": "distribution",
            "examples": ["30s", {"distribution": "exponential", "mean": "4h"}],
            "anyOf": [{"type": "object"}, {"type": "string", "pattern": _DURATION}],
        }
    ),
]
"""A `sengu.sim.distributions.Distribution`, written as a mapping or a fixed duration in files."""

SupervisorDelay = Annotated[
    DistributionField | None,
    Field(
        description="The delay before a supervisor restarts the process after a crash. With "
        "`null`, there is no supervisor, and the process stays down until its host reboots."
    ),
]
"""The type of the `restart` key of every program."""

BootPolicy = Literal["always", "after-crash", "never"]

StartAtBoot = Annotated[
    BootPolicy,
    Field(
        description="Whether the process starts when its host boots. With `after-crash`, it does "
        "only if the host was not shut down cleanly. Otherwise it waits for an operator."
    ),
]
"""The type of the `start-at-boot` key."""
