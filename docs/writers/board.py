"""The screenshot of ``sengu board``, taken in Chromium."""

import threading
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

from docs.writers.markdown import ROOT
from sengu.experiments.commands.board.server import LOOPBACK, BoardServer
from sengu.experiments.commands.board.state import BoardState
from tests.support.chromium import Tab

PICTURE: Final = ROOT / "docs/images/board.png"

DESIGN: Final = """\
title: A shop in two regions
hosts: {app1: fra, app2: ber, db1: fra, db2: ber, witness: office}
redis: {sessions: [db1, db2]}
sentinel: {sessions: [db1, db2, witness]}
applications: {shop: {instances: [app1, app2], stores: [sessions]}}
"""


def write() -> None:
    """Drag the witness to the second region, partition the regions, and take the screenshot."""
    with TemporaryDirectory() as directory:
        server = BoardServer(
            (LOOPBACK, 0), BoardState("shop", DESIGN, Path(directory) / "shop.yaml")
        )
        threading.Thread(target=server.serve_forever, daemon=True).start()
        with Tab(server.address, Path(directory) / "profile", height=800) as tab:
            tab.wait("!!document.querySelector('[data-fault]')", 60)
            tab.drag("[data-host=witness]", "[data-site=ber]")
            tab.wait("document.body.dataset.phase == 'year'", 300)
            tab.click("[data-fault='cut ber-fra'] th")
            tab.wait("!!document.querySelector('#steps :nth-child(2)')", 120)
            tab.click("#steps button:nth-child(2)")
            tab.picture(PICTURE)
        server.shutdown()
        server.board.simulator.close()
