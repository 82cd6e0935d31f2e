"""Line breaks in titles, axis labels and terminal output."""

from collections.abc import Callable

import pytest
from rich.cells import cell_len

from sengu.experiments.display.rendering import render_text
from sengu.experiments.display.wrapping import fill
from sengu.experiments.figures.labels import wrap_title

WRAPPERS: list[Callable[[str, int], str]] = [
    fill,
    wrap_title,
    lambda text, width: render_text([text], width),
]


@pytest.mark.parametrize("wrapper", WRAPPERS)
@pytest.mark.parametrize("quantity", ["84 %", "3 min 50 s", "2 h 5 min", "3,400 writes", "time, s"])
def test_a_unit_stays_with_its_number(wrapper: Callable[[str, int], str], quantity: str) -> None:
    """If this fails, a line starts with a lone unit."""
    for width in range(14, 30):
        assert quantity in wrapper(f"the result is about {quantity}", width)


@pytest.mark.parametrize("width", range(8, 60, 3))
def test_japanese_breaks_at_legal_places(width: int) -> None:
    """If this fails, a line starts with punctuation or a small kana, or overflows."""
    text = "待ち時間を30秒に延ばすと、誤フェイルオーバーの「確率」\uff08%\uff09は減る。"
    lines = fill(text, width).splitlines()
    assert "".join(lines) == text
    for line in lines:
        assert cell_len(line) <= width
        assert line[0] not in "、。ェー」%\uff09秒" and line[-1] not in "「\uff08"
    assert width < 16 or any("フェイルオーバー" in line for line in lines)
