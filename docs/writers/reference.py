"""The reference pages, generated from the code that defines keys, columns, options and faults.

The pages in ``docs/reference/design/`` are generated entirely. In the others, only the text between
markers is replaced; that includes the levels of evidence in the README.
"""

import re
from collections import Counter
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any, Final, NamedTuple

import typer

from docs.writers.markdown import ROOT, fenced, fill, table
from sengu.experiments.cli import application
from sengu.experiments.commands.run.figures import KINDS
from sengu.experiments.config_files.assembly.lint import RULES
from sengu.experiments.config_files.base.findings import LEVELS
from sengu.experiments.results.schema import POINT, TABLES
from sengu.experiments.simulation.trials.fault_script import usage
from sengu.experiments.simulation.world.callees import CONNECT
from sengu.experiments.simulation.world.host_commands import HOSTS
from sengu.experiments.simulation.world.kinds import STORES
from sengu.experiments.spec.json_schema import json_schema
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.spec.scalars import parse_plain_scalar
from sengu.models.application.commands import APPLICATION_COMMANDS
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.assembly.faults.coverage import SYMPTOMS, get_status, name_system
from sengu.models.assembly.faults.kinds import FAULT_KINDS
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.evidence import Level
from sengu.models.base.spec.quantities import NAME_PATTERN
from sengu.models.base.stores.stages import STAGES
from sengu.models.consul.commands import CONSUL_COMMANDS
from sengu.models.etcd.commands import ETCD_COMMANDS
from sengu.models.patroni.commands import PATRONI_COMMANDS
from sengu.models.sentinel.commands import SENTINEL_COMMANDS

REFERENCE_DIR: Final = ROOT / "docs/reference"
SYSTEM_PAGES: Final = REFERENCE_DIR / "design"
EXAMPLE: Final = REFERENCE_DIR / "shop.yaml"
CARDS: Final = ROOT / "docs/models"

_SHARED_BY: Final = 4
"""An option that at least this many commands share is listed once, under common options."""

Schema = Mapping[str, Any]


class _BlockLocation(NamedTuple):
    """The page and heading level at which a block is documented, and its example."""

    block: Schema
    page: str
    level: int
    example: str


def pages() -> dict[Path, str]:
    """Return the current text of every reference page."""
    design = _FormatReference(
        json_schema(DesignSpec), split_by_key(EXAMPLE.read_text(encoding="utf-8")), True
    )
    parts = {
        "design": design.text(""),
        "profile": _FormatReference(json_schema(ProfileSpec), {}, False).text(""),
        "stages": table(("stage", "meaning"), STAGES.items()),
        "columns": _render_columns(),
        "commands": _render_commands(),
        "figures": _render_figures(),
        "faults": _render_faults(),
        "coverage": _render_coverage(),
        "rules": _render_rules(),
        "asks": _render_script_commands(),
        **_render_evidence(),
    }
    marked = [*sorted(REFERENCE_DIR.glob("*.md")), ROOT / "README.md"]
    texts = {page: page.read_text(encoding="utf-8") for page in marked}
    for name in parts:
        if not any(f"<!-- {name} -->\n" in text for text in texts.values()):
            raise LookupError(f"no page has the marker {name!r}")
    return {
        **{page: fill(text, parts) for page, text in texts.items()},
        **_model_cards(),
        **{SYSTEM_PAGES / f"{name}.md": f"{design.text(name)}\n" for name in design.systems},
    }


# Files: designs and profiles ------------------------------------------------------------------


def split_by_key(text: str) -> dict[str, str]:
    """Split a YAML file into the text under each top-level key."""
    sections: dict[str, str] = {}
    for line in text.splitlines(keepends=True):
        if line[0].isalpha():
            key = line.partition(":")[0]
            sections[key] = ""
        sections[key] += line
    return sections


