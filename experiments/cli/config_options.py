"""Options that describe configuration files (sites, versions, clients)."""

from typing import Annotated

import typer

from sengu.experiments.cli.options import REPEATABLE

Sites = Annotated[
    list[str] | None,
    typer.Option(
        "--site",
        metavar="SITE=HOSTS",
        help=f"Assign hosts to a site, such as 'east=10.1.*' or east=db1,db2. {REPEATABLE}",
    ),
]
Places = Annotated[
    list[str] | None,
    typer.Option(
        "--place",
        metavar="PROGRAM=HOSTS",
        help=f"The hosts that a program runs on, such as haproxy=lb1,lb2. {REPEATABLE}",
    ),
]
Versions = Annotated[
    list[str] | None,
    typer.Option(
        "--version",
        metavar="PROGRAM=VERSION",
        help=f"The version that you run, such as redis=3.0.6. {REPEATABLE}",
    ),
]
Clients = Annotated[
    list[str] | None,
    typer.Option(
        "--client",
        metavar="NAME",
        help="The client library for connection URLs that do not name one, such as node-postgres. "
        f"{REPEATABLE}",
    ),
]
