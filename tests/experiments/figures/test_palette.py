"""The meaning of the colours."""

from sengu.experiments.figures.palette import DESIGNS


def test_no_design_is_green():
    """Green means the best, so a rejected design would look like the recommended one."""
    for colour in DESIGNS:
        red, green, blue = bytes.fromhex(colour.removeprefix("#"))
        assert green <= max(red, blue), colour
