"""``make docs``: regenerate the reference, or the simulated pages named in ``PAGES="..."``."""

import argparse
from collections.abc import Callable
from functools import partial
from typing import Final

from docs.writers import board, case_study, clients, examples, reference, review

WRITERS: Final[dict[str, Callable[[], None]]] = {
    "reference": reference.write,
    **{name: partial(examples.write, page) for name, page in examples.PAGES.items()},
    "talk": case_study.write,
    "clients": clients.write,
    "board": board.write,
    "review": review.write,
}


def main() -> None:
    """Run the writers named on the command line."""
    parser = argparse.ArgumentParser(prog="python -m docs.writers", description=__doc__)
    parser.add_argument("pages", nargs="*", default=["reference"], help=", ".join(WRITERS))
    names = parser.parse_args().pages
    if unknown := [name for name in names if name not in WRITERS]:
        parser.error(f"unknown page {unknown[0]!r}; choose from {', '.join(WRITERS)}")
    for name in names:
        WRITERS[name]()
        print(f"{name}: up to date")


if __name__ == "__main__":
    main()
