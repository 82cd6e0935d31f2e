"""Check the documentation against the program: examples run, links resolve, tables are current."""

import io
import os
import re
import shlex
from collections.abc import Iterator
from contextlib import redirect_stdout
from itertools import zip_longest
from pathlib import Path
from typing import NamedTuple

import pytest
import typer

from docs.writers import case_study, clients, reference
from docs.writers.examples import PAGES as GENERATED
from docs.writers.examples import parse_commands, run_examples, save_files
from docs.writers.markdown import BLOCK, LINK
from sengu import parse_profile
from sengu.experiments.cli import application, main
from sengu.experiments.results.schema import CLASS_COLUMNS
from sengu.experiments.simulation.recording.driven_world import RunConfig
from sengu.experiments.simulation.recording.simulation import simulate
from sengu.experiments.spec.json_schema import json_schema
from sengu.experiments.spec.load import parse_spec
from sengu.experiments.spec.profile import ProfileSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.spec.base import StrictModel
from sengu.sim.clock import NS_PER_S
from tests.support.paths import ROOT

DOCS = ROOT / "docs"
CARDS = DOCS / "models"
REFERENCE = DOCS / "reference"
DESIGNS_PAGE = DOCS / "designs.md"
PAGES = sorted(
    [
        *ROOT.glob("*.md"),
        *DOCS.rglob("*.md"),
        ROOT / "notebooks" / "README.md",
        ROOT / "tests" / "README.md",
        *(ROOT / "tests" / "fidelity").rglob("*.md"),
    ]
)
README = ROOT / "README.md"

CODE = re.compile(r"`(?P<text>[^`\n]+)`")


class Example(NamedTuple):
    """A runnable code block of a page, and the output shown below it."""

    page: Path
    line: int
    code: str
    output: str


def find_examples() -> Iterator[Example]:
    for page in PAGES:
        text = page.read_text(encoding="utf-8")
        blocks = list(BLOCK.finditer(text))
        for block, following in zip_longest(blocks, blocks[1:]):
            if block["info"].split() != ["python", "runnable"]:
                continue
            shown = following is not None and following["info"].strip() == "text"
            output = following["text"] if following is not None and shown else ""
            yield Example(page, text.count("\n", 0, block.start()) + 1, block["text"], output)


EXAMPLES = list(find_examples())


def format_path(page: Path) -> str:
    return str(page.relative_to(ROOT))


@pytest.mark.parametrize(
    "example", EXAMPLES, ids=[f"{format_path(e.page)}:{e.line}" for e in EXAMPLES]
)
def test_a_runnable_example_prints_what_the_page_shows(example: Example) -> None:
    """A reader would copy an example that behaves differently from what the page says."""
    printed = io.StringIO()
    with redirect_stdout(printed):
        exec(
            compile(example.code, f"{example.page}:{example.line}", "exec"), {"__name__": "example"}
        )
    assert printed.getvalue() == example.output


def test_the_docs_contain_runnable_examples() -> None:
    """The test above would pass without finding any example."""
    assert {example.page for example in EXAMPLES} >= {DOCS / "kernel.md"}


def make_anchor(heading: str) -> str:
    words = re.sub(r"[^\w\s-]", "", heading.strip().lower())
    return re.sub(r"\s", "-", words)


def find_anchors(page: Path) -> set[str]:
    text = BLOCK.sub("", page.read_text(encoding="utf-8"))
    return {make_anchor(heading) for heading in re.findall(r"^#+ (.+)$", text, re.MULTILINE)}


def test_links_resolve() -> None:
    """A reader would follow a link to a missing page or heading."""
    broken = []
    for page in PAGES:
        for link in LINK.finditer(BLOCK.sub("", page.read_text(encoding="utf-8"))):
            if re.match(r"[a-z]+:", link["target"]):
                continue
            path, _, heading = link["target"].partition("#")
            target = page.parent / path if path else page
            if not target.exists() or (heading and heading not in find_anchors(target)):
                broken.append(f"{format_path(page)}: {link['target']}")
    assert broken == []


def test_no_machine_specific_paths() -> None:
    """The docs would name a directory that exists on only one machine."""
    for page in PAGES:
        assert not re.search("/(work|tmp|home|root)/", page.read_text(encoding="utf-8")), page


def test_the_index_lists_every_page() -> None:
    """A page would be unreachable from the index."""
    index = DOCS / "index.md"
    linked = {DOCS / link["target"] for link in LINK.finditer(index.read_text(encoding="utf-8"))}
    assert {*DOCS.glob("*.md"), *REFERENCE.glob("*.md")} - linked == {index}


def find_commands(page: Path) -> Iterator[list[str]]:
    """Yield the arguments of each `sengu` command in the shell blocks of a page."""
    for block in BLOCK.finditer(page.read_text(encoding="utf-8")):
        if block["info"] in ("sh", "sh skip"):
            yield from (command.arguments for command in parse_commands(block["text"]))


