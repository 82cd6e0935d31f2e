"""Edits of generated files give the intended design, and keep every line that they do not concern.

The generator writes each collection in a random style, and records what each line states. So the
lines that an edit may touch are known without the code under test.
"""

from dataclasses import dataclass, field
from random import Random
from typing import Any, NamedTuple

import pytest

from sengu.experiments.spec.load import parse_spec
from sengu.experiments.spec.nodes import to_plain
from sengu.experiments.spec.rewriting.editing import apply_settings
from sengu.experiments.spec.rewriting.splicing import list_lost_comments, splice_value
from sengu.experiments.spec.yaml_document import parse_document
from sengu.models.assembly.design.design import DesignSpec

Path = tuple[str | int, ...]

FILES = 60
END = "the end"
"""The place after the last item of a collection."""


class Line(NamedTuple):
    """A line, and the paths whose values it states."""

    text: str
    paths: tuple[Path, ...] = ()


@dataclass
class Writer:
    """Writes a value with a random layout, and a different comment on many lines."""

    random: Random
    lines: list[Line] = field(default_factory=list)

    def write(self, tree: dict[str, Any]) -> list[Line]:
        if self.random.random() < 0.2:
            self.lines.append(Line("---"))
        self._write_block(tree, (), 0)
        if self.random.random() < 0.5:
            self.lines.append(Line("# the last line"))
        return self.lines

    def _add(self, text: str, *paths: Path) -> None:
        if self.random.random() < 0.6:
            text += " " * self.random.randint(1, 4) + f"# note {len(self.lines)}: [x], {{y}} é"
        self.lines.append(Line(text, paths))

    def _add_heading(self, column: int) -> None:
        if self.random.random() < 0.2:
            self.lines.append(Line(""))
        if self.random.random() < 0.3:
            self.lines.append(Line(" " * column + f"# heading {len(self.lines)}."))

    def _format(self, value: Any) -> str:
        pad = self.random.choice(["", "", " "])
        if isinstance(value, dict):
            inside = ", ".join(f"{key}: {self._format(inner)}" for key, inner in value.items())
            return f"{{{pad}{inside}{pad}}}"
        if isinstance(value, list):
            return f"[{pad}{', '.join(map(self._format, value))}{pad}]"
        quote = self.random.choice(["", "", "'", '"']) if isinstance(value, str) else ""
        return f"{quote}{value}{quote}"

    def _write_block(self, value: Any, path: Path, column: int) -> None:
        for key, inner in list_items(value):
            self._add_heading(column)
            lead = " " * column + ("-" if isinstance(key, int) else f"{key}:")
            styles = ["line", "block", "block", "flow"] if list_items(inner) else ["line"]
            style = self.random.choice(styles)
            if style == "line":
                self._add(f"{lead} {self._format(inner)}", (*path, key))
            elif style == "flow":
                self._write_flow(inner, (*path, key), f"{lead} ")
            else:
                self._add(lead)
                is_flush = isinstance(inner, list) and isinstance(key, str)
                step = self.random.choice([0, 2, 4] if is_flush else [2, 4])
                self._write_block(inner, (*path, key), column + step)

    def _write_flow(self, value: Any, path: Path, lead: str) -> None:
        """Write an item a line; each bracket may share the line of an item."""
        opening, closing = "{}" if isinstance(value, dict) else "[]"
        indentation = " " * (len(lead) + 1)
        items = list_items(value)
        is_open = self.random.random() < 0.5
        if is_open:
            self._add(lead + opening)

        for number, (key, inner) in enumerate(items):
            start = indentation if is_open or number else lead + opening
            text = self._format(inner) if isinstance(key, int) else f"{key}: {self._format(inner)}"
            if number < len(items) - 1 or (is_open and self.random.random() < 0.5):
                self._add(f"{start}{text},", (*path, key))
            else:
                end = "" if is_open else closing
                self._add(start + text + end, (*path, key), (*path, END))
        if is_open:
            self._add(indentation + closing)


def list_items(value: Any) -> list[tuple[Any, Any]]:
    if isinstance(value, dict):
        return [*value.items()]
    return [*enumerate(value)] if isinstance(value, list) else []


