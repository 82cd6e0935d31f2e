"""JSON schemas of specs, for completion, documentation and validation in editors.

Each key is documented once, by the docstring of its field. The pages of ``docs/reference`` are
generated from these schemas.
"""

import ast
import inspect
from collections.abc import Mapping
from itertools import pairwise
from typing import Any, Final

from pydantic import BaseModel
from pydantic.json_schema import GenerateJsonSchema, JsonSchemaValue, NoDefault
from pydantic_core import SchemaError, SchemaSerializer
from pydantic_core.core_schema import CoreSchema, ModelSchema, WithDefaultSchema

from sengu.experiments.spec.assumptions import IMPLIED, REQUIRED, DefaultRule, typical_defaults
from sengu.experiments.spec.resolved import distribution_to_mapping
from sengu.experiments.spec.short_forms import HOST_LIST_TABLES
from sengu.models.base.spec.base import StrictModel
from sengu.models.base.spec.quantities import LETTERS, NAME_PATTERN
from sengu.models.base.spec.shapes import Shape, child_shape, known_key, known_keys, spec_classes

_DIALECT = "https://json-schema.org/draft/2020-12/schema"


def json_schema(model: type[StrictModel]) -> dict[str, Any]:
    """Return the JSON schema (draft 2020-12) of the YAML files for `model`."""
    schema = model.model_json_schema(
        by_alias=True, mode="validation", schema_generator=_FileSchemaGenerator
    )
    return {"$schema": _DIALECT, **schema}


class _FileSchemaGenerator(GenerateJsonSchema):
    """A schema generator that writes defaults in file syntax (`30s`) and adds field docstrings."""

    def get_default_value(self, schema: WithDefaultSchema) -> Any:
        default = super().get_default_value(schema)
        if isinstance(default, BaseModel):
            # The defaults of a nested block are shown field by field.
            return NoDefault
        if hasattr(default, "sample_ns"):
            return distribution_to_mapping(default)

        try:
            return SchemaSerializer(schema["schema"]).to_python(default, mode="json")
        except SchemaError:
            # A schema with references cannot be built on its own; its value belongs to a group.
            return default

    def sort(self, value: JsonSchemaValue, parent_key: str | None = None) -> JsonSchemaValue:
        """Keep the keys in definition order."""
        return value

    def field_title_should_be_set(self, schema: CoreSchema) -> bool:
        """Disable automatic field titles; here a title names the type of a value, not its key."""
        return False

    def model_schema(self, schema: ModelSchema) -> JsonSchemaValue:
        block = super().model_schema(schema)
        model = schema["cls"]
        block["title"] = getattr(model, "kind", "") or model.__name__

        docstrings = _read_field_docstrings(model)
        for name, field in model.model_fields.items():
            if text := field.description or docstrings.get(name):
                block["properties"][field.alias or name]["description"] = text

        required = REQUIRED.get(model, {})
        _describe_assumed(block, required)
        for key, rule in IMPLIED.get(model, {}).items():
            block["properties"][key]["description"] += f" Default: {rule.description}"
        for key, rule in typical_defaults(model).items():
            if key not in required:
                _describe_typical(block["properties"][key], rule)
        return block


def _describe_typical(field: JsonSchemaValue, rule: DefaultRule) -> None:
    """Document the value that a design file gets, in place of the spec's own default."""
    meaning, _, _ = field["description"].partition(" Default: ")
    value = rule.shown or f"`{rule.value}`, assumed"
    field["description"] = f"{meaning} Default: {value}"
    field.pop("default", None)


def _describe_assumed(block: JsonSchemaValue, rules: Mapping[str, DefaultRule]) -> None:
    """Document the assumed default of each required key that a file may omit."""
    required = block.pop("required", [])
    for key in required:
        field = block["properties"][key]
        if key in rules and " Default: " not in field["description"]:
            field["description"] += f" Default: {rules[key].description}"

    still_required = [key for key in required if key not in rules]
    if still_required:
        block["required"] = still_required
    elif required:
        # Drop the rule that a store needs either its timeouts or a client.
        block.pop("anyOf", None)


