"""`sengu board`: its answers, its files, its access checks, and its page in a real browser."""

import json
import re
import signal
import sys
import threading
from collections.abc import Iterator
from concurrent.futures import Future
from http.client import HTTPConnection, HTTPResponse
from pathlib import Path
from subprocess import PIPE, STDOUT, Popen
from typing import Any
from xml.etree import ElementTree

import pytest

import sengu
from sengu.experiments.commands.base.planning import StudyRequest
from sengu.experiments.commands.base.prices import NO_PRICES
from sengu.experiments.commands.board import routes
from sengu.experiments.commands.board.edits import apply_edit
from sengu.experiments.commands.board.playback import record_playback
from sengu.experiments.commands.board.routes import ROUTES
from sengu.experiments.commands.board.server import LOOPBACK, BoardServer, open_board
from sengu.experiments.commands.board.simulator import OutdatedError, Simulator
from sengu.experiments.commands.board.state import BoardState
from sengu.experiments.commands.board.table import _list_harms
from sengu.experiments.commands.review.plan import plan_page
from sengu.experiments.workers.pool import InlineExecutor
from sengu.sim.process_lock import PROCESS_LOCK, suspend_lock
from tests.support.chromium import CHROMIUM, Tab
from tests.support.made_up_trials import outage, outcomes_of

DESIGN = """\
hosts: {db1: fra, db2: ber, w: office, app1: fra}
redis: {sessions: [db1, db2]}
sentinel: {sessions: [db1, db2, w]}  # one in the office
applications: {shop: {instances: [app1], stores: [sessions]}}
"""


OFTEN = {"law": "exponential", "mean": "1y"}
PROFILE = {
    "title": "hosts that die",
    "faults": {
        "crash": {"fault": "down", "on": "hosts", "every": OFTEN, "lasts": "1h", "source": "x"}
    },
}


TWO_SITES = """\
hosts: {a: east, b: west, c: west}
redis: {shop: [a, b]}
sentinel: {shop: [a, b, c]}
applications: {web: {instances: [a, b], stores: [shop]}}
"""


def make_inline_simulator() -> Simulator:
    """Return a simulator that runs one trial of each fault in this process, to start quickly."""
    return Simulator(1, lambda *count, **options: InlineExecutor())


def make_board(text: str, file: Path = Path("unused.yaml"), **options: Any) -> BoardState:
    return BoardState("shop", text, file, simulator=make_inline_simulator(), **options)


def ask(board: BoardState, route: str, **body: object) -> Any:
    """Return the last message that a route sends, as the page receives it."""
    messages: list[Any] = []
    defaults = {"text": board.original, "before": "", "rates": {}, "prices": ["", ""], "sent": 0}
    defaults["file"] = "shop-variant.yaml"
    with PROCESS_LOCK:
        ROUTES[route](board, defaults | body, messages.append)
    return json.loads(json.dumps(messages[-1]))


def send(server: BoardServer, path: str, body: str | None, headers: dict[str, str]) -> HTTPResponse:
    connection = HTTPConnection(LOOPBACK, server.server_port, timeout=10)
    connection.request("GET" if body is None else "POST", path, body, headers)
    with connection.getresponse() as response:
        return response


@pytest.fixture
def server(
    request: pytest.FixtureRequest, tmp_path: Path, few_trials: None
) -> Iterator[BoardServer]:
    text = getattr(request, "param", DESIGN)
    file = tmp_path / "shop.yaml"
    file.write_text(text)
    server = BoardServer((LOOPBACK, 0), make_board(text, file, profile=PROFILE))
    threading.Thread(target=server.serve_forever, args=[0.02], daemon=True).start()
    yield server
    server.shutdown()
    server.server_close()
    server.board.simulator.close()


@pytest.mark.parametrize(
    "headers",
    [
        {},
        {"X-Key": "guessed"},
        {"X-Key": "KEY", "Origin": "http://elsewhere.example"},
        {"X-Key": "KEY", "Host": "elsewhere.example"},
    ],
    ids=["no token", "a wrong token", "a page of another origin", "DNS rebinding"],
)
def test_only_the_page_gets_an_answer(server: BoardServer, headers: dict[str, str]) -> None:
    """If this fails, any page in the same browser could read the design and write the file."""
    sent = {name: value.replace("KEY", server.token) for name, value in headers.items()}
    assert send(server, "/save", json.dumps({"text": "gone"}), sent).status == 403
    assert send(server, f"/{sent.get('X-Key', '')}/main.js", None, sent).status == 403
    assert server.board.file.read_text() == DESIGN


def test_only_the_files_of_the_page_are_served(server: BoardServer) -> None:
    """If this fails, a path with the token could reach other files of the package."""
    assert send(server, f"/{server.token}/main.js", None, {}).status == 200
    assert send(server, f"/{server.token}/../server.py", None, {}).status == 403


@pytest.mark.parametrize("body", ["not JSON", "[]", "\xff"])
def test_a_body_that_is_not_a_json_object_is_a_bad_request(server: BoardServer, body: str) -> None:
    """If this fails, such a request would get no response, and cause a traceback."""
    assert send(server, "/save", body, {"X-Key": server.token}).status == 400


def test_an_oversized_request_is_refused(server: BoardServer) -> None:
    """If this fails, the server would read a body of any size into memory."""
    headers = {"X-Key": server.token, "Content-Length": "1000000000"}
    assert send(server, "/save", "", headers).status == 413


def test_a_diff_marks_a_missing_final_newline() -> None:
    """If this fails, the old and new last lines would run together, and `patch` would reject the
    export.
    """
    diff = make_board(DESIGN).diff("title: a", "title: b\n")
    assert diff.endswith("-title: a\n\\ No newline at end of file\n+title: b\n")


def test_every_unsaved_variant_is_written_on_exit(tmp_path: Path) -> None:
    """If this fails, Ctrl-C would discard unsaved variants, or overwrite earlier drafts."""
    file = tmp_path / "shop.yaml"
    file.write_text(DESIGN)
    board = make_board(DESIGN, file)
    assert not [*board.save_drafts()]
    board.text = "invalid, and still being typed"
    drafts = [*board.save_drafts()]
    moved = DESIGN.replace("office", "fra")
    board.text = DESIGN
    session = ask(board, "/open")["session"]
    session["variants"].append({"id": "moved", "name": "", "text": moved})
    board.session.update("", session, 0)
    drafts += board.save_drafts()
    assert [draft.read_text() for draft in drafts] == ["invalid, and still being typed", moved]
    assert file.read_text() == DESIGN


