"""Text fits its figure in the default font, in a fallback font, and without a font."""

from pathlib import Path

import matplotlib
import pytest
from fontTools.fontBuilder import FontBuilder
from fontTools.pens.t2CharStringPen import T2CharStringPen
from matplotlib.figure import Figure
from matplotlib.font_manager import findSystemFonts, fontManager
from PIL import Image

import sengu
from sengu.experiments.figures.fonts import choose_fonts
from sengu.experiments.figures.labels import set_heading
from sengu.experiments.figures.picture import new_figure, save
from sengu.experiments.figures.size import DOCUMENT
from sengu.experiments.figures.style import FONT, figure_style
from tests.support.figure_texts import list_texts, require_readable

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


@pytest.mark.parametrize(
    ("settings", "family"),
    [
        ({}, FONT),
        ({"font.family": "serif"}, "DejaVu Serif"),
        ({"font.family": ["No Such Font", "DejaVu Sans Mono"]}, "DejaVu Sans Mono"),
        ({"font.sans-serif": ["STIXGeneral"]}, "STIXGeneral"),  # As seaborn sets a font.
        ({"font.family": "No Such Font"}, FONT),
    ],
)
def test_a_figure_has_the_font_of_the_user(settings, family):
    """A slide would not match the user's other plots, or its title be measured in another font."""
    with matplotlib.rc_context(settings):
        figure = sengu.profile("two-regions").figure(title="little ills " * 12).figure

    assert {text.get_fontfamily()[0] for text in list_texts(figure)} == {family}
    require_readable(figure)


def test_a_pdf_embeds_truetype_fonts(tmp_path):
    """A publisher would refuse the figure for its Type 3 fonts."""
    profile = sengu.profile("two-regions")
    first, second = (profile.figure().save(tmp_path / "a.pdf").read_bytes() for _ in range(2))

    assert b"/Type3" not in first and b"/FontFile2" in first
    assert first == second


def test_save_passes_its_options_to_savefig(tmp_path):
    """A user could not choose the resolution, or a transparent background."""
    picture = sengu.profile("two-regions").figure(size=(8, 6))
    path = picture.save(tmp_path / "a.png", dpi=50, transparent=True, metadata={"Author": "me"})

    with Image.open(path) as image:
        assert image.width == 400 and image.getpixel((0, 0))[3] == 0
        assert image.info["Author"] == "me" and "Software" not in image.info
    with pytest.raises(ValueError, match="the suffix decides the format"):
        picture.save(tmp_path / "b.png", format="pdf")


def write_opentype_font(path):
    """Write a font with PostScript outlines, in which the letter "a" is a triangle."""
    pen = T2CharStringPen(600, None)
    pen.moveTo((0, 0))
    pen.lineTo((500, 0))
    pen.lineTo((250, 500))
    pen.closePath()
    glyphs = dict.fromkeys([".notdef", "a"], pen.getCharString())

    builder = FontBuilder(1000, isTTF=False)
    builder.setupGlyphOrder(list(glyphs))
    builder.setupCharacterMap({ord("a"): "a"})
    builder.setupCFF("Triangles", {"FullName": "Triangles"}, glyphs, {})
    builder.setupHorizontalMetrics(dict.fromkeys(glyphs, (600, 0)))
    builder.setupHorizontalHeader(ascent=800, descent=-200)
    builder.setupNameTable({"familyName": "Triangles", "styleName": "Regular"})
    builder.setupOS2()
    builder.setupPost()
    builder.save(path)


def test_a_pdf_does_not_pass_an_opentype_font_off_as_truetype(tmp_path, monkeypatch):
    """Ghostscript would garble every label in Noto Sans CJK."""
    write_opentype_font(tmp_path / "triangles.otf")
    monkeypatch.delenv("MPL_IGNORE_SYSTEM_FONTS")
    monkeypatch.setattr(fontManager, "ttflist", list(fontManager.ttflist))
    fontManager.addfont(tmp_path / "triangles.otf")

    figure = Figure()
    figure.text(0.5, 0.5, "a", family="Triangles")
    content = save(figure, tmp_path / "figure.pdf").read_bytes()
    assert b"/Type3" in content and b"/CIDFontType2" not in content
