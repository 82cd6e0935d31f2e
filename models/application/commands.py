"""Commands that scripts can send to an application."""

from typing import Final

from sengu.models.application.application import Application
from sengu.models.base.spec.commands import Command


def _get_page(application: Application, path: str) -> int:
    """Return the HTTP status, whatever the path. Raises TimeoutError if there is no response."""
    health = application.health()
    if health == "hung":
        raise TimeoutError
    return 200 if health == "passing" else 500


APPLICATION_COMMANDS: Final = (
    Command("GET <path>", _get_page, "`200`, or `500` while its users see errors"),
)
