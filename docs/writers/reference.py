"""The reference pages, generated from the code that defines keys, columns, options and faults.

The pages in ``docs/reference/design/`` are generated whole. In the others, only the text between
markers is replaced; that includes the levels of evidence in the README and the validation page.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any, Final, NamedTuple

import typer

from docs.writers.markdown import ROOT, fenced, fill, table
from sengu.experiments.cli import application
from sengu.experiments.results.schema import POINT, TABLES
from sengu.experiments.simulation.trials.fault_script import usage
from sengu.experiments.simulation.world.callees import CONNECT
from sengu.experiments.simulation.world.host_commands import HOSTS
from sengu.experiments.simulation.world.kinds import STORES
from sengu.experiments.spec.json_schema import json_schema
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.spec.scalars import unquoted
from sengu.models.application.commands import APPLICATION_COMMANDS
from sengu.models.assembly.configs.rules.every import RULES
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.assembly.faults.kinds import FAULT_KINDS
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.evidence import Level
from sengu.models.base.files.findings import LEVELS
from sengu.models.base.spec.quantities import NAME_PATTERN
from sengu.models.base.stores.stages import STAGES
from sengu.models.consul.commands import CONSUL_COMMANDS
from sengu.models.etcd.commands import ETCD_COMMANDS
from sengu.models.patroni.commands import PATRONI_COMMANDS
from sengu.models.sentinel.commands import SENTINEL_COMMANDS

FOLDER: Final = ROOT / "docs/reference"
SYSTEM_PAGES: Final = FOLDER / "design"
EXAMPLE: Final = FOLDER / "shop.yaml"
CARDS: Final = ROOT / "docs/models"

_SHARED_BY: Final = 4
"""An option that so many commands have is explained once, above them."""

Schema = Mapping[str, Any]


class _Place(NamedTuple):
    """The page and heading level at which a block is documented, and its example."""

    block: Schema
    page: str
    level: int
    example: str


def pages() -> dict[Path, str]:
    """Return the current text of every reference page."""
    design = _File(json_schema(DesignSpec), parts_of(EXAMPLE.read_text(encoding="utf-8")), True)
    parts = {
        "design": design.text(""),
        "profile": _File(json_schema(ProfileSpec), {}, False).text(""),
        "stages": table(("stage", "a second in which"), STAGES.items()),
        "columns": _columns(),
        "commands": _commands(),
        "faults": _faults(),
        "rules": _rules(),
        "asks": _asks(),
        **_evidence(),
    }
    marked = [*sorted(FOLDER.glob("*.md")), ROOT / "README.md", ROOT / "docs/validation.md"]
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


def parts_of(text: str) -> dict[str, str]:
    """Return the part of a YAML file under each key of its first level."""
    found: dict[str, str] = {}
    for line in text.splitlines(keepends=True):
        if line[0].isalpha():
            key = line.partition(":")[0]
            found[key] = ""
        found[key] += line
    return found


class _File:
    """The blocks of a kind of file, each with its description, an example and its keys.

    With ``split``, each top-level block gets a page of its own, with the blocks nested in it. The
    main page is called ``""``.
    """

    def __init__(self, schema: Schema, examples: Mapping[str, str], split: bool) -> None:
        self.schema = schema
        self.examples = examples
        self.split = split
        self.places: dict[str, _Place] = {}
        self._place(_Place(schema, "", 2, ""))

    @property
    def systems(self) -> list[str]:
        """The names of the pages beside the main one."""
        return [title for title, place in self.places.items() if place.page == title]

    def text(self, page: str) -> str:
        """Return the blocks of a page, each before those nested in it."""
        places = (place for place in self.places.values() if place.page == page)
        return "\n\n".join(part for place in places for part in self._parts(place))

    def _place(self, place: _Place) -> None:
        self.places[place.block["title"]] = place
        for key, field in place.block["properties"].items():
            for nested in self._held(field):
                if nested["title"] in self.places:
                    continue
                example = self.examples.get(key, "")
                if place.block is not self.schema:
                    self._place(_Place(nested, place.page, min(place.level + 1, 4), example))
                elif self.split:
                    self._place(_Place(nested, nested["title"], 1, example))
                else:
                    self._place(_Place(nested, "", 2, example))

    def _parts(self, place: _Place) -> Iterator[str]:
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
        rows = [self._row(key, field, key in required, place.page) for key, field in fields]
        yield table(("key", "value", "default", "meaning"), rows)

    def _row(self, key: str, field: Schema, required: bool, page: str) -> tuple[str, ...]:
        meaning, _, default = field["description"].partition(" Default: ")
        if not default:
            default = "required" if required else _default(field)
        return f"`{key}`", self._value(field, page), default, meaning

    def _link(self, title: str, page: str) -> str:
        home = self.places[title].page
        path = "" if home == page else f"{'' if page else 'design/'}{home}.md"
        return f"[{title}]({path}{'' if path and home == title else f'#{title}'})"

    def _definition(self, one: Schema) -> Schema:
        found: Schema = self.schema["$defs"][one["$ref"].rpartition("/")[2]]
        return found

    def _held(self, one: Schema) -> list[Schema]:
        """The blocks that a value is made of."""
        if "$ref" in one:
            return [self._definition(one)]
        inner = [*one.get("anyOf", ()), *one.get("patternProperties", {}).values()]
        return [held for part in inner for held in self._held(part)]

    def _value(self, one: Schema, page: str) -> str:
        """What may be written there, in words."""
        if "$ref" in one:
            return self._link(self._definition(one)["title"], page)
        if "title" in one:
            return str(one["title"])
        if "anyOf" in one:
            arms = [self._value(arm, page) for arm in one["anyOf"] if arm.get("type") != "null"]
            return " or ".join(arms)
        if "enum" in one or "const" in one:
            return ", ".join(f"`{_flow(word)}`" for word in one.get("enum", [one.get("const")]))
        if one["type"] == "object":
            (inner,) = one["patternProperties"].values()
            return f"name: {self._value(inner, page)}"
        if one["type"] == "array":
            return "list of names"
        if one["type"] in ("integer", "number"):
            return _number(one)
        if one.get("pattern") == NAME_PATTERN:
            return "name"
        return f"text such as `{one['examples'][0]}`" if "examples" in one else "text"


def _number(one: Schema) -> str:
    kind = "whole number" if one["type"] == "integer" else "number"
    low = one.get("minimum", one.get("exclusiveMinimum", -1) + 1)
    if "maximum" in one:
        return f"{kind}, {low} to {one['maximum']}"
    return f"{kind}, {low} or more" if low else kind


def _default(one: Schema) -> str:
    """The default as a file would say it."""
    if "default" not in one:
        return "see there"
    default = one["default"]
    if isinstance(default, bool):
        return "yes" if default else "no"
    return f"`{_flow(default)}`" if default not in (None, "", [], {}) else "none"


def _flow(value: object) -> str:
    """A value in one line of YAML."""
    if isinstance(value, Mapping):
        return "{" + ", ".join(f"{key}: {_flow(one)}" for key, one in value.items()) + "}"
    if isinstance(value, list):
        return "[" + ", ".join(_flow(one) for one in value) + "]"
    if isinstance(value, float):
        return f"{value:.4g}"
    # A version such as 2015 is text: without quotes it would be a number.
    return f'"{value}"' if isinstance(value, str) and unquoted(value) != value else str(value)


# Columns of tables ----------------------------------------------------------------------------


def _columns() -> str:
    """The columns that every table begins with, then those of each table."""
    parts = []
    for name, columns in {"": POINT, **TABLES}.items():
        own = columns if columns is POINT else columns[len(POINT) :]
        rows = [(f"`{one.name}`", one.unit or one.kind, one.description) for one in own]
        heading = "Columns of all tables" if columns is POINT else f"Table `{name}`"
        parts.append(f"## {heading}\n\n{table(('column', 'unit', 'meaning'), rows)}")
    return "\n\n".join(parts)


def _faults() -> str:
    rows = [
        (f"`{usage(kind, sort)}`", row.during, row.after)
        for kind, fault in FAULT_KINDS.items()
        for sort, row in fault.rows.items()
    ]
    return table(("fault", "while it lasts", "when it ends"), rows)


# Commands -------------------------------------------------------------------------------------


def _rules() -> str:
    rows = (
        (f"`{rule.name}`", rule.level, rule.title, f"[source]({rule.source})")
        for rule in sorted(RULES, key=lambda rule: LEVELS.index(rule.level))
    )
    return table(("rule", "level", "finds", "why"), rows)


def _asks() -> str:
    """What scripts can ask of each kind of program, and of hosts."""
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
        (f"`{whom}`" if "@" in whom or whom == "a" else whom, f"`{one.words}`", one.returns)
        for whom, commands in tables.items()
        for one in commands
    )
    return table(("whom", "what", "answer"), rows)


def _commands() -> str:
    """All commands with their options; those that many have come first."""
    commands = getattr(typer.main.get_command(application()), "commands", {})
    options = {name: [*_options(command)] for name, command in commands.items()}
    counted = Counter(option for several in options.values() for option in several)
    shared = [option for option, commands_with in counted.items() if commands_with >= _SHARED_BY]
    parts = ["## Common options", table(("option", "meaning"), shared)]
    for name, mine in options.items():
        parts += [f"## {name}", str(commands[name].help)]
        if own := [option for option in mine if option not in shared]:
            parts.append(table(("argument or option", "meaning"), own))
        if others := [option[0] for option in mine if option in shared]:
            parts.append(f"[Common options](#common-options): {', '.join(others)}.")
    return "\n\n".join(parts)


def _options(command: Any) -> Iterator[tuple[str, str]]:
    """Each argument and option of a command as it is written, and what it means."""
    for one in command.params:
        if getattr(one, "hidden", False):
            # For those who develop sengu.
            continue
        flags = [word for word in one.opts if word.startswith("--")][:1]
        if not getattr(one, "is_flag", False):
            is_number = isinstance(one.default, int)
            flags.append((one.metavar or "N" * is_number or one.name.upper()).strip("'"))
        said = " Required." if one.required else ""
        if one.default not in (None, "") and one.default is not False:
            said = f" Default: `{one.default}`."
        yield f"`{' '.join(flags)}`", f"{one.help}{said}"


# Evidence -------------------------------------------------------------------------------------


def _evidence() -> dict[str, str]:
    """Return the evidence for each model as a table, and the models of each level as a list."""
    known = [system.evidence for system in SYSTEMS if system.evidence is not None]
    known.sort(key=lambda evidence: ([*Level].index(evidence.level), evidence.program.lower()))
    meanings = {
        Level.PREDICTED: "**Predicted** measurements of real servers",
        Level.FITTED: "**Fitted**, or checked against measurements known beforehand",
        Level.SOURCE_ONLY: "**Source only**, never compared with the whole program",
    }
    levels = (
        f"- {meaning}: {', '.join(row.program for row in known if row.level is level)}."
        for level, meaning in meanings.items()
    )
    return {"evidence": table(("model", "level", "basis"), known), "levels": "\n".join(levels)}


def _model_cards() -> dict[Path, str]:
    """Return each model card with its level of evidence in the label of its validation."""
    cards = {}
    for system in SYSTEMS:
        if system.evidence is not None:
            card = CARDS / f"{system.name}.md"
            label = f"**Validation ({system.evidence.level}):**"
            cards[card] = re.sub(r"\*\*Validation[^*]*\*\*", label, card.read_text("utf-8"))
    return cards


def write() -> None:
    """Write the reference pages, and remove those of blocks that are gone."""
    current = pages()
    for stale in set(SYSTEM_PAGES.glob("*.md")) - set(current):
        stale.unlink()
    for page, text in current.items():
        page.write_text(text, encoding="utf-8")


if __name__ == "__main__":
    write()
