"""Options that describe configuration files (sites, versions, clients), and their parsers."""

from typing import Annotated

import typer

from sengu.experiments.cli.options import REPEATABLE
lazy from sengu.experiments.api.arguments import parse_pairs, read_choice
lazy from sengu.models.application.clients import CLIENTS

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


def parse_clients(names: list[str]) -> list[str]:
    """Parse ``--client``; raise ArgumentError for an unknown client library."""
    return [read_choice("clients", name, tuple(CLIENTS)) for name in names]


def parse_versions(texts: list[str]) -> dict[str, str]:
    """Parse ``--version PROGRAM=VERSION`` into a mapping from program to version."""
    return {name.lower(): version for name, version in parse_pairs("versions", texts, "redis=7.0")}


def parse_places(texts: list[str]) -> dict[str, list[str]]:
    """Parse ``--place PROGRAM=HOST,HOST`` into a mapping from program to hosts."""
    places: dict[str, list[str]] = {}
    for program, hosts in parse_pairs("places", texts, "haproxy=lb1,lb2"):
        places.setdefault(program, []).extend(host.strip() for host in hosts.split(","))
    return places


def parse_sites(texts: list[str]) -> dict[str, str]:
    """Parse ``--site SITE=HOST,HOST`` into a mapping from host to site."""
    pairs = parse_pairs("sites", texts, "east=db1,db2")
    return {host: site for site, hosts in pairs for host in hosts.split(",")}