class Edit(NamedTuple):
    """A setting, the written values that it changes, and those that change their form for it."""

    setting: str
    changed: list[Path]
    reshaped: tuple[Path, ...] = ()


def generate_design(random: Random) -> tuple[dict[str, Any], list[Edit]]:
    """Return a design in a random mix of long and short forms, and edits that fit together."""
    sites = {"a": "east", "b": "west", "c": "west", "d": "2024-13-01"}
    hosts: dict[str, Any] = {
        name: random.choice([site, {"site": site}, {"site": site, "boot": "2min"}])
        for name, site in sites.items()
    }
    host_edits = [
        Edit("hosts.b.site=north", [("hosts", "b")]),
        Edit("hosts.c.boot=5min", [("hosts", "c")]),
        Edit("hosts.e={site: east}", [("hosts", END)]),
    ]
    if random.random() < 0.3:
        hosts = {"east": ["a"], "west": ["b", "c"], "2024-13-01": ["d"]}
        host_edits = [
            Edit("hosts.e={site: east}", [("hosts", "east", END)]),
            Edit("hosts.f={site: north}", [("hosts", END)]),
            Edit("hosts.c.boot=5min", [], (("hosts",),)),
        ]

    shop = ("redis", "shop")
    redis: Any = {"master": "a", "replicas": ["b"], "min_replicas_max_lag": "5s"}
    redis_edits = [
        Edit("redis.shop.replicas=[b, d]", [(*shop, "replicas", END)]),
        Edit("redis.shop.min-replicas-max-lag=7s", [(*shop, "min_replicas_max_lag")]),
        Edit("redis.shop.min-replicas-to-write=1", [(*shop, END)]),
    ]
    if random.random() < 0.4:
        redis = ["a", "b"]
        redis_edits = [
            Edit("redis.shop.replicas=[b, d]", [(*shop, END)]),
            Edit("redis.shop.min-replicas-to-write=1", [], (shop,)),
        ]

    watch = ("sentinel", "shop")
    sentinel: Any = {"processes": ["a", "b", "c"], "quorum": 2}
    sentinel_edits = [
        Edit("sentinel.shop.processes=[a, d, c]", [(*watch, "processes", 1)]),
        Edit("sentinel.shop.quorum=3", [(*watch, "quorum")]),
        Edit("sentinel.shop.down-after-milliseconds=5s", [(*watch, END)]),
    ]
    if random.random() < 0.4:
        sentinel = ["a", "b", "c"]
        sentinel_edits = [
            Edit("sentinel.shop.processes=[a, b, c, d]", [(*watch, END)]),
            Edit("sentinel.shop.quorum=3", [], (watch,)),
        ]

    web = ("applications", "web")
    stores = random.choice([["shop"], {"shop": {"write-rate": "10/s"}}])
    reshaped = ((*web, "stores"),) if isinstance(stores, list) else ()
    other_edits = [
        Edit(
            "applications.web.stores.shop.read-timeout=2s",
            [(*web, "stores", "shop", END)],
            reshaped,
        ),
        random.choice(
            [
                Edit("applications.web.instances=[b]", [(*web, "instances", 0)]),
                Edit("applications.web.instances={web1: a, new: b}", [], ((*web, "instances"),)),
            ]
        ),
        Edit("title='Shop: #1, \"new\"'", [(END,)]),
    ]

    design = {
        "hosts": hosts,
        "redis": {"shop": redis},
        "sentinel": {"shop": sentinel},
        "applications": {"web": {"instances": ["a", "b"], "stores": stores}},
    }
    edits = [*host_edits, *redis_edits, *sentinel_edits, *other_edits]
    return design, random.sample(edits, random.randint(1, 4))


def overlaps(first: Path, second: Path) -> bool:
    return first[: len(second)] == second or second[: len(first)] == first


