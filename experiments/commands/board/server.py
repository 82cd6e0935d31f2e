"""The board's loopback HTTP server; each request must carry the server's random token.

Other local programs and pages of other origins do not know the token in the page's address. The
``Host`` and ``Origin`` headers are also checked, to block DNS rebinding and cross-site requests.
"""

import hmac
import json
import secrets
import threading
import webbrowser
from collections.abc import Mapping, Sequence
from contextlib import suppress
from contextvars import Context, copy_context
from functools import cache, partial
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from importlib.resources import files
from pathlib import Path
from typing import Any, Final
from urllib.parse import parse_qs, urlsplit

from sengu.experiments.api.arguments import ArgumentError, read_integer
from sengu.experiments.api.design_types import DesignLike, ProfileLike
from sengu.experiments.api.designs import Design, Profile
from sengu.experiments.commands.base.design_input import DesignInput
from sengu.experiments.commands.base.prices import Prices
from sengu.experiments.commands.board.answer import Board
from sengu.experiments.commands.board.routes import ROUTES, Route
from sengu.experiments.commands.board.simulator import OutdatedError
from sengu.experiments.commands.board.state import BoardState
from sengu.experiments.display.progress import announce
from sengu.experiments.figures.palette import css_variables
from sengu.experiments.spec.catalogue import is_path, split_overrides
from sengu.experiments.spec.contents import MAX_BYTES
from sengu.experiments.spec.errors import SpecError
from sengu.experiments.spec.rewriting.editing import apply_settings
from sengu.experiments.workers.interruption import raise_on_termination
from sengu.sim.process_lock import PROCESS_LOCK, suspend_lock

LOOPBACK: Final = "127.0.0.1"
NEW_FILE: Final = Path("my-design.yaml")

_MAX_REQUEST_BYTES: Final = 4 * MAX_BYTES
"""The size limit of a request: two versions of a design, encoded as JSON."""

_CONTENT_TYPES: Final = {".html": "text/html", ".css": "text/css", ".js": "text/javascript"}

_CONTENT_POLICY: Final = (
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
)


def open_board(
    sources: Sequence[DesignLike],
    profile: ProfileLike | None,
    settings: Sequence[str],
    prices: Prices,
) -> BoardState:
    """Load the design. The board starts empty if no file is given, or the file is new or empty."""
    for_design, for_profile = split_overrides(settings)
    new_board = partial(BoardState, profile=profile, settings=for_profile, prices=prices)
    if not sources or (len(sources) == 1 and _is_new_file(sources[0])):
        if for_design:
            raise ArgumentError("settings", "requires a design")
        if profile is not None:
            Profile.of(profile, for_profile)
        file = Path(str(sources[0])) if sources else NEW_FILE
        return new_board(file.stem, "", file, owns_file=bool(sources))
    design = DesignInput.of(sources).design.require_service()
    # Validate the overrides here, so that errors name the option and not a line of the file.
    Design.of(design, for_design)
    text = apply_settings(design.text, for_design) if for_design else design.text
    owns_file = is_path(design.word) and Path(design.word).is_file()
    file = Path(design.word) if owns_file else NEW_FILE
    board = new_board(design.name, text, file, owns_file=owns_file, design_settings=for_design)
    board.select_profile(design)  # Report an invalid profile before the page opens.
    return board


def _is_new_file(source: DesignLike) -> bool:
    """Return whether the source is an empty YAML file, or a new one in an existing directory."""
    if not isinstance(source, str | Path) or not str(source).endswith((".yaml", ".yml")):
        return False
    path = Path(source)
    if path.is_file():
        return not path.read_bytes().strip()
    return path.parent.is_dir() and not path.exists()


def serve(board: BoardState, port: int, *, browser: bool) -> Board:
    """Serve the page until the user presses Ctrl-C."""
    try:
        server = BoardServer((LOOPBACK, read_integer("port", port, 0, 65_535)), board)
    except OSError as error:
        raise ArgumentError("port", f"{port}: {str(error.strerror).lower()}") from None
    with suspend_lock():  # Release the lock: requests and the caller's other threads need it.
        return _serve_until_interrupted(server, browser=browser)


def _serve_until_interrupted(server: BoardServer, *, browser: bool) -> Board:
    thread = threading.Thread(target=server.serve_forever, daemon=True)
    thread.start()
    try:
        with raise_on_termination(), suppress(KeyboardInterrupt):
            announce(f"The board is at {server.address}\nCtrl-C closes it.")
            if browser:
                webbrowser.open(server.address)
            thread.join()
        # Save first: the user may not wait for the workers to exit.
        drafts = server.board.save_drafts()
        return Board(server.board.text, next(drafts, None), *drafts)
    finally:
        server.shutdown()
        server.server_close()
        server.board.simulator.close()


