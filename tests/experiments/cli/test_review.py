"""The page of ``sengu review`` is complete and self-contained."""

import re
import subprocess
import sys
from html import unescape
from html.parser import HTMLParser
from pathlib import Path
from unittest.mock import Mock

import pytest

import sengu
from sengu.experiments.cli import main
from sengu.experiments.commands.review import appendix
from sengu.experiments.simulation.world.faults import resolve_targets
from sengu.experiments.spec.catalogue import load_design, load_profile

SECTIONS = ("numbers", "findings", "changes", "caveats", "appendix")
LARGEST_BYTES = 5_000_000
EMPTY_ELEMENTS = {"meta", "br", "hr", "img", "col", "wbr", "link", "source"}
"""Elements of HTML that have neither content nor an end tag."""

FETCHING = ("src", "href", "srcset", "data", "poster", "action", "xlink:href")


class Reader(HTMLParser):
    """Collects the elements of a page, and any tags that are not properly nested."""

    def __init__(self) -> None:
        super().__init__(convert_charrefs=True)
        self.open: list[str] = []
        self.elements: list[tuple[str, dict[str, str]]] = []
        self.wrong: list[str] = []
        self.texts: dict[str, list[str]] = {}

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.elements.append((tag, {key: value or "" for key, value in attrs}))
        if tag not in EMPTY_ELEMENTS:
            self.open.append(tag)

    def handle_startendtag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        # Only the inline SVG has self-closing elements.
        assert "svg" in self.open, f"<{tag}/> at {self.getpos()}"
        self.elements.append((tag, {key: value or "" for key, value in attrs}))

    def handle_endtag(self, tag: str) -> None:
        if not self.open or self.open.pop() != tag:
            self.wrong.append(f"</{tag}> at {self.getpos()}")

    def handle_data(self, data: str) -> None:
        for tag in set(self.open):
            self.texts.setdefault(tag, []).append(data)

    def words(self, tag: str) -> str:
        """Return all text inside elements with this tag."""
        return "".join(self.texts.get(tag, []))


def read(text: str) -> Reader:
    reader = Reader()
    reader.feed(text)
    reader.close()
    return reader


@pytest.fixture(scope="module")
def text(page: Path) -> str:
    return page.read_text(encoding="utf-8")


def extract_main_text(text: str) -> str:
    """Return the text above the appendix, without that of the drawings."""
    front = text.partition("<body>")[2].partition('<section id="appendix">')[0]
    return " ".join(unescape(re.sub(r"(?s)<svg.*?</svg>|<[^>]+>", " ", front)).split())


def write_review(directory: Path, design: str, *options: str, codes: tuple[int, ...] = (0,)) -> str:
    """Return the review page of a design or manifest that is given as text."""
    file, out = directory / "mine.yaml", directory / "page.html"
    file.write_text(design)
    words = ["review", str(file), "--incidents", "0", "--workers", "1", "--out", str(out)]
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(appendix, "render_downtime_figures", lambda review: ())
        assert main([*words, *options]) in codes
    return out.read_text(encoding="utf-8")


def test_the_page_is_short_and_the_appendix_is_collapsed(text: str) -> None:
    """If this fails, the findings are buried in thousands of words."""
    elements = read(text).elements
    assert [attrs["id"] for tag, attrs in elements if tag == "section"] == [*SECTIONS]
    folded = [attrs for tag, attrs in elements if tag == "details"]
    assert {"metrics", "comparison", "incidents", "rates"} <= {attrs["id"] for attrs in folded}
    assert not any("open" in attrs for attrs in folded)

    outcomes = re.search(r'(?s)<table class="cards outcomes">.*?</table>', text)
    assert outcomes and outcomes[0].count("<tr>") <= 16
    assert len(extract_main_text(text.replace(outcomes[0], "")).split()) < 1000
    assert text.count('<th scope="col">One fault of 30\N{NO-BREAK SPACE}min') == 1


def test_tags_are_balanced_and_ids_are_unique(text: str) -> None:
    """If this fails, browsers repair the markup differently and may hide content."""
    reader = read(text)
    ids = [attrs["id"] for _, attrs in reader.elements if "id" in attrs]
    assert not reader.wrong
    assert not reader.open
    assert len(ids) == len(set(ids))
    for _, attrs in reader.elements:
        for name in attrs.get("aria-labelledby", "").split():
            assert name in ids


def test_the_page_loads_no_external_resources(text: str) -> None:
    """If this fails, the page is incomplete when it is mailed or read offline."""
    for tag, attrs in read(text).elements:
        for name in FETCHING:
            if name in attrs:
                assert attrs[name].startswith(("#", "data:")), f"<{tag} {name}={attrs[name]!r}>"
    assert "http://" not in text.replace('xmlns="http://www.w3.org/2000/svg"', "")
    # A fix names the page of its program's manual, as plain text.
    assert "https://" not in re.sub(r'<span class="note">[^<]*</span>', "", text)
    assert not re.search(r"url\((?!#)", text)
    assert "@import" not in text