def test_commands_in_the_docs_parse() -> None:
    """A command copied from the docs would fail with a usage error."""
    known = getattr(typer.main.get_command(application()), "commands", {})
    shown = [(page, words) for page in PAGES for words in find_commands(page)]
    assert len(shown) >= 50
    for page, words in shown:
        name, *options = ["FILE...", *words] if "." in words[0] else words
        assert name in known, f"{format_path(page)}: sengu {name}"
        known[name].make_context(name, options)


def test_the_reference_is_current() -> None:
    """The reference would be out of date for a key, column, option or fault."""
    current = reference.pages()
    assert set(reference.SYSTEM_PAGES.iterdir()) <= set(current), "run: make docs"
    for page, text in current.items():
        assert page.read_text(encoding="utf-8") == text, f"{format_path(page)}: run make docs"


def test_the_case_study_shows_the_pictures_of_its_notebooks() -> None:
    """The page and a notebook would contradict each other."""
    for path, content in case_study.read_pictures().items():
        assert path.read_bytes() == content, f"{path.name}: run make docs PAGES=talk"


@pytest.mark.slow
@pytest.mark.parametrize("name", [name for name in GENERATED if name != "gallery"])
def test_examples_print_what_the_page_shows(name: str, tmp_path: Path) -> None:
    """A reader would get different numbers from those on the page."""
    text = GENERATED[name].read_text(encoding="utf-8")
    assert run_examples(text, tmp_path) == text, f"run: make docs PAGES={name}"


@pytest.mark.slow
def test_the_table_of_clients_is_current() -> None:
    """The page would not match the simulated clients."""
    assert clients.page() == clients.PAGE.read_text(encoding="utf-8"), "make docs PAGES=clients"


@pytest.mark.parametrize("spec", [DesignSpec, ProfileSpec])
def test_every_key_of_a_file_is_described(spec: type[StrictModel]) -> None:
    """An editor would show no help for a key, or two blocks would share a heading."""
    schema = json_schema(spec)
    blocks = [schema, *schema["$defs"].values()]
    assert len({block["title"] for block in blocks}) == len(blocks) > 2
    for block in blocks:
        for key, field in block["properties"].items():
            assert field.get("description"), f"{block['title']}: {key}"


def test_every_service_class_is_documented() -> None:
    """A service class would be undefined, or documented with the wrong column."""
    text = (REFERENCE / "metrics.md").read_text(encoding="utf-8")
    for name, column in CLASS_COLUMNS.items():
        assert re.search(rf"^\| {name} \| .* \| `{column}` \|$", text, re.MULTILINE), name


def find_model_files() -> list[Path]:
    """Return the files that define entities."""
    files = sorted((ROOT / "models").rglob("*.py"))
    return [file for file in files if "(Entity)" in file.read_text(encoding="utf-8")]


@pytest.mark.parametrize("model", find_model_files(), ids=lambda model: model.stem)
def test_every_model_has_a_card(model: Path) -> None:
    """A model's sources and omissions would be undocumented."""
    index = (CARDS / "README.md").read_text(encoding="utf-8")
    locations = (
        rf"{re.escape(model.relative_to(ROOT).as_posix())}|{model.parent.relative_to(ROOT)}/"
    )
    row = rf"^\|.* `(?:{locations})`.* \| .+ \| \[.+\]\((?P<card>[\w-]+\.md)\) \|$"
    match = re.search(row, index, re.MULTILINE)
    assert match, f"docs/models/README.md has no card for {model}"
    text = (CARDS / match["card"]).read_text(encoding="utf-8")
    assert re.search(r"source", text, re.IGNORECASE)
    assert re.search(r"^## Left out$", text, re.MULTILINE)


def test_files_mentioned_in_the_docs_exist() -> None:
    """A reader would look for a file that has been moved."""
    missing = [
        f"{format_path(page)}: {code['text']}"
        for page in (*DOCS.rglob("*.md"), ROOT / "CONTRIBUTING.md")
        for code in CODE.finditer(page.read_text(encoding="utf-8"))
        if re.fullmatch(r"(sim|models|experiments|tests|docs)/[\w./-]+", code["text"])
        if not (ROOT / code["text"]).exists()
    ]
    assert missing == []


def find_files_that_name(system: str) -> set[str]:
    """Return the source and data files that name a system, other than those of its packages."""
    name = re.compile(system.replace("_", "[-_ ]?").encode(), re.IGNORECASE)
    files = [ROOT / "pyproject.toml"]
    for top in ("sim", "models", "experiments"):
        files += (file for file in (ROOT / top).rglob("*") if file.is_file())

    return {
        file.relative_to(ROOT).as_posix()
        for file in files
        if file.parent.name not in (system, "__pycache__") and name.search(file.read_bytes())
    }


def test_the_guide_names_every_file_that_names_its_example() -> None:
    """A contributor who copies the example would miss a file that needs the new system."""
    guide = (DOCS / "extending.md").read_text(encoding="utf-8")
    section = guide.partition("\n## Add a system\n")[2].partition("\n## ")[0]
    example = re.search(r"`models/(\w+)/`", section)
    assert example

    naming = find_files_that_name(example[1])
    assert "models/assembly/systems.py" in naming
    assert naming - {*CODE.findall(section)} == set()


