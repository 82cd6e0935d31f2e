"""`sengu.board` and ``sengu board``: edit and simulate a design in the browser."""

from collections.abc import Sequence

from sengu.experiments.api.argument_types import Price
from sengu.experiments.commands.base.question import question
lazy from sengu.experiments.api.design_types import DesignLike, ProfileLike
lazy from sengu.experiments.commands.base.prices import read_prices
lazy from sengu.experiments.commands.board.answer import Board
lazy from sengu.experiments.commands.board.server import open_board, serve


@question(
    examples=("sengu board", "sengu board my-design.yaml", "sengu board patroni-haproxy"),
    also=("whiteboard", "page", "gui", "web", "browser", "draw"),
    files_optional=True,
    typed={
        "browser": "--browser/--no-browser",
        "host_costs": "--host-costs N",
        "minute_costs": "--minute-costs N",
    },
)
def board(
    *files: DesignLike,
    port: int = 0,
    browser: bool = True,
    profile: ProfileLike | None = None,
    settings: Sequence[str] = (),
    host_costs: Price = 0.0,
    minute_costs: Price = 0.0,
) -> Board:
    """Edit a design in the browser, and watch it fail.

    Drag a program or a host, and a table shows the impact of each fault before and after the
    change. Click a row, a host or a link to play a failure in the drawing. Only this machine can
    reach the page. Ctrl-C closes the board.

    Args:
        files: a design, or configuration files. *Save* writes to the design's file, or to
            ``my-design.yaml`` if there is none. Without an existing file, the page offers designs
            to start from.
        port: the port on 127.0.0.1; 0 selects a free one.
        browser: open the page in a browser. The address is printed in either case.
        profile: the failure profile; by default the one that matches the design's sites and links.
        settings: overrides to apply before the board opens, each as ``path=value``. Paths in the
            profile begin with ``profile.``
        host_costs: the annual cost of a host, such as ``1200`` or ``1200 EUR``. Both costs can also
            be entered on the page.
        minute_costs: the cost of a minute of downtime.

    Raises SpecError if the design cannot be read, and ValueError if another argument is invalid.
    """
    prices = read_prices(host_costs, minute_costs)
    return serve(open_board(files, profile, settings, prices), port, browser=browser)
