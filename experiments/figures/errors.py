"""The errors of a figure that cannot be drawn."""

from sengu.models.base.errors import SenguError


class NotDrawable(SenguError, ValueError):
    """Raised if a figure lacks data, or cannot have the size or format that was asked for."""


class NoRoom(NotDrawable):
    """Raised if some labels of a figure have no room, so that it must take another form."""
