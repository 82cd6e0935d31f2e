"""The colours of a scorecard, in a figure and in HTML. Each has one meaning.

Blue and orange are from M. Okabe and K. Ito, Color Universal Design, 2008. The orange is darker
than theirs, because it is also that of text, which needs a contrast of 4.5 to 1 (WCAG 2, 1.4.3).
"""

from typing import Final

MARKS: Final = {"better": "#0072B2", "worse": "#BC4B00", "": "#B8BFC6"}
"""A bar that is clearly better than today's, clearly worse, or neither."""

OUTAGE: Final = "#39424A"
TWO_MASTERS: Final = "#5E1A55"
"""The tiles of a lasting harm. That of two masters also has a frame, so that print shows it."""

TODAY: Final = "#EFF1F4"  # The palette of a notebook would merge a lighter one with white.
INK: Final = "#1B2227"
NOTES: Final = "#595959"
