"""Any file is either read or refused with a one-line error."""

from random import Random

import pytest

from sengu.experiments.api.configs import check_configs
from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.assembly.reading import parse_configs
from sengu.experiments.config_files.inputs.drafts.build import draft_yaml
from sengu.experiments.spec.errors import SpecError
from tests.support.config_rule_cases import CASES, SITES

ODD = ("${A}", "#", "0", "-1", "9" * 20, "{", "}", "\n", "5s", "[a, b]", ":", "::1", "[::1]:5")


def damage_text(text: str, random: Random) -> str:
    """Return the text with some words removed or replaced by unusual ones."""
    words = text.split(" ")
    for place in random.choices(range(len(words)), k=random.randint(1, 3)):
        words[place] = random.choice(("", *ODD, words[place][:3], words[place] * 2))
    return " ".join(words)


@pytest.mark.filterwarnings("ignore:.*using its default")
def test_damaged_files_cause_no_traceback() -> None:
    """If this fails, a typo would hide the findings in all other files, or exhaust memory."""
    random = Random(1)
    sets = [entry for case in CASES.values() for entry in (case.bad, case.good)]
    read = 0
    for files in random.choices(sets, k=600):
        try:
            texts = {name: damage_text(text, random) for name, text in files.items()}
            configs = [*parse_configs(text, name) for name, text in texts.items()]
        except SpecError:
            continue
        if not configs:
            continue
        read += 1
        check_configs(configs, SITES)
        try:
            draft_yaml(Deployment(configs))
        except SpecError:
            continue
    assert read > 200
