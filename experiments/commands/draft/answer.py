"""The result of ``sengu design``."""

from collections.abc import Iterator

from sengu.experiments.api.answer import Answer, ExitStatus
from sengu.experiments.api.arguments import read_choice
from sengu.experiments.api.designs import parse_design
from sengu.experiments.config_files.inputs.drafts.build import template, templates
from sengu.experiments.display.rendering import YamlText
from sengu.experiments.spec.errors import SpecError


class Drafted(Answer):
    """A drafted design; ``text`` is its YAML."""

    def __init__(self, text: str) -> None:
        self.text = text
        try:
            parse_design(text, "the design").require_service()
        except SpecError as error:
            self.ending = ExitStatus(1, (f"correct this before you run the design: {error}",))

    def parts(self) -> Iterator[str]:
        yield YamlText(self.text.removesuffix("\n"))

    def json(self) -> object:
        """Return the text under the key ``design``."""
        return {"design": self.text}


def load_template(name: str) -> Drafted:
    """Return a template design by name."""
    return Drafted(template(read_choice("template", name, templates())))
