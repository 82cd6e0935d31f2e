"""The options of a user script in a design."""

from typing import Annotated, ClassVar

from pydantic import Field, PlainSerializer, PlainValidator, WithJsonSchema

from sengu.models.base.spec.base import Name, StrictModel
from sengu.models.base.spec.quantities import format_value
from sengu.models.script.code import PREFIX, Code, get_code_by_hash


def _read_code(value: object) -> Code | None:
    if value is None or isinstance(value, Code):
        return value
    if isinstance(value, str) and value.startswith(PREFIX):
        return get_code_by_hash(value)
    raise ValueError(
        "a design contains no code, only its hash, such as sha256:9f86...; "
        f"got {format_value(value)}. Pass the file on the command line: --script FILE.py"
    )


CodeHash = Annotated[
    Code | None,
    PlainValidator(_read_code),
    PlainSerializer(lambda code: code and code.digest, return_type=str | None, when_used="json"),
    WithJsonSchema({"title": "hash", "type": "string", "pattern": f"^{PREFIX}[0-9a-f]{{64}}$"}),
]


class ScriptSpec(StrictModel):
    """A user script, written for SimPy. See `docs/scripts.md`."""

    kind: ClassVar[str] = "script"
    hosts: tuple[Name, ...] = Field(min_length=1, examples=[["a", "b"]])
    """The hosts that run the script."""
    options: dict[Name, str | int | float | bool] = Field(default={})
    """Keyword arguments for the script's function, such as `{patience: 5}`."""
    code: CodeHash = None
    """The hash of the script's code, which sengu adds to stored designs. Pass the code itself with
    `--script`.
    """

    @property
    def has_code(self) -> bool:
        """Whether the script's code has been supplied, so that the script can run."""
        return self.code is not None and self.code.text is not None
