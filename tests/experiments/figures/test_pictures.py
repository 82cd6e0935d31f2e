"""Colours, fonts, sizes and files of all figures."""

import warnings
from io import BytesIO
from pathlib import Path

import numpy as np
import pandas as pd
import pytest
from matplotlib.colors import to_rgb
from matplotlib.figure import Figure
from matplotlib.image import imread
lazy import matplotlib
lazy import matplotlib.pyplot as plt
lazy from matplotlib import font_manager

from sengu.experiments.figures import fonts, palette
from sengu.experiments.figures.picture import make_target, new_figure, save, to_picture
from sengu.experiments.figures.size import DOCUMENT, parse_size
from sengu.experiments.figures.style import STATE_STYLES, figure_style
from sengu.experiments.scorecard.colours import TODAY
from tests.support.given_years import plot_years
from tests.support.parameters import one_in

YEAR_S = 365.25 * 86_400


def make_runs(design: str, minutes: list[float]) -> pd.DataFrame:
    """Return finished years with the given minutes of downtime."""
    rows = {"design": design, "profile": "cloud", "status": "ok", "horizon_s": YEAR_S}
    return pd.DataFrame({"total_downtime_s": [60.0 * m for m in minutes]}).assign(
        **rows, replication=range(len(minutes))
    )


def test_dollar_signs_in_a_name_are_not_parsed_as_tex(tmp_path: Path) -> None:
    """If this fails, `$_$` in a design's name causes a traceback or an empty label."""
    name = "price $_$ of $x^2$"
    figure, ax = new_figure()
    plot_years(make_runs(name, [float(m) for m in range(100)]), ax)
    assert name in save(figure, tmp_path / "picture.svg").read_text()


def test_missing_glyphs_cause_one_warning(tmp_path: Path) -> None:
    """If this fails, a Japanese name causes a warning for each character on each draw."""
    figure, ax = new_figure()
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        # A private-use character, which no installed font has.
        plot_years(make_runs("a\U000f1234b", [1.0, 2.0]), ax)
    with pytest.warns(UserWarning, match="no installed font has") as caught:
        save(figure, tmp_path / "picture.png")
    assert len(caught) == 1