def _read_field_docstrings(model: type[BaseModel]) -> dict[str, str]:
    """Return the docstring of each field, by field name.

    pydantic can read these itself, but would do so on each import, which costs 0.1 s per command.
    """
    docstrings = {}
    for base in reversed(model.__mro__):
        if not issubclass(base, StrictModel) or base is StrictModel:
            continue

        (definition,) = ast.parse(inspect.getsource(base)).body
        assert isinstance(definition, ast.ClassDef)
        for field, following in pairwise(definition.body):
            match field, following:
                case (
                    ast.AnnAssign(target=ast.Name(id=name)),
                    ast.Expr(value=ast.Constant(value=str(text))),
                ):
                    docstrings[name] = " ".join(text.split())
    return docstrings


def describe_key(model: type[StrictModel], path: str) -> str:
    """Return the description of the deepest documented key in a dotted path, if any."""
    shape: Shape = (model,)
    description = ""
    for written in path.split("."):
        key = known_key(written, shape)
        for block in spec_classes(shape):
            description = _read_field_docstrings(block).get(key.replace("-", "_"), description)
        shape = child_shape(shape, key)
    return description


Schema = dict[str, Any]

_NAMES_OR_RANGES: Final = rf"^[{LETTERS}0-9[][{LETTERS}0-9_.:,[\]-]*$"
_ANNOTATIONS: Final = ("description", "default", "examples")
_NAMES: Final[Schema] = {"type": ["string", "array"], "items": {"type": "string"}}
_ENTRIES: Final[Schema] = {"type": ["string", "array"], "items": {"type": ["string", "object"]}}


def editor_schema(model: type[StrictModel]) -> Schema:
    """Return the JSON schema (draft 2020-12) for `model`, extended to accept short forms."""
    schema = json_schema(model)
    blocks = _collect_blocks(model)

    for definition in (schema, *schema.get("$defs", {}).values()):
        for key, value in definition.get("properties", {}).items():
            annotations = {
                keyword: value.pop(keyword) for keyword in _ANNOTATIONS if keyword in value
            }
            definition["properties"][key] = annotations | _allow_short_form(value, blocks, key)

    for name, block in blocks.items():
        keys = schema.get("$defs", {}).get(name, schema)["properties"]
        keys |= {other: keys[key] for other, key in block.other_names.items() if key in keys}

    ranged: Schema = _allow_ranges(schema)
    return ranged


def _allow_ranges(value: Any) -> Any:
    """Return the schema with ranges such as `app[01-20]` allowed wherever names are."""
    if isinstance(value, dict):
        return {_allow_ranges(key): _allow_ranges(item) for key, item in value.items()}
    if isinstance(value, list):
        return [_allow_ranges(item) for item in value]
    return _NAMES_OR_RANGES if value == NAME_PATTERN else value


def _collect_blocks(model: type[StrictModel]) -> dict[str, type[StrictModel]]:
    """Return the specs of all blocks, by their names in the schema."""
    blocks = {model.__name__: model}
    for key in known_keys((model,)):
        shape = child_shape((model,), key)
        table_entry = child_shape(shape, "any")
        list_item = child_shape(shape, 0)
        for nested in (shape, table_entry, list_item):
            for inner in spec_classes(nested):
                blocks |= _collect_blocks(inner)
    return blocks


def _allow_short_form(value: Schema, blocks: dict[str, type[StrictModel]], key: str) -> Schema:
    """Extend a schema to accept its short form."""
    if "anyOf" in value:
        return {**value, "anyOf": [_allow_short_form(arm, blocks, key) for arm in value["anyOf"]]}

    if "$ref" in value:
        short_form = blocks[_referenced_name(value)].short_form
        return {"anyOf": [value, _NAMES]} if short_form else value

    if "patternProperties" in value:
        ((pattern, inner),) = value["patternProperties"].items()
        if "$ref" in inner and blocks[_referenced_name(inner)].short_form is not None:
            entry = {"anyOf": [_allow_short_form(inner, blocks, ""), {"type": "null"}]}
            table = {**value, "patternProperties": {pattern: entry}}
            return {"anyOf": [table, inner, _ENTRIES]}
        return {"anyOf": [value, _NAMES]} if key in HOST_LIST_TABLES else value

    if value.get("type") == "array" and value.get("items", {}).get("type") == "string":
        return {"anyOf": [value, value["items"]]}
    return value


def _referenced_name(schema: Schema) -> str:
    """Return the name of the definition that a ``$ref`` points to."""
    reference: str = schema["$ref"]
    return reference.rpartition("/")[2]