def list_untouched(lines: list[Line], edits: list[Edit]) -> list[str]:
    """Return the lines that state no edited value, and lie in none that changes its form."""
    touched = set()
    for edit in edits:
        for path in (*edit.changed, *edit.reshaped):
            own = [n for n, line in enumerate(lines) if any(overlaps(path, p) for p in line.paths)]
            touched.update(own)
            if path in edit.reshaped:
                touched.update(find_brackets(lines, own))
    return [line.text for number, line in enumerate(lines) if number not in touched]


def find_brackets(lines: list[Line], items: list[int]) -> list[int]:
    """Return the lines with only a bracket or a key, around or among some items."""
    stating = [number for number, line in enumerate(lines) if line.paths]
    first = max((number for number in stating if number < items[0]), default=0)
    last = min((number for number in stating if number > items[-1]), default=len(lines))
    return [
        n for n in range(first, last) if not lines[n].paths and lines[n].text.strip()[:1] not in "#"
    ]


def is_subsequence(wanted: list[str], lines: list[str]) -> bool:
    remaining = iter(lines)
    return all(line in remaining for line in wanted)


@pytest.mark.parametrize("seed", range(FILES))
def test_an_edit_keeps_every_untouched_line(seed: int) -> None:
    """If this fails, ``show --short`` would damage a user's file, or save another design."""
    random = Random(seed)
    design, edits = generate_design(random)
    lines = Writer(random).write(design)
    newline = random.choice(["\n", "\r\n"])
    start = random.choice(["", "\ufeff"])
    end = random.choice(["", newline])
    text = start + newline.join(line.text for line in lines) + end
    settings = [edit.setting for edit in edits]

    edited = apply_settings(text, settings)

    intended = parse_spec(text, "before", DesignSpec, settings)
    assert parse_spec(edited, "after", DesignSpec) == intended
    assert edited.startswith("\ufeff") == bool(start)
    assert edited.endswith("\n") == bool(end)
    new_lines = edited.removeprefix(start).split(newline)
    assert not any("\n" in line or "\r" in line for line in new_lines)
    assert is_subsequence(list_untouched(lines, edits), new_lines)

    comments = [line.text[line.text.index("#") :] for line in lines if "#" in line.text]
    lost = [comment for comment in comments if comment not in edited]
    assert list_lost_comments(text, edited) == lost
    if "applications.web.instances=[b]" not in settings:
        assert not lost


SCALARS = [
    "a",
    "b",
    "c",
    "no",
    "007",
    "1e3",
    "",
    "x: y",
    "#1",
    "it's",
    "é",
    "web[1-3]",
    1,
    True,
    None,
]


def generate_value(random: Random, depth: int, scalars: list[Any]) -> Any:
    kind = random.choice(["scalar", "list", "mapping"]) if depth else "scalar"
    if kind == "scalar":
        return random.choice(scalars)
    values = [generate_value(random, depth - 1, scalars) for _ in range(random.randint(0, 4))]
    return values if kind == "list" else dict(zip(random.sample("abcdef", 4), values, strict=False))


def mutate(random: Random, value: Any) -> Any:
    """Return a value with some items removed, added, replaced or nested."""
    chance = random.random()
    if chance < 0.1:
        return generate_value(random, 2, SCALARS)
    if chance < 0.15:
        return {"inner": value, "other": 1}
    items = [(key, mutate(random, inner)) for key, inner in list_items(value)]
    items = [item for item in items if random.random() < 0.8]
    if random.random() < 0.3:
        items.insert(random.randint(0, len(items)), ("new", generate_value(random, 1, SCALARS)))

    if isinstance(value, dict):
        return dict(items)
    return [inner for _, inner in items] if isinstance(value, list) else value


@pytest.mark.parametrize("seed", range(FILES))
def test_any_change_gives_valid_yaml(seed: int) -> None:
    """If this fails, an unusual layout would lose a comma or a level of indentation."""
    random = Random(seed)
    old = {key: generate_value(random, 3, ["a", "b", "c", 1]) for key in "xyz"}
    new = {key: mutate(random, value) for key, value in old.items()}
    text = "\n".join(line.text for line in Writer(random).write(old))

    edited = splice_value(text, new)

    assert to_plain(parse_document(edited, "after")) == new
    assert splice_value(text, old) == text