def extract_yaml(page: Path, kind: str) -> str:
    """Return the file that a page shows, by joining the YAML blocks with this tag."""
    blocks = BLOCK.finditer(page.read_text(encoding="utf-8"))
    return "".join(block["text"] for block in blocks if block["info"].split() == ["yaml", kind])


SHOP = (REFERENCE / "shop.yaml").read_text(encoding="utf-8")
DESIGNS = {
    "shop.yaml": SHOP,
    "web-shop.yaml": extract_yaml(DESIGNS_PAGE, "web-shop.yaml"),
    "generated-hosts.yaml": extract_yaml(DESIGNS_PAGE, "generated-hosts.yaml"),
    "my-design.yaml": extract_yaml(README, "my-design.yaml"),
    "smallest.yaml": extract_yaml(REFERENCE / "design.md", "design"),
}
PROFILES = {
    "my-profile.yaml": extract_yaml(DOCS / "profiles.md", "my-profile.yaml"),
    "flaps.yaml": extract_yaml(REFERENCE / "profile.md", "profile"),
}


@pytest.mark.parametrize(
    ("name", "profile"),
    [
        ("web-shop.yaml", "my-profile.yaml"),
        ("my-design.yaml", "flaps.yaml"),
        ("generated-hosts.yaml", "flaps.yaml"),
        ("shop.yaml", "flaps.yaml"),
        ("smallest.yaml", "flaps.yaml"),
    ],
)
def test_designs_and_profiles_of_the_docs_run(name: str, profile: str) -> None:
    """A design or profile copied from the docs would be rejected."""
    design = parse_spec(DESIGNS[name], name, DesignSpec)
    profile_spec = parse_profile(PROFILES[profile]).spec
    order = RunConfig(name, design, profile, profile_spec, horizon_ns=86_400 * NS_PER_S)
    assert simulate(order).run["status"] == "ok"


def test_the_example_of_the_reference_has_every_block() -> None:
    """A block would be explained without an example."""
    design = parse_spec(SHOP, "shop.yaml", DesignSpec)
    # A script would need a separate code file.
    left_out = {"description", "provenance", "scripts"}
    assert design.model_fields_set == set(DesignSpec.model_fields) - left_out


def find_error_examples() -> Iterator[tuple[str, str]]:
    """Yield each command that the docs show with an error, and that error."""
    for page in (DESIGNS_PAGE, REFERENCE / "design.md"):
        for text in (b["text"] for b in BLOCK.finditer(page.read_text(encoding="utf-8"))):
            if text.startswith("$ sengu "):
                for part in text.removeprefix("$ sengu ").split("\n$ sengu "):
                    command, _, answer = part.partition("\n")
                    yield command, answer.strip()


@pytest.fixture
def files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Write the files that the docs' commands use to the current directory."""
    monkeypatch.chdir(tmp_path)
    for name, text in {**DESIGNS, **PROFILES}.items():
        Path(name).write_text(text, encoding="utf-8")
    mistyped = DESIGNS["web-shop.yaml"].replace("quorum", "qorum")
    Path("mistyped.yaml").write_text(mistyped, encoding="utf-8")


@pytest.mark.usefixtures("files")
@pytest.mark.parametrize(("command", "answer"), [*find_error_examples()])
def test_errors_are_as_the_docs_show_them(
    command: str, answer: str, capsys: pytest.CaptureFixture[str]
) -> None:
    """The docs would show an error message that the command no longer prints."""
    assert main(shlex.split(command)) == 2
    assert capsys.readouterr().err.strip() == answer


def test_the_docs_contain_error_examples() -> None:
    """The test above would pass without finding any error."""
    assert len([*find_error_examples()]) >= 6


@pytest.mark.usefixtures("few_trials")
def test_the_tutorial_runs(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """A tutorial command would fail. Simulates days instead of years, for speed."""
    monkeypatch.chdir(tmp_path)
    text = GENERATED["tutorial"].read_text(encoding="utf-8")
    save_files(text, tmp_path)
    script = "".join(block["text"] for block in BLOCK.finditer(text) if block["info"] == "sh")
    for words, target in parse_commands(script):
        quick = ["--workers", "1"] * ("--profile" in words)
        is_overview = words[0].endswith(".yaml")
        quick += ["--horizon", "1d"] * ("--profile" in words and not is_overview)
        quick += ["--years", "30", "--max-years", "30"] * ("--decide" in words)
        # A few days cannot decide, which gives exit code 1.
        assert main([*words, *quick]) == ("--decide" in words), words
        printed = capsys.readouterr().out
        if target is not None:
            Path(target).write_text(printed, encoding="utf-8")


def test_an_internal_error_is_not_taken_for_a_result(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The manual would show the first half of a command's output, and hide its crash."""
    (tmp_path / "sitecustomize.py").write_text(
        "import sengu.experiments.cli as cli\ncli._run_command = lambda argv: max([])\n"
    )
    monkeypatch.setenv("PYTHONPATH", str(tmp_path), prepend=os.pathsep)
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    with pytest.raises(RuntimeError, match="internal error"):
        run_examples("```sh\nsengu list\n```\n", tmp_path)