def test_the_page_is_small_enough_to_mail(text: str) -> None:
    """If this fails, mail servers reject the page as too large."""
    assert 50_000 < len(text.encode()) < LARGEST_BYTES


def test_every_picture_has_alt_text(text: str) -> None:
    """If this fails, screen readers cannot describe a figure."""
    elements = read(text).elements
    images = [attrs for tag, attrs in elements if tag == "img"]
    drawings = [attrs for tag, attrs in elements if tag == "svg" and attrs.get("role") == "img"]
    assert len(images) >= 3, "causes, stages, an incident"
    assert all(len(attrs["alt"]) > 20 for attrs in images)
    assert len(drawings) == 1 + 1 + 2, "a chart, the sketch that both share, and each in full"
    assert all(attrs["aria-label"] for attrs in drawings)


def test_the_title_names_each_advantage(text: str) -> None:
    """If this fails, the top of the page does not say what each design is better at."""
    kept, _, other = read(text).words("h1").partition("; ")
    assert kept == "Keep “deck-redis” for the second failover"
    assert other.startswith("“deck-redis-never-moved” would cut downtime")
    for label in ("Split-brain risk", "Lost writes"):
        assert 'title="better"' in text.partition(f">{label}</th>")[2].partition("</tr>")[0]
    front = extract_main_text(text)
    assert (
        front.count("design downtime a year in a bad year (1 in 20) split-brain risk lost writes")
        == 1
    )
    assert "deck-redis deck-redis-never-moved no move-sentinels" in front
    assert any(attrs.get("class") == "best" for _, attrs in read(text).elements)
    assert "Downtime in good and bad years" in front and "Where it comes from" in front
    assert "Single faults One fault of 30" in front and "What breaks in “deck-redis" in front


def test_every_source_is_quoted(text: str) -> None:
    """If this fails, an assumption that the page omits would be mistaken for a fact."""
    shown = re.sub(r"\s+", " ", read(text).words("td"))
    (_, profile), (_, design) = load_profile("cloud-2015"), load_design("deck-redis")
    names = {name for name, fault in profile.faults.items() if resolve_targets(fault, design)}
    assert {name for name in profile.faults if f'<th scope="row">{name}<' in text} == names
    for name in names:
        assert re.sub(r"\s+", " ", profile.faults[name].source) in shown


