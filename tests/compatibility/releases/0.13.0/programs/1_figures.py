"""Draw a stored sweep, a design and a trial. A user's own texts appear; their place is not promised."""

import warnings

from matplotlib.figure import Figure
from matplotlib.text import Text

import sengu


def text_of(picture):
    return " ".join(" ".join(text.get_text() for text in picture.figure.findobj(Text)).split())


swept = sengu.open_study("../../0.10.0/studies/sweep/results")
design = sengu.design("../designs/forgetful.yaml")

for kind in ("nines", "curve"):
    text = text_of(swept.figure(kind, metric=["downtime", "writes-lost"], ylabel=["Ours-1", "Ours-2"]))
    assert "Ours-1" in text and "Ours-2" in text

own = Figure(figsize=(9, 5))
picture = swept.figure("waterfall", metric="writes-lost", ax=own.subplots())
assert picture.figure is own and "writes" in text_of(picture)

for drawn in (design, sengu.inject(design, "down a at 60s for 2min")):
    assert "Ours-3" in text_of(drawn.figure(title="Ours-3"))
assert design.figure(size="document").save("design.svg").exists()

with warnings.catch_warnings(record=True) as caught:
    warnings.simplefilter("always")
    swept.figure("ccdf", rows=3)
assert any("rows" in str(warning.message) for warning in caught)
