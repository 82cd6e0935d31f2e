"""Drive headless Chromium with mouse and keyboard input, as a user would.

The DevTools protocol runs over a pipe, so no port is opened and no driver is needed.
"""

import base64
import json
import os
import re
import shutil
import subprocess
import time
from pathlib import Path
from typing import Any, Self

CHROMIUM = next((path for name in ("chromium", "chromium-browser", "google-chrome")
                 if (path := shutil.which(name))), None)  # fmt: skip


class Tab:
    """A browser tab. Use it as a context manager, which closes the browser on exit.

    ``complaints`` collects the page's uncaught exceptions and log entries.
    """

    def __init__(self, address: str, profile: Path, width: int = 1280, height: int = 900) -> None:
        commands_read, commands = os.pipe()
        replies, replies_write = os.pipe()

        def assign_descriptors() -> None:
            # Duplicate both first, since either may already be descriptor 3 or 4.
            ends = os.dup(commands_read), os.dup(replies_write)
            for end, number in zip(ends, (3, 4), strict=True):
                os.dup2(end, number)
                # If the duplicate already has this number, dup2 leaves it to be closed on exec.
                os.set_inheritable(number, True)

        assert CHROMIUM is not None
        self._browser = subprocess.Popen(
            [
                *(CHROMIUM, "--headless", "--no-sandbox", "--disable-gpu", "--no-first-run"),
                *(
                    "--disable-background-networking",
                    "--disable-component-update",
                    "--disable-sync",
                ),
                *("--remote-debugging-pipe", f"--user-data-dir={profile}"),
                f"--window-size={width},{height}",
            ],
            preexec_fn=assign_descriptors,  # noqa: PLW1509
            close_fds=False,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )
        os.close(commands_read)
        os.close(replies_write)
        self._commands, self._replies = os.fdopen(commands, "wb", 0), os.fdopen(replies, "rb")
        self._number, self._session = 0, ""
        self.complaints: list[str] = []
        target = self._send("Target.createTarget", url="about:blank")["targetId"]
        attached = self._send("Target.attachToTarget", targetId=target, flatten=True)
        self._session = attached["sessionId"]
        self._send("Runtime.enable")
        self._send("Log.enable")
        self._send("Page.enable")
        self.resize(width, height)
        self.open(address)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *error: object) -> None:
        self._browser.kill()
        self._browser.wait()
        self._commands.close()
        self._replies.close()

    def _send(self, method: str, **params: Any) -> Any:
        self._number += 1
        command = {"id": self._number, "method": method, "params": params}
        if self._session:
            command["sessionId"] = self._session
        self._commands.write(json.dumps(command).encode() + b"\0")
        while True:
            message = bytearray()
            while (byte := self._replies.read(1)) != b"\0":
                assert byte, "the browser has exited"
                message += byte
            reply = json.loads(message)
            if reply.get("id") == self._number:
                assert "error" not in reply, reply["error"]
                return reply["result"]
            if reply.get("method") in ("Runtime.exceptionThrown", "Log.entryAdded"):
                self.complaints.append(json.dumps(reply["params"])[:500])

    def open(self, address: str) -> None:
        """Load a page."""
        self._send("Page.navigate", url=address)
        self.wait("location.href != 'about:blank' && document.readyState == 'complete'")

    def resize(self, width: int, height: int) -> None:
        """Set the size of the viewport, which may be smaller than any window."""
        size = {"width": width, "height": height}
        self._send("Emulation.setDeviceMetricsOverride", **size, deviceScaleFactor=1, mobile=False)

    def find(self, script: str) -> Any:
        """Evaluate a JavaScript expression and return its value."""
        params = {"expression": script, "returnByValue": True, "awaitPromise": True}
        result = self._send("Runtime.evaluate", **params)
        assert "exceptionDetails" not in result, result["exceptionDetails"]
        return result["result"].get("value")

    def wait(self, script: str, seconds: float = 20.0) -> Any:
        """Wait until an expression is truthy, and return its value."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            if result := self.find(script):
                return result
            time.sleep(0.03)
        raise AssertionError(f"never true: {script}")

    def _click_point(self, selector: str) -> dict[str, float]:
        script = f"""(() => {{ const one = document.querySelector({json.dumps(selector)});
            one.scrollIntoView({{block: "nearest"}}); const box = one.getBoundingClientRect();
            return {{x: box.x + Math.min(box.width / 2, 60),
                     y: box.y + Math.min(box.height / 2, 10)}};
            }})()"""
        point: dict[str, float] = self.find(script)
        return point

    def _mouse(self, action: str, point: dict[str, float], **params: Any) -> None:
        self._send("Input.dispatchMouseEvent", type=action, button="left", **point, **params)

    def click(self, selector: str, *, shift: bool = False) -> None:
        """Click the element that matches a selector."""
        point = self._click_point(selector)
        for action in ("mousePressed", "mouseReleased"):
            self._mouse(action, point, clickCount=1, modifiers=8 if shift else 0)

    def press(self, key: str) -> None:
        """Press Escape or Delete."""
        code = {"Escape": 27, "Delete": 46}[key]
        for action in ("keyDown", "keyUp"):
            self._send("Input.dispatchKeyEvent", type=action, key=key, windowsVirtualKeyCode=code)

    def drag(self, selector: str, to: str) -> None:
        """Drag one element onto another."""
        start, end = self._click_point(selector), self._click_point(to)
        self._mouse("mousePressed", start, clickCount=1)
        for share in (0.3, 0.7, 1.0):
            position = {key: start[key] + share * (end[key] - start[key]) for key in start}
            self._mouse("mouseMoved", position)
        self._mouse("mouseReleased", end, clickCount=1)

    def type(self, text: str) -> None:
        """Type text into the focused element."""
        self._send("Input.insertText", text=text)

    def print_pdf(self, width_mm: float, height_mm: float) -> bytes:
        """Print the page on paper of some size."""
        size = {"paperWidth": width_mm / 25.4, "paperHeight": height_mm / 25.4}
        return base64.b64decode(self._send("Page.printToPDF", **size)["data"])

    def count_pages(self, width_mm: float, height_mm: float) -> int:
        """Return the number of sheets that the page takes on paper of some size."""
        return len(re.findall(rb"/Type\s*/Page\b", self.print_pdf(width_mm, height_mm)))

    def picture(self, file: Path) -> None:
        """Save a screenshot."""
        file.write_bytes(base64.b64decode(self._send("Page.captureScreenshot")["data"]))
