"""Text fits its figure in the default font, in a fallback font, and without a font."""

from pathlib import Path

import matplotlib
import pytest
from matplotlib.font_manager import findSystemFonts, fontManager

from sengu.experiments.figures.fonts import choose_fonts
from sengu.experiments.figures.labels import set_heading
from sengu.experiments.figures.picture import new_figure
from sengu.experiments.figures.size import DOCUMENT
from sengu.experiments.figures.style import FONT, figure_style
from tests.support.figure_texts import require_readable

ONLY_IN_STIX = "\N{MATHEMATICAL BOLD SCRIPT CAPITAL M}"
"""A wide letter that the default font lacks, and that STIX has, but not in bold."""

ALSO_IN_BOLD_STIX = "\N{CIRCLED LATIN CAPITAL LETTER M}"


def test_the_tests_see_only_the_fonts_of_matplotlib():
    """A test would pass with the fonts of one machine, and fail on another."""
    assert findSystemFonts() == []
    for font in fontManager.ttflist:
        assert Path(font.fname).is_relative_to(matplotlib.get_data_path())


def test_a_text_gets_only_the_fallbacks_that_it_needs():
    """A text would be measured in another font than it is drawn in."""
    assert choose_fonts("Zürich") == [FONT]
    assert choose_fonts("東京") == [FONT]
    assert len(choose_fonts(ONLY_IN_STIX)) == 2


@pytest.mark.parametrize("reverse", [False, True])
def test_a_fallback_has_the_letter_in_the_face_that_is_drawn(monkeypatch, reverse):
    """The order in which the file system lists the fonts would decide between letter and box."""
    faces = sorted(fontManager.ttflist, key=lambda face: face.fname, reverse=reverse)
    monkeypatch.setattr(fontManager, "ttflist", faces)

    assert choose_fonts(ONLY_IN_STIX) == [FONT, "STIXGeneral"]
    assert choose_fonts(ONLY_IN_STIX, "bold") == [FONT]
    assert choose_fonts(ALSO_IN_BOLD_STIX, "bold") == [FONT, "STIXGeneral"]


@pytest.mark.filterwarnings("ignore:.*(font|Glyph)")
@pytest.mark.parametrize("words", [6, 16])
@pytest.mark.parametrize("letter", ["W", "東", "ｱ", ONLY_IN_STIX, ALSO_IN_BOLD_STIX])
def test_a_title_fits_in_any_script(letter, words):
    """The end of a title would be cut off."""
    figure, ax = new_figure(DOCUMENT)
    with figure_style():
        ax.set_axis_off()
        set_heading(ax, f"{letter * 4} " * words + "raises the downtime")
    require_readable(figure, "document")
