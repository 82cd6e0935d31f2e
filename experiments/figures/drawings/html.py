"""Render drawings as SVG and HTML. The templates escape all text that comes from a design."""

from base64 import b64encode
from functools import cache
from typing import Final

from jinja2 import ChoiceLoader, Environment, PackageLoader, StrictUndefined
from markupsafe import Markup

from sengu.experiments.figures.drawings import drawing as shapes
from sengu.experiments.figures.drawings import layout
from sengu.experiments.figures.drawings.scene import Scene
from sengu.experiments.figures.drawings.topology import describe_omitted_parts
from sengu.experiments.figures.style import PALETTE

_PACKAGE: Final = "sengu.experiments.figures.drawings"


@cache
def make_environment(*packages: str) -> Environment:
    """Return a Jinja environment that loads ``templates/`` from this and the given packages."""
    jinja = Environment(
        loader=ChoiceLoader([PackageLoader(package) for package in (*packages, _PACKAGE)]),
        autoescape=True,
        undefined=StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
    )
    jinja.filters["fit"] = layout.fit_text
    jinja.globals.update(svg=svg, palette=PALETTE, describe_omitted_parts=describe_omitted_parts)
    return jinja


def svg(drawing: shapes.Drawing, scene: Scene | None = None) -> Markup:
    """Render a scene (the initial scene by default) as SVG. All scenes share one layout.

    Sites, links, hosts and programs carry ``data-site``, ``data-path``, ``data-host`` and
    ``data-program`` attributes.
    """
    drawn_scene = scene or shapes.build_initial_scene(drawing)
    template = make_environment().get_template("topology.svg")
    return Markup(
        template.render(
            drawing=drawing,
            hosts=shapes.build_host_shapes(drawing, drawn_scene),
            arrows=shapes.build_arrows(drawing, drawn_scene),
            broken_links=drawn_scene.broken_links,
            status=scene and shapes.service_status(scene),
            description=shapes.describe(drawing, drawn_scene),
            host_looks=shapes.HOST_STYLES,
            sizes=layout,
        )
    )


def drawing_html(heading: str, drawing: shapes.Drawing) -> str:
    """Render a design's drawing with a heading and legend, for a notebook.

    The drawing is an image, because JupyterLab strips inline SVG from an untrusted notebook.
    """
    template = make_environment().get_template("drawing.html")
    return template.render(
        heading=heading,
        drawing=drawing,
        image=b64encode(svg(drawing).strip().encode()).decode(),
        description=shapes.describe(drawing, shapes.build_initial_scene(drawing)),
    )
