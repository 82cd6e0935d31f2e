"""The error of a figure that cannot be drawn."""

from sengu.models.base.errors import SenguError


class NotDrawable(SenguError, ValueError):
    """Raised if a figure lacks data, or cannot have the size or format that was asked for."""