class BoardServer(ThreadingHTTPServer):
    """Loopback HTTP server; each request must carry the server's random token."""

    daemon_threads = True
    request_queue_size = 32  # A browser asks for all modules of the page at once.

    def __init__(self, address: tuple[str, int], board: BoardState) -> None:
        super().__init__(address, _Handler)
        self.board, self.token = board, secrets.token_urlsafe(24)
        # The scripts named on the command line are available only in this context.
        self.context: Context = copy_context()

    @property
    def origin(self) -> str:
        """The scheme, host and port."""
        return f"http://{LOOPBACK}:{self.server_port}"

    @property
    def address(self) -> str:
        """The address to open."""
        return f"{self.origin}/?key={self.token}"


class _Handler(BaseHTTPRequestHandler):
    server: BoardServer

    def log_message(self, format: str, *args: object) -> None:
        """Suppress the access log, which would clutter the user's terminal."""

    def do_GET(self) -> None:
        """Send the page (``/?key=TOKEN``), or one of its files (``/TOKEN/main.js``)."""
        url = urlsplit(self.path)
        token, _, name = url.path.removeprefix("/").partition("/")
        if url.path == "/":
            token, name = parse_qs(url.query).get("key", [""])[0], "index.html"
        if not self._is_authorised(token) or name not in _load_page_files():
            self._reject()
            return
        content = _load_page_files()[name]
        self._send_headers(HTTPStatus.OK, _CONTENT_TYPES[Path(name).suffix])
        self.wfile.write((content.format(token=token) if url.path == "/" else content).encode())

    def do_POST(self) -> None:
        """Handle a request from the page."""
        route, length = ROUTES.get(self.path), self.headers.get("Content-Length", "")
        if not self._is_authorised(self.headers.get("X-Key", "")) or route is None:
            self._reject()
        elif not length.isdecimal() or int(length) > _MAX_REQUEST_BYTES:
            self._reject(HTTPStatus.REQUEST_ENTITY_TOO_LARGE, "The request is too large.")
        elif (body := _parse_object(self.rfile.read(int(length)))) is None:
            self._reject(HTTPStatus.BAD_REQUEST, "The body must be a JSON object.")
        else:
            self._send_headers(HTTPStatus.OK, "application/x-ndjson")
            with suppress(ConnectionError):  # The page has closed the connection.
                self.server.context.copy().run(self._respond, route, body)

    def _respond(self, route: Route, body: Mapping[str, Any]) -> None:
        try:
            with PROCESS_LOCK:
                route(self.server.board, body, self._send)
        except SpecError as error:
            self._send({"error": error.message, "line": error.line})
        except ValueError as error:
            self._send({"error": str(error)})
        except OutdatedError:
            self._send({"error": "The board is closing, or a later request replaced this one."})
        except ConnectionError:
            raise
        except Exception as error:
            self._send({"error": f"Internal error in sengu ({error!r}); see the terminal."})
            raise

    def _send(self, message: Mapping[str, Any]) -> None:
        self.wfile.write(json.dumps(message).encode() + b"\n")
        self.wfile.flush()

    def _is_authorised(self, token: str) -> bool:
        """Check the token, and that the request is not cross-site."""
        origin = self.server.origin
        return (
            hmac.compare_digest(token.encode(), self.server.token.encode())
            and self.headers.get("Host") == origin.removeprefix("http://")
            and self.headers.get("Origin", origin) == origin
        )

    def _reject(
        self,
        status: HTTPStatus = HTTPStatus.FORBIDDEN,
        reason: str = "Open the address printed by `sengu board`.",
    ) -> None:
        self._send_headers(status, "text/plain")
        self.wfile.write(f"{reason}\n".encode())

    def _send_headers(self, status: HTTPStatus, content_type: str) -> None:
        self.send_response(status)
        self.send_header("Content-Type", f"{content_type}; charset=utf-8")
        self.send_header("Content-Security-Policy", _CONTENT_POLICY)
        self.send_header("Cache-Control", "no-store")
        self.send_header("Referrer-Policy", "no-referrer")
        self.send_header("X-Content-Type-Options", "nosniff")
        self.end_headers()


def _parse_object(content: bytes) -> dict[str, Any] | None:
    try:
        body = json.loads(content)
    except ValueError, RecursionError:
        return None
    return body if isinstance(body, dict) else None


@cache
def _load_page_files() -> dict[str, str]:
    """Return the client's files by name; nothing else is served."""
    directory = files("sengu.experiments.commands.board") / "page"
    served = (file for file in directory.iterdir() if file.name.endswith((*_CONTENT_TYPES,)))
    return {file.name: file.read_text("utf-8") for file in served} | {
        "palette.css": css_variables()
    }