@pytest.mark.slow
def test_the_same_command_writes_the_same_page(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, two versions of a page cannot be compared."""
    monkeypatch.setenv("SOURCE_DATE_EPOCH", "1440201600")
    # In a new process, because workers would not see the small samples that fixtures patch in.
    words = [sys.executable, "-m", "sengu", "review", "deck-redis", "deck-redis-never-moved"]
    words += ["--profile", "cloud-2015", "--years", "4", "--horizon", "30d", "--incidents", "1"]
    pages = [tmp_path / "1.html", tmp_path / "2.html"]
    for page in pages:
        subprocess.run([*words, "--workers", page.stem, "--out", str(page)], check=True)
    assert pages[0].read_bytes() == pages[1].read_bytes()


@pytest.mark.usefixtures("few_trials")
def test_text_from_a_design_file_is_escaped(tmp_path: Path) -> None:
    """If this fails, an untrusted design could run scripts in the reader's browser."""
    markup = "</title><script>alert(1)</script><img src=x onerror=alert(2)>"
    design = f"{{title: '{markup}', hosts: [a], redis: {{cache: [a]}}, applications: {{web: [a]}}}}"
    text = write_review(tmp_path, design, "--years", "1", "--horizon", "5d")
    page = read(text)
    assert not page.wrong
    assert not any(tag == "script" or "onerror" in attrs for tag, attrs in page.elements)
    assert markup in page.words("header")
    assert page.words("h1").startswith(("Make ", "No change is recommended"))
    assert "Small sample:" in extract_main_text(text)


@pytest.mark.slow
def test_the_decision_comes_first(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, the reader learns that the years are too few, but not what to do."""
    out = tmp_path / "page.html"
    words = ["review", "deck-redis", "deck-redis-never-moved", "--profile", "cloud-2015"]
    words += ["--horizon", "5d", "--years", "30", "--incidents", "0", "--out", str(out)]
    assert main([*words, "--max-years", "30", "--decide", "downtime"]) == 1
    captured = capsys.readouterr()
    assert captured.out.startswith("Not decided after 30 runs: which of ")
    assert "not decided within --max-years" in captured.err
    page = read(out.read_text(encoding="utf-8"))
    assert "Not decided after 30 runs: which of " in page.words("header")
    assert "--years 30 --seed 0 --horizon 5d --decide downtime --max-years 30" in page.words("pre")


@pytest.mark.usefixtures("few_trials")
def test_the_page_has_a_verdict_and_each_fix_with_its_cost(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a reader with one minute does not learn what to do, or what it costs."""
    design = """
hosts: {a: east, b: west, c: west}
redis: {shop: [a, b]}
sentinel: {shop: [a, b, c]}
applications: {web: [a, b]}
operator: {disaster-recovery: no}
"""
    text = write_review(
        tmp_path, design, "--slo", "99.99%", "--host-costs", "100 EUR", codes=(0, 1, 3)
    )
    title, front = read(text).words("h1"), extract_main_text(text)
    title = " ".join(title.split())
    assert re.fullmatch(r"Make \d changes: .*split.brain.*", title)
    assert re.search(
        r"Split-brain risk \d+ %.* SLO of 99.99 % a month (met|missed|undecided) ?(missed )?in \d+ "
        r"months? in \d+",
        front,
    )
    assert "99.99" not in read(text).words("svg"), "a monthly SLO has no place on an annual axis"
    assert "whole simulated" not in text
    assert "Design: Redis and application instances on a and b; Sentinel on a, b and c." in front
    assert "Sites: a at east; b and c at west." in front
    assert "Write rate: 100 a second" in front
    assert re.search(r"Where it comes from .*\d+ % of the split-brain risk.* \(zone-cut\)", front)
    assert re.search(r"Not counted: .*when redis on a is restarted", front)
    fault_row = "Every harmful fault"
    assert fault_row in " ".join(read(text).words("details").split()) and fault_row not in front
    assert re.search(r"The steps .* min-replicas-to-write .* Cause: Sentinel.* promote", front)
    assert re.search(r"The steps .* Needs \w.* Notes on the steps .* Step \d: \w", front)
    findings = front.partition("What breaks")[2]
    assert findings.count("two masters accept writes") == 1, "each finding appears once"
    assert "web, shop in redis" not in front, "a generated title is not shown"
    assert "TWO MASTERS" in read(text).words("svg")
    assert "Cost a year" not in front and "there is no price for a site" in front
    assert " cut to " in front and "--set " not in front
    assert "--set " in read(text).words("details") and "`" not in front
    assert front.count("An average year") == 1
    assert "east-west is cut two masters" in front and "any other host" in front
    # It is printed before the annual figures are estimated.
    assert "The design survives the loss of any host" in " ".join(capsys.readouterr().err.split())


@pytest.mark.usefixtures("few_trials")
@pytest.mark.parametrize(("options", "code", "words"), [
    ((), 130, "written before any change was simulated"),
    (("--no-fixes",), 0, "No changes were tried."),
])  # fmt: skip
def test_the_page_does_not_wait_for_the_changes(tmp_path, monkeypatch, options, code, words):
    """If this fails, Ctrl-C during the search for fixes would leave no page."""
    monkeypatch.setattr(
        "sengu.experiments.commands.assess.computation.plan_changes",
        Mock(side_effect=KeyboardInterrupt),
    )
    design = "{hosts: [a], redis: {cache: [a]}, applications: {web: [a]}}"
    front = extract_main_text(write_review(tmp_path, design, *options, codes=(code,)))
    assert words in front and "Where it comes from" in front and "Cause: " in front


@pytest.mark.usefixtures("few_trials")
def test_a_manifest_shows_what_was_assumed_and_left_out(tmp_path: Path) -> None:
    """If this fails, only the terminal shows what was assumed, and the mailed page does not."""
    manifest = """
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: orders}
spec: {instances: 2}
"""
    text = write_review(tmp_path, manifest, "--years", "1", "--horizon", "5d")
    design, front = sengu.design(tmp_path / "mine.yaml").spec, extract_main_text(text)
    assert design.provenance is not None and design.provenance.not_simulated
    for line in (design.provenance.summary_line, *design.provenance.not_simulated):
        assert " ".join(line.split()) in front
    dashed = re.findall(r'data-host="([^"]+)">\s*<rect [^>]*stroke-dasharray', text)
    assert {*dashed} == design.assumed_hosts != set()


@pytest.mark.slow
def test_varied_values_are_shown(tmp_path: Path) -> None:
    """If this fails, a reviewer cannot see what would change the decision."""
    out = tmp_path / "page.html"
    command = ["review", "deck-redis", "--profile", "clean-lab", "--years", "2", "--horizon", "5d"]
    varied = ["--sensitivity", "sentinel.foo.down-after-milliseconds=1s,60s"]
    assert main([*command, *varied, "--out", str(out), "--incidents", "0"]) == 0
    text = out.read_text()
    assert "down-after-milliseconds=1s</th>" in text
    assert "down-after-milliseconds=60s</th>" in text


@pytest.mark.parametrize(
    ("arguments", "complaint"),
    [
        (["--sensitivity", "people.crew"], "expected path="),
        (["--sensitivity", "sentinel.foo.nothing=1,2"], "nothing"),
        (["--out", "no/such/place.html"], "no such directory"),
        (["--out", "review.pdf"], "use an .html file, and print it from a browser"),
    ],
)
def test_invalid_options_are_reported_before_simulating(
    arguments: list[str], complaint: str, capsys: pytest.CaptureFixture[str], tmp_path: Path
) -> None:
    """If this fails, a wrong option is reported only after minutes of simulation."""
    place = [] if "--out" in arguments else ["--out", str(tmp_path / "page.html")]
    command = ["review", "deck-redis", "--profile", "cloud-2015", "--years", "100000"]
    assert main([*command, *place, *arguments]) == 2
    assert complaint in capsys.readouterr().err
    assert not list(tmp_path.iterdir())