def test_missing_glyphs_use_a_fallback_font(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """If this fails, users see boxes although they have a Japanese font."""
    figure, ax = new_figure()
    ax.set_title("設計", loc="left")
    monkeypatch.setattr(fonts, "_find_covering_fonts", lambda *_: (["Some Gothic"], set()))
    fonts.use_system_fonts(figure)
    assert ax.title.get_fontfamily() == [fonts.FONT]
    assert ax._left_title.get_fontfamily() == [fonts.FONT, "Some Gothic"]  # type: ignore[attr-defined]


def test_no_two_states_of_a_lane_look_the_same_in_grey() -> None:
    """If this fails, down looks like frozen in greyscale or to a colour-blind reader."""
    for kind, looks in STATE_STYLES.items():
        # Synonymous states may share a style.
        states = {(look.face, look.hatch): (state, look) for state, look in looks.items()}
        for state, look in states.values():
            for other, other_look in states.values():
                if state < other and look.hatch == other_look.hatch:
                    gap = abs(lightness(look.face) - lightness(other_look.face))
                    assert gap > 0.1, f"{kind}: {state} and {other}"
    classes = [lightness(look.face) for look in STATE_STYLES["class"].values()]
    assert classes == sorted(classes, reverse=True)


def test_a_thin_bar_keeps_its_colour_in_a_notebook() -> None:
    """If this fails, the reduced PNG palette shows "degraded" in the colour of "down"."""
    _, ax = new_figure()
    plot_years(make_runs("deck", [1.0, 2.0]), ax)
    ax.axvline(1.5, color=palette.DEGRADED, linewidth=3, ymax=0.02)
    ax.axvspan(1.0, 1.2, color=palette.DOWN)
    pixels = imread(BytesIO(to_picture(ax, "bars").png()))[..., :3]
    for colour in (palette.DEGRADED, palette.DOWN):
        assert np.abs(pixels - to_rgb(colour)).max(axis=-1).min() < 0.08, colour


def test_todays_column_stays_shaded_in_a_notebook() -> None:
    """If this fails, the reduced PNG palette paints the shade white."""
    _, ax = new_figure()
    ax.axvspan(0.4, 0.6, color=TODAY)
    pixels = imread(BytesIO(to_picture(ax, "a column").png()))[..., :3]
    assert (np.abs(pixels - to_rgb(TODAY)).max(axis=-1) < 0.02).mean() > 0.05


def test_a_colour_has_one_meaning() -> None:
    """If this fails, a design's line would look like an outage, or a master like a failover."""
    colours = [*palette.STATE_COLOURS.values(), *palette.DESIGNS]
    assert len({*colours}) == len(colours)


def test_a_font_installed_after_matplotlib_cached_its_list_is_found(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """If this fails, users still see boxes after installing the suggested font."""
    # matplotlib ships STIX, which has this letter; DejaVu Sans does not.
    letter, known = "\N{MATHEMATICAL BOLD CAPITAL A}", font_manager.fontManager.ttflist
    installed = [font.fname for font in known if font.name == "STIXGeneral"]
    stale = [font for font in known if font.name == fonts.FONT]
    monkeypatch.setattr(font_manager.fontManager, "ttflist", stale)
    monkeypatch.setattr(fonts, "findSystemFonts", lambda: installed)
    assert fonts._find_covering_fonts(frozenset(letter), "normal") == (["STIXGeneral"], set())


def test_other_suffixes_are_refused_and_the_style_does_not_leak(tmp_path: Path) -> None:
    """If this fails, a typo selects an unwanted format, or the caller's figures are restyled."""
    with pytest.raises(ValueError, match=r"\.png, \.svg or \.pdf"):
        save(Figure(), tmp_path / "figure.jpeg")
    before = matplotlib.rcParams["font.size"]
    with figure_style(9.0):
        assert matplotlib.rcParams["font.size"] == 9.0
    assert matplotlib.rcParams["font.size"] == before


@pytest.mark.parametrize(
    ("size_text", "width_mm", "height_mm"),
    [("document", 160, 105), ("slide", 338.7, 190.5), ("120x80mm", 120, 80), ((4, 3), 101.6, 76.2)],
)
def test_a_size_is_parsed_from_a_name_or_two_lengths(
    size_text: str | tuple[float, float], width_mm: float, height_mm: float
) -> None:
    """If this fails, a figure for a text column comes out as a slide."""
    size = [25.4 * side for side in parse_size(size_text)]
    assert size == pytest.approx([width_mm, height_mm], abs=0.05)


@pytest.mark.parametrize("size_text", ["wide", "120x80", (4,), None, "1x1mm", (400, 300), (4, "x")])
def test_an_invalid_size_is_refused(size_text: object) -> None:
    """If this fails, matplotlib raises an obscure error, or exhausts the memory."""
    with pytest.raises(
        ValueError, match=r"expected slide, document|must be between 60 and 2000 mm"
    ):
        parse_size(size_text)  # type: ignore[arg-type]


@pytest.mark.parametrize("suffix", one_in(3, ["svg", "png", "pdf"]))
def test_equal_figures_produce_identical_files(tmp_path: Path, suffix: str) -> None:
    """If this fails, every rebuild of a document changes its images."""
    written = []
    for name in "ab":
        figure, ax = new_figure(DOCUMENT)
        plot_years(make_runs("deck", [1.0, 2.0]), ax)
        written.append(save(figure, tmp_path / f"{name}.{suffix}").read_bytes())
    assert written[0] == written[1]


def test_a_figure_fits_into_the_callers_subplots() -> None:
    """If this fails, the title runs into the next subplot, or old content remains."""
    figure, (left, right) = plt.subplots(1, 2, figsize=(12, 4))
    try:
        left.plot([1, 2], [3, 4])
        right.set_title("my own")
        place = make_target(left, "slide")
        ax = place.axes()
        assert ax is left and not place.is_resizable and not ax.get_lines()
        plot_years(make_runs("deck-redis-never-moved", [5.0] * 30), ax)
        figure.draw_without_rendering()
        title = ax._left_title.get_window_extent()  # type: ignore[attr-defined]
        assert title.x1 <= right.get_tightbbox().x0
        assert 7 < ax.xaxis.label.get_fontsize() < 10
        # pyplot displays its own figures.
        assert to_picture(ax, "two")._repr_png_() is None
    finally:
        plt.close(figure)


def lightness(colour: str) -> float:
    """Return the greyscale value of a colour, from 0 to 1."""
    return float(np.dot(to_rgb(colour), (0.299, 0.587, 0.114)))
