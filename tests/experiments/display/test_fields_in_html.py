"""Headings and labelled fields in Jupyter."""

from sengu.experiments.display.fields import Field, format_fields, format_heading
from sengu.experiments.display.rendering import Renderable


class Answer(Renderable):
    def parts(self):
        yield format_heading("<a> is best.")
        yield from format_fields([Field("Better", ["downtime of <a>", "lost writes"])], indent=2)


def test_each_value_has_a_line_below_its_label():
    """The values would run together, or the name of a design would become a tag."""
    assert Answer()._repr_html_().splitlines() == [
        "<p><b>&lt;a&gt; is best.</b></p>",
        "<p><b>Better</b><br>&emsp;downtime of &lt;a&gt;<br>&emsp;lost writes</p>",
    ]