@pytest.mark.parametrize("files", [[], ["new.yaml"], ["empty.yaml"]], ids=str)
def test_the_board_opens_without_a_design(
    files: list[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, a new user would have to write YAML before seeing anything."""
    monkeypatch.chdir(tmp_path)
    Path("empty.yaml").write_text("\n")
    board = open_board(files, None, (), NO_PRICES)
    name, *_ = ask(board, "/open")["starters"][0]
    text = ask(board, "/start", name=name)["session"]["variants"][0]["text"]
    board.simulator.close()
    assert board.save(text) == {"saved": [*files, "my-design.yaml"][0]}
    assert sengu.design(board.file).spec == sengu.design(name).spec


def test_a_superseded_request_changes_nothing() -> None:
    """If this fails, after two quick edits the older request could cancel the newer one, and the
    table would hang.
    """
    board = make_board(TWO_SITES)
    session = ask(board, "/open")["session"]
    for sent in (2, 1):
        body = {"session": session | {"rates": {"crash": sent}}, "sent": sent}
        ROUTES["/remember"](board, body, print)
    assert ask(board, "/open")["session"]["rates"] == {"crash": 2}
    newer = board.simulator.make_mapper("", 2)
    with pytest.raises(OutdatedError):
        ask(board, "/faults", sent=1)
    with PROCESS_LOCK:
        assert [*newer(abs, [-1])] == [1]


def test_a_second_tab_cancels_no_work_of_the_first() -> None:
    """If this fails, the first tab stays without annual figures."""
    stopped: list[bool] = []
    pool = InlineExecutor()
    pool.submit = lambda work: Future()
    pool.stop_work = lambda: stopped.append(True)
    simulator = Simulator(1, lambda *count, **options: pool)
    simulator._wait = lambda name, future: None
    first, second = (sengu.design(text).spec for text in (DESIGN, TWO_SITES))
    profile = sengu.profile(PROFILE).spec

    map_over = simulator.make_mapper("first", 1)
    next(simulator.estimate_year("first", first, profile))
    simulator.make_mapper("second", 2)
    simulator.cancel_years("second", second)
    next(simulator.estimate_year("second", second, profile))
    assert len([*map_over(abs, [1])]) == 1
    assert not stopped

    simulator.leave("first")
    with pytest.raises(OutdatedError):
        next(map_over(abs, [1]))
    simulator.cancel_years("second")
    assert stopped


def test_an_invalid_price_leaves_the_annual_figures(few_trials: None) -> None:
    """If this fails, a typing error in a price removes all figures, and names no field."""
    board = make_board(DESIGN, profile=PROFILE)
    (rows,) = ask(board, "/year", prices=["abc", "300 EUR"])["columns"]
    assert rows["downtime"] and rows["cost"][0].endswith("EUR")

    def list_invalid(*prices: str) -> list[bool]:
        return [bool(error) for error in ask(board, "/prices", prices=prices)["errors"]]

    assert list_invalid("abc", "300 EUR") == [True, False]
    assert list_invalid("1200 USD", "300 EUR") == [False, True]
    assert list_invalid("1200", "") == [False, False]


def test_the_review_gets_every_override(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, the command on an exported review gives other figures than its page."""
    reviewed: list[Any] = []
    monkeypatch.setattr(routes, "_render_review", lambda *specs, **options: reviewed.append(specs))
    file = tmp_path / "shop.yaml"
    file.write_text(TWO_SITES)
    quorum, rate = "sentinel.shop.quorum=1", "profile.faults.crash.every.mean=3y"
    board = open_board([file], PROFILE, [quorum, rate], NO_PRICES)
    board.simulator.close()
    board.simulator = make_inline_simulator()

    assert ask(board, "/review")["file"] == "shop.yaml"
    design, profile = reviewed.pop()
    plan = plan_page(design, profile, StudyRequest(None, 0, None, ()).choose_method())
    assert plan.overrides == [quorum, rate]
    assert plan.command.startswith(f"sengu review shop.yaml --set {quorum} ")
    assert f"--set {rate}" in plan.command

    edited = apply_edit(board.original, {"settings": ["sentinel.shop.quorum=3"]})
    assert ask(board, "/review", text=edited)["file"] == "shop-variant.yaml"
    design, _ = reviewed.pop()
    assert not design.overrides and design.spec.sentinel["shop"].quorum == 3


def test_a_cell_has_the_median_and_names_the_worst_trial() -> None:
    """If this fails, the board says 9,100 lost writes where the review says 5,300."""
    trials = [outage(wait_s, lost=lost) for wait_s, lost in ((30, 4000), (32, 5300), (34, 9100))]
    (outcome,) = outcomes_of(sengu.design(TWO_SITES), {"cut east-west": trials})
    assert [text for _, text in _list_harms(outcome)] == ["down 32 s", "5,300 (up to 9,100) lost"]


def test_a_saved_variant_is_not_overwritten_unasked(tmp_path: Path) -> None:
    """If this fails, Ctrl-S on the original would silently write the old design back."""
    file = tmp_path / "shop.yaml"
    file.write_text(DESIGN)
    board = make_board(DESIGN, file)
    first, second = f"{DESIGN}# first\n", f"{DESIGN}# second\n"

    assert "saved" in board.save(first, [DESIGN])
    assert "another variant" in board.save(DESIGN)["conflict"]
    assert file.read_text() == first
    assert "saved" in board.save(second, [DESIGN, first])


def test_a_row_after_a_failover_is_shown_and_played() -> None:
    """If this fails, the board would call a fatal loss harmless, or play it as harmless."""
    board = make_board(TWO_SITES)
    rows = {row["fault"]: row for row in ask(board, "/faults")["rows"]}
    row = rows["down west with b as master"]
    assert "1 of 3 Sentinels is left" in dict(row["finding"]["details"])["Cause"]
    assert len({each["label"] for each in rows.values()}) == len(rows)

    (cell,) = row["cells"]
    assert dict(cell["harms"])["down"] == "down until an operator acts"

    frames = ask(board, "/play", **cell["trial"], small=False)["frames"]
    down_s = sum(frame["to_s"] - frame["from_s"] for frame in frames if frame["service"] == "down")
    assert down_s > 1800


def test_cancelled_work_is_not_an_error() -> None:
    """If this fails, the terminal would show a traceback, because pydantic wraps a worker's
    `WorkStopped`.
    """

    class StoppedFuture(Future[None]):
        def result(self, timeout: float | None = None) -> None:
            stopped.close()
            raise RuntimeError("wraps WorkStopped")

    pool = InlineExecutor()
    pool.submit = lambda work: StoppedFuture()
    stopped = Simulator(1, lambda *count, **options: pool)
    with PROCESS_LOCK, pytest.raises(OutdatedError):
        stopped.call("faults", print)


@pytest.mark.slow
@pytest.mark.parametrize("end", [signal.SIGINT, signal.SIGHUP], ids=["Ctrl-C", "terminal closed"])
def test_the_command_ends_while_a_year_is_simulated(tmp_path: Path, end: signal.Signals) -> None:
    """If this fails, the command waits for its workers forever, or loses unsaved changes."""
    (tmp_path / "shop.yaml").write_text(DESIGN)
    words = [sys.executable, "-m", "sengu", "board", "shop.yaml", "--no-browser"]
    with Popen(words, cwd=tmp_path, stdout=PIPE, stderr=STDOUT, text=True) as board:
        assert board.stdout is not None
        address = next(
            match for line in board.stdout if (match := re.search(r":(\d+)/.key=(.*)", line))
        )
        text = f"{DESIGN}# typed\n"
        for path, fields in (
            ("/view", {"before": DESIGN}),
            ("/year", {"rates": {}, "prices": [0, 0]}),
        ):
            connection = HTTPConnection(LOOPBACK, int(address[1]), timeout=30)
            body = json.dumps({"text": text, **fields})
            connection.request("POST", path, body, {"X-Key": address[2]})
            assert connection.getresponse().readline()
        board.send_signal(end)
        try:
            assert board.wait(30) == 0
        finally:
            board.kill()
    assert (tmp_path / "shop-unsaved.yaml").read_text() == text


def test_saving_preserves_line_endings_links_and_permissions(tmp_path: Path) -> None:
    """If this fails, every line of a file from Windows would differ, and a link would become a
    copy.
    """
    file, link = tmp_path / "shop.yaml", tmp_path / "link.yaml"
    file.write_text(DESIGN, newline="\r\n")
    file.chmod(0o600)
    link.symlink_to(file)
    board = make_board(DESIGN, link)
    assert "saved" in board.save(f"{DESIGN}# more\n")
    assert file.read_bytes() == f"{DESIGN}# more\n".replace("\n", "\r\n").encode()
    assert (link.is_symlink(), file.stat().st_mode & 0o777) == (True, 0o600)
    board.file = tmp_path / "gone" / "shop.yaml"
    assert "was not saved" in board.save(DESIGN, overwrite=True)["error"]


def test_another_design_is_not_overwritten(tmp_path: Path) -> None:
    """If this fails, opening a shipped design would lose yesterday's `my-design.yaml`."""
    file = tmp_path / "my-design.yaml"
    file.write_text("title: of yesterday\n")
    board = make_board(DESIGN, file, owns_file=False)
    assert "-title: of yesterday" in board.save(DESIGN)["diff"]
    assert file.read_text() == "title: of yesterday\n"
    assert "saved" in board.save(DESIGN, overwrite=True)


def test_the_table_names_both_sides_of_a_trade_off() -> None:
    """If this fails, moving the witness would look plainly better, or plainly worse."""
    moved = apply_edit(TWO_SITES, {"host": "c", "site": "office"})
    table = ask(make_board(TWO_SITES), "/faults", text=moved, before=TWO_SITES)
    rows = {row["fault"]: row for row in table["rows"]}
    now, before = (dict(cell["harms"]) for cell in rows["cut east-west"]["cells"])
    assert rows["cut east-west"]["verdict"] == "trade-off"
    assert now == {"down": "half down until an operator acts"}
    assert {"split-brain", "lost-writes"} <= {*before}
    assert rows["down a"]["verdict"] == ""
    assert "lost-writes" in dict(rows["kill redis@a"]["cells"][0]["harms"])
    assert [*rows].index("cut east-west") < [*rows].index("down a"), "lasting harm comes first"
    assert all(dict(finding["details"])["Cause"] for finding in table["findings"])

    # With two sites, "partition east" is the same fault; its row must not replace that of the link.
    back = ask(make_board(TWO_SITES), "/faults", before=moved)["rows"]
    assert [row["verdict"] for row in back if row["fault"] == "cut east-west"] == ["trade-off"]


def test_a_fatal_fault_that_is_now_survived_is_better() -> None:
    """If this fails, the largest gain of a third site has no mark, and "changed rows" hides it."""
    moved = apply_edit(TWO_SITES, {"host": "c", "site": "office"})

    def find_loss(text: str, before: str) -> dict[str, Any]:
        rows = ask(make_board(before), "/faults", text=text, before=before)["rows"]
        return next(
            row for row in rows if row["label"] == "the site west is lost, with b as master"
        )

    row = find_loss(moved, before=TWO_SITES)
    now, before = (dict(cell["harms"]) for cell in row["cells"])
    assert before["down"] == "down until an operator acts" and "down brief" in now
    assert row["verdict"] == "better"
    assert find_loss(TWO_SITES, before=moved)["verdict"] == "worse"


def test_a_moment_more_is_not_worse() -> None:
    """If this fails, the board counts faults as worse where the review says that none is."""
    quick, slower, slow = (
        apply_edit(TWO_SITES, {"settings": [f"sentinel.shop.down-after-milliseconds={timeout}"]})
        for timeout in ("5s", "5200ms", "13s")
    )

    def list_verdicts(text: str, before: str) -> set[str]:
        table = ask(make_board(before), "/faults", text=text, before=before)
        return {row["verdict"] for row in table["rows"] if row["fault"] == "down a"}

    assert list_verdicts(slower, before=quick) == {""}
    assert list_verdicts(slow, before=quick) == {"worse"}
    assert list_verdicts(quick, before=slow) == {"better"}


@pytest.mark.slow
def test_more_users_without_service_is_worse() -> None:
    """If this fails, a partition that leaves nobody served without the third server would count as
    no change.
    """
    text = """
hosts: {a: x, b: y, c: z, w1: x, w2: y}
postgresql: {s: [a, b, c]}
patroni: {s: {postgresql: {use-pg-rewind: yes}}}
applications: {shop: {instances: [w1, w2], stores: [s]}}
"""
    table = ask(make_board(text), "/faults", text=apply_edit(text, {"remove": "c"}), before=text)
    assert {row["fault"]: row["verdict"] for row in table["rows"]}["cut x-y"] == "worse"


def test_the_drawing_follows_a_split_brain() -> None:
    """If this fails, the drawing would show an intact link and a single master while two masters
    accept writes.
    """
    orders = ["cut east-west at 60s for 30min"]
    played = ask(make_board(TWO_SITES), "/play", orders=orders, seed=0, small=False)
    texts = [step["text"] for step in played["steps"]]
    assert len(texts) <= 5
    assert texts[0].startswith("east–west partitioned")
    assert texts[1].startswith("b is a second master")
    during = played["frames"][played["steps"][1]["frame"]]["svg"]
    assert during.count('class="split-brain"') == 2
    assert "split-brain" not in played["frames"][0]["svg"] + played["frames"][-1]["svg"]
    assert played["lost"].endswith(",000")


def test_an_edit_that_spoils_a_corrected_text_is_reported() -> None:
    """If this fails, valid text would be refused for an edit that the user cannot see."""
    edits = [{"settings": ["sentinel.gone.quorum=x"]}, {"host": "w", "site": "ber"}]
    view = ask(make_board(DESIGN), "/view", before=DESIGN, edits=edits)

    assert view["text"] == DESIGN.replace("w: office", "w: ber")
    assert len(view["failed_edits"]) == 1


def test_a_check_error_is_shown_at_its_field() -> None:
    """If this fails, a ttl that Patroni rejects would simply be rated as better."""
    text = sengu.design("patroni-2-sites").text
    view = ask(make_board(text), "/view", before=text, edit={"settings": ["patroni.pg.ttl=20s"]})
    ttl = [setting["name"] for setting in view["settings"]].index("patroni ttl")
    shown = {
        problem["level"]: problem["detail"]
        for problem in view["problems"]
        if problem["setting"] == ttl
    }
    assert "ttl 20 s < loop_wait 10 s" in shown["error"]
    assert "it uses loop-wait 1s" in shown["warning"]


@pytest.mark.usefixtures("few_trials")
def test_the_downtime_of_assumed_hosts_is_shown_separately() -> None:
    """If this fails, crashes of an assumed application count against the database."""
    board = make_board(f"{DESIGN}provenance: {{assumed-hosts: [app1]}}\n", profile=PROFILE)
    (rows,) = ask(board, "/year")["columns"]
    assert rows["downtime of assumed hosts"][0] not in ("0 s", rows["downtime"][0])


@pytest.mark.slow
def test_the_review_describes_the_edited_design() -> None:
    """*Export* reviews the edited design, not the file on disk."""
    edited = apply_edit(TWO_SITES, {"rename": "c", "to": "witness"})
    board = make_board(TWO_SITES, Path("shop.yaml"), profile=PROFILE)
    page = ask(board, "/review", text=edited, rates={"faults.crash.every.mean": "3y"})["page"]

    assert "witness" in page and "<code>profile.faults.crash.every.mean=3y</code>" in page
    assert "sengu review shop-variant.yaml " in page and "shop.yaml" not in page


def test_only_the_text_on_disk_has_the_name_of_the_file(tmp_path: Path) -> None:
    """If this fails, the commands of an exported review would simulate another design."""
    file = tmp_path / "shop.yaml"
    board = make_board(TWO_SITES, file, profile=PROFILE)
    file.write_text(TWO_SITES)
    assert board.name_file(TWO_SITES, "shop-a.yaml") == "shop.yaml"
    assert board.name_file(DESIGN, "shop-b.yaml") == "shop-b.yaml"

    file.write_text(DESIGN)
    assert board.name_file(TWO_SITES, "shop-a.yaml") == "shop-a.yaml"


HELPERS = """
window.text = (selector) => document.querySelector(selector).textContent;
window.yaml = () => document.querySelector("#yaml").value;
window.faults = () =>
  [...document.querySelectorAll("[data-fault]")].map((row) => row.dataset.fault);
window.press = (label) =>
  [...document.querySelectorAll("#menu button")].find((node) => node.textContent == label).click();
"""


def await_stored(tab: Tab, server: BoardServer, part: str) -> None:
    """Wait until the server has stored a text that contains a part."""
    for _ in range(1000):
        if any(part in text for text in [*server.board.session.list_texts()]):
            return
        tab.find("new Promise((done) => setTimeout(done, 20))")
    raise AssertionError(f"never stored: {part}")


@pytest.mark.skipif(CHROMIUM is None, reason="no Chromium is installed")
def test_an_editing_session_in_the_browser(server: BoardServer, tmp_path: Path) -> None:
    """If this fails, the page would not respond to the user's actions."""
    with Tab(server.address, tmp_path / "profile", height=800) as tab:
        tab.find(HELPERS)
        tab.wait("['faults', 'year'].includes(document.body.dataset.phase)", 60)
        assert tab.find("text('#summary')").startswith("The design does not survive the")
        assert "Per year, under " in tab.find("text('#year th')")
        tab.drag("[data-host=w]", "[data-site=fra]")
        tab.wait("yaml().includes('w: fra') && document.body.dataset.phase == 'year'", 60)
        site_loss = tab.find("text('[data-fault=\"down fra\"]')")
        assert "2 masters" in site_loss and site_loss.endswith(" lost"), "fatal on both sides"
        for box in ("summary", "comparison"):
            assert tab.find(f"(box => box.scrollHeight <= box.clientHeight)({box})"), "clipped"
        shown = tab.find("faults()")
        assert shown.index("down app1") < shown.index("down db1"), "sorted by harm"

        box = "JSON.stringify(document.querySelector('[data-host=w]').getBoundingClientRect())"
        at_rest = tab.find(box)
        tab.click("[data-fault='down db1'] th")
        tab.wait("text('#steps').includes('db2 is master')")
        assert tab.find(box) == at_rest
        assert tab.find("document.documentElement.scrollHeight <= innerHeight")
        tab.click("[data-path]")
        tab.find("press('Partition')")
        tab.wait("text('#status').includes('Partition')")
        tab.press("Escape")
        assert not tab.find("!!document.querySelector('[aria-selected=true]')")

        tab.click("[data-fault='down db1'] td")  # the baseline, in which Delete must do nothing
        tab.wait("text('#status').includes('Before')")
        tab.click("[data-host=w]")
        tab.press("Delete")
        assert tab.find("document.body.dataset.phase") == "year"
        tab.press("Escape")
        tab.click("[data-host=w]")
        tab.press("Escape")
        tab.wait("!document.querySelector('.selected')")
        tab.click("[data-host=db1]", shift=True)
        tab.click("[data-host=db2]", shift=True)
        assert tab.find("text('#menu h2')") == "db1 + db2"
        tab.press("Escape")

        tab.click("[data-drawer=assumptions]")
        assert "operator mistakes" in tab.find("text('#year')")
        downtime = json.dumps(tab.find("text('#year td')"))
        tab.find("const list = document.querySelector('[name=crash]'); list.value = '7d'")
        tab.find("list.onchange(); document.querySelector('#minute-price').focus()")
        tab.type("300 EUR")
        tab.click("#title")
        tab.wait(f"text('#year').includes('EUR') && text('#year td') != {downtime}", 60)

        tab.open(server.address)  # a reload
        tab.find(HELPERS)
        tab.wait("text('#changes').includes('fra')")
        tab.click("#undo")
        tab.wait("yaml().includes('w: office')")
        tab.click("[data-drawer=source]")
        tab.find("document.querySelector('#yaml').select()")
        tab.type(" ")
        tab.wait(
            "text('#yaml-error').includes('empty') && document.querySelector('#save').disabled"
        )
        tab.type(f"\n{DESIGN}# typed\n")
        tab.wait("document.querySelector('#yaml-error').hidden")
        tab.drag("[data-host=db2] [data-program^=sentinel]", "#add-site")
        tab.wait("!!document.querySelector(':popover-open')")
        tab.type("cloud")
        tab.find("press('Add')")
        tab.wait("yaml().includes('host1: cloud') && yaml().includes('[db1, host1, w]')")
        tab.click("#save")
        tab.wait("text('#message').startsWith('Saved')")
        assert not tab.complaints

        tab.open("data:text/html,another origin")
        options = f"{{method: 'POST', body: '{{}}', headers: {{'X-Key': '{server.token}'}}}}"
        fetch = f"fetch('{server.origin}/open', {options})"
        assert (
            tab.find(f"{fetch}.then((response) => response.text(), () => 'refused')") == "refused"
        )
    saved = server.board.file.read_text()
    assert "# typed" in saved
    assert "# one in the office" in saved


@pytest.mark.skipif(CHROMIUM is None, reason="no Chromium is installed")
def test_the_steps_are_applied_in_order_in_the_browser(server: BoardServer, tmp_path: Path) -> None:
    """If this fails, the board would give no advice, or apply a step without the earlier ones."""
    with Tab(server.address, tmp_path / "profile", height=800) as tab:
        tab.find(HELPERS)
        tab.wait("document.body.dataset.phase == 'year'", 60)
        assert "split-brain risk" in tab.find("text('#year')")

        tab.click("#find-changes")
        tab.wait("document.querySelector('#advice').dataset.state == 'done'", 120)
        count = tab.find("document.querySelectorAll('#advice .step').length")
        assert count > 1
        numbers = "[...document.querySelectorAll('#advice .step b')].map((b) => b.textContent)"
        marks = ["*" in number for number in tab.find(numbers)]

        tab.find("[...document.querySelectorAll('#advice .step button')].at(-1).click()")
        applied = "[...document.querySelectorAll('#advice .step button')].map((b) => b.textContent)"
        tab.wait(f"{applied}.every((label) => label == 'Applied')")
        changed = sengu.design(tab.find("yaml()")).spec

        tab.wait("document.body.dataset.phase == 'year'", 120)
        advised = tab.find("text('#advice tr:nth-child(2) td:last-child')").replace("\xa0", " ")
        assert advised.startswith(tab.find("text('#year tbody td:last-child b')") + " (")
        assert not tab.complaints

    steps = ask(server.board, "/steps", sent=1e20)["steps"]
    assert marks == [step["is_main"] for step in steps] and any(marks)
    assert changed == sengu.Design.of(sengu.design(DESIGN), steps[-1]["settings"]).spec


@pytest.mark.skipif(CHROMIUM is None, reason="no Chromium is installed")
def test_no_work_is_lost_in_the_browser(server: BoardServer, tmp_path: Path) -> None:
    """If this fails, a second tab, a wrong click, a reload or a quick Ctrl-S would lose an edit."""
    tabs = "document.querySelectorAll('#variants [aria-pressed]').length"
    with (
        Tab(server.address, tmp_path / "one") as tab,
        Tab(server.address, tmp_path / "two") as other,
    ):
        for each in (tab, other):
            each.wait(f"{tabs} == 1", 60)

        tab.find(HELPERS)
        tab.drag("[data-host=w]", "[data-site=fra]")
        tab.wait(f"{tabs} == 2 && document.body.dataset.phase != 'editing'", 60)
        other.click("#variants button")
        other.wait("document.body.dataset.phase == 'year'", 60)
        tab.open(server.address)
        tab.find(HELPERS)
        tab.wait(f"{tabs} == 2")

        tab.click("#variants button:nth-child(2)")
        tab.wait("yaml().includes('w: fra')")
        tab.click("#variants button:nth-child(2)")
        tab.find("press('Discard this variant')")
        tab.wait(f"{tabs} == 1")
        tab.click("#undo")
        tab.wait(f"{tabs} == 2 && yaml().includes('w: fra')")

        tab.click("[data-drawer=source]")
        tab.find("document.querySelector('#yaml').focus()")
        tab.type("# quick\n")
        tab.find("dispatchEvent(new KeyboardEvent('keydown', {key: 's', ctrlKey: true}))")
        tab.wait("text('#message').startsWith('Saved')")
        assert "# quick" in server.board.file.read_text()

        tab.type("[unfinished")
        tab.wait("!document.querySelector('#yaml-error').hidden")
        await_stored(tab, server, "[unfinished")
        tab.open(server.address)
        tab.find(HELPERS)
        tab.wait("yaml().includes('[unfinished') && !document.querySelector('#yaml-error').hidden")


def open_page(tab: Tab, server: BoardServer) -> None:
    """Load the page again, and wait for its design."""
    tab.open(server.address)
    tab.find(HELPERS)
    tab.wait("yaml() != ''", 60)


def replace_yaml(tab: Tab, text: str) -> None:
    """Type over the whole text of the design."""
    if tab.find("document.querySelector('#source').hidden"):
        tab.click("[data-drawer=source]")
    tab.find("document.querySelector('#yaml').select()")
    tab.type(text)


@pytest.fixture
def without_analysis(monkeypatch: pytest.MonkeyPatch) -> None:
    """Simulate nothing, for a test of editing."""
    for route in ("/faults", "/year", "/findings"):
        monkeypatch.setitem(ROUTES, route, lambda board, body, send: None)


@pytest.mark.skipif(CHROMIUM is None, reason="no Chromium is installed")
@pytest.mark.parametrize("server", [TWO_SITES], indirect=True, ids=["two sites"])
def test_a_playback_follows_the_design_in_the_browser(
    server: BoardServer, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, a row that says 8 s plays an outage of half an hour, after the changes."""
    outages_s = []

    def record(*arguments: Any, **options: Any) -> Any:
        playback = record_playback(*arguments, **options)
        down = [frame for frame in playback["frames"] if frame["service"] == "down"]
        outages_s.append(sum(frame["to_s"] - frame["from_s"] for frame in down))
        return playback

    monkeypatch.setattr(routes, "record_playback", record)
    monkeypatch.setitem(ROUTES, "/year", lambda board, body, send: None)
    monkeypatch.setitem(ROUTES, "/findings", lambda board, body, send: None)
    steps = ["hosts.c.site=north", "redis.shop.replicas=[b, c]"]
    improved = apply_edit(TWO_SITES, {"settings": [*steps, "redis.shop.min-replicas-to-write=1"]})
    row = "[data-fault='down west with b as master']"

    with Tab(server.address, tmp_path / "profile", width=1200, height=650) as tab:
        tab.find(HELPERS)
        tab.wait("document.body.dataset.phase == 'year'", 60)
        tab.click(f"{row} th")
        tab.wait("text('#status').includes('with b as master')")
        assert outages_s[-1] > 1800
        assert "1 of 3 Sentinels is left" in tab.find("text('#finding')")

        # The drawer leaves room only for the small drawing.
        tab.click("#next")
        shown = "[text('#play'), document.querySelector('#time').value]"
        paused, drawing = tab.find(shown), json.dumps(tab.find("text('#drawing')"))
        tab.click("[data-drawer=source]")
        tab.wait(f"text('#drawing') != {drawing}")
        assert tab.find(shown) == paused and paused[0] == "Play"

        replace_yaml(tab, improved)
        tab.wait("!comparison.hidden && document.body.dataset.phase == 'year'", 60)
        tab.wait(
            "text('#status').includes('with b as master') && text('#drawing').includes('north')"
        )
        assert outages_s[-1] < 60
        assert tab.find(f"document.querySelector({json.dumps(row)}).ariaSelected") == "true"

        tab.click(f"{row} th")
        bottom = "document.querySelector('#finding').lastChild.getBoundingClientRect().bottom"
        assert tab.find(f"{bottom} <= document.querySelector('#player').offsetTop"), "clipped"
        assert not tab.complaints


@pytest.mark.skipif(CHROMIUM is None, reason="no Chromium is installed")
@pytest.mark.usefixtures("without_analysis")
def test_two_tabs_keep_each_others_work_in_the_browser(server: BoardServer, tmp_path: Path) -> None:
    """If this fails, a click in one tab drops a variant, a name or a price of the other."""

    def set_timeout(tab: Tab, value: str) -> None:
        replace_yaml(tab, f"{DESIGN}# {value}\n")
        tab.wait("!document.querySelector('#save').disabled")
        await_stored(tab, server, f"# {value}")

    def show_original(tab: Tab) -> None:
        tab.click("#variants button")
        tab.wait(f"yaml() == {json.dumps(DESIGN)}")

    with Tab("data:,", tmp_path / "one") as first, Tab("data:,", tmp_path / "two") as second:
        open_page(first, server)
        set_timeout(first, "5s")
        set_timeout(first, "15s")

        open_page(second, server)
        second.click("#variants button:nth-child(2)")
        second.find("document.querySelector('#menu input').select()")
        second.type("slower")
        second.find("press('Rename')")
        second.wait("text('#variants').includes('slower')")
        show_original(second)
        second.click("[data-drawer=assumptions]")
        second.find("document.querySelector('#host-price').focus()")
        second.type("abc")
        second.click("#title")
        second.wait("!document.querySelector('#host-price-error').hidden")
        second.find("document.querySelector('#host-price').select()")
        second.type("900 EUR")
        second.click("#title")
        second.wait("document.querySelector('#host-price-error').hidden")
        set_timeout(second, "5s")

        show_original(first)
        first.click("#variants button:nth-child(2)")
        first.wait("yaml().includes('# 15s')")
        set_timeout(first, "20s")
        open_page(second, server)
        assert second.find("document.querySelectorAll('#variants [aria-pressed]').length") == 3
        assert "slower" in second.find("text('#variants')")
        assert second.find("document.querySelector('#host-price').value") == "900 EUR"
        assert not first.complaints and not second.complaints

    drafts = {draft.read_text() for draft in server.board.save_drafts()}
    assert drafts == {f"{DESIGN}# 5s\n", f"{DESIGN}# 20s\n"}


@pytest.mark.skipif(CHROMIUM is None, reason="no Chromium is installed")
@pytest.mark.usefixtures("without_analysis")
def test_closing_keeps_the_replaced_original_in_the_browser(
    server: BoardServer, tmp_path: Path
) -> None:
    """If this fails, saving a variant leaves no copy of the original, although its tab stayed."""
    with Tab("data:,", tmp_path / "profile") as tab:
        open_page(tab, server)
        tab.drag("[data-host=w]", "[data-site=fra]")
        tab.wait("yaml().includes('w: fra')")
        tab.click("#save")
        tab.wait("text('#message').startsWith('Saved')")

    assert "w: fra" in server.board.file.read_text()
    assert [draft.read_text() for draft in server.board.save_drafts()] == [DESIGN]


@pytest.mark.skipif(CHROMIUM is None, reason="no Chromium is installed")
@pytest.mark.usefixtures("without_analysis")
def test_an_edit_keeps_invalid_yaml_in_the_browser(
    server: BoardServer, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, a new host in the drawing erases typed text, or the notice of an export."""
    is_exported = threading.Event()

    def export(board: BoardState, body: object, send: object) -> None:
        with suspend_lock():
            is_exported.wait(60)

    monkeypatch.setitem(ROUTES, "/review", export)
    typed = f"{DESIGN}[unfinished"
    is_kept = f"yaml() == {json.dumps(typed)} && !document.querySelector('#yaml-error').hidden"

    with Tab("data:,", tmp_path / "profile") as tab:
        open_page(tab, server)
        tab.click("#export")
        tab.find("press('Review page (HTML)')")
        replace_yaml(tab, typed)
        tab.wait(is_kept)

        tab.click("#add-host")
        tab.find("press('Add')")
        tab.wait("!!document.querySelector('[data-host=host1]')")
        assert tab.find(is_kept)
        assert not tab.find("exporting.hidden")
        is_exported.set()
        tab.wait("exporting.hidden")

        await_stored(tab, server, "host1")
        assert typed in [draft.read_text() for draft in server.board.save_drafts()]
        tab.click("#undo")
        tab.wait(f"!document.querySelector('[data-host=host1]') && {is_kept}")
        tab.click("#drop-draft")
        tab.wait(f"yaml() == {json.dumps(DESIGN)}")
        assert not tab.complaints


@pytest.mark.skipif(CHROMIUM is None, reason="no Chromium is installed")
@pytest.mark.usefixtures("without_analysis")
def test_each_variant_names_its_own_baseline_in_the_browser(
    server: BoardServer, tmp_path: Path
) -> None:
    """If this fails, "before" silently means another variant, and a tab omits what Save writes."""
    heads = "text('#faults thead') + text('#year thead')"

    def await_baseline(tab: Tab, name: str) -> None:
        tab.wait(f"text('#changes').startsWith({json.dumps(f'Compared with “{name}”')})")
        assert tab.find(heads).count(f"before: {name}") == 2

    with Tab("data:,", tmp_path / "profile") as tab:
        open_page(tab, server)
        tab.drag("[data-host=w]", "[data-site=fra]")
        await_baseline(tab, "Original")
        first = tab.find("text('#variants [aria-pressed=true]')")

        tab.click("[aria-label='New variant']")
        tab.wait("variants.children.length == 4")
        tab.drag("[data-host=app1]", "[data-site=ber]")
        tab.wait("yaml().includes('app1: ber')")
        second = tab.find("text('#variants [aria-pressed=true]')")
        tab.click("#variants [aria-pressed=true]")
        tab.find("(list => { list.value = '1'; list.onchange() })(menu.querySelector('select'))")
        await_baseline(tab, first)
        assert tab.find("text('#variants [aria-pressed=true]')") == second
        assert first in second and "app1" in second

        tab.click("#variants button")
        tab.wait("comparison.hidden")
        tab.drag("[data-host=db2]", "[data-site=fra]")
        await_baseline(tab, "Original")

        await_stored(tab, server, "db2: fra")
        open_page(tab, server)
        tab.click("#variants button:nth-child(3)")
        await_baseline(tab, first)
        assert not tab.complaints


@pytest.mark.skipif(CHROMIUM is None, reason="no Chromium is installed")
@pytest.mark.usefixtures("without_analysis")
def test_corrected_yaml_keeps_the_edits_of_the_drawing_in_the_browser(
    server: BoardServer, tmp_path: Path
) -> None:
    """If this fails, correcting a typo silently moves a host back, or a reload loses typed text."""

    def move_during_error(tab: Tab, text: str, host: str) -> None:
        replace_yaml(tab, f"{text}[unfinished")
        tab.wait("!document.querySelector('#yaml-error').hidden")
        tab.drag(f"[data-host={host}]", "[data-site=ber]")
        tab.wait(f"changes.textContent.includes('{host} at ber')")

    with Tab("data:,", tmp_path / "profile", width=1600) as tab:
        open_page(tab, server)
        move_during_error(tab, DESIGN, "w")
        replace_yaml(tab, f"{DESIGN}# typed\n")
        tab.wait("yaml().includes('w: ber') && yaml().includes('# typed')")
        tab.wait("text('#message').includes('applied to the typed text')")

        text = tab.find("yaml()")
        move_during_error(tab, text, "app1")
        replace_yaml(tab, text.replace("app1", "shop1"))
        tab.wait("text('#message').includes('does not fit the typed text, and was dropped')")
        assert tab.find("yaml()") == text.replace("app1", "shop1")

        # Without a pause in the typing, only the keystroke itself can store the text.
        tab.find("window.setTimeout = () => 0")
        replace_yaml(tab, f"{text}# last words\n")
        tab.find("new Promise((done) => requestAnimationFrame(done))")
        open_page(tab, server)
        tab.wait("yaml().includes('# last words')")


DOWNLOADS = """
window.downloads = [];
URL.createObjectURL = (blob) => String(downloads.push(blob));
window.files = [];
HTMLAnchorElement.prototype.click = function () { files.push(this.download) };
"""
"""Collects the exported files and their names in the page."""


@pytest.mark.skipif(CHROMIUM is None, reason="no Chromium is installed")
@pytest.mark.usefixtures("without_analysis")
def test_overlapping_exports_all_arrive_in_the_browser(
    server: BoardServer, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, the review of a second variant cancels that of the first, without a word."""
    both_requested = threading.Barrier(2)

    def export(board: BoardState, body: Any, send: Any) -> None:
        with suspend_lock():
            both_requested.wait(60)
        send({"page": body["text"], "file": "shop.yaml"})

    monkeypatch.setitem(ROUTES, "/review", export)
    with Tab("data:,", tmp_path / "profile") as tab:
        open_page(tab, server)
        tab.find(DOWNLOADS)
        tab.click("#export")
        tab.find("press('Review page (HTML)')")
        tab.drag("[data-host=w]", "[data-site=fra]")
        tab.wait("yaml().includes('w: fra')")
        tab.click("#export")
        tab.find("press('Review page (HTML)')")

        tab.wait("exporting.hidden")
        pages = tab.find("Promise.all(downloads.map((blob) => blob.text()))")
        assert set(pages) == {DESIGN, tab.find("yaml()")}


@pytest.mark.skipif(CHROMIUM is None, reason="no Chromium is installed")
def test_only_a_change_of_its_inputs_stops_a_search_in_the_browser(
    server: BoardServer, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, a price cancels minutes of searching, or an edit does so without a word."""
    may_finish = threading.Event()

    def search(board: BoardState, body: Any, send: Any) -> None:
        map_over = board.simulator.make_mapper(body["tab"], body["sent"])
        send({"remarks": ["begun"]})
        with suspend_lock():
            may_finish.wait(60)
        list(map_over(abs, [0]))  # Like a trial, this fails after a later request.
        send({"is_final": True})

    def start_search(tab: Tab) -> None:
        may_finish.clear()
        tab.click("#search")
        tab.wait("text('#advice').includes('begun')", 60)

    monkeypatch.setitem(ROUTES, "/steps", search)
    monkeypatch.setitem(ROUTES, "/findings", lambda board, body, send: None)
    with Tab("data:,", tmp_path / "profile", width=1600) as tab:
        open_page(tab, server)
        tab.click("[data-drawer=advice]")
        start_search(tab)
        tab.click("[data-drawer=assumptions]")
        tab.find("document.querySelector('#minute-price').focus()")
        tab.type("300 EUR")
        tab.click("#title")
        tab.wait("text('#year').includes('EUR')", 60)
        may_finish.set()
        tab.wait("advice.dataset.state == 'done'")

        tab.click("[data-drawer=advice]")
        tab.drag("[data-host=w]", "[data-site=fra]")
        tab.wait("!!document.querySelector('#search')")
        start_search(tab)
        tab.click("#undo")
        tab.wait("text('#message').includes('The search for changes has stopped')")
        may_finish.set()


@pytest.mark.skipif(CHROMIUM is None, reason="no Chromium is installed")
@pytest.mark.parametrize("server", [TWO_SITES], indirect=True, ids=["two sites"])
def test_a_laptop_shows_the_faults_and_exports_a_caption_in_the_browser(
    server: BoardServer, tmp_path: Path
) -> None:
    """If this fails, a comparison has room for one fault, or a picture does not say what it is."""
    count_rows = """[...document.querySelectorAll('[data-fault]')].filter((row) =>
        row.getBoundingClientRect().bottom <= year.getBoundingClientRect().top).length"""

    with Tab(server.address, tmp_path / "profile", width=1366, height=650) as tab:
        tab.find(HELPERS + DOWNLOADS)
        tab.wait("document.body.dataset.phase == 'year'", 60)
        tab.drag("[data-host=c]", "[data-site=east]")
        tab.wait("!comparison.hidden && document.body.dataset.phase == 'year'", 60)
        assert tab.find(count_rows) >= 4
        for box in ("answer", "finding", "document.documentElement"):
            assert tab.find(f"{box}.scrollHeight <= {box}.clientHeight"), box
        natural_px, shown_px = tab.find(
            "[+drawing.firstElementChild.getAttribute('height'), drawing.offsetHeight]"
        )
        assert shown_px >= 0.9 * natural_px

        tab.click("[data-fault='down a'] th")
        tab.wait("!!document.querySelector('#steps :nth-child(2)')", 60)
        tab.click("#steps button:nth-child(2)")
        for kind in ("SVG", "PNG"):
            tab.click("#export")
            tab.find(f"press('Picture as shown ({kind})')")
        tab.wait("downloads.length == 2")
        picture = ElementTree.fromstring(tab.find("downloads[0].text()"))
        png_height = tab.find("createImageBitmap(downloads[1]).then((image) => image.height)")
        shown = tab.find("['#title', '#status time', '#status b'].map(text)")
        assert not tab.complaints

    caption = " ".join(line.text for line in picture.findall("{*}text"))
    assert all(part in caption for part in (*shown, "c at east", "black arrow: replication"))
    assert png_height == 3 * int(picture.attrib["height"])


def choose_export(tab: Tab, item: str) -> None:
    tab.click("#export")
    tab.find(f"press({json.dumps(item)})")


def list_variants(tab: Tab) -> list[str]:
    nodes = "[...document.querySelectorAll('#variants [aria-pressed]')]"
    return list(tab.find(f"{nodes}.map((node) => node.textContent)"))


@pytest.mark.skipif(CHROMIUM is None, reason="no Chromium is installed")
@pytest.mark.usefixtures("without_analysis")
def test_rejected_yaml_shows_outside_its_drawer_in_the_browser(
    server: BoardServer, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, a misspelt constraint is missing from a search or a file, without a word."""
    monkeypatch.setattr(routes, "_render_review", lambda *specs, **options: "page")
    omits = "does not include the typed YAML"

    with Tab("data:,", tmp_path / "profile", width=1600) as tab:
        open_page(tab, server)
        tab.find(DOWNLOADS)
        assert not tab.find("rejected.checkVisibility()")

        replace_yaml(tab, f"{DESIGN}constraints: {{new-site: 0}}\n")
        tab.click("[data-drawer=advice]")
        tab.wait(f"rejected.checkVisibility() && text('#advice').includes('{omits}')")
        tab.find("dispatchEvent(new KeyboardEvent('keydown', {key: 's', ctrlKey: true}))")
        tab.wait(f"text('#message').includes('shop.yaml {omits}')")

        tab.drag("[data-host=w]", "[data-site=fra]")
        tab.wait("!save.disabled")
        tab.click("#save")
        tab.wait(f"text('#message').startsWith('Saved shop.yaml. It {omits}')")
        assert "w: fra" in server.board.file.read_text()

        tab.click("#export")
        assert omits in tab.find("text('#menu')")
        tab.find("press('Review page (HTML)')")
        tab.wait(f"text('#message').includes('-review.html. It {omits}')")

        tab.resize(360, 800)
        assert tab.find("rejected.getBoundingClientRect().right <= innerWidth")
        tab.resize(1600, 900)

        replace_yaml(tab, f"{DESIGN}constraints: {{new-sites: 0}}\n")
        tab.wait("!rejected.checkVisibility()")
        tab.click("#export")
        assert omits not in tab.find("text('#menu') + text('#advice') + save.title")
        assert not tab.complaints


@pytest.mark.skipif(CHROMIUM is None, reason="no Chromium is installed")
@pytest.mark.usefixtures("without_analysis")
@pytest.mark.parametrize("reloads", [False, True], ids=["switch", "reload"])
def test_an_export_stays_with_its_variant_in_the_browser(
    server: BoardServer, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, reloads: bool
) -> None:
    """If this fails, a review arrives with the YAML of another variant, or never."""
    reviewed, page = [], Future[str]()

    class SlowPool(InlineExecutor):
        def submit(self, function: Any, /, *arguments: Any, **options: Any) -> Future[str]:
            reviewed.append(function.args[0].name)
            return page

    monkeypatch.setitem(server.board.simulator._pools, "review", SlowPool())
    with Tab("data:,", tmp_path / "profile") as tab:
        open_page(tab, server)
        tab.drag("[data-host=w]", "[data-site=fra]")
        tab.wait("yaml().includes('w: fra')")
        text = tab.find("yaml()")
        choose_export(tab, "Review page (HTML)")

        tab.click("#variants button")
        tab.wait("comparison.hidden")
        tab.drag("[data-host=app1]", "[data-site=ber]")
        await_stored(tab, server, "app1: ber")
        if reloads:
            open_page(tab, server)
        tab.find(DOWNLOADS)
        tab.wait("exporting.checkVisibility() && text('#exporting').includes('“w at fra”')")

        page.set_result("the page")
        tab.wait("text('#message').includes('“w at fra”') && exporting.hidden")
        tab.click("#message button")
        choose_export(tab, "This variant (YAML)")
        assert tab.find("files") == [
            "shop-w-at-fra-review.html",
            "shop-w-at-fra.yaml",
            "shop-app1-at-ber.yaml",
        ]
        assert tab.find("Promise.all(downloads.map((blob) => blob.text()))")[:2] == [
            "the page",
            text,
        ]

        open_page(tab, server)
        assert tab.find("sessionStorage.getItem(sessionStorage.key(0))") == "[]"
        assert not tab.complaints
    assert reviewed == ["shop-w-at-fra.yaml"]


@pytest.mark.skipif(CHROMIUM is None, reason="no Chromium is installed")
@pytest.mark.parametrize("server", [TWO_SITES], indirect=True, ids=["two sites"])
def test_the_card_describes_the_variant_that_plays_in_the_browser(
    server: BoardServer, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, the card says "no harm" below the playback of an outage."""
    monkeypatch.setitem(ROUTES, "/year", lambda board, body, send: None)
    monkeypatch.setitem(ROUTES, "/findings", lambda board, body, send: None)
    row = "[data-fault='down west with b as master']"
    cause = "1 of 3 Sentinels is left"

    with Tab("data:,", tmp_path / "profile", width=1600) as tab:
        open_page(tab, server)
        replace_yaml(tab, apply_edit(TWO_SITES, {"settings": ["hosts.c.site=north"]}))
        tab.wait("!comparison.hidden && document.body.dataset.phase == 'year'", 60)

        tab.click(f"{row} td:nth-of-type(1)")
        tab.wait("text('#status').includes('Before: ')")
        assert tab.find("text('#finding .title')").startswith("Before, in “Original”: ")
        assert cause in tab.find("text('#finding')")

        tab.click("#example")
        tab.wait("text('#status').includes('Before: ') && !text('#status').includes('master')")
        assert "north" not in tab.find("text('#drawing')")
        tab.click("#stop")
        assert "Before" not in tab.find("text('#finding')")

        tab.click(f"{row} td:nth-of-type(1)")
        tab.click(f"{row} td:nth-of-type(2)")
        tab.wait("text('#status').includes('master') && text('#drawing').includes('north')")
        assert not re.search(f"Before|{cause}", tab.find("text('#finding')"))
        assert not tab.complaints


@pytest.mark.skipif(CHROMIUM is None, reason="no Chromium is installed")
@pytest.mark.usefixtures("without_analysis")
def test_each_variant_has_a_name_of_its_own_in_the_browser(
    server: BoardServer, tmp_path: Path
) -> None:
    """If this fails, two tabs or two exported files cannot be told apart."""

    def rename(tab: Tab, name: str) -> None:
        tab.click("#variants [aria-pressed=true]")
        tab.find("document.querySelector('#menu input').select()")
        tab.type(name)
        tab.find("press('Rename')")

    name = "constraints: new-sites 0, power-control no"
    with Tab("data:,", tmp_path / "profile", width=1600) as tab:
        open_page(tab, server)
        tab.find(DOWNLOADS)
        replace_yaml(tab, f"{DESIGN}constraints: {{new-sites: 0, power-control: no}}\n")
        tab.wait(f"text('#changes').endsWith('{name}')")
        choose_export(tab, "This variant (YAML)")
        tab.click("[aria-label='New variant']")
        tab.wait("variants.children.length == 4")
        choose_export(tab, "This variant (YAML)")
        assert list_variants(tab) == ["Original", name, f"{name} (2)"]

        rename(tab, "original")
        tab.wait("text('#message') == 'Another variant is called “original”.'")
        tab.press("Escape")
        rename(tab, "../Original!")
        tab.wait("text('#variants').includes('../')")
        choose_export(tab, "This variant (YAML)")
        stem = "shop-constraints-new-sites-0-power-control-no"
        assert tab.find("files") == [f"{stem}.yaml", f"{stem}-2.yaml", "shop-original-2.yaml"]

        tab.click("#variants [aria-pressed=true]")
        tab.find("(list => { list.value = '1'; list.onchange() })(menu.querySelector('select'))")
        tab.wait("text('#message').includes('is the same design')")
        assert not tab.complaints