class _FormatReference:
    """The reference of one file format: each block with its description, example and keys.

    With ``split``, each top-level block gets a page of its own, with the blocks nested in it. The
    main page is called ``""``.
    """

    def __init__(self, schema: Schema, examples: Mapping[str, str], split: bool) -> None:
        self.schema = schema
        self.examples = examples
        self.split = split
        self.places: dict[str, _BlockLocation] = {}
        self._register_block(_BlockLocation(schema, "", 2, ""))

    @property
    def systems(self) -> list[str]:
        """The names of the pages other than the main one."""
        return [title for title, place in self.places.items() if place.page == title]

    def text(self, page: str) -> str:
        """Render the blocks of a page, with parents before their nested blocks."""
        places = (place for place in self.places.values() if place.page == page)
        return "\n\n".join(part for place in places for part in self._render_block(place))

    def _register_block(self, place: _BlockLocation) -> None:
        self.places[place.block["title"]] = place
        for key, field in place.block["properties"].items():
            for nested in self._nested_blocks(field):
                if nested["title"] in self.places:
                    continue
                example = self.examples.get(key, "")
                if place.block is not self.schema:
                    self._register_block(
                        _BlockLocation(nested, place.page, min(place.level + 1, 4), example)
                    )
                elif self.split:
                    self._register_block(_BlockLocation(nested, nested["title"], 1, example))
                else:
                    self._register_block(_BlockLocation(nested, "", 2, example))

    def _render_block(self, place: _BlockLocation) -> Iterator[str]:
        block = place.block
        yield f"{'#' * place.level} {block['title']}"
        yield block["description"]
        if place.level == 1:
            card = CARDS / f"{block['title'].replace('-', '_')}.md"
            model = f" See also the [model card](../../models/{card.name})." * card.exists()
            yield f"A block of a [design file](../design.md).{model}"
        if place.example:
            yield fenced("yaml", place.example)
        required = block.get("required", ())
        fields = block["properties"].items()
        rows = [self._render_row(key, field, key in required, place.page) for key, field in fields]
        yield table(("key", "value", "default", "meaning"), rows)

    def _render_row(self, key: str, field: Schema, required: bool, page: str) -> tuple[str, ...]:
        meaning, _, default = field["description"].partition(" Default: ")
        if not default:
            default = "required" if required else _format_default(field)
        return f"`{key}`", self._describe_type(field, page), default, meaning

    def _render_link(self, title: str, page: str) -> str:
        home = self.places[title].page
        path = "" if home == page else f"{'' if page else 'design/'}{home}.md"
        return f"[{title}]({path}{'' if path and home == title else f'#{title}'})"

    def _resolve_reference(self, field: Schema) -> Schema:
        definition: Schema = self.schema["$defs"][field["$ref"].rpartition("/")[2]]
        return definition

    def _nested_blocks(self, field: Schema) -> list[Schema]:
        """Return the blocks that a field may contain."""
        if "$ref" in field:
            return [self._resolve_reference(field)]
        inner = [*field.get("anyOf", ()), *field.get("patternProperties", {}).values()]
        return [*self._nested_blocks(part) for part in inner]

    def _describe_type(self, field: Schema, page: str) -> str:
        """Describe the values that a field accepts."""
        if "$ref" in field:
            return self._render_link(self._resolve_reference(field)["title"], page)
        if "title" in field:
            return str(field["title"])
        if "anyOf" in field:
            arms = [
                self._describe_type(arm, page)
                for arm in field["anyOf"]
                if arm.get("type") != "null"
            ]
            return " or ".join(arms)
        if "enum" in field or "const" in field:
            return ", ".join(
                f"`{_format_flow_yaml(word)}`" for word in field.get("enum", [field.get("const")])
            )
        if field["type"] == "object":
            (inner,) = field["patternProperties"].values()
            return f"name: {self._describe_type(inner, page)}"
        if field["type"] == "array":
            return "list of names"
        if field["type"] in ("integer", "number"):
            return _describe_number(field)
        if field.get("pattern") == NAME_PATTERN:
            return "name"
        return f"text such as `{field['examples'][0]}`" if "examples" in field else "text"


def _describe_number(field: Schema) -> str:
    kind = "whole number" if field["type"] == "integer" else "number"
    if field["type"] != "integer" and "exclusiveMinimum" in field:
        at_most = f", at most {field['maximum']}" if "maximum" in field else ""
        return f"{kind} above {field['exclusiveMinimum']}{at_most}"

    low = field.get("minimum", field.get("exclusiveMinimum", -1) + 1)
    if "maximum" in field:
        return f"{kind}, {low} to {field['maximum']}"
    return f"{kind}, {low} or more" if low else kind


def _format_default(field: Schema) -> str:
    """Format the default of a field as in a design file."""
    if "default" not in field:
        return "see its keys"
    default = field["default"]
    if isinstance(default, bool):
        return "yes" if default else "no"
    return f"`{_format_flow_yaml(default)}`" if default not in (None, "", [], {}) else "none"


def _format_flow_yaml(value: object) -> str:
    """Format a value as one line of YAML."""
    if isinstance(value, Mapping):
        return (
            "{"
            + ", ".join(f"{key}: {_format_flow_yaml(item)}" for key, item in value.items())
            + "}"
        )
    if isinstance(value, list):
        return "[" + ", ".join(_format_flow_yaml(item) for item in value) + "]"
    if isinstance(value, float):
        return f"{value:.4g}"
    # A version such as 2015 is text: without quotes it would be a number.
    return (
        f'"{value}"'
        if isinstance(value, str) and parse_plain_scalar(value) != value
        else str(value)
    )


# Columns of tables ----------------------------------------------------------------------------


def _render_columns() -> str:
    """Render the columns that all tables share, then those of each table."""
    parts = []
    for name, columns in {"": POINT, **TABLES}.items():
        own = columns if columns is POINT else columns[len(POINT) :]
        rows = [
            (f"`{column.name}`", column.unit or column.kind, column.description) for column in own
        ]
        heading = "Columns of all tables" if columns is POINT else f"Table `{name}`"
        parts.append(f"## {heading}\n\n{table(('column', 'unit', 'meaning'), rows)}")
    return "\n\n".join(parts)


def _render_faults() -> str:
    rows = [
        (f"`{usage(kind, sort)}`", row.during, row.after)
        for kind, fault in FAULT_KINDS.items()
        for sort, row in fault.rows.items()
    ]
    return table(("fault", "while it lasts", "when it ends"), rows)


def _render_coverage() -> str:
    """Render the table of fault symptoms against programs, and why some are harmless."""
    marks = {"simulated": "yes", "harmless": "harmless", "not modelled": "**no**", "rejected": "–"}
    statuses = {name: [get_status(system, name) for system in SYSTEMS] for name in SYMPTOMS}
    varying = [name for name in SYMPTOMS if len({*statuses[name]}) > 1]
    kinds = (
        (symptom.text, ", ".join(f"`{kind}`" for kind in symptom.kinds.split()))
        for symptom in SYMPTOMS.values()
    )
    rows = (
        (name_system(system), *(marks[str(statuses[name][index])] for name in varying))
        for index, system in enumerate(SYSTEMS)
    )
    reasons = (
        f"- {name_system(system)}: {system.faults.reason}"
        for system in SYSTEMS
        if system.faults.reason
    )
    columns = ("program", *(SYMPTOMS[name].text for name in varying))
    return "\n\n".join(
        (table(("symptom", "faults"), kinds), table(columns, rows), "\n".join(reasons))
    )


# Commands -------------------------------------------------------------------------------------


def _render_rules() -> str:
    rows = (
        (f"`{rule.name}`", rule.level, rule.title, f"[source]({rule.source})")
        for rule in sorted(RULES, key=lambda rule: LEVELS.index(rule.level))
    )
    return table(("rule", "level", "finding", "source"), rows)


def _render_script_commands() -> str:
    """Render the commands that scripts can send to each kind of program, and to hosts."""
    tables = {
        **{f"{kind.block}@a": kind.commands for kind in STORES},
        "patroni@a": PATRONI_COMMANDS,
        "s1@a": SENTINEL_COMMANDS,
        "etcd@a": ETCD_COMMANDS,
        "consul@a": CONSUL_COMMANDS,
        "web1@a": APPLICATION_COMMANDS,
        "a": HOSTS,
        "any program": (CONNECT,),
    }
    rows = (
        (
            f"`{target}`" if "@" in target or target == "a" else target,
            f"`{command.words}`",
            command.returns,
        )
        for target, commands in tables.items()
        for command in commands
    )
    return table(("target", "command", "returns"), rows)


def _render_figures() -> str:
    """Render each kind of figure with its own options."""
    rows = []
    for name, kind in KINDS.items():
        options = [f"No `{option}`." for option in kind.lacks]
        for option, (meaning, choices) in kind.options.items():
            listed = f" ({', '.join(choices)})" if choices else ""
            options.append(f"`{option}`: {meaning}{listed}.")
        rows.append((f"`{name}`", kind.description, " ".join(options)))
    return table(("kind", "shows", "options"), rows)


def _render_commands() -> str:
    """Render all commands with their options, starting with the common options."""
    commands = getattr(typer.main.get_command(application()), "commands", {})
    options = {name: [*_list_options(command)] for name, command in commands.items()}
    counted = Counter(option for command_options in options.values() for option in command_options)
    shared = [option for option, uses in counted.items() if uses >= _SHARED_BY]
    parts = ["## Common options", table(("option", "meaning"), shared)]
    for name, command_options in options.items():
        parts += [f"## {name}", str(commands[name].help)]
        if own := [option for option in command_options if option not in shared]:
            parts.append(table(("argument or option", "meaning"), own))
        if others := [option[0] for option in command_options if option in shared]:
            parts.append(f"[Common options](#common-options): {', '.join(others)}.")
    return "\n\n".join(parts)


def _list_options(command: Any) -> Iterator[tuple[str, str]]:
    """Yield the syntax and the help text of each argument and option."""
    for parameter in command.params:
        if getattr(parameter, "hidden", False):
            # Hidden options are for developers.
            continue
        flags = [word for word in parameter.opts if word.startswith("--")][:1]
        if not getattr(parameter, "is_flag", False):
            is_number = isinstance(parameter.default, int)
            flags.append(
                (parameter.metavar or "N" * is_number or parameter.name.upper()).strip("'")
            )
        suffix = " Required." if parameter.required else ""
        if parameter.default not in (None, "") and parameter.default is not False:
            suffix = f" Default: `{parameter.default}`."
        yield f"`{' '.join(flags)}`", f"{parameter.help}{suffix}"


# Evidence -------------------------------------------------------------------------------------


def _render_evidence() -> dict[str, str]:
    """Render a table of each model's evidence, and a list of the models at each level."""
    evidences = [system.evidence for system in SYSTEMS if system.evidence is not None]
    evidences.sort(key=lambda evidence: ([*Level].index(evidence.level), evidence.program.lower()))
    counts = Counter(row.level for row in evidences)
    levels = (
        f"We compared {len(evidences) - counts[Level.SOURCE_ONLY]} of sengu's {len(evidences)} "
        f"program models with real servers. {counts[Level.PREDICTED]} of them **predicted** "
        f"their measurements in a blind test, and {counts[Level.FITTED]} were **fitted** to them. "
        f"The other {counts[Level.SOURCE_ONLY]} follow **only source code or manuals**."
    )
    return {"evidence": table(("model", "level", "basis"), evidences), "levels": levels}


def _model_cards() -> dict[Path, str]:
    """Return each model card, with its level of evidence added to the "Validation" label."""
    cards = {}
    for system in SYSTEMS:
        if system.evidence is not None:
            card = CARDS / f"{system.name}.md"
            label = f"**Validation ({system.evidence.level}):**"
            cards[card] = re.sub(r"\*\*Validation[^*]*\*\*", label, card.read_text("utf-8"))
    return cards


def write() -> None:
    """Write the reference pages, and remove those of blocks that no longer exist."""
    current = pages()
    for stale in set(SYSTEM_PAGES.glob("*.md")) - set(current):
        stale.unlink()
    for page, text in current.items():
        page.write_text(text, encoding="utf-8")


if __name__ == "__main__":
    write()
